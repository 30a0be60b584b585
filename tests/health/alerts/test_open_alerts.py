"""What Prometheus gets from each sidecar, and which of it raises an alert."""

from itertools import permutations

import pytest
from msgspec.structs import replace

from raft_exporter.health.alerts.witness import Witness
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.problems.problem import Phase
from tests.cluster.story import N1, N2, N3, Configuration, Story, greeted, unreachable
from tests.health.alerts.raised import firing, sight
from tests.health.alerts.watched import Watched
from tests.health.sidecars import Sidecars

AT_RISK = {"quorum_at_risk"}


def missing(sidecars):
    return sidecars["n1"].series["quorum_at_risk", ""].missing


def page(sidecars):
    return sidecars["n1"].series["quorum_at_risk", ""].problem


@pytest.mark.slow
def test_a_page_covers_its_ticket_and_stays_for_a_minute_without_orders():
    sidecars = Sidecars()
    sidecars.dead = {"n3"}
    assert firing(sidecars.run(50)) == AT_RISK
    sidecars.dead = set()
    assert firing(sidecars.run(62)) == AT_RISK
    assert page(sidecars).title.endswith("n3 is recovering.")
    assert "Start" not in page(sidecars).step
    assert firing(sidecars.run(5)) == set()


@pytest.mark.parametrize(("seconds", "held"), [(35, set()), (36, {"disk_full n2"})])
def test_a_ticket_about_a_member_waits_for_30_s_and_is_then_held(seconds, held):
    sidecars = Sidecars(5).configure("n2", free_disk=0)
    assert firing(sidecars.run(seconds)) == held
    assert firing(sidecars.configure(free_disk=2**40).run(3)) == held


@pytest.mark.slow
def test_a_page_overtakes_a_ticket_that_still_waits():
    sidecars, seen = Sidecars(5), set()
    for dead, seconds in (({"n3"}, 25), ({"n2", "n3"}, 20), ({"n3"}, 20), (set(), 60)):
        sidecars.dead = dead
        seen |= {each for _ in range(seconds) for each in firing(sidecars.run(1))}
    assert seen == AT_RISK


@pytest.mark.slow
def test_a_ticket_comes_first_from_the_sidecar_that_knows_its_details():
    sidecars = Sidecars()
    sidecars.run(6)["n1"].sidecar = SidecarStatus(reload_failed=True)
    assert firing(sidecars.run(2), ["n1"]) == {"reload_failed n1"}
    assert firing(sidecars.run(58), ["n2", "n3"]) == set()
    assert firing(sidecars.run(4), ["n2"]) == {"reload_failed n1"}


@pytest.mark.slow
def test_a_page_comes_from_each_sidecar_after_15_s_and_a_cause_that_waits_covers_its_consequence():
    sidecars = Sidecars(5)
    sidecars.run(6)["n2"].sidecar = SidecarStatus(test_alert=True, free_disk=0)
    assert firing(sidecars.run(16), ["n3"]) == {"test_alert n2"}
    sidecars.dead = {"n2"}
    assert firing(sidecars.run(42), ["n3"]) == {"test_alert n2"}
    assert firing(sidecars) == {"test_alert n2", "disk_full n2"}


@pytest.mark.slow
def test_a_fault_that_all_hosts_share_is_one_ticket_until_the_last_host_is_repaired():
    sidecars = Sidecars(writes=True).configure("n3", refused_token="403.").run(2)
    assert firing(sidecars.configure(refused_token="403.").run(92)) == {"token_refused n3"}
    assert firing(sidecars.configure("n3", refused_token="").run(65)) == {"token_refused n3"}
    assert sidecars["n1"].series["token_refused", "n3"].problem.title.startswith("n2 rejects")


@pytest.mark.slow
def test_the_page_shows_the_next_voter_at_once_and_gets_its_label_after_45_s():
    sidecars = Sidecars()
    sidecars.dead = {"n2"}
    assert missing(sidecars.run(18)) == ("n2",)
    sidecars.dead = set()
    sidecars.run(10).dead = {"n3"}
    assert (missing(sidecars.run(18)), page(sidecars).title[-11:]) == (("n2",), "n3 is down.")
    assert (missing(sidecars.run(27)), missing(sidecars.run(2))) == (("n2",), ("n3",))


@pytest.mark.slow
def test_the_restart_time_of_the_next_voter_counts_for_those_45_s():
    sidecars = Sidecars().configure(restart_time=60.0)
    sidecars.dead = {"n2"}
    sidecars.run(70).dead = set()
    sidecars.run(20).dead = {"n3"}
    assert missing(sidecars.run(64)) == ("n3",)


