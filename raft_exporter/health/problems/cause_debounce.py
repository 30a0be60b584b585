"""Keeps the cause of a firing problem until a new cause has lasted for some seconds.

While a server is repaired, it passes through several causes: it is down, then sealed, then catching up.
Without the delay, the record of the problem would end with the last of these, and not with the cause of the
incident.

Notifications do not wait. They use ``Problem.latest``, because the step for the old cause may be done
already.
"""

from collections.abc import Iterable, Mapping

from raft_exporter.health.checks.check import SETTLES_IN, CheckInput, Key
from raft_exporter.health.history.log_lag import CATCH_UP_TIME
from raft_exporter.health.problems.problem import Problem


class CauseDebounce:
    """Keeps a problem's cause until a new one is stable."""

    def __init__(self) -> None:
        self._since: dict[tuple[object, ...], float] = {}

    def settled(
        self, found: Mapping[Key, Problem], before: Mapping[Key, Problem], inputs: CheckInput
    ) -> dict[Key, Problem]:
        """Return the problems in ``found``, each with its old cause until the new one has lasted.

        ``found`` are the problems that fire at this update, and ``before`` those of the previous update.
        """
        self._since = {cause: self._since.get(cause, inputs.now) for cause in map(_cause, found.values())}
        return {
            key: self._settled(problem, before.get(key, problem), inputs) for key, problem in found.items()
        }

    def _settled(self, new: Problem, old: Problem, inputs: CheckInput) -> Problem:
        if _cause(new) == _cause(old) or _is_urgent(new, old, inputs):
            return new
        kept = new.with_cause_of(old, latest=new)
        if old.cause and new.cause and new.cause.is_recovery and _are_in_time(new.members, inputs):
            return kept
        lasted = inputs.now - self._since[_cause(new)]
        return new if lasted >= (new.cause.settles_in if new.cause else SETTLES_IN) else kept


def _are_in_time(peers: Iterable[str], inputs: CheckInput) -> bool:
    """Return whether each of the ``peers`` that is catching up returned at most ``CATCH_UP_TIME`` ago."""
    log = inputs.trends.log
    return all(log.returns_for(peer, inputs.now) <= CATCH_UP_TIME for peer in peers if peer in log.returning)


def _cause(problem: Problem) -> tuple[object, ...]:
    # The sentences about failed links can stay the same while the problem names other members.
    summary = problem.specific_summary
    return problem.key, problem.cause, summary, summary and frozenset(problem.members)


def _is_urgent(new: Problem, old: Problem, inputs: CheckInput) -> bool:
    """Return whether the new cause must replace the old one at once.

    That is so if the old cause would give wrong advice, or is about other members.
    """
    if (new.abandoned, new.blocks_writes, new.restart) != (old.abandoned, old.blocks_writes, old.restart):
        return True
    members = set(old.members)
    return bool(members) and (members.isdisjoint(new.members) or not members <= inputs.state.members.keys())
