"""New leaders in the event log, and the elections in the report of an incident."""

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import NodeIdentity, NodeStatus, Role, Server
from raft_exporter.health.checks.quorum import QUORUM_AT_RISK
from raft_exporter.storage.event_recorder import EventRecorder
from raft_exporter.storage.events import EventLog, LastRun
from raft_exporter.views.api_responses import Event
from raft_exporter.views.earlier_events import blocked
from tests.cluster.story import agreed
from tests.storage.sidecar import Sidecar


def recorded(*leaders):
    """Return the events if the node names a leader each second: "" for none, None if it can't tell."""
    sidecar = Sidecar([Server(each, f"{each}:1") for each in ("n2", "n3")])
    sidecar.take(NodeIdentity("n1", "n1:1"))
    for now, leader in enumerate(leaders, 1):
        sidecar.at = sidecar.wall = now
        sidecar.take(NodeStatus(role=Role.FOLLOWER, leader_id=leader))
        sidecar.recorder.record_leader(sidecar.state, now)
    return [Event.of(each) for each in sidecar.events()]


@pytest.mark.parametrize(
    ("leaders", "texts"),
    [
        (["n2", "n2"], []),
        (["n2", "", "n2"], []),
        (["n2", "n3", "n3"], ["n3 is the new leader"]),
        (["n2", "", "", "n3"], ["n3 is the new leader, after 2.00s without one"]),
        (["n2", "", "n2", "n3"], ["n3 is the new leader"]),
        (["n2", "", None, "n3"], ["n3 is the new leader"]),
    ],
)
def test_each_new_leader_is_one_event_of_a_kind_that_released_clients_read(leaders, texts):
    assert [(each.kind, each.text) for each in recorded(*leaders)] == [("state", text) for text in texts]


def test_an_election_blocks_the_writes_while_most_nodes_have_no_leader():
    early, late = recorded("n2", "", "", "", "n3"), recorded("n2", "n2", "", "", "n3")
    no_checks = {"n1": [], "n2": [], "n3": []}
    assert blocked({"n1": early, "n2": [], "n3": late}, no_checks) == [(3, 5)]
    assert blocked({"n1": early, "n2": [], "n3": []}, no_checks) == []


@pytest.mark.parametrize(("replacement", "expected"), [("", None), ("quorum_lost", "quorum_lost")])
def test_a_cleared_check_names_the_check_that_replaced_it(replacement, expected):
    sidecar = Sidecar()
    sidecar.recorder.cleared([replace(agreed(QUORUM_AT_RISK), resolved_at=1.0, replaced_by=replacement)])
    assert [each.replaced_by for each in sidecar.events()] == [expected]


def test_a_new_address_is_one_event():
    sidecar = Sidecar()
    for now, address in enumerate(("", "old:1", "new:1", "new:1"), 1):
        sidecar.state.adopt(sidecar.state.thresholds, [Server("n2", address)], now)
        sidecar.recorder.record_addresses(sidecar.state, now)
    (event,) = map(Event.of, sidecar.events())
    assert (event.kind, event.peer) == ("state", "n2")
    assert "new:1" in event.text


@pytest.mark.parametrize(
    ("last_seen", "pod_started_at", "is_new"),
    [(900, 950, True), (900, 100, False), (None, 950, True), (None, 100, False), (900, None, False)],
)
def test_the_start_of_a_sidecar_says_whether_its_pod_is_new(last_seen, pod_started_at, is_new):
    recorder = EventRecorder(EventLog(1), lambda: 1000.0, lambda _: None)
    recorder.record_start(last_seen and LastRun(last_seen, ()), pod_started_at)
    (entry,) = recorder.log.after(0, 1)
    assert ("in a new pod" in Event.of(entry).text) is is_new
