"""Reads one sidecar's report as a vote on one problem: failing, passing, or can't tell.

``vote.py`` counts these ballots to decide whether a problem fires, and whether it has ended.
"""

from enum import Enum, auto

from raft_exporter.cluster.reports import ReceivedReport
from raft_exporter.health.checks.check import Subject
from raft_exporter.health.checks.quorum import DEPARTED, QUORUM_AT_RISK, RETURNED
from raft_exporter.health.problems.problem import Problem


class Ballot(Enum):
    """One sidecar's vote on one problem.

    ``FAILING``: its report lists the problem. ``PASSING``: the report does not list the problem, and the
    sidecar would have noticed it. Otherwise, the ballot is ``CANT_TELL``.
    """

    FAILING = auto()
    PASSING = auto()
    CANT_TELL = auto()


def ballot(received: ReceivedReport, problem: Problem) -> Ballot:
    """Return how the sidecar that sent a report votes on a problem."""
    report, assessment, check = received.report, received.assessment, problem.check
    if problem.key in report.checks:
        return Ballot.FAILING
    if check.name in assessment.cant_tell or lacks_node_source(received, problem):
        return Ballot.CANT_TELL
    # A sidecar can judge a problem of its own node even if that node is isolated. To judge a problem of a
    # member or of the cluster, the sidecar must be able to observe the members that the problem is about.
    if check.subject is not Subject.NODE:
        if report.isolated:
            return Ballot.CANT_TELL
        if any(peer in assessment.cant_tell_members for peer in problem.members):
            return Ballot.CANT_TELL
    # Some problems can be detected only by the leader's sidecar, from the data of the leader's server. If
    # that server does not even report whether it leads or follows, the sidecar lacks that data, and can't
    # tell.
    needs_its_server = (
        check.detection.of_leader and check.needs_one_sidecar and report.reporter == problem.leader
    )
    knows_role = report.leads or report.follows
    if needs_its_server and not knows_role:
        return Ballot.CANT_TELL
    return Ballot.PASSING


def lacks_node_source(received: ReceivedReport, problem: Problem) -> bool:
    """Return whether a problem is about the reporter's own node, and the reporter lacks the data to judge it.

    A sidecar that loses the data source of an open problem lists the check in ``cant_tell``, so that the
    problem stays open. After a restart, it does not know that it once had that source. It then lists the
    check in ``abstains``, which would normally let the problem end. This function finds that case.
    """
    is_its_node = problem.check.subject is Subject.NODE and problem.peer == received.report.reporter
    return is_its_node and problem.check.name in received.assessment.abstains


def missed_removal(received: ReceivedReport, failing: ReceivedReport, problem: Problem) -> bool:
    """Return whether the sender of ``received`` started too late to know the voter that a problem is about.

    ``failing`` is a report that has the problem. An autopilot removes a dead voter within seconds, so a
    sidecar that starts later sees a complete cluster. That sidecar's vote must not count against the problem.
    """
    uptime = received.assessment.uptime
    if uptime is None or not (problem.peer or problem.check is QUORUM_AT_RISK):
        return False
    if any((*problem.key, cause.name) in failing.report.causes for cause in (DEPARTED, RETURNED)):
        return len(received.assessment.voters) <= len(failing.assessment.voters)
    its_voters = {voter.peer for voter in received.assessment.voters}
    unknown = (
        voter.peer for voter in failing.assessment.voters if voter.absence and voter.peer not in its_voters
    )
    contacts = (failing.members.get(peer) for peer in unknown if problem.peer in {"", peer})
    return any(contact is not None and contact.contact_at < received.at - uptime for contact in contacts)
