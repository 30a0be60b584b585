"""Commit times, disk space and log lag over time."""

from raft_exporter.health.history.commit_times import CommitTimes
from raft_exporter.health.history.disk_space import DiskHistory
from tests.cluster.story import Story, examples, leading, probe, refused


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
    assert list(story.health.trends.log.lagging(story.now)) == lagging
