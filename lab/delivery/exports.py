"""What leaves a sidecar: its series, and its direct alerts."""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from typing import Final, NamedTuple

from raft_exporter.cluster.state import ClusterState
from raft_exporter.health.checks import BY_NAME
from raft_exporter.health.pipeline import HealthChecks
from raft_exporter.views import metrics
from raft_exporter.views.text_format import Sample
from raft_exporter.views.verdict_metrics import VerdictMetrics
from raft_exporter.web.alertmanager import Origin, alerts_of

SCRAPE_INTERVAL: Final = 5
"""Seconds between two recorded scrapes of a sidecar. A slower Prometheus gets only some of them."""


class Labels(NamedTuple):
    """The labels that tell the alerts of one cluster apart."""

    alertname: str
    severity: str
    peer: str = ""
    missing: str = ""
    worsened: str = ""


class Texts(NamedTuple):
    """The annotations of an alert."""

    summary: str = ""
    description: str = ""
    resolution: str = ""


class Series(NamedTuple):
    """The labels of a series of ``raft_cluster_alert``."""

    check: str
    peer: str = ""
    missing: str = ""
    texts: Texts = Texts()
    worsened: str = ""

    @property
    def labels(self) -> Labels:
        check = BY_NAME[self.check]
        return Labels(check.alert, check.severity.value, self.peer, self.missing, self.worsened)


class Scrape(NamedTuple):
    """What the alert rules read from one sidecar."""

    witness: float
    weights: dict[Series, float]
    repair: float = 0
    away: frozenset[str] = frozenset()
    """The members whose ``raft_cluster_away`` is 1."""
    samples: Mapping[str, Sequence[Sample]] = {}
    """The samples as the sidecar exports them, by metric. A benchmark passes them to promtool."""


Scrapes = dict[str, dict[int, Scrape | None]]
"""The scrapes of each sidecar by their second. A failed scrape is None."""


class Post(NamedTuple):
    """An alert that Alertmanager receives ``at`` a time."""

    at: float
    labels: Labels
    texts: Texts
    starts_at: float
    ends_at: float


@dataclass
class Exports:
    """The scrapes of all sidecars, and their direct alerts."""

    scrapes: Scrapes = field(default_factory=lambda: defaultdict(dict))
    direct: list[Post] = field(default_factory=list)

    @property
    def is_quiet(self) -> bool:
        """Whether the last scrape of each sidecar has no problem, and no repair that is half done."""
        last = (recorded[max(recorded)] for recorded in self.scrapes.values())
        return not any(scrape and (any(scrape.weights.values()) or scrape.repair == 1) for scrape in last)


class Reader:
    """Reads one process of a sidecar at its observed time."""

    def __init__(self, state: ClusterState, health: HealthChecks) -> None:
        self._state, self._health, self._metrics = state, health, VerdictMetrics(state, health)

    def scrape(self, observed: float) -> Scrape:
        verdict = self._health.verdict(self._state, observed)
        samples = {each.name: rows for each, rows in self._metrics.collect(verdict, None, "", observed)}
        ((_, witness),) = samples[metrics.WITNESS.name]
        weights = {_series(labels): weight for labels, weight in samples[metrics.ALERT.name]}
        repair = max((value for _, value in samples[metrics.REPAIR.name]), default=0)
        away = frozenset(peer for (peer,), value in samples[metrics.AWAY.name] if value)
        return Scrape(witness, weights, repair, away, samples)

    def direct(self, observed: float, now: float) -> list[Post]:
        return [
            Post(
                now,
                Labels(*(str(alert["labels"].get(name, "")) for name in Labels._fields)),
                Texts(*(alert["annotations"].get(name, "").removeprefix("Raft: ") for name in Texts._fields)),
                *(datetime.fromisoformat(alert[name]).timestamp() for name in ("startsAt", "endsAt")),
            )
            for alert in alerts_of(self._health, Origin(), observed, now)
        ]


def _series(values: tuple[str, ...]) -> Series:
    labels = defaultdict(str, zip(metrics.ALERT.labels, values, strict=True))
    description = " ".join(filter(None, (labels["raft_text"], labels["raft_step"], labels["raft_more"])))
    texts = Texts(labels["raft_title"], description, labels["raft_resolution"])
    return Series(
        labels["raft_check"], labels["raft_peer"], labels["raft_missing"], texts, labels["raft_worsened"]
    )
