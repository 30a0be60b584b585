"""Commit times that vary around the limit."""

from raft_exporter.health.history.commit_times import CommitTimes


def test_slow_commits_begin_at_ten_times_the_usual_time_and_end_below_five_times():
    times, total, slow = CommitTimes(), 0.0, []
    for span, factor in enumerate([1] * 20 + [9, 11, 9, 6, 4, 9], 1):
        total += 10 * factor * 0.03
        slow.append(bool(times.problem(10 * span, total, 15.0 * span)))
    assert slow[20:] == [False, True, True, True, False, False]
