"""Adds up the time in which writes were bad, so that a fault which comes and goes still notifies.

Each health check has a clock of its own, and a fault can stay below all of them. For example, writes stop for
22 s of each minute: no outage is long enough to page. This window is the last resort for such faults.
"""

from collections import deque
from typing import Final

from raft_exporter.cluster.states import NEVER
from raft_exporter.health.history.write_periods import MAX_GAP
from raft_exporter.health.history.write_record import WriteRecord

WINDOW: Final = 900.0
_FOR_TICKET: Final = 180.0
"""Seconds of the window in which writes must be slow or blocked for a ticket.

Routine work reaches 132 s, if each of five voters loses its power while it leads.
"""
_TICKET_CALM: Final = 300.0
"""Seconds of good writes after which the ticket ends. Outages of 40 s reach its limit if 160 s apart."""
_FOR_PAGE: Final = 300.0
"""Seconds of the window in which writes must be blocked for a page."""
_PAGE_CALM: Final = 120.0
"""The same as ``_TICKET_CALM`` for the page, whose limit needs outages that are at most 80 s apart."""


class Tally:
    """Counts the seconds of one kind in the window. ``limit`` of them are a problem, until ``calm`` pass."""

    def __init__(self, limit: float, calm: float) -> None:
        self.since: float | None = None
        """When the first counted time began. None while there is no problem."""
        self._limit, self._calm = limit, calm
        self._spans: deque[tuple[float, float]] = deque()
        self._now = NEVER

    @property
    def seconds(self) -> float:
        """The counted seconds in the window."""
        return sum(end - max(start, self._now - WINDOW) for start, end in self._spans)

    @property
    def in_words(self) -> str:
        """The counted time as a phrase, such as "3 of the last 15 minutes"."""
        return f"{max(round(self.seconds / 60), 1)} of the last {WINDOW / 60:.0f} minutes"

    def update(self, start: float | None, now: float, *, told_at: float, may_begin: bool = True) -> None:
        """Count the time from ``start`` until ``now``, or nothing if ``start`` is None.

        ``told_at`` is when another notification last covered the writes. The time up to then does not count
        for a new problem, or this notification would follow the repair.
        """
        spans, self._now = self._spans, now
        if start is not None:
            while spans and start <= spans[-1][1]:
                start = min(start, spans.pop()[0])
            spans.append((start, now))
        if self.since is not None and (not spans or now - spans[-1][1] >= self._calm):
            self.since = None
            spans.clear()
        while spans and (now - spans[0][1] >= WINDOW or (self.since is None and spans[0][0] <= told_at)):
            spans.popleft()
        if self.since is None and may_begin and self.seconds >= self._limit:
            self.since = spans[0][0]


class BadTime:
    """The time of the last 15 minutes in which the write probes have shown slow or blocked writes."""

    def __init__(self) -> None:
        self.slow_or_blocked = Tally(_FOR_TICKET, _TICKET_CALM)
        self.blocked = Tally(_FOR_PAGE, _PAGE_CALM)
        """Only the writes that have failed, or have taken over 5 s. Slow writes that work never page."""
        self._updated_at = NEVER

    def update(
        self, writes: WriteRecord, now: float, *, woke_at: float, paged_at: float, warned_at: float
    ) -> None:
        """Count the time up to ``now``.

        ``woke_at`` is when this sidecar began to watch. ``paged_at`` is when an outage last paged, and
        ``warned_at`` when the ticket about steadily slow writes was last open.
        """
        probes, before, self._updated_at = writes.probes, max(self._updated_at, now - MAX_GAP), now

        def watched(start: float | None) -> float | None:
            return None if start is None else max(start, woke_at)

        is_slow = probes.are_slow and writes.latest.inference.work
        bad_since = probes.interrupted_since
        if bad_since is None and is_slow:
            bad_since = before
        # The ticket does not begin during an outage, because that outage may still page.
        self.slow_or_blocked.update(
            watched(bad_since), now, told_at=max(paged_at, warned_at), may_begin=not probes.fail
        )
        self.blocked.update(watched(probes.failing_since), now, told_at=paged_at)
