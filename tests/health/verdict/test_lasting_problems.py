"""A problem stays until there is evidence of its end."""

import pytest

from raft_exporter.cluster.evidence import (
    Configuration,
    NodeIdentity,
    RequestServed,
    ServerOpinion,
    SidecarPaused,
    StatusLost,
)
from raft_exporter.cluster.states import State
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.problems.problem import Phase
from tests.cluster.story import N1, N2, Story, greeted, probe, unanswered, unreachable
from tests.health.alerts.raised import firing
from tests.health.probing import raised_names
from tests.health.sidecars import Sidecars

UNRESPONSIVE = "leader_unresponsive n1"
with_or_without_store = pytest.mark.parametrize("store", [True, False], ids=["store", "no store"])


def statuses_during(sidecars, seconds):
    return {status for _ in range(2 * seconds) for status in sidecars.run(0.5).statuses()}


def ended_at(sidecars, node):
    return [problem.key for _, ended in sidecars.events[node] for problem in ended]


def unresponsive():
    sidecars = Sidecars().run(20)
    sidecars.evidence["n1"] = [RequestServed(served=False, waiting=20.0)]
    assert sidecars.run(12).answers() == {("n1", False, UNRESPONSIVE)}
    return sidecars


@pytest.fixture
def unverified():
    """The leader serves no requests, and its sidecar has stopped."""
    sidecars = unresponsive()
    sidecars.stopped, sidecars.evidence["n1"] = {"n1"}, []
    return sidecars.run(10)


def test_a_page_stays_when_the_only_sidecar_that_sees_its_problem_stops(unverified):
    assert statuses_during(unverified, 90) == {"critical"}
    assert (unverified.answers(), firing(unverified)) == ({("n1", False, UNRESPONSIVE)}, {UNRESPONSIVE})
    health = unverified.view("n2").health
    assert "leaders_report" in {spot.name for spot in health.blind}
    assert len(unverified["n2"].verdict().notifications) == 1
    assert unverified.released() <= {"n1"}


@with_or_without_store
def test_sidecars_that_restart_in_turn_pass_it_on(unverified, store):
    for node in ("n2", "n3"):
        assert statuses_during(unverified.restart(node, store=store), 5) == {"critical"}


def test_a_sidecar_that_starts_while_the_report_with_the_problem_is_late_is_never_ok():
    sidecars = unresponsive()
    sidecars.stopped = {"n1"}
    sidecars.run(2).restart("n2")
    assert sidecars.run(1).statuses() == {"critical"}
    assert statuses_during(sidecars, 10) == {"critical"}


def test_no_sidecar_is_ok_while_the_first_request_of_the_leaders_new_sidecar_waits(unverified):
    unverified.restart("n1")
    for waiting in range(10):
        unverified.evidence["n1"] = [RequestServed(served=False, waiting=waiting)]
        assert "ok" not in statuses_during(unverified, 1)
    assert unverified.statuses() == {"critical"}


def test_its_sidecar_resolves_a_problem_only_after_it_has_watched_for_a_while():
    sidecars = Sidecars()
    sidecars.status["n2"] = {"still_active": True}
    sidecars.run(25).status["n2"] = {}
    assert statuses_during(sidecars.restart("n2").run(2), 30) == {"critical"}
    assert sidecars.run(8).statuses() == {"ok"}


def test_a_sidecar_that_misses_the_evidence_learns_the_end_from_another_one(unverified):
    unverified.deaf, unverified.evidence["n1"] = {("n3", "n1")}, [RequestServed(served=True)]
    unverified.writes = True  # without the leader's report, only commits show n3 that writes work
    assert statuses_during(unverified.restart("n1").run(25), 5) == {"ok"}


def test_a_served_request_resolves_it(unverified):
    unverified.evidence["n1"] = [RequestServed(served=True)]
    assert unverified.restart("n1").run(8).statuses() == {"ok"}


def test_a_closed_port_of_the_leader_stays_a_page_while_a_followers_sidecar_stops_and_restarts():
    sidecars = Sidecars()
    sidecars.block("n1", unreachable, ways=["in"])
    sidecars.run(25).stopped = {"n2"}
    assert statuses_during(sidecars, 15) == {"critical"}
    assert "ok" not in statuses_during(sidecars.restart("n2"), 25)
    assert sidecars.statuses() == {"critical"}


