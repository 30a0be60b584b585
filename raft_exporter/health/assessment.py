"""The conclusions of one sidecar about its cluster. Metrics, API, status page and commands only read them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Final

from msgspec import Struct

from raft_exporter.cluster.leadership import leadership
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import State
from raft_exporter.health.checks.causes import MAY_LEAD
from raft_exporter.health.checks.check import Problem, Severity
from raft_exporter.health.checks.node import STATE_UNKNOWN, TEST_ALERT
from raft_exporter.health.checks.quorum import LEADER_UNRESPONSIVE, NO_LEADER
from raft_exporter.health.voters import Quorum, Standing, Voter, quorum_of

OK: Final = "ok"
"""The status if the sidecar knows that nothing is wrong."""
UNKNOWN: Final = "unknown"
"""The status if no check is active, but the sidecar can't tell whether the cluster is well."""

QUORUM_IS_LOST: Final = "The quorum is lost."
REMOVED: Final = "The cluster has removed this node. Ask the sidecar of a member, and stop this one."


class Assessment(Struct, frozen=True):
    """What follows from the state of the members and from the health checks, at one moment."""

    voters: Mapping[str, Voter]
    """The voters, and the removed members that are not replaced yet."""
    quorum: Quorum | None
    """None if the members are unknown."""
    writes: bool | None
    """Whether the cluster accepts writes. None if the sidecar can't tell."""
    status: str
    """The highest severity of an active check that is not muted, else ``unknown`` or ``ok``."""
    unknown: str
    """Why the sidecar can't tell whether the cluster is well, or an empty text."""
    unknown_check: str
    """The check whose summary has the same content as ``unknown``, or an empty text."""
    leader: str | None

    def if_it_fails(self, state: ClusterState, peer: str) -> str:
        """Return the effect in one sentence. It is empty if the member has failed, or if it is unknown."""
        member, quorum = state.members[peer], self.quorum
        if quorum is None or quorum.lost or self.writes is False:
            return ""
        if member.removed or {member.detected.state, state.shown_state(peer)} != {State.ONLINE}:
            return ""
        if not member.is_voter:
            return "Writes continue."
        others = {other: each for other, each in self.voters.items() if other != peer}
        if sum(each.standing is not Standing.LOST for each in others.values()) < quorum.quorum:
            return QUORUM_IS_LOST
        counting = (other for other, each in others.items() if each.standing is Standing.COUNTS)
        if sum(state.shown_state(other) is State.ONLINE for other in counting) < quorum.quorum:
            return ""
        return "Writes stop until a new leader is elected." if peer == self.leader else "Writes continue."


def assess(
    state: ClusterState,
    voters: Mapping[str, Voter],
    active: Sequence[Problem],
    confirming: Sequence[Problem],
    now: float,
    *,
    node_error: str,
) -> Assessment:
    """Draw all conclusions at the observed time ``now``. ``node_error`` is why the node's API fails."""
    quorum, leader = quorum_of(state, voters, now), leadership(state, now)
    stopping = [each for each in active if each.check.stops_writes]
    unconfirmed = next((each for each in confirming if each.check.stops_writes), None)
    writes: bool | None = None
    if quorum is not None and state.speaks_for_cluster:
        if stopping:
            writes = False if any(_blocks_all(state, each, now) for each in stopping) else None
        elif leader.exists and unconfirmed is None:
            writes = sum(each.confirms for each in voters.values()) >= quorum.quorum or None
    may_stop = next((each for each in confirming if each.cause is MAY_LEAD), None)
    unconfirmed = unconfirmed or may_stop
    unknown = _unknown(state, quorum, unconfirmed, node_error)
    alerting = (each for each in active if each.peer not in state.overrides and each.check is not TEST_ALERT)
    severities = {each.check.severity for each in alerting}
    status = next((str(each) for each in Severity if each in severities), UNKNOWN if unknown else OK)
    same = unconfirmed or next(
        (each for each in active if each.check is STATE_UNKNOWN and not each.reported), None
    )
    return Assessment(voters, quorum, writes, status, unknown, same.check.name if same else "", leader.id)


def _blocks_all(state: ClusterState, problem: Problem, now: float) -> bool:
    """Return whether it is certain that a problem blocks the writes through all servers."""
    if problem.cause is not None and not problem.cause.blocks_all:
        return False
    if problem.check is NO_LEADER:  # another node can have contact with one
        return state.reports.leader(state.thresholds, now) is None
    # The other servers forward their writes to another port than that of the API.
    return not (problem.check is LEADER_UNRESPONSIVE and state.is_api_down(problem.peer, now))


def _unknown(state: ClusterState, quorum: Quorum | None, unconfirmed: Problem | None, node_error: str) -> str:
    if state.current_members is not None:
        return REMOVED
    if unconfirmed is not None:
        return f"{unconfirmed.summary} This is not confirmed yet."
    if quorum is None:
        return f"The sidecar does not know the members of the cluster{node_error and ': '}{node_error}."
    unknown = [peer for peer in state.members if state.shown_state(peer) is State.UNKNOWN]
    return f"The state of {state.names_of(unknown)} is unknown." if quorum.voters_unknown else ""