@pytest.mark.slow
def test_a_new_sidecar_gives_an_unverified_page_the_same_label():
    sidecars = Sidecars(writes=True)
    sidecars.without_entries = {"n3"}
    sidecars.run(30).stopped = {"n3"}
    sidecars.blocked = {(node, "n3"): greeted for node in ("n1", "n2")}
    unverified = page(sidecars.run(10).restart("n2").run(15).restart("n1").run(15))
    assert (unverified.phase, missing(sidecars)) == (Phase.UNVERIFIED, ("n3",))


@pytest.mark.slow
def test_a_page_that_begins_long_after_the_start_of_its_sidecar_is_held():
    sidecars = Sidecars()
    sidecars.not_following = {"n3"}
    assert "quorum_at_risk" in firing(sidecars.restart("n1").run(45))
    sidecars.not_following = set()
    assert page(sidecars.run(10)).phase is Phase.RESOLVED


def test_a_voter_that_stops_soon_after_another_one_has_returned_gets_its_own_wait():
    sidecars = Sidecars(writes=True)
    sidecars.dead = {"n2"}
    sidecars.run(2).dead = set()
    sidecars.status["n2"], sidecars.answers_with["n2"] = None, {"last_log_index": None}
    sidecars.run(10).dead = {"n3"}
    sidecars.run(8).status["n2"], sidecars.answers_with["n2"] = {}, {}
    assert firing(sidecars.run(4)) == set()
    assert page(sidecars.run(3)).title == "One more failure stops writes. n3 is down."


def test_a_ticket_keeps_the_name_of_its_member_and_its_title_follows():
    sidecars = Sidecars(5)
    sidecars.dead = {"n3"}
    sidecars.run(48)["n1"].table.members.add_server_names([replace(N3, name="n3.global")])
    ticket = sidecars.run(1)["n1"].series["peer_offline", "n3"].problem
    assert (ticket.name, ticket.title) == ("n3", "n3.global is down.")


@pytest.mark.slow
@pytest.mark.parametrize("store", [True, False], ids=["store", "no store"])
def test_the_end_of_an_outage_that_a_new_sidecar_sees_is_covered_by_the_page_of_the_others(store):
    sidecars = Watched()
    sidecars.dead, sidecars.leader = {"n1", "n2"}, ""
    sidecars.run(65).restart("n1", store=store).restart("n2", store=store).dead = set()
    assert "no_leader" in sidecars.run(8)["n1"].agreed()
    assert sidecars["n1"].series.keys() == {("quorum_lost", "")}
    sidecars.leader = "n1"
    assert sidecars.run(70).sent() == ["RaftQuorumLost"]


@pytest.mark.slow
def test_the_voter_that_is_still_down_after_an_outage_pages_when_that_has_lasted():
    sidecars = Sidecars()
    sidecars.dead, sidecars.leader = {"n2", "n3"}, ""
    sidecars.run(6).dead, sidecars.leader = {"n3"}, "n1"
    assert firing(sidecars.run(44)) == {"quorum_lost"}
    assert firing(sidecars.run(4)) == {"quorum_lost", *AT_RISK}
    assert firing(sidecars.run(15)) == AT_RISK


@pytest.mark.parametrize(("elected", "pages"), [("", {"no_leader"}), ("n1", AT_RISK)])
def test_a_risk_waits_for_the_end_of_an_election_whose_failure_would_page(elected, pages):
    sidecars = Sidecars()
    sidecars.dead = {"n3"}
    sidecars.run(13).leader = ""
    assert firing(sidecars.run(4)) == set()
    sidecars.leader = elected
    assert firing(sidecars.run(5)) == pages


def test_a_risk_that_moves_during_the_repair_of_an_outage_pages_only_if_it_lasts():
    sidecars = Sidecars()
    sidecars.dead = {"n3"}
    sidecars.run(20).leader = ""
    assert firing(sidecars.run(40)) == {"no_leader", *AT_RISK}
    sidecars.dead, sidecars.leader = set(), "n1"
    sidecars.run(2).dead = {"n2"}
    assert (missing(sidecars.run(40)), missing(sidecars.run(10))) == (("n3",), ("n2",))


def test_a_voter_that_returns_just_after_an_outage_does_not_page():
    sidecars = Sidecars()
    sidecars.dead, sidecars.leader = {"n2", "n3"}, ""
    sidecars.run(6).dead, sidecars.leader = {"n3"}, "n1"
    sidecars.run(18).dead = set()
    assert not any("quorum_at_risk" in firing(sidecars.run(0.5)) for _ in range(24))


def test_an_override_ends_a_page_at_once_and_it_returns_only_if_it_lasts():
    sidecars = Sidecars()
    sidecars.dead = {"n3"}
    assert firing(sidecars.run(20)) == AT_RISK
    sidecars["n1"].override("n3", "ignore")
    assert firing(sidecars.run(2)) == set()
    sidecars["n1"].table.overrides.clear()
    assert firing(sidecars.run(8)) == set()
    assert firing(sidecars.run(4)) == AT_RISK


