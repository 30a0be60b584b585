"""Reads the mounts of this host from /proc, without touching a disk that may hang."""

import re
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path, PurePath
from typing import NamedTuple

from raft_exporter.cli.diagnosis.programs import ProgramOutput


class Mount(NamedTuple):
    """A line of proc_pid_mountinfo(5). ``device`` is MAJOR:MINOR, and ``root`` the folder that is mounted."""

    device: str
    root: PurePath
    point: PurePath
    options: list[str]
    kind: str
    source: str
    file_system_options: list[str]


def mounts(proc: Path) -> Iterator[Mount]:
    """Yield the mounts that this command sees, in the order in which they were made."""
    with suppress(OSError):
        for line in (proc / "self/mountinfo").read_text(errors="replace").splitlines():
            _, _, device, root, point, options, *_, kind, source, of_file_system = line.split(" ")
            yield Mount(
                device, _path(root), _path(point), options.split(","), kind, source, of_file_system.split(",")
            )


def mount_of(folder: str, proc: Path) -> Mount | None:
    """Return the mount that has ``folder``.

    The program ``realpath`` resolves the links, because a system call would block on a hung disk.
    """
    path = PurePath(ProgramOutput("realpath", "--", folder).text().removesuffix("\n") or folder)
    by_point = {mount.point: mount for mount in mounts(proc)}
    return next((by_point[each] for each in (path, *path.parents) if each in by_point), None)


def _path(escaped: str) -> PurePath:
    return PurePath(re.sub(r"\\([0-7]{3})", lambda escape: chr(int(escape[1], 8)), escaped))
