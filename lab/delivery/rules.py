"""A model of Prometheus with the rules of the health checks. tests/rules compares it with promtool."""

from collections.abc import Iterator
from dataclasses import dataclass
from math import inf
from typing import Final

from lab.delivery.exports import Labels, Post, Scrape, Series, Texts
from raft_exporter.health.alerts.repair import ending_repair
from raft_exporter.health.alerts.witness import Witness
from raft_exporter.health.checks import BY_NAME, importance
from raft_exporter.health.checks.check import HealthCheck, Severity, Subject
from raft_exporter.health.checks.data_lost import DATA_LOST
from raft_exporter.health.checks.leader import NO_LEADER
from raft_exporter.health.checks.node import NODE_ISOLATED, TEST_ALERT
from raft_exporter.health.checks.quorum import QUORUM_AT_RISK, QUORUM_LOST, TWO_CLUSTERS
from raft_exporter.health.checks.writes_unknown import WRITES_UNKNOWN

EVALUATION_INTERVAL: Final = 5
_RECORDING_INTERVAL: Final = 30
_RANGE: Final = {Severity.CRITICAL: 210.0, Severity.WARNING: 180.0}
"""Seconds for which a rule counts the last sample of a series that has vanished."""
_ALONE_RANGE: Final = 75.0
"""The same for RaftQuorumAtRisk after a repair, if the sidecar is alone."""
_RESEND: Final = 60.0
"""Seconds after which Prometheus repeats an alert, even a resolved one."""
_CONFIRMED: Final = 2
"""The lowest ``raft_cluster_alert`` that is more than a suspicion."""
_HAS_VERDICT: Final = 3
"""The lowest ``raft_cluster_witness`` of a sidecar that can judge its cluster."""
_FINDS_AGAIN: Final = 120.0
"""Seconds for which a cluster stays unseen after a time in which no sidecar answered."""
_UNSEEN_RANGE: Final = 180.0
"""Seconds for which the alert about a node stays after its sidecar was last recorded as unseen."""
_COVERED_BY: Final = {
    "RaftNodeIsolated": {"RaftQuorumLost", "RaftNoLeader", "RaftQuorumAtRisk"},
    **{name: {"RaftWritesUnknown"} for name in ("RaftSourceDown", "RaftTokenRefused", "RaftStateUnknown")},
}
"""The firing alerts beside which each alert does not begin."""
_COVERED_BY_SERIES: Final = {
    **{name: {TWO_CLUSTERS, DATA_LOST} for name in ("RaftQuorumAtRisk", "RaftVotersMissing")},
    "RaftWritesUnknown": {QUORUM_LOST, DATA_LOST},
    **{name: {DATA_LOST} for name in ("RaftTokenRefused", "RaftStateUnknown")},
}
"""The same for checks whose series the rule reads. The cover ends with the series, before its alert."""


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

    def __init__(self, recording_interval: float = _RECORDING_INTERVAL) -> None:
        self._recording_interval = recording_interval
        self.raised: list[RaisedAlert] = []
        self._latest: dict[Labels, RaisedAlert] = {}
        self._targets: dict[str, Scrape] = {}
        self._samples: dict[tuple[str, Series], tuple[float, float]] = {}
        self._repaired_at: dict[int, float] = {}
        """When each value of ``raft_cluster_repair`` was last scraped."""
        self._down: set[str] = set()
        self._unseen_at: dict[str, float] = {}
        self._is_cluster_unseen = False
        self._recorded_witnesses: dict[str, float] = {}
        self._recordings = [(-inf, False)]
        """For each evaluation of the recording rules: its time, and whether all sidecars were down."""

    def take(self, node: str, scrape: Scrape | None, now: float) -> None:
        self._down = self._down - {node} if scrape else self._down | {node}
        self._targets[node] = scrape = scrape or Scrape(0, {})
        self._samples |= {(node, series): (now, weight) for series, weight in scrape.weights.items()}
        self._repaired_at[scrape.repair] = now

    def remove(self, node: str) -> None:
        """Remove a target. Its last samples stay in the ranges."""
        self._down.discard(node)
        self._targets[node] = Scrape(0, {})

    def evaluate(self, severity: Severity, now: float) -> Iterator[Post]:
        """Evaluate the group of the pages, or that of the tickets."""
        if now - self._recordings[-1][0] >= self._recording_interval:
            self._record(now)
        matching = self._kept(severity, now) | self._matching(severity, now)
        for labels, series in sorted(matching.items(), key=lambda each: importance((each[1].check, ""))):
            if self._is_covered(labels, now):
                continue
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

    def _record(self, now: float) -> None:
        """Evaluate the recording rules."""
        self._unseen_at |= dict.fromkeys(self._down, now)
        is_alone = any(each.witness == Witness.ALONE for each in self._targets.values())
        is_unjudged = bool(self._down or is_alone) and self._witness < _HAS_VERDICT
        is_blind = bool(self._down) and self._down == self._targets.keys()
        earlier = (blind for at, blind in reversed(self._recordings) if at <= now - _FINDS_AGAIN)
        self._is_cluster_unseen = is_unjudged or next(earlier, False)
        self._recordings.append((now, is_blind))
        self._recorded_witnesses = {
            node: each.witness for node, each in self._targets.items() if each.weights
        }

    def _kept(self, severity: Severity, now: float) -> dict[Labels, Series]:
        """Return the alerts that go on because Prometheus can't see whether they have ended."""

        def is_unseen(alert: RaisedAlert) -> bool:
            if alert.check.subject is Subject.NODE:
                was_unseen = now - self._unseen_at.get(alert.labels.peer, -inf) < _UNSEEN_RANGE
                judges = [node for node in self._recorded_witnesses if node == alert.labels.peer]
            else:
                was_unseen = self._is_cluster_unseen
                judges = [
                    node for node, witness in self._recorded_witnesses.items() if witness >= _HAS_VERDICT
                ]
            weights = (each for node in judges for each in self._targets[node].weights.items())
            solved = (series.labels for series, value in weights if not value)
            told = (series for each in self._targets.values() for series in each.weights)
            is_over = alert.check.subject is Subject.NODE and any(
                series.labels == alert.labels and series.texts.resolution for series in told
            )
            return was_unseen and not is_over and alert.labels not in solved

        return {
            labels: Series(alert.check.name, texts=Texts(alert.check.headline.format(member=labels.peer)))
            for labels, alert in self._latest.items()
            if alert.check.severity is severity and alert.check not in {QUORUM_LOST, TEST_ALERT}
            if self._fires(labels) and is_unseen(alert)
        }

    def _is_covered(self, labels: Labels, now: float) -> bool:
        firing = {each.alertname for each in self._latest if self._fires(each)}
        if labels.alertname in firing:
            return False
        return not firing.isdisjoint(_COVERED_BY.get(labels.alertname, ())) or any(
            self._covers(check, now) for check in _COVERED_BY_SERIES.get(labels.alertname, ())
        )

    def _covers(self, check: HealthCheck, now: float) -> bool:
        """Return whether a series of a check is high enough, and new enough, to cover other alerts."""
        return any(
            (weight > 1 if check is QUORUM_LOST else weight >= _CONFIRMED)
            and (
                now - at < _RANGE[check.severity]
                if check is TWO_CLUSTERS
                else series in self._targets[node].weights
            )
            for (node, series), (at, weight) in self._samples.items()
            if series.check == check.name
        )

    def _fires(self, labels: Labels) -> bool:
        return labels in self._latest and self._latest[labels].ended == inf

    def _matching(self, severity: Severity, now: float) -> dict[Labels, Series]:
        """Return the heaviest series of each alert."""
        found = [
            (weight, series)
            for (node, series), (at, weight) in self._samples.items()
            if weight and BY_NAME[series.check].severity is severity
            if self._matches(series, weight, now - at, self._targets[node], now)
        ]
        for worsened in (
            ("", "true") if severity is Severity.CRITICAL and self._witness < _HAS_VERDICT else ()
        ):
            lost = Series(QUORUM_LOST.name, texts=Texts(QUORUM_LOST.headline), worsened=worsened)
            found += [(1, lost)] if self._fires(lost.labels) else []
        return {series.labels: series for _, series in sorted(found)}

    @property
    def _witness(self) -> float:
        return max((scrape.witness for scrape in self._targets.values()), default=0)

    def _is_repaired(self, check: HealthCheck, now: float) -> bool:
        """Return whether a repair makes the rule of a check ignore old samples."""
        if (ending := ending_repair(check)) is None:
            return False
        if any(each.repair >= ending for each in self._targets.values()):
            return True
        recent = (value for value, at in self._repaired_at.items() if now - at < _RANGE[check.severity])
        is_firing = any(each.alertname == check.alert and self._fires(each) for each in self._latest)
        return max(recent, default=0) >= ending and not is_firing

    def _matches(self, series: Series, weight: float, age: float, target: Scrape, now: float) -> bool:
        """Return whether the last sample of a series matches the rule of its check."""
        check, fires = BY_NAME[series.check], self._fires(series.labels)
        is_present, is_repaired = series in target.weights, self._is_repaired(check, now)
        is_kept = age < _RANGE[check.severity] and check is not QUORUM_LOST and not is_repaired
        brings_resolution = is_present and fires and bool(series.texts.resolution)
        judges = (each for each in self._targets.values() if each.witness >= _HAS_VERDICT)
        if check is NODE_ISOLATED and any(series.peer in each.away for each in judges):
            return False
        if check is WRITES_UNKNOWN:
            return brings_resolution or (weight > self._witness if is_present else fires and is_kept)
        if weight >= _CONFIRMED:
            is_newly_alone = target.witness == Witness.ALONE and age < _ALONE_RANGE
            return is_present or is_kept or (check is QUORUM_AT_RISK and is_newly_alone)
        is_suspected = is_present and weight > 1 and self._witness < _HAS_VERDICT
        return check in {QUORUM_LOST, NO_LEADER} and (is_suspected or brings_resolution)
