"""Whether writes have been slow for long enough to need a person.

``trends.py`` passes in the entries of the record of writes. A short burst of load, a snapshot or a failover
also makes writes slow, so this module counts the slow seconds in a window.
"""

from collections import deque
from typing import Final, NamedTuple

from raft_exporter.cluster.states import NEVER
from raft_exporter.health.history.write_periods import MAX_GAP, SAMPLE_INTERVAL
from raft_exporter.health.history.writes import Writes, WriteState

_WINDOW: Final = 180.0
SLOW_FOR: Final = 90.0
"""Seconds of the window in which writes must be slow, or fail. Routine work causes up to 63 s."""
_STILL_SLOW: Final = 0.25
"""The share of slow seconds in the window at which the problem ends. With a single limit, it would flap."""
_PRESENT: Final = 30.0
"""Seconds over which the latency is averaged, because single writes vary a lot."""
_USUAL: Final = 3600.0
_USUAL_KNOWN: Final = 20.0
"""The usual latency is the median of ``_USUAL`` seconds without a slow write, and needs ``_USUAL_KNOWN``."""


class _Stretch(NamedTuple):
    """The ``seconds`` before the time ``at``. ``latency`` is None if writes failed."""

    at: float
    seconds: float
    is_slow: bool
    latency: float | None


class SlowWrites:
    """Detects writes that stay slow, from the latency of the write probes."""

    def __init__(self) -> None:
        self.since: float | None = None
        """When the slow writes began. None while they are no problem."""
        self._window: deque[_Stretch] = deque()
        self._quick: deque[float] = deque(maxlen=round(_USUAL / SAMPLE_INTERVAL))
        self._counted_until = self._paged_at = NEVER

    @property
    def latency(self) -> float | None:
        """The mean seconds of a write, in the last ``_PRESENT`` seconds that had slow writes.

        None if no slow write in the window has worked.
        """
        measured = [(each.at, each.latency) for each in self._window if each.is_slow and each.latency]
        recent = [latency for at, latency in measured if measured[-1][0] - at < _PRESENT]
        return sum(recent) / len(recent) if recent else None

    @property
    def has_eased(self) -> bool:
        """Whether no write of the last ``_PRESENT`` seconds was slow. The problem can outlast that."""
        return not any(each.is_slow and self._counted_until - each.at < _PRESENT for each in self._window)

    @property
    def usual(self) -> float | None:
        """The usual seconds of a write. None if this sidecar has seen too few quick writes."""
        quick = sorted(self._quick)
        return quick[len(quick) // 2] if len(quick) * SAMPLE_INTERVAL >= _USUAL_KNOWN else None

    def is_covered(self, at: float) -> bool:
        """Return whether an outage has paged since the time ``at``, so that this time counts for no ticket.

        Otherwise, a ticket would follow the repair. For example, writes are slow for 80 s, and then stop for
        a minute. Only the page is sent. The rule applies to the write probes and to the commit times.
        """
        return at <= self._paged_at

    def update(self, writes: Writes, *, paged_at: float) -> None:
        """Count the latest entry of the record of writes. ``paged_at`` is when an outage last paged.

        The problem stays during an outage, because its end would be false good news. The first quick write
        then ends it.
        """
        now, passed, self._paged_at = writes.at, writes.at - self._counted_until, paged_at
        if not writes.probes.is_on:
            self.since = None
        if not writes.probes.is_on or passed < SAMPLE_INTERVAL:
            return
        self._counted_until = now
        if stretch := _stretch(writes, min(passed, MAX_GAP)):
            self._window.append(stretch)
        while self._window and (self._window[0].at <= now - _WINDOW or self.is_covered(self._window[0].at)):
            self._window.popleft()
        if stretch is None or not self._window:
            return
        slow = [each for each in self._window if each.is_slow]
        if not slow:
            self._quick.append(stretch.latency or 0.0)
        seconds = sum(each.seconds for each in slow)
        if seconds <= _STILL_SLOW * sum(each.seconds for each in self._window):
            self.since = None
        elif self.since is None and seconds >= SLOW_FOR and writes.state is WriteState.SLOW:
            self.since = slow[0].at - slow[0].seconds


def _stretch(writes: Writes, seconds: float) -> _Stretch | None:
    """Return what an entry shows about the preceding ``seconds``. None if the probes can't tell."""
    if writes.latency is None and not writes.probes.fail:
        return None
    return _Stretch(writes.at, seconds, writes.state is not WriteState.GOOD, writes.latency)
