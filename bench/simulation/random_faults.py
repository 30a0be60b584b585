"""Random combinations of up to three faults. The seed determines all of them."""

from __future__ import annotations

import random
from collections.abc import Sequence
from enum import StrEnum
from typing import Final

from msgspec import Struct

from bench.shared.simulator.script import BOOT, NODES, Script
from bench.shared.simulator.spans import Span

_START: Final = 4.0
"""Seconds until the first fault."""
_SHORTEST: Final = 0.5
_LONGEST: Final = 25.0
"""The duration of a fault in seconds. Short ones are as frequent as long ones."""
_AFTER: Final = 4.0
"""Seconds after the first fault in which the others can start, while members recover."""
_REST: Final = 10.0
"""Seconds after the last fault, in which the sidecars have to agree."""
_LONG_REST: Final = 20.0
"""The same if everything is slow."""


class FaultKind(StrEnum):
    """What fails."""

    KILL = "process killed"
    FREEZE = "process frozen"
    HANG = "main loop hangs"
    POWER_OFF = "host powered off"
    PAUSE = "host paused"
    KILL_SIDECAR = "sidecar killed"
    FREEZE_SIDECAR = "sidecar frozen"
    CLOCK_STEP = "clock step of an hour"
    LOSS = "host loses 20 % of its packets"
    JITTER = "packets delayed by 50 ms on average, always, everywhere"
    SLOW_CPU = "requests take 100 ms on average, always, everywhere"
    CUT_ONE_WAY = "link cut in one direction"
    CUT_LINK = "link cut"
    ISOLATE = "cut off from all others"


_TWO_NODES: Final = {FaultKind.CUT_ONE_WAY, FaultKind.CUT_LINK}
_REBOOT: Final = 5.0
"""The least seconds that a host without power needs to start again."""

_ALWAYS: Final = {FaultKind.JITTER, FaultKind.SLOW_CPU}

_FIELDS: Final = {
    FaultKind.KILL: "process_down",
    FaultKind.FREEZE: "process_frozen",
    FaultKind.HANG: "main_loop_hung",
    FaultKind.PAUSE: "host_paused",
    FaultKind.KILL_SIDECAR: "sidecar_down",
    FaultKind.FREEZE_SIDECAR: "sidecar_frozen",
}
"""The faults that are only a list of times in the script."""


class Fault(Struct, frozen=True):
    """A fault of one or two nodes, from ``span[0]`` to ``span[1]`` seconds."""

    kind: FaultKind
    nodes: tuple[str, ...]
    span: Span

    def __str__(self) -> str:
        start, end = self.span
        if self.kind in _ALWAYS:
            return str(self.kind)
        return f"{start:5.2f} to {end:5.2f} s  {' and '.join(self.nodes)}: {self.kind}"


def random_faults(seed: int) -> list[Fault]:
    """Return one to three faults. The others start during the first one, or soon after it.

    Half of them hit the same node.
    """
    rng = random.Random(f"faults {seed}")
    victim = rng.choice(NODES)
    faults = [_fault(rng, victim, _START, _START + 1)]
    for _ in range(rng.choice((0, 1, 1, 2, 2, 2))):
        start, end = faults[0].span
        faults.append(_fault(rng, victim, start, end + _AFTER))
    return faults


def script_of(faults: Sequence[Fault], until: float, seed: int) -> Script:
    """Return the script with these faults. It ends after ``until`` seconds."""
    script = Script(until=until, seed=seed)
    for fault in faults:
        _add(script, fault)
    return script


def end_of(faults: Sequence[Fault]) -> float:
    """Return when a simulation with these faults ends, in seconds."""
    slow = any(fault.kind in _ALWAYS for fault in faults)
    return max(fault.span[1] for fault in faults) + BOOT + (_LONG_REST if slow else _REST)


def _fault(rng: random.Random, victim: str, earliest: float, latest: float) -> Fault:
    """Return a random fault that starts between two times."""
    kind = rng.choice(list(FaultKind))
    node = victim if rng.random() < 0.5 else rng.choice(NODES)
    other = rng.choice([each for each in NODES if each != node])
    start = round(rng.uniform(earliest, latest), 2)
    end = round(start + _SHORTEST * (_LONGEST / _SHORTEST) ** rng.random(), 2)
    if kind is FaultKind.POWER_OFF:
        end = max(end, start + _REBOOT)
    two = kind in _TWO_NODES or (kind is FaultKind.ISOLATE and rng.random() < 0.3)
    return Fault(kind=kind, nodes=(node, other) if two else (node,), span=(start, end))


def _add(script: Script, fault: Fault) -> None:
    node, span = fault.nodes[0], fault.span
    match fault.kind:
        case FaultKind.POWER_OFF:
            script.power_off(node, span)
        case FaultKind.CLOCK_STEP:
            script.clock_steps[node].append((span[0], 3600.0))
        case FaultKind.LOSS:
            script.burst_loss = 0.2
            for way, bursts in script.bursts.items():
                if node in way:
                    bursts.append(span)
        case FaultKind.JITTER:
            script.jitter = 0.05
        case FaultKind.SLOW_CPU:
            script.slow = 0.1
        case FaultKind.CUT_ONE_WAY:
            script.cut[node, fault.nodes[1]].append(span)
        case FaultKind.CUT_LINK:
            script.cut_link(node, fault.nodes[1], span)
        case FaultKind.ISOLATE:
            script.split(fault.nodes, span)
        case _:
            getattr(script, _FIELDS[fault.kind])[node].append(span)
