"""Describes what a sidecar can report while its node is isolated.

The sidecar knows which voters it can't reach, and since when. It can't know whether they have failed, or
whether its own node is cut off. So ``notifications.py`` turns the isolation into a suspicion of a lost
quorum, which Prometheus confirms or overrules.
"""

from typing import Final

from raft_exporter.cluster.quorum import majority
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import DOWN, Reason, State
from raft_exporter.health.checks.check import Cause
from raft_exporter.health.checks.quorum import LAST_RESORT, QUORUM_LOST, enough_of
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.inputs.templates import TemplateContext
from raft_exporter.health.problems.problem import Problem
from raft_exporter.health.voters.standing import UNLISTED
from raft_exporter.health.write_sentences import WriteEffect

NETWORK_OR_POWER: Final = Cause(
    "network_or_power",
    "Check network and power: open the console of {member}. If a host is off, {boot}. Otherwise, "
    f"run raft-exporter doctor there, and repair the network. {LAST_RESORT}",
    effect=WriteEffect.MAY_BE_BLOCKED,
)


def is_half_lost(state: ClusterState) -> bool:
    """Return whether this node reaches exactly half of the voters. Neither half is a majority."""
    return 2 * len(lost_voters(state)) == len(state.members.voters)


def in_doubt(state: ClusterState) -> str:
    """Return the text of the page. Prometheus can be on the smaller side of a partition too."""
    if is_half_lost(state):
        return "Half of the voters are unreachable, and neither half is a majority."
    return (
        "No sidecar that Prometheus scrapes can reach a majority of the voters. If the network is "
        "partitioned, the other side may still work."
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


def implied_loss(state: ClusterState, sidecar: SidecarStatus, since: float) -> Problem:
    """Return the ``quorum_lost`` that is true if the unreachable voters have really failed.

    ``since`` is the start of the isolation.
    """
    lost, voters = lost_voters(state), len(state.members.voters)
    is_down = state.own is not None and state.own.is_voter and state.own.detected.state in DOWN
    here = f"The server on {own_name(state)} is unavailable too." if is_down else ""
    if state.is_unlisted:
        here = f"{own_name(state)} {UNLISTED.why}, so it does not count."
    return Problem(
        check=QUORUM_LOST,
        since=since,
        cause=NETWORK_OR_POWER,
        members=lost,
        specific_summary=who_is_lost(state, sidecar),
        detail=here or enough_of(len(lost), needed=majority(voters) - (voters - len(lost))),
        own=True,
    )
