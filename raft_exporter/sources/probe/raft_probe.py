"""The Raft probe: repeatedly sends a harmless Raft request to a member, which only its main loop can answer.

The request is :data:`~raft_exporter.sources.probe.wire.PROBE`. ``prober.py`` has the rules that keep the
probe harmless.
"""

import asyncio
import socket
import time
from collections.abc import Callable
from typing import Final, Self

from msgspec import Struct

from raft_exporter.cluster.evidence import Outcome, ProbeKind, ProbeResult
from raft_exporter.config.addresses import parse_address
from raft_exporter.health.inputs.certificates import Certificate
from raft_exporter.runtime.errors import ConfigError, GrpcError, WireError
from raft_exporter.runtime.text import is_text, shown
from raft_exporter.sources.name_lookups import NameLookups
from raft_exporter.sources.probe.connection import Connection, connect
from raft_exporter.sources.probe.prober import Channel, Prober
from raft_exporter.sources.probe.raft_port import PLAIN, PortProtocol
from raft_exporter.sources.probe.timing import Timing
from raft_exporter.sources.probe.wire import PING, PROBE, AnswerReader, RaftAnswer
from raft_exporter.sources.tls import TlsLayer

_MAX_ID: Final = 256

_FIRST_PAUSE: Final = 2.0
_LONGEST_PAUSE: Final = 60.0
"""The first and the longest pause, in seconds, between two probes of a node at term 0. Each pause doubles.

Such a node logs each probe, and the probe interrupts its pre-vote. During the pauses, the node gets the
request ``PING`` instead, which has no such effect.
"""

_CLOSED_AFTER_HANDSHAKE: Final = WireError(
    "the port closed the connection after the TLS handshake. Consul and Nomad do this unless the certificate "
    "is that of a server"
)


class Reply(Struct, frozen=True):
    """An answer, its round trip in seconds, and the member's certificate."""

    answer: RaftAnswer
    round_trip: float
    certificate: Certificate | None = None


class RaftConnection(Connection[Reply]):
    """A connection to a Raft port.

    With TLS, a request is sent after the handshake. Until then, the handshake counts as the unanswered
    request.
    """

    def __init__(self, sock: socket.socket, protocol: PortProtocol, tls: TlsLayer | None) -> None:
        super().__init__(sock)
        self._before, self._prefix = protocol.before, protocol.prefix
        self._tls = tls
        self._reader = AnswerReader()
        self._pause = self._probe_due = 0.0

    @classmethod
    async def open(
        cls,
        host: str,
        port: int,
        timing: Timing,
        protocol: PortProtocol = PLAIN,
        lookups: NameLookups | None = None,
    ) -> Self:
        """Connect within ``timing.timeout`` seconds. OSError if that fails."""
        tls = protocol.layer(host)
        sock = await connect(
            host, port, dead_after=timing.dead_after, patience=timing.timeout, lookups=lookups
        )
        loop = asyncio.get_running_loop()
        _, connection = await loop.create_connection(lambda: cls(sock, protocol, tls), sock=sock)
        return connection

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        """Start TLS (asyncio.Protocol)."""
        super().connection_made(transport)
        if self._tls is not None:
            self._transport.write(self._before + self._tls.outgoing())

    def data_received(self, data: bytes) -> None:
        """Read the answer. Any other data ends the connection (asyncio.Protocol)."""
        round_trip = self.waiting
        try:
            answers = self._reader.feed(data if self._tls is None else self._decrypt(self._tls, data))
        except WireError as error:
            self._abort(error)
            return
        if len(answers) > self.outstanding:
            self._abort(WireError("expected one answer to one request, got more"))
        elif answers:
            if answers[0].term == 0:
                self._pause = min(max(2 * self._pause, _FIRST_PAUSE), _LONGEST_PAUSE)
                self._probe_due = asyncio.get_running_loop().time() + self._pause
            self._answer(Reply(answers[0], round_trip, None if self._tls is None else self._tls.certificate))

    def _decrypt(self, tls: TlsLayer, data: bytes) -> bytes:
        was_established = tls.established
        try:
            decrypted = tls.received(data)
        finally:
            self._transport.write(tls.outgoing())
        if tls.ended:
            self._transport.close()
        elif tls.established and not was_established and self.outstanding:
            self._close_reason = _CLOSED_AFTER_HANDSHAKE
            self._send()
        return decrypted

    def _send(self) -> None:
        if self._tls is not None and not self._tls.established:
            return
        self._asked_at = now = asyncio.get_running_loop().time()
        request, self._prefix = self._prefix + (PING if now < self._probe_due else PROBE), b""
        if self._tls is not None:
            self._tls.send(request)
            request = self._tls.outgoing()
        self._transport.write(request)

    def _end(self) -> None:
        if self._tls is not None:
            self._tls.end()
            self._transport.write(self._tls.outgoing())


