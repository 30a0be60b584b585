"""Measures the node's data directory: its free space, and the size of the Raft data.

The health checks use the free space to detect a full disk, and the metrics export both.
"""

import asyncio
import logging
import os
import pwd
import re
import stat
import time
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import suppress
from functools import lru_cache
from pathlib import Path
from typing import Final

from raft_exporter.health.inputs.snapshot_files import SnapshotFiles
from raft_exporter.runtime.errors import system_reason
from raft_exporter.runtime.logs import event
from raft_exporter.runtime.tasks import Tasks

_log = logging.getLogger(__name__)

_INTERVAL: Final = 2.0
"""Seconds between two measurements."""
_PATIENCE: Final = 5.0
"""Seconds after which a measurement without a result means that the disk hangs."""
_PARTS: Final = {
    "log": ("raft.db", "wal"),
    "snapshots": ("snapshots", "rsnapshots", "wsnapshots"),
    "state": ("vault.db", "db.sqlite", "db.sqlite-wal"),
}
"""The names of the files and directories that make up each part of the Raft data, on any system."""
_FOLDERS: Final = ("", "raft", "server/raft")
"""The folders below the data directory in which the systems keep those files."""
_SNAPSHOT_NAME: Final = re.compile(r"(\d+)-(\d+)-\d{13}\b")
"""Matches the name of one of Raft's snapshots: its term, its index, and the Unix time in milliseconds."""
_STILL_WRITTEN: Final = 60.0
"""Seconds after its last change for which an unfinished snapshot counts as a part of the next one.

hashicorp/raft never deletes the unfinished snapshot that a killed server leaves.
"""
_ABANDONED: Final = 3600.0
"""Seconds without a change after which an unfinished snapshot can be deleted."""
_UNMAPPED: Final = 65534
"""The user id that Linux shows for a file whose real owner is not mapped into the process's user namespace.

The sidecar's systemd unit runs it in a user namespace, so this id means that the owner is unknown.
"""


class DataDirectory:
    """Measures the data directory: the configured ``path``, or else the one that the node has ``reported``.

    ``free`` is its free space in bytes, or None if that is unknown. It is 0 if no inode is left. ``sizes``
    has the bytes of each part of the Raft data that the sidecar can see. ``server_dir`` is the directory that
    contains the folder ``raft``, and ``owner`` is the user who owns that folder. Both are empty if unknown.
    """

    def __init__(self, path: str | None, reported: Callable[[], str] = str) -> None:
        self.free: int | None = None
        self.sizes: Mapping[str, int] = {}
        self.snapshot: SnapshotFiles | None = None
        """The snapshot from which the server would start. None if the sidecar can't see its snapshots."""
        self.server_dir = self.owner = ""
        self.configured = os.path.abspath(path) if path else ""
        """``path`` as an absolute path. Empty if it is not set."""
        self._path = path
        self._reported = reported
        self._problem = ""
        self._tasks = Tasks()

    def start(self) -> None:
        """Measure every two seconds."""
        self._tasks.start("disk", self._run)

    async def close(self) -> None:
        """Stop measuring. A hung disk does not delay this."""
        await self._tasks.close()

    async def _run(self) -> None:
        while True:
            if path := self._path or self._reported():
                await self._measure(path)
            await asyncio.sleep(_INTERVAL)

    async def _measure(self, path: str) -> None:
        """Measure once, in a thread.

        If the disk hangs, keep waiting for that thread. Further measurements would only pile up blocked
        threads.
        """
        measuring = asyncio.get_running_loop().run_in_executor(
            None, lambda: (free_bytes(path), data_sizes(path), snapshot_files(path), *_raft_folder(path))
        )
        done, _ = await asyncio.wait([measuring], timeout=_PATIENCE)
        if not done:
            self.free, self.sizes, self.snapshot = None, {}, None
            self._log(path, "the disk does not respond")
        try:
            self.free, self.sizes, self.snapshot, self.server_dir, self.owner = await measuring
            self._problem = ""
        except OSError as error:
            self.free, self.sizes, self.snapshot = None, {}, None
            # A missing directory is logged only if it is configured. One that the node reports can be on
            # another host, or in another container.
            if self._path is not None or not isinstance(error, FileNotFoundError):
                self._log(path, system_reason(error))

    def _log(self, path: str, problem: str) -> None:
        if not self._problem:
            event(_log, logging.WARNING, "free disk space unknown", path=path, error=problem)
        self._problem = problem


