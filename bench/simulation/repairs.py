"""Holds each claim of a repair, and the end of each ticket, against the simulated faults."""

from collections.abc import Iterator, Sequence
from typing import Final

from bench.shared.simulator.invariants import Invariant, Violation
from bench.shared.simulator.script import Service
from bench.shared.simulator.spans import Spans
from bench.shared.simulator.world import World
from lab.judges.belief import Heard, outlasts

_DISK: Final = "RaftDiskFullSoon"


def false_repairs(world: World, heard: Sequence[Heard], blocked: Spans, delay: float) -> Iterator[Violation]:
    """Yield each resolved message that claims more than is true."""
    out = Spans(span for node in world.script.nodes for span in _out(world, node))
    for message in (each for each in heard if not each.firing):
        fault, what = _fault_of(world, message, blocked), f"{message.name} at {message.at:.0f} s"
        for claim, spans in {"Writes work": blocked, "All voters work": out, "That is over": fault}.items():
            if claim in message.resolution and outlasts(spans, message, delay):
                yield Violation(Invariant.FALSE_REPAIR, f"{what}: {claim}")
        if message.name == _DISK and message.at in fault and _is_back_in_time(world, message.labels["peer"]):
            yield Violation(Invariant.TICKET_ENDS, what)


def _fault_of(world: World, message: Heard, blocked: Spans) -> Spans:
    """Return when the problem of an alert exists. An alert that counts events has no such time."""
    script, peer = world.script, message.labels["peer"]
    if message.name == _DISK:
        return Spans(script.low_disk[peer])
    if message.name == "RaftPartialPartition":
        cuts = [span for way, spans in script.cut.items() if peer in way for span in spans]
        rules = (rule for rule in script.firewalls if rule.target == peer and rule.port is Service.RAFT)
        return Spans([*cuts, *(rule.span for rule in rules)])
    if message.name == "RaftPeerFlapping":
        return Spans()
    return _out(world, peer) if peer else blocked


def _out(world: World, node: str) -> Spans:
    """Return when a member does no work: it is down, hung or cut off from all others."""
    cut_off = Spans([(0.0, world.until)])
    for other in set(world.script.nodes) - {node}:
        cut_off = cut_off.common(Spans(world.script.cut[node, other]))
    return cut_off.joined(world.down[Service.RAFT][node]).joined(world.paused[Service.MAIN_LOOP][node])


def _is_back_in_time(world: World, node: str) -> bool:
    return all(
        end - start < world.script.shortest_restart_time for start, end in world.down[Service.RAFT][node]
    )
