"""The situations that define the record of writes, and what the person on call gets in each."""

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import StatusLost, WriteResult
from raft_exporter.health.alert_timers import NEW_STEP
from raft_exporter.health.history.write_periods import impact
from raft_exporter.health.moment.writes import Work
from raft_exporter.health.write_sentences import STILL_SLOW
from raft_exporter.views.api_types import FailedWrites
from tests.cluster.story import unanswered
from tests.health.alerts.outages import resolutions
from tests.health.probing import alerts, only_sidecar, raised, running, with_writes_of
from tests.health.sidecars import ProbingSidecars

WORKED, FAILED, CANT_TELL = WriteResult
GOOD, SLOW, UNKNOWN, BLOCKED = Work
PAGE, UNKNOWN_PAGE = ("leader_unresponsive", "n1"), ("writes_unknown", "")


def states(sidecars):
    return {story.verdict().moment.writes.work for story in running(sidecars)}


def blocked_seconds(sidecars):
    return max(story.health.writes.blocked_seconds for story in running(sidecars))


def reported(sidecars):
    """Return the lengths of the outages in ``report``."""
    records = [story.health.writes for story in running(sidecars)]
    inferred, measured = (
        [each for one in records for each in getattr(one, kind)] for kind in ("inferred", "measured")
    )
    return [end - start for start, end in impact(inferred, 0, sidecars.now, measured).blocked]


def without_api(sidecars, *nodes):
    for node in nodes:
        sidecars.status[node], sidecars[node].table.inputs.up["node"] = None, False
    return sidecars


def test_writes_that_succeed_after_ten_seconds_are_blocked_and_page():
    sidecars = with_writes_of(10).run(12)
    for _ in range(35):
        assert (states(sidecars.run(1)), sidecars.released()) == ({BLOCKED}, set())
    assert alerts(sidecars) == {PAGE}


@pytest.mark.parametrize(("seconds", "counts"), [(1.5, False), (3, True)])
def test_slow_writes_that_work_do_not_page(seconds, counts):
    sidecars = with_writes_of(seconds).run(50)
    assert (states(sidecars), raised(sidecars)) == ({SLOW}, set())
    assert bool(blocked_seconds(sidecars)) is counts
    assert sum(reported(sidecars)) <= 2 * seconds


def test_a_pause_between_quick_writes_is_in_the_report_although_no_probe_fails():
    sidecars = ProbingSidecars().all_probes(None).run(4).all_probes(WORKED).run(3)
    assert reported(sidecars) == [pytest.approx(4, abs=1)]


def test_slow_successes_just_after_an_outage_release_no_member():
    sidecars = with_writes_of(4, with_writes_of(10).run(15)).run(15)
    assert states(sidecars) == {SLOW}
    assert sidecars.advice("n2", "n3").reasons == (
        f"{STILL_SLOW} Find the cause first: run raft-exporter doctor.",
    )


def test_a_quick_success_proves_the_repair_at_once():
    sidecars = with_writes_of(0, with_writes_of(10).run(15)).run(2)
    assert (states(sidecars) - {GOOD, SLOW}, sidecars.statuses()) == (set(), {"ok"})
    assert states(sidecars.run(2)) == {GOOD}


@pytest.mark.parametrize("leaders_probe", [WORKED, CANT_TELL])
def test_probes_that_reach_no_server_are_no_outage(leaders_probe):
    sidecars = without_api(ProbingSidecars(), "n2", "n3")
    sidecars.unreceived, sidecars.results = {"n2", "n3"}, {"n1": leaders_probe}
    assert (BLOCKED in states(sidecars.run(8)), blocked_seconds(sidecars)) == (False, 0)


@pytest.mark.parametrize("leaders_probe", [WORKED, None])
def test_writes_are_blocked_if_they_hang_at_the_silent_api_of_each_follower(leaders_probe):
    sidecars = without_api(ProbingSidecars(), "n2", "n3")
    sidecars.results = {"n1": leaders_probe, "n2": None, "n3": None}
    assert states(sidecars.run(8)) == {BLOCKED}


