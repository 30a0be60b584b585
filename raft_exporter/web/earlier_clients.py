"""What the commands of earlier releases need from the API."""

from __future__ import annotations

from aiohttp import web
from msgspec.structs import replace

from raft_exporter.cluster.states import State
from raft_exporter.storage.events import EntryKind
from raft_exporter.views.api_responses import Event
from raft_exporter.web.access import came_through_socket


def may_be_first_client(request: web.Request) -> bool:
    """Return whether a request looks like one from the command ``events`` of the first release.

    That command refuses the whole response if an event has a kind or a state that it does not know.
    """
    return (
        request.headers.get("User-Agent", "").startswith("python-requests/")
        and list(request.query) in (["after", "limit"], ["after", "limit", "peer"])
        and not came_through_socket(request)
    )


def for_first_client(event: Event) -> Event:
    """Return an event that uses only the kinds and states of the first release. Its text is unchanged."""
    kind = EntryKind.STATE if event.kind in {EntryKind.CHECK_RAISED, EntryKind.CHECK_CLEARED} else event.kind
    before, after = (
        State.OFFLINE if state is State.RECOVERING else state for state in (event.before, event.after)
    )
    return replace(event, kind=kind, before=before, after=after)
