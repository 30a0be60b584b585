"""Lists the alerts that the sidecars have opened in the time of an incident report.

The event log says when each problem got an alert, and with which labels. The sidecars can't know what was
really delivered.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from operator import attrgetter
from typing import NamedTuple

from raft_exporter.health.alert_timers import HELD
from raft_exporter.health.checks import BY_NAME
from raft_exporter.health.checks.check import HealthCheck, Key, Severity
from raft_exporter.health.checks.node import NODE_ISOLATED
from raft_exporter.health.checks.quorum import QUORUM_LOST
from raft_exporter.health.checks.writes_unknown import WRITES_UNKNOWN
from raft_exporter.health.history.write_periods import Span
from raft_exporter.views.periods import DatedAlert, Period, pause_at


class DueAlert(NamedTuple):
    """An alert that should have notified at the Unix time ``at``, and whose problem lasted until ``end``.

    ``problems`` has several periods if the problem returned while the alert was still firing.
    """

    check: HealthCheck
    at: float
    end: float
    problems: tuple[Period, ...]
    record: DatedAlert | None = None
    """What a sidecar has recorded of the alert. None for a suspicion, and in events from before 0.11.0."""
    is_further: bool = False
    """Whether it follows another alert of the same problem, for a graver effect or a further voter."""
    is_replaced: bool = False
    """Whether such an alert follows it."""

    @property
    def key(self) -> Key:
        """The check and the member of the alert."""
        return self.check.name, "" if self.check is QUORUM_LOST else self.problems[0].raised.peer or ""

    @property
    def pages(self) -> bool:
        """Whether the alert is a page, and not a ticket."""
        return self.check.severity is Severity.CRITICAL


def due_alerts(problems: Sequence[Period], pauses: Sequence[Span]) -> list[DueAlert]:
    """Return the alerts of these problems, oldest first.

    ``pauses`` are the times in which no sidecar saw a working leader.
    """
    joined = _joined(_alerts(problems, pauses)).values()
    return sorted((alert for alerts in joined for alert in alerts), key=attrgetter("at"))


def _alerts(problems: Sequence[Period], pauses: Sequence[Span]) -> Iterator[DueAlert]:
    """Yield each alert of each problem.

    The isolation of a node counts as RaftQuorumLost if no sidecar saw a leader, because Prometheus then pages
    with that alert. RaftWritesUnknown has the same condition. A sidecar only suspects these two, so the event
    log does not say when they have alerted.
    """
    for period in problems:
        check = BY_NAME.get(period.raised.check or "")
        is_suspicion = check in (WRITES_UNKNOWN, NODE_ISOLATED) and bool(pause_at(pauses, period.raised.at))
        alerted = period.raised.at if is_suspicion else period.alerted
        if check is None or alerted is None:
            continue
        if check is NODE_ISOLATED and is_suspicion:
            check = QUORUM_LOST
        first, *further = period.alerts or (None,)
        alert = DueAlert(check, alerted, period.span[1], (period,), first)
        for record in filter(None, further):
            yield alert._replace(is_replaced=True)
            alert = alert._replace(at=record.at, record=record, is_further=True)
        yield alert


def _joined(alerts: Iterator[DueAlert]) -> dict[Key, list[DueAlert]]:
    """Return the alerts by check and member. A problem that returns while its alert fires stays one alert."""
    found: dict[Key, list[DueAlert]] = defaultdict(list)
    for alert in sorted(alerts, key=attrgetter("at")):
        same = found[alert.key]
        if same and _continues(alert, same[-1]):
            last = same[-1]
            same[-1] = last._replace(
                end=max(last.end, alert.end),
                problems=last.problems + alert.problems,
                is_replaced=alert.is_replaced,
            )
        else:
            same.append(alert)
    return found


def _continues(alert: DueAlert, last: DueAlert) -> bool:
    has_other_labels = alert.record and last.record and alert.record.labels != last.record.labels
    return alert.at <= last.end + HELD and not (alert.is_further or has_other_labels)
