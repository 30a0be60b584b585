"""The signs of causes. Each sidecar reports those that it observes, so that all name the same cause."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Set
from typing import TypeAlias

from raft_exporter.cluster.evidence import Sign
from raft_exporter.cluster.facts import probe_unanswered
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import State
from raft_exporter.health.history.trends import Trends
from raft_exporter.health.inputs.sidecar_status import SidecarStatus

ObservedSigns: TypeAlias = Mapping[tuple[str, str], Set[str]]
"""The members whose sidecars observe a sign, by the id of the affected member and that sign."""


def all_signs(state: ClusterState, sidecar: SidecarStatus, trends: Trends, now: float) -> ObservedSigns:
    """Return the signs of this sidecar, and those in the recent reports."""
    signs: dict[tuple[str, str], set[str]] = {
        key: {state.node.id or ""} for key in own_signs(state, sidecar, trends, now)
    }
    for reporter, received in state.reports.latest().items():
        if now - received.at < state.thresholds.gone_after:
            for key in received.assessment.signs:
                signs.setdefault(key, set()).add(reporter)
    return signs


def own_signs(
    state: ClusterState, sidecar: SidecarStatus, trends: Trends, now: float
) -> Iterator[tuple[str, Sign]]:
    """Yield each member with a sign that this sidecar observes."""
    of_node = (
        sidecar.api_sign,
        trends.certificate_change,
        Sign.NO_NEW_CONNECTIONS if _ignores_probes(state, now) else None,
    )
    yield from ((state.node.id or "", sign) for sign in of_node if sign)
    yield from ((peer, Sign.NEEDS_SNAPSHOT) for peer in trends.log.needing_snapshot)
    for peer, member in state.members.items():
        if member.probe_sign:
            yield peer, member.probe_sign
        elif member.certificate_end is not None and member.certificate_end <= member.answered_at:
            yield peer, Sign.EXPIRED  # an old connection has outlasted its certificate
        if member.is_replaced:
            yield peer, Sign.REPLACED


def _ignores_probes(state: ClusterState, now: float) -> bool:
    """Return whether the node answers on its old API connection, but not on a new one to its Raft port."""
    own, limits = state.own, state.thresholds
    if own is None or own.detected.state is not State.ONLINE or not state.node_up(now):
        return False
    known = own.evidence
    has_waited = now - known.asked_at >= limits.alone_after
    return has_waited and not known.asks_main_loop and probe_unanswered(known, limits)
