"""For how long the page about an outage stays open after its problem has ended."""

import pytest

from raft_exporter.cluster.states import NEVER
from raft_exporter.health.alerts.notifications import Notices
from raft_exporter.health.alerts.relapse import awaits_relapse_until
from raft_exporter.health.checks.leader import LEADER_UNRESPONSIVE, NO_LEADER
from raft_exporter.health.checks.members import PEER_OFFLINE
from raft_exporter.health.checks.quorum import QUORUM_AT_RISK
from raft_exporter.health.history.probed_writes import ProbedWrites
from raft_exporter.health.history.write_record import WriteRecord
from raft_exporter.health.history.writes import Inference
from raft_exporter.health.problems.problem import Problem

PAGE, OUTAGE = Problem(check=NO_LEADER), Problem(check=LEADER_UNRESPONSIVE, peer="n1")
TICKET = Problem(check=PEER_OFFLINE, peer="n3")


def at_risk(waits_for=0.0):
    return Problem(check=QUORUM_AT_RISK, waits_for=waits_for)


def with_failing_probes(since):
    """Return a record whose probes fail until second 100."""
    record = WriteRecord()
    record.measure(ProbedWrites(failing_since=since))
    record.enter(record.entry(record.probes, Inference(), 100), 0, woke_at=0)
    return record


def until(record, page=PAGE, *, problems=(), pending=(), suspected=()):
    return awaits_relapse_until(page, Notices(problems, pending, suspected), record)


@pytest.mark.parametrize(
    ("others", "after_probes", "while_unknown"),
    [
        ({}, True, True),
        ({"problems": [TICKET]}, True, True),
        ({"problems": [PAGE]}, True, True),
        ({"problems": [at_risk()]}, False, False),
        ({"problems": [at_risk(0.5)]}, False, True),
        ({"problems": [at_risk(20)]}, False, True),
        ({"problems": [at_risk(21)]}, True, True),
        ({"pending": [at_risk()]}, False, True),
        ({"pending": [OUTAGE]}, False, False),
        ({"suspected": [OUTAGE]}, False, False),
        ({"problems": [at_risk()], "pending": [PAGE]}, True, False),
    ],
)
def test_the_page_waits_unless_another_one_is_in_sight(others, after_probes, while_unknown):
    unknown = WriteRecord()
    unknown.unproven.lacked_at = 100
    assert until(with_failing_probes(95), **others) == (150 if after_probes else NEVER)
    assert until(unknown, **others) == (120 if while_unknown else NEVER)


@pytest.mark.parametrize(("page", "since", "end"), [(PAGE, 81, 150), (PAGE, 80, NEVER), (OUTAGE, 80, 150)])
def test_a_page_that_would_inhibit_the_one_about_failing_probes_ends_in_time(page, since, end):
    assert until(with_failing_probes(since), page) == end


def test_a_ticket_does_not_wait():
    assert until(with_failing_probes(95), TICKET) == NEVER
