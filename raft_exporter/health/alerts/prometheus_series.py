"""The problems that Prometheus gets, each with a weight.

A weight of 2 or more raises the alert. A sidecar that is alone or sees no leader only has a suspicion, which
a higher ``raft_cluster_witness`` of another sidecar overrules. So a sidecar that is cut off raises nothing
while the others answer, and reports a lost quorum if they don't.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence, Set
from typing import Final, NamedTuple

from msgspec.structs import replace

from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER
from raft_exporter.health.absences import FIRST_REPORTS
from raft_exporter.health.alerts.notifications import Notices, if_no_writes
from raft_exporter.health.alerts.resolution import TEST_ENDED, Resolutions
from raft_exporter.health.alerts.witness import Witness
from raft_exporter.health.checks.check import CheckInput, Key, Subject
from raft_exporter.health.checks.leader import WRITES_UNKNOWN
from raft_exporter.health.checks.node import TEST_ALERT
from raft_exporter.health.checks.quorum import QUORUM_AT_RISK
from raft_exporter.health.problems.inhibition import COVERING, is_covered, is_part
from raft_exporter.health.problems.problem import Phase, Problem
from raft_exporter.health.verdict.verdict import Verdict
from raft_exporter.health.verdict.vote import is_most
from raft_exporter.health.verdict.write_meter import Measurement

HELD = 60.0
"""Seconds for which Prometheus still gets a problem after its end, so that a relapse sends nothing."""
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
_HELD_WEIGHT: Final = 0.05
_REPAIRED_WEIGHT: Final = 0.06
"""The fractions of a series that has ended. A sidecar that has seen writes work has the later news."""
LABEL_LENGTH: Final = 200
"""In characters. A label value above the limit of a scrape job fails the whole scrape."""
LAST_STEP: Final = "Run raft-exporter health on a host of the cluster to see the present state."
"""The step of a problem that has ended. The dashboards mark such a row."""


class AlertSeries(NamedTuple):
    """A series of ``raft_cluster_alert``, from the observed time ``since``. Its problem last fired ``at``."""

    problem: Problem
    weight: float
    since: float
    at: float
    held_until: float = NEVER
    """When it ends, unless its problem goes on."""
    covered_at: float = NEVER
    """When an alert last inhibited it."""
    has_lasted: bool = False
    """Its problem has fired for ``GROUP_WAIT`` without a cover."""
    doubted_at: float = NEVER
    """When writes last failed or were unknown, as in the election after a hung leader."""
    resolution: str = ""

    @property
    def last_doubt(self) -> float:
        """When an outage was over, as far as the sidecar knows."""
        return max(self.at, self.doubted_at)

    @property
    def has_ended(self) -> bool:
        """Whether it is only held."""
        return self.problem.phase is Phase.RESOLVED

    @property
    def is_suspicion(self) -> bool:
        """Whether its sidecar was alone, so that the rules let another one overrule it."""
        return self.weight < Witness.STARTING

    @property
    def is_delivered(self) -> bool:
        """Whether Alertmanager has sent it, or will do so within ``group_wait`` of its start."""
        return self.has_lasted or (self.problem.pages and self.covered_at == NEVER)


class Published:
    """The series of the problems that notify, and of those that have just ended.

    Prometheus and the direct alerts both get them from here.
    """

    def __init__(self) -> None:
        self.series: dict[Key, AlertSeries] = {}
        self.fires_until: dict[Key, float] = {}
        """When the alert of each series ends in Prometheus, unless its problem goes on."""
        self.resolutions = Resolutions()
        self._muted_at: dict[Key, float] = {}
        self._relayed_since: dict[Key, float] = {}
        """The problems that another sidecar can export with their details."""
        self._outage_at = NEVER
        """When an outage last had a series."""
        self._blind_at: float | None = None
        self._missed: Set[Key] = set()
        """The covers of other sidecars that began while this one was blind. It has or overrules any other."""

    def update(
        self,
        notices: Notices,
        witness: Witness,
        lost: Problem | None,
        now: float,
        *,
        others: Set[Key],
        departed: Sequence[tuple[str, ...]] = (),
    ) -> None:
        """Take the present problems.

        ``lost`` is the lost quorum that an isolated node suspects. ``others`` are the :meth:`covering` alerts
        of the other sidecars, and ``departed`` has the :meth:`departed` voters of each.
        """
        if self._blind_at is None or witness < Witness.MOST_REPORTS:
            self._blind_at = now
        self._missed = others if now - self._blind_at < FIRST_REPORTS else self._missed & others
        self._muted_at = {key: at for key, at in self._muted_at.items() if now - at < _UNMUTED}
        relayed = (problem.key for problem in notices.problems if _awaits_details(problem, notices))
        self._relayed_since = {key: self._relayed_since.get(key, now) for key in relayed}
        kept = {key: _ended(series) for key, series in self.series.items() if _is_held(series, witness, now)}
        for problem, level in _levels(notices, witness, lost):
            if problem.muted:
                kept.pop(problem.key, None)
                kept |= self._still_covering(problem.key, now)
                self._muted_at[problem.key] = now
            elif series := self._series(problem, level, departed, now):
                kept[problem.key] = series
        present = {key: series for key, series in kept.items() if not _is_new_part(key, kept)}
        firing = {*present, *self.covering(now), *self._missed}
        present = {key: _with_covers(series, firing, now) for key, series in present.items()}
        self.series = {
            key: series._replace(held_until=_held_until(series, present, notices))
            for key, series in present.items()
        }
        self.fires_until = {key: until for key, until in self.fires_until.items() if until > now} | {
            key: series.held_until + series.problem.check.keep_firing for key, series in self.series.items()
        }
        if any(series.problem.check.affects_writes for series in present.values()):
            self._outage_at = now

    def conclude(self, seen: CheckInput, verdict: Verdict, probed: Measurement | None = None) -> None:
        """Add what the verdict says about the writes to each series.

        ``probed`` is the latest outage that the write probes have measured.
        """
        series = {key: _with_doubt(each, verdict, seen.now) for key, each in self.series.items()}
        outages = [each.problem for each in series.values() if each.problem.check.is_about_writes]
        self.resolutions.update(verdict, outages, probed)
        self.series = {key: self._with_texts(each, seen, verdict) for key, each in series.items()}

    def has_suspected(self, now: float) -> bool:
        """Return whether this sidecar was alone lately, and suspected an outage."""
        suspicions = (each for each in self.series.values() if each.is_suspicion)
        return any(now - each.at < OUTAGE_HELD for each in suspicions)

    def covering(self, now: float) -> tuple[Key, ...]:
        """Return the alerts that can hide others, and that fire because of this sidecar."""
        firing = (key for key, until in self.fires_until.items() if until > now or key in self.series)
        return tuple(key for key in firing if key[0] in COVERING)

    def departed(self, state: ClusterState) -> tuple[str, ...]:
        """Return the ids in the label of RaftQuorumAtRisk, unless all of them are voters."""
        page = self.series.get((QUORUM_AT_RISK.name, ""))
        if page is None or page.is_suspicion:
            return ()
        voters = {member.server.id for member in state.members.voters}
        return () if voters.issuperset(page.problem.missing_ids) else page.problem.missing_ids

    def for_alertmanager(self, state: ClusterState) -> list[AlertSeries]:
        """Return the series that this sidecar sends by itself."""
        return [series for series in self.series.values() if _is_sent_directly(series, state)]

    def _with_texts(self, series: AlertSeries, seen: CheckInput, verdict: Verdict) -> AlertSeries:
        """Alertmanager sends a covered alert, or its end, after the cover. Old news would then be wrong."""
        problem = series.problem
        if series.covered_at == seen.now:
            text = problem.text.removesuffix(if_no_writes(verdict)).strip()
            return series._replace(problem=replace(problem, text=text), resolution="")
        if problem.check is TEST_ALERT:  # it is not held, so it needs its last text from the start
            return series._replace(resolution=TEST_ENDED)
        resolution = self.resolutions.of(problem, seen, verdict) if series.has_ended else ""
        weight = int(series.weight) + _REPAIRED_WEIGHT if resolution and verdict.writes else series.weight
        return series._replace(resolution=resolution, weight=weight)

    def _still_covering(self, muted: Key, now: float) -> dict[Key, AlertSeries]:
        known = self.series.get(muted)
        stays = known and known.is_delivered and muted[0] in COVERING and now - known.at < MUTED_HELD
        return {muted: known} if known and stays else {}

    def _series(
        self, problem: Problem, level: Witness, departed: Sequence[tuple[str, ...]], now: float
    ) -> AlertSeries | None:
        """Return the series of a problem that goes on, or that begins to notify."""
        # The tenths let the rules take the text of the sidecar that knows most about the cause.
        weight = level + (1 + 2 * problem.own + (problem.cause is not None)) / 10
        known = self.series.get(problem.key)
        ends_outage = problem.is_mending and now - self._outage_at < _MENDING
        is_over = ends_outage and not (known and known.is_delivered)
        if problem.waits_for or is_over:
            return None
        if known and set(problem.missing_ids) <= set(known.problem.missing_ids):
            return known._replace(problem=_with_labels_of(known.problem, problem), weight=weight, at=now)
        is_due = now - self._relayed_since.get(problem.key, NEVER) >= SHORTEST
        if problem.notifies and is_due and problem.key not in self._muted_at:
            return AlertSeries(_with_earlier_label(problem, departed), weight, now, now)
        return None


def _with_covers(series: AlertSeries, firing: Set[Key], now: float) -> AlertSeries:
    if any(is_covered(series.problem.key, other) for other in firing):
        # A scrape and an evaluation add to its group_wait, so the cover may have overtaken a ticket.
        return series._replace(covered_at=now, has_lasted=series.has_lasted and series.problem.pages)
    has_lasted = series.at - max(series.since, series.covered_at) >= GROUP_WAIT
    return series._replace(has_lasted=True) if has_lasted else series


def _with_earlier_label(problem: Problem, departed: Sequence[tuple[str, ...]]) -> Problem:
    """A new sidecar knows only the seats that are still vacant. With that label, it would page again."""
    if problem.check is not QUORUM_AT_RISK:
        return problem
    earlier = (ids for ids in departed if set(problem.missing_ids) < set(ids))
    return replace(problem, missing_ids=min(earlier, default=problem.missing_ids))


def _with_doubt(series: AlertSeries, verdict: Verdict, now: float) -> AlertSeries:
    """The time is limited, because some set-ups can never prove that writes work."""
    is_open = not verdict.writes and now - series.at < OUTAGE_HELD
    return series._replace(doubted_at=now) if is_open else series


def _held_until(series: AlertSeries, present: Mapping[Key, AlertSeries], notices: Notices) -> float:
    """Return the end of a series. One that was not delivered must not be sent after the repair."""
    check = series.problem.check
    if not check.is_held:
        return series.at
    if not series.is_delivered:
        return max(series.at, _hidden_until(series, present))
    if not check.is_about_writes:
        return series.at + HELD + check.held_longer
    is_next_due = any(
        each.pages and each.notifies and not each.check.affects_writes for each in notices.problems
    )
    return max(series.last_doubt + OUTAGE_HELD, NEVER if is_next_due else series.since + SHORTEST)


def _hidden_until(series: AlertSeries, present: Mapping[Key, AlertSeries]) -> float:
    """Return until when a covered ticket stays. It hides RaftExporterDown, which needs 30 s to end."""
    key = series.problem.key
    if series.problem.pages or key[0] not in COVERING or series.at - series.since < GROUP_WAIT:
        return NEVER
    covers = (other.held_until for other in present.values() if is_covered(key, other.problem.key))
    return min(series.at + GROUP_WAIT, max(covers, default=NEVER) - GROUP_WAIT)


def _is_sent_directly(series: AlertSeries, state: ClusterState) -> bool:
    """Alertmanager keeps the last text, so it must have the details. No Prometheus confirms a suspicion."""
    problem = series.problem
    if problem.check is WRITES_UNKNOWN:
        return state.knows_members and is_most(len(problem.sidecars), len(state.members.voters))
    if series.is_suspicion:
        is_mere_isolation = not problem.sidecars
        is_only_sidecar = all(member.sidecar_at == NEVER for member in state.members.values())
        return is_only_sidecar and not (is_mere_isolation or series.has_ended)
    # A vote for a lost quorum can count for a missing leader, which then is no finding of any sidecar.
    return problem.own or state.node.id in problem.sidecars or problem.phase is Phase.UNVERIFIED


def _awaits_details(problem: Problem, notices: Notices) -> bool:
    """Return whether Prometheus should first get a ticket from the only sidecar that knows its details.

    Alertmanager sends the first text. A page can't wait, and neither can a ticket that inhibits another one.
    The exception is a page about a voter that this sidecar has never known: it would lack that voter's label.
    """
    if problem.check is QUORUM_AT_RISK:
        return not (problem.own or problem.members or problem.missing_ids)
    is_relayed = problem.check.needs_one_sidecar and not problem.own and problem.phase is Phase.FIRING
    if not is_relayed or not problem.notifies or problem.pages:
        return False
    return not any(is_covered(other.key, problem.key) for other in notices.problems if other.notifies)


def _with_labels_of(first: Problem, problem: Problem) -> Problem:
    """An alert keeps its labels. With others, Alertmanager would send it again."""
    return replace(problem, missing_ids=first.missing_ids, peer_label=first.peer_label, name=first.name)


def _is_held(series: AlertSeries, witness: Witness, now: float) -> bool:
    can_judge = witness > Witness.ALONE or series.problem.check.subject is Subject.NODE
    return (can_judge or series.is_suspicion) and now < series.held_until


def _ended(series: AlertSeries) -> AlertSeries:
    """Return a series that is only held. It keeps its title, because its alert still fires."""
    text = series.problem.text if series.has_ended else _if_it_persists(series.problem)
    problem = replace(series.problem, phase=Phase.RESOLVED, text=text, step=LAST_STEP)
    return series._replace(problem=problem, weight=int(series.weight) + _HELD_WEIGHT)


def _if_it_persists(problem: Problem) -> str:
    """The only page of an outage that comes and goes can have the text from one of its pauses."""
    if not problem.check.is_about_writes:
        return ""
    condition = "" if problem.phase is Phase.UNVERIFIED else "If writes still fail: "  # that step has one
    sentences, end, _ = f"{condition}{problem.step} "[:LABEL_LENGTH].rpartition(". ")
    return f"{sentences}{end}".strip()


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
