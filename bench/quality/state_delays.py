"""Measures how fast the sidecars report the states isolated, asymmetric and stalled."""

from collections.abc import Iterator

from bench.shared.simulator.sidecars import StateHistory
from bench.shared.simulator.world import World
from raft_exporter.cluster.states import State

_LONG_ENOUGH = 3.0
"""In seconds. Shorter pauses need not be reported as stalled, because that takes 2 H of silence."""


def state_delays(world: World, history: StateHistory) -> dict[str, list[float | None]]:
    """Return the seconds until each observer reported each state; None if it never did."""
    return {
        "isolated": list(_isolated(world, history)),
        "asymmetric": list(_asymmetric(world, history)),
        "stalled": list(_stalled(world, history)),
    }


def _isolated(world: World, history: StateHistory) -> Iterator[float | None]:
    for node, changes in history.isolated.items():
        for start, end in world.cut_off[node]:
            at = next((at for at, isolated in changes if isolated and start <= at < end), None)
            yield None if at is None else at - start


def _asymmetric(world: World, history: StateHistory) -> Iterator[float | None]:
    for way, spans in world.script.cut.items():
        for start, end in spans:
            if start in world.cut_off[way[0]] or start in world.cut_off[way[1]]:
                continue
            # A link that is cut in one direction is broken for both ends, because requests or responses are
            # lost.
            for pair in (way, way[::-1]):
                if (way[::-1] == pair) and (start, end) in world.script.cut[pair]:
                    continue
                yield _first(history, pair, State.ASYMMETRIC, start, end)


def _stalled(world: World, history: StateHistory) -> Iterator[float | None]:
    for pair in history.states:
        for start, end in world.script.process_frozen[pair[1]]:
            if end - start >= _LONG_ENOUGH and start in world.reporting(pair[0]):
                yield _first(history, pair, State.STALLED, start, end)


def _first(
    history: StateHistory, pair: tuple[str, ...], state: State, start: float, end: float
) -> float | None:
    changes = history.states[pair[0], pair[1]]
    at = next((at for at, each, _ in changes if each is state and start <= at < end), None)
    return None if at is None else at - start
