"""The command ``events``."""

import contextlib
import signal
import time
from collections.abc import Sequence
from typing import Final

import click

from raft_exporter.cli.output import json_option, show, show_json, show_wrapped
from raft_exporter.cli.sidecar_options import with_client
from raft_exporter.runtime.errors import ClientError
from raft_exporter.views.api_responses import MAX_EVENTS, Event
from raft_exporter.views.member_lookup import find_members, why_not_one
from raft_exporter.views.times import local_time
from raft_exporter.web.client import SidecarClient

_INTERVAL: Final = 1.0
"""Seconds between two requests with ``--follow``."""


class Follower:
    """Fetches new events, and detects when the sidecar has restarted with an empty event log.

    Event ids start at 1 again when a sidecar without a database restarts. So each request also asks for the
    last known event. If a different event has that id, the sidecar has restarted.
    """

    def __init__(self, client: SidecarClient, peer: str | None) -> None:
        self._client = client
        self._peer = peer
        self._last: Event | None = None
        self._latest_id = 0

    def more(self) -> tuple[Sequence[Event], bool]:
        """Return the new events, and whether the sidecar restarted with an empty event log."""
        last, latest_id = self._last, self._latest_id
        events = self.fetch(latest_id if last is None else last.id - 1, MAX_EVENTS)
        # An answer with ``MAX_EVENTS`` events does not indicate a restart, even if it lacks the last known
        # event. The newer events can have filled it.
        continues = last is None or len(events) == MAX_EVENTS or any(_same(each, last) for each in events[:1])
        if continues and self._latest_id >= latest_id:
            return [each for each in events if last is None or each.id > last.id], False
        self._last, self._latest_id = None, 0
        return self.fetch(0, MAX_EVENTS), True

    def fetch(self, after: int, limit: int) -> Sequence[Event]:
        """Return the latest ``limit`` events after the event number ``after``."""
        answer = self._client.events(after, limit, self._peer)
        self._latest_id = answer.latest
        if answer.entries:
            self._last = answer.entries[-1]
        return answer.entries


def _same(one: Event, other: Event) -> bool:
    return (one.id, one.at, one.kind) == (other.id, other.at, other.kind)


@click.command(epilog="Example: raft-exporter events --peer n2 --follow")
@click.option("--follow", is_flag=True, help="Keep printing new events until Ctrl-C.")
@click.option(
    "--peer", metavar="MEMBER", help="Show only the events of the member with this name, id or address."
)
@click.option(
    "--limit",
    default=20,
    show_default=True,
    type=click.IntRange(1, MAX_EVENTS),
    help="Maximum number of past events.",
)
@json_option("RAFT_EXPORTER_EVENTS_JSON", "Print one JSON object per line.")
@with_client
def events(client: SidecarClient, *, follow: bool, peer: str | None, limit: int, as_json: bool) -> None:
    """Show the event log of a sidecar.

    The newest event comes last. Times are local.
    """
    follower = Follower(client, peer)
    past = follower.fetch(0, limit)
    _print(past, json=as_json)
    if peer is not None and not past and not find_members(members := client.cluster().members, peer):
        show(f"raft-exporter: warning: {why_not_one(members, peer)}", err=True)
    if follow:
        signal.signal(signal.SIGTERM, signal.default_int_handler)
        with contextlib.suppress(KeyboardInterrupt):
            _follow(follower, json=as_json)


def _follow(follower: Follower, *, json: bool) -> None:
    connected = True
    while True:
        time.sleep(_INTERVAL)
        try:
            events, restarted = follower.more()
        except ClientError as error:
            if connected:
                show(f"raft-exporter: {error}; retrying", err=True)
            connected = False
            continue
        if restarted and connected:
            show("raft-exporter: the sidecar restarted", err=True)
        connected = True
        _print(events, json=json)


def _print(events: Sequence[Event], *, json: bool) -> None:
    for event in events:
        if json:
            show_json(event)
        else:
            show_wrapped(f"{local_time(event.at)}  ", event.text)
