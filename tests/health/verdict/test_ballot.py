"""When a report without a problem is no vote against that problem."""

from raft_exporter.cluster.evidence import Assessment, Report
from raft_exporter.cluster.reports import ReceivedReport
from raft_exporter.health.checks.members import COMMIT_STALLED, PEER_OFFLINE
from raft_exporter.health.problems.problem import Problem
from tests.cluster.story import POLICY, examples, row


def received(reporter, *rows, isolated=False, leads=False, **assessment):
    report = Report(
        reporter=reporter, members=rows, isolated=isolated, leads=leads, assessment=Assessment(**assessment)
    )
    return ReceivedReport.of(report, POLICY, 100.0)


@examples(
    ("rows", "missed"),
    {
        "n3 was last heard before the new sidecar started": ([row("n3", raft=30.0)], True),
        "n3 was heard after that": ([row("n3", raft=5.0)], False),
        "the report does not say when n3 was last heard": ([], False),
    },
)
def test_a_new_sidecar_has_missed_a_removal_only_if_the_voter_failed_before_its_start(rows, missed):
    failing = received("n1", *rows, voters=(ReportedVoter("n3", "lost", absence="failed"),))
    problem = Problem(check=PEER_OFFLINE, peer="n3", since=0.0)
    assert missed_removal(received("n2", uptime=10.0), failing, problem) is missed


def ballot_of(problem, **fields):
    return ballot(received("n1", **fields), problem)


def test_the_sidecar_of_an_isolated_node_cannot_tell_whether_another_member_works():
    problem = Problem(check=PEER_OFFLINE, peer="n3", since=0.0)
    assert (ballot_of(problem), ballot_of(problem, isolated=True)) == (Ballot.PASSING, Ballot.CANT_TELL)


def test_the_leaders_sidecar_cannot_tell_whether_commits_work_while_its_server_reports_no_role():
    problem = Problem(check=COMMIT_STALLED, since=0.0, leader="n1")
    assert (ballot_of(problem, leads=True), ballot_of(problem)) == (Ballot.PASSING, Ballot.CANT_TELL)
