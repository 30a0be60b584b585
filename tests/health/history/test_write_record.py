"""Which periods and which blocked time the record of writes takes from its entries."""

import pytest

from raft_exporter.health.history.write_periods import MAX_PERIODS, Measurement, WritePeriod, impact
from raft_exporter.health.outages import WriteRecord
from tests.cluster.story import examples


def test_a_late_detection_takes_back_that_writes_worked():
    record = WriteRecord()
    record.restore([WritePeriod(0.0, 100.0, True)])
    record.enter(Writes(at=1.0, inference=Inference(doubted_since=-30.0)), 100.0, woke_at=0.0)
    assert impact(record.inferred, 0.0, 101.0).unknown == [(70.0, 101.0)]


@examples(
    "stored",
    {
        "one period": [WritePeriod(0.0, 90.0, True)],
        "two periods": [WritePeriod(0.0, 85.0, True), WritePeriod(86.0, 90.0, True)],
    },
)
def test_it_also_does_so_if_writes_are_already_known_to_be_blocked(stored):
    record = WriteRecord()
    record.restore([*stored, WritePeriod(91.0, 100.0, False)])
    record.enter(Writes(at=1.0, inference=Inference(doubted_since=-30.0)), 100.0, woke_at=0.0)
    assert impact(record.inferred, 0.0, 100.0) == ([(91.0, 100.0)], [(70.0, 91.0)])


def test_measurements_are_joined_unless_time_is_missing_or_the_clock_steps_back():
    record = WriteRecord()
    record.restore((), [WritePeriod(80, 90, work=True)])
    for start, end, work in ((0, 0, True), (2, 2, True), (1, 1.5, False), (1, 6, False), (7, 7, True)):
        record.observe(Measurement(start, end, work), 100)
    record.observe(Measurement(8, 8, work=True), 50)
    assert [(each.start, each.end, each.work) for each in record.measured] == [
        *((80, 90, True), (100, 102, True), (102, 106, False), (106, 107, True), (58, 58, True))
    ]


@pytest.mark.parametrize(
    ("woke_at", "start"),
    [(21, -40), (20, -40), (0, 10)],
    ids=["a pause", "a pause just after the entry", "a step of the clock"],
)
def test_an_outage_goes_on_while_the_sidecar_is_paused(woke_at, start):
    record, probes = WriteRecord(), ProbedWrites(failing_since=10)
    record.enter(record.entry(probes, Inference(), 20), 1000, woke_at=0)
    record.enter(record.entry(probes, Inference(), 21), 1050, woke_at=woke_at)
    assert record.outages.present.start == start


WORKS, UNKNOWN = Inference(work=True, has_proof_of_work=True), Inference()


class Entries:
    """Enters one entry a second. The Unix time is 1000 s ahead."""

    def __init__(self):
        self.record, self.now, self.offset, self.woke_at = WriteRecord(), 0, 1000, 0

    def play(self, seconds, inference=WORKS, *, works_since=None, reported=(), **probes):
        for _ in range(seconds):
            self.now += 1
            if works_since is not None:
                probes |= {"can_tell": True, "worked": (works_since, self.now), "quick_at": self.now}
            self.record.measure(ProbedWrites(**probes))
            writes = self.record.entry(self.record.probes, inference, self.now)
            self.record.enter(writes, self.offset, woke_at=self.woke_at, reported_starts=reported)
        return self

    def failing(self, seconds, inference=WORKS):
        since = self.now + 1
        return self.play(seconds, inference, can_tell=True, failing_since=since, interrupted_since=since)

    @property
    def inferred(self):
        return [(each.start - 1000, each.end - 1000, each.work) for each in self.record.inferred]

    @property
    def measured(self):
        return [(each.start - 1000, each.end - 1000, each.work) for each in self.record.measured]


def test_a_new_record_has_measured_nothing():
    record = WriteRecord()
    assert (record.is_measuring, record.is_interrupted, record.blocked_seconds) == (False, False, 0)


@pytest.mark.parametrize("is_restored", [False, True])
def test_the_number_of_periods_is_limited(is_restored):
    record, periods = WriteRecord(), [WritePeriod(0, 1, True)] * (MAX_PERIODS + 1)
    if is_restored:
        record.restore(periods, periods)
    record.inferred.extend(periods)
    record.measured.extend(periods)
    assert len(record.inferred) == len(record.measured) == MAX_PERIODS


