"""The report of an incident."""

import pytest
from markdown_it import MarkdownIt
from msgspec.structs import replace

from raft_exporter.cluster.states import Reason, State
from raft_exporter.health.history.write_periods import WritePeriod
from raft_exporter.storage.events import EntryKind
from raft_exporter.views.api_responses import Event
from raft_exporter.views.api_types import HealthView
from raft_exporter.views.incident import report
from raft_exporter.views.timeline import timeline
from raft_exporter.views.times import local_time
from tests.web.fake_sidecar import offline_check

RAISED, CLEARED = EntryKind.CHECK_RAISED, EntryKind.CHECK_CLEARED


def offline(at):
    return Event(
        1, at, EntryKind.STATE, peer="n3", after=State.OFFLINE, reason=Reason.REFUSED, text="n3 is offline"
    )


def check(at, kind, name, peer=None):
    return Event(9, at, kind, peer=peer, check=name, text=f"{kind}: {name}")


def written(events, *health, until=1000.0):
    return report(events, health, 0.0, until)


def test_each_event_has_one_row_with_all_reporters():
    moments = timeline({"n1": [offline(100.2), offline(300.0)], "n2": [offline(100.0)]}, since=0.0)
    assert [each.reported for each in moments] == [{"n2": 100.0, "n1": 100.2}, {"n1": 300.0}]


def test_events_before_the_period_are_omitted():
    assert [each.event.at for each in timeline({"n1": [offline(10.0), offline(20.0)]}, since=15.0)] == [20.0]


def test_writes_were_blocked_if_most_sidecars_detected_it():
    text = written(
        {
            "n1": [check(100.0, RAISED, "no_leader"), check(110.0, CLEARED, "no_leader")],
            "n2": [check(105.0, RAISED, "quorum_lost"), check(120.0, CLEARED, "quorum_lost")],
            "n3": [check(300.0, RAISED, "no_leader"), check(500.0, CLEARED, "no_leader")],
        }
    )
    assert "For 5.00s of that time, it is proven." in text
    assert "| problem for 3m20s: The cluster had no steady leader. (no_leader) |" in text


@pytest.mark.parametrize(("name", "blocks"), [("quorum_lost", True), ("leader_unresponsive", False)])
def test_the_verdict_in_an_event_needs_no_vote(name, blocks):
    events = [replace(check(100.0, RAISED, name), blocks_writes=blocks), check(120.0, CLEARED, name)]
    assert ("For 20s of that time, it is proven." in written({"n1": events, "n2": [], "n3": []})) is blocks


def test_a_leader_that_any_sidecar_saw_may_have_accepted_writes():
    elected = [replace(offline(at), before=State.OFFLINE, leads=True) for at in (120.0, 123.0)]
    writes = [WritePeriod(0.0, 100.0, True), WritePeriod(100.0, 150.0, False)]
    text = report({"n1": [], "n2": elected}, [], 0.0, 150.0, writes)
    assert "Writes were blocked for 43s" in text
    assert "| writes may be blocked for 7.00s: " in text


def test_only_the_sidecar_of_the_leader_detects_that_it_commits_nothing():
    stalled = [check(100.0, RAISED, "commit_stalled"), check(120.0, CLEARED, "commit_stalled")]
    assert "For 20s of that time, it is proven." in written({"n1": stalled, "n2": [], "n3": []})


def test_an_active_problem_has_one_row_that_ends_with_the_bundle_and_its_first_step():
    events = {node: [check(at, RAISED, "peer_offline", "n4")] for node, at in (("n1", 900.0), ("n2", 901.0))}
    health = HealthView("warning", (offline_check("n4"),))
    text = written(events, health, health)
    (row,) = [line for line in text.splitlines() if "still active" in line]
    assert "| problem for 1m40s, still active: check_raised: peer_offline (peer_offline) |" in row
    assert (
        text.count("- warning: n4 is offline. Writes continue. (peer_offline, for 1m15s) Start the node.")
        == 1
    )


