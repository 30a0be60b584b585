"""Heartbeats and status as evidence."""

from msgspec.structs import replace

from raft_exporter.cluster.evidence import (
    Configuration,
    HeartbeatFailed,
    LeaderChanged,
    MainLoopWorked,
    MemberLog,
    Role,
    RoleChanged,
    StatusLost,
    Suffrage,
)
from raft_exporter.cluster.override import Override
from raft_exporter.cluster.readings import leader_silence
from raft_exporter.cluster.states import Reason, State
from tests.cluster.story import N1, N2, N3, N4, Story, answered, examples, leading, probe, refused, status


def test_a_leader_detects_followers_by_heartbeats_and_itself_by_its_status(story):
    story.take(leading(), answered("n2"), answered("n3"), at=1.0)
    assert story.detect() == {"n1": "online", "n2": "online", "n3": "online"}


def test_a_follower_has_contact_only_with_its_leader(story):
    story.take(status(), at=1.0)
    assert story.detect(status(), at=2.0) == {"n1": "online", "n2": "online", "n3": "unknown"}
    assert story.silence("n3").heartbeat is None


def test_a_follower_never_suspects_another_follower_without_probes(story):
    for second in range(1, 100):
        story.take(status(), at=float(second))
    assert story.detect()["n3"] == "unknown"
    assert story.reason("n3") is Reason.NO_EVIDENCE


def test_heartbeats_reported_by_a_follower_are_counted_but_are_no_evidence(story):
    assert story.detect(status(), answered("n3"), at=1.0)["n3"] == "unknown"
    assert story.table.members["n3"].heartbeats_total == 1


def test_heartbeats_of_an_earlier_term_as_leader_are_no_evidence(story):
    story.take(leading(), at=5.0)
    story.take(answered("n2", age=3.0), at=6.0)
    assert story.silence("n2").heartbeat is None


@examples(
    "end",
    {
        "the node is no longer leader": RoleChanged(role=Role.FOLLOWER),
        "another leader": LeaderChanged(leader_id="n2", leader_address=""),
        "no leader": LeaderChanged(leader_id="", leader_address=""),
        "the source disconnects": StatusLost(),
    },
)
def test_heartbeats_are_no_evidence_after_the_leader_changes(story, end):
    assert story.detect(leading(), answered("n2"), at=1.0)["n2"] == "online"
    assert story.detect(end, at=1.5)["n2"] == "unknown"
    assert story.detect(at=60.0)["n2"] == "unknown", "missing heartbeats of the old leader do not count"


def test_the_same_configuration_again_resets_nothing(story):
    story.take(leading(), answered("n2"), at=1.0)
    assert story.detect(Configuration(servers=(N1, N2, N3), index=1), at=1.1)["n2"] == "online"


def test_a_contact_before_the_leader_was_elected_is_ignored(story):
    """In hashicorp/raft, a granted vote also counts as a contact."""
    story.take(status(contact=0.5), at=1.0)
    assert story.silence("n2").heartbeat is None
    story.take(status(contact=0.5), at=2.0)
    assert story.silence("n2").heartbeat == 0.5


def test_the_same_contact_does_not_extend_the_run(story):
    story.take(status(), at=1.0)
    story.take(status(contact=0.2), at=2.0)
    story.take(status(contact=1.2), at=3.0)
    assert story.table.members["n2"].evidence.run_last_at == 1.8


def test_missing_heartbeats_do_not_count_without_a_recent_status(story):
    """A frozen leader receives no answers to its heartbeats."""
    story.take(leading(), answered("n2"), at=1.0)
    assert story.detect(at=3.5)["n2"] == "suspect", "the node is up, but there was no heartbeat for 2.5 H"
    assert story.detect(at=4.0)["n2"] == "unknown"


def test_the_own_node_is_unknown_after_its_status_source_disconnects(story):
    story.take(status(), at=1.0)
    assert story.detect(StatusLost(), at=1.1)["n1"] == "unknown"
    assert not story.table.node_up(1.1)
    assert story.table.role(1.1) is Role.UNKNOWN


