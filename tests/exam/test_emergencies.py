"""The rules that demand a page, and the evidence that they use."""

import os
from types import SimpleNamespace

import pytest

from lab.judges.belief import Heard
from lab.judges.emergencies import emergencies, ongoing
from lab.judges.history import Alert, History, Poll, Replication, Rule
from lab.judges.judge import violations
from lab.timeline import Span
from tests.exam.made_up_histories import END, SERVERS, broken, history, outage, page, readings, ticket
from tests.exam.raft_logs import RaftLogs

FIVE = (*SERVERS, "n4", "n5")
NO_PAGE, GAP = [Rule.PAGE_FOLLOWS], [Rule.PAGE_STAYS]
LOST, NO_LEADER = "RaftQuorumLost", "RaftNoLeader"


@pytest.mark.parametrize(
    ("ended", "alerts", "rules"),
    [
        pytest.param(125, [], [], id="short"),
        pytest.param(135, [], NO_PAGE, id="no page"),
        pytest.param(300, [page(LOST, 150)], [], id="a page"),
        pytest.param(300, [page(LOST, 165)], NO_PAGE, id="too late"),
        pytest.param(300, [ticket("RaftSourceDown", 110)], NO_PAGE, id="only a ticket"),
        pytest.param(300, [Alert(LOST, 110, severity="critical")], NO_PAGE, id="not delivered"),
        pytest.param(300, [page(LOST, 60, 105)], NO_PAGE, id="of an earlier fault"),
        pytest.param(300, [page(LOST, 110, 200)], GAP, id="it resolves"),
        pytest.param(300, [page(LOST, 110, 200), page(LOST, 205)], GAP, id="it pages again"),
        pytest.param(300, [page(LOST, 110, 200), page(NO_LEADER, 195)], [], id="another takes over"),
    ],
)
def test_failing_writes_need_a_page_without_a_gap(ended, alerts, rules):
    assert broken(outage(ended, alerts=alerts)) == rules


def test_a_longer_restart_time_delays_only_the_page_for_a_missing_member():
    assert broken(history(replication=readings(), restart_time=300)) == []
    assert broken(history(replication=readings(), restart_time=100)) == NO_PAGE
    assert broken(outage(135, restart_time=300)) == NO_PAGE


def test_a_page_is_missing_only_when_it_is_due_and_then_stays_the_same_violation():
    assert broken(outage(140), now=150) == []
    assert violations(outage(170), 170) == violations(outage(300), END)


@pytest.mark.parametrize(
    ("statuses", "paged", "rules"),
    [
        ({}, 190, []),
        ({"n1": "unknown"}, 190, []),
        ({"n1": "unknown"}, 210, NO_PAGE),
        ({"n1": "unknown", "n2": "warning"}, 190, NO_PAGE),
    ],
)
def test_the_page_may_take_a_minute_if_no_sidecar_can_tell(statuses, paged, rules):
    polls = [Poll(time, time, statuses) for time in range(104, 300, 2)]
    assert broken(outage(polls=polls, alerts=[page("RaftWritesUnknown", paged)])) == rules


@pytest.mark.parametrize(
    ("time", "status", "right"),
    [(200, "ok", False), (200, "unknown", True), (105, "ok", True), (298, "ok", True)],
)
def test_no_sidecar_reports_ok_in_a_serious_emergency(time, status, right):
    records = {"polls": [Poll(time, time, {"n1": "critical", "n3": status})], "alerts": [page(LOST, 110)]}
    for emergency in (outage(**records), history(replication=readings(), **records)):
        assert broken(emergency) == ([] if right else [Rule.OK_IS_TRUE])


@pytest.mark.parametrize(
    ("replication", "rules"),
    [
        pytest.param(readings(150), [], id="short"),
        pytest.param(readings(170), NO_PAGE, id="a minute"),
        pytest.param(readings(members=FIVE), [], id="one of five"),
        pytest.param(readings(members=FIVE, missing=("n2", "n3")), NO_PAGE, id="two of five"),
        pytest.param(readings(members=("n1",), missing=()), [], id="a single voter"),
        pytest.param(readings(190, starts=[110]), [], id="it catches up"),
        pytest.param(readings(220, starts=[110, 150, 190]), NO_PAGE, id="it keeps restarting"),
        pytest.param(readings(190, starts=[170]), NO_PAGE, id="it starts late"),
    ],
)
def test_a_cluster_without_failure_tolerance_needs_a_page(replication, rules):
    assert broken(history(replication=replication)) == rules


@pytest.mark.parametrize(
    ("name", "ended", "rules"), [("n2", 300, []), ("n2", 200, NO_PAGE), ("n3", 300, NO_PAGE)]
)
def test_a_maintenance_covers_only_its_member_and_its_time(name, ended, rules):
    assert broken(history(replication=readings(), maintenances=[Span(name, 90, ended)])) == rules


def test_a_moment_in_which_no_sidecar_can_tell_delays_the_page_only_by_that_moment():
    polls = [Poll(time, time, {"n1": "unknown" if time < 108 else "warning"}) for time in range(100, 300, 2)]
    assert broken(outage(polls=polls, alerts=[page(LOST, 163)])) == []
    assert broken(outage(polls=polls, alerts=[page(LOST, 170)])) == NO_PAGE


