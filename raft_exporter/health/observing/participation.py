"""Evidence that a member takes part in the cluster, although it seems to have failed.

Refused probes, silence or a full disk only suggest a failure. For example, a firewall can reject the
sidecar's probes while the member keeps storing entries. ``member_views.py`` uses these functions so that such
a voter does not count as lost.
"""

from typing import Final

from raft_exporter.cluster.evidence import Suffrage
from raft_exporter.cluster.member import Member
from raft_exporter.cluster.quorum import majority
from raft_exporter.cluster.reports import ReportedContact
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import Reason, State
from raft_exporter.health.history.log_lag import CAUGHT_UP, LogHistory
from raft_exporter.health.observing.voter_input import VoterInput

_RECENT: Final = 5.0
"""Seconds for which a newly stored log entry proves that a member works."""


def stores_entries(member: Member, log: LogHistory, now: float) -> bool:
    """Return whether a member keeps up with the leader, and has stored new entries in the last 5 s.

    Entries from before the member's last state change or its first refused probe do not count. While a leader
    commits, this is true for a majority of the voters.
    """
    since = max(member.detected.since, member.evidence.first_refusal_at, now - _RECENT)
    return member.log_grew_after > since and (log.behind.get(member.server.id) or 0.0) <= CAUGHT_UP


def sends_entries(voter_input: VoterInput, member: Member) -> bool:
    """Return whether ``member`` leads and answers no probe, but its new entries still reach this node."""
    own = voter_input.own
    is_silent_leader = (
        member.server.id == voter_input.leader.id and member.detected.reason is Reason.PROCESS_SILENT
    )
    since = max(member.answered_at + voter_input.thresholds.suspect_after, voter_input.now - _RECENT)
    return is_silent_leader and own is not None and own.log_grew_after > since


def is_still_followed(voter_input: VoterInput, member: Member) -> bool:
    """Return whether the leader ``member`` still sends entries, long after the probes stopped connecting.

    That shows that the leader runs, and that only the connections to it fail. The name of the leader alone
    proves nothing, because a server can name a dead leader until its successor is active. So the log must
    have grown after the time for an election (``no_leader_after``).
    """
    limits, own = voter_input.thresholds, voter_input.own
    unconnected = member.unconnected_for(limits, voter_input.now)
    if own is None or own is member or unconnected is None or voter_input.leader.id != member.server.id:
        return False
    return own.log_grew_after > voter_input.now - unconnected + limits.no_leader_after


def needed_for_commits(state: ClusterState, now: float) -> list[Member]:
    """Return the voters that seem to have failed, but without which the latest commits were impossible.

    Nothing shows which of them work, so these are the ones that have failed last. One commit can be from
    before the failure, so the proof needs two.
    """
    voters, node = state.members.voters, state.node
    offline = (voter for voter in voters if voter.detected.state is State.OFFLINE)
    needed = sorted(offline, key=lambda voter: voter.detected.since)[len(voters) - majority(len(voters)) :]
    committed_at = min(node.previous_commit_at, node.applied_at)
    return [voter for voter in needed if committed_at > max(voter.detected.since, now - _RECENT)]


def any_log_changed(voter_input: VoterInput, since: float) -> bool:
    """Return whether any member's log has changed after the time ``since``.

    That shows that there was a leader, even in an idle cluster, because each new leader adds an entry.
    """
    return any(member.log_changed_at > since for member in voter_input.members.values())


def leads_fewer_members(voter_input: VoterInput) -> bool:
    """Return whether the cluster seems to have fewer members than this sidecar lists, because a leader works.

    Without a Raft configuration, the sidecar takes the members from its settings or its database, and that
    list can be out of date. Suppose that it lists five voters, three of them are down, and the leader's main
    loop still works. A leader without a majority would step down, so some of the three may have left the
    cluster. The quorum then does not count as lost.
    """
    leader = (
        None if _are_members_confirmed(voter_input) else voter_input.members.get(voter_input.leader.id or "")
    )
    return (
        leader is not None
        and voter_input.now - leader.main_loop_heard_at < voter_input.thresholds.suspect_after
    )


def runs_but_refuses(voter_input: VoterInput, member: Member) -> bool:
    """Return whether a member refuses this sidecar's probes, although its own sidecar sees it running."""
    contact = _contact(voter_input, member.server.id, member.server.id)
    since = max(member.detected.since, voter_input.now - voter_input.thresholds.suspect_after)
    is_up = contact is not None and contact.contact_at > since and not contact.refused
    return is_up and member.detected.reason is Reason.REFUSED


def may_be_blocked_here(voter_input: VoterInput, member: Member) -> bool:
    """Return whether a firewall on this host may be the only reason why a follower seems to have failed.

    That is likely if this sidecar's probes to the follower and to the leader stopped connecting at the same
    moment, although the leader's heartbeats still arrive.

    If another sidecar has reported lately, the result is False, because its report is better evidence.
    """
    leader, limits = voter_input.members.get(voter_input.leader.id or ""), voter_input.thresholds
    if leader is None or voter_input.credible:
        return False
    # The comparison needs three different nodes: this one, the leader, and the follower.
    if member is leader or voter_input.own in (leader, member):
        return False
    to_leader, to_member = (each.unconnected_for(limits, voter_input.now) for each in (leader, member))
    if to_leader is None or to_member is None:
        return False
    failed_together = abs(to_leader - to_member) < limits.suspect_after
    return failed_together and leader.detected.state in {State.ONLINE, State.RECOVERING}


def is_behind_own_firewall(voter_input: VoterInput, member: Member) -> bool:
    """Return whether this node answers its API, and a new rule drops even its own sidecar's Raft probes.

    A probe that does not connect says nothing about the main loop. A closed port would refuse it.
    """
    evidence = member.evidence
    if member is not voter_input.own or not voter_input.node_up or not evidence.asks_main_loop:
        return False
    is_unconnected = member.unconnected_for(voter_input.thresholds, voter_input.now) is not None
    return is_unconnected and not evidence.refusals and not member.never_connected


def _are_members_confirmed(voter_input: VoterInput) -> bool:
    """Return whether a Raft configuration confirms this sidecar's list of voters.

    That is so if this node has reported its configuration, or if another sidecar reports a configuration with
    the same voters.
    """
    voters = {member.server.id for member in voter_input.members.voters}
    reported = (received.report.configuration for received in voter_input.credible.values())
    return voter_input.has_configuration or any(
        voters == {server.id for server in configuration.servers if server.suffrage is Suffrage.VOTER}
        for configuration in reported
        if configuration
    )


def _contact(voter_input: VoterInput, reporter: str | None, peer: str) -> ReportedContact | None:
    received = voter_input.credible.get(reporter or "")
    return None if received is None else received.members.get(peer)
