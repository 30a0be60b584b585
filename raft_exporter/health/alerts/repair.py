"""Notices the repair of an incident, which the sidecar exports as ``raft_cluster_repair``.

The rules keep the last sample of a silent sidecar for some minutes, so that its alerts survive its restart.
But such an old sample can outlast the alert that inhibits it, and Alertmanager would then send it after the
repair. So the rules ignore old samples while another sidecar reports a repair.
"""

from __future__ import annotations

from collections.abc import Iterable
from enum import IntEnum
from math import inf

from raft_exporter.cluster.states import NEVER
from raft_exporter.health.alert_timers import PAGE_RANGE
from raft_exporter.health.checks.check import SETTLES_IN, HealthCheck, Key
from raft_exporter.health.checks.quorum import QUORUM_AT_RISK
from raft_exporter.health.problems.inhibition import INHIBITABLE, INHIBITING
from raft_exporter.health.verdict.verdict import Verdict


class Repair(IntEnum):
    """What works again after an incident: the value of ``raft_cluster_repair``."""

    WRITES = 1
    """Writes work."""
    TOLERANCE = 2
    """Writes work, and the cluster can tolerate the failure of a voter."""


def ending_repair(check: HealthCheck) -> Repair | None:
    """Return the repair after which the rule of a check ignores the old samples of silent sidecars.

    None if no other alert can inhibit the alert of this check.
    """
    if check.name not in INHIBITABLE:
        return None
    return Repair.TOLERANCE if check is QUORUM_AT_RISK else Repair.WRITES


class Repairs:
    """Remembers when this sidecar last saw each kind of repair.

    The sidecar sees a repair if writes work, and any sidecar has just resolved a problem whose alert can
    inhibit others.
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

        A new problem does not undo a repair, because the old samples would then raise their alerts again.
        """
        reported = (key for each in verdict.vote.credible.values() for key in each.assessment.resolved)
        has_ended = any(name in INHIBITING for name, _ in (*ended, *reported))
        self._tolerant_since = min(self._tolerant_since, now) if _has_tolerance(verdict) else inf
        # A sidecar that finds no majority and lacks the others' reports drops its own series, so the rules
        # need the old samples of the silent sidecars again. Forget the repairs, because they make the rules
        # ignore those samples.
        if verdict.alone:
            self._seen_at = dict.fromkeys(Repair, NEVER)
        elif has_ended and verdict.writes:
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
