"""Measures what fills the data disk, for ``doctor``: Raft's files, or other files.

The sidecar's user may not read Raft's files on most hosts, so the command measures them itself.
"""

import os
import stat
from collections import Counter
from collections.abc import Iterable
from pathlib import Path
from typing import Final, NamedTuple

from raft_exporter.cli.diagnosis import programs
from raft_exporter.health.checks.node import DISK_FULL, DISK_FULL_SOON, LOG_GROWING
from raft_exporter.runtime.text import one_line
from raft_exporter.sources.disk import abandoned_snapshots, raft_entries, raft_paths

_ABOUT_SPACE: Final = frozenset(check.name for check in (DISK_FULL, DISK_FULL_SOON, LOG_GROWING))
_NEARLY_FULL: Final = 0.9
"""The used share of the disk from which the sizes are shown, even if no problem is about disk space."""
_MIB: Final = 2**20


class DiskUse(NamedTuple):
    """The bytes of the data disk that are in use, and those that are free for users other than root."""

    used: int
    free: int


def what_fills(data_dir: str, checks: Iterable[str]) -> list[str]:
    """Return a paragraph about what uses the data disk, or nothing if its use is as usual.

    ``checks`` are the names of the present problems. The use is unusual if one of them is about disk space,
    or if the disk is nearly full. The measurement runs in a thread with a timeout, because a system call
    blocks on a hung disk.
    """
    is_asked = not _ABOUT_SPACE.isdisjoint(checks)
    try:
        return programs.within(programs.TIMEOUT, lambda: _measure(data_dir, is_asked=is_asked))
    except TimeoutError:
        return [f"Can't measure Raft's files in {data_dir} within {programs.TIMEOUT:g} s."] * is_asked


def _measure(data_dir: str, *, is_asked: bool) -> list[str]:
    try:
        disk = _disk_use(data_dir)
    except OSError:  # the section "What has changed" says that the disk can't be read
        return []
    if not is_asked and disk.used < _NEARLY_FULL * (disk.used + disk.free):
        return []
    sizes: Counter[str] = Counter()
    try:
        device = os.stat(data_dir).st_dev
        for path in map(Path, raft_paths(data_dir)):
            sizes[path.name] += _allocated(path, device)
    except OSError as error:
        # Show no partial sum, because it would blame other files for the rest.
        advice = " Run this command as root." * isinstance(error, PermissionError)
        return [f"Can't measure Raft's files in {data_dir}: {error.strerror}.{advice}"]
    # A container can have a mount of the disk that hides Raft's files. Their size is then unknown.
    return [_sentences(sizes, disk) + leftovers(data_dir)] if sizes.total() else []


def leftovers(data_dir: str) -> str:
    """Return a sentence that names the abandoned snapshots, after a space. Empty if there are none."""
    paths = one_line(", ".join(abandoned_snapshots(data_dir)))
    return paths and f" You can delete only these unfinished snapshots, which are no longer written: {paths}"


def _disk_use(folder: str) -> DiskUse:
    found = os.statvfs(folder)
    return DiskUse((found.f_blocks - found.f_bfree) * found.f_frsize, found.f_bavail * found.f_frsize)


def _allocated(path: Path, device: int) -> int:
    """Return the bytes that a file or a directory occupies on the disk ``device``.

    That can be far less than its length, because BoltDB extends its files before it writes to them.
    """
    try:
        found = path.stat()
        if found.st_dev != device:
            return 0
        if stat.S_ISDIR(found.st_mode):
            return sum(_allocated(each, device) for each in raft_entries(path))
    except FileNotFoundError, NotADirectoryError:
        return 0
    return found.st_blocks * 512


def _sentences(sizes: Counter[str], disk: DiskUse) -> str:
    raft = sizes.total()
    other = max(disk.used - raft, 0)
    large = ", ".join(f"{name} {_size(size)}" for name, size in sizes.most_common() if size >= _MIB)
    text = f"On the data disk, Raft's files use {_size(raft)}" + f" ({large})" * bool(large)
    text += f", other files use {_size(other)}, and {_size(disk.free)} is free."
    return text + " Never delete Raft's files. For more space, enlarge the disk." * (raft > other)


def _size(size: int) -> str:
    return f"{size / 2**30:.1f} GiB" if size >= 2**30 else f"{size / _MIB:.0f} MiB"
