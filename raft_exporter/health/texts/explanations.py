"""Names the members and links behind a problem, and chooses the first step."""

from collections.abc import Collection, Mapping
from typing import Final

from raft_exporter.cluster.evidence import Sign
from raft_exporter.cluster.observation import Crashes, Sight, Symptom
from raft_exporter.cluster.observation_log import WINDOW
from raft_exporter.cluster.quorum import majority
from raft_exporter.health.alerts.gravity import Gravity
from raft_exporter.health.checks import causes, connections, large_packets, leader, quorum, slow_writes
from raft_exporter.health.checks.check import Cause, CheckInput, Finding
from raft_exporter.health.checks.members import PEER_FLAPPING, PEER_OFFLINE, PEER_STALLED
from raft_exporter.health.checks.node import NODE_ISOLATED
from raft_exporter.health.checks.writes_unknown import LEADER_UNWATCHED, why_blind
from raft_exporter.health.history.slow_writes import present_latency
from raft_exporter.health.moment.faults import Kind, crashes_of
from raft_exporter.health.moment.moment import ClusterMoment
from raft_exporter.health.past import Topic
from raft_exporter.health.playback import Second
from raft_exporter.health.problems.present import LINKS, RISK, WRITES, PresentProblem
from raft_exporter.health.texts.isolation import NETWORK_OR_POWER, who_is_lost
from raft_exporter.health.texts.link_texts import what_fails, where_to_look
from raft_exporter.health.write_sentences import joined

_BY_NAME: Final = {cause.name: cause for cause in causes.LOST}
_USUAL: Final = {
    Kind.DOWN: Cause("offline", PEER_OFFLINE.step, "{member} {is} offline."),
    Kind.GONE: causes.HOST_SILENT,
    Kind.FROZEN: causes.FROZEN,
    Kind.STALLED: Cause("stalled", PEER_STALLED.step, "{member} {is} stalled."),
    Kind.RECOVERING: causes.RETURNING,
    Kind.LEFT: Cause(quorum.DEPARTED.name, quorum.DEPARTED.step, "{member} left the cluster."),
    Kind.FULL_DISK: causes.FULL_DISK,
    Kind.CUT_OFF: causes.NOT_FOLLOWING,
    Kind.CATCHING_UP: causes.BEHIND,
    Kind.NO_ENTRIES: causes.NO_ENTRIES,
    Kind.CANNOT_CONNECT: connections.CANT_CONNECT,
    Kind.CRASHES: causes.CRASHES,
}
"""The cause of each fault, unless a sidecar sees a more precise one."""
_UNREACHABLE: Final = Cause(NETWORK_OR_POWER.name, NETWORK_OR_POWER.step, causes.HOST_SILENT.summary)
_NO_RESTART_UNTIL_FIXED: Final = "Do not restart any voter until that is fixed."
_SEND_DIRECTLY: Final = "Until then, send clients directly to the leader."
_RESENT_WITHIN: Final = 60
"""Seconds that TCP can take to resend the packets of a handshake."""

type ByCause = Mapping[Cause, list[str]]


def cause_of(peer: str, moment: ClusterMoment) -> Cause:
    """Return why a member has its fault. No other advice helps while its disk is full."""
    fault, witnesses = moment.faults[peer], moment.witnesses
    if witnesses.last_showed(peer, Symptom.FULL_DISK):
        return causes.FULL_DISK
    if fault.kind is Kind.NO_ENTRIES and witnesses.last_showed(peer, Sign.DISK_WAS_FULL):
        return causes.DISK_WAS_FULL
    if moment.sights[peer] is Sight.UNREACHABLE:
        return _UNREACHABLE
    if fault.kind is Kind.LEFT and moment.sights[peer] is Sight.WELL:
        return quorum.RETURNED
    return _BY_NAME.get(fault.cause) or _USUAL[fault.kind]


