"""Whether most servers present an expired certificate. No new client can write then, which is an outage.

Open connections keep working, among them those of the write probes. So the evidence is each sidecar's test of
a new connection to its own server. A sidecar's opinion of another server does not count: otherwise, one wrong
clock would let all certificates seem expired.
"""

from collections.abc import Sequence

from raft_exporter.cluster.quorum import majority
from raft_exporter.health.inputs.certificates import Purpose
from raft_exporter.health.inputs.sidecar_status import SidecarStatus


class ExpiredCertificates:
    """Remembers since when most voters present an expired certificate."""

    def __init__(self) -> None:
        self.voters: Sequence[str] = ()
        """The voters with an expired certificate, according to their own sidecars."""
        self.since: float | None = None
        """Since when these are most voters. None if they are not."""
        self.may_last = False
        """Whether that is so, or seems to be over only because sidecars have stopped reporting."""

    def update(
        self, expired: Sequence[str], silent: int, voters: int, sidecar: SidecarStatus, now: float
    ) -> None:
        """Record the ``expired`` ones of so many ``voters``, of which ``silent`` have no recent report."""
        self.voters = () if _may_lack_renewed_ca(sidecar) else sorted(expired)
        was_most, needed = self.may_last, majority(voters)
        if len(self.voters) < needed:
            self.since, self.may_last = None, was_most and bool(expired) and len(expired) + silent >= needed
        elif self.since is None:
            self.since, self.may_last = now, True


def _may_lack_renewed_ca(sidecar: SidecarStatus) -> bool:
    """Return whether only the sidecars' copy of the CA may have expired. That gives the same TLS error."""
    own, now = sidecar.api_certificate, sidecar.unix_time
    if own is not None and own.unix_end <= now:
        return False
    return any(
        file.purpose is Purpose.CA and not file.in_chain and file.certificate.unix_end <= now
        for file in sidecar.certificate_files
        if file.key.startswith(("node.", "probe."))
    )
