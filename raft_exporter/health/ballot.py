"""What one sidecar's report says about one problem."""

from __future__ import annotations

from enum import Enum, auto

from raft_exporter.cluster.reports import ReceivedReport
from raft_exporter.health.checks.check import Subject
from raft_exporter.health.problem import Problem


class Ballot(Enum):
    """A report that does not list a problem is only ``PASSING`` if its sidecar would have noticed it."""

    FAILING = auto()
    PASSING = auto()
    CANT_TELL = auto()


def ballot(received: ReceivedReport, problem: Problem) -> Ballot:
    """Return the ballot in a report."""
    report, assessment, check = received.report, received.assessment, problem.check
    if problem.key in report.checks:
        return Ballot.FAILING
    if check.name in assessment.unsure:
        return Ballot.CANT_TELL
    if check.subject is not Subject.NODE and (
        report.isolated or any(peer in assessment.unseen for peer in problem.members)
    ):
        return Ballot.CANT_TELL
    needs_its_server = check.of_leader and check.needs_one_sidecar and report.reporter == problem.leader
    return Ballot.CANT_TELL if needs_its_server and not (report.leads or report.follows) else Ballot.PASSING
