"""Notices a restart of the server that is too quick for the polls and the probes, as on Consul.

Without that, a maintenance would last until it expires, and keep the next server from its turn.
"""

import asyncio
from collections.abc import Callable
from pathlib import Path
from typing import Final

from raft_exporter.runtime.listeners import sockets_at

_INTERVAL: Final = 1.0
"""Seconds between two readings. ``maintenance start`` takes longer, so a reading precedes the restart."""


class RestartWatch:
    """Compares the sockets on which the server listens, because a new process has new ones.

    ``port`` returns the server's port while a restart is expected, and otherwise None. ``wall`` returns the
    Unix time.
    """

    def __init__(self, port: Callable[[], int | None], wall: Callable[[], float]) -> None:
        self.restarted_at = 0.0
        """The Unix time at which a process of the server was last found to have ended, or 0."""
        self._port, self._wall = port, wall
        self._sockets: frozenset[str] = frozenset()

    async def run(self) -> None:
        """Read the sockets every second, until cancelled."""
        while True:
            await self.measure()
            await asyncio.sleep(_INTERVAL)

    async def measure(self) -> None:
        """Read the sockets once, in a thread."""
        before, port = self._sockets, self._port()
        self._sockets = await asyncio.to_thread(sockets_at, port, Path("/proc")) if port else frozenset()
        if port and not before <= self._sockets:
            self.restarted_at = self._wall()
