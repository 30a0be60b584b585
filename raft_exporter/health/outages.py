"""When writes were blocked. The status, the last message, the metrics and ``report`` all read this."""

from collections import deque
from collections.abc import Iterable, Iterator
from typing import Final

from raft_exporter.health.history.write_periods import (
    MAX_PERIODS,
    Measurement,
    WritePeriod,
    add_observed,
    union,
    without,
)
from raft_exporter.health.inputs.write_probe import FAILED_AFTER
from raft_exporter.health.moment.writes import Obstacle, Work
from raft_exporter.health.observing.observer import COMMIT_COUNTS, NOTICED_AFTER, STUCK_AFTER
from raft_exporter.health.past import Past, TimeSpan, Topic, Trace

BETWEEN_OUTAGES: Final = 10
"""Seconds for which writes must work between two outages. With fewer, the two are one."""
_UNNOTICED: Final = {
    **dict.fromkeys((Obstacle.PROBES_FAIL, Obstacle.PROBES_LATE), FAILED_AFTER),
    **dict.fromkeys((Obstacle.NOT_COMMITTING, Obstacle.NOT_APPLYING), STUCK_AFTER),
    Obstacle.NOT_FORWARDED: 15,  # the rarest test of forwarding runs every 20 s
}
"""Seconds that an outage has lasted before its obstacle shows, if that is not the failure detector's 2 s."""
_REWRITTEN: Final = 600
"""Seconds for which the record follows the past. Late observations can still change that time."""


def outages(past: Past) -> Trace:
    """Return the times in which writes were blocked, each from before its first sign."""
    blocked, spans = past.of(Work.BLOCKED), []
    for start, end in past.of(Topic.INTERRUPTED).overlapping(blocked).spans:
        first = blocked.since(start).start
        obstacles = (each for each in _UNNOTICED if past.of(each).since(first).start == first)
        noticed = first - next((_UNNOTICED[each] for each in obstacles), NOTICED_AFTER)
        spans.append((min(start - NOTICED_AFTER, noticed), end))
    return Trace(tuple(TimeSpan(*span) for span in union(spans)), past.now)


def last_outage(past: Past) -> Trace:
    """Return the present outage, or else the last one."""
    return outages(past).episode(BETWEEN_OUTAGES)


class WriteRecord:
    """The periods of working and of blocked writes, as Unix times. They outlast the log."""

    def __init__(self) -> None:
        self.inferred: deque[WritePeriod] = deque(maxlen=MAX_PERIODS)
        """The periods that the sidecars have proven."""
        self.blocked_seconds = 0.0
        """The time since the sidecar's start in which the write probes failed, or waited for over 2 s."""
        self._probed: deque[WritePeriod] = deque(maxlen=MAX_PERIODS)
        self._observed: deque[WritePeriod] = deque(maxlen=MAX_PERIODS)

    @property
    def measured(self) -> list[WritePeriod]:
        """The periods that the write probes or the Go observer have shown, even to a lone sidecar."""
        return sorted((*self._probed, *self._observed), key=lambda period: period.start)[-MAX_PERIODS:]

    def restore(self, inferred: Iterable[WritePeriod], measured: Iterable[WritePeriod] = ()) -> None:
        """Add the stored periods from before the start of this sidecar."""
        self.inferred = deque((*inferred, *self.inferred), maxlen=MAX_PERIODS)
        self._probed = deque((*measured, *self._probed), maxlen=MAX_PERIODS)

    def observe(self, period: Measurement, offset: float) -> None:
        """Record a period that the Go observer has measured. ``offset`` converts it to Unix times."""
        add_observed(self._observed, period.in_unix_time(offset))

    def count(self, past: Past, seconds: int) -> None:
        """Count the last ``seconds``, if writes are interrupted. An interruption shows only after 2 s."""
        if past.of(Work.GOOD).is_true:
            return  # a suspect leader interrupts nothing while the probes are quick
        traces = (past.of(topic) for topic in (Topic.INTERRUPTED, Obstacle.ONE_PROBE_FAILS))
        if lasted := [each.lasted for each in traces if each.is_true]:
            self.blocked_seconds += seconds + (NOTICED_AFTER if max(lasted) < seconds else 0)

    def follow(self, past: Past, offset: float) -> None:
        """Take the recent periods from the ``past``. ``offset`` converts its times to Unix times."""
        since = max(past.now - _REWRITTEN, past.began)

        def spans(*traces: Trace) -> list[tuple[float, float]]:
            return union(
                (start, min(end, past.now)) for each in traces for start, end in each.since(since).spans
            )

        blocked, unseen = outages(past), past.of(Topic.UNSEEN)
        # Writes may have stopped just after the last commit, long before the sidecars doubt them.
        doubted = past.of(Obstacle.LEADER_UNWATCHED).earlier(COMMIT_COUNTS)
        paused = past.of(Topic.INTERRUPTED).earlier(NOTICED_AFTER)
        working = without(
            spans(past.of(Topic.WORKING)), spans(blocked, paused, doubted, past.of(Topic.ASSUMED))
        )
        unproven = past.of(Topic.UNPROVEN).earlier(FAILED_AFTER)
        proven = without(spans(blocked), spans(unseen, unproven))
        _rewrite(self.inferred, since + offset, _periods(working, proven, offset))
        probed = past.of(Topic.PROBED)
        unprobed = without([(since, past.now)], spans(probed))
        measured = without(spans(blocked.overlapping(probed), _pauses(past)), spans(unseen))
        _rewrite(self._probed, since + offset, _periods(without(working, unprobed), measured, offset))


def _pauses(past: Past) -> Trace:
    """Return when the write probes have waited just after a quick write. Slow writes are no pauses."""
    quick_until = {end for _, end in past.of(Work.GOOD).spans}
    interrupted = past.of(Topic.INTERRUPTED).overlapping(past.of(Topic.PROBED))
    # If a single probe has waited and then failed, the fault may be that only its server can't forward.
    doubted_from = {start for start, _ in past.of(Obstacle.ONE_PROBE_FAILS).spans}
    pauses = (
        span for span in interrupted.spans if span.start in quick_until and span.end not in doubted_from
    )
    return Trace(tuple(pauses), past.now).earlier(NOTICED_AFTER)


def _periods(
    working: Iterable[tuple[float, float]], blocked: Iterable[tuple[float, float]], offset: float
) -> Iterator[WritePeriod]:
    found = [*((*span, True) for span in working), *((*span, False) for span in blocked)]
    return (WritePeriod(start + offset, end + offset, work) for start, end, work in sorted(found))


def _rewrite(periods: deque[WritePeriod], since: float, new: Iterable[WritePeriod]) -> None:
    """Replace all that follows the time ``since``."""
    while periods and periods[-1].end > since:
        last = periods.pop()
        if last.start < since:
            periods.append(WritePeriod(last.start, since, last.work))
    for period in new:
        goes_on = bool(periods) and periods[-1].work is period.work and period.start - periods[-1].end < 0.5
        periods.append(WritePeriod(periods.pop().start, period.end, period.work) if goes_on else period)
