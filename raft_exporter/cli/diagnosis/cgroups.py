"""Reads the limits and the counters of a process's control groups, with cgroup v1 and v2.

A limit on a parent group, such as a systemd slice, applies too. So the functions read each group from the
process's own up to the root. A file that is missing or can't be read counts as no limit.
"""

import re
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path, PurePath
from typing import Final, NamedTuple

from raft_exporter.runtime.mounts import mounts

_UNLIMITED: Final = 2**62
"""cgroup v1 shows a number above this one in place of "max"."""
_V2: Final = ""
"""The controller by which /proc/PID/cgroup names the tree of cgroup v2."""
_IO_LIMITS: Final = {"wiops": "write_iops", "wbps": "write_bps", "riops": "read_iops", "rbps": "read_bps"}
"""The kinds of I/O limits in cgroup v2, each with its name in v1."""


class Group(NamedTuple):
    """A control group: its path in its tree, such as /system.slice/vault.service, and its folder."""

    name: PurePath
    folder: Path

    def text(self, file: str) -> str:
        """Return the content of one of the group's files, or an empty text."""
        with suppress(OSError):
            return (self.folder / file).read_text()
        return ""

    def numbers(self, *files: str) -> list[int]:
        """Return the words in these files that are whole numbers. That leaves out "max" and -1."""
        return [int(word) for file in files for word in self.text(file).split() if word.isdecimal()]

    def counter(self, file: str, key: str) -> int:
        """Return a value from a file with one key and value on each line, or 0."""
        found = re.search(rf"(?m)^{key} (\d+)$", self.text(file))
        return int(found[1]) if found else 0

    def waiting(self, resource: str) -> float | None:
        """Return the share of the last 10 s in which a task of the group waited for "io" or "memory"."""
        found = re.search(r"^some avg10=(\d+\.\d+)", self.text(f"{resource}.pressure"))
        return float(found[1]) / 100 if found else None


class CpuLimit(NamedTuple):
    """A limit in CPUs, with how many of the scheduler's periods have passed, and how many hit the limit."""

    cpus: float
    periods: int
    throttled: int


class MemoryLimit(NamedTuple):
    """A group's limit, and the bytes that it uses. ``needed`` leaves out the cache that is not in use."""

    group: PurePath
    limit: int
    used: int
    needed: int
    waiting: float | None


class IoLimit(NamedTuple):
    """A group's limit for one disk, in requests or bytes per second. ``kind`` is as in io.max: "wiops"."""

    group: PurePath
    device: str
    kind: str
    per_second: int


class ControlGroups:
    """The control groups of the process whose folder in /proc is ``process``."""

    def __init__(self, process: Path) -> None:
        self._paths: dict[str, PurePath] = {}
        with suppress(OSError):
            for line in (process / "cgroup").read_text(errors="replace").splitlines():
                _, controllers, path = line.split(":", 2)
                self._paths |= dict.fromkeys(controllers.split(","), PurePath(path))
        self._mounts = [each for each in mounts(process.parent) if each.kind in {"cgroup", "cgroup2"}]

    def cpu_limits(self) -> dict[PurePath, CpuLimit]:
        """Return the CPU limit of each group that has one."""
        limits = {}
        for group in self._groups("cpu"):
            match group.numbers("cpu.max", "cpu.cfs_quota_us", "cpu.cfs_period_us"):
                case [quota, period] if period:
                    counts = (group.counter("cpu.stat", key) for key in ("nr_periods", "nr_throttled"))
                    limits[group.name] = CpuLimit(quota / period, *counts)
        return limits

    def memory_limits(self) -> Iterator[MemoryLimit]:
        """Yield the memory limit of each group that has one. Above memory.high, the kernel slows it down."""
        for group in self._groups("memory"):
            limit = min(group.numbers("memory.max", "memory.high", "memory.limit_in_bytes"), default=0)
            if 0 < limit < _UNLIMITED:
                used = sum(group.numbers("memory.current", "memory.usage_in_bytes"))
                unused = max(group.counter("memory.stat", f"{each}inactive_file") for each in ("", "total_"))
                yield MemoryLimit(group.name, limit, used, max(used - unused, 0), group.waiting("memory"))

    def io_limits(self) -> Iterator[IoLimit]:
        """Yield the I/O limits of each group, those for writes first. Each device is MAJOR:MINOR."""
        for group in self._groups("blkio"):
            for kind, in_v1 in _IO_LIMITS.items():
                text = group.text("io.max") + group.text(f"blkio.throttle.{in_v1}_device")
                for device, limit in re.findall(rf"(?m)^(\d+:\d+) (?:.*{kind}=)?(\d+)", text):
                    yield IoLimit(group.name, device, kind, int(limit))

    def io_waiting(self) -> float | None:
        """Return the share of the last 10 s in which the process's own group waited for I/O.

        None if the kernel does not measure that, or if the group is the root, which is the whole host.
        """
        own = next(self._groups(_V2), None)
        return own.waiting("io") if own and own.name.name else None

    def _groups(self, controller: str) -> Iterator[Group]:
        """Yield the process's group for a controller, and its parents as far as they are mounted."""
        is_v1 = controller != _V2 and controller in self._paths
        path = self._paths.get(controller if is_v1 else _V2)
        for mount in self._mounts:
            has_controller = controller in mount.file_system_options if is_v1 else mount.kind == "cgroup2"
            if path and has_controller and path.is_relative_to(mount.root):
                visible = (each for each in (path, *path.parents) if each.is_relative_to(mount.root))
                yield from (Group(each, Path(mount.point, each.relative_to(mount.root))) for each in visible)
                return
