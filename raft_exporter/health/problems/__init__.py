"""The present problems, at most one for each subject, and whether each has lasted long enough to notify."""

from typing import Final

from raft_exporter.health.moment.moment import ClusterMoment
from raft_exporter.health.past import Past, Topic
from raft_exporter.health.problems import of_hosts, of_members, of_repetitions, of_writes
from raft_exporter.health.problems.present import PresentProblem, with_mute

_FINDERS: Final = of_writes.find, of_members.find, of_repetitions.find, of_hosts.find
_START: Final = 60
"""Seconds that a new cluster gets to start."""


def problems_of(moment: ClusterMoment, past: Past) -> tuple[PresentProblem, ...]:
    """Return the problems, the gravest first."""
    if not moment.witnesses.seen:
        return ()
    found = [
        with_mute(_with_kinds(each, moment), moment, past) for find in _FINDERS for each in find(moment, past)
    ]
    disabled = moment.witnesses.settings.disabled
    found = [
        each._replace(is_muted=True, is_disabled=True) if each.check.name in disabled else each
        for each in found
    ]
    if (left := start_left(past)) > 0:
        found = [each if each.is_due_at_start else _after(each, left) for each in found]
    return tuple(sorted(found, key=lambda problem: -problem.gravity))


def start_left(past: Past) -> float:
    """Return the seconds that a new cluster still has to start. That ends when writes work."""
    return 0 if past.of(Topic.WORKING).spans else _START - (past.now - past.began)


def _after(problem: PresentProblem, seconds: float) -> PresentProblem:
    return problem._replace(due_in=max(problem.due_in, seconds), active_in=max(problem.confirmed_in, seconds))


def _with_kinds(problem: PresentProblem, moment: ClusterMoment) -> PresentProblem:
    faults = moment.faults
    return problem._replace(
        kinds=tuple((peer, faults[peer].kind) for peer in problem.faulty if peer in faults)
    )
