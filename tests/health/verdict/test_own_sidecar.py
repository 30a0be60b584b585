"""A Raft port that answers only members: the sidecar of each member reports its state and its log."""

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import (
    Configuration,
    MainLoopWorked,
    MemberLog,
    NodeStatus,
    Outcome,
    ReportedLog,
    Role,
    Server,
)
from raft_exporter.cluster.observation import Entries, SeenMember, SidecarObservation
from raft_exporter.cluster.observation_log import Author
from raft_exporter.cluster.states import Reason, State
from raft_exporter.health.advice.recovery import runs
from raft_exporter.health.advice.restart import restart_advice
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.views.cluster_view import cluster_view
from tests.cluster.story import (
    FIVE,
    N1,
    N2,
    N3,
    Story,
    answered,
    examples,
    leading,
    names_all,
    probe,
    refused,
    report,
    row,
    status,
    unanswered,
    unreachable,
)


def closed(peer, **more):
    """A probe that the port closes without an answer."""
    return probe(peer, Outcome.BAD_ANSWER, **more)


def witness(peer, index=10, age=0.5, **more):
    """The report of a sidecar whose node has sent its status."""
    return report(peer, row(peer, silence=age, heartbeat=age), log=ReportedLog(index, age, 3), **more)


OTHERS = status(), closed("n1"), closed("n2"), witness("n2")
N3_WORKS = closed("n3"), witness("n3")


@pytest.fixture
def story():
    """Return the sidecar of the follower n1 in a healthy cluster of three, without the key of a server."""
    story = Story()
    story.run(70.0, *OTHERS, *N3_WORKS)
    return story


def advice(story, peer):
    return restart_advice(story.table, story.health, peer, story.now)


def test_an_open_port_and_the_report_of_its_sidecar_make_a_member_online(story):
    assert (story.verdict().status, story.verdict().quorum.failure_tolerance) == ("ok", 1)
    assert (story.table.members["n3"].last_log_index, story.table.members["n3"].term) == (10, 3)
    assert advice(story, "n2").safe


def test_a_killed_member_is_offline_at_once_and_online_after_its_restart(story):
    assert story.repeat(72.0, *OTHERS, refused("n3")) == [(70.5, State.SUSPECT), (71.0, State.OFFLINE)]
    assert [state for _, state in story.repeat(80.0, *OTHERS, *N3_WORKS)] == [State.RECOVERING, State.ONLINE]


def test_a_frozen_member_is_stalled_and_then_offline(story):
    frozen = story.repeat(85.0, *OTHERS, unanswered("n3"))
    assert frozen == [(72.0, State.STALLED), (80.0, State.OFFLINE)]
    assert story.repeat(90.0, *OTHERS, *N3_WORKS)[-1][1] is State.ONLINE


def test_a_broken_link_is_no_failure_of_the_member(story):
    leader = report("n2", row("n2", heartbeat=0.1), row("n3", heartbeat=0.1))
    story.repeat(80.0, *OTHERS, leader, unreachable("n3"))
    assert story.state("n3") is State.ASYMMETRIC


@pytest.mark.parametrize("before", [N3_WORKS, (refused("n3"),)], ids=["online", "offline"])
def test_an_open_port_alone_proves_nothing(story, before):
    story.run(75.0, *OTHERS, *before)
    story.run(100.0, *OTHERS, closed("n3"))
    assert story.result("n3") == (State.UNKNOWN, Reason.BAD_ANSWER)
    assert story.names() == set()


@pytest.mark.parametrize(
    "evidence", [[witness("n2", isolated=True)], []], ids=["its sidecar runs", "it does not"]
)
def test_a_survivor_is_not_lost_if_most_hosts_are_destroyed(evidence):
    story, gone = Story(*FIVE), [unreachable(each.id) for each in FIVE[2:]]
    story.run(30.0, status(leader=""), closed("n1"), closed("n2"), *gone, *evidence)
    assert story.table.isolated
    assert (story.state("n2") is State.ONLINE) == bool(evidence)
    members = cluster_view(story.table, story.now, 0.0, story.health).members
    assert [each.id for each in members if runs(each)] == ["n1", "n2"]


