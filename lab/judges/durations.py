"""Each start and each duration that the product states about an outage is true.

The rules are pure functions of the true outages, which are sorted and do not overlap. Times are in seconds.
A figure may be wrong by 10 s, or by a tenth if that is more.
"""

import re
from collections.abc import Iterator, Sequence
from math import inf
from typing import Final, NamedTuple

from lab.judges.belief import NOTICED, Heard, written_after

TOLERANCE: Final = 10.0
_BRIEF: Final = 10.0
"""Two outages with fewer seconds of working writes between them may be stated as one, or as two."""

DURATION: Final = re.compile(
    r"less than a minute|about (?P<about>[\d.]+) (?P<unit>seconds|minutes|hours)"
    r"|(?P<exact>\d+ (?:h|min|s)\b(?: \d+ (?:min|s)\b)?)"
)
_AFTER: Final = "Writes work again, after "
_UNITS: Final = {"s": 1, "min": 60, "h": 3600, "seconds": 1, "minutes": 60, "hours": 3600}
_ROUNDED_TO: Final = {"seconds": 10, "minutes": 60, "hours": 360}

Span = tuple[float, float]


class Age(NamedTuple):
    """A sidecar says ``at`` a time that the outage began ``seconds`` ago."""

    at: float
    seconds: float
    watched_since: float = -inf
    """No sidecar that it hears from has been running for longer. It may miss what happened before."""


def is_close(stated: Span, true: Span) -> bool:
    """Return whether a stated figure is right. Both figures are ranges, from the least to the most."""
    return true[0] - _tolerance(true[0]) <= stated[1] and stated[0] <= true[1] + _tolerance(true[1])


def seconds_in(text: str) -> Span | None:
    """Return the least and the most seconds that the first duration in a text stands for.

    A figure with "about" is rounded up, so "about 4 minutes" stands for 180 to 240 s.
    """
    if (found := DURATION.search(text)) is None:
        return None
    if found["about"]:
        most = float(found["about"]) * _UNITS[found["unit"]]
        return most - _ROUNDED_TO[found["unit"]], most
    if found["exact"]:
        seconds = sum(int(number) * _UNITS[unit] for number, unit in re.findall(r"(\d+) (\w+)", found[0]))
        return seconds, seconds
    return 0.0, 60.0


def true_ages(age: Age, outages: Sequence[Span]) -> list[Span]:
    """Return the ages that a sidecar may state. It can need some seconds to notice the latest outage."""
    begun = [each for each in outages if each[0] <= age.at]
    return [
        (age.at - max(run[0][0], min(age.watched_since, run[-1][1])), age.at - run[0][0])
        for run in _latest_runs(begun, age.at - NOTICED)
    ]


def wrong_lengths(
    heard: Sequence[Heard], outages: Sequence[Span], delay: float
) -> Iterator[tuple[Heard, str]]:
    """Yield each "Writes work again, after ..." that does not state the length of the last outage.

    ``delay`` is a scrape, an evaluation and ``group_wait``.
    """
    for message in (each for each in heard if not each.firing):
        if stated := seconds_in(message.resolution.partition(_AFTER)[2]):
            begun = [each for each in outages if each[0] <= message.at]
            runs = _latest_runs(begun, written_after(message, delay))
            lengths = [(_total(run), run[-1][1] - run[0][0]) for run in runs]
            if not any(is_close(stated, each) for each in lengths or [(0.0, 0.0)]):
                yield message, f"the outage took {in_words(lengths)}"


def wrong_periods(
    blocked: Sequence[Span], unknown: Sequence[Span], outages: Sequence[Span], allowed: Sequence[Span]
) -> Iterator[str]:
    """Yield what is wrong with the periods that a report calls ``blocked`` and ``unknown``.

    Together they must cover each outage. A blocked period must lie within the ``allowed`` times, which are
    the outages and the other times that may count as blocked.
    """
    joined = [(run[0][0], run[-1][1]) for run in _runs(allowed)]
    for start, end in blocked:
        true = _common((start, end), joined)
        if not is_close((end - start, end - start), (true, true)):
            yield f"blocked from {start:.0f} to {end:.0f} s, but only {true:.0f} s of that are true"
    for start, end in outages:
        stated = _common((start, end), [*blocked, *unknown])
        if not is_close((stated, stated), (end - start, end - start)):
            yield f"only {stated:.0f} s of the outage from {start:.0f} to {end:.0f} s"


def in_words(ranges: Sequence[Span]) -> str:
    """Return the true figures for the text of a violation, such as ``20 or 45 s``."""
    return " or ".join(map(str, sorted({round(most) for _, most in ranges} or {0}))) + " s"


def _tolerance(seconds: float) -> float:
    return max(TOLERANCE, seconds / 10)


def _latest_runs(outages: Sequence[Span], since: float) -> list[Sequence[Span]]:
    """Return the runs that can be meant by "the outage" at any time after ``since``.

    A pause within the tolerance, such as an election, need not replace the outage before it.
    """
    long = (end for start, end in outages if end - start > TOLERANCE and start < since)
    latest = max(long, default=-inf)
    return [run for run in _runs(outages) if run[-1][1] >= latest]


def _runs(outages: Sequence[Span]) -> Iterator[Sequence[Span]]:
    """Yield each outage, and each row of outages that may be stated as one."""
    for first in range(len(outages)):
        for last in range(first, len(outages)):
            if last > first and outages[last][0] - outages[last - 1][1] >= _BRIEF:
                break
            yield outages[first : last + 1]


def _total(spans: Sequence[Span]) -> float:
    return sum(end - start for start, end in spans)


def _common(span: Span, others: Sequence[Span]) -> float:
    """Return the seconds of a span that lie in any of the others, which may overlap."""
    seconds, counted_until = 0.0, span[0]
    for start, end in sorted(others):
        seconds += max(min(end, span[1]) - max(start, counted_until), 0.0)
        counted_until = max(counted_until, end)
    return seconds
