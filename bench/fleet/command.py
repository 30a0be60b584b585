"""Measure what clusters of five cost Prometheus with the guide's files: scraping and rules apart.

It also measures how long each panel of Raft / Fleet takes. The sidecars are simulated. One of 50 clusters has
a dead member, so that alerts fire. The cost of the rules is the CPU time with them minus that without them.
Meanwhile, the sidecars export only the metrics that are read, which lowers the noise. Prometheus starts with
a day of the metrics that a rule reads over an hour or more, and with 75 minutes of the others. With
--no-panels, these need only 15 minutes.
"""

import asyncio
import contextlib
import tempfile
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from typing import Final

import aiohttp
import click

from bench.fleet.dashboard import queries
from bench.fleet.queries import group_costs
from bench.fleet.trial import Cost, Pace, Trial
from bench.shared.checkout import baseline_source
from bench.shared.run import run
from bench.shared.summary import finish, ratio, table
from lab.guide import GUIDE, Guide
from raft_exporter.runtime.errors import DemoError
from raft_exporter.web.app import SERIES

_COSTLIEST: Final = 6


async def measure(guides: Iterable[Guide], size: int, pace: Pace, *, panels: bool) -> list[Cost]:
    """Measure the files of all guides at the same time."""
    trials = [Trial(guide, size, queries() if panels else {}, pace) for guide in guides]
    async with contextlib.AsyncExitStack() as stack:
        for trial in trials:
            await stack.enter_async_context(trial.running())
        return await asyncio.gather(*(trial.measure() for trial in trials))


def _figures(cost: Cost) -> dict[str, float]:
    return {
        "series": cost.series,
        "samples per second": cost.samples_per_second,
        "CPU for scraping, ms per second": 1000 * cost.scraping,
        "CPU for the rules, ms per second": 1000 * cost.rules,
        **{f"samples that {name} reads, per cluster and day": n for name, n in cost.samples_read.items()},
        "missed evaluations": cost.missed,
        "Prometheus, MiB": cost.memory / 2**20,
    }


def lay_out(names: Sequence[str], costs: Sequence[Cost]) -> str:
    """Return a table of one or two versions, and the slowest groups, rules and panels of the first."""
    ours, figures = costs[0], [_figures(cost) for cost in costs]
    header = [f"{ours.clusters:,} clusters of five", *names]
    rows = [[name, *(f"{each[name]:,.0f}" for each in figures)] for name in figures[0]]
    if len(costs) > 1:
        header.append("ratio")
        rows = [[*row, str(ratio(*(each[row[0]] for each in figures)) or "")] for row in rows]
    times = {"group": ours.groups, "rule": ours.rule_times, "panel of Raft / Fleet": ours.panels}
    return "\n\n".join([table(header, rows), *(_slowest(name, each) for name, each in times.items() if each)])


def compare_queries(guides: Mapping[str, Guide], sizes: Sequence[int], rounds: int) -> None:
    """Print the CPU time of the rules' queries, for each group and in total."""
    texts = [file.read_text() for guide in guides.values() for file in guide.rule_files]
    costs, tables = {size: run(group_costs(texts, size, rounds)) for size in sizes}, []
    for size, of_files in costs.items():
        columns = [each | {"all": sum(each.values())} for each in of_files]
        names = dict.fromkeys([*(name for each in of_files for name in each), "all"])
        rows = [[name, *(f"{1000 * each.get(name, 0):.1f}" for each in columns)] for name in names]
        tables.append(table([f"{size:,} clusters, ms of CPU per second", *guides], rows))
    finish("\n\n".join(tables), {"versions": list(guides), "cores": costs})


def _slowest(title: str, seconds: Mapping[str, float]) -> str:
    names = sorted(seconds, key=seconds.__getitem__, reverse=True)[:_COSTLIEST]
    return table([title, "ms"], [[name, f"{seconds[name] * 1000:,.1f}"] for name in names])


@click.command(help=__doc__)
@click.option(
    "--sizes",
    multiple=True,
    default=(100,),
    show_default=True,
    type=click.IntRange(min=1),
    help="Number of clusters. Repeatable.",
)
@click.option("--against", metavar="COMMIT", help="Also measure the job and the rules of this commit.")
@click.option(
    "--series", type=click.Choice(SERIES), default=GUIDE.series, show_default=True, help="The set of series."
)
@click.option("--panels/--no-panels", default=True, help="Also measure the panels of Raft / Fleet.")
@click.option(
    "--queries",
    "rounds",
    type=click.IntRange(min=1),
    metavar="ROUNDS",
    help="Only run the queries of the rules so many times, without scrapes. That works on a busy machine.",
)
def main(
    sizes: tuple[int, ...], series: str, against: str | None, rounds: int | None, *, panels: bool
) -> None:
    """Run the benchmark and print the results."""
    try:
        with tempfile.TemporaryDirectory(prefix="raft-fleet-") as home:
            guides = {"current": GUIDE._replace(series=series)}
            if against:
                guides[against] = Guide.of(baseline_source(against, Path(home)))
            if rounds:
                compare_queries(guides, sorted({*sizes}), rounds)
                return
            costs = [run(measure(guides.values(), size, Pace(), panels=panels)) for size in sorted({*sizes})]
    except TimeoutError as error:
        raise click.ClickException("Prometheus did not answer in time") from error
    except (DemoError, aiohttp.ClientError) as error:
        raise click.ClickException(str(error)) from error
    names = list(guides)
    finish("\n\n".join(lay_out(names, each) for each in costs), {"versions": names, "costs": costs})
