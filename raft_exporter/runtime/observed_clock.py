"""The observed clock: time without the pauses of the sidecar itself.

Every ``now`` in ``cluster`` and ``health`` is a time of this clock.
"""


class ObservedClock:
    """A monotonic clock that advances at most ``limit`` seconds between two ticks.

    While the sidecar or its host is paused, it can't receive anything, and that time must not count against
    the members. For example, with a limit of 1 s, a pause of 30 s advances this clock by 1 s. The observed
    time never runs backwards, and never faster than the real time.
    """

    __slots__ = ("_observed", "_ticked_at", "limit")

    def __init__(self, real: float, limit: float) -> None:
        self._ticked_at = real
        self._observed = 0.0
        self.limit = limit

    def read(self, real: float) -> float:
        """Return the seconds since the start, without the sidecar's pauses.

        ``real`` is the monotonic time.
        """
        return self._observed + min(max(real - self._ticked_at, 0.0), self.limit)

    def was_paused(self, real: float) -> bool:
        """Return whether more than ``limit`` seconds have passed since the last tick."""
        return real - self._ticked_at > self.limit

    def left_out(self, real: float) -> float:
        """Return the seconds since the last tick that the clock does not count."""
        return max(real - self._ticked_at - self.limit, 0.0)

    def tick(self, real: float) -> float:
        """Advance the clock to the monotonic time ``real``, and return its reading, which excludes pauses."""
        self._observed = self.read(real)
        self._ticked_at = max(real, self._ticked_at)
        return self._observed
