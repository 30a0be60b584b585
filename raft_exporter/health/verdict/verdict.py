"""Concludes what the sidecars together know about their cluster.

The verdict has the leader, the quorum, the problems, and whether writes work. :func:`judge` makes it from the
vote and the ledger. The verdict has only facts: ``alerts/notifications.py`` adds mutes and texts later.
"""

from collections.abc import Iterable, Mapping
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from raft_exporter.cluster.leadership import leadership
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import State
from raft_exporter.health.checks import importance
from raft_exporter.health.checks.check import Restart
from raft_exporter.health.checks.leader import NO_LEADER, RECURRING, SHORT_LIVED
from raft_exporter.health.checks.quorum import QUORUM_LOST
from raft_exporter.health.checks.writes_unknown import WRITES_UNKNOWN
from raft_exporter.health.history.probed_writes import ProbedWrites
from raft_exporter.health.history.trends import Trends
from raft_exporter.health.history.write_record import WriteRecord
from raft_exporter.health.history.writes import Writes
from raft_exporter.health.problems.findings import Findings
from raft_exporter.health.problems.problem import Phase, Problem
from raft_exporter.health.verdict.inference import infer, leader_commits, without_lost_quorum
from raft_exporter.health.verdict.ledger import Ledger
from raft_exporter.health.verdict.quorum_proof import refutes_lost_quorum
from raft_exporter.health.verdict.vote import Vote
from raft_exporter.health.voters.failure_tolerance import Quorum, quorum_of
from raft_exporter.health.voters.standing import UNPROVEN, Standing, Voter
from raft_exporter.health.voters.voter_input import VoterInput

QUORUM_IS_LOST: Final = "The quorum is lost."

_NO_LEADER: Final = NO_LEADER.name, ""


class Verdict(Struct, frozen=True, kw_only=True):
    """What the sidecars agree on at one moment: the leader, the quorum, the problems, and the writes."""

    leader: str | None
    has_leader: bool | None
    writes: Writes
    """Whether clients can write through most servers, as an entry for the record of writes."""
    quorum: Quorum | None
    """The numbers of voters, and the failure tolerance. None if the members are unknown."""
    voters: Mapping[str, Voter]
    """Whether the cluster can rely on each voter, as the sidecars agree.

    Removed members that are not replaced yet are included.
    """
    problems: tuple[Problem, ...]
    """The agreed problems that are firing or not proven to have ended, the most important first."""
    pending: tuple[Problem, ...]
    alone: bool
    """Whether this sidecar finds no working majority, but too few other sidecars report to confirm that.

    It can't tell whether the others are dead, or whether it is cut off from them.
    """
    suspected: tuple[Problem, ...]
    """The problems of this sidecar that only Prometheus can confirm, because it scrapes all sidecars."""
    suspected_quorum: Quorum | None
    """The quorum that the metrics export.

    Normally, it equals ``quorum``. If this sidecar finds no majority, and too few other sidecars report to
    confirm that (``alone``), it is the quorum as this sidecar sees it by itself.
    """
    vote: Vote

    @property
    def missing(self) -> set[str]:
        """The voters that do not count for the failure tolerance."""
        return {peer for peer, voter in self.voters.items() if voter.standing is not Standing.COUNTS}

    @property
    def shown_leader(self) -> str | None:
        """The leader for the views: the agreed one, or else the member that a problem calls the leader.

        For example, the active server fails each request, so no server can tell its sidecar who leads. The
        problem still says "The leader n2 is not serving requests", and the views must not contradict it.
        """
        if self.has_leader is False or self.alone:
            return self.leader
        problems = (*self.problems, *self.pending)
        named = (each.peer for each in problems if each.check.restart is Restart.FIRST)
        return self.leader or next(named, None)

    def if_it_fails(self, state: ClusterState, peer: str) -> str:
        """Return a sentence that says what happens to writes if the member ``peer`` fails next.

        The text is empty if the member is not online, if writes already fail, or if the effect is unknown.
        """
        member, quorum = state.members[peer], self.quorum
        if quorum is None or quorum.lost or self.writes.work is False or self.alone:
            return ""
        if self.writes.refutes_lost_quorum:
            return ""  # it is unknown which voters form the majority
        if member.removed or {member.detected.state, state.shown_state(peer)} != {State.ONLINE}:
            return ""
        return self._without_voter(state, peer, quorum.quorum) if member.is_voter else "Writes continue."

    def _without_voter(self, state: ClusterState, peer: str, needed: int) -> str:
        others = {other: voter for other, voter in self.voters.items() if other != peer}
        if sum(voter.standing is not Standing.LOST for voter in others.values()) < needed:
            return QUORUM_IS_LOST
        counting = (other for other, voter in others.items() if voter.standing is Standing.COUNTS)
        if (
            sum(
                other not in state.overrides or state.shown_state(other) is State.ONLINE for other in counting
            )
            < needed
        ):
            return ""
        return "Writes stop until a new leader is elected." if peer == self.leader else "Writes continue."


