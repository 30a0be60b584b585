"""Which periods and which blocked time the record of writes takes from its entries."""

import pytest

from raft_exporter.health.history.probed_writes import ProbedWrites
from raft_exporter.health.history.write_periods import Measurement, WritePeriod, impact
from raft_exporter.health.history.write_record import WriteRecord
from raft_exporter.health.history.writes import Inference, Writes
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


@pytest.mark.parametrize(("woke_at", "start"), [(21, -40), (0, 10)], ids=["a pause", "a step of the clock"])
def test_an_outage_goes_on_while_the_sidecar_is_paused(woke_at, start):
    record, probes = WriteRecord(), ProbedWrites(failing_since=10)
    record.enter(record.entry(probes, Inference(), 20), 1000, woke_at=0)
    record.enter(record.entry(probes, Inference(), 21), 1050, woke_at=woke_at)
    assert record.outages.present.start == start
