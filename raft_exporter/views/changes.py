"""Picks the recent changes and the past problems from an event log, for ``doctor``."""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from math import inf
from typing import Final, NamedTuple

from msgspec.structs import replace

from raft_exporter.health.checks import ABOUT_WRITES, BY_NAME, importance, past_summary
from raft_exporter.health.checks.node import DISK_FULL, TEST_ALERT
from raft_exporter.storage.events import EntryKind
from raft_exporter.views.api_responses import Event
from raft_exporter.views.timeline import changes, timeline

HOUR: Final = 3600.0
NOW: Final = inf
"""The time of a change whose beginning is unknown. It sorts after all real times."""


class Change(NamedTuple):
    """Something that happened in the cluster or on the host, with its Unix time."""

    at: float
    text: str
    is_fault: bool = False
    """Whether the change is a fault, such as a full disk, which routine work does not cause."""
    is_major: bool = False
    """Whether the change replaces the cluster's data or members, as a restore or a recovery does."""

    @property
    def weight(self) -> tuple[bool, float]:
        """The order in which changes are dropped from a short list: routine ones first, and then old ones.

        What is wrong at present, such as a missing address, is no routine change.
        """
        return self.is_fault or self.is_major or self.at == NOW, self.at


def cluster_changes(events: Sequence[Event], since: float) -> Iterator[Change]:
    """Yield the changes of members, leaders, addresses and full disks after a Unix time."""
    yield from (Change(*each) for each in changes(timeline({"this node": events}, since)))
    for event in events:
        if event.at >= since and event.kind is EntryKind.CHECK_RAISED and event.check == DISK_FULL.name:
            yield Change(event.at, f"{event.name or event.peer}'s disk became full", is_fault=True)


def latest(found: Iterable[Change], limit: int) -> list[Change]:
    """Return at most ``limit`` changes. A repeated change appears once, with its last time and its count.

    If there are too many changes, those with the least ``weight`` are left out.
    """
    ordered = sorted(found)
    counts = Counter(each.text for each in ordered)
    last = {each.text: each for each in ordered}.values()
    return [
        each._replace(text=f"{each.text} ({counts[each.text]} times)") if counts[each.text] > 1 else each
        for each in sorted(last, key=lambda each: each.weight)[-limit:]
    ]


def past_problems(events: Sequence[Event], now: float) -> list[Event]:
    """Return the events that ended an outage or an alert in the last hour, the most important first.

    Each problem appears once, and its text says in the past tense what was wrong.
    """
    ends = {
        (event.check, event.peer or ""): event
        for event in events
        if event.kind is EntryKind.CHECK_CLEARED and now - event.at < HOUR
        if event.check in BY_NAME and event.check != TEST_ALERT.name
        if event.alerted_for is not None or (event.check in ABOUT_WRITES and event.replaced_by is None)
    }
    return [
        replace(ends[key], text=past_summary(key[0], ends[key].name or key[1]))
        for key in sorted(ends, key=importance)
    ]
