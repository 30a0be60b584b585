"""The node beside the sidecar: role, leader and quorum."""

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import (
    Configuration,
    LeaderChanged,
    LeaderHeard,
    NodeIdentity,
    Role,
    RoleChanged,
    Server,
    StatusLost,
    Suffrage,
    TelemetryHeard,
    Timed,
    Timer,
)
from raft_exporter.cluster.leadership import leadership, role_of
from raft_exporter.cluster.readings import leader_silence
from raft_exporter.cluster.states import State
from raft_exporter.health.observing.voter_input import VoterInput
from raft_exporter.health.verdict.failure_tolerance import Quorum, quorum_of
from raft_exporter.health.verdict.standing import Standing, Voter
from raft_exporter.views.cluster_view import node_view
from tests.cluster.story import N1, N2, N3, Story, examples, leading, probe, status, unanswered

ONLINE, OFFLINE, UNKNOWN = State.ONLINE, State.OFFLINE, State.UNKNOWN
STANDINGS = {
    ONLINE: Voter(Standing.COUNTS, takes_part=True),
    OFFLINE: Voter(Standing.LOST),
    UNKNOWN: Voter(Standing.UNKNOWN),
}


def test_elections_and_leader_changes_are_counted(story):
    story.take(status(), at=1.0)
    assert (story.table.node.elections_total, story.table.node.leader_changes_total) == (0, 0)
    story.take(RoleChanged(role=Role.CANDIDATE), LeaderChanged(leader_id="", leader_address=""), at=2.0)
    story.take(RoleChanged(role=Role.CANDIDATE), at=2.1)
    story.take(RoleChanged(role=Role.LEADER), LeaderChanged(leader_id="n1", leader_address=""), at=3.0)
    assert (story.table.node.elections_total, story.table.node.leader_changes_total) == (1, 1)


LOST = LeaderChanged(leader_id="", leader_address="")


@examples(
    "evidence, changes",
    {
        "same leader, same term": ([LOST, status()], 0),
        "same leader, reported without a term": ([LOST, LeaderChanged("n2", ""), status()], 0),
        "a new leader, at first known by its address": (
            [LeaderChanged("new:7000", "new:7000"), LeaderChanged("n3", "new:7000")],
            1,
        ),
        "same leader, new term": ([LOST, status(term=4)], 1),
        "same leader, new term, contact never lost": ([status(term=4)], 1),
        "new leader": ([status(leader="n3", term=4)], 1),
        "new leader, reported twice": ([LeaderChanged("n3", ""), status(leader="n3", term=4)], 1),
        "the term changes before the leader": ([status(term=4), status(leader="n3", term=4)], 1),
        "a source without terms": ([status(leader="n3", term=None), status(term=None)], 2),
    },
)
def test_only_a_new_leader_or_term_is_a_leader_change(story, evidence, changes):
    story.take(status(), at=1.0)
    story.take(*evidence, at=2.0)
    assert story.table.node.leader_changes_total == changes


def test_a_change_that_is_older_than_the_status_is_ignored(story):
    """The observer sends queued changes after the status when the sidecar returns."""
    story.take(NodeIdentity(id="n1", address=N1.address), status(), at=60.0)
    story.take(RoleChanged(role=Role.LEADER, age=50.0), LeaderChanged("n1", "", age=50.0), at=60.1)
    assert (story.table.node.role, story.table.node.leader_id) == (Role.FOLLOWER, "n2")
    story.take(status(), at=60.2)
    story.take(RoleChanged(role=Role.CANDIDATE, age=0.15), at=60.3)
    assert story.table.node.role is Role.CANDIDATE, "a change after the connection counts"


def test_only_known_roles_are_reported(story):
    roles = [role_of(story.table, peer, 0.0) for peer in ("n1", "n2", "n3")]
    assert roles == [Role.UNKNOWN] * 3
    story.take(status(), at=1.0)
    roles = [role_of(story.table, peer, 1.0) for peer in ("n1", "n2", "n3")]
    assert roles == [Role.FOLLOWER, Role.LEADER, Role.FOLLOWER]


def test_leader_silence_uses_the_main_loop_of_a_leader_and_the_leader_contact_of_a_follower():
    follower = Story()
    follower.take(status(), at=1.0)
    follower.take(status(contact=0.3), at=2.0)
    assert leader_silence(follower.table, 2.0) == pytest.approx(0.3)
    leader = Story()
    leader.take(leading(), at=1.0)
    leader.take(leading(), at=9.0)
    assert leader_silence(leader.table, 9.0) is None, "its own status proves nothing"
    risen = Story()
    risen.take(status(), at=1.0)
    risen.take(status(contact=0.3), leading(), at=2.0)
    assert leader_silence(risen.table, 60.0) is None, "no probe has asked its main loop"
    leader.take(probe("n1", age=0.5), at=10.0)
    assert leader_silence(leader.table, 10.0) == 0.5


def test_main_loop_silence_counts_from_the_first_probe_on(story):
    assert node_view(story.table, 5.0).main_loop_silence_seconds is None
    story.take(unanswered("n1"), at=6.0)
    assert node_view(story.table, 6.0).main_loop_silence_seconds == 6.0
    story.take(probe("n1"), at=7.0)
    assert node_view(story.table, 7.5).main_loop_silence_seconds == 0.5
    story.take(Configuration(servers=(N2, N3)), at=8.0)
    assert node_view(story.table, 8.0).main_loop_silence_seconds is None
    story.take(Configuration(servers=(N1, N2)), unanswered("n1"), at=9.0)
    assert node_view(story.table, 9.5).main_loop_silence_seconds == 0.5


