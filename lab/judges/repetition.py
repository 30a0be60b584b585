"""An incident that happens again after a long calm gets the same notifications and figures.

A difference means that a sidecar has remembered something of the first incident, such as a flag that it
never resets. The rule needs no truth: the first play is the expectation for the second one.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from typing import Final, NamedTuple

from lab.judges.belief import Heard, first_messages
from lab.judges.counting import COUNTING
from lab.judges.durations import DURATION, is_close, seconds_in

_SHIFT: Final = 15.0
"""Seconds by which an alert may begin or end at another time: a probe, a scrape and an evaluation."""


class Play(NamedTuple):
    """One play of an incident, from ``start`` to ``end``. ``figures`` are seconds, by what they measure."""

    start: float
    end: float
    heard: Sequence[Heard]
    figures: Mapping[str, float]


class _News(NamedTuple):
    """An alert began or ended ``at`` so many seconds after the start of its play."""

    at: float
    text: str

    def __str__(self) -> str:
        return f'"{self.text}" at {self.at:.0f} s'


def differences(first: Play, second: Play) -> Iterator[str]:
    """Yield each notification and each figure that differs between two plays."""
    before, after = _news(first), _news(second)
    for subject in sorted(before.keys() | after.keys()):
        one, other = before[subject], after[subject]
        if len(one) != len(other) or not all(map(_is_same, one, other, strict=True)):
            yield f"{subject}: first {_listed(one)}, then {_listed(other)}"
    for name in sorted(first.figures.keys() & second.figures.keys()):
        was, now = first.figures[name], second.figures[name]
        if not is_close((now, now), (was, was)):
            yield f"{name}: first {was:.0f} s, then {now:.0f} s"


def _news(play: Play) -> dict[str, list[_News]]:
    """Return the messages that open or resolve an alert in a play, by the alert and its status.

    An alert that counts events ends so much later that its end is left out.
    """
    news = defaultdict(list)
    resolved = (each for each in play.heard if not each.firing and each.name not in COUNTING)
    for message in (*first_messages(play.heard), *resolved):
        at, text = (message.began, message.summary) if message.firing else (message.ended, message.resolution)
        if play.start <= at < play.end:
            words = message.name, message.labels.get("peer"), "fires" if message.firing else "is resolved"
            news[" ".join(filter(None, words))].append(_News(at - play.start, text))
    return news


def _is_same(one: _News, other: _News) -> bool:
    """The words must be equal. A duration among them has the tolerance of all figures."""
    if abs(one.at - other.at) > _SHIFT or DURATION.sub("", one.text) != DURATION.sub("", other.text):
        return False
    was, now = seconds_in(one.text), seconds_in(other.text)
    return was is None or now is None or is_close(now, was)


def _listed(news: Sequence[_News]) -> str:
    return " and ".join(map(str, news)) or "never"
