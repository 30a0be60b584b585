"""Receives the stream of the Go observer, passes its evidence on, and sends it the members' states."""

import asyncio
import contextlib
import errno
import logging
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Final

from msgspec.structs import replace

from raft_exporter.cluster.evidence import Evidence, StatusLost, TelemetryHeard
from raft_exporter.cluster.input_counters import InputCounters
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER
from raft_exporter.config import DEFAULT_OBSERVER_SOCKET, Config
from raft_exporter.config.addresses import parse_observer_listen
from raft_exporter.health.checks import needs
from raft_exporter.health.verdict.effect import Effect
from raft_exporter.runtime import unix_socket
from raft_exporter.runtime.errors import StartError, StreamError, system_reason
from raft_exporter.runtime.logs import event
from raft_exporter.sources.observer import replies, stream

_log = logging.getLogger(__name__)

SOURCE: Final = "observer"
_READ: Final = 65_536
"""The most bytes that are read at once, before the event loop does other work."""
_SENDING: Final = 5.0
"""Seconds after its last line for which the connected observer still counts as sending.

During that time, the observers of other nodes are refused. A working observer sends a line at least once per
second.
"""
_VIEW_INTERVAL: Final = 0.9
"""Seconds after which the sidecar sends the members' states to the observer again, even if unchanged."""
_MAX_NEW: Final = 8
"""How many connections may be open without having sent ``hello``. A further one closes the oldest."""
_REMEDY: Final = (
    "give each node its own sidecar and socket, with Config.Socket and --observer (observer/README.md)"
)
_NEEDS_ROOT: Final = {errno.EACCES, errno.EPERM, errno.EROFS}


@dataclass(eq=False)
class _Connection:
    """One connection from an observer, the Go module that streams Raft's state from the node's process."""

    writer: asyncio.StreamWriter
    forgeable: bool
    """Whether the connection uses TCP, so that any local user could send evidence and read the states."""
    hello: stream.Introduction | None = None
    heard_at: float = NEVER
    groups: int = 1
    """The number of Raft groups in the observer's process."""
    has_main_loop: bool = False
    """Whether the observer has ever sent proof on this connection that Raft's main loop works."""
    view: object = None
    view_at: float = NEVER


