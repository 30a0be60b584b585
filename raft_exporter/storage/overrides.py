"""Sets, merges and expires overrides, and records an event for each change.

The API and the other sidecars' reports supply the overrides. ``override_register.py`` decides which one wins,
and this module copies the active ones to the cluster state.
"""

import time
from collections.abc import Callable, Collection, Iterable
from typing import Final

from msgspec.structs import replace

from raft_exporter.cluster.override import Override
from raft_exporter.cluster.state import ClusterState
from raft_exporter.storage.event_recorder import EventRecorder
from raft_exporter.storage.events import EntryKind
from raft_exporter.storage.override_register import Overrides, as_it_applies

_AUTHOR: Final = "raft-exporter"


class OverrideService:
    """The overrides of the cluster. ``state.overrides`` has those that are active.

    ``wall`` returns the Unix time, and ``monotonic`` the time of a clock that never jumps.
    """

    def __init__(
        self,
        state: ClusterState,
        events: EventRecorder,
        wall: Callable[[], float],
        monotonic: Callable[[], float] = time.monotonic,
    ) -> None:
        self._state = state
        self._events = events
        self._wall = wall
        self._monotonic = monotonic
        self._overrides = Overrides()
        self._complete_since = wall()
        """The Unix time since which this sidecar has kept every record of a cleared override (tombstone)."""

    def entries(self) -> tuple[Override, ...]:
        """Return all overrides, including cleared ones, for the other sidecars and the database."""
        return self._overrides.entries()

    def active(self) -> tuple[Override, ...]:
        """Return the active overrides, in the order of the members' ids."""
        return tuple(override for _, override in sorted(self._state.overrides.items()))

    def restore(self, entries: Iterable[Override]) -> None:
        """Merge stored overrides, without events."""
        self._end_expired()
        self._overrides.merge(entries, self._wall())
        self._state.overrides = self._active()

    def forget(self) -> None:
        """Remove all overrides. Call this if the stored ones turn out to belong to another node."""
        self._overrides, self._complete_since = Overrides(), self._wall()
        self._state.overrides = {}

    def set(
        self, peer: str, state: str, seconds: float, author: str, reason: str, *, until_online: bool = False
    ) -> Override:
        """Override the state of a member, or ignore the member, for a number of seconds.

        With ``until_online``, the override ends earlier if the member was down and has caught up again.
        """
        set_at = self._overrides.next_time(peer, self._wall())
        override = Override(
            set_at=set_at,
            node=self._state.node.id or "",
            state=state,
            expires_at=set_at + seconds,
            author=author,
            reason=reason,
            peer=peer,
            until_online=until_online,
        )
        self.take([override])
        return self._state.overrides.get(peer, override)

    def clear(self, peer: str, author: str, reason: str) -> Override | None:
        """Clear the override of a member. Return None if it has no active override."""
        if peer not in self._active():
            return None
        return self.set(peer, "", 0.0, author, reason)

    def take(self, entries: Iterable[Override], *, fresh: bool = True) -> None:
        """Merge overrides, such as those from another sidecar, and record an event for each change.

        If ``fresh`` is false, the overrides may be a replay of an old response. A replay must not bring back
        an override that an operator has cleared. So each override must then meet one of two conditions:

        - It has already ended.
        - It was set after ``_complete_since``. If it had been cleared, this sidecar would still have the
          record of that (tombstone).
        """
        self._end_expired()
        wall, expected = self._wall(), self._state.expected
        accepted = (
            override.shared
            for override in entries
            if override.peer in expected
            and (fresh or override.set_at > self._complete_since or not override.shared.is_active(wall))
        )
        changed = self._overrides.merge(accepted, wall)
        before, name_of = self._state.overrides, self._state.name_of
        self._state.overrides = self._active()
        for override in map(as_it_applies, changed):
            if override.peer in self._state.overrides:
                if _replaces_maintenance(override, before.get(override.peer)):
                    ending = replace(override, state="", reason="replaced", until_online=True)
                    self._events.record_override(EntryKind.OVERRIDE_CLEARED, ending, name_of(override.peer))
                self._events.record_override(EntryKind.OVERRIDE_SET, override, name_of(override.peer))
            elif override.peer in before:
                ended = EntryKind.OVERRIDE_CLEARED if override.cleared else EntryKind.OVERRIDE_EXPIRED
                # A tombstone does not say what it has cleared. The event does, for its text.
                described = replace(override, until_online=before[override.peer].until_online)
                self._events.record_override(ended, described, name_of(override.peer))

    def update(self, *, members_known: bool, finished: Collection[tuple[str, float]] = ()) -> None:
        """End the overrides that have expired, and the maintenances that are over.

        ``finished`` has the member's id and the ``set_at`` of each maintenance that is over.

        If ``members_known``, also remove the overrides of servers that have left the cluster. A voter that
        has left keeps its override until another voter replaces it.
        """
        self._end_expired()
        self._state.mutes.finish(finished)
        for override in self.active():
            if (override.peer, override.set_at) in finished:
                self.clear(override.peer, _AUTHOR, "online again")
        if self._overrides.drop(self._wall(), self._state.expected if members_known else None):
            self._complete_since = self._wall()

    def _active(self) -> dict[str, Override]:
        wall = self._wall()
        self._overrides.advance(wall, self._monotonic(), self._state.node.id or "")
        return self._overrides.active(wall)

    def _end_expired(self) -> None:
        before = self._state.overrides
        active = self._state.overrides = self._active()
        for peer, override in before.items():
            if peer not in active and peer in self._state.expected:
                self._events.record_override(EntryKind.OVERRIDE_EXPIRED, override, self._state.name_of(peer))


def _replaces_maintenance(new: Override, old: Override | None) -> bool:
    """Return whether ``new`` ends a maintenance. Its own author only renews it with another maintenance."""
    return old is not None and old.until_online and not (new.until_online and new.author == old.author)
