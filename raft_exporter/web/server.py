"""The HTTP server: serves the application on TCP addresses and on a Unix socket.

It limits the number of connections. All other limits are options of aiohttp and asyncio.
"""

import asyncio
import errno
import logging
import socket
import ssl
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any, Final, cast

from aiohttp import web
from aiohttp.http import HttpProcessingError

from raft_exporter.config.addresses import parse_listen_address
from raft_exporter.config.schema import DEFAULT_LISTEN
from raft_exporter.runtime import unix_socket
from raft_exporter.runtime.errors import StartError, system_reason
from raft_exporter.runtime.logs import event

_log = logging.getLogger(__name__)

FULL: Final = "full"
"""Rejection reason: MAX_CONNECTIONS are open, and a new connection replaces another one."""
MAX_CONNECTIONS: Final = 128
"""The usual limit of open TCP connections. At the limit, a new connection replaces an old one.

A connection uses up to 1 MB, and the examples for Kubernetes limit the sidecar's memory to 256 MiB.
"""
IDLE_SECONDS: Final = 75.0
"""Seconds for which an idle connection stays open. That exceeds the longest usual scrape interval, 60 s."""
HANDSHAKE_SECONDS: Final = 5.0
MAX_HEADERS: Final = 64
UNREAD_SECONDS: Final = 30.0
"""Seconds after which the kernel closes a connection whose client reads no data."""
_ACCEPTED_AT_ONCE: Final = 8
"""How many connections are accepted in one turn of the event loop.

With asyncio's default of 100, a flood of new connections could replace a connection before it gets its first
response.
"""
_MAX_QUEUE: Final = 1024
"""How many new connections can wait in the kernel's queue. Further clients try again after a second."""
_SHUTDOWN_SECONDS: Final = 0.4
"""Seconds that aiohttp waits at shutdown for requests to finish, and again after it cancels them."""


class WebServer:
    """Serves ``app``. ``rejected`` is called with the reason of each rejected connection.

    ``more_connections`` returns by how many connections the limit is raised.
    """

    def __init__(
        self,
        app: web.Application,
        rejected: Callable[[str], None] = lambda _: None,
        more_connections: Callable[[], int] = lambda: 0,
    ) -> None:
        logging.getLogger("aiohttp.server").addFilter(_is_own_fault)
        self._runner = web.AppRunner(
            app,
            access_log=None,
            auto_decompress=False,
            keepalive_timeout=IDLE_SECONDS,
            max_headers=MAX_HEADERS,
            shutdown_timeout=_SHUTDOWN_SECONDS,
        )
        self._rejected = rejected
        self._more_connections = more_connections
        self._sockets: list[socket.socket] = []
        self._servers: list[asyncio.Server] = []
        self._connections: dict[_Connection, None] = {}
        self.urls: list[str] = []
        """The base URLs of the TCP addresses."""

    async def listen(self, addresses: Sequence[str] | None, path: str | None = "") -> None:
        """Listen on the addresses and on the Unix socket ``path``. StartError if one is not available.

        None stands for the default address, and for the default socket, which is optional. An empty path
        means no socket. Clients wait until :meth:`serve` is called.
        """
        for text in (DEFAULT_LISTEN,) if addresses is None else addresses:
            self._sockets += await _bind(text)
        if path is None:
            try:
                self._sockets.append(_bind_path(unix_socket.SOCKET))
            except StartError as error:
                event(_log, logging.INFO, "no Unix socket for commands", error=error)
        elif path:
            self._sockets.append(_bind_path(path))

    async def serve(self, context: ssl.SSLContext | None) -> None:
        """Serve new connections with this TLS context, or without TLS. Open connections stay as they are."""
        if self._runner.server is None:
            await self._runner.setup()
        # Each asyncio server gets a duplicate of the listening socket, so closing the old server leaves the
        # socket open. New clients wait in the socket's queue while the servers are exchanged.
        servers = [await self._serve(sock.dup(), context) for sock in self._sockets]
        await self._stop_accepting()
        self._servers = servers
        scheme = "http" if context is None else "https"
        self.urls = [_url(scheme, sock) for sock in self._sockets if sock.family != socket.AF_UNIX]

    async def close(self) -> None:
        """Stop listening, wait a moment for requests to finish, and close all connections."""
        await self._stop_accepting()
        for sock in self._sockets:
            _close(sock)
        await self._runner.cleanup()

    async def _stop_accepting(self) -> None:
        for server in self._servers:
            for sock in server.sockets:
                asyncio.get_running_loop().remove_reader(sock)
        # Let the event loop run once, because a server that closes at once loses the connections that it has
        # just accepted.
        await asyncio.sleep(0)
        for server in self._servers:
            server.close()

    async def _serve(self, sock: socket.socket, context: ssl.SSLContext | None) -> asyncio.Server:
        is_local = sock.family == socket.AF_UNIX
        context = None if is_local else context
        # Use create_server for the Unix socket too. A server from create_unix_server deletes the path of the
        # socket when it closes.
        server = await asyncio.get_running_loop().create_server(
            cast("web.Server", self._runner.server) if is_local else self._connect,
            sock=sock,
            backlog=_ACCEPTED_AT_ONCE,
            ssl=context,
            ssl_handshake_timeout=None if context is None else HANDSHAKE_SECONDS,
        )
        # asyncio uses ``backlog`` both for the connections that it accepts at once and for the kernel's
        # queue. So set the length of the kernel's queue again, to a higher value.
        sock.listen(_MAX_QUEUE)
        return server

    def _connect(self) -> asyncio.Protocol:
        """Create the protocol of a new TCP connection. asyncio calls it in a separate task for each one."""
        if len(self._connections) >= MAX_CONNECTIONS + self._more_connections():
            self._rejected(FULL)
            starting = [each for each in self._connections if each.is_starting]
            ready = [each for each in self._connections if not each.is_starting]
            # Make room for the new connection. Of the two groups, those in their TLS handshake and the
            # established ones, the larger one loses its least recently used connection. So neither group can
            # displace the other one completely.
            max(ready, starting, key=len)[0].abort()
        return _Connection(cast("web.Server", self._runner.server)(), self._connections)


