"""The state that a sidecar stores for its next start."""

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import Configuration, NodeIdentity
from raft_exporter.cluster.saved_state import Memory, RememberedMember
from raft_exporter.cluster.states import Reason, State
from tests.cluster.story import (
    MOVED,
    N1,
    N2,
    N3,
    N4,
    Story,
    examples,
    probe,
    reaches,
    refused,
    status,
    unanswered,
    unreachable,
)

WAS_OFFLINE = RememberedMember(
    N3, State.OFFLINE, Reason.REFUSED, state_for=100.0, contact_age=103.0, failures=(100.0,)
)
WAS_ONLINE = RememberedMember(N2, State.ONLINE, Reason.FRESH, state_for=50.0, contact_age=0.1, flapping=True)
MEMORY = Memory(node="n1", members=(WAS_ONLINE, WAS_OFFLINE))


def restarted(memory=MEMORY, age=60.0, story=None):
    """A sidecar that starts at 0 and was stopped for ``age`` seconds."""
    story = story or Story()
    assert story.table.restore(memory, age, 0.0)
    return story


def test_an_online_member_is_unknown_after_a_restart_until_the_first_contact():
    story = restarted()
    detected = story.detected("n2")
    assert (detected.state, detected.reason, detected.since) == (State.UNKNOWN, Reason.RESTORED, 0.0)
    assert story.detect(at=0.1)["n2"] == "unknown"
    assert story.detect(probe("n2"), at=0.2)["n2"] == "online"
    assert not story.detected("n2").restored


def test_an_offline_member_stays_offline_after_a_restart_without_new_evidence():
    story = restarted()
    story.repeat(60.0, probe("n2"), unreachable("n3"))
    assert story.state("n3") is State.OFFLINE
    detected = restarted().detected("n3")
    assert (detected.reason, detected.restored, detected.down) == (Reason.RESTORED, True, True)
    assert detected.since == -160.0, "the state is older than the restart"


def test_an_offline_member_that_is_not_probed_stays_offline_after_a_restart():
    story = restarted()
    assert story.detect(at=3000.0)["n3"] == "offline"
    assert story.detected("n3").restored
    assert story.table.members["n3"].transitions == {}


def test_a_restored_offline_member_that_is_removed_is_shown():
    table = restarted(story=Story.without_node()).table
    table.take(Configuration(servers=(N1, N2)), 0.1)
    table.detect(0.2)
    assert table.members["n3"].removed
    assert table.members["n3"].detected.state is State.OFFLINE


def test_silence_confirms_a_restored_offline_state():
    story = restarted()
    story.repeat(20.0, probe("n2"), unreachable("n3"))
    detected = story.detected("n3")
    assert (detected.reason, detected.restored) == (Reason.SILENT_FOR_ALL, False)
    assert detected.since == -160.0
    assert story.table.members["n3"].transitions == {}


@examples(
    "evidence, state",
    {
        "an answer": (probe("n3"), State.ONLINE),
        "a report with a recent contact": (reaches("n2", "n3"), State.UNKNOWN),
        "silence": (unreachable("n3"), State.OFFLINE),
        "a refusal": (refused("n3"), State.OFFLINE),
        "its host answers": (unanswered("n3"), State.OFFLINE),
        "a report with an old contact": (reaches("n2", "n3", age=2.0), State.OFFLINE),
        "the status of this node": (status(), State.OFFLINE),
    },
)
def test_only_a_contact_contradicts_a_restored_offline_state(evidence, state):
    story = restarted()
    story.detect(at=0.1)
    story.detect(evidence, at=1.0)
    assert story.state("n3") is state
    detected = story.detected("n3")
    assert detected.restored is (state is State.OFFLINE)
    assert detected.since == (-160.0 if state is State.OFFLINE else 1.0)


def test_failures_before_a_restart_count_as_flapping():
    """An old database has only whether a member was flapping."""
    story = restarted(age=100.0)
    assert story.flapping("n2")
    assert not story.flapping("n3")
    story.detect(at=200.0)
    assert not story.flapping("n2")


