"""Reads the mounts that this process sees from /proc, without touching a disk that may hang."""

import re
from collections.abc import Iterator
from contextlib import suppress
from functools import lru_cache
from pathlib import Path, PurePath
from typing import NamedTuple


class Mount(NamedTuple):
    """A line of proc_pid_mountinfo(5). ``device`` is MAJOR:MINOR, and ``root`` the folder that is mounted."""

    id: str
    parent: str
    device: str
    root: PurePath
    point: PurePath
    options: list[str]
    kind: str
    source: str
    file_system_options: list[str]


def mounts(proc: Path) -> Iterator[Mount]:
    """Yield the mounts that this process sees, in the order in which they were made."""
    return _parsed(_table(proc))


def mounts_along(path: PurePath, proc: Path) -> tuple[Mount, ...]:
    """Return the mounts that a lookup of an absolute path without links passes, from the root downward.

    The last one has ``path``. The result is empty if the mounts are unknown.
    """
    return _along(path, _table(proc))


@lru_cache(maxsize=1)  # a host with containers has thousands of mounts, which rarely change
def _along(path: PurePath, table: str) -> tuple[Mount, ...]:
    points = (*reversed(path.parents), path)
    candidates = [mount for mount in _parsed(table) if mount.point in points]
    passed: list[Mount] = []
    for point in points:
        here = [mount for mount in candidates if mount.point == point]
        if passed:
            # A mount is hidden if another one was later mounted over a folder above it.
            reachable = {passed[-1].id, *(mount.id for mount in here)}
            here = [mount for mount in here if mount.parent in reachable]
        covered = {mount.parent for mount in here if mount.parent != mount.id}
        passed += [mount for mount in here if mount.id not in covered][-1:]
    return tuple(passed)


def _table(proc: Path) -> str:
    with suppress(OSError):
        return (proc / "self/mountinfo").read_bytes().decode(errors="replace")
    return ""


def _parsed(table: str) -> Iterator[Mount]:
    # splitlines() would also split at characters that the kernel does not escape in a path.
    for line in filter(None, table.split("\n")):
        own, parent, device, root, point, options, *_, kind, source, more = line.split(" ")
        paths = _path(root), _path(point)
        yield Mount(own, parent, device, *paths, options.split(","), kind, source, more.split(","))


def _path(escaped: str) -> PurePath:
    return PurePath(re.sub(r"\\([0-7]{3})", lambda escape: chr(int(escape[1], 8)), escaped))
