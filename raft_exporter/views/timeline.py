"""Merges the event logs of all sidecars into one timeline, and picks the changes that matter to a reader."""

from collections import defaultdict, deque
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from raft_exporter.cluster.held_stops import is_forced_stop
from raft_exporter.cluster.names import listed
from raft_exporter.cluster.states import Reason, State
from raft_exporter.storage.events import EntryKind
from raft_exporter.views.api_responses import Event
from raft_exporter.views.wording import sentence

SAME: Final = 15.0
"""Seconds within which equal events from different sidecars count as the same event."""

_MOST_CANDIDATES: Final = 200
"""With how many equal events an event is compared. It limits the time that a flood of events takes."""
_SETTLED: Final = {State.ONLINE, State.OFFLINE, State.STALLED, State.ASYMMETRIC}
_CHECKS: Final = {EntryKind.CHECK_RAISED, EntryKind.CHECK_CLEARED}


class Moment(Struct):
    """An event, and the time at which each sidecar reported it."""

    event: Event
    reported: dict[str, float]


def _facts(event: Event) -> tuple[object, ...]:
    override = event.override and (event.override.peer, event.override.set_at)
    return (
        event.kind,
        event.peer,
        event.leads or event.address or event.after,
        event.sealed,
        event.check,
        override,
        _is_lost(event),
    )


def timeline(events: Mapping[str, Sequence[Event]], since: float) -> list[Moment]:
    """Return all events after the Unix time ``since``, each once. ``events`` has those of each sidecar."""
    ordered = sorted(
        ((event, reporter) for reporter, own in events.items() for event in own if event.at >= since),
        key=lambda item: item[0].at,
    )
    moments: list[Moment] = []
    recent: dict[object, deque[Moment]] = defaultdict(lambda: deque(maxlen=_MOST_CANDIDATES))
    for event, reporter in ordered:
        equal = recent[_facts(event)]
        while equal and event.at - equal[-1].event.at >= SAME:
            equal.pop()
        earlier = next((moment for moment in equal if reporter not in moment.reported), None)
        # An event about the sidecar itself, such as its start, is never merged with another one.
        about_itself = event.kind not in _CHECKS and event.peer is None
        if earlier is None or about_itself:
            moments.append(Moment(event, {reporter: event.at}))
            equal.appendleft(moments[-1])
        else:
            earlier.reported[reporter] = event.at
    return moments


def changes(moments: Iterable[Moment]) -> Iterator[tuple[float, str]]:
    """Yield the time and the text of each change of a member, of the leader, or of an override.

    A sidecar that starts or returns reports changes that the others have reported long before. Only the first
    report of each change counts.
    """
    last_states: dict[str, str] = {}
    leader = None
    for moment in moments:
        event, peer = moment.event, moment.event.peer or ""
        if event.leads:
            if peer != leader:
                yield event.at, event.text
            leader = peer
        elif event.override and event.kind is EntryKind.OVERRIDE_CLEARED and is_forced_stop(event.override):
            yield event.at, sentence(event)  # the text of 0.11.0 does not say that the stop was forced
        elif event.override or event.address or event.kind is EntryKind.OVERRIDE_SET:
            yield event.at, event.text
        elif event.kind is EntryKind.REJOINED:
            yield event.at, f"{listed([*moment.reported])} reaches a majority of the voters again"
        elif _is_lost(event) and last_states.get(peer) != State.OFFLINE:
            yield event.at, f"{listed(sorted(moment.reported))} lost contact with {event.name or peer}"
        elif (state := _state(moment)) and _is_news(state, last_states.get(peer), event):
            last_states[peer] = state
            yield event.at, _without_former_state(event)


def _is_lost(event: Event) -> bool:
    return event.after is State.UNKNOWN and event.reason is Reason.ISOLATED


def _state(moment: Moment) -> str | None:
    """Return the state of a member after an event, such as "offline", "sealed" or "left".

    None if the event is not about a member, or if the new state is unconfirmed, such as ``suspect``.
    """
    event = moment.event
    if event.kind is EntryKind.LEFT and event.before is State.UNKNOWN and len(moment.reported) == 1:
        # Only one sidecar reports this departure, and it did not know the member's state. So that sidecar has
        # just replaced its stored list of members with the real one, and no member has left.
        return None
    if event.kind in {EntryKind.JOINED, EntryKind.LEFT}:
        return event.kind
    if event.sealed:
        return "sealed"
    return event.after if event.after in _SETTLED else None


def _is_news(state: str, last_state: str | None, event: Event) -> bool:
    """Return whether a member's new ``state`` gets a row in the timeline.

    ``last_state`` is the state in the member's previous row, or None if it has no row yet.
    """
    if last_state == EntryKind.LEFT:
        return state == EntryKind.JOINED
    if state == State.ONLINE and last_state in {None, EntryKind.JOINED}:
        # The timeline shows no failure of this member, so "online" usually needs no row. The exception is a
        # member that was recovering: it had failed before the timeline begins.
        return event.before is State.RECOVERING
    return state != last_state and (last_state, state) != ("sealed", State.OFFLINE)


def _without_former_state(event: Event) -> str:
    """Return the text of an event, without naming the state that the member had before.

    The timeline usually has no row for that state, for example for ``suspect``.
    """
    if event.after is State.ONLINE:
        return f"{event.name or event.peer} is online again"
    return sentence(replace(event, before=None)) if event.before else event.text
