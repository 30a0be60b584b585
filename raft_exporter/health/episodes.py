"""Notices when the problems of the verdict begin and end, for the event log."""

from msgspec.structs import replace

from raft_exporter.health.checks.check import Key
from raft_exporter.health.checks.node import NODE_ISOLATED, NODE_REMOVED
from raft_exporter.health.checks.quorum import TWO_CLUSTERS
from raft_exporter.health.problems.consequences import explains
from raft_exporter.health.problems.problem import OVERRIDE, Phase, Problem
from raft_exporter.health.verdict.verdict import Verdict

_FLICKER = 2.0
"""Seconds for which a problem must be absent to end. The sidecars' observations arrive in any order."""


class Episodes:
    """The problems whose start the event log has, and whose end it lacks."""

    def __init__(self) -> None:
        self.open: dict[Key, Problem] = {}
        """Each has all of its alerts so far, and the last time at which it was active in ``resolved_at``."""

    def update(self, verdict: Verdict) -> tuple[list[Problem], list[Problem]]:
        """Return the problems that have begun, and those that have ended."""
        now, before = verdict.inputs.now, self.open
        active = {each.key: _continued(before.get(each.key), each, now) for each in verdict.active}
        absent = [each for key, each in before.items() if key not in active]
        self.open = active | {each.key: each for each in absent if now - each.resolved_at < _FLICKER}
        ended = [
            replace(each, phase=Phase.RESOLVED, resolved_at=now, replaced_by=_replacement(each, verdict))
            for each in absent
            if each.key not in self.open
        ]
        return [each for key, each in active.items() if key not in before], ended


def _continued(before: Problem | None, problem: Problem, now: float) -> Problem:
    """Return a problem with its earlier alerts. It keeps its summary while its members only recover."""
    if before is None:
        return replace(problem, resolved_at=now)
    known = {(each.missing, each.worsened) for each in before.alerts.values()}
    added = {at: each for at, each in problem.alerts.items() if (each.missing, each.worsened) not in known}
    is_outdated = problem.phase is Phase.UNVERIFIED or (
        problem.cause is not None and problem.cause.is_recovery
    )
    summary = before.summary if is_outdated else problem.summary
    return replace(problem, summary=summary, alerts={**before.alerts, **added}, resolved_at=now)


def _replacement(problem: Problem, verdict: Verdict) -> str:
    """Return what has taken the place of a problem that has ended without a repair. Empty after a repair."""
    state = verdict.inputs.state
    is_own = problem.check.condition is not None and problem.peer == verdict.writer.own
    if state.was_removed and not is_own:
        return NODE_REMOVED.name
    if state.identities.is_outsider and not is_own:
        return TWO_CLUSTERS.name
    if verdict.alone and not is_own:
        return NODE_ISOLATED.name
    for other in (*verdict.active, *verdict.pending):
        both_of_writes = problem.check.is_about_writes and other.check.is_about_writes
        both_of_member = (
            problem.peer == other.peer != ""
            and problem.check.meaning.lowers_tolerance
            and other.check.meaning.lowers_tolerance
        )
        if other.key != problem.key and (
            both_of_writes
            or both_of_member
            or (not is_own and explains(other.key, problem.key) and other.check.affects_writes)
        ):
            return other.check.name
    return OVERRIDE if state.muted(verdict.inputs.now) & verdict.missing & set(problem.members) else ""