def test_a_new_leader_resolves_it(unverified):
    unverified.leader = "n2"
    assert unverified.run(2).answers() == {("n2", True)}


def test_an_override_mutes_it_but_does_not_make_the_cluster_ok(unverified):
    unverified["n2"].override("n1", "ignore")
    assert unverified.run(2).statuses() == {"critical"}
    assert firing(unverified) == set()


def test_a_sidecar_that_loses_its_source_resolves_nothing():
    sidecars = unresponsive()
    sidecars.evidence["n1"], sidecars["n1"].table.inputs.up["node"] = [StatusLost()], False
    assert statuses_during(sidecars, 15) == {"critical", "unknown"}
    assert not sidecars["n2"].series["leader_unresponsive", "n1"].has_ended


def test_a_full_disk_stays_a_risk_when_its_sidecar_stops():
    sidecars = Sidecars(writes=True)
    sidecars["n3"].sidecar = SidecarStatus(free_disk=0)
    sidecars.run(25).stopped = {"n3"}
    assert sidecars.run(15).answers() == {("n1", True, "quorum_at_risk")}
    assert "full" in sidecars["n1"].verdict().problems[0].title


@pytest.mark.parametrize("disabled", [frozenset(), frozenset({"seal_failing"})], ids=["on", "turned off"])
def test_a_failing_seal_forbids_restarts_even_after_its_sidecar_has_stopped(disabled):
    sidecars = Sidecars(writes=True)
    for story in sidecars.stories.values():
        story.sidecar = SidecarStatus(disabled=disabled)
    sidecars.evidence["n1"] = [ServerOpinion(seal_fails=True)]
    assert sidecars.run(35).released() == set()
    sidecars.stopped = {"n1"}
    assert sidecars.run(15).released() <= ({"n1"} if disabled else set())
    assert sidecars.statuses() == {"ok" if disabled else "warning"}


def test_with_auto_unseal_a_restart_needs_the_report_of_the_leaders_sidecar():
    sidecars = Sidecars().never_heard(stopped={"n1"})
    sidecars["n2"].sidecar = SidecarStatus(auto_unseal=True)
    assert "auto-unseal" in sidecars.run(8).advice("n2", "n3").reasons[0]
    assert sidecars.advice("n3", "n2").safe


def test_an_expired_certificate_forbids_restarts_even_if_its_check_is_turned_off():
    sidecars = Sidecars()
    for node, story in sidecars.stories.items():
        story.sidecar = SidecarStatus(disabled=frozenset({"certificate_expiring"}))
        sidecars.evidence[node] = [probe("n2", certificate_left=0.0)]
    assert (sidecars.run(12).released(), sidecars.statuses()) == (set(), {"ok"})


@pytest.mark.parametrize("how", ["restart", "restart with a store", "pause"])
def test_a_sidecar_that_starts_or_was_paused_outvotes_no_other_one(how):
    sidecars = Sidecars()
    sidecars.dead, sidecars.stopped = {"n3"}, {"n3"}
    sidecars.run(25)
    if how == "pause":
        sidecars["n2"].take(SidecarPaused())
    else:
        sidecars.restart("n2", store="store" in how)
    assert (statuses_during(sidecars, 40), ended_at(sidecars, "n1")) == ({"critical"}, [])


def test_a_new_sidecar_knows_that_a_removed_voter_had_died():
    sidecars, smaller = Sidecars(), Configuration((N1, N2), 9)
    sidecars.dead, sidecars.stopped = {"n3"}, {"n3"}
    sidecars["n2"].take(smaller)
    sidecars.run(10)["n1"].take(smaller)
    sidecars.run(15).restart("n2")["n2"].take(smaller)
    sidecars.run(30)
    assert all("quorum_at_risk" in sidecars[node].agreed() for node in ("n1", "n2"))


