"""Reads the CPU time and the memory of a process."""

import time
from pathlib import Path
from typing import NamedTuple


class Usage(NamedTuple):
    """The CPU time of a process in seconds, and its resident memory in MB."""

    cpu: float
    resident: float


def usage(pid: int) -> Usage:
    """Return the CPU time and memory of a process, including all threads."""
    # The id of its CPU-time clock, as clock_getcpuclockid(3) returns it. /proc/PID/stat has steps of 10 ms.
    clock = (~pid << 3) | 2
    status = Path(f"/proc/{pid}/smaps_rollup").read_text()
    (kib,) = [line.split()[1] for line in status.splitlines() if line.startswith("Rss:")]
    return Usage(cpu=time.clock_gettime(clock), resident=int(kib) * 1024 / 1e6)
