"""Faults of real clusters, and the check that a cluster is healthy. Each fault returns the affected nodes."""

from __future__ import annotations

import threading
from typing import TypeVar

from raft_exporter.cluster.states import State
from raft_exporter.demo.cluster import DemoNode, RaftCluster, RaftNode
from tests.harness.answers import member_states
from tests.harness.cluster import Cluster

_N = TypeVar("_N", bound=RaftNode)


def kill_follower(cluster: RaftCluster[_N]) -> list[_N]:
    """Kill a follower."""
    follower = cluster.followers()[0]
    follower.kill()
    return [follower]


def freeze_follower(cluster: RaftCluster[_N]) -> list[_N]:
    """Freeze a follower with SIGSTOP."""
    follower = cluster.followers()[0]
    follower.freeze()
    return [follower]


def kill_leader(cluster: RaftCluster[_N]) -> list[_N]:
    """Kill the leader. The others elect a new one."""
    leader = cluster.leader()
    leader.kill()
    return [leader]


def freeze_leader(cluster: RaftCluster[_N]) -> list[_N]:
    """Freeze the leader with SIGSTOP. The others elect a new one."""
    leader = cluster.leader()
    leader.freeze()
    return [leader]


def lose_quorum(cluster: RaftCluster[_N]) -> list[_N]:
    """Kill both followers of three nodes."""
    followers = cluster.followers()
    for follower in followers:
        follower.kill()
    return followers


def stall_leader(cluster: Cluster) -> list[DemoNode]:
    """Stall the log store of the leader, and the next write."""
    leader = cluster.leader()
    leader.fault("log", "stall")
    threading.Thread(target=leader.put, args=("bench", "stalled")).start()
    return [leader]


def all_online(cluster: Cluster) -> bool:
    """Return whether every sidecar reports every member as online."""
    online = dict.fromkeys(cluster.nodes, str(State.ONLINE))
    return all(member_states(sidecar) == online for sidecar in cluster.sidecars.values())
