"""When an outage begins and ends, and which periods the record of writes keeps."""

import pytest

from raft_exporter.health.history.write_periods import MAX_PERIODS, Measurement, WritePeriod
from raft_exporter.health.moment.writes import Obstacle, Work
from raft_exporter.health.outages import WriteRecord, last_outage
from raft_exporter.health.past import Past, Topic

WORKS, UNKNOWN, UNSEEN = (Topic.WORKING,), (Work.UNKNOWN,), (Topic.UNSEEN,)
BLOCKED = Work.BLOCKED, Topic.INTERRUPTED
WAITS = *WORKS, Topic.INTERRUPTED


class Seconds:
    """Adds one second after the other to the past and to the record. The Unix time is 1000 s ahead."""

    def __init__(self):
        self.past, self.record = Past(0, 0), WriteRecord()

    def play(self, seconds, *topics):
        for _ in range(seconds):
            self.past = self.past.then(frozenset((topic, "") for topic in topics), {})
            self.record.follow(self.past, 1000)
        return self

    @property
    def outage(self):
        outage = last_outage(self.past)
        return outage.start, outage.end


def spans(periods):
    return [(each.start - 1000, each.end - 1000, each.work) for each in periods]


@pytest.mark.parametrize(
    ("obstacle", "start"),
    [(Obstacle.QUORUM_LOST, 29), (Obstacle.PROBES_FAIL, 26), (Obstacle.NOT_COMMITTING, 21)],
)
def test_an_outage_begins_as_long_before_its_first_sign_as_that_sign_takes(obstacle, start):
    assert Seconds().play(30, *WORKS).play(20, *BLOCKED, obstacle).play(5, *WORKS).outage == (start, 51)


def test_an_outage_includes_the_time_in_which_the_probes_only_waited():
    assert Seconds().play(10, *WORKS).play(8, *WAITS).play(10, *BLOCKED).play(1, *WORKS).outage == (9, 29)


@pytest.mark.parametrize(("between", "outage"), [(5, (9, 56)), (12, (41, 63))])
def test_writes_must_work_for_ten_seconds_between_two_outages(between, outage):
    seconds = Seconds().play(10, *WORKS).play(20, *BLOCKED).play(between, *WORKS).play(20, *BLOCKED)
    assert seconds.play(1, *WORKS).outage == outage


def test_a_time_without_evidence_is_neither_blocked_nor_working():
    seconds = Seconds().play(10, *WORKS).play(20, *BLOCKED).play(60, *UNKNOWN).play(5, *WORKS)
    assert spans(seconds.record.inferred) == [(1, 9, True), (9, 31, False), (91, 95, True)]


def test_an_outage_goes_on_while_no_sidecar_runs_but_that_time_is_not_proven():
    seconds = Seconds().play(10, *WORKS).play(20, *BLOCKED).play(30, *UNSEEN).play(10, *BLOCKED)
    assert seconds.play(1, *WORKS).outage == (9, 71)
    assert spans(seconds.record.inferred) == [(1, 9, True), (9, 31, False), (61, 71, False)]


def test_writes_that_are_only_assumed_to_work_have_no_period():
    assert spans(Seconds().play(5, *WORKS, Topic.ASSUMED).record.inferred) == []


def test_a_late_doubt_takes_back_that_writes_worked():
    seconds = Seconds().play(30, *WORKS).play(5, *UNKNOWN, Obstacle.LEADER_UNWATCHED)
    assert spans(seconds.record.inferred) == [(1, 21, True)]


def test_the_probe_of_a_lone_sidecar_measures_an_outage_but_does_not_prove_it():
    seconds = Seconds().play(10, *WORKS, Topic.PROBED).play(20, *BLOCKED, Topic.PROBED, Topic.UNPROVEN)
    assert spans(seconds.record.inferred) == [(1, 9, True)]
    assert spans(seconds.record.measured) == [(1, 9, True), (9, 30, False)]


def test_the_periods_outlast_the_log():
    seconds = Seconds().play(10, *WORKS).play(20, *BLOCKED).play(1000, *WORKS).play(5, *BLOCKED)
    assert spans(seconds.record.inferred) == [
        *((1, 9, True), (9, 31, False), (31, 1029, True), (1029, 1035, False))
    ]


def test_stored_periods_from_before_the_log_stay():
    seconds = Seconds()
    seconds.record.restore([WritePeriod(900, 950, False)])
    assert spans(seconds.play(5, *WORKS).record.inferred) == [(-100, -50, False), (1, 5, True)]


def test_the_number_of_periods_is_limited():
    record, periods = WriteRecord(), [WritePeriod(0, 1, True)] * (MAX_PERIODS + 1)
    record.restore(periods, periods)
    record.observe(Measurement(8, 9, work=True), 0)
    assert len(record.inferred) == len(record.measured) == MAX_PERIODS


def test_the_observers_measurements_are_joined_unless_time_is_missing_or_the_clock_steps_back():
    record = WriteRecord()
    record.restore((), [WritePeriod(80, 90, work=True)])
    for start, end, work in ((0, 0, True), (2, 2, True), (1, 1.5, False), (1, 6, False), (7, 7, True)):
        record.observe(Measurement(start, end, work), 100)
    record.observe(Measurement(8, 8, work=True), 50)
    assert [(each.start, each.end, each.work) for each in record.measured] == [
        *((58, 58, True), (80, 90, True), (100, 102, True), (102, 106, False), (106, 107, True))
    ]
