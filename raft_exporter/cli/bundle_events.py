"""Reads the events that a report needs from a bundle.

A sidecar can have the events of a month, and a report is usually about the last day.
"""

from typing import Final

import msgspec
from msgspec import Struct
from msgspec.json import Decoder

from raft_exporter.cli.bundle_file import File
from raft_exporter.views.api_responses import Event

_MARGIN: Final = 60.0
"""Seconds before its period in which a report needs each event, such as an election."""


class _UnreadEvents(Struct):
    entries: list[msgspec.Raw]
    latest: int


class _Subject(Struct):
    """When an event happened, and what it is about."""

    at: float
    kind: str
    check: str | None = None
    peer: str | None = None
    name: str | None = None
    after: str | None = None


class _WithoutEvidence(Event, frozen=True, gc=False):
    """An event whose evidence is skipped. It would take most of the memory, and a report does not show it."""

    evidence: dict[str, bool | int | float] = msgspec.field(default_factory=dict, name="skipped_evidence")


def recent_events(file: File, seconds: float, source: object) -> tuple[Event, ...]:
    """Return the events of the last ``seconds`` of a sidecar's log, after a few older ones.

    The older ones are the first event, and the last one about each subject. They show when the log begins,
    which members existed, and which problems were still open. StoreError names ``source``.
    """
    entries = file.decoded(_UnreadEvents, source).entries
    subject_of, event_of = Decoder(_Subject).decode, Decoder(_WithoutEvidence).decode
    if not entries:
        return ()
    with file.decoding(source):
        since = subject_of(entries[-1]).at - seconds - _MARGIN
        last_about: dict[object, int] = {}
        for position, entry in enumerate(entries):
            each = subject_of(entry)
            if each.at >= since:
                break
            last_about[each.kind, each.check, each.peer, each.name, each.after] = position
        needed = sorted({0, *last_about.values(), *range(position, len(entries))})
        return tuple(event_of(entries[each]) for each in needed)
