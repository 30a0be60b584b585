"""Fake Raft ports. Each one is the connection from one sidecar to one node."""

import asyncio
import socket
from enum import Enum
from typing import Final

import msgpack

from raft_exporter.demo.ports import free_ports
from raft_exporter.sources.probe.wire import PROBE

_HOST: Final = "127.0.0.1"


class PortState(Enum):
    """How a port reacts to probes."""

    OPEN = "open"
    """The port answers."""
    SILENT = "silent"
    """The host accepts connections. The port answers when it is open again."""
    CLOSED = "closed"
    """The host refuses connections."""
    UNREACHABLE = "unreachable"
    """The host does not answer."""


class RaftPort:
    """A port that answers probes as ``node``. Its address never changes."""

    def __init__(self, node: str) -> None:
        self.address = f"{_HOST}:{free_ports(1)[0]}"
        self._body = {"ID": node.encode(), "Addr": b"", "Term": 3, "LastLog": 7}
        self._open = asyncio.Event()
        self._server: asyncio.Server | None = None
        self._writers: set[asyncio.StreamWriter] = set()
        self._full: list[socket.socket] = []

    async def set_state(self, state: PortState) -> None:
        """Change how the port reacts to probes."""
        address = (_HOST, int(self.address.rpartition(":")[2]))
        if state in {PortState.CLOSED, PortState.UNREACHABLE}:
            await self.close()
            self._full = _full_queue(address) if state is PortState.UNREACHABLE else []
            return
        if self._server is None:
            await self.close()
            self._server = await asyncio.start_server(self._serve, *address)
        if state is PortState.SILENT:
            self._open.clear()
        else:
            self._open.set()

    async def close(self) -> None:
        """Close the port and every connection."""
        for each in self._full:
            each.close()
        self._full = []
        for writer in self._writers:
            writer.transport.abort()
        self._open.set()
        if self._server is not None:
            self._server.close()
            await self._server.wait_closed()
            self._server = None

    async def _serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._writers.add(writer)
        try:
            while await reader.read(len(PROBE)):
                await self._open.wait()
                writer.write(b"\xa0" + msgpack.packb(self._body, use_bin_type=False))
        except ConnectionError:
            pass
        finally:
            self._writers.discard(writer)
            writer.close()


def _full_queue(address: tuple[str, int]) -> list[socket.socket]:
    """Listen with a full queue, so that the kernel drops new connections."""
    listener = socket.create_server(address, backlog=0)
    waiting = [socket.socket() for _ in range(4)]
    for each in waiting:
        each.setblocking(False)
        each.connect_ex(address)
    return [listener, *waiting]
