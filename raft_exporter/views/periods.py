"""Turns the events of the sidecars into periods: from when to when each problem lasted.

The incident report is built from these periods.
"""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from operator import attrgetter, itemgetter
from typing import NamedTuple

from msgspec import Struct
from msgspec.structs import replace

from raft_exporter.health.checks import past_summary
from raft_exporter.health.history.write_periods import Span
from raft_exporter.health.problems.problem import OpenedAlert
from raft_exporter.storage.events import EntryKind
from raft_exporter.views.api_responses import Event
from raft_exporter.views.api_types import CheckView
from raft_exporter.views.times import duration


class DatedAlert(NamedTuple):
    """An alert of a problem, and the Unix time at which it began."""

    at: float
    alert: OpenedAlert

    @property
    def labels(self) -> tuple[tuple[str, ...], bool]:
        """The labels that distinguish the alerts of one problem."""
        return self.alert.missing, self.alert.worsened


class Period(Struct, frozen=True):
    """A time in which a problem was active at a sidecar.

    ``raised`` is the event with which it became active, and ``span`` the Unix times from then until its end.
    """

    raised: Event
    span: Span
    began: float
    """When the problem began. The check became active later, when it was confirmed."""
    alerted: float | None = None
    """When the problem began to alert. None if it has not, or if that is unknown."""
    is_solved: bool = False
    """Whether the problem has ended with a repair.

    False if it is still active, has turned into another problem, or was lost in a restart of the sidecar.
    """
    alerts: tuple[DatedAlert, ...] = ()
    """Each alert of the problem, oldest first. Events from before 0.11.0 have only ``alerted``."""


def pause_at(pauses: Sequence[Span], at: float) -> Span | None:
    """Return the time without a working leader that contains the Unix time ``at``, or None.

    ``pauses`` are all such times, and must be sorted.
    """
    position = bisect_right(pauses, at, key=itemgetter(0))
    return pauses[position - 1] if position and at <= pauses[position - 1][1] else None


def overlapping(spans: Sequence[Span], start: float, end: float) -> Sequence[Span]:
    """Return those of the sorted ``spans`` that overlap the time from ``start`` to ``end``.

    This uses bisection, to keep a long report fast.
    """
    return spans[bisect_left(spans, start, key=itemgetter(1)) : bisect_right(spans, end, key=itemgetter(0))]


def active(events: Sequence[Event], until: float, checks: Iterable[CheckView] = ()) -> Iterator[Period]:
    """Yield a period for each problem in the ``events`` of one sidecar.

    A problem that has not ended lasts until ``until``. The problem's start and the start of its alert then
    come from ``checks``, the problems that are active at that time.
    """
    present: dict[tuple[str | None, str | None], CheckView] = {
        (check.check, check.peer): check for check in checks
    }
    began: dict[tuple[str | None, str | None], Event] = {}
    for event in events:
        key = event.check, event.peer
        if event.kind is EntryKind.CHECK_RAISED:
            began.setdefault(key, event)
        elif event.kind is EntryKind.CHECK_CLEARED and key in began:
            period = _period(
                began.pop(key), event.at, event.before_for or 0.0, event.alerted_for, event.alerts
            )
            yield replace(period, is_solved=not event.replaced_by)
        # A restart of the sidecar ends all periods. A problem that persists is raised again afterwards.
        elif event.kind is EntryKind.STARTED:
            yield from (_period(raised, event.at) for raised in began.values())
            began.clear()
    for key, raised in began.items():
        if check := present.get(key):
            yield _period(raised, until, check.since_seconds, check.alerted_seconds, check.alerts)
        else:
            yield _period(raised, until)


def _period(
    raised: Event,
    end: float,
    lasted: float = 0.0,
    alerted_for: float | None = None,
    alerts: Iterable[OpenedAlert] = (),
) -> Period:
    alerted = None if alerted_for is None else max(end - alerted_for, raised.at)
    dated = _each_once(DatedAlert(max(end - each.age, raised.at), each) for each in alerts)
    return Period(raised, (raised.at, end), min(raised.at, end - lasted), alerted, alerts=dated)


def merged(periods: Iterable[Period]) -> list[Period]:
    """Join the periods in which several sidecars had the same problem. Return them sorted by their start."""
    found: dict[tuple[str | None, str | None], list[Period]] = defaultdict(list)
    for period in sorted(periods, key=attrgetter("began")):
        same = found[period.raised.check, period.raised.peer]
        if same and period.began <= same[-1].span[1]:
            same[-1] = _joined(same[-1], period)
        else:
            same.append(period)
    return sorted((period for same in found.values() for period in same), key=attrgetter("began"))


def _joined(first: Period, second: Period) -> Period:
    last = max(first, second, key=lambda period: period.span[1])
    return replace(
        first,
        raised=min(first.raised, second.raised, key=attrgetter("at")),
        span=(min(first.span[0], second.span[0]), last.span[1]),
        alerted=min((each.alerted for each in (first, second) if each.alerted is not None), default=None),
        is_solved=last.is_solved,
        alerts=_each_once((*first.alerts, *second.alerts)),
    )


def _each_once(alerts: Iterable[DatedAlert]) -> tuple[DatedAlert, ...]:
    """Return the first alert with each set of labels, oldest first. Equal labels are one alert."""
    first: dict[object, DatedAlert] = {}
    for each in sorted(alerts, key=attrgetter("at")):
        first.setdefault(each.labels, each)
    return tuple(first.values())


def lasted_text(start: float, end: float, until: float) -> str:
    """Return the duration of something in a report that ends at ``until``."""
    return f"{duration(end - start)}{', still active' if end == until else ''}"


def summary_of(period: Period, until: float) -> str:
    """Return what was wrong in a period, in a report that ends at ``until``."""
    return period.raised.summary or (period.raised.text if period.span[1] == until else past_text(period))


def past_text(period: Period) -> str:
    """Return what was wrong in a period, in the past tense."""
    raised = period.raised
    return past_summary(raised.check or "", raised.name or raised.peer or "") or raised.text
