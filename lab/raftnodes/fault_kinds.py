"""The kinds of faults, and the schedule of a campaign that a seed defines."""

import random
from enum import StrEnum
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

NODES: Final = ("n1", "n2", "n3", "n4", "n5")


class Kind(StrEnum):
    """A kind of fault."""

    KILL = "node killed"
    POWER_OFF = "host without power"
    FREEZE = "node frozen"
    SLOW_CPU = "slow CPU"
    SLOW_STORE = "slow log store"
    HUNG_STORE = "hanging log store"
    FULL_DISK = "full disk of the sidecar"
    LOSS = "packet loss"
    DELAY = "network delay"
    BROKEN_LINK = "broken link"
    ONE_WAY_CUT = "link cut in one direction"
    ISOLATION = "host isolated"
    PARTITION = "two hosts isolated together"
    REJECTED_PORT = "Raft port rejected by a firewall"
    NO_DNS = "no name resolution"
    CLOCK_STEP = "wall clock of the sidecar stepped"
    REMOVAL = "member removed"
    TRANSFER = "leadership transfer"
    SIDECAR_KILL = "sidecar killed"
    SIDECAR_FREEZE = "sidecar frozen"
    PROMETHEUS_RESTART = "Prometheus restarted"


NODE_FAULTS: Final = frozenset(
    {Kind.KILL, Kind.POWER_OFF, Kind.FREEZE, Kind.SLOW_CPU, Kind.SLOW_STORE, Kind.HUNG_STORE, Kind.REMOVAL}
)
"""A host has at most one of these at the same time."""

SIDECAR_FAULTS: Final = frozenset(
    {Kind.POWER_OFF, Kind.SLOW_CPU, Kind.SIDECAR_KILL, Kind.SIDECAR_FREEZE, Kind.REMOVAL}
)
"""A host has at most one of these at the same time."""

LINK_FAULTS: Final = frozenset({Kind.BROKEN_LINK, Kind.ONE_WAY_CUT, Kind.PARTITION})
"""These affect two hosts."""

INSTANT: Final = frozenset({Kind.TRANSFER, Kind.PROMETHEUS_RESTART})
"""These end at once."""

_COUNTS: Final = (1, 2, 2, 3, 3, 3)
_DURATIONS: Final = ((0.5, 4.0), (4.0, 9.0), (6.0, 12.0), (6.0, 12.0), (15.0, 22.0))
_MAX_DELAY: Final = 4.0
"""Faults of a round start within so many seconds."""
_SAME_HOST: Final = 0.6
"""The probability that a fault affects the same host as the first one of the round."""


class PlannedFault(Struct, frozen=True):
    """A fault of the schedule. Times are seconds since the start of the round.

    ``target`` and ``other`` are positions: 0 is the leader at the start of the round, 1 to 4 are the others.
    """

    kind: Kind
    target: int
    other: int
    start: float
    end: float


def planned_round(seed: int, number: int) -> tuple[PlannedFault, ...]:
    """Return the faults of a round. They do not depend on other rounds, so a round can be repeated alone."""
    rng = random.Random(f"{seed} {number}")
    faults: list[PlannedFault] = []
    taken: set[tuple[object, int]] = set()
    count = rng.choice(_COUNTS)
    while len(faults) < count:
        kind = rng.choice(list(Kind))
        target = faults[0].target if faults and rng.random() < _SAME_HOST else rng.randrange(len(NODES))
        other = rng.choice([each for each in range(len(NODES)) if each != target])
        start = rng.uniform(0, _MAX_DELAY)
        length = 0.0 if kind in INSTANT else rng.uniform(*rng.choice(_DURATIONS))
        groups = {
            kind,
            *(number for number, group in enumerate((NODE_FAULTS, SIDECAR_FAULTS)) if kind in group),
        }
        places = {(group, target) for group in groups}
        if taken & places or (kind is Kind.REMOVAL and target == 0):  # a removed leader stops its node
            continue
        taken |= places
        faults.append(PlannedFault(kind, target, other, round(start, 2), round(start + length, 2)))
    # A removed member is added again last, because that needs a leader that works.
    end = round(max(fault.end for fault in faults) + 0.1, 2)
    faults = [replace(fault, end=end) if fault.kind is Kind.REMOVAL else fault for fault in faults]
    return tuple(sorted(faults, key=lambda fault: fault.start))


class Fault(Struct):
    """A fault that happened. Times are monotonic. ``other`` is empty if it affects one host."""

    kind: Kind
    host: str
    other: str
    began: float
    ended: float = float("inf")

    def __str__(self) -> str:
        between = f" and {self.other}" if self.other else ""
        return f"{self.kind}: {self.host}{between}"
