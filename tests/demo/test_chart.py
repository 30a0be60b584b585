"""The chart of the client's writes on the page of the demo."""

import pytest

from raft_exporter.demo.chart import Mark, WriteSpan, chart, pages
from raft_exporter.demo.receiver import Notification, NotifiedAlert
from raft_exporter.demo.timeline import from_alertmanager
from raft_exporter.demo.writer import Write


def test_writes_with_the_same_result_are_one_span_within_the_chart():
    results = [(30, True), (39.5, True), (41, True), (43, False), (45, False), (47, True)]
    writes = [Write(began, began + 1, committed) for began, committed in results]
    assert chart(100.0, writes, []).spans == (
        WriteSpan(40, 42, committed=True, writes=2),
        WriteSpan(42, 46, committed=False, writes=2),
        WriteSpan(46, 48, committed=True, writes=1),
    )


@pytest.mark.parametrize(("fault", "start", "shown"), [(990, 940, 2), (900, 890, 2), (600, 700, 1)])
def test_the_chart_grows_to_keep_the_latest_fault_for_five_minutes(fault, start, shown):
    marks = [Mark(100, "fault"), Mark(995, "paged"), Mark(fault, "fault")]
    found = chart(1000.0, [], marks)
    assert found.start == start
    assert found.marks == (marks[2], marks[1])[-shown:]


def test_only_a_firing_alert_at_the_pager_is_a_page():
    notifications = [
        Notification(receiver, status, "", (NotifiedAlert(status, {"alertname": "RaftQuorumLost"}, {}),), at)
        for receiver, status, at in (
            ("ticket", "firing", 1),
            ("pager", "firing", 2),
            ("pager", "resolved", 3),
        )
    ]
    assert list(pages(from_alertmanager(notifications))) == [Mark(2, "paged")]
