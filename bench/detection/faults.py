"""The faults of bench.detection on real nodes.

Each fault is a context manager. It causes the fault, returns its Unix time, and repairs the node at the end.
"""

from __future__ import annotations

import contextlib
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager
from typing import Final

from msgspec import Struct

from raft_exporter.cluster.states import State
from raft_exporter.demo.cluster import DemoNode
from tests.harness.cluster import Cluster

_WRITE_EVERY: Final = 0.05


@contextlib.contextmanager
def kill(_cluster: Cluster, victim: DemoNode) -> Iterator[float]:
    """Kill the node, and restart it at the end."""
    at = time.time()
    victim.kill()
    try:
        yield at
    finally:
        victim.start()


@contextlib.contextmanager
def freeze(_cluster: Cluster, victim: DemoNode) -> Iterator[float]:
    """Freeze the node with SIGSTOP, and continue it at the end."""
    at = time.time()
    victim.freeze()
    try:
        yield at
    finally:
        victim.thaw()


@contextlib.contextmanager
def stall_follower(cluster: Cluster, victim: DemoNode) -> Iterator[float]:
    """Stall the log store of the node while the leader writes 20 entries per second."""
    with _writes(cluster.leader()), _stalled(victim) as at:
        yield at


@contextlib.contextmanager
def stall_leader(_cluster: Cluster, victim: DemoNode) -> Iterator[float]:
    """Stall the log store of the node, and one write."""
    write = threading.Thread(target=victim.put, args=("bench", "hangs"))
    with _stalled(victim) as at:
        write.start()
        yield at
    write.join()


@contextlib.contextmanager
def _stalled(victim: DemoNode) -> Iterator[float]:
    at = time.time()
    victim.fault("log", "stall")
    try:
        yield at
    finally:
        victim.fault("log", "release")


@contextlib.contextmanager
def _writes(leader: DemoNode) -> Iterator[None]:
    stop = threading.Event()

    def write() -> None:
        while not stop.wait(_WRITE_EVERY):
            leader.put("bench", "goes on")

    thread = threading.Thread(target=write, name="writes")
    thread.start()
    try:
        yield
    finally:
        stop.set()
        thread.join()


class Fault(Struct, frozen=True):
    """A fault, and what a detector should report about it."""

    text: str
    inject: Callable[[Cluster, DemoNode], AbstractContextManager[float]]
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
        freeze,
        State.STALLED,
        cutoff=12.0,
        later=frozenset({State.OFFLINE}),
        answers=False,
    ),
    "freeze-1s": Fault(
        "SIGSTOP of a follower, transport timeout 1 s",
        freeze,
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
        stall_leader,
        State.STALLED,
        cutoff=6.0,
        on_leader=True,
    ),
}
