"""How many entries Raft adds per second, at present and usually. ``doctor`` shows both if writes are slow.

A rate by itself says nothing: 100 entries a second are a flood for one cluster, and normal for another.
"""

from collections import deque
from typing import Final

from raft_exporter.cluster.states import NEVER

_PERIOD: Final = 10.0
_PRESENT: Final = 2
"""The present rate is the mean of this many periods."""
_USUAL: Final = 6 * 360
"""The usual rate is the median of up to this many periods, which are six hours."""
_FEWEST: Final = 6


class EntryRate:
    """The growth of the cluster's log index, in periods of 10 s."""

    def __init__(self) -> None:
        self._last: tuple[float, int] | None = None
        self._recent: deque[float] = deque(maxlen=_PRESENT)
        self._good: deque[float] = deque(maxlen=_USUAL)
        self.struggled_at = NEVER
        """When writes were last slow, or failed."""

    def update(self, index: int | None, now: float, *, writes_struggle: bool) -> None:
        """Record the highest known log index. A period with slow or failing writes is never usual."""
        self.struggled_at = now if writes_struggle else self.struggled_at
        if index is None:
            self._last = None
            self._recent.clear()
        elif self._last is None:
            self._last = now, index
        elif now - self._last[0] >= _PERIOD:
            (began, before), self._last = self._last, (now, index)
            self._recent.append(max(index - before, 0) / (now - began))
            if self.struggled_at < began:
                self._good.append(self._recent[-1])

    @property
    def present(self) -> float | None:
        """The entries per second in the last 20 s. None if the log index is unknown."""
        return sum(self._recent) / len(self._recent) if self._recent else None

    @property
    def usual(self) -> float | None:
        """The usual entries per second. None until the sidecar has seen a minute of quick writes."""
        return sorted(self._good)[len(self._good) // 2] if len(self._good) >= _FEWEST else None
