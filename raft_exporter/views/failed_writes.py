"""Says since when the write probes fail.

The probes measure the failure of writes directly, whereas a problem only names a cause. So each view shows
the failed writes before the problems.
"""

from __future__ import annotations

from msgspec import Struct

from raft_exporter.cluster.state import ClusterState
from raft_exporter.health.alerts.isolation import own_name
from raft_exporter.health.checks.leader import RECURRING
from raft_exporter.health.pipeline import HealthChecks
from raft_exporter.health.verdict.verdict import Verdict


class FailedWrites(Struct, frozen=True):
    """Since when the write probes fail (``since_seconds``), and through which servers.

    Normally, ``through`` has the text "most servers". A sidecar that finds no majority, and gets too few
    reports from the others, knows only its own probe. In that case, ``through`` names its own server.
    """

    through: str
    since_seconds: float


def failed_writes(state: ClusterState, health: HealthChecks, verdict: Verdict) -> FailedWrites | None:
    """Return since when the write probes fail, and through which servers. None if they prove no failure.

    The probes prove a failure in two cases:

    - They fail through most servers.
    - They fail through this server, while this sidecar finds no majority and too few other sidecars report.
    """
    own = health.sidecar.write_probe
    if verdict.probes.failing_since is not None:
        through, since = "most servers", verdict.probes.failing_since
    elif verdict.alone and own and own.has_failed:
        through, since = own_name(state), verdict.vote.now - own.lasted
    else:
        return None
    # If a problem blocks writes, count from the start of that problem, and not from the first failed probe.
    # On a host that has just returned, the probes began later than the outage.
    lasting = (each for each in verdict.problems if each.blocks_writes and each.cause is not RECURRING)
    return FailedWrites(through, verdict.vote.now - min(map(health.start_of, lasting), default=since))
