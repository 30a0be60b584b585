"""How periods of working and of blocked writes are joined, and what they prove together."""

from hypothesis import given
from hypothesis import strategies as st

from raft_exporter.health.history.write_periods import WritePeriod, impact, union, without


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
