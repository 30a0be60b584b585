"""Cluster states for the tests of the demo."""

from msgspec.structs import replace

from raft_exporter.cluster.evidence import NodeIdentity, Role, Server
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import Reason, State
from raft_exporter.cluster.thresholds import Thresholds
from raft_exporter.views.api_types import ClusterView
from raft_exporter.views.cluster_view import cluster_view

ONLINE = (State.ONLINE, Reason.FRESH)


def view(
    node: str = "n1", *, leader: str | None = None, **states: tuple[State, Reason] | None
) -> ClusterView:
    """Return what the sidecar of ``node`` reports about n1 and n2; None in ``states`` removes a member."""
    servers = [Server(each, f"127.0.0.1:{each[1:]}") for each in ("n1", "n2") if each != node]
    state = ClusterState(Thresholds.of(1.0), servers, now=0.0)
    state.take(NodeIdentity(node, f"127.0.0.1:{node[1:]}"), now=0.0)
    found = cluster_view(state, now=0.0, wall=0.0)
    wanted = {"n1": ONLINE, "n2": ONLINE} | states
    members = tuple(
        replace(member, state=now[0], reason=now[1])
        for member in found.members
        if (now := wanted[member.id]) is not None
    )
    role = Role.UNKNOWN if leader is None else Role.LEADER if leader == node else Role.FOLLOWER
    return replace(found, members=members, node=replace(found.node, role=role, leader=leader))
