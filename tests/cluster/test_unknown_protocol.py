"""A Raft port whose protocol nothing names, and the main loop as an observer reports it."""

from msgspec.structs import replace

from raft_exporter.cluster.evidence import MainLoopWorked, Outcome, StatusLost, TelemetryHeard
from raft_exporter.cluster.states import Reason, State
from tests.cluster.story import POLICY, Story, examples, leading, probe, report, row, unanswered

HUNG = State.STALLED, Reason.MAIN_LOOP_SILENT
FROZEN = State.STALLED, Reason.PROCESS_SILENT
OTHERS = probe("n1"), probe("n2")


def silent(story, peer, until, *evidence, guessed=True):
    """Let one probe wait at an open port. Return the state and the reason."""
    began = story.now
    while story.now < until:
        waits = unanswered(peer, waiting=story.now + 0.5 - began)
        story.detect(replace(waits, guessed=guessed), *evidence, at=story.now + 0.5)
    return story.result(peer)


def stored(**fields):
    """Return a new sidecar that has stored n3 after an answer."""
    old, new = Story(), Story()
    old.detect(probe("n3"), at=1.0)
    memory = old.table.remember(1.0)
    new.table.restore(
        replace(memory, members=tuple(replace(each, **fields) for each in memory.members)), 1, 0
    )
    return new


def test_silence_at_a_port_that_has_never_answered_proves_nothing(story):
    assert silent(story, "n3", 60, *OTHERS) == (State.UNKNOWN, Reason.BAD_ANSWER)
    assert not story.table.members["n3"].transitions
    assert "n3" not in story.rows() or not story.rows()["n3"].unanswered


def test_such_a_member_is_online_while_its_own_sidecar_has_contact(story):
    own = report("n3", row("n3", heartbeat=0.1, raft=0.1))
    assert silent(story, "n3", 60, *OTHERS, own)[0] is State.ONLINE


def test_such_a_member_is_offline_when_its_host_stops_answering(story):
    silent(story, "n3", 5, *OTHERS)
    story.repeat(30, replace(unanswered("n3", host_age=None), guessed=True), *OTHERS)
    assert story.state("n3") is State.OFFLINE


def test_silence_counts_if_a_system_or_a_setting_names_the_protocol(story):
    assert silent(story, "n3", 5, *OTHERS, guessed=False) == FROZEN


@examples(
    "evidence",
    {
        "it has answered": probe("n3"),
        "it has closed a probe": probe("n3", Outcome.BAD_ANSWER),
        "it has answered another sidecar": report("n2", row("n3", silence=9.0, port_answered=True)),
    },
)
def test_silence_counts_after_any_answer(story, evidence):
    silent(story, "n3", 3, *OTHERS)
    story.take(evidence)
    assert silent(story, "n3", 8, *OTHERS) == FROZEN
    assert story.rows()["n3"].port_answered


@examples(
    "fields, counts",
    {
        "it has answered": ({}, True),
        "it has not": ({"port_answered": False}, False),
        "a database of 0.4.0 with a contact": ({"port_answered": None}, True),
        "a database of 0.4.0 without one": ({"port_answered": None, "contact_age": None}, False),
    },
)
def test_stored_state_knows_whether_the_port_has_answered(fields, counts):
    assert (silent(stored(**fields), "n3", 5, *OTHERS) == FROZEN) is counts


def observed(story, until, *evidence):
    story.repeat(until, leading(), TelemetryHeard(), probe("n2"), probe("n3"), *evidence)
    return story.result("n1")


@examples("sign", {"this group": MainLoopWorked(), "any group": MainLoopWorked(any_group=True)})
def test_the_observer_shows_a_hung_main_loop_behind_tls(story, sign):
    closes = probe("n1", Outcome.BAD_ANSWER)
    assert observed(story, 10, closes, sign)[0] is State.ONLINE
    assert observed(story, 13, closes) == HUNG


def test_a_working_main_loop_overrules_the_probe(story):
    story.take(probe("n1"))
    works = leading(), TelemetryHeard(main_loop=MainLoopWorked())
    silent(story, "n1", 1.5, *works)
    assert not story.table.own.ignores_probe(POLICY)
    assert silent(story, "n1", 30, *works)[0] is State.ONLINE
    assert story.table.own.ignores_probe(POLICY)


def test_the_main_loop_of_another_group_does_not_hide_a_port_that_has_stopped_answering(story):
    story.take(probe("n1"))
    assert silent(story, "n1", 5, leading(), TelemetryHeard(), MainLoopWorked(any_group=True)) == HUNG


def test_a_new_sidecar_reports_a_hang_that_began_before_it():
    story = Story(now=100.0)
    assert observed(story, 101, probe("n1", Outcome.BAD_ANSWER), MainLoopWorked(age=60.0)) == HUNG
    assert (story.rows()["n1"].unanswered, story.rows()["n1"].raft) == (True, 60.0)


def test_a_hang_ends_with_its_process_even_if_the_next_one_has_no_sink(story):
    observed(story, 5, MainLoopWorked())
    assert observed(story, 10) == HUNG
    story.take(StatusLost(main_loop=True))
    story.repeat(20, leading(), probe("n1", Outcome.BAD_ANSWER), probe("n2"))
    assert story.state("n1") is State.ONLINE