def test_a_slow_api_does_not_interrupt_the_contact(story):
    assert story.repeat(74.0, *OTHERS, closed("n3")) == []


def test_sidecars_do_not_confirm_each_other(story):
    story.run(80.0, *OTHERS, closed("n3"))
    assert "n3" not in story.rows()


def test_another_server_at_the_address_is_not_the_member(story):
    story.run(80.0, *OTHERS, closed("n3", other_id="x"), witness("n3"))
    assert story.state("n3") is not State.ONLINE


def test_a_port_that_refuses_the_old_certificate_is_no_failure():
    story = Story()
    story.run(5.0, status(), probe("n1"), probe("n2"), probe("n3"))
    assert story.run(60.0, *OTHERS, *N3_WORKS) == []
    assert story.verdict().quorum.failure_tolerance == 1


def test_an_unknown_log_is_not_safe(story):
    without_log = closed("n3"), report("n3", row("n3", heartbeat=0.1))
    story.run(85.0, *OTHERS, *without_log)
    assert advice(story, "n2").reasons == (
        "The sidecar can't see the log of n3, so it may be behind. Ask again in a few seconds.",
    )
    story.run(110.0, *OTHERS, *without_log)
    assert "doctor" in advice(story, "n2").reasons[0]
    assert advice(story, "n3").safe
    assert story.verdict().quorum.failure_tolerance is None
    story.run(115.0, leading(), closed("n1"), refused("n2"), *without_log)
    assert story.verdict().quorum.failure_tolerance == 0


def test_a_member_whose_probe_is_open_is_not_ready(story):
    story.detect(unanswered("n3"))
    assert advice(story, "n2").reasons[0] == "n3 has not answered the last probe."


def test_the_names_in_a_report_are_kept(story):
    named = Configuration((N1, Server("n2", N2.address, name="x"), Server("n3", N3.address, name="c.global")))
    story.detect(witness("n3", configuration=named), Configuration((N1, N2, N3)))
    assert story.table.names() == {"n1": "n1", "n2": "x", "n3": "c.global"}


def busy(story, until, n3):
    """Let the leader n1 store ten entries per second. ``n3`` returns the evidence for the leader's index."""
    raised = []
    while story.now < until:
        index = 100 + int(10 * story.now)
        own = leading(last_log_index=index, commit_index=index, applied_index=index)
        raised += story.run(
            story.now + 0.5, own, closed("n1"), closed("n2"), witness("n2", index, 0), *n3(index)
        )
    return raised


def level(index):
    return closed("n3"), witness("n3", index, 0)


def test_the_age_of_a_report_is_no_lag():
    """On Vault, the leader knows the log of a follower every five seconds."""
    story = Story()

    def reports(_):
        at = story.now // 5 * 5
        return closed("n3"), answered("n3"), MemberLog("n3", 100 + int(10 * at), story.now - at)

    busy(story, 10.0, reports)
    while story.now < 40:
        busy(story, story.now + 0.5, reports)
        assert advice(story, "n2").safe


def test_the_log_that_a_member_reports_comes_before_what_the_leader_knows(story):
    story.detect(MemberLog("n3", 7))
    assert story.table.members["n3"].last_log_index == 10


def test_the_answer_to_a_probe_comes_before_a_report_of_the_committed_entries(story):
    story.detect(probe("n3", last_log_index=12), witness("n3", 10, age=0))
    assert story.table.members["n3"].last_log_index == 12


INSTALLS = {
    "its sidecar sees the snapshot": (closed("n3"), witness("n3", 300, installing_snapshot=True)),
    "its log stands still": (closed("n3"), witness("n3", 300)),
    "its main loop hangs": (closed("n3"), report("n3", row("n3", heartbeat=0.1, raft=3.0, unanswered=True))),
}


