"""A model of Prometheus with the rules of the health checks. tests/rules compares it with promtool."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from math import inf
from typing import Final

from lab.delivery.exports import Labels, Post, Scrape, Series, Texts
from raft_exporter.health.alerts.repair import ending_repair
from raft_exporter.health.alerts.witness import Witness
from raft_exporter.health.checks import BY_NAME
from raft_exporter.health.checks.check import HealthCheck, Severity
from raft_exporter.health.checks.leader import NO_LEADER
from raft_exporter.health.checks.quorum import QUORUM_AT_RISK, QUORUM_LOST
from raft_exporter.health.checks.writes_unknown import WRITES_UNKNOWN

EVALUATION_INTERVAL: Final = 5
_RANGE: Final = {Severity.CRITICAL: 210.0, Severity.WARNING: 150.0}
"""Seconds for which a rule counts the last sample of a series that has vanished."""
_ALONE_RANGE: Final = 75.0
"""The same for RaftQuorumAtRisk after a repair, if the sidecar is alone."""
_RESEND: Final = 60.0
"""Seconds after which Prometheus repeats an alert, even a resolved one."""
_CONFIRMED: Final = 2
"""The lowest ``raft_cluster_alert`` that is more than a suspicion."""
_HAS_VERDICT: Final = 3
"""The lowest ``raft_cluster_witness`` of a sidecar that can judge its cluster."""


@dataclass
class RaisedAlert:
    """One time that an alert fires."""

    check: HealthCheck
    labels: Labels
    texts: Texts
    began: float
    unmatched_since: float = inf
    ended: float = inf
    sent_at: float = -inf


class Prometheus:
    """Takes scrapes, and sends alerts."""

    def __init__(self) -> None:
        self.raised: list[RaisedAlert] = []
        self._latest: dict[Labels, RaisedAlert] = {}
        self._targets: dict[str, Scrape] = {}
        self._samples: dict[tuple[str, Series], tuple[float, float]] = {}

    def take(self, node: str, scrape: Scrape | None, now: float) -> None:
        self._targets[node] = scrape = scrape or Scrape(0, {})
        self._samples |= {(node, series): (now, weight) for series, weight in scrape.weights.items()}

    def evaluate(self, severity: Severity, now: float) -> Iterator[Post]:
        """Evaluate the group of the pages, or that of the tickets."""
        matching = self._matching(severity, now)
        for labels, series in matching.items():
            if not self._fires(labels):
                self._latest[labels] = RaisedAlert(BY_NAME[series.check], labels, series.texts, now)
                self.raised.append(self._latest[labels])
            self._latest[labels].texts = series.texts
        for alert in (each for each in self._latest.values() if each.check.severity is severity):
            alert.unmatched_since = inf if alert.labels in matching else min(alert.unmatched_since, now)
            if alert.ended == inf and now - alert.unmatched_since >= alert.check.delivery.keep_firing:
                alert.ended = now
            if alert.ended == now or now - alert.sent_at > _RESEND:
                alert.sent_at = now
                yield Post(now, alert.labels, alert.texts, alert.began, min(alert.ended, now + 4 * _RESEND))

    def _fires(self, labels: Labels) -> bool:
        return labels in self._latest and self._latest[labels].ended == inf

    def _matching(self, severity: Severity, now: float) -> dict[Labels, Series]:
        """Return the heaviest series of each alert."""
        found = [
            (weight, series)
            for (node, series), (at, weight) in self._samples.items()
            if weight and BY_NAME[series.check].severity is severity
            if self._matches(series, weight, now - at, self._targets[node])
        ]
        lost = Series(QUORUM_LOST.name, texts=Texts(QUORUM_LOST.headline))
        if severity is Severity.CRITICAL and self._fires(lost.labels) and self._witness < _HAS_VERDICT:
            found.append((1, lost))
        return {series.labels: series for _, series in sorted(found)}

    @property
    def _witness(self) -> float:
        return max(scrape.witness for scrape in self._targets.values())

    def _matches(self, series: Series, weight: float, age: float, target: Scrape) -> bool:
        """Return whether the last sample of a series matches the rule of its check."""
        check, fires = BY_NAME[series.check], self._fires(series.labels)
        ending, is_present = ending_repair(check), series in target.weights
        is_repaired = ending is not None and any(each.repair >= ending for each in self._targets.values())
        is_kept = age < _RANGE[check.severity] and check is not QUORUM_LOST and not is_repaired
        brings_resolution = is_present and fires and bool(series.texts.resolution)
        if check is WRITES_UNKNOWN:
            return brings_resolution or (weight > self._witness if is_present else fires and is_kept)
        if weight >= _CONFIRMED:
            is_newly_alone = target.witness == Witness.ALONE and age < _ALONE_RANGE
            return is_present or is_kept or (check is QUORUM_AT_RISK and is_newly_alone)
        is_suspected = is_present and weight > 1 and self._witness < _HAS_VERDICT
        return check in {QUORUM_LOST, NO_LEADER} and (is_suspected or brings_resolution)
