"""Shows Prometheus that an incident is over.

The rules keep the last sample of a silent sidecar for some minutes. If that sample outlasted the alert that
covers it, Alertmanager would send it after the repair.
"""

from __future__ import annotations

from collections.abc import Sequence
from enum import IntEnum
from typing import Final

from raft_exporter.cluster.states import NEVER
from raft_exporter.health.checks.check import HealthCheck
from raft_exporter.health.problems.inhibition import COVERED, COVERING
from raft_exporter.health.problems.problem import Problem
from raft_exporter.health.verdict.verdict import Verdict

PAGE_RANGE: Final = 210
"""Seconds for which the rule of a page keeps the last sample. That of a ticket keeps it for less."""


class Repair(IntEnum):
    """What is over: the value of ``raft_cluster_repair``."""

    OUTAGE = 1
    ALL_PAGES = 2


def ending_repair(check: HealthCheck) -> Repair | None:
    """Return the repair that ends the old samples of a check. None if no alert can hide it."""
    if check.name not in COVERED:
        return None
    return Repair.OUTAGE if check.is_about_writes else Repair.ALL_PAGES


class Repairs:
    """Remembers when the sidecars last reported the end of a problem that can hide others."""

    def __init__(self) -> None:
        self._seen_at = dict.fromkeys(Repair, NEVER)

    def update(self, verdict: Verdict, exported: Sequence[Problem], now: float) -> None:
        """Take a verdict. ``exported`` are the problems with a series that have not ended."""
        reports = verdict.vote.credible.values()
        has_ended = any(name in COVERING for each in reports for name, _ in each.assessment.resolved)
        goes_on = {
            Repair.OUTAGE: any(problem.check.is_about_writes for problem in exported),
            Repair.ALL_PAGES: any(problem.pages for problem in exported),
        }
        for repair in Repair:
            if goes_on[repair]:
                self._seen_at[repair] = NEVER
            elif has_ended and verdict.writes:
                self._seen_at[repair] = now

    def recent(self, now: float) -> Repair | None:
        """Return what is over, for as long as Prometheus can have a sample from before."""
        return max((repair for repair, at in self._seen_at.items() if now - at < PAGE_RANGE), default=None)
