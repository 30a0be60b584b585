"""Measure what the alert rules cost Prometheus for 1, 100 and 1,000 clusters of five nodes.

It also measures how long each panel of Raft / Fleet takes. A real Prometheus with the shipped rules scrapes
five sidecars per cluster every 15 s. The benchmark simulates the sidecars. One of 50 clusters has a dead
member, so that alerts fire. Sidecars only export the metrics that the rules and the dashboard read.
Prometheus starts with a day of the metrics that a rule reads over an hour or more, and with 75 minutes of
the others. With --no-panels, these need only 15 minutes.
"""

from __future__ import annotations

import asyncio
import json
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterable, Mapping, Sequence
from itertools import pairwise
from pathlib import Path
from typing import Final

import aiohttp
import click
from msgspec import Struct

from bench.fleet.cluster import NODES, read_by
from bench.fleet.dashboard import RANGE, Query, queries
from bench.fleet.history import DAY, read_for_hours, write_requests
from bench.fleet.prometheus import Evaluations, Prometheus, intervals, paced
from bench.fleet.server import Fleet, configuration
from bench.shared.checkout import ROOT, baseline_source
from bench.shared.run import run
from bench.shared.summary import finish, table
from lab.programs import find
from raft_exporter.demo.cluster import Process
from raft_exporter.demo.ports import free_ports
from raft_exporter.runtime.errors import DemoError
from raft_exporter.web.app import SERIES

RULES: Final = tuple(sorted((Path(__file__).resolve().parents[2] / "rules").glob("*.yml")))
_ALERTS: Final = next(each for each in RULES if each.name == "raft.alerts.yml")
_HOST: Final = "127.0.0.1"
_SETTLE: Final = 65.0
"""In seconds. The rules ignore a cluster in its first minute."""
_WATCH: Final = 62.0
"""In seconds. Every group is evaluated in this time: slower ones run each minute, and count as shipped."""
_PATIENCE: Final = 240.0
"""The timeout of the first scrapes in seconds."""
_COSTLIEST: Final = 6


class Cost(Struct, frozen=True):
    """The cost for one number of clusters. Evaluation times are medians in seconds."""

    clusters: int
    exported: int
    """Series that the sidecars export."""
    loaded: int
    """Series that the rules read. Only these were scraped."""
    recorded: int
    alerts: int
    groups: dict[str, float]
    rules: dict[str, float]
    load: float
    """Evaluation time per second of all groups, at the shipped intervals."""
    alerts_load: float
    """The same for the groups of raft.alerts.yml."""
    alert_samples: int
    """Samples that the alerts read per cluster and day."""
    cpu: float
    """CPU seconds per second, including scrapes."""
    missed: int
    """Evaluations that Prometheus skipped, because the previous one took too long."""
    memory: int
    """Resident memory of Prometheus in bytes."""
    panels: dict[str, float]
    """Seconds until the data of each panel of Raft / Fleet is there."""


async def measure(
    size: int,
    *,
    small: bool = True,
    panels: bool = True,
    scrape: float = 15.0,
    interval: float = 60.0,
    settle: float = _SETTLE,
    watch: float = _WATCH,
) -> Cost:
    """Scrape ``size`` clusters, wait ``settle`` seconds, and measure for ``watch`` seconds."""
    program = find("prometheus")
    shipped = {path.name: path.read_text() for path in RULES}
    asked = queries() if panels else {}
    shown = [{"rules": [{"expr": each.expression} for each in panel]} for panel in asked.values()]
    read = (*shipped.values(), json.dumps({"groups": shown}))
    fleet = Fleet(frozenset[str]().union(*map(read_by, read)), small=small)
    (port,) = free_ports(1)
    with tempfile.TemporaryDirectory(prefix="raft-fleet-") as home:
        rules = []
        for name, text in shipped.items():
            rules.append(Path(home) / name)
            rules[-1].write_text(paced(text, interval))
        config = Path(home) / "prometheus.yml"
        config.write_text("{}")
        command = [
            *(program, f"--config.file={config}", f"--storage.tsdb.path={home}/data", "--log.level=warn"),
            f"--web.listen-address={_HOST}:{port}",
            *("--web.enable-remote-write-receiver", "--web.enable-lifecycle"),
        ]
        process = Process("prometheus", command, Path(home) / "prometheus.log")
        timeout = aiohttp.ClientTimeout(total=30)
        async with fleet.served() as server, aiohttp.ClientSession(timeout=timeout) as session:
            process.start()
            try:
                prometheus = Prometheus(f"http://{_HOST}:{port}", session)
                await _until_count("vector(1)", 1, prometheus, process)
                aged = read_for_hours(shipped.values())
                await prometheus.write(
                    write_requests(fleet, size, round(scrape), aged, RANGE if panels else 0)
                )
                config.write_text(configuration(size, server, scrape, rules))
                await prometheus.reload()
                await _until_count("scrape_samples_scraped > 0", size * len(NODES), prometheus, process)
                await _pass(settle, prometheus)
                return await _watched(prometheus, fleet, size, watch, asked)
            finally:
                await asyncio.to_thread(process.stop)


