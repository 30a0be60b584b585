"""Says since when the write probes fail.

The probes measure the failure of writes directly, whereas a problem only names a cause. So each view shows
the failed writes before the problems.
"""

from raft_exporter.cluster.observation import Probe
from raft_exporter.health.outages import last_outage
from raft_exporter.health.texts.isolation import own_name
from raft_exporter.health.verdict.verdict import Verdict
from raft_exporter.views.api_types import FailedWrites


def failed_writes(verdict: Verdict) -> FailedWrites | None:
    """Return since when the write probes fail, and through which servers. None if they prove no failure.

    The probes prove a failure in two cases:

    - They fail through most servers.
    - They fail through this server, and too few other sidecars report to confirm or refute an outage.
    """
    own, witnesses = verdict.inputs.sidecar.write_probe, verdict.moment.witnesses
    failing = [peer for peer, seen in witnesses.seen.items() if seen.probe in {Probe.FAILS, Probe.LATE}]
    if failing and verdict.writes is False:
        since = verdict.writer.observed(last_outage(verdict.past).start)
        is_only_own = witnesses.seen.keys() == {verdict.writer.own}
        through = own_name(verdict.inputs.state) if is_only_own else "most servers"
        return FailedWrites(through, verdict.inputs.now - since)
    if own and own.has_failed and verdict.suspected:
        return FailedWrites(own_name(verdict.inputs.state), own.lasted)
    return None
