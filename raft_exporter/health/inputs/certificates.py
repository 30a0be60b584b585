"""The certificates that the health checks know about, and whether the node's certificate has changed.

The sources read the certificate of the node's API, and the sidecar's own TLS files. The checks warn before
these expire, and can name a new certificate as the reason why a node has no leader.
"""

from __future__ import annotations

from msgspec import Struct

from raft_exporter.cluster.evidence import Sign, expires_soon
from raft_exporter.health.inputs.durations import expiry


class Certificate(Struct, frozen=True):
    """A verified certificate."""

    unix_start: float
    unix_end: float
    issuer: str = ""
    dns_names: frozenset[str] = frozenset()

    @property
    def lifetime(self) -> float:
        """The certificate's total validity in seconds, from its start to its end."""
        return self.unix_end - self.unix_start


class CertificateFile(Struct, frozen=True):
    """A file that the sidecar uses for TLS. ``key`` is the setting that names it."""

    key: str
    path: str
    certificate: Certificate

    def when(self, unix_time: float) -> str:
        """Return a sentence with the file and its expiry."""
        return f"{self.path} ({self.key}) {expiry(self.certificate.unix_end - unix_time)}."

    def is_due(self, unix_time: float) -> bool:
        """Return whether the file is due for renewal."""
        return expires_soon(self.certificate.unix_end - unix_time, self.certificate.lifetime)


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
