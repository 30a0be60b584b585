"""The words of a sidecar that can't know whether the other voters have failed, or its own node is cut off."""

from typing import Final

from raft_exporter.cluster.observation import Sight
from raft_exporter.cluster.state import ClusterState
from raft_exporter.health.checks.causes import HOST_SILENT
from raft_exporter.health.checks.check import Cause, CheckInput
from raft_exporter.health.checks.quorum import LAST_RESORT
from raft_exporter.health.moment.moment import ClusterMoment
from raft_exporter.health.texts.names import about_known, names_of

UNCONFIRMED: Final = "No other sidecar confirms this. If only this node is cut off, the cluster works."
HALF_LOST: Final = "Half of the voters are unreachable, and neither half is a majority."
NETWORK_OR_POWER: Final = Cause(
    "network_or_power",
    "Check network and power: open the console of {member}. If a host is off, {boot}. Otherwise, "
    f"run raft-exporter doctor there, and repair the network. {LAST_RESORT}",
    HOST_SILENT.summary,
)


def unreachable_voters(moment: ClusterMoment) -> list[str]:
    """Return the voters that may have failed, or may only be on the other side of a partition."""
    return [peer for peer in moment.witnesses.voters if moment.sights[peer] is Sight.UNREACHABLE]


def is_half_lost(moment: ClusterMoment) -> bool:
    """Return whether exactly half of the voters are unreachable. No side of a partition can then work."""
    return 0 < 2 * len(unreachable_voters(moment)) == len(moment.witnesses.voters)


def who_is_lost(moment: ClusterMoment, inputs: CheckInput) -> str:
    """Return a sentence that names the unreachable voters, and the nodes that can't reach them."""
    lost = about_known(inputs, unreachable_voters(moment)).text("{member} {is}")
    return f"{lost} unreachable from {names_of(inputs, moment.witnesses.seen)}."


def own_name(state: ClusterState) -> str:
    """Return the name of this node."""
    return state.name_of(state.node.id or "") or "this node"
