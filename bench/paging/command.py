"""Measure how long it takes from a fault until a notification, and how long each phase takes.

The benchmark runs real nodes, sidecars, Prometheus and Alertmanager with the shipped rules and a
HeartbeatTimeout of 1 s, without acceleration. Each cluster has one fault at a random time. One Prometheus
scrapes every 5 s, another every 15 s. The sidecars also notify an Alertmanager of their own.
"""

from __future__ import annotations

import math
import random
import statistics
import tempfile
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import Final

import click

from bench.paging.observer import Observer, notified_at
from bench.paging.pages import FAULTS, PHASES, Moments, Page, split, verdict_of_most
from bench.shared.real_detectors import state_changes
from bench.shared.summary import finish, table
from lab.monitoring import Alerting
from lab.raftnodes.cluster import Cluster, Settings
from raft_exporter.cluster.thresholds import Thresholds
from raft_exporter.demo.cluster import DemoNode, until

INTERVALS: Final = ("5s", "15s")
"""Scrape intervals."""

ALONE: Final = "without Prometheus"
"""The time until the notification that the sidecars send themselves."""

_HOLD: Final = Thresholds.of(1.0).join_grace
_PATIENCE: Final = 180.0
_LONGEST_INTERVAL: Final = 15.0


class Trial:
    """A cluster with one fault."""

    def __init__(self, kind: str, cluster: Cluster) -> None:
        self.kind = kind
        self.fault = FAULTS[kind]
        self.cluster = cluster
        self.at = 0.0
        self.victims: list[DemoNode] = []

    def play(self, name: str, observers: Sequence[Observer], direct: Alerting, wait: float) -> None:
        """Cause the fault after ``wait`` seconds, and wait for all notifications."""
        time.sleep(wait)
        self.victims = self.fault.victims(self.cluster)
        self.at = time.time()
        with self.fault.cause(*self.victims):
            for page in self.fault.pages:
                for observer in observers:
                    what = f"{name}: {page.alert}, scraped every {observer.interval}"
                    until(what, partial(notified_at, observer, name, page), _PATIENCE)
                notified = partial(notified_at, direct, name, page)
                until(f"{name}: {page.alert}, from the sidecars", notified, _PATIENCE)
            time.sleep(_LONGEST_INTERVAL)  # one sidecar raises an alert before all have been scraped

    def moments(self, name: str, observer: Observer, page: Page) -> Moments:
        """Return the time of each step."""
        logs = [list(state_changes(sidecar.log.read_text())) for sidecar in self.cluster.sidecars.values()]
        notified = notified_at(observer, name, page)
        assert notified is not None, name
        return Moments(
            fault=self.at,
            verdict=verdict_of_most(logs, [victim.id for victim in self.victims], page.verdict, self.at),
            evidence=observer.evidence_at(name, page, self.at),
            pending=observer.alert_at(name, page, self.at),
            firing=observer.alert_at(name, page, self.at, "firing"),
            notified=notified,
        )


def measure(n: int, seed: int, home: Path) -> dict[tuple[str, str, str], list[dict[str, float]]]:
    """Run ``n`` clusters for each fault; return the seconds of each phase by fault, alert and interval."""
    rng = random.Random(seed)
    names = [(f"{kind} {number}", kind) for kind in FAULTS for number in range(n)]
    trials = {}
    direct = Alerting(home, {})
    direct.prometheus = None  # only the sidecars notify this Alertmanager
    for place, (name, kind) in enumerate(names):
        directory = home / f"c{place}"
        directory.mkdir()
        settings = Settings(store="bolt", alertmanager=direct.alertmanager_url, name=name)
        trials[name] = Trial(kind, Cluster(directory, settings=settings))
    clusters = {name: trial.cluster for name, trial in trials.items()}
    observers = [Observer(home / interval, interval, clusters) for interval in INTERVALS]
    with ExitStack() as stack:
        stack.enter_context(direct)
        for observer in observers:
            stack.enter_context(observer)
        with ThreadPoolExecutor(len(clusters)) as threads:
            for cluster in clusters.values():
                stack.callback(cluster.stop)
            for started in [threads.submit(cluster.start) for cluster in clusters.values()]:
                started.result()
            for observer in observers:
                until("all clusters healthy", partial(observer.sees_whole, *clusters), _PATIENCE)
            plays = [
                threads.submit(trial.play, name, observers, direct, rng.uniform(0, _LONGEST_INTERVAL))
                for name, trial in trials.items()
            ]
            for play in plays:
                play.result()
        phases: dict[tuple[str, str, str], list[dict[str, float]]] = {}
        for name, trial in trials.items():
            for page in trial.fault.pages:
                alone = (notified_at(direct, name, page) or math.inf) - trial.at
                for observer in observers:
                    row = split(trial.moments(name, observer, page), _HOLD if page.holds else 0.0)
                    row[ALONE] = alone
                    phases.setdefault((trial.kind, page.alert, observer.interval), []).append(row)
        return phases


@click.command(help=__doc__)
@click.option(
    "--n", default=3, show_default=True, type=click.IntRange(1, 10), help="Number of clusters per fault."
)
@click.option("--seed", default=1, show_default=True, help="Random seed.")
def main(n: int, seed: int) -> None:
    """Run the benchmark and print the results."""
    with tempfile.TemporaryDirectory(prefix="raft-exporter-paging-") as home:
        measured = measure(n, seed, Path(home))
    header = ["fault, alert, scrape interval", "n", *PHASES, ALONE, "slowest"]
    rows, result = [], []
    for (kind, alert, interval), trials in measured.items():
        medians = {phase: statistics.median(each[phase] for each in trials) for phase in (*PHASES, ALONE)}
        slowest = max(each["total"] for each in trials)
        cells = [f"{value:.1f}" for value in (*medians.values(), slowest)]
        rows.append([f"{kind}: {alert}, {interval}", str(len(trials)), *cells])
        facts = {phase: round(value, 2) for phase, value in medians.items()}
        result.append(
            {"fault": kind, "alert": alert, "interval": interval, "slowest": round(slowest, 2), **facts}
        )
    finish(table(header, rows), {"n": n, "seed": seed, "pages": result})
