"""The proofs that a restart needs. The lists at the end of this module are the rules of ``safe-to-restart``.

Each proof is a function that yields nothing if the proof holds, and otherwise the reasons for the refusal.
docs/operations.md has the same list for users, under "What a yes proves".
"""

from collections.abc import Callable, Iterator
from typing import Final, TypeAlias

from raft_exporter.cluster.evidence import Sign
from raft_exporter.cluster.states import State
from raft_exporter.health.advice.restart_question import RestartQuestion
from raft_exporter.health.advice.restart_quorum import REPAIR_FIRST, quorum_remains
from raft_exporter.health.checks.causes import of_failure
from raft_exporter.health.checks.check import Restart
from raft_exporter.health.checks.connections import LOOPBACK
from raft_exporter.health.checks.needs import LEADERS_REPORT
from raft_exporter.health.checks.node import DISK_FULL_SOON, LOG_GROWING, NEW_CREDENTIALS, SEAL_FAILING
from raft_exporter.health.checks.snapshots import NO_ROOM, SNAPSHOTS_DELETED
from raft_exporter.health.checks.volume import ACCEPT_VOLUME, VOLUME_MISSING
from raft_exporter.health.inputs.signs import Failure
from raft_exporter.health.inputs.templates import TemplateContext, for_system
from raft_exporter.health.moment.writes import OF_WRITE_PROBES, Obstacle, Work
from raft_exporter.health.observing.cause_signs import without_name_server
from raft_exporter.health.outages import last_outage
from raft_exporter.health.problems.problem import Phase, Problem
from raft_exporter.health.write_sentences import STILL_SLOW, WriteEffect

Proof: TypeAlias = Callable[[RestartQuestion], Iterator[str]]

_CANT_COME_BACK: Final = (
    (Sign.SNAPSHOTS_DELETED, LOG_GROWING, SNAPSHOTS_DELETED),
    (Sign.NO_ROOM_FOR_SNAPSHOT, DISK_FULL_SOON, NO_ROOM),
)
"""Each sign that a server could not come back, with the check and the cause of its ticket."""
_CALM: Final = 30
"""Seconds after an outage in which slow writes prove no repair."""
_SOURCES_OF_LEADER: Final = "node", "observer", "telemetry"
_OR_DOCTOR: Final = "After an election, this ends by itself. If it lasts, run raft-exporter doctor."
_FIND_CAUSE: Final = "Find the cause first: run raft-exporter doctor."


def _can_unseal(asked: RestartQuestion) -> Iterator[str]:
    """Prove that auto-unseal works, if the server has it. Otherwise, the server may stay sealed."""
    # The failure counts at once, and even if its check is turned off.
    writer = asked.verdict.writer
    seen = (each for each in writer.second.problems if each.check is SEAL_FAILING and writer.knows(each))
    problems = (*asked.verdict.problems, *map(writer.worded, seen))
    lacks_leaders_report = not LEADERS_REPORT.is_met(asked.verdict.inputs)
    if failing := next((problem for problem in problems if problem.check is SEAL_FAILING), None):
        yield (
            f"{failing.summary} A server that restarts can't unseal. Restore access to the "
            f"seal. {NEW_CREDENTIALS}"
        )
    elif asked.health.sidecar.auto_unseal and lacks_leaders_report:
        yield (
            "Only the leader's sidecar knows whether auto-unseal works, and it sends no report. Start that "
            "sidecar, or open its port."
        )


def _can_come_back(asked: RestartQuestion) -> Iterator[str]:
    """Prove that the server's own sidecar sees nothing that would keep it from returning."""
    for sign, check, cause in _CANT_COME_BACK:
        if asked.shows(asked.peer, sign, check) and not asked.is_any_repair:
            yield _about_peer(asked).text(f"{cause.summary} {cause.step}")


def _all_use_their_volumes(asked: RestartQuestion) -> Iterator[str]:
    """Prove that no member has returned without its data volume. The same could happen to this server."""
    member = asked.state.members[asked.peer]
    is_failed_non_voter = not member.is_voter and member.detected.state is not State.ONLINE
    if asked.without_volume and not (asked.is_any_repair or is_failed_non_voter):
        about = TemplateContext.of(
            asked.state.members, asked.state.name_of, asked.health.sidecar, asked.without_volume
        )
        reason = about.text(f"{VOLUME_MISSING.summary} {REPAIR_FIRST} {ACCEPT_VOLUME}")
        yield for_system(reason, asked.health.sidecar.instance)


