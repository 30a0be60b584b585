"""Counts the unexpected exceptions that the sidecar survives.

The alert for internal errors reads only this counter, so it fires even if the bug stops the health checks.
"""

import logging
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Final

from raft_exporter.runtime.logs import event

_log = logging.getLogger(__name__)


class InternalErrors:
    """The unexpected exceptions of this process. Each place that catches one adds it to ``total``."""

    def __init__(self) -> None:
        self.total = 0
        self._logged: dict[str, str] = {}
        """The last error of each part of the sidecar that is failing, such as "metrics"."""

    @contextmanager
    def caught(self, part: str) -> Iterator[None]:
        """Count and suppress an exception. While a part keeps failing in the same way, log it only once."""
        try:
            yield
        except Exception as error:
            self.total += 1
            if self._logged.get(part) != repr(error):
                event(_log, logging.ERROR, "internal error", part=part, exc_info=error)
            self._logged[part] = repr(error)
        else:
            self._logged.pop(part, None)


INTERNAL_ERRORS: Final = InternalErrors()
