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
        """Each problem has all of its alerts so far."""
        self._active_at: dict[Key, float] = {}
        """When each open problem was last active."""

    def update(self, verdict: Verdict) -> tuple[list[Problem], list[Problem]]:
        """Return the problems that have begun, and those that have ended."""
        now, before = verdict.inputs.now, self.open
        active = {each.key: _continued(before.get(each.key), each) for each in verdict.active}
        absent = [each for key, each in before.items() if key not in active]
        recent = {key: at for key, at in self._active_at.items() if now - at < _FLICKER}
        self._active_at = recent | dict.fromkeys(active, now)
        self.open = active | {each.key: each for each in absent if each.key in recent}
        ended = [
            replace(each, phase=Phase.RESOLVED, resolved_at=now, replaced_by=_replacement(each, verdict))
            for each in absent
            if each.key not in self.open
        ]
        return [each for key, each in active.items() if key not in before], ended


def _continued(before: Problem | None, problem: Problem) -> Problem:
    """Return a problem with its earlier alerts. It keeps its summary while its members only recover."""
    if before is None:
        return problem
    known = {(each.missing, each.worsened) for each in before.alerts.values()}
    added = {at: each for at, each in problem.alerts.items() if (each.missing, each.worsened) not in known}
    is_outdated = problem.phase is Phase.UNVERIFIED or (
        problem.cause is not None and problem.cause.is_recovery
    )
    summary = before.summary if is_outdated else problem.summary
    return replace(problem, summary=summary, alerts={**before.alerts, **added})


def _replacement(problem: Problem, verdict: Verdict) -> str:
    """Return what has taken the place of a problem that has ended without a repair. Empty after a repair."""
    state = verdict.inputs.state
    is_own = problem.check.condition is not None and problem.peer == verdict.writer.own
    # A sidecar in one of these situations has only stopped seeing the problems of the cluster.
    blinding = (
        (NODE_REMOVED, state.was_removed),
        (TWO_CLUSTERS, state.identities.is_outsider),
        (NODE_ISOLATED, verdict.alone),
    )
    others = (each for each in (*verdict.active, *verdict.pending) if each.key != problem.key)
    successors = (
        *(check for check, applies in blinding if applies and not is_own),
        *(each.check for each in others if _goes_on_as(problem, each, is_own=is_own)),
    )
    if successors:
        return successors[0].name
    return OVERRIDE if state.muted(verdict.inputs.now) & verdict.missing & set(problem.members) else ""


def _goes_on_as(problem: Problem, other: Problem, *, is_own: bool) -> bool:
    """Return whether the ``other`` problem continues this one. An outage never replaces a local fault."""
    if problem.check.is_about_writes and other.check.is_about_writes:
        return True
    if problem.peer == other.peer != "" and problem.check.meaning.lowers_tolerance:
        return other.check.meaning.lowers_tolerance or explains(other.key, problem.key)
    return not is_own and other.check.affects_writes and explains(other.key, problem.key)
