"""An operator who restarts each server after its yes, and writes if the answer needs that.

A world knows all its faults in advance. So after each step of the operator, the simulation starts again with
that step as one more fault. The seed makes everything before the step happen again.
"""

from collections.abc import Iterator, Sequence
from math import ceil, inf
from typing import Final

from bench.shared.simulator.world import World
from bench.simulation.advice import CONFIRMED
from bench.simulation.operators import INTERVAL, wait_for
from bench.simulation.random_faults import Fault, FaultKind, script_of
from raft_exporter.health.advice.restart import RestartAdvice

_WRITE_PAUSE: Final = 10.0
"""Seconds for which the operator waits for the effect of a write."""


def with_operators_steps(seed: int, faults: Sequence[Fault]) -> list[Fault]:
    """Return the faults, and the restarts and writes of their operator, if they have one."""
    operator = next((each for each in faults if each.kind is FaultKind.OPERATOR), None)
    return [*faults, *(_steps(seed, [*faults], operator) if operator else ())]


def _steps(seed: int, faults: list[Fault], operator: Fault) -> Iterator[Fault]:
    (since, gives_up), waiting, may_write = operator.span, [*operator.nodes], 0.0
    while waiting and since < gives_up:
        world = World(script_of(faults, gives_up + 1, seed))
        span = ceil(since / INTERVAL) * INTERVAL, gives_up
        if (found := wait_for(world, waiting[0], span, _Patience(may_write).has_ended)) is None:
            return
        advice, at = found[0], found[1] + INTERVAL / 2
        if advice.safe:
            step, may_write = Fault(FaultKind.KILL, (waiting.pop(0),), (at, at + operator.seconds)), 0.0
        else:
            step, may_write = Fault(FaultKind.ONE_WRITE, (), (at, at)), at + _WRITE_PAUSE
        faults.append(step)
        since = step.span[1]
        yield step


class _Patience:
    """Waits for a confirmed yes, or for the need of a write from the time ``may_write`` on."""

    def __init__(self, may_write: float) -> None:
        self._may_write, self._safe_since = may_write, inf

    def has_ended(self, advice: RestartAdvice, now: float) -> bool:
        self._safe_since = min(self._safe_since, now) if advice.safe else inf
        return now - self._safe_since >= CONFIRMED or (advice.needs_write and now >= self._may_write)
