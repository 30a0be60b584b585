"""What people hear about writes: with a rejected token, and if the write probes contradict a check."""

import pytest

from raft_exporter.cluster.evidence import Role, Sign, WriteResult
from raft_exporter.health.alert_timers import TICKET_WAIT
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.write_sentences import WriteEffect, in_timeline
from tests.cluster.story import Story, status, unreachable
from tests.health.probing import alerts, only_sidecar, raised, running
from tests.health.sidecars import ProbingSidecars, Sidecars

NODES = "n1", "n2", "n3"
UNKNOWN, LOST, UNRESPONSIVE = ("writes_unknown", ""), ("quorum_lost", ""), ("leader_unresponsive", "n1")


def pages(sidecars):
    series = (each for story in running(sidecars) for each in story.series.values())
    return {each.problem.key for each in series if each.problem.pages}


def writes(sidecars):
    return {each.writes for each in sidecars.verdicts()}


def series(sidecars, node, key):
    return sidecars[node].series[key]


def refused(*nodes, writes=False):
    return Sidecars(writes=writes).configure(*nodes, refused_token="The token is invalid.")


def test_a_rejected_token_is_only_a_ticket_while_entries_are_committed():
    sidecars = refused(writes=True).run(70)
    assert (pages(sidecars), writes(sidecars)) == (set(), {True})
    assert alerts(sidecars.run(TICKET_WAIT)) == {("token_refused", "n1")}


def test_a_consistent_read_counts_like_a_commit():
    sidecars = refused()
    sidecars.status = {node: {"commit_age": 3.0} for node in sidecars.stories}
    assert (pages(sidecars.run(70)), writes(sidecars)) == (set(), {True})


def test_a_rejected_token_pages_after_a_minute_without_a_commit_and_no_view_says_that_writes_work():
    sidecars = refused(writes=True).run(5)
    sidecars.writes = False
    assert (pages(sidecars.run(16)), writes(sidecars)) == (set(), {None})
    assert pages(sidecars.run(42)) == set()
    assert pages(sidecars.run(5)) == {UNKNOWN}
    assert series(sidecars, "n2", UNKNOWN).problem.title == (
        "Writes may be blocked. All servers reject the sidecars' token, so no sidecar can check them."
    )
    assert sidecars.view("n2").health.writes_text == WriteEffect.UNKNOWN
    assert pages(sidecars.configure(refused_token="").run(65)) == set()


def test_without_a_token_the_report_has_no_working_writes_after_the_last_commit():
    sidecars = refused(writes=True).run(30)
    sidecars.writes = False
    last_commit = sidecars.now
    assert sidecars.run(20)["n2"].health.writes.inferred[-1].end == last_commit


@pytest.mark.slow
def test_single_commits_do_not_end_that_page_but_a_minute_of_commits_does():
    sidecars = refused().run(65)
    began = series(sidecars, "n2", UNKNOWN).since
    sidecars.writes = True
    sidecars.run(1).writes = False
    assert series(sidecars.run(110), "n2", UNKNOWN).since == began
    sidecars.writes = True
    assert (pages(sidecars.run(55)), pages(sidecars.run(10))) == ({UNKNOWN}, set())


def test_a_commit_is_enough_even_if_the_sidecar_sees_neither_the_leader_nor_the_voters():
    story = Story()
    story.sidecar = SidecarStatus(refused_token="The token is invalid.")
    story.run(70, status(Role.UNKNOWN, None, None, commit_age=1.0), every=1.0)
    assert "writes_unknown" not in story.names()
    story.run(135, status(Role.UNKNOWN, None, None), every=1.0)
    assert "writes_unknown" in story.names()


def test_working_probes_allow_no_restart_while_the_leader_accepts_no_new_clients():
    sidecars = ProbingSidecars().run(10).configure("n1", api_sign=Sign.NO_NEW_CONNECTIONS).run(23)
    assert (pages(sidecars), writes(sidecars)) == ({UNRESPONSIVE}, {True})
    assert sidecars.advice("n2", "n3").reasons == (
        "Writes work, but may stop. Repair that first: raft-exporter health shows how.",
    )


