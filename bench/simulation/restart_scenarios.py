"""The family ``restarts``: a rolling restart beside a fault that shows no bad sign."""

import random
from typing import Final

from bench.shared.simulator.script import NODES
from bench.simulation.random_faults import Fault, FaultKind

_HIDDEN: Final = (
    *(FaultKind.NOT_APPLYING, FaultKind.DISK_HANGS, FaultKind.NO_RETURN) * 2,
    FaultKind.STUCK_START,
)
_GIVES_UP: Final = 50.0
_REPAIRED: Final = 60.0
"""When the operator stops asking, and when all faults end."""
_LAST_WRITE: Final = _REPAIRED + 4
"""After this write, even an idle cluster must get a yes."""


def restart_scenario(seed: int) -> list[Fault]:
    """Return an operator, and the fault of one voter. It may have begun too recently to be known."""
    rng = random.Random(f"restarts {seed}")
    nodes = rng.choice((NODES[:3], NODES[:3], NODES[:3], NODES))
    kind, order, start = rng.choice(_HIDDEN), tuple(rng.sample(nodes, 3)), round(rng.uniform(6, 10), 2)
    needs_restart = kind in {FaultKind.NO_RETURN, FaultKind.STUCK_START}
    victim = rng.choice(order[:2] if needs_restart else nodes)
    begins = start + (2 if needs_restart else rng.choice((2, 12, 22)))
    faults = [
        Fault(kind, (victim,), (start, _REPAIRED)),
        Fault(FaultKind.OPERATOR, order, (begins, _GIVES_UP), seconds=round(rng.uniform(2, 8), 2)),
        *(Fault(FaultKind.ONE_WRITE, (), (at, at)) for at in (start - 1, _LAST_WRITE)),
    ]
    if rng.random() < 0.3:
        dies = round(rng.uniform(start, 35), 2)
        span = dies, rng.choice((dies + 5, _REPAIRED))
        faults.append(Fault(rng.choice((FaultKind.KILL_SIDECAR, FaultKind.FREEZE_SIDECAR)), (victim,), span))
    settings = [FaultKind.GIVES_PROOFS, FaultKind.RESTART_TIME, *[FaultKind.THREE_VOTERS] * (nodes != NODES)]
    settings += (each for each in (FaultKind.SECURED, FaultKind.RESETS_APPLIED) if rng.random() < 0.5)
    if kind is not FaultKind.DISK_HANGS and rng.random() < 0.6:
        settings.append(rng.choice((FaultKind.WRITES, FaultKind.WRITE_PROBE)))
    return [*faults, *(Fault(each, ()) for each in settings)]
