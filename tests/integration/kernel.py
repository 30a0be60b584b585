"""Read the TCP connections, the memory and the open files of a process from /proc."""

import os
import socket
import struct
from contextlib import suppress
from pathlib import Path

from msgspec import Struct


class Connection(Struct, frozen=True):
    """One end of an established TCP connection over IPv4, with the number of unread bytes."""

    local: str
    remote: str
    unread: int
    inode: int


def connections() -> list[Connection]:
    """Return all established connections of this machine (proc(5), /proc/net/tcp)."""
    rows = [line.split() for line in Path("/proc/net/tcp").read_text().splitlines()[1:]]
    return [
        Connection(
            local=_address(row[1]),
            remote=_address(row[2]),
            unread=int(row[4].partition(":")[2], 16),
            inode=int(row[9]),
        )
        for row in rows
        if row[3] == "01"
    ]


def open_files(pid: int) -> set[str]:
    """Return the paths of the open files of a process, and ``socket:[INODE]`` for each socket."""
    found = set()
    for link in Path(f"/proc/{pid}/fd").iterdir():
        with suppress(OSError):  # closed in the meantime
            found.add(os.readlink(link))
    return found


def connections_of(pid: int) -> list[Connection]:
    """Return the connections of a process."""
    files = open_files(pid)
    return [connection for connection in connections() if f"socket:[{connection.inode}]" in files]


def memory(pid: int | str, key: str = "VmRSS") -> float:
    """Return the resident memory of a process in MiB: VmRSS is the current value, VmHWM the maximum."""
    lines = Path(f"/proc/{pid}/status").read_text().splitlines()
    kilobytes = next(line.split()[1] for line in lines if line.startswith(f"{key}:"))
    return int(kilobytes) / 1024


def descriptors(pid: int) -> int:
    """Return the number of open file descriptors of a process."""
    return len(os.listdir(f"/proc/{pid}/fd"))


def _address(text: str) -> str:
    host, _, port = text.partition(":")
    packed = struct.pack("=I", int(host, 16))
    return f"{socket.inet_ntoa(packed)}:{int(port, 16)}"
