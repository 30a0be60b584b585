"""The facts about one member, each with a table of numbers. H is one second, and it is 100 s now."""

import pytest

from generators.reference.rules_table import PAGE, TABLE, table
from raft_exporter.cluster.facts import Contact, Facts, PortState
from raft_exporter.cluster.rules import RULES
from raft_exporter.cluster.states import State
from tests.cluster.moment import NOW, detected, known
from tests.cluster.story import POLICY


def facts(state=State.ONLINE, /, **evidence):
    return Facts(known(**evidence), POLICY, detected(state), NOW)


REFUSED = {"path_proven": True, "first_refusal_ago": 0.5, "last_refusal_ago": 0.0}


@pytest.mark.parametrize(
    ("evidence", "port"),
    [
        ({}, PortState.UNKNOWN),
        (
            {"refusals": 1, "path_proven": True, "first_refusal_ago": 0, "last_refusal_ago": 0},
            PortState.REFUSES,
        ),
        ({"refusals": 2, **REFUSED}, PortState.CLOSED),
        ({"refusals": 2, **REFUSED, "first_refusal_ago": 0.4}, PortState.REFUSES),
        ({"refusals": 2, **REFUSED, "path_proven": False}, PortState.CLOSED),
        ({"refusals": 2, **REFUSED, "path_proven": False, "heartbeat_ago": 1.9}, PortState.UNKNOWN),
        (
            {"refusals": 2, **REFUSED, "first_refusal_ago": 9, "last_refusal_ago": 2.3, "isolated": True},
            PortState.UNKNOWN,
        ),
    ],
)
def test_port(evidence, port):
    assert facts(**evidence).port is port


@pytest.mark.parametrize(
    ("evidence", "contact"),
    [
        ({}, Contact.NONE),
        ({"heartbeat_ago": 1.9}, Contact.HERE),
        ({"main_loop_ago": 2.0}, Contact.NONE),
        ({"main_loop_ago": 9.0, "reported_ago": 1.9}, Contact.OTHERS),
        ({"main_loop_ago": 9.0, "reported_ago": 1.9, "isolated": True}, Contact.NONE),
    ],
)
def test_contact(evidence, contact):
    assert facts(**evidence).contact is contact


@pytest.mark.parametrize(
    ("evidence", "recovered"),
    [
        ({"main_loop_ago": 0, "run_first_ago": 3.0, "run_last_ago": 0}, True),
        ({"main_loop_ago": 0, "run_first_ago": 2.9, "run_last_ago": 0}, False),
        ({"main_loop_ago": 0}, False),
        ({"reported_ago": 0, "reported_since": NOW - 3.0}, True),
        ({"reported_ago": 0, "reported_since": NOW - 2.9}, False),
    ],
)
def test_a_member_that_was_offline_has_recovered(evidence, recovered):
    assert facts(State.OFFLINE, **evidence).has_recovered is recovered
    assert facts(State.ONLINE, **evidence).has_recovered


UNANSWERED = {"unanswered": 1, "asked_ago": 1.5, "main_loop_ago": 2.1, "host_ago": 0.1}


@pytest.mark.parametrize(
    ("evidence", "hangs"),
    [
        (UNANSWERED, True),
        (UNANSWERED | {"unanswered": 0}, False),
        (UNANSWERED | {"main_loop_ago": 1.9}, False),
        (UNANSWERED | {"host_ago": 1.6}, False),
        (UNANSWERED | {"reported_main_loop_ago": 0.5}, False),
    ],
)
def test_a_member_hangs(evidence, hangs):
    assert facts(**evidence).hangs is hangs


@pytest.mark.parametrize(
    ("state", "ago", "answers"), [("online", 2.4, True), ("online", 2.5, False), ("stalled", 2.5, False)]
)
def test_the_host_answers(state, ago, answers):
    assert facts(State(state), host_ago=ago).host_answers is answers


@pytest.mark.parametrize(
    ("evidence", "broken"),
    [
        ({"contact_ago": 5.5, "reported_ago": 0}, True),
        ({"contact_ago": 5.4, "reported_ago": 0}, False),
        ({"contact_ago": 14.9, "reported_ago": 0, "host_ago": 1}, False),
        ({"contact_ago": 15.0, "reported_ago": 0, "host_ago": 1}, True),
    ],
)
def test_the_link_is_broken(evidence, broken):
    assert facts(**evidence).link_is_broken is broken


@pytest.mark.parametrize(
    ("evidence", "silent"),
    [
        ({"unanswered": 1, "contact_ago": 15.0}, True),
        ({"unanswered": 1, "contact_ago": 14.9}, False),
        ({"unanswered": 0, "contact_ago": 15.0}, False),
        ({"unanswered": 1, "contact_ago": 5.5, "silent_reporters": 1}, True),
        ({"unanswered": 1, "contact_ago": 5.5, "silent_reporters": 1, "reporters_needed": 2}, False),
        ({"unanswered": 1, "contact_ago": 15.0, "reported_ago": 5.0}, False),
    ],
)
def test_a_member_is_silent_for_all(evidence, silent):
    assert facts(**evidence).is_silent_for_all is silent


def test_the_last_rule_always_applies():
    assert RULES[-1].applies(facts())


def test_the_documentation_has_all_rules():
    found = TABLE.search(PAGE.read_text())
    assert found[0] == table(), "run `make generate`"
