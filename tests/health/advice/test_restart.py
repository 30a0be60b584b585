"""The advice whether a member may be restarted now. The sidecar runs next to n1, the leader."""

import pytest

from raft_exporter.cluster.evidence import Assessment, Server, ServerOpinion, Suffrage
from raft_exporter.cluster.override import IGNORE, Override
from raft_exporter.health.advice.restart import restart_advice
from raft_exporter.health.history.log_lag import LogHistory
from tests.cluster.story import (
    FIVE,
    N1,
    N2,
    N3,
    Story,
    leading,
    names_all,
    probe,
    reaches,
    refused,
    report,
    status,
    unanswered,
    unreachable,
)
from tests.health.sidecars import Sidecars

N6, N7 = (Server(id=f"n{number}", address=f"10.0.0.{number}:7000") for number in (6, 7))


def story_of(*servers, instead=None):
    """Return a cluster after 90 s in which all members but those in ``instead`` answer."""
    story = Story(*servers)
    story.run(20.0, leading(), *(probe(each.id) for each in servers))
    story.run(90.0, leading(), *((instead or {}).get(each.id, probe(each.id)) for each in servers))
    working = [server.id for server in servers if server.id not in (instead or {})]
    story.take(*(reaches(peer, *working) for peer in working if peer != "n1"))
    return story


def advice(story, peer):
    return restart_advice(story.table, story.health, peer, story.now)


@pytest.mark.parametrize("size", [3, 4, 5])
def test_each_member_of_a_healthy_cluster_can_be_restarted(size):
    sidecars = Sidecars(size)
    for peer in sidecars.stories:
        found = sidecars.advice("n1", peer)
        assert (found.safe, found.reasons, found.leader) == (True, (), peer == "n1")


def test_a_sidecar_needs_the_observations_of_another_one_for_the_restart_of_its_own_node():
    (reason,) = advice(story_of(N1, N2, N3), "n1").reasons
    assert reason.startswith("The sidecar can't tell whether n2 and n3 reach each other")


@pytest.mark.parametrize("servers", [(N1,), (N1, N2)])
def test_a_cluster_of_one_or_two_has_no_quorum_without_a_member(servers):
    assert advice(story_of(*servers), "n1").reasons == (
        "While n1 restarts, the cluster has no quorum.",
        "Add voters until there are three. Or plan an outage, and restart without a yes.",
    )


@pytest.mark.parametrize(
    ("servers", "consequence"),
    [
        ((N1, N2, N3), "the cluster has no quorum"),
        (FIVE, "one more failure stops writes"),
        ((*FIVE, N6, N7), "a second voter is missing"),
    ],
    ids=["three voters", "five voters", "seven voters"],
)
def test_a_failed_voter_prevents_each_restart_but_its_own(servers, consequence):
    story = story_of(*servers, instead={"n3": refused("n3")})
    assert advice(story, "n2").reasons == (
        "n3 is offline.",
        f"While n2 restarts, {consequence}.",
        "Wait for n3. If this lasts, run raft-exporter doctor there, and repair or replace the server.",
    )
    assert advice(story, "n3").safe


def test_a_stalled_leader_is_restarted_first_and_at_once():
    story = story_of(N1, N2, N3)
    story.run(100.0, status(leader="n2", contact=0.1), probe("n1"), unanswered("n2"), probe("n3"))
    assert advice(story, "n2").safe
    assert names_all(advice(story, "n2").urgent, "kill -9", "n2")
    assert advice(story, "n3").reasons[0] == "The leader n2 is stalled. Restart it first."
    assert not advice(story, "n3").urgent


def test_while_it_is_unclear_whether_the_leader_is_stalled_nothing_is_restarted():
    story = story_of(N1, N2, N3)
    stalled = (status(leader="n2", contact=0.1), probe("n1"), unanswered("n2"), probe("n3"))
    story.run(story.now + 4.0, *stalled)
    assert story.verdict().pending
    for peer in ("n1", "n2", "n3"):
        assert advice(story, peer).reasons == ("The leader may be stalled. Ask again in a few seconds.",)
        assert not advice(story, peer).urgent


def test_a_member_that_has_just_returned_is_not_ready():
    story = story_of(N1, N2, N3, instead={"n3": refused("n3")})
    story.run(91.0, leading(), probe("n1"), probe("n2"), probe("n3"))
    assert advice(story, "n2").reasons[0] == "n3 is recovering."
    story.run(95.0, leading(), probe("n1"), probe("n2"), probe("n3"))
    assert advice(story, "n2").reasons[0] == "n3 has just restarted, and must first keep up for 3 s."
    story.run(98.0, leading(), probe("n1"), probe("n2"), probe("n3"))
    assert advice(story, "n2").safe


