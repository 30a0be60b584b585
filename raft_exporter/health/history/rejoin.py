"""For how long this node has missed a leader that others have.

The other sidecars measure that too, but they start again when they restart.
"""

from __future__ import annotations


class Rejoin:
    """Adds up the seconds until the node has a leader again. An outage of the cluster pauses the count."""

    def __init__(self) -> None:
        self.missed_leader_for = 0.0
        self._updated_at: float | None = None

    def update(self, now: float, *, is_leaderless: bool, others_have_leader: bool) -> None:
        """Add the time until the observed time ``now``."""
        if not is_leaderless:
            self.missed_leader_for = 0.0
        elif others_have_leader and self._updated_at is not None:
            self.missed_leader_for += now - self._updated_at
        self._updated_at = now
