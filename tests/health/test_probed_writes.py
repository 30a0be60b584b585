"""Bad news wins: the write probes can add a page and make a time exact, but remove no page."""

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import StatusLost, WriteProbeState, WriteResult
from raft_exporter.cluster.observation import Probe
from raft_exporter.health import pipeline
from raft_exporter.health.alert_timers import NEW_STEP
from raft_exporter.health.checks.leader import PROBES_FAIL
from raft_exporter.health.history.write_periods import impact
from raft_exporter.health.inputs.durations import exactly
from raft_exporter.health.observing import observer
from raft_exporter.health.problems.problem import Phase
from raft_exporter.views.api_types import FailedWrites
from raft_exporter.views.problems import problem_texts
from tests.cluster.story import unanswered, unreachable
from tests.health.sidecars import ProbingSidecars, Sidecars

WORKED, FAILED, CANT_TELL = WriteResult
PAGE = "leader_unresponsive", "n1"


def exported(sidecars):
    return {key for node in sidecars.stories for key in sidecars[node].series}


def writes(sidecars):
    return {verdict.writes for verdict in sidecars.verdicts()}


def paged():
    sidecars = ProbingSidecars().run(30).all_probes(FAILED).run(45)
    assert exported(sidecars) == {PAGE}
    return sidecars


@pytest.mark.parametrize(
    ("result", "since", "left"), [(FAILED, 10, 29), (None, 5, 34)], ids=["error", "hang"]
)
def test_failing_probes_block_writes_at_once_and_page_after_a_failover(result, since, left):
    """An outage counts from 5 s before its first failed probe, which may have waited so long."""
    sidecars = ProbingSidecars().run(30).all_probes(result).run(6)
    assert {(each.health.status, each.health.effect) for each in map(sidecars.view, sidecars.stories)} == {
        ("critical", "writes_blocked")
    }
    assert sidecars.view("n2").health.failed_writes == FailedWrites("most servers", since)
    assert exported(sidecars.run(left)) == set()
    assert sidecars.run(1).answers() == {("n1", False, "leader_unresponsive n1")}
    title = sidecars["n3"].series[PAGE].problem.title
    assert title == "Writes are blocked. The write probes fail, although n1 is the leader."


@pytest.mark.slow
def test_the_last_message_has_the_measured_duration():
    sidecars = paged().run(108)
    sidecars.results = {}
    texts = {story.series[PAGE].resolution for story in sidecars.run(5).stories.values()}
    assert texts == {"Writes work again, after 2 min 38 s. All voters work."}


@pytest.mark.parametrize(("seconds", "text"), [(7.2, "8 s"), (120, "2 min 0 s"), (7_530, "2 h 5 min")])
def test_a_measured_duration_has_its_two_largest_units(seconds, text):
    assert exactly(seconds) == text


@pytest.mark.parametrize(
    ("size", "probing", "failing", "pages"),
    [
        (3, "n1 n2 n3", "n2", False),
        (3, "n1 n2", "n2", False),
        (3, "n1 n2 n3", "n1", False),
        pytest.param(5, "n1 n2 n3 n4 n5", "n2 n3", False, marks=pytest.mark.slow),
        (3, "n1 n2 n3", "n2 n3", True),
        (3, "n1", "n1", True),
        pytest.param(5, "n2 n3", "n2 n3", True, marks=pytest.mark.slow),
        pytest.param(5, "n1 n2 n3", "n2 n3", True, marks=pytest.mark.slow),
    ],
)
def test_most_probes_must_fail_and_a_sidecar_without_one_is_no_vote_against(size, probing, failing, pages):
    sidecars = ProbingSidecars(size, probing=probing.split())
    sidecars.results = dict.fromkeys(failing.split(), FAILED)
    assert exported(sidecars.run(45)) == ({PAGE} if pages else set())
    assert writes(sidecars) == {not pages}


def test_the_only_probe_leaves_writes_unknown_if_it_fails_through_a_follower():
    sidecars = ProbingSidecars(probing=["n2"]).all_probes(FAILED)
    assert (exported(sidecars.run(45)), writes(sidecars)) == ({("writes_unknown", "")}, {None})


@pytest.mark.slow
def test_the_only_probes_fail_because_their_servers_are_down():
    sidecars = ProbingSidecars(5, probing=["n4", "n5"])
    for node in ("n4", "n5"):
        sidecars[node].table.inputs.up["node"] = False
    sidecars.dead = {"n4", "n5"}
    assert writes(sidecars.run(50)) == {True}


