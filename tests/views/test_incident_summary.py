"""What the first screen of a report says about the problems that notified, and how it counts repetitions."""

from itertools import pairwise

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.override import Override
from raft_exporter.cluster.states import Reason, State
from raft_exporter.health.history.write_periods import WritePeriod
from raft_exporter.health.problems.problem import OpenedAlert
from raft_exporter.storage.events import Entry, EntryKind
from raft_exporter.views.api_responses import Event
from raft_exporter.views.incident import report
from raft_exporter.views.times import local_time, short_time

END = 90_000.0


def problem(name, summary, start, end, peer=None, *, waits=10.0, **cleared):
    """Return the events of a problem that notifies after ``waits`` seconds, or never."""
    alerted = None if waits is None else end - start - waits
    return [
        Event(1, start, EntryKind.CHECK_RAISED, peer, check=name, summary=summary, blocks_writes=False),
        Event(
            2,
            end,
            EntryKind.CHECK_CLEARED,
            peer,
            check=name,
            before_for=end - start,
            alerted_for=alerted,
            **cleared,
        ),
    ]


def written(events, *outages, **options):
    """Return the summary, and the texts of the timeline's rows."""
    times = [0.0, *(at for span in outages for at in span), END]
    writes = [WritePeriod(*span, work=number % 2 == 0) for number, span in enumerate(pairwise(times))]
    text = report({"n1": sorted(events, key=lambda each: each.at)}, [], 0.0, END, writes, **options)
    summary, timeline = text.split("## Timeline")
    return summary, [
        line.split(" | ")[1].removesuffix(" |") for line in timeline.splitlines()[4:] if "|" in line
    ]


def test_a_ticket_is_in_the_summary_even_without_facts_about_a_host():
    summary, _ = written(problem("seal_failing", "n2 can't use its seal.", 100.0, 400.0, "n2"))
    assert (
        f"- A problem began at {local_time(100.0)}, and lasted for 5m00s.\n"
        "  - Cause: n2 can't use its seal.\n"
        "  - Due as a ticket after 10s: RaftSealFailing.\n"
    ) in summary


def test_the_summary_has_any_number_of_problems_that_notified_and_no_other():
    events = [
        event
        for number in range(6)
        for event in problem("peer_offline", f"n{number} is down.", 100.0 + number, 400.0, f"n{number}")
    ]
    events += problem("follower_lagging", "n1 lags.", 500.0, 600.0, "n1", waits=None)
    events += problem("test_alert", "A test.", 700.0, 800.0)
    summary, _ = written(events)
    causes = [line.removeprefix("  - Cause: ") for line in summary.splitlines() if "Cause" in line]
    assert causes == [f"n{number} is down." for number in reversed(range(6))]


def test_each_page_is_in_the_summary_once_even_beyond_the_longest_outages():
    spans = [(1000.0 * number, 1000.0 * number + 100 - number) for number in range(1, 5)]
    events = [each for span in spans for each in problem("quorum_lost", f"Lost at {span[0]:g}.", *span)]
    summary, _ = written([*events, *problem("disk_full", "n2's disk is full.", 1010.0, 1050.0, "n2")], *spans)
    assert (summary.count(": RaftQuorumLost."), summary.count(": RaftDiskFull.")) == (4, 1)
    assert "Cause: Lost at 4000." in summary.partition("Other problems:")[2]


def test_a_further_page_belongs_to_the_same_problem():
    alerts = OpenedAlert("n3 is down.", ("n3",), age=290.0), OpenedAlert("n4 too.", ("n3", "n4"), age=100.0)
    summary, _ = written(problem("quorum_at_risk", "n3 is down.", 100.0, 400.0, alerts=alerts))
    assert summary.count("A problem began") == 1
    assert all(f"Due to page after {wait}: RaftQuorumAtRisk." in summary for wait in ("10s", "3m20s"))


def test_a_problem_that_notifies_again_and_again_has_one_item_with_a_count():
    starts = (100.0, 10_000.0, 20_000.0)
    summary, _ = written(
        [each for at in starts for each in problem("peer_offline", "Down.", at, at + 50, "n3")]
    )
    assert summary.count("A problem began") == 1
    assert f"began at {local_time(20_000.0)}" in summary
    assert f"This happened 3 times, first at {local_time(100.0)}." in summary


def test_a_stop_that_systemd_forced_is_a_cause_even_with_the_text_of_a_stored_event():
    cleared = Override(995.0, "n1", "", 996.0, "systemd", "not safe in time", "n1", until_online=True)
    text = "systemd ended the maintenance of n1: not safe in time"
    stop = Event(1, 995.0, EntryKind.OVERRIDE_CLEARED, "n1", override=cleared, text=text)
    summary, rows = written([stop], (1000.0, 1085.0), (5000.0, 5050.0))
    forced = "systemd forced the stop of n1 before it was safe"
    assert summary.count("forced") == 1
    assert f"    - At {short_time(995.0)}, {forced}.\n" in summary
    assert rows[0] == forced


def crash(at, lasts=5.0):
    def change(at, before, after, reason):
        return Event.of(Entry(1, at, EntryKind.STATE, "n3", before, after, reason, before_for=at))

    return [
        change(at, State.ONLINE, State.OFFLINE, Reason.REFUSED),
        *problem("peer_flapping", "Look for a panic.", at, at + lasts, "n3", waits=None),
        change(at + lasts, State.RECOVERING, State.ONLINE, Reason.FRESH),
    ]


def test_a_crash_loop_has_one_row_for_each_of_its_events():
    events = [
        each for number in range(21) for each in crash(100.0 + 60 * number, 40.0 if number == 7 else 5.0)
    ]
    assert written(events)[1] == [
        f"n3 is offline: the Raft port refuses connections (21 times, last at {short_time(1300.0)})",
        f"problem for up to 40s: Look for a panic. (peer_flapping) (21 times, last at {short_time(1300.0)})",
        f"n3 is online again (21 times, last at {short_time(1305.0)})",
    ]
    assert len(written(events, all_events=True)[1]) == 21 * 5


@pytest.mark.parametrize("times", [(100.0, 160.0), (100.0, 1000.0, 2000.0)], ids=["two", "far apart"])
def test_other_crashes_keep_their_rows(times):
    assert len(written([each for at in times for each in crash(at)])[1]) == 3 * len(times)


def test_elections_are_counted_whatever_time_each_took():
    first = Entry(1, 0.0, EntryKind.STATE, leads=True)
    events = [
        Event.of(replace(first, at=100.0 + 30 * number, peer=f"n{number % 2}", leaderless_for=number / 10))
        for number in range(6)
    ]
    assert [row for row in written(events)[1] if "new leader" in row] == [
        f"n0 is the new leader (3 times, last at {short_time(220.0)})",
        f"n1 is the new leader (3 times, last at {short_time(250.0)})",
    ]
