"""Members that join, leave or change their address."""

from msgspec.structs import replace

from raft_exporter.cluster.evidence import (
    Configuration,
    NodeIdentity,
    Outcome,
    ProbeKind,
    Server,
    StatusLost,
    Suffrage,
)
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER, Detected, Reason, State
from raft_exporter.cluster.thresholds import Policy, Thresholds
from tests.cluster.story import (
    MOVED,
    N1,
    N2,
    N3,
    N4,
    POLICY,
    Story,
    answered,
    examples,
    leading,
    probe,
    reaches,
    refused,
    status,
    unreachable,
)


def test_a_member_is_shown_by_its_name_if_no_other_has_it():
    named = [replace(each, name=name) for each, name in ((N1, "db-1"), (N2, "db-2"), (N3, "db-2"), (N4, ""))]
    assert Story(*named).table.names() == {"n1": "db-1", "n2": "n2", "n3": "n3", "n4": "n4"}


def test_static_members_are_used_until_the_node_reports_its_configuration():
    story = Story.without_node(N2, N3)
    assert set(story.table.members) == {"n2", "n3"}
    story.take(NodeIdentity(id="n1", address=N1.address))
    story.take(status(), at=0.5)
    assert {member.server for member in story.table.members.values()} == {N1, N2, N3}
    story.take(Configuration(servers=(N1, N2)), at=1.0)
    assert set(story.table.members) == {"n1", "n2"}


def test_the_own_node_counts_without_an_address():
    story = Story.without_node(N2, N3)
    story.take(NodeIdentity(id="n1", address=""))
    assert story.verdict().quorum.voters == 3


def test_a_static_member_stays_online_if_raft_has_another_address_for_it():
    static = [Server(id=each.id, address=f"{each.id}.example:7000") for each in (N1, N2, N3)]
    story = Story.without_node(*static)
    story.detect(probe("n2"), at=1.0)
    story.take(NodeIdentity(id="n1", address=N1.address), Configuration(servers=(N1, N2, N3)), at=1.1)
    story.detect(at=1.2)
    assert story.state("n2") is State.ONLINE
    assert story.table.members["n2"].server == N2


@examples(
    "static, state",
    {"static": ((N1, N2, N3), State.ONLINE), "only in the Raft configuration": ((), State.SUSPECT)},
)
def test_only_a_static_member_stays_online_if_a_different_id_answers_its_probes(static, state):
    """A static address can be wrong, so the heartbeats to the member's Raft address still count."""
    story = Story.without_node(*static)
    story.take(NodeIdentity(id="n1", address=N1.address), Configuration(servers=(N1, N2, N3)))
    story.repeat(2.0, leading(), probe("n2"), answered("n3"))
    story.repeat(6.0, leading(), probe("n2"), probe("n3", Outcome.BAD_ANSWER, other_id="x"), answered("n3"))
    assert story.state("n3") is state


def test_the_own_node_can_be_a_static_member():
    story = Story.without_node(N1, N2)
    story.take(NodeIdentity(id="n1", address="10.9.9.9:1"))
    assert story.table.members["n1"].server.address == N1.address


def test_the_empty_configuration_of_a_new_node_is_ignored(story):
    story.take(Configuration(servers=()), at=1.0)
    assert set(story.table.members) == {"n1", "n2", "n3"}


def test_a_restarted_node_does_not_bring_back_old_members_until_it_has_a_leader():
    """Its log can be older than what the sidecar knows."""
    story = Story(N1, N2)
    story.take(status(leader="n2"), at=1.0)
    story.take(StatusLost(), at=2.0)
    story.take(NodeIdentity(id="n1", address=N1.address), Configuration(servers=(N1, N2, N3)), at=5.0)
    assert set(story.table.members) == {"n1", "n2"}
    story.take(status(leader=""), at=5.1)
    assert set(story.table.members) == {"n1", "n2"}
    story.take(status(leader="n2"), at=6.0)
    assert set(story.table.members) == {"n1", "n2", "n3"}


def test_a_newer_configuration_replaces_the_one_that_waits_for_a_leader():
    story = Story(N1, N2)
    story.take(status(leader=""), Configuration(servers=(N1, N2, N3)), at=1.0)
    story.take(Configuration(servers=(N1, N2)), status(leader="n2"), at=2.0)
    assert set(story.table.members) == {"n1", "n2"}


def test_a_node_that_reports_no_leaders_changes_the_members_at_once():
    story = Story(N1, N2)
    story.take(status(leader_id=None), Configuration(servers=(N1, N2, N3)), at=1.0)
    assert set(story.table.members) == {"n1", "n2", "n3"}


def test_a_member_that_leaves_is_reported_once(story):
    story.detect(at=0.5)
    story.take(Configuration(servers=(N1, N2)), at=1.0)
    left = [change for change in story.table.detect(1.1) if change.after is None]
    assert [change.peer for change in left] == ["n3"]
    assert not [change for change in story.table.detect(1.2) if change.after is None]
    assert set(story.table.members) == {"n1", "n2"}