def test_a_leader_that_is_not_a_member_is_no_contact(story):
    story.take(status(leader="n9"), at=1.0)
    story.take(status(leader="n9"), at=2.0)
    assert leader_silence(story.table, 2.0) is None


def test_the_status_of_a_node_outside_the_configuration_is_no_evidence():
    story = Story(N2, N3)
    story.take(status(), at=1.0)
    story.take(StatusLost(), at=1.5)
    assert story.table.own is None
    assert story.detect() == {"n2": "unknown", "n3": "unknown"}


def test_evidence_about_other_servers_adds_no_member(story):
    story.take(leading(), probe("n9"), answered("n9"), HeartbeatFailed(peer="n9"), at=1.0)
    assert set(story.table.members) == {"n1", "n2", "n3"}


def test_failed_heartbeats_are_counted_but_are_no_evidence(story):
    story.take(leading(), answered("n2"), *[HeartbeatFailed(peer="n2")] * 50, at=1.0)
    assert story.table.members["n2"].heartbeat_failures_total == 50
    assert story.detect()["n2"] == "online"


def test_detection_is_less_frequent_while_all_members_are_online_and_were_heard_lately(story):
    assert story.table.detection_interval(0.0) == 0.1
    everyone = (probe("n1"), probe("n2"), probe("n3"))
    story.repeat(3.0, *everyone)
    assert story.table.detection_interval(3.9) == 0.5
    assert story.table.detection_interval(4.0) == 0.1
    story.repeat(4.0, probe("n1"), probe("n2"), refused("n3"))
    assert story.state("n3") is State.OFFLINE
    assert story.table.detection_interval(4.0) == 0.1


@examples("then", {"a voter is silent": (), "a voter refuses": (refused("n3"),)})
def test_an_offline_non_voter_leaves_the_cluster_calm_until_a_voter_fails(then):
    story = Story(N1, N2, N3, replace(N4, suffrage=Suffrage.NONVOTER))
    others = (probe("n1"), probe("n2"))
    story.repeat(3.0, *others, probe("n3"), probe("n4"))
    story.repeat(3.5, *others, probe("n3"), refused("n4"))
    assert (story.state("n4"), story.table.is_calm(3.5)) == (State.SUSPECT, False)
    story.repeat(4.0, *others, probe("n3"), refused("n4"))
    assert (story.state("n4"), story.table.is_calm(4.0)) == (State.OFFLINE, True)
    story.repeat(5.0, *others, refused("n4"), *then)
    assert not story.table.is_calm(5.0)


def test_detection_is_less_frequent_with_more_than_nine_members():
    servers = [replace(N1, id=f"n{number}", address=f"10.0.0.{number}:7000") for number in range(1, 11)]
    assert [Story(*servers[:size]).table.detection_interval(0.0) for size in (9, 10)] == [0.1, 0.25]


def test_the_api_of_the_leader_reports_the_logs_of_the_members(story):
    story.take(MemberLog("n3", 20), MemberLog("n9", 20), at=10.0)
    story.take(MemberLog("n3", 7, age=5.0), at=10.1)
    assert story.table.members["n3"].last_log_index == 20, "the other index is older"
    story.take(MemberLog("n3", 25, age=0.1), at=11.0)
    assert story.table.members["n3"].last_log_index == 25


def test_telemetry_of_an_unknown_node_is_kept():
    story = Story.without_node()
    story.take(MainLoopWorked(), at=1.0)
    assert story.table.node.main_loop_at == 1.0


def test_an_override_ends_when_it_expires_or_is_cleared():
    override = Override(
        set_at=1.0, node="n1", state="online", expires_at=9.0, author="ada", reason="test", peer="n3"
    )
    assert [override.is_active(wall) for wall in (8.9, 9.0)] == [True, False]
    cleared = replace(override, state="")
    assert cleared.cleared
    assert not cleared.is_active(2.0)
