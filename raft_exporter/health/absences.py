"""How long each member that has stopped is away. For ``cluster.restart_time``, its problems do not notify.

Over the network, a stop looks like a crash. A server that is back in time needed no action either way.
The time restarts after an outage that has surely paged.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Final

from msgspec import Struct

from raft_exporter.cluster.evidence import ReportedAbsence
from raft_exporter.cluster.quorum import majority
from raft_exporter.cluster.states import NEVER, State
from raft_exporter.health.checks.check import CheckInput, Key
from raft_exporter.health.checks.quorum import QUORUM_AT_RISK, remaining_voters
from raft_exporter.health.maintenance import is_back
from raft_exporter.health.outage_watch import OutageWatch, is_server_down
from raft_exporter.health.problems.problem import Problem
from raft_exporter.health.voters.standing import Absence

_SETTLED: Final = 20.0
"""Seconds for which an absence outlasts the return of its member. Its problems end within this time."""
FIRST_REPORTS: Final = 10.0
"""Seconds in which a new sidecar learns from the others what it has missed."""
_STOPPING: Final = 10.0
"""Seconds for which a server that shuts down can look hung. A hang by itself pages later anyway."""
_IN_TRANSIT: Final = 2.0
"""Seconds by which a reported absence must be older to replace a known one. Each report adds its delay."""


class _Clock(Struct):
    began: float | None
    """None: the member was already away when this sidecar started."""
    away_at: float
    """The last time at which it was not back."""


class Absences:
    """The absences that this sidecar has seen, or has learned from the reports."""

    def __init__(self) -> None:
        self._clocks: dict[str, _Clock] = {}
        self._seen_back: set[str] = set()
        self._notify_at: dict[str, float] = {}
        """When the wait of each member ends, if a restart explains its state."""
        self._stopping_until: dict[str, float] = {}
        """Until when each missing voter may only be shutting down."""
        self._voters: set[str] = set()
        """The voters of the Raft configuration."""
        self._remaining: set[str] = set()
        """The voters that are not missing."""
        self._vacant: set[str] = set()
        """The voters that have left, and are not replaced."""
        self._unnamed_until = NEVER
        """When the wait of this node ends, if it is sealed or starting, and has not reported its id yet."""
        self._notifying: set[tuple[Key, frozenset[str]]] = set()
        """The problems that have fired without a wait. A restart of their member does not silence them."""
        self._overdue: set[str] = set()
        """The members that have notified, and are not back. An outage gives them no new time."""
        self.returned: set[str] = set()
        """The members that have just come back. Their sidecars may still be starting."""
        self._outage = OutageWatch()
        self._introduced_at: float | None = None
        """When another sidecar first told this one who its node is. In an outage, no sidecar may know."""

    def update(self, seen: CheckInput, firing: Mapping[Key, Problem], fired: Collection[Problem]) -> None:
        """Follow the members. ``firing`` are the problems of this sidecar, ``fired`` those of its ledger."""
        now, expected = seen.now, seen.state.expected
        self._seen_back &= expected
        self._overdue &= expected
        self._outage.update(seen, fired)
        for peer in expected:
            self._follow(seen, peer)
        for received in seen.known.reports_within(seen.state.thresholds.gone_after).values():
            for row in received.assessment.absences:
                if row.peer in expected or row.peer in self._clocks or row.peer == seen.state.node.id:
                    self._adopt(row, received.at)
        self._clocks = {peer: each for peer, each in self._clocks.items() if now - each.away_at < _SETTLED}
        self._update_waits(seen)
        back = (peer for peer, clock in self._clocks.items() if clock.away_at < now)
        self.returned = {peer for peer in back if _may_wait(seen, peer)}
        self._stopping_until = {
            peer: self._stopping_until.get(peer, now + _STOPPING)
            for peer in seen.absent
            if _may_wait(seen, peer)
        }
        self._voters = {member.server.id for member in seen.state.members.voters}
        self._remaining, self._vacant = remaining_voters(seen), set(seen.state.roster.vacancies)
        self._update_unnamed(seen)
        self._note_notifying([each for each in firing.values() if not self.wait_of(each, now)], now)

    def waiting(self, now: float) -> dict[str, float]:
        """Return the members that wait, each with the seconds that are left."""
        return {peer: at - now for peer, at in self._notify_at.items() if at > now}

    def wait_of(self, problem: Problem, now: float) -> float:
        """Return the seconds until a problem notifies.

        It waits while all its members wait. ``quorum_at_risk`` also waits while enough of them wait.
        """
        check = problem.check
        if not check.waits_for_restart or _identity(problem) in self._notifying:
            return 0.0
        # The failure of one voter can follow the absence of another, and then has had no time of its own.
        until = self._stopping_until | self._notify_at if check.about_voters else self._notify_at
        ends = {peer: until.get(peer, now) if peer else self._unnamed_until for peer in problem.members}
        enough_until = self._enough_until(ends) if check is QUORUM_AT_RISK else NEVER
        return max(min(ends.values(), default=now), enough_until, now) - now

    def report(self, now: float) -> tuple[ReportedAbsence, ...]:
        """Return the absences of known age, for the other sidecars."""
        return tuple(
            ReportedAbsence(peer, max(now - clock.began, 0.0), max(now - clock.away_at, 0.0))
            for peer, clock in self._clocks.items()
            if clock.began is not None
        )

    def _update_waits(self, seen: CheckInput) -> None:
        for peer, clock in self._clocks.items() if self._outage.paged_at == seen.now else ():
            if self._is_in_time(seen, peer, clock.began):
                clock.began = seen.now
        before, own = self._notify_at, seen.state.node.id or ""
        self._notify_at = {peer: _notify_at(seen, peer, clock) for peer, clock in self._clocks.items()}
        if self._outage.is_suspected and own in before.keys() & self._clocks.keys():
            self._notify_at[own] = before[own]  # no other sidecar ends the wait of this node's problems

    def _is_in_time(self, seen: CheckInput, peer: str, began: float | None) -> bool:
        """Return whether nothing shows that a member had used up its restart time before the outage."""
        if peer in self._overdue:
            return False
        if began is not None:
            return self._outage.began_at - began < seen.sidecar.restart_time
        member = seen.state.members.get(peer)  # the database can have its state from before the start
        long_ago = seen.state.started_at - seen.sidecar.restart_time
        return member is not None and member.detected.since > long_ago

    def _update_unnamed(self, seen: CheckInput) -> None:
        if self._introduced_at is None and seen.sidecar.introduction.id:
            self._introduced_at = seen.now
        began = seen.state.started_at if self._introduced_at is None else self._introduced_at
        self._unnamed_until = began + seen.sidecar.restart_time if _is_new(seen) else NEVER

    def _note_notifying(self, problems: Collection[Problem], now: float) -> None:
        """Take the problems without a wait. The page of an outage covers those that begin during it."""
        identities = set(map(_identity, problems))
        if self._outage.seen_at == now or self._outage.is_cold_start:
            self._notifying &= identities
        else:
            self._notifying = identities
            until = self._stopping_until | self._notify_at
            absences = (each for each in problems if each.check.member_is_out or each.check is QUORUM_AT_RISK)
            self._overdue |= {
                peer for each in absences for peer in each.members if until.get(peer, now) <= now
            }

    def _enough_until(self, missing: Mapping[str, float]) -> float:
        """Return the time until which enough missing voters wait to restore the failure tolerance."""
        ends = {**{peer: self._notify_at.get(peer, NEVER) for peer in self._vacant}, **missing}
        voters, working = set(self._voters), self._remaining - ends.keys()
        if len(working) > majority(len(voters)):  # the seat is filled, and the problem is about to end
            return max(self._notify_at.values(), default=NEVER)
        for peer in sorted(ends, key=ends.__getitem__, reverse=True):
            voters.add(peer)
            working.add(peer)
            if len(working) > majority(len(voters)):
                return ends[peer]
        return NEVER

    def _follow(self, seen: CheckInput, peer: str) -> None:
        if not _is_out(seen, peer) and is_back(seen, peer):
            self._seen_back.add(peer)
            self._overdue.discard(peer)
        elif peer in self._clocks:
            self._clocks[peer].away_at = seen.now
        elif _has_stopped(seen, peer):
            self._clocks[peer] = _Clock(self._beginning(seen, peer), seen.now)

    def _beginning(self, seen: CheckInput, peer: str) -> float | None:
        """A sidecar that was isolated, or did not know the members, finds an absence after the outage."""
        stopped_at, outage_at = self._stopped_at(seen, peer), self._outage.seen_at
        if outage_at == NEVER or not self._is_in_time(seen, peer, None):
            return stopped_at
        return outage_at if stopped_at is None else max(stopped_at, self._outage.paged_at)

    def _stopped_at(self, seen: CheckInput, peer: str) -> float | None:
        member = seen.state.members.get(peer)
        if peer not in self._seen_back:
            return seen.now if member and member.grace_until > seen.now else None
        return seen.now if member is None else seen.now - member.without_contact(seen.now)

    def _adopt(self, row: ReportedAbsence, at: float) -> None:
        began, away_at = at - row.age, at - row.back_for
        clock = self._clocks.setdefault(row.peer, _Clock(began, away_at))
        clock.away_at = max(clock.away_at, away_at)
        if clock.began is None or began < clock.began - _IN_TRANSIT:
            clock.began = began


def _identity(problem: Problem) -> tuple[Key, frozenset[str]]:
    return problem.key, frozenset(problem.members)


def _is_new(seen: CheckInput) -> bool:
    """Return whether the server has not been ready since this sidecar started, as in a new pod."""
    return seen.state.node.id is None and is_server_down(seen)


def _is_out(seen: CheckInput, peer: str) -> bool:
    """Return whether a server's seat is vacant, or it is this node and cut off. It can still be online."""
    state = seen.state
    return peer in state.roster.vacancies or (peer == state.node.id and state.isolated)


def _has_stopped(seen: CheckInput, peer: str) -> bool:
    """Return whether a member is down, unreachable, sealed or new, or has left. A hung one still runs."""
    state = seen.state
    if _is_out(seen, peer):
        return not (peer in state.members and state.members[peer].hangs)
    member, voter = state.members[peer], seen.voters.get(peer)
    has_failed = member.failed_since(seen.now - state.thresholds.suspect_after)
    works = voter is not None and voter.takes_part
    return (has_failed or member.detected.state is State.OFFLINE) and not (member.hangs or works)


def _may_wait(seen: CheckInput, peer: str) -> bool:
    is_no_restart = peer in seen.faults.full_disk or seen.absent.get(peer) is Absence.REPEATED
    return bool(seen.sidecar.restart_time) and not is_no_restart


def _notify_at(seen: CheckInput, peer: str, clock: _Clock) -> float:
    if not _may_wait(seen, peer):
        return NEVER
    if clock.began is None:
        return seen.state.started_at + FIRST_REPORTS
    return clock.began + seen.sidecar.restart_time
