"""When to probe a member: at a regular interval, and sooner after a refusal or after the member's return."""

from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from raft_exporter.cluster.evidence import Outcome
from raft_exporter.sources.member_tasks import MAX_INTERVALS, next_request_at

_GONE_FOR: Final = 4
"""The number of probe intervals for which a member must have failed to count as having been away.

When such a member answers again, it is probed more often for a while (``_RETURN_TAKES``).
"""
_RETURN_TAKES: Final = 8
"""For how many probe intervals a member is probed more often after its return."""
_SLOW_CONNECTS: Final = 4
"""How many slow connection attempts in a row show a slow link. Fewer can be caused by lost packets."""
_SLOWEST_LINK: Final = 1.0
"""The longest timeout, in seconds, to which a connection attempt is extended on a slow link."""


class Timing(Struct, frozen=True):
    """The timing of probes, in seconds."""

    interval: float
    """The time from the start of one probe to the start of the next."""
    timeout: float
    """The time after which an unanswered probe is reported as a timeout.

    While the probe stays unanswered, a further timeout is reported at this interval.
    """
    retry: float
    """The shorter interval between probes, used after a refused connection and after a member has returned.

    Let T be the HeartbeatTimeout, limited to between 0.3 and 1 s. A port counts as closed once it has refused
    connections for T/2. This interval is just over T/4. So with T = 1 s, the refusals come at 0, 0.27 and
    0.54 s, and the third one confirms the closed port.
    """

    @classmethod
    def of(cls, unit: float, interval: float | None, timeout: float | None) -> Timing:
        """Return the timing of the probes. ``unit`` is T: the HeartbeatTimeout, limited to 0.3 to 1 s.

        The default interval is T/2. The maximum is T/1.2, because the wait for the next probe can last 1.2
        intervals. After a wait of more than T, the last result would be stale.
        """
        every = min(interval or unit / 2, unit / MAX_INTERVALS)
        return cls(interval=every, timeout=min(timeout or every, unit), retry=min(0.27 * unit, every))

    @classmethod
    def once(cls, timeout: float) -> Timing:
        """Return the timing of a single probe."""
        return cls(interval=timeout, timeout=timeout, retry=timeout)

    @property
    def dead_after(self) -> float:
        """The time without an acknowledgement from the HOST after which the kernel ends the connection."""
        return max(8 * self.interval, 3.0)


class Schedule:
    """Decides when to probe a member again, from the outcomes so far."""

    def __init__(self) -> None:
        self._refusals = self._bad_answers = self._slow_connects = 0
        self._failing_since: float | None = None
        self._returned_at = float("-inf")

    def add(self, outcome: Outcome, now: float, timing: Timing) -> None:
        """Record the outcome of a probe, which decides how soon the next one is sent."""
        self._refusals = self._refusals + 1 if outcome is Outcome.REFUSED else 0
        self._bad_answers = self._bad_answers + 1 if outcome is Outcome.BAD_ANSWER else 0
        if outcome is not Outcome.OK:
            self._failing_since = now if self._failing_since is None else self._failing_since
        elif self._failing_since is not None:
            if now - self._failing_since >= _GONE_FOR * timing.interval:
                self._returned_at = now
            self._failing_since = None

    def add_connect(self, seconds: float, timing: Timing) -> None:
        """Record how long an attempt to connect has taken, with or without success, to detect a slow link."""
        self._slow_connects = self._slow_connects + 1 if seconds > timing.timeout / 2 else 0

    def for_connect(self, timing: Timing) -> Timing:
        """Return the timing for the next connection attempt, with a doubled timeout if the link is slow.

        Otherwise, every attempt on a slow link would time out, and the link would look like a firewall.
        """
        if self._slow_connects < _SLOW_CONNECTS or timing.timeout >= _SLOWEST_LINK:
            return timing
        return replace(timing, timeout=min(2 * timing.timeout, _SLOWEST_LINK))

    def due(self, began: float, now: float, timing: Timing) -> float:
        """Return when to begin the next probe. The last one began at ``began``."""
        # Retry quickly after the first probe with the outcome ``BAD_ANSWER``. A node that is stopping can
        # accept a connection just before it closes its port.
        if self._bad_answers == 1:
            delay = timing.retry / 5
        elif self._refusals in {1, 2} or now - self._returned_at < _RETURN_TAKES * timing.interval:
            delay = timing.retry
        elif self._failing_since is not None:
            delay = timing.interval
        else:
            return next_request_at(now, timing.interval)
        return max(began + delay, now + delay / 5)
