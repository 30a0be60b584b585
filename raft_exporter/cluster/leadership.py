"""Who leads the cluster, as far as one sidecar knows.

The node's status, its telemetry and the other sidecars' reports can each show a leader. This module combines
them into one :class:`Leadership`, so that all checks, views and commands use the same answer.
"""

from msgspec import Struct

from raft_exporter.cluster.evidence import Role
from raft_exporter.cluster.knowledge import TELEMETRY_GAP
from raft_exporter.cluster.node import LATE_VALID
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER, State


class Leadership(Struct, frozen=True):
    """The leader of the node, or the node itself if it leads. A field is None if no source can tell."""

    exists: bool | None
    """Whether there is a leader. This can be true while ``id`` is None, because telemetry names no leader."""
    id: str | None
    address: str | None
    missing_since: float | None = None
    """Since when there is no leader. None if there is one, or if that is unknown."""


def leadership(state: ClusterState, now: float) -> Leadership:
    """Return the leader at the time ``now``.

    If the sources of this node never name the leader, the sidecar of the leader reports it.
    """
    node, status = state.node, state.recent_status(now)
    named = _named(state, now)
    names_leaders = node.status is not None and (node.status.leader_id is not None or status is None)
    leader = named or (None if names_leaders else state.reports.leader(state.thresholds, now))
    address: str | None = node.leader_address
    if leader is None:
        address = None
    elif leader != node.leader_id and leader in state.members:  # only a report names this leader
        address = state.members[leader].server.address
    exists = True if leader is not None else _exists(state, now)
    missing_since = _missing_since(state) if exists is False else None
    if exists is None and state.knows_members and node.all_follow_since is not None:
        exists, missing_since = False, node.all_follow_since
    return Leadership(
        exists=exists,
        id=leader,
        address=address,
        missing_since=missing_since,
    )


def is_leaderless(state: ClusterState, leader: Leadership, now: float) -> bool:
    """Return whether this node runs without a leader. A candidate has none, even if a report names one."""
    # A candidate's telemetry can be silent between two elections. So a node that last reported the role
    # candidate still counts as one for ``longest_silence`` seconds.
    longest_silence = 2 * state.thresholds.heartbeat_timeout + TELEMETRY_GAP
    is_candidate = state.node.role is Role.CANDIDATE and now - state.node.status_at < longest_silence
    return leader.exists is False or is_candidate


def role_of(state: ClusterState, peer: str, now: float) -> Role:
    """Return the role of a member as far as this node knows it."""
    if peer == state.node.id:
        return state.role(now)
    leader = leadership(state, now).id
    if leader is None or state.members[peer].detected.state is State.OFFLINE:
        return Role.UNKNOWN
    return Role.LEADER if peer == leader else Role.FOLLOWER


def _named(state: ClusterState, now: float) -> str | None:
    """Return the id of the leader if a source of this node has named it lately."""
    node = state.node
    valid = LATE_VALID if node.is_late else max(state.thresholds.suspect_after, TELEMETRY_GAP)
    lately = now - node.leader_reported_at < valid
    return node.leader_id if state.node_up(now) and lately and node.leader_id else None


def _exists(state: ClusterState, now: float) -> bool | None:
    """Return whether the node has a leader, for the case that no source names one. None if that is unknown.

    The result is true if the telemetry shows recent heartbeats from a leader.

    The result is false if the node is a candidate, if its source normally names the leader, or if the
    heartbeats have stopped while the telemetry still arrives.

    Otherwise, the missing name proves nothing. For example, a source that has gone silent names no leader
    even if there is one, and neither does an API that refuses the token.
    """
    node, status = state.node, state.recent_status(now)
    if status is None:
        return None
    if now - node.leader_heartbeat_at < state.thresholds.suspect_after and not node.finds_no_active:
        return True
    if status.leader_id is not None or node.role is Role.CANDIDATE:
        return False
    if node.leader_heartbeat_at == NEVER or now - node.telemetry_at >= TELEMETRY_GAP:
        return None
    # Measure the time without heartbeats up to the last telemetry packet, and not up to now. Later heartbeats
    # would not have been reported yet.
    missing = node.telemetry_at - node.leader_heartbeat_at >= state.thresholds.suspect_after
    return False if missing else None


def _missing_since(state: ClusterState) -> float:
    """Return since when the node has had no leader. Call this only if it has none.

    Normally, that is the time of the node's last contact with a leader. But if the data source of those
    contacts has stopped, the last known contact can be far too old. A follower notices a missing leader
    within two HeartbeatTimeouts, so the result goes back at most that far from the node's report of the loss.

    For example, the HeartbeatTimeout is 5 s, and the node reports the loss at 12:00:30. If the last known
    contact was at 11:00:00, the result is 12:00:20.
    """
    noticed_at = state.node.leader_since - 2 * state.thresholds.heartbeat_timeout
    since = max(state.node.leader_contact_at, noticed_at)
    return state.started_at if since == NEVER else since