def judge(
    state: ClusterState,
    vote: Vote,
    own_voters: Mapping[str, Voter],
    findings: Findings,
    ledger: Ledger,
    *,
    probes: ProbedWrites,
    record: WriteRecord,
    trends: Trends,
) -> Verdict:
    """Return what the sidecars agree on at the time of the vote.

    This changes no state, so any request can call it.

    ``own_voters``, ``findings`` and ``trends`` are what this sidecar sees by itself. ``probes`` is what the
    write probes show at the time of the vote. The steps are:

    1. Take the problems on which the sidecars agree, and their agreed rating of each voter.
    2. Drop each claim that lacks proof. Without proof of a lost quorum, the sidecar is ``alone``.
    3. Add the earlier problems that are not proven to have ended, unless the sidecar is alone.
    4. If entries are still committed, take back the claim that the quorum is lost. Its problem stays.
    5. Decide whether there is a leader, and whether writes work.
    """
    voters, now, voter_input = vote.voters(own_voters), vote.now, VoterInput.of(state, vote.now)
    counted = vote.problems(findings.pending | findings.firing, voters)
    agreed = [
        ledger.completed(findings.relayed.completed(problem, vote.leader, trends)) for problem in counted
    ]
    quorum, alone = quorum_of(voter_input, voters), _is_alone(vote, agreed)
    if quorum is not None and quorum.lost and not vote.proves_no_quorum():
        voters, alone = _without_unproven_losses(vote, voters), True
        quorum = quorum_of(voter_input, voters)
    proven = {problem.key: problem for problem in agreed if _is_proven(problem, vote, quorum, alone=alone)}
    if not alone:
        proven |= {
            key: _with_probes(replace(problem, cant_tell=findings.cant_tell.checks.get(key[0])), probes)
            for key, problem in ledger.unverified(state, vote, voters, proven.values()).items()
        }
    is_denied = False
    if no_leader := proven.get(_NO_LEADER):
        commits = bool(vote.leader and quorum and leader_commits(vote, voters, quorum.quorum))
        # The page about recurring interruptions keeps firing between two interruptions, but writes work in
        # that time.
        if no_leader.cause is RECURRING:
            proven[_NO_LEADER] = replace(no_leader, blocks_writes=not commits)
        elif commits and no_leader.cause is not SHORT_LIVED:
            # The leader commits, so ``no_leader`` is over. A check keeps firing for a moment after its
            # condition has ended.
            del proven[_NO_LEADER]
        else:
            # While ``no_leader`` fires, a leader that some sidecars still name does not count.
            is_denied = no_leader.phase is Phase.FIRING
    problems, pending = _by_phase(proven.values())
    leader = None if alone or is_denied else vote.leader
    suspected = _suspected(vote, findings, alone=alone)
    suspected_quorum = quorum_of(voter_input, own_voters) if alone else quorum
    claims = [*proven.values()]
    if is_refuted := refutes_lost_quorum(state, probes, now):
        quorum, suspected_quorum = _not_lost(quorum), _not_lost(suspected_quorum)
        claims = without_lost_quorum(claims)
    has_leader = None if alone else _has_leader(state, leader, claims, now)
    inference = infer(
        state,
        vote,
        findings,
        voters=voters,
        quorum=quorum,
        problems=(*problems, *pending),
        suspected=suspected,
        has_leader=has_leader,
        alone=alone,
        refutes_lost_quorum=is_refuted,
        expired_since=trends.expired.since,
    )
    return Verdict(
        leader=leader,
        has_leader=has_leader,
        writes=record.entry(probes, inference, now),
        quorum=quorum,
        voters=voters,
        problems=problems,
        pending=pending,
        alone=alone,
        suspected=suspected,
        suspected_quorum=suspected_quorum,
        vote=vote,
    )


