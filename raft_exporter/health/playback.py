"""Plays the log, one second after the other. The results are only a cache."""

from collections import deque
from collections.abc import Iterator, Sequence
from math import floor, inf
from typing import Final, NamedTuple

from raft_exporter.cluster.observation import Condition
from raft_exporter.cluster.observation_log import WINDOW, Log, Row
from raft_exporter.health.alerts.open_alerts import Alert, next_alerts, older_alerts
from raft_exporter.health.checks.leader import RECURRING
from raft_exporter.health.moment.moment import ClusterMoment, assess
from raft_exporter.health.past import STEADY, Past, Topic, conditions_of
from raft_exporter.health.problems import of_hosts, problems_of
from raft_exporter.health.problems.present import WRITES, PresentProblem

_NOTHING: Final = assess({})


class Second(NamedTuple):
    """All that follows from the log up to one second."""

    past: Past
    moment: ClusterMoment = _NOTHING
    problems: tuple[PresentProblem, ...] = ()
    alerts: tuple[Alert, ...] = ()

    @property
    def now(self) -> int:
        """The time of this second."""
        return self.past.now

    def then(self, moment: ClusterMoment, conditions: frozenset[Condition]) -> Second:
        """Return the next second, in which the ``conditions`` of a ``moment`` are true."""
        began: dict[Condition, float] = {}
        for node, seen in moment.witnesses.seen.items():
            for topic, subject, at in seen.began:
                start = at + moment.witnesses.row[node].offset
                began[topic, subject] = min(start, began.get((topic, subject), inf))
        past = self.past.then(conditions.union(_paged(self.alerts, self.now)), began)
        problems = problems_of(moment, past)
        return Second(past, moment, problems, next_alerts(self.alerts, problems, moment, past))


def _paged(alerts: Sequence[Alert], now: int) -> Iterator[Condition]:
    """Yield whether a person knows of an outage. The waits and counts begin again after that."""
    for alert in alerts:
        if alert.opened.subject == WRITES and alert.needed_at == now and alert.is_surely_sent:
            yield Topic.PAGED, ""
            if alert.opened.cause is not RECURRING:
                yield Topic.PAGED, STEADY


def _first(log: Log, past: Past) -> Second:
    """Return the second before those that are played. It has the alerts of sidecars that are long silent."""
    problems = of_hosts.left_behind(log, assess(log.row(past.now)), past)
    return Second(past, alerts=older_alerts(problems, past.now))


class Playback:
    """The seconds of the last 15 minutes."""

    def __init__(self) -> None:
        self._seconds: deque[Second] = deque(maxlen=WINDOW)
        self._row: Row = {}
        self._assessed: tuple[ClusterMoment, frozenset[Condition]] = _NOTHING, conditions_of(_NOTHING)

    def until(self, log: Log, now: float) -> Second:
        """Return the last whole second before ``now``. Seconds with late observations are played again."""
        seconds, last = self._seconds, floor(now)
        if seconds and seconds[-1].now < last - WINDOW:
            seconds.clear()
        # The first second of a whole window stays, because it has the alerts that are older than the log.
        kept = 1 if len(seconds) == WINDOW else 0
        while len(seconds) > kept and seconds[-1].now >= log.changed_from:
            seconds.pop()
        log.changed_from = inf
        if not seconds:
            began = floor(min(log.start, last))
            seconds.append(_first(log, Past(began, max(began, last - WINDOW))))
        while seconds[-1].now < last:
            seconds.append(seconds[-1].then(*self._assess(log.row(seconds[-1].now + 1))))
        return seconds[-1]

    def preview(self, log: Log, now: float) -> Second:
        """Return the second that has begun, for the views. Call :meth:`until` first.

        Its alerts are those of the last whole second, because an alert must not be taken back.
        """
        last, (moment, conditions) = self._seconds[-1], self._assess(log.row(now))
        return last if moment is last.moment else last.then(moment, conditions)._replace(alerts=last.alerts)

    def _assess(self, row: Row) -> tuple[ClusterMoment, frozenset[Condition]]:
        if row != self._row:
            moment = assess(row)
            self._row, self._assessed = row, (moment, conditions_of(moment))
        return self._assessed
