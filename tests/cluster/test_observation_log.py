"""The log keeps and sends only changes, converts the times of other hosts, and has limits."""

from math import inf

from raft_exporter.cluster.observation import MAX_CHANGES, MAX_STREAMS, LogChange, LogExcerpt, StreamExcerpt
from raft_exporter.cluster.observation_log import Author, Log, LogEntry
from tests.cluster.observations import LEADERLESS, LED, N1, N2, N3, busy_log, log_of, seen
from tests.cluster.story import Story, report


def send(theirs, ours, *, ahead=0.0, is_whole=False, process=N2):
    """Send a log at the end of the stream of ``process``. The reader's clock is ``ahead`` of the sender's."""
    now = theirs.streams[process].until
    ours.merge(process.node, theirs.excerpt(process, now, is_whole=is_whole), now + ahead)
    return ours


def sent_times(excerpt):
    return {each.node: (each.after, [change.at for change in each.changes]) for each in excerpt.streams}


def test_only_changes_are_kept():
    log = log_of(N1, (range(10), LED), (range(10, 20), LEADERLESS))
    assert len(log.streams[N1].changes) == 2
    assert [log.row(at) for at in (-1, 9, 10)] == [
        {},
        {"n1": LogEntry(LED, True)},
        {"n1": LogEntry(LEADERLESS, True)},
    ]


def test_two_changes_at_the_same_time_are_both_kept():
    log = log_of(N1, ([5], LED), ([5], LEADERLESS))
    assert [change.at for change in log.streams[N1].changes] == [5, 5.001]


def test_an_observation_is_not_fresh_during_a_pause_or_after_the_end():
    log = log_of(N1, (range(11), LED), (range(30, 41), LED))
    assert [at for at in (14, 15, 29, 30, 44, 45) if log.row(at)["n1"].is_fresh] == [14, 30, 44]
    assert (log.heard(44), log.heard(45)) == ({"n1"}, set())


def test_old_changes_go_but_the_window_still_begins_with_an_observation():
    log = log_of(N1, *((range(at, at + 100), seen(term=at)) for at in range(0, 3000, 100)))
    assert len(log.streams[N1].changes) == 11
    assert log.row(2999 - 900)["n1"].seen.term == 2000


def test_a_report_has_only_the_recent_changes_and_the_present_observation_of_its_sender():
    log = log_of(N1, (range(10), LED), (range(10, 20), LEADERLESS), (range(20, 23), LED))
    send(log_of(N2, (range(23), LED)), log)
    send(log_of(N3, (range(5), LED)), log, process=N3)
    assert sent_times(log.excerpt(N1, 22)) == {"n1": (10, [20]), "n2": (0, [])}
    for now in range(23, 40):
        log.add(N1, LED, now)
    assert sent_times(log.excerpt(N1, 39)) == {"n1": (10, [20])}
    whole = {"n1": (None, [0, 10, 20]), "n2": (None, [0]), "n3": (None, [0])}
    assert sent_times(log.excerpt(N1, 39, is_whole=True)) == whole


def test_what_a_sidecar_saw_before_it_knew_its_node_is_not_sent():
    process = Author("", 1)
    assert log_of(process, (range(5), LED)).excerpt(process, 4, is_whole=True).streams == ()


def test_a_gap_needs_the_whole_log_once():
    theirs = log_of(N2, (range(10), LED))
    ours = send(theirs, Log())
    assert ours.complete == set()
    assert send(theirs, ours, is_whole=True).complete == {"n2"}
    for now in range(10, 30):
        theirs.add(N2, LEADERLESS if now < 15 else LED, now)
    assert (send(theirs, ours).complete, ours.heard(29)) == (set(), set())
    assert send(theirs, ours, is_whole=True).streams == theirs.streams
    assert send(theirs, ours).complete == {"n2"}


def test_missed_reports_are_no_gap_if_no_change_is_missing():
    theirs = log_of(N2, (range(10), LED))
    ours = send(theirs, Log(), is_whole=True)
    for now in range(10, 60):
        theirs.add(N2, LED if now < 20 else LEADERLESS, now)
    assert (send(theirs, ours).complete, ours.streams) == ({"n2"}, theirs.streams)


def test_an_outdated_copy_does_not_become_fresh_while_its_last_change_is_missing():
    ours = send(log_of(N3, (range(10), LED)), Log(), process=N3)
    third = log_of(N3, (range(10), LED), (range(10, 30), LEADERLESS))
    theirs = send(third, log_of(N2, (range(30), LED)), process=N3, is_whole=True)
    assert send(theirs, ours).heard(29) == {"n2"}
    assert send(theirs, ours, is_whole=True).row(29)["n3"] == LogEntry(LEADERLESS, True)


def test_a_copy_has_the_times_of_its_holder_and_ignores_the_varying_delay_of_reports():
    theirs = log_of(N2, (range(10), LED), (range(10, 12), LEADERLESS))
    ours = send(theirs, Log(), ahead=500, is_whole=True)
    assert [ours.row(at)["n2"].seen for at in (509, 510)] == [LED, LEADERLESS]
    ours.changed_from = inf
    theirs.add(N2, LEADERLESS, 12)
    send(theirs, ours, ahead=500.6)
    assert (ours.streams[N2].offset, ours.changed_from) == (500, 515)


