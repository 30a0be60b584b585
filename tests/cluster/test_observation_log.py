"""The log keeps only changes, and converts the times of other hosts."""

from math import inf

from raft_exporter.cluster.observation_log import Author, Log, LogEntry
from tests.health.hosts import seen

N1, N2 = Author("n1", 7), Author("n2", 8)
LED, LEADERLESS = seen(), seen(leader="")


def log_of(process, *observations):
    log = Log()
    for seconds, each in observations:
        for now in seconds:
            log.add(process, each, now)
    return log


def test_only_changes_are_kept():
    log = log_of(N1, (range(10), LED), (range(10, 20), LEADERLESS))
    assert len(log.streams[N1].changes) == 2
    assert [log.row(at) for at in (-1, 9, 10)] == [
        {},
        {"n1": LogEntry(LED, True)},
        {"n1": LogEntry(LEADERLESS, True)},
    ]


def test_an_observation_is_not_fresh_during_a_pause_or_after_the_end():
    log = log_of(N1, (range(11), LED), (range(30, 41), LED))
    assert [log.row(at)["n1"].is_fresh for at in (14, 15, 29, 30, 44, 45)] == [
        True,
        False,
        False,
        True,
        True,
        False,
    ]
    assert (log.heard(44), log.heard(45)) == ({"n1"}, set())


def test_old_changes_go_but_the_window_still_begins_with_an_observation():
    log = log_of(N1, *((range(at, at + 100), seen(term=at)) for at in range(0, 3000, 100)))
    assert len(log.streams[N1].changes) == 11
    assert log.row(2999 - 900)["n1"].seen.term == 2000


def test_a_copy_has_the_times_of_its_holder_and_ignores_the_varying_delay_of_reports():
    ours, theirs = Log(), log_of(N2, (range(10), LED), (range(10, 12), LEADERLESS))
    ours.merge(theirs.streams, 500)
    assert [ours.row(at)["n2"].seen for at in (509, 510)] == [LED, LEADERLESS]
    ours.changed_from = inf
    theirs.add(N2, LEADERLESS, 12)
    ours.merge(theirs.streams, 500.6)
    assert (ours.streams[N2].offset, ours.changed_from) == (500, 515)


def test_a_late_change_names_the_second_from_which_the_story_is_outdated():
    ours, theirs = Log(), log_of(N2, (range(10), LED))
    ours.merge(theirs.streams, 0)
    ours.changed_from = inf
    theirs.add(N2, LEADERLESS, 10)
    ours.merge(theirs.streams, 0)
    assert ours.changed_from == 10


def test_an_older_copy_replaces_nothing():
    ours = log_of(N2, (range(10), LED), (range(10, 12), LEADERLESS))
    ours.merge(log_of(N2, (range(10), LED)).streams, 0)
    assert ours.row(11)["n2"].seen == LEADERLESS


def test_of_the_old_processes_only_the_last_one_of_each_member_stays():
    log = log_of(N1, (range(5), LED))
    for process, at in ((Author("n1", 9), 10), (N2, 20)):
        log.add(process, LED, at)
    log.forget({"n1"}, 900)
    assert len(log.streams) == 3
    log.forget({"n1"}, 1000)
    assert [*log.streams] == [Author("n1", 9)]


def test_observations_that_a_sidecar_passes_on_need_the_secret():
    streams = log_of(N1, (range(5), LED)).streams | log_of(N2, (range(5), LED)).streams
    for is_trusted, expected in ((False, {N2}), (True, {N1, N2})):
        core = Core(1)
        core.receive(Copy("n2", 5, streams), 0, 5, is_trusted=is_trusted)
        assert core.copy(5).streams.keys() == expected
