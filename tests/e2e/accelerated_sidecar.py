"""Runs a sidecar of the demo in which problems end sooner, like the accelerated rules."""

import runpy

from raft_exporter.cluster import member
from raft_exporter.health import alert_timers

SPEED = 9.0
"""The default divisor for the durations in the rules and the Alertmanager configuration."""
_SHORTENED = ("HELD", "SLOWEST_SCRAPE", "WAIT_FOR_DETAILS")
"""The waits for a page stay, because the nodes and the checks are not faster."""

if __name__ == "__main__":
    member.FLAPPING_SECONDS /= SPEED
    # The other modules read these times when they are imported, which happens below.
    for name in _SHORTENED:
        setattr(alert_timers, name, getattr(alert_timers, name) / SPEED)
    runpy.run_module("raft_exporter.demo.network", run_name="__main__", alter_sys=True)
