"""Finds the times in which the event logs together prove that a partition left no majority.

No single sidecar can know that, because an isolated sidecar can't tell whether the others work. The incident
report counts these times as blocked.
"""

from collections.abc import Iterator, Mapping, Sequence
from typing import Final

from raft_exporter.health.history.write_periods import Span, union
from raft_exporter.storage.events import EntryKind
from raft_exporter.views.api_responses import Event

_STILL_ISOLATED: Final = 5.0
"""Seconds for which a sidecar can still report its node as isolated after the network is repaired."""


def without_majority(events: Mapping[str, Sequence[Event]]) -> list[Span]:
    """Return the times in which so many nodes were isolated that the cluster had no leader.

    ``events`` is the event log of each sidecar, by the name of its member.

    An isolated node can't be the leader, but it can still follow one. So any node that is not isolated may be
    a working leader, and all members must be isolated to prove that there is none. In a cluster of up to
    three members, two isolated ones are enough. A member without an event log does not count as isolated.
    """
    named = {event.name or event.peer for own in events.values() for event in own if event.after}
    members = len(named | events.keys())
    needed = 2 if members <= 3 else members
    spans = [span for own in events.values() for span in union(_isolations(own))]
    found, isolated, previous = [], 0, 0.0
    for at, change in sorted([*((start, 1) for start, _ in spans), *((end, -1) for _, end in spans)]):
        if isolated >= needed:
            found.append((previous, at))
        isolated, previous = isolated + change, at
    return union(found)


def _isolations(events: Sequence[Event]) -> Iterator[Span]:
    """Yield the times in which one sidecar's node was proven to be isolated. They can overlap.

    If the sidecar restarted during an isolation, the proof ends with its last event before the restart.
    """
    since = None
    for event in events:
        if since is not None and event.kind is not EntryKind.STARTED:
            yield since, event.at - _STILL_ISOLATED
        if event.kind is EntryKind.ISOLATED:
            since = event.at
        elif event.kind in {EntryKind.REJOINED, EntryKind.STARTED}:
            since = None
