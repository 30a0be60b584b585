"""Periods in which writes worked or were blocked. The record of writes keeps them for ``report``.

Each sidecar has two lists of periods: those that it has inferred, and those that the write probes or the Go
observer have measured. For all other times, the answer is unknown. The database stores both lists, and
:func:`impact` combines those of all sidecars.
"""

from collections import deque
from collections.abc import Iterable, Sequence
from typing import Final, NamedTuple, TypeAlias

from msgspec import Struct

Span: TypeAlias = tuple[float, float]
"""The start and the end of a period, as Unix times."""

MAX_PERIODS: Final = 1000
SAMPLE_INTERVAL: Final = 2.0
"""Seconds between two entries of the record while nothing is wrong."""
MAX_GAP: Final = 2 * SAMPLE_INTERVAL
"""The longest gap between two entries, in seconds, that does not interrupt a period."""
_PRECISION: Final = 1.5
"""Seconds by which a measured period of blocked writes can end before the writes really work again."""


class WritePeriod(Struct, frozen=True):
    """Between these Unix times, a sidecar had evidence that writes ``work``, or that they are blocked."""

    start: float
    end: float
    work: bool


class Measurement(NamedTuple):
    """A period in which writes worked (``work``) or were blocked, by the sidecar's monotonic clock."""

    start: float
    end: float
    work: bool

    def in_unix_time(self, offset: float) -> WritePeriod:
        """Return the period in Unix times, which are ``offset`` seconds ahead of the sidecar's clock."""
        return WritePeriod(self.start + offset, self.end + offset, self.work)


def add_observed(periods: deque[WritePeriod], new: WritePeriod) -> None:
    """Add a period that the Go observer has measured. Short gaps to the last period are closed."""
    last = periods[-1] if periods else None
    if last is None or new.start - last.end > MAX_GAP or last.end - new.end > MAX_GAP:
        periods.append(new)
    elif last.work is new.work:
        periods[-1] = WritePeriod(last.start, max(last.end, new.end), new.work)
    elif new.end > last.end:
        periods.append(WritePeriod(last.end if new.work else max(new.start, last.end), new.end, new.work))


class Impact(NamedTuple):
    """When writes were blocked, and when that is unknown."""

    blocked: list[Span]
    unknown: list[Span]


def impact(
    periods: Sequence[WritePeriod], since: float, until: float, measured: Sequence[WritePeriod] = ()
) -> Impact:
    """Return when writes were blocked between two Unix times, and when that is unknown.

    ``periods`` come from the verdicts of all sidecars. Where they contradict each other, the answer is
    unknown. The ``measured`` periods take precedence, with one exception: measured progress does not overrule
    a blocked period, because a leader that works in Raft may still serve no client.
    """
    working, failing = _spans(periods, since, until)
    progress, pauses = _spans(measured, since, until)
    gaps = _bridged(without(pauses, progress))
    estimated = without(failing, working)
    blocked = union([*gaps, *estimated])
    # A short period of working writes between two failures proves nothing: a leader that fails again within
    # seconds may never have served a client.
    proven = [
        (start, end)
        for start, end in without(working, failing)
        if end - start > 2 * MAX_GAP or start - since <= MAX_GAP or until - end <= MAX_GAP
    ]
    unknown = without([(since, until)], union([*blocked, *proven, *progress]))
    edges = {at for span in blocked for at in span} - {at for span in gaps for at in span}
    return Impact(
        blocked, [(start, end) for start, end in unknown if end - start > MAX_GAP or {start, end} & edges]
    )


def _spans(periods: Sequence[WritePeriod], since: float, until: float) -> tuple[list[Span], list[Span]]:
    """Return when writes worked, and when they were blocked."""
    working, failing = (
        union((max(period.start, since), min(period.end, until)) for period in periods if period.work is work)
        for work in (True, False)
    )
    return working, failing


def _bridged(gaps: Sequence[Span]) -> list[Span]:
    """Join the blocked periods that are at most ``_PRECISION`` apart.

    An example is a hung leader, and the election after that leader is killed.
    """
    return [
        (start, end - _PRECISION) for start, end in union((start, end + _PRECISION) for start, end in gaps)
    ]


def union(spans: Iterable[Span]) -> list[Span]:
    """Join time spans that overlap, and sort them."""
    joined: list[Span] = []
    for start, end in sorted(span for span in spans if span[0] <= span[1]):
        if joined and start <= joined[-1][1]:
            joined[-1] = joined[-1][0], max(joined[-1][1], end)
        else:
            joined.append((start, end))
    return joined


def without(spans: Sequence[Span], removed: Sequence[Span]) -> list[Span]:
    """Return the parts of ``spans`` that are not in ``removed``. Both are results of :func:`union`."""
    parts, cuts = [], deque(cut for cut in removed if cut[0] < cut[1])
    for first, end in spans:
        start = first
        while cuts and cuts[0][0] < end:
            parts.append((start, cuts[0][0]))
            start = max(start, cuts[0][1])
            if start > end:
                break
            cuts.popleft()
        parts.append((start, end))
    return [(start, end) for start, end in parts if start < end]
