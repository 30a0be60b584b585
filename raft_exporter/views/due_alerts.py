"""Works out which problems in an incident report should have notified a person, and when.

The event log says when each problem began to alert. But Alertmanager inhibits many of these alerts, and waits
before it sends a ticket. The sidecars can't know what was really delivered, so this module applies the
inhibit rules and waits of the example configuration.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from operator import attrgetter
from typing import Final, NamedTuple

from raft_exporter.health.alert_timers import GROUP_WAIT, OUTAGE_HELD
from raft_exporter.health.checks import BY_NAME
from raft_exporter.health.checks.check import HealthCheck, Key, Severity
from raft_exporter.health.checks.node import NODE_ISOLATED
from raft_exporter.health.checks.quorum import QUORUM_LOST
from raft_exporter.health.checks.writes_unknown import WRITES_UNKNOWN
from raft_exporter.health.history.write_periods import Span, union, without
from raft_exporter.health.problems.inhibition import is_inhibited
from raft_exporter.views.periods import Period, overlapping, pause_at

_SAME_SCRAPE: Final = 5.0
"""Seconds within which two alerts are assumed to reach Alertmanager together.

So if alert A begins up to this long before alert B, and B inhibits A, then A counts as inhibited from its
start.
"""


class DueAlert(NamedTuple):
    """An alert that should have notified at the Unix time ``at``, and whose problem lasted until ``end``.

    ``problems`` has several periods if the problem returned while the alert was still firing.
    """

    check: HealthCheck
    at: float
    end: float
    problems: tuple[Period, ...]

    @property
    def key(self) -> Key:
        """The check and the member of the alert, for a look-up in the table of inhibitions."""
        return self.check.name, "" if self.check is QUORUM_LOST else self.problems[0].raised.peer or ""

    @property
    def pages(self) -> bool:
        """Whether the alert is a page, and not a ticket."""
        return self.check.severity is Severity.CRITICAL


def due_alerts(problems: Sequence[Period], pauses: Sequence[Span], until: float) -> list[DueAlert]:
    """Return the alerts that should have notified, because no other alert inhibited them, oldest first.

    ``pauses`` are the times in which no sidecar saw a working leader, and the report ends at ``until``.
    """
    by_key = _joined(_alerts(problems, pauses))
    due = []
    for key, alerts in by_key.items():
        inhibiting = (each for other, same in by_key.items() if is_inhibited(key, other) for each in same)
        inhibited = union((each.at - _SAME_SCRAPE, each.end + OUTAGE_HELD) for each in inhibiting)
        for alert in alerts:
            near = overlapping(inhibited, alert.at, alert.end + 1)
            free = without([(alert.at, max(alert.end, alert.at + 1))], near)
            sent = (start for start, end in free if alert.pages or end - start >= GROUP_WAIT or end >= until)
            if (at := next(sent, None)) is not None:
                due.append(alert._replace(at=at))
    return sorted(due, key=attrgetter("at"))


def _alerts(problems: Sequence[Period], pauses: Sequence[Span]) -> Iterator[DueAlert]:
    """Yield an alert for each problem that has alerted, before any inhibition.

    The isolation of a node counts as RaftQuorumLost if no sidecar saw a leader, because Prometheus then pages
    with that alert. RaftWritesUnknown has the same condition: a sidecar only suspects it, so the event log
    does not say that it has alerted.
    """
    for period in problems:
        check = BY_NAME.get(period.raised.check or "")
        is_in_pause = bool(pause_at(pauses, period.raised.at))
        alerted = period.raised.at if check is WRITES_UNKNOWN and is_in_pause else period.alerted
        if check is None or alerted is None:
            continue
        if check is NODE_ISOLATED and is_in_pause:
            check = QUORUM_LOST
        yield DueAlert(check, alerted, period.span[1], (period,))


def _joined(alerts: Iterator[DueAlert]) -> dict[Key, list[DueAlert]]:
    """Return the alerts by check and member. A problem that returns while its alert fires stays one alert."""
    found: dict[Key, list[DueAlert]] = defaultdict(list)
    for alert in sorted(alerts, key=attrgetter("at")):
        same = found[alert.key]
        if same and alert.at <= same[-1].end + OUTAGE_HELD:
            last = same[-1]
            same[-1] = last._replace(end=max(last.end, alert.end), problems=last.problems + alert.problems)
        else:
            same.append(alert)
    return found
