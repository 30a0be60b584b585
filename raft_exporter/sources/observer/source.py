"""Receives the stream of the Go observer and passes its evidence on."""

from __future__ import annotations

import asyncio
import contextlib
import logging
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Final

from msgspec.structs import replace

from raft_exporter.cluster.evidence import Evidence, StatusLost
from raft_exporter.cluster.input_counters import InputCounters
from raft_exporter.config import DEFAULT_OBSERVER_SOCKET, Config
from raft_exporter.config.addresses import parse_observer_listen
from raft_exporter.runtime import unix_socket
from raft_exporter.runtime.errors import StartError, StreamError, system_reason
from raft_exporter.runtime.logs import event
from raft_exporter.sources.observer import stream

_log = logging.getLogger(__name__)

SOURCE: Final = "observer"
_READ: Final = 65_536
"""Bytes that are read before the event loop does other work."""


class ObserverSource:
    """Listens for the observer. A new connection replaces the previous one.

    Invalid lines are counted by reason and skipped. No input ends the source.
    """

    def __init__(self, take: Callable[[Evidence], None], inputs: InputCounters) -> None:
        self._take = take
        self._inputs = inputs
        self._servers: list[asyncio.Server] = []
        self._sockets: list[Path] = []
        self._current: asyncio.StreamWriter | None = None
        self._forgeable = False
        """Whether the observer is connected over TCP: any local user could send this evidence."""
        self._closing = False
        self._logged: set[str] = set()
        for reason in stream.REASONS:
            inputs.rejected[SOURCE, reason] = 0

    async def start(self, config: Config) -> None:
        """Listen on the configured addresses. StartError if one is not available.

        The default socket is optional. It is not used if the node is monitored through its own API.
        """
        listen = config.observer.listen
        if listen is None and config.node.api.url is None:
            try:
                await self._listen(DEFAULT_OBSERVER_SOCKET)
                self._inputs.up.setdefault(SOURCE, None)
            except StartError as error:
                event(_log, logging.WARNING, "no observer socket", error=error)
        for where in listen or ():
            await self._listen(where)
            self._inputs.up.setdefault(SOURCE, False)

    async def close(self) -> None:
        """Stop listening and close the connection, also one that is accepted at the same time."""
        self._closing = True
        for server in self._servers:
            server.close()
        for path in self._sockets:
            path.unlink(missing_ok=True)
        if self._current is not None:
            self._current.close()
        for server in self._servers:
            await server.wait_closed()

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
        if self._current is not None:
            self._current.close()
        self._current, self._forgeable = writer, forgeable
        try:
            await self._read(reader)
        except StreamError as error:
            self._reject(error)
        except OSError as error:
            event(_log, logging.INFO, "observer connection failed", error=error)
        finally:
            if self._current is writer:
                self._current = None
                self._lost()
            writer.close()
            with contextlib.suppress(OSError):
                await writer.wait_closed()

    async def _read(self, reader: asyncio.StreamReader) -> None:
        """Read until the observer closes the connection. StreamError if the stream can't be used at all."""
        lines = stream.Lines()
        greeted = False
        while data := await reader.read(_READ):
            complete, oversized = lines.feed(data)
            if oversized:
                self._inputs.rejected[SOURCE, "oversized"] += oversized
            for line in complete:
                greeted = self._take_line(line, greeted)
            await asyncio.sleep(0)
        if lines.half:
            self._inputs.rejected[SOURCE, "truncated"] += 1

    def _take_line(self, line: bytes, greeted: bool) -> bool:
        """Process one line. Return whether the hello message has been received."""
        try:
            message = stream.decode(line)
            if isinstance(message, stream.Introduction):
                self._greet(message, first=not greeted)
                return True
            self._take_message(message, greeted)
        except StreamError as error:
            if error.reason == "unsupported_version":
                raise
            self._reject(error)
        return greeted

    def _greet(self, hello: stream.Introduction, *, first: bool) -> None:
        identity = stream.identity(hello)
        self._take(identity)
        self._inputs.up[SOURCE] = True
        if first:
            self._logged.clear()
            event(_log, logging.INFO, "observer connected", node=identity.id, address=identity.address)

    def _take_message(self, message: stream.Message, greeted: bool) -> None:
        if not greeted:
            raise StreamError("no_hello", "expected hello as the first message")
        match message:
            case stream.Stats():
                self._take(replace(stream.status(message), forgeable=self._forgeable))
                for timed in stream.timers(message):
                    self._take(timed)
            case stream.StreamConfiguration():
                self._take(stream.configuration(message))
            case stream.Heartbeats():
                for heartbeats in stream.heartbeats(message):
                    self._take(replace(heartbeats, forgeable=self._forgeable))
            case stream.Dropped():
                self._inputs.dropped += message.count
            case stream.Observation():
                kind, evidence = stream.observation(message)
                if kind is not None:
                    self._inputs.observations[kind] += 1
                if evidence is not None:
                    self._take(evidence)

    def _reject(self, error: StreamError) -> None:
        """Count the error, and log the first one of each reason as a warning."""
        self._inputs.rejected[SOURCE, error.reason] += 1
        level = logging.DEBUG if error.reason in self._logged else logging.WARNING
        self._logged.add(error.reason)
        event(_log, level, "observer line rejected", reason=error.reason, error=error)

    def _lost(self) -> None:
        if self._inputs.up.get(SOURCE):
            self._inputs.up[SOURCE] = False
            self._take(StatusLost())
            event(_log, logging.WARNING, "observer disconnected")
