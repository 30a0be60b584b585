"""The figures about a member that the views show, such as its term and its log index.

The cluster state keeps a figure after its data source has stopped. The failure detector knows how old each
figure is, but a person who reads a dashboard does not. So these functions return None for an outdated figure.

For most figures, "outdated" means much older than the last contact with the member. So a dead member keeps
its last figures, whereas a running member loses those whose source has stopped.
"""

from typing import Final

from raft_exporter.cluster.evidence import ProbeKind, Role
from raft_exporter.cluster.knowledge import TELEMETRY_GAP
from raft_exporter.cluster.member import Member, age
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER

_LOG_GAP: Final = 15.0
"""Seconds after which a log index is outdated: the longest normal gap in the autopilot's figures."""
_MAIN_LOOP_GAP: Final = 22.0
"""Seconds after which a sign of the main loop is outdated: just over two metrics intervals of 10 s."""


def term(state: ClusterState, member: Member, at: float) -> int | None:
    """Return the term that a member had at the time ``at``, or None if the known term is outdated."""
    if member.term is None or at - member.term_at >= state.thresholds.gone_after:
        return None
    leader = state.members.get(state.node.leader_id)
    # A follower has its leader's term. A lower one comes from a telemetry gauge that is not up to date.
    follows = member is state.own and state.node.role is Role.FOLLOWER
    is_below_leader = leader is not None and (leader.term or 0) > member.term
    return None if follows and is_below_leader else member.term


def last_log_index(member: Member, at: float) -> int | None:
    """Return the last log index that a member had at the time ``at``, or None if the known one is outdated.

    An index of 0 is unknown too: the leader reports 0 for a member whose index it has not learned.
    """
    return member.last_log_index or None if at - member.log_at < _LOG_GAP else None


def main_loop_silence(member: Member, now: float) -> float | None:
    """Return the seconds since the last sign of a member's main loop, or None if no source shows that.

    If the main loop has never answered a Raft probe, return the seconds since this sidecar began to probe it.
    """
    evidence = member.evidence
    is_silent = member.hangs or evidence.unanswered > 0
    if evidence.main_loop_at > NEVER:
        is_current = is_silent or member.heard_at - evidence.main_loop_at < _MAIN_LOOP_GAP
        return age(evidence.main_loop_at, now) if is_current else None
    is_asked = member.probes[ProbeKind.RAFT].total > 0 and evidence.opaque_at == evidence.vouched_at == NEVER
    return now - evidence.armed_at if is_asked and (is_silent or member.heard_at == NEVER) else None


def heartbeat_silence(state: ClusterState, member: Member, now: float) -> float | None:
    """Return the seconds since the last heartbeat between this node and a member.

    Return None if there has been no heartbeat. Also return None if the last known heartbeat is outdated: the
    data source of the heartbeats has stopped, and other evidence shows that the member has run well after
    that heartbeat.
    """
    at = member.evidence.heartbeat_at
    is_current = state.heartbeat_source(now).up or member.heard_at - at < _election_time(state)
    return age(at, now) if is_current else None


def leader_silence(state: ClusterState, now: float) -> float | None:
    """Return the seconds since this node's last contact with the leader, or None if that is unknown.

    If the node itself leads, return the seconds since the last sign of its main loop. A leader whose disk
    hangs still reports that it leads, so its own status proves nothing.
    """
    node, own, status = state.node, state.own, state.recent_status(now)
    if node.role is Role.LEADER:
        return main_loop_silence(own, now) if own and own.evidence.main_loop_at > NEVER else None
    # The node can have had contacts with its leader that no source has reported. had_leader_at is the latest
    # time at which that is possible. If it is much later than the last reported contact, the real time
    # without contact is unknown, and the result is None.
    if status is None:
        had_leader_at = own.heard_at if own and not own.hangs else NEVER
    elif status.last_contact is not None and node.has_leader:
        had_leader_at = NEVER
    else:
        had_leader_at = now if node.has_leader or status.leader_id is None else node.leader_since
    contact_at = max(node.leader_contact_at, node.led_at)
    return age(contact_at, now) if had_leader_at - contact_at < _election_time(state) else None


def server_version(state: ClusterState, peer: str, now: float) -> str:
    """Return the version that a member reports to its sidecar, or an empty text."""
    if peer == state.node.id:
        return state.recent_opinion(now).version
    received = state.reports.own_report(peer, state.thresholds, now)
    return received.report.server_version if received else ""


def _election_time(state: ClusterState) -> float:
    """Return the seconds within which a node without heartbeats reports that it has no leader."""
    return 3 * state.thresholds.heartbeat_timeout + TELEMETRY_GAP
