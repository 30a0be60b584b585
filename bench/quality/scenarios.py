"""The scenarios of the simulation. The seed determines all times.

In one simulation, each node fails at most once (except in the crash loop), so that flap damping does not
affect the next fault. More samples need more simulations.
"""

import random
from collections.abc import Callable, Iterator
from typing import Final

from bench.shared.simulator.raft import Cluster
from bench.shared.simulator.script import NODES, Script
from bench.shared.simulator.spans import Span
from bench.shared.simulator.world import World
from raft_exporter.cluster.evidence import Role

RESTART: Final = "-restart"
"""The suffix of scenarios in which a sidecar restarts during each fault."""

_SETTLE: Final = 25.0
_DOWN: Final = 40.0
"""The duration of a fault in seconds."""
_UP: Final = 35.0
_RESTART: Final = 1.0
"""The duration of a sidecar restart in seconds."""
_HOUR: Final = 3600.0

_AddFaults = Callable[[Script, random.Random], None]


def _turns(rng: random.Random, down: float = _DOWN, up: float = _UP) -> Iterator[tuple[str, Span]]:
    """Yield each node once with the time of its fault, in random order."""
    at = _SETTLE
    for node in rng.sample(NODES, len(NODES)):
        at += rng.uniform(0, 5)
        yield node, (at, at + down)
        at += down + up


def _observer(rng: random.Random, *targets: str) -> str:
    return rng.choice([node for node in NODES if node not in targets])


def _pauses(rng: random.Random, until: float) -> Iterator[tuple[str, Span]]:
    """Yield pauses of random nodes, one at a time, each from 0.5 to 5 s."""
    at = _SETTLE
    while at < until - 15:
        at += rng.uniform(2, 10)
        span = (at, at + rng.uniform(0.5, 5.0))
        yield rng.choice(NODES), span
        at = span[1]


def _restart_during(script: Script, rng: random.Random, span: Span, *targets: str) -> None:
    """Schedule a restart of an observer in the middle of a fault."""
    middle = sum(span) / 2
    script.restarts.append((_observer(rng, *targets), middle))


def _kill(script: Script, rng: random.Random) -> None:
    for node, span in _turns(rng):
        script.process_down[node].append(span)
        _restart_during(script, rng, span, node)


def _power_off(script: Script, rng: random.Random) -> None:
    for node, span in _turns(rng):
        script.power_off(node, span)
        _restart_during(script, rng, span, node)


def _power_off_loss30(script: Script, rng: random.Random) -> None:
    script.loss = 0.3
    _power_off(script, rng)


def _only_restarts(script: Script, rng: random.Random) -> None:
    """Only schedule the restarts of sidecars."""
    for node, span in _turns(rng):
        _restart_during(script, rng, span, node)


def _loss30(script: Script, rng: random.Random) -> None:
    script.loss = 0.3
    _only_restarts(script, rng)


def _sigstop(script: Script, rng: random.Random) -> None:
    for node, span in _pauses(rng, script.until):
        script.process_frozen[node].append(span)
        if rng.random() < 0.1:
            _restart_during(script, rng, span, node)


def _vm_pause(script: Script, rng: random.Random) -> None:
    for node, span in _pauses(rng, script.until):
        script.host_paused[node].append(span)
        if rng.random() < 0.1:
            _restart_during(script, rng, span, node)


def _slow_cpu(script: Script, rng: random.Random) -> None:
    script.slow = 0.2
    _only_restarts(script, rng)


def _slow_cpu_loss10(script: Script, rng: random.Random) -> None:
    script.loss = 0.1
    _slow_cpu(script, rng)


def _jitter(script: Script, rng: random.Random) -> None:
    script.jitter = 0.1
    _only_restarts(script, rng)


def _burst_loss(script: Script, rng: random.Random) -> None:
    """Lose 90 % of the packets for 0.5 to 3 s at a time, on one link or on all links of a host."""
    script.burst_loss = 0.9
    at = _SETTLE
    while at < script.until - 10:
        at += rng.uniform(1, 8)
        span = (at, at + rng.uniform(0.5, 3.0))
        node, whole = rng.choice(NODES), rng.random() < 0.5
        other = _observer(rng, node)
        for way, bursts in script.bursts.items():
            if node in way and (whole or other in way):
                bursts.append(span)
    _only_restarts(script, rng)


def _one_way_cut(script: Script, rng: random.Random) -> None:
    for node, span in _turns(rng):
        script.cut[node, _observer(rng, node)].append(span)
        _restart_during(script, rng, span, node)


def _one_link_cut(script: Script, rng: random.Random) -> None:
    for node, span in _turns(rng):
        script.cut_link(node, _observer(rng, node), span)
        _restart_during(script, rng, span, node)


