"""Whether the cluster keeps electing leaders that fail within seconds.

Each new leader would end the problem ``no_leader`` before it fires, although writes hardly work. So this
module adds up the time without a leader until one has lasted. ``trends.py`` feeds it, and ``no_leader`` reads
it.
"""

from __future__ import annotations

from typing import Final

from raft_exporter.cluster.leadership import Leadership
from raft_exporter.cluster.states import NEVER

_LASTING: Final = 5.0
"""Seconds for which a leader must stay in office to end an outage. Until then, it is short-lived."""
_OUTAGE: Final = 20.0
"""Seconds without a lasting leader that are too long for a normal failover."""
_MANY: Final = 6
"""The number of short-lived leaders in a row that a rolling restart can't explain."""


class Elections:
    """Adds up the times without a leader, as long as only short-lived leaders come between them."""

    def __init__(self) -> None:
        self._updated_at: float | None = None
        self._led_since: float | None = None
        """Since when the present leader is known. None without a leader."""
        self._lasted_at = NEVER
        """When there last was a lasting leader."""
        self._missing = 0.0
        """The seconds without a leader that serves requests, since the last lasting leader."""
        self._first_gap = 0.0
        """The seconds without a leader before the first new one was elected. It is 0 until that election."""
        self._unserved = 0.0
        """The seconds in which the present leader served no requests. They are included in ``_missing``.

        ``keep_failing`` counts this time only after that leader has failed.
        """
        self._changes = self._short_lived = 0
        """The number of all leader changes, and of those since the last lasting leader."""
        self._first_change_at = self._last_change_at = NEVER
        self.changing_since: float | None = None
        """Since when leaders keep replacing each other within seconds. None if that is not happening.

        Such changes count even if there is no time without a leader between them.
        """

    def count_changes(self, total: int, now: float) -> None:
        """Update ``changing_since`` from ``total``, the number of leader changes that the node has seen."""
        if total > self._changes:
            if not self._short_lived:
                self._first_change_at = now
            self._short_lived += 1
            self._led_since, self._last_change_at = None, now
            if self._short_lived >= _MANY and now - self._first_change_at >= _OUTAGE:
                self.changing_since = self._first_change_at
        # Reset the count of short-lived leaders after ``_OUTAGE`` seconds without a leader change. Waiting
        # for a lasting leader is not enough, because a node that is down never sees one.
        elif now - self._last_change_at >= _OUTAGE:
            self._short_lived, self.changing_since = 0, None
        self._changes = total

    def update(
        self, leader: Leadership, leader_since: float, now: float, *, may_have_restarted: bool, serves: bool
    ) -> None:
        """Record the ``leader`` at the time ``now``. The node has named it since ``leader_since``.

        A leader that ``may_have_restarted`` counts as missing. A leader is lasting after 5 s if it ``serves``
        requests. Otherwise it needs 20 s, because an API can name a server that then fails to become active.
        If the leader still serves nothing after 20 s, the checks for an unresponsive leader have fired.
        """
        elapsed = 0.0 if self._updated_at is None else now - self._updated_at
        # The first gap without a leader ends when a new leader is elected, even if that leader is already
        # down again.
        if leader.exists and leader_since > self._lasted_at:
            self._first_gap = self._first_gap or self._missing
        if not leader.exists or may_have_restarted:
            self._missing += elapsed
            self._led_since, self._unserved = None, 0.0
        elif self._led_since is None:
            self._led_since, self._unserved = now, 0.0
        elif not serves and now - self._led_since < _OUTAGE:
            self._missing += elapsed
            self._unserved += elapsed
        elif now - self._led_since >= _LASTING:
            self._missing, self._first_gap, self._unserved, self._lasted_at = 0.0, 0.0, 0.0, now
            self._short_lived, self.changing_since = 0, None
        self._updated_at = now

    @property
    def keep_failing(self) -> bool:
        """Whether the cluster has been without a leader for another 20 s after a short-lived one.

        The gap before the first new leader does not count. One further election takes less than 20 s, so it
        is not enough.
        """
        return self._missing - self._unserved - (self._first_gap or self._missing) >= _OUTAGE

    @property
    def has_unproven_leader(self) -> bool:
        """Whether there is a new leader after an outage of 20 s or more, but it has not lasted yet."""
        return self._led_since is not None and self._missing >= _OUTAGE
