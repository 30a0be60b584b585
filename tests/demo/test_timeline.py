"""The timeline that the demo prints after a fault."""

import pytest

from raft_exporter.cluster.states import Reason, State
from raft_exporter.demo.receiver import Notification, NotifiedAlert
from raft_exporter.demo.timeline import (
    Notice,
    format_timeline,
    from_alertmanager,
    from_raft,
    from_sidecar,
    merge,
)
from raft_exporter.storage.events import EntryKind
from raft_exporter.views.api_responses import Event

FAULT = 1_700_000_000.0


@pytest.mark.parametrize(
    ("line", "text"),
    [
        (
            "[ERROR] storage.raft: failed to heartbeat to: peer=127.0.0.1:8201 backoff time=10ms "
            'error="dial tcp 127.0.0.1:8201: connect: connection refused"',
            "heartbeat to n2 failed",
        ),
        (
            "[ERROR] n1.raft: failed to heartbeat to: peer=10.0.0.9:8201 backoff time=10ms error=EOF",
            "heartbeat to 10.0.0.9:8201 failed",
        ),
        (
            '[INFO]  n1.raft: entering leader state: leader="Node at 127.0.0.1:8301 [Leader]"',
            "n1 is leader",
        ),
    ],
)
def test_failed_heartbeats_and_role_changes_are_read_from_the_log_of_a_node(line, text):
    log = [
        "==> OpenBao server started! Log data will stream in below:",
        "2023-11-14T22:13:20.100Z [INFO]  core: entering standby mode",
        f"2023-11-14T22:13:20.250Z {line}",
        "2023-11-14T22:13:20.300Z [WARN]  storage.raft: failed to contact: server-id=n2 time=500ms",
    ]
    (report,) = from_raft("n1", log, {"127.0.0.1:8201": "n2"})
    assert report == Notice(FAULT + 0.25, "hashicorp/raft on n1", text)


def test_state_changes_are_read_from_the_event_log_of_a_sidecar():
    events = [
        Event(1, FAULT, EntryKind.STARTED),
        Event(2, FAULT + 2, EntryKind.STATE, "n2", State.ONLINE, State.STALLED, Reason.MAIN_LOOP_SILENT),
    ]
    assert list(from_sidecar("n1", events)) == [
        Notice(FAULT + 2, "sidecar of n1", "n2 is stalled (main_loop_silent), was online")
    ]


def test_reports_are_in_order_of_time_from_the_fault_on():
    reports = [
        Notice(FAULT + 0.1, "hashicorp/raft on n3", "heartbeat to n1 failed"),
        Notice(FAULT - 5, "sidecar of n2", "n1 is online (fresh), was unknown"),
        Notice(FAULT + 0.06, "sidecar of n2", "n1 is suspect (refused), was online"),
        Notice(FAULT + 0.6, "sidecar of n2", "n1 is offline (refused), was suspect"),
    ]
    assert list(format_timeline(merge(reports, FAULT), FAULT)) == [
        "   +0.06 s  sidecar of n2         n1 is suspect (refused), was online",
        "   +0.10 s  hashicorp/raft on n3  heartbeat to n1 failed",
        "   +0.60 s  sidecar of n2         n1 is offline (refused), was suspect",
    ]


def test_repeated_reports_are_one_line_with_a_count():
    reports = [
        Notice(FAULT + 1, "a", "failed"),
        Notice(FAULT + 2, "b", "failed"),
        Notice(FAULT + 4, "a", "failed"),
        Notice(FAULT + 5, "a", "resumed"),
        Notice(FAULT + 6, "a", "failed"),
    ]
    merged = merge(reports, FAULT)
    assert [(each.at - FAULT, each.source, each.text, each.repeats) for each in merged] == [
        (1, "a", "failed", 1),
        (2, "b", "failed", 0),
        (5, "a", "resumed", 0),
        (6, "a", "failed", 0),
    ]
    assert next(format_timeline(merged, FAULT)).endswith("failed (and 1 more until +4.00 s)")


def notification(at, *alerts):
    sent = tuple(
        NotifiedAlert(
            status, {"alertname": "RaftPeerOffline", "peer": peer}, {"summary": "A member is offline."}
        )
        for peer, status in alerts
    )
    return Notification("ticket", alerts[0][1], "group", sent, at=at)


def test_each_alert_is_reported_when_it_fires_and_when_it_resolves():
    notifications = [
        notification(FAULT, ("n2", "firing")),
        notification(FAULT + 1, ("n2", "firing"), ("n3", "firing")),
        notification(FAULT + 2, ("n2", "resolved"), ("n3", "firing"), ("n1", "resolved")),
    ]
    reports = from_alertmanager(notifications)
    assert [(report.at - FAULT, report.source, report.text) for report in reports] == [
        (0, "Alertmanager: ticket", "RaftPeerOffline n2: A member is offline."),
        (1, "Alertmanager: ticket", "RaftPeerOffline n3: A member is offline."),
        (2, "Alertmanager: ticket", "RaftPeerOffline n2 (resolved): A member is offline."),
    ]
