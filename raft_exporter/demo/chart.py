"""The chart on the page of the demo: the writes of the client, and when a fault was detected and paged."""

from collections.abc import Iterable, Iterator, Sequence
from typing import Final, Literal

from msgspec import Struct

from raft_exporter.demo.timeline import RESOLVED, Notice
from raft_exporter.demo.writer import Write

_SHORTEST: Final = 60.0
_LONGEST: Final = 300.0
_BEFORE_FAULT: Final = 10.0
"""Seconds before the latest fault that the chart shows.

To keep them visible, the chart's period grows from ``_SHORTEST`` up to ``_LONGEST`` seconds.
"""
_PAGER: Final = "Alertmanager: pager"


class WriteSpan(Struct, frozen=True):
    """A number of consecutive ``writes`` with the same result, between two Unix times."""

    start: float
    end: float
    committed: bool
    writes: int


class Mark(Struct, frozen=True):
    """A marker on the chart at the Unix time ``at``, such as the start of a fault or its detection."""

    at: float
    kind: Literal["fault", "detected", "paged", "healed"]


class Chart(Struct, frozen=True):
    """The writes and the marks between two Unix times, in order of time."""

    start: float
    end: float
    spans: tuple[WriteSpan, ...]
    marks: tuple[Mark, ...]


def chart(now: float, writes: Iterable[Write], marks: Iterable[Mark]) -> Chart:
    """Return the chart that ends at the Unix time ``now``."""
    ordered = sorted(marks, key=lambda mark: mark.at)
    fault = max((mark.at for mark in ordered if mark.kind == "fault"), default=now)
    start = now - min(max(now - fault + _BEFORE_FAULT, _SHORTEST), _LONGEST)
    spans = _spans([write for write in writes if write.ended > start], start)
    return Chart(start, now, spans, tuple(mark for mark in ordered if mark.at >= start))


def pages(notices: Iterable[Notice]) -> Iterator[Mark]:
    """Yield a marker on the chart for each alert that reached the pager."""
    return (Mark(each.at, "paged") for each in notices if each.source == _PAGER and RESOLVED not in each.text)


def _spans(writes: Sequence[Write], start: float) -> tuple[WriteSpan, ...]:
    """Merge consecutive writes with the same result into spans.

    Each span begins where the previous one ends, so that the client's pauses leave no gaps in the chart.
    """
    spans: list[WriteSpan] = []
    for write in writes:
        if spans and spans[-1].committed == write.committed:
            spans[-1] = WriteSpan(spans[-1].start, write.ended, write.committed, spans[-1].writes + 1)
        else:
            began = spans[-1].end if spans else max(write.began, start)
            spans.append(WriteSpan(began, write.ended, write.committed, 1))
    return tuple(spans)
