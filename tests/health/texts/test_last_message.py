"""What the receiver gets in the middle and at the end of an incident."""

import pytest

from lab.alertmanager_example import GROUP_INTERVAL
from lab.delivery.setups import FASTEST, SETUPS, Setup
from lab.judges.belief import Effect, too_hopeful
from raft_exporter.cluster.evidence import Configuration, StatusLost
from raft_exporter.health.alert_timers import HELD
from raft_exporter.health.alerts.repair import Repair
from raft_exporter.health.alerts.series import LAST_STEP, repair_of
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.write_sentences import NO_ALL_CLEAR
from tests.cluster.story import N1, N2, Story, leading, probe, refused, status, unanswered, unreachable
from tests.health.alerts.outages import resolutions, without
from tests.health.alerts.watched import Watched
from tests.health.sidecars import ProbingSidecars, Sidecars

LOST, AT_RISK = "RaftQuorumLost", "RaftQuorumAtRisk"


def repair(sidecars, node="n1"):
    return repair_of(sidecars[node].health.second)


@pytest.mark.slow
def test_a_short_outage_between_two_scrapes_does_not_use_up_the_page_of_a_lasting_one():
    sidecars = Watched()
    without(without(without(sidecars, "n2", "n3", seconds=6), seconds=44), "n2", "n3", seconds=90)
    for seed in range(5):
        heard = sidecars.heard(Setup(scrape_interval=60), seed)
        assert list(too_hopeful(heard, Effect.BLOCKED, [(130, 500)])) == []
        assert [(each.name, each.says_ended) for each in heard] == [(LOST, False)]


@pytest.mark.slow
def test_an_outage_that_returns_after_its_resolved_message_pages_again():
    sidecars = Watched()
    calm = 90 + int(GROUP_INTERVAL)
    without(without(without(sidecars, "n2", "n3", seconds=6), seconds=calm), "n2", "n3", seconds=20)
    for setup in (FASTEST, Setup(direct=True), Setup(0, direct=True)):
        assert [(each.name, each.firing) for each in sidecars.heard(setup)][:3] == [
            (LOST, True),
            (LOST, False),
            (LOST, True),
        ]


@pytest.mark.slow
def test_each_sidecar_says_how_long_the_outage_took_and_who_is_still_missing():
    sidecars = without(Watched(), "n2", "n3", seconds=115).restart("n2").run(8)
    text = "Writes work again, after about 130 seconds. n3 is still down."
    assert resolutions(without(sidecars, "n3", seconds=10), "quorum_lost") == {text}
    sidecars.run(85)
    for setup in (FASTEST, Setup(0, direct=True)):
        first, end, *_ = (each for each in sidecars.heard(setup) if each.name == LOST)
        assert (first.resolution, end.firing, end.resolution, end.description.endswith(LAST_STEP)) == (
            "",
            False,
            text,
            True,
        )


@pytest.mark.slow
@pytest.mark.parametrize(("store", "length"), [(True, ", after about 90 seconds"), (False, "")])
def test_sidecars_that_have_all_restarted_state_a_length_only_if_they_have_stored_the_start(store, length):
    sidecars = without(Sidecars(), "n2", "n3", seconds=5)
    for node in sidecars.stories:
        sidecars.restart(node, store=store)
    without(sidecars.run(80), seconds=10)
    assert resolutions(sidecars, "quorum_lost") == {f"Writes work again{length}. All voters work."}


def test_an_outage_that_only_an_isolated_sidecar_has_seen_ends_with_its_text():
    sidecars = Watched()
    sidecars.block("n1", unreachable, reports=True)
    sidecars.stopped, sidecars.leader = {"n2", "n3"}, ""
    sidecars.run(45).restart("n2").restart("n3")
    sidecars.blocked, sidecars.deaf, sidecars.leader = {}, set(), "n1"
    _, end = (each for each in sidecars.run(70).heard() if each.name == LOST)
    assert end.resolution == "Writes work again, after less than a minute. All voters work."


@pytest.mark.slow
def test_a_page_that_follows_an_outage_does_not_say_that_writes_fail():
    sidecars = Watched()
    sidecars.dead, sidecars.leader = {"n3"}, ""
    sidecars.run(25).leader = "n1"
    outage, risk = (each for each in sidecars.run(60).heard() if each.firing)
    assert (outage.name, risk.name) == ("RaftNoLeader", AT_RISK)
    assert risk.description.startswith("Writes still work, with 2 of 3 voters. Start n3")


@pytest.mark.slow
def test_an_outage_is_held_from_the_end_of_the_election():
    sidecars = Sidecars()
    sidecars.blocked = {(node, "n1"): unanswered for node in sidecars.stories}
    sidecars.run(60)
    sidecars.blocked, sidecars.dead, sidecars.leader = {}, {"n1"}, ""
    sidecars.run(5).leader = "n2"
    series = sidecars.run(5)["n2"].series["leader_stalled", "n1"]
    assert series.since < sidecars.now - 6 <= series.held_until - HELD


def test_voters_that_return_without_a_leader_are_no_repair():
    sidecars = without(Sidecars(), "n2", "n3", seconds=10)
    sidecars.dead = set()
    assert resolutions(sidecars.run(12), "quorum_lost") == {NO_ALL_CLEAR}
    assert repair(sidecars, "n1") is None


def test_a_voter_that_has_left_is_not_forgotten_at_the_end_of_another_problem():
    sidecars = Sidecars().run(15)
    sidecars["n1"].sidecar = SidecarStatus(reload_failed=True)
    sidecars.evidence |= {node: [Configuration((N1, N2), 2)] for node in sidecars.stories}
    sidecars.run(32)["n1"].sidecar = SidecarStatus()
    assert (
        sidecars.run(4)["n1"]
        .series["reload_failed", "n1"]
        .resolution.endswith("Writes work. n3 left the cluster.")
    )


