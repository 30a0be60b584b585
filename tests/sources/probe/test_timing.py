"""When to probe a member again. T is one second."""

import pytest

from raft_exporter.cluster.evidence import Outcome
from raft_exporter.sources.probe.timing import Schedule, Timing

TIMING = Timing.of(1.0, None, None)


@pytest.fixture
def schedule():
    return Schedule()


def test_a_member_that_comes_back_is_probed_twice_as_often(schedule):
    schedule.add(Outcome.TIMEOUT, 100.0, TIMING)
    schedule.add(Outcome.OK, 101.8, TIMING)
    assert schedule.due(101.8, 101.8, TIMING) == 102.0, "it failed for less than 2 T"
    schedule.add(Outcome.TIMEOUT, 101.8, TIMING)
    schedule.add(Outcome.TIMEOUT, 102.8, TIMING)
    assert schedule.due(102.8, 102.8, TIMING) == pytest.approx(103.3), "while it fails"
    schedule.add(Outcome.OK, 103.8, TIMING)
    schedule.add(Outcome.OK, 107.7, TIMING)
    assert schedule.due(107.7, 107.7, TIMING) == pytest.approx(107.97)
    assert schedule.due(108.0, 108.0, TIMING) == 108.5, "4 T after its return"


@pytest.mark.parametrize(
    ("outcome", "intervals"),
    [
        pytest.param(Outcome.REFUSED, [0.27, 0.27, 0.5], id="refused"),
        pytest.param(Outcome.BAD_ANSWER, [0.054, 0.5, 0.5], id="connection closed"),
        pytest.param(Outcome.TIMEOUT, [0.5, 0.5, 0.5], id="timeout"),
    ],
)
def test_the_first_failures_are_soon_confirmed(schedule, outcome, intervals):
    found = []
    for _ in intervals:
        schedule.add(outcome, 100.0, TIMING)
        found.append(schedule.due(100.0, 100.0, TIMING) - 100.0)
    assert found == pytest.approx(intervals)


def test_the_default_interval_is_half_of_the_heartbeat_timeout():
    assert Timing.of(1.0, None, None) == Timing(interval=0.5, timeout=0.5, retry=0.27)
    assert Timing.of(5.0, 1.0, None) == Timing(interval=1.0, timeout=1.0, retry=1.0)
    assert Timing.of(1.0, 60.0, 90.0) == Timing(interval=1 / 1.2, timeout=1.0, retry=0.27)
    assert Timing.of(1.0, None, None).dead_after == 4.0
    assert Timing.of(0.1, None, None).dead_after == 3.0


@pytest.mark.parametrize(
    ("unit", "attempts", "timeout"),
    [
        pytest.param(1.0, [0.5] * 3, 0.5, id="lost packets"),
        pytest.param(1.0, [0.5] * 4, 1.0, id="the link may be slow"),
        pytest.param(1.0, [0.5] * 4 + [0.6], 1.0, id="it is slow"),
        pytest.param(1.0, [0.5] * 4 + [0.001], 0.5, id="it is fast again"),
        pytest.param(5.0, [2.5] * 4, 2.5, id="the timeout is long enough"),
    ],
)
def test_a_slow_link_gets_more_time_to_connect(schedule, unit, attempts, timeout):
    timing = Timing.of(unit, None, None)
    for seconds in attempts:
        schedule.add_connect(seconds, timing)
    assert schedule.for_connect(timing).timeout == timeout
