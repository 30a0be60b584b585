"""For how long the sidecar has seen no lasting leader. One that fails within seconds ends no outage."""

from __future__ import annotations

from typing import Final

from raft_exporter.cluster.leadership import Leadership
from raft_exporter.cluster.states import NEVER

_LASTING: Final = 5.0
"""Seconds for which a leader must stay to end an outage."""
_OUTAGE: Final = 20.0
"""Seconds without a leader that are more than a failover."""
_MANY: Final = 6
"""Short-lived leaders in a row that are more than a rolling restart."""


class Elections:
    """Adds up the times without a leader, as long as only short-lived leaders come between them."""

    def __init__(self) -> None:
        self._updated_at: float | None = None
        self._led_since: float | None = None
        """Since when there is a leader. None: there is none."""
        self._lasted_at = NEVER
        """When there last was a lasting leader."""
        self._missing = 0.0
        """The seconds without a leader since then."""
        self._first_gap = 0.0
        """Of these, the seconds until the next leader was elected. 0 until then."""
        self._unserved = 0.0
        """Of these, the seconds with the present leader. They prove nothing until it has failed."""
        self._changes = self._short_lived = 0
        """All leader changes, and those since the last lasting leader."""
        self._first_change_at = self._last_change_at = NEVER
        self.changing_since: float | None = None
        """Since when leaders keep replacing each other within seconds, even without a pause between them."""

    def count_changes(self, total: int, now: float) -> None:
        """Take the number of all leader changes that the node has seen."""
        if total > self._changes:
            if not self._short_lived:
                self._first_change_at = now
            self._short_lived += 1
            self._led_since, self._last_change_at = None, now
            if self._short_lived >= _MANY and now - self._first_change_at >= _OUTAGE:
                self.changing_since = self._first_change_at
        elif now - self._last_change_at >= _OUTAGE:  # a node that is down never sees the lasting leader
            self._short_lived, self.changing_since = 0, None
        self._changes = total

    def update(
        self, leader: Leadership, leader_since: float, now: float, *, may_have_restarted: bool, serves: bool
    ) -> None:
        """Add the leader that the node has named since ``leader_since``, at the observed time ``now``.

        Unless it ``serves`` requests, it must stay longer: an API can name a server that fails
        to become active. After that time, the checks of an unresponsive leader have fired.
        """
        elapsed = 0.0 if self._updated_at is None else now - self._updated_at
        if leader.exists and leader_since > self._lasted_at:  # it may be down again already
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
        """Whether an outage has gone on after a short-lived leader. One more election is not enough."""
        return self._missing - self._unserved - (self._first_gap or self._missing) >= _OUTAGE

    @property
    def has_unproven_leader(self) -> bool:
        """Whether a leader has followed an outage, but has not lasted yet."""
        return self._led_since is not None and self._missing >= _OUTAGE
