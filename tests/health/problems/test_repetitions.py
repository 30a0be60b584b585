"""The paragraph "Also:" does not repeat the headline in a terminal."""

import pytest
from msgspec.structs import replace
from rich.console import Console, Group

from raft_exporter.health.checks.causes import FULL_DISK, REFUSED, SEALED
from raft_exporter.health.checks.check import Subject
from raft_exporter.health.checks.members import PEER_OFFLINE, PEER_UNREACHABLE, REPLICATION_STALLED
from raft_exporter.health.checks.node import DISK_FULL
from raft_exporter.health.checks.quorum import QUORUM_LOST
from raft_exporter.health.problems.folds import RELATED, repetitions
from raft_exporter.health.problems.problem import Problem
from raft_exporter.views.api_types import HealthView
from raft_exporter.views.terminal.problems import problems
from tests.web.fake_sidecar import offline_check


def problem(check, *members, cause=None, summary=""):
    peer = "" if check.subject is Subject.CLUSTER else members[0]
    return Problem(
        check=check, peer=peer, members=members, cause=cause, summary=summary or f"{check.name} {members}"
    )


def repeated(whole, *parts):
    incidents = {each.key: whole.key for each in (whole, *parts)}
    found = repetitions([*parts, whole], incidents, {part.key: RELATED for part in parts})
    return [part for part in parts if part.key in found]


@pytest.mark.parametrize(
    ("cause", "part", "is_repeated"),
    [
        (FULL_DISK, problem(REPLICATION_STALLED, "n1", cause=FULL_DISK), True),
        (FULL_DISK, problem(DISK_FULL, "n2"), True),
        (FULL_DISK, problem(DISK_FULL, "n3"), False),
        (REFUSED, problem(PEER_OFFLINE, "n1", cause=SEALED), False),
        (None, problem(PEER_OFFLINE, "n1"), False),
    ],
)
def test_a_problem_is_left_out_only_if_the_headline_names_its_member_and_cause(cause, part, is_repeated):
    assert repeated(problem(QUORUM_LOST, "n1", "n2", cause=cause), part) == ([part] if is_repeated else [])


def test_the_same_diagnosis_for_several_members_stands_once():
    parts = [problem(PEER_UNREACHABLE, peer, summary="No server can connect.") for peer in ("n1", "n2", "n3")]
    assert repeated(problem(QUORUM_LOST), *parts) == parts[1:]


def test_a_problem_does_not_repeat_an_earlier_one():
    parts = problem(REPLICATION_STALLED, "n1", cause=FULL_DISK), problem(DISK_FULL, "n1")
    assert repeated(problem(QUORUM_LOST, "n1", "n2"), *parts) == [parts[1]]


@pytest.mark.parametrize(
    ("is_terminal", "summaries", "also"),
    [
        (True, ["n3 is sealed."], []),
        (True, ["n3 is sealed.", "n4 is sealed."], ["Also: n4 is sealed."]),
        (False, ["n3 is sealed.", "n4 is sealed."], ["Also: n3 is sealed. n4 is sealed."]),
    ],
)
def test_only_a_pipe_gets_the_repetitions(is_terminal, summaries, also):
    whole = replace(offline_check("n2"), title="n2 and n3 are sealed.", text="Writes work.", action="")
    parts = (
        replace(whole, summary=each, fold="related", repeats_cause=each == "n3 is sealed.")
        for each in summaries
    )
    console = Console(width=200, force_terminal=is_terminal, color_system=None)
    with console.capture() as output:
        console.print(Group(*problems(HealthView("warning", (whole, *parts)))))
    assert [line.strip() for line in output.get().splitlines()[1:]] == also
