"""The families ``in-turn`` and ``worsening``: one incident whose cause moves, or that gets worse."""

import random
from collections.abc import Sequence
from typing import Final

from bench.shared.simulator.raft import STEP, Cluster
from bench.shared.simulator.script import NODES, Service
from bench.shared.simulator.world import World
from bench.simulation.random_faults import Fault, FaultKind, script_of

_VOTERS: Final = NODES[:3]
_FIRST_FAULT: Final = 20.0
_HANGS: Final = 0.6
_SETTING: Final = 0.7
_REJECTS: Final = 0.3
"""Shares of the simulations."""
_RESTART: Final = 4.0
"""Seconds that a killed leader needs to start again."""


def in_turn_scenario(seed: int) -> list[Fault]:
    """Return leaders that hang or freeze in turn. A hung one is killed, and starts again."""
    rng = random.Random(f"turn {seed}")
    faults = _settings(FaultKind.THREE_VOTERS, FaultKind.WRITES)
    faults += (
        each for each in _settings(FaultKind.WRITE_PROBE, FaultKind.RESTART_TIME) if rng.random() < _SETTING
    )
    hangs = rng.random() < _HANGS
    turns, lasting, between = ((3, 5), (15, 35), (12, 35)) if hangs else ((6, 8), (16, 26), (4, 12))
    start = _FIRST_FAULT
    for _ in range(rng.randint(*turns)):
        leader, end = _leader(faults, start, seed), round(start + rng.uniform(*lasting), 2)
        faults.append(Fault(FaultKind.HANG if hangs else FaultKind.FREEZE, (leader,), (start, end)))
        if hangs:
            faults.append(Fault(FaultKind.KILL, (leader,), (end, end + _RESTART)))
        start = round(end + rng.uniform(*between), 2)
    return faults


def worsening_scenario(seed: int) -> list[Fault]:
    """Return a firewall that spares the open connections, so that writes may stop. Later, they do stop."""
    rng = random.Random(f"worsens {seed}")
    start = round(rng.uniform(110, 130), 2)
    outage, rejects = (start, start + 80), rng.random() < _REJECTS
    firewalls = [
        Fault(
            FaultKind.SPARING_FIREWALL,
            (host, *(other for other in _VOTERS if other != host)),
            (_FIRST_FAULT, outage[1]),
            (Service.RAFT,),
            rejects,
            ("in",),
        )
        for host in rng.choice((_VOTERS[:1], _VOTERS))
    ]
    causes = (
        [Fault(FaultKind.SLOW_DISKS, _VOTERS, outage, seconds=10.0)],
        [Fault(FaultKind.KILL, ("n1",), (start, start + 6))],
        [Fault(FaultKind.HANG, ("n1",), outage)],
        [Fault(FaultKind.KILL, (node,), outage) for node in _VOTERS[1:]],
    )
    kinds = FaultKind.THREE_VOTERS, FaultKind.WRITES, FaultKind.WRITE_PROBE, FaultKind.SECURED
    return [*_settings(*kinds, FaultKind.RESTART_TIME), *firewalls, *rng.choice(causes)]


def _settings(*kinds: FaultKind) -> list[Fault]:
    return [Fault(kind, ()) for kind in kinds]


def _leader(faults: Sequence[Fault], at: float, seed: int) -> str:
    """Return the node that commits at a time, after these faults. n1 if none does."""
    committing = Cluster(World(script_of(faults, at + 1, seed))).play(at + 1).committing
    return committing[int(at / STEP)] or "n1"