def test_a_problem_lasts_from_its_beginning_and_not_from_its_confirmation():
    cleared = Event(9, 233.0, CLEARED, peer="n3", check="peer_offline", before_for=148.0)
    assert "| problem for 2m28s: " in written({"n1": [check(100.0, RAISED, "peer_offline", "n3"), cleared]})
    active = {"n1": [check(940.0, RAISED, "peer_offline", "n4")]}
    assert "| problem for 1m15s, still active: " in written(
        active, HealthView("warning", (offline_check("n4"),))
    )


def test_only_the_problems_with_a_recorded_alert_have_notified():
    page, ticket = ("quorum_at_risk", None), ("peer_offline", "n3")
    events = [
        *(check(100.0, RAISED, *each) for each in (page, ticket)),
        replace(check(400.0, CLEARED, *page), before_for=315.0, alerted_for=300.0),
        replace(check(400.0, CLEARED, *ticket), before_for=315.0),
    ]
    text = written({"n1": events})
    assert ("RaftQuorumAtRisk" in text, "RaftPeerOffline" in text) == (True, False)
    events[-1] = replace(events[-1], alerted_for=270.0)
    assert "RaftPeerOffline" in written({"n1": events})


def test_a_restart_of_the_sidecar_ends_what_it_had_detected():
    events = [check(100.0, RAISED, "peer_offline", "n3"), Event(2, 130.0, EntryKind.STARTED)]
    assert "| problem for 30s: n3 was offline. " in written({"n1": events})


def test_without_a_history_it_is_unknown_whether_writes_worked():
    text = written({"n1": [offline(100.0)]})
    assert "may have been blocked for 15m00s" in text
    assert "No sidecar saw a working leader. That is not proven." in text
    assert "working majority" not in text
    assert "problem" not in text


def test_a_report_without_events():
    assert "recorded no event" in written({"n1": []})


@pytest.mark.parametrize(
    "text",
    [
        "a|b and a\\|b joined the cluster",
        "<img src=x> <!-- &amp; <https://example.com>",
        "![x](https://example.com/x.png) [x](https://example.com) [x][x]",
        "**x** _x_ __x__ ~~x~~ `x` \\*x\\*",
        "no_leader on node_1",
    ],
)
def test_texts_of_users_are_no_markup(text):
    event = Event(1, 1.0, EntryKind.JOINED, peer="n1", text=text)
    both = "\n".join(report({text: [event]}, [], 0.0, 9.0, all_events=each) for each in (False, True))
    tokens = MarkdownIt("commonmark").enable(["table", "strikethrough"]).parse(both)
    inline = [token.children for token in tokens if token.children]
    shown = ["".join(child.content for child in children) for children in inline]
    assert {child.type for children in inline for child in children} <= {"text", "text_special", "softbreak"}
    assert shown.count(text) == 2
    assert f"{text} +0.0 s" in shown
    assert any(each.endswith(f"sidecars of {text}.") for each in shown)


def test_ordinary_texts_are_readable_without_a_viewer():
    text = "n_1 is offline: the Raft port refuses connections (was online for 4.30s)"
    event = Event(1, 1.0, EntryKind.JOINED, peer="n_1", text=text)
    assert f"| {text} |" in written({"n1": [event]})


def test_the_first_screen_has_the_blocked_and_the_unknown_time_and_each_cause():
    def problem(name, summary, start, end, blocks=False):
        raised = replace(check(start, RAISED, name), summary=summary, blocks_writes=blocks)
        return [raised, check(end, CLEARED, name)]

    events = {
        "n1": problem("test_alert", "A test.", 10.0, 20.0)
        + problem("peer_offline", "n2 is sealed.", 100.0, 300.0),
        "n2": problem("quorum_lost", "n2 and n3 are sealed.", 200.0, 260.0, True)
        + problem("quorum_at_risk", "n3 is unreachable.", 600.0, 650.0),
        "n3": problem("quorum_lost", "Only suspected.", 590.0, 650.0, None),
    }
    writes = [
        WritePeriod(0.0, 190.0, True),
        WritePeriod(200.0, 250.0, False),
        WritePeriod(270.0, 999.0, True),
    ]
    first, rest = report(events, [], 0.0, 1000.0, writes).split("## Timeline")
    assert "- Writes may have been blocked for 1m20s" in first
    assert "No sidecar saw a working leader. For 50s of that time, it is proven." in first
    assert "  - Cause: n2 is sealed. Later: n2 and n3 are sealed.\n" in first
    assert all(f": {each} (" in rest for each in ("A test.", "n2 is sealed.", "n3 is unreachable."))


