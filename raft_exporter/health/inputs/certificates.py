"""The certificates that the health checks know about, and whether the node's certificate has changed.

The sources read the certificate of the node's API, and the sidecar's own TLS files. The checks warn before
these expire, and can name a new certificate as the reason why a node has no leader.
"""

from enum import Enum, auto
from typing import Final

from msgspec import Struct

from raft_exporter.cluster.evidence import Sign
from raft_exporter.health.inputs.durations import expiry
from raft_exporter.health.inputs.limits import DEFAULT_LIMITS, Limits

SERVED_KEY: Final = "web.config_file"
"""The setting that leads to the certificate of the sidecar's own port."""
_CA_NOTICE: Final = 90 * 86_400.0


class Purpose(Enum):
    """What the sidecar uses a file of certificates for."""

    SERVED = auto()
    """It shows this certificate to Prometheus and the other sidecars."""
    CLIENT = auto()
    CA = auto()

    @classmethod
    def of(cls, key: str) -> Purpose:
        """Return the purpose of the file that a setting names, such as ``probe.tls.ca_file``."""
        return cls.SERVED if key == SERVED_KEY else cls.CA if key.endswith(".ca_file") else cls.CLIENT


class Certificate(Struct, frozen=True):
    """A verified certificate."""

    unix_start: float
    unix_end: float
    issuer: str = ""
    dns_names: frozenset[str] = frozenset()
    name: str = ""
    """The common name of its subject, if it is known."""
    chain: bytes = b""
    """For the certificate of a connection: the verified chain as PEM, beginning with this certificate."""

    @property
    def lifetime(self) -> float:
        """The certificate's total validity in seconds, from its start to its end."""
        return self.unix_end - self.unix_start


class CertificateFile(Struct, frozen=True):
    """A file that the sidecar uses for TLS. ``key`` is the setting that names it."""

    key: str
    path: str
    certificate: Certificate
    names: tuple[str, ...] = ()
    """For the sidecar's own certificate: the DNS names and IP addresses for which it is valid."""
    in_chain: bool = False
    """Whether ``certificate`` is a CA that a chain relies on, and not the one with which the file expires.

    An example is an intermediate CA. ``path`` is empty if the file lacks that CA.
    """

    @property
    def purpose(self) -> Purpose:
        """What the sidecar uses the file for."""
        return Purpose.of(self.key)

    def when(self, unix_time: float) -> str:
        """Return a sentence with the file and its expiry."""
        what = f"{self.path} ({self.key})"
        if not self.path:
            what = f"the certificate chain for {self.key.removesuffix('.ca_file')}"
        if self.purpose is Purpose.CA and self.certificate.name:
            what = f'The CA "{self.certificate.name}" in {what}'
        elif self.in_chain:
            what = f"A CA in {what}"
        return f"{what} {expiry(self.certificate.unix_end - unix_time)}."

    def is_due(self, unix_time: float, limits: Limits = DEFAULT_LIMITS) -> bool:
        """Return whether the file is due for renewal.

        A new CA must reach every client, which takes weeks. So a CA is due 90 days ahead, or in the last
        quarter of its lifetime if that is shorter. For example, a CA for 120 days is due 30 days ahead.
        """
        left, lifetime = self.certificate.unix_end - unix_time, self.certificate.lifetime
        if self.purpose is Purpose.CA:
            return left < min(_CA_NOTICE, lifetime / 4)
        return limits.is_certificate_due(left, lifetime)


class CertificateHistory:
    """Remembers the last certificate with which the node had a leader, to compare later ones with it.

    The other servers can reject a renewed certificate that the sidecar accepts, for example because they
    expect a name that it lacks.
    """

    def __init__(self) -> None:
        self._worked: Certificate | None = None

    def change(self, present: Certificate | None, *, has_leader: bool) -> Sign | None:
        """Return how the node's ``present`` certificate differs from the last one with which it had a leader.

        The result is a lost DNS name or a different issuer, or None. Call this at each update: while the node
        ``has_leader``, its present certificate becomes the one to compare with.
        """
        if has_leader:
            self._worked = present or self._worked
        if present is None or self._worked is None:
            return None
        if not self._worked.dns_names <= present.dns_names:
            return Sign.CERTIFICATE_LACKS_NAME
        return Sign.OTHER_CA if present.issuer != self._worked.issuer else None
