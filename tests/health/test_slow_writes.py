"""When slow writes open a ticket, and which place it names."""

from itertools import permutations

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import (
    Outcome,
    ProbeKind,
    ProbeResult,
    RequestServed,
    Timed,
    Timer,
    WriteResult,
)
from raft_exporter.health.alert_timers import TICKET_WAIT
from raft_exporter.health.inputs.durations import briefly
from raft_exporter.health.moment.writes import Work
from raft_exporter.health.problems import of_repetitions
from tests.health.alerts.raised import firing
from tests.health.probing import alerts, raised, with_writes_of
from tests.health.sidecars import ProbingSidecars

TICKET, PAGE, STALLED = ("commit_slow", ""), ("leader_unresponsive", "n1"), ("leader_stalled", "n1")


@pytest.mark.parametrize(
    ("seconds", "text"),
    [(0.0002, "1 ms"), (0.0081, "8 ms"), (0.344, "340 ms"), (0.999, "1 s"), (1.64, "1.6 s")],
)
def test_a_latency_has_two_digits(seconds, text):
    assert briefly(seconds) == text


def ticket(sidecars, node="n2"):
    return next(each for each in sidecars[node].active if each.key == TICKET)


@pytest.mark.slow
def test_slow_writes_open_one_ticket_with_the_present_and_the_usual_latency():
    sidecars = with_writes_of(3, ProbingSidecars().run(20)).run(85)
    assert raised(sidecars) == set()
    assert raised(sidecars.run(15)) == {TICKET}
    assert alerts(sidecars.run(TICKET_WAIT)) == {TICKET}
    assert ticket(sidecars).title == "Writes are slow."
    assert ticket(sidecars).text == "A write takes 3 s, usually 1 ms. Writes still work."
    assert ticket(sidecars).step.startswith("Run sudo raft-exporter doctor on the leader")
    with_writes_of(0, sidecars).run(40)
    assert ticket(sidecars).text.startswith("A write took 3 s, usually 1 ms. Writes are quick at the moment.")


def test_one_slow_probe_is_no_slow_cluster():
    sidecars = ProbingSidecars()
    sidecars.results = {"n2": None}
    verdict = sidecars.run(3)["n1"].verdict()
    assert (verdict.moment.writes.work, verdict.latency) == (Work.GOOD, 0.0)


@pytest.fixture
def sooner(monkeypatch):
    """Ten slow seconds open the ticket, so that a test need not play ninety."""
    monkeypatch.setattr(of_repetitions, "_SLOW_FOR", 10)
    monkeypatch.setattr(of_repetitions, "_STILL_SLOW_FOR", 5)


@pytest.mark.slow
def test_the_page_takes_over_and_no_ticket_follows_the_repair():
    sidecars = with_writes_of(1.5).run(80).all_probes(WriteResult.FAILED).run(50)
    assert alerts(sidecars) == {PAGE}
    assert raised(sidecars.all_probes(WriteResult.WORKED).run(40)) == {PAGE}


@pytest.mark.slow
@pytest.mark.parametrize("has_reports", [True, False], ids=["with reports", "without reports"])
def test_the_slow_commits_of_an_outage_that_has_paged_open_no_ticket(has_reports):
    sidecars = ProbingSidecars()
    sidecars.deaf = set() if has_reports else set(permutations(sidecars.stories, 2))
    with_writes_of(10, sidecars).evidence["n1"] = [Timed(Timer.COMMIT, 1, 8.0)]
    assert firing(sidecars.run(180)) == {"leader_unresponsive n1"}
    sidecars.evidence["n1"] = []
    assert TICKET not in raised(with_writes_of(0, sidecars).run(20))


def waiting_leader(*, has_reports):
    """Return sidecars after a minute of late writes. From then on, the leader's own request waits."""
    sidecars = ProbingSidecars()
    sidecars.deaf = set() if has_reports else set(permutations(sidecars.stories, 2))
    with_writes_of(10, sidecars).run(60).evidence["n1"] = [RequestServed(served=False, waiting=20.0)]
    return sidecars


