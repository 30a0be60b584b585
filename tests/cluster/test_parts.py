"""Observed clock, histogram, thresholds and trends."""

import math
from itertools import accumulate

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import asdict

from raft_exporter.cluster.histogram import BOUNDS, Histogram
from raft_exporter.cluster.thresholds import Policy, Thresholds
from raft_exporter.health.history.commit_times import CommitTimes
from raft_exporter.health.history.disk_space import DiskHistory
from raft_exporter.runtime.observed_clock import ObservedClock
from tests.cluster.story import Story, examples, leading, probe, refused


def test_a_pause_of_the_sidecar_does_not_count():
    clock = ObservedClock(real=1000.0, limit=1.0)
    assert clock.tick(1000.1) == pytest.approx(0.1)
    assert clock.read(1060.0) == pytest.approx(1.1)
    assert [clock.was_paused(real) for real in (1001.0, 1001.2)] == [False, True]
    assert clock.tick(1060.0) == pytest.approx(1.1)
    assert clock.tick(1060.1) == pytest.approx(1.2)


@given(st.floats(0, 1e6), st.lists(st.floats(0, 100), max_size=50), st.floats(0.01, 10))
def test_observed_time_never_runs_backwards_nor_faster_than_real_time(start, steps, limit):
    clock = ObservedClock(start, limit)
    real, last = start, 0.0
    for step in steps:
        real += step
        read = clock.read(real)
        now = clock.tick(real)
        assert read == now
        assert last <= now <= last + min(step, limit) + 1e-6
        last = now


def test_the_observed_clock_stops_if_the_real_one_steps_back():
    clock = ObservedClock(10.0, 1.0)
    clock.tick(10.5)
    assert clock.tick(9.0) == 0.5
    assert clock.tick(10.6) == pytest.approx(0.6)


@given(st.lists(st.floats(0, 20)))
def test_a_histogram_counts_each_value_once(values):
    histogram = Histogram()
    for value in values:
        histogram.observe(value)
    for bound, count in zip((*BOUNDS, math.inf), accumulate(histogram.buckets), strict=True):
        assert count == sum(value <= bound for value in values)
    assert histogram.total == pytest.approx(math.fsum(values))


def test_histograms_can_be_merged():
    histogram = Histogram()
    histogram.observe(0.3)
    histogram.observe(0.4)
    histogram.merge([1] * (len(BOUNDS) + 1), 2.0)
    assert sum(histogram.buckets) == len(BOUNDS) + 3
    assert histogram.total == pytest.approx(2.7)


def test_every_configured_time_is_in_seconds_with_the_derived_ones():
    derived = {
        "heartbeat_timeout": 1.0,
        "host_fresh": 2.5,
        "no_leader_after": 5.5,
        "leader_stalled_after": 3.5,
    }
    released = {"dwell": 1.0, "penalty_half_life": 300.0, "rise_span_max": 60.0}
    assert Thresholds.of(None).thresholds() == asdict(Policy()) | derived | released


def test_a_longer_heartbeat_timeout_changes_only_the_election_thresholds():
    by_election = {"heartbeat_timeout": 5.0, "no_leader_after": 27.5, "leader_stalled_after": 25.5}
    assert Thresholds.of(5.0).thresholds() == Thresholds.of(1.0).thresholds() | by_election


def test_a_shorter_heartbeat_timeout_shortens_the_thresholds():
    policy = Thresholds.of(0.5)
    assert (policy.suspect_after, policy.rise_span, policy.host_fresh) == (1.0, 1.5, 2.5)


def test_thresholds_can_be_configured():
    policy = Thresholds.of(0.5, Policy(suspect_after=6.0, gone_after=8.0))
    assert (policy.suspect_after, policy.gone_after) == (3.0, 4.0)
    assert policy.host_fresh == 3.0
    assert policy.leader_stalled_after == 0.0, "not negative"
    assert policy.policy.suspect_after == 6.0


