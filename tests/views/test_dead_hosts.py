"""Most hosts are gone or cut off. Each view tells the story of the page."""

import re

import pytest
from rich.console import Console

from raft_exporter.cluster.states import Reason, State
from raft_exporter.health.history.write_periods import WritePeriod
from raft_exporter.storage.events import EntryKind
from raft_exporter.views.api_responses import Event
from raft_exporter.views.incident import report
from raft_exporter.views.partitions import without_majority
from raft_exporter.views.terminal.screen import Screen
from tests.health.alerts.outages import survivor

WRITES = [WritePeriod(0, 100, work=True), WritePeriod(230, 300, work=True)]


def test_status_begins_with_the_lost_voters_and_the_step_of_the_page():
    sidecars, console = survivor(), Console(width=500)
    with console.capture() as output:
        console.print(Screen(sidecars.view("n2"), details=False))
    effect, problem, step, *rest = output.get().splitlines()
    assert effect == "? Writes may be blocked"
    assert problem.startswith(
        "suspected: Writes may be blocked. n1 and n3 are unreachable from n2. Last contact: n3 40s"
    )
    assert step.strip() == sidecars["n2"].series["quorum_lost", ""].problem.step
    assert not any(line.startswith(("warning", "unknown")) for line in rest)
    assert re.search(r"n3 +unknown +40s", output.get())


def isolated(node, *lost, end=EntryKind.REJOINED):
    return [
        *(Event(1, 102, EntryKind.STATE, peer, after=State.UNKNOWN, reason=Reason.ISOLATED) for peer in lost),
        Event(2, 102, EntryKind.ISOLATED),
        Event(3, 112, EntryKind.CHECK_RAISED, node, check="node_isolated", summary="They are unreachable."),
        Event(4, 225, end),
    ]


def test_the_report_of_dead_hosts_has_the_whole_outage_and_its_alert():
    text = report({"n1": [], "n2": isolated("n2", "n1", "n3"), "n3": []}, [], 0, 300, WRITES)
    assert "- Writes may have been blocked for 2m10s, from " in text
    assert "No sidecar saw a working leader. That is not proven.\n" in text
    assert "  - Due to page after 12s: RaftQuorumLost.\n" in text
    assert re.findall(r"\d \| (.*) \|", text.partition("## Timeline")[2]) == [
        "writes may be blocked for 2m10s: no sidecar sees a working leader",
        "n2 lost contact with n1",
        "n2 lost contact with n3",
        "page due after 12s: They are unreachable. (RaftQuorumLost)",
        "n2 reaches a majority of the voters again",
        "a sidecar sees a working leader again",
    ]


def test_a_report_that_begins_during_the_outage_has_its_page_too():
    text = report({"n1": [], "n2": isolated("n2", "n1", "n3"), "n3": []}, [], 105, 300, WRITES)
    assert "  - Due to page after 7.00s: RaftQuorumLost.\n" in text


def test_a_partition_counts_as_blocked_unless_a_sidecar_saw_writes_work():
    events = {"n1": isolated("n1", "n2", "n3"), "n2": isolated("n2", "n1", "n3")}
    assert re.search(r"may have been blocked for 2m10s.* For 1m58s of", report(events, [], 0, 300, WRITES))
    assert "blocked" not in report(events, [], 0, 300, [WritePeriod(0, 300, work=True)])


@pytest.mark.parametrize(
    ("size", "cut_off", "is_proven"), [(3, 1, False), (3, 2, True), (5, 4, False), (5, 5, True)]
)
def test_isolated_followers_of_five_can_still_have_a_leader(size, cut_off, is_proven):
    nodes = [f"n{number}" for number in range(size)]
    assert (
        without_majority({node: isolated(node, *nodes) for node in nodes[:cut_off]})
        == [(102, 220)] * is_proven
    )


def test_the_gap_before_a_restart_proves_nothing():
    events = {node: isolated(node, end=EntryKind.STARTED) for node in ("n1", "n2", "n3")}
    assert without_majority(events) == [(102, 107)]
