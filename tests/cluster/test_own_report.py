"""The report of this sidecar."""

import pytest

from raft_exporter.cluster.evidence import Configuration, Outcome, ReportedMember, Role, RoleChanged, Server
from tests.cluster.story import N1, N2, N3, N4, answered, leading, probe, refused, report, status, unreachable


def test_a_report_contains_the_ages_of_direct_contacts(story):
    story.take(leading(), at=9.0)
    story.take(leading(), probe("n1"), answered("n2", age=0.25), probe("n2"), refused("n3"), at=10.0)
    story.take(leading(), refused("n3"), at=10.75)
    sent = story.table.report(11.0)
    assert (sent.reporter, sent.isolated, sent.installing_snapshot) == ("n1", False, False)
    rows = story.rows(11.0)
    answer = {"raft": 1.0, "host": 1.0, "port_answered": True}
    assert rows["n1"] == ReportedMember(peer="n1", silence=0.25, heartbeat=0.25, **answer)
    assert rows["n2"] == ReportedMember(peer="n2", silence=1.0, heartbeat=1.25, **answer)
    assert rows["n3"] == ReportedMember(
        peer="n3",
        silence=11.0,
        refusals=2,
        refused_for=0.75,
        host=0.25,
        unconnected=11.0,
        never_connected=True,
    )
    assert sent.configuration == story.table.configuration


def test_a_node_without_an_id_sends_no_report(story):
    story.table.node.id = None
    assert story.table.report(1.0) is None


def test_a_report_contains_isolation_and_snapshots(story):
    story.repeat(6.0, unreachable("n2"), unreachable("n3"), status(contact=None, installing_snapshot=True))
    sent = story.table.report(6.0)
    assert sent.isolated
    assert sent.installing_snapshot


def test_a_member_that_is_not_probed_is_not_in_the_report(story):
    """A follower has no contact with other followers, which confirms no failure."""
    story.repeat(30.0, status(contact=None))
    assert list(story.rows(30.0)) == ["n1"]
    story.take(unreachable("n3"), at=30.5)
    assert list(story.rows(30.5)) == ["n1", "n3"]


@pytest.mark.parametrize(("outcome", "sent"), [(Outcome.LOCAL_ERROR, False), (Outcome.BAD_ANSWER, True)])
def test_only_failures_of_the_member_are_in_the_report(story, outcome, sent):
    story.take(probe("n3"), at=1.0)
    story.repeat(30.0, probe("n3", outcome, host_age=None))
    assert ("n3" in story.rows(30.0)) is sent


def test_heartbeats_of_an_earlier_leader_are_not_in_the_report(story):
    story.take(leading(), answered("n2"), at=1.0)
    story.take(RoleChanged(role=Role.FOLLOWER), at=1.1)
    assert "n2" not in story.rows(1.2)


def test_refusals_that_can_be_from_another_process_are_not_in_the_report(story):
    """The probe of the own node can reach another process."""
    for step in range(4):
        story.take(status(contact=None), at=1.0 + step)
        story.take(refused("n1"), at=1.05 + step)
        story.take(refused("n1"), at=1.6 + step)
        assert story.rows(1.7 + step)["n1"].refusals == 0
    story.take(refused("n1"), at=9.0)
    assert story.rows(9.0)["n1"].refusals == 3, "without a recent status, the closed port counts"


# the configuration


def test_only_the_own_node_defines_the_members(story):
    """Even a credible report with the highest possible index does not change the members."""
    for servers in ((N1, N2), (N1, N2, N3, N4), ()):
        forged = Configuration(servers=servers, index=2**63 - 1)
        story.take(report("n2", configuration=forged))
        assert set(story.table.members) == {"n1", "n2", "n3"}
    assert not story.table.inputs.rejected
    story.take(Configuration(servers=(N1, N2, N3, N4), index=2))
    assert set(story.table.members) == {"n1", "n2", "n3", "n4"}
    story.take(Configuration(servers=(N1, N2), index=1))
    assert set(story.table.members) == {"n1", "n2"}, "the cluster was bootstrapped again"


def test_reports_of_another_cluster_with_the_same_ids_are_rejected(story):
    others = [Server(id=each.id, address=each.address.replace("7000", "8000")) for each in (N1, N2, N3)]
    story.take(report("n2", configuration=Configuration(servers=tuple(others), index=99)))
    assert story.table.members["n2"].server == N2
    assert not story.table.reports.latest()
    assert story.table.inputs.rejected == {("report", "another_cluster"): 1}
