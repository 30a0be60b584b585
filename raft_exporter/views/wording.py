"""Texts for the status page, the API and the terminal: numbers, reasons and events."""

from typing import Final

from raft_exporter.cluster.held_stops import is_forced_stop
from raft_exporter.cluster.override import Override
from raft_exporter.cluster.states import REASONS, State
from raft_exporter.health.checks import ending_word, past_summary
from raft_exporter.health.problems.problem import OVERRIDE
from raft_exporter.storage.events import Entry, EntryKind
from raft_exporter.views.api_types import ClusterView, QuorumView
from raft_exporter.views.times import UNKNOWN, duration

_NODE_EVENTS: Final[dict[EntryKind, str]] = {
    EntryKind.STARTED: "this sidecar started",
    EntryKind.ISOLATED: "this node is isolated: it does not reach a majority of the voters",
    EntryKind.REJOINED: "this node reaches a majority of the voters again",
}


def names(view: ClusterView) -> dict[str, str]:
    """Return the display name of each member by its id."""
    return {member.id: member.name for member in view.members}


def leader_text(view: ClusterView) -> str:
    """Return a text about the leader: "leader n1", "no leader" or "leader unknown"."""
    leader, exists = view.leadership
    if leader is not None:
        return f"leader {names(view).get(leader, leader)}"
    return "no leader" if exists is False else "leader unknown"


def voters_and_tolerance(quorum: QuorumView) -> tuple[str, str]:
    """Return two texts: how many voters are online, and the failure tolerance."""
    if quorum.voters is None:
        return "no members known", "failure tolerance unknown"
    unknown = f", {quorum.voters_unknown} unknown" if quorum.voters_unknown else ""
    expected = f", {quorum.expected_voters} expected" if (quorum.expected_voters or 0) > quorum.voters else ""
    online = (
        f"{quorum.voters_online} of {quorum.voters} voters online{unknown}{expected}, quorum {quorum.quorum}"
    )
    tolerance = "unknown" if quorum.failure_tolerance is None else quorum.failure_tolerance
    return online, "quorum lost" if quorum.lost else f"failure tolerance {tolerance}"


def index(number: int | None) -> str:
    """Format a term, a log index or another whole number."""
    return UNKNOWN if number is None else str(number)


def sentence(entry: Entry) -> str:
    """Describe an event in one sentence."""
    name = entry.name or entry.peer
    if not entry.kind.is_known:
        return ": ".join(filter(None, (name, entry.kind.replace("_", " "), entry.summary)))
    if entry.new_pod:
        return "this sidecar started in a new pod"
    if entry.override is not None:
        return _override_event(entry.kind, entry.override, entry.name or entry.override.peer)
    if entry.kind is EntryKind.CHECK_CLEARED:
        lasted = "" if entry.before_for is None else f" after {duration(entry.before_for)}"
        summary = past_summary(entry.check or "", name or "") or entry.summary
        if entry.replaced_by == OVERRIDE:
            return f"muted{lasted}: {entry.summary}"
        outcome = f"replaced by {entry.replaced_by}" if entry.replaced_by else ending_word(entry.check or "")
        return f"{outcome}{lasted}: {summary or 'a problem'}"
    if entry.summary is not None:
        return entry.summary if entry.kind is EntryKind.OVERRIDE_SET else f"problem: {entry.summary}"
    return f"{name} has the new address {entry.address}" if entry.address else _change(entry, name)


def _change(entry: Entry, name: str | None) -> str:
    # If the member's state was ``recovering``, ``before_for`` is the time since it went offline. So the text
    # says "down" for that state.
    before = "down" if entry.before is State.RECOVERING else entry.before
    was = f" (was {before} for {duration(entry.before_for)})" if before is not None else ""
    match entry.kind:
        case EntryKind.JOINED:
            return f"{name} joined the cluster"
        case EntryKind.LEFT:
            return f"{name} left the cluster{was}"
        case EntryKind.STATE if entry.leads:
            pause = f", after {duration(entry.leaderless_for)} without one" if entry.leaderless_for else ""
            return f"{name} is the new leader{pause}"
        case EntryKind.STATE if entry.sealed:
            return f"{name} is running, but sealed"
        case EntryKind.STATE:
            why = f": {REASONS[entry.reason]}" if entry.reason is not None else ""
            return f"{name} is {entry.after}{why}{was}"
        case _:
            return _NODE_EVENTS.get(entry.kind, f"{name}: {entry.kind.replace('_', ' ')}")


def _override_event(kind: EntryKind, override: Override, peer: str) -> str:
    author, state = override.author, override.state
    reason = f": {override.reason}" if override.reason else ""
    period = duration(override.expires_at - override.set_at)
    if kind is EntryKind.OVERRIDE_CLEARED and is_forced_stop(override):
        return f"systemd forced the stop of {peer} before it was safe"
    if override.until_online:
        return {
            EntryKind.OVERRIDE_CLEARED: f"{author} ended the maintenance of {peer}{reason}",
            EntryKind.OVERRIDE_EXPIRED: f"the maintenance of {peer} expired (started by {author})",
        }.get(kind, f"{author} started a maintenance of {peer} (at most {period}){reason}")
    if kind is EntryKind.OVERRIDE_CLEARED:
        return f"{author} cleared the override for {peer}{reason}"
    if kind is EntryKind.OVERRIDE_EXPIRED:
        return f"override {state} for {peer} expired (set by {author})"
    return f"{author} set override {state} for {peer} ({period}){reason}"
