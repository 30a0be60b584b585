"""Tracks how long each stopped member has been away, and whether its problems must notify yet.

Over the network, a planned stop looks like a crash. So each member that stops gets the same grace period in
which to return, and its problems send no notification during that period. This "restart time" is the setting
``cluster.restart_time``. If the server is back in time, the operator has nothing to do, whether the stop was
planned or a crash.

For example, with a restart time of 120 s, n3 is rebooted and is back after 90 s. ``quorum_at_risk`` fires and
is shown, but does not page. After an outage that has surely paged, the time starts again for the members that
are still away.

The pipeline updates :class:`Absences` after the checks. The waits go into this sidecar's report, and
``alerts/notifications.py`` adds them to the problems.
"""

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
"""Seconds for which a member's absence is remembered after the member is back.

A problem that the absence has caused can go on firing for some seconds after the return. Remembering the
absence keeps that problem from notifying before it ends.
"""
FIRST_REPORTS: Final = 10.0
"""Seconds that a new sidecar needs to learn from the others' reports what happened before its start."""
_STOPPING: Final = 10.0
"""Seconds for which a problem about a missing voter waits, to see whether that voter is shutting down.

A server that shuts down can look hung until its process ends. A stopped server gets the grace period for a
restart, but a hung one does not. So without this wait, a planned restart could page. The wait does not delay
the page for a real hang, because that page comes later anyway.
"""
_IN_TRANSIT: Final = 2.0
"""Seconds by which a reported start of an absence must be earlier than the known start to replace it.

A report states the age of an absence, and takes time to arrive. That delay distorts the computed start, so a
smaller difference means nothing.
"""


class _Clock(Struct):
    """When one member's absence began, and when the member was last still away."""

    began: float | None
    """When the member stopped. None if it was already away when this sidecar started."""
    away_at: float
    """The last time at which the member was still away, or had not caught up."""


