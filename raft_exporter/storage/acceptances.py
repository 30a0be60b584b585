"""Takes a person's acceptance of a loss of data or of a volume, and records an event for it."""

from collections.abc import Callable
from typing import Final

from raft_exporter.cluster.state import ClusterState
from raft_exporter.storage.event_recorder import EventRecorder

_NEW_FOR: Final = 3 * 86400.0
"""Seconds after its first event for which a sidecar counts as new. That covers a weekend."""
_AGREES_FOR: Final = 90.0
"""Seconds for which a reading of the identity counts. The sidecar reads it once a minute."""


class AcceptanceService:
    """Connects the cluster state with the API and the event log. ``now`` returns the observed time."""

    def __init__(
        self, state: ClusterState, events: EventRecorder, wall: Callable[[], float], now: Callable[[], float]
    ) -> None:
        self._state = state
        self._events = events
        self._wall = wall
        self._now = now
        self._recorded: float | None = None
        """The ``set_at`` of the last acceptance that has an event."""

    def accept(self, author: str, reason: str, *, announces: bool) -> None:
        """Accept the open loss, or announce one."""
        self._state.history.accept(self._wall(), author, reason, self._now(), announces=announces)
        self.update()

    def may_miss_a_loss(self) -> bool:
        """Return whether Prometheus may page for a loss from before this sidecar's record.

        That needs a new sidecar. It must have no record yet, or a leader with the recorded identity. Without
        that leader, the acceptance would hide the next loss.
        """
        history, first = self._state.history, self._events.log.after(0, 1, before=2)
        is_new = bool(first) and self._wall() - first[0].at < _NEW_FOR
        return is_new and (not history.had_data or self._now() - history.identity.agreed_at < _AGREES_FOR)

    def accept_missing_volume(self, author: str, reason: str) -> bool:
        """Accept that this node's data stays where it is. Return False if no volume is missing.

        This concerns only this host, and leaves the record of the committed data alone.
        """
        volume = self._state.volume
        if (missing := volume.missing) is None:
            return False
        volume.accept()
        self._events.record_decision(
            author, f"accepted the loss of the volume at {missing.expected.point}", reason
        )
        return True

    def lacking(self) -> list[str]:
        """Return the names of the other members whose sidecars do not report the acceptance."""
        state = self._state
        others = [peer for peer, each in state.members.items() if each is not state.own and not each.removed]
        return sorted(map(state.name_of, state.history.lacking_acceptance(others)))

    def update(self, *, is_restored: bool = False) -> None:
        """Record an event if the acceptance is new. One that ``is_restored`` already has its event."""
        acceptance = self._state.history.acceptance
        if acceptance is not None and acceptance.set_at != self._recorded:
            self._recorded = acceptance.set_at
            if not is_restored:
                self._events.record_acceptance(acceptance)