def test_an_identity_is_no_evidence():
    story = Story.without_node()
    story.take(NodeIdentity(id="n1", address=N1.address))
    assert not story.table.inputs.heard
    story.take(StatusLost())
    story.take(NodeIdentity(id="n1", address=N1.address))
    assert story.table.inputs.heard


def test_the_samples_of_a_timer_are_added(story):
    story.take(Timed(Timer.COMMIT, 2, 0.25), Timed(Timer.COMMIT, 2, 0.5), Timed(Timer.COMMIT, 0, 0.0))
    assert story.table.node.timers == {Timer.COMMIT: (4, 0.75)}
    assert story.table.node.latest(Timer.COMMIT, 1.0) == 0.25


def test_only_voters_count_in_the_quorum():
    observer = Server(id="n4", address="10.0.0.4:7000", suffrage=Suffrage.NONVOTER)
    story = Story(N1, N2, N3, observer)
    story.run(2.0, leading(), probe("n2"), probe("n4"))
    assert story.verdict().quorum == Quorum(3, 2, 2, 1, None)


def test_an_unknown_voter_is_no_failure():
    assert Story.without_node().verdict().quorum is None, "no member is known"
    story = Story(N1, N2)
    story.run(60.0, leading(), every=1.0)
    assert story.verdict().quorum == Quorum(
        voters=2, quorum=2, voters_online=1, voters_unknown=1, failure_tolerance=None
    )
    story.run(60.5, leading(), probe("n2"))
    assert story.verdict().quorum == Quorum(2, 2, 2, 0, 0)


def test_up_depends_on_the_status_or_else_on_the_probe(story):
    assert not story.up(0.0)
    story.take(probe("n1"), at=1.0)
    assert story.up(1.0)
    assert not story.up(3.0)
    story.take(status(), at=3.0)
    story.take(StatusLost(), probe("n1"), at=3.1)
    assert not story.up(3.1), "the status source takes precedence over the probe"


@pytest.mark.parametrize(
    ("states", "expected", "lost"),
    [
        ([ONLINE], Quorum(1, 1, 1, 0, 0), False),
        ([OFFLINE], Quorum(1, 1, 0, 0, -1), True),
        ([ONLINE] * 2, Quorum(2, 2, 2, 0, 0), False),
        ([ONLINE] * 3, Quorum(3, 2, 3, 0, 1), False),
        ([ONLINE] * 4, Quorum(4, 3, 4, 0, 1), False),
        ([ONLINE] * 5, Quorum(5, 3, 5, 0, 2), False),
        ([ONLINE, *[OFFLINE] * 4], Quorum(5, 3, 1, 0, -2), True),
        ([ONLINE] * 7, Quorum(7, 4, 7, 0, 3), False),
        ([ONLINE, ONLINE, UNKNOWN], Quorum(3, 2, 2, 1, None), False),
        ([ONLINE, UNKNOWN, UNKNOWN], Quorum(3, 2, 1, 2, None), False),
        ([ONLINE, OFFLINE, UNKNOWN], Quorum(3, 2, 1, 1, None), False),
        ([ONLINE, OFFLINE, OFFLINE, OFFLINE, UNKNOWN], Quorum(5, 3, 1, 1, None), True),
    ],
)
def test_quorum_arithmetic(states, expected, lost):
    story = Story(*(Server(f"n{number}", f"10.0.0.{number}:7000") for number in range(1, len(states) + 1)))
    voters = {peer: STANDINGS[state] for peer, state in zip(story.table.members, states, strict=True)}
    for member, state in zip(story.table.members.values(), states, strict=True):
        member.detected = replace(member.detected, state=state)
    assert quorum_of(VoterInput.of(story.table, story.now), voters) == replace(expected, lost=lost)


def test_a_new_leader_has_no_term_until_it_reports_one(story):
    story.take(status(), at=1.0)
    assert story.table.own.term == 3
    story.take(RoleChanged(role=Role.LEADER), at=1.1)
    assert story.table.own.term is None
    story.take(leading(term=4), at=2.0)
    story.take(RoleChanged(role=Role.LEADER), at=2.1)
    assert story.table.own.term == 4


def test_old_evidence_counts_from_when_it_was_observed(story):
    story.take(status(age=10.0), at=20.0)
    assert not story.table.node_up(20.0)
    assert story.table.role(20.0) is Role.UNKNOWN
    story.take(LeaderHeard(age=4.0), TelemetryHeard(age=5.0), at=20.0)
    assert (story.table.node.leader_heartbeat_at, story.table.node.telemetry_at) == (16.0, 15.0)


def test_a_node_is_up_for_three_t_after_its_status():
    story = Story(h=0.5)
    story.take(status(), at=1.0)
    assert [story.table.node_up(at) for at in (2.4, 2.5)] == [True, False]


@pytest.mark.parametrize("source", [status(leader_address="b:1"), LeaderChanged("n2", "b:1")])
def test_the_address_of_the_leader_is_known(story, source):
    story.take(status(leader="n3"), source, at=1.0)
    assert (leadership(story.table, 1.0).id, story.table.node.leader_address) == ("n2", "b:1")


def test_a_leader_that_does_not_name_itself_leads(story):
    story.take(replace(status(Role.LEADER), leader_id=None), at=1.0)
    assert (leadership(story.table, 1.0).id, story.table.node.leader_address) == ("n1", N1.address)
    story.take(replace(status(Role.LEADER, term=4), leader_id=None), at=2.0)
    assert story.table.node.leader_changes_total == 1


def test_an_override_changes_the_shown_state(story):
    story.repeat(2.0, probe("n2"))
    story.override("n2", "offline")
    assert (story.state("n2"), story.table.shown_state("n2")) == (ONLINE, OFFLINE)
