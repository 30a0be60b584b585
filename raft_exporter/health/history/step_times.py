"""How long the steps of a write have lately taken at this node, such as storing an entry.

Each sidecar reports these times, so that a ticket about slow writes can say where the time goes.
"""

from collections import deque
from collections.abc import Mapping
from typing import Final

from raft_exporter.cluster.evidence import StepTimes, Timer

_SPAN: Final = 60.0
"""Seconds over which each time is averaged."""
_EVERY: Final = 5.0
"""Seconds between two readings of the counters."""

Totals = tuple[int, float]
"""Two counters: the number of all samples so far, and their sum."""


class _RecentMean:
    """The mean of the samples that were added to two counters in the last ``_SPAN`` seconds."""

    def __init__(self) -> None:
        self._readings: deque[Totals] = deque(maxlen=round(_SPAN / _EVERY) + 1)

    def after(self, totals: Totals) -> float | None:
        """Record a reading of the counters, and return the mean. None if no sample was added."""
        self._readings.append(totals)
        (count, total), (first_count, first_total) = totals, self._readings[0]
        return round((total - first_total) / (count - first_count), 4) if count > first_count else None


class StepHistory:
    """Turns the counters of a node into the mean times of the last minute."""

    def __init__(self) -> None:
        self.times = StepTimes()
        self._timers = {timer: _RecentMean() for timer in Timer}
        self._to_leader = _RecentMean()
        self._leader: str | None = None
        self._due_at = 0.0

    def is_due(self, now: float) -> bool:
        """Return whether it is time for the next :meth:`update`."""
        return now >= self._due_at

    def update(
        self, now: float, timers: Mapping[Timer, Totals], leader: str | None, to_leader: Totals
    ) -> None:
        """Read the counters of the node's timers, and of the round trips to the sidecar of the ``leader``."""
        if leader != self._leader:
            self._leader, self._to_leader = leader, _RecentMean()
        means = {timer: mean.after(timers.get(timer, (0, 0.0))) for timer, mean in self._timers.items()}
        shares = (means[Timer.MAIN_THREAD], means[Timer.FSM_THREAD])
        self.times = StepTimes(
            store=means[Timer.STORE_LOGS],
            append=means[Timer.APPEND],
            busy=max((share for share in shares if share is not None), default=None),
            to_leader=self._to_leader.after(to_leader),
        )
        self._due_at = now + _EVERY