def raft_paths(data_dir: str, parts: Iterable[str] = _PARTS) -> list[str]:
    """Return each path at which some system keeps one of the ``parts`` of its Raft data. Most are missing."""
    return [f"{data_dir}/{folder}/{name}" for folder in _FOLDERS for part in parts for name in _PARTS[part]]


def raft_entries(folder: Path) -> list[Path]:
    """Return what belongs to Raft in one of its folders. That leaves out links, and backups.

    Many guides put backups into a folder ``snapshots`` of the data directory. So in a folder of that name,
    only what is named like one of Raft's snapshots counts.
    """
    with os.scandir(folder) as found:
        entries = [Path(each.path) for each in found if not each.is_symlink()]
    return [each for each in entries if folder.name != "snapshots" or _SNAPSHOT_NAME.match(each.name)]


def snapshot_files(data_dir: str) -> SnapshotFiles | None:
    """Return the snapshot from which the server would start. None if no folder of snapshots can be read."""
    found = []
    for folder in raft_paths(data_dir, ["snapshots"]):
        with suppress(OSError):
            found.append(_latest_snapshot(folder))
    return max(found, key=lambda files: (files.term, files.index), default=None)


def _latest_snapshot(folder: str) -> SnapshotFiles:
    names = [*filter(None, map(_SNAPSHOT_NAME.match, os.listdir(folder)))]
    finished = [(int(name[1]), int(name[2]), name.string) for name in names if name[0] == name.string]
    if not finished:
        return SnapshotFiles()
    term, index, latest = max(finished)
    written = (_size(path) or 0 for path, age in _unfinished(folder) if age < _STILL_WRITTEN)
    return SnapshotFiles(term, index, _size(f"{folder}/{latest}") or 0, sum(written))


def abandoned_snapshots(data_dir: str) -> list[str]:
    """Return the paths of the unfinished snapshots that the server stopped writing long ago."""
    found: list[str] = []
    for folder in raft_paths(data_dir, ["snapshots"]):
        with suppress(OSError):
            found += [os.path.normpath(path) for path, age in _unfinished(folder) if age >= _ABANDONED]
    return sorted(found)


def _unfinished(folder: str) -> Iterator[tuple[str, float]]:
    """Yield the path of each unfinished snapshot, and the seconds since any of its files has changed."""
    for path in raft_entries(Path(folder)):
        if path.suffix == ".tmp":
            with suppress(FileNotFoundError, NotADirectoryError):  # the server has just finished it
                changed_at = max(each.lstat().st_mtime for each in (path, *path.iterdir()))
                yield str(path), time.time() - changed_at


def _raft_folder(path: str) -> tuple[str, str]:
    """Return the directory with the folder ``raft``, and the owner of that folder."""
    for directory in (path, f"{path}/server"):
        with suppress(OSError):
            return os.path.abspath(directory), _user(os.stat(f"{directory}/raft").st_uid)
    return "", ""


@lru_cache
def _user(uid: int) -> str:
    if uid == _UNMAPPED:
        return ""
    try:
        return pwd.getpwuid(uid).pw_name
    except KeyError:  # the user of a container often has no name
        return str(uid)


def free_bytes(path: str) -> int:
    """Return the free bytes for users other than root. It is 0 if there is no free inode."""
    found = os.statvfs(path)
    has_inodes = found.f_favail > 0 or found.f_files == 0  # some file systems count no inodes
    return found.f_bavail * found.f_frsize if has_inodes else 0


def data_sizes(path: str) -> dict[str, int]:
    """Return the size in bytes of each part of the Raft data that exists, such as the log or the snapshots.

    A file or a folder that can't be read is left out, and does not hide the others.
    """
    sizes: dict[str, int] = {}
    for part in _PARTS:
        for each in raft_paths(path, [part]):
            with suppress(OSError):
                if (size := _size(each)) is not None:
                    sizes[part] = sizes.get(part, 0) + size
    return sizes


def _size(path: str) -> int | None:
    """Return the bytes of a file or a directory, or None if it does not exist. Links in it do not count."""
    try:
        found = os.stat(path)
        if not stat.S_ISDIR(found.st_mode):
            return found.st_size
        return sum(_size(str(each)) or 0 for each in raft_entries(Path(path)))
    except FileNotFoundError, NotADirectoryError:
        return None
