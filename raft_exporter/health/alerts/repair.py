"""Notices the repair of an incident, which the sidecar exports as ``raft_cluster_repair``.

The rules keep the last sample of a silent sidecar for some minutes, so that its alerts survive its restart.
But such an old sample would keep an alert open for minutes after the repair, and so hide the next incident.
So the rules ignore old samples while another sidecar reports a repair.
"""

from collections.abc import Iterable
from enum import IntEnum
from math import inf

from raft_exporter.cluster.states import NEVER
from raft_exporter.health.alert_timers import PAGE_RANGE
from raft_exporter.health.checks.check import SETTLES_IN, HealthCheck, Key
from raft_exporter.health.checks.quorum import QUORUM_AT_RISK
from raft_exporter.health.problems.consequences import CAUSES, CONSEQUENCES
from raft_exporter.health.verdict.verdict import Verdict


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


class Repairs:
    """Remembers when this sidecar last saw each kind of repair.

    A repair means that writes work, and that a problem has just ended at this or another sidecar. Only
    problems that can explain other problems count, such as ``quorum_lost``.
    """

    def __init__(self) -> None:
        self._seen_at = dict.fromkeys(Repair, NEVER)
        self._tolerant_since = inf
        """Since when the cluster has been able to tolerate a failure. Infinite while it can't.

        The tolerance counts as a repair only after ``SETTLES_IN`` seconds: after an election, a voter counts
        for some seconds even if the new leader can't reach it.
        """

    def update(self, verdict: Verdict, ended: Iterable[Key], now: float) -> None:
        """Record a repair if the sidecars' verdict shows one.

        ``ended`` are the problems that have ended lately at this sidecar.

        A repair stays recorded even if a new problem begins. The recorded repair makes the Prometheus rules
        ignore the last samples of sidecars that have gone silent. Without it, those old samples would raise
        their alerts again.
        """
        reported = (key for each in verdict.vote.credible.values() for key in each.assessment.resolved)
        has_ended = any(name in CAUSES for name, _ in (*ended, *reported))
        self._tolerant_since = min(self._tolerant_since, now) if _has_tolerance(verdict) else inf
        # ``alone`` means that this sidecar finds no majority, and lacks the others' reports. It then stops
        # exporting the alerts about the cluster, so only the old samples of the silent sidecars can keep
        # those alerts firing. A recorded repair would make the rules ignore those samples, so forget it.
        if verdict.alone:
            self._seen_at = dict.fromkeys(Repair, NEVER)
        elif has_ended and verdict.writes.work:
            self._seen_at[Repair.WRITES] = now
            if now - self._tolerant_since >= SETTLES_IN:
                self._seen_at[Repair.TOLERANCE] = now

    def recent(self, now: float) -> Repair | None:
        """Return the best repair of the last ``PAGE_RANGE`` seconds, or None.

        After that time, the rules have no sample from before the repair.
        """
        return max((repair for repair, at in self._seen_at.items() if now - at < PAGE_RANGE), default=None)


def _has_tolerance(verdict: Verdict) -> bool:
    is_doubted = any(each.check is QUORUM_AT_RISK for each in (*verdict.problems, *verdict.pending))
    return bool(verdict.quorum and verdict.quorum.failure_tolerance) and not is_doubted
