"""One incident pages once, and again when it gets worse."""

import pytest
from msgspec.structs import replace

from lab.delivery.setups import SETUPS
from raft_exporter.cluster.evidence import WriteResult
from raft_exporter.health.alerts.gravity import Gravity
from raft_exporter.health.checks.leader import NO_LEADER
from raft_exporter.health.checks.quorum import QUORUM_AT_RISK, QUORUM_LOST, TWO_CLUSTERS
from raft_exporter.health.problems.problem import Phase, Problem
from raft_exporter.health.write_sentences import NO_ALL_CLEAR, WriteEffect
from tests.cluster.story import Story, refused, unanswered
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
def test_the_next_leader_pages_only_if_it_stays_hung_also_at_a_new_sidecar():
    sidecars = hang(work(hang(Watched(), "n1", 25), "n2", 20).restart("n3").run(10), "n2", 40)
    assert sidecars.sent() == ["RaftLeaderStalled n1"]
    first, second, first_end = sidecars.run(90).heard()
    assert (first.labels["peer"], second.labels["peer"]) == ("n1", "n2")
    assert (first_end.identity, first_end.resolution) == (first.identity, NO_ALL_CLEAR)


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


@pytest.mark.slow
def test_a_further_missing_voter_pages_at_once():
    """n3 has returned, and n2 has been missing all the time."""
    sidecars = Sidecars(5)
    sidecars.dead = {"n2", "n3"}
    sidecars.run(18).dead = {"n2"}
    sidecars.run(10).dead = {"n2", "n4"}
    assert sidecars.run(18)["n1"].series["quorum_at_risk", ""].told.missing == ("n2", "n4")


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
def test_writes_that_fail_for_a_moment_are_no_graver_effect():
    sidecars = behind_a_firewall_that_spares_connections().all_probes(WriteResult.FAILED).run(5)
    sidecars.results = {}
    assert sidecars.run(30).sent() == ["RaftLeaderUnresponsive n1"]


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


def test_an_outage_beside_two_clusters_has_the_step_that_protects_the_data():
    story = Story()
    split = Problem(check=TWO_CLUSTERS, peer="n3", members=("n3",))
    steps = [
        worded(Problem(check=NO_LEADER), story.table, story.sidecar, [replace(split, phase=phase)]).step
        for phase in (Phase.FIRING, Phase.PENDING)
    ]
    assert steps[0] == worded(split, story.table, story.sidecar).step != steps[1]
    assert not covers(told_as(split), told_as(Problem(check=NO_LEADER)))
    assert not covers(told_as(Problem(check=QUORUM_LOST)), told_as(split))
    assert covers(told_as(split), told_as(Problem(check=QUORUM_AT_RISK)))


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
    assert ("still committed" in warning.summary, "still committed" in outage.summary) == (True, False)
    assert (warning.name, outage.labels) == ("RaftQuorumLost", {**warning.labels, "worsened": "true"})


def with_rows(*rows):
    """Return sidecars in which n2 reports these open alerts."""

    def add(report):
        is_n2 = report.reporter == "n2"
        return replace(report, assessment=replace(report.assessment, told=rows)) if is_n2 else report

    sidecars = Sidecars()
    sidecars.rewrite, sidecars.dead = add, {"n3"}
    return sidecars


@pytest.mark.slow
def test_a_page_that_only_another_sidecar_lists_delays_a_page_by_45_s_at_most():
    """Prometheus may not scrape that sidecar."""
    sidecars = with_rows(Told("no_leader", gravity=Gravity.OUTAGE))
    assert firing(sidecars.run(60), ["n1"]) == set()
    assert firing(sidecars.run(3), ["n1"]) == {"quorum_at_risk"}


@pytest.mark.parametrize(
    "row",
    [
        Told("no_leader", gravity=Gravity.OUTAGE, is_suspicion=True),
        Told("of_a_later_version", gravity=Gravity.OUTAGE),
        Told("leader_stalled", "a-stranger", gravity=Gravity.OUTAGE),
    ],
    ids=["a suspicion", "an unknown check", "an unknown member"],
)
def test_a_row_that_proves_nothing_delays_no_page(row):
    assert firing(with_rows(row).run(18), ["n1"]) == {"quorum_at_risk"}


@pytest.mark.slow
def test_a_suspicion_that_this_sidecar_has_overruled_does_not_shorten_its_page():
    sidecars = with_rows(Told("quorum_lost", gravity=Gravity.NO_QUORUM, is_suspicion=True))
    sidecars.run(18).dead = set()
    assert firing(sidecars.run(30), ["n1"]) == {"quorum_at_risk"}


def test_the_page_of_a_new_sidecar_beside_a_suspected_loss_of_the_quorum_is_not_held():
    """Alertmanager may have inhibited it, and would send it after the repair."""
    sidecars = with_rows(Told("quorum_lost", gravity=Gravity.NO_QUORUM, is_suspicion=True))
    assert firing(sidecars.run(18).restart("n1").run(8), ["n1"]) == {"quorum_at_risk"}
    sidecars.dead = set()
    assert firing(sidecars.run(8), ["n1"]) == set()
