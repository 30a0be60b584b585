"""Infers whether writes work from the leader, the voters and the problems, without the write probes.

``verdict.py`` calls :func:`infer` with what the sidecars agree on. The result is one half of an entry in the
record of writes. If only a real write can show a fault, the remedy is the write probe, and no rule here.
"""

from collections.abc import Iterable, Mapping, Sequence
from math import inf
from typing import Final

from msgspec.structs import replace

from raft_exporter.cluster.evidence import Sign
from raft_exporter.cluster.leadership import may_have_restarted
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER
from raft_exporter.health.checks.connections import PORT_OF_LEADER
from raft_exporter.health.checks.leader import LEADER_UNRESPONSIVE, OF_PROBES, RECURRING, SHORT_LIVED
from raft_exporter.health.checks.needs import LEADERS_REPORT, unheard_main_loops
from raft_exporter.health.checks.node import NODE_ISOLATED
from raft_exporter.health.checks.quorum import QUORUM_LOST
from raft_exporter.health.checks.writes_unknown import ALL_SEALED, WRITES_UNKNOWN
from raft_exporter.health.history.write_periods import MAX_GAP
from raft_exporter.health.history.writes import Inference
from raft_exporter.health.problems.findings import Findings
from raft_exporter.health.problems.problem import Phase, Problem
from raft_exporter.health.verdict.vote import Vote
from raft_exporter.health.voters.failure_tolerance import Quorum
from raft_exporter.health.voters.standing import Voter

_UNNOTICED: Final = 8.0
"""The longest delay, in seconds, until all sidecars know that the leader has stopped serving clients.

A sidecar tests with a request every 5 s whether the leader serves clients.
"""
_FORWARDING_VALID: Final = 25.0
"""Seconds after which the next result of the forwarding test is overdue. The rarest test runs every 20 s."""
_DATED_BACK: Final = 5.0
"""Seconds by which the start of a problem about the leader's port can lie before the firewall's."""


def infer(
    state: ClusterState,
    vote: Vote,
    findings: Findings,
    *,
    voters: Mapping[str, Voter],
    quorum: Quorum | None,
    problems: Sequence[Problem],
    suspected: Sequence[Problem],
    has_leader: bool | None,
    alone: bool,
    refutes_lost_quorum: bool = False,
    expired_since: float | None = None,
) -> Inference:
    """Return what all evidence except the write probes says about writes.

    ``findings`` are what this sidecar sees by itself. The other arguments are the fields of the verdict with
    those names, except that ``problems`` includes the pending ones. ``refutes_lost_quorum`` is the answer of
    ``quorum_proof.py``, and ``expired_since`` that of ``history/expired_certificates.py``.
    """
    now, limits = vote.now, state.thresholds
    is_led = has_leader and not (_is_back_as_follower(state, vote) or _may_not_be_active(vote, voters))
    claimed_at = max((outage.since for outage in _outages(problems)), default=inf)
    if refutes_lost_quorum:
        problems, suspected = without_lost_quorum(problems), without_lost_quorum(suspected)
    problems, spared_since = _with_forwarding_test(vote, problems)
    work = _work(vote, voters, quorum, problems, has_leader=is_led, forwards=spared_since is not None)
    blocked_until = None
    # If new leaders have kept failing within seconds, that problem keeps firing until a leader has stayed for
    # a while. The present leader may already accept writes, so nothing is proven.
    if not (vote.leader and any(problem.cause is SHORT_LIVED for problem in problems)):
        if has_leader is False:
            blocked_until = now - limits.suspect_after
        elif work is False:
            blocked_until = now - limits.heartbeat_timeout - limits.gone_after
    return Inference(
        work=work,
        is_alone=alone,
        suspects_outage=alone and any(problem.check.affects_writes for problem in suspected),
        outage_since=min(_outage_starts(problems, suspected, now, alone=alone), default=None),
        doubted_since=min((_earliest_start(outage, problems) for outage in _outages(problems)), default=inf),
        blocked_until=blocked_until,
        has_proof_of_work=bool(work) and _would_notice_hang(state, vote, findings),
        claimed_at=claimed_at,
        spared_since=spared_since,
        refutes_lost_quorum=refutes_lost_quorum,
        is_blind=_is_blind(state, vote) or _is_leader_unwatched(vote),
        committed_at=_committed_at(state),
        expired_since=expired_since,
    )


