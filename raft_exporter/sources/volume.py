"""Measures on which file system the node's data directory is. ``cluster/volume.py`` draws the conclusions.

The table of mounts needs no permission, so this also works if the sidecar may not enter the directory. A
systemd unit has its own table, but gets each later mount of the host.
"""

import asyncio
import os
from collections.abc import Callable
from pathlib import Path, PurePath
from typing import Final

from raft_exporter.cluster.volume import DataPlace, DataVolume
from raft_exporter.runtime.listeners import sockets_at
from raft_exporter.runtime.mounts import mounts_along

_INTERVAL: Final = 2.0
"""Seconds between two measurements."""
_PROC: Final = Path("/proc")
_HIDDEN: Final = "inaccessible"
"""The folder of the empty files that systemd mounts over whatever a unit may not see, such as /home."""


class VolumeWatch:
    """Passes the place of the data to ``volume``, and calls ``changed`` if the database must store it.

    ``directory`` returns the data directory, or an empty text. ``port`` returns a TCP port on which the
    server listens for as long as it runs, or None.
    """

    def __init__(
        self,
        volume: DataVolume,
        directory: Callable[[], str],
        port: Callable[[], int | None],
        changed: Callable[[], None],
    ) -> None:
        self._volume = volume
        self._directory = directory
        self._port = port
        self._changed = changed

    async def run(self) -> None:
        """Measure every two seconds. If a disk hangs, the last measurement stays valid."""
        while True:
            await self.measure()
            await asyncio.sleep(_INTERVAL)

    async def measure(self) -> None:
        """Measure once, in a thread."""
        known = self._volume.known
        # A server that is down can't report its directory.
        directory = self._directory() or (known.directory if known else "")
        # Ask first: a server that starts right after the mount has not run without the volume.
        # The kernel needs milliseconds to list the sockets, so only ask while the volume is missing.
        port = self._port() if self._volume.missing else None
        process = await asyncio.to_thread(sockets_at, port, _PROC) if port else frozenset()
        if place := await asyncio.to_thread(place_of, directory, _PROC):
            self._volume.take(place, process)
        if self._volume.known != known:
            self._changed()


def place_of(directory: str, proc: Path) -> DataPlace | None:
    """Return the file system that has the folder ``raft`` of a data directory. None if that is unknown.

    The directory need not exist. A link counts only if the sidecar may read it.
    """
    if not os.path.isabs(directory):
        return None
    passed = mounts_along(PurePath(os.path.realpath(f"{directory}/raft")), proc)
    if not passed or passed[-1].root.parent.name == _HIDDEN:
        return None
    first = [mount.device for mount in passed].index(passed[-1].device)
    return DataPlace(directory, str(passed[first].point), tuple(str(mount.point) for mount in passed[:first]))
