"""How the pages of today's rule file differ from those of another one."""

from collections.abc import Iterator
from enum import StrEnum
from itertools import pairwise
from typing import Final, NamedTuple

from bench.shared.simulator.spans import Span
from bench.simulation.rule_files.promtool import Pages


class Kind(StrEnum):
    """What today's file does with a page."""

    MISSING = "is missing"
    LATER = "begins later"
    INTERRUPTED = "is interrupted"
    ADDED = "is added"
    EARLIER = "begins earlier"
    ENDS_EARLIER = "ends earlier"
    ENDS_LATER = "ends later"


_REVERSED: Final = {
    Kind.MISSING: Kind.ADDED,
    Kind.LATER: Kind.EARLIER,
    Kind.INTERRUPTED: Kind.ENDS_LATER,
    Kind.ENDS_EARLIER: Kind.ENDS_LATER,
}
"""What today's file does, if the other file has lost a part of today's page."""


class Difference(NamedTuple):
    """In this span, only one of the files has the page."""

    kind: Kind
    page: str
    start: float
    end: float

    def __str__(self) -> str:
        return f"{self.page} {self.kind}: {self.start:g} to {self.end:g} s"


def differences(old: Pages, new: Pages) -> Iterator[Difference]:
    """Yield the differences. Two pages count as the same if their labels are equal and their times meet."""
    for name in sorted({*old, *new}):
        before, after = old.get(name, []), new.get(name, [])
        for span in before:
            yield from (Difference(kind, name, *at) for kind, at in _lost(span, _meeting(span, after)))
        for span in after:
            lost = _lost(span, _meeting(span, before))
            yield from (Difference(_REVERSED[kind], name, *at) for kind, at in lost)


def _meeting(span: Span, others: list[Span]) -> list[Span]:
    return [(start, end) for start, end in others if start <= span[1] and span[0] <= end]


def _lost(span: Span, others: list[Span]) -> Iterator[tuple[Kind, Span]]:
    """Yield the parts of a page that the same pages of the other file lack."""
    if not others:
        yield Kind.MISSING, span
        return
    if span[0] < others[0][0]:
        yield Kind.LATER, (span[0], others[0][0])
    yield from ((Kind.INTERRUPTED, (first[1], second[0])) for first, second in pairwise(others))
    if others[-1][1] < span[1]:
        yield Kind.ENDS_EARLIER, (others[-1][1], span[1])
