"""Whether the leader's commits take much longer than usual.

``trends.py`` passes in the totals of the commit timer, which only a leader has. This module splits them into
periods, and compares the mean commit time of each period with the usual one.
"""

from collections import deque
from typing import Final

from raft_exporter.health.inputs.limits import DEFAULT_LIMITS, Limits

_NEVER_SLOW: Final = 0.2
"""The share of ``Limits.slow_write`` below which commits are never slow, however quick they usually are."""

_SLOWER: Final = 10
_STILL_SLOWER: Final = 5
"""Commits become slow at ``_SLOWER`` times the usual time, and stay slow down to ``_STILL_SLOWER`` times.

With a single limit, the problem would flap.
"""

_MIN_COMMITS: Final = 5
_COMMIT_SPAN: Final = 15.0
"""A period lasts at least ``_COMMIT_SPAN`` seconds, and has at least ``_MIN_COMMITS`` commits.

If a minute passes with fewer commits, the period is dropped, and commits do not count as slow.
"""
_USUAL_SPANS: Final = 20
"""How many periods a leader must measure before its own usual commit time counts.

Until then, its commits are compared with the usual commit time of earlier leaders.
"""


class CommitTimes:
    """Detects slow commits, by comparing each period with the last hour in which this node led."""

    def __init__(self) -> None:
        self._means: deque[float] = deque(maxlen=round(3600 / _COMMIT_SPAN))
        self._start = (0.0, 0, 0.0)
        self._problem = ""
        self.latest: float | None = None
        """The mean commit time of the last period, in seconds."""
        self.usual: float | None = None
        """The usual commit time in seconds: the median of the periods that were not slow."""

    def problem(
        self,
        count: int,
        total: float,
        now: float,
        before: float | None = None,
        *,
        compares: bool = True,
        limits: Limits = DEFAULT_LIMITS,
    ) -> str:
        """Return a sentence about slow commits, or an empty text if they are not slow.

        ``count`` and ``total`` are counters: the number of all commits so far, and the sum of their seconds.
        ``before`` is the usual commit time of earlier leaders, from their sidecars' reports. Unless it
        ``compares`` with the usual time, only commits of ``limits.slow_write`` are slow.
        """
        start, count_before, total_before = self._start
        new = count - count_before
        if new >= _MIN_COMMITS and now - start >= _COMMIT_SPAN:
            self.latest = (total - total_before) / new
            self._problem = self._compare(self.latest, before, limits.slow_write, compares=compares)
        elif now - start >= 60:
            self._problem = ""
        else:
            return self._problem
        self._start = now, count, total
        return self._problem

    def _compare(self, latest: float, before: float | None, slow: float, *, compares: bool) -> str:
        is_known = len(self._means) >= _USUAL_SPANS
        usual = self.usual if is_known else before
        took = f"A commit takes {latest * 1000:.0f} ms"
        factor = _STILL_SLOWER if self._problem else _SLOWER
        limit = _NEVER_SLOW * slow if compares else slow
        if usual is not None and latest >= max(limit, factor * usual):
            return f"{took}, {'usually' if is_known else 'with an earlier leader'} {usual * 1000:.0f} ms."
        if latest >= slow:
            return f"{took}."
        self._means.append(latest)
        self.usual = sorted(self._means)[len(self._means) // 2]
        return ""
