"""When each problem lasted, from the event log of one sidecar."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from msgspec import Struct

from raft_exporter.health.verdict.write_history import Span
from raft_exporter.storage.events import EntryKind
from raft_exporter.views.api_responses import Event
from raft_exporter.views.cluster_view import CheckView


class Period(Struct, frozen=True):
    """A time in which a sidecar had a health check active."""

    raised: Event
    span: Span
    began: float
    """When the problem began. The check became active later, when it was confirmed."""


def active(events: Sequence[Event], until: float, checks: Iterable[CheckView] = ()) -> Iterator[Period]:
    """Yield when one sidecar had each health check active. ``checks`` still are, and end at ``until``."""
    ages: dict[tuple[str | None, str | None], float] = {
        (check.check, check.peer): check.since_seconds for check in checks
    }
    began: dict[tuple[str | None, str | None], Event] = {}
    for event in events:
        key = event.check, event.peer
        if event.kind is EntryKind.CHECK_RAISED:
            began.setdefault(key, event)
        elif event.kind is EntryKind.CHECK_CLEARED and key in began:
            raised = began.pop(key)
            yield Period(raised, (raised.at, event.at), min(raised.at, event.at - (event.before_for or 0.0)))
        elif event.kind is EntryKind.STARTED:  # what was active before the restart is raised again
            yield from (Period(raised, (raised.at, event.at), raised.at) for raised in began.values())
            began.clear()
    for key, raised in began.items():
        yield Period(raised, (raised.at, until), min(raised.at, until - ages.get(key, 0.0)))
