"""Loopback ports that no other demo or test on this machine uses.

A port is chosen long before its program binds it, and a stopped node needs its port again. So each process
reserves a whole block of ports until it ends, by keeping the block's first port bound.
"""

import contextlib
import functools
import itertools
import socket
import threading
from collections.abc import Iterator
from typing import Final

from raft_exporter.runtime.errors import DemoError

_HOST: Final = "127.0.0.1"
_PORTS: Final = range(20000, 32768)
"""The range for the demo's ports: above a sidecar's defaults, and below the kernel's ephemeral ports."""
_BLOCK: Final = 500
_LOCK: Final = threading.Lock()


def free_ports(count: int) -> list[int]:
    """Return the next ``count`` unused ports of this process's block; DemoError if there are too few."""
    with _LOCK:
        unused = filter(_is_unused, itertools.islice(_own_ports(), _BLOCK - 1))
        found = list(itertools.islice(unused, count))
    if len(found) < count:
        raise DemoError(f"expected {count} free ports on {_HOST}, found {len(found)}")
    return found


@functools.cache
def _own_ports() -> Iterator[int]:
    for first in range(_PORTS.start, _PORTS.stop - _BLOCK, _BLOCK):
        with socket.socket() as reservation, contextlib.suppress(OSError):
            reservation.bind((_HOST, first))
            reservation.detach()  # the kernel closes it when the process ends
            return itertools.cycle(range(first + 1, first + _BLOCK))
    raise DemoError(f"other demos or tests use all ports from {_PORTS.start} to {_PORTS.stop - 1}")


def _is_unused(port: int) -> bool:
    with socket.socket() as sock, contextlib.suppress(OSError):
        sock.bind((_HOST, port))
        return True
    return False