class RaftProber(Prober[Reply]):
    """Probes the main loop of one member.

    If the member is known only by its address, so that ``peer`` is that address, any id in the answer is
    valid. Otherwise, the answer must have the id ``peer``. A port that speaks gRPC gets no further request:
    its greeting shows that the process runs.
    """

    kind = ProbeKind.RAFT

    def __init__(
        self,
        peer: str,
        address: tuple[str, int],
        timing: Timing,
        report: Callable[[ProbeResult], None],
        *,
        protocol: PortProtocol = PLAIN,
    ) -> None:
        super().__init__(peer, address, timing, report)
        self._protocol = protocol
        self._any_id = _is_address(peer, address)
        self._is_at_term_zero = False
        self.chain = b""
        """The last verified chain of the member's port as PEM."""
        self.only_touches = False
        """Whether the prober tests only that the port is open, without letting the server see the connection.

        The prober then resets each new connection before the server accepts it. This mode is for a port that
        requires TLS while ``probe.tls`` is not set (``lacks_tls``), on a server that would log each
        connection that ends without a request. The mode is used only while the member's own sidecar shows
        that its process runs.
        """
        self.may_be_shared = False
        """Whether the port may serve another protocol than Raft, such as HTTP.

        An HTTP server would leave the probe unanswered and wait for more bytes, which looks like a hung main
        loop.
        """
        self.is_ignored = False
        """Whether the port ignores the open probe, although other evidence shows a working main loop."""

    async def _open(self, timing: Timing) -> RaftConnection:
        return await RaftConnection.open(*self.address, timing, self._protocol, self.lookups)

    def _is_due_for_renewal(self, connection: Channel[Reply]) -> bool:
        """Keep the connection to a node at term 0, which would log the first probe on each new one."""
        return not self._is_at_term_zero and super()._is_due_for_renewal(connection)

    def _knock(self, connection: Channel[Reply]) -> None:
        if self.only_touches and isinstance(connection, Connection):
            connection.reset()
        else:
            connection.knock()

    def _keep_waiting(self, connection: Channel[Reply]) -> None:
        """After a timeout, test whether the silent port belongs to a server other than Raft.

        The test runs only if the port may serve another protocol, and has never answered a probe. It
        half-closes the connection. Raft can still answer the open request after that. Most other servers
        close the connection, which shows that the silence was not a hung main loop.
        """
        if self.is_ignored:
            # The member's main loop works, and yet its port does not answer. So the port has probably changed
            # to another protocol. Forget that it has answered before, so that the test below runs.
            self._ever_answered = False
        if self.may_be_shared and not self._ever_answered and isinstance(connection, Connection):
            connection.end_input()

    def _is_silent_port(self) -> bool:
        return self.kind is ProbeKind.TCP or super()._is_silent_port()

    def _no_answer(self, error: WireError, waited: float) -> None:
        self.kind = ProbeKind.TCP if isinstance(error, GrpcError) else ProbeKind.RAFT
        if self.kind is ProbeKind.TCP:
            self._report(Outcome.OK, round_trip=waited, host_age=0.0)
        else:
            super()._no_answer(error, waited)

    async def _evaluate(self, reply: Reply) -> None:
        answer = reply.answer
        self._is_at_term_zero = answer.term == 0
        if answer.id not in {"", self.peer} and not self._any_id:
            await self._disconnect()
            self._log_bad_answer(f"expected the id {shown(self.peer)}, got {shown(answer.id)}")
            self._report(Outcome.BAD_ANSWER, host_age=0.0, other_id=answer.id)
            return
        certificate = reply.certificate
        self.chain = certificate.chain if certificate else b""
        left, lifetime = (
            (certificate.unix_end - time.time(), certificate.lifetime) if certificate else (None, None)
        )
        self._report(
            Outcome.OK,
            round_trip=reply.round_trip,
            host_age=0.0,
            term=answer.term,
            last_log_index=answer.last_log_index,
            certificate_left=left,
            certificate_lifetime=lifetime,
            answered_id=answer.id if self._any_id and is_text(answer.id, _MAX_ID) else "",
        )


class TcpProber(RaftProber):
    """Probes a port with any protocol, by half-closing each connection without a request.

    A running process then answers or closes the connection, and a frozen one does neither.
    """

    kind = ProbeKind.TCP

    def _no_answer(self, error: WireError, waited: float) -> None:
        self._report(Outcome.OK, round_trip=waited, host_age=0.0)


def _is_address(peer: str, address: tuple[str, int]) -> bool:
    try:
        return parse_address(peer) == address
    except ConfigError:
        return False
