"""Measure the commits of one cluster in short turns, with and without the observer."""

import math
import statistics
import subprocess
from pathlib import Path

import click

from bench.shared.summary import finish, table
from lab.programs import find


def measure(rounds: int, store: str) -> list[float]:
    """Return for each round the commits with the observer, divided by those without it."""
    command = [find("go"), "run", ".", f"-rounds={rounds}", f"-store={store}"]
    output = subprocess.check_output(command, cwd=Path(__file__).with_name("go"), text=True)
    return [float(line) for line in output.splitlines()]


@click.command(help=__doc__)
@click.option("--n", default=200, show_default=True, type=click.IntRange(2), help="Number of rounds.")
def main(n: int) -> None:
    """Run the benchmark and print the results."""
    result = {}
    for store in ("disk", "memory"):
        logs = [math.log(ratio) for ratio in measure(n, store)]
        mean, error = statistics.mean(logs), 1.96 * statistics.stdev(logs) / math.sqrt(n)
        result[store] = [round(math.exp(each), 3) for each in (mean, mean - error, mean + error)]
    rows = [[store, f"{mean:.3f}", f"{low:.3f} to {high:.3f}"] for store, (mean, low, high) in result.items()]
    finish(table(["log store", "commits with the observer", "95 % interval"], rows), {"ratio": result})
