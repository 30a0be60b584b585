"""Values that are read from files, and read again when the files change."""

import logging
from collections.abc import Callable, Iterable, Sequence
from pathlib import Path
from typing import TypeAlias

from raft_exporter.runtime.errors import RaftExporterError
from raft_exporter.runtime.logs import event

_log = logging.getLogger(__name__)


FileState: TypeAlias = tuple[tuple[int, int, int] | None, ...]
"""The change time in nanoseconds, inode and size of each file; None for a missing file."""


def state_of(paths: Iterable[str | Path | None]) -> FileState:
    """Return the state of some files. It differs after one of them has changed."""
    return tuple(None if path is None else _state(path) for path in paths)


def _state(path: str | Path) -> tuple[int, int, int] | None:
    try:
        found = Path(path).stat()
    except OSError:
        return None
    return found.st_ctime_ns, found.st_ino, found.st_size


class WatchedFiles[T]:
    """A value that ``make`` reads from files, such as secrets or a TLS context. ``key`` names it in the log.

    If the files change and the new version can't be used, the previous value stays in use. For example, a
    certificate and its key do not match for a moment while they are replaced one after the other. Only the
    constructor and :meth:`refresh` raise the error of ``make``.
    """

    def __init__(self, key: str, paths: Sequence[str | None], make: Callable[[], T]) -> None:
        self._key = key
        self._paths = tuple(paths)
        self._make = make
        self._state = state_of(self._paths)
        self._value = make()
        self._failed = False

    def refresh(self) -> None:
        """Read the files again if they have changed or could not be used. Raise the error of ``make``."""
        # Take the state before reading, so that the next call notices a later change.
        state = state_of(self._paths)
        if state != self._state or self._failed:
            self._state = state
            try:
                self._value = self._make()
            except RaftExporterError:
                self._failed = True
                raise
            self._failed = False

    def get(self, failed: Callable[[], None] = lambda: None) -> T:
        """Return the current value. Call ``failed`` if the files have changed and can't be used."""
        if state_of(self._paths) != self._state:
            try:
                self.refresh()
            except RaftExporterError as error:
                event(
                    _log,
                    logging.WARNING,
                    "reading changed files failed, keeping the previous version",
                    key=self._key,
                    error=error,
                )
        if self._failed:
            failed()
        return self._value
