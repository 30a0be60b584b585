"""The proof that the other voters keep the quorum while one voter restarts.

A voter is part of that proof if it counts now, has kept up for a while, has no problem, accepts new
connections from the others, and has the proofs of ``voter_proofs.py``. ``restart_proofs.py`` has the rest.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Final, NamedTuple

from raft_exporter.cluster.observation import Sight, Symptom
from raft_exporter.health.advice.probation import AFTER_RESTART, gaps_of, probations
from raft_exporter.health.advice.restart_question import RestartQuestion
from raft_exporter.health.advice.voter_proofs import Lack, VoterProofs
from raft_exporter.health.alerts.gravity import Gravity
from raft_exporter.health.checks.causes import ACCEPT_SIZE
from raft_exporter.health.checks.check import Restart
from raft_exporter.health.checks.needs import LOGS
from raft_exporter.health.inputs.signs import Failure, signs_of
from raft_exporter.health.observing import participation
from raft_exporter.health.verdict.standing import UNKNOWN_LOG, Absence, Standing

REPAIR_FIRST: Final = "Repair that first: raft-exporter health shows how."
_CANT_CONNECT: Final = "can't connect to the Raft port of any other server"
_UNTRUSTED: Final = signs_of(Failure.UNTRUSTED_CERTIFICATE)
_RETURNING: Final = frozenset({Absence.RECOVERING, Absence.CATCHING_UP})


class _Doubt(NamedTuple):
    """Why the cluster can't rely on a voter during the restart."""

    sentence: str
    ends_by_itself: bool = False
    needs_write: bool = False
    has_step: bool = False
    """Whether the sentence also says what to do."""


def quorum_remains(asked: RestartQuestion) -> Iterator[str]:
    """Yield the reasons why too few other voters are known to work while the voter restarts.

    A repair needs only a quorum. Any other restart needs all other voters that the cluster should have, also
    one that the autopilot has removed. So a bad patch costs one server, whatever the size of the cluster.
    """
    state, quorum = asked.state, asked.verdict.quorum
    if quorum is None:
        yield "The sidecar does not know the members of the cluster. Run raft-exporter doctor to see why."
        return
    doubts = _doubts(asked)
    counting = [other for other in asked.others if other not in doubts]
    expected = max(quorum.voters, state.roster.size)
    needed = quorum.quorum if asked.is_any_repair else max(quorum.quorum, expected - 1)
    if len(counting) >= needed:
        yield from _missing_evidence(asked, counting, needed, quorum.quorum)
    elif state.node.id in asked.verdict.moment.links.outgoing:
        yield f"This node {_CANT_CONNECT}. Ask the sidecar of another node."
    else:
        yield from dict.fromkeys(doubt.sentence for doubt in doubts.values())
        if quorum.voters < expected:
            yield _too_small(asked, quorum.voters, expected)
        yield _consequence(asked, counting, quorum.quorum)
        yield from _way_forward(asked, doubts, lacking=needed - len(counting))


def counting_voters(asked: RestartQuestion) -> list[str]:
    """Return the other voters on which the cluster can rely during the restart."""
    doubts = _doubts(asked)
    return [other for other in asked.others if other not in doubts]


def needs_write(asked: RestartQuestion) -> bool:
    """Return whether a voter does not count only because the cluster is idle."""
    return any(doubt.needs_write for doubt in _doubts(asked).values())


def _non_voters(asked: RestartQuestion) -> list[str]:
    """Return the members without a vote. A server that has left for its restart returns as one."""
    return [peer for peer, member in asked.state.members.items() if not (member.is_voter or member.removed)]


def _too_small(asked: RestartQuestion, voters: int, expected: int) -> str:
    left = asked.state.names_of(asked.state.roster.vacancies)
    return f"The cluster has {voters} of {expected} voters{f', without {left}' if left else ''}."


def _way_forward(asked: RestartQuestion, doubts: Mapping[str, _Doubt], lacking: int) -> Iterator[str]:
    """Yield how the cluster gets the ``lacking`` voters that must count for this restart."""
    state = asked.state
    returning = [other for other, doubt in doubts.items() if doubt.ends_by_itself]
    faulty = [other for other, doubt in doubts.items() if not (doubt.ends_by_itself or doubt.has_step)]
    if len(returning) >= lacking:
        yield f"This ends by itself, if nothing else goes wrong with {state.names_of(returning)}."
    elif faulty:
        yield (
            f"Wait for {state.names_of(faulty)}. If this lasts, run raft-exporter doctor there, and repair "
            "or replace the server."
        )
    elif len(doubts) >= lacking:
        return
    elif joined := _non_voters(asked):
        yield f"If the cluster is about to promote {state.names_of(joined)}, this ends by itself."
    elif len(asked.others) + 1 < state.roster.size:
        yield f"Bring back or replace each missing voter first. {ACCEPT_SIZE}"
    else:
        yield "Add voters until there are three. Or plan an outage, and restart without a yes."


