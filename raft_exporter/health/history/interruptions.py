"""The window of the recent interruptions, which shows whether writes keep stopping.

An interruption is a time in which no leader serves, or in which the write probes through most voters fail or
are slow. Each one can be too short for any other check, as with an overloaded leader that works for 8 s and
then pauses for 7 s. ``no_leader`` pages if they recur.
"""

from collections import deque
from math import inf
from typing import Final

from raft_exporter.cluster.states import NEVER

_WINDOW: Final = 300.0
"""Seconds for which an interruption counts after its end."""
_SHORTEST: Final = 2.0
"""Seconds below which an interruption does not count. Two that are closer together count as one."""
_MOST_RESTARTS: Final = 5
"""The most interruptions that a rolling restart can explain in the window, however large the cluster is."""
_MARGIN: Final = 2
"""A page needs this many interruptions in addition to those that a rolling restart explains.

One additional interruption can still be routine, for example if a restarted server is slow to return.
"""
_SHARE: Final = 0.25
"""Interruptions count as recurring only if they fill this share of the time from the first to the last.

The longest interruption is subtracted from both the interrupted time and the total time.
"""
_CALM: Final = 60.0
"""Seconds without an interruption after which the page ends."""


class Interruptions:
    """Remembers the recent interruptions of writes, and decides whether they recur.

    The decision rests on their number. A rolling restart interrupts the writes at most once for each voter,
    and two more interruptions than that count as a fault. So the limit is five interruptions in a cluster of
    three voters, and seven in a cluster of five.

    Their total length alone would not tell a fault from routine work. Three hard reboots of the leader block
    writes for about as many seconds as two minutes of repeated pauses do.
    """

    def __init__(self) -> None:
        self._spans: deque[tuple[float, float]] = deque()
        """The start and the end of each interruption of the writes. The last one can still be going on."""
        self.recurring_since: float | None = None
        """When the first of the recurring interruptions began. None if interruptions do not recur."""

    def update(
        self, since: float | None, now: float, voters: int, *, paged_at: float = NEVER, quick_at: float = inf
    ) -> None:
        """Record whether writes are interrupted at the time ``now``.

        ``since`` is the start of the present interruption, or None without one. ``voters`` is the number of
        voters in the cluster.

        ``paged_at`` is when a different check last paged for an outage. Only interruptions that began after
        that time count toward a new page. For example, a leader's disk keeps hanging, and ``leader_stalled``
        pages. A page about the same interruptions would outlast that one, and would arrive after the repair.

        If only the write probes show the interruption, ``quick_at`` is their last quick success. Without such
        a success since the previous interruption, the two count as one. For example, if each write takes 3 s,
        the probes seem interrupted again and again, although writes are only slow.
        """
        spans = self._spans
        if since is not None:
            start = since
            while spans and (start - spans[-1][1] < _SHORTEST or quick_at < spans[-1][1]):
                start = min(start, spans.pop()[0])
            spans.append((start, now))
        is_new = self.recurring_since is None
        while spans and (now - spans[0][1] >= _WINDOW or (is_new and spans[0][0] <= paged_at)):
            spans.popleft()
        counted = [(start, end) for start, end in spans if end - start >= _SHORTEST]
        needed = min(voters, _MOST_RESTARTS) + _MARGIN
        if not counted or now - counted[-1][1] >= _CALM:
            self.recurring_since = None
        elif is_new and len(counted) >= needed and _take_much_time(counted[-needed:]):
            self.recurring_since = counted[-needed][0]


def _take_much_time(spans: list[tuple[float, float]]) -> bool:
    """Return whether the interruptions fill at least a quarter of the time from the first to the last.

    The longest interruption is left out. Otherwise, a few short elections after a long outage would page
    again.
    """
    lengths = [end - start for start, end in spans]
    longest, whole = max(lengths), spans[-1][1] - spans[0][0]
    return sum(lengths) - longest >= _SHARE * (whole - longest)