def _not_lost(quorum: Quorum | None) -> Quorum | None:
    """Return the numbers of a cluster that commits. Instead of ``lost``, the tolerance is unknown."""
    return replace(quorum, lost=False, failure_tolerance=None) if quorum and quorum.lost else quorum


def _with_probes(unverified: Problem, probes: ProbedWrites) -> Problem:
    """Return the problem ``unverified``, marked as blocking writes if it is an outage and the probes fail.

    A problem is unverified if no sidecar sees its cause, and nothing proves that it has ended. For an outage,
    failing write probes prove that it goes on. Any other problem is returned unchanged.
    """
    goes_on = probes.fail and unverified.check.affects_writes
    return replace(unverified, blocks_writes=True) if goes_on else unverified


def _is_alone(vote: Vote, agreed: Iterable[Problem]) -> bool:
    """Return whether the sidecars in this vote may be a minority that is cut off."""
    claims = (problem for problem in agreed if problem.check.meaning.claims_no_majority)
    return not vote.credible or (
        vote.leader is None and not all(vote.proves(claim.sidecars) for claim in claims)
    )


def _without_unproven_losses(vote: Vote, voters: Mapping[str, Voter]) -> dict[str, Voter]:
    """Return a copy of ``voters`` in which the standing ``lost`` is changed to ``unknown``.

    A voter stays lost only if its own sidecar reports it as down.
    """
    return {
        peer: UNPROVEN if voter.standing is Standing.LOST and not vote.is_down(peer) else voter
        for peer, voter in voters.items()
    }


def _is_proven(problem: Problem, vote: Vote, quorum: Quorum | None, *, alone: bool) -> bool:
    """Return whether the sidecars that agree on a problem are enough to speak for the cluster."""
    check = problem.check
    if check.restart is Restart.FIRST and vote.follows_successor(problem.peer):
        # The problem is about a leader that has been replaced. The problem only keeps firing for a moment
        # after the failover.
        return False
    if check.needs_one_sidecar:
        return True
    if alone or check is WRITES_UNKNOWN:
        return False  # only Prometheus can confirm that no other sidecar knows better
    if check is QUORUM_LOST and not (quorum and quorum.lost):
        return False  # by the sidecars' agreed view of the voters, a majority remains
    if check.meaning.claims_no_majority:
        return vote.proves(problem.sidecars)
    return True


def _by_phase(problems: Iterable[Problem]) -> tuple[tuple[Problem, ...], tuple[Problem, ...]]:
    """Return the problems that have fired, and those that are pending."""
    ordered = sorted(problems, key=lambda problem: importance(problem.key))
    return (
        tuple(problem for problem in ordered if problem.phase is not Phase.PENDING),
        tuple(problem for problem in ordered if problem.phase is Phase.PENDING),
    )


def _suspected(vote: Vote, findings: Findings, *, alone: bool) -> tuple[Problem, ...]:
    return tuple(
        replace(
            problem,
            sidecars=frozenset(vote.failing.get(key, ())),
            blocks_writes=None,
        )
        for key, problem in findings.firing.items()
        if problem.check is WRITES_UNKNOWN or (alone and not problem.check.needs_one_sidecar)
    )


def _has_leader(
    state: ClusterState, leader: str | None, problems: Iterable[Problem], now: float
) -> bool | None:
    if leader is not None:
        return True
    if any(problem.check.meaning.claims_no_majority for problem in problems):
        return False
    # The vote has found no leader, so look at what this node knows. Its telemetry can show that a leader
    # exists without saying which member it is, and the result is then True. If this node names a member as
    # its leader, the vote has not accepted that member, so the result is unknown. A late status is no proof.
    own = leadership(state, now)
    return (own.exists and own.id not in state.members and not state.node.is_late) or None
