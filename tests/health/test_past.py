"""The questions to the past."""

from math import inf

from raft_exporter.health.past import Past, Topic

OUT = Topic.OUT, "n3"


def past_of(text, past=None):
    """Each character is a second, and ``#`` one in which the condition is true."""
    past = past or Past(0, 0)
    for each in text:
        past = past.then(frozenset([OUT] if each == "#" else ()), {})
    return past


def test_a_condition_that_was_never_true():
    trace = past_of("...").of(*OUT)
    assert (trace.lasted, trace.total, trace.calm, trace.start, trace.episode().spans) == (0, 0, inf, inf, ())


def test_lengths_and_calm():
    trace = past_of(".###..#####...").of(*OUT)
    assert (trace.lengths, trace.total, trace.calm, trace.lasted) == ([3, 5], 8, 2, 0)
    assert (trace.at_least(4).total, trace.last(5).total) == (5, 3)
    assert past_of(".#.####").of(*OUT).lasted == 3


def test_an_episode_begins_after_the_last_long_calm():
    trace = past_of("##.....###..##.").of(*OUT)
    assert [trace.episode(gap).total for gap in (2, 3, 6)] == [2, 5, 7]


def test_only_the_last_time_outlasts_the_window():
    past = past_of("#.#." + "." * 900).then(frozenset([(Topic.AT_RISK, "")]), {})
    assert past.of(*OUT).lengths == [1]


def test_a_new_sidecar_takes_the_start_of_an_old_fault_from_an_observation():
    assert (past_of("#" * 600).old_starts, past_of("..." + "#" * 1250).old_starts) == ((), ((*OUT, 4),))
    assert past_of("##").then(frozenset([OUT]), {OUT: -1197}).of(*OUT).lasted == 1200
    assert past_of("##").then(frozenset(), {OUT: -1197}).of(*OUT).total == 2


def test_a_start_that_differs_only_by_the_delay_of_a_report_stays():
    assert past_of("##").then(frozenset([OUT]), {OUT: -0.5}).of(*OUT).start == 1


def test_overlapping_times():
    trace, other = past_of(".##..##..##").of(*OUT), past_of("......#....").of(*OUT)
    assert trace.overlapping(other).spans == ((6, 8),)