def _consequence(asked: RestartQuestion, counting: Sequence[str], quorum: int) -> str:
    during = f"While {asked.name} restarts"
    if len(counting) > quorum:
        return f"{during}, a second voter is missing."
    if len(counting) == quorum:
        return f"{during}, one more failure stops writes."
    # A voter that is in doubt can still work, for example if one of its links fails in one direction.
    possible = sum(other in counting or asked.verdict.voters[other].takes_part for other in asked.others)
    return f"{during}, the cluster {'may lose its' if possible >= quorum else 'has no'} quorum."


def _doubts(asked: RestartQuestion) -> dict[str, _Doubt]:
    """Return the other voters on which the cluster can't rely during the restart.

    A repair must not wait, so only the voters' present state counts for it.
    """
    # A problem keeps firing for some seconds after a voter's return, so a probation is the better reason.
    of_history = (
        {} if asked.is_repair else {**_with_problem(asked), **_on_probation(asked), **_named_by_page(asked)}
    )
    doubts = {}
    for other in asked.others:
        if why := _present_doubt(asked, other):
            is_returning = asked.verdict.voters[other].absence in _RETURNING
            doubts[other] = _Doubt(f"{asked.state.name_of(other)} {why}.", is_returning)
        elif other in of_history:
            doubts[other] = of_history[other]
    return doubts if asked.is_repair else doubts | _without_proof(asked, doubts.keys())


def _without_proof(asked: RestartQuestion, doubted: Collection[str]) -> dict[str, _Doubt]:
    """Return the voters that lack a proof, except those that are ``doubted`` anyway."""
    proofs = VoterProofs(asked)
    lacking = {peer: lack for peer, lack in proofs.lacking.items() if peer not in doubted}
    outage = next((each for each in asked.verdict.problems if each.blocks_writes), None)

    def doubt(lack: Lack) -> _Doubt:
        if lack is Lack.WRITE and outage is not None:  # the cluster is not idle: no client can write
            return _Doubt(f"{outage.title} {REPAIR_FIRST}", has_step=True)
        return _Doubt(proofs.sentence(lack, lacking), needs_write=lack is Lack.WRITE, has_step=True)

    return {peer: doubt(lack) for peer, lack in lacking.items()}


def _named_by_page(asked: RestartQuestion) -> dict[str, _Doubt]:
    """Return the voters that an open page names as faulty, so that the pager and this answer agree.

    A voter that was only down, and has returned, keeps its short wait.
    """
    alerts = (each for each in asked.verdict.writer.second.alerts if each.opened.gravity >= Gravity.AT_RISK)
    pages = (page for each in alerts for page in (each.opened, each.latest))
    named = {peer for page in pages for peer in (page.peer, *page.missing)}.intersection(asked.others)
    last_gaps = {peer: gaps_of(asked.verdict.past, peer, [asked.peer, *asked.others])[-1:] for peer in named}
    return {
        peer: _Doubt(
            f"{asked.state.name_of(peer)} has failed, and its page is still open.", ends_by_itself=True
        )
        for peer, gaps in last_gaps.items()
        if any(not gap.is_restart for gap in gaps)
    }


def _present_doubt(asked: RestartQuestion, other: str) -> str:
    """Return what is wrong with the voter ``other`` now, as the rest of a sentence. Empty if nothing is."""
    voters, member = asked.verdict.voters, asked.state.members[other]
    evidence, at_fault = member.evidence, asked.verdict.moment.links.outgoing
    if other in at_fault:
        return _CANT_CONNECT
    if voters[other].standing is not Standing.COUNTS and voters[other] != UNKNOWN_LOG:
        return voters[other].why
    unreported = (each for each in asked.disabled if each.check.meaning.lowers_tolerance)
    if any(each.peer == other and each.blames_member for each in unreported):
        return "has a problem whose check is turned off"
    if evidence.unanswered or evidence.refusals:
        return "has not answered the last probe"
    if asked.verdict.reports.is_down(other):
        return "is down, according to its sidecar"
    if _has_odd_certificate(asked, other):
        return "has a certificate on its Raft port that the probes do not trust"
    if evidence.portless and member.has_silent_sidecar:
        return "has no port to probe, and its sidecar does not answer"
    remaining = asked.verdict.reports.cannot_reach(other) - {asked.peer, *at_fault}
    cut_off = {voter for voter in remaining if voters[voter].takes_part}
    return f"is unreachable from {asked.state.names_of(cut_off)}" if cut_off else ""


