"""The problems that Prometheus gets, each with a weight.

A weight of 2 or more raises the alert. A sidecar that is alone or sees no leader only has a suspicion, which
a higher ``raft_cluster_witness`` of another sidecar overrules. So a sidecar that is cut off raises nothing
while the others answer, and reports a lost quorum if they don't.
"""

from __future__ import annotations

from collections.abc import Iterator
from enum import IntEnum
from typing import Final, NamedTuple

from msgspec.structs import replace

from raft_exporter.cluster.quorum import majority
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER
from raft_exporter.health.alerts.notifications import Notices
from raft_exporter.health.checks.check import Key, Subject
from raft_exporter.health.checks.leader import WRITES_UNKNOWN
from raft_exporter.health.checks.quorum import QUORUM_AT_RISK, QUORUM_LOST
from raft_exporter.health.problems.inhibition import is_covered, is_part
from raft_exporter.health.problems.problem import Phase, Problem
from raft_exporter.health.verdict.verdict import Verdict

HELD = 60.0
"""Seconds for which Prometheus still gets a problem that has notified, so that a relapse sends nothing."""
OUTAGE_HELD = 20.0
"""The same for an outage. Its page hides the others, and their advice is needed as soon as writes work."""
MUTED_HELD = 35.0
"""The same after an override, if it covers other alerts. Alertmanager would send those that outlast it."""
SHORTEST = 60.0
"""Seconds in which the slowest scrape reaches each sidecar. Prometheus gets an outage at least that long."""
GROUP_WAIT = 30.0
"""Seconds after which Alertmanager sends a ticket. If it becomes a part later, its alert stays."""
_UNMUTED: Final = 10.0
"""Seconds after an override in which a problem is not new: its member may be back already."""
_MENDING: Final = 30.0
"""Seconds after the series of an outage in which a voter on its way back does not page."""
_FIRST_LOOK: Final = 5.0
"""Seconds in which a sidecar that could not see its cluster finds the problems that already exist."""
_ENDED: Final = "This problem has ended. raft-exporter health shows the present state."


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


class AlertSeries(NamedTuple):
    """A series of ``raft_cluster_alert``, from the observed time ``since``. Its problem last fired ``at``."""

    problem: Problem
    weight: float
    since: float
    at: float
    is_inherited: bool = False
    """The sidecar is new, and the problem is older. An outage that it has missed may inhibit the alert."""
    covered_at: float = NEVER
    """When Alertmanager last inhibited it."""
    has_notified: bool = False
    """Only such a series is held. Otherwise, its first notification could come after the repair."""
    yields: bool = False
    """Another page waits for its end."""

    @property
    def held_until(self) -> float:
        """When the series ends, unless its problem returns."""
        check = self.problem.check
        if check.affects_writes and self.covered_at < self.at:
            return max(
                self.at + OUTAGE_HELD, NEVER if self.is_inherited or self.yields else self.since + SHORTEST
            )
        return self.at + HELD if self.has_notified and check.is_held and not check.affects_writes else self.at