@with_or_without_store
def test_no_sidecar_says_ok_if_all_restart_during_an_incident(store):
    sidecars = Sidecars()
    sidecars.dead, sidecars.stopped = {"n3"}, {"n3"}
    sidecars.run(25).restart("n1", store=store).restart("n2", store=store)
    assert "ok" not in statuses_during(sidecars, 62)
    assert sidecars.statuses() == {"critical"}


def test_a_page_continues_while_a_hung_voter_loses_power():
    sidecars = Sidecars()
    sidecars.blocked = {(node, "n3"): unanswered for node in sidecars.stories}
    sidecars.run(25).blocked = {}
    sidecars.dead, sidecars.stopped = {"n3"}, {"n3"}
    assert statuses_during(sidecars, 15) == {"critical"}


def test_the_wait_for_a_page_goes_on_while_a_voter_that_does_not_follow_loses_power():
    sidecars = Sidecars()
    sidecars.not_following = {"n3"}
    assert raised_names(sidecars.run(25)) == set()
    sidecars.dead, sidecars.stopped = {"n3"}, {"n3"}
    assert "quorum_at_risk" in firing(sidecars.run(10))


@pytest.mark.slow
@with_or_without_store
def test_the_wait_for_a_page_goes_on_while_the_other_sidecars_restart(store):
    sidecars = Sidecars()
    sidecars.block("n3", unreachable)
    assert raised_names(sidecars.run(8)) == {"peer_unreachable n3"}
    sidecars.stopped = {"n1", "n2"}
    sidecars.run(15).restart("n1", store=store).restart("n2", store=store)
    assert "quorum_at_risk" in firing(sidecars.run(20))


@pytest.mark.slow
@pytest.mark.parametrize("is_outage", [True, False], ids=["outage", "earlier absence"])
def test_a_voter_gets_its_whole_time_to_find_the_leader_after_a_long_time_without_one(is_outage):
    sidecars = Sidecars()
    sidecars.not_following, sidecars.leader = {"n3"}, "" if is_outage else "n1"
    sidecars.run(60).leader = "n1"
    if not is_outage:
        sidecars.not_following = set()
        sidecars.run(70).not_following = {"n3"}
    assert "quorum_at_risk" not in sidecars.run(35)["n3"].names()
    assert "quorum_at_risk" in sidecars.run(10)["n3"].names()


def test_the_page_about_a_voter_behind_a_firewall_stays_when_only_its_sidecar_returns():
    sidecars = Sidecars()
    sidecars.block("n3", unreachable)
    sidecars.run(5).stopped = {"n3"}
    sidecars.run(20).stopped = set()
    story = sidecars.run(1.5)["n1"]
    assert story.table.members["n3"].detected.state is State.RECOVERING
    assert not story.series["quorum_at_risk", ""].has_ended


def test_a_sidecar_beside_a_dead_node_agrees_that_the_quorum_is_lost_although_the_leader_stays():
    sidecars = Sidecars()
    sidecars.dead, sidecars.blocked = {"n2"}, {(node, "n3"): unanswered for node in sidecars.stories}
    sidecars.run(10).restart("n2", store=True)["n2"].table.configuration = None
    assert {answer[:3] for answer in sidecars.run(4).answers()} == {(None, False, "quorum_lost")}


def test_a_new_sidecar_does_not_wait_for_the_start_of_a_voter_that_the_others_reach():
    sidecars = Sidecars()
    sidecars.blocked, sidecars.stopped = {("n3", "n2"): unreachable}, {"n2"}
    assert "peer_unreachable n2" in raised_names(sidecars.restart("n3").run(25))


def test_the_last_report_of_a_new_leader_does_not_bring_back_the_outage():
    sidecars = Sidecars()
    sidecars.leader = ""
    sidecars.block("n2", unreachable)
    assert "no_leader" in firing(sidecars.run(20))
    sidecars.leader = "n1"
    sidecars.run(0.5).stopped = {"n1"}
    assert False not in {writes for _, writes, *_ in sidecars.run(5).answers()}


def test_sidecars_that_all_restart_keep_it_in_their_databases(unverified):
    unverified.restart("n2", store=True).restart("n3", store=True)
    assert statuses_during(unverified, 35) == {"critical"}


