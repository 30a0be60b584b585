"""A TCP connection to a member, with at most one unanswered request.

The connection also shows whether the member's host is up while its process does not answer: the host's kernel
still acknowledges the TCP keepalives. These acknowledgements distinguish a ``stalled`` member, whose process
hangs, from an ``offline`` one.
"""

import asyncio
import errno
import socket
import struct
from abc import ABC, abstractmethod
from contextlib import suppress
from typing import Any, Final, cast

from raft_exporter.cluster.evidence import Outcome
from raft_exporter.runtime.errors import WireError
from raft_exporter.sources.name_lookups import NameLookups

_KEEPALIVE: Final = 1
"""The interval of TCP keepalives in seconds. The kernel allows no shorter one."""
_TICK: Final = 0.01
"""The precision in seconds with which the kernel measures time."""
_LAST_ACK_RECV: Final = struct.Struct("@8x48xI")
"""The field tcpi_last_ack_recv of the struct tcp_info in linux/tcp.h."""
_PRECEDENCE: Final = (Outcome.REFUSED, Outcome.TIMEOUT, Outcome.LOCAL_ERROR)
"""If all addresses of a host fail, the outcome that comes first here is reported."""
_LOCAL_ERRORS: Final = frozenset(
    {
        errno.EACCES,
        errno.EADDRNOTAVAIL,
        errno.EAFNOSUPPORT,
        errno.EINVAL,
        errno.EMFILE,
        errno.ENETDOWN,
        errno.ENETUNREACH,
        errno.ENFILE,
        errno.ENOBUFS,
        errno.ENOMEM,
        errno.EPERM,
    }
)


async def connect(
    host: str, port: int, *, dead_after: float, patience: float, lookups: NameLookups | None = None
) -> socket.socket:
    """Connect to ``host`` within ``patience`` seconds, and return the non-blocking socket.

    Each address of the host gets an equal share of the time. OSError if all fail: a refusal takes precedence
    over a timeout, and a timeout over a local error. A failed name lookup is a local error. ``lookups`` has
    the addresses from earlier connections, for use while the name server fails.

    If the HOST acknowledges nothing for ``dead_after`` seconds, the kernel ends the connection with
    ETIMEDOUT. If only the process is silent, the host still acknowledges, and the connection stays open.
    """
    addresses = await (lookups or NameLookups()).look_up(host, port, patience)
    errors: list[OSError] = [OSError(errno.EADDRNOTAVAIL, f"no address for {host}")]
    for family, kind, proto, _, address in addresses:
        try:
            async with asyncio.timeout(patience / len(addresses)):
                return await _connect(family, kind, proto, address, dead_after)
        except OSError as error:
            errors.append(error)
    raise min(errors, key=lambda error: _PRECEDENCE.index(outcome_of(error)))


async def _connect(
    family: int, kind: int, proto: int, address: tuple[Any, ...], dead_after: float
) -> socket.socket:
    sock = socket.socket(family, kind, proto)
    try:
        sock.setblocking(False)
        _set_keepalive(sock, dead_after)
        # Hold the last packet of the TCP handshake for up to 0.2 s, and send it with the request. So the
        # server never accepts a connection that has no request, even if this host fails in between. Vault
        # would wait 30 s for that request, and accept no other connection meanwhile.
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_DEFER_ACCEPT, 1)
        await asyncio.get_running_loop().sock_connect(sock, address)
    except BaseException:
        sock.close()
        raise
    return sock


def outcome_of(error: OSError) -> Outcome:
    """Return the outcome of a failed connection attempt. A local error says nothing about the member."""
    if isinstance(error, socket.gaierror) or error.errno in _LOCAL_ERRORS:
        return Outcome.LOCAL_ERROR
    if isinstance(error, ConnectionRefusedError):
        return Outcome.REFUSED
    return Outcome.TIMEOUT


def host_silence(sock: socket.socket) -> float | None:
    """Return the seconds since the host last acknowledged data. None if the system does not report it."""
    try:
        info = sock.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, _LAST_ACK_RECV.size)
    except OSError:
        return None
    milliseconds: int = _LAST_ACK_RECV.unpack(info)[0]
    return max(milliseconds / 1000 - _TICK, 0.0)  # subtract a tick, so that the silence is never overstated


def _set_keepalive(sock: socket.socket, dead_after: float) -> None:
    sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPIDLE, _KEEPALIVE)
    sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPINTVL, _KEEPALIVE)
    sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, round(dead_after * 1000))


