"""How many probes of a member were answered, late or failed in the last minutes.

``member.py`` adds each probe, and the views show the counts. No member's state depends on them.
"""

from collections import deque
from math import inf
from typing import Final

from msgspec import Struct

MINUTES: Final = 3
LATE: Final = 0.1
"""Seconds by which a probe's round trip must exceed the fastest round trip for the answer to count as late.

TCP waits at least 0.2 s before it resends a lost packet. So with this limit, each lost packet makes an answer
late.
"""

_UNUSUAL_SHARE: Final = 0.1
_UNUSUAL_COUNT: Final = 5


class ProbeCounts(Struct):
    """The probes of a period."""

    answered: int = 0
    late: int = 0
    failed: int = 0
    seconds: float = 0.0
    """The sum of all round trips."""

    @property
    def is_unusual(self) -> bool:
        """Whether many answers were late. Failed probes do not count, because each restart causes them."""
        return self.late >= max(_UNUSUAL_COUNT, _UNUSUAL_SHARE * self.answered)


class RecentProbes:
    """The probes of one kind, by minute."""

    def __init__(self) -> None:
        self.fastest = inf
        """The shortest round trip since the start, in seconds."""
        self._has_failed = False
        self._minutes: deque[tuple[float, ProbeCounts]] = deque(maxlen=MINUTES)

    def add(self, round_trip: float | None, now: float) -> None:
        """Count a probe. Without a ``round_trip``, it has failed."""
        if not self._minutes or now - self._minutes[-1][0] >= 60:
            self._minutes.append((now, ProbeCounts()))
        counts = self._minutes[-1][1]
        was_repeated, self._has_failed = self._has_failed, round_trip is None
        if round_trip is None:
            counts.failed += 1
            return
        self.fastest = min(self.fastest, round_trip)
        counts.answered += 1
        counts.late += was_repeated or round_trip - self.fastest > LATE
        counts.seconds += round_trip

    def counts(self, now: float) -> ProbeCounts:
        """Return the counts of the last :data:`MINUTES` minutes, added up."""
        recent = [counts for began, counts in self._minutes if now - began < 60 * MINUTES]
        return ProbeCounts(
            answered=sum(each.answered for each in recent),
            late=sum(each.late for each in recent),
            failed=sum(each.failed for each in recent),
            seconds=sum(each.seconds for each in recent),
        )
