"""Measure speed and mistakes of the failure detector in a simulation (docs/development/measurements.md)."""

import math
from collections.abc import Mapping
from typing import Final

import click

from bench.quality.measures import Measures, Tally
from bench.quality.scenarios import DURATION, SCENARIOS, write
from bench.quality.state_delays import state_delays
from bench.shared.simulator.sidecars import StateHistory, simulate
from bench.shared.simulator.world import World
from bench.shared.summary import finish, table

MINUTES: Final = 20.0
"""Simulated minutes per scenario, rounded up to whole simulations of about seven minutes."""

_HEADER: Final = (
    "scenario",
    "td p50",
    "td p99",
    "detected",
    "mistakes",
    "/pair-hour",
    "95 %",
    "duration",
    "accuracy",
    "recovery p50",
    "p99",
    "flips/pair-hour",
)


def run(scenario: str, seed: int, minutes: float = MINUTES) -> Measures:
    """Measure one scenario over at least ``minutes`` simulated minutes. Equal arguments, equal results."""
    tally = Tally()
    for number in range(math.ceil(minutes * 60 / DURATION)):
        world = World(write(scenario, seed, number))
        count(tally, world, simulate(world))
    return tally.measures()


def count(tally: Tally, world: World, history: StateHistory) -> None:
    """Add what the sidecars reported in one simulation to the tally."""
    for state, times in state_delays(world, history).items():
        tally.state_delays.setdefault(state, []).extend(times)
    for (observer, target), reported in history.states.items():
        states = [(at, state) for at, state, _ in reported]
        tally.add(states, world.offline(observer, target), world.reporting(observer), world.until)


def lay_out(result: Mapping[str, Measures]) -> str:
    """Return two Markdown tables: the reports of offline, and the median seconds until other states."""
    offline = table(_HEADER, [_row(scenario, measured) for scenario, measured in result.items()])
    states = next(iter(result.values())).state_delays
    delays = [
        [scenario, *(_seconds(seconds, 0) for seconds in measured.state_delays.values())]
        for scenario, measured in result.items()
    ]
    return f"{offline}\n\n{table(['scenario', *(f'{state} p50' for state in states)], delays)}"


def _row(scenario: str, measured: Measures) -> list[str]:
    interval = measured.mistakes_ci
    return [
        scenario,
        _seconds(measured.td_p50, measured.outages),
        _seconds(measured.td_p99, measured.outages),
        "-" if measured.detected is None else f"{measured.detected:.0%}",
        str(measured.mistakes),
        f"{measured.mistakes_per_pair_hour:.2f}",
        "-" if interval.low is None or interval.high is None else f"{interval.low:.2f}-{interval.high:.2f}",
        _seconds(measured.mistake_duration, measured.mistakes),
        f"{measured.query_accuracy:.5f}",
        _seconds(measured.recovery_p50, measured.recoveries),
        _seconds(measured.recovery_p99, measured.recoveries),
        f"{measured.flips_per_pair_hour:.1f}",
    ]


def _seconds(value: float | None, samples: int) -> str:
    if value is not None:
        return f"{value:.2f}"
    return "never" if samples else "-"


@click.command(help=__doc__)
@click.option("--seed", default=1, show_default=True, type=int, help="Random seed.")
@click.option(
    "--scenario", "wanted", multiple=True, type=click.Choice(SCENARIOS), help="Only this one. Repeatable."
)
@click.option(
    "--minutes",
    default=MINUTES,
    show_default=True,
    type=click.FloatRange(min=0.1),
    help="Simulated minutes of each scenario, rounded up to whole simulations.",
)
def main(seed: int, wanted: tuple[str, ...], minutes: float) -> None:
    """Run the benchmark and print the results."""
    result = {}
    for scenario in wanted or SCENARIOS:
        result[scenario] = run(scenario, seed, minutes)
        click.echo(f"finished {scenario}", err=True)
    finish(lay_out(result), result)