@pytest.mark.slow
def test_a_request_that_waits_behind_late_writes_sends_no_second_page():
    assert firing(waiting_leader(has_reports=False).run(60)) == {"leader_unresponsive n1"}


@pytest.mark.slow
def test_a_request_that_waits_behind_late_writes_does_not_advise_a_restart():
    (page,) = waiting_leader(has_reports=True).run(30)["n1"].verdict().notifications
    assert page.cause.name == "too_slow"


@pytest.mark.slow
@pytest.mark.parametrize("result", [WriteResult.WORKED, WriteResult.FAILED], ids=["late", "failed"])
def test_the_page_about_a_pause_before_the_first_late_write_stays_the_only_one_until_the_repair(result):
    sidecars = ProbingSidecars()
    sidecars.deaf = set(permutations(sidecars.stories, 2))
    with_writes_of(25, sidecars.run(30)).evidence["n1"] = [RequestServed(served=False, waiting=20.0)]
    assert firing(sidecars.run(22)) == {"leader_unresponsive n1"}
    sidecars.all_probes(result).evidence["n1"] = [RequestServed(served=True)]
    for _ in range(30):
        assert firing(sidecars.run(5)) == {"leader_unresponsive n1"}
    assert firing(with_writes_of(0, sidecars).all_probes(WriteResult.WORKED).run(80)) == set()


@pytest.mark.slow
def test_the_page_about_a_leader_that_answers_again_stays_until_a_probe_works():
    """While its API was away, the probe got no connection. The next one waits for a slow disk."""
    sidecars = ProbingSidecars()
    sidecars.deaf = set(permutations(sidecars.stories, 2))
    sidecars.run(30).all_probes(WriteResult.FAILED).unreceived = {"n1"}
    sidecars.evidence["n1"] = [RequestServed(served=False, waiting=20.0)]
    assert firing(sidecars.run(22)) == {"leader_unresponsive n1"}
    sidecars.evidence["n1"] = [RequestServed(served=True)]
    for seconds in range(120):
        sidecars.unreceived = {"n1"} if seconds < 20 else set()
        assert firing(sidecars.run(1)) == {"leader_unresponsive n1"}
        assert "ok" not in sidecars.statuses()
    assert firing(sidecars.all_probes(WriteResult.WORKED).run(80)) == set()


@pytest.mark.slow
def test_a_ticket_that_is_not_sent_yet_gives_way_to_the_page():
    sidecars = with_writes_of(1.5).run(88)
    assert alerts(sidecars) == set()
    sidecars.frozen = {"n1"}
    assert alerts(sidecars.run(18)) == {STALLED}
    sidecars.frozen = set()
    for _ in range(20 + int(TICKET_WAIT)):
        assert alerts(with_writes_of(0, sidecars).run(1)) <= {STALLED}
    assert TICKET not in raised(sidecars)


def measuring(store, *, round_trip=0.001, busy=0.1):
    return [
        *([Timed(Timer.STORE_LOGS, 1, store)] if store else []),
        Timed(Timer.MAIN_THREAD, 1, 0.05),
        Timed(Timer.FSM_THREAD, 1, busy),
        ProbeResult("n1", ProbeKind.SIDECAR, Outcome.OK, round_trip=round_trip, host_age=0.0),
    ]


def appending(store, append, **more):
    return [*measuring(store, **more), Timed(Timer.APPEND, 1, append)]


FOLLOWERS = "The followers are slow to store entries."
WAITS = "The leader n1 waits long for its followers."
STORES_AND_WAITS = "The leader n1 stores entries slowly, and waits for its followers."
NETWORK, NEAR = "The network between the leader n1 and its followers is slow.", measuring(None)
QUICK, SLOW, FAR = measuring(0.004), measuring(0.3), measuring(0.004, round_trip=0.6)