def _is_not_removed(asked: RestartQuestion) -> Iterator[str]:
    """Prove that a voter does not regard itself as removed. It works until it stops, and never returns."""
    is_marked = (
        asked.shows(asked.peer, Sign.REMOVED) or (asked.peer, Sign.REMOVED) in asked.verdict.inputs.signs
    )
    if is_marked and asked.state.members[asked.peer].is_voter and not asked.is_repair:
        yield _about_peer(asked).text(
            "{member} is marked as removed, and can't return from a restart. Add a new voter first, and then "
            "{remove_peer}."
        )


def _can_find_members(asked: RestartQuestion) -> Iterator[str]:
    """Prove that the name server works on all hosts. After a restart, each connection needs a lookup.

    The probes prove nothing here, because they use the last addresses. The sign counts at once, before its
    ticket is due.
    """
    if hosts := without_name_server(asked.verdict.inputs.signs):
        where = asked.state.names_of(hosts)
        yield f"The name server is failing on {where}. Repair it, or a restarted server can't reconnect."


def _can_open_raft_links(asked: RestartQuestion) -> Iterator[str]:
    """Prove that new connections reach the Raft ports, to and from the server.

    Behind a firewall that spares the open connections, a voter works until its restart closes them. A voter
    that is already cut off has nothing to lose.
    """
    found, voter = asked.verdict.moment.links, asked.verdict.voters.get(asked.peer)
    own = asked.verdict.reports.credible.get(asked.peer)
    follows = asked.verdict.leader is not None and own is not None and own.report.follows
    works = voter is not None and (voter.takes_part or follows)
    links = _links(asked, lambda source, target: (source, target) in found.failed)
    if links and works and asked.peer in found.suspects and not asked.is_repair:
        yield f"New connections to the Raft port fail {links}. Open it, or a restarted server may not rejoin."


def _can_join_gossip(asked: RestartQuestion) -> Iterator[str]:
    """Prove that new TCP connections reach the gossip ports, to and from the server. It needs them to join.

    A running server gossips over UDP, so nothing else shows a blocked port.
    """
    if not asked.is_repair and (links := _gossip_links(asked, Sign.GOSSIP_PORT_BLOCKED)):
        port = asked.health.sidecar.profile.gossip_port
        yield f"New TCP connections to {port} fail {links}. Open it, or a restarted server may not rejoin."


def assumptions_about_server(asked: RestartQuestion) -> Iterator[str]:
    """Yield what a yes assumes about the return of a running server, because a proof is missing or old."""
    if asked.health.sidecar.auto_unseal:
        yield "The last test of auto-unseal can be ten minutes old, so this assumes that it still works."
    if links := _gossip_links(asked, Sign.GOSSIP_PORT_UNTESTED):
        port = asked.health.sidecar.profile.gossip_port
        yield f"No test has reached {port} {links}, so this assumes that it is open for TCP."


def _gossip_links(asked: RestartQuestion, sign: Sign) -> str:
    """Return the server's links that have this sign."""
    signs = asked.verdict.inputs.signs
    return _links(asked, lambda source, target: source in signs.get((target, sign), ()))


def _links(asked: RestartQuestion, selects: Callable[[str, str], bool]) -> str:
    """Return the selected links between the server and the voters that run, as in "from n1 to n2"."""
    state = asked.state
    running = [other for other in asked.others if not asked.verdict.reports.is_down(other)]
    targets = [other for other in running if selects(asked.peer, other)]
    sources = [other for other in running if selects(other, asked.peer)]
    outgoing = f"from {asked.name} to {state.names_of(targets)}" if targets else ""
    incoming = f"from {state.names_of(sources)} to {asked.name}" if sources else ""
    return ", and ".join(filter(None, (outgoing, incoming)))


def _may_stop_leading(asked: RestartQuestion) -> Iterator[str]:
    """Prove that the server is not a leader with a loopback address.

    Each successor would send the heartbeats for that address to itself, and so step down at once.
    """
    may_lead = asked.verdict.leader in {asked.peer, None} and asked.verdict.has_leader is not False
    if may_lead and asked.peer in asked.state.identities.at_loopback and not asked.is_first:
        yield _about_peer(asked).text(f"{LOOPBACK.summary} No other leader may last. {LOOPBACK.step}")


def _can_reconnect(asked: RestartQuestion) -> Iterator[str]:
    """Prove that no certificate is invalid. Only the connections that are already open work with one."""
    for problem in asked.all_problems:
        if problem.cause in of_failure(Failure.INVALID_CERTIFICATE):
            yield f"{problem.summary} A server that restarts can't reconnect. {problem.step}"
            return