@pytest.mark.slow
@pytest.mark.parametrize("evidence", INSTALLS.values(), ids=INSTALLS)
def test_a_voter_that_installs_a_snapshot_is_missing_and_has_time_for_it(evidence):
    story = Story()
    busy(story, 20.0, level)
    busy(story, 30.0, lambda _: [refused("n3")])
    while story.now < 108:
        busy(story, story.now + 0.5, lambda _: evidence)
        assert story.verdict().quorum.failure_tolerance == 0
        assert not advice(story, "n2").safe
        assert "quorum_at_risk" not in story.names()
        if 44 < story.now < 80:
            assert names_all(advice(story, "n3").reasons[0], "n3", "start over")
    busy(story, 125.0, lambda _: evidence)
    risk, warning = story.summaries()[:2]
    has_sign = evidence[1].installing_snapshot
    assert all(names_all(each, "n3", "snapshot" if has_sign else "not caught up") for each in (risk, warning))
    assert {each.cause.name for each in story.active} == {"snapshot" if has_sign else "behind"}
    assert advice(story, "n3").safe is not has_sign, "without a sign, the wait for a snapshot has ended"
    busy(story, 130.0, level)
    assert (story.names(), advice(story, "n2").safe) == (set(), True)


def test_the_end_of_a_snapshot_raises_no_alert():
    story = Story(h=5.0)
    busy(story, 20.0, level)
    busy(story, 30.0, lambda _: [refused("n3")])
    raised = busy(story, 70.0, lambda _: INSTALLS["its log stands still"]) + busy(story, 90.0, level)
    assert raised == []


def test_two_of_three_voters_that_install_a_snapshot_are_no_quorum():
    story = Story()
    story.run(5.0, *OTHERS, *N3_WORKS)
    installs = [
        each for peer in ("n2", "n3") for each in (closed(peer), witness(peer, installing_snapshot=True))
    ]
    story.run(30.0, leading(), closed("n1"), *installs)
    assert story.verdict().writes is not True
    assert "quorum_lost" in story.names()


def without_log(_):
    """n3 runs, but its sidecar can't read its log, as when the server rejects the token."""
    return closed("n3"), report("n3", row("n3", heartbeat=0.1))


def test_a_member_whose_log_was_never_known_has_caught_up_after_some_time():
    story = Story()
    busy(story, 20.0, without_log)
    busy(story, 30.0, lambda _: [refused("n3")])
    busy(story, 40.0, without_log)
    assert story.health.trends.log.returning
    assert busy(story, 130.0, without_log) == []
    assert (story.verdict().status, story.verdict().quorum.failure_tolerance) == ("ok", None)


def test_a_token_that_was_invalid_before_a_restart_causes_no_page():
    story = Story()
    busy(story, 20.0, level)
    busy(story, 40.0, without_log)
    busy(story, 50.0, lambda _: [refused("n3")])
    assert busy(story, 150.0, without_log) == []


def returned_without_log(*evidence):
    """n3 has paged in an idle cluster, so its last known log is that of the leader. Now it runs again."""
    story = Story()
    story.run(20.0, *OTHERS, *N3_WORKS, every=0.5)
    story.run(120.0, *OTHERS, refused("n3"), every=1)
    story.run(125.0, *OTHERS, *without_log(0), *evidence, every=0.5)
    return story


def test_no_timer_ends_the_page_about_a_member_whose_log_is_unknown_since_its_return():
    story = returned_without_log()
    for until in range(130, 800, 10):
        story.run(until, *OTHERS, *without_log(0), every=1)
        assert "quorum_at_risk" in story.names()
    assert story.active[0].cause.name == "log_unknown"
    assert not advice(story, "n2").safe
    story.run(805.0, *OTHERS, *N3_WORKS)
    assert story.names() == set()


@examples(
    "position, cause",
    {
        "it has all entries": (MemberLog("n3", 10), None),
        "it is empty": (MemberLog("n3", 0), "behind"),
        "the leader has learned that before the return": (MemberLog("n3", 10, age=200.0), "log_unknown"),
        "the leader only repeats it": (MemberLog("n3", 10, repeated_for=200.0), "log_unknown"),
    },
)
def test_the_autopilot_decides_if_the_members_own_server_does_not_tell(position, cause):
    story = returned_without_log(position)
    story.run(220.0, *OTHERS, *without_log(0), position, every=1)
    found = {each.cause.name for each in story.active if each.check.name == "quorum_at_risk"}
    assert found == ({cause} if cause else set())
    assert advice(story, "n2").safe is (cause is None)


