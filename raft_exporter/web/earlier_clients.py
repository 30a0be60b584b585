"""What the commands of earlier releases need from the API."""

from __future__ import annotations

from aiohttp import web
from msgspec.structs import replace

from raft_exporter.cluster.states import State
from raft_exporter.storage.events import EntryKind
from raft_exporter.views.api_responses import Event
from raft_exporter.web.access import came_through_socket


def may_be_first_client(request: web.Request) -> bool:
    """Return whether the request is like those of the first release of the command ``events``.

    It refuses the whole answer if that has a kind or a state that it does not know.
    """
    return (
        request.headers.get("User-Agent", "").startswith("python-requests/")
        and list(request.query) in (["after", "limit"], ["after", "limit", "peer"])
        and not came_through_socket(request)
    )


def for_first_client(event: Event) -> Event:
    """Return the event with the kinds and states of the first release. Its text stays."""
    kind = EntryKind.STATE if event.kind in {EntryKind.CHECK_RAISED, EntryKind.CHECK_CLEARED} else event.kind
    before, after = (
        State.OFFLINE if state is State.RECOVERING else state for state in (event.before, event.after)
    )
    return replace(event, kind=kind, before=before, after=after)