@examples(
    "memory, age, taken",
    {
        "just now": (MEMORY, 0.0, True),
        "an hour old": (MEMORY, 3600.0, True),
        "older than an hour": (MEMORY, 3600.1, False),
        "from the future": (MEMORY, -0.1, False),
        "of another node": (replace(MEMORY, node="n2"), 60.0, False),
        "without members": (Memory(node="n1", members=()), 60.0, True),
    },
)
def test_a_memory_is_used_only_if_it_is_recent_and_of_the_same_node(story, memory, age, taken):
    assert story.table.restore(memory, age, 0.0) is taken
    assert (story.state("n3") is State.OFFLINE) is (taken and bool(memory.members))


def test_a_member_with_another_address_is_not_restored():
    moved = replace(WAS_OFFLINE, server=MOVED)
    assert restarted(Memory(node="n1", members=(moved,))).state("n3") is State.UNKNOWN


def test_a_new_address_withdraws_a_restored_verdict():
    table = restarted(story=Story.without_node()).table
    assert table.members["n3"].detected.state is State.OFFLINE
    table.take(NodeIdentity(id="n1", address=N1.address), 0.1)
    table.take(Configuration(servers=(N1, N2, MOVED)), 0.2)
    table.detect(0.3)
    detected = table.members["n3"].detected
    assert (detected.state, detected.since) == (State.UNKNOWN, 0.2)
    assert not detected.restored
    assert not detected.down


def test_a_member_that_went_offline_after_the_start_stays_offline_at_a_new_address(story):
    story.repeat(3.0, refused("n3"))
    assert story.detect(Configuration(servers=(N1, N2, MOVED), index=2))["n3"] == "offline"
    assert story.repeat(7.0, probe("n3")) == [(3.5, State.RECOVERING), (6.5, State.ONLINE)]


def test_the_stored_members_are_used_until_a_source_reports_others():
    table = restarted(story=Story.without_node()).table
    assert table.node.id == "n1", "the node can be down"
    assert not table.node.introduced
    assert set(table.members) == {"n1", "n2", "n3"}
    table.take(NodeIdentity(id="n1", address=N1.address), 0.1)
    assert set(table.members) == {"n1", "n2", "n3"}
    table.take(Configuration(servers=(N1, N3, N4)), 0.2)
    assert set(table.members) == {"n1", "n3", "n4"}
    assert table.members["n3"].detected.state is State.OFFLINE


def test_static_members_take_precedence_over_stored_ones():
    table = restarted(story=Story.without_node(N3, N4)).table
    assert set(table.members) == {"n1", "n3", "n4"}
    assert table.members["n3"].detected.state is State.OFFLINE


def test_a_member_of_the_first_configuration_is_restored():
    table = restarted(story=Story.without_node(N2)).table
    table.take(Configuration(servers=(N1, N2, N3)), 5.0)
    detected = table.members["n3"].detected
    assert (detected.state, detected.since) == (State.OFFLINE, -160.0)


@pytest.mark.parametrize("static", [(), (N2, N3)])
def test_another_node_id_withdraws_what_was_restored(static):
    story = restarted(story=Story.without_node(*static))
    story.take(NodeIdentity(id="n7", address="10.0.0.7:7000"), at=0.1)
    assert set(story.table.members) == {"n7", *(each.id for each in static)}
    assert set(story.detect(at=0.2).values()) == {"unknown"}


def test_a_member_with_a_contact_since_the_start_is_not_restored(story):
    story.detect(probe("n3"), at=0.1)
    assert story.table.restore(MEMORY, 60.0, 0.1)
    assert story.state("n3") is State.ONLINE


def test_a_restored_member_that_leaves_and_joins_again_starts_anew():
    story = restarted()
    story.repeat(10.0, probe("n2"), probe("n3"))
    story.take(Configuration(servers=(N1, N2), index=2))
    story.detect(Configuration(servers=(N1, N2, N3), index=3), at=20.0)
    detected = story.detected("n3")
    assert (detected.state, detected.reason, detected.down) == (State.UNKNOWN, Reason.JOINED, False)
    story.take(probe("n3"), at=21.0)
    assert story.detect()["n3"] == "online", "it was not offline since it joined"


