"""The commands ``bundle`` and ``report``, with files as people handle them."""

import gzip
import os
import shutil
import subprocess
import tarfile
from pathlib import Path

import msgspec
import pytest

from raft_exporter.cli import bundle_file
from raft_exporter.cli.bundle_file import read, read_evidence, write
from raft_exporter.config import Config, StoreConfig
from raft_exporter.storage import database
from raft_exporter.storage.database import Stored
from raft_exporter.storage.events import EventLog
from raft_exporter.views.api_responses import Event, Events
from raft_exporter.views.times import local_time
from tests.cli.commands import failure, printed, run
from tests.storage.sidecar import WALL, entry
from tests.web.fake_sidecar import cluster, member


def files_of(node, first=1, at=WALL - 60):
    events = Events(tuple(Event.of(entry(first + each, at + 20 * each)) for each in range(2)), first + 1)
    return {
        "cluster.json": msgspec.json.encode(cluster(member(node))),
        "events.json": msgspec.json.encode(events),
        "evidence.jsonl.gz": node.encode(),
    }


@pytest.fixture
def path(tmp_path):
    return tmp_path / "bundle.tar.gz"


@pytest.fixture
def bundle(path):
    write(path, {node: files_of(node) for node in ("n2", "n1")}, WALL)
    return path


def shell(command, folder):
    subprocess.run(["sh", "-ec", f"mkdir x; tar xzf bundle.tar.gz -C x; {command}"], cwd=folder, check=True)
    return folder / "again"


@pytest.mark.parametrize(
    "command",
    [
        "tar czf again -C x .",
        "tar czf again x",
        "tar cf again -C x n1 n2 bundle.json",
        "gunzip -c bundle.tar.gz > again",
        "cp -r x copy; tar czf again copy",
        "echo note > x/notes.txt; echo x > x/n1/._events.json; tar czf again x",
    ],
)
def test_a_bundle_that_was_packed_again_gives_the_same_report(bundle, tmp_path, command):
    again = shell(command, tmp_path)
    assert "## Timeline" in printed("report", bundle)
    assert printed("report", again) == printed("report", bundle)
    assert read_evidence(again) == b"n2"


@pytest.mark.parametrize("compression", ["bz2", "xz"])
def test_another_compression_gives_the_same_report(bundle, tmp_path, compression):
    shell(":", tmp_path)
    with tarfile.open(tmp_path / "again", f"w:{compression}") as archive:
        archive.add(tmp_path / "x", "x")
    assert printed("report", tmp_path / "again") == printed("report", bundle)


def test_the_time_of_a_bundle_without_an_index_is_that_of_its_files(bundle, tmp_path):
    assert f"to {local_time(WALL)}" in printed("report", shell("rm x/bundle.json; tar czf again x", tmp_path))
    shutil.rmtree(tmp_path / "x")
    copied = shell("rm x/bundle.json; touch x/*/*; tar czf again x", tmp_path)
    assert f"The latest event is from {local_time(WALL - 40)}." in printed("report", copied)


def test_the_files_of_one_sidecar_are_enough(bundle, tmp_path):
    assert "sidecars of n1." in printed("report", shell("tar czf again -C x/n1 .", tmp_path))


@pytest.mark.parametrize(
    ("command", "cause"),
    [
        ("cp -r x y; tar czf again x y", "expected one bundle, got several: x, y"),
        ("rm x/*/events.json; tar czf again x", "got a file without events.json"),
        ("tar czf again bundle.tar.gz", "got a file without events.json"),
        ("echo '{\"events\": []}' > x/n1/events.json; tar czf again x", "expected a valid x/n1/events.json"),
        ("echo text > again", "expected a bundle written by raft-exporter, got something else"),
        (": > again", "expected a bundle written by raft-exporter, got something else"),
        (r"printf 'PK\003\004' > again", "got a zip file"),
        ("head -c -20 bundle.tar.gz > again", "got a damaged or incomplete file"),
    ],
)
def test_another_file_is_refused_with_the_cause(bundle, tmp_path, command, cause):
    assert cause in failure("report", shell(command, tmp_path))


@pytest.mark.parametrize("at", [1e308, -1e308])
def test_an_impossible_time_is_shown_as_a_number(path, at):
    write(path, {"n1": files_of("n1", at=at)}, WALL)
    assert f"{at:g}" in printed("report", path)


def test_a_damaged_byte_gives_the_right_report_or_one_line(bundle):
    content, right, refused = bundle.read_bytes(), printed("report", bundle), 0
    for at in range(0, len(content), 7):
        bundle.write_bytes(content[:at] + bytes([content[at] ^ 0x55]) + content[at + 1 :])
        result = run("report", bundle)
        assert (result.exit_code, result.stdout, result.stderr.count("\n")) in {(0, right, 0), (1, "", 1)}, at
        refused += result.exit_code
    assert refused > len(content) // 8