def without_lost_quorum(problems: Iterable[Problem]) -> list[Problem]:
    """Return the problems, except for those that state or suggest a lost quorum."""
    return [problem for problem in problems if problem.check not in {QUORUM_LOST, NODE_ISOLATED}]


def _outages(problems: Iterable[Problem]) -> list[Problem]:
    """Return the problems, firing or pending, that say that writes fail or may fail at present."""
    return [each for each in problems if each.check.affects_writes and each.cause is not RECURRING]


def _with_forwarding_test(vote: Vote, problems: Sequence[Problem]) -> tuple[list[Problem], float | None]:
    """Weigh a closed port of the leader against the test of the forwarding, which uses the open connections.

    Return the problems that say something about writes, and the value of ``Inference.spared_since``. For
    example, new connections fail from 0 s:

    - The test last worked at -3 s. Writes are unknown until its next result is overdue, at 22 s.
    - It works again at 12 s. The firewall spares the open connections, and the problem shows no outage.
    - It works for the last time at 100 s. From 125 s, the problem shows an outage that began at 100 s.
    """
    weighed, spared_since = [], None
    for problem in problems:
        forwarded_at = vote.forwarded_at(problem.peer) if problem.cause is PORT_OF_LEADER else NEVER
        if vote.now - forwarded_at >= _FORWARDING_VALID:
            weighed.append(replace(problem, since=max(problem.since, forwarded_at)))
        elif forwarded_at > problem.since + _DATED_BACK:
            spared_since = _earliest_start(problem, problems)
        else:
            weighed.append(replace(problem, phase=Phase.PENDING))
    return weighed, spared_since


def _committed_at(state: ClusterState) -> float:
    """Return when this sidecar's node last gave a sign of a commit."""
    node = state.node
    age = node.status.commit_age if node.status else None
    return max(node.committed_at, NEVER if age is None else node.status_at - age)


def _is_leader_unwatched(vote: Vote) -> bool:
    """Return whether the leader's sidecar does not report here, and some sidecar knows that it once did."""
    return vote.leader not in vote.fresh and any(
        each.assessment.misses_leader for each in vote.fresh.values()
    )


def _is_blind(state: ClusterState, vote: Vote) -> bool:
    """Return whether a rejected token keeps the sidecars from noticing a leader that hangs.

    Only the leader's sidecar notices that, so it speaks for the cluster if it reports. If only its token is
    rejected, the others follow when it finds no sign of a commit either, and so has ``writes_unknown``.
    """

    def is_refused(peer: str) -> bool:
        received = vote.recent.get(peer)
        return received is not None and any(
            sign == Sign.TOKEN_REFUSED for _, sign in received.assessment.signs
        )

    own, leader = state.node.id or "", vote.leader
    if leader is None or leader not in vote.recent:
        return is_refused(own)
    has_no_sign = leader in vote.failing.get((WRITES_UNKNOWN.name, ""), ())
    return is_refused(leader) and (is_refused(own) or has_no_sign)


def _outage_starts(
    problems: Iterable[Problem], suspected: Iterable[Problem], now: float, *, alone: bool
) -> Iterable[float]:
    """Yield the start of each problem that shows an outage, and has fired.

    A sidecar that is alone also counts the isolation of its node, which can raise RaftQuorumLost. Of the
    reasons for ``writes_unknown``, only sealed servers are an outage.
    """
    for problem in (each for each in (*problems, *suspected) if each.phase is not Phase.PENDING):
        is_isolation = alone and problem.check is NODE_ISOLATED and problem.own
        if problem.cause is RECURRING:
            if problem.blocks_writes:
                yield now  # the problem began with an earlier interruption
        elif problem.check.affects_writes or problem.cause is ALL_SEALED or is_isolation:
            yield problem.since


