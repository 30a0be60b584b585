"""The examination reads a recovery plan from the text of the command."""

from math import inf

import pytest

from tests.exam.plan import read_plan

FILE = '[\n  {\n    "id": "n1",\n    "address": "10.0.0.1:8201",\n    "non_voter": false\n  }\n]'


@pytest.mark.parametrize(
    ("place", "path"),
    [
        ("/opt/vault/raft/peers.json", "/opt/vault/raft/peers.json"),
        ("raft/peers.json in its data_dir", "raft/peers.json"),
        (
            "server/raft/peers.json in its data_dir (raft/peers.json in server.data_dir)",
            "server/raft/peers.json",
        ),
    ],
)
def test_a_plan_with_a_file(place, path):
    plan = read_plan(
        f"1. Stop the sidecars of n2.\n2. On each, write this to {place}:\n\n{FILE}\n\n3. Unseal them.\n"
    )
    assert (plan.has_file, plan.path, plan.content) == (True, path, FILE)
    assert (plan.stops_sidecars, plan.unseals, plan.next_command) == (True, True, [])


def test_a_plan_without_ids():
    plan = read_plan(
        "1. Write server/raft/peers.json. Read each id from server/node-id.\n\n"
        "- 10.0.0.1:4647, voter\n- 10.0.0.2:4647, non-voter\n"
    )
    assert (plan.has_file, plan.path, plan.id_file) == (True, "server/raft/peers.json", "server/node-id")
    assert plan.entries == [("10.0.0.1:4647", True), ("10.0.0.2:4647", False)]


def test_a_plan_that_must_wait_has_a_command_and_no_file():
    plan = read_plan(
        "Do not recover this cluster yet:\n\n1. If they are destroyed: raft-exporter recovery-plan a 'b c'\n"
    )
    assert (plan.has_file, plan.next_command) == (False, ["recovery-plan", "a", "b c"])


def test_only_the_numbered_steps_count():
    assert not read_plan("critical: Start the voters, and unseal them.\n\n1. Start n1.\n").unseals


@pytest.mark.parametrize(
    ("text", "writes"),
    [
        ("You lose up to 7 entries.", 7),
        ("The last writes can be lost.", inf),
        ("They had up to 7 entries more. These, and later writes, can be lost.", inf),
        ("Nothing is lost.", 0),
    ],
)
def test_the_announced_loss(text, writes):
    assert read_plan(f"1. {text}\n").announced_loss == writes
