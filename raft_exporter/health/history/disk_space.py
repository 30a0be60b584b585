"""Whether the node's disk is nearly full, or will be full soon at the rate at which it fills up."""

from collections import deque
from collections.abc import Sequence
from itertools import pairwise
from typing import Final

from raft_exporter.health.inputs.limits import DEFAULT_LIMITS, Limits

_DISK_HOURS: Final = 12.0
"""However much is free, the disk is a problem if it will be full within this many hours."""

_FEWEST_SAMPLES: Final = 11
"""How many samples show the rate at which the disk fills up. With one per minute, that takes ten minutes."""


class DiskHistory:
    """The free disk space in the last hour, once per minute."""

    def __init__(self) -> None:
        self._samples: deque[tuple[float, int]] = deque(maxlen=60)
        self._rate = 0.0
        """The bytes per second by which the free space shrinks."""
        self.can_judge = False
        """Whether there is enough data for a result: the rate is known, or the disk has been nearly full."""

    def problem(self, free: int | None, now: float, needs: int = 0, limits: Limits = DEFAULT_LIMITS) -> str:
        """Add a measurement of the ``free`` bytes. A snapshot ``needs`` so many bytes.

        Return a sentence if the disk is nearly full or will be full soon. Otherwise, return an empty text.
        """
        if free is None:
            return ""
        if not self._samples or now - self._samples[-1][0] >= 60:
            self._samples.append((now, free))
            samples = list(self._samples)
            self._rate = max(_steady_rate(samples), _steady_rate(samples[-_FEWEST_SAMPLES:]))
        little = limits.free_disk_mib * 2**20
        self.can_judge |= free < max(little, needs) or len(self._samples) >= _FEWEST_SAMPLES
        if free < little:
            return f"Only {free // 2**20} MiB are left."
        if free >= self._rate * _DISK_HOURS * 3600:
            return ""
        return f"At the current rate, the disk will be full in {free / self._rate / 3600:.1f} hours."


def _steady_rate(samples: Sequence[tuple[float, int]]) -> float:
    """Return the bytes per second by which the free space shrinks, in the slowest third of the samples.

    So a single large file, which affects only one third, does not look like steady growth.
    """
    if len(samples) < _FEWEST_SAMPLES:
        return 0.0
    bounds = (samples[(len(samples) - 1) * third // 3] for third in range(4))
    return min((before - after) / (end - start) for (start, before), (end, after) in pairwise(bounds))
