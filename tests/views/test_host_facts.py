"""Which facts about a host stand below a problem, and under "Cause" in a report."""

from msgspec.structs import replace

from raft_exporter.cli.diagnosis.log_formats import Line
from raft_exporter.cli.diagnosis.phrases import phrases_in
from raft_exporter.health.history.write_periods import WritePeriod
from raft_exporter.storage.events import EntryKind
from raft_exporter.views.api_responses import Event
from raft_exporter.views.host_facts import Fact, FactKind, HostFacts, strongest
from raft_exporter.views.incident import report
from raft_exporter.views.times import short_time
from tests.cluster.story import examples

EXIT, ERROR, STATE, CHANGE = FactKind
BEGAN, ENDED = 5000.0, 5100.0
FULL = Fact(ERROR, "no space left on device", BEGAN, ENDED, 40)


def fact(kind, text, seconds=0.0, rank=0):
    return Fact(kind, text, BEGAN + seconds, BEGAN + seconds, rank=rank)


@examples(
    "facts, shown",
    {
        "several exits displace neither an error nor a limit": (
            [fact(STATE, "limit"), fact(ERROR, "error"), *(fact(EXIT, f"exit {n}", n) for n in range(3))],
            ["exit 2", "error", "limit"],
        ),
        "nor the change before them": (
            [fact(CHANGE, "edit", -20), *(fact(EXIT, f"exit {n}", n) for n in range(3))],
            ["exit 2", "exit 1", "edit"],
        ),
        "the rank counts before the time": ([fact(EXIT, "kill", 9, 1), fact(EXIT, "OOM")], ["OOM", "kill"]),
        "an error that goes on precedes one that has stopped": (
            [fact(ERROR, "at the start", -58), replace(FULL, rank=1)],
            [FULL.text, "at the start"],
        ),
        "a change during the problem": ([fact(CHANGE, "repair", 60)], []),
        "unless an exit follows": ([fact(CHANGE, "edit", 60), fact(EXIT, "exit", 70)], ["exit", "edit"]),
        "a change long before it": ([fact(CHANGE, "edit", -301)], []),
        "an error that is as usual": ([replace(FULL, first=0.0)], []),
        "the exit and the error of an earlier incident": (
            [fact(EXIT, "exit", -120), fact(ERROR, "old", -61), fact(STATE, "paused")],
            ["paused"],
        ),
        "the repair just after the last exit": (
            [fact(EXIT, "exit", 20), fact(CHANGE, "repair", 26)],
            ["exit"],
        ),
        "an exit after it": ([fact(EXIT, "exit", 200)], []),
    },
)
def test_the_strongest_facts(facts, shown):
    assert [each.text for each in strongest(facts, BEGAN, ENDED)] == shown


def test_an_earlier_series_of_an_error_neither_hides_the_present_one_nor_counts():
    lines = [Line("write: no space left on device", at) for at in (0.0, 100.0, BEGAN, BEGAN + 1, ENDED)]
    (found,) = strongest(phrases_in(lines), BEGAN, ENDED)
    assert (found.first, found.last, found.count) == (BEGAN, ENDED, 3)


def test_two_series_of_one_error_are_joined_with_the_sum_of_their_counts():
    series = [replace(FULL, first=BEGAN + 50, count=7), replace(FULL, last=BEGAN + 10)]
    assert strongest(series, BEGAN, ENDED) == [replace(FULL, count=47)]


def problem(name, summary, start, end, peer=None):
    raised = Event(1, start, EntryKind.CHECK_RAISED, peer, check=name, summary=summary, blocks_writes=False)
    lasted = end - start
    return [
        raised,
        Event(2, end, EntryKind.CHECK_CLEARED, peer, check=name, before_for=lasted, alerted_for=lasted),
    ]


def impact(hosts, events, *, is_blocked=True):
    spans = [(0.0, BEGAN, True), (BEGAN, ENDED, not is_blocked), (ENDED, 9000.0, True)]
    text = report(events, [], 0.0, 9000.0, [WritePeriod(*each) for each in spans], hosts=hosts)
    return text.split("## Timeline")[0]


HUNG = {"n1": problem("leader_unresponsive", "The leader n1 is not serving requests.", BEGAN, ENDED, "n1")}


def test_the_cause_has_the_facts_and_names_the_hosts_without_them():
    assert (
        "  - Cause: The leader n1 is not serving requests.\n"
        f'    - On n1, at {short_time(BEGAN)}: the server log has "no space left on device" '
        f"(at least 40 times, last at {short_time(ENDED)})\n"
        "    - The bundle has no facts about n2 and n3. "
    ) in impact({"n1": HostFacts((FULL,), 0.0), "n2": None, "n3": None}, HUNG)


@examples(
    "log_since, words",
    {
        "the whole log": (0.0, "found no exit, known error or change"),
        "no log": (None, "could not read the server log"),
        "a log that begins later": (ENDED, "could not read the server log"),
    },
)
def test_only_a_log_that_was_read_proves_that_it_has_no_error(log_since, words):
    assert f"    - On n1, bundle {words}" in impact({"n1": HostFacts((), log_since)}, HUNG)


def test_a_problem_that_was_open_long_before_the_outage_is_not_its_cause():
    old, late = (problem("quorum_at_risk", "n3 is down.", start, 8000.0) for start in (100.0, BEGAN - 60))
    assert "Cause: The leader n1 is not serving requests.\n" in impact({}, HUNG | {"n2": old, "n4": late})
    assert "Cause: n3 is down. Later: The leader" in impact({}, HUNG | {"n4": late})


def test_a_problem_without_an_outage_has_its_facts_once():
    events = {
        "n1": problem("quorum_at_risk", "n3 is down.", BEGAN, ENDED),
        "n2": problem("peer_offline", "n3 is down.", BEGAN, ENDED, "n3"),
    }
    text = impact({"n3": HostFacts((fact(EXIT, "OOM kill", -2),), 0.0)}, events, is_blocked=False)
    assert text.count(f"  - Cause: n3 is down.\n    - On n3, at {short_time(BEGAN - 2)}: OOM kill\n") == 1


@examples(
    "host, at, is_listed",
    {
        "its own host": ("n2", 98.0, True),
        "another host": ("n3", 98.0, False),
        "the exit of a later outage": ("n2", BEGAN - 2, False),
    },
)
def test_an_old_ticket_gets_only_the_facts_of_its_member_and_its_time(host, at, is_listed):
    ticket = {"n2": problem("disk_full_soon", "n2 is running out of disk space.", 100.0, 8000.0, "n2")}
    hosts = {"n2": None, "n3": None, host: HostFacts((fact(EXIT, "OOM kill", at - BEGAN),), 0.0)}
    assert ("OOM kill" in impact(hosts, HUNG | ticket).partition("Other problems:")[2]) is is_listed