@pytest.mark.slow
def test_a_minority_that_is_cut_off_does_not_speak_for_the_cluster():
    sidecars = ProbingSidecars(5)
    for one in ("n4", "n5"):
        for other in ("n1", "n2", "n3"):
            sidecars.blocked |= dict.fromkeys([(one, other), (other, one)], unreachable)
            sidecars.deaf |= {(one, other), (other, one)}
    assert [sidecars.run(25)[node].verdict().writes for node in ("n1", "n5")] == [True, None]


@pytest.mark.slow
def test_a_follower_that_has_been_down_for_long_does_not_shorten_the_wait():
    sidecars = ProbingSidecars()
    sidecars.results = {"n3": FAILED}
    sidecars.run(60).results["n2"] = FAILED
    assert exported(sidecars.run(33)) == set()
    assert exported(sidecars.run(3)) == {PAGE}


def test_probes_that_cannot_tell_raise_no_page_even_after_a_failure():
    sidecars = ProbingSidecars().all_probes(FAILED).run(30).all_probes(CANT_TELL)
    assert exported(sidecars.run(60)) == set()
    assert sidecars.statuses() == {"ok"}


@pytest.mark.slow
def test_probes_that_cannot_tell_end_no_page():
    sidecars = paged().all_probes(CANT_TELL).run(90)
    assert {(each.cause, each.phase) for verdict in sidecars.verdicts() for each in verdict.problems} == {
        (PROBES_FAIL, Phase.UNVERIFIED)
    }
    assert sidecars.statuses() == {"critical"}
    assert sidecars.all_probes(WORKED).run(5).answers() == {("n1", True)}


def test_the_page_ends_if_the_probe_is_turned_off():
    sidecars = paged()
    sidecars.probes = {}
    for story in sidecars.stories.values():
        story.sidecar = replace(story.sidecar, write_probe=None)
    assert sidecars.run(5).answers() == {("n1", True)}


def stall_leader(sidecars):
    sidecars.blocked = {(node, "n1"): unanswered for node in sidecars.stories}
    return sidecars.run(20)


def test_working_probes_remove_no_page():
    assert stall_leader(Sidecars(writes=True)).answers() == {("n1", False, "leader_stalled n1")}
    assert stall_leader(ProbingSidecars()).answers() == {("n1", False, "leader_stalled n1")}


@pytest.mark.slow
def test_another_page_about_the_outage_is_enough_even_in_its_last_seconds():
    sidecars = stall_leader(ProbingSidecars().all_probes(None)).run(60)
    assert exported(sidecars) == {("leader_stalled", "n1")}
    sidecars.blocked = {}
    assert PAGE not in exported(sidecars.run(NEW_STEP - 5))
    assert exported(sidecars.run(20)) == {PAGE}


def test_the_leader_gets_time_for_its_first_write_after_another_outage():
    sidecars = stall_leader(ProbingSidecars().all_probes(None).run(18))
    sidecars.blocked = {}
    assert PAGE not in exported(sidecars.run(8))


def test_a_new_leader_does_not_postpone_the_page():
    sidecars = ProbingSidecars().all_probes(FAILED).run(25)
    sidecars.leader = "n2"
    assert exported(sidecars.run(9)) == set()
    assert exported(sidecars.run(3)) == {("leader_unresponsive", "n2")}


@pytest.mark.slow
def test_an_outage_stays_blocked_when_its_only_witness_stops():
    sidecars = ProbingSidecars().all_probes(FAILED)
    sidecars.status["n1"] = {"fsm_pending": 5, "applied_index": 1}
    assert exported(sidecars.run(45)) == {("apply_stalled", "n1")}
    sidecars.stopped = {"n1"}
    health = sidecars.run(30).view("n2").health
    (problem,) = health.checks
    assert (health.effect, problem.unverified) == ("writes_blocked", False)
    assert problem.title.startswith("Writes are blocked.")


@pytest.mark.parametrize("seconds", [6, 45])
def test_failing_probes_allow_no_restart(seconds):
    assert ProbingSidecars().run(30).all_probes(FAILED).run(seconds).released() == set()


@pytest.mark.slow
def test_failing_probes_allow_no_restart_that_the_checks_refuse():
    sidecars = ProbingSidecars()
    sidecars.answers_with = {node: {"last_log_index": None} for node in sidecars.stories}
    sidecars.status = {node: {"last_log_index": None, "commit_index": None} for node in sidecars.stories}
    assert sidecars.run(70).released() == set()
    assert sidecars.all_probes(FAILED).run(45).released() == set()


