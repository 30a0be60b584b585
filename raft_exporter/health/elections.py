"""For how long the node has been without a lasting leader. One that fails within seconds ends no outage."""

from __future__ import annotations

from typing import Final

from raft_exporter.cluster.leadership import Leadership
from raft_exporter.cluster.states import NEVER

_LASTING: Final = 5.0
"""Seconds for which a leader must stay to end an outage."""
_OUTAGE: Final = 20.0
"""Seconds without a leader that are more than a failover."""


class Elections:
    """Adds up the times without a leader, as long as only short-lived leaders come between them."""

    def __init__(self) -> None:
        self._missing_at = self._led_at = NEVER
        """When the node last had no leader, and when it last had one."""
        self._first = 0.0
        """The seconds until the first short-lived leader."""
        self._later: float | None = None
        """The seconds without a leader since then. None if there was no short-lived leader."""

    def update(self, leader: Leadership, now: float) -> None:
        """Add the leader at the observed time ``now``."""
        if leader.exists:
            self._led_at = now
        if leader.missing_since is None:
            return
        seconds = now - max(leader.missing_since, self._missing_at)
        if leader.missing_since - self._missing_at >= _LASTING:
            self._first, self._later = seconds, None
        elif self._later is not None or self._led_at > self._missing_at:
            self._later = (self._later or 0.0) + seconds
        else:
            self._first += seconds
        self._missing_at = now

    @property
    def keep_failing(self) -> bool:
        """Whether the latest outage went on after a short-lived leader. One more election is not enough."""
        return (self._later or 0.0) >= _OUTAGE

    def has_unproven_leader(self, now: float) -> bool:
        """Return whether a leader has followed an outage, but has not lasted yet."""
        is_new = self._missing_at < self._led_at and now - self._missing_at < _LASTING
        return is_new and self._first + (self._later or 0.0) >= _OUTAGE
