"""The scenarios of ``bad-times``, in which no single moment shows what a person must hear about writes.

They are a family of their own, so that a seed without that option always stands for the same faults.
"""

import random
from collections.abc import Iterator
from typing import Final

from bench.shared.simulator.script import NODES, Service
from bench.shared.simulator.spans import Span
from bench.simulation.random_faults import Bursts, Fault, FaultKind

_RESTART_TIME: Final = 0.7
_WRITE_PROBE: Final = 0.7
_HUNG_LEADER: Final = 0.7
_SECURED: Final = 0.7
"""Shares of the simulations."""

_START: Final = (30.0, 35.0)
_RECURRING: Final = (660.0, 780.0)
_REVOKED: Final = (300.0, 330.0)
_HUNG: Final = (120.0, 150.0)
_FIREWALL: Final = (120.0, 190.0)
"""Ranges in seconds: the start of the first fault, and the length of each kind of fault."""

_OUTAGES: Final = (Bursts(22, 60), Bursts(28, 75), Bursts(36, 66), Bursts(12, 120))
"""Each outage is too short for a page. The last pattern has fewer than three bad minutes of fifteen."""
_SLOWNESS: Final = (Bursts(25, 60), Bursts(40, 100), Bursts(60, 200))
_SLOW, _NEARLY_TOO_SLOW, _TOO_SLOW = (1.6, 3.0), 4.2, (7.0, 10.0)
"""Seconds that a write takes on slow disks."""

_PROBE, _WRITES = Fault(FaultKind.WRITE_PROBE, ()), Fault(FaultKind.WRITES, ())


def bad_time_scenario(seed: int) -> list[Fault]:
    """Return outages or slowness that come and go, a revoked token, or a firewall for new connections."""
    rng = random.Random(f"bad times {seed}")
    nodes = rng.choice((NODES[:3], NODES[:3], NODES))
    kind = rng.choice((_recurring_outages, _recurring_slowness, _revoked_token, _sparing_firewall))
    settings = {
        Fault(FaultKind.THREE_VOTERS, ()): nodes != NODES,
        Fault(FaultKind.RESTART_TIME, ()): rng.random() < _RESTART_TIME,
    }
    return [*kind(rng, nodes), *(setting for setting, is_on in settings.items() if is_on)]


def _recurring_outages(rng: random.Random, nodes: tuple[str, ...]) -> Iterator[Fault]:
    span = _span(rng, _START, _RECURRING)
    yield Fault(FaultKind.SLOW_DISKS, nodes, span, seconds=_TOO_SLOW[1], bursts=rng.choice(_OUTAGES))
    yield _PROBE


def _recurring_slowness(rng: random.Random, nodes: tuple[str, ...]) -> Iterator[Fault]:
    """Yield writes that are slow now and then, or that always take about as long as a client waits."""
    span = _span(rng, _START, _RECURRING)
    if rng.random() < 0.5:
        yield Fault(
            FaultKind.SLOW_DISKS, nodes, span, seconds=rng.choice(_SLOW), bursts=rng.choice(_SLOWNESS)
        )
    else:
        bursts = Bursts(8, rng.randrange(24, 40))
        yield Fault(FaultKind.SLOW_DISKS, nodes, span, seconds=_NEARLY_TOO_SLOW)
        yield Fault(FaultKind.SLOW_DISKS, nodes, span, seconds=_TOO_SLOW[0], bursts=bursts)
    yield _PROBE


def _revoked_token(rng: random.Random, nodes: tuple[str, ...]) -> Iterator[Fault]:
    """Yield a token that all servers of a busy cluster reject. Meanwhile, the leader's disk can hang."""
    span = _span(rng, _START, _REVOKED)
    yield Fault(FaultKind.TOKEN_REFUSED, nodes, span)
    if rng.random() < _HUNG_LEADER:
        yield Fault(FaultKind.HANG, NODES[:1], _span(rng, (span[0] + 5, span[0] + 140), _HUNG))
    yield from (Fault(FaultKind.SECURED, ()), _WRITES)
    if rng.random() < 0.5:
        yield Fault(FaultKind.NAMES_LEADER, ())
    if rng.random() < _WRITE_PROBE:
        yield _PROBE


def _sparing_firewall(rng: random.Random, nodes: tuple[str, ...]) -> Iterator[Fault]:
    """Yield a rule against new connections to the Raft port, on the leader or on all hosts."""
    span, rejects = _span(rng, _START, _FIREWALL), rng.random() < 0.3
    for host in rng.choice((nodes[:1], nodes)):
        others = (node for node in nodes if node != host)
        yield Fault(FaultKind.SPARING_FIREWALL, (host, *others), span, (Service.RAFT,), rejects, ("in",))
    if rng.random() < _SECURED:
        yield Fault(FaultKind.SECURED, ())
    yield _PROBE


def _span(rng: random.Random, start: Span, length: Span) -> Span:
    """Return a span with a random start and a random length, each from its range."""
    began = round(rng.uniform(*start), 2)
    return began, round(began + rng.uniform(*length), 2)
