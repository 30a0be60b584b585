"""Names the members and links behind a problem, and chooses the first step."""

from typing import Final

from raft_exporter.cluster.evidence import Sign
from raft_exporter.cluster.observation import Crashes, Symptom
from raft_exporter.cluster.observation_log import WINDOW
from raft_exporter.cluster.states import REASONS, State
from raft_exporter.health.alerts.gravity import Gravity
from raft_exporter.health.checks import causes, connections, large_packets, leader, quorum, slow_writes
from raft_exporter.health.checks.check import Cause, CheckInput, Finding, HealthCheck
from raft_exporter.health.checks.members import PEER_FLAPPING
from raft_exporter.health.checks.node import DISK_FULL, NODE_ISOLATED
from raft_exporter.health.checks.writes_unknown import LEADER_UNWATCHED, why_blind
from raft_exporter.health.history.slow_writes import present_latency
from raft_exporter.health.inputs.templates import IF_SAFE, TemplateContext
from raft_exporter.health.moment.faults import crashes_of
from raft_exporter.health.moment.moment import ClusterMoment
from raft_exporter.health.moment.writes import Work
from raft_exporter.health.past import Topic, Trace
from raft_exporter.health.playback import Second
from raft_exporter.health.problems.present import LINKS, RISK, WRITES, PresentProblem
from raft_exporter.health.texts import link_texts, voter_texts
from raft_exporter.health.texts.isolation import unreachable_voters, who_is_lost
from raft_exporter.health.texts.member_causes import OFFLINE, STALLED, by_cause, cause_of
from raft_exporter.health.texts.names import about_known, names_of
from raft_exporter.health.texts.voter_texts import Advice, of_members_and_links
from raft_exporter.health.write_sentences import joined

FREE_LEADERS_DISK: Final = (
    f"{causes.FULL_DISK.step} As a last resort, stop the server with kill -9 {IF_SAFE}."
)
_OF_LEADER: Final = leader.LEADER_UNRESPONSIVE, leader.LEADER_STALLED, leader.APPLY_STALLED
_OF_FORWARDING: Final = {connections.PORT_OF_LEADER, connections.NOT_FORWARDED, leader.PROBES_FAIL}
"""The causes that failed links to the leader can explain."""
_WITHOUT_NAME: Final[dict[Cause | None, str]] = {
    leader.PROBES_FAIL: "The write probes fail, and no server names the leader.",
    leader.TOO_SLOW: "No server names the leader.",
}
"""The summaries that would make no sense without the leader's name."""
_SEND_DIRECTLY: Final = "Until then, send clients directly to the leader."
_SEND_ELSEWHERE: Final = "Until then, send clients to the other servers."
_RESENT_WITHIN: Final = 60
"""Seconds that TCP can take to resend the packets of a handshake."""


def explanation_of(problem: PresentProblem, second: Second, inputs: CheckInput) -> Finding:
    """Return the members of a problem, with the sentences and the step that explain it."""
    moment, check, cause = second.moment, problem.check, problem.cause
    if check is quorum.QUORUM_LOST:
        return voter_texts.of_lost_quorum(moment, inputs)
    if problem.subject == RISK:
        return voter_texts.of_risk(problem.missing, moment, inputs)
    if check is leader.NO_LEADER and cause is None:
        return voter_texts.of_missing_leader(moment, inputs)
    if problem.subject == LINKS and cause is None:
        return _of_links(problem.peer, moment, inputs)
    if problem.subject in moment.faults and cause is None:
        return _of_member(problem, moment, inputs)
    if problem.gravity is Gravity.UNKNOWN:
        return _of_doubt(cause, moment, inputs)
    if cause is connections.GOSSIP and problem.peer in moment.witnesses.showing(Sign.REQUESTS_FAIL):
        cause = connections.CANT_FORWARD
    members = (problem.peer,) if problem.peer else problem.members
    finding = Finding(cause=cause, members=members, detail=_detail(problem, second, inputs))
    if check in _OF_LEADER and not problem.peer:
        return _of_unnamed_leader(check, finding, inputs)
    return _of_leader(problem, finding, moment, inputs) if check in _OF_LEADER else finding


def _of_unnamed_leader(check: HealthCheck, finding: Finding, inputs: CheckInput) -> Finding:
    cause = finding.cause
    about = TemplateContext(["the leader"], profile=inputs.sidecar.profile, is_name=False)
    summary = _WITHOUT_NAME.get(cause, cause.summary if cause else "") or check.summary
    return finding._replace(
        specific_summary=about.text(summary.replace("leader {member}", "leader")),
        specific_step=check.step_for(cause, about),
    )


def _of_doubt(cause: Cause | None, moment: ClusterMoment, inputs: CheckInput) -> Finding:
    """Return why the sidecars can't check writes. A server that is down may be the reason."""
    blind, own = moment.leader if cause is LEADER_UNWATCHED else inputs.state.node.id, why_blind(inputs)
    faults = () if cause else by_cause(moment.faults, moment).items()
    sentences = (about_known(inputs, peers).text(each.summary) for each, peers in faults)
    detail = joined(*sentences, own.detail if own.cause is cause else "")
    return Finding(cause=cause, members=(blind or "",), detail=detail)


def _of_links(peer: str, moment: ClusterMoment, inputs: CheckInput) -> Finding:
    requests = link_texts.failing_requests(inputs, moment)
    finding = of_members_and_links({}, moment, inputs, Advice(after_links=requests and _SEND_ELSEWHERE))
    summary = joined(finding.specific_summary, requests)
    return finding._replace(members=finding.members or (peer,), specific_summary=summary)


