"""Plays the log, one second after the other. The results are only a cache."""

from collections import deque
from collections.abc import Iterator, Sequence
from math import floor, inf
from typing import Final, NamedTuple

from raft_exporter.core.alerts import Alert, next_alerts
from raft_exporter.core.log import WINDOW, Log, Row
from raft_exporter.core.moment import ClusterMoment, assess
from raft_exporter.core.observation import Condition
from raft_exporter.core.past import STEADY, Past, Topic, conditions_of
from raft_exporter.core.problems import problems_of
from raft_exporter.core.problems.problem import WRITES, PresentProblem
from raft_exporter.health.checks.leader import RECURRING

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
        minutes: dict[Condition, int] = {}
        for seen in moment.witnesses.seen.values():
            minutes |= {key: max(age, minutes.get(key, 0)) for key, age in seen.minutes.items()}
        past = self.past.then(conditions.union(_paged(self.alerts, self.now)), minutes)
        problems = problems_of(moment, past)
        return Second(past, moment, problems, next_alerts(self.alerts, problems, moment, past.now))


def _paged(alerts: Sequence[Alert], now: int) -> Iterator[Condition]:
    """Yield whether a person knows of an outage. The waits and counts begin again after that."""
    for alert in alerts:
        if alert.opened.subject == WRITES and alert.needed_at == now and alert.is_surely_sent:
            yield Topic.PAGED, ""
            if alert.opened.cause is not RECURRING:
                yield Topic.PAGED, STEADY


class Story:
    """The seconds of the last 15 minutes."""

    def __init__(self) -> None:
        self._seconds: deque[Second] = deque(maxlen=WINDOW)
        self._row: Row = {}
        self._assessed: tuple[ClusterMoment, frozenset[Condition]] = _NOTHING, frozenset()

    def until(self, log: Log, now: float) -> Second:
        """Return the last whole second before ``now``. Seconds with late observations are played again."""
        seconds, last = self._seconds, floor(now)
        while seconds and (seconds[-1].now >= log.changed_from or seconds[-1].now < last - WINDOW):
            seconds.pop()
        log.changed_from = inf
        if not seconds:
            began = floor(min(log.start, last))
            seconds.append(Second(Past(began, max(began, last - WINDOW))))
        while seconds[-1].now < last:
            if (row := log.row(seconds[-1].now + 1)) != self._row:
                moment = assess(row)
                self._row, self._assessed = row, (moment, conditions_of(moment))
            seconds.append(seconds[-1].then(*self._assessed))
        return seconds[-1]
