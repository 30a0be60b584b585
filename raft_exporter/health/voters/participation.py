"""Proof that a member takes part in the cluster. It beats what refusals, silence or free space suggest."""

from __future__ import annotations

from typing import Final

from raft_exporter.cluster.leadership import leadership
from raft_exporter.cluster.member import Member
from raft_exporter.cluster.reports import ReportedContact
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import Reason, State
from raft_exporter.health.history.log_lag import CAUGHT_UP, LogHistory

_RECENT: Final = 5.0
"""Seconds for which a new entry proves that a member works."""


def stores_entries(member: Member, log: LogHistory, now: float) -> bool:
    """Return whether a member has stored new entries lately, and since its state last changed for the worse.

    If a leader commits, this is true for a majority.
    """
    since = max(member.detected.since, member.evidence.first_refusal_at, now - _RECENT)
    return member.log_grew_after > since and (log.behind.get(member.server.id) or 0.0) <= CAUGHT_UP


def any_log_changed(state: ClusterState, since: float) -> bool:
    """Return whether any leader has written since a time. Each new leader adds an entry."""
    return any(member.log_changed_at > since for member in state.members.values())


def leads_fewer_members(state: ClusterState, now: float) -> bool:
    """Return whether static members may have left the cluster. A leader without a majority steps down."""
    leader = state.members.get(leadership(state, now).id or "") if state.configuration is None else None
    return leader is not None and now - leader.main_loop_heard_at < state.thresholds.suspect_after


def leader_of_any(state: ClusterState, now: float) -> str | None:
    """Return the leader of this node, or else the member whose sidecar reports that it leads."""
    return leadership(state, now).id or state.reports.leader(state.thresholds, now)


def leader_reaches(state: ClusterState, peer: str, now: float) -> bool:
    """Return whether a member is the leader, or the sidecar of the leader has contact with it."""
    leader = leader_of_any(state, now)
    return peer == leader or _connects(_contact(state, leader, peer, now), now - state.thresholds.gone_after)


def runs_but_refuses(state: ClusterState, member: Member, now: float) -> bool:
    """Return whether a member refuses this sidecar, although its own sidecar has had contact since then."""
    contact = _contact(state, member.server.id, member.server.id, now)
    since = max(member.detected.since, now - state.thresholds.suspect_after)
    is_up = contact is not None and contact.contact_at > since and not contact.refused
    return is_up and member.detected.reason is Reason.REFUSED


def may_take_part(state: ClusterState, member: Member, now: float) -> bool:
    """Return whether a member that is not online for this sidecar may still help to commit.

    That is a member that is just back while there is a leader, or a leader that refuses connections:
    it opens the connections itself, and would step down without a majority.
    """
    peer, detected, leader = member.server.id, member.detected, leadership(state, now).id
    if detected.state is State.RECOVERING:
        return leader is not None
    contact = _contact(state, peer, peer, now)
    is_down = member is state.own or (contact is not None and contact.refused)
    return detected.reason is Reason.REFUSED and leader == peer and not is_down


def is_behind_firewall(state: ClusterState, member: Member, now: float) -> bool:
    """Return whether this sidecar can't connect to a member that leads, or that the leader reaches."""
    peer, leader = member.server.id, leader_of_any(state, now)
    if member.unconnected_for(state.thresholds, now) is None:
        return False
    contact = _contact(state, leader, peer, now)
    if peer != leader:
        return member.detected.reason is Reason.REFUSED and _connects(contact, member.detected.since)
    if member.detected.reason is not Reason.MAIN_LOOP_SILENT:
        return runs_but_refuses(state, member, now)
    # If the firewall also stops its own sidecar, no probe has asked its main loop.
    if member is state.own:
        return not member.evidence.main_loop_stopped
    return contact is not None and contact.unconnected is not None and not contact.unanswered


def _contact(state: ClusterState, reporter: str | None, peer: str, now: float) -> ReportedContact | None:
    received = state.reports.credible(state.thresholds, now).get(reporter or "")
    return None if received is None else received.members.get(peer)


def _connects(contact: ReportedContact | None, since: float) -> bool:
    return contact is not None and contact.unconnected is None and contact.contact_at > since