@pytest.mark.parametrize(
    ("work", "row"),
    [
        (False, "writes are blocked for 20s"),
        (None, "writes may be blocked for 20s: no sidecar sees a working leader"),
        (True, "writes work again"),
    ],
)
def test_the_timeline_of_a_report_says_blocked_only_with_proof(work, row):
    assert in_timeline(work, "20s") == row


def test_the_token_of_a_follower_hides_nothing():
    sidecars = refused("n2").run(70)
    assert (pages(sidecars), writes(sidecars)) == (set(), {True})


def test_the_other_sidecars_follow_if_only_the_leaders_token_is_rejected():
    sidecars = refused("n1").run(65)
    assert (pages(sidecars), writes(sidecars)) == ({UNKNOWN}, {None})


def test_the_probe_of_another_sidecar_makes_up_for_the_leaders_token():
    sidecars = ProbingSidecars(probing=["n2"]).configure("n1", refused_token="The token is invalid.")
    sidecars.writes = False
    assert (pages(sidecars.run(70)), writes(sidecars)) == (set(), {True})


def without_leader_or_probes(sidecars):
    sidecars.writes, sidecars.status = False, {node: {"leader_id": None} for node in sidecars.stories}
    sidecars.status["n1"] = None
    return sidecars.all_probes(WriteResult.CANT_TELL)


def test_a_record_that_stays_unknown_pages_if_the_probes_have_measured_writes_before():
    sidecars = only_sidecar("n2")
    assert pages(without_leader_or_probes(sidecars).run(55)) == set()
    assert pages(sidecars.run(15)) == {UNKNOWN}
    assert "No sidecar can see a leader." in series(sidecars, "n2", UNKNOWN).problem.title


def without_the_leaders_sidecar(*, writes):
    """A standby of Vault asks the active server who leads, so it names no leader while that server hangs."""
    sidecars = Sidecars(writes=True).run(15)
    sidecars.stopped, sidecars.writes = {"n1"}, writes
    sidecars.status = {node: {"leader_id": None} for node in NODES}
    return sidecars


def test_a_leader_that_hangs_without_its_sidecar_pages_without_the_probe():
    sidecars = without_the_leaders_sidecar(writes=False)
    assert pages(sidecars.run(55)) == set()
    assert pages(sidecars.run(15)) == {UNKNOWN}


def test_commits_make_up_for_the_leaders_sidecar():
    assert pages(without_the_leaders_sidecar(writes=True).run(70)) == set()


@pytest.mark.slow
def test_followers_that_still_name_the_leader_do_not_make_up_for_its_sidecar():
    """A leader whose disk hangs answers reads for minutes."""
    sidecars = Sidecars().run(15)
    sidecars.stopped = {"n1"}
    assert (writes(sidecars.run(10)), pages(sidecars.run(40))) == ({None}, set())
    assert series(sidecars.run(12), "n2", UNKNOWN).problem.title == (
        "Writes may be blocked. The leader's sidecar is silent, and no commit was seen for a minute."
    )
    assert pages(sidecars.restart("n1").run(70)) == set()


@pytest.mark.slow
def test_a_new_sidecar_learns_from_the_others_that_the_leader_had_one():
    sidecars = Sidecars(writes=True).run(15)
    sidecars.stopped = {"n1"}
    sidecars.run(20).restart("n3").run(20).writes = False
    sidecars.run(80)
    assert all(UNKNOWN in sidecars[node].series for node in ("n2", "n3"))


@pytest.mark.slow
def test_a_leader_that_never_had_a_sidecar_does_not_page():
    sidecars = Sidecars()
    sidecars.stopped = {"n3"}
    sidecars.restart("n1").restart("n2").run(20).leader = "n3"
    assert pages(sidecars.run(90)) == set()


def test_it_does_not_page_if_the_probes_have_never_measured_anything():
    sidecars = without_leader_or_probes(only_sidecar("n2")).restart("n2")
    assert pages(sidecars.run(70)) == set()


def test_a_sidecar_that_also_loses_its_api_waits_no_second_minute():
    """It would count as the best witness meanwhile, and Prometheus would drop the page of the others."""
    sidecars = refused(writes=True).run(5)
    sidecars.writes = False
    sidecars.status = {node: {"leader_id": None, "role": Role.UNKNOWN} for node in NODES} | {"n1": None}
    sidecars["n1"].table.inputs.up["node"] = False
    sidecars.run(66)
    assert all(UNKNOWN in sidecars[node].series for node in NODES)


