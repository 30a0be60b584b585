"""Describes the cluster state that a sidecar reports, and checks whether the cluster is healthy."""

from collections.abc import Mapping
from typing import TypeAlias

from raft_exporter.cluster.evidence import Role
from raft_exporter.cluster.states import State
from raft_exporter.views.api_types import ClusterView
from raft_exporter.views.wording import leader_text, voters_and_tolerance

Views: TypeAlias = Mapping[str, ClusterView | None]
"""The cluster state that each sidecar reports, by node; None if the sidecar does not answer."""


def describe(view: ClusterView | None) -> str:
    """Return the node's role and leader, the state of each member, and the failure tolerance."""
    return "; ".join(facts(view))


def facts(view: ClusterView | None) -> list[str]:
    """Return the parts of :func:`describe` as a list, so that the demo can print only those that change."""
    if view is None:
        return ["no answer"]
    members = [
        f"{member.id} {member.state}" + ("" if member.state is State.ONLINE else f" ({member.reason})")
        for member in view.members
    ]
    _, tolerance = voters_and_tolerance(view.quorum)
    return [f"{view.node.role}, {leader_text(view)}", *(members or ["no members known"]), tolerance]


def find_problems(views: Views) -> list[str]:
    """Return why the cluster is not healthy. A healthy cluster has one leader, and all members are online."""
    leaders = [node for node, view in views.items() if view is not None and view.node.role is Role.LEADER]
    problems = [] if len(leaders) == 1 else [f"expected one leader, got {' and '.join(leaders) or 'none'}"]
    for node, view in views.items():
        online = {member.id for member in view.members if member.state is State.ONLINE} if view else set()
        if (
            view is None
            or online != set(views)
            or len(view.members) != len(views)
            or view.node.leader not in leaders
        ):
            problems.append(f"sidecar of {node}: {describe(view)}")
    return problems
