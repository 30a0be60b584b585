"""Raft addresses that are only names. No sidecar probes, so heartbeats and reports show each state."""

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import Configuration
from raft_exporter.cluster.states import State
from raft_exporter.health.moment.faults import STOPPED
from tests.cluster.story import Story, examples, names_all
from tests.health.message_bus import NAMED, OnABus

ONLINE = ("online", "fresh")
GONE = ("offline", "process_gone")
SILENT = ("offline", "silent_for_all")


@pytest.mark.parametrize(("size", "sink"), [(3, True), (3, False), (5, True)])
def test_a_healthy_member_is_online_for_each_sidecar(size, sink):
    cluster = OnABus(size, sink=sink).run(20)
    for story in cluster.stories.values():
        assert [dict(each.transitions) for each in story.table.members.values()] == [{State.ONLINE: 1}] * size
    assert (cluster.statuses(), cluster.answers()) == ({"ok"}, {("n1", True)})


@pytest.mark.parametrize("victim", ["n1", "n2"], ids=["leader", "follower"])
@examples(
    "with_sidecar, sink, heartbeats_fail, result, title",
    {
        "alone": (False, True, True, GONE, "is down"),
        "with its sidecar": (True, True, True, SILENT, "is offline"),
        "with its sidecar, and no sink": (True, False, True, SILENT, "is offline"),
        "with its sidecar, and no timeout": (True, True, False, SILENT, "is offline"),
    },
)
def test_a_dead_voter_pages_until_it_is_back(victim, *, with_sidecar, sink, heartbeats_fail, result, title):
    cluster = OnABus(sink=sink)
    cluster.heartbeats_fail = heartbeats_fail
    cluster.kill(victim, sidecar=with_sidecar).run(8)
    assert cluster.results(victim) == {result}
    assert cluster.run(17).answers() == {(cluster.leader, True, "quorum_at_risk", f"peer_offline {victim}")}
    assert cluster.pages() == {f"One more failure stops writes. {victim} {title}."}
    assert cluster.released() == {victim}
    cluster.dead.clear()
    if with_sidecar:
        cluster.restart(victim)
    assert cluster.run(25).results(victim) == {ONLINE}
    assert cluster.answers() == {(cluster.leader, True)}


@pytest.mark.slow
@pytest.mark.parametrize("with_sidecar", [False, True])
def test_of_five_voters_one_dead_is_a_ticket_and_two_are_a_page(with_sidecar):
    cluster = OnABus(5).kill("n1", sidecar=with_sidecar).run(25)
    assert cluster.answers() == {("n5", True, "peer_offline n1")}
    cluster.kill("n2", sidecar=with_sidecar).run(25)
    assert {answer[:3] for answer in cluster.answers()} == {("n5", True, "quorum_at_risk")}
    assert cluster.results("n3") == {ONLINE}


def test_the_sidecars_of_two_dead_voters_prove_that_the_quorum_is_lost():
    cluster = OnABus().kill("n2").kill("n3")
    cluster.leader = ""
    assert cluster.run(10).answers() == {(None, False, "quorum_lost")}


def test_the_last_sidecar_leaves_the_decision_to_prometheus():
    cluster = OnABus().kill("n2", sidecar=True).kill("n3", sidecar=True)
    cluster.leader = ""
    (verdict,) = cluster.run(15).verdicts()
    assert verdict.alone
    assert verdict.suspected.check.name == "no_leader"


def test_a_frozen_follower_hangs_and_is_not_gone():
    cluster = OnABus()
    cluster.frozen.add("n2")
    assert cluster.run(5).results("n2") == {("stalled", "process_silent")}
    assert cluster.run(25).results("n2") == {("offline", "process_silent")}
    assert cluster.pages() == {"One more failure stops writes. n2 is hung."}
    assert not any(verdict.moment.faults["n2"].kind in STOPPED for verdict in cluster.verdicts())
    cluster.frozen.clear()
    assert cluster.run(10).results("n2") == {ONLINE}


