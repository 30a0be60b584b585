"""Each rule of the examination passes on a right history, and fails on a wrong one."""

from math import inf
from pathlib import Path

import pytest

from lab.judges.history import Alert, History, Promise, Readback, Replication, Rule
from lab.judges.judge import CLAIMS_OF_NO_WRITES
from lab.timeline import Span
from lab.writer import Write
from raft_exporter.health.write_sentences import WriteEffect
from tests.exam.made_up_histories import END, SERVERS, broken, history, page, ticket


@pytest.mark.parametrize(
    ("failures", "absences", "blamed", "right"),
    [
        pytest.param([], [], "n1", False, id="it works"),
        pytest.param([(["n2"], 90, 110)], [], "n1", False, id="another one fails"),
        pytest.param([], [Span("n1", 10, 30)], "n1", False, id="it is long back"),
        pytest.param([(["n1"], 90, 95)], [], "n1", True, id="its writes have failed"),
        pytest.param([], [Span("n1", 90, 110)], "n1", True, id="it is impaired"),
        pytest.param([], [], "n4", True, id="it has not joined"),
    ],
)
def test_most_sidecars_report_no_working_server_as_failed(failures, absences, blamed, right):
    found = history(*failures, absences=absences, blames=[Span(blamed, 100, 100), Span(blamed, 102, 102)])
    assert broken(found) == ([] if right else [Rule.NO_FALSE_REPORT])


def test_a_server_that_forwards_writes_but_stores_no_entries_may_be_reported():
    readings = [
        Replication(at, set(SERVERS), {"n1"} if at == 102 else set(), set()) for at in (100, 102, 104)
    ]
    assert broken(history(replication=readings, blames=[Span("n1", 100, 100)])) == []


def test_a_fault_without_its_health_check_is_a_violation():
    assert broken(history(unnamed=[Span("no leader_stalled", 100)])) == [Rule.FAULT_IS_NAMED]


def test_a_quiet_history_breaks_no_rule():
    assert broken(history()) == []


@pytest.mark.parametrize(
    ("failures", "routine", "right"),
    [
        pytest.param([(SERVERS, 100, 130)], False, True, id="writes are blocked"),
        pytest.param([(SERVERS, 100, 105)], False, True, id="writes were blocked just before"),
        pytest.param([], False, False, id="writes work"),
        pytest.param([(("n1", "n2"), 100, 130)], False, False, id="one server accepts writes"),
        pytest.param([(SERVERS, 15, 40)], False, False, id="writes were blocked long before"),
        pytest.param([(SERVERS, 125, 160)], False, False, id="writes are blocked only later"),
        pytest.param([(SERVERS, 100, 105)], True, False, id="an election in routine work"),
        pytest.param([(SERVERS, 100, 130)], True, True, id="an outage in routine work"),
    ],
)
def test_a_page_about_writes_needs_blocked_writes(failures, routine, right):
    alerts = [page("RaftQuorumLost", 120, summary=WriteEffect.NONE_POSSIBLE)]
    assert broken(history(*failures, routine=routine, alerts=alerts)) == (
        [] if right else [Rule.NO_FALSE_PAGE]
    )


def test_a_ticket_about_writes_needs_blocked_writes_too():
    assert broken(history(alerts=[ticket("RaftCommitStalled", 120, summary=WriteEffect.NONE_POSSIBLE)])) == [
        Rule.NO_FALSE_PAGE
    ]
    assert broken(history(alerts=[ticket("RaftCommitSlow", 120)])) == []


@pytest.mark.parametrize("claim", CLAIMS_OF_NO_WRITES)
def test_the_judge_knows_how_the_alert_rules_report_blocked_writes(claim):
    assert claim
    assert claim in (Path(__file__).parents[2] / "rules" / "raft.alerts.yml").read_text()
    alerts = [ticket("RaftCommitStalled", 120, summary=f"prod: n1 is stalled. {claim}")]
    assert broken(history(alerts=alerts)) == [Rule.NO_FALSE_PAGE]


def test_an_outage_of_the_previous_step_excuses_no_page():
    found = history((SERVERS, 10, 30), alerts=[page("RaftQuorumLost", 70, summary=WriteEffect.NONE_POSSIBLE)])
    assert broken(found) == [Rule.NO_FALSE_PAGE]


