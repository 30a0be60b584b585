"""For how long this node has had no leader, while other nodes have one.

The other sidecars measure that too, but each starts from zero when it restarts. ``quorum_at_risk`` reads this
count, so that a node which has long failed to rejoin gets no additional time to rejoin.
"""


class Rejoin:
    """Counts the seconds in which only this node has no leader, in ``missed_leader_for``.

    The count pauses while the whole cluster has no leader, and returns to 0 when the node has one again.
    """

    def __init__(self) -> None:
        self.missed_leader_for = 0.0
        self._updated_at: float | None = None

    def update(self, now: float, *, is_leaderless: bool, others_have_leader: bool) -> None:
        """Count the time from the last update until the time ``now``, or reset the count."""
        if not is_leaderless:
            self.missed_leader_for = 0.0
        elif others_have_leader and self._updated_at is not None:
            self.missed_leader_for += now - self._updated_at
        self._updated_at = now
