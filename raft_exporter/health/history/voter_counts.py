"""How many voters the cluster has had lately.

The check for frequent leader changes uses this, because a rolling restart can change the leader once per
voter.
"""


class VoterCounts:
    """Remembers when the cluster last had each number of voters."""

    def __init__(self) -> None:
        self._seen_at: dict[int, float] = {}

    def update(self, voters: int, now: float) -> None:
        """Add the present number of voters."""
        self._seen_at[voters] = now

    def most(self, seconds: float, now: float) -> int:
        """Return the highest number of voters in the last ``seconds``."""
        return max((count for count, at in self._seen_at.items() if now - at < seconds), default=0)
