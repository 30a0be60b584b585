"""Nodes without an observer: API and telemetry."""

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import (
    LeaderHeard,
    NodeIdentity,
    NodeStatus,
    Outcome,
    Role,
    TelemetryHeard,
    Timer,
)
from raft_exporter.cluster.leadership import leadership, role_of
from raft_exporter.cluster.readings import leader_silence
from raft_exporter.cluster.states import State
from tests.cluster.story import N1, Story, answered, greeted, leading, probe, refused, status, unreachable


def api_status(role, leader=None):
    """The status from an API or from telemetry, without heartbeats."""
    return NodeStatus(role, protocol_version=3, leader_id=leader, heartbeats=False)


LEADS = (api_status(Role.LEADER), TelemetryHeard())


def leader_story():
    """The node is the leader, and telemetry contains the heartbeats that both followers answered."""
    story = Story()
    story.repeat(3.0, *LEADS, answered("n2"), answered("n3"))
    return story


def test_a_leader_is_known_without_a_source_that_names_it():
    story = leader_story()
    assert leadership(story.table, story.now).id == "n1"
    assert role_of(story.table, "n1", story.now) is Role.LEADER
    assert role_of(story.table, "n2", story.now) is Role.FOLLOWER
    story.take(api_status(Role.FOLLOWER), at=3.5)
    assert leadership(story.table, 3.5).id is None
    assert not leadership(story.table, 3.5).exists
    assert role_of(story.table, "n2", 3.5) is Role.UNKNOWN


def test_a_leader_whose_source_does_not_name_the_leader_stays_known():
    story = leader_story()
    story.repeat(60.0, *LEADS)
    assert leadership(story.table, 60.0).id == "n1"
    assert leadership(story.table, 60.0).exists


def test_missing_heartbeats_count_while_telemetry_arrives():
    story = leader_story()
    assert story.detect() == {"n1": "online", "n2": "online", "n3": "online"}
    turns = story.repeat(6.0, *LEADS, answered("n2"))
    assert turns[0] == (5.0, State.SUSPECT)
    assert story.state("n2") is State.ONLINE


@pytest.mark.parametrize("everything", [True, False])
def test_missing_heartbeats_do_not_count_after_telemetry_stops(everything):
    story = leader_story()
    # The API can still be up, but it does not report heartbeats.
    assert story.repeat(40.0, *([] if everything else [api_status(Role.LEADER)])) == [(6.0, State.UNKNOWN)]
    assert story.state("n2") is State.UNKNOWN
    assert not story.table.isolated


def test_the_time_since_the_last_telemetry_is_not_a_time_without_heartbeats():
    story = leader_story()
    story.detect(at=5.5)
    assert not story.table.isolated
    assert [story.rows()[peer].heartbeat for peer in ("n2", "n3")] == [0.0, 0.0]


def test_a_follower_has_a_leader_without_knowing_its_id(story):
    heard = (api_status(Role.FOLLOWER), LeaderHeard(), TelemetryHeard())
    story.repeat(3.0, *heard)
    assert leadership(story.table, 3.0).exists
    assert leadership(story.table, 3.0).id is None
    assert leader_silence(story.table, 3.0) == 0.0
    assert story.silence("n2").heartbeat is None
    story.repeat(6.0, api_status(Role.FOLLOWER), TelemetryHeard())
    assert leader_silence(story.table, 6.0) == 3.0
    assert not leadership(story.table, 6.0).exists


def test_the_api_names_the_leader_and_telemetry_reports_its_heartbeats(story):
    story.repeat(3.0, api_status(Role.FOLLOWER, "n3"), LeaderHeard(), TelemetryHeard())
    assert leadership(story.table, 3.0).id == "n3"
    assert story.silence("n3").heartbeat == 0.0
    assert story.silence("n2").heartbeat is None


def test_a_leader_with_a_recent_contact_is_online_without_telemetry(story):
    contact = replace(api_status(Role.FOLLOWER, "n3"), last_contact=0.7)
    assert story.repeat(3.0, contact) == [(1.5, State.ONLINE)], "an older contact can be from an election"
    assert story.repeat(9.0, api_status(Role.FOLLOWER, "n3")) == [(4.5, State.UNKNOWN)], (
        "missing heartbeats do not count"
    )