def test_a_damaged_header_in_a_file_without_a_checksum_is_refused(bundle):
    bundle.write_bytes(gzip.decompress(bundle.read_bytes()).replace(b"n1/cluster", b"n1/Cluster"))
    assert "damaged" in failure("report", bundle)


@pytest.mark.parametrize(
    ("limit", "value", "cause"),
    [
        ("MAX_FILE", 100, "MiB in n2/cluster.json"),
        ("_MAX_READ", 3000, "MiB in the files to read"),
        ("_MAX_UNPACKED", 3000, "MiB after unpacking"),
        ("_MAX_ENTRIES", 4, "at most 4 files"),
    ],
)
def test_each_limit_is_named(bundle, monkeypatch, limit, value, cause):
    monkeypatch.setattr(bundle_file, limit, value)
    assert cause in failure("report", bundle)


def test_a_bundle_can_come_from_a_pipe(bundle):
    reader, writer = os.pipe()
    with open(reader, "rb"):
        with open(writer, "wb") as sink:
            sink.write(bundle.read_bytes())
        assert list(read(Path(f"/dev/fd/{reader}"), {"events.json"})) == list(read(bundle, {"events.json"}))


def test_a_huge_file_of_evidence_is_refused(path, monkeypatch):
    monkeypatch.setattr(bundle_file, "_MAX_READ", 1 << 20)
    path.write_bytes(os.urandom(2 << 20))
    assert failure("rehearse", "--file", path).endswith("expected at most 1 MiB, got more")


def test_ids_that_look_alike_stay_apart(path):
    ids = ["db:1", "db/1", "DB_1", "db_1-2", "..", "bundle.json", "é" * 250]
    write(path, {node: files_of(node) for node in ids}, WALL)
    folders = [each.path.parent.name for each in read(path, {"events.json"})]
    assert len({each.casefold() for each in folders} - {"bundle.json"}) == len(ids)
    assert max(len(each.encode()) for each in folders) <= 255
    assert f"sidecars of {', '.join(sorted(ids))}." in printed("report", path)


def test_two_sidecars_with_the_same_id_stay_apart(path):
    write(path, {"a": files_of("n1"), "b": files_of("n1")}, WALL)
    assert "sidecars of n1 (a), n1 (b)." in printed("report", path)


@pytest.mark.parametrize("measured_by", ["n1", "n2"])
def test_the_measurement_of_any_sidecar_proves_that_writes_were_blocked(path, measured_by):
    periods = [
        {"start": WALL - 300, "end": WALL - 145, "work": True},
        {"start": WALL - 100, "end": WALL, "work": True},
    ]
    blocked = {"start": WALL - 145, "end": WALL - 100, "work": False}
    sidecars = {node: files_of(node) for node in ("n1", "n2")}
    for node, files in sidecars.items():
        measured = [blocked] if node == measured_by else []
        files["writes.json"] = msgspec.json.encode({"periods": periods, "measured": measured})
    write(path, sidecars, WALL)
    assert "- Writes were blocked for 45s, " in printed("report", path)


def test_the_report_says_what_the_file_lacks(path):
    sidecars = {"n1": files_of("n1", first=7), "n2": files_of("n2"), "n3": {"error.txt": b"refused"}}
    write(path, sidecars, WALL)
    assert printed("report", path).partition("## Not in this report\n\n")[2].splitlines() == [
        f"- The file has no events from the sidecar of n1 before {local_time(WALL - 60)}.",
        "- The file has no events from the sidecar of n3.",
    ]
    assert "n1 before" not in printed("report", path, "--last", "50s")


def event_ids(path):
    (file,) = read(path, {"events.json"})
    return [each.id for each in file.decoded(Events, path).entries]


@pytest.mark.parametrize(("count", "in_memory"), [(1000, 2000), (2500, 2000), (3000, 10)])
def test_a_bundle_has_all_events_of_memory_and_database(sidecar, path, tmp_path, count, in_memory):
    events = tuple(entry(number) for number in range(1, count + 1))
    sidecar.config = Config(store=StoreConfig(path=str(tmp_path / "db")))
    database.write(tmp_path / "db", Stored(events=events), StoreConfig())
    with sidecar.restarted():
        sidecar.event_log = EventLog(in_memory)
        sidecar.event_log.restore(events)
    assert run("bundle", "--to", path).exit_code == 0
    assert event_ids(path) == list(range(1, count + 1))


def test_a_directory_that_is_not_writable_is_reported_with_an_alternative(path, monkeypatch):
    monkeypatch.setattr("os.access", lambda *_: False)  # root can write everywhere
    result = run("bundle", "--to", path)
    assert result.exit_code == 1
    assert all(each in result.stderr for each in (str(path), "--to", "/dev/shm"))
