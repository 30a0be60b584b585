"""Which followers stay too far behind the leader to count for the failure tolerance.

A follower with a slow disk stores its entries in batches. Its lag rises and falls, so it may count for a
moment between two batches. This module therefore adds up the seconds in which a follower was behind.
``trends.py`` feeds :class:`SlowFollowers`, and the check ``follower_lagging`` reads it.
"""

from collections import deque
from typing import Final, NamedTuple

from raft_exporter.cluster.member import Member
from raft_exporter.cluster.membership import Members
from raft_exporter.health.history.log_lag import CATCH_UP_TIME, CAUGHT_UP, LogHistory, has_answered

FAR_BEHIND: Final = 15.0
"""Seconds of lag above which any follower is lagging, even a non-voter, unless it gains on the leader."""

_WINDOW: Final = 150
"""Seconds for which a follower's lag is remembered."""
_TOO_LONG: Final = 75
"""Seconds of ``_WINDOW`` in which a follower must have been behind to be slow.

A minute of heavy load stays below this, if the follower catches up within 15 s afterwards.
"""
_LATELY: Final = 20
"""Seconds for which a follower must keep up to show that it is no longer slow."""
_GROWING: Final = 15.0
"""A log counts as growing if it has grown within this many seconds. Some report only every 5 s."""


class _Lag(NamedTuple):
    """One second in which a follower was too far behind to count."""

    second: int
    behind: float
    is_unexplained: bool
    """Whether only the follower's own slowness can explain the lag."""


class SlowFollowers:
    """For each member: the recent seconds in which its log was more than ``CAUGHT_UP`` behind."""

    def __init__(self) -> None:
        self._lags: dict[str, deque[_Lag]] = {}
        self._returning: set[str] = set()
        self._kept_up: set[str] = set()
        """The members that this sidecar has seen keeping up. Any other may have lagged for a long time."""
        self._second = 0

    def update(self, members: Members, log: LogHistory, now: float, *, writes_are_slow: bool) -> None:
        """Record the lag of each member, at most once per second.

        A lag makes no follower slow while ``writes_are_slow``. For example, if all disks are slow, all
        followers are behind, and the ticket about slow commits covers them.
        """
        # A member that has returned and caught up starts afresh: its earlier lag belongs to its absence.
        caught_up, self._returning = self._returning.difference(log.returning), set(log.returning)
        self._lags = {
            peer: lags for peer, lags in self._lags.items() if peer in members and peer not in caught_up
        }
        self._kept_up &= members.keys()
        if int(now) == self._second:
            return
        self._second = int(now)
        for peer, member in members.items():
            behind = log.behind.get(peer)
            if behind is None or not has_answered(member, now):
                continue
            if behind <= CAUGHT_UP:
                self._kept_up.add(peer)
            else:
                is_unexplained = not writes_are_slow and _should_keep_up(member, log, now)
                lags = self._lags.setdefault(peer, deque(maxlen=_WINDOW))
                lags.append(_Lag(self._second, behind, is_unexplained))

    def is_slow(self, peer: str) -> bool:
        """Return whether a member was behind for 75 of the last 150 s."""
        return sum(lag.is_unexplained for lag in self._within(peer, _WINDOW)) >= _TOO_LONG

    @property
    def is_inconclusive(self) -> bool:
        """Whether a member that lags may be slow, although ``is_slow`` does not say so.

        Slow writes can hide that, and a new sidecar has missed the start of the lag.
        """
        recent = ((peer, lag) for peer in self._lags for lag in self._within(peer, _LATELY))
        return any(not lag.is_unexplained or peer not in self._kept_up for peer, lag in recent)

    def recent_lag(self, peer: str) -> float | None:
        """Return a member's largest lag of the last 20 s, in seconds. None if it was not seen to lag."""
        return max((lag.behind for lag in self._within(peer, _LATELY)), default=None)

    def briefly_behind(self) -> set[str]:
        """Return the members that have lagged lately, but neither far, nor for 75 of the last 150 s."""
        near = (peer for peer in self._kept_up if 0 < (self.recent_lag(peer) or 0.0) <= FAR_BEHIND)
        return {peer for peer in near if len(self._within(peer, _WINDOW)) < _TOO_LONG}

    def _within(self, peer: str, seconds: int) -> list[_Lag]:
        return [lag for lag in self._lags.get(peer, ()) if self._second - lag.second < seconds]


def _should_keep_up(member: Member, log: LogHistory, now: float) -> bool:
    """Return whether a member receives entries, and has had its time to catch up if it was away."""
    peer = member.server.id
    may_catch_up = peer in log.returning and log.returns_for(peer, now) <= CATCH_UP_TIME
    return now - member.log_grew_after < _GROWING and not may_catch_up
