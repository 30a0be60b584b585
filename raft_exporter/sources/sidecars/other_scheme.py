"""Notices that only one of two sidecars uses TLS, as while a cluster is converted host by host.

Such sidecars exchange no reports. Neither falls back to the other's scheme, because an attacker could force
that.
"""

import asyncio
import time
from collections.abc import Callable
from contextlib import suppress
from typing import Final
from urllib.parse import urlsplit

from raft_exporter.cluster.states import NEVER
from raft_exporter.sources.sidecars.refusals import NoReportError
from raft_exporter.sources.tls import is_plain_answer, unverified_context

_REMEMBERED: Final = 60.0
"""Seconds for which the other scheme still explains missing reports. A conversion restarts that sidecar."""
_ASKED_EVERY: Final = 15.0
"""Seconds between two handshakes with a port that closes plain connections."""
_TIMEOUT: Final = 1.0
_PLAIN_THERE: Final = "it answers without TLS: run raft-exporter setup there, with a new join file"
_PLAIN_HERE: Final = (
    "it requires TLS, and this sidecar has none: run raft-exporter setup here with a new join file, or "
    "set reports.url and reports.tls"
)


class OtherScheme:
    """Judges the failed requests to the sidecar at ``url``. ``clock`` returns seconds."""

    def __init__(self, url: str, clock: Callable[[], float] = time.monotonic) -> None:
        self._url = urlsplit(url)
        self._clock = clock
        self._seen_at = NEVER
        self._speaks_tls = False
        self._asked_at = NEVER

    def is_recent(self) -> bool:
        """Return whether the other sidecar has answered with the other scheme in the last minute."""
        return self._clock() - self._seen_at < _REMEMBERED

    async def explain(self, error: NoReportError) -> str:
        """Return the hint for ``doctor`` if the other scheme is the reason of an error. Otherwise empty."""
        if self._url.scheme == "https":
            hint = _PLAIN_THERE if is_plain_answer(error.detail) else ""
        else:
            # A port with TLS closes a plain connection without an answer, but so does a broken proxy. Only a
            # handshake tells them apart. Its result is used for a while.
            is_closed = error.reason == "broken"
            if is_closed and self._clock() - self._asked_at >= _ASKED_EVERY:
                self._asked_at = self._clock()
                self._speaks_tls = await self._shakes_hands()
            hint = _PLAIN_HERE if is_closed and self._speaks_tls else ""
        if hint:
            self._seen_at = self._clock()
        return hint

    async def _shakes_hands(self) -> bool:
        context = unverified_context()
        with suppress(OSError):
            async with asyncio.timeout(_TIMEOUT):
                _, writer = await asyncio.open_connection(
                    self._url.hostname, self._url.port or 80, ssl=context
                )
            writer.transport.abort()
            return True
        return False
