"""The periods of blocked writes that ``report`` would show. Only this module knows how sidecars keep them."""

from __future__ import annotations

from collections import defaultdict

from bench.shared.simulator.spans import Span
from raft_exporter.health.pipeline import HealthChecks
from raft_exporter.health.verdict.write_history import WriteHistory, impact


class ReportPeriods:
    """The records of writes of all sidecars. Their wall clock is the time of the world."""

    def __init__(self) -> None:
        self._histories: dict[str, WriteHistory] = defaultdict(WriteHistory)

    def record(self, node: str, health: HealthChecks, observed: float, now: float) -> None:
        """Do what ``Sidecar._check_health`` does after each update. A record outlasts each restart."""
        history = self._histories[node]
        history.add(health.writes, now)
        for measurement in health.measured:
            history.add_measured(measurement, now - observed)
        if health.probed is not None:
            history.add_probed(health.probed, now - observed)

    def between(self, since: float, until: float) -> tuple[list[Span], list[Span]]:
        """Return when writes were blocked, and when that is unknown, for a bundle of all sidecars."""
        periods = [period for each in self._histories.values() for period in each.periods]
        measured = [period for each in self._histories.values() for period in each.measured]
        return impact(periods, since, until, measured)
