"""A histogram of round-trip times. Heartbeats and probes use the same buckets."""

from bisect import bisect_left
from collections.abc import Sequence

BOUNDS: tuple[float, ...] = (
    0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 10.0,
)  # fmt: skip
"""Upper bounds in seconds."""


class Histogram:
    """The number of values per bucket. ``total`` is their sum in seconds."""

    def __init__(self) -> None:
        self.buckets: list[int] = [0] * (len(BOUNDS) + 1)
        self.total = 0.0

    def observe(self, seconds: float) -> None:
        """Add one value."""
        self.buckets[bisect_left(BOUNDS, seconds)] += 1
        self.total += seconds

    def merge(self, buckets: Sequence[int], total: float) -> None:
        """Add a histogram with the same bounds. ``buckets`` has one more entry than there are bounds."""
        for i, count in enumerate(buckets):
            self.buckets[i] += count
        self.total += total
