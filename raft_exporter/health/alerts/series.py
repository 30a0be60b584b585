"""Turns the open alerts into the series of ``raft_cluster_alert``, and rates how much the sidecar knows.

A sidecar that is alone can't know whether it is cut off. Its series are suspicions, and Prometheus decides.
The metrics and the direct alerts to Alertmanager both read these series.
"""

from collections.abc import Iterable, Mapping
from typing import Final, NamedTuple

from msgspec.structs import replace

from raft_exporter.health.alert_timers import PAGE_RANGE, USUAL_SCRAPE, WAIT_FOR_DETAILS
from raft_exporter.health.alerts.gravity import Gravity
from raft_exporter.health.alerts.open_alerts import Alert, Labels
from raft_exporter.health.alerts.repair import Repair
from raft_exporter.health.alerts.weight import TextRank, Weight
from raft_exporter.health.alerts.witness import Witness
from raft_exporter.health.checks.check import Severity
from raft_exporter.health.checks.node import NODE_ISOLATED, TEST_ALERT
from raft_exporter.health.moment.writes import WORKING, Work
from raft_exporter.health.outages import BETWEEN_OUTAGES
from raft_exporter.health.past import Topic
from raft_exporter.health.playback import Second
from raft_exporter.health.problems.of_writes import CONFIRMED
from raft_exporter.health.problems.problem import Phase, Problem
from raft_exporter.health.texts.held_stops import held_stops_of, with_held_stops
from raft_exporter.health.texts.names import known
from raft_exporter.health.texts.resolution import resolution_of
from raft_exporter.health.texts.wording import Writer
from raft_exporter.health.write_sentences import NO_ALL_CLEAR

LABEL_LENGTH: Final = 200
"""The maximum length of a label value, in characters.

A value above the limit of a scrape job makes the whole scrape fail.
"""
LAST_STEP: Final = "Run raft-exporter health on a host of the cluster to see the present state."
"""The advice in an alert whose problem has ended. The dashboards recognize such an alert by this text."""
_JUDGES: Final = Witness.MOST_REPORTS


class AlertSeries(NamedTuple):
    """An open alert as this sidecar exports it. Times are seconds of its observed clock."""

    problem: Problem
    """The problem that has opened the alert, with the present texts."""
    weight: Weight
    since: float
    held_until: float
    """Until when the alert surely stays open, unless an override mutes it."""
    missing: tuple[str, ...] = ()
    worsened: bool = False
    resolution: str = ""
    """The text for the resolved notification. Empty if there is none yet."""

    @property
    def has_ended(self) -> bool:
        """Whether the problem has ended, although its series is still exported."""
        return self.problem.phase is Phase.RESOLVED

    @property
    def is_suspicion(self) -> bool:
        """Whether Prometheus decides if the alert fires."""
        return (self.weight.level or 0) <= Witness.ALONE


def witness_of(second: Second, *, is_member: bool = True) -> Witness:
    """Return the value of ``raft_cluster_witness``.

    On slow links, each lone sidecar sees a leader now and then. That must not overrule the others.
    But a single second without proof does not make a sidecar alone.
    """
    if not is_member:
        return Witness.NO_MEMBER
    moment, alone = second.moment, second.past.of(Topic.UNPROVEN).at_least(CONFIRMED)
    can_judge = alone.calm >= BETWEEN_OUTAGES or (moment.is_proven and moment.hears_most)
    if moment.witnesses.voters and can_judge:
        return Witness.STARTING if moment.is_in_doubt else _JUDGES
    return Witness.ALONE


def repair_of(second: Second) -> Repair | None:
    """Return the value of ``raft_cluster_repair``, which ends the alerts of sidecars that have died.

    If nothing has ended lately, those alerts are about something else, and must stay. A repair still counts
    during the next outage, or the last sample of a dead process would bring its good news back. It does not
    count while the sidecars can't judge, because only those samples may keep a page open then.
    """
    moment, past = second.moment, second.past
    if not moment.is_proven or moment.writes.work is Work.UNKNOWN:
        return None
    troubles = (
        past.of(Topic.IN_DOUBT),
        past.of(Topic.AT_RISK),
        *(past.of(Topic.OUT, each) for each in moment.sights),
    )
    works = moment.writes.work in WORKING and not moment.writes.obstacle
    # Before another outage, writes must have worked for long enough to make it a new one.
    latest = past.now if works else past.of(Topic.WORKING).end - BETWEEN_OUTAGES
    if not any(past.now - PAGE_RANGE < span.end <= latest for each in troubles for span in each.spans):
        return None
    return Repair.TOLERANCE if works and past.of(Topic.AT_RISK).calm >= BETWEEN_OUTAGES else Repair.WRITES


def sent_directly(series: Iterable[AlertSeries], second: Second) -> list[AlertSeries]:
    """Return the alerts for Alertmanager. Prometheus judges a suspicion, unless this is the only sidecar."""
    return [each for each in series if not each.is_suspicion or second.moment.is_only_sidecar]


