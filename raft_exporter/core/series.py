"""Turns the open alerts into the series of ``raft_cluster_alert``, and rates how much the sidecar knows.

A sidecar that is alone can't know whether it is cut off. Its series are suspicions, and Prometheus decides.
"""

from collections.abc import Iterable, Mapping
from typing import Final, NamedTuple

from raft_exporter.core.alerts import Alert, Labels
from raft_exporter.core.past import Topic
from raft_exporter.core.problems.of_writes import BETWEEN_OUTAGES, CONFIRMED
from raft_exporter.core.story import Second
from raft_exporter.core.texts import Details, Texts, resolution_of, texts_of
from raft_exporter.core.writes import WORKING
from raft_exporter.health.alert_timers import PAGE_RANGE
from raft_exporter.health.alerts.gravity import Gravity
from raft_exporter.health.alerts.repair import Repair
from raft_exporter.health.alerts.series import LAST_STEP
from raft_exporter.health.alerts.weight import TextRank
from raft_exporter.health.alerts.witness import Witness
from raft_exporter.health.checks.check import CheckInput
from raft_exporter.health.checks.node import NODE_ISOLATED
from raft_exporter.health.write_sentences import NO_ALL_CLEAR

_JUDGES: Final = Witness.MOST_REPORTS


class ExportedAlert(NamedTuple):
    """An alert as this sidecar exports it."""

    alert: Alert
    texts: Texts
    level: Witness | None
    """How much the sidecar knows. None if a suspicion has ended, which raises nothing by itself."""
    rank: TextRank
    resolution: str = ""

    @property
    def value(self) -> float:
        """The number that Prometheus gets."""
        return (self.level or 0) + self.rank.value


def witness_of(second: Second) -> Witness:
    """Return the value of ``raft_cluster_witness``.

    On slow links, each lone sidecar sees a leader now and then. That must not overrule the others.
    But a single second without proof does not make a sidecar alone.
    """
    moment, alone = second.moment, second.past.of(Topic.UNPROVEN).at_least(CONFIRMED)
    can_judge = alone.calm >= BETWEEN_OUTAGES or (moment.is_proven and moment.hears_most)
    if moment.witnesses.voters and can_judge:
        return Witness.STARTING if moment.is_in_doubt else _JUDGES
    return Witness.ALONE


def repair_of(second: Second) -> Repair | None:
    """Return the value of ``raft_cluster_repair``, which ends the alerts of sidecars that have died.

    If nothing has ended lately, those alerts are about something else, and must stay.
    """
    moment, past = second.moment, second.past
    troubles = (
        past.of(Topic.IN_DOUBT),
        past.of(Topic.AT_RISK),
        *(past.of(Topic.OUT, each) for each in moment.sights),
    )
    has_ended = any(not each.is_true and each.calm < PAGE_RANGE for each in troubles)
    if not has_ended or moment.writes.work not in WORKING or moment.writes.obstacle:
        return None
    return Repair.WRITES if past.of(Topic.AT_RISK).calm < BETWEEN_OUTAGES else Repair.TOLERANCE


def sent_directly(series: Iterable[ExportedAlert], second: Second) -> list[ExportedAlert]:
    """Return the alerts for Alertmanager. Prometheus judges a suspicion, unless this is the only sidecar."""
    return [each for each in series if (each.level or 0) > Witness.ALONE or second.moment.is_only_sidecar]


def next_series(
    exported: Mapping[Labels, ExportedAlert], second: Second, own: str, inputs: CheckInput, details: Details
) -> dict[Labels, ExportedAlert]:
    """Return the series by the labels of their alerts. ``exported`` are those of the last second.

    An alert whose problem has ended does not begin here, because a person may never have heard of it.
    """
    series, witness = {}, witness_of(second)
    for alert in second.alerts:
        before, level = exported.get(alert.labels), _level(alert, second, own, witness)
        if alert.needed_at == second.now and alert.latest in second.problems and level:
            if before or alert.latest.is_due:
                texts = texts_of(alert.latest, second, inputs, details)
                last_word = _if_replaced(alert, level, second, inputs)
                series[alert.labels] = ExportedAlert(
                    alert, texts, level, TextRank.FOUND_WITH_CAUSE, last_word
                )
        elif before and (
            witness is not Witness.ALONE or alert.opened.local or alert.opened.check.is_about_writes
        ):
            series[alert.labels] = _outlasting(before, alert, second, inputs)
    return series


def _if_replaced(alert: Alert, level: Witness, second: Second, inputs: CheckInput) -> str:
    """Return the last message of an alert that may give way to a new one, and then ends without a delay."""
    if alert.opened.gravity is Gravity.MAY_STOP:
        return NO_ALL_CLEAR
    return resolution_of(alert, second, inputs) if alert.own_at < second.now and level is _JUDGES else ""


def _level(alert: Alert, second: Second, own: str, witness: Witness) -> Witness | None:
    """Return the level with which this sidecar raises an alert. None if it leaves that to the others."""
    problem = alert.latest
    if problem.local:
        # Alertmanager sends only the first text, and only a sidecar that sees the fault has its details.
        entry = second.moment.witnesses.row.get(own)
        sees = entry is not None and any((each.check, each.peer) == problem.key for each in entry.seen.faults)
        return _JUDGES if sees else None
    if problem.check is NODE_ISOLATED:
        return _JUDGES if problem.peer == own else None
    if witness is Witness.ALONE:
        can_suspect = alert.opened.check.meaning.claims_no_majority or alert.opened.gravity is Gravity.UNKNOWN
        if can_suspect:
            return witness
        return _JUDGES if alert.is_proven and alert.opened.check.affects_writes else None
    return witness if alert.is_proven else None


def _outlasting(before: ExportedAlert, alert: Alert, second: Second, inputs: CheckInput) -> ExportedAlert:
    """Return a series whose problem is not present. A repeated notification must not repeat its old step."""
    level = before.level if before.level and before.level > Witness.ALONE else None
    if alert.needed_at == second.now and level:
        return before._replace(alert=alert, rank=TextRank.REPORTED)
    rank = TextRank.REPAIRED if second.moment.writes.work in WORKING else TextRank.ENDED
    texts = before.texts._replace(text="", step=LAST_STEP)
    return ExportedAlert(alert, texts, level, rank, resolution_of(alert, second, inputs))
