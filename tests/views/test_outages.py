"""The start of a report: each outage, and the alerts that were due."""

import pytest

from raft_exporter.health.history.write_periods import Impact
from raft_exporter.storage.events import EntryKind
from raft_exporter.views.api_responses import Event
from raft_exporter.views.due_alerts import due_alerts
from raft_exporter.views.outages import outages
from raft_exporter.views.periods import Period

UNTIL = 5000.0


def problem(check, began, alerted, end, peer=None):
    return Period(
        Event(1, began, EntryKind.CHECK_RAISED, peer=peer, check=check), (began, end), began, alerted
    )


def due(*problems, pauses=()):
    return [(each.check.alert, each.at) for each in due_alerts(problems, pauses)]


def test_a_problem_that_never_alerted_was_not_due():
    assert due(problem("peer_offline", 100, None, 400, "n3")) == []


def test_a_problem_beside_a_page_is_due_only_if_it_got_an_alert_of_its_own():
    page = problem("quorum_lost", 100, 115, 250)
    assert due(page, problem("no_leader", 100, None, 900)) == [("RaftQuorumLost", 115)]
    assert due(problem("no_leader", 100, 295, 900), page) == [("RaftQuorumLost", 115), ("RaftNoLeader", 295)]
    assert due(page, problem("no_leader", 100, 120, 250)) == [("RaftQuorumLost", 115), ("RaftNoLeader", 120)]


def test_a_ticket_is_due_however_soon_its_problem_ends():
    assert due(problem("peer_offline", 100, 400, 405, "n3")) == [("RaftPeerOffline", 400)]


def test_a_page_that_returns_at_once_is_due_once():
    returning = problem("quorum_lost", 100, 115, 200), problem("quorum_lost", 201, 205, 300)
    assert due(*returning) == [("RaftQuorumLost", 115)]


def test_an_isolated_node_stands_for_a_lost_quorum_while_no_sidecar_sees_a_leader():
    isolated = problem("node_isolated", 100, 100, 250, "n1")
    assert due(isolated, pauses=[(95, 250)]) == [("RaftQuorumLost", 100)]


@pytest.mark.parametrize("ticket_at", [None, 140], ids=["before the ticket", "after the ticket"])
def test_that_page_does_not_wait_for_the_ticket_about_the_isolation(ticket_at):
    isolated = problem("node_isolated", 100, ticket_at, 250 if ticket_at else 130, "n1")
    assert due(isolated, pauses=[(95, 250)]) == [("RaftQuorumLost", 100)]
    assert due(isolated) == ([("RaftNodeIsolated", 140)] if ticket_at else [])


def test_the_pauses_under_one_page_are_one_outage_and_the_longest_comes_first():
    pauses = [(10.0, 30.0), *((start, start + 10.0) for start in (1000.0, 1020.0, 1040.0, 1060.0))]
    alerts = due_alerts([problem("no_leader", 1000, 1065, 1130)], pauses)
    recurring, single = outages(Impact(blocked=pauses, unknown=[]), alerts)
    assert recurring.sentence(UNTIL).startswith("Writes were blocked for 40s in 4 pauses, from ")
    assert (len(recurring.pages), single.pages, single.seconds) == (1, [], 20)


def test_the_whole_time_comes_before_the_proven_part():
    (outage,) = outages(Impact(blocked=[(207.0, 253.0)], unknown=[(100.0, 207.0)]), [])
    assert outage.sentence(UNTIL).startswith("Writes may have been blocked for 2m33s, from ")
    assert outage.sentence(UNTIL).endswith("For 46s of that time, it is proven.")
