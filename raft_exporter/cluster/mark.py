"""The mark: the highest log index that any server has applied.

Only committed entries are applied, and Raft elects only a server that has all committed entries. So the log
of each new leader must reach the mark. If it does not, a recovery or an overwrite has lost entries.
"""

from __future__ import annotations

from typing import Final, NamedTuple

from raft_exporter.cluster.states import NEVER

_CONFIRM: Final = 2.0
"""Seconds between two readings that must both show a short log. A server reports its indexes one by one."""


class LeaderLog(NamedTuple):
    """A reading of the end of the only leader's log, which was requested at the time ``at``.

    ``is_proven`` is false if the server may have been replaced as the leader without noticing it. The log of
    such a server is short, although nothing is lost.
    """

    leader: str
    end: int
    at: float
    is_proven: bool


class AppliedMark:
    """Compares the log of each leader with the mark as it was when that leader appeared.

    The comparison must be quick, because a new log outgrows the mark within seconds.
    """

    def __init__(self) -> None:
        self.index: int | None = None
        """None until an applied index is known."""
        self.agreed_at = NEVER
        """When the mark last rose, or a leader's log last reached it."""
        self.short_since: float | None = None
        """Since when the present leader's log is known to end below the mark. None if it does not."""
        self.holder = ""
        """The member that had applied the mark when the present leader appeared. Empty if that is unknown."""
        self._applied_by = self._leader = ""
        self._owed = 0
        """The mark at the time ``_led_since``."""
        self._led_since = NEVER

    def add_applied(self, index: int, peer: str, now: float) -> None:
        """Raise the mark to an index that the member ``peer`` has applied.

        A member that applies a lower index than before has lost those entries too, so it is no holder.
        """
        if self.index is None or index > self.index:
            self.index, self._applied_by, self.agreed_at = index, peer, now
        if peer == self._applied_by and index < self.index:
            self._applied_by = ""
        if peer == self.holder and index < self._owed:
            self.holder = ""

    def missing_entries(self, log: LeaderLog | None, now: float) -> int:
        """Add a reading, or None if there is no only leader. Return how many entries are surely lost."""
        if log is None or log.leader != self._leader:
            self._leader, self._owed = log.leader if log else "", self.index or 0
            self.holder, self._led_since, self.short_since = self._applied_by, now, None
            return 0
        if log.at < self._led_since:
            return 0
        if log.end >= self._owed:
            self.agreed_at, self.short_since = now, None
            return 0
        if self.short_since is None:
            self.short_since = log.at
        return self._owed - log.end if log.is_proven and log.at - self.short_since >= _CONFIRM else 0

    def start_again(self) -> None:
        """Forget the mark, because the log that it belonged to is gone."""
        self.index, self._owed, self.short_since = 0, 0, None