@pytest.mark.parametrize(("h", "gone", "alone"), [(1.0, 5.5, 15.0), (0.5, 3.0, 7.5), (0.1, 2.6, 2.6)])
def test_isolation_is_detected_before_members_are_offline(h, gone, alone):
    policy = Thresholds.of(h)
    assert policy.gone_after == pytest.approx(gone)
    assert policy.alone_after == pytest.approx(alone)
    assert policy.gone_after >= policy.host_fresh + h


@examples(
    "quarters, problem",
    {
        "no commits yet": ([], ""),
        "what is usual is not known yet": ([0.01] * 19 + [0.4], ""),
        "no healthy cluster is so slow": ([0.7], "A commit takes 700 ms."),
        "slow": ([0.01] * 9 + [0.02] * 11 + [0.3], "A commit takes 300 ms, usually 20 ms."),
        "never slow": ([0.001] * 20 + [0.09], ""),
        "less than ten times as long": ([0.04] * 20 + [0.39], ""),
        "ten times as long": ([0.04] * 20 + [0.41], "A commit takes 410 ms, usually 40 ms."),
        "it never becomes usual": ([0.01] * 400 + [0.3] * 500, "A commit takes 300 ms, usually 10 ms."),
        "it ends with fast commits": ([0.01] * 20 + [0.3] * 500 + [0.01], ""),
        "a second time": ([0.01] * 20 + [0.3] * 500 + [0.01, 0.3], "A commit takes 300 ms, usually 10 ms."),
        "a harmless change becomes usual": ([0.01] * 20 + [0.05] * 200 + [0.3], ""),
    },
)
def test_commits_are_slow_compared_with_the_last_hour(quarters, problem):
    """Each quarter of a minute has five commits."""
    commits, total = CommitTimes(), 0.0
    found = commits.problem(0, total, 0.0)
    for quarter, seconds in enumerate(quarters, 1):
        total += 5 * seconds
        found = commits.problem(5 * quarter, total, 15.0 * quarter)
    assert found == problem


def test_a_new_leader_is_compared_with_its_predecessors_until_it_commits_nothing():
    commits = CommitTimes()
    assert commits.problem(4, 0.8, 20.0, before=0.01) == ""
    assert (
        commits.problem(5, 1.0, 21.0, before=0.01) == "A commit takes 200 ms, with an earlier leader 10 ms."
    )
    assert commits.problem(6, 1.2, 80.0, before=0.01)
    assert commits.problem(6, 1.2, 81.0, before=0.01) == ""


@examples(
    "free, problem",
    {
        "soon": (range(7800, 7199, -60), "2.0 hours"),
        "the rate is not known yet": (range(7800, 7200, -60), ""),
        "in twelve hours": (range(43800, 43199, -60), ""),
        "not any more": ([*range(7800, 4200, -60), *[4200] * 60], ""),
        "almost full": ([255], "255 MiB"),
        "little space that is enough": ([256], ""),
    },
)
def test_a_disk_that_will_be_full_within_hours_is_a_problem(free, problem):
    """``free`` is the free space in MiB, once per minute."""
    disk = DiskHistory()
    for minute, mib in enumerate(free, 20):
        found = disk.problem(mib * 2**20, 60.0 * minute)
    assert problem in found if problem else not found


@examples(
    "gap, lagging",
    {
        "it stays behind": (lambda _: 20, [("n2", 19.0)]),
        "it stopped catching up": (lambda second: max(100 - second, 20), [("n2", 19.0)]),
        "it catches up": (lambda second: 200 - second, []),
        "it returned lately": (lambda second: 900 if second > 140 else None, []),
    },
)
def test_a_follower_has_a_minute_to_catch_up(gap, lagging):
    """The leader appends one entry per second. ``gap`` is how many the follower does not have."""
    story = Story()
    for second in range(200):
        behind, index = gap(second), 1000 + second
        n2 = refused("n2") if behind is None else probe("n2", last_log_index=index - behind)
        story.run(second + 1.0, leading(last_log_index=index), n2, every=1.0)
    assert list(story.health.log.lagging(story.now)) == lagging
