"""Which members store log entries, according to their files.

The writer never pauses, so the log of a member that follows the leader changes all the time. This needs no
answer from a server or a sidecar.
"""

import time
from collections import defaultdict, deque
from contextlib import contextmanager, suppress

from lab.judges.history import Replication
from raft_exporter.runtime.errors import DemoError

_LOG_FILES = ("**/raft.db", "**/wal/*.wal")
_PARTIAL_SNAPSHOTS = "**/*snapshots/*.tmp"
_READINGS = 3
"""The log must differ in so many consecutive readings. A start or a new term changes it only once."""
_READINGS_FOR_BATCHES = 15
"""On a slow link, a follower can keep up with one batch of 64 entries in ten seconds."""
_READINGS_AFTER_START = 2 * _READINGS
"""A stop and a start both change the log, so a server can be found missing only some readings later."""


class RaftLogs:
    """Compares the files of each server with the previous readings."""

    def __init__(self):
        self._modified = defaultdict(lambda: deque(maxlen=_READINGS_FOR_BATCHES))
        self._window = _READINGS
        self._pids = defaultdict(lambda: deque(maxlen=_READINGS_AFTER_START))
        self._joined = set()

    def read(self, servers):
        """Return the present state. A new server counts as a member when it has stored entries."""
        for server in servers:
            self._modified[server.name].append(_last_modified(server))
            self._pids[server.name].append(_pid(server))
        storing = {server.name for server in servers if self._stores(server)}
        self._joined |= storing
        members = {server.name for server in servers} & self._joined
        catching_up = {server.name for server in servers if self._is_catching_up(server)}
        return Replication(time.time(), members, members - storing, catching_up)

    def has_seen(self, servers):
        """Return whether all these servers have stored entries."""
        return all(server.name in self._joined for server in servers)

    @contextmanager
    def in_batches(self):
        """Allow longer pauses between the changes of a log."""
        self._window = _READINGS_FOR_BATCHES
        try:
            yield
        finally:
            self._window = _READINGS

    def _stores(self, server):
        return len(set(list(self._modified[server.name])[-self._window :])) >= _READINGS

    def _is_catching_up(self, server):
        pids = self._pids[server.name]
        with suppress(OSError):
            return bool(pids[-1]) and (pids[0] != pids[-1] or any(server.data.glob(_PARTIAL_SNAPSHOTS)))
        return False


def _last_modified(server):
    with suppress(OSError):  # the server or a step deletes files meanwhile
        files = [file for pattern in _LOG_FILES for file in server.data.glob(pattern)]
        return max((file.stat().st_mtime_ns for file in files), default=None)
    return None


def _pid(server):
    with suppress(DemoError):
        return server.pid
    return None