def test_the_leaders_sidecar_passes_the_autopilots_positions_on():
    leader, follower = Story(), Story(node=N3)
    leader.run(10.0, leading(), closed("n1"), closed("n2"), witness("n2"), MemberLog("n3", 7, age=2.0))
    sent = leader.table.report(leader.now)
    assert sent.member_logs == (MemberLog("n3", 7, age=2.0),)
    follower.detect(replace(sent, age=0.5), at=10.0)
    assert (follower.table.own.last_log_index, follower.table.own.log_at) == (7, 7.5)
    assert follower.table.report(follower.now).member_logs == ()


REFUSED_TOKEN = SidecarStatus(refused_token="Nomad reports that the token is invalid.")
BLIND = NodeStatus(Role.FOLLOWER, leader_id="n2"), closed("n1"), closed("n2"), *N3_WORKS


@examples(
    "positions, asks_for_token",
    {
        "it has caught up": ((MemberLog("n1", 10),), True),
        "it is empty": ((MemberLog("n1", 0),), False),
        "the token may not read the autopilot": ((), False),
    },
)
@pytest.mark.parametrize(
    "reboots", [False, True], ids=["its sidecar has seen it stop", "its host has rebooted"]
)
def test_a_server_that_may_be_behind_gets_no_advice_to_replace_its_token(positions, asks_for_token, reboots):
    story, leaders_report = Story(), witness("n2", member_logs=positions)
    if not reboots:
        story.run(20.0, *OTHERS, *N3_WORKS, every=0.5)
        story.run(30.0, refused("n1"), closed("n2"), witness("n2"), *N3_WORKS, every=0.5)
    story.sidecar = REFUSED_TOKEN
    views = {"n1": SeenMember(entries=Entries.CATCHING_UP), "n2": SeenMember(), "n3": SeenMember()}
    while story.now < 130:
        if reboots and not positions:
            story.table.observations.add(Author("n2", 1), SidecarObservation(frozendict(views)), story.now)
        story.run(story.now + 1, *BLIND, leaders_report, every=1)
    assert ("token_refused n1" in story.names()) is asks_for_token


@pytest.mark.slow
@pytest.mark.parametrize(
    ("log", "causes"),
    [(lambda index: index, set()), (lambda index: index // 300 * 300 - 250, {"snapshot_loop"})],
    ids=["it has caught up", "one snapshot after the other"],
)
def test_a_log_that_is_reported_late_decides_whether_a_member_has_caught_up(log, causes):
    def pages(at_first):
        story = Story()
        busy(story, 20.0, level)
        busy(story, 30.0, lambda _: [refused("n3")])
        raised = busy(story, 80.0, at_first) + busy(story, 180.0, lambda index: level(log(index)))
        assert {each.cause and each.cause.name for each in story.active} == causes
        return [at for at, name in raised if name == "quorum_at_risk"]

    late = pages(without_log)
    assert len(late) == len(causes)
    assert late == pages(lambda index: level(log(index)))


@pytest.mark.slow
def test_a_member_that_returns_without_its_sidecar_is_unknown_and_not_behind():
    story = Story()
    busy(story, 20.0, level)
    busy(story, 30.0, lambda _: [refused("n3")])
    assert [name for _, name in busy(story, 200.0, lambda _: [closed("n3")])] == ["state_unknown n1"]


def test_a_member_catches_up_also_while_the_log_of_the_leader_is_unknown(story):
    own = status(commit_index=10), closed("n1"), closed("n2"), report("n3", row("n2", heartbeat=0.1))
    story.run(90.0, *own, refused("n3"))
    story.run(100.0, *own, *N3_WORKS)
    assert not story.health.trends.log.returning
    story.take(report("n2"))
    assert "can't see the log" in advice(story, "n1").reasons[0]


def test_telemetry_shows_a_snapshot_until_the_log_grows(story):
    installs = MainLoopWorked(within=10.0, installs_snapshot=True)
    story.detect(installs)
    assert story.reason("n1") is Reason.INSTALLING_SNAPSHOT
    story.detect(status(snapshot_index=500), at=71.0)
    assert (story.reason("n1"), story.table.members["n1"].last_log_index) == (Reason.FRESH, 500)
