"""Measures the server's process and its data disk for about two seconds, for ``doctor``.

All figures come from the kernel's statistics in /proc and /sys. The measurement neither reads nor writes the
data disk. ``process_lines.py`` decides which of the figures are unusual.
"""

import os
import re
import time
from collections.abc import Mapping, Sequence
from contextlib import suppress
from pathlib import Path, PurePath
from typing import Final, NamedTuple

from raft_exporter.cli.diagnosis.cgroups import ControlGroups, CpuLimit, IoLimit, MemoryLimit
from raft_exporter.cli.diagnosis.host_state import waiting_threads
from raft_exporter.cli.diagnosis.mounts import mount_of

SECONDS: Final = 2.0
_LOOKS: Final = 20
"""How often the measurement looks at the threads' states, if the kernel does not sum up their waits."""


class DiskCounters(NamedTuple):
    """A line of /proc/diskstats: the completed writes, their total seconds, and the requests in progress."""

    name: str
    writes: int
    write_seconds: float
    completed: int
    in_progress: int


class KernelCounters(NamedTuple):
    """The counters at one moment. A value is None if it can't be read."""

    cpu_seconds: float | None
    read_bytes: Sequence[int]
    """The bytes that the process has read with system calls, and from disks. Empty if they can't be read.

    Both are needed: a file in the cache is not read from a disk, and a mapped one not with a system call.
    """
    cpu_limits: Mapping[PurePath, CpuLimit]
    disk: DiskCounters | None


class ProcessFigures(NamedTuple):
    """The counters before and after ``seconds``, and the values that need no comparison."""

    seconds: float
    before: KernelCounters
    after: KernelCounters
    io_waiting: float | None = None
    """The share of the time in which the server waits for I/O."""
    io_limits: Sequence[IoLimit] = ()
    """Each has the name of its device, if the kernel lists that."""
    memory_limits: Sequence[MemoryLimit] = ()
    open_files: tuple[int, int] | None = None
    """The number of the process's file descriptors, and their limit."""


def measure(proc: Path, process: Path | None, data_dir: str) -> ProcessFigures | None:
    """Measure the process with this folder in ``proc``, and the disk of ``data_dir``. None without either."""
    mount = mount_of(data_dir, proc) if data_dir else None
    devices = {mount.device, PurePath(mount.source).name} if mount else set()
    groups = ControlGroups(process) if process else None

    def counters() -> KernelCounters:
        cpu_seconds, read_bytes = (_cpu_seconds(process), _read_bytes(process)) if process else (None, [])
        return KernelCounters(
            cpu_seconds, read_bytes, groups.cpu_limits() if groups else {}, _disk(proc, devices)
        )

    began, before = time.monotonic(), counters()
    if before.cpu_seconds is None and before.disk is None:
        return None
    waits = 0
    for _ in range(_LOOKS):
        time.sleep(SECONDS / _LOOKS)
        waits += any(waiting_threads([process] if process else []))
    result = ProcessFigures(time.monotonic() - began, before, counters())
    if not (process and groups):
        return result
    waiting = groups.io_waiting()
    return result._replace(
        io_waiting=waits / _LOOKS if waiting is None else waiting,
        io_limits=[
            each._replace(device=disk.name) if (disk := _disk(proc, {each.device})) else each
            for each in groups.io_limits()
        ],
        memory_limits=[*groups.memory_limits()],
        open_files=open_files(process),
    )


def _cpu_seconds(process: Path) -> float | None:
    with suppress(OSError):
        fields = (process / "stat").read_bytes().rpartition(b")")[2].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")  # utime and stime in proc(5)
    return None


def _read_bytes(process: Path) -> list[int]:
    with suppress(OSError):
        return [*map(int, re.findall(r"(?m)^(?:rchar|read_bytes): (\d+)", (process / "io").read_text()))]
    return []


def open_files(process: Path) -> tuple[int, int] | None:
    """Return the number of descriptors, and their limit. Following them would block on a hung disk."""
    with suppress(OSError):
        if limit := re.search(r"(?m)^Max open files +(\d+)", (process / "limits").read_text()):
            return sum(1 for _ in (process / "fd").iterdir()), int(limit[1])
    return None


def _disk(proc: Path, devices: set[str]) -> DiskCounters | None:
    """Return the counters of the disk that has one of these numbers or names.

    The name is for a file system such as Btrfs, whose mount has a number of its own.
    """
    with suppress(OSError):
        for major, minor, name, *words in map(str.split, (proc / "diskstats").read_text().splitlines()):
            if not devices.isdisjoint({f"{major}:{minor}", name}):
                reads, _, _, _, writes, _, _, milliseconds, in_progress = map(int, words[:9])
                return DiskCounters(name, writes, milliseconds / 1000, reads + writes, in_progress)
    return None