def test_failing_writes_through_one_server_are_no_ongoing_emergency():
    assert not ongoing(history((("n3",), 100, END)), END)
    assert not ongoing(outage(300), END)
    assert ongoing(outage(END), END)


def test_an_outage_is_one_emergency_even_in_a_maintenance():
    assert broken(outage(replication=readings(missing=SERVERS), maintenances=[Span("n2", 90)])) == NO_PAGE


@pytest.mark.parametrize(("initialized", "rules"), [(290, []), (200, NO_PAGE)])
def test_a_cluster_needs_no_page_until_it_is_initialized(initialized, rules):
    assert broken(outage(uninitialized=[Span("new", 100, initialized)])) == rules


def test_a_member_is_missing_unless_its_log_keeps_changing(tmp_path):
    logs, server, log = RaftLogs(), SimpleNamespace(name="n1", data=tmp_path, pid=7), tmp_path / "raft.db"
    log.touch()

    def read(modified):
        os.utime(log, (modified, modified))
        return logs.read([server])

    assert [bool(read(time).members) for time in (1, 2, 3)] == [False, False, True]
    assert [bool(read(time).missing) for time in (4, 4, 5, 5, 6, 7)] == [False, True, True, True, True, False]
    server.pid = 8
    assert [bool(read(7).catching_up) for _ in range(6)] == [True] * 5 + [False]
    (tmp_path / "snapshots" / "2-9-1.tmp").mkdir(parents=True)
    assert read(7).catching_up == {"n1"}
    with logs.in_batches():
        assert not any(read(8 + number // 5).missing for number in range(30))
        assert [bool(read(13).missing) for _ in range(6)] == [False] * 4 + [True] * 2


@pytest.mark.parametrize(("size", "rules"), [(3, NO_PAGE), (4, [])])
def test_the_removal_of_a_dead_voter_can_restore_the_failure_tolerance(size, rules):
    replication = readings(members=FIVE[:size])
    assert broken(history(replication=replication)) == NO_PAGE
    for reading in replication:
        reading.removed = reading.missing
    assert broken(history(replication=replication)) == rules


@pytest.mark.parametrize(
    ("began", "repaired", "at_risk", "rules"),
    [
        pytest.param(100, 350, [], [], id="repaired in time"),
        pytest.param(100, 500, [], NO_PAGE, id="forgotten"),
        pytest.param(100, 500, [page("RaftQuorumAtRisk", 355)], [], id="forgotten, with a page"),
        pytest.param(150, 350, [], GAP, id="its time was over before the outage"),
    ],
)
def test_a_voter_that_went_away_with_an_outage_gets_its_time_after_it(began, repaired, at_risk, rules):
    alerts = [page(LOST, began + 10, 330), *at_risk]
    failures = (SERVERS, began, 300), (("n2",), 100, repaired)
    assert broken(history(*failures, replication=readings(repaired), alerts=alerts)) == rules


def heard(name, at, *, firing=True, **texts):
    return Heard(at, {"alertname": name, "severity": "critical"}, firing, **texts)


@pytest.mark.parametrize(
    ("messages", "is_true"),
    [
        pytest.param([heard(LOST, 111), heard(LOST, 330, firing=False)], True, id="a page and its end"),
        pytest.param([heard(LOST, 111, summary="Ended: n1 is down.")], False, id="it says ended"),
        pytest.param([heard("RaftQuorumAtRisk", 111)], False, id="too mild"),
        pytest.param([heard(LOST, 111), heard(LOST, 200, firing=False)], False, id="resolved too early"),
        pytest.param([heard(LOST, 111), heard(NO_LEADER, 330)], False, id="after the repair"),
    ],
)
def test_the_messages_at_the_receiver_must_be_true(messages, is_true):
    rules = set(broken(outage(alerts=[page(LOST, 110)], heard=messages)))
    assert rules == (set() if is_true else {Rule.LAST_MESSAGE_IS_TRUE})


@pytest.mark.parametrize(("size", "rules"), [(1, []), (2, []), (3, [Rule.LAST_MESSAGE_IS_TRUE])])
def test_one_more_failure_stops_a_cluster_that_has_shrunk(size, rules):
    healthy = readings(missing=(), members=SERVERS[:size])
    assert broken(history(replication=healthy, heard=[heard("RaftQuorumAtRisk", 120)])) == rules


def test_a_leader_that_refuses_its_own_clients_may_page_while_the_others_write():
    messages = [heard("RaftLeaderUnresponsive", 120)]
    assert broken(history((("n1",), 100, 200), heard=messages)) == []
    assert broken(history(heard=messages)) == [Rule.LAST_MESSAGE_IS_TRUE]


@pytest.mark.parametrize(
    ("missing", "is_idle", "is_emergency"), [("abc", True, False), ("abc", False, True), ("a", True, True)]
)
def test_logs_that_all_stand_still_are_no_emergency_while_no_client_writes(missing, is_idle, is_emergency):
    readings = [Replication(at, set("abc"), set(missing), set()) for at in range(0, 100, 2)]
    history = History(replication=readings, without_clients=[Span("", 0, 100)] * is_idle)
    assert bool(emergencies(history)) is is_emergency
