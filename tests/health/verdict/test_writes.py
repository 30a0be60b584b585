"""The record of writes claims only what the sidecars have seen."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from raft_exporter.cluster.evidence import RequestServed
from raft_exporter.health.history.write_periods import WritePeriod, impact, union, without
from raft_exporter.health.history.write_record import WriteRecord
from raft_exporter.health.history.writes import Inference, Writes
from tests.cluster.story import examples
from tests.health.sidecars import Sidecars


def inferred(sidecars):
    return [period for story in sidecars.stories.values() for period in story.health.writes.inferred]


def recorded(fault, **settings):
    """Return the impact of a fault from second 30 to 60. It is a dictionary of attributes of the cluster."""
    sidecars = Sidecars(**settings)
    healthy = {name: getattr(sidecars, name) for name in fault}
    while sidecars.now < 80:
        vars(sidecars).update(fault if 30 <= sidecars.now < 60 else healthy)
        sidecars.run(0.5)
    return impact(inferred(sidecars), 5.0, 80.0)


@examples(
    "fault, is_proven",
    {
        "two processes are killed": ({"dead": {"n1", "n2"}, "leader": ""}, True),
        "the leader serves no requests": (
            {"evidence": {"n1": [RequestServed(served=False, waiting=10.0)], "n2": [], "n3": []}},
            True,
        ),
        "two hosts lose power": ({"dead": {"n1", "n2"}, "stopped": {"n1", "n2"}, "leader": ""}, False),
        "all sidecars stop": ({"stopped": {"n1", "n2", "n3"}}, False),
        "the sidecar of an idle leader stops": ({"stopped": {"n1"}}, False),
    },
)
def test_an_outage_is_blocked_or_unknown(fault, is_proven):
    found = recorded(fault)
    assert without([(36.0, 57.0)], union([*found.blocked, *found.unknown])) == []
    assert (bool(found.blocked), without(found.blocked, [(30.0, 60.0)])) == (is_proven, [])


@examples("fault", {"a dead follower": {"dead": {"n3"}}, "the leader's sidecar": {"stopped": {"n1"}}})
def test_a_cluster_that_commits_has_no_interruption(fault):
    assert recorded(fault, writes=True) == ([], [])


@pytest.mark.slow
def test_the_time_before_the_first_unserved_request_is_not_proven():
    found = recorded({"evidence": {"n1": [RequestServed(served=False, waiting=2.0)], "n2": [], "n3": []}})
    last_served_at = 30.5 - 2 - 5
    assert last_served_at - 1 <= found.unknown[0][0] <= last_served_at


@pytest.mark.slow
@examples(
    "dead, behind",
    {"both followers": (set(), {"n2", "n3"}), "the last follower": ({"n3"}, {"n2"})},
)
def test_the_time_until_a_majority_counts_as_stalled_is_not_proven(dead, behind):
    sidecars = Sidecars(writes=True)
    sidecars.dead = dead
    while sidecars.now < 90:
        sidecars.without_entries = behind if sidecars.now >= 60 else set()
        sidecars.run(0.5)
    found = impact(inferred(sidecars), 5.0, 90.0)
    assert found.blocked
    assert without([(63.0, 85.0)], union([*found.blocked, *found.unknown])) == []
    assert without(found.unknown, [(55.0, 90.0)]) == []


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
