"""What released versions have written: this version reads all of it."""

import asyncio
import json
import shutil
import sqlite3
from contextlib import closing
from pathlib import Path

import msgspec
import pytest
from click.testing import CliRunner

from lab.releases import RELEASES
from raft_exporter.cli import main
from raft_exporter.cluster.evidence import (
    Configuration,
    HeartbeatFailed,
    HeartbeatsAnswered,
    LeaderChanged,
    NodeIdentity,
    NodeStatus,
    RoleChanged,
    StatusLost,
    TelemetryHeard,
    Timed,
)
from raft_exporter.cluster.facts import MemberEvidence
from raft_exporter.config import StoreConfig
from raft_exporter.storage import database
from raft_exporter.storage.events import evidence_ages
from tests.sources.observer.listening import hang_up, listening
from tests.storage.sidecar import replaced
from tests.upgrade.releases import RECORDED
from tests.waiting import until

MEMBERS = {"n1": "online", "n2": "online", "n3": "offline", "n4": "online"}
OVERRIDES = {"n3": "", "n4": "ignore"}
"""The override of n3 is cleared."""

EVENTS = ["started", *["state"] * 4, "override_set", "override_cleared", "override_set", "state"]


@pytest.fixture(params=RELEASES)
def release(request):
    """Return the folder of a release."""
    return RECORDED / str(request.param)


@pytest.fixture
def path(release, tmp_path):
    """Return a copy of the database of a release."""
    return Path(shutil.copy(release / "state.db", tmp_path))


def values(path, table):
    """Return all values of a table without any conversion."""
    with closing(sqlite3.connect(path)) as connection:
        return [json.loads(value) for (value,) in connection.execute(f"SELECT value FROM {table}")]


def test_a_database_keeps_its_members_overrides_and_events(path):
    before = {table: values(path, table) for table in ("overrides", "journal")}
    stored, unreadable = database.load(path, 2000)
    assert unreadable == 0
    assert stored.memory is not None
    assert stored.memory.node == "n1"
    assert {each.server.id: each.state for each in stored.memory.members} == MEMBERS
    assert {each.peer: each.state for each in stored.overrides} == OVERRIDES
    assert [each.kind for each in stored.events if each.after != "suspect"] == EVENTS
    for table, loaded in (("overrides", stored.overrides), ("journal", stored.events)):
        for old, new in zip(before[table], msgspec.to_builtins(loaded), strict=True):
            assert new | old == new, "all fields keep their values"
    database.write(path, stored, StoreConfig())
    assert database.load(path, len(stored.events)) == (stored, 0)


async def test_a_damaged_database_is_kept_aside(path, caplog):
    path.write_bytes(path.read_bytes()[:-4096])
    await replaced(path, caplog)


def test_a_file_of_evidence_is_replayed(release):
    result = CliRunner().invoke(main, ["rehearse", "--json", "--file", str(release / "evidence.gz")])
    assert result.exit_code == 0, result.output
    members = {each["peer"]: each["recorded"] for each in json.loads(result.output)["members"]}
    assert members.keys() == MEMBERS.keys()
    assert [len(members[peer]["detected_after"]) for peer in sorted(members)] == [0, 0, 1, 0]


async def test_the_stream_of_a_released_observer_is_evidence(release, tmp_path):
    async with listening(tmp_path / "s") as sidecar:
        _, writer = await asyncio.open_unix_connection(tmp_path / "s")
        writer.write((release / "observer.jsonl").read_bytes())
        await hang_up(writer)
        await until(lambda: StatusLost in map(type, sidecar.taken))
    of_the_sink = {Timed, TelemetryHeard}
    assert {type(each) for each in sidecar.taken} - of_the_sink == {
        Configuration,
        HeartbeatFailed,
        HeartbeatsAnswered,
        LeaderChanged,
        NodeIdentity,
        NodeStatus,
        RoleChanged,
        StatusLost,
    }
    assert sidecar.inputs.rejected.total() == 0


@pytest.fixture
def first_database(tmp_path):
    """Return a database with evidence, after this version has used it."""
    path = Path(shutil.copy(RECORDED / "0.1.0-1" / "state.db", tmp_path))
    database.write(path, database.load(path, 10)[0], StoreConfig())
    return path


def rehearsed(*words):
    result = CliRunner().invoke(main, ["rehearse", "--json", *map(str, words)])
    assert result.exit_code == 0, result.output
    return json.loads(result.stdout)


def change(path, statement):
    with closing(sqlite3.connect(path)) as connection, connection:
        connection.execute(statement)


def test_the_evidence_in_a_database_stays_and_is_replayed(first_database, tmp_path):
    found = rehearsed("--store", first_database)
    assert [len(each["recorded"]["said_after"]) for each in found["members"]] == [0, 0, 1, 0]
    CliRunner().invoke(main, ["rehearse", "--store", str(first_database), "--export", str(tmp_path / "e.gz")])
    assert rehearsed("--file", tmp_path / "e.gz") == found
    assert [
        each["peer"] for each in rehearsed("--store", first_database, "--since", "500ms")["timeline"]
    ] == ["n3"]


def test_the_evidence_of_several_runs_is_replayed(first_database):
    once = rehearsed("--store", first_database)["members"][2]["recorded"]
    change(
        first_database,
        "INSERT INTO evidence SELECT row + 1000000, run + 1, seq, seed, wall, records FROM evidence",
    )
    found = rehearsed("--store", first_database)
    twice = found["members"][2]["recorded"]
    assert (found["evidence"]["beginnings"], twice["said_after"]) == (2, 2 * once["said_after"])
    assert twice["offline_seconds"] == pytest.approx(2 * once["offline_seconds"])


def test_a_damaged_block_of_evidence_is_counted(first_database):
    change(first_database, "UPDATE evidence SET records = x'00' WHERE seq = 0 AND NOT seed")
    found = rehearsed("--store", first_database)["evidence"]
    assert (found["damaged_blocks"], found["cut_off_blocks"] > 0) == (1, True)


def test_new_events_have_the_released_fields_of_the_evidence(release):
    entries = json.loads((release / "answers.json").read_text())["events"]["entries"]
    times = (name for name in MemberEvidence.__struct_fields__ if name.endswith(("_at", "_since", "_until")))
    present = evidence_ages(MemberEvidence(**dict.fromkeys(times, 1.0)), 2.0).keys()
    assert present >= {name for each in entries for name in each.get("evidence", ())}
    assert present >= {"witness_at", "witness_since", "witness_main_loop_at", "witness_host_at", "gone_at"}
