"""Finds the mount of a folder, without touching a disk that may hang."""

from pathlib import Path, PurePath

from raft_exporter.cli.diagnosis.programs import ProgramOutput
from raft_exporter.runtime.mounts import Mount, mounts_along


def mount_of(folder: str, proc: Path) -> Mount | None:
    """Return the mount that has ``folder``.

    The program ``realpath`` resolves the links, because a system call would block on a hung disk.
    """
    path = PurePath(ProgramOutput("realpath", "--", folder).text().removesuffix("\n") or folder)
    return next(reversed(mounts_along(path, proc)), None)