def next_series(
    exported: Mapping[Labels, AlertSeries], writer: Writer, witness: Witness
) -> dict[Labels, AlertSeries]:
    """Return the series by the labels of their alerts. ``exported`` are those of the last second.

    An alert whose problem has ended does not begin here, because a person may never have heard of it.
    """
    series, second = {}, writer.second
    for alert in second.alerts:
        before, level = exported.get(alert.labels), _level(alert, writer, witness)
        is_needed = alert.needed_at == second.now
        if is_needed and alert.latest in second.problems and level:
            if before or (alert.latest.is_due and writer.knows(alert.opened)):
                series[alert.labels] = _present(alert, before, level, writer)
        elif before and (witness > Witness.ALONE or alert.opened.local or alert.opened.check.is_about_writes):
            series[alert.labels] = _outlasting(before, alert, writer)
        elif is_needed and _takes_over(alert, writer, witness):
            problem = writer.unverified(alert.latest)
            series[alert.labels] = _series(alert, problem, Weight(_JUDGES, TextRank.OUTDATED), writer)
    return series


def _takes_over(alert: Alert, writer: Writer, witness: Witness) -> bool:
    """Return whether to begin the series of an alert whose fault no sidecar can see at present."""
    problem, second = alert.latest, writer.second
    if problem in second.problems or not writer.knows(alert.opened):
        return False
    if problem.local:
        return witness is _JUDGES or problem.local[0] == writer.own
    return witness is _JUDGES and alert.is_proven and second.moment.writes.work in WORKING


def _series(alert: Alert, shown: Problem, weight: Weight, writer: Writer) -> AlertSeries:
    """Return a series with the labels of an alert, and the texts of the problem that is ``shown``."""
    opened, now = alert.opened, writer.second.now
    return AlertSeries(
        replace(shown, check=opened.check, peer=opened.peer, name=writer.name_of(opened)),
        weight,
        writer.observed(alert.since),
        writer.observed(now + alert.stays_for(now)),
        known(writer.inputs, opened.missing),
        alert.worsened,
    )


def _present(alert: Alert, before: AlertSeries | None, level: Witness, writer: Writer) -> AlertSeries:
    inputs = writer.inputs
    stops = held_stops_of(inputs.state, inputs.now, inputs.sidecar.unix_time)
    lacks_details = alert.latest.local and not writer.details_of(alert.latest)
    weight = Weight(level, TextRank.OUTDATED if lacks_details else TextRank.PRESENT)
    series = _series(alert, with_held_stops(writer.worded(alert.latest), stops), weight, writer)
    if before:  # with other labels, as after the sidecar has forgotten a member, it would be a new alert
        problem = replace(series.problem, name=before.problem.name)
        series = series._replace(problem=problem, missing=before.missing)
    # An alert that may give way to a new one ends without a delay, and so needs its last message now.
    if alert.opened.gravity is Gravity.MAY_STOP:
        return series._replace(resolution=NO_ALL_CLEAR)
    is_replaced = alert.own_at < writer.second.now and level is _JUDGES
    if is_replaced or alert.opened.check is TEST_ALERT:
        return series._replace(resolution=resolution_of(alert, writer))
    return series


def _level(alert: Alert, writer: Writer, witness: Witness) -> Witness | None:
    """Return the level with which this sidecar raises an alert. None if it leaves that to the others."""
    problem = alert.latest
    if problem.local:
        # Alertmanager sends only the first text, and only a sidecar that sees the fault has its details. The
        # others follow later, because Prometheus may not reach that one.
        wait = USUAL_SCRAPE if problem.check.severity is Severity.CRITICAL else WAIT_FOR_DETAILS
        follows = witness is _JUDGES and writer.second.now - alert.since >= wait
        return _JUDGES if follows or writer.details_of(problem) else None
    if problem.check is NODE_ISOLATED:
        return _JUDGES if problem.peer == writer.own else None
    if witness is Witness.ALONE:
        can_suspect = alert.opened.check.meaning.claims_no_majority or alert.opened.gravity is Gravity.UNKNOWN
        if can_suspect:
            return witness
        return _JUDGES if alert.is_proven and alert.opened.check.affects_writes else None
    return witness if alert.is_proven else None


def _outlasting(before: AlertSeries, alert: Alert, writer: Writer) -> AlertSeries:
    """Return a series whose problem is not present. A repeated notification must not repeat its old step."""
    second, level = writer.second, None if before.is_suspicion else before.weight.level
    held = before._replace(held_until=writer.observed(second.now + alert.stays_for(second.now)))
    if alert.needed_at == second.now and level:
        return held._replace(weight=Weight(level, TextRank.OUTDATED))
    rank = TextRank.REPAIRED if second.moment.writes.work in WORKING else TextRank.ENDED
    problem = replace(before.problem, phase=Phase.RESOLVED, text="", step=LAST_STEP)
    return held._replace(problem=problem, weight=Weight(level, rank), resolution=resolution_of(alert, writer))
