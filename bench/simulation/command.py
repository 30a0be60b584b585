"""Simulate clusters with random faults, and check invariants (docs/development/measurements.md)."""

import itertools
import time
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import ProcessPoolExecutor
from functools import partial
from typing import Final, NamedTuple

import click
from msgspec import Struct

from bench.shared.simulator.invariants import (
    Invariant,
    States,
    Violation,
    changes,
    common_to,
    false_offline,
    repeated,
    state_at,
)
from bench.shared.simulator.script import MAJORITY, NODES
from bench.shared.simulator.world import World
from bench.shared.summary import finish, table
from bench.simulation.advice import wrong_advice
from bench.simulation.figures import wrong_figures
from bench.simulation.lost_data import false_data_losses
from bench.simulation.needed import watched_for
from bench.simulation.operators import Answers, ask
from bench.simulation.pager import wrong_notifications
from bench.simulation.random_faults import Fault, end_of, script_of
from bench.simulation.rolling_restart import with_operators_steps
from bench.simulation.scenarios import FAMILIES, scenario
from bench.simulation.truth import Truth
from bench.simulation.twice import play_twice, seconds_of_plays
from lab.delivery.setups import deliver
from lab.raftnodes.fault_kinds import SIDECAR_FAULTS
from raft_exporter.cluster.states import Reason, State

SETTLED: Final = 8.0
"""Seconds after the last change after which all sidecars must report the correct states."""
SETTLED_LATE: Final = 18.0
"""The same while packets are lost or late, after a restart or isolation of the sidecar, or if few others can
confirm."""
_MARGIN: Final = 1.0
"""The end of a period that does not count, in seconds: the next change can already be visible."""
_RESENT: Final = 3.0
"""Seconds after which a lost packet has arrived."""
_PROBLEMS: Final = (State.OFFLINE, State.STALLED, State.ASYMMETRIC)


class Mode(NamedTuple):
    """Which scenario a seed stands for, and whether it is played once or twice."""

    family: str = ""
    twice: bool = False

    def faults(self, seed: int) -> list[Fault]:
        """Return the scenario of a seed."""
        return scenario(seed, self.family)

    def violations(self, seed: int, faults: Sequence[Fault], until: float) -> list[Violation]:
        """Simulate these faults, and return all broken invariants."""
        return list(play_twice(seed, faults, until)) if self.twice else check(*run(seed, faults, until))

    @property
    def options(self) -> list[str]:
        """The options of the command that choose this mode."""
        return [f"--family={self.family}"] * bool(self.family) + ["--twice"] * self.twice


_USUAL: Final = Mode()


class Result(Struct, frozen=True):
    """The result of one simulation. ``faults`` are the numbers of the faults that are enough to repeat it."""

    seed: int
    seconds: float
    cpu_seconds: float
    violations: list[Violation]
    faults: list[int]
    mode: Mode = _USUAL


def run(seed: int, faults: Sequence[Fault], until: float) -> tuple[World, Answers]:
    """Simulate a cluster with these faults. After ``until`` seconds, only its alerts are watched."""
    faults = with_operators_steps(seed, faults)
    world = World(script_of(faults, until, seed))
    watched = 0.0 if world.script.gives_proofs else watched_for(world.script)
    return world, ask(World(script_of(faults, until + watched, seed)), until)


def check(world: World, history: Answers) -> list[Violation]:
    """Return all broken invariants."""
    if world.script.gives_proofs:  # the judges of states and notifications do not know the hidden faults
        return [*wrong_advice(world, history), *false_data_losses(world, history)]
    judges = _wrong_states, wrong_advice, wrong_notifications, wrong_figures, false_data_losses
    return [violation for judge in judges for violation in judge(world, history)]


