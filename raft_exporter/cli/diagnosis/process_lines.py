"""The lines of ``doctor`` about the server's process: its start, its disk, and the limits that it reaches.

Each line is a measurement, and names no culprit. A figure that is normal gets no line. With the line about
the leader's load, which a starting server does not get, there are at most five.
"""

import re
from collections.abc import Iterator, Sequence
from pathlib import Path, PurePath
from typing import Final

from raft_exporter.cli.diagnosis import programs
from raft_exporter.cli.diagnosis.cgroups import IoLimit, MemoryLimit
from raft_exporter.cli.diagnosis.measurement import SECONDS, ProcessFigures, measure, open_files
from raft_exporter.cli.diagnosis.service import HostService
from raft_exporter.cluster.names import listed
from raft_exporter.health.inputs.durations import briefly, exactly

_PROC: Final = Path("/proc")
LONG_START: Final = 15.0
"""Seconds from which a start is slow. A normal one takes a few seconds."""
_READS: Final = 10_000
_COMPUTES: Final = 0.05
"""The bytes per second and the CPUs from which a process does more than a waiting one."""
_NO_PROGRESS: Final = "neither reads nor computes"
_SLOW_WRITE: Final = 0.1
"""Seconds from which a disk's write is slow. Even a rotating disk needs only a tenth of that."""
_WAITS_FOR_IO: Final = 0.4
"""The unusual share of time in which a server waits for I/O.

It was 14 % under ordinary load and 16 % in a flood of writes, but over 70 % with a throttled disk.
"""
_THROTTLED: Final = 0.25
"""The unusual share of the scheduler's periods in which a group reaches its CPU limit."""
_NEAR_LIMIT: Final = 0.9
_WAITS_FOR_MEMORY: Final = 0.1
"""The share of time in which a group waits for memory, from which its cache does not count as spare."""
_UNITS: Final = {"us": 1e-6, "ms": 1e-3, "s": 1, "min": 60, "h": 3600, "d": 86_400, "w": 604_800}
_MIB: Final = 2**20

IN_A_POD: Final = (
    "In a pod, doctor can't see the server's process or its limits. Compare kubectl describe pod with the "
    "metrics container_cpu_cfs_throttled_periods_total and container_memory_working_set_bytes."
)


def process_lines(service: HostService, data_dir: str, now: float, *, is_starting: bool) -> list[str]:
    """Measure the server for about two seconds, and return a line for each figure that is unusual."""
    process = next(iter(service.process_folders), None)
    limit = SECONDS + programs.TIMEOUT
    try:
        found = programs.within(limit, lambda: measure(_PROC, process, data_dir))
    except TimeoutError:
        return [f"Can't measure the server's process within {limit:g} s."]
    if found is None:
        return []
    start = [_start(service, found, now)] if is_starting else []
    return [*filter(None, (*start, _disk(found), _cpu(found), _memory(found), _files(found.open_files)))]


def lines_without_problem(service: HostService) -> list[str]:
    """Return the line about open files near their limit, which needs no time to measure.

    A server at that limit keeps working on its open connections, so its sidecar may see no problem.
    """
    return [*filter(None, (_files(open_files(each)) for each in service.process_folders[:1]))]


def _start(service: HostService, found: ProcessFigures, now: float) -> str:
    age = now - service.process.started_at if service.process else 0.0
    if age < LONG_START:
        return ""
    progress = _progress(found)
    step = [_way_out(service)] if _NO_PROGRESS in progress else []
    return " ".join(
        (f"The server is still starting, after {exactly(age)}.", progress, *_deadline(service, age), *step)
    )


def _way_out(service: HostService) -> str:
    """Return the step for a start without progress. Two seconds do not prove that it is stuck."""
    command = f" (systemctl stop {service.units[0]['Id']})" if len(service.units) == 1 else ""
    return (
        f"If several runs of doctor show no progress, stop the server{command}, fix what it waits for, and "
        "start it."
    )


def _progress(found: ProcessFigures) -> str:
    before, after = found.before, found.after
    cpus = ((after.cpu_seconds or 0.0) - (before.cpu_seconds or 0.0)) / found.seconds
    computes = f"uses {cpus:.2f} CPUs" if cpus >= _COMPUTES else ""
    if not (before.read_bytes and after.read_bytes):
        return f"It {computes or 'does not compute'}. To see whether it reads, run this command as root."
    rate = (
        max(new - old for old, new in zip(before.read_bytes, after.read_bytes, strict=True)) / found.seconds
    )
    reads = f"reads {_size(rate)} a second" if rate >= _READS else ""
    waits = "waits for I/O" if (found.io_waiting or 0.0) >= _WAITS_FOR_IO else ""
    does = " and ".join(filter(None, (reads or waits, computes))) or _NO_PROGRESS
    return f"It has read {_size(max(after.read_bytes))}, and now {does}."


