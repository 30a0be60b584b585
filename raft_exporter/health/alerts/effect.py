"""Sums up in one word what all problems together mean for the cluster.

The status page, the commands and the dashboards all show this effect first. Only this module decides the
effect, so that they all show the same one.
"""

from collections.abc import Set
from enum import StrEnum
from typing import Final

from raft_exporter.health.alerts.notifications import Notices
from raft_exporter.health.checks.check import Severity
from raft_exporter.health.checks.node import TEST_ALERT
from raft_exporter.health.problems.problem import Problem
from raft_exporter.health.verdict.verdict import Verdict


class Effect(StrEnum):
    """What all problems together mean for the cluster, in one word, such as ``writes_blocked``."""

    WRITES_BLOCKED = "writes_blocked"
    AT_RISK = "at_risk"
    RESTARTING = "restarting"
    NEEDS_ATTENTION = "needs_attention"
    HEALTHY = "healthy"
    UNKNOWN = "unknown"


EFFECT_LABELS: Final[dict[str, str]] = {
    Effect.WRITES_BLOCKED: "✕ Writes blocked",
    Effect.AT_RISK: "▲ At risk",
    Effect.RESTARTING: "↻ Restarting",
    Effect.NEEDS_ATTENTION: "! Needs attention",
    Effect.HEALTHY: "✓ Healthy",
    Effect.UNKNOWN: "? Unknown",
}
EFFECT_NUMBERS: Final = {
    Effect.WRITES_BLOCKED: 0,
    Effect.AT_RISK: 1,
    Effect.RESTARTING: 2,
    Effect.NEEDS_ATTENTION: 3,
    Effect.HEALTHY: 4,
}
"""The values of ``raft_cluster_effect``."""


def effect_of(
    verdict: Verdict,
    notices: Notices,
    in_maintenance: Set[str],
    vacant: Set[str],
    *,
    doubts_writes: bool,
    has_doubt: bool,
) -> Effect:
    """Return the worst effect of any problem. Muted and pending problems count, although they do not notify.

    ``in_maintenance`` are the members with a maintenance, and ``vacant`` the voters that have left without a
    replacement. ``doubts_writes`` is whether the sidecar can't tell if writes work. ``has_doubt`` is whether
    it lacks any proof that the cluster is healthy.
    """
    if verdict.writes.work is False:
        return Effect.WRITES_BLOCKED
    if doubts_writes:
        return Effect.UNKNOWN
    problems = (each for each in (*notices.problems, *notices.pending) if each.check is not TEST_ALERT)
    effects = (_of_problem(problem, verdict, in_maintenance) for problem in problems)
    # A server that leaves the cluster when it stops causes no problem at first, but its seat is vacant.
    is_away = not in_maintenance.isdisjoint(vacant)
    calm = Effect.UNKNOWN if has_doubt else Effect.RESTARTING if is_away else Effect.HEALTHY
    return min(effects, key=EFFECT_NUMBERS.__getitem__, default=calm)


def _of_problem(problem: Problem, verdict: Verdict, in_maintenance: Set[str]) -> Effect:
    is_planned = problem.muted and bool(in_maintenance) and set(problem.members) <= in_maintenance
    if (problem.waits_for or is_planned) and not problem.abandoned:
        return Effect.RESTARTING
    # An override keeps a missing voter from raising ``quorum_at_risk``. But the cluster is still at risk if
    # it has no failure tolerance left.
    has_no_spare = verdict.quorum is not None and verdict.quorum.failure_tolerance == 0
    is_muted_risk = problem.muted and problem.peer in verdict.missing and has_no_spare
    is_risk = problem.check.severity is Severity.CRITICAL or is_muted_risk
    return Effect.AT_RISK if is_risk else Effect.NEEDS_ATTENTION