def _wrong_states(world: World, history: Answers) -> Iterator[Violation]:
    script = world.script
    if script.firewalls or script.without_reports or script.nodes != NODES:
        return  # the expected states are those of five voters with reports, whose refusals are real
    if script.only_sidecar or script.is_secured or any(script.api_closed.values()):
        return  # they also need a sidecar on each node, with the node's status and the native probe
    truth = Truth(world)
    # A restored state is marked as old until there is new evidence.
    states = {
        pair: [(at, State.UNKNOWN if reason is Reason.RESTORED else state) for at, state, reason in reported]
        for pair, reported in history.states.items()
    }
    yield from _false_offline(truth, states, world.until)
    for pair, of in states.items():
        yield from _at_rest(truth, pair, of)


def examine(seed: int, mode: Mode = _USUAL, *, shrink: bool = True) -> Result:
    """Run the simulation of a seed. With ``shrink``, find the fewest faults that break the same invariant."""
    faults, began = mode.faults(seed), time.process_time()
    until = end_of(faults)
    violations = mode.violations(seed, faults, until)
    cpu_seconds = time.process_time() - began
    needed = list(range(len(faults)))
    if violations and shrink:
        for number in range(len(faults)):
            fewer = [each for each in needed if each != number]
            again = mode.violations(seed, [faults[each] for each in fewer], until)
            if violations[0].invariant in {each.invariant for each in again}:
                needed = fewer
    seconds = seconds_of_plays(until) if mode.twice else until
    return Result(seed, seconds, cpu_seconds, violations, [number + 1 for number in needed], mode)


def _false_offline(
    truth: Truth, states: Mapping[tuple[str, str], States], until: float
) -> Iterator[Violation]:
    false = {
        (observer, target): false_offline(
            of, truth.offline(target).joined(truth.outdated(observer, target)), until
        )
        for (observer, target), of in states.items()
    }
    for target in NODES:
        by_all = [spans for (_, about), spans in false.items() if about == target]
        for start, end in common_to(by_all, MAJORITY):
            yield Violation(Invariant.MAJORITY_ACCUSES, f"{target}, {start:.2f} to {end:.2f} s")
    for (observer, target), spans in false.items():
        for start, end in spans:
            yield Violation(Invariant.FALSE_OFFLINE, f"{observer} about {target}, {start:.2f} to {end:.2f} s")


def _at_rest(truth: Truth, pair: tuple[str, str], states: States) -> Iterator[Violation]:
    """Yield what is wrong after the last change."""
    observer, target = pair
    for period in truth.periods:
        start, end = period
        lossy = truth.lossy(observer, start) or truth.lossy(target, start)
        alone = len(truth.at(start).others(observer, target)) < 2
        returned = truth.returned(observer, start)
        settled = start + (SETTLED_LATE if lossy or alone or returned else SETTLED)
        end -= _MARGIN
        if settled >= end or truth.at(start).has(observer, *SIDECAR_FAULTS):
            continue
        expected, state = truth.expected(observer, target, period), state_at(states, end)
        about = f"{observer} about {target}, {start:.2f} to {end:.2f} s"
        # With packet loss, a member can be suspect now and then.
        lasting = [each for each in states if not (lossy and each[1] is State.SUSPECT)]
        if state not in expected and not (lossy and state is State.SUSPECT):
            yield Violation(Invariant.WRONG_STATE, f"{about}: {state}, not {' or '.join(sorted(expected))}")
        elif changes(lasting, (settled, end)):
            yield Violation(Invariant.FLAPPING, f"{about}: {state}")
    for problem in _PROBLEMS:
        incidents = truth.incidents(observer, target, problem)
        periods = [period for period in truth.periods if period[0] in incidents]
        for at in repeated(states, problem, periods, SETTLED):
            lossy = any(truth.lossy(node, each) for node in pair for each in (at, at - _RESENT))
            if lossy or truth.returned(observer, at):  # a sidecar that returns starts to observe anew
                continue
            yield Violation(Invariant.REPEATED, f"{observer} about {target}, {at:.2f} s: {problem}")


def describe(result: Result) -> str:
    """Return the text about a simulation that broke an invariant."""
    faults = result.mode.faults(result.seed)
    options = " ".join([*result.mode.options, *(f"--fault {number}" for number in result.faults)])
    return "\n".join(
        [
            f"seed {result.seed}{', harmful' * any(each.is_harmful for each in result.violations)}:",
            *(f"  {violation.invariant}: {violation.text}" for violation in result.violations),
            *(f"  fault {number}: {faults[number - 1]}" for number in result.faults),
            f"  python -m bench.simulation --replay {result.seed} {options}",
            "",
        ]
    )