def test_a_heartbeat_to_a_candidate_is_no_leader_contact(story):
    story.repeat(1.0, api_status(Role.CANDIDATE, ""), LeaderHeard(), TelemetryHeard())
    assert leader_silence(story.table, 1.0) is None


def test_the_leader_is_unknown_after_a_while_without_reports(story):
    story.repeat(1.0, api_status(Role.FOLLOWER, "n3"))
    assert leadership(story.table, 1.0).id == "n3"
    story.repeat(3.5, api_status(Role.UNKNOWN))
    assert leadership(story.table, 3.5).id == "n3"
    story.repeat(4.5, api_status(Role.UNKNOWN))
    assert leadership(story.table, 4.5).id is None
    assert story.table.node.leader_changes_total == 0


def test_a_source_does_not_reset_values_that_it_does_not_know(story):
    story.take(probe("n1", term=7, last_log_index=20), api_status(Role.FOLLOWER), at=1.0)
    own = story.table.own
    assert (own.term, own.last_log_index) == (7, 20)
    story.take(leading(term=8, last_log_index=21), at=2.0)
    assert (own.term, own.last_log_index) == (8, 21)


def test_raft_reports_times_in_milliseconds_and_the_use_of_its_threads_as_a_share():
    milliseconds = {timer for timer in Timer if timer.unit == 1000}
    assert milliseconds == {Timer.COMMIT, Timer.STORE_LOGS, Timer.APPEND}


def test_a_source_that_knows_only_the_id_does_not_reset_the_address(story):
    story.take(NodeIdentity(id="n1", address=""))
    assert story.table.node.address == N1.address
    story.take(NodeIdentity(id="n9", address=""))
    assert story.table.node.address == ""


@pytest.mark.parametrize(("forgeable", "state"), [(False, State.ONLINE), (True, State.OFFLINE)])
@pytest.mark.parametrize(
    ("refuses", "heard"),
    [
        ("n3", (api_status(Role.LEADER), answered("n3"))),
        ("n3", (api_status(Role.FOLLOWER, "n3"), LeaderHeard())),
        ("n1", (api_status(Role.FOLLOWER),)),
    ],
    ids=["a follower", "the leader", "the own node"],
)
def test_a_closed_port_outweighs_only_forgeable_heartbeats(story, refuses, heard, forgeable, state):
    story.repeat(3.0, probe("n1"), probe("n2"), probe("n3"))
    others = [probe(peer) for peer in ("n1", "n2", "n3") if peer != refuses]
    story.repeat(20.0, *others, refused(refuses), *(replace(each, forgeable=forgeable) for each in heard))
    assert story.state(refuses) is state


def test_one_refusal_outweighs_heartbeats_only_for_a_while(story):
    story.repeat(3.0, probe("n2"), probe("n3"))
    story.take(refused("n3"), at=3.25)
    forgeable = replace(answered("n3"), forgeable=True)
    changes = story.repeat(20.25, *LEADS, probe("n2"), unreachable("n3"), forgeable)
    assert changes == [(3.75, State.SUSPECT), (5.75, State.ONLINE)]


@pytest.mark.parametrize(("paused", "state"), [(True, State.STALLED), (False, State.ONLINE)])
def test_the_heartbeats_of_a_new_leader_are_no_contact_with_the_frozen_one_that_the_api_still_names(
    paused, state
):
    story = Story()
    always = (status(leader="n2", contact=None, heartbeats=False), TelemetryHeard(), greeted("n3"))
    story.repeat(5, *always, LeaderHeard(), greeted("n2"))
    silent = greeted("n2", Outcome.TIMEOUT, waiting=0.5)
    story.repeat(8, *always, silent, *([] if paused else [LeaderHeard()]), every=0.25)
    story.repeat(9, *always, silent, LeaderHeard(), every=0.25)
    assert story.state("n2") is state
