"""How many voters the cluster usually has."""

from __future__ import annotations

from typing import Final

_SETTLED_VOTERS: Final = 3600.0
"""Seconds after which more than three voters are the usual size. Replacing hosts adds voters briefly."""
_REMEMBERED_VOTERS: Final = 86_400.0
"""Seconds after which a smaller cluster is accepted, if it has the size that the servers expect."""
FAULT_TOLERANT_VOTERS: Final = 3
"""The smallest number of voters that tolerates a failure."""


class VoterCounts:
    """How many voters the cluster has had."""

    def __init__(self) -> None:
        self.usual = 0
        """The highest lasting number of voters. Time alone does not lower it."""
        self._seen_at: dict[int, float] = {}
        """When the cluster last had each number."""
        self._present, self._present_since = 0, 0.0

    def update(self, voters: int, now: float, expected: int | None = None) -> None:
        """Add the present number of voters. ``expected`` is that of the setting or of the servers."""
        if voters != self._present:
            self._present, self._present_since = voters, now
        self._seen_at[voters] = now
        lasted = now - self._present_since
        if voters == expected and lasted >= _REMEMBERED_VOTERS:
            self.usual = voters
        elif lasted >= _SETTLED_VOTERS:
            self.usual = max(self.usual, voters)
        else:  # voters beyond the third may be there only while hosts are replaced
            self.usual = max(self.usual, min(voters, FAULT_TOLERANT_VOTERS))

    def most(self, seconds: float, now: float) -> int:
        """Return the highest number in the last ``seconds``."""
        return max((count for count, at in self._seen_at.items() if now - at < seconds), default=0)
