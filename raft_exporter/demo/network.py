"""Runs a sidecar whose connections can be cut: ``-m raft_exporter.demo.network FILE ARGS...``.

FILE contains the addresses that the sidecar can't reach. After a change, send SIGUSR1. A firewall would have
the same effect, but needs root.
"""

import asyncio
import contextlib
import os
import runpy
import signal
import socket
import sys
from collections.abc import Callable, Coroutine
from pathlib import Path
from typing import Any


def install(file: Path) -> None:
    """Let no connection reach an address in ``file``, as if all packets to it were lost."""

    def cut(address: Any) -> bool:
        with contextlib.suppress(FileNotFoundError):
            return _place(address) in file.read_text().split()
        return False

    async def sock_connect(loop: asyncio.SelectorEventLoop, sock: socket.socket, address: Any) -> None:
        if cut(address):
            await loop.create_future()  # hang until the caller's timeout
        await connect(loop, sock, address)

    connect: Callable[..., Coroutine[Any, Any, None]] = asyncio.SelectorEventLoop.sock_connect
    asyncio.SelectorEventLoop.sock_connect = sock_connect  # type: ignore[assignment, method-assign]
    signal.signal(signal.SIGUSR1, lambda *_: _close(cut))


def _close(cut: Callable[[Any], bool]) -> None:
    """Close the open connections to addresses that are cut."""
    for descriptor in os.listdir("/proc/self/fd"):
        with (
            contextlib.suppress(OSError),  # not a connection
            socket.fromfd(int(descriptor), socket.AF_INET, socket.SOCK_STREAM) as sock,
        ):
            if cut(sock.getpeername()):
                sock.shutdown(socket.SHUT_RDWR)


def _place(address: Any) -> str:
    return ":".join(map(str, address[:2]))


if __name__ == "__main__":
    install(Path(sys.argv.pop(1)))
    runpy.run_module("raft_exporter", run_name="__main__", alter_sys=True)