def _has_odd_certificate(asked: RestartQuestion, other: str) -> bool:
    """Return whether the probes reject the certificate of a voter, which then works only on open connections.

    If they reject those of all voters, the fault is in ``probe.tls``, and says nothing about the servers.
    """
    rejected = {each.server.id: each.probe_sign in _UNTRUSTED for each in asked.state.members.voters}
    return rejected[other] and not all(rejected.values())


def _with_problem(asked: RestartQuestion) -> dict[str, _Doubt]:
    """Return the members with a problem whose check says that they do not count."""
    return {
        problem.peer: _Doubt(problem.summary)
        for problem in reversed(asked.verdict.problems)
        if problem.check.restart is Restart.NOT_COUNTED and problem.blames_member
    }


def _on_probation(asked: RestartQuestion) -> dict[str, _Doubt]:
    """Return the voters that have not kept up for long enough since a restart or a dropout."""
    state, voters = asked.state, [asked.peer, *asked.others]
    doubts = {}
    for peer, probation in probations(asked.verdict.past, voters).items():
        what = "has just restarted" if probation.seconds == AFTER_RESTART else "has dropped out recently"
        sentence = f"{state.name_of(peer)} {what}, and must first keep up for {probation.seconds:g} s."
        doubts[peer] = _Doubt(sentence, ends_by_itself=True)
    return doubts


def _missing_evidence(
    asked: RestartQuestion, counting: Sequence[str], needed: int, quorum: int
) -> Iterator[str]:
    """Yield a reason if the sidecar lacks evidence about the ``counting`` voters, which seem to work.

    It must see how far the log is behind for at least ``needed`` of them. And if the sidecars exchange
    reports, these must show that ``quorum`` of the voters can reach each other.
    """
    state, health = asked.state, asked.health
    # A voter whose lag is unknown may be behind, and so does not count. That rule applies only while writes
    # may work: while they are blocked, there are no new entries that the voter could miss.
    may_write = asked.raft_works is not False
    without_log = [voter for voter in counting if health.trends.log.behind.get(voter) is None and may_write]
    if len(counting) - len(without_log) < needed:
        lacks_source = LOGS in health.missing_sources(asked.verdict)
        how = " Run raft-exporter doctor to see why." if lacks_source else " Ask again in a few seconds."
        yield f"The sidecar can't see the log of {state.names_of(without_log)}, so it may be behind.{how}"
    elif health.sidecar.uses_reports and not _are_connected(asked, counting, quorum):
        yield (
            f"The sidecar can't tell whether {state.names_of(counting)} reach each other: it has no "
            "report from them that shows it. Ask the sidecar of one of them."
        )


def _are_connected(asked: RestartQuestion, voters: Sequence[str], quorum: int) -> bool:
    """Return whether the reports show that a quorum of these voters can reach each other.

    The proof is the report of one voter's sidecar. It must state for ``quorum`` of the ``voters``, its own
    node included, whether they work. For example, with a quorum of 2, it is enough that n1's sidecar knows
    the state of n2. A sidecar that has just come out of a pause may still show the time before it.
    """
    witnesses = asked.verdict.moment.witnesses
    seen, awake = witnesses.seen, set(voters).difference(witnesses.showing(Symptom.JUST_WOKEN))
    for voter in asked.verdict.reports.credible.keys() & seen.keys() & awake:
        known = {peer for peer, view in seen[voter].members.items() if view.sight is not Sight.UNKNOWN}
        if len({voter, *known}.intersection(voters)) >= quorum:
            return True
    return False


def unchecked_links(asked: RestartQuestion) -> str:
    """Return a caveat if a yes only assumes that the other voters can reach each other.

    If reports are turned off, the sidecar sees only the connections of its own node. So when that node
    restarts, the connections between the other voters are untested, and the answer gets the caveat.

    No caveat is needed if one of the other voters leads, and they all store the new entries. That proves
    their connections to the leader. If the Raft addresses have no port to probe, only the leader's heartbeats
    show that a link works, so the restart of the leader relies on links that nothing has tested.
    """
    state, others, leader = asked.state, asked.others, asked.verdict.leader
    assumption = f"so this assumes that {state.names_of(others)} can reach each other."
    if any(state.members[other].evidence.portless for other in others):
        return f"The Raft addresses have no port, {assumption}" if asked.peer == leader else ""
    if asked.health.sidecar.uses_reports or not state.members[asked.peer].is_voter:
        return ""
    if state.node.id in others:
        return ""  # this sidecar probes the links from its own node, which stays
    keep_up = all(
        participation.stores_entries(state.members[other], asked.health.trends.log, asked.now)
        for other in others
    )
    return "" if keep_up and leader in others else f"Reports are turned off, {assumption}"