def test_a_copy_follows_a_clock_that_stood_still():
    theirs = log_of(N2, (range(10), LED))
    ours = send(theirs, Log())
    ours.changed_from = inf
    theirs.add(N2, LED, 10)
    assert (send(theirs, ours, ahead=60).heard(70), ours.changed_from) == ({"n2"}, 9)


def test_a_stream_that_seems_to_end_in_the_future_is_passed_on_without_a_negative_age():
    ours = send(log_of(N2, (range(10), LED)), Log(), ahead=0.9)
    assert [each.age for each in ours.excerpt(None, 9).streams] == [0]


def test_a_late_change_names_the_second_from_which_the_rows_are_outdated():
    theirs = log_of(N2, (range(10), LED))
    ours = send(theirs, Log())
    ours.changed_from = inf
    theirs.add(N2, LEADERLESS, 10)
    assert send(theirs, ours).changed_from == 10


def test_an_older_copy_replaces_nothing():
    ours = log_of(N2, (range(10), LED), (range(10, 12), LEADERLESS))
    before, ours.changed_from = dict(ours.streams), inf
    send(log_of(N2, (range(10), LED)), ours, ahead=30)
    assert (ours.streams, ours.changed_from) == (before, inf)


def test_a_stored_stream_that_a_wrong_clock_has_moved_does_not_hide_the_running_process():
    log = send(log_of(N2, (range(100), LED)), Log())
    stored = log_of(Author("n2", 1), (range(5), LEADERLESS))
    log.merge("", stored.excerpt(None, 4, is_whole=True), 50)
    assert log.row(99)["n2"] == LogEntry(LED, True)
    log.forget({"n2"}, 2000)
    assert [*log.streams] == [N2]


def test_of_the_old_processes_only_the_last_one_of_each_member_stays():
    log = log_of(N1, (range(5), LED))
    for process, at in ((Author("n1", 9), 10), (N2, 20)):
        log.add(process, LED, at)
    log.forget({"n1"}, 900)
    assert len(log.streams) == 3
    log.forget({"n1"}, 1000)
    assert [*log.streams] == [Author("n1", 9)]


def test_a_sidecar_that_keeps_crashing_loses_only_its_own_oldest_streams():
    log = log_of(N1, (range(2), LED))
    for number in range(2 * MAX_STREAMS):
        log.add(Author("n2", number), LED, 10 + number)
    assert [*log.streams] == [N1, *(Author("n2", each) for each in range(MAX_STREAMS + 1, 2 * MAX_STREAMS))]


def test_in_a_very_large_cluster_the_streams_that_are_passed_on_displace_no_others():
    log = Log()
    for number in range(MAX_STREAMS):
        log.add(Author(f"m{number}", 1), LED, 0)
    theirs = send(log_of(N3, (range(3), LED)), log_of(N2, (range(3), LED)), process=N3)
    assert send(theirs, log).heard(2) & {"n2", "n3"} == {"n2"}
    assert len(log.streams) == MAX_STREAMS


def test_a_stream_has_a_limit_even_if_its_clock_jumps_with_each_report():
    log = Log()
    for number in range(3):
        changes = tuple(LogChange(number + each / 1000, LED) for each in range(MAX_CHANGES))
        log.merge("n2", LogExcerpt((StreamExcerpt(*N2, number + 1, changes=changes),)), 10 * number)
    assert len(log.streams[N2].changes) == MAX_CHANGES


def test_a_sidecar_with_huge_observations_displaces_only_its_own_past():
    log, nodes = log_of(N1, (range(2), LED)), [f"m{number}" for number in range(1000)]
    for now in range(30):
        log.add(Author("n2", now // 10), seen(nodes, term=now), now)
    kept = {process: len(stream.changes) for process, stream in log.streams.items()}
    assert kept == {N1: 1, Author("n2", 1): 4, Author("n2", 2): 10}


def test_a_whole_log_of_seven_members_has_80_changes_of_each():
    log = busy_log([f"m{number}" for number in range(7)], 80)
    assert {len(each.changes) for each in log.excerpt(None, 79, is_whole=True).streams} == {80}


def test_a_whole_log_that_is_too_large_has_the_newest_changes_of_each_stream():
    nodes = [f"m{number}" for number in range(50)]
    excerpt = busy_log(nodes, 5).excerpt(Author("m7", 1), 4, is_whole=True)
    assert {(after, *times) for after, times in sent_times(excerpt).values()} == {(2, 3, 4), (1, 2, 3, 4)}


def test_a_cluster_state_takes_only_the_streams_of_members_from_the_reports_of_other_members():
    story, stranger = Story(), Author("n9", 1)
    theirs = send(log_of(stranger, (range(2), LED)), log_of(N2, (range(2), LED)), process=stranger)
    own = log_of(N1, (range(2), LEADERLESS))
    story.take(report("n2", observations=theirs.excerpt(N2, 1)), at=1)
    story.take(report("n1", observations=own.excerpt(N1, 1)))
    assert [*story.table.observations.streams] == [N2]
