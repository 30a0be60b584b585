"""A cluster that has lost voters does not become healthy by waiting."""

import pytest

from raft_exporter.cluster.evidence import Configuration, NodeIdentity, Role, Server, ServerOpinion, Suffrage
from tests.cluster.story import (
    FIVE,
    N1,
    N2,
    N3,
    N4,
    N5,
    Story,
    examples,
    leading,
    probe,
    refused,
    status,
    unreachable,
)

NO_LEADER = status(Role.CANDIDATE, "", None)
TICKET, PAGE = {"voters_missing"}, {"voters_missing", "quorum_at_risk"}
HOSTS_DOWN = probe("n1"), unreachable("n2"), unreachable("n3")


def answers(*servers):
    return [leading(), *(probe(server.id) for server in servers)]


def abandoned(story):
    return {peer for peer, member in story.table.members.items() if member.abandoned}


def without_quorum(probes=HOSTS_DOWN, until=120.0):
    story = Story()
    story.run(10.0, *answers(N1, N2, N3))
    story.run(until, NO_LEADER, *probes, every=10.0)
    return story


@examples(
    "sizes, configured, bootstrap_expect, found",
    {
        "three became two": ((3, 2), None, None, PAGE),
        "two since the sidecar started": ((2, 2), None, None, TICKET),
        "one grew to two": ((1, 2), None, 1, TICKET),
        "three became one": ((3, 1), None, None, PAGE),
        "the setting says two": ((3, 2), 2, None, set()),
        "the servers say two": ((2, 2), None, 2, set()),
        "it shrank to what the servers say": ((3, 2), None, 2, PAGE),
        "two became one": ((2, 1), None, None, TICKET),
        "five became three": ((5, 3), None, None, TICKET),
        "always one": ((1, 1), None, None, set()),
    },
)
def test_too_few_voters_still_notify_after_a_day(sizes, configured, bootstrap_expect, found):
    before, after = (FIVE[:size] for size in sizes)
    story = Story(*before)
    story.table.roster.configured = configured
    story.run(10.0, ServerOpinion(expected_voters=bootstrap_expect), *answers(*before))
    story.take(Configuration(after))
    story.run(630.0 if len(after) == 3 else 20.0, *answers(*after), every=1.0)  # that ticket waits longer
    story.now = 100_000.0
    story.run(story.now + 70, *answers(*after), every=1.0)
    assert story.names() == found


@pytest.mark.slow
@examples(
    "probes, outage",
    {
        "two dead hosts": (HOSTS_DOWN, 120.0),
        "two dead hosts for over an hour": (HOSTS_DOWN, 3700.0),
        "two dead processes for over an hour": ((probe("n1"), refused("n2"), refused("n3")), 3700.0),
    },
)
def test_a_recovered_cluster_is_at_risk_until_servers_are_added(probes, outage):
    story = without_quorum(probes, outage)
    story.run(outage + 60, leading(), Configuration((N1,)), *probes)
    assert (abandoned(story), "quorum_at_risk" in story.names()) == ({"n2", "n3"}, True)
    story.run(outage + 180, Configuration((N1, N4, N5)), *answers(N1, N4, N5))
    assert (abandoned(story), story.names()) == (set(), set())


@pytest.mark.slow
def test_a_sidecar_that_was_stopped_during_the_recovery_knows_the_lost_members():
    story = Story.without_node()
    story.table.restore(without_quorum().table.remember(120.0), 60.0, 0.0)
    story.run(90.0, NodeIdentity(N1.id, N1.address), leading(), Configuration((N1,)), *HOSTS_DOWN)
    assert (abandoned(story), "quorum_at_risk" in story.names()) == ({"n2", "n3"}, True)


def test_a_voter_that_has_joined_again_is_missing_with_the_reason_why_it_does_not_vote():
    story = Story()
    story.run(10.0, *answers(N1, N2, N3))
    logs = [probe(peer, last_log_index=500) for peer in ("n1", "n2")]
    ahead = leading(last_log_index=500, commit_index=500), *logs
    story.run(15.0, Configuration((N1, N2)), *ahead)
    again = Configuration((N1, N2, Server("n3", N3.address, Suffrage.NONVOTER)))
    story.run(15.5, again, *ahead)
    raised = story.run(110.0, *ahead, probe("n3"), every=1.0)
    assert dict(map(reversed, raised))["quorum_at_risk"] > 100.0
    assert story.summaries()[0].startswith("n3 is back, but has not caught up.")


def test_new_ids_at_the_same_addresses_are_not_a_recovery():
    story = without_quorum()
    story.take(leading(), Configuration((N1, Server("b", N2.address), Server("c", N3.address))))
    assert abandoned(story) == set()


def test_configured_peers_that_were_never_members_are_not_abandoned():
    story = Story.without_node(N1, N2, N3)
    story.run(30.0, NodeIdentity(N1.id, N1.address), Configuration((N1,)), *answers(N1))
    assert (abandoned(story), story.names()) == (set(), set())


@pytest.mark.parametrize("node", [leading, status], ids=["leader", "follower"])
def test_the_quorum_is_not_lost_while_this_node_sees_commits(node):
    story, failing = Story(*FIVE), [*map(probe, ("n1", "n2")), *map(refused, ("n3", "n4", "n5"))]
    story.run(5, node(), *(probe(server.id) for server in FIVE))
    for index in range(11, 31):
        story.run(story.now + 0.5, node(commit_index=index, applied_index=index), *failing)
    assert "quorum_lost" not in story.names()
    story.run(story.now + 9, node(commit_index=30, applied_index=30), *failing)
    assert "quorum_lost" in story.names()
