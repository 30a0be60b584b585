"""The note of ``doctor`` about the timers of Raft that a server does not report.

Their series stay at 0 or NaN then, and their panels stay empty.
"""

from collections.abc import Iterator
from typing import Final

from raft_exporter.cluster.evidence import Timer
from raft_exporter.cluster.state import ClusterState
from raft_exporter.health.checks.needs import reports_timers
from raft_exporter.views.api_responses import Check

_NAME: Final = "timers"
_FIRST_TIMERS: Final = 45.0
"""Seconds after the sidecar's start within which the first timers arrive. Consul needs the longest."""


def timer_checks(state: ClusterState, now: float) -> Iterator[Check]:
    """Yield a note if the server's API answers, but commit time, log store time or saturation is missing."""
    node = state.node
    if not state.inputs.up.get("node") or now - state.started_at < _FIRST_TIMERS:
        return
    if not reports_timers(node, now):
        text = "the sidecar gets no commit time, log store time or thread saturation from this server"
        reason = ". A standby reports them only in its telemetry" if node.is_standby else ""
        yield Check(_NAME, None, text + reason)
    elif Timer.MAIN_THREAD not in node.timers:
        yield Check(_NAME, None, "the sidecar gets no thread saturation from this server")
