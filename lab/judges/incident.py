"""One incident pages once, and again when its effect becomes graver.

These rules read the pages at the receiver, and compare them with the times in which writes failed.
"""

from collections.abc import Iterator, Sequence
from enum import IntEnum
from itertools import pairwise
from math import inf
from typing import Final

from lab.judges.belief import Effect, Heard, Times, first_messages
from raft_exporter.health.write_sentences import WriteEffect

CALM: Final = 60.0
"""Seconds for which writes must work until the next outage is another incident."""
NEW_STEP: Final = 45.0
"""Seconds for which an outage of another kind must last until its first step is worth another page."""


class Gravity(IntEnum):
    """What a page tells the person about writes."""

    NONE = 0
    """Writes work. The page may be about the failure tolerance."""
    MAY_STOP = 1
    OUTAGE = 2
    NO_QUORUM = 3


def says_writes_may_stop(summary: str) -> bool:
    """Return whether the title of a page about an outage says that writes still work."""
    return WriteEffect.MAY_STOP in summary


def gravity(page: Heard) -> Gravity:
    if page.effect is not Effect.BLOCKED:
        return Gravity.NONE
    if says_writes_may_stop(page.summary):
        return Gravity.MAY_STOP
    return Gravity.NO_QUORUM if page.name == "RaftQuorumLost" else Gravity.OUTAGE


def repeated_pages(heard: Sequence[Heard], blocked: Times) -> Iterator[tuple[Heard, Heard]]:
    """Yield each page about an outage that is no news, with the earlier page that had told the same.

    A page is news if it begins an incident, or has a graver effect. So is an alert or a member that the
    incident has not had yet, if writes have failed for ``NEW_STEP``: it has another first step.
    """
    blocked = sorted(blocked)
    starts = [
        start for (_, before), (start, _) in pairwise([(-inf, -inf), *blocked]) if start - before >= CALM
    ]
    told: list[Heard] = []
    for page in (each for each in first_messages(heard) if gravity(each)):
        incident = max((start for start in starts if start <= page.began), default=-inf)
        told = [each for each in told if each.began >= incident]
        recent = ((start, end) for start, end in blocked if start <= page.began < end + CALM)
        has_lasted = any(start + NEW_STEP <= min(end, page.at) for start, end in recent)
        covering = (each for each in told if gravity(each) >= gravity(page))
        repeated = (each for each in covering if _subject(each) == _subject(page) or not has_lasted)
        if earlier := next(repeated, None):
            yield page, earlier
        told.append(page)


def _subject(page: Heard) -> tuple[str, str]:
    return page.name, page.labels.get("peer", "")


def untold_outages(heard: Sequence[Heard], due: Times) -> Iterator[tuple[float, float]]:
    """Yield each part of the ``due`` times in which the gravest open page has only said that writes may stop.

    Alertmanager does not send a changed text, so the person knows only what a message has said.
    """
    last: dict[object, Heard] = {}
    told = []
    for message in heard:
        last[message.identity] = message
        told.append((message.at, max(map(gravity, last.values()))))
    hopeful = [
        (at, end) for (at, each), (end, _) in pairwise([*told, (inf, None)]) if each is Gravity.MAY_STOP
    ]
    for start, end in due:
        common = ((max(start, began), min(end, ended)) for began, ended in hopeful)
        yield from (span for span in common if span[0] < span[1])