def growing(story, until, delay):
    """Let the leader store 100 entries per second, and n3 store each after ``delay`` seconds."""
    while story.now < until:
        index = 100 + int(story.now * 100)
        behind = probe("n3", last_log_index=max(index - int(delay * 100), 10))
        status = leading(last_log_index=index, commit_index=index, applied_index=index)
        story.run(
            story.now + 1,
            status,
            probe("n1", last_log_index=index),
            probe("n2", last_log_index=index),
            behind,
        )


def test_a_member_that_still_catches_up_is_not_ready(story):
    growing(story, 70.0, delay=0.2)
    assert advice(story, "n2").safe
    growing(story, 80.0, delay=8.0)
    assert any(f"n3 is {seconds} s behind" in advice(story, "n2").reasons[0] for seconds in (7, 8, 9))
    assert advice(story, "n3").safe
    growing(story, 112.0, delay=0.2)
    assert advice(story, "n2").safe


def test_without_a_source_for_the_leader_the_longest_log_counts(story):
    """The sidecar only probes the Raft ports."""
    story.table.node.status = None
    for second in range(90):
        index = 100 * second
        behind = index - (800 if second > 70 else 0)
        story.run(
            second + 1.0,
            probe("n1", last_log_index=index),
            probe("n2", last_log_index=index),
            probe("n3", last_log_index=max(behind, 0)),
        )
        if second == 70:
            assert advice(story, "n2").safe
    assert "n3 is 8 s behind" in advice(story, "n2").reasons[0]


def test_the_time_to_catch_up_without_a_snapshot_depends_on_the_writes():
    story = story_of(N1, N2, N3)
    assert advice(story, "n2").away_seconds is None
    growing(story, 200.0, delay=0.0)
    assert advice(story, "n2").away_seconds == pytest.approx(10_240 / 100, rel=0.02)


def test_only_one_member_is_in_maintenance_at_a_time():
    story = story_of(*FIVE, N6, N7)
    story.table.overrides = {"n3": Override(0.0, "n1", IGNORE, 9e9, "eve", "new disk", "n3")}
    assert advice(story, "n2").reasons == (
        "n3 has an override (ignore): new disk.",
        "When that work is done, end it with raft-exporter override clear.",
    )
    assert advice(story, "n3").safe
    story.table.overrides["n2"] = Override(1.0, "n1", IGNORE, 9e9, "ann", "upgrade", "n2")
    agrees = Assessment(reserved="n3")
    story.run(
        story.now + 3,
        leading(),
        *(each for peer in story.table.members for each in (probe(peer), report(peer, assessment=agrees))),
    )
    assert advice(story, "n3").safe, "it was the first one"
    assert not advice(story, "n2").safe


@pytest.mark.slow
def test_the_quorum_does_not_depend_on_a_nonvoter():
    reader = Server(id="n4", address="10.0.0.4:7000", suffrage=Suffrage.NONVOTER)
    story = story_of(N1, N2, N3, reader, instead={"n3": refused("n3")})
    assert advice(story, "n4").safe
    assert not advice(story, "n2").safe


def test_an_isolated_node_knows_too_little():
    story = story_of(N1, N2, N3, instead={"n2": unreachable("n2"), "n3": unreachable("n3")})
    assert advice(story, "n1").reasons[0].endswith("Ask the sidecar of another node.")


def test_a_cluster_without_a_leader_is_left_alone():
    story = story_of(N1, N2, N3)
    story.run(100.0, status(leader="", contact=None), *(probe(each.id) for each in (N1, N2, N3)))
    assert not advice(story, "n2").safe


@pytest.mark.slow
def test_a_member_that_receives_no_entries_can_not_replace_another(story):
    evidence = [leading(last_log_index=20, commit_index=20), probe("n1")]
    story.run(90.0, *evidence, probe("n2", last_log_index=20), probe("n3", last_log_index=15))
    assert names_all(advice(story, "n2").reasons[0], "n3", "log entries")


def test_a_new_sidecar_does_not_know_how_fast_the_log_grows():
    assert LogHistory().growth == 0


def test_no_server_may_restart_while_the_seal_fails():
    sidecars = Sidecars()
    assert sidecars.released() == {"n1", "n2", "n3"}
    sidecars.evidence["n1"] = [ServerOpinion(seal_fails=True)]
    assert sidecars.run(2).released() == set()
