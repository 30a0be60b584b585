"""A voter that went away with an outage gets the restart time after it."""

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import StatusLost
from raft_exporter.health.inputs.introduction import PresumedMember
from tests.cluster.story import unreachable
from tests.health.restarts import PAGE, alerts, lose_quorum, new_pod, problem, sent, waiting

RESTART_TIME = 30.0


def repair_n2(sidecars):
    sidecars.dead, sidecars.leader = {"n3"}, "n1"
    return sidecars


def set_status(sidecars, nodes, **values):
    for node in nodes:
        sidecars[node].sidecar = replace(sidecars[node].sidecar, **values)


def assert_n3_gets_the_restart_time(sidecars):
    assert not PAGE & sent(sidecars, 27)
    assert sent(sidecars, 12) >= PAGE


@pytest.mark.slow
def test_a_repair_of_one_voter_after_the_other_pages_once():
    sidecars = waiting(RESTART_TIME)
    lose_quorum(sidecars)
    found = sent(sidecars, 40) | sent(repair_n2(sidecars), 20)
    sidecars.dead = set()
    assert found | sent(sidecars, 20) == {"quorum_lost"}


@pytest.mark.slow
@pytest.mark.parametrize("new", [(), ("n2", "n3")], ids=["same sidecars", "new sidecars"])
def test_a_voter_that_is_forgotten_still_pages(new):
    sidecars = waiting(RESTART_TIME)
    lose_quorum(sidecars)
    repair_n2(sidecars.run(40))
    for node in new:
        sidecars.restart(node)
    assert_n3_gets_the_restart_time(sidecars)


@pytest.mark.parametrize("store", [True, False], ids=["store", "no store"])
def test_the_only_sidecar_that_saw_the_outage_was_isolated(store):
    sidecars = waiting(RESTART_TIME)
    lose_quorum(sidecars)
    sidecars.stopped = {"n2", "n3"}
    assert_n3_gets_the_restart_time(repair_n2(sidecars.run(85)).restart("n2", store=store))


def test_a_short_outage_that_only_a_lone_sidecar_suspects_gives_no_new_time():
    sidecars = waiting(60.0)
    sidecars.dead, sidecars.stopped = {"n3"}, {"n3"}
    sidecars.run(15).block("n2", unreachable, reports=True)
    sidecars.leader = ""
    sidecars.run(18).blocked, sidecars.deaf = {}, set()
    assert not PAGE & sent(repair_n2(sidecars), 22)
    assert sent(sidecars, 10) >= PAGE


def test_the_pauses_between_short_outages_add_up_to_the_page_for_a_dead_voter():
    sidecars, alerts = waiting(30.0), set()
    sidecars.dead, sidecars.stopped = {"n3"}, {"n3"}
    for _ in range(3):
        alerts |= sent(sidecars, 15)
        sidecars.block("n2", unreachable, reports=True)
        sidecars.leader = ""
        sidecars.run(13).blocked, sidecars.deaf = {}, set()
        repair_n2(sidecars)
    assert "quorum_at_risk" in alerts


def cold_start(sidecars, *, store):
    """All hosts restart. Two servers have a leader before any sidecar finds an outage."""
    sidecars.dead, sidecars.leader = set(sidecars.stories), ""
    for node in sidecars.stories:
        sidecars.restart(node, store=store)
    set_status(sidecars, sidecars.stories, node_failure="refused")
    set_status(sidecars.run(1), ("n1", "n2"), node_failure="")
    return repair_n2(sidecars)


def test_all_sidecars_have_missed_the_outage():
    assert_n3_gets_the_restart_time(cold_start(waiting(RESTART_TIME), store=True))


def test_the_database_shows_that_a_voter_had_notified_before_all_hosts_restarted():
    sidecars = waiting(RESTART_TIME)
    sidecars.dead = {"n3"}
    assert sent(cold_start(sidecars.run(40), store=True), 22) >= PAGE


def test_new_sidecars_beside_a_working_cluster_have_seen_no_outage():
    sidecars = waiting(300.0)
    sidecars.dead = {"n3"}
    set_status(sidecars, ["n3"], node_failure="refused")
    for node in sidecars.run(5).stories:
        sidecars.restart(node)
    sidecars.deaf = {("n3", "n1"), ("n3", "n2")}
    sidecars.run(2).deaf = set()
    assert sent(sidecars, 18) == PAGE


@pytest.mark.parametrize(("fault", "seconds"), [("dead", 32), ("frozen", 20)])
def test_a_voter_that_had_notified_before_the_outage_gets_no_new_time(fault, seconds):
    sidecars = waiting(RESTART_TIME)
    setattr(sidecars, fault, {"n3"})
    assert "quorum_at_risk" in sent(sidecars, seconds)
    lose_quorum(sidecars)
    repair_n2(sidecars.run(15)).run(20)
    assert ("quorum_at_risk", "") in sidecars["n1"].series


def test_a_voter_that_has_notified_and_returned_gets_new_time_after_a_later_outage():
    sidecars = waiting(15.0)
    sidecars.dead = {"n3"}
    assert sent(sidecars, 20) >= PAGE
    sidecars.dead = set()
    lose_quorum(sidecars.run(25))
    assert problem(repair_n2(sidecars.run(15)).run(5)["n1"], "peer_offline", "n3").waits_for > 0


def test_a_muted_outage_gives_no_new_time():
    sidecars = waiting(RESTART_TIME)
    set_status(sidecars, sidecars.stories, disabled=frozenset({"quorum_lost"}))
    lose_quorum(sidecars)
    assert "peer_offline n3" in sent(sidecars, 32)


def test_a_sidecar_that_is_cut_off_delays_neither_the_page_nor_its_own_ticket():
    sidecars = waiting(RESTART_TIME)
    sidecars.block("n3", unreachable, reports=True)
    assert sent(sidecars, 35) == {*PAGE, "node_isolated n3"}


def test_a_sidecar_that_was_cut_off_gives_a_dead_voter_no_new_time():
    sidecars = waiting(RESTART_TIME, size=5)
    sidecars.dead = {"n5"}
    sidecars.run(2).block("n4", unreachable, reports=True)
    sidecars.run(20).blocked, sidecars.deaf = {}, set()
    assert "peer_offline n5" in sent(sidecars, 10)
    assert problem(sidecars["n4"], "peer_offline", "n5").waits_for == 0


def test_the_ticket_of_the_last_sealed_pod_waits_when_the_others_find_it_after_a_long_outage():
    story = new_pod(70, restart_time=RESTART_TIME)
    story.sidecar = replace(story.sidecar, introduction=PresumedMember("n3", "vault-2"))
    story.run(102, StatusLost(sealed=True), every=1)
    assert alerts(story) == set()
    story.run(163, StatusLost(sealed=True), every=1)
    assert alerts(story) == {("source_down", "n3", "vault-2")}


def test_all_sidecars_start_during_the_first_election():
    sidecars = waiting(RESTART_TIME)
    sidecars.dead, sidecars.stopped, sidecars.leader = {"n3"}, {"n3"}, ""
    sidecars.restart("n1", store=True).restart("n2", store=True)
    assert_n3_gets_the_restart_time(repair_n2(sidecars.run(1)))
