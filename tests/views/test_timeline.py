"""The timeline of a report has the rows that a person would write."""

import re

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import StatusLost
from raft_exporter.cluster.states import State
from raft_exporter.health.history.write_periods import WritePeriod
from raft_exporter.storage.event_recorder import EventRecorder
from raft_exporter.storage.events import Entry, EntryKind, EventLog
from raft_exporter.views.api_responses import Event
from raft_exporter.views.incident import report
from raft_exporter.views.times import local_time
from tests.cluster.story import examples
from tests.health.sidecars import Sidecars


def table(text):
    lines = text.partition("## Timeline")[2].splitlines()[4:]
    return [tuple(line.strip("| ").split(" | ")) for line in lines if line.startswith("|")]


def rows(events, writes=(), health=(), until=1000.0):
    return [text for _, text in table(report(events, health, 0.0, until, writes))]


def event(at, kind=EntryKind.STATE, **fields):
    return Event.of(Entry(1, at, kind, peer="n3", **fields))


def change(at, before, after, **fields):
    return event(at, before=State(before), after=State(after), **fields)


DIES = change(10, "suspect", "offline")
LEADS = change(10, "online", "online", leads=True)


@examples(
    "first, second, expected",
    {
        "doubts": ([change(1, "online", "unknown"), change(2, "unknown", "online")], [], []),
        "a sidecar starts late": ([DIES], [change(90, "unknown", "offline")], ["n3 is offline"]),
        "a returning node learns the leader": ([LEADS], [replace(LEADS, at=130)], ["n3 is the new leader"]),
        "sealed": (
            [DIES, change(20, "offline", "offline", sealed=True), change(60, "recovering", "online")],
            [change(40, "unknown", "offline")],
            ["n3 is offline", "n3 is running, but sealed", "n3 is online again"],
        ),
        "a sidecar has stored a former member": (
            [event(5, EntryKind.LEFT, before=State.ONLINE)],
            [DIES],
            ["n3 left the cluster"],
        ),
    },
)
def test_each_change_has_one_row(first, second, expected):
    assert rows({"n1": first, "n2": second}) == expected


@pytest.mark.parametrize(("after", "has_ended"), [([], False), ([WritePeriod(300.0, 1000.0, True)], True)])
def test_only_evidence_ends_an_outage(after, has_ended):
    blocked = [WritePeriod(100.0, 150.0, False), WritePeriod(200.0, 250.0, False)]
    found = [each.partition(" for ")[0] for each in rows({"n1": []}, [*blocked, *after])]
    assert found == ["writes are blocked", "writes may be blocked"] * 2 + ["writes work again"] * has_ended


def absence(check, peer="n3"):
    """Return the events of a problem from second 10 to 60, which has not alerted."""
    raised = Event(1, 25, EntryKind.CHECK_RAISED, peer, check=check, summary="Something is wrong.")
    return [raised, Event(2, 60, EntryKind.CHECK_CLEARED, peer, check=check, before_for=50)]


@pytest.mark.parametrize("all_events", [False, True])
def test_a_clean_reboot_is_listed_once_and_is_no_incident(all_events):
    problems = (*absence("peer_offline"), *absence("quorum_at_risk", None))
    events = {"n1": sorted([DIES, *problems, change(60, "recovering", "online")], key=lambda each: each.at)}
    text = report(events, [], 0.0, 100.0, [WritePeriod(0.0, 100.0, True)], all_events=all_events)
    assert re.findall(r"(?m)^## (.*)", text) == ["Impact", "Timeline"]
    assert "problem for" not in text
    assert all_events or [row for _, row in table(text)] == ["n3 is offline", "n3 is online again"]


@examples(
    "failure, problem",
    {
        "another check": (DIES, absence("disk_full")),
        "another member": (DIES, absence("peer_offline", "n2")),
        "a later failure": (replace(DIES, at=500), absence("quorum_at_risk", None)),
        "an earlier failure": (replace(DIES, at=-10), absence("quorum_at_risk", None)),
    },
)
def test_a_problem_that_no_failure_explains_has_a_row(failure, problem):
    text = report({"n1": problem, "n2": [failure]}, [], -100.0, 1000.0)
    assert text.count("| problem for 50s: Something is wrong. (") == 1


@pytest.mark.parametrize("all_events", [False, True])
def test_each_blocked_time_has_one_row(all_events):
    writes = [WritePeriod(at, at + 50.0, work=bool(at % 100)) for at in range(0, 500, 50)]
    text = report({"n1": []}, [], 0.0, 500.0, writes, all_events=all_events)
    assert text.count("| writes are blocked for 50s |") == 5


def test_only_the_first_row_of_a_day_has_the_date():
    events = [DIES, change(20, "recovering", "online"), replace(DIES, at=90_000)]
    times = [time for time, _ in table(report({"n1": events}, [], 0.0, 99_000.0))]
    assert times == [local_time(10), local_time(20)[11:19], local_time(90_000)]


@pytest.mark.parametrize("replaced_by", [None, "x"])
def test_a_bundle_without_alerts_shows_its_problems(replaced_by):
    raised = event(25, EntryKind.CHECK_RAISED, check="peer_offline", summary="n3 is down.")
    cleared = event(60, EntryKind.CHECK_CLEARED, check="peer_offline", before_for=50, replaced_by=replaced_by)
    assert rows({"n1": [raised, cleared]}) == ["problem for 50s: n3 is down. (peer_offline)"]


def test_the_alert_of_a_sealed_server_begins_after_the_restart_time():
    sidecars = Sidecars()
    recorder = EventRecorder(EventLog(99), lambda: sidecars.now, lambda _: None)
    for story in sidecars.stories.values():
        story.sidecar = replace(story.sidecar, restart_time=30.0)

    def after(seconds):
        for _ in range(2 * seconds):
            began, ended = sidecars.run(0.5).events["n1"][-1]
            recorder.record_seals(sidecars["n1"].table, sidecars.now)
            recorder.raised(began)
            recorder.cleared(ended)
        events = {"n1": [*map(Event.of, recorder.log.after(0, 99))]}
        return rows(events, health=[sidecars.view("n1").health], until=sidecars.now)

    sidecars.dead, sidecars.evidence["n3"] = {"n3"}, [StatusLost(sealed=True)]
    during = after(35)
    assert during[:2] == [
        "n3 is running, but sealed",
        "page due after 30s: n3 is sealed. One more failure stops writes. (RaftQuorumAtRisk)",
    ]
    sidecars.dead, sidecars.evidence["n3"] = set(), []
    later = after(10)
    assert later[:2] == during[:2]
    assert later[-1].startswith("solved after")
    assert sum(each.sealed for each in recorder.log.after(0, 99)) == 1


def test_a_time_without_evidence_about_the_writes_has_a_row_and_a_long_one_also_its_end():
    writes = [WritePeriod(start, end, work=True) for start, end in ((0, 100), (108, 200), (240, 300))]
    timeline = report({"n1": []}, [], 0, 300, writes).partition("## Timeline")[2]
    assert (timeline.count("may be blocked"), timeline.count("a working leader again")) == (2, 1)