def _minority(script: Script, rng: random.Random) -> None:
    """Cut two nodes from the other three. No node is cut twice."""
    nodes = rng.sample(NODES, len(NODES))
    for turn, (_, span) in enumerate(_turns(rng)):
        if turn in {0, 3}:
            pair = tuple(nodes[:2] if turn == 0 else nodes[2:4])
            script.split(pair, span)
            _restart_during(script, rng, span)


def _leader_isolated(script: Script, rng: random.Random) -> None:
    """Cut the current leader from all others, three times."""
    for turn, (_, span) in enumerate(_turns(rng)):
        if turn % 2 == 0:
            leader = _leader(script, rng, span[0])
            script.split((leader,), span)
            _restart_during(script, rng, span, leader)


def _majority_dead(script: Script, rng: random.Random) -> None:
    for turn, (node, span) in enumerate(_turns(rng)):
        if turn == 2:
            dead = [node, *rng.sample([each for each in NODES if each != node], 2)]
            for each in dead:
                script.process_down[each].append(span)
            _restart_during(script, rng, span, *dead)


def _majority_off(script: Script, rng: random.Random) -> None:
    for turn, (node, span) in enumerate(_turns(rng)):
        if turn == 2:
            dead = [node, *rng.sample([each for each in NODES if each != node], 2)]
            for each in dead:
                script.power_off(each, span)
            _restart_during(script, rng, span, *dead)


def _crash_loop(script: Script, rng: random.Random) -> None:
    """Let a process crash 1 to 6 s after each start, and restart it 1 to 10 s later."""
    node, at = rng.choice(NODES), _SETTLE
    while at < script.until - 60:
        back = at + rng.uniform(1, 10)
        script.process_down[node].append((at, back))
        if rng.random() < 0.1:
            _restart_during(script, rng, (at, back), node)
        at = back + rng.uniform(1, 6)


def _sidecar_frozen(script: Script, rng: random.Random) -> None:
    at = _SETTLE
    while at < script.until - 45:
        at += rng.uniform(3, 10)
        span = (at, at + rng.uniform(2, 30))
        node = rng.choice(NODES)
        script.sidecar_frozen[node].append(span)
        _restart_during(script, rng, span, node)
        at = span[1]


def _clock_step(script: Script, rng: random.Random) -> None:
    """Change the clocks by an hour again and again, while processes are killed and restarted."""
    _kill(script, rng)
    at = _SETTLE
    while at < script.until:
        script.clock_steps[rng.choice(NODES)].append((at, rng.choice((-_HOUR, _HOUR))))
        at += rng.uniform(20, 60)
    for observer, middle in script.restarts:
        script.clock_steps[observer].append((middle + _RESTART / 2, rng.choice((-_HOUR, _HOUR))))


_FAULTS: Final[dict[str, _AddFaults]] = {
    "kill": _kill,
    "power-off": _power_off,
    "power-off-loss30": _power_off_loss30,
    "loss30": _loss30,
    "sigstop": _sigstop,
    "vm-pause": _vm_pause,
    "slow-cpu-loss10": _slow_cpu_loss10,
    "one-way-cut": _one_way_cut,
    "minority": _minority,
    "burst-loss": _burst_loss,
    "jitter": _jitter,
    "slow-cpu": _slow_cpu,
    "one-link-cut": _one_link_cut,
    "leader-isolated": _leader_isolated,
    "majority-dead": _majority_dead,
    "majority-off": _majority_off,
    "crash-loop": _crash_loop,
    "sidecar-frozen": _sidecar_frozen,
    "clock-step": _clock_step,
}

SCENARIOS: Final = (*_FAULTS, *(f"{name}{RESTART}" for name in _FAULTS))
"""All scenarios, first those without restarts of sidecars."""

DURATION: Final = _SETTLE + len(NODES) * (_DOWN + _UP + 5.0)
"""The duration of one simulation in seconds."""


def write(scenario: str, seed: int, number: int) -> Script:
    """Return the script of a simulation. ``scenario`` is one of SCENARIOS."""
    name = scenario.removesuffix(RESTART)
    rng = random.Random(f"{name} {seed} {number}")
    script = Script(until=DURATION, seed=seed * 1000 + number)
    _FAULTS[name](script, rng)
    if scenario.endswith(RESTART):
        for observer, at in script.restarts:
            script.sidecar_down[observer].append((at, at + _RESTART))
    return script


def _leader(script: Script, rng: random.Random, at: float) -> str:
    """Return the leader at a time, according to the script so far, or a random node if there is none."""
    history = Cluster(World(script)).play(at)
    leaders = [node for node in NODES if history.state(node, at).role is Role.LEADER]
    return leaders[0] if leaders else rng.choice(NODES)
