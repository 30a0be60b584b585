"""No two conclusions of a sidecar contradict each other. The sidecar runs next to n1."""

import copy

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from raft_exporter.cluster.evidence import (
    Configuration,
    NodeIdentity,
    RequestServed,
    Server,
    StatusLost,
    Suffrage,
)
from raft_exporter.cluster.override import FORCED
from raft_exporter.cluster.states import Reason, State
from raft_exporter.health.advice.recovery import Remedy, runs
from raft_exporter.health.advice.restart import restart_advice
from raft_exporter.health.advice.restart_question import RestartQuestion
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.verdict.failure_tolerance import Quorum
from raft_exporter.health.verdict.standing import Standing
from raft_exporter.health.write_sentences import WriteEffect
from raft_exporter.views.cluster_view import cluster_view
from raft_exporter.views.recovery import plan_of
from tests.cluster.story import (
    FIVE,
    N1,
    N2,
    N3,
    N4,
    Story,
    answered,
    gone,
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
from tests.cluster.world import PEERS, scenes
from tests.health.sidecars import Sidecars

ANSWERS = probe("n1"), probe("n2"), probe("n3")


def view(story):
    return cluster_view(story.table, story.now, 0.0, story.health)


def advice(story, peer):
    return restart_advice(story.table, story.health, peer, story.now)


def healthy(*servers, own=None):
    story = Story(*servers)
    story.run(5.0, own or leading(), *(probe(each.id) for each in servers or (N1, N2, N3)))
    return story


def check_conclusions(story):
    found = view(story)
    quorum, health, names = found.quorum, found.health, {each.check for each in found.health.checks}
    voters = story.verdict().voters
    counting = {peer for peer, each in voters.items() if each.standing is Standing.COUNTS}
    needs_nothing = plan_of(found).remedy is Remedy.NOTHING
    if quorum.lost or "quorum_lost" in names:
        assert health.writes is not True
        assert not needs_nothing
    if health.writes is False:
        assert not needs_nothing
        assert all(not each.if_it_fails for each in found.members)
    if health.writes is not True:
        assert all(each.effect != WriteEffect.STILL_WORK for each in (*health.checks, *health.confirming))
    if quorum.failure_tolerance is not None:
        assert (quorum.failure_tolerance < 0) == quorum.lost
        assert quorum.failure_tolerance <= max(len(counting) - quorum.quorum, 0)
    if quorum.failure_tolerance:
        assert all(each.if_it_fails != "The quorum is lost." for each in found.members) or quorum.lost
    if "quorum_lost" in names:
        assert "quorum_at_risk" not in {each.check for each in health.ending}
    for member in found.members:
        if advice(story, member.id).safe and len(counting - {member.id}) < quorum.quorum:
            assert member.standing is Standing.LOST, "the quorum does not depend on it"
            asked = RestartQuestion(story.table, story.health, story.verdict(), member.id, story.now)
            assert asked.verdict.reports.is_down(member.id) or asked.is_proven_lost
        if advice(story, member.id).safe and member.id in counting:
            assert not names & {"quorum_at_risk", "quorum_lost", "no_leader"}


@pytest.mark.slow
@settings(max_examples=60)
@given(
    st.sampled_from([(N1, N2, N3), (N1, N2, N3, N4)]),
    st.lists(scenes(), min_size=1, max_size=4),
    st.dictionaries(st.sampled_from(PEERS[:2]), st.sampled_from(FORCED), max_size=2),
)
def test_no_two_conclusions_contradict_each_other(servers, history, overrides):
    story = healthy(*servers)
    plain = copy.deepcopy(story)
    for peer, forced in overrides.items():
        story.override(peer, forced)
    for scene in history:
        for _ in range(scene.halves):
            for each in (story, plain):
                each.run(each.now + 0.5, probe("n1"), *scene.evidence(), every=0.5)
            check_conclusions(story)
            with_overrides, without = story.verdict(), plain.verdict()
            assert (with_overrides.quorum.lost, with_overrides.writes) == (
                without.quorum.lost,
                without.writes,
            )
            assert ("quorum_lost" in story.names()) == ("quorum_lost" in plain.names())


@pytest.mark.parametrize("forced", FORCED)
def test_an_override_neither_hides_nor_raises_a_lost_quorum(forced):
    sidecars = Sidecars()
    story = sidecars["n1"]
    for peer in ("n2", "n3"):
        story.override(peer, forced)
    sidecars.run(20).dead = {"n2", "n3"}
    assert (story.names(), story.verdict().writes) == (set(), True)
    sidecars.run(6)
    assert ("quorum_lost", "") in story.series
    assert story.verdict().writes is False


@pytest.mark.parametrize(
    ("forced", "n3", "tolerance"), [("online", refused, 0), ("offline", probe, 0), ("ignore", probe, 1)]
)
def test_an_override_never_raises_the_failure_tolerance(forced, n3, tolerance):
    story = healthy()
    story.override("n3", forced)
    story.run(10.0, leading(), probe("n1"), probe("n2"), n3("n3"))
    assert story.verdict().quorum.failure_tolerance == tolerance


def test_voters_that_the_leader_reaches_are_a_quorum_but_no_reserve():
    """n4 is killed, n1 can't reach n2 and n3, and n5 leads."""
    own = status(leader="n5")
    story = healthy(*FIVE, own=own)
    cut = unreachable("n2"), unreachable("n3"), refused("n4"), probe("n5"), reaches("n5", "n2", "n3")
    story.run(30.0, own, probe("n1"), *cut)
    assert story.verdict().quorum == Quorum(5, 3, 4, 0, failure_tolerance=0)
    assert story.verdict().writes
    assert {each.id: each.if_it_fails for each in view(story).members}["n5"] == ""
    check_conclusions(story)


def test_the_leader_is_not_restarted_while_its_followers_can_not_reach_each_other():
    sidecars = Sidecars()
    sidecars.blocked["n2", "n3"] = unreachable
    assert sidecars.run(10)["n1"].verdict().quorum.failure_tolerance == 0
    assert "n3 is at one end of a failed link." in sidecars.advice("n1", "n1").reasons


def test_two_stalled_followers_need_a_repair_and_no_recovery():
    story = healthy()
    story.run(
        20.0,
        leading(),
        probe("n1"),
        *(each(peer) for each in (answered, unanswered) for peer in ("n2", "n3")),
    )
    assert "quorum_lost" in story.names()
    assert plan_of(view(story)).remedy is Remedy.REPAIR


@pytest.mark.parametrize("hosts_off", ["", "n2", "n3", "n2 n3"])
def test_a_problem_that_got_worse_is_not_solved(hosts_off):
    sidecars, off = Sidecars(), set(hosts_off.split())
    sidecars.dead, sidecars.stopped = {"n3"}, off & {"n3"}
    sidecars.run(30)
    sidecars.dead, sidecars.stopped, sidecars.leader = {"n2", "n3"}, off, ""
    for _ in range(60):
        assert sidecars.run(0.5).view("n1").health.ending == ()
    ended = (each for _, problems in sidecars.events["n1"] for each in problems)
    assert {each.replaced_by for each in ended} <= {"quorum_lost", "node_isolated"}
    assert "quorum_lost" in sidecars["n1"].names()


def test_a_stalled_leader_has_one_first_step():
    story = healthy(own=status())
    story.run(30.0, status(), probe("n1"), unanswered("n2"), probe("n3"))
    actions = {each.check: each.action for each in view(story).health.checks}
    assert actions == {
        "leader_stalled": advice(story, "n2").urgent,
        "peer_stalled": "Solve leader_stalled first.",
    }


@pytest.mark.parametrize("check", ["apply_stalled", "leader_unresponsive"])
def test_a_leader_that_blocks_the_writes_comes_before_its_followers(check):
    sidecars = Sidecars(writes=True)
    if check == "apply_stalled":
        sidecars.status["n1"] = {"applied_index": 12, "fsm_pending": 5}
    else:
        sidecars.evidence["n1"] = [RequestServed(served=False, waiting=20.0)]
    assert (check, "n1") in sidecars.run(35)["n2"].series
    assert sidecars.released() == {"n1"}
    assert names_all(sidecars.advice("n2", "n1").urgent.lower(), "n1", "restart")
    assert sidecars.advice("n2", "n3").reasons[0].endswith("Restart it first.")


def test_a_leader_that_may_not_answer_lets_no_member_restart():
    story = healthy()
    story.run(6.0, leading(), *ANSWERS, RequestServed(served=False, waiting=3.0))
    assert advice(story, "n2").reasons == ("The leader may be stalled. Ask again in a few seconds.",)


def restart(story, peer):
    others = [probe(each) for each in story.table.members if each != peer]
    story.run(story.now + 3, status(), *others, refused(peer))
    story.run(story.now + 10, status(), *others, probe(peer))


def test_a_voter_that_keeps_crashing_is_no_reserve():
    story = healthy(own=status())
    for _ in range(4):
        restart(story, "n3")
    assert story.verdict().quorum.failure_tolerance == 0
    assert names_all(advice(story, "n1").reasons[0], "n3", "offline")
    assert advice(story, "n3").safe


def test_rolling_restarts_are_no_crashes():
    """New certificates take three of them."""
    sidecars = Sidecars()
    for peer in ("n3", "n2", "n1") * 5:
        assert sidecars.advice("n1", peer).safe
        sidecars.dead, sidecars.leader = {peer}, "n2" if peer == "n1" else "n1"
        sidecars.run(3).dead = set()
        assert "quorum_at_risk" not in sidecars.run(10)["n1"].names()


def test_no_voter_restarts_while_an_alert_forbids_it():
    story = Story(h=5.0)
    story.run(5.0, leading(), *ANSWERS)
    story.run(30.0, leading(), probe("n1"), probe("n2"), refused("n3"))
    story.run(35.0, leading(), *ANSWERS)
    assert story.state("n3") is State.ONLINE
    assert names_all(advice(story, "n2").reasons[0], "n3", "keep up")
    story.run(40.0, leading(), *ANSWERS)
    assert advice(story, "n2").safe


def test_a_member_that_answers_within_13_s_raises_no_alert():
    story = healthy()
    raised = story.run(18.0, leading(), probe("n1"), probe("n2"), refused("n3"))
    assert raised + story.run(40.0, leading(), *ANSWERS) == []


def test_a_member_that_crashes_right_after_each_start_raises_the_alerts():
    story = healthy()
    for _ in range(8):
        story.run(story.now + 1, leading(), probe("n1"), probe("n2"), refused("n3"))
        story.run(story.now + 2, leading(), *ANSWERS)
    assert story.names() == {"quorum_at_risk", "peer_offline n3"}


def test_fewer_voters_are_no_change_of_the_leader():
    story = healthy()
    for term, leader in enumerate(("n2", "n3", "n1"), 4):
        story.run(
            story.now + 5,
            status(leader=leader, term=term),
            *(probe(each, term=term) for each in ("n1", "n2", "n3")),
        )
    story.run(30.0, Configuration((N1, N2)), leading(term=6), probe("n1", term=6), probe("n2", term=6))
    assert story.table.node.leader_changes_total == 3
    assert story.names() == set()


def test_a_newer_term_ends_the_role_of_the_leader():
    story = healthy()
    story.detect(probe("n1", term=4))
    assert (view(story).node.role, view(story).node.term) == ("unknown", 4)


def test_a_node_that_has_not_answered_yet_is_a_voter():
    story = Story.without_node(N2, N3)
    story.run(90.0, NodeIdentity("", N1.address), probe("n2"), probe("n3"))
    assert (story.verdict().status, story.verdict().quorum.voters) == ("unknown", 3)
    story.take(NodeIdentity("n1", N1.address))
    assert story.table.detect(story.now) == []
    assert set(story.table.members) == {"n1", "n2", "n3"}


def test_the_last_configuration_counts_for_a_node_that_names_itself_late():
    story = Story.without_node()
    story.detect(Configuration((N1, N2, N3)), NodeIdentity("n1", N1.address))
    assert set(story.table.members) == {"n1", "n2", "n3"}


def test_a_node_alone_knows_no_members():
    story = Story.without_node()
    story.detect(NodeIdentity("", N1.address), at=2.0)
    assert advice(story, N1.address).reasons == (
        "The sidecar does not know the members of the cluster. Run raft-exporter doctor to see why.",
    )


def lost_quorum(*servers):
    story = healthy(*servers)
    lost = [fault(each.id) for each in (servers or (N1, N2, N3))[1:] for fault in (refused, gone)]
    story.run(30.0, status(leader=""), probe("n1"), *lost)
    return story


def test_after_a_recovery_nothing_advises_to_start_the_lost_voters():
    story = lost_quorum()
    assert plan_of(view(story)).remedy is Remedy.RECOVER
    story.run(60.0, leading(), Configuration((N1,)), probe("n1"), refused("n2"), refused("n3"))
    assert story.names() == {"quorum_at_risk", "peer_offline n2", "peer_offline n3"}
    assert all(names_all(each.action, "never", "old data") for each in view(story).health.checks)
    assert plan_of(view(story)).remedy is Remedy.NOTHING


def test_a_server_that_the_autopilot_removed_may_start_again():
    story = healthy()
    story.run(10.0, leading(), probe("n1"), probe("n2"), refused("n3"))
    story.run(40.0, leading(), Configuration((N1, N2)), probe("n1"), probe("n2"), refused("n3"))
    assert [each.action.split()[0] for each in view(story).health.checks] == ["Start", "Start"]


def test_a_wiped_server_with_a_new_id_is_neither_offline_nor_cut_off():
    story, new = healthy(), Server("new", N3.address, Suffrage.NONVOTER)
    story.run(10.0, leading(), probe("n1"), probe("n2"), refused("n3"))
    joins = (
        leading(commit_index=10),
        Configuration((N1, N2, new)),
        probe("n1"),
        probe("n2"),
        probe("new"),
        answered("n3"),
    )
    assert story.run(65.0, *joins) == []
    assert story.verdict().quorum.failure_tolerance == 0
    story.run(70.0, *joins)
    assert story.names() == {"quorum_at_risk"}
    assert story.verdict().voters["n3"].why == "has a replacement that is not a voter yet"


def test_a_sealed_voter_is_named_and_is_not_lost():
    story = healthy()
    sealed = report("n2", sealed=True), refused("n2"), refused("n3"), gone("n3")
    story.run(30.0, status(leader=""), probe("n1"), *sealed)
    assert names_all(story.summaries()[0], "n2 is sealed", "n3 is down")
    plan = plan_of(view(story))
    assert (plan.remedy, [each.id for each in plan.lost]) == (Remedy.UNSEAL, ["n3"])
    assert [runs(each) for each in view(story).members] == [True, True, False]
    story.take(StatusLost(sealed=True))
    assert story.table.report(story.now).sealed


def test_no_member_is_removed_while_another_one_is_unclear_or_stalled():
    story = lost_quorum(*FIVE)
    story.run(50.0, status(leader=""), probe("n1"), *(unreachable(each.id) for each in FIVE[1:]))
    assert story.reason("n2") is Reason.ISOLATED
    assert plan_of(view(story)).remedy is Remedy.CLARIFY
    story.run(
        56.0,
        status(leader=""),
        unanswered("n1"),
        *(fault(each.id) for each in FIVE[1:] for fault in (refused, gone)),
    )
    assert plan_of(view(story)).remedy is Remedy.REPAIR_SURVIVORS


GOES_ON = report("n2", has_leader=True, configuration=Configuration((N2, N4)))


def test_the_sidecar_of_a_node_that_was_removed_while_it_was_down_judges_nothing():
    story = healthy()
    story.take(StatusLost())
    down = refused("n1"), probe("n2"), refused("n3")
    story.run(30.0, *down)
    assert "quorum_lost" in story.names()
    story.run(35.0, *down, GOES_ON)
    assert view(story).health.ending == ()
    story.run(120.0, refused("n1"), unreachable("n2"), unreachable("n3"))
    assert (story.names(), story.table.is_member, story.verdict().writes) == (set(), False, None)
    assert story.verdict().unknown.startswith("The cluster has removed this node.")
    assert [advice(story, peer).safe for peer in ("n1", "n2")] == [True, False]
    story.run(125.0, status(), *ANSWERS)
    assert story.table.is_member, "it has joined again"


@pytest.mark.parametrize(
    "evidence",
    [
        [status(), GOES_ON],
        [StatusLost(), report("n2", configuration=Configuration((N2, N4)))],
        [StatusLost(), GOES_ON, report("n3", has_leader=True, configuration=Configuration((N1, N2, N3)))],
    ],
    ids=["it has a leader", "the other node has no leader", "the other node has an old log"],
)
def test_a_report_does_not_remove_a_member(evidence):
    story = healthy()
    story.detect(*evidence)
    assert story.table.is_member


def test_a_removed_node_that_runs_with_its_old_data_is_a_problem():
    story = healthy()
    story.run(70.0, status(leader=""), *ANSWERS, GOES_ON)
    assert story.names() == {"node_removed n1"}


def test_a_non_voter_does_not_count():
    story = healthy(N1, N2, N3, Server("n4", N4.address, Suffrage.NONVOTER))
    reader = view(story).members[3]
    assert (reader.standing, reader.if_it_fails) == (None, "Writes continue.")


def test_a_node_whose_id_is_its_address_is_one_member():
    story = Story.without_node(N2, N3)
    story.detect(NodeIdentity("", N1.address), NodeIdentity(N1.address, N1.address))
    assert set(story.table.members) == {N1.address, "n2", "n3"}


@pytest.mark.parametrize(("left", "text"), [(-3 * 86400, "expired"), (7200, "expires in 2 hours")])
def test_the_end_of_a_certificate_is_named_in_words(left, text):
    story = healthy()
    story.run(70.0, status(), probe("n1"), probe("n2"), probe("n3", certificate_left=left))
    (summary,) = story.summaries()
    assert names_all(summary, "n3", "certificate", text)


def test_a_token_that_has_ended_is_not_about_to_end():
    story = healthy()
    story.sidecar = SidecarStatus(token_ends_in=-3 * 86400)
    story.run(70.0, status(), *ANSWERS)
    (summary,) = story.summaries()
    assert names_all(summary, "token", "has expired")


@pytest.mark.parametrize(("listed_for", "stays"), [(0.0, False), (5.0, True)])
def test_a_leader_of_vault_that_removes_itself_is_not_a_dead_server(listed_for, stays):
    story = healthy(N1, N2, N3, N4, own=status(leader="n4"))
    story.table.roster.configured = 4
    stopped = *ANSWERS, refused("n4")
    story.run(30.0, status(leader=""), *stopped)
    story.run(30.0 + listed_for, status(term=4), *stopped)
    story.run(36.0, Configuration((N1, N2, N3), needs_leader=True), status(term=4), *stopped)
    assert ("n4" in story.table.members) is stays


def test_the_last_entry_of_a_frozen_leader_does_not_show_that_it_works():
    sidecars = Sidecars(writes=True)
    sidecars.frozen, sidecars.status["n1"], sidecars.writes = {"n1"}, None, False
    for step in range(1, 8):
        sidecars.heartbeat_age = step / 2
        story = sidecars.run(0.5)["n2"]
    assert story.table.members["n1"].detected.reason == "process_silent"
    leader = story.verdict().voters["n1"]
    assert (leader.why, leader.takes_part) == ("is stalled", False)


@pytest.mark.parametrize(("restart_time", "problems"), [(300.0, {"peer_flapping n3"}), (0.0, set())])
def test_four_crashes_in_a_day_open_a_ticket_only_if_the_restart_time_hides_them(restart_time, problems):
    story = healthy(own=status())
    story.sidecar = SidecarStatus(restart_time=restart_time)
    for _ in range(4):
        story.run(story.now + 7200, status(), *ANSWERS, every=600.0)
        restart(story, "n3")
    assert story.names() == problems