class Absences:
    """Tracks which members are away and since when, and computes how long their problems wait.

    The sidecar observes an absence itself, or learns of it from the reports. If they disagree about its
    start, the earliest start wins.
    """

    def __init__(self) -> None:
        self._clocks: dict[str, _Clock] = {}
        self._seen_back: set[str] = set()
        """The members that this sidecar has seen working.

        If one of them stops, the sidecar knows when. Any other member may have stopped long before this
        sidecar started.
        """
        self._notify_at: dict[str, float] = {}
        """For each absent member: when its grace period for a restart ends, and its problems begin to notify.

        The time is ``NEVER`` (earlier than any other time) if the member gets no grace period.
        """
        self._stopping_until: dict[str, float] = {}
        """For each missing voter: until when its problems wait to see whether it is only shutting down.

        A server that shuts down can look hung for some seconds: see ``_STOPPING``.
        """
        self._voters: set[str] = set()
        """The voters of the Raft configuration."""
        self._remaining: set[str] = set()
        """The voters that are not missing."""
        self._vacant: set[str] = set()
        """The voters that have left the cluster, and have no replacement yet."""
        self._unnamed_until = NEVER
        """When this node's grace period for a restart ends, while the node's id is unknown.

        The id is unknown while the node is sealed or starting.
        """
        self._notifying: set[tuple[Key, frozenset[str]]] = set()
        """The firing problems that already send notifications, each with the members that it is about.

        Such a problem keeps notifying even if a grace period for a restart begins later. For example, n2
        hangs and pages, and the operator restarts it. If the problem waited for that restart, its page would
        be resolved before n2 works again.
        """
        self._overdue: set[str] = set()
        """The members that are still away, and whose absence has already sent a notification.

        After an outage, the grace period for a restart starts again for absent members, but not for these.
        """
        self.returned: set[str] = set()
        """The members that have just come back. Their sidecars may still be starting."""
        self._outage = OutageWatch()
        self._introduced_at: float | None = None
        """When this sidecar first learned its own node's id from another sidecar. None if it has not.

        The value can stay None during an outage, because no other sidecar may know the id either.
        """

    def update(self, inputs: CheckInput, firing: Mapping[Key, Problem], fired: Collection[Problem]) -> None:
        """Update the absence and the wait of each member.

        ``firing`` are the problems that this sidecar has found itself. ``fired`` are those that have fired
        and are not known to have ended. They show whether there is an outage.
        """
        now, expected = inputs.now, inputs.state.expected
        self._seen_back &= expected
        self._overdue &= expected
        self._outage.update(inputs, fired)
        for peer in expected:
            self._follow(inputs, peer)
        for received in inputs.voter_input.reports_within(inputs.state.thresholds.gone_after).values():
            for row in received.assessment.absences:
                if row.peer in expected or row.peer in self._clocks or row.peer == inputs.state.node.id:
                    self._adopt(row, received.at)
        self._clocks = {peer: each for peer, each in self._clocks.items() if now - each.away_at < _SETTLED}
        self._update_waits(inputs)
        back = (peer for peer, clock in self._clocks.items() if clock.away_at < now)
        self.returned = {peer for peer in back if _may_wait(inputs, peer)}
        self._stopping_until = {
            peer: self._stopping_until.get(peer, now + _STOPPING)
            for peer in inputs.absent
            if _may_wait(inputs, peer)
        }
        self._voters = {member.server.id for member in inputs.state.members.voters}
        self._remaining, self._vacant = remaining_voters(inputs), set(inputs.state.roster.vacancies)
        self._update_unnamed(inputs)
        self._note_notifying([each for each in firing.values() if not self.wait_of(each, now)], now)

    def waiting(self, now: float) -> dict[str, float]:
        """Return the members whose grace period for a restart still runs, each with the seconds left."""
        return {peer: at - now for peer, at in self._notify_at.items() if at > now}

    def wait_of(self, problem: Problem, now: float) -> float:
        """Return the seconds for which a problem still waits for a restart before it notifies.

        A stopped server has a grace period in which it may return without a notification. A problem waits
        while all the members that it is about are within their grace period.

        ``quorum_at_risk`` can wait even if the grace period of some of its members is over. It waits if the
        return of the other members would restore the failure tolerance. For example, n1 of five voters has
        long been dead, and n2 is rebooted. The page waits for n2, because with n2 back, the cluster can lose
        a voter again.
        """
        check = problem.check
        if not check.waits_for_restart or _identity(problem) in self._notifying:
            return 0.0
        # A voter that is shutting down can look hung, and has no grace period until its process ends. A
        # problem about the voters can already be firing at that moment, because of another voter. So such a
        # problem uses the voter's time in ``_stopping_until`` until the voter has a grace period.
        until = self._stopping_until | self._notify_at if check.meaning.about_voters else self._notify_at
        ends = {peer: until.get(peer, now) if peer else self._unnamed_until for peer in problem.members}
        enough_until = self._enough_until(ends) if check is QUORUM_AT_RISK else NEVER
        return max(min(ends.values(), default=now), enough_until, now) - now

    def report(self, now: float) -> tuple[ReportedAbsence, ...]:
        """Return the absences for this sidecar's report. An absence whose start is unknown is left out."""
        return tuple(
            ReportedAbsence(peer, max(now - clock.began, 0.0), max(now - clock.away_at, 0.0))
            for peer, clock in self._clocks.items()
            if clock.began is not None
        )

    def _update_waits(self, inputs: CheckInput) -> None:
        """Compute when each absent member's grace period for a restart ends.

        An outage that has paged gives a new, full grace period to each member whose grace period was still
        running when the outage began. For example, with a restart time of 120 s, n3 stops 30 s before such an
        outage. If n3 is still away when the outage ends, its problems wait for another 120 s.
        """
        for peer, clock in self._clocks.items() if self._outage.paged_at == inputs.now else ():
            if self._is_in_time(inputs, peer, clock.began):
                clock.began = inputs.now
        before, own = self._notify_at, inputs.state.node.id or ""
        self._notify_at = {peer: _notify_at(inputs, peer, clock) for peer, clock in self._clocks.items()}
        if self._outage.is_suspected and own in before.keys() & self._clocks.keys():
            # Only this sidecar sees the outage, so its host may just be cut off from a working cluster.
            # Normally, the other sidecars' reports would then correct a grace period that was wrongly started
            # again. They can't do that for the problems of this node. So this node's grace period keeps its
            # earlier end.
            self._notify_at[own] = before[own]

    def _is_in_time(self, inputs: CheckInput, peer: str, began: float | None) -> bool:
        """Return whether a member's grace period for a restart was still running when the last outage began.

        ``began`` is when the member's absence began, or None if that is unknown. With None, the time of the
        member's last state change decides. The result is false if that change was more than the restart time
        before this sidecar started.

        The result is always false if the member's absence has already sent a notification.
        """
        if peer in self._overdue:
            return False
        if began is not None:
            return self._outage.began_at - began < inputs.sidecar.restart_time
        # The start of the absence is unknown. But the database may have kept the time of the member's last
        # state change from before this sidecar started. Use that time instead.
        member = inputs.state.members.get(peer)
        long_ago = inputs.state.started_at - inputs.sidecar.restart_time
        return member is not None and member.detected.since > long_ago

    def _update_unnamed(self, inputs: CheckInput) -> None:
        """Set when this node's grace period for a restart ends, for the case that the node's id is unknown.

        A server that has been sealed or down since the sidecar started has not reported its id. Its grace
        period counts from when another sidecar told this one the id (``_introduced_at``). Until that happens,
        it counts from the start of this sidecar.
        """
        if self._introduced_at is None and inputs.sidecar.introduction.id:
            self._introduced_at = inputs.now
        began = inputs.state.started_at if self._introduced_at is None else self._introduced_at
        self._unnamed_until = began + inputs.sidecar.restart_time if _is_new(inputs) else NEVER

    def _note_notifying(self, problems: Collection[Problem], now: float) -> None:
        """Record which problems send notifications, and which members have used up their grace period.

        ``problems`` are the firing problems that do not wait for a restart.

        During an outage, the outage's page covers these problems, so they send no
        notification. Therefore, no further problem or member is recorded during an outage. The same applies
        if this sidecar may have started during an outage (a cold start).
        """
        identities = set(map(_identity, problems))
        if self._outage.seen_at == now or self._outage.is_cold_start:
            self._notifying &= identities
        else:
            self._notifying = identities
            until = self._stopping_until | self._notify_at
            absences = (
                each for each in problems if each.check.meaning.member_is_out or each.check is QUORUM_AT_RISK
            )
            self._overdue |= {
                peer for each in absences for peer in each.members if until.get(peer, now) <= now
            }

    def _enough_until(self, missing: Mapping[str, float]) -> float:
        """Return until when ``quorum_at_risk`` can wait for absent voters to return.

        ``missing`` has the end of each missing voter's grace period. The problem waits as long as the return
        of the voters whose grace period still runs would let the cluster lose a voter again.

        For example, n1 and n2 of five voters are away, and their grace periods end at 12:01 and 12:05. The
        return of one of them is enough, so the result is 12:05. The result is ``NEVER`` if even the return of
        all absent voters is not enough.
        """
        ends = {**{peer: self._notify_at.get(peer, NEVER) for peer in self._vacant}, **missing}
        voters, working = set(self._voters), self._remaining - ends.keys()
        # Enough voters work for the cluster to tolerate a failure, because a new voter has replaced one that
        # left. ``quorum_at_risk`` is about to end, so let it wait until the last grace period is over.
        if len(working) > majority(len(voters)):
            return max(self._notify_at.values(), default=NEVER)
        for peer in sorted(ends, key=ends.__getitem__, reverse=True):
            voters.add(peer)
            working.add(peer)
            if len(working) > majority(len(voters)):
                return ends[peer]
        return NEVER

    def _follow(self, inputs: CheckInput, peer: str) -> None:
        """Start or continue the clock of a member that is away, or note that the member is back."""
        if not _is_out(inputs, peer) and is_back(inputs, peer):
            self._seen_back.add(peer)
            self._overdue.discard(peer)
        elif peer in self._clocks:
            self._clocks[peer].away_at = inputs.now
        elif _has_stopped(inputs, peer):
            self._clocks[peer] = _Clock(self._beginning(inputs, peer), inputs.now)

    def _beginning(self, inputs: CheckInput, peer: str) -> float | None:
        """Return when the grace period begins for a member that was just found to be away. None if unknown.

        Usually, the grace period begins when the member stopped. But during an outage, this sidecar may have
        been isolated, or may not have known the members. It then notices the member's absence only after the
        outage. In that case, the grace period begins at the end of the outage.
        """
        stopped_at, outage_at = self._stopped_at(inputs, peer), self._outage.seen_at
        if outage_at == NEVER or not self._is_in_time(inputs, peer, None):
            return stopped_at
        return outage_at if stopped_at is None else max(stopped_at, self._outage.paged_at)

    def _stopped_at(self, inputs: CheckInput, peer: str) -> float | None:
        """Return when a member stopped, or None if that is unknown.

        If this sidecar has seen the member work, the result is the time of the last contact with it. A member
        that has just joined, and has not worked yet, counts as having stopped now.
        """
        member = inputs.state.members.get(peer)
        if peer not in self._seen_back:
            return inputs.now if member and member.grace_until > inputs.now else None
        return inputs.now if member is None else inputs.now - member.without_contact(inputs.now)

    def _adopt(self, row: ReportedAbsence, at: float) -> None:
        """Merge a member's absence from another sidecar's report, which was written at the time ``at``."""
        began, away_at = at - row.age, at - row.back_for
        clock = self._clocks.setdefault(row.peer, _Clock(began, away_at))
        clock.away_at = max(clock.away_at, away_at)
        if clock.began is None or began < clock.began - _IN_TRANSIT:
            clock.began = began


