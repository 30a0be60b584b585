"""The incidents of bench.comparison, and whether they should page somebody."""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from functools import partial
from typing import Final

from msgspec import Struct

from bench.shared.cluster_faults import freeze_leader, kill_follower, lose_quorum, stall_leader
from raft_exporter.demo.cluster import DemoNode, until
from tests.harness.answers import member_states
from tests.harness.cluster import Cluster

_PATIENCE: Final = 120.0


class Incident(Struct, frozen=True):
    """An incident. ``happen`` causes it, waits for the given seconds, and repairs it.

    ``pages`` is true if the cluster accepts no writes, or if the next failure would cause that.
    """

    happen: Callable[[Cluster, float], None]
    pages: bool
    size: int = 3


def _kill(cluster: Cluster, duration: float) -> None:
    _restart_after(duration, kill_follower(cluster))


def _lose_quorum(cluster: Cluster, duration: float) -> None:
    _restart_after(duration, lose_quorum(cluster))


def _restart_after(seconds: float, stopped: Sequence[DemoNode]) -> None:
    time.sleep(seconds)
    for node in stopped:
        node.start()


def _freeze(cluster: Cluster, duration: float) -> None:
    (leader,) = freeze_leader(cluster)
    time.sleep(duration)
    leader.thaw()


def _stall(cluster: Cluster, duration: float) -> None:
    (leader,) = stall_leader(cluster)
    time.sleep(duration)
    leader.fault("log", "release")


def crash(cluster: Cluster, lasts: float) -> None:
    """Kill a follower every ten seconds, and restart it after two."""
    victim = cluster.followers()[0]
    end = time.monotonic() + lasts
    while time.monotonic() < end:
        victim.kill()
        time.sleep(2)
        victim.start()
        time.sleep(10)


def roll(cluster: Cluster, _lasts: float) -> None:
    """Restart all nodes one by one, each with five seconds of downtime."""
    for node in list(cluster.nodes.values()):
        node.stop()
        _restart_after(5, [node])
        until("online again", partial(_online, cluster, node), _PATIENCE)


def maintain(cluster: Cluster, lasts: float) -> None:
    """Stop a follower for planned work, with an override."""
    victim = cluster.followers()[0]
    desk = cluster.sidecars[cluster.leader().id].client
    desk.set_override(victim.id, "ignore", lasts + 300, "eve", "disk swap")
    time.sleep(5)
    victim.stop()
    time.sleep(lasts)
    victim.start()
    until("online again", lambda: _online(cluster, victim), _PATIENCE)
    desk.clear_override(victim.id, "eve", "done")


def unwatch(cluster: Cluster, lasts: float) -> None:
    """Kill a sidecar of a healthy cluster."""
    sidecar = cluster.sidecars[cluster.followers()[0].id]
    sidecar.kill()
    time.sleep(lasts)
    sidecar.start()


INCIDENTS: Final = {
    "kill -9 of a follower": Incident(_kill, pages=True),
    "frozen leader": Incident(_freeze, pages=True),
    "stalled leader store": Incident(_stall, pages=True),
    "loss of quorum": Incident(_lose_quorum, pages=True),
    "crash loop": Incident(crash, pages=True),
    "one of five killed": Incident(_kill, pages=False, size=5),
    "rolling restart": Incident(roll, pages=False),
    "planned work": Incident(maintain, pages=False),
    "a sidecar dies": Incident(unwatch, pages=False),
}


def _online(cluster: Cluster, node: DemoNode) -> bool:
    return all(member_states(sidecar).get(node.id) == "online" for sidecar in cluster.sidecars.values())
