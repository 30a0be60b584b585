"""Programs that do not name their leader: only the Raft ports are known, or only the role of each node."""

import pytest

from raft_exporter.cluster.evidence import LeaderHeard, NodeIdentity, NodeStatus, RequestServed, Role
from raft_exporter.cluster.leadership import leadership
from raft_exporter.health.checks.causes import FROZEN, MAY_LEAD
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from tests.cluster.story import (
    N1,
    N2,
    N3,
    Story,
    examples,
    leading,
    names_all,
    probe,
    refused,
    report,
    unanswered,
)

FOLLOWS = NodeStatus(Role.FOLLOWER, heartbeats=False)
ALL = [probe(each) for each in ("n1", "n2", "n3")]
N3_HANGS = (*ALL[:2], unanswered("n3"))


def started(*evidence):
    story = Story()
    story.run(5, *ALL, *evidence)
    return story


def causes(story):
    return {each.check.name: each.cause for each in story.active}


def test_a_voter_that_hangs_may_be_the_leader():
    story = started()
    story.run(8, *N3_HANGS)
    assert story.verdict().status == "unknown"
    assert names_all(story.verdict().unknown, "n3", "may be the leader", "no writes")
    story.run(40, *N3_HANGS)
    assert causes(story)["peer_offline"] is MAY_LEAD
    assert causes(story)["quorum_at_risk"].name == MAY_LEAD.name
    assert all(names_all(each, "n3", "may be the leader") for each in story.summaries())
    assert story.verdict().writes is None


def test_a_voter_that_hangs_does_not_lead_if_the_other_logs_grow():
    story = started()
    story.run(8, *N3_HANGS)
    story.run(40, probe("n1", last_log_index=11), probe("n2", last_log_index=11), unanswered("n3"))
    assert causes(story)["peer_offline"] is FROZEN


def test_a_voter_that_has_ended_does_not_lead():
    story = started()
    story.run(40, *ALL[:2], refused("n3"))
    assert "no writes" not in " ".join(story.summaries())


def test_two_voters_that_hang_are_a_lost_quorum_and_none_is_killed():
    story = started()
    story.run(40, probe("n1"), unanswered("n2"), unanswered("n3"))
    (page,) = (each for each in story.active if each.check.name == "quorum_lost")
    assert page.step.startswith(
        "Run sudo raft-exporter doctor on n2 (10.0.0.2) and n3 (10.0.0.3) to see why."
    )
    assert "kill" not in page.step


@examples(
    ("evidence", "exists"),
    {
        "all follow": ((*ALL, report("n2", follows=True), report("n3", follows=True)), False),
        "the leader has ended": ((*ALL[:2], refused("n3"), report("n2", follows=True)), False),
        "one leads": ((*ALL, report("n2", follows=True), report("n3", leads=True)), True),
        "a sidecar does not know its role": ((*ALL, report("n2", follows=True), report("n3")), None),
        "a sidecar is missing": ((*ALL, report("n2", follows=True)), None),
        "one hangs": ((*N3_HANGS, report("n2", follows=True)), None),
    },
)
def test_the_roles_of_all_voters_show_whether_there_is_a_leader(evidence, exists):
    story = started(FOLLOWS, report("n3", leads=True))
    story.run(40, FOLLOWS, *evidence)
    assert leadership(story.table, story.now).exists is exists
    assert ("no_leader" in story.names()) is (exists is False)


def test_an_election_after_a_long_time_is_no_problem():
    story = started()
    story.run(60, FOLLOWS, *ALL, report("n2", follows=True), report("n3", leads=True))
    assert story.run(62, FOLLOWS, *ALL, report("n2", follows=True), report("n3", follows=True)) == []


@examples(("may_wait", "pages"), {"it may wait": (True, False), "it does not": (False, True)})
def test_an_endpoint_that_may_wait_for_a_frozen_follower_does_not_page(may_wait, pages):
    story = started(leading())
    story.sidecar = SidecarStatus(api_may_wait=may_wait)
    for second in range(6, 30):
        story.run(second, *N3_HANGS, RequestServed(served=False, waiting=second - 5.0))
    assert ("leader_unresponsive n1" in story.names()) is pages


@pytest.mark.parametrize("role", [Role.LEADER, Role.CANDIDATE])
def test_static_members_count_for_the_quorum_even_if_they_may_have_left_in_order(role):
    story = Story.without_node(N2, N3)
    story.take(NodeIdentity("n1", N1.address))
    story.run(5, *ALL, leading())
    story.run(40, NodeStatus(role, heartbeats=False), probe("n1"), refused("n2"), refused("n3"))
    assert story.names() & {"quorum_at_risk", "quorum_lost"} == {"quorum_lost"}


def test_the_heartbeats_of_a_leader_without_a_name_show_that_writes_work():
    evidence = (*ALL, FOLLOWS, LeaderHeard())
    verdict = started(*evidence).verdict()
    assert (verdict.leader, verdict.has_leader, verdict.writes) == (None, True, True)
