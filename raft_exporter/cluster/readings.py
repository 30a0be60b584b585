"""The numbers of a member that the views show. A number is None if it has outlived its source.

The failure detector keeps old evidence, and knows its age. A reader does not know it. So a number counts only
if it is about as new as the last contact: that of a dead member stays, that of a running one ends.
"""

from __future__ import annotations

from typing import Final

from raft_exporter.cluster.evidence import ProbeKind, Role
from raft_exporter.cluster.member import Member, age
from raft_exporter.cluster.state import TELEMETRY_GAP, ClusterState
from raft_exporter.cluster.states import NEVER

_LOG_GAP: Final = 15.0
_MAIN_LOOP_GAP: Final = 22.0
"""The longest gaps of a source that works, in seconds: the autopilot, and two intervals of the metrics."""


def term(state: ClusterState, member: Member, at: float) -> int | None:
    """Return the term that a member had at the time ``at``."""
    if member.term is None or at - member.term_at >= state.thresholds.gone_after:
        return None
    leader = state.members.get(state.node.leader_id)
    # A follower has the term of its leader. A gauge of its telemetry can be older.
    follows = member is state.own and state.node.role is Role.FOLLOWER
    return None if follows and leader and (leader.term or 0) > member.term else member.term


def last_log_index(member: Member, at: float) -> int | None:
    """Return the last index that a member had at the time ``at``. A leader reports 0 if it knows none."""
    return member.last_log_index or None if at - member.log_at < _LOG_GAP else None


def main_loop_silence(member: Member, now: float) -> float | None:
    """Return the seconds since the last sign of its main loop, or since the probes began to ask it."""
    known = member.evidence
    is_silent = member.hangs or known.unanswered > 0
    if known.main_loop_at > NEVER:
        is_current = is_silent or member.heard_at - known.main_loop_at < _MAIN_LOOP_GAP
        return age(known.main_loop_at, now) if is_current else None
    is_asked = member.probes[ProbeKind.RAFT].total > 0 and known.opaque_at == known.vouched_at == NEVER
    return now - known.armed_at if is_asked and (is_silent or member.heard_at == NEVER) else None


def heartbeat_silence(state: ClusterState, member: Member, now: float) -> float | None:
    """Return the seconds since the last heartbeat between this node and a member."""
    at = member.evidence.heartbeat_at
    is_current = state.heartbeat_source(now).up or member.heard_at - at < _election_time(state)
    return age(at, now) if is_current else None


def leader_silence(state: ClusterState, now: float) -> float | None:
    """Return the seconds since the last contact with the leader. If the node leads: with its main loop.

    A leader whose disk hangs still reports that it leads, so its own status proves nothing.
    """
    node, own, status = state.node, state.own, state.recent_status(now)
    if node.role is Role.LEADER:
        return main_loop_silence(own, now) if own and own.evidence.main_loop_at > NEVER else None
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