def leaderless_beside_blind_sidecars(seconds):
    """n1 answers that it has no leader. The other two sidecars can't ask their servers."""
    sidecars = without_api(ProbingSidecars(), "n2", "n3")
    sidecars.leader, sidecars.results = "", {"n2": CANT_TELL, "n3": CANT_TELL}
    return sidecars.run(seconds)


def test_one_server_without_a_leader_is_an_outage_if_no_other_probe_can_tell():
    sidecars = leaderless_beside_blind_sidecars(15)
    assert (states(sidecars), alerts(sidecars)) == ({BLOCKED}, {("no_leader", "")})
    assert blocked_seconds(sidecars) == 17


def test_a_failover_beside_such_sidecars_does_not_page():
    sidecars = leaderless_beside_blind_sidecars(4)
    sidecars.leader = "n1"
    assert raised(sidecars.run(10)) == set()


def test_the_only_sidecar_suspects_an_outage_if_its_probe_through_a_follower_fails():
    sidecars = only_sidecar("n2").all_probes(FAILED).run(39)
    health = sidecars.view("n2").health
    assert (health.status, health.failed_writes) == ("unknown", FailedWrites("n2", 38.5))
    assert sidecars.released() == set()
    (page,) = sidecars["n2"].verdict().notifications
    assert (page.key, page.title) == (
        UNKNOWN_PAGE,
        "Writes may be blocked. The sidecar's write probe fails, and no other sidecar sees writes work.",
    )
    sidecars.all_probes(WORKED).run(3)
    assert (blocked_seconds(sidecars), reported(sidecars)) == (41, [])
    assert sidecars["n2"].series[UNKNOWN_PAGE].resolution == (
        "The sidecars can check the cluster again. Writes work. All voters work."
    )


def test_the_only_sidecar_proves_an_outage_if_its_probe_through_the_leader_fails():
    sidecars = only_sidecar("n1").all_probes(FAILED).run(39)
    health = sidecars.view("n1").health
    assert (health.status, health.failed_writes) == ("critical", FailedWrites("n1", 43))
    assert (alerts(sidecars), sidecars.released()) == ({PAGE}, set())


def test_a_suspected_outage_is_unknown_in_the_report_from_the_start_of_the_first_failed_probe():
    sidecars = only_sidecar("n2").all_probes(None).run(10)
    record = sidecars["n2"].health.writes
    assert impact(record.inferred, 10, sidecars.now, record.measured) == ([], [(16, 25)])


def test_the_only_sidecar_suspects_nothing_if_only_its_api_port_is_closed():
    sidecars = only_sidecar("n2")
    sidecars.unreceived = {"n2"}
    assert (raised(sidecars.run(45)), blocked_seconds(sidecars)) == (set(), 0)


def test_the_only_sidecar_says_neither_ok_nor_yes_while_its_probe_cannot_connect_to_the_leader():
    sidecars = only_sidecar("n1")
    sidecars.unreceived = {"n1"}
    assert (sidecars.run(3).statuses(), sidecars.released()) == ({"unknown"}, set())
    sidecars.unreceived = set()
    assert sidecars.run(3).statuses() == {"ok"}


def test_the_only_sidecar_sends_no_second_page_for_an_outage_that_it_can_name():
    sidecars = only_sidecar("n2").all_probes(None)
    sidecars.blocked = {("n2", "n1"): unanswered}
    assert alerts(sidecars.run(45)) == {("leader_stalled", "n1")}


def test_a_sealed_server_does_not_prolong_an_outage_after_the_quorum_is_back():
    sidecars = ProbingSidecars()
    sidecars.dead, sidecars.leader = {"n1", "n2", "n3"}, ""
    sidecars.evidence = {node: [StatusLost(sealed=True)] for node in sidecars.stories}
    sidecars.run(20).evidence |= {"n1": [], "n2": []}
    sidecars.dead, sidecars.leader, sidecars.results = {"n3"}, "n1", {"n1": CANT_TELL, "n2": CANT_TELL}
    sidecars.run(25)
    assert (blocked_seconds(sidecars), reported(sidecars)) == (22, [22])


def test_an_outage_has_no_gap_when_its_sealed_servers_begin_to_receive_the_probes():
    sidecars = ProbingSidecars()
    sidecars.dead, sidecars.leader = {"n1", "n2", "n3"}, ""
    sidecars.evidence = {node: [StatusLost(sealed=True)] for node in sidecars.stories}
    sidecars.run(10).evidence = {node: [] for node in sidecars.stories}
    sidecars.dead = set()
    assert reported(sidecars.run(5)) == [16]