async def _until_count(query: str, series: int, prometheus: Prometheus, process: Process) -> None:
    deadline = time.monotonic() + _PATIENCE
    while await prometheus.count(query) < series:
        if not process.running:
            raise DemoError(f"prometheus ended: {process.log.read_text()[-500:]}")
        if time.monotonic() > deadline:
            raise DemoError(f"expected {series} series of {query} within {_PATIENCE:g} s")
        await asyncio.sleep(1)


async def _pass(seconds: float, prometheus: Prometheus) -> None:
    """Wait, and check the memory of Prometheus."""
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        await asyncio.sleep(min(5.0, max(end - time.monotonic(), 0)))
        await prometheus.memory()


async def _watched(
    prometheus: Prometheus, fleet: Fleet, size: int, seconds: float, asked: Mapping[str, Sequence[Query]]
) -> Cost:
    missed = "prometheus_rule_group_iterations_missed_total"
    cpu = "process_cpu_seconds_total"
    missed_before, cpu_before = await prometheus.own(missed), await prometheus.own(cpu)
    evaluations = Evaluations()
    began = time.monotonic()
    end = began + seconds
    at = {name: each for path in RULES for name, each in intervals(path.read_text()).items()}
    while time.monotonic() < end or evaluations.groups().keys() != at.keys():
        if time.monotonic() > end + 2 * max(at.values()):
            raise DemoError("expected an evaluation of each group of rules")
        evaluations.take(await prometheus.evaluations())
        await asyncio.sleep(1)
    used = (await prometheus.own(cpu) - cpu_before) / (time.monotonic() - began)
    panels = await prometheus.seconds(asked)
    exported, loaded = fleet.exported(size)
    return Cost(
        clusters=size,
        exported=exported,
        loaded=loaded,
        recorded=await prometheus.count('{__name__=~"[a-z_]+:.+"}'),
        alerts=await prometheus.count('{__name__=~"ALERTS|ALERTS_FOR_STATE"}'),
        groups=evaluations.groups(),
        rules=evaluations.rules(),
        load=evaluations.load(at),
        alerts_load=evaluations.load(intervals(_ALERTS.read_text())),
        alert_samples=round(await prometheus.samples_per_second(_ALERTS.read_text()) * DAY / size),
        cpu=used,
        missed=int(await prometheus.own(missed) - missed_before),
        memory=await prometheus.memory(),
        panels=panels,
    )


def growth(costs: Sequence[Cost]) -> list[float | None]:
    """Return how much faster the load grew than the number of clusters. 1 is linear growth."""
    return [None, *((b.load / a.load) / (b.clusters / a.clusters) for a, b in pairwise(costs))]


def lay_out(costs: Sequence[Cost]) -> str:
    """Return Markdown tables of the sizes, the groups, and the most expensive rules."""
    sizes = [
        [
            f"{cost.clusters:,}",
            *(f"{count:,}" for count in (cost.exported, cost.loaded, cost.recorded, cost.alerts)),
            f"{cost.load * 1000:,.1f}",
            f"{cost.cpu * 1000:,.1f}",
            f"{cost.load * 1e6 / cost.clusters:,.0f}",
            "" if grown is None else f"{grown:.2f}",
            str(cost.missed),
            f"{cost.memory / 2**20:,.0f}",
            f"{cost.alert_samples:,}",
        ]
        for cost, grown in zip(costs, growth(costs), strict=True)
    ]
    header = [
        "clusters of five",
        "series exported",
        "series read by the rules",
        "recorded",
        "ALERTS",
        "evaluation, ms per second",
        "CPU, ms per second",
        "evaluation, us per cluster and second",
        "growth (1: linear)",
        "missed evaluations",
        "Prometheus, MiB",
        "samples read by the alerts, per cluster and day",
    ]
    last = costs[-1]
    costliest = sorted(last.rules, key=lambda name: last.rules[name], reverse=True)[:_COSTLIEST]
    return "\n\n".join(
        [
            table(header, sizes),
            _times("group: ms per evaluation", list(last.groups), [cost.groups for cost in costs], costs),
            _times("rule: ms per evaluation", costliest, [cost.rules for cost in costs], costs),
            _times("panel of Raft / Fleet: ms", list(last.panels), [cost.panels for cost in costs], costs),
        ]
    )