def behind_a_sparing_firewall():
    sidecars = ProbingSidecars().run(10)
    sidecars.block("n1", unreachable, ways=["in"])
    return sidecars.run(25)


def test_a_page_says_that_writes_work_if_the_probes_keep_working_and_no_outage_is_counted():
    sidecars = behind_a_sparing_firewall()
    assert (pages(sidecars), writes(sidecars)) == ({UNRESPONSIVE}, {True})
    assert series(sidecars, "n2", UNRESPONSIVE).problem.title.startswith("Writes work, but may stop. ")
    assert {sidecars.view(node).health.effect for node in sidecars.stories} == {"at_risk"}
    assert sidecars.released().isdisjoint({"n2", "n3"})
    sidecars.blocked = {}
    assert series(sidecars.run(15), "n2", UNRESPONSIVE).resolution == "Writes work. All voters work."
    assert all(period.work for story in running(sidecars) for period in story.health.writes.inferred)


def test_that_page_says_that_writes_are_blocked_when_the_probes_fail():
    sidecars = behind_a_sparing_firewall().all_probes(WriteResult.FAILED).run(2)
    assert series(sidecars, "n2", UNRESPONSIVE).problem.title.startswith("Writes are blocked. ")


def test_a_sidecar_that_was_only_cut_off_drops_its_suspicion_and_states_no_outage():
    sidecars = ProbingSidecars().run(10)
    sidecars.block("n3", unreachable, reports=True)
    assert series(sidecars.run(30), "n3", LOST).is_suspicion
    sidecars.blocked, sidecars.deaf = {}, set()
    assert LOST not in sidecars.run(15)["n3"].series


def unknown_after_an_outage():
    """The quorum was lost. Its voters are back, but no source names a leader, and nothing commits."""
    sidecars = Sidecars()
    sidecars.dead, sidecars.leader = {"n2", "n3"}, ""
    sidecars.run(10).dead, sidecars.leader = set(), "n1"
    sidecars.evidence = {node: [status(Role.UNKNOWN, None, None)] for node in sidecars.stories}
    sidecars.status = dict.fromkeys(sidecars.stories)
    return sidecars.run(70)


def test_a_page_is_open_while_writes_are_unknown_and_its_last_message_has_no_length():
    sidecars = unknown_after_an_outage()
    assert (pages(sidecars), writes(sidecars), sidecars.view("n1").health.ending) == ({UNKNOWN}, {None}, ())
    sidecars.status, sidecars.evidence = {node: {} for node in NODES}, {node: [] for node in NODES}
    text = "The sidecars can check the cluster again. Writes work. All voters work."
    assert series(sidecars.run(10), "n1", UNKNOWN).resolution == text
    assert pages(sidecars.run(55)) == set()


def test_a_commit_ends_that_page():
    sidecars = unknown_after_an_outage()
    sidecars.evidence = {node: [status(Role.UNKNOWN, None, None, commit_age=1.0)] for node in NODES}
    assert pages(sidecars.run(65)) == set()


def crash(sidecars, *nodes):
    sidecars.dead, sidecars.leader = set(nodes), "" if len(nodes) > 1 else "n1"
    sidecars.run(6).dead, sidecars.leader = set(), "n1"
    return sidecars.run(12)


def flapping(sidecars):
    return {peer for check, peer in raised(sidecars) if check == "peer_flapping"}


def test_the_crashes_of_an_outage_open_no_ticket_but_two_further_ones_do():
    sidecars = Sidecars()
    for _ in range(4):
        crash(sidecars, "n2", "n3")
        assert flapping(sidecars) == set()
    assert sidecars.run(55)["n1"].table.members["n2"].is_flapping(sidecars.now)
    assert flapping(sidecars) == set()
    assert flapping(crash(sidecars, "n3")) == set()
    assert flapping(crash(sidecars, "n3")) == {"n3"}


def test_the_views_have_the_same_sentence_as_that_page():
    assert behind_a_sparing_firewall().view("n3").health.writes_text == "Writes work, but may stop."