def test_the_cause_of_an_outage_is_a_confirmed_problem():
    suspected = replace(check(100.0, RAISED, "quorum_lost"), summary="Only suspected.")
    confirmed = replace(check(110.0, RAISED, "quorum_at_risk"), summary="n3 is down.", blocks_writes=False)
    assert "  - Cause: n3 is down.\n" in written({"n1": [suspected], "n2": [confirmed]})


@pytest.mark.parametrize(("worked_until", "was_due"), [(60.0, True), (1000.0, False)])
def test_a_suspicion_about_writes_was_due_to_page_unless_a_sidecar_saw_them_work(worked_until, was_due):
    events = {"n2": [check(100.0, RAISED, "writes_unknown"), check(200.0, CLEARED, "writes_unknown")]}
    writes = [WritePeriod(0.0, worked_until, work=True), WritePeriod(200.0, 1000.0, work=True)]
    assert ("Due to page after 40s: RaftWritesUnknown." in report(events, [], 0.0, 1000.0, writes)) is was_due


def test_a_ticket_at_the_end_of_a_suspected_outage_is_not_its_cause():
    lag = replace(check(190.0, RAISED, "follower_lagging", "n3"), blocks_writes=False)
    events = {"n2": [check(100.0, RAISED, "writes_unknown"), lag, check(200.0, CLEARED, "writes_unknown")]}
    writes = [WritePeriod(0.0, 60.0, work=True), WritePeriod(200.0, 1000.0, work=True)]
    assert "writes_unknown" in report(events, [], 0.0, 1000.0, writes).split("- Cause: ")[1].splitlines()[0]


def started(at, number=1, **fields):
    return Event(number, at, EntryKind.STARTED, text="this sidecar started", **fields)


AROUND_AN_OUTAGE = [WritePeriod(0.0, 100.0, work=True), WritePeriod(150.0, 1000.0, work=True)]


@pytest.mark.parametrize(
    ("restarted", "sentence"),
    [
        (("n1",), "No alert about it was due to page."),
        (("n1", "n2"), "this report can't tell whether it paged."),
    ],
)
def test_a_page_is_denied_only_if_a_sidecar_ran_during_the_whole_outage(restarted, sentence):
    events = {
        node: [started(0.0), *[started(130.0, 2, new_pod=True)] * (node in restarted)]
        for node in ("n1", "n2")
    }
    text = report(events, (), 0.0, 1000.0, AROUND_AN_OUTAGE)
    assert sentence in text
    assert ("| the pod n1 is new |" in text, "volume" in text) == (True, False)


@pytest.mark.parametrize("new", [("n1",), ("n1", "n2")])
def test_each_pod_without_earlier_events_has_the_time_of_its_new_volume(new):
    times = {"n1": 130.0, "n2": 190.0}
    events = {node: [started(at, new_pod=node in new)] for node, at in times.items()}
    text = report(events, (), 0.0, 1000.0, AROUND_AN_OUTAGE[1:])
    assert "a new volume" in text
    assert tuple(node for node, at in times.items() if f"- {node}, at {local_time(at)}" in text) == new
    assert (f"a loss of data before {local_time(130.0)}" in text) is (len(new) == 2)
    assert "volume" not in report(events, (), 200.0, 1000.0, AROUND_AN_OUTAGE[1:])
