"""Notices the repair of an incident, which the sidecar exports as ``raft_cluster_repair``.

The rules keep the last sample of a silent sidecar for some minutes, so that its alerts survive its restart.
But such an old sample would keep an alert open for minutes after the repair, and so hide the next incident.
So the rules ignore old samples while another sidecar reports a repair.
"""

from enum import IntEnum

from raft_exporter.health.checks.check import HealthCheck
from raft_exporter.health.checks.quorum import QUORUM_AT_RISK
from raft_exporter.health.problems.consequences import CONSEQUENCES


class Repair(IntEnum):
    """What works again after an incident: the value of ``raft_cluster_repair``."""

    WRITES = 1
    """Writes work."""
    TOLERANCE = 2
    """Writes work, and the cluster can tolerate the failure of a voter."""


def ending_repair(check: HealthCheck) -> Repair | None:
    """Return which kind of repair makes the alert rule of a check ignore old samples.

    The Prometheus rule keeps the last sample of a sidecar that has gone silent. It ignores that sample while
    another sidecar reports this repair. For ``quorum_at_risk``, the failure tolerance must be back. For other
    checks, it is enough that writes work.

    The result is None if no other problem can explain that of the check, so that a repair says nothing about
    it.
    """
    if check.name not in CONSEQUENCES:
        return None
    return Repair.TOLERANCE if check is QUORUM_AT_RISK else Repair.WRITES