def test_an_outage_that_the_probes_measure_has_its_period_and_its_seconds():
    entries = Entries().play(10, works_since=1).failing(10).play(5, works_since=1)
    assert entries.measured == [(1, 10, True), (11, 20, False), (20, 25, True)]
    assert entries.inferred == [(1, 10, True), (21, 25, True)]
    assert entries.record.blocked_seconds == 9
    assert entries.failing(4).record.blocked_seconds == 12


def test_a_success_from_before_the_last_failure_begins_no_period():
    entries = Entries().failing(10).play(1, can_tell=True, worked=(1, 9))
    assert entries.measured == [(1, 10, False)]


def test_an_outage_that_the_probes_date_back_takes_back_that_writes_worked():
    assert Entries().play(10).play(1, can_tell=True, failing_since=6).inferred == [(1, 6, True)]


def test_only_the_blocked_time_since_the_sidecar_woke_counts():
    entries = Entries()
    entries.now = entries.woke_at = 100
    assert entries.play(5, is_on=True, interrupted_since=50).record.blocked_seconds == 5
    assert entries.record.is_measuring
    assert not entries.play(1, is_on=True).record.is_measuring


@pytest.mark.parametrize(("since", "periods"), [(16, [(16, 20, False)]), (17, [])])
def test_waiting_probes_are_a_pause_only_just_after_a_quick_write(since, periods):
    entries = Entries().play(10, works_since=1).play(9).play(1, can_tell=True, interrupted_since=since)
    assert entries.measured[1:] == periods


@pytest.mark.parametrize(
    ("inference", "periods"),
    [(UNKNOWN, []), (Inference(is_alone=True), [(1, 5, False)]), (Inference(work=False), [(1, 5, False)])],
    ids=["only this server may fail", "the sidecar is alone", "a problem confirms it"],
)
def test_a_suspected_outage_is_measured_only_with_further_evidence(inference, periods):
    assert Entries().play(5, inference, can_tell=True, suspected_since=1).measured == periods


def test_while_no_server_receives_the_probes_an_outage_ends_with_the_proof_of_the_inference():
    entries = Entries().play(10).play(10, Inference(work=False, blocked_until=5), none_works_since=11)
    assert entries.measured == [(11, 11, False)]
    assert entries.play(1, Inference(work=False, blocked_until=18), none_works_since=11).measured == [
        (11, 18, False)
    ]
    assert entries.failing(2, Inference(work=False, blocked_until=20)).measured == [(11, 23, False)]


def test_an_inferred_outage_lasts_as_long_as_its_proof():
    entries = Entries().play(5).play(2, UNKNOWN)
    for until in (5, 12, 11):
        entries.play(3, Inference(work=False, blocked_until=until))
    assert entries.play(2).inferred == [(1, 5, True), (8, 12, False), (17, 18, True)]


@pytest.mark.parametrize(
    ("gap", "pause", "periods"),
    [
        (3, 0, [(1, 10)]),
        (4, 0, [(1, 5), (10, 11)]),
        (0, 3, [(1, 10)]),
        (0, 4, [(1, 5), (10, 11)]),
        (0, -1, [(1, 6)]),
        (0, -3, [(1, 5), (3, 4)]),
    ],
)
def test_a_gap_between_two_entries_or_a_step_of_the_clock_interrupts_a_period(gap, pause, periods):
    entries = Entries().play(5)
    entries.now, entries.offset = entries.now + gap, entries.offset + pause
    assert entries.play(2).inferred == [(*each, True) for each in periods]


def test_writes_that_work_without_proof_have_no_period():
    assert Entries().play(5, Inference(work=True)).inferred == []


def test_a_slow_success_proves_no_repair_for_half_a_minute_after_an_outage():
    record, slow = Entries().failing(10).record, ProbedWrites(worked=(11, 12))
    assert [record.entry(slow, WORKS, now).work for now in (39, 40)] == [None, True]


def test_the_outages_get_the_reported_starts():
    entries = Entries().play(5, Inference(work=False, outage_since=1), reported=[-50])
    assert entries.record.outages.present.start == -50


def test_a_sidecar_can_judge_by_default_and_its_minute_begins_when_it_woke():
    record = WriteRecord()
    record.enter(Writes(at=100), 0, woke_at=50)
    record.enter(Writes(at=110), 0, woke_at=50)
    assert record.unproven.is_overdue
    record.enter(Writes(at=111), 0, woke_at=50, can_judge=False)
    assert not record.unproven.is_overdue
