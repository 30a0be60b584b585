"""Whether the cluster keeps electing leaders that fail within seconds.

Each new leader would end the problem ``no_leader`` before it fires, although writes hardly work. So this
module adds up the time without a leader until one has lasted. ``trends.py`` feeds it, and ``no_leader`` reads
it.
"""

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
        """The last time at which the cluster had a stable leader: one in office for ``_LASTING`` or more."""
        self._missing = 0.0
        """The total seconds in which no leader served requests, since the last stable leader."""
        self._first_gap = 0.0
        """The seconds from the loss of the last stable leader until the first election after it.

        The value is 0 until that election has taken place.
        """
        self._unserved = 0.0
        """The seconds for which the present leader has been in office without serving requests.

        They are a part of ``_missing``. ``keep_failing`` subtracts them while this leader is in office, so
        they count only if this leader fails too.
        """
        self._changes = self._short_lived = 0
        """``_changes`` counts all leader changes. ``_short_lived`` counts those since a leader was stable."""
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
        # :meth:`update` resets the count of short-lived leaders when a leader has stayed in office. A node
        # that is down never sees such a leader. So also reset the count after ``_OUTAGE`` seconds without a
        # leader change.
        elif now - self._last_change_at >= _OUTAGE:
            self._short_lived, self.changing_since = 0, None
        self._changes = total

    def update(
        self, leader: Leadership, leader_since: float, now: float, *, may_have_restarted: bool, serves: bool
    ) -> None:
        """Record the ``leader`` at the time ``now``. The node has named it since ``leader_since``.

        A new leader ends the outage only when it has proven to be stable:

        - If it ``serves`` requests, that takes 5 s.
        - If it does not, that takes 20 s, because an API can name a server that then fails to become active.
          A leader that serves nothing for longer is left to the checks for an unresponsive leader, which have
          fired by then.

        If the leader ``may_have_restarted``, and so lost its leadership, the cluster counts as having no
        leader.
        """
        elapsed = 0.0 if self._updated_at is None else now - self._updated_at
        # A new leader was elected since the last stable one. If it is the first, the time without a leader so
        # far becomes ``_first_gap``. That applies even if the new leader is already down again.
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
        """Whether a new leader has failed within seconds, and the outage has gone on for another 20 s.

        The 20 s are the total time without a leader since the first new leader was elected. A single further
        election takes less than that, so one short-lived leader alone does not make this true.
        """
        return self._missing - self._unserved - (self._first_gap or self._missing) >= _OUTAGE

    @property
    def has_unproven_leader(self) -> bool:
        """Whether a leader was just elected after an outage of 20 s or more, and may still fail again.

        That ends when the leader has proven to be stable, usually after 5 s in office.
        """
        return self._led_since is not None and self._missing >= _OUTAGE