def _is_not_leaderless(asked: RestartQuestion) -> Iterator[str]:
    """Prove that no election is going on, which the restart could prolong."""
    if asked.verdict.has_leader is False:
        yield f"The cluster has no leader. {_OR_DOCTOR}"


def _no_problem_forbids(asked: RestartQuestion) -> Iterator[str]:
    """Prove that no problem forbids the restart, and that the write probes do not fail.

    A voter that is missing is exempt, because its restart may end the problem. A failing seal has its own
    proof, which says how to get on.
    """
    if asked.verdict.voters[asked.peer].absence:
        return
    binding = (*asked.verdict.problems, *(each for each in asked.disabled if each.check.meaning.about_voters))
    problems = (each for each in binding if each.peer != asked.peer and each.check is not SEAL_FAILING)
    writes = asked.verdict.moment.writes
    has_just_failed = last_outage(asked.verdict.past).calm < _CALM
    if forbidding := next(filter(_forbids_other_restarts, problems), None):
        yield f"{forbidding.title} {REPAIR_FIRST}"
    elif writes.obstacle is Obstacle.ONE_PROBE_FAILS:
        yield f"No write probe works, so writes may be blocked. {_FIND_CAUSE}"
    elif writes.obstacle in OF_WRITE_PROBES:
        yield f"Writes fail through most servers. {_FIND_CAUSE}"
    elif has_just_failed and (writes.is_hesitating or writes.work is Work.SLOW):
        yield f"{STILL_SLOW} {_FIND_CAUSE}"


def _writes_work(asked: RestartQuestion) -> Iterator[str]:
    """Prove that there is a leader, and that writes work.

    The proof is not needed if no source could ever give it, if the voter confirms no writes anyway, or if it
    is the leader whose fault blocks them.
    """
    verdict, voter = asked.verdict, asked.verdict.voters[asked.peer]
    is_at_fault = any(each.peer == asked.peer and each.check.affects_writes for each in verdict.problems)
    if is_at_fault or (voter.absence and not voter.takes_part) or never_sees_leader(asked):
        return
    if not verdict.has_leader:
        yield f"The sidecar can't tell which server is the leader. {_OR_DOCTOR}"
    elif not verdict.writes or verdict.has_only_late_answers:
        yield f"The sidecar has no proof that writes work. {_OR_DOCTOR}"
    elif verdict.writes_may_stop:
        yield f"{WriteEffect.MAY_STOP} {REPAIR_FIRST}"


def never_sees_leader(asked: RestartQuestion) -> bool:
    """Return whether the leader is unknown because no sidecar has a source for it, as with probes alone.

    A source that has failed, such as an API that rejects the token, could have named the leader.
    """
    state, status = asked.state, asked.state.node.status
    if asked.verdict.has_leader is not None or (status is not None and status.leader_id is not None):
        return False
    if any(state.inputs.up.get(source) is False for source in _SOURCES_OF_LEADER):
        return False
    return not any(
        received.leader or received.report.api_down or (peer, Sign.TOKEN_REFUSED) in received.assessment.signs
        for peer, received in asked.verdict.reports.recent.items()
    )


def _forbids_other_restarts(problem: Problem) -> bool:
    """Return whether only the members that a problem is about may restart while it lasts."""
    check = problem.check
    if problem.restart is Restart.NO_OTHER:
        return True
    # No sidecar can tell whether an unverified problem has ended. Such a problem does not claim that writes
    # are blocked, but they still may be.
    if problem.phase is Phase.UNVERIFIED:
        return check.affects_writes
    return bool(problem.blocks_writes)


def _about_peer(asked: RestartQuestion) -> TemplateContext:
    return TemplateContext.of(asked.state.members, asked.state.name_of, asked.health.sidecar, [asked.peer])


OF_RUNNING_SERVER: Final[tuple[Proof, ...]] = (
    _can_unseal,
    _can_come_back,
    _all_use_their_volumes,
    _is_not_removed,
    _can_find_members,
    _can_open_raft_links,
    _can_join_gossip,
    _may_stop_leading,
)
"""The proofs about the server itself. A server that is down needs none of them."""
OF_REPAIR: Final[tuple[Proof, ...]] = (_can_reconnect, _is_not_leaderless, quorum_remains)
"""The proofs about the cluster, for a voter that seems lost, or for a leader that blocks writes."""
OF_WORKING_VOTER: Final[tuple[Proof, ...]] = (*OF_REPAIR, _no_problem_forbids, _writes_work)
"""The proofs about the cluster, for any other voter."""