def _deadline(service: HostService, age: float) -> Iterator[str]:
    """Yield when systemd will end the start. It only does so for a unit that still counts as starting."""
    for unit in service.activating[:1]:
        parts = re.findall(r"([\d.]+)([a-z]+)", unit.get("TimeoutStartUSec", ""))
        if parts and all(name in _UNITS for _, name in parts):  # it can also be "infinity"
            left = sum(float(number) * _UNITS[name] for number, name in parts) - age
            when = f"will end it in {exactly(left)}" if left > 0 else "is ending it"
            yield f"systemd {when} (TimeoutStartSec)."


def _disk(found: ProcessFigures) -> str:
    """Return the disk's time for a write, and the server's wait, if one of them is unusual.

    Both are needed: a limit on the server's control group delays a write before the disk gets it.
    """
    before, after, waiting = found.before.disk, found.after.disk, found.io_waiting
    sentences = [] if waiting is None else [f"The server waits for I/O {waiting * 100:.0f} % of the time."]
    is_unusual = (waiting or 0.0) >= _WAITS_FOR_IO
    if before and after and after.writes > before.writes:
        seconds = (after.write_seconds - before.write_seconds) / (after.writes - before.writes)
        sentences.append(f"The data disk {after.name} needs {briefly(seconds)} for a write.")
        is_unusual |= seconds >= _SLOW_WRITE
    elif before and after and before.in_progress and after.completed == before.completed:
        sentences.append(f"The data disk {after.name} has completed no request in {SECONDS:g} s.")
        is_unusual = True
    if (waiting or 0.0) >= _WAITS_FOR_IO and found.io_limits:
        sentences.append(_io_limit(found.io_limits))
    return " ".join(sentences) if is_unusual else ""


def _io_limit(limits: Sequence[IoLimit]) -> str:
    """Return a sentence with the first group's limits. The kernel does not count how often they apply."""

    def rate(limit: IoLimit) -> str:
        what = "writes" if limit.kind.startswith("w") else "reads"
        amount = f"{_size(limit.per_second)} of" if limit.kind.endswith("bps") else limit.per_second
        return f"{amount} {what} a second on {limit.device}"

    group = limits[0].group
    rates = [rate(each) for each in limits if each.group == group]
    return f"An I/O limit allows {_name(group)} {listed(rates)}."


def _cpu(found: ProcessFigures) -> str:
    shares = []
    for group, after in found.after.cpu_limits.items():
        before = found.before.cpu_limits.get(group, after)
        if (periods := after.periods - before.periods) > 1:
            shares.append(((after.throttled - before.throttled) / periods, after.cpus, group))
    share, cpus, group = max(shares, default=(0.0, 0.0, PurePath()))
    if share < _THROTTLED:
        return ""
    return f"A limit of {cpus:.2g} CPUs throttles {_name(group)} in {share * 100:.0f} % of the time slices."


def _memory(found: ProcessFigures) -> str:
    def share(each: MemoryLimit) -> float:
        # Cache fills each limit sooner or later. It counts only if the group waits to get memory back.
        return (each.used if (each.waiting or 0.0) >= _WAITS_FOR_MEMORY else each.needed) / each.limit

    nearest = max(found.memory_limits, key=share, default=None)
    if nearest is None or share(nearest) < _NEAR_LIMIT:
        return ""
    limit = _size(nearest.limit)
    return (
        f"Memory use is at {share(nearest) * 100:.0f} % of the limit of {limit} for {_name(nearest.group)}."
    )


def _files(count_and_limit: tuple[int, int] | None) -> str:
    count, limit = count_and_limit or (0, 1)
    return f"The server has {count} open files, and its limit is {limit}." * (count >= _NEAR_LIMIT * limit)


def _name(group: PurePath) -> str:
    return f"the cgroup {group.name}" if group.name else "the cgroup of this container"


def _size(count: float) -> str:
    if count >= 1024 * _MIB:
        return f"{count / 1024 / _MIB:.1f} GiB"
    return f"{count / _MIB:.0f} MiB" if count >= 2 * _MIB else f"{count / 1024:.0f} KiB"