class ObserverSource:
    """Listens for the observer of one node, and passes its evidence to ``take``.

    While that observer keeps sending, the observers of other nodes are refused. Invalid lines are counted by
    reason and skipped, so no input can stop this source.
    """

    def __init__(
        self, take: Callable[[Evidence], None], inputs: InputCounters, now: Callable[[], float]
    ) -> None:
        self._take = take
        self._inputs = inputs
        self._now = now
        self._servers: list[asyncio.Server] = []
        self._sockets: list[Path] = []
        self._current: _Connection | None = None
        self._new: list[_Connection] = []
        self._closing = False
        self._logged: set[str] = set()
        self._no_socket = ""
        self._refusal, self._refused_at = "", NEVER
        for reason in stream.REASONS:
            inputs.rejected[SOURCE, reason] = 0

    async def start(self, config: Config) -> None:
        """Listen on the addresses in ``observer.listen``. StartError if one is not available.

        If neither ``observer.listen`` nor ``node.api.url`` is set, listen on the default socket. If that
        socket is not available, only log a warning.
        """
        listen = config.observer.listen
        if listen is None and config.node.api.url is None:
            try:
                await self._listen_by_default()
                self._inputs.up.setdefault(SOURCE, None)
            except StartError as error:
                self._no_socket = f"{error}: set another socket with --observer and Config.Socket"
                event(_log, logging.WARNING, "no observer socket", error=self._no_socket)
        for where in listen or ():
            await self._listen(where)
            self._inputs.up.setdefault(SOURCE, False)

    async def close(self) -> None:
        """Stop listening and close all connections, including one that is just being accepted."""
        self._closing = True
        for server in self._servers:
            server.close()
        for path in self._sockets:
            path.unlink(missing_ok=True)
        for connection in filter(None, (self._current, *self._new)):
            connection.writer.transport.abort()
        for server in self._servers:
            await server.wait_closed()

    def send_view(self, state: ClusterState, effect: Effect, *, is_public: bool) -> None:
        """Send the members' states (the message ``view``) to the observer, if they changed or are due again.

        Nothing is sent unless the observer has asked for these messages, and has read the previous one. Any
        local user can connect over TCP. So a TCP connection gets them only if ``is_public``, which means that
        the sidecar's HTTP API shows the members without authentication anyway.
        """
        connection, now = self._current, self._now()
        if connection is None or not (connection.hello and connection.hello.views):
            return
        transport = connection.writer.transport
        is_ready = not transport.is_closing() and not transport.get_write_buffer_size()
        if is_ready and state.configuration is not None and (is_public or not connection.forgeable):
            view = replies.view_of(state, effect, now)
            if view.content != connection.view or now - connection.view_at >= _VIEW_INTERVAL:
                connection.view, connection.view_at = view.content, now
                transport.write(replies.encode(view))

    @property
    def trouble(self) -> str:
        """Why an observer can't connect, with the remedy. Empty if no reason is known."""
        return self._refusal if self._now() - self._refused_at < _SENDING else self._no_socket

    @property
    def advice(self) -> Mapping[str, str]:
        """The advice for operators whose health checks lack data, for the Go service that is connected.

        Each key names one kind of data, such as the members' log positions. It is the name of a ``Need`` in
        ``health/checks/needs.py``.
        """
        if self._current is None:
            return {}
        if self._current.groups > 1:
            return needs.WITH_SEVERAL_GROUPS
        return needs.WITH_OBSERVER if self._current.has_main_loop else needs.WITHOUT_SINK

    async def _listen_by_default(self) -> None:
        """Listen on the default socket. Without the right to create it, use a directory of this user."""
        try:
            await self._listen(DEFAULT_OBSERVER_SOCKET)
        except StartError as error:
            if getattr(error.__cause__, "errno", None) not in _NEEDS_ROOT:
                raise
            try:
                folder = unix_socket.own_folder()
            except OSError as other:
                raise StartError(f"{error}; {system_reason(other)}") from other
            await self._listen(f"unix:{folder}/observer.sock")

    async def _listen(self, where: str) -> None:
        address = parse_observer_listen(where)
        try:
            if isinstance(address, Path):
                serve = partial(self._serve, forgeable=False)
                sock = unix_socket.bind(address)
                self._sockets.append(address)
                self._servers.append(await asyncio.start_unix_server(serve, sock=sock, limit=_READ))
            else:
                serve = partial(self._serve, forgeable=True)
                self._servers.append(await asyncio.start_server(serve, *address, limit=_READ))
        except OSError as error:
            raise StartError(f"observer.listen: can't listen on {where}: {system_reason(error)}") from error
        event(_log, logging.INFO, "waiting for the observer", address=where)

    async def _serve(
        self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter, *, forgeable: bool
    ) -> None:
        if self._closing:
            writer.close()
            return
        connection = _Connection(writer, forgeable)
        self._new.append(connection)
        if len(self._new) > _MAX_NEW:
            self._new.pop(0).writer.close()
        try:
            await self._read(reader, connection)
        except StreamError as error:
            self._reject(error)
        except OSError as error:
            event(_log, logging.INFO, "observer connection failed", error=error)
        finally:
            if connection in self._new:
                self._new.remove(connection)
            if self._current is connection:
                self._current = None
                self._lost(connection)
            writer.transport.abort()  # close() would wait until the observer has read its last view
            with contextlib.suppress(OSError):
                await writer.wait_closed()

    async def _read(self, reader: asyncio.StreamReader, connection: _Connection) -> None:
        """Read until the connection is closed. StreamError if the stream can't be used at all."""
        lines = stream.Lines()
        while (data := await reader.read(_READ)) and connection in (self._current, *self._new):
            connection.heard_at = self._now()
            complete, oversized = lines.feed(data)
            if oversized:
                self._inputs.rejected[SOURCE, "oversized"] += oversized
            for line in complete:
                self._take_line(line, connection)
            await asyncio.sleep(0)
        if lines.half:
            self._inputs.rejected[SOURCE, "truncated"] += 1

    def _take_line(self, line: bytes, connection: _Connection) -> None:
        try:
            message = stream.decode(line)
            if isinstance(message, stream.Introduction):
                self._greet(message, connection)
            else:
                self._take_message(message, connection)
        except StreamError as error:
            if error.reason in {"unsupported_version", "another_node"}:
                raise
            self._reject(error)

    def _greet(self, hello: stream.Introduction, connection: _Connection) -> None:
        identity, previous = stream.identity(hello), self._current
        if previous is not connection:
            if previous is not None:
                self._refuse_another_node(hello, connection, previous)
                previous.writer.transport.abort()
            self._new.remove(connection)
            self._current = connection
            self._logged.clear()
            # This observer may be the one that was refused earlier, so stop reporting that refusal.
            self._refused_at = NEVER
            event(_log, logging.INFO, "observer connected", node=identity.id, address=identity.address)
        connection.hello, connection.groups = hello, hello.groups
        self._take(identity)
        self._inputs.up[SOURCE] = True

    def _refuse_another_node(
        self, hello: stream.Introduction, new: _Connection, current: _Connection
    ) -> None:
        """Refuse a ``new`` connection from a second node, while the ``current`` observer still sends.

        The refusal is a StreamError. ``hello`` is the first message of the new connection. It is from a
        second node if its id or its address differs. The id alone is not enough, because two services or Raft
        groups can use the same id.
        """
        own = current.hello
        if own is None or self._now() - current.heard_at >= _SENDING:
            return
        if (hello.node_id, hello.address) != (own.node_id, own.address):
            self._refusal = (
                f"refused {hello.node_id} at {hello.address}, because {own.node_id} at {own.address} "
                f"uses this sidecar: {_REMEDY}"
            )
            self._refused_at = self._now()
            if hello.views:
                new.writer.write(replies.encode(replies.Refusal(self._refusal)))
            raise StreamError("another_node", self._refusal)

    def _take_message(self, message: stream.Message, connection: _Connection) -> None:
        if connection.hello is None:
            raise StreamError("no_hello", "expected hello as the first message")
        match message:
            case stream.Stats():
                self._take_stats(message, connection)
            case stream.StreamConfiguration():
                self._take(stream.configuration(message))
            case stream.Heartbeats():
                for heartbeats in stream.heartbeats(message):
                    self._take(replace(heartbeats, forgeable=connection.forgeable))
            case stream.Dropped():
                self._inputs.dropped += message.count
            case stream.Observation():
                kind, evidence = stream.observation(message)
                if kind is not None:
                    self._inputs.observations[kind] += 1
                if evidence is not None:
                    self._take(evidence)

    def _take_stats(self, message: stream.Stats, connection: _Connection) -> None:
        connection.groups = message.groups
        self._take(replace(stream.status(message), forgeable=connection.forgeable))
        for timed in stream.timers(message):
            self._take(timed)
        if sign := stream.main_loop(message):
            connection.has_main_loop = True
            sign = replace(sign, forgeable=connection.forgeable)
            self._take(TelemetryHeard(age=message.age_ms / 1000, main_loop=sign))

    def _reject(self, error: StreamError) -> None:
        """Count the error, and log the first one of each reason as a warning."""
        self._inputs.rejected[SOURCE, error.reason] += 1
        level = logging.DEBUG if error.reason in self._logged else logging.WARNING
        self._logged.add(error.reason)
        event(_log, level, "observer line rejected", reason=error.reason, error=error)

    def _lost(self, connection: _Connection) -> None:
        if self._inputs.up.get(SOURCE):
            self._inputs.up[SOURCE] = False
            self._take(StatusLost(main_loop=connection.has_main_loop, observer=True))
            event(_log, logging.WARNING, "observer disconnected")
