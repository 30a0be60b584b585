"""Scenarios in which indexes fall or disagree, although no committed entry is lost."""

import random
from typing import Final

from bench.shared.simulator.script import NODES
from bench.shared.simulator.spans import Span
from bench.simulation.random_faults import INTERRUPTIONS, Fault, FaultKind

_OF_LEADER: Final = (*(FaultKind.ISOLATE,) * 3, FaultKind.PAUSE, FaultKind.FREEZE, FaultKind.KILL)


def data_scenario(seed: int) -> list[Fault]:
    """Return a fault of the first leader in a busy cluster, and restarts and late reports around it."""
    rng = random.Random(f"data {seed}")
    nodes = rng.choice((NODES[:3], NODES))
    faults = [Fault(rng.choice(_OF_LEADER), nodes[:1], _span(rng, 15, 20))]
    if rng.random() < 0.6:
        span = _span(rng, 15, 45)
        faults += [
            Fault(FaultKind.KILL, (node,), span) for node in rng.sample(nodes, rng.choice((1, len(nodes))))
        ]
    for node in rng.sample(nodes, rng.choice((0, 1, 2))):
        faults.append(Fault(rng.choice(INTERRUPTIONS), (node,), _span(rng, 10, 45)))
    if rng.random() < 0.5:
        # The expected states, which are judged with five voters, do not allow for slow links.
        kind = FaultKind.JITTER if nodes == NODES else FaultKind.SLOW_LINKS
        faults.append(Fault(kind, nodes, _span(rng, 10, 25)))
    settings = [FaultKind.WRITES, FaultKind.PENDING_WRITES, FaultKind.RESETS_APPLIED, FaultKind.RESTART_TIME]
    settings += [FaultKind.NO_STORE] * (rng.random() < 0.5) + [FaultKind.THREE_VOTERS] * (nodes != NODES)
    return [*faults, *(Fault(kind, ()) for kind in settings)]


def _span(rng: random.Random, earliest: float, latest: float) -> Span:
    start = round(rng.uniform(earliest, latest), 2)
    return start, round(start + rng.uniform(5, 20), 2)