class Connection[R](ABC, asyncio.Protocol):
    """A connection with at most one unanswered request. ``R`` is the type of the reply."""

    _transport: asyncio.Transport

    def __init__(self, sock: socket.socket) -> None:
        self.closed: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self.opened_at = asyncio.get_running_loop().time()
        self.ip = ""
        """The IP address of the other side.

        It is empty if the other side has reset the connection at once.
        """
        self._sock = sock
        self._reply: asyncio.Future[R] | None = None
        self._asked_at = 0.0
        self._input_ended = False
        self._close_reason: Exception = WireError("expected an answer, the connection was closed")

    def ask(self) -> asyncio.Future[R]:
        """Send a request, and return a future for the reply.

        The future raises WireError if the reply is invalid or missing, and TimeoutError if the kernel ended
        the connection, because the host acknowledged nothing.
        """
        if self.outstanding:
            raise RuntimeError("expected at most one unanswered request")
        loop = asyncio.get_running_loop()
        self._reply = loop.create_future()
        if self.closed.done() or self._input_ended:
            self._fail(self._close_reason)
        else:
            self._asked_at = loop.time()
            try:
                self._send()
            except WireError as error:
                self._abort(error)
        return self._reply

    def knock(self) -> None:
        """Half-close the connection without sending a request, to test whether a process runs at the port.

        A running process then closes the connection, and :meth:`reply` raises WireError. A frozen process
        leaves it open.
        """
        loop = asyncio.get_running_loop()
        self._reply, self._asked_at = loop.create_future(), loop.time()
        if self.closed.done():
            self._fail(self._close_reason)
        else:
            self.end_input()

    def end_input(self) -> None:
        """Half-close the connection. The other side can still answer the open request."""
        self._input_ended = True
        with suppress(OSError):  # the other side has closed it already
            self._transport.write_eof()

    def reset(self) -> None:
        """Abort a new connection before its TCP handshake is complete, so the server never accepts it."""
        with suppress(OSError):  # the other side has closed it already
            self._sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        self._reply = asyncio.get_running_loop().create_future()
        self._abort(WireError("the port requires TLS"))

    async def reply(self, patience: float) -> R | None:
        """Return the result of :meth:`ask`, or None if it is still missing after ``patience`` seconds."""
        assert self._reply is not None  # noqa: S101 - only called after ask()
        await asyncio.wait([self._reply], timeout=patience)
        return self._reply.result() if self._reply.done() else None

    async def closes_before(self, due: float) -> bool:
        """Wait until the member closes the connection, at most until ``due``. Return whether it did."""
        await asyncio.wait([self.closed], timeout=due - asyncio.get_running_loop().time())
        return self.closed.done()

    async def ask_once(self, patience: float) -> R:
        """Send a request, return the reply, and close. TimeoutError after ``patience`` seconds."""
        try:
            async with asyncio.timeout(patience):
                return await self.ask()
        finally:
            await self.close()

    @property
    def outstanding(self) -> bool:
        """Whether there is an unanswered request."""
        return self._reply is not None and not self._reply.done()

    @property
    def waiting(self) -> float:
        """The seconds since the last request."""
        return asyncio.get_running_loop().time() - self._asked_at

    def host_silence(self) -> float | None:
        """Return the seconds since the host last acknowledged data. None if the connection is closed."""
        return None if self.closed.done() else host_silence(self._sock)

    async def close(self, patience: float = 0.0) -> None:
        """Wait up to ``patience`` seconds for an outstanding reply, then close.

        Without the wait, the node logs an error, because it can't send its answer.
        """
        if self._reply is not None and self.outstanding and patience > 0:
            await asyncio.wait([self._reply], timeout=patience)
        if not self.closed.done():
            self._end()
        self._transport.close()
        await asyncio.wait([self.closed])

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        """Keep the transport (asyncio.Protocol)."""
        self._transport = cast(asyncio.Transport, transport)
        if address := transport.get_extra_info("peername"):
            self.ip = address[0]

    def connection_lost(self, exc: Exception | None) -> None:
        """End the outstanding request (asyncio.Protocol)."""
        self.closed.set_result(None)
        self._fail(exc if isinstance(exc, TimeoutError) else self._close_reason)

    @abstractmethod
    def _send(self) -> None:
        """Send the request."""

    def _end(self) -> None:
        """Send the protocol's closing message, such as that of TLS. By default, send nothing."""

    def _answer(self, reply: R) -> None:
        if self._reply is not None:
            self._reply.set_result(reply)

    def _abort(self, error: WireError) -> None:
        self._close_reason = error
        self._fail(error)
        self._transport.abort()

    def _fail(self, error: Exception) -> None:
        if self._reply is not None and not self._reply.done():
            self._reply.set_exception(error)
            self._reply.exception()  # prevents a warning if the caller no longer awaits the future
