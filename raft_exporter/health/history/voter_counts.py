"""How many voters the cluster has had lately."""

from __future__ import annotations


class VoterCounts:
    """Remembers when the cluster last had each number of voters."""

    def __init__(self) -> None:
        self._seen_at: dict[int, float] = {}

    def update(self, voters: int, now: float) -> None:
        """Add the present number of voters."""
        self._seen_at[voters] = now

    def most(self, seconds: float, now: float) -> int:
        """Return the highest number in the last ``seconds``."""
        return max((count for count, at in self._seen_at.items() if now - at < seconds), default=0)
