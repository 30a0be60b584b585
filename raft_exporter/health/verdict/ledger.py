"""Remembers each problem of the verdict, from pending to resolved.

A problem that has fired stays open until there is evidence of its end. If it disappears from the reports
without such evidence, it becomes unverified, and its alert keeps firing. For example, n2's disk is full, and
then n2's sidecar stops: no report has the problem, but no report shows free space either.

``verdict.py`` asks the ledger for the unverified problems. The pipeline then enters the new verdict.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence, Set
from typing import Final

from msgspec.structs import replace

from raft_exporter.cluster.evidence import UnverifiedProblem
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER, State
from raft_exporter.health.checks import BY_NAME
from raft_exporter.health.checks.check import Key, Severity, Subject
from raft_exporter.health.checks.quorum import QUORUM_AT_RISK
from raft_exporter.health.problems.consequences import is_form
from raft_exporter.health.problems.problem import OVERRIDE, Phase, Problem
from raft_exporter.health.verdict.ballot import lacks_node_source
from raft_exporter.health.verdict.vote import Vote
from raft_exporter.health.voters.standing import Standing, Voter

_KEPT: Final = 120.0
"""Seconds for which a resolved problem is remembered.

An alert keeps firing for a while after its problem is resolved, and this time is long enough to cover that.
"""


class Ledger:
    """The record of the open, pending and recently resolved problems, as of the last :meth:`enter`."""

    def __init__(self) -> None:
        self.open: dict[Key, Problem] = {}
        """The problems that the sidecars have agreed on, and that are firing or not proven to have ended."""
        self.pending_or_suspected: dict[Key, Problem] = {}
        """The problems that are pending, and those that are suspected.

        A problem is suspected if this sidecar finds it, but only Prometheus can confirm it.
        """
        self.resolved: dict[Key, Problem] = {}
        """The problems that have ended within the last ``_KEPT`` seconds."""
        self._handed_over: set[Key] = set()
        """The resolved problems that ended here only because this sidecar could not judge the cluster.

        The sidecar has seen no repair, so it does not report them as resolved.
        """

    @property
    def is_empty(self) -> bool:
        """Whether no problem is open, pending, suspected or recently resolved."""
        return not (self.open or self.pending_or_suspected or self.resolved)

    @property
    def current(self) -> dict[Key, Problem]:
        """The problems that have not ended: the open, the pending and the suspected ones."""
        return self.pending_or_suspected | self.open

    @property
    def fired(self) -> dict[Key, Problem]:
        """The problems that have fired: the agreed ones, and those that this sidecar only suspects."""
        return {key: problem for key, problem in self.current.items() if problem.phase is not Phase.PENDING}

    def last_fired(self, matches: Callable[[Problem], bool], now: float) -> float:
        """Return when a problem that ``matches`` last fired. ``NEVER`` if no such problem is recorded."""
        if any(map(matches, self.fired.values())):
            return now
        return max(
            (problem.resolved_at for problem in self.resolved.values() if matches(problem)), default=NEVER
        )

    def completed(self, problem: Problem) -> Problem:
        """Return a problem from other sidecars' reports, with its start and its members filled in.

        A report carries neither of them, so they come from this sidecar's earlier record of the problem. A
        problem that this sidecar has found itself is returned unchanged.
        """
        recorded = self.open.get(problem.key) or self.pending_or_suspected.get(problem.key)
        if recorded is None or problem.own:
            return problem
        return replace(problem, since=recorded.since, members=problem.members or recorded.members)

    def unverified(
        self,
        state: ClusterState,
        vote: Vote,
        voters: Mapping[str, Voter],
        agreed: Iterable[Problem],
    ) -> dict[Key, Problem]:
        """Return the problems that no longer fire, although nothing shows that they have ended.

        ``agreed`` are the problems of the present vote. An open problem that does not fire in this vote ends
        in two cases: it no longer applies, as when its member was removed, or a sidecar that would detect it
        reports that it does not exist. All other open problems are returned.

        ``quorum_at_risk`` has one more rule. Suppose that it fires because n2's disk is full, and then n2's
        sidecar stops. The others may report that the quorum is not at risk, but none of them can see n2's
        disk. So ``quorum_at_risk`` stays open while each voter that it names has a fault whose end is
        unproven.
        """
        firing = {problem.key: problem for problem in agreed if problem.phase is Phase.FIRING}
        silent = [
            problem
            for key, problem in self._open_anywhere(state, vote).items()
            if key not in firing and not _is_obsolete(problem, state, vote, voters)
        ]
        kept = [problem for problem in silent if not _is_refuted(problem, vote)]
        doubted = _doubted(kept, firing.values(), vote)
        kept += [problem for problem in silent if _rests_on(problem, doubted)]
        return {problem.key: _as_unverified(problem) for problem in kept}

    def enter(
        self,
        agreed: Sequence[Problem],
        pending_or_suspected: Sequence[Problem],
        cut_off_by: str,
        now: float,
        *,
        excused: Set[str] = frozenset(),
    ) -> tuple[list[Problem], list[Problem]]:
        """Record the problems of the sidecars' verdict.

        Return those that began to fire, and those that ended.

        ``cut_off_by`` names the check that explains why this sidecar can't judge the cluster. The name is
        empty if the sidecar can judge. ``excused`` are the voters that are missing, but have an override.
        """
        before = self.fired
        earlier = {key: problem.alerts for key, problem in before.items()}

        def recorded(problems: Sequence[Problem]) -> dict[Key, Problem]:
            return {
                each.key: replace(each, alerts={**each.alerts, **earlier.get(each.key, {})})
                for each in problems
            }

        self.open, self.pending_or_suspected = recorded(agreed), recorded(pending_or_suspected)
        fired = self.fired
        ended = [key for key in before if key not in fired]
        self.resolved |= {key: replace(before[key], phase=Phase.RESOLVED, resolved_at=now) for key in ended}
        self.resolved = {
            key: replace(problem, replaced_by=self._replacement(problem, cut_off_by, excused))
            for key, problem in self.resolved.items()
            if key not in fired and now - problem.resolved_at < _KEPT
        }
        self._handed_over = self.resolved.keys() & {*self._handed_over, *(ended if cut_off_by else ())}
        return [problem for key, problem in fired.items() if key not in before], [
            self.resolved[key] for key in ended
        ]

    def reported_unverified(self, fresh: Set[str]) -> tuple[UnverifiedProblem, ...]:
        """Return the problems that are not proven to have ended, for the report to the other sidecars.

        A sidecar that has restarted learns of these problems from the reports.

        The result also has each firing problem that only one sidecar can detect, if the report of that
        sidecar is late. ``fresh`` are the members whose reports are not late.
        """
        late = {
            problem.key
            for problem in self.fired.values()
            if problem.check.needs_one_sidecar and problem.sidecars.isdisjoint(fresh)
        }
        return tuple(
            UnverifiedProblem(
                check=problem.check.name,
                peer=problem.peer,
                cause=problem.cause.name if problem.cause else "",
                members=tuple(problem.members),
                sidecars=tuple(sorted(problem.sidecars)),
                leader=problem.leader,
                missing=problem.missing_ids,
            )
            for problem in self.open.values()
            if (problem.phase is Phase.UNVERIFIED or problem.key in late) and not problem.disabled
        )

    def reported_resolved(self) -> tuple[Key, ...]:
        """Return the resolved problems for the report. Another sidecar may have missed the evidence."""
        return tuple(filter(self._is_solved, self.resolved))

    def _open_anywhere(self, state: ClusterState, vote: Vote) -> dict[Key, Problem]:
        """Return this sidecar's open problems, and those that others report as not proven to have ended.

        A report can thus reopen a problem that this sidecar has already resolved. The problem then stays open
        until a sidecar that would detect it votes that it has ended. This keeps all sidecars in agreement.

        A problem that only one sidecar can detect, such as a full disk, is not reopened once this sidecar has
        seen evidence of its end.
        """
        relayed = (
            problem
            for problem in _relayed(state, vote)
            if not (problem.check.needs_one_sidecar and self._is_solved(problem.key))
        )
        return {problem.key: problem for problem in relayed} | self.open

    def _is_solved(self, key: Key) -> bool:
        return key in self.resolved and key not in self._handed_over

    def _replacement(self, problem: Problem, cut_off_by: str, excused: Set[str]) -> str:
        """Return the check that has replaced a resolved problem, or ``OVERRIDE``. Empty after a repair."""
        if cut_off_by and problem.check.subject is not Subject.NODE:
            return cut_off_by
        wholes = (whole for whole in (*self.open, *self.pending_or_suspected) if is_form(problem.key, whole))
        # If one outage problem ends while another one fires, writes are still blocked, so that is no repair.
        # For example, the voters return but elect no leader: ``no_leader`` then replaces ``quorum_lost``.
        outages = (key for key, other in self.fired.items() if other.check.affects_writes)
        if other := next(iter((*wholes, *(outages if problem.check.affects_writes else ()))), None):
            return other[0]
        # A missing voter with an override raises no ``quorum_at_risk``, although the risk remains.
        missing = {*(problem.members or problem.missing_ids)} if problem.check is QUORUM_AT_RISK else set()
        return OVERRIDE if missing and missing <= excused else ""


def _relayed(state: ClusterState, vote: Vote) -> Iterator[Problem]:
    """Yield the problems that other sidecars keep open, because nothing proves that they have ended.

    Checks of later versions are ignored.
    """
    for received in vote.credible.values():
        for row in received.assessment.unverified:
            check = BY_NAME.get(row.check)
            if check and (
                row.peer in state.members if check.subject is not Subject.CLUSTER else not row.peer
            ):
                yield Problem(
                    check=check,
                    peer=row.peer,
                    since=vote.now,
                    cause=next((cause for cause in check.causes if cause.name == row.cause), None),
                    members=row.members,
                    sidecars=frozenset(row.sidecars),
                    leader=row.leader,
                    missing_ids=tuple(peer for peer in row.missing if peer in state.expected),
                )


def _is_refuted(problem: Problem, vote: Vote) -> bool:
    """Return whether there is evidence that a problem has ended.

    The evidence is the report of a sidecar that would detect the problem, and does not have it. If only one
    sidecar can detect the problem, it is also enough that another sidecar has seen such a report, and lists
    the problem as resolved.
    """
    if vote.has_passed(problem):
        return True
    reports = vote.credible.values() if problem.check.needs_one_sidecar else ()
    if any(lacks_node_source(received, problem) for received in reports):
        # The only sidecar that can detect the problem lacks its data source now. An end that another sidecar
        # has seen earlier does not show that the problem is still absent.
        return False
    return any(problem.key in received.assessment.resolved for received in reports)


def _is_obsolete(problem: Problem, state: ClusterState, vote: Vote, voters: Mapping[str, Voter]) -> bool:
    """Return whether an open problem can end without proof of a repair, because it no longer applies.

    That is so in these cases:

    - The problem describes a sidecar, such as a failed reload, and ends when that sidecar stops reporting it.
    - A member that the problem is about has been removed.
    - The problem says that no majority works, and there is a leader.
    - The problem depends on the leader, and that leader has failed or has been replaced.
    - Only one sidecar can detect the problem, and the server beside that sidecar is offline or removed. A
      ticket about a host still stays open while that host may only be rebooting.
    """
    check = problem.check
    if check.detection.ends_with_sidecar:
        return True
    if any(peer not in state.members for peer in problem.members):
        return True
    if check.meaning.claims_no_majority:
        return vote.leader is not None
    if check.detection.of_leader:
        has_successor = vote.leader not in {None, problem.leader}
        if has_successor or _has_failed(problem.leader, state, voters):
            return True
    is_gone = check.needs_one_sidecar and _are_gone(problem.sidecars, state, voters)
    return is_gone and not _may_outlast_reboot(problem, state, vote)


def _may_outlast_reboot(problem: Problem, state: ClusterState, vote: Vote) -> bool:
    """Return whether a ticket about a host stays open, because that host may only be rebooting.

    A fault such as a disk that fills up can outlast a reboot. So the ticket stays open during
    ``cluster.restart_time``, the grace period in which a stopped server may return.
    """
    check = problem.check
    if (
        check.subject is not Subject.NODE
        or check.severity is Severity.CRITICAL
        or check.meaning.caused_by_restart
    ):
        return False
    member = state.members.get(problem.peer)
    return member is not None and vote.now - member.detected.since < vote.restart_time


def _has_failed(peer: str, state: ClusterState, voters: Mapping[str, Voter]) -> bool:
    """Return whether most sidecars regard a voter as lost, and this sidecar has no contact with it either."""
    is_lost = peer in voters and voters[peer].standing is Standing.LOST
    return is_lost and state.members[peer].detected.state in {State.UNKNOWN, State.SUSPECT}


def _are_gone(peers: Iterable[str], state: ClusterState, voters: Mapping[str, Voter]) -> bool:
    """Return whether all these members are removed or offline. Each then has an alert about that instead.

    For a voter, the vote must agree that it is lost: to a sidecar behind a firewall, all others look offline.
    """
    return all(
        state.members[peer].detected.state is State.OFFLINE
        and (peer not in voters or voters[peer].standing is Standing.LOST)
        for peer in peers
        if peer in state.members
    )


def _as_unverified(problem: Problem) -> Problem:
    return replace(
        problem, phase=Phase.UNVERIFIED, blocks_writes=None if problem.check.affects_writes else False
    )


def _doubted(unverified: Iterable[Problem], firing: Iterable[Problem], vote: Vote) -> set[str]:
    """Return the voters that had a fault, such as a full disk, and of which it is unknown if they still do.

    Only faults that lower the failure tolerance count. The problem of such a fault is either ``unverified``,
    or it is ``firing`` only in reports that are late.
    """
    late = (problem for problem in firing if problem.sidecars.isdisjoint(vote.fresh))
    return {problem.peer for problem in (*unverified, *late) if problem.check.meaning.lowers_tolerance}


def _rests_on(problem: Problem, doubted: set[str]) -> bool:
    """Return whether a problem is ``quorum_at_risk``, and all voters that it names are ``doubted``.

    A voter is in ``doubted`` if it had a fault, and no sidecar can tell whether that fault has ended.
    """
    return problem.check is QUORUM_AT_RISK and bool(problem.members) and doubted.issuperset(problem.members)