class _Connection(asyncio.Protocol):
    """Wraps the protocol ``handler`` of one connection, and keeps ``connections`` up to date.

    ``connections`` has all open connections, the one that has received no data for the longest time first. A
    connection stays in it until its socket is closed. With TLS, that is when the client confirms the end of
    the connection, or after 30 s.
    """

    def __init__(self, handler: asyncio.Protocol, connections: dict[_Connection, None]) -> None:
        self._handler = handler
        self._connections = connections
        self._transport: asyncio.Transport | None = None
        self._start = cast("asyncio.Task[Any]", asyncio.current_task())
        """The task in which asyncio sets up this connection. It ends after the TLS handshake."""
        self._start.add_done_callback(self._started)
        connections[self] = None

    @property
    def is_starting(self) -> bool:
        """Whether the TLS handshake is not complete."""
        return self._transport is None

    def abort(self) -> None:
        """Close the connection without waiting for the client."""
        del self._connections[self]
        if self._transport is None:
            self._start.cancel()
        else:
            self._transport.abort()

    def _started(self, _: asyncio.Task[Any]) -> None:
        if self._transport is None:  # the handshake has failed
            self._connections.pop(self, None)

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast("asyncio.Transport", transport)
        self._handler.connection_made(transport)

    def connection_lost(self, exc: Exception | None) -> None:
        self._connections.pop(self, None)
        self._handler.connection_lost(exc)

    def data_received(self, data: bytes) -> None:
        if self in self._connections:
            self._connections[self] = self._connections.pop(self)
        self._handler.data_received(data)

    def eof_received(self) -> bool | None:
        return self._handler.eof_received()

    def pause_writing(self) -> None:
        self._handler.pause_writing()

    def resume_writing(self) -> None:
        self._handler.resume_writing()


async def _bind(text: str) -> list[socket.socket]:
    """Listen on all local addresses that ``text`` resolves to. StartError if that fails."""
    host, port = parse_listen_address(text)
    bound: list[socket.socket] = []
    missing: OSError | None = None
    try:
        for family, _, _, _, address in await asyncio.get_running_loop().getaddrinfo(
            host or None, port, type=socket.SOCK_STREAM, flags=socket.AI_PASSIVE
        ):
            try:
                sock = socket.create_server(cast("Any", address), family=family)
            except OSError as error:
                if error.errno not in {errno.EAFNOSUPPORT, errno.EADDRNOTAVAIL}:
                    raise
                # Skip an address that this host does not have. Such an address is often the IPv6 address of
                # localhost.
                missing = error
            else:
                sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, int(1000 * UNREAD_SECONDS))
                # The kernel holds back a connection until the client sends data. So a silent client takes no
                # connection slot and no CPU time of the sidecar.
                sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_DEFER_ACCEPT, int(HANDSHAKE_SECONDS))
                bound.append(sock)
        if missing and not bound:
            raise missing
    except OSError as error:
        for sock in bound:
            sock.close()
        raise StartError(f"web.listen: can't listen on {text}: {system_reason(error)}") from error
    return bound


def _bind_path(path: str) -> socket.socket:
    try:
        return unix_socket.bind(Path(path), mode=0o600)
    except OSError as error:
        raise StartError(f"web.socket: can't listen on {path}: {system_reason(error)}") from error


def _close(sock: socket.socket) -> None:
    if sock.family == socket.AF_UNIX:
        Path(sock.getsockname()).unlink(missing_ok=True)
    sock.close()


def _url(scheme: str, sock: socket.socket) -> str:
    host, port = sock.getsockname()[:2]
    return f"{scheme}://[{host}]:{port}" if ":" in host else f"{scheme}://{host}:{port}"


def _is_own_fault(record: logging.LogRecord) -> bool:
    """Return whether aiohttp logs an error of this program, and not an invalid or incomplete request."""
    error = record.exc_info[1] if record.exc_info else None
    return not isinstance(error, HttpProcessingError | web.RequestPayloadError | ConnectionError)