def test_a_rate_limit_blocks_nothing():
    sidecars = ProbingSidecars().all_probes(CANT_TELL).run(10)
    assert (states(sidecars), blocked_seconds(sidecars)) == ({GOOD}, 0)


def test_a_sidecar_that_knows_the_new_leader_only_from_a_report_sends_no_page_about_it():
    sidecars = ProbingSidecars().all_probes(FAILED).run(38)
    sidecars.dead, sidecars.leader = {"n1"}, ""
    sidecars.run(3).leader = "n2"
    assert ("leader_unresponsive", "n2") not in alerts(sidecars.run(4))


def test_each_of_two_outages_has_its_own_start_and_duration_under_one_page():
    sidecars = ProbingSidecars().all_probes(FAILED).run(42).all_probes(WORKED).run(30).all_probes(FAILED)
    assert sidecars.run(25).view("n2").health.failed_writes == FailedWrites("most servers", 29)
    assert resolutions(sidecars, *PAGE) == {""}, "the page goes on"
    assert resolutions(sidecars.all_probes(WORKED).run(3), *PAGE) == {
        "Writes work again, after 30 s. All voters work."
    }
    assert reported(sidecars) == [47, 30]


@pytest.mark.slow
def test_the_page_ends_when_the_probes_have_worked_for_a_minute():
    sidecars = ProbingSidecars().all_probes(FAILED).run(90).all_probes(WORKED)
    assert (alerts(sidecars.run(59)), alerts(sidecars.run(3))) == ({PAGE}, set())


def test_a_voter_that_is_still_missing_pages_when_that_wait_ends():
    sidecars = ProbingSidecars()
    sidecars.dead, sidecars.leader = {"n2", "n3"}, ""
    sidecars.run(20)
    sidecars.dead, sidecars.leader = {"n3"}, "n1"
    assert alerts(sidecars.run(NEW_STEP - 1)) == {("quorum_lost", "")}
    assert alerts(sidecars.run(2)) == {("quorum_lost", ""), ("quorum_at_risk", "")}


@pytest.mark.slow
def test_probes_that_fail_during_that_wait_keep_the_page_open_until_their_own_page_follows():
    sidecars = ProbingSidecars()
    sidecars.dead, sidecars.leader = {"n2", "n3"}, ""
    sidecars.run(40)
    sidecars.dead, sidecars.leader = set(), "n1"
    assert alerts(sidecars.run(28).all_probes(FAILED).run(NEW_STEP - 1)) == {("quorum_lost", "")}
    assert alerts(sidecars.run(5)) == {PAGE}


def test_a_restarted_sidecar_counts_only_the_blocked_time_since_its_start():
    sidecars = ProbingSidecars().all_probes(FAILED).run(20).restart("n2").run(5)
    assert sidecars["n2"].health.writes.blocked_seconds == 7


def test_the_probe_in_an_old_report_does_not_count():
    sidecars = ProbingSidecars().all_probes(FAILED).run(2)
    sidecars.stopped, sidecars.results = {"n2", "n3"}, {}
    assert sidecars.run(8)["n1"].verdict().writes is True


@pytest.mark.parametrize("outage", [10, 0])
def test_leader_changes_in_an_outage_that_has_paged_do_not_count_for_a_ticket(outage):
    sidecars = ProbingSidecars().run(10)
    sidecars.leader = "" if outage else "n1"
    sidecars.run(outage)
    for term, leader in enumerate(("n2", "n3", "n1") * 2, 4):
        sidecars.leader, sidecars.status = leader, {node: {"term": term} for node in sidecars.stories}
        sidecars.run(2)
    assert ("leader_unstable" in sidecars["n3"].names()) is not bool(outage)


def test_the_periods_are_in_unix_time():
    sidecars = ProbingSidecars()
    story = sidecars["n1"]
    story.sidecar = replace(story.sidecar, unix_time=1000.0)
    assert sidecars.run(2)["n1"].health.writes.inferred[-1].end == 1000.0
