"""The certificate of the node's API, and how it differs from the last one that worked."""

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
        """The seconds for which it is valid in total."""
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
    """Remembers the last certificate with which the node had a leader.

    The other servers can reject a certificate that the sidecar accepts: they expect a different name.
    """

    def __init__(self) -> None:
        self._worked: Certificate | None = None

    def change(self, present: Certificate | None, *, has_leader: bool) -> Sign | None:
        """Return what is new about the certificate of a node that has no leader."""
        if has_leader:
            self._worked = present or self._worked
        if present is None or self._worked is None:
            return None
        if not self._worked.dns_names <= present.dns_names:
            return Sign.CERTIFICATE_LACKS_NAME
        return Sign.OTHER_CA if present.issuer != self._worked.issuer else None
