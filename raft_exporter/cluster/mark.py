"""The mark: the highest log index that any server has applied.

Only committed entries are applied, and Raft elects only a server that has all committed entries. So the log
of each new leader must reach the mark. If it does not, a recovery or an overwrite has lost entries.
"""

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
        self._applied: dict[str, int] = {}
        """The last applied index of each member."""
        self._held: dict[str, int] = {}
        """The same when the present leader appeared, without the members that have lost entries since."""
        self._leader = ""
        self._owed = 0
        """The mark at the time ``_led_since``."""
        self._led_since = NEVER

    def add_applied(self, index: int, peer: str, now: float) -> None:
        """Raise the mark to an index that the member ``peer`` has applied."""
        if self.index is None or index > self.index:
            self.index, self.agreed_at = index, now
        self._applied[peer] = index
        if index < self._held.get(peer, 0):
            del self._held[peer]

    def holder(self, log: LeaderLog) -> str:
        """Return the member that may have most of the entries that a log lacks. Empty if none is known."""
        ahead = [(last, peer) for peer, last in self._held.items() if last > log.end and peer != log.leader]
        return max(ahead)[1] if ahead else ""

    def missing_entries(self, log: LeaderLog | None, now: float) -> int:
        """Add a reading, or None if there is no only leader. Return how many entries are surely lost."""
        if log is None or log.leader != self._leader:
            self._leader, self._owed = log.leader if log else "", self.index or 0
            self._held, self._led_since, self.short_since = dict(self._applied), now, None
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
        self._applied = {}