@pytest.mark.parametrize(
    ("evidence", "place", "figures"),
    [
        ([SLOW, *[QUICK] * 4], "The leader n1 has a slow disk.", "300 ms on the leader, and 4 ms on n3,"),
        ([SLOW, *[[]] * 4], "The leader n1 has a slow disk.", "takes 300 ms on the leader. Writes"),
        ([SLOW] * 5, "The disks of the leader and its followers are slow.", "and 300 ms on n3, n4 and n5."),
        ([QUICK, QUICK, *[SLOW] * 3], FOLLOWERS, "and 300 ms on n3, n4 and n5."),
        ([QUICK, *[FAR] * 4], NETWORK, "600 ms"),
        ([measuring(0.004, busy=0.9), *[QUICK] * 4], "Raft is busy on the leader n1.", "busy for 90 %"),
        ([measuring(0.3, busy=0.9), *[QUICK] * 4], "The leader n1 has a slow disk.", "300 ms"),
        # Only the leader has metrics, as on Vault.
        (
            [appending(0.3, 0.01), *[NEAR] * 4],
            "The leader n1 has a slow disk.",
            "waits 8 ms for its followers",
        ),
        ([appending(0.3, 0.3), *[NEAR] * 4], STORES_AND_WAITS, "300 ms on the leader. The leader waits"),
        ([appending(0.004, 0.3), *[NEAR] * 4], WAITS, "4 ms on the leader. The leader waits 300 ms"),
        ([appending(0.004, 0.3, busy=0.84), *[NEAR] * 4], "Raft is busy on the leader n1.", "busy for 84 %"),
        ([appending(0.004, 1.2), *[measuring(None, round_trip=0.6)] * 4], NETWORK, "600 ms"),
        # A busy thread may wait for a disk whose time is unknown.
        ([measuring(None, busy=0.9), *[QUICK] * 4], "", "1.5 s. Writes"),
        # A commit does not wait for two of four followers.
        ([QUICK, QUICK, QUICK, SLOW, SLOW], "", "1.5 s. Writes"),
        ([QUICK, QUICK, QUICK, FAR, FAR], "", "1.5 s. Writes"),
    ],
)
@pytest.mark.usefixtures("sooner")
def test_the_ticket_says_where_the_time_goes(evidence, place, figures):
    sidecars = with_writes_of(1.5, ProbingSidecars(5))
    sidecars.evidence = dict(zip(sidecars.stories, evidence, strict=True))
    sidecars.run(18)
    for node in "n1", "n2":
        assert ticket(sidecars, node).title == f"Writes are slow. {place}".strip()
        assert figures in ticket(sidecars, node).text


def test_the_page_about_writes_that_succeed_too_late_has_the_latency_and_the_place():
    sidecars = ProbingSidecars()
    sidecars.evidence, sidecars.write_takes = {node: measuring(1.0) for node in sidecars.stories}, 7.0
    (page,) = sidecars.run(50)["n2"].verdict().notifications
    assert page.title == "Writes succeed, but take over 5 s. The leader is n1."
    assert page.text == "A write takes 7 s. The disks of the leader and its followers are slow."
    assert not sidecars.released()
    (page,) = sidecars.all_probes(None).run(30)["n2"].verdict().notifications
    assert page.title.startswith("Writes are blocked.")


@pytest.mark.usefixtures("sooner")
def test_reports_without_step_times_name_no_place():
    sidecars = with_writes_of(1.5)
    sidecars.evidence = {"n1": SLOW, "n2": QUICK, "n3": QUICK}
    sidecars.rewrite = lambda report: replace(report, assessment=replace(report.assessment, step_times=None))
    assert ticket(sidecars.run(18)).title == "Writes are slow."


@pytest.mark.usefixtures("sooner")
def test_a_new_sidecar_names_the_place_too():
    sidecars = with_writes_of(1.5)
    sidecars.evidence = {"n1": SLOW, "n2": QUICK, "n3": QUICK}
    sidecars.run(18).restart("n3").run(4)
    (problem,) = sidecars["n3"].verdict().problems
    assert problem.title == "Writes are slow. The leader n1 has a slow disk."


@pytest.mark.usefixtures("sooner")
def test_a_ticket_that_was_sent_has_no_all_clear_in_an_outage():
    sidecars = with_writes_of(1.5)
    sidecars.evidence = {"n1": SLOW, "n2": QUICK, "n3": QUICK}
    sidecars.run(50).leader = ""
    assert alerts(sidecars.run(35)) == {TICKET, ("no_leader", "")}
    assert sidecars["n2"].series[TICKET].resolution == ""
