"""The evidence from telemetry: heartbeats, roles and ages."""

import pytest

from raft_exporter.cluster.evidence import (
    HeartbeatsAnswered,
    LeaderHeard,
    NodeStatus,
    Role,
    RoleChanged,
    TelemetryHeard,
)
from raft_exporter.cluster.histogram import BOUNDS
from raft_exporter.sources.telemetry.heartbeats import Form
from tests.sources.telemetry.listener import Listener


@pytest.fixture
def three():
    return Listener()


def test_heartbeats_are_collected_by_peer_and_reported_once(three):
    telemetry = three.telemetry
    telemetry.heartbeat("n2", 0.0004, at=10.0)
    telemetry.heartbeat("n2", 0.02, at=10.2)
    telemetry.heartbeat("n3", 99.0, at=10.1)
    three.update(10.5)
    two, other = three.of(HeartbeatsAnswered)
    assert (two.peer, two.count) == ("n2", 2)
    assert two.total == pytest.approx(0.0204)
    assert two.age == pytest.approx(0.3)
    assert two.buckets == (1, 0, 0, 0, 0, 1, *[0] * (len(BOUNDS) - 5))
    assert (other.peer, other.buckets[-1]) == ("n3", 1)
    assert three.update(10.6) == []


def test_heartbeats_of_several_scrapes_add_up(three):
    buckets = [0, 3, *[0] * (len(BOUNDS) - 1)]
    three.telemetry.heartbeats("n2", 3, 0.003, buckets, at=1.0, form=Form.EXACT)
    three.telemetry.heartbeats("n2", 0, 0.0, [], at=1.0, form=Form.EXACT)
    three.telemetry.heartbeat("n2", 0.001, at=0.9)
    three.update(1.0)
    (answered,) = three.of(HeartbeatsAnswered)
    assert (answered.count, answered.buckets[1], answered.age) == (4, 4, 0.0)


def test_the_role_is_reported_before_the_heartbeats(three):
    three.telemetry.state(Role.LEADER, at=0.9)
    three.telemetry.heartbeat("n2", 0.001, at=1.0)
    kinds = [type(each) for each in three.update(1.25)]
    assert kinds == [RoleChanged, NodeStatus, HeartbeatsAnswered, TelemetryHeard]
    assert three.of(NodeStatus) == [NodeStatus(role=Role.LEADER, age=0.25, heartbeats=False)]


def test_telemetry_reports_no_state_if_another_source_does():
    listener = Listener()
    listener.reports_role = False
    listener.telemetry.state(Role.LEADER, at=1.0)
    listener.telemetry.leader_heard(at=1.0)
    listener.telemetry.heartbeat("n2", 0.001, at=1.0)
    assert [type(each) for each in listener.update(1.0)] == [HeartbeatsAnswered, LeaderHeard, TelemetryHeard]
    listener.reports_role = True
    listener.telemetry.heard(at=1.1)
    assert [type(each) for each in listener.update(1.1)] == [NodeStatus, TelemetryHeard]


def test_silence_gives_no_evidence(three):
    assert three.update(1.0) == []
    three.telemetry.leader_heard(at=1.0)
    three.update(1.0)
    assert three.update(2.0) == []
    assert three.update(30.0) == []


def test_an_election_within_one_turn_is_reported(three):
    for entered in (Role.FOLLOWER, Role.CANDIDATE, Role.LEADER):
        three.telemetry.state(entered, at=1.0)
    three.update(1.5)
    statuses = three.of(RoleChanged)
    assert [each.role for each in statuses] == [Role.FOLLOWER, Role.CANDIDATE, Role.LEADER]
    assert {each.age for each in statuses} == {0.5}


def test_the_number_of_reported_state_changes_is_limited(three):
    for i in range(1000):
        three.telemetry.state(Role.LEADER if i == 999 else Role.CANDIDATE, at=1.0)
    three.update(1.0)
    assert len(three.of(RoleChanged)) == 16
    assert three.of(RoleChanged)[-1].role is Role.LEADER


