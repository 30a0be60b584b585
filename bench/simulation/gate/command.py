"""Compare the notifications of the new core with those of today's (docs/development/new-core.md)."""

from collections.abc import Iterator, Sequence
from concurrent.futures import ProcessPoolExecutor
from math import isfinite
from pathlib import Path
from statistics import median
from typing import Final

import click

from bench.shared.summary import finish, table
from bench.simulation.gate.outcomes import Outcome, Run, Wrong, replayed, simulated
from bench.simulation.scenarios import FAMILIES, scenario
from lab.recordings.recording import load

_FILES: Final = Path(__file__).parents[3] / "tests/recordings/files"
_RECORDINGS: Final = {path.name.partition(".")[0]: path for path in sorted(_FILES.iterdir())}
# In the family "restarts", only the restart answers are judged, and both cores share those.
_FAMILIES: Final = [each for each in ("usual", *FAMILIES) if each != "restarts"]


def run_of(name: str) -> Run:
    """Return the run of a recording, or of a simulation such as ``firewalls:7``."""
    family, _, seed = name.partition(":")
    if seed:
        return simulated(family.removeprefix("usual"), int(seed))
    return replayed(name, load(_RECORDINGS[name]))


def rows_of(runs: Sequence[Run]) -> Iterator[list[str]]:
    """Yield the rows of the table: what is counted, and the figures of today's core and of the new one."""
    sides = [each.old for each in runs], [each.new for each in runs]
    for wrong in Wrong:
        counts = (sum(any(kind is wrong for kind, _ in each.wrong) for each in side) for side in sides)
        yield [f"runs with: {wrong}", *map(str, counts)]
    yield ["notifications", *(str(sum(each.notifications for each in side)) for side in sides)]
    yield ["runs with a page", *(str(sum(isfinite(each.first_page) for each in side)) for side in sides)]
    if later := sorted(filter(isfinite, (each.new.first_page - each.old.first_page for each in runs))):
        yield ["first page later, median", "", f"{median(later):.0f} s"]
        yield ["first page over 15 s later, runs", "", str(sum(each > 15 for each in later))]


def describe(run: Run, *, has_messages: bool) -> Iterator[str]:
    """Yield the lines about one run."""

    def lines(side: str, outcome: Outcome) -> Iterator[str]:
        for each in outcome.heard if has_messages else ():
            yield f"  {side} {each.at - outcome.began:5.0f} s  {each}"
        yield from (f"  {side} {text}" for _, text in outcome.wrong)

    yield f"{run.name}: the first page differs by {run.new.first_page - run.old.first_page:.0f} s"
    family, _, seed = run.name.partition(":")
    if seed and has_messages:
        yield from (f"  {fault}" for fault in scenario(int(seed), family.removeprefix("usual")))
    yield from lines("old", run.old)
    yield from lines("new", run.new)


@click.command(
    help=f"{__doc__}\n\nNAMES are recordings, or simulations such as firewalls:7, to show in full."
)
@click.argument("names", nargs=-1)
@click.option("--seed", default=1, show_default=True, help="The seed of the first simulation.")
@click.option("--runs", default=70, show_default=True, help="Number of simulations. The families take turns.")
@click.option("--recordings", is_flag=True, help="Replay all recordings instead.")
@click.option("--jobs", default=1, show_default=True, help="Number of processes.")
def main(*, names: tuple[str, ...], seed: int, runs: int, recordings: bool, jobs: int) -> None:
    """Print each run in which a core is wrong or the new one is late, and the table."""
    seeds = [f"{_FAMILIES[each % len(_FAMILIES)]}:{each}" for each in range(seed, seed + runs)]
    results = []
    with ProcessPoolExecutor(jobs) as pool:
        for run in (pool.map if jobs > 1 else map)(run_of, names or (_RECORDINGS if recordings else seeds)):
            results.append(run)
            if names or run.old.wrong or run.new.wrong or run.new.first_page > run.old.first_page + 15:
                print(*describe(run, has_messages=bool(names)), sep="\n", flush=True)
    rows = list(rows_of(results))
    finish(table([f"{len(results)} runs", "old", "new"], rows), {name: figures for name, *figures in rows})