def explanation_of(problem: PresentProblem, second: Second, inputs: CheckInput) -> Finding:
    """Return the members of a problem, with the sentences and the step that explain it."""
    moment = second.moment
    check, faults = problem.check, moment.faults
    if check is quorum.QUORUM_LOST:
        return _lost_quorum(moment, inputs)
    if problem.subject == RISK:
        return _risk(problem, moment, inputs)
    if check is leader.NO_LEADER and problem.cause is None:
        return _no_leader(moment, inputs)
    if problem.cause is connections.PORT_OF_LEADER:
        return _with_links(Finding(members=(problem.peer,)), moment, inputs, _SEND_DIRECTLY)
    if problem.subject == LINKS and problem.cause is None:
        return _with_links(Finding(members=(problem.peer,)), moment, inputs)
    if problem.subject in faults and problem.cause is None:
        abandoned = moment.witnesses.members[problem.peer].abandoned
        cause, detail = cause_of(problem.peer, moment), _about_member(problem.peer, inputs)
        return Finding(cause=cause, members=(problem.peer,), abandoned=abandoned, detail=detail)
    if problem.gravity is Gravity.UNKNOWN:
        is_of_leader = problem.cause is LEADER_UNWATCHED
        blind = moment.leader if is_of_leader else inputs.state.node.id
        own = why_blind(inputs)
        return Finding(
            cause=problem.cause,
            members=(blind or "",),
            detail=own.detail if own.cause is problem.cause else "",
        )
    members = (problem.peer,) if problem.peer else problem.members
    return Finding(cause=problem.cause, members=members, detail=_detail(problem, second, inputs))


def _about_member(peer: str, inputs: CheckInput) -> str:
    """Return what this sidecar knows about a faulty member, such as its new address."""
    state = inputs.state
    if peer not in state.members:
        return ""
    if other := state.identities.other_id(peer):
        return f"That node has the id {other}."
    return causes.details(inputs, [peer]) or (
        "The cluster has removed it." if state.members[peer].removed else ""
    )


def _detail(problem: PresentProblem, second: Second, inputs: CheckInput) -> str:
    """Return the figures and names for the text of a problem whose cause is known."""
    witnesses, names_of = second.moment.witnesses, inputs.state.names_of
    if problem.cause is leader.MOST_EXPIRED:
        return f"New clients can't connect to {names_of(witnesses.showing(Sign.EXPIRED))}."
    if problem.cause in {connections.NOT_FORWARDED, connections.NO_FORWARDING, connections.NOT_IN_GOSSIP}:
        failing = witnesses.showing(Sign.REQUESTS_FAIL)
        return (
            f"Requests to {names_of(failing or problem.members)} {'fail' if failing else 'get a redirect'}."
        )
    if problem.cause is leader.TOO_SLOW and (
        latency := present_latency(inputs.state, inputs.sidecar, inputs.now)
    ):
        return slow_writes.too_slow(inputs, latency)
    if problem.cause is slow_writes.UNSTEADY:
        minutes = max(round(second.past.of(Topic.BAD).last(WINDOW).total / 60), 1)
        return f"They were slow or blocked for {minutes} of the last 15 minutes."
    if problem.check is PEER_FLAPPING and problem.peer in inputs.state.members:
        is_often = crashes_of(witnesses.views_of(problem.peer).values()) is Crashes.OFTEN
        when = "in 15 minutes, or five times in 45" if is_often else "within a day"
        return joined(f"That happened four times {when}.", *causes.crash_sentences(inputs, [problem.peer]))
    if problem.check is NODE_ISOLATED and inputs.state.isolated:
        return who_is_lost(inputs.state, inputs.sidecar)
    return ""


def with_lost_packets(
    finding: Finding, problem: PresentProblem, second: Second, inputs: CheckInput
) -> Finding:
    """Return a finding that names the host that may be losing large packets, if that explains the problem."""
    moment, past = second.moment, second.past
    suspects = (each for each in moment.sights if past.of(Symptom.LOSES_PACKETS, each).calm < _RESENT_WITHIN)
    host = next(suspects, None)
    is_symptom = all(
        cause_of(peer, moment) in large_packets.SYMPTOMS or peer == host for peer in moment.faults
    )
    if host is None or not is_symptom or problem.subject not in {WRITES, RISK, *moment.faults}:
        return finding
    silent = [peer for peer in moment.sights if past.of(Topic.OUT, peer).calm < _RESENT_WITHIN]
    return large_packets.described(inputs, host, silent)._replace(members=finding.members)


def _by_cause(peers: Collection[str], moment: ClusterMoment, inputs: CheckInput) -> ByCause:
    """Return the faulty members by their cause, without those that only a failed link affects."""
    found: dict[Cause, list[str]] = {}
    for peer in sorted(peers, key=inputs.name):
        if not moment.faults[peer].is_behind_link:
            found.setdefault(cause_of(peer, moment), []).append(peer)
    return found


