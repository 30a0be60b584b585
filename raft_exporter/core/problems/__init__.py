"""The present problems, at most one for each subject, and whether each has lasted long enough to notify."""

from typing import Final

from raft_exporter.core.moment import ClusterMoment
from raft_exporter.core.past import Past, Topic
from raft_exporter.core.problems import of_hosts, of_members, of_repetitions, of_writes
from raft_exporter.core.problems.problem import PresentProblem

_FINDERS: Final = of_writes.find, of_members.find, of_repetitions.find, of_hosts.find
_START: Final = 60
"""Seconds that a new cluster gets to start."""


def problems_of(moment: ClusterMoment, past: Past) -> tuple[PresentProblem, ...]:
    """Return the problems of enabled checks, the gravest first."""
    if not moment.witnesses.seen:
        return ()
    disabled = moment.witnesses.settings.disabled
    found = [each for find in _FINDERS for each in find(moment, past) if each.check.name not in disabled]
    if past.now - past.began < _START and not past.of(Topic.WORKING).spans:
        found = [each if each.is_due_at_start else each._replace(is_due=False) for each in found]
    return tuple(sorted(found, key=lambda problem: -problem.gravity))
