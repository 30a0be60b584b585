"""One incident pages once, and again when it gets worse."""

import pytest

from lab.delivery.setups import SETUPS
from raft_exporter.cluster.evidence import ServerOpinion, WriteResult
from raft_exporter.health.write_sentences import NO_ALL_CLEAR, WriteEffect
from tests.cluster.story import refused, unanswered
from tests.health.alerts.raised import firing
from tests.health.alerts.watched import Watched, WatchedWithProbes
from tests.health.sidecars import Sidecars

STALLED = "leader_stalled", "n1"
PROMPT = [each for each in SETUPS if each.group_wait == 1]


def hang(sidecars, leader, seconds):
    sidecars.leader, sidecars.blocked = leader, {(node, leader): unanswered for node in sidecars.stories}
    return sidecars.run(seconds)


def work(sidecars, leader, seconds):
    sidecars.leader, sidecars.blocked = leader, {}
    return sidecars.run(seconds)


@pytest.mark.slow
def test_leaders_that_hang_in_turn_send_one_page_that_shows_the_present_leader():
    sidecars = hang(work(hang(Watched(), "n1", 25), "n2", 30), "n2", 25)
    page = sidecars["n3"].series[STALLED].problem
    assert (page.peer, page.name) == ("n1", "n1")
    assert page.title.endswith("The leader n2 is stalled.")
    work(hang(work(sidecars, "n3", 30), "n3", 25), "n1", 80)
    for setup in PROMPT:
        first, last = sidecars.heard(setup)
        assert (first.name, first.labels["peer"], last.firing) == ("RaftLeaderStalled", "n1", False), setup
        assert last.resolution.startswith(WriteEffect.WORK_AGAIN[:-1]), setup


@pytest.mark.slow
def test_the_next_leader_pages_only_if_it_stays_hung():
    sidecars = hang(work(hang(Watched(), "n1", 25), "n2", 30), "n2", 40)
    assert sidecars.sent() == ["RaftLeaderStalled n1"]
    first, second, first_end = sidecars.run(90).heard()
    assert (first.labels["peer"], second.labels["peer"]) == ("n1", "n2")
    assert (first_end.identity, first_end.resolution) == (first.identity, NO_ALL_CLEAR)


@pytest.mark.slow
def test_a_sidecar_that_restarts_between_two_hung_leaders_leaves_no_outdated_last_message():
    """The rule would keep the last sample of the old process, which says that writes work again."""
    sidecars = hang(work(hang(Watched(), "n1", 25), "n2", 20).restart("n3").run(10), "n2", 40)
    assert sidecars.sent() == ["RaftLeaderStalled n1"]
    first, second, first_end = sidecars.run(90).heard()
    assert (first.labels["peer"], second.labels["peer"]) == ("n1", "n2")
    assert first_end.identity == first.identity
    assert first_end.resolution == NO_ALL_CLEAR


@pytest.mark.slow
def test_a_leader_that_hangs_after_a_calm_minute_is_another_incident():
    sidecars = hang(work(hang(Watched(), "n1", 25), "n2", 80), "n2", 25)
    assert sidecars.sent() == ["RaftLeaderStalled n1", "RaftLeaderStalled n2"]


@pytest.mark.slow
def test_voters_that_fail_in_turn_page_once_and_again_only_if_another_one_stays_away():
    sidecars = Watched()
    for peer in ("n2", "n3", "n2", "n3"):
        sidecars.frozen = {peer}
        sidecars.run(25).frozen = set()
        sidecars.run(20)
    assert [each.labels["missing"] for each in sidecars.heard() if each.firing] == ["n2"]
    sidecars.frozen = {"n3"}
    assert [each.labels["missing"] for each in sidecars.run(75).heard() if each.firing] == ["n2", "n3"]


def behind_a_firewall_that_spares_connections():
    sidecars = WatchedWithProbes()
    sidecars.blocked = {("n2", "n1"): refused, ("n3", "n1"): refused}
    return sidecars.run(60)


@pytest.mark.slow
def test_writes_that_may_stop_page_again_when_they_do():
    sidecars = behind_a_firewall_that_spares_connections().all_probes(WriteResult.FAILED).run(70)
    sidecars.results, sidecars.blocked = {}, {}
    sidecars.run(90)
    for setup in PROMPT:
        heard = sidecars.heard(setup)
        warning, outage = (each for each in heard if each.firing)
        assert warning.summary.startswith(WriteEffect.MAY_STOP), setup
        assert outage.summary.startswith(WriteEffect.BLOCKED), setup
        assert outage.labels == {**warning.labels, "worsened": "true"}
        assert outage.at <= 65 + 20 + setup.delay
        first_end, last = (each.resolution for each in heard if not each.firing)
        assert (first_end, last.startswith(WriteEffect.WORK_AGAIN[:-1])) == (NO_ALL_CLEAR, True), setup


@pytest.mark.slow
def test_a_lost_quorum_pages_at_once_beside_the_page_about_another_outage():
    sidecars = hang(Sidecars(), "n1", 25)
    sidecars.blocked, sidecars.dead, sidecars.leader = {}, {"n1", "n2"}, ""
    assert firing(sidecars.run(6)) == {"leader_stalled n1", "quorum_lost"}


@pytest.mark.slow
def test_another_cause_pages_with_its_step_after_45_s_and_the_first_page_ends_without_an_all_clear():
    sidecars = Watched()
    sidecars.dead, sidecars.leader = {"n2", "n3"}, ""
    sidecars.run(30).dead = set()
    assert firing(sidecars.run(45)) == {"quorum_lost"}
    sidecars.run(60)
    for setup in PROMPT:
        heard = {
            (each.name, each.firing): each for each in sidecars.heard(setup) if each.at < 160 + setup.delay
        }
        assert heard["RaftQuorumLost", False].resolution in {NO_ALL_CLEAR, ""}, setup
        assert "check the network" in heard["RaftNoLeader", True].description, setup
    assert sidecars.heard()[1].resolution == NO_ALL_CLEAR


def test_two_clusters_cover_the_risk_and_give_an_outage_the_step_that_protects_the_data():
    sidecars = Sidecars()
    for node, cluster_id in zip(sidecars.stories, "aab", strict=True):
        sidecars.evidence[node] = [ServerOpinion(cluster_id=cluster_id)]
    assert firing(sidecars.run(50)) == {"two_clusters n3"}
    sidecars.dead, sidecars.leader = {"n2"}, ""
    assert firing(sidecars.run(10)) == {"two_clusters n3", "no_leader"}
    assert len({each.problem.step for each in sidecars["n1"].series.values()}) == 1


@pytest.mark.slow
def test_a_lone_sidecar_pages_again_when_the_commits_behind_a_firewall_stop():
    sidecars = Watched()
    sidecars.writes, sidecars.stopped = True, {"n2", "n3"}
    sidecars.blocked = {("n1", "n2"): refused, ("n1", "n3"): refused}
    for _ in range(90):
        index = sidecars.logs["n1"] + 1
        sidecars.status["n1"] = {"applied_index": index}
        sidecars.writes = sidecars.now < 50
        sidecars.run(1)
    warning, outage = (each for each in sidecars.heard() if each.firing)
    assert (warning.name, outage.name) == ("RaftQuorumAtRisk", "RaftQuorumLost")
    assert outage.at <= 50 + 15
