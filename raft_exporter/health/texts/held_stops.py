"""Says when a stop that raft-stop-in-turn@ holds back will happen anyway, and how to cancel it.

Each notification gets these sentences, and the views show them beside the problems. They raise no alert.
"""

from collections.abc import Sequence

from msgspec import Struct
from msgspec.structs import replace

from raft_exporter.cluster.held_stops import HeldStop, held_stop, time_of_day
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import State
from raft_exporter.health.checks.node import TEST_ALERT
from raft_exporter.health.maintenance import all_overrides
from raft_exporter.health.problems.problem import Problem
from raft_exporter.health.write_sentences import joined


class HeldStops(Struct, frozen=True):
    """The stops that wait for their turn in the unit raft-stop-in-turn@, and happen anyway at a deadline."""

    peers: tuple[str, ...]
    """The ids of the members, the one with the earliest deadline first."""
    summary: str
    """When the first of these servers stops."""
    action: str
    """How to cancel the stops."""


def held_stops_of(state: ClusterState, now: float, wall: float) -> HeldStops | None:
    """Return the held stops of the servers that still run, at the Unix time ``wall``. None without any."""
    running = {peer for peer, member in state.members.items() if member.detected.state is not State.OFFLINE}
    found = (held_stop(each, wall) for each in all_overrides(state, now) if each.peer in running)
    stops = sorted({each.peer: each for each in found if each}.values())
    if not stops:
        return None
    peers = tuple(each.peer for each in stops)
    when = f"{'at' if len(stops) == 1 else 'starting at'} {time_of_day(stops[0].deadline)}"
    summary = f"systemd will stop {state.names_of(peers)} {when}, even if that is not safe."
    return HeldStops(peers, summary, _how_to_cancel(stops, state))


def _how_to_cancel(stops: Sequence[HeldStop], state: ClusterState) -> str:
    """Return the advice. A shutdown has already ended sshd and the logins, so no command can reach it."""
    jobs = ", and ".join(f"{each.jobs} on {state.name_of(each.peer)}" for each in stops if each.jobs)
    shutting_down = state.names_of(each.peer for each in stops if not each.jobs)
    return joined(
        jobs and f"To prevent that, run systemctl cancel {jobs}.",
        shutting_down and f"You can't log in to cancel the shutdown of {shutting_down}.",
    )


def with_held_stops(problem: Problem, stops: HeldStops | None) -> Problem:
    """Return a problem as its notification tells it. The stops come first, because they can't wait."""
    if stops is None or problem.check is TEST_ALERT:
        return problem
    return replace(problem, text=joined(stops.summary, problem.text), step=joined(stops.action, problem.step))
