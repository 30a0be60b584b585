"""Reads from /proc what is unusual about this host: a faulty data disk, or a lack of I/O, memory or CPU."""

import re
import time
from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final

from raft_exporter.cli.diagnosis.mounts import mount_of
from raft_exporter.cli.diagnosis.service import HostService
from raft_exporter.cluster.names import listed

_PROC: Final = Path("/proc")
_READ_ONLY: Final = {"ro", "emergency_ro"}
"""The mount options that mean read-only. Since Linux 6.15, ext4 shows ``emergency_ro`` after an error."""
_BLOCKED_FOR: Final = 1.0
"""A thread counts as blocked if a single wait in the kernel lasts this many seconds.

The threads of a busy server wait for the disk all the time, but each wait is much shorter.
"""
_BLOCKED_BY: Final = "A wait for a disk, or for memory, can cause that."
_PRESSURE: Final = {"io": ("I/O", 30.0), "memory": ("memory", 10.0), "cpu": ("a CPU", 50.0)}
"""For each file in /proc/pressure: the resource's name in the output, and a threshold in percent.

``doctor`` mentions the resource if tasks have waited for it for at least that share of the last minute.
"""


def disk_faults(service: HostService, data_dir: str) -> list[str]:
    """Return the lines about a read-only data directory and blocked threads. ``data_dir`` can be empty."""
    faults = []
    if data_dir and _is_read_only(data_dir, is_servers_host=bool(service.process or service.units)):
        faults.append(f"The data directory {data_dir} is read-only. To see why, run dmesg -T.")
    if count := _blocked_threads(service.process_folders):
        threads = "1 thread of the server has" if count == 1 else f"{count} threads of the server have"
        faults.append(f"{threads} been blocked for over {_BLOCKED_FOR:g} s (state D). {_BLOCKED_BY}")
    return faults


def pressure() -> list[str]:
    """Return a sentence if tasks often wait for I/O, memory or a CPU. Not every kernel measures that."""
    waits = []
    for resource, (name, unusual) in _PRESSURE.items():
        with suppress(OSError):
            found = re.search(r"^some .*\bavg60=(\d+\.\d+)", (_PROC / "pressure" / resource).read_text())
            if found and float(found[1]) >= unusual:
                waits.append(f"for {name} {float(found[1]):.0f} %")
    return [f"In the last minute, tasks on this host waited {listed(waits)} of the time."] if waits else []


def _is_read_only(folder: str, *, is_servers_host: bool) -> bool:
    """Return whether ``folder`` is on a read-only file system or mount.

    On the server's own host (``is_servers_host``), both count. Elsewhere, only a read-only file system
    counts, because a sidecar's container can mount a healthy disk read-only on purpose.
    """
    mount = mount_of(folder, _PROC)
    options = [*mount.options * is_servers_host, *mount.file_system_options] if mount else []
    return not _READ_ONLY.isdisjoint(options)


def _blocked_threads(processes: Sequence[Path]) -> int:
    """Return how many threads stay in one uninterruptible wait for ``_BLOCKED_FOR`` seconds."""
    if waiting := set(waiting_threads(processes)):
        time.sleep(_BLOCKED_FOR)
        waiting &= set(waiting_threads(processes))
    return len(waiting)


def waiting_threads(processes: Sequence[Path]) -> Iterator[tuple[Path, str]]:
    """Yield each thread in state D with its counts of context switches, which change when it runs."""
    for process in processes:
        with suppress(OSError):  # the process has ended
            for thread in (process / "task").iterdir():
                with suppress(OSError):
                    status = (thread / "status").read_text(errors="replace")
                    if "\nState:\tD" in status:
                        yield thread, " ".join(re.findall(r"ctxt_switches:\s*(\d+)", status))