def test_only_members_that_join_later_have_a_grace_period():
    story = Story(N1, N2)
    story.take(Configuration(servers=(N1, N2, N3)), at=1.0)
    for step in range(10):
        story.take(refused("n2"), refused("n3"), at=2.0 + step * 0.3)
    states = story.detect()
    assert (states["n2"], states["n3"]) == ("offline", "unknown")
    assert story.reason("n3") is Reason.JOINED
    assert story.detect(refused("n2"), refused("n3"), at=16.5)["n3"] == "offline"


def test_a_new_address_resets_the_evidence_but_not_the_counters(story):
    story.detect(probe("n2"), at=1.0)
    moved = Server(id="n2", address="10.0.0.99:7000", suffrage=Suffrage.NONVOTER)
    story.take(Configuration(servers=(N1, moved, N3)), at=1.1)
    member = story.table.members["n2"]
    assert (member.server, member.contact_age(1.5)) == (moved, 0.5)
    assert member.evidence.main_loop_at == NEVER
    assert member.probes[ProbeKind.RAFT].total == 1
    assert story.detect()["n2"] == "unknown"


def test_the_reported_heartbeat_timeout_sets_the_thresholds():
    story = Story(h=5.0)
    assert story.table.thresholds == Thresholds.of(5.0)
    story.take(NodeIdentity(id="n1", address=N1.address, heartbeat_timeout=None))
    assert story.table.thresholds == Thresholds.of(5.0)


def test_transitions_are_returned_once_and_counted(story):
    story.take(probe("n2"), at=1.0)
    changes = story.table.detect(1.0)
    found = [(each.peer, each.before, each.after) for each in changes]
    unknown = Detected(state=State.UNKNOWN, reason=Reason.NO_EVIDENCE, since=0.0)
    assert found == [("n2", unknown, Detected(state=State.ONLINE, reason=Reason.FRESH, since=1.0))]
    assert story.table.detect(1.1) == []
    assert story.table.members["n2"].transitions == {State.ONLINE: 1}


def test_a_cluster_without_members_has_no_transitions():
    story = Story.without_node()
    assert story.table.detect(1.0) == []
    assert not story.table.isolated
    assert story.table.members == {}


def test_the_grace_period_ends_with_the_first_contact():
    story = Story(N1, N2)
    story.take(Configuration(servers=(N1, N2, N3), index=2), at=1.0)
    story.detect(probe("n3"), at=2.0)
    story.repeat(4.0, probe("n2"), refused("n3"))
    assert story.state("n3") is State.OFFLINE


def test_a_new_member_without_contact_is_unknown_for_the_grace_period():
    story = Story(N1, N2)
    story.detect(Configuration(servers=(N1, N2, N3), index=2), at=1.0)
    changes = story.repeat(30.0, probe("n2"), unreachable("n3"), reaches("n2", "n3"))
    assert changes == [(16.0, State.ASYMMETRIC)]


def test_a_join_is_reported_without_a_grace_period_too():
    table = ClusterState(Thresholds.of(1.0, Policy(join_grace=0.0)), (), 0.0)
    table.take(Configuration(servers=(N1, N2)), 0.0)
    assert not table.detect(0.1)
    table.take(Configuration(servers=(N1, N2, N3)), 1.0)
    (joined,) = table.detect(1.1)
    assert (joined.peer, joined.before) == ("n3", None)


def test_a_member_that_leaves_and_joins_again_starts_anew(story):
    story.take(probe("n3"), at=0.1)
    story.repeat(4.0, probe("n2"), refused("n3"), reaches("n2", "n3"))
    assert story.state("n3") is State.OFFLINE
    story.take(Configuration(servers=(N1, N2), index=2))
    story.take(Configuration(servers=(N1, N2, N3), index=3))
    changes = story.table.detect(4.1)
    assert [(each.peer, each.before is None, each.after is None) for each in changes] == [
        ("n3", False, True),
        ("n3", True, False),
    ]
    detected = story.detected("n3")
    assert (detected.state, detected.reason, detected.down) == (State.UNKNOWN, Reason.JOINED, False)
    assert story.silence("n3").report is None, "the reports about it are removed too"


def test_a_new_address_restarts_the_time_without_contact(story):
    story.repeat(3.0, probe("n2"), refused("n3"))
    story.repeat(8.0, probe("n2"), probe("n3"))
    story.take(Configuration(servers=(N1, N2, MOVED), index=2))
    assert story.repeat(30.0, probe("n2"), unreachable("n3")) == [
        (8.5, State.UNKNOWN),
        (10.0, State.SUSPECT),
        (23.0, State.OFFLINE),
    ]


