"""With generated ids, all commands accept and show the names."""

import json

import pytest
from msgspec.structs import replace

from raft_exporter.storage.events import Entry, EntryKind
from tests.cli.commands import printed, run
from tests.cli.conftest import AT
from tests.web.fake_sidecar import cluster, member

FIRST, SECOND = (f"1165ae2a-0000-4222-8333-44444444444{number}" for number in (1, 2))


@pytest.fixture(autouse=True)
def vault(sidecar):
    sidecar.stored = True
    sidecar.view = cluster(
        replace(member(FIRST), name="vault1", address="10.0.0.1:8201"),
        replace(member(SECOND), name="vault2", address="10.0.0.2:8201"),
    )
    sidecar.event_log.add(Entry(0, AT, EntryKind.JOINED, SECOND))


@pytest.mark.parametrize("text", ["vault2", "vault2.example.com", SECOND, "10.0.0.2", "10.0.0.2:8201"])
def test_each_spelling_finds_the_member_and_the_output_has_its_name(text):
    assert printed("events", "--peer", text).endswith("  vault2 joined the cluster\n")
    assert printed("override", "set", text, "ignore", "--reason", "r").startswith("vault2 is ignored")
    assert "\nvault2 " in printed("override", "list")
    assert json.loads(printed("override", "list", "--json"))["overrides"][0]["peer"] == SECOND
    assert printed("override", "clear", text) == "the override of vault2 is cleared\n"


@pytest.mark.parametrize(
    ("command", "code"),
    [
        ("safe-to-restart", 1),
        ("maintenance start", 1),
        ("maintenance end", 1),
        ("override clear", 1),
        ("recovery-plan", 1),
        ("events --peer", 0),
    ],
)
def test_an_unknown_name_causes_a_list_of_the_members(command, code):
    result = run(*command.split(), "vault9")
    assert (result.exit_code, result.stdout) == (code, "")
    assert result.stderr.replace("warning: ", "") == (
        "raft-exporter: expected a member of the cluster (vault1 at 10.0.0.1:8201, vault2 at 10.0.0.2:8201), "
        "got 'vault9'\n"
    )


def test_the_events_of_a_former_member_are_found_by_its_name(sidecar):
    sidecar.event_log.add(Entry(0, AT, EntryKind.LEFT, "gone", name="vault3"))
    assert printed("events", "--peer", "vault3").endswith("  vault3 left the cluster\n")


def test_the_report_has_no_id(tmp_path, sidecar):
    sidecar.note(EntryKind.JOINED, SECOND)
    assert run("bundle", "--to", tmp_path / "bundle").stdout.startswith("vault1: ")
    report = printed("report", tmp_path / "bundle", "--all-events")
    assert "| vault2 joined the cluster | vault1 +0.0 s |" in report
    assert FIRST[:8] not in report
