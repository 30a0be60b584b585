"""Runs a sidecar of the demo in which problems end sooner, like the accelerated rules."""

import runpy

from raft_exporter.cluster import member
from raft_exporter.health.alerts import prometheus_series

SPEED = 9.0
"""The default divisor for the durations in the rules and the Alertmanager configuration."""

if __name__ == "__main__":
    member.FLAPPING_SECONDS /= SPEED
    prometheus_series.HELD /= SPEED
    prometheus_series.OUTAGE_HELD /= SPEED
    prometheus_series.MUTED_HELD /= SPEED
    prometheus_series.SHORTEST /= SPEED
    prometheus_series.GROUP_WAIT /= SPEED
    runpy.run_module("raft_exporter.demo.network", run_name="__main__", alter_sys=True)