def test_new_static_members_join_leave_and_move():
    story = Story.without_node(N1, N2)
    story.take(NodeIdentity(id="n1", address=N1.address))
    story.repeat(1.5, probe("n2"))
    assert story.state("n2") is State.ONLINE
    story.table.adopt(POLICY, (N1, N2, N3), 2.0)
    (joined,) = story.table.detect(2.1)
    assert (joined.peer, joined.before) == ("n3", None)
    assert story.reason("n3") is Reason.JOINED
    assert story.state("n2") is State.ONLINE
    story.table.adopt(POLICY, (N1, Server("n2", "10.0.0.9:7000")), 3.0)
    assert set(story.table.members) == {"n1", "n2"}
    assert story.table.members["n2"].server.address == "10.0.0.9:7000"
    assert [change.peer for change in story.table.detect(3.1) if change.after is None] == ["n3"]


def test_new_static_members_are_ignored_if_the_configuration_is_known(story):
    story.table.adopt(POLICY, (N1, Server("n9", "10.0.0.9:7000")), 1.0)
    assert set(story.table.members) == {"n1", "n2", "n3"}


def test_new_thresholds_keep_the_reported_heartbeat_timeout():
    table = ClusterState(POLICY, (N1, N2), 0.0)
    table.adopt(Thresholds.of(0.75, Policy(suspect_after=3.0)), (N1, N2), 1.0)
    assert (table.thresholds.heartbeat_timeout, table.thresholds.suspect_after) == (0.75, 2.25)
    table.take(NodeIdentity(id="n1", address=N1.address, heartbeat_timeout=0.5), 2.0)
    assert table.thresholds.suspect_after == 1.5
    table.adopt(Thresholds.of(9.0, Policy(suspect_after=5.0)), (N1, N2), 3.0)
    assert (table.thresholds.heartbeat_timeout, table.thresholds.suspect_after) == (0.5, 2.5)


# a member that was offline when the cluster removed it


def lost():
    """n3 is offline, and an autopilot removes it."""
    story = Story()
    story.repeat(4.0, leading(), probe("n2"), refused("n3"))
    story.detect(at=4.1)
    story.take(leading(), Configuration(servers=(N1, N2), index=2))
    return story


def test_a_member_that_was_removed_while_offline_is_shown_but_is_no_voter():
    story = lost()
    (left,) = story.table.detect(4.2)
    assert (left.peer, left.after) == ("n3", None)
    assert story.table.members["n3"].removed
    assert story.state("n3") is State.OFFLINE
    story.run(5.0, leading(), probe("n2"), refused("n3"))
    quorum = story.verdict().quorum
    assert (quorum.voters, quorum.failure_tolerance) == (2, 0)
    assert story.repeat(60.0, leading(), probe("n2"), refused("n3")) == [], "its series continue"


def test_a_member_that_leaves_in_order_is_dropped_even_if_its_port_closes_first(story):
    story.repeat(4.0, leading(), probe("n2"), probe("n3"))
    story.repeat(5.0, leading(), probe("n2"), refused("n3"))
    assert story.state("n3") is State.OFFLINE
    story.detect(Configuration(servers=(N1, N2), index=2))
    assert set(story.table.members) == {"n1", "n2"}


def test_the_own_node_is_no_member_after_its_removal_even_if_it_is_offline(story):
    story.repeat(5.0, refused("n1"), probe("n2"), probe("n3"))
    story.take(Configuration(servers=(N2, N3), index=2))
    assert story.table.own is None


@examples(
    "evidence",
    {
        "it is replaced": Configuration(servers=(N1, N2, N4), index=3),
        "it answers again": probe("n3"),
    },
)
def test_a_removed_member_is_shown_until(evidence):
    story = lost()
    story.detect(at=5.0)
    assert "n3" in story.table.members
    story.repeat(60.0, leading(), probe("n2"), evidence)
    assert "n3" not in story.table.members


def test_a_removed_member_is_shown_until_the_smaller_size_is_accepted():
    story = lost()
    assert "n3" in story.detect(leading(), at=100_000.0)
    story.table.roster.configured = 2
    story.detect(at=100_001.0)
    assert "n3" not in story.table.members


def test_the_report_of_a_removed_member_is_ignored():
    story = lost()
    story.take(reaches("n3", "n2"))
    assert story.table.reports.latest() == {}


def test_a_membership_change_removes_only_the_reports_of_members_that_leave():
    story = Story(N1, N2, N3, N4)
    story.take(reaches("n2", "n3"), reaches("n4", "n3"))
    story.take(Configuration(servers=(N1, N2, N3), index=2))
    assert set(story.table.reports.latest()) == {"n2"}


def test_a_membership_change_makes_no_member_unknown(story):
    assert story.detect(leading(), answered("n2"), at=1.0)["n2"] == "online"
    assert story.detect(Configuration(servers=(N1, N2), index=2), at=1.5)["n2"] == "online"
