"""Shows Prometheus that an incident is over.

The rules keep the last sample of a silent sidecar for some minutes. If that sample outlasted the alert that
covers it, Alertmanager would send it after the repair.
"""

from __future__ import annotations

from collections.abc import Iterable
from enum import IntEnum
from math import inf
from typing import Final

from raft_exporter.cluster.states import NEVER
from raft_exporter.health.checks.check import SETTLES_IN, HealthCheck, Key
from raft_exporter.health.checks.quorum import QUORUM_AT_RISK
from raft_exporter.health.problems.inhibition import COVERED, COVERING
from raft_exporter.health.verdict.verdict import Verdict

PAGE_RANGE: Final = 210
"""Seconds for which the rule of a page keeps the last sample. That of a ticket keeps it for less."""


class Repair(IntEnum):
    """What is back: the value of ``raft_cluster_repair``."""

    WRITES = 1
    TOLERANCE = 2


def ending_repair(check: HealthCheck) -> Repair | None:
    """Return the repair that ends the old samples of a check. None if no alert can hide it."""
    if check.name not in COVERED:
        return None
    return Repair.TOLERANCE if check is QUORUM_AT_RISK else Repair.WRITES


class Repairs:
    """Remembers when the sidecars last reported the end of a problem that can hide others."""

    def __init__(self) -> None:
        self._seen_at = dict.fromkeys(Repair, NEVER)
        self._tolerant_since = inf
        """After an election, a voter counts for some seconds even if the new leader can't reach it."""

    def update(self, verdict: Verdict, ended: Iterable[Key], now: float) -> None:
        """Take a verdict, and the problems that have ``ended`` lately at this sidecar.

        A new problem does not undo a repair: the old samples would fire again.
        """
        reported = (key for each in verdict.vote.credible.values() for key in each.assessment.resolved)
        has_ended = any(name in COVERING for name, _ in (*ended, *reported))
        self._tolerant_since = min(self._tolerant_since, now) if _has_tolerance(verdict) else inf
        if verdict.alone:  # it drops its own series, so the old samples are needed
            self._seen_at = dict.fromkeys(Repair, NEVER)
        elif has_ended and verdict.writes:
            self._seen_at[Repair.WRITES] = now
            if now - self._tolerant_since >= SETTLES_IN:
                self._seen_at[Repair.TOLERANCE] = now

    def recent(self, now: float) -> Repair | None:
        """Return what is back, for as long as Prometheus can have a sample from before."""
        return max((repair for repair, at in self._seen_at.items() if now - at < PAGE_RANGE), default=None)


def _has_tolerance(verdict: Verdict) -> bool:
    is_doubted = any(each.check is QUORUM_AT_RISK for each in (*verdict.problems, *verdict.pending))
    return bool(verdict.quorum and verdict.quorum.failure_tolerance) and not is_doubted
