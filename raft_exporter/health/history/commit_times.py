"""Whether commits take longer than usual."""

from __future__ import annotations

from collections import deque
from typing import Final

_SLOW_COMMIT: Final = 0.1
"""Seconds. A commit that takes less is never slow."""

_ALWAYS_SLOW: Final = 0.5
"""Seconds. A healthy cluster commits faster, also across continents."""

_SLOWER: Final = 10
_STILL_SLOWER: Final = 5
"""Multiples of the usual time at which the problem begins and ends. With one limit, it would flap."""

_MIN_COMMITS: Final = 5
_COMMIT_SPAN: Final = 15.0
"""A mean time covers at least this many commits and seconds, and at most a minute."""
_USUAL_SPANS: Final = 20
"""The number of mean times for a leader's own baseline. With fewer, that of earlier leaders applies."""


class CommitTimes:
    """The mean times of the commits in the last hour in which this node led, without the slow ones."""

    def __init__(self) -> None:
        self._means: deque[float] = deque(maxlen=round(3600 / _COMMIT_SPAN))
        self._start = (0.0, 0, 0.0)
        self._problem = ""
        self.usual: float | None = None
        """Their median in seconds."""

    def problem(self, count: int, total: float, now: float, before: float | None = None) -> str:
        """Return what is wrong, or an empty text, after ``count`` commits that took ``total`` seconds.

        ``before`` is the usual time of the earlier leaders.
        """
        start, count_before, total_before = self._start
        new = count - count_before
        if new >= _MIN_COMMITS and now - start >= _COMMIT_SPAN:
            self._problem = self._compare((total - total_before) / new, before)
        elif now - start >= 60:
            self._problem = ""
        else:
            return self._problem
        self._start = now, count, total
        return self._problem

    def _compare(self, latest: float, before: float | None) -> str:
        is_known = len(self._means) >= _USUAL_SPANS
        usual = self.usual if is_known else before
        took = f"A commit takes {latest * 1000:.0f} ms"
        factor = _STILL_SLOWER if self._problem else _SLOWER
        if usual is not None and latest >= max(_SLOW_COMMIT, factor * usual):
            return f"{took}, {'usually' if is_known else 'with an earlier leader'} {usual * 1000:.0f} ms."
        if latest >= _ALWAYS_SLOW:
            return f"{took}."
        self._means.append(latest)
        self.usual = sorted(self._means)[len(self._means) // 2]
        return ""