def _identity(problem: Problem) -> tuple[Key, frozenset[str]]:
    return problem.key, frozenset(problem.members)


def _is_new(inputs: CheckInput) -> bool:
    """Return whether this node's server is sealed or down, and its id is still unknown, as in a new pod."""
    return inputs.state.node.id is None and is_server_down(inputs)


def _is_out(inputs: CheckInput, peer: str) -> bool:
    """Return whether the server ``peer`` counts as away even if its detected state is ``online``.

    That is so in two cases: ``peer`` is a voter that has left the cluster and has no replacement yet, or
    ``peer`` is this sidecar's own node and is isolated.
    """
    state = inputs.state
    return peer in state.roster.vacancies or (peer == state.node.id and state.isolated)


def _has_stopped(inputs: CheckInput, peer: str) -> bool:
    """Return whether a member is down, unreachable, sealed or new, or has left the cluster.

    A hung member has not stopped: its process still runs, so no restart explains its state.
    """
    state = inputs.state
    if _is_out(inputs, peer):
        return not (peer in state.members and state.members[peer].hangs)
    member, voter = state.members[peer], inputs.voters.get(peer)
    works = voter is not None and voter.takes_part
    if member.hangs or works:
        return False
    has_just_failed = member.failed_since(inputs.now - state.thresholds.suspect_after)
    return has_just_failed or member.detected.state is State.OFFLINE


def _may_wait(inputs: CheckInput, peer: str) -> bool:
    """Return whether a member gets the grace period in which it may return without a notification.

    A member with a full disk or in a crash loop gets none, because neither is a restart.
    """
    is_no_restart = peer in inputs.faults.full_disk or inputs.absent.get(peer) is Absence.REPEATED
    return bool(inputs.sidecar.restart_time) and not is_no_restart


def _notify_at(inputs: CheckInput, peer: str, clock: _Clock) -> float:
    """Return when the problems of an absent member begin to notify.

    If the start of the absence is unknown, they wait only until the other sidecars' first reports have
    arrived.
    """
    if not _may_wait(inputs, peer):
        return NEVER
    if clock.began is None:
        return inputs.state.started_at + FIRST_REPORTS
    return clock.began + inputs.sidecar.restart_time
