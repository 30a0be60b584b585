"""The comparison of the report with the writer can fail."""

import pytest

from lab.judges.history import History
from lab.writer import Write
from raft_exporter.health.history.write_periods import WritePeriod
from raft_exporter.views.incident import report
from tests.exam.post_mortem import mistakes


@pytest.mark.parametrize(
    ("periods", "mistake"),
    [
        ([(0, 100, True), (105, 165, False), (170, 300, True)], ""),
        ([(0, 100, True), (170, 300, True)], ""),
        ([(0, 300, True)], "lacks"),
        ([(0, 130, True), (130, 170, False), (170, 300, True)], "lacks"),
        ([(0, 100, True), (100, 180, False), (180, 300, True)], "lists"),
    ],
    ids=["blocked", "unknown", "missed", "too late", "too long"],
)
def test_a_pause_must_be_listed_and_nothing_else_as_blocked(periods, mistake):
    writes = [Write("n1", at, at + 0.1, acknowledged=not 100 < at < 170) for at in range(300)]
    text = report({"n1": []}, [], 0.0, 300.0, [WritePeriod(*period) for period in periods])
    assert "".join(found.split()[2] for found in mistakes(text, History(writes))) == mistake


@pytest.mark.parametrize(
    ("end", "has_probe", "is_wrong"), [(175, True, False), (175, False, True), (179, True, True)]
)
def test_only_a_measured_outage_may_end_one_probe_late(end, has_probe, is_wrong):
    writes = [Write("n1", at, at + 0.1, acknowledged=not 100 < at < 170) for at in range(300)]
    periods = [WritePeriod(0, 100, True), WritePeriod(100, end, False), WritePeriod(end, 300, True)]
    text = report({"n1": []}, [], 0.0, 300.0, periods)
    assert any(mistakes(text, History(writes), has_probe=has_probe)) is is_wrong


@pytest.mark.parametrize(
    ("is_redirected", "has_probe", "is_wrong"),
    [(True, True, False), (True, False, True), (False, True, True)],
)
def test_only_a_measured_outage_may_include_redirected_writes(is_redirected, has_probe, is_wrong):
    writes = [Write("n1", at, at + 0.1, acknowledged=True, is_redirected=is_redirected) for at in range(300)]
    periods = [WritePeriod(0, 100, True), WritePeriod(100, 170, False), WritePeriod(170, 300, True)]
    text = report({"n1": []}, [], 0.0, 300.0, periods)
    assert any(mistakes(text, History(writes), has_probe=has_probe)) is is_wrong
