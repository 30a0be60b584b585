"""Without a known leader, the members are compared with the longest recent log of the newest term."""

from tests.cluster.story import Story, examples, probe, refused, unreachable


def log(peer, index, term):
    return probe(peer, last_log_index=index, term=term)


def with_unreplicated_entries():
    """Return a cluster whose leader n3 has 40 entries more than the others."""
    story = Story()
    story.run(20.0, probe("n1"), probe("n2"), probe("n3"))
    story.run(21.0, probe("n1"), probe("n2"), log("n3", 50, 3))
    return story


@examples(
    "former_leader",
    {"dead": refused("n3"), "its host is down": unreachable("n3"), "cut off from Raft": log("n3", 50, 3)},
)
def test_the_entries_of_a_former_leader_are_not_missing(former_leader):
    story = with_unreplicated_entries()
    raised = story.run(120.0, log("n1", 11, 4), log("n2", 11, 4), former_leader)
    assert not {name for _, name in raised} & {
        "quorum_lost",
        "replication_stalled n1",
        "replication_stalled n2",
    }
    assert (story.health.trends.log.behind["n1"], story.health.trends.log.behind["n2"]) == (0.0, 0.0)


def test_the_lag_is_measured_from_the_entries_of_the_new_leader():
    story = with_unreplicated_entries()
    story.run(40.0, log("n1", 11, 4), log("n2", 11, 4), refused("n3"))
    story.run(42.0, log("n1", 11, 4), log("n2", 12, 4), refused("n3"))
    assert 0 < story.health.trends.log.behind["n1"] <= 2


def test_an_old_log_of_the_same_term_is_not_used():
    story = with_unreplicated_entries()
    story.run(120.0, probe("n1"), probe("n2"), refused("n3"))
    assert story.health.trends.log.behind["n1"] == 0.0


@examples("term", {"an old term": 3, "the same term": 4, "a term that ran away": 99})
def test_a_member_with_a_short_log_is_behind(term):
    story = Story()
    story.run(30.0, log("n1", 50, 4), log("n2", 50, 4), log("n3", 10, term))
    assert story.health.trends.log.behind["n3"] > 20