def _of_member(problem: PresentProblem, moment: ClusterMoment, inputs: CheckInput) -> Finding:
    """Return the cause of a ticket, with what this sidecar knows about the member."""
    peer, state, cause = problem.peer, inputs.state, cause_of(problem.peer, moment)
    member = state.members.get(peer)
    other_id = state.identities.other_id(peer) if member else ""
    is_offline = cause is OFFLINE and member is not None and member.detected.state is State.OFFLINE
    return Finding(
        cause=None if cause in {OFFLINE, STALLED} else cause,
        members=(peer,),
        abandoned=moment.witnesses.members[peer].abandoned and bool(problem.check.abandoned_step),
        detail=joined(
            f"That node has the id {other_id}." if other_id and cause is causes.STRANGER else "",
            causes.details(inputs, [peer]),
            f"Reason: {REASONS[member.detected.reason]}." if member and is_offline else "",
            "The cluster has removed it." if member and member.removed else "",
        ),
    )


def _of_leader(
    problem: PresentProblem, finding: Finding, moment: ClusterMoment, inputs: CheckInput
) -> Finding:
    """Return the finding about a leader, with an observed cause in place of a guess."""
    peer, check, cause, links = problem.peer, problem.check, problem.cause, moment.links
    about = about_known(inputs, finding.members)
    is_only_its_port = cause is connections.PORT_OF_LEADER and links.suspects == {peer}
    if cause in _OF_FORWARDING and any(link.target == peer for link in links.failed):
        of_links = of_members_and_links({}, moment, inputs, Advice(after_links=_SEND_DIRECTLY))
        keeps_texts = is_only_its_port and not of_links.members
        return finding if keeps_texts else of_links._replace(cause=cause, members=finding.members)
    if cause in {None, *leader.SYMPTOMS} and moment.witnesses.last_showed(peer, Symptom.FULL_DISK):
        what = about.text(cause.summary if cause and cause.summary else check.summary)
        # The first step for a stalled leader is still to end it.
        return finding._replace(
            specific_summary=joined(what, about.text(DISK_FULL.summary)),
            specific_step=about.step(FREE_LEADERS_DISK) if check is leader.LEADER_UNRESPONSIVE else "",
        )
    return finding


def _detail(problem: PresentProblem, second: Second, inputs: CheckInput) -> str:
    """Return the figures and names for the text of a problem whose cause is known."""
    moment, cause = second.moment, problem.cause
    if cause is leader.MOST_EXPIRED and (expired := moment.witnesses.showing(Sign.EXPIRED)):
        return f"New clients can't connect to {names_of(inputs, expired)}."
    if cause in {connections.NOT_FORWARDED, connections.NO_FORWARDING, connections.NOT_IN_GOSSIP}:
        failing = moment.witnesses.showing(Sign.REQUESTS_FAIL)
        effect = "fail" if failing else "get a redirect"
        return f"Requests to {names_of(inputs, failing or problem.members)} {effect}."
    if cause is leader.TOO_SLOW and (latency := present_latency(inputs.state, inputs.sidecar, inputs.now)):
        return slow_writes.too_slow(inputs, latency)
    if cause is slow_writes.UNSTEADY:
        return f"They were slow or blocked for {_minutes(second.past.of(Topic.BAD))}."
    if cause is leader.RECURRING and (blocked := second.past.of(Work.BLOCKED)).last(WINDOW).total >= 60:
        return f"Writes were blocked for {_minutes(blocked)}."
    if problem.check is PEER_FLAPPING:
        is_often = crashes_of(moment.witnesses.views_of(problem.peer).values()) is Crashes.OFTEN
        when = "in 15 minutes, or five times in 45" if is_often else "within a day"
        return joined(f"That happened four times {when}.", *causes.crash_sentences(inputs, [problem.peer]))
    if problem.check is NODE_ISOLATED and unreachable_voters(moment):
        return who_is_lost(moment, inputs)
    return causes.details(inputs, [problem.peer]) if cause is causes.UNRESOLVED else ""


def _minutes(trace: Trace) -> str:
    return f"{max(round(trace.last(WINDOW).total / 60), 1)} of the last 15 minutes"


def with_lost_packets(
    finding: Finding, problem: PresentProblem, second: Second, inputs: CheckInput
) -> Finding:
    """Return a finding that names the host that may be losing large packets, if that explains the problem.

    That host can also seem unreachable, because the waiting probes fill the queue of its Raft port.
    """
    moment, past = second.moment, second.past
    members = [peer for peer in moment.sights if peer in inputs.state.members]
    host = next((peer for peer in members if _may_lose_packets(peer, second, inputs)), None)
    if host is None or problem.subject not in {WRITES, RISK, *moment.faults}:
        return finding
    found = {(peer, cause_of(peer, moment)) for peer in moment.faults} - {(host, causes.HOST_SILENT)}
    if not {problem.cause, *(cause for _, cause in found)} <= large_packets.SYMPTOMS:
        return finding
    silent = [peer for peer in members if past.of(Topic.OUT, peer).calm < _RESENT_WITHIN]
    return large_packets.described(inputs, host, silent or [host])._replace(members=finding.members)


def _may_lose_packets(peer: str, second: Second, inputs: CheckInput) -> bool:
    """The sign comes and goes, as the API of a new leader can hang too. So it counts while the fault lasts.

    A short sign proves nothing: the API of a server that has really frozen seems to answer for some seconds.
    """
    sign, out = second.past.of(Symptom.LOSES_PACKETS, peer), second.past.of(Topic.OUT, peer).episode()
    lasting = sign.at_least(inputs.state.thresholds.gone_after + 1)
    return sign.is_true or lasting.calm < _RESENT_WITHIN or (out.is_true and lasting.end > out.start)
