"""How periods of working and of blocked writes are joined, and what they prove together."""

from collections import deque

import pytest
from hypothesis import given
from hypothesis import strategies as st

from raft_exporter.health.history.write_periods import (
    Measurement,
    WritePeriod,
    add_observed,
    impact,
    union,
    without,
)


def test_sidecars_that_contradict_each_other_prove_nothing():
    periods = [WritePeriod(0.0, 60.0, True), WritePeriod(50.0, 100.0, False)]
    assert impact(periods, 0.0, 100.0) == ([(60.0, 100.0)], [(50.0, 60.0)])


spans = st.lists(st.tuples(st.integers(0, 30), st.integers(0, 30)), max_size=6)


@given(spans, spans)
def test_spans_behave_like_sets_of_seconds(first, second):
    def seconds(spans):
        return {second for start, end in spans for second in range(start, end)}

    assert seconds(without(union(first), union(second))) == seconds(first) - seconds(second)


def test_a_leader_that_lasts_seconds_does_not_interrupt_an_outage():
    spans = (
        (0, 100, True),
        (102, 110, False),
        (111, 114, True),
        (116, 120, False),
        (123, 130, False),
        (131, 200, True),
    )
    unknown = impact([WritePeriod(*span) for span in spans], 0, 200).unknown
    assert unknown == [(100, 102), (110, 116), (120, 123), (130, 131)]


def test_a_short_gap_is_unknown_only_beside_an_outage():
    spans = ((0, 50, True), (53, 100, True), (103, 140, False), (144, 200, True))
    assert impact([WritePeriod(*span) for span in spans], 0, 200) == ([(103, 140)], [(100, 103), (140, 144)])


def test_a_leader_that_works_in_raft_does_not_refute_an_outage_of_its_api():
    blocked, works = WritePeriod(20, 30, work=False), WritePeriod(0, 50, work=True)
    assert impact([blocked], 0, 50, [works]) == ([(20, 30)], [])


def works(start, end):
    return WritePeriod(start, end, work=True)


def blocked(start, end):
    return WritePeriod(start, end, work=False)


def test_a_measurement_moves_to_unix_time():
    assert Measurement(1, 3, work=True).in_unix_time(100) == works(101, 103)


@pytest.mark.parametrize(
    ("new", "periods"),
    [
        (works(24, 30), [works(10, 30)]),
        (works(25, 30), [works(10, 20), works(25, 30)]),
        (works(12, 16), [works(10, 20)]),
        (works(12, 15), [works(10, 20), works(12, 15)]),
        (blocked(18, 30), [works(10, 20), blocked(20, 30)]),
        (blocked(22, 30), [works(10, 20), blocked(22, 30)]),
        (blocked(18, 20), [works(10, 20)]),
    ],
)
def test_an_observed_period_closes_a_short_gap_and_never_overlaps_its_opposite(new, periods):
    found = deque([blocked(0, 1), blocked(2, 3), works(10, 20)])
    add_observed(found, new)
    assert list(found)[2:] == periods


def test_measured_pauses_are_joined_if_they_nearly_touch_and_progress_overrules_them():
    measured = [works(0, 10), blocked(10, 20), blocked(21, 30), blocked(32, 50), works(40, 100)]
    assert impact([], 0, 100, measured) == ([(10, 30), (32, 40)], [])


def test_only_the_time_that_was_asked_for_counts():
    assert impact([blocked(0, 30), works(30, 200)], 20, 100, [blocked(90, 150)]) == (
        [(20, 30), (90, 100)],
        [],
    )


@pytest.mark.parametrize(
    ("period", "unknown"),
    [
        (works(140, 148), [(100, 200)]),
        (works(140, 149), [(100, 140), (149, 200)]),
        (works(104, 106), [(106, 200)]),
        (works(105, 107), [(100, 200)]),
        (works(194, 196), [(100, 194)]),
        (works(193, 195), [(100, 200)]),
    ],
)
def test_a_short_period_of_working_writes_counts_only_at_either_end(period, unknown):
    assert impact([period], 100, 200).unknown == unknown


def test_spans_that_touch_are_joined_and_an_empty_cut_removes_nothing():
    assert union([(5, 7), (0, 2), (9, 8), (2, 4), (5, 6), (12, 12)]) == [(0, 4), (5, 7), (12, 12)]
    assert without([(0, 10)], [(5, 5)]) == [(0, 10)]
    assert without([(0, 4), (6, 10), (12, 20)], [(2, 7), (8, 9), (10, 12), (18, 30)]) == [
        (0, 2),
        (7, 8),
        (9, 10),
        (12, 18),
    ]


def test_an_observed_outage_lasts_until_writes_are_seen_to_work():
    periods = deque()
    for period in (blocked(10, 20), works(22, 30)):
        add_observed(periods, period)
    assert list(periods) == [blocked(10, 20), works(20, 30)]
