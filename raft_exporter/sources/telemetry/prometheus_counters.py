"""Evaluates the increase of Prometheus counters between two scrapes.

A scrape shows how many heartbeats there were since the previous one, but not when. All of them get the time
at which the scrape started. The error is at most the time between two successful scrapes. Only the sum of the
round trips is known, so all of them go into the histogram bucket of their mean.
"""

from bisect import bisect_left
from collections.abc import Collection, Mapping
from typing import Final

from raft_exporter.cluster.evidence import Role
from raft_exporter.cluster.histogram import BOUNDS
from raft_exporter.sources.telemetry.heartbeats import Form, Telemetry
from raft_exporter.sources.telemetry.prometheus_parser import MAX_LINES, HeartbeatTotals, Scrape, Series

_MAX_SERIES: Final = 4 * MAX_LINES
"""The maximum number of series to remember."""


class Counters:
    """Compares the counters of each scrape with the previous one, and passes the changes to ``telemetry``.

    - If a counter is lower than before, the process has restarted, and the counter has begun again at 0.
    - If a series is new, it has begun at 0 too. The first scrape only provides the starting values.
    - If a series of heartbeats is missing, the server has let it expire. Its last value is remembered.
    """

    def __init__(self, telemetry: Telemetry) -> None:
        self._telemetry = telemetry
        self._is_first = True
        self._heartbeats: dict[Series, HeartbeatTotals] = {}
        self._legacy: set[Series] = set()
        self._leader_heartbeats: dict[Series, int] = {}
        self._states: dict[Series, int] = {}
        self._increased: dict[Series, int] = {}
        """The counters that increased in the last scrape, with their values."""

    def take(self, scrape: Scrape, at: float) -> None:
        """Evaluate the Raft metrics of one scrape of the server. ``at`` is when that scrape began."""
        # A labelled series and its legacy series count the same heartbeats, so leave out the legacy series.
        self._legacy.update(each.legacy for each in scrape.heartbeats.values() if each.legacy is not None)
        heartbeats = {key: each for key, each in scrape.heartbeats.items() if key not in self._legacy}
        counts = {key: each.count for key, each in scrape.heartbeats.items()} | scrape.leader_heartbeats
        # Detect a restart of the process. The server lets only idle counters expire. So if a counter
        # increased in the last scrape, and is missing or lower now, the process has restarted. Its
        # ``raft_state_*`` counters have then begun again at 0 too.
        if any(counts.get(key, -1) < count for key, count in self._increased.items()):
            self._states.clear()
        answered = {key: self._answered(key, each) for key, each in heartbeats.items()}
        received = {
            key: _increase(self._leader_heartbeats, key, count)
            for key, count in scrape.leader_heartbeats.items()
        }
        entered = {
            role for key, (role, count) in scrape.states.items() if _increase(self._states, key, count)
        }
        if not self._is_first:
            self._report_heartbeats(heartbeats, answered, at)
            if entered:
                self._telemetry.state(_current(entered), at)
            if any(received.values()):
                if entered == {Role.CANDIDATE, Role.FOLLOWER}:  # the node has lost the election
                    self._telemetry.state(Role.FOLLOWER, at)
                self._telemetry.leader_heard(at)
            increases = received | {key: count for key, (count, _) in answered.items()}
            self._increased = {key: counts[key] for key, count in increases.items() if count}
        self._telemetry.heard(at)
        self._is_first = False
        self._remember(scrape, heartbeats)

    def _answered(self, series: Series, now: HeartbeatTotals) -> tuple[int, float | None]:
        """Return the number of heartbeats since the last scrape, and the sum of their round trips."""
        before = self._heartbeats.get(series)
        if before is None and now.legacy is not None:
            before = self._heartbeats.get(now.legacy)
        if before is None or now.count < before.count:
            return now.count, now.total
        if now.total is None or before.total is None or now.total < before.total:
            return now.count - before.count, None
        return now.count - before.count, now.total - before.total

    def _report_heartbeats(
        self,
        heartbeats: dict[Series, HeartbeatTotals],
        answered: dict[Series, tuple[int, float | None]],
        at: float,
    ) -> None:
        for series, (count, total) in answered.items():
            if count:
                each = heartbeats[series]
                form = Form.PROMETHEUS if each.legacy is None else Form.EXACT
                buckets = () if total is None else _buckets(count, total)
                self._telemetry.heartbeats(each.peer, count, total or 0.0, buckets, at, form=form)

    def _remember(self, scrape: Scrape, heartbeats: dict[Series, HeartbeatTotals]) -> None:
        if len(self._heartbeats) + len(self._legacy) + len(self._leader_heartbeats) > _MAX_SERIES:
            for each in (self._heartbeats, self._legacy, self._leader_heartbeats):
                each.clear()
        self._heartbeats.update(heartbeats)
        self._leader_heartbeats.update(scrape.leader_heartbeats)
        # Forget each ``raft_state_*`` counter that is missing in this scrape. The role changes so rarely that
        # the server lets such a counter expire, and starts it again at 1 with the next change.
        self._states = {series: count for series, (_, count) in scrape.states.items()}


def _increase(last_counts: Mapping[Series, int], series: Series, count: int) -> int:
    before = last_counts.get(series, 0)
    return count if count < before else count - before


def _current(entered: Collection[Role]) -> Role:
    """Return the current state, given the states that the node entered since the last scrape.

    A follower becomes candidate, a candidate becomes leader or follower, a leader becomes follower. A node
    that was leader and follower in an unknown order counts as a follower. If it wrongly counted as the
    leader, all its peers would look silent. The next heartbeats correct a wrong guess.
    """
    if Role.LEADER in entered:
        return Role.FOLLOWER if Role.FOLLOWER in entered else Role.LEADER
    return Role.CANDIDATE if Role.CANDIDATE in entered else Role.FOLLOWER


def _buckets(count: int, total: float) -> tuple[int, ...]:
    mean = bisect_left(BOUNDS, total / count)
    return tuple(count if each == mean else 0 for each in range(len(BOUNDS) + 1))
