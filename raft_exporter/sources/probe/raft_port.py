"""The bytes and the TLS that precede hashicorp/raft's protocol on the Raft port of each system."""

import ssl
from typing import Final, get_args

from msgspec import Struct

from raft_exporter.config.schema import ProbePort, TlsConfig
from raft_exporter.sources.node_api.registry import SYSTEMS, class_of
from raft_exporter.sources.tls import TlsLayer, tls_context

RAFT_PORTS: Final[tuple[ProbePort, ...]] = tuple(
    port for port in get_args(ProbePort) if port != "tcp" and not class_of(port).answers_only_members
)
"""The values of ``probe.port`` whose port answers a Raft request from the sidecar."""

USUAL_PORTS: Final = ", ".join(
    f"{adapter.raft_port} {system}" for system, adapter in SYSTEMS.items() if adapter.raft_port
)
"""The default Raft port of each system, for the help."""


def usual_port(number: int) -> ProbePort:
    """Return the system whose default Raft port has this number, or ``plain`` if there is none."""
    found = (system for system, adapter in SYSTEMS.items() if adapter.raft_port == number)
    return next(found, "plain")


class PortProtocol(Struct, frozen=True):
    """What a client sends on a new connection before its first Raft request.

    It sends ``before``, then the TLS handshake if there is a ``context``, then ``prefix``. The certificate
    must be valid for ``server_name``, by default for the host.
    """

    before: bytes = b""
    prefix: bytes = b""
    context: ssl.SSLContext | None = None
    server_name: str | None = None

    @classmethod
    def of(cls, port: ProbePort, tls: TlsConfig | None) -> PortProtocol:
        """Return the protocol of a Raft port. NodeError if a file of ``tls`` is not valid."""
        prefix, before = class_of(port).raft_prefix, class_of(port).raft_tls_prefix
        if tls is None:
            return cls(prefix=prefix)
        return cls(before, prefix, tls_context(tls), tls.server_name)

    def layer(self, host: str) -> TlsLayer | None:
        """Begin the TLS handshake of a new connection to ``host``. Return None without TLS."""
        if self.context is None:
            return None
        # An IPv6 zone such as "%eth0" is never part of a certificate.
        layer = TlsLayer(self.context, self.server_name or host.partition("%")[0])
        layer.begin()
        return layer


PLAIN: Final = PortProtocol()
"""hashicorp/raft's protocol without anything before it."""
