"""Observed clock, histogram and thresholds."""

import math
from itertools import accumulate

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import asdict

from raft_exporter.cluster.histogram import BOUNDS, Histogram
from raft_exporter.cluster.thresholds import Policy, Thresholds
from raft_exporter.runtime.observed_clock import ObservedClock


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
    assert Thresholds.of(None).thresholds() == asdict(Policy()) | derived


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


@pytest.mark.parametrize(("h", "gone", "alone"), [(1.0, 5.5, 15.0), (0.5, 3.0, 7.5), (0.1, 2.8, 4.5)])
def test_isolation_is_detected_before_members_are_offline(h, gone, alone):
    policy = Thresholds.of(h)
    assert policy.gone_after == pytest.approx(gone)
    assert policy.alone_after == pytest.approx(alone)
    assert policy.gone_after >= policy.host_fresh + h


@pytest.mark.parametrize(("timeout", "unit"), [(0.035, 0.3), (0.3, 0.3), (0.4, 0.4), (5.0, 1.0)])
def test_the_unit_of_the_thresholds_has_two_limits(timeout, unit):
    thresholds = Thresholds.of(timeout)
    assert (thresholds.unit, thresholds.heartbeat_timeout) == (unit, timeout)
