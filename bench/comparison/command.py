"""Compare the alerts of raft-exporter with other published alert rules.

The benchmark runs real nodes, sidecars, Prometheus and Alertmanager without acceleration. Each incident
happens to its own cluster, all at the same time. All rule sets see all clusters. The other rules are in
bench/comparison/baselines.rules.yml.
"""

from __future__ import annotations

import tempfile
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path
from typing import Final

import click
import yaml
from msgspec import Struct

from bench.comparison.incidents import INCIDENTS
from bench.shared.observer import Observer
from bench.shared.summary import finish, table
from raft_exporter.demo.cluster import until
from tests.harness.cluster import Cluster, Settings

BASELINES: Final = Path(__file__).with_name("baselines.rules.yml")
OURS: Final = "raft-exporter"
_RECEIVERS: Final = {
    OURS: "pager",
    **{
        rule["labels"]["ruleset"]: rule["labels"]["ruleset"]
        for group in yaml.safe_load(BASELINES.read_text())["groups"]
        for rule in group["rules"]
    },
}
"""The receiver of each rule set in Alertmanager."""
LATE: Final = 60.0
"""Seconds after which a page is late."""
_PATIENCE: Final = 180.0


class Verdict(Struct, frozen=True):
    """The pages of a rule set about one incident, and the seconds until the first one (None: no page)."""

    true: int
    late: int
    missed: int
    false: int
    duplicate: int
    first: float | None


def classified(pages: Sequence[float], *, wanted: bool) -> Verdict:
    """Classify the pages about an incident, given as seconds since it began.

    If the incident should page, the first page is true or late, and the others are duplicates. Otherwise, all
    pages are false.
    """
    first = min(pages, default=None)
    if not wanted:
        return Verdict(true=0, late=0, missed=0, false=len(pages), duplicate=0, first=first)
    late = first is not None and first > LATE
    return Verdict(
        true=int(first is not None and not late),
        late=int(late),
        missed=int(first is None),
        false=0,
        duplicate=max(len(pages) - 1, 0),
        first=first,
    )


def routed(config: str, receiver: str) -> str:
    """Add a receiver for each other rule set, with the same grouping as ours."""
    parsed = yaml.safe_load(config)
    for name in _RECEIVERS:
        if name == OURS:
            continue
        route = {
            "matchers": [f'ruleset = "{name}"'],
            "receiver": name,
            "group_by": ["cluster", "alertname"],
            "group_wait": "1s",
            "group_interval": "1m",
            "repeat_interval": "4h",
        }
        parsed["route"]["routes"].insert(0, route)
        parsed["receivers"].append({"name": name, "webhook_configs": [{"url": f"{receiver}/{name}"}]})
    return str(yaml.safe_dump(parsed, sort_keys=False))


def compare(home: Path, lasts: float, after: float) -> dict[str, dict[str, Verdict]]:
    """Run all incidents for ``lasts`` seconds, wait ``after`` more seconds, and evaluate all rule sets."""
    clusters: dict[str, Cluster] = {}
    for number, (name, incident) in enumerate(INCIDENTS.items()):
        directory = home / f"c{number}"
        directory.mkdir()
        clusters[name] = Cluster(directory, incident.size, Settings(store="bolt"))
    observer = Observer(home / "observer", "5s", clusters, [BASELINES], routed)
    began: dict[str, float] = {}

    def happen(name: str) -> None:
        began[name] = time.time()
        INCIDENTS[name].happen(clusters[name], lasts)

    with ExitStack() as stack:
        stack.enter_context(observer)
        threads = stack.enter_context(ThreadPoolExecutor(len(clusters)))
        for cluster in clusters.values():
            stack.callback(cluster.stop)
        for started in [threads.submit(cluster.start) for cluster in clusters.values()]:
            started.result()
        until("all clusters healthy", lambda: observer.all_online(list(clusters)), _PATIENCE)
        for happened in [threads.submit(happen, name) for name in clusters]:
            happened.result()
        time.sleep(after)
        return {
            ruleset: {
                name: classified(
                    [page.at - began[name] for page in observer.pages(name, receiver)],
                    wanted=incident.pages,
                )
                for name, incident in INCIDENTS.items()
            }
            for ruleset, receiver in _RECEIVERS.items()
        }


def _cell(verdict: Verdict, *, wanted: bool) -> str:
    if verdict.first is None:
        return "missed" if wanted else "-"
    more = verdict.duplicate if wanted else verdict.false - 1
    return f"{verdict.first:.0f} s" + (f" +{more}" if more else "") + ("" if wanted else " (false)")


@click.command(help=__doc__)
@click.option("--lasts", default=330.0, show_default=True, help="Duration of an incident in seconds.")
@click.option("--after", default=180.0, show_default=True, help="Seconds to wait after the last incident.")
def main(lasts: float, after: float) -> None:
    """Run the benchmark and print the results."""
    with tempfile.TemporaryDirectory(prefix="raft-exporter-comparison-") as home:
        verdicts = compare(Path(home), lasts, after)
    kinds = ("true", "late", "missed", "false", "duplicate")
    sums = {
        ruleset: {kind: sum(getattr(each, kind) for each in of.values()) for kind in kinds}
        for ruleset, of in verdicts.items()
    }
    print(table(["rule set", *kinds], [[name, *map(str, each.values())] for name, each in sums.items()]))
    print()
    rows = [
        [name, "yes" if incident.pages else "no"]
        + [_cell(verdicts[ruleset][name], wanted=incident.pages) for ruleset in verdicts]
        for name, incident in INCIDENTS.items()
    ]
    finish(
        table(["incident", "page expected", *verdicts], rows),
        {"lasts": lasts, "after": after, "rule_sets": sums, "incidents": verdicts},
    )