def compared(costs: Sequence[Cost], commit: str, options: Sequence[str]) -> str:
    """Measure the rules and the simulated sidecars of another commit. Return a table with both results."""
    command = [sys.executable, "-m", "bench.fleet", *options, *(f"--sizes={each.clusters}" for each in costs)]
    with tempfile.TemporaryDirectory(prefix="raft-fleet-") as home:
        source = baseline_source(commit, Path(home))
        for module in ("command.py", "history.py", "prometheus.py"):
            shutil.copy(Path(__file__).with_name(module), source / "bench" / "fleet")
        shutil.copy(ROOT / "raft_exporter" / "demo" / "ports.py", source / "raft_exporter" / "demo")
        output = subprocess.check_output(command, cwd=source, text=True)
    other = json.loads(output.splitlines()[-1])["sizes"]
    rows = []
    for cost in costs:
        before = other[str(cost.clusters)]
        for name, ours, theirs in (
            ("series", cost.exported, before["exported"]),
            ("evaluation, s per second", cost.load, before["load"]),
            ("the same for the alerts alone", cost.alerts_load, before["alerts_load"]),
            ("CPU, s per second", cost.cpu, before["cpu"]),
            ("samples read by the alerts, per cluster and day", cost.alert_samples, before["alert_samples"]),
        ):
            rows.append(
                [
                    name,
                    f"{cost.clusters:,}",
                    *(f"{round(each, 3):,}" for each in (theirs, ours, ours / theirs)),
                ]
            )
    return table(["figure", "clusters", commit, "this version", "ratio"], rows)


def _times(
    title: str, names: Iterable[str], seconds: Sequence[Mapping[str, float]], costs: Sequence[Cost]
) -> str:
    rows = [
        [name, *(f"{each[name] * 1000:,.1f}" if name in each else "-" for each in seconds)] for name in names
    ]
    return table([title, *(f"{cost.clusters:,} clusters" for cost in costs)], rows)


@click.command(help=__doc__)
@click.option(
    "--sizes",
    multiple=True,
    default=(1, 100, 1000),
    show_default=True,
    type=click.IntRange(min=1),
    help="Number of clusters. Repeatable.",
)
@click.option("--against", metavar="COMMIT", help="Also measure the rules and metrics of this commit.")
@click.option(
    "--series", type=click.Choice(SERIES), default="small", show_default=True, help="The set of series."
)
@click.option("--panels/--no-panels", default=True, help="Also measure the panels of Raft / Fleet.")
def main(sizes: tuple[int, ...], series: str, against: str | None, *, panels: bool) -> None:
    """Run the benchmark and print the results."""
    try:
        costs = []
        for size in sorted(set(sizes)):
            costs.append(run(measure(size, small=series == "small", panels=panels)))
            print(f"{size} clusters: {costs[-1].load:.3f} s of evaluation per second", file=sys.stderr)
        if against:
            options = [*([] if panels else ["--no-panels"]), *([] if series == "small" else ["--series=all"])]
            print(compared(costs, against, options), end="\n\n")
    except TimeoutError as error:
        raise click.ClickException("Prometheus did not answer within 30 s") from error
    except (DemoError, aiohttp.ClientError) as error:
        raise click.ClickException(str(error)) from error
    finish(
        lay_out(costs),
        {
            "sizes": {str(cost.clusters): cost for cost in costs},
            "growth": {
                str(cost.clusters): grown for cost, grown in zip(costs, growth(costs), strict=True) if grown
            },
        },
    )