def test_sidecars_that_all_restart_are_not_ok_at_once_while_one_is_missing():
    sidecars = Sidecars(writes=True)
    sidecars.stopped = {"n3"}
    sidecars.restart("n1", store=True).restart("n2", store=True)
    assert statuses_during(sidecars, 29) == {"unknown"}
    assert "no report from n3" in sidecars.view("n2").health.unknown
    assert sidecars.run(2).statuses() == {"ok"}


@pytest.mark.parametrize("others", ["stay", "restart", "never ran"])
def test_a_sidecar_that_restarts_is_ok_at_once_if_nothing_is_forgotten(others):
    sidecars = Sidecars()
    sidecars.run(30).stopped = {"stay": {"n3"}, "restart": set(), "never ran": {"n2", "n3"}}[others]
    if others == "restart":
        sidecars.restart("n2", store=True).restart("n3", store=True)
    elif others == "never ran":
        sidecars.restart("n1").run(1)
    assert sidecars.restart("n1", store=True).run(4).statuses() == {"ok"}


def test_a_sidecar_that_knows_no_members_does_not_end_a_lost_quorum():
    sidecars = Sidecars()
    sidecars.leader, sidecars.dead, sidecars.stopped = "", {"n2", "n3"}, {"n3"}
    sidecars.run(20).stories["n2"] = Story.without_node()
    sidecars["n2"].take(NodeIdentity("n2", N2.address), at=sidecars.now)
    assert {sidecars.run(1)["n1"].verdict().status for _ in range(70)} == {"critical"}


def test_it_ends_with_the_leader_at_a_sidecar_that_was_paused_meanwhile():
    sidecars = Sidecars(5)
    sidecars.frozen, sidecars.evidence["n1"] = {"n2", "n3"}, [RequestServed(served=False, waiting=20.0)]
    assert UNRESPONSIVE in firing(sidecars.run(20))
    sidecars.leader, sidecars.dead, sidecars.stopped = "", {"n1"}, {"n1", "n2"}
    sidecars.run(8).stopped = {"n1"}
    sidecars["n2"].take(SidecarPaused())
    assert not any(UNRESPONSIVE in answer for answer in sidecars.run(0.5).answers())


def test_a_stalled_leader_that_follows_its_successor_blocks_no_writes():
    sidecars = Sidecars()
    sidecars.blocked = {(node, "n1"): unanswered for node in sidecars.stories}
    assert sidecars.run(20).answers() == {("n1", False, "leader_stalled n1")}
    sidecars.leader, sidecars.blocked = "n2", {}
    assert {answer[:2] for answer in sidecars.run(1).answers()} == {("n2", True)}


@pytest.mark.parametrize("proof", ["n1", "n3", "a write"])
def test_a_voter_that_did_not_follow_is_missing_until_its_log_or_its_sidecar_can_tell(proof):
    sidecars = Sidecars()
    sidecars.not_following = {"n3"}
    sidecars.run(45).stopped = {"n1", "n3"}
    assert statuses_during(sidecars, 20) == {"critical"}
    sidecars.not_following, sidecars.writes = set(), proof == "a write"
    sidecars.stopped.discard(proof)
    # An idle cluster without the leader's sidecar has no proof that writes work, so the page stays.
    assert sidecars.run(8).statuses() == {"ok" if proof == "a write" else "critical"}
    phases = {each.phase for verdict in sidecars.verdicts() for each in verdict.problems}
    assert phases == {"n1": {Phase.FIRING}, "n3": {Phase.UNVERIFIED}, "a write": set()}[proof]


def test_a_stalled_leader_stays_a_problem_while_only_its_process_is_seen():
    sidecars = Sidecars()
    sidecars.blocked = {(node, "n1"): unanswered for node in sidecars.stories}
    sidecars.run(20).stopped = {"n1"}
    sidecars.blocked = dict.fromkeys(sidecars.blocked, greeted)
    assert sidecars.run(20).answers() == {("n1", False, "leader_stalled n1")}
    sidecars.blocked = {}
    assert sidecars.run(3).answers() == {("n1", None)}
    sidecars.writes = True
    assert sidecars.run(3).answers() == {("n1", True)}
