"""The datagram sockets that receive and relay telemetry packets."""

import asyncio
import contextlib
import ipaddress
import socket
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any, Final, TypeAlias

from msgspec import Struct

from raft_exporter.config.addresses import parse_telemetry_listen
from raft_exporter.runtime import unix_socket
from raft_exporter.runtime.errors import StartError, system_reason

SocketAddress: TypeAlias = tuple[Any, ...] | str

_RECEIVE_BUFFER: Final = 4 * 1024 * 1024
"""The bytes of a socket's receive buffer, for bursts. The kernel limits it to ``net.core.rmem_max``."""


class Place(Struct, frozen=True):
    """The sockets that listen on the configured address ``where``. ``path`` is set for a Unix socket."""

    where: str
    sockets: tuple[socket.socket, ...]
    path: Path | None = None

    def close(self) -> None:
        """Close the sockets, and delete the path."""
        for sock in self.sockets:
            sock.close()
        if self.path is not None:
            self.path.unlink(missing_ok=True)


class Relay:
    """Sends packets to one address. It never blocks."""

    def __init__(self, sock: socket.socket, to: SocketAddress) -> None:
        self._sock = sock
        self.to = to
        self._send: Callable[[bytes], int] = sock.send
        sock.setblocking(False)
        if sock.family != socket.AF_UNIX:
            sock.connect(to)
        else:
            # Do not connect a Unix socket, but send each packet to the path. The packets then still arrive
            # after the receiver has created its socket again at the same path.
            self._send = lambda data: sock.sendto(data, to)

    def send(self, data: bytes) -> bool:
        """Send a packet, and return False if a packet was lost.

        That can be the previous packet, because UDP reports a closed port only with the next send.
        """
        try:
            self._send(data)
        except ConnectionRefusedError:  # this error can be for the previous packet
            with contextlib.suppress(OSError):
                self._send(data)
            return False
        except OSError:
            return False
        return True

    def reaches(self, own: SocketAddress) -> bool:
        """Return whether the relayed packets would arrive at ``own``, an address of the sidecar itself."""
        if isinstance(own, str) or isinstance(self.to, str):
            return own == self.to
        to = ipaddress.ip_address(self.to[0].partition("%")[0])
        # If the destination is an address of this host, the kernel uses it as source address too.
        is_local = to.is_loopback or self._sock.getsockname()[0] == self.to[0]
        is_any = ipaddress.ip_address(own[0].partition("%")[0]).is_unspecified
        return bool(own[1] == self.to[1] and (own[0] == self.to[0] or (is_any and is_local)))

    def close(self) -> None:
        """Close the socket."""
        self._sock.close()


async def place_at(where: str) -> Place:
    """Bind ``udp:host:port`` or ``unixgram:/path``. StartError if the address is not available."""
    address = parse_telemetry_listen(where)
    try:
        if isinstance(address, Path):
            place = Place(where, (unix_socket.bind(address, socket.SOCK_DGRAM),), address)
        else:
            place = Place(where, tuple(await _bind_udp(*address)))
    except OSError as error:
        raise StartError(f"telemetry.listen: can't listen on {where}: {system_reason(error)}") from error
    for sock in place.sockets:
        sock.setblocking(False)
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, _RECEIVE_BUFFER)
    return place


async def relay_to(where: str, taken: Sequence[Place]) -> Relay:
    """Create the relay to an address. StartError if it is not valid, or if it is one of ``taken``."""
    address = parse_telemetry_listen(where)
    try:
        if isinstance(address, Path):
            relay = Relay(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM), str(address))
        else:
            family, _, _, _, to = (await _resolve(*address))[0]
            relay = Relay(socket.socket(family, socket.SOCK_DGRAM), to)
    except OSError as error:
        raise StartError(f"telemetry.relay: can't send to {where}: {system_reason(error)}") from error
    if any(relay.reaches(sock.getsockname()) for place in taken for sock in place.sockets):
        relay.close()
        raise StartError(f"telemetry.relay: expected a different address from telemetry.listen, got {where}")
    return relay


async def _resolve(host: str, port: int) -> Sequence[tuple[int, int, int, str, tuple[Any, ...]]]:
    loop = asyncio.get_running_loop()
    try:
        return await loop.getaddrinfo(host or None, port, type=socket.SOCK_DGRAM, flags=socket.AI_PASSIVE)
    except UnicodeError:  # a label of the host name is too long
        raise OSError(None, "no such host name") from None


async def _bind_udp(host: str, port: int) -> list[socket.socket]:
    """Bind all addresses of ``host``. OSError if none of them is available."""
    bound: list[socket.socket] = []
    failure: OSError | None = None
    for family, kind, protocol, _, address in await _resolve(host, port):
        sock = None
        try:
            sock = socket.socket(family, kind, protocol)
            if family == socket.AF_INET6:
                sock.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 1)
            sock.bind(address)
            bound.append(sock)
        except OSError as error:
            failure = error
            if sock is not None:
                sock.close()
    if not bound and failure is not None:
        raise failure
    return bound