def _of_members(
    found: ByCause, inputs: CheckInput, variants: Mapping[Cause | None, Cause], last: str
) -> Finding:
    """Return a sentence for each cause, and the steps. A single cause has its own variant for the check."""
    members = tuple(peer for peers in found.values() for peer in peers)
    summary = joined(*(inputs.about(*peers).text(cause.summary) for cause, peers in found.items()))
    detail = causes.details(inputs, [peer for peer in members if peer in inputs.state.members])
    if len(found) == 1:
        (cause,) = found
        is_complete = cause in {_UNREACHABLE, _USUAL[Kind.LEFT], quorum.RETURNED}
        step = (
            variants[cause].step if cause in variants else joined(cause.step, None if is_complete else last)
        )
        step = inputs.about(*members).step(step)
        return Finding(
            cause=cause, members=members, specific_summary=summary, specific_step=step, detail=detail
        )
    steps = (
        inputs.about(*peers).step(quorum.SHORT_STEPS.get(cause, causes.SEE_LOG))
        for cause, peers in found.items()
    )
    step = joined(*steps, (members and inputs.about(*members).text(last)) or None)
    return Finding(members=members, specific_summary=summary, specific_step=step, detail=detail)


def _with_links(finding: Finding, moment: ClusterMoment, inputs: CheckInput, last: str = "") -> Finding:
    """Return a finding that also names the failed links, and where to look for their cause."""
    links = moment.links
    if not links.failed or not links.running <= inputs.state.members.keys():
        return finding
    return finding._replace(
        specific_summary=joined(finding.specific_summary, what_fails(inputs, links)),
        specific_step=joined(where_to_look(inputs, links), finding.specific_step or last),
    )


def _lost_quorum(moment: ClusterMoment, inputs: CheckInput) -> Finding:
    voters = moment.witnesses.voters
    lost = [peer for peer in voters if peer in moment.faults and moment.faults[peer].is_lost]
    finding = _of_members(_by_cause(lost, moment, inputs), inputs, quorum.WITHOUT_QUORUM, quorum.LAST_RESORT)
    needed, left = majority(len(voters)), len(voters) - len(lost)
    count = quorum.count_of(needed, len(voters), left)
    detail = joined(count, quorum.enough_of(len(lost), needed - left), finding.detail)
    return _with_links(finding._replace(detail=detail), moment, inputs, causes.KEEP_DATA)


def _risk(problem: PresentProblem, moment: ClusterMoment, inputs: CheckInput) -> Finding:
    found = _by_cause(problem.missing, moment, inputs)
    finding = _of_members(found, inputs, quorum.WHILE_AT_RISK, quorum.NO_RESTART)
    if any(moment.witnesses.members[peer].abandoned for peer in problem.missing):
        return finding._replace(abandoned=True, specific_step="")
    return _with_links(finding, moment, inputs, _NO_RESTART_UNTIL_FIXED)


def _no_leader(moment: ClusterMoment, inputs: CheckInput) -> Finding:
    """Return the first cause that can prevent an election."""
    voters, signs = moment.witnesses.voters, moment.witnesses.signs
    observed = (
        *leader.OF_STORAGE.items(),
        (Symptom.AT_LOOPBACK, leader.AT_LOOPBACK),
        *((sign, cause) for sign, cause in causes.BY_SIGN.items() if cause in leader.PREVENT_ELECTIONS),
        (Sign.NAME_SERVER_FAILS, leader.NAME_SERVER),
    )
    for sign, cause in observed:
        if members := tuple(peer for peer in voters if (peer, sign) in signs):
            return Finding(cause=cause, members=members)
    found = _by_cause([peer for peer in voters if peer in moment.faults], moment, inputs)
    if moment.links.failed or causes.FULL_DISK in found or causes.CRASHES in found:
        finding = _of_members(found, inputs, quorum.WITHOUT_QUORUM, causes.KEEP_DATA)
        return _with_links(finding, moment, inputs, causes.KEEP_DATA)
    if not moment.witnesses.settings.has_seal:
        return Finding()
    # Entries are committed only under a Raft leader, so that one does not become active.
    return Finding(
        cause=leader.NOT_ACTIVE if moment.witnesses.showing(Symptom.COMMITS) else leader.NO_ELECTION_OR_AUDIT
    )
