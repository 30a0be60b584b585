"""Takes the reports of the other sidecars, and finds the removals of members that they show."""

from raft_exporter.cluster.departures import OwnKnowledge, departed_voters
from raft_exporter.cluster.evidence import (
    OtherReport,
    Report,
    Sign,
)
from raft_exporter.cluster.knowledge import Knowledge
from raft_exporter.cluster.member import age
from raft_exporter.cluster.member_list import drop_departed
from raft_exporter.cluster.node_evidence import take_log
from raft_exporter.cluster.observation_log import only_of
from raft_exporter.cluster.states import NEVER


def take_report(state: Knowledge, report: Report, now: float) -> None:
    """Use the report of another member's sidecar."""
    reporter = state.members.get(report.reporter)
    if reporter is None or report.reporter == state.node.id:
        state.inputs.rejected["report", "not_a_member"] += 1
        return
    take_other_report(state, OtherReport(report.reporter, report), now)
    state.history.hear(report, now)
    reporter.starting_at = now if report.starting else NEVER
    if reporter.removed:
        # The reporter was removed from the cluster, so its report is based on an old Raft configuration.
        # Only three parts of the report are used: which members are muted there, whether the reporter's
        # server is starting, and whether it knows that it was removed.
        state.mutes.take(report, state.expected, now)
        if report.assessment and (report.reporter, Sign.REMOVED) in report.assessment.signs:
            reporter.knew_removal_at = now
    elif report.reporter in state.identities.strangers or state.is_foreign(report):
        state.inputs.rejected["report", "another_cluster"] += 1
    else:
        state.reports.take(report, state.thresholds, now)
        if report.observations:
            known = only_of(report.observations, {*state.members, *state.expected})
            state.observations.merge(report.reporter, known, now + state.paused_for - report.age)
        state.mutes.take(report, state.expected, now)
        if report.assessment and report.assessment.history:
            state.history.take_report(report.reporter, report.assessment.history, report.age, now)
        if row := next((entry for entry in report.members if entry.peer == report.reporter), None):
            reporter.add_own_report(row, now - report.age)
        _take_answered_ports(state, report)
        if log := report.log:
            reporter.add_own_log(log.index, log.term, now - report.age - log.age)
        for relayed in report.member_logs:
            take_log(state, relayed, now - report.age)
        if report.leader == state.node.id:
            # A follower keeps naming a dead leader for up to three times the HeartbeatTimeout.
            state.closed_api.add_part(now - report.age - 3 * state.thresholds.heartbeat_timeout)
        _take_names(state, report)
        state.members.add_replacements(report.assessment.signs if report.assessment else ())
        _find_removals(state, now)


def _take_answered_ports(state: Knowledge, report: Report) -> None:
    """Record which members' Raft ports have answered the reporter."""
    for row in report.members:
        if row.port_answered and (member := state.members.get(row.peer)):
            member.note_port_answered()


def take_other_report(state: Knowledge, other: OtherReport, now: float) -> None:
    """Use a report to find out which node runs at a member's address."""
    member, report = state.members.get(other.peer), other.report
    if member is None:
        return
    state.identities.add_report(other.peer, report, now, node_up=state.node_up(now))
    # A server that stores its id with its data has a new id after it has lost that data.
    is_new_there = report.reporter not in state.members and report.address in {"", member.server.address}
    if is_new_there and report.assessment and (report.reporter, Sign.NOT_JOINED) in report.assessment.signs:
        member.emptied_at = now


def _take_names(state: Knowledge, report: Report) -> None:
    """Add the host names and server names from a report. A Nomad server may know only its own name."""
    state.members.add_host_names(report.reporter, dict(report.host_names))
    state.members.add_server_names(report.configuration.servers if report.configuration else ())


def _find_removals(state: Knowledge, now: float) -> None:
    """Find out from the other sidecars' reports whether this node or other voters were removed.

    This is needed only while this node has no leader, because a node learns of removals from its leader.

    If another sidecar's node has a leader, that node's Raft configuration is up to date. This node was
    removed if it is missing there. If no reporting node has a leader, ``departures.py`` looks for the
    newest configuration in the reports.

    A removed node may have received its own removal as its last entry. Its list of members never changes
    again, so its sidecar must not judge the cluster by that list either.
    """
    own = state.node.id
    if (state.own is None and not _has_left(state)) or state.has_leader(now):
        return
    reports = (received.report for received in state.reports.credible(state.thresholds, now).values())
    led = [report for report in reports if report.has_leader]
    current = (report.configuration for report in led if report.configuration)
    if members := frozenset(server.id for configuration in current for server in configuration.servers):
        state.remaining_members = None if own in members else members
    elif not led and (departed := _departed_by_reports(state, now)):
        if own in departed:
            state.remaining_members = frozenset(state.members.keys() - departed)
        drop_departed(state, departed & state.other_voters, now)


def _has_left(state: Knowledge) -> bool:
    """Whether no member has this node's id or its address. A member at that address is an earlier id."""
    return state.is_member is False and all(
        member.server.address != state.node.address for member in state.members.values()
    )


def _departed_by_reports(state: Knowledge, now: float) -> set[str]:
    """Return the voters that are missing from a newer configuration in any recent report.

    Reports of isolated nodes count too, because such a node can have the newest configuration.
    """
    log = state.own_log(now)
    is_from_log = state.configuration is not None and not state.configuration.needs_leader
    own = OwnKnowledge(
        voters={member.server.id for member in state.members.voters} | state.departed,
        departed=state.departed,
        log_index=log.index if log and is_from_log else None,
        leaderless_for=age(state.node.had_leader_at, now),
    )
    recent = (state.reports.own_report(peer, state.thresholds, now) for peer in state.members)
    return departed_voters(own, (received.report for received in recent if received))