def replay(seed: int, numbers: Sequence[int], mode: Mode) -> None:
    """Run one simulation again, and print all states and answers, or what differs between two plays."""
    faults = mode.faults(seed)
    until = end_of(faults)
    chosen = [fault for number, fault in enumerate(faults, 1) if not numbers or number in numbers]
    for fault in with_operators_steps(seed, chosen):
        print(fault)
    if mode.twice:
        print(*(each.text for each in play_twice(seed, chosen, until)), sep="\n")
        return
    world, history = run(seed, chosen, until)
    lines = [
        (at, f"{at:6.2f} s  {observer} reports {target} as {state} ({reason})")
        for (observer, target), states in history.states.items()
        for at, state, reason in states
    ]
    lines += [
        (at, f"{at:6.2f} s  {node} is {'isolated' if isolated else 'not isolated'}")
        for node, states in history.isolated.items()
        for at, isolated in states
    ]
    lines += [
        (answer.at, f"{answer.at:6.2f} s  {node} answers: {answer}")
        for node, answers in history.answers.items()
        for before, answer in itertools.pairwise(answers)
        if answer[1:] != before[1:]
    ]
    lines += [
        (each.at, f"{each.at:6.2f} s  the receiver gets: {each}") for each in deliver(history.exports).heard
    ]
    print(*(line for at, line in sorted(lines) if at > 3), sep="\n")
    for violation in check(world, history):
        print(f"{violation.invariant}: {violation.text}")


@click.command(help=__doc__)
@click.option("--seed", default=1, show_default=True, type=int, help="The seed of the first simulation.")
@click.option("--runs", default=300, show_default=True, type=int, help="Number of simulations.")
@click.option("--jobs", default=1, show_default=True, type=int, help="Number of processes.")
@click.option("--replay", "again", type=int, help="Run only this seed, and print all states.")
@click.option("--fault", "numbers", multiple=True, type=int, help="Only this fault of --replay. Repeatable.")
@click.option("--shrink/--no-shrink", default=True, help="Find the fewest faults of each violation.")
@click.option("--family", type=click.Choice(list(FAMILIES)), help="Other scenarios than the usual ones.")
@click.option("--twice", is_flag=True, help="Play each incident twice, and only compare the two plays.")
def main(
    *,
    seed: int,
    runs: int,
    jobs: int,
    shrink: bool,
    again: int | None,
    numbers: tuple[int, ...],
    family: str | None,
    twice: bool,
) -> None:
    """Run simulations and print what breaks an invariant."""
    mode = Mode(family or "", twice)
    if again is not None:
        replay(again, numbers, mode)
        return
    broken: Counter[Invariant] = Counter()
    seconds = cpu_seconds = 0.0
    harmful = 0
    seeds, examine_one = range(seed, seed + runs), partial(examine, mode=mode, shrink=shrink)
    with ProcessPoolExecutor(jobs) as pool:
        for result in (pool.map if jobs > 1 else map)(examine_one, seeds):
            seconds += result.seconds
            cpu_seconds += result.cpu_seconds
            broken.update({violation.invariant for violation in result.violations})
            harmful += any(violation.is_harmful for violation in result.violations)
            if result.violations:
                print(describe(result), flush=True)
    hours, speed = seconds / 3600, seconds / cpu_seconds
    print(f"{runs} simulations, {hours:.1f} cluster hours, {speed:.0f} simulated seconds per CPU second\n")
    rows = [[invariant, str(broken[invariant])] for invariant in Invariant]
    rows.append(["any of these that is harmful", str(harmful)])
    finish(
        table(["broken invariant", "simulations"], rows),
        {"runs": runs, "hours": round(hours, 2), "speed": round(speed), "broken": broken, "harmful": harmful},
    )
