"""Compare the time from a fault to its page with that of another version.

Each version has its own real nodes, sidecars, rules, Prometheus and Alertmanager. Both get each fault at the
same moment. Prometheus has the job and the rules of that version's guide. The sidecars also notify a second
Alertmanager directly.
"""

import statistics
import tempfile
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager, ExitStack, contextmanager
from functools import partial
from pathlib import Path
from typing import Final

import click
from msgspec import Struct

from bench.shared.checkout import ROOT, baseline_source
from bench.shared.summary import finish, table
from lab.faults import killed, stalled_leader
from lab.guide import Guide
from lab.monitoring import WHOLE, Alerting, Monitoring
from lab.raftnodes.cluster import Cluster, Settings
from lab.releases import LAST_RELEASE
from raft_exporter.demo.cluster import until
from raft_exporter.demo.monitoring import Watch
from raft_exporter.demo.receiver import Receiver

WAYS: Final = ("Prometheus", "direct")

_PATIENCE: Final = 120.0
_IN_RESTART: Final = 30.0
"""Seconds for which a follower is away before the fault."""
_ROUTES: Final = "deploy/alertmanager/alertmanager.yml"
_AT_RISK: Final = "RaftQuorumAtRisk"


def _lose_quorum(cluster: Cluster) -> AbstractContextManager[None]:
    return killed(*cluster.followers())


def _hang_leader(cluster: Cluster) -> AbstractContextManager[None]:
    return stalled_leader(cluster.leader())


def _kill_follower(cluster: Cluster) -> AbstractContextManager[None]:
    return killed(cluster.followers()[0])


class Case(Struct, frozen=True):
    """A fault. The sidecars have the ``restart_time``."""

    fault: Callable[[Cluster], AbstractContextManager[None]]
    restart_time: str = "5m"
    in_restart: bool = False


CASES: Final = {
    "lost quorum": Case(_lose_quorum),
    "lost quorum, in a restart": Case(_lose_quorum, in_restart=True),
    "hung leader": Case(_hang_leader),
    "hung leader, in a restart": Case(_hang_leader, in_restart=True),
    "dead follower, no restart time": Case(_kill_follower, restart_time=""),
}


class Site(Struct, frozen=True):
    """The clusters of one version by case, and the receiver at the end of each of the ``WAYS``."""

    clusters: dict[str, Cluster]
    receivers: tuple[Receiver, Alerting]


@contextmanager
def _watched(source: Path, home: Path, interval: int | None) -> Iterator[Site]:
    """Run a cluster for each case, with the sidecars and the files of the checkout ``source``."""
    clusters, guide = {}, Guide.of(source)
    (home / "direct").mkdir(parents=True)
    direct = Alerting(home / "direct", {}, routes=source / _ROUTES)
    direct.prometheus = None
    for number, (name, case) in enumerate(CASES.items()):
        (home / str(number)).mkdir(parents=True)
        settings = Settings(
            store="bolt", restart_time=case.restart_time, alertmanager=direct.alertmanager_url, name=name
        )
        clusters[name] = Cluster(home / str(number), settings=settings)
        for sidecar in clusters[name].sidecars.values():
            sidecar.env |= {"PYTHONPATH": str(source), "PYTHONSAFEPATH": "1"}
    with ExitStack() as stack:
        stack.enter_context(direct)
        receiver = stack.enter_context(Receiver())
        routes = (source / _ROUTES).read_text()
        watch = Watch(
            {name: cluster.targets for name, cluster in clusters.items()},
            guide.rule_files,
            f"{interval or guide.scrape_interval}s",
            routes.replace("http://127.0.0.1:9099", receiver.url),
            guide.series,
        )
        monitoring = stack.enter_context(Monitoring(home, watch))
        for cluster in clusters.values():
            stack.enter_context(cluster)
        until("Prometheus answers", monitoring.ready, _PATIENCE)
        until("all clusters healthy", lambda: len(monitoring.query(WHOLE)) == len(CASES), _PATIENCE)
        yield Site(clusters, (receiver, direct))


def _seconds_to_page(name: str, site: Site) -> list[float]:
    case, cluster = CASES[name], site.clusters[name]
    if case.in_restart:
        cluster.followers()[0].kill()
    time.sleep(_IN_RESTART)
    fault, began = case.fault(cluster), time.time()

    def paged_at(receiver: Receiver | Alerting) -> float | None:
        pages = (each for each in receiver.notifications if each.receiver == "pager" and each.at > began)
        for page in pages:
            alert = page.alerts[0]
            if alert.labels["cluster"] == name and not (case.in_restart and alert.name == _AT_RISK):
                return page.at
        return None

    with fault:
        return [
            until(f"a page for: {name}", partial(paged_at, each), _PATIENCE) - began
            for each in site.receivers
        ]


def measure(baseline: Path, home: Path, interval: int | None) -> dict[str, list[float]]:
    """Return the seconds of each case and way, for this checkout and for the baseline."""
    with (
        _watched(ROOT, home / "current", interval) as current,
        _watched(baseline, home / "baseline", interval) as older,
        ThreadPoolExecutor(2 * len(CASES)) as threads,
    ):
        trials = {
            name: [threads.submit(_seconds_to_page, name, site) for site in (current, older)]
            for name in CASES
        }
        return {
            f"{name} ({way})": [trial.result()[number] for trial in pair]
            for number, way in enumerate(WAYS)
            for name, pair in trials.items()
        }


@click.command(help=__doc__)
@click.option("--n", default=5, show_default=True, type=click.IntRange(1), help="Number of measurements.")
@click.option(
    "--baseline", default=LAST_RELEASE, show_default=True, metavar="COMMIT", help="The older commit."
)
@click.option("--scrape-interval", type=click.IntRange(1, 60), help="Seconds. Default: that of the guide.")
def main(n: int, baseline: str, scrape_interval: int | None) -> None:
    """Run the benchmark and print the results."""
    with tempfile.TemporaryDirectory(prefix="raft-exporter-") as home:
        source = baseline_source(baseline, Path(home))
        rounds = [measure(source, Path(home, str(number)), scrape_interval) for number in range(n)]
    rows, result = [], {}
    for name in rounds[0]:
        ours, theirs = result[name] = [[round(each[name][side], 1) for each in rounds] for side in (0, 1)]
        cells = (f"{statistics.median(each):.1f} ({min(each)} to {max(each)})" for each in (ours, theirs))
        rows.append([name, *cells, f"{statistics.median(ours) - statistics.median(theirs):+.1f}"])
    finish(table(["seconds to the page", "current", baseline, "difference"], rows), {"seconds": result})