@pytest.mark.parametrize("routine", [True, False])
def test_only_a_fault_may_page_while_writes_work(routine):
    found = history(routine=routine, alerts=[page("RaftLeaderUnresponsive", 120, summary="Its API hangs.")])
    assert broken(found) == ([Rule.NO_FALSE_PAGE] if routine else [])


def test_an_inhibited_alert_is_no_page():
    assert broken(history(alerts=[Alert("RaftNoLeader", 120, severity="critical")])) == []


@pytest.mark.parametrize("name", ["RaftSplitBrain", "RaftDataLost"])
def test_a_page_about_the_data_is_false_also_while_writes_are_blocked(name):
    assert broken(history((SERVERS, 100, 130), alerts=[page(name, 120)])) == [Rule.NO_FALSE_PAGE]


@pytest.mark.parametrize(
    ("failures", "absences", "tolerance", "right"),
    [
        pytest.param([], [Span("n2", 100, 116)], 1, True, id="away for 16 s"),
        pytest.param([], [Span("n2", 100, 110)], 1, False, id="away for 10 s"),
        pytest.param([(("n2",), 105, 117)], [Span("n2", 100, 110)], 1, True, id="slow to serve"),
        pytest.param([], [Span("n2", 90, 100), Span("n3", 101, 111)], 1, False, id="one after the other"),
        pytest.param([], [Span("n2", 100, 140)], 2, False, id="one of five"),
        pytest.param([], [Span("n2", 100, 140), Span("n3", 100, 140)], 2, True, id="two of five"),
    ],
)
def test_quorum_at_risk_needs_voters_that_are_away_for_long(failures, absences, tolerance, right):
    found = history(*failures, absences=absences, tolerance=tolerance, alerts=[page("RaftQuorumAtRisk", 120)])
    assert broken(found) == ([] if right else [Rule.NO_FALSE_PAGE])


@pytest.mark.parametrize(("ended", "right"), [(110, True), (140, False)])
def test_quorum_at_risk_is_false_during_a_maintenance(ended, right):
    found = history(absences=[Span("n2", 60, 140)], maintenances=[Span("n2", 60, ended)])
    found.alerts.append(page("RaftQuorumAtRisk", 120))
    assert broken(found) == ([] if right else [Rule.NO_FALSE_PAGE])


@pytest.mark.parametrize(("stops", "right"), [(4, True), (3, False)])
def test_quorum_at_risk_is_right_for_a_member_that_flaps(stops, right):
    absences = [Span("n2", 100 * number, 100 * number + 5) for number in range(1, stops + 1)]
    alerts = [ticket("RaftPeerFlapping", 410), page("RaftQuorumAtRisk", 410)]
    assert broken(history(absences=absences, alerts=alerts)) == ([] if right else [Rule.NO_FALSE_PAGE])


@pytest.mark.parametrize(
    ("ended", "online", "alerts", "right"),
    [
        pytest.param(140, SERVERS, [], False, id="no notification"),
        pytest.param(140, SERVERS, [ticket("RaftDiskFull", 135)], True, id="a notification"),
        pytest.param(140, SERVERS, [ticket("RaftDiskFull", 195)], False, id="too late"),
        pytest.param(140, SERVERS, [ticket("RaftDiskFull", 10)], False, id="of an earlier fault"),
        pytest.param(140, SERVERS, [ticket("RaftLeaderChurn", 135)], False, id="about the past"),
        pytest.param(140, ("n1", "n3"), [], True, id="the server is not called healthy"),
        pytest.param(125, SERVERS, [], True, id="shorter than 30 s"),
    ],
)
def test_failing_writes_through_a_healthy_server_need_a_notification(ended, online, alerts, right):
    opinions = [(time, frozenset(online)) for time in range(0, END, 2)]
    found = history((("n2",), 100, ended), opinions=opinions, alerts=alerts)
    assert broken(found) == ([] if right else [Rule.NO_SILENT_OUTAGE])
    assert broken(found, now=150) == []


