"""When the record of writes begins and ends an outage."""

import pytest

from raft_exporter.health.history.outages import Outages
from raft_exporter.health.history.probed_writes import ProbedWrites
from raft_exporter.health.history.writes import Inference, Writes


class Recorder:
    """Enters one entry a second. The sidecar has started at second 0."""

    def __init__(self):
        self.outages, self.now, self.woke_at, self.reported = Outages(), 0, 0, []

    def run(self, seconds, inference, *, probes_work=False, **probes):
        for _ in range(seconds):
            self.now += 1
            worked = (0, self.now) if probes_work else None
            writes = Writes.of(
                self.now, ProbedWrites(worked=worked, **probes), inference, has_just_failed=False
            )
            self.outages.update(writes, woke_at=self.woke_at, reported_starts=self.reported)
        return self

    def works(self, seconds, **probes):
        return self.run(seconds, Inference(work=True), **probes)

    def unknown(self, seconds, **probes):
        return self.run(seconds, Inference(), **probes)

    def problem(self, seconds, since=None, *, is_alone=False, **probes):
        since = self.now + 1 if since is None else since
        inference = Inference(work=None if is_alone else False, outage_since=since, is_alone=is_alone)
        return self.run(seconds, inference, **probes)

    def spans(self):
        return [(each.start, each.end) for each in self.outages.since(0)]


def test_an_outage_lasts_from_the_last_working_write_to_the_next():
    assert Recorder().works(10).unknown(5).problem(20).unknown(5).works(5).spans() == [(10, 41)]


@pytest.mark.parametrize(("between", "spans"), [(5, [(10, 56)]), (12, [(10, 31), (42, 63)])])
def test_writes_must_work_for_ten_seconds_between_two_outages(between, spans):
    assert Recorder().works(10).problem(20).works(between).problem(20).works(1).spans() == spans


def test_two_problems_are_one_outage_if_no_write_has_worked_between_them():
    assert Recorder().works(10).problem(20).unknown(20).problem(20).works(1).spans() == [(10, 71)]


def test_a_long_time_without_evidence_is_not_a_part_of_the_outage():
    assert Recorder().works(10).problem(20).unknown(300).works(1).spans() == [(10, 30)]


def test_a_problem_that_ends_late_does_not_prolong_a_measured_outage():
    recorder = Recorder().works(10).problem(20, failing_since=11).problem(40, since=11, probes_work=True)
    assert (recorder.spans(), recorder.outages.last.has_exact_end) == ([(11, 30)], True)
    assert recorder.problem(5, since=11).spans() == [(11, 30), (70, 75)]


def test_an_outage_begins_with_the_failed_probes_if_they_have_worked_during_its_problem():
    recorder = Recorder().works(10).problem(100, probes_work=True).problem(10, since=11, failing_since=111)
    assert recorder.spans() == [(111, 120)]


def test_a_probe_that_has_failed_for_long_does_not_date_the_outage():
    recorder = Recorder().works(100, none_works_since=1).problem(10, none_works_since=1)
    assert recorder.spans() == [(100, 110)]
    assert Recorder().works(100).unknown(10, failing_since=1).spans() == [(100, 110)]


def test_a_sidecar_that_was_paused_does_not_know_the_start():
    recorder = Recorder().works(10)
    recorder.now = recorder.woke_at = 100
    assert recorder.problem(5).outages.reported_age(105) is None
    recorder.reported = [40]
    assert recorder.problem(1, since=101).outages.reported_age(106) == 66


@pytest.mark.parametrize(
    ("is_alone", "reported", "start"),
    [(True, 80, 80), (True, 15, 10), (True, 2, 10), (True, 500, 10), (False, 80, 10)],
    ids=["it was cut off", "a small difference", "the other was cut off", "the next outage", "it is sure"],
)
def test_a_later_start_in_a_report_replaces_only_a_suspected_one(is_alone, reported, start):
    recorder = Recorder().works(10).problem(100, is_alone=is_alone)
    recorder.reported = [reported]
    assert recorder.works(1).spans() == [(start, 111)]


@pytest.mark.parametrize(("worked_for", "start"), [(3, -100), (12, 12)])
def test_a_new_sidecar_that_has_seen_writes_work_only_briefly_joins_the_outage_of_the_others(
    worked_for, start
):
    recorder = Recorder().works(worked_for)
    recorder.reported = [-100]
    assert recorder.problem(5).outages.last.start == start


def test_the_report_has_the_start_until_half_a_minute_after_the_end():
    outages = Recorder().works(10).problem(20).works(1).outages
    assert [outages.reported_age(now) for now in (60, 61)] == [50, None]
