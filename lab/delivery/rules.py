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
_RANGE: Final = 210.0
"""Seconds for which ``raft:alert`` keeps the last sample of a series that has vanished."""
_RISK_RANGE: Final = 75.0
"""The same for RaftQuorumAtRisk after a repair, if the problem had not ended in that sample."""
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
        self._reports: dict[tuple[str, Series], float] = {}
        """The recorded series ``raft:alert``."""
        self._down: set[str] = set()
        self._unseen_at: dict[str, float] = {}
        self._is_cluster_unseen = False
        self._recordings = [(-inf, False)]
        """For each evaluation of the recording rules: its time, and whether all sidecars were down."""

    def take(self, node: str, scrape: Scrape | None, now: float) -> None:
        self._down = self._down - {node} if scrape else self._down | {node}
        self._targets[node] = scrape = scrape or Scrape(0, {})
        self._samples |= {(node, series): (now, weight) for series, weight in scrape.weights.items()}

    def remove(self, node: str) -> None:
        """Remove a target. Its last samples stay in the ranges."""
        self._down.discard(node)
        self._targets[node] = Scrape(0, {})

    def evaluate(self, severity: Severity, now: float) -> Iterator[Post]:
        """Evaluate the group of the pages, or that of the tickets."""
        if now - self._recordings[-1][0] >= self._recording_interval:
            self._record(now)
        if severity is Severity.CRITICAL:
            self._reports = self._last_reports(now)
        matching = self._matching(severity)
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

    def _last_reports(self, now: float) -> dict[tuple[str, Series], float]:
        """Evaluate the recording rule ``raft:alert``."""
        open_problems = {_problem(*key) for key, weight in self._reports.items() if weight}
        reports = self._scraped | {
            (node, series): weight
            for (node, series), (at, weight) in self._samples.items()
            if (
                now - at < _RANGE
                and _problem(node, series) in open_problems
                and not self._is_repaired(series)
            )
            or (
                now - at < _RISK_RANGE and series.check == QUORUM_AT_RISK.name and not series.texts.resolution
            )
        }
        replaced = {_problem(*key) for key in reports}
        return reports | {
            (node, series): weight
            for (node, series), weight in self._reports.items()
            if _problem(node, series) not in replaced
            if series.labels.alertname in self._firing and self._is_unseen(series, now)
        }

    def _is_repaired(self, series: Series) -> bool:
        ending = ending_repair(BY_NAME[series.check])
        return ending is not None and any(each.repair >= ending for each in self._targets.values())

    def _is_unseen(self, series: Series, now: float) -> bool:
        """Return whether Prometheus can't see if the problem has ended."""
        if BY_NAME[series.check].subject is not Subject.NODE:
            return self._is_cluster_unseen
        ended = {(each.check, each.peer) for _, each in self._scraped if each.texts.resolution}
        was_unseen = now - self._unseen_at.get(series.peer, -inf) < _UNSEEN_RANGE
        return was_unseen and series.check != TEST_ALERT.name and (series.check, series.peer) not in ended

    def _is_covered(self, labels: Labels, now: float) -> bool:
        firing = self._firing
        if labels.alertname in firing:
            return False
        return not firing.isdisjoint(_COVERED_BY.get(labels.alertname, ())) or any(
            self._covers(check, now) for check in _COVERED_BY_SERIES.get(labels.alertname, ())
        )

    def _covers(self, check: HealthCheck, now: float) -> bool:
        """Return whether a series of a check is high enough, and new enough, to cover other alerts."""
        return any(
            (weight > 1 if check is QUORUM_LOST else weight >= _CONFIRMED)
            and (now - at < _RANGE if check is TWO_CLUSTERS else series in self._targets[node].weights)
            for (node, series), (at, weight) in self._samples.items()
            if series.check == check.name
        )

    def _fires(self, labels: Labels) -> bool:
        return labels in self._latest and self._latest[labels].ended == inf

    def _matching(self, severity: Severity) -> dict[Labels, Series]:
        """Return the heaviest series of each alert."""
        found = [
            (weight, series)
            for samples, matches in ((self._scraped, self._raises), (self._reports, self._keeps))
            for (node, series), weight in samples.items()
            if weight and BY_NAME[series.check].severity is severity and matches(node, series, weight)
            if not (series.check == NODE_ISOLATED.name and self._is_away(series.peer))
        ]
        for worsened in (
            ("", "true") if severity is Severity.CRITICAL and self._witness < _HAS_VERDICT else ()
        ):
            lost = Series(QUORUM_LOST.name, texts=Texts(QUORUM_LOST.headline), worsened=worsened)
            found += [(1, lost)] if self._fires(lost.labels) else []
        return {series.labels: series for _, series in sorted(found)}

    def _raises(self, _node: str, series: Series, weight: float) -> bool:
        """Return whether a scraped series matches the rule of its check."""
        check = BY_NAME[series.check]
        brings_resolution = bool(series.texts.resolution) and check.alert in self._firing
        if check is WRITES_UNKNOWN:
            return brings_resolution or weight > self._witness
        is_suspected = weight > 1 and self._witness < _HAS_VERDICT
        can_suspect = check in {QUORUM_LOST, NO_LEADER}
        return weight >= _CONFIRMED or (can_suspect and (is_suspected or brings_resolution))

    def _keeps(self, node: str, series: Series, weight: float) -> bool:
        """Return whether a series of ``raft:alert`` matches the rule of its check."""
        check = BY_NAME[series.check]
        if check is WRITES_UNKNOWN:
            is_silent = all(each.check != check.name for each in self._targets[node].weights)
            return check.alert in self._firing and (is_silent or self._is_cluster_unseen)
        if check is NO_LEADER and check.alert in self._firing and self._is_cluster_unseen:
            return True
        return weight >= _CONFIRMED and check is not QUORUM_LOST

    def _is_away(self, peer: str) -> bool:
        return any(peer in each.away for each in self._targets.values())

    @property
    def _scraped(self) -> dict[tuple[str, Series], float]:
        return {
            (node, series): weight
            for node, scrape in self._targets.items()
            for series, weight in scrape.weights.items()
        }

    @property
    def _firing(self) -> set[str]:
        return {each.alertname for each in self._latest if self._fires(each)}

    @property
    def _witness(self) -> float:
        return max((scrape.witness for scrape in self._targets.values()), default=0)


def _problem(node: str, series: Series) -> tuple[str, str, str]:
    """Return the labels that a sidecar's series of one problem share, whatever their texts."""
    return node, series.check, series.peer
