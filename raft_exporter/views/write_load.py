"""The load on the cluster while writes are slow or fail, for ``doctor``."""

from typing import Final

from raft_exporter.cluster.state import ClusterState
from raft_exporter.health.checks.slow_writes import COMMIT_SLOW
from raft_exporter.health.pipeline import HealthChecks
from raft_exporter.sources.node_api.metrics_summary import Requests
from raft_exporter.views.api_responses import WriteLoad

_LATELY: Final = 10.0
"""Seconds for which a slow write counts. In a flood, a single write can be quick."""


def write_load(state: ClusterState, health: HealthChecks, busiest: Requests, now: float) -> WriteLoad | None:
    """Return the load, or None if writes are quick or no member leads. ``busiest`` is of this server."""
    verdict, entries = health.verdict(state, now), health.trends.entries
    # Without the write probe, only the leader's sidecar measures writes. The others know its ticket.
    has_ticket = any(problem.check is COMMIT_SLOW for problem in verdict.problems)
    is_slow = now - entries.struggled_at < _LATELY or (has_ticket and not verdict.moment.probes)
    if verdict.leader is None or not (is_slow or verdict.writes is False):
        return None
    request = busiest if verdict.leader == state.node.id else Requests()
    return WriteLoad(entries.present, entries.usual, request.kind, request.per_second)