def test_a_test_alert_is_not_held():
    sidecars = Sidecars()
    sidecars["n1"].sidecar = SidecarStatus(test_alert=True)
    assert firing(sidecars.run(2)) == {"test_alert n1"}
    sidecars["n1"].sidecar = SidecarStatus()
    assert firing(sidecars.run(4)) == set()


@pytest.mark.slow
@pytest.mark.parametrize(("later", "stays"), [(40, set()), (50, {"peer_offline n3"})])
def test_a_part_that_has_notified_is_not_resolved_by_its_whole(later, stays):
    sidecars = Sidecars(5)
    sidecars.dead = {"n3"}
    sidecars.run(later).dead, sidecars.leader = {"n2", "n3", "n4"}, ""
    assert firing(sidecars.run(70)) == {"quorum_lost", *stays}


@pytest.mark.slow
def test_the_page_about_a_risk_stays_open_through_an_outage_and_goes_on_after_it():
    sidecars = Sidecars()
    sidecars.dead = {"n3"}
    since = sidecars.run(20)["n1"].series["quorum_at_risk", ""].since
    sidecars.dead, sidecars.leader = {"n2", "n3"}, ""
    assert firing(sidecars.run(100)) == {"quorum_lost", *AT_RISK}
    sidecars.dead, sidecars.leader = {"n3"}, "n1"
    assert firing(sidecars.run(60)) == AT_RISK
    assert sidecars["n1"].series["quorum_at_risk", ""].since == since


@pytest.mark.parametrize("rejects", [False, True])
def test_a_sidecar_that_is_cut_off_reports_a_lost_quorum_only_if_no_other_one_answers(rejects):
    sidecars = Sidecars()
    sidecars.block("n3", *([] if rejects else [unreachable]), reports=True)
    isolated = set() if rejects else {"node_isolated n3"}
    assert firing(sidecars.run(75)) == AT_RISK | isolated
    assert firing(sidecars, ["n3"]) == {"quorum_lost", *isolated}
    sidecars.blocked, sidecars.deaf = {}, set()
    for _ in range(20):
        assert "quorum_lost" not in firing(sidecars.run(0.5))
    assert "node_isolated n3" not in firing(sidecars.run(5))


def test_a_leader_that_one_sidecar_sees_for_a_moment_overrules_no_suspicion():
    sidecars = Sidecars(writes=True)
    sidecars.deaf, sidecars.leader = set(permutations(sidecars.stories, 2)), ""
    assert firing(sidecars.run(15)) == {"no_leader"}
    sidecars.leader = "n1"
    assert sight(sidecars.run(10)["n2"]) is Witness.ALONE
    assert sight(sidecars.run(10)["n2"]) is Witness.MOST_REPORTS


def test_a_lost_quorum_that_is_turned_off_is_not_suspected():
    sidecars = Sidecars()
    sidecars["n3"].sidecar = SidecarStatus(disabled=frozenset({"quorum_lost"}))
    sidecars.block("n3", unreachable, reports=True)
    assert firing(sidecars.run(75), ["n3"]) == {"node_isolated n3"}


def test_a_sidecar_without_reports_and_without_proof_of_writes_accuses_no_member():
    sidecars = Sidecars()
    sidecars.blocked["n3", "n2"], sidecars.deaf = unreachable, {("n3", "n1"), ("n3", "n2")}
    assert firing(sidecars.run(30)) == set()
    assert [sight(sidecars[node]) for node in ("n1", "n3")] == [Witness.MOST_REPORTS, Witness.ALONE]


def test_a_sidecar_that_starts_or_whose_node_is_no_member_has_no_sight():
    story = Story()
    assert sight(story) is Witness.ALONE
    story.detect(Configuration((N2, N3), 5))
    assert sight(story) is Witness.NO_MEMBER


@pytest.mark.parametrize(("dead", "check"), [({"n3"}, "quorum_at_risk"), ({"n2", "n3"}, "quorum_lost")])
def test_a_page_is_held_from_the_end_of_its_problem(dead, check):
    sidecars = Sidecars()
    sidecars.dead, sidecars.leader = dead, "n1" if len(dead) == 1 else ""
    series = sidecars.run(50)["n1"].series[check, ""]
    assert series.held_until == sidecars.now + 60


def test_the_sidecar_of_a_node_that_is_no_member_accuses_no_member():
    sidecars = Sidecars(4)
    sidecars.evidence = {node: [Configuration((N1, N2, N3))] for node in sidecars.stories}
    sidecars.run(2).dead = {"n3"}
    assert firing(sidecars.run(20)) == AT_RISK
    assert not sidecars["n4"].series
