"""A model of the rules of the health checks, and of Alertmanager with the shipped file."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from typing import Final, NamedTuple

from bench.shared.simulator.spans import Span, Spans
from bench.simulation.operators import SCRAPE_INTERVAL, Scrape, Series
from lab.alertmanager_example import SETTINGS, inhibits, matches
from raft_exporter.config.durations import parse_duration
from raft_exporter.health.checks import BY_NAME
from raft_exporter.health.checks.check import Severity
from raft_exporter.health.checks.leader import NO_LEADER, WRITES_UNKNOWN
from raft_exporter.health.checks.quorum import QUORUM_LOST

_RANGE: Final = {Severity.CRITICAL: 210.0, Severity.WARNING: 150.0}
"""Seconds for which a rule counts the last sample of a series that has vanished."""
_CONFIRMED: Final = 2
"""The lowest ``raft_cluster_alert`` that is more than a suspicion."""
_HAS_VERDICT: Final = 3
"""The lowest ``raft_cluster_witness`` of a sidecar that can judge its cluster."""


class Labels(NamedTuple):
    """The labels that tell the alerts of one cluster apart."""

    alertname: str
    severity: str
    peer: str = ""
    missing: str = ""


class Notification(NamedTuple):
    """An alert that fires during ``span``, and reaches the receiver ``at``."""

    labels: Labels
    span: Span
    at: float


def firing(scrapes: Mapping[float, Sequence[Scrape]]) -> dict[Labels, Spans]:
    """Return when each alert fires in Prometheus."""
    spans: dict[Labels, list[Span]] = defaultdict(list)
    last_samples: dict[tuple[Series, str], tuple[float, float]] = {}
    for now, answering in scrapes.items():
        witness = max((scrape.witness for scrape in answering), default=0.0)
        for scrape in answering:
            last_samples |= {(each, scrape.node): (now, weight) for each, weight in scrape.weights.items()}
        for (series, _), (scraped_at, weight) in last_samples.items():
            check = BY_NAME[series.check]
            before = spans[Labels(check.alert, check.severity, series.peer, series.missing)]
            fires = bool(before) and now <= before[-1][1]
            if _raises(series.check, weight, now - scraped_at, witness, fires=fires):
                before.append((now, now + SCRAPE_INTERVAL + check.keep_firing))
    return {labels: Spans(times) for labels, times in spans.items() if times}


def _raises(check: str, weight: float, age: float, witness: float, *, fires: bool) -> bool:
    """Return whether the last sample of a series matches the rule of its check."""
    is_present, is_overruled = age == 0, witness >= _HAS_VERDICT
    is_suspected = is_present and weight > 1 and not is_overruled
    is_in_range = age < _RANGE[BY_NAME[check].severity]
    if check == QUORUM_LOST.name:
        return (is_present and weight >= _CONFIRMED) or is_suspected or (fires and not is_overruled)
    if check == WRITES_UNKNOWN.name:
        return weight > witness if is_present else fires and weight > 0 and is_in_range
    return (weight >= _CONFIRMED and is_in_range) or (check == NO_LEADER.name and is_suspected)


def notifications(alerts: Mapping[Labels, Spans]) -> Iterator[Notification]:
    """Yield the first notification for each time that an alert fires, unless it is inhibited to its end."""
    for labels, spans in alerts.items():
        target = labels._asdict()
        route = next(each for each in SETTINGS["route"]["routes"] if matches(each["matchers"], target))
        wait, interval = parse_duration(route["group_wait"]), parse_duration(route["group_interval"])
        sources = (other for other in alerts if other != labels and inhibits(other._asdict(), target))
        inhibited = Spans(span for other in sources for span in alerts[other])
        for began, ended in spans:
            at = began + wait
            while at in inhibited:
                at += interval
            if at < ended:
                yield Notification(labels, (began, ended), at)