def _would_notice_hang(state: ClusterState, vote: Vote, findings: Findings) -> bool:
    """Return whether this sidecar would notice if the leader hung.

    It must know what the leader's sidecar detects, or see new commits. If the leader is a Go service, some
    sidecar must also have seen its main loop work lately, because a Go service gets no request that tests it.
    """
    if state.has_just_woken(vote.now):
        return False
    if vote.now - state.node.committed_at < MAX_GAP:
        return True
    if LEADERS_REPORT in findings.cant_tell.missing_sources:
        return False
    return not (state.inputs.up.get("observer") and vote.leader in unheard_main_loops(state, vote.now))


def _earliest_start(outage: Problem, problems: Iterable[Problem]) -> float:
    """Return the earliest time at which writes may have stopped, for the problem ``outage``.

    Writes can stop before the sidecars detect the outage. So the start of a voter's fault counts as a
    possible start too, unless that fault was confirmed more than ``MAX_GAP`` before the outage. For example,
    n2 hangs at 0 s, that is confirmed at 10 s, and the outage is detected at 12 s. The result is then 0 s.
    """
    faults = (
        problem.since
        for problem in problems
        if problem.check.meaning.lowers_tolerance
        and problem.since + problem.raise_after >= outage.since - MAX_GAP
    )
    return min((outage.since - (_UNNOTICED if outage.check is LEADER_UNRESPONSIVE else 0.0), *faults))


def _is_back_as_follower(state: ClusterState, vote: Vote) -> bool:
    """Return whether the member that the sidecars name as the leader may have restarted, and answers again.

    A restarted server is only a follower, but the others name it as their leader until the next election.

    The result is False while this sidecar can't connect to that member. The reason can then be a firewall
    that affects only this host, and the member may still lead.
    """
    is_back = state.node.id not in vote.cannot_connect(vote.leader or "")
    return is_back and may_have_restarted(state, vote.leader, vote.now)


def _may_not_be_active(vote: Vote, voters: Mapping[str, Voter]) -> bool:
    """Return whether a new leader may not serve writes yet.

    That is so if a voter is missing, the leader's API does not answer, and no check has explained that yet.
    If the previous leader is frozen, the new one can need 15 s from its election to the first write.
    """
    received = vote.credible.get(vote.leader or "")
    if received is None or not received.report.api_down:
        return False
    is_explained = any(peer == vote.leader for _, peer in received.report.checks)
    return not is_explained and any(voter.absence for voter in voters.values())


def _work(
    vote: Vote,
    voters: Mapping[str, Voter],
    quorum: Quorum | None,
    problems: Sequence[Problem],
    *,
    has_leader: bool | None,
    forwards: bool,
) -> bool | None:
    """Return whether writes work. Both True and False need proof. Without proof, the result is None."""
    firing = (problem for problem in problems if problem.phase is Phase.FIRING)
    if any(problem.blocks_writes and problem.cause not in OF_PROBES for problem in firing):
        return False
    if quorum is None or not has_leader or _outages(problems):
        return None
    return leader_commits(vote, voters, quorum.quorum, forwards=forwards) or None


def leader_commits(vote: Vote, voters: Mapping[str, Voter], needed: int, *, forwards: bool = False) -> bool:
    """Return whether the leader can commit, and most servers can probably forward writes to it.

    ``needed`` is the number of voters in a quorum. Forwarding is assumed to work unless a sidecar reports
    that it can't connect to the leader, or that requests do not reach the leader. ``forwards`` is whether a
    test has shown that it works through most servers anyway.
    """
    taking_part = {peer for peer, voter in voters.items() if voter.takes_part}
    if vote.leader is None or vote.leader not in voters:
        return len(taking_part) >= needed > len(vote.cannot_forward())
    cut_off = vote.cannot_connect(vote.leader) | vote.cannot_forward()
    unheard = taking_part - {vote.leader, *vote.credible}
    down = voters.keys() - taking_part if cut_off & taking_part else set()
    # Estimate the worst case for how many voters can't forward writes to the leader. ``cut_off`` are the
    # voters known to be unable to. If there is one, assume the same of the working voters without a report
    # (``unheard``). If a voter in ``cut_off`` is itself working, add the voters that are ``down``.
    may_not_forward = not forwards and bool(cut_off) and len(cut_off | unheard | down) >= needed
    return vote.leader in taking_part and len(taking_part) >= needed and not may_not_forward
