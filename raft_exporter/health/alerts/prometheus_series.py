"""The problems that Prometheus gets, each with a weight.

A weight of 2 or more raises the alert. A sidecar that is alone or sees no leader only has a suspicion, which
a higher ``raft_cluster_witness`` of another sidecar overrules. So a sidecar that is cut off raises nothing
while the others answer, and reports a lost quorum if they don't.
"""

from __future__ import annotations

from collections.abc import Iterator
from enum import IntEnum
from typing import Final, NamedTuple

from raft_exporter.cluster.quorum import majority
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER
from raft_exporter.health.alerts.notifications import Notices
from raft_exporter.health.checks.check import HealthCheck, Key, Subject
from raft_exporter.health.checks.leader import WRITES_UNKNOWN
from raft_exporter.health.checks.quorum import QUORUM_LOST
from raft_exporter.health.problems.inhibition import is_part
from raft_exporter.health.problems.problem import Problem
from raft_exporter.health.verdict.verdict import Verdict

HELD = 20.0
"""Seconds for which Prometheus still gets a problem that has ended."""
SHORTEST = 60.0
"""Seconds for which Prometheus gets a problem at least, so that a slow scrape does not miss it."""
_DELIVERED: Final = 30.0
"""Seconds after which a problem has probably notified. If it becomes a part later, its alert stays."""
_UNMUTED: Final = 10.0
"""Seconds after an override in which a problem is not new: its member may be back already."""
_FIRST_LOOK: Final = 5.0
"""Seconds in which a sidecar that could not see its cluster finds the problems that already exist."""


class Witness(IntEnum):
    """How much a sidecar knows about its cluster: the value of ``raft_cluster_witness``."""

    NO_MEMBER = 0
    ALONE = 1
    STARTING = 2
    """It starts, does not know the members, or has not seen a working cluster for a minute."""
    FEW_REPORTS = 3
    MOST_REPORTS = 4


def witness_of(state: ClusterState, verdict: Verdict, *, started: bool) -> Witness:
    """Return how much this sidecar knows. Before it has ``started``, its problems stay pending."""
    if state.is_member is False or state.was_removed or state.identities.is_outsider:
        return Witness.NO_MEMBER
    if verdict.quorum is None or not started:
        return Witness.STARTING
    if verdict.alone:
        return Witness.ALONE
    if any(problem.check is WRITES_UNKNOWN for problem in verdict.suspected):
        return Witness.STARTING
    has_most = len(verdict.vote.credible.keys() & verdict.voters.keys()) >= majority(verdict.quorum.voters)
    return Witness.MOST_REPORTS if has_most else Witness.FEW_REPORTS


def alert_ends_at(resolved: Problem) -> float:
    """Return the observed time at which the alert of a resolved problem ends."""
    fired_at = resolved.since + resolved.raise_after
    return _held_until(resolved.check, fired_at, resolved.resolved_at) + resolved.check.keep_firing


class AlertSeries(NamedTuple):
    """A series of ``raft_cluster_alert``, from the observed time ``since``. Its problem last fired ``at``."""

    problem: Problem
    weight: float
    since: float
    at: float
    is_inherited: bool = False
    """The problem is older than this sidecar knows, so ``SHORTEST`` does not apply.

    The sidecar of a returning node sees the last seconds of an outage. If it published those for a minute,
    they would notify after the end of the RaftQuorumLost that inhibits them.
    """


class Published:
    """The series of the problems that notify, and of those that have just ended."""

    def __init__(self) -> None:
        self.series: dict[Key, AlertSeries] = {}
        self._muted_at: dict[Key, float] = {}
        self._observing_since = NEVER
        """When the sidecar began to see its cluster, after a start, a pause or an isolation."""

    @property
    def has_page(self) -> bool:
        """Whether one of the series pages."""
        return any(series.problem.pages for series in self.series.values())

    def update(
        self, notices: Notices, witness: Witness, lost: Problem | None, now: float, *, woke_at: float
    ) -> None:
        """Take the present problems. ``lost`` is the lost quorum that an isolated node suspects."""
        self._observing_since = now if witness is Witness.STARTING else max(self._observing_since, woke_at)
        self._muted_at = {key: at for key, at in self._muted_at.items() if now - at < _UNMUTED}
        kept = {key: series for key, series in self.series.items() if _is_held(series, witness, now)}
        for problem, level in _levels(notices, witness, lost):
            known = self.series.get(problem.key)
            if problem.muted:
                kept.pop(problem.key, None)
                self._muted_at[problem.key] = now
            elif known or (problem.notifies and problem.key not in self._muted_at):
                # The tenths let the rules take the text of the sidecar that knows most about the cause.
                weight = level + (1 + 2 * problem.own + (problem.cause is not None)) / 10
                first = known or AlertSeries(problem, weight, now, now, self._is_inherited(problem))
                kept[problem.key] = first._replace(problem=problem, weight=weight, at=now)
        self.series = {key: series for key, series in kept.items() if not _is_new_part(key, kept)}

    def _is_inherited(self, problem: Problem) -> bool:
        return problem.check is not QUORUM_LOST and problem.since < self._observing_since + _FIRST_LOOK


def _held_until(check: HealthCheck, began: float, ended: float) -> float:
    return max(ended + HELD, began + SHORTEST) if check.is_held else ended


def _is_held(series: AlertSeries, witness: Witness, now: float) -> bool:
    check = series.problem.check
    can_judge = witness > Witness.ALONE or check.subject is Subject.NODE
    return can_judge and now < _held_until(check, NEVER if series.is_inherited else series.since, series.at)


def _is_new_part(key: Key, series: dict[Key, AlertSeries]) -> bool:
    """Return whether another series notifies in place of this one, which has not notified yet.

    The other one must not weigh less. Otherwise, the rules could reject it, and neither would notify.
    """
    part = series[key]
    return any(
        is_part(key, other)
        and whole.since - part.since < _DELIVERED
        and int(whole.weight) >= int(part.weight)
        for other, whole in series.items()
    )


def _levels(notices: Notices, witness: Witness, lost: Problem | None) -> Iterator[tuple[Problem, Witness]]:
    """Yield each problem with the whole part of its weight. Some need no votes, or are already proven."""
    for problem in notices.problems:
        if problem.check.needs_one_sidecar or problem.check.means_no_majority:
            yield problem, Witness.MOST_REPORTS
        elif witness is not Witness.NO_MEMBER:
            yield problem, witness
    if witness is Witness.ALONE and lost is not None:
        yield lost, witness
    for problem in notices.suspected if witness is not Witness.NO_MEMBER else ():
        if problem.check is WRITES_UNKNOWN or (witness is Witness.ALONE and problem.check.means_no_majority):
            yield problem, witness
