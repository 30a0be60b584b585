"""The words of a sidecar that can't know whether the other voters have failed, or its own node is cut off."""

from typing import Final

from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import Reason, State
from raft_exporter.health.checks.check import Cause
from raft_exporter.health.checks.quorum import LAST_RESORT
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.inputs.templates import TemplateContext
from raft_exporter.health.write_sentences import WriteEffect

NETWORK_OR_POWER: Final = Cause(
    "network_or_power",
    "Check network and power: open the console of {member}. If a host is off, {boot}. Otherwise, "
    f"run raft-exporter doctor there, and repair the network. {LAST_RESORT}",
    effect=WriteEffect.MAY_BE_BLOCKED,
)


def lost_voters(state: ClusterState) -> list[str]:
    """Return the ids of the other voters that this node can't reach.

    A voter is left out if its port gives a wrong answer, for example by closing the probe's connection. Its
    address is then reachable.
    """
    return [
        member.server.id
        for member in state.members.voters
        if member is not state.own and member.detected.state is not State.ONLINE
        if member.detected.reason is not Reason.BAD_ANSWER
    ]


def who_is_lost(state: ClusterState, sidecar: SidecarStatus) -> str:
    """Return a sentence that names the voters that this node can't reach."""
    about = TemplateContext.of(state.members, state.name_of, sidecar, lost_voters(state))
    return f"{about.text('{member} {is}')} unreachable from {own_name(state)}."


def own_name(state: ClusterState) -> str:
    """Return the name of this node."""
    return state.name_of(state.node.id or "") or "this node"