@pytest.mark.slow
def test_a_problem_that_ends_with_its_sidecar_is_not_called_resolved():
    sidecars = Sidecars()
    sidecars["n3"].sidecar = SidecarStatus(reload_failed=True)
    sidecars.run(95).stopped = {"n3"}
    assert resolutions(sidecars.run(10), "reload_failed", "n3") == {""}


@pytest.mark.slow
def test_the_last_sample_of_a_dead_sidecar_sends_nothing_after_the_repair():
    sidecars = Watched()
    sidecars.block("n3", unreachable, reports=True)
    sidecars.run(50).restart("n3")
    sidecars.blocked, sidecars.deaf = {}, set()
    assert sidecars.run(80).sent() == [AT_RISK]
    assert sidecars.heard()[-1].resolution == "Writes work. All voters work."
    assert repair(sidecars, "n3") is Repair.TOLERANCE


@pytest.mark.slow
def test_only_a_spare_voter_ends_the_old_samples_of_a_risk():
    sidecars = without(Sidecars(), "n2", "n3", seconds=6)
    assert repair(without(sidecars, "n3", seconds=8)) is Repair.WRITES
    assert repair(without(sidecars, seconds=8)) is Repair.WRITES
    assert repair(sidecars.run(10)) is Repair.TOLERANCE
    assert repair(without(sidecars, "n2", seconds=20)) is Repair.WRITES
    sidecars.block("n1", unreachable, reports=True)
    sidecars.leader = ""
    assert repair(sidecars.run(10)) is None


def test_a_suspicion_that_was_overruled_does_not_shorten_the_page_of_the_others():
    sidecars = Sidecars()
    sidecars.block("n3", unreachable, reports=True)
    sidecars.run(25)
    sidecars.blocked, sidecars.deaf = {}, set()
    page = sidecars.run(15)["n1"].series["quorum_at_risk", ""]
    assert page.resolution == "Writes work. All voters work."


@pytest.mark.slow
@pytest.mark.parametrize(("apart", "tickets"), [(50, []), (200, ["RaftPeerOffline n3"])])
def test_a_new_sidecar_knows_that_the_page_of_the_others_still_covers_a_ticket(apart, tickets):
    sidecars = without(Watched(5), "n2", "n3", seconds=40).restart("n2")
    without(without(sidecars, "n3", seconds=apart), seconds=75)
    for setup in (each for each in SETUPS if each.scrape_interval < 60):
        assert sidecars.sent(setup) == [AT_RISK, *tickets], setup


@pytest.mark.parametrize("blind", [SidecarStatus(node_failure="sealed"), SidecarStatus(refused_token="403.")])
def test_a_sidecar_that_was_blind_states_no_outage(blind):
    story, answers = Story(), [probe(peer) for peer in ("n1", "n2", "n3")]
    story.run(5.0, leading(), *answers)
    story.sidecar, story.table.inputs.up["node"] = blind, False
    story.run(70.0, StatusLost(), *answers, every=1.0)
    story.sidecar, story.table.inputs.up["node"] = SidecarStatus(), True
    story.run(80.0, leading(), *answers)
    text = "The sidecars can check the cluster again. Writes work. All voters work."
    assert story.series["writes_unknown", ""].resolution == text


def test_a_hung_node_that_names_the_former_leader_causes_no_second_page():
    sidecars = Watched()
    sidecars.block("n1")
    sidecars.leader, sidecars.frozen = "", {"n2"}
    sidecars.evidence["n2"] = [status(leader="n1", contact=None)]
    sidecars.run(25)
    assert not any("leader_unresponsive n1" in answer for answer in sidecars.answers())
    assert sidecars.sent(Setup(0, direct=True))[:1] == ["RaftNoLeader"]


@pytest.mark.slow
@pytest.mark.parametrize(("seconds", "pages_again"), [(15, False), (120, True)])
def test_the_election_after_a_hung_leader_pages_only_if_it_goes_on(seconds, pages_again):
    sidecars = Watched()
    sidecars.blocked = {(node, "n1"): unanswered for node in sidecars.stories}
    sidecars.run(70).blocked = {}
    sidecars.leader = ""
    assert "no_leader" in sidecars.run(seconds)["n2"].agreed()
    sidecars.leader = "n2"
    assert sidecars.run(70).sent() == ["RaftLeaderStalled n1", *["RaftNoLeader"] * pages_again]


def test_the_end_of_an_outage_is_a_repair():
    sidecars = without(without(Sidecars(), "n2", "n3", seconds=6), "n3", seconds=8)
    assert repair(sidecars, "n1") is Repair.WRITES


@pytest.mark.parametrize("store", [False, True], ids=["without a database", "with a database"])
def test_each_host_states_the_same_length_of_an_outage_even_after_a_restart(store):
    sidecars = without(ProbingSidecars().run(10), "n2", "n3", seconds=20)
    sidecars.stopped = {"n1"}
    sidecars.run(3).restart("n1", store=store).run(10).restart("n3", store=store).run(14)
    assert resolutions(without(sidecars, seconds=12), "quorum_lost") == {
        "Writes work again, after 49 s. All voters work."
    }


def test_the_last_message_describes_a_failed_link_and_blames_neither_end():
    sidecars = without(Sidecars(), "n2", "n3", seconds=6)
    without(sidecars, seconds=5).blocked = {("n2", "n3"): refused}
    (text,) = resolutions(sidecars.run(20), "quorum_lost")
    assert text.endswith("less than a minute. n2 can't connect to the Raft port of n3.")
