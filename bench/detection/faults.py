"""The faults of bench.detection on real nodes, and what a detector should report about each."""

import contextlib
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager
from typing import Final

from msgspec import Struct

from lab.faults import frozen, killed, stalled_leader, stalled_log
from lab.raftnodes.cluster import Cluster
from raft_exporter.cluster.states import State
from raft_exporter.demo.cluster import DemoNode
from raft_exporter.demo.writer import DemoWriter


@contextlib.contextmanager
def kill(_cluster: Cluster, victim: DemoNode) -> Iterator[None]:
    """Kill the node, and restart it at the end."""
    with killed(victim):
        yield
    victim.start()


@contextlib.contextmanager
def stall_follower(cluster: Cluster, victim: DemoNode) -> Iterator[None]:
    """Stall the log store of the node while the leader writes 20 entries per second."""
    with stalled_log(victim), DemoWriter([cluster.leader()], per_second=20):
        yield


class Fault(Struct, frozen=True):
    """A fault, and what a detector should report about it."""

    text: str
    inject: Callable[[Cluster, DemoNode], AbstractContextManager[None]]
    state: State
    """The correct state. ``later`` has the states that are correct after some time."""
    cutoff: float
    """Seconds after which a detector has missed the fault."""
    later: frozenset[State] = frozenset()
    on_leader: bool = False
    transport_timeout: str = "10s"
    answers: bool = True
    """Whether the HTTP API of the node still answers, so that its observations can be read."""


FAULTS: Final[dict[str, Fault]] = {
    "kill": Fault("kill -9 of a follower", kill, State.OFFLINE, cutoff=6.0, answers=False),
    "freeze-10s": Fault(
        "SIGSTOP of a follower, transport timeout 10 s",
        lambda _, victim: frozen(victim),
        State.STALLED,
        cutoff=12.0,
        later=frozenset({State.OFFLINE}),
        answers=False,
    ),
    "freeze-1s": Fault(
        "SIGSTOP of a follower, transport timeout 1 s",
        lambda _, victim: frozen(victim),
        State.STALLED,
        cutoff=6.0,
        transport_timeout="1s",
        answers=False,
    ),
    "stall-follower": Fault(
        "stalled log store of a follower, with writes", stall_follower, State.STALLED, cutoff=6.0
    ),
    "stall-leader": Fault(
        "stalled log store of the leader, with a write",
        lambda _, victim: stalled_leader(victim),
        State.STALLED,
        cutoff=6.0,
        on_leader=True,
    ),
}