def test_failing_probes_do_not_waive_the_proof_that_the_other_voters_are_up_to_date():
    sidecars = ProbingSidecars()
    sidecars.answers_with = {node: {"last_log_index": None} for node in sidecars.stories}
    sidecars.status = {node: {"last_log_index": None, "commit_index": None} for node in sidecars.stories}
    for node in sidecars.stories:
        sidecars.restart(node)
    (reason,) = sidecars.run(5).all_probes(FAILED).run(2).advice("n1", "n2").reasons
    assert reason.startswith("The sidecar can't see the log of")


class Recorded(ProbingSidecars):
    def outages(self):
        """Return the outages that n2's status page and a report show."""
        record = self["n2"].health.writes
        return impact(record.inferred, 10, self.now, record.measured).blocked


@pytest.mark.slow
def test_a_power_failure_has_one_start_although_the_hosts_return_sealed():
    sidecars = Recorded().run(25)
    sidecars.dead, sidecars.stopped, sidecars.leader = {"n1", "n3"}, {"n1", "n3"}, ""
    health = sidecars.run(100).view("n2").health
    assert (health.effect, health.failed_writes) == ("unknown", FailedWrites("n2", 99.5))
    assert next(problem_texts(health)).text == "Writes through n2 have failed for 1m40s."
    for node in ("n1", "n3"):
        sidecars.restart(node, store=True).evidence[node] = [StatusLost(sealed=True)]
    for node in sidecars.run(40).stories:
        health = sidecars.view(node).health
        outage = health.checks[0]
        assert outage.title == "No writes are possible. n1 and n3 are sealed. The quorum is lost."
        assert (outage.since_seconds, health.failed_writes.since_seconds) == pytest.approx((140, 140), abs=3)
        assert not any(each.check in {"quorum_lost", "no_leader"} for each in health.ending)
    sidecars.dead, sidecars.leader, sidecars.evidence = set(), "n2", {node: [] for node in sidecars.stories}
    assert sidecars.run(20).outages() == [pytest.approx((32, 171), abs=1)]
    meters = [sidecars[node].health.writes.blocked_seconds for node in ("n1", "n2")]
    assert meters == pytest.approx([40, 140], abs=2)


@pytest.mark.slow
def test_a_sidecar_that_was_cut_off_learns_that_writes_have_worked():
    sidecars = Recorded().run(25)
    sidecars.block("n2", unreachable, reports=True)
    assert len(sidecars.run(40).outages()) == 1
    sidecars.blocked, sidecars.deaf = {}, set()
    assert sidecars.run(20).outages() == []


def test_a_follower_that_is_down_blocks_no_writes():
    sidecars = Recorded().run(25)
    sidecars.dead = {"n2"}
    assert sidecars.run(40).outages() == []
    assert sidecars["n2"].health.writes.blocked_seconds == 0


def test_a_working_probe_through_the_leader_does_not_refute_the_failures_of_most_servers():
    sidecars = Recorded().run(25)
    sidecars.results = {"n2": FAILED, "n3": FAILED}
    sidecars.run(30).results = {}
    assert sidecars.run(20).outages() == [pytest.approx((26, 61), abs=1)]


@pytest.mark.parametrize("node", ["n1", "n2"], ids=["beside the leader", "beside a follower"])
@pytest.mark.parametrize("wrong", [{"leader": ""}, {"probe": Probe.FAILS}], ids=["no leader", "probe fails"])
def test_one_sidecar_with_a_wrong_observation_does_not_page_while_the_others_contradict_it(
    monkeypatch, node, wrong
):
    def observe(inputs, own):
        return replace(observer.observe(inputs, own), **wrong if own == node else {})

    sidecars = ProbingSidecars().run(5)
    monkeypatch.setattr(pipeline, "observe", observe)
    for _ in range(8):
        assert (exported(sidecars.run(10)), sidecars.answers()) == (set(), {("n1", True)})


def test_a_follower_whose_api_wrongly_names_no_leader_does_not_page_while_it_stores_entries():
    sidecars = ProbingSidecars().run(5)
    sidecars.status["n2"] = {"leader_id": "", "last_contact": None}
    assert (exported(sidecars.run(60)), sidecars.answers()) == (set(), {("n1", True)})


def test_stalled_commits_have_their_own_ticket_if_the_page_is_turned_off():
    sidecars = Sidecars().configure(disabled=frozenset({"leader_unresponsive"}))
    sidecars.status["n1"] = {"commit_index": 5}
    assert exported(sidecars.run(100)) == {("commit_stalled", "")}
    assert sidecars["n1"].series["commit_stalled", ""].problem.check.alert == "RaftCommitStalled"


def test_an_old_success_of_the_probe_proves_nothing():
    sidecars = Sidecars().configure(write_probe=WriteProbeState(WORKED, worked=20.0)).run(2)
    assert sidecars["n1"].verdict().moment.probes == set()
