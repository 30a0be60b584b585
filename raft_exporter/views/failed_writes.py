"""Says since when the write probes fail.

The probes measure the failure of writes directly, whereas a problem only names a cause. So each view shows
the failed writes before the problems.
"""

from msgspec import Struct

from raft_exporter.cluster.state import ClusterState
from raft_exporter.health.alerts.isolation import own_name
from raft_exporter.health.pipeline import HealthChecks
from raft_exporter.health.verdict.verdict import Verdict


class FailedWrites(Struct, frozen=True):
    """Since when the write probes fail (``since_seconds``), and through which servers.

    Normally, ``through`` has the text "most servers". A sidecar that gets too few reports from the others
    knows only its own probe. In that case, ``through`` names its own server.
    """

    through: str
    since_seconds: float


def failed_writes(state: ClusterState, health: HealthChecks, verdict: Verdict) -> FailedWrites | None:
    """Return since when the write probes fail, and through which servers. None if they prove no failure.

    The probes prove a failure in two cases:

    - They fail through most servers.
    - They fail through this server, and too few other sidecars report to confirm or refute an outage.
    """
    own, probes, now = health.sidecar.write_probe, verdict.writes.probes, verdict.vote.now
    if probes.failing_since is not None:
        # The record knows the start better than the probes. On a host that has just returned, for example,
        # they began later than the outage.
        outage = health.writes.outages.present
        return FailedWrites("most servers", now - (outage.start if outage else probes.failing_since))
    if own and own.has_failed and (verdict.alone or probes.suspected_since is not None):
        return FailedWrites(own_name(state), own.lasted)
    return None