UNKNOWN, FOLLOWER, CANDIDATE, LEADER = Role.UNKNOWN, Role.FOLLOWER, Role.CANDIDATE, Role.LEADER
ROLES = {
    "a role is unknown until it is proven": [(1, "other", UNKNOWN), (2, "heartbeat", FOLLOWER)],
    "a candidate becomes follower": [
        (1, "candidate", CANDIDATE),
        (9, "other", CANDIDATE),
        (9.5, "heartbeat", FOLLOWER),
    ],
    "a candidate rejects the heartbeats that have waited during its pause": [
        (1, "candidate heartbeat", CANDIDATE),
        (1.4, "heartbeat heartbeat", CANDIDATE),
        (1.5, "follower", FOLLOWER),
    ],
    "late answers do not make a former leader the leader": [
        (1, "n2", LEADER),
        (2, "follower", FOLLOWER),
        (2.5, "n2 n3", FOLLOWER),
    ],
    "a leader is detected without its state change": [
        (1, "candidate", CANDIDATE),
        (2, "n2 n2 n2 n2", LEADER),
    ],
    "heartbeats of a former leader do not change the role": [
        (1, "leader", LEADER),
        *((at, "heartbeat heartbeat n2", LEADER) for at in (2, 2.2, 2.4, 2.6)),
    ],
    "three heartbeats of a leader make a leader a follower": [
        (1, "leader", LEADER),
        (2, "heartbeat heartbeat", LEADER),
        (2.2, "heartbeat", FOLLOWER),
    ],
    "a reported role is valid while there is telemetry": [
        (1, "leader", LEADER),
        *((at, "other", LEADER) for at in range(2, 60)),
        (70, "other", UNKNOWN),
    ],
    "a role that answers proved expires": [
        (1, "n2", LEADER),
        (4, "n2", LEADER),
        (14, "other", LEADER),
        (14.5, "other", UNKNOWN),
    ],
    "a role that heartbeats proved expires": [
        (1, "heartbeat", FOLLOWER),
        (4, "heartbeat", FOLLOWER),
        (14, "other", FOLLOWER),
        (14.5, "other", UNKNOWN),
    ],
}
"""Each step: the time, what telemetry shows, and the role after that.

Telemetry shows a state that the node enters, a peer that answers, a heartbeat of a leader, or another metric.
"""


@pytest.mark.parametrize("steps", ROLES.values(), ids=ROLES)
def test_the_role_follows_from_states_and_heartbeats(three, steps):
    for at, shown, role in steps:
        for word in shown.split():
            if word == "other":
                three.telemetry.heard(at)
            elif word == "heartbeat":
                three.telemetry.leader_heard(at)
            elif word in three.members:
                three.telemetry.heartbeat(word, 0.001, at)
            else:
                three.telemetry.state(Role(word), at)
        assert three.role(at) is role, at


@pytest.mark.parametrize(
    ("form", "text", "member", "reason"),
    [
        (Form.EXACT, "10.0.0.1:4647", "10.0.0.1:4647", None),
        (Form.STATSD, "10.0.0.1_4647", "10.0.0.1:4647", None),
        (Form.PROMETHEUS, "10_0_0_1:4647", "10.0.0.1:4647", None),
        (Form.STATSD, "a.b", "a.b", None),
        (Form.EXACT, "a_b", "a_b", None),
        (Form.STATSD, "a_b", None, "ambiguous_peer"),
        (Form.PROMETHEUS, "a_b", None, "ambiguous_peer"),
        (Form.STATSD, "a:b", None, "unknown_peer"),
        (Form.EXACT, "a", None, "unknown_peer"),
        (Form.STATSD, "", None, "unknown_peer"),
    ],
)
def test_a_peer_is_found_by_its_name_in_each_sink_unless_that_is_ambiguous(form, text, member, reason):
    listener = Listener("10.0.0.1:4647", "a:b", "a_b", "a b", "a.b")
    listener.telemetry.heartbeats(text, 1, 0.0, [], at=1.0, form=form)
    listener.update(1.0)
    assert (listener.heartbeats, listener.rejected) == (({member: 1}, {}) if member else ({}, {reason: 1}))


def test_members_are_updated_at_each_turn(three):
    three.telemetry.heartbeat("n4", 0.001, at=1.0)
    three.members[:] = ["n1", "n4"]
    three.update(1.0)
    three.telemetry.heartbeat("n4", 0.001, at=1.1)
    three.telemetry.heartbeat("n2", 0.001, at=1.1)
    three.update(1.2)
    assert three.heartbeats == {"n4": 1}
    assert three.rejected == {"unknown_peer": 2}
