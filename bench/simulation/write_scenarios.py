"""The family ``write-faults``, in which it is hard to tell whether writes work, and since when.

They are a family of their own, so that a seed without it always stands for the same faults.
"""

import random
from collections.abc import Iterator, Sequence
from typing import Final

from bench.shared.simulator.script import NODES
from bench.shared.simulator.spans import Span
from bench.simulation.random_faults import Fault, FaultKind

_ONLY_SIDECAR: Final = 0.25
_WRITE_PROBE: Final = 0.8
_RESTART_TIME: Final = 0.7
"""Shares of the simulations. A single sidecar always has the probe, because it sees little without it."""

_START: Final = (20.0, 25.0)
_LASTING: Final = (100.0, 160.0)
_OUTAGE: Final = (20.0, 100.0)
_BETWEEN: Final = (5.0, 80.0)
"""Ranges in seconds: the start of the first fault, two kinds of lengths, and the time between two outages."""
_SLOW, _TOO_SLOW = (1.6, 3.0), 10.0
"""Seconds that a write takes on slow disks."""

_OUTAGES: Final = (
    *(FaultKind.KILL, FaultKind.FREEZE, FaultKind.POWER_OFF),
    *(FaultKind.HANG, FaultKind.REQUESTS_FAIL, FaultKind.SLOW_DISKS),
)


def write_scenario(seed: int) -> list[Fault]:
    """Return slow disks, sidecars whose API or token fails, or two different outages in a row."""
    rng = random.Random(f"write faults {seed}")
    nodes = rng.choice((NODES[:3], NODES[:3], NODES))
    only = rng.choice(nodes) if rng.random() < _ONLY_SIDECAR else ""
    faults = list(rng.choice((_slow_disks, _failing_sidecars, _two_outages, _two_outages))(rng, nodes, only))
    settings = {
        Fault(FaultKind.ONLY_SIDECAR, (only,)): bool(only),
        Fault(FaultKind.THREE_VOTERS, ()): nodes != NODES,
        Fault(FaultKind.WRITES, ()): True,
        Fault(FaultKind.WRITE_PROBE, ()): bool(only) or rng.random() < _WRITE_PROBE,
        Fault(FaultKind.RESTART_TIME, ()): rng.random() < _RESTART_TIME,
    }
    return [*faults, *(setting for setting, is_on in settings.items() if is_on)]


def _slow_disks(rng: random.Random, nodes: tuple[str, ...], _only: str) -> Iterator[Fault]:
    span = _span(rng, 0.0, _START, _LASTING)
    yield Fault(FaultKind.SLOW_DISKS, nodes, span, seconds=rng.choice((*_SLOW, _TOO_SLOW)))


def _failing_sidecars(rng: random.Random, nodes: tuple[str, ...], only: str) -> Iterator[Fault]:
    """Yield a closed API port or a rejected token on some nodes. An outage can follow its repair."""
    span, kind = (
        _span(rng, 0.0, _START, _LASTING),
        rng.choice((FaultKind.API_CLOSED, FaultKind.TOKEN_REFUSED)),
    )
    most = len(nodes) if kind is FaultKind.TOKEN_REFUSED else len(nodes) // 2 + 1
    for node in [only] if only else rng.sample(nodes, rng.choice((1, most))):
        yield Fault(kind, (node,), span)
    if rng.random() < 0.5:
        yield from _outage(rng, rng.choice(_OUTAGES), nodes, only, _span(rng, span[1], _BETWEEN, _OUTAGE))


def _two_outages(rng: random.Random, nodes: tuple[str, ...], only: str) -> Iterator[Fault]:
    first = _span(rng, 0.0, _START, _OUTAGE)
    spans = first, _span(rng, first[1], _BETWEEN, _OUTAGE)
    for kind, span in zip(rng.sample(_OUTAGES, 2), spans, strict=True):
        yield from _outage(rng, kind, nodes, only, span)


def _outage(rng: random.Random, kind: FaultKind, nodes: Sequence[str], only: str, span: Span) -> list[Fault]:
    """Return faults that stop writes, whichever node leads. The host of the ``only`` sidecar keeps power."""
    if kind is FaultKind.SLOW_DISKS:
        return [Fault(kind, tuple(nodes), span, seconds=_TOO_SLOW)]
    if kind is FaultKind.REQUESTS_FAIL:
        return [Fault(kind, (node,), span) for node in nodes]
    victims = [node for node in nodes if node != only or kind is not FaultKind.POWER_OFF]
    return [Fault(kind, (node,), span) for node in rng.sample(victims, len(nodes) // 2 + 1)]


def _span(rng: random.Random, after: float, pause: Span, length: Span) -> Span:
    """Return a span that begins a random ``pause`` after a time, and has a random ``length``."""
    start = round(after + rng.uniform(*pause), 2)
    return start, round(start + rng.uniform(*length), 2)
