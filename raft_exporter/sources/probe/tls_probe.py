"""The TLS probe for Vault and OpenBao: shows without credentials whether the process runs and serves Raft.

Their cluster port accepts only members, so the sidecar can't send a Raft request. The sidecar sends a TLS
ClientHello that offers Raft's protocol instead. Only a running process answers that with a TLS alert, and the
alert's number shows whether it serves Raft (docs/development/hashicorp-raft.md).
"""

import asyncio
import socket
import ssl
from functools import cache
from typing import Final, Self

from msgspec import Struct

from raft_exporter.cluster.evidence import Outcome, ProbeKind
from raft_exporter.runtime.errors import WireError
from raft_exporter.sources.name_lookups import NameLookups
from raft_exporter.sources.probe.connection import Connection, connect
from raft_exporter.sources.probe.prober import Prober
from raft_exporter.sources.probe.timing import Timing
from raft_exporter.sources.tls import TlsLayer

SERVES_RAFT: Final = 112
"""The alert unrecognized_name: the process serves Raft, but only to members."""

_INTERNAL_ERROR: Final = 80
_ALPN: Final = "raft_storage_v1"
_ALERT_RECORD: Final = 21
_ALERT_BYTES: Final = 7
"""The size of a TLS alert record in bytes (RFC 8446).

It has the record type (1 byte), the version (2), the length (2), and the alert's level and number (1 each).
"""
_FATAL: Final = 2


class TlsAlert(Struct, frozen=True):
    """The TLS alert that answered a ClientHello, and its round trip in seconds."""

    number: int
    round_trip: float

    @property
    def serves_raft(self) -> bool:
        """Whether the process runs, is unsealed, and serves Raft."""
        return self.number == SERVES_RAFT

    @property
    def meaning(self) -> str:
        """The state of the node in words."""
        if self.serves_raft:
            return "the process runs and serves Raft"
        if self.number == _INTERNAL_ERROR:
            return "sealed or not started"
        return f"TLS alert {self.number}: not the cluster port of Vault or OpenBao"


class HelloConnection(Connection[TlsAlert]):
    """A connection to a cluster port, for one ClientHello."""

    def __init__(self, sock: socket.socket) -> None:
        super().__init__(sock)
        self._received = b""

    @classmethod
    async def open(cls, host: str, port: int, timing: Timing, lookups: NameLookups | None = None) -> Self:
        """Connect within ``timing.timeout`` seconds. OSError if that fails."""
        sock = await connect(
            host, port, dead_after=timing.dead_after, patience=timing.timeout, lookups=lookups
        )
        _, connection = await asyncio.get_running_loop().create_connection(lambda: cls(sock), sock=sock)
        return connection

    def data_received(self, data: bytes) -> None:
        """Read the alert. Any other data ends the connection (asyncio.Protocol)."""
        round_trip = self.waiting
        self._received += data[:_ALERT_BYTES]
        if not self.outstanding:
            self._abort(WireError("expected one TLS alert, got more"))
        elif self._received[0] != _ALERT_RECORD:
            self._abort(WireError(f"expected a TLS alert, got a byte {self._received[0]}"))
        elif len(self._received) >= _ALERT_BYTES:
            level, number = self._received[5:_ALERT_BYTES]
            if level == _FATAL:
                self._answer(TlsAlert(number, round_trip))
            else:
                self._abort(WireError(f"expected a fatal TLS alert, got alert {number} of level {level}"))

    def _send(self) -> None:
        layer = TlsLayer(_context(), server_name=None)
        layer.begin()
        self._transport.write(layer.outgoing())


class TlsProber(Prober[TlsAlert]):
    """Probes the process of one member. The answer does not show its id, nor that its main loop runs."""

    kind = ProbeKind.TLS

    async def _open(self, timing: Timing) -> HelloConnection:
        return await HelloConnection.open(*self.address, timing, self.lookups)

    async def _evaluate(self, reply: TlsAlert) -> None:
        await self._disconnect()
        if reply.serves_raft:
            self._report(Outcome.OK, round_trip=reply.round_trip, host_age=0.0)
        else:
            self._log_bad_answer(reply.meaning)
            self._report(Outcome.BAD_ANSWER, host_age=0.0)


@cache
def _context() -> ssl.SSLContext:
    """Return a context without verification. The handshake always fails, so no data is sent."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    context.set_alpn_protocols([_ALPN])
    context.set_ecdh_curve("prime256v1")  # in FIPS mode, Go does not accept OpenSSL's default, X25519
    return context
