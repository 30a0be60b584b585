"""The scenarios of ``firewalls``, in which the hosts that are at fault are known.

They are a family of their own, so that a seed without that option always stands for the same faults.
"""

import random
from collections.abc import Iterator, Sequence
from typing import Final

from bench.shared.simulator.script import NODES, Service
from bench.shared.simulator.spans import Span
from bench.simulation.random_faults import Fault, FaultKind

_SETTINGS: Final = {FaultKind.WRITES: 0.7, FaultKind.WRITE_PROBE: 0.5, FaultKind.RESTART_TIME: 0.7}
_DEAD_VOTER: Final = 0.4
"""Shares of the simulations. A voter is dead only in a cluster of five, where enough links remain."""
_START: Final = (20.0, 25.0)
_LASTING: Final = (170.0, 190.0)
"""Ranges in seconds. A firewall lasts until even a slow Prometheus has sent its ticket."""

_IN, _OUT, _BOTH = ("in",), ("out",), ("in", "out")


def firewall_scenario(seed: int) -> list[Fault]:
    """Return lasting firewalls for the Raft port: on one host, on two hosts, or for one link."""
    rng = random.Random(f"firewalls {seed}")
    nodes = rng.choice((NODES[:3], NODES))
    start = round(rng.uniform(*_START), 2)
    span = start, round(start + rng.uniform(*_LASTING), 2)
    hosts = rng.sample(nodes, len(nodes))
    faults = list(_firewalls(rng, hosts, span))
    if nodes != NODES:
        faults.append(Fault(FaultKind.THREE_VOTERS, ()))
    elif rng.random() < _DEAD_VOTER:
        faults.append(Fault(rng.choice((FaultKind.KILL, FaultKind.POWER_OFF)), (hosts[-1],), span))
    return [*faults, *(Fault(kind, ()) for kind, share in _SETTINGS.items() if rng.random() < share)]


def _firewalls(rng: random.Random, hosts: Sequence[str], span: Span) -> Iterator[Fault]:
    """Yield the rules of the first one or two ``hosts``."""
    count, directions = rng.choice(
        ((1, _OUT), (1, _OUT), (1, _IN), (1, _BOTH), (2, _IN), (2, _BOTH), (0, _OUT))
    )
    rejects = rng.random() < 0.3
    rules = [(host, *(other for other in hosts if other != host)) for host in hosts[:count]]
    for nodes in rules or [tuple(hosts[:2])]:
        yield Fault(FaultKind.LASTING_FIREWALL, nodes, span, (Service.RAFT,), rejects, directions)