def test_a_hung_disk_stays_stalled_without_its_sidecar():
    cluster = OnABus()
    cluster.hung_disk.add("n2")
    cluster.without_entries.add("n2")
    assert cluster.run(8).results("n2") == {("stalled", "main_loop_silent")}
    cluster.stopped.add("n2")
    assert cluster.run(10).results("n2") == {("stalled", "main_loop_silent")}
    cluster.hung_disk.clear()
    assert cluster.restart("n2").run(5).results("n2") == {ONLINE}


def test_a_follower_that_has_lost_the_bus_pages():
    cluster = OnABus()
    cluster.not_following.add("n2")
    assert cluster.run(60)["n1"].state("n2") == "asymmetric"
    assert all("quorum_at_risk" in answer for answer in cluster.answers())
    assert all("writes. n2 is not " in title for title in cluster.pages())


@pytest.mark.parametrize("node", ["n1", "n2"], ids=["leader", "follower"])
@pytest.mark.parametrize("part", ["unobserved", "stopped"], ids=["observer", "sidecar"])
def test_a_member_stays_online_if_only_its_monitoring_stops(node, part):
    cluster = OnABus()
    getattr(cluster, part).add(node)
    assert cluster.run(30).results(node) == {ONLINE}
    for story in cluster.stories.values():
        assert not any(member.transitions[State.OFFLINE] for member in story.table.members.values())
    assert not any(verdict.moment.faults for verdict in cluster.verdicts())


def test_a_follower_is_unknown_without_its_own_sidecar_and_the_leaders():
    cluster = OnABus()
    cluster.unobserved.add("n2")
    cluster.run(20).stopped.add("n1")
    assert cluster.run(30).results("n2") == {("unknown", "no_evidence")}


def test_an_election_does_not_make_a_follower_without_a_sidecar_offline():
    cluster = OnABus(5)
    cluster.stopped.add("n2")
    cluster.run(20).leader = ""
    cluster.run(10).leader = "n3"
    cluster.not_following.add("n2")
    assert {state for state, _ in cluster.run(2).results("n2")} <= {"unknown", "suspect"}


def test_the_leader_is_enough_if_no_other_sidecar_reports_the_member():
    cluster = OnABus()
    cluster.rewrite = lambda report: replace(
        report, members=tuple(row for row in report.members if row.peer != "n2" or report.reporter == "n1")
    )
    cluster.kill("n2").run(8)
    assert cluster["n1"].result("n2") == cluster["n3"].result("n2") == SILENT


def test_a_member_that_has_joined_counts_for_the_other_followers():
    cluster = OnABus()
    cluster.stories["n4"] = Story(*NAMED[:4], node=NAMED[3], now=cluster.now)
    cluster.logs["n4"], cluster.evidence["n4"], cluster.events["n4"] = 0, [], []
    for story in cluster.stories.values():
        story.take(Configuration(NAMED[:4], index=2))
    assert cluster.run(20).results("n4") == {ONLINE}
    assert cluster.advice("n2", "n3").safe


def test_each_restart_is_safe_and_that_of_the_leader_names_its_assumption():
    cluster = OnABus()
    for node in cluster.stories:
        advice = {peer: cluster.advice(node, peer) for peer in cluster.stories}
        assert all(each.safe for each in advice.values())
        assert names_all(advice["n1"].unchecked, "no port", "n2 and n3")
        assert advice["n2"].unchecked == "This assumes that n1 and n3 can serve clients."


@pytest.mark.parametrize("with_sidecar", [False, True])
def test_no_other_restart_is_safe_a_second_after_a_voter_has_died(with_sidecar):
    assert OnABus().kill("n2", sidecar=with_sidecar).run(1).released() <= {"n2"}


def test_a_short_restart_ends_a_maintenance():
    cluster = OnABus()
    cluster.maintain("n2")
    cluster.run(5).kill("n2").run(1).dead.clear()
    assert not cluster.run(30)["n2"].table.overrides


@pytest.mark.slow
def test_a_restart_within_the_restart_time_is_silent():
    cluster = OnABus()
    for story in cluster.stories.values():
        story.sidecar = replace(story.sidecar, restart_time=60.0)
    assert cluster.run(70).kill("n2", sidecar=True).run(45).answers() == {("n1", True)}
    assert cluster.run(25).answers() == {("n1", True, "quorum_at_risk", "peer_offline n2")}
