"""What released versions have written: this version reads all of it."""

import gzip
import json
import re
import shutil
import sqlite3
from contextlib import closing
from pathlib import Path

import msgspec
import pytest
from click.testing import CliRunner

from lab.releases import RELEASES
from raft_exporter import config
from raft_exporter.cli import bundle_file, main
from raft_exporter.cli.host_setup.join_file import join_text, read_join_file
from raft_exporter.config import StoreConfig
from raft_exporter.storage import database
from raft_exporter.storage.evidence_log import read_records
from tests.cli.commands import printed
from tests.storage.sidecar import replaced
from tests.upgrade.releases import RECORDED

MEMBERS = {"n1": "online", "n2": "online", "n3": "offline", "n4": "online"}
OVERRIDES = {"n3": "", "n4": "ignore"}
"""The override of n3 is cleared."""

EVENTS = ["started", *["state"] * 4, "override_set", "override_cleared", "override_set", "state"]

OF_ASSESSMENT = (
    *("api_expired", "covering", "departed", "voters", "confirming", "blind", "unsure", "unseen", "told"),
    *("unverified", "resolved", "absences", "waiting", "at_risk", "misses_leader", "gaps", "applies_nothing"),
    "outage_age",
)
NOT_REPLAYED = {".checks", ".causes", *(f".assessment.{name}" for name in OF_ASSESSMENT)}
"""The conclusions in old reports. They are no evidence, so a replay does not need them."""


def since(first):
    """Run a test for each release from the one that first wrote a format."""
    names = list(RELEASES)
    return pytest.mark.parametrize("release", names[names.index(first) :], indirect=True)


with_bundle, with_setup, with_host = since("0.1.0-2"), since("0.5.0"), since("0.11.0")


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


@with_host
def test_the_database_of_a_host_keeps_its_history(release, tmp_path):
    path = Path(shutil.copy(release / "host-state.db", tmp_path))
    (history,) = values(path, "history")
    assert history["identity"]
    assert history["mark"]
    stored, unreadable = database.load(path, 2000)
    assert unreadable == 0
    assert set(lost(history, json.loads(msgspec.json.encode(stored.history)))) == set()


def test_a_database_keeps_an_event_of_a_later_release(first_database):
    """That database is left after a rollback."""
    change(first_database, "UPDATE journal SET value = json_set(value, '$.kind', 'new_kind') WHERE id = 2")
    stored, unreadable = database.load(first_database, 2000)
    assert (stored.events[1].kind, unreadable) == ("new_kind", 0)


async def test_a_damaged_database_is_kept_aside(path, caplog):
    path.write_bytes(path.read_bytes()[:-4096])
    await replaced(path, caplog)


def test_a_file_of_evidence_is_replayed(release):
    result = CliRunner().invoke(main, ["rehearse", "--json", "--file", str(release / "evidence.gz")])
    assert result.exit_code == 0, result.output
    members = {each["peer"]: each["recorded"] for each in json.loads(result.output)["members"]}
    assert members.keys() == MEMBERS.keys()
    assert [len(members[peer]["detected_after"]) for peer in sorted(members)] == [0, 0, 1, 0]


def test_the_reports_in_a_file_of_evidence_explain_its_faults(release):
    """The sidecar of n1 got no answer from n3, and then none from n2. Only the reports tell them apart."""
    timeline = rehearsed("--file", release / "evidence-with-reports.gz")["timeline"]
    changes = [(each["peer"], each["recorded"]["after"], each["recorded"]["reason"]) for each in timeline]
    assert [each for each in changes if each[1] not in {"online", "suspect"}] == [
        ("n3", "asymmetric", "heard_by_others"),
        ("n2", "offline", "process_gone"),
    ]


def lost(stored, loaded, path=""):
    """Yield the path of each stored value that is missing or different after it was loaded."""
    if isinstance(stored, dict) and isinstance(loaded, dict):
        for key, value in stored.items():
            yield from lost(value, loaded.get(key), f"{path}.{key}")
    elif isinstance(stored, list) and isinstance(loaded, list) and len(stored) == len(loaded):
        for old, new in zip(stored, loaded, strict=True):
            yield from lost(old, new, path)
    elif stored != loaded:
        yield path


def lost_in_reports(evidence):
    stored = map(json.loads, gzip.decompress(evidence).splitlines()[1:])
    loaded = (json.loads(msgspec.json.encode(each)) for each in read_records(evidence, "evidence"))
    records = [(old, new) for old, new in zip(stored, loaded, strict=True) if old[0] == "took"]
    assert any(old[2]["type"] == "Report" for old, _ in records)
    return {path for old, new in records for path in lost(old, new)} - NOT_REPLAYED


def test_each_value_in_a_file_of_evidence_is_loaded(release):
    assert lost_in_reports((release / "evidence-with-reports.gz").read_bytes()) == set()


@with_bundle
def test_each_value_in_the_evidence_of_a_bundle_is_loaded(release):
    assert lost_in_reports(bundle_file.read_evidence(release / "bundle.tar.gz")) == set()


@with_bundle
def test_the_evidence_of_a_bundle_is_replayed(release):
    members = rehearsed("--file", release / "bundle.tar.gz")["members"]
    assert {each["peer"]: len(each["recorded"]["detected_after"]) for each in members} == {
        "n1": 0,
        "n2": 1,
        "n3": 1,
    }


@with_bundle
def test_the_report_of_a_bundle_has_its_incident(release):
    text = printed("report", release / "bundle.tar.gz")
    for words in ("sidecars of n1, n2.", "n3 is offline", "n2 is offline", "ann set override ignore for n3"):
        assert words in text
    assert re.search("RaftQuorumLost|quorum_lost", text)


@with_host
def test_the_report_of_a_bundle_has_the_facts_about_its_host(release):
    assert "SIGKILL" in printed("report", release / "host-bundle.tar.gz")


@with_setup
def test_a_join_file_keeps_each_setting(release):
    path = release / "raft-exporter.join"
    assert set(lost(json.loads(path.read_text()), json.loads(join_text(read_join_file(path))))) == set()


@with_setup
def test_the_configuration_that_setup_wrote_is_accepted(release):
    assert config.load(release / "raft-exporter.yml").cluster.name == "prod"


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
    assert [len(each["recorded"]["detected_after"]) for each in found["members"]] == [0, 0, 1, 0]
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
    assert (found["evidence"]["beginnings"], twice["detected_after"]) == (2, 2 * once["detected_after"])
    assert twice["offline_seconds"] == pytest.approx(2 * once["offline_seconds"])


def test_a_damaged_block_of_evidence_is_counted(first_database):
    change(first_database, "UPDATE evidence SET records = x'00' WHERE seq = 0 AND NOT seed")
    found = rehearsed("--store", first_database)["evidence"]
    assert (found["damaged_blocks"], found["cut_off_blocks"] > 0) == (1, True)
