"""The scenario of a seed: its faults, and in most runs the settings of a new user."""

import random
from collections.abc import Iterator, Sequence
from typing import Final

from msgspec.structs import replace

from bench.shared.simulator.script import NODES, Service
from bench.simulation.bad_time_scenarios import bad_time_scenario
from bench.simulation.data_scenarios import data_scenario
from bench.simulation.firewall_scenarios import firewall_scenario
from bench.simulation.incident_scenarios import in_turn_scenario, worsening_scenario
from bench.simulation.random_faults import (
    INTERRUPTIONS,
    LONG_INCIDENT,
    Fault,
    FaultKind,
    failure_of,
    random_faults,
)
from bench.simulation.restart_scenarios import restart_scenario
from bench.simulation.write_scenarios import write_scenario
from lab.judges.history import RESTART_TIME

_LOST_WITNESS: Final = 0.12
_SHORT_OUTAGES: Final = 0.03
_NEW_USER: Final = 0.7
_WRITE_PROBE: Final = 0.5
_PLAIN_SIDECAR: Final = 0.2
"""Shares of the simulations."""
_NON_VOTERS: Final = 0.35
"""The share of the clusters with three voters that also have one or two non-voters."""

_LASTING: Final = (5.0, 220.0)
_NOTIFIED: Final = 105.0
"""When a lasting fault begins and ends, and when even its ticket has been sent."""

_RESTART_TIME, _THREE = Fault(FaultKind.RESTART_TIME, ()), Fault(FaultKind.THREE_VOTERS, ())


FAMILIES: Final = {
    "write-faults": write_scenario,
    "firewalls": firewall_scenario,
    "bad-times": bad_time_scenario,
    "in-turn": in_turn_scenario,
    "worsening": worsening_scenario,
    "data": data_scenario,
    "restarts": restart_scenario,
}
"""The scenarios besides the usual ones. A seed stands for another scenario in each family."""


def scenario(seed: int, family: str = "") -> list[Fault]:
    """Return the faults and the settings of a simulation."""
    if family:
        return FAMILIES[family](seed)
    has_probe = random.Random(f"write probe {seed}").random() < _WRITE_PROBE
    faults = [*_without_probe(seed), *[Fault(FaultKind.WRITE_PROBE, ())] * has_probe]
    return [*faults, *_differences(random.Random(f"differences {seed}"), faults)]


def _differences(rng: random.Random, faults: Sequence[Fault]) -> Iterator[Fault]:
    """Yield what makes the members of a cluster unlike each other: non-voters, and other settings.

    In a cluster whose members are all alike, code that confuses members with voters gives right answers. So
    does code that takes the longest restart time in place of the shortest one.
    """
    voters = NODES[:3] if _THREE in faults else NODES
    if _THREE in faults and rng.random() < _NON_VOTERS:
        non_voters = NODES[3 : rng.choice((4, 5))]
        yield Fault(FaultKind.NON_VOTERS, non_voters)
        if rng.random() < 0.5:
            yield failure_of(rng, non_voters[0], voters, max(fault.span[1] for fault in faults))
    has_settings = any(fault.kind in {FaultKind.RESTART_TIME, FaultKind.WRITE_PROBE} for fault in faults)
    if has_settings and rng.random() < _PLAIN_SIDECAR:
        yield Fault(FaultKind.PLAIN_SIDECAR, (rng.choice(voters),))


def _without_probe(seed: int) -> list[Fault]:
    rng = random.Random(f"scenario {seed}")
    if (draw := rng.random()) < _LOST_WITNESS + _SHORT_OUTAGES:
        faults = _lost_witness(rng) if draw < _LOST_WITNESS else _short_outages(rng)
        return [*faults, _THREE, _RESTART_TIME]
    return _with_restart_time(random_faults(seed)) if rng.random() < _NEW_USER else random_faults(seed)


def _with_restart_time(faults: Sequence[Fault]) -> list[Fault]:
    """A long incident lasts longer by that time, so that its page is still due."""
    if _RESTART_TIME in faults:
        return [*faults]

    def longer(fault: Fault) -> Fault:
        start, end = fault.span
        is_long = end - start > LONG_INCIDENT[0] / 2
        return replace(fault, span=(start, end + RESTART_TIME)) if is_long else fault

    return [*map(longer, faults), _RESTART_TIME]


def _lost_witness(rng: random.Random) -> Iterator[Fault]:
    """Yield a lasting fault. After its notification, any host reboots, or loses its sidecar."""
    nodes = NODES[:3]
    victim = rng.choice(nodes)
    closed_port = Fault(FaultKind.FIREWALL, nodes, _LASTING, (Service.RAFT,), rng.random() < 0.5, ("in",))
    other = rng.choice((FaultKind.HANG, FaultKind.KILL, FaultKind.ISOLATE))
    yield rng.choice(
        [closed_port, *(Fault(kind, (victim,), _LASTING) for kind in (FaultKind.LOW_DISK, other))]
    )
    start = round(_NOTIFIED + rng.uniform(0, 15), 2)
    span = start, round(start + rng.uniform(*rng.choice(((10, 28), (50, 80)))), 2)
    kind = rng.choice((*INTERRUPTIONS, FaultKind.POWER_OFF))
    yield Fault(kind, (rng.choice((victim, *nodes)),), span)
    yield from (Fault(kind, ()) for kind in (FaultKind.NO_STORE, FaultKind.WRITES) if rng.random() < 0.4)


def _short_outages(rng: random.Random) -> Iterator[Fault]:
    """Yield a dead host. The link between the other two keeps failing for less than a scrape interval."""
    dead, *others = rng.sample(NODES[:3], 3)
    yield Fault(FaultKind.POWER_OFF, (dead,), (_LASTING[0], 250.0))
    for start in range(rng.randrange(25, 35), 230, rng.choice((30, 30, 40))):
        yield Fault(FaultKind.CUT_LINK, tuple(others), (start, round(start + rng.uniform(12, 15), 2)))
