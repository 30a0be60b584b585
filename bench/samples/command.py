"""Count the samples per second of three secured servers, and of their sidecars. It needs root.

Each version of the sidecar has the scrape job of its guide. The servers are idle, and are scraped every 15 s.
"""

import sys
import tempfile
import time
from collections.abc import Iterable
from pathlib import Path
from typing import Final, cast

import click
import requests
from msgspec.structs import replace
from prometheus_client.parser import text_string_to_metric_families

from bench.shared.checkout import baseline_source
from bench.shared.summary import finish, table
from lab.guide import GUIDE, Guide
from lab.releases import LAST_RELEASE
from lab.servers.cluster import Cluster, on_own_hosts
from lab.servers.sidecar import Sidecar
from lab.servers.variants import VARIANTS
from raft_exporter.cli.exit_codes import reported

_PATHS: Final = {"vault": "/v1/sys/metrics", "consul": "/v1/agent/metrics"}
_USUAL_INTERVAL: Final = 15
_SETTLE: Final = 70.0
"""In seconds. A server keeps the series from its start for a minute."""


def _series(answers: Iterable[requests.Response]) -> int:
    count = 0
    for answer in answers:
        answer.raise_for_status()
        count += sum(len(family.samples) for family in text_string_to_metric_families(answer.text))
    return count


def _of_sidecars(cluster: Cluster, guide: Guide) -> int:
    program = ["env", f"PYTHONPATH={guide.checkout}", sys.executable, "-P", "-m", "raft_exporter"]
    sidecars = cast("dict[str, Sidecar]", cluster.sidecars)
    for member, sidecar in sidecars.items():
        sidecar.stop()
        sidecars[member] = sidecar.with_program(program)
        sidecars[member].start()
    time.sleep(_SETTLE)
    with requests.Session() as session:
        session.trust_env = False
        urls = (f"{each.url}/metrics?series={guide.series}" for each in sidecars.values())
        return _series(session.get(url, timeout=10) for url in urls)


def _of_servers(cluster: Cluster) -> int:
    leader = cluster.leader()
    with leader.new_session() as session:
        urls = (f"{each.url}{_PATHS[cluster.kind.system]}?format=prometheus" for each in cluster.servers)
        return _series(session.get(url, headers=leader.headers, timeout=10) for url in urls)


@click.command(help=__doc__)
@click.option("--system", type=click.Choice(list(_PATHS)), default="vault", show_default=True)
@click.option(
    "--baseline", default=LAST_RELEASE, show_default=True, metavar="COMMIT", help="The older commit."
)
@reported
def main(system: str, baseline: str) -> None:
    """Run the benchmark."""
    variant = replace(VARIANTS["getting-started"], scraped=True)
    with (
        tempfile.TemporaryDirectory(prefix="raft-exporter-samples-") as home,
        on_own_hosts(system, variant, Path(home)) as cluster,
    ):
        guides = {baseline: Guide.of(baseline_source(baseline, Path(home))), "current": GUIDE}
        jobs = {name: (_of_sidecars(cluster, each), each.scrape_interval) for name, each in guides.items()}
        jobs[system] = _of_servers(cluster), _USUAL_INTERVAL
    rates = {name: series / interval for name, (series, interval) in jobs.items()}
    rows = [
        [name, f"{jobs[name][0]:,}", f"{rate:.0f}", f"{rate / rates[system]:.2f}"]
        for name, rate in rates.items()
    ]
    finish(table(["", "series", "samples per second", "ratio"], rows), {"samples_per_second": rates})