def test_a_member_that_joins_an_hour_later_is_not_restored():
    story = restarted(story=Story(N1, N2))
    story.take(Configuration(servers=(N1, N2, N3), index=2), at=3541.0)
    assert story.state("n3") is State.UNKNOWN


def test_the_last_contact_is_known_after_several_restarts():
    story = restarted()
    member = story.table.members["n3"]
    assert (member.contact_age(0.0), member.without_contact(5.0)) == (163.0, 5.0)
    again = restarted(story.table.remember(10.0), age=20.0)
    assert again.table.members["n3"].contact_age(0.0) == pytest.approx(103.0 + 60.0 + 10.0 + 20.0)
    assert again.table.members["n2"].contact_age(0.0) == pytest.approx(0.1 + 60.0 + 10.0 + 20.0)
    assert again.table.members["n1"].contact_age(0.0) is None


def test_remember_and_restore_are_consistent():
    story = Story(N1, N2, N3, N4)
    story.repeat(10.0, probe("n2"), refused("n3"), unreachable("n4"))
    memory = story.table.remember(12.0)
    assert memory.node == "n1"
    rows = {each.server.id: each for each in memory.members}
    assert rows["n3"] == RememberedMember(
        server=N3,
        state=State.OFFLINE,
        reason=Reason.REFUSED,
        state_for=12.0 - story.detected("n3").since,
        contact_age=None,
        down=True,
        failures=(12.0 - story.detected("n3").since,),
        port_answered=False,
    )
    assert rows["n2"].contact_age == 2.0

    later = restarted(memory, 30.0, Story(N1, N2, N3, N4))
    kept = {each.server.id: each for each in later.table.remember(0.0).members}
    for peer, row in rows.items():
        assert kept[peer].server == row.server
        assert kept[peer].failures == pytest.approx([age + 30.0 for age in row.failures])
        assert (kept[peer].state is State.OFFLINE) is (row.state is State.OFFLINE)
        if row.state is State.OFFLINE:
            assert kept[peer].state_for == pytest.approx(row.state_for + 30.0)


def test_a_member_that_was_down_must_recover_after_a_restart():
    was = replace(WAS_ONLINE, state=State.UNKNOWN, reason=Reason.ISOLATED, down=True)
    story = restarted(Memory(node="n1", members=(was,)))
    peer = was.server.id
    story.detect(probe(peer), at=0.5)
    assert story.result(peer) == (State.RECOVERING, Reason.RECOVERING)
    story.repeat(30.0, probe(peer))
    assert story.state(peer) is State.ONLINE


def test_silence_makes_no_member_offline_before_gone_after_after_a_restart():
    """This holds for any stored state."""
    story = restarted(Memory(node="n1", members=(WAS_ONLINE, replace(WAS_OFFLINE, state=State.SUSPECT))))
    changes = story.repeat(5.4, probe("n2"), unreachable("n3"), every=0.1)
    assert State.OFFLINE not in {state for _, state in changes}


def test_the_address_of_the_node_is_restored():
    memory = Memory(node="n1", members=(replace(WAS_ONLINE, server=N1), WAS_OFFLINE))
    node = restarted(memory, story=Story.without_node()).table.node
    assert (node.id, node.address) == ("n1", N1.address)


def test_flapping_and_the_time_in_a_state_are_stored(story):
    for _ in range(5):
        story.repeat(story.now + 3, probe("n2"), refused("n3"))
        story.repeat(story.now + 6, probe("n2"), probe("n3"))
    (stored,) = (each for each in story.table.remember(story.now + 2).members if each.server.id == "n3")
    assert stored.flapping
    assert stored.state_for == pytest.approx(story.now + 2 - story.detected("n3").since)