@pytest.mark.parametrize("rule", [Rule.TOLERANCE_IS_TRUE, Rule.SAFE_IS_SAFE, Rule.ADVICE_WORKS])
def test_writes_must_resume_after_a_promise(rule):
    promises = [Promise("stop n2", 100, rule=rule, limit=20)]
    assert broken(history((SERVERS, 100, 110), promises=promises)) == []
    assert broken(history((SERVERS, 100, 125), promises=promises)) == [rule]


def test_a_pause_of_the_machine_breaks_no_promise():
    writes = [Write("n1", 100, 160), Write("n1", 161, 162, acknowledged=True)]
    assert broken(History(writes=writes, promises=[Promise("stop n2", 100, limit=20)])) == []


@pytest.mark.parametrize(
    ("refusal", "failures", "absences", "right"),
    [
        pytest.param((100, 115), [], [], False, id="healthy"),
        pytest.param((100, 115), [(("n2",), 115, 125)], [], False, id="a server stops afterwards"),
        pytest.param((100, 110), [], [], True, id="a yes after 10 s"),
        pytest.param((100, 115), [(("n2",), 105, 106)], [], True, id="a write fails"),
        pytest.param((100, 115), [], [Span("n2", 60)], True, id="a server is impaired"),
        pytest.param((100, 125), [], [Span("n2", 90, 99)], True, id="a server catches up"),
        pytest.param((100, 140), [], [Span("n2", 90, 99)], False, id="a server has long caught up"),
    ],
)
def test_a_healthy_cluster_must_get_a_yes(refusal, failures, absences, right):
    found = history(*failures, refusals=[Span("no", *refusal)], absences=absences)
    assert broken(found) == ([] if right else [Rule.SAFE_IS_SAFE])


@pytest.mark.parametrize(
    ("values", "announced", "right"),
    [
        ({"a": 1, "b": 2}, 0, True),
        ({"a": 9, "b": 2}, 0, True),
        ({"a": 1, "b": 1}, 0, False),
        ({"a": 1}, 1, True),
        ({}, 1, False),
        ({}, inf, True),
    ],
)
def test_only_announced_writes_may_be_lost(values, announced, right):
    writes = [Write("n1", 1, 2, True, "a", 1), Write("n1", 2, 3, True, "b", 2)]
    found = history(readbacks=[Readback(100, writes, values, announced)])
    assert broken(found) == ([] if right else [Rule.ADVICE_WORKS])


def test_an_advice_must_be_possible_to_follow():
    assert broken(history(bad_advice=[Span("no file", 100)])) == [Rule.ADVICE_WORKS]


@pytest.mark.parametrize(
    ("alert", "rest", "failures", "right"),
    [
        pytest.param(ticket("RaftPeerOffline", 120, 400), (200, 600), [], True, id="it ends"),
        pytest.param(ticket("RaftPeerOffline", 120), (200, 600), [], False, id="it stays"),
        pytest.param(ticket("RaftPeerOffline", 120), (200, 300), [], True, id="the next step begins"),
        pytest.param(
            ticket("RaftPeerOffline", 120), (200, 600), [(("n2",), 390, 420)], True, id="new trouble"
        ),
        pytest.param(
            ticket("RaftQuorumLost", 120), (200, 470), [(("n2",), 470, 500)], False, id="next fault"
        ),
        pytest.param(ticket("RaftLeaderChurn", 120), (200, 600), [], True, id="recent elections"),
        pytest.param(ticket("RaftLeaderChurn", 120), (1200, END), [], False, id="old elections"),
    ],
)
def test_alerts_must_end_in_a_healthy_cluster(alert, rest, failures, right):
    found = history(*failures, alerts=[alert], rests=[Span("rest", *rest)])
    assert broken(found) == ([] if right else [Rule.EVERYTHING_ENDS])


@pytest.mark.parametrize(
    ("alert", "right"),
    [
        pytest.param(ticket("RaftPeerOffline", 120), True, id="notified"),
        pytest.param(Alert("RaftPeerOffline", 120), False, id="inhibited"),
        pytest.param(ticket("RaftPeerOffline", 20), False, id="of an earlier fault"),
    ],
)
def test_each_fault_must_notify_again(alert, right):
    found = history(alerts=[alert], faults=[Span("kill n2", 100, 250)])
    assert broken(found) == ([] if right else [Rule.EVERYTHING_ENDS])
