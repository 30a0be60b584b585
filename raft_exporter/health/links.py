"""Broken links between followers. They cost nothing until the leader fails, and an election needs them."""

from __future__ import annotations

from collections.abc import Collection, Set
from typing import TypeAlias

from raft_exporter.cluster.state import ClusterState
from raft_exporter.health.progress import leader_of_any

Ends: TypeAlias = frozenset[str]
"""The ids of the members at both ends of a link."""


def broken_links(state: ClusterState, voters: Set[str], now: float) -> set[Ends]:
    """Return the links between followers that fail at one end, and are not seen to work at the other."""
    followers, unconnected = voters - {leader_of_any(state, now)}, _unconnected(state, now)
    return {
        frozenset((source, target))
        for source in followers & unconnected.keys()
        for target, seconds in unconnected[source].items()
        if (seconds or 0.0) >= state.thresholds.gone_after
        and target in followers
        and unconnected.get(target, {}).get(source, 0.0) is not None
    }


def survives_any_failure(voters: Set[str], broken: Collection[Ends], quorum: int) -> bool:
    """Return whether some voter still reaches a quorum, whichever of these voters fails."""
    reached = {
        candidate: {voter for voter in voters if frozenset((candidate, voter)) not in broken}
        for candidate in voters
    }
    return all(
        any(len(reached[candidate] - {failed}) >= quorum for candidate in voters - {failed})
        for failed in voters
    )


def _unconnected(state: ClusterState, now: float) -> dict[str, dict[str, float | None]]:
    """Return the seconds for which each sidecar can't connect to each other member. None if it can.

    A sidecar that connects to no other member is left out: a firewall may stop only the sidecar.
    """
    own = state.node.id or ""
    found = {
        reporter: {
            peer: contact.unconnected for peer, contact in received.members.items() if peer != reporter
        }
        for reporter, received in state.reports.credible(state.thresholds, now).items()
    }
    found[own] = {
        peer: member.unconnected_for(state.thresholds, now)
        for peer, member in state.members.items()
        if peer != own
    }
    return {sidecar: seconds for sidecar, seconds in found.items() if None in seconds.values()}