class Published:
    """The series of the problems that notify, and of those that have just ended."""

    def __init__(self) -> None:
        self.series: dict[Key, AlertSeries] = {}
        self.fires_until: dict[Key, float] = {}
        """When the alert of each series ends in Prometheus, unless its problem goes on."""
        self._muted_at: dict[Key, float] = {}
        self._relayed_since: dict[Key, float] = {}
        """The tickets that another sidecar can export with their details."""
        self._outage_at = NEVER
        """When an outage last had a series."""
        self._observing_since = NEVER
        """When the sidecar began to see its cluster, after a start, a pause or an isolation."""

    def update(
        self, notices: Notices, witness: Witness, lost: Problem | None, now: float, *, woke_at: float
    ) -> None:
        """Take the present problems. ``lost`` is the lost quorum that an isolated node suspects."""
        self._observing_since = now if witness is Witness.STARTING else max(self._observing_since, woke_at)
        self._muted_at = {key: at for key, at in self._muted_at.items() if now - at < _UNMUTED}
        relayed = (problem.key for problem in notices.problems if _awaits_details(problem, notices))
        self._relayed_since = {key: self._relayed_since.get(key, now) for key in relayed}
        kept = self._held(notices, witness, now)
        for problem, level in _levels(notices, witness, lost):
            if problem.muted:
                kept.pop(problem.key, None)
                kept |= self._still_covering(problem.key, now)
                self._muted_at[problem.key] = now
            elif series := self._series(problem, level, now):
                kept[problem.key] = series
        present = {key: series for key, series in kept.items() if not _is_new_part(key, kept)}
        self.fires_until = {key: until for key, until in self.fires_until.items() if until > now} | {
            key: series.held_until + series.problem.check.keep_firing for key, series in present.items()
        }
        self.series = {key: self._delivered(series, now) for key, series in present.items()}
        if any(series.problem.check.affects_writes for series in present.values()):
            self._outage_at = now

    def _held(self, notices: Notices, witness: Witness, now: float) -> dict[Key, AlertSeries]:
        """Return the series that stay if their problems have ended."""
        is_next_due = any(
            each.pages and each.notifies and not each.check.affects_writes for each in notices.problems
        )
        present = {key: each._replace(yields=is_next_due) for key, each in self.series.items()}
        return {key: _ended(series) for key, series in present.items() if _is_held(series, witness, now)}

    def _still_covering(self, muted: Key, now: float) -> dict[Key, AlertSeries]:
        known = self.series.get(muted)
        stays = known and known.has_notified and known.problem.check.covers and now - known.at < MUTED_HELD
        return {muted: known} if known and stays else {}

    def _series(self, problem: Problem, level: Witness, now: float) -> AlertSeries | None:
        """Return the series of a problem that goes on, or that begins to notify."""
        # The tenths let the rules take the text of the sidecar that knows most about the cause.
        weight = level + (1 + 2 * problem.own + (problem.cause is not None)) / 10
        known = self.series.get(problem.key)
        ends_outage = problem.is_mending and self._had_outage(now)
        is_over = ends_outage and not (known and known.has_notified)
        if problem.waits_for or is_over:
            return None
        if known and set(problem.missing_ids) <= set(known.problem.missing_ids):
            return known._replace(problem=_with_labels_of(known.problem, problem), weight=weight, at=now)
        is_due = now - self._relayed_since.get(problem.key, NEVER) >= SHORTEST
        if problem.notifies and is_due and problem.key not in self._muted_at:
            return AlertSeries(problem, weight, now, now, self._is_inherited(problem, now))
        return None

    def _had_outage(self, now: float) -> bool:
        """Return whether an outage has a series, or had one recently."""
        return now - self._outage_at < _MENDING

    def _is_inherited(self, problem: Problem, now: float) -> bool:
        is_older = problem.check is not QUORUM_LOST and problem.since < self._observing_since + _FIRST_LOOK
        return is_older and now < self._observing_since + GROUP_WAIT

    def _delivered(self, series: AlertSeries, now: float) -> AlertSeries:
        """Return a series with what Alertmanager has probably done with its alert."""
        if series.at < now:
            return series
        if any(is_covered(series.problem.key, other) for other in self.fires_until):
            return series._replace(covered_at=now)
        # Prometheus needs some seconds to end the alert of an outage, which inhibits the next page.
        follows_outage = series.problem.check is QUORUM_AT_RISK and self._had_outage(now)
        wait = 0.0 if series.problem.pages and not (series.is_inherited or follows_outage) else GROUP_WAIT
        is_sent = now - max(series.since, series.covered_at) >= wait
        return series._replace(has_notified=True) if is_sent else series


def _awaits_details(problem: Problem, notices: Notices) -> bool:
    """Return whether Prometheus should first get a ticket from the only sidecar that knows its details.

    Alertmanager sends the first text. A page can't wait, and neither can a ticket that inhibits another one.
    """
    is_relayed = problem.check.needs_one_sidecar and not problem.own and problem.phase is Phase.FIRING
    if not is_relayed or not problem.notifies or problem.pages:
        return False
    return not any(is_covered(other.key, problem.key) for other in notices.problems if other.notifies)


def _with_labels_of(first: Problem, problem: Problem) -> Problem:
    """An alert keeps its labels. With others, Alertmanager would send it again."""
    return replace(problem, missing_ids=first.missing_ids, peer_label=first.peer_label, name=first.name)


def _is_held(series: AlertSeries, witness: Witness, now: float) -> bool:
    can_judge = witness > Witness.ALONE or series.problem.check.subject is Subject.NODE
    return can_judge and now < series.held_until


def _ended(series: AlertSeries) -> AlertSeries:
    """Return a series whose texts give no orders: a resolved notification repeats the last ones."""
    if series.problem.phase is Phase.RESOLVED:
        return series
    title = f"Ended: {series.problem.title}"
    problem = replace(series.problem, phase=Phase.RESOLVED, title=title, text="", step=_ENDED)
    return series._replace(problem=problem, weight=int(series.weight) + 0.05)


def _is_new_part(key: Key, series: dict[Key, AlertSeries]) -> bool:
    """Return whether another series notifies in place of this one, which has not notified yet.

    The other one must not weigh less. Otherwise, the rules could reject it, and neither would notify.
    """
    part = series[key]
    return any(
        is_part(key, other)
        and whole.since - part.since < GROUP_WAIT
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
