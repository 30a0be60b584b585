"""``doctor`` says whether Raft's files fill the data disk. The files are real, the disk's figures are not."""

import os
import threading
from types import SimpleNamespace

import pytest

from raft_exporter.cli.diagnosis import disk_use, programs
from raft_exporter.cli.diagnosis.disk_use import what_fills
from tests.cluster.story import examples

MIB = 2**20
ADVICE = " Never delete Raft's files. For more space, enlarge the disk."


@pytest.fixture
def disk(tmp_path, monkeypatch):
    """Return a function that writes files, and sets the figures of their disk. All sizes are in MiB."""

    def disk(files, *, used, free):
        for name, size in files.items():
            (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / name).write_bytes(os.urandom(size * MIB))
        # One block is reserved for root.
        figures = SimpleNamespace(f_frsize=MIB, f_blocks=used + free + 1, f_bfree=free + 1, f_bavail=free)
        monkeypatch.setattr(os, "statvfs", lambda _: figures)
        return str(tmp_path)

    return disk


@examples(
    "files, listed",
    {
        "Vault": ({"vault.db": 1, "raft/raft.db": 2, "audit.log": 1}, "raft.db 2 MiB, vault.db 1 MiB"),
        "Consul": (
            {"raft/wal/1.wal": 1, "raft/snapshots/2-9-1799100000000/state.bin": 2},
            "snapshots 2 MiB, wal 1 MiB",
        ),
        "Nomad": ({"server/raft/raft.db": 3, "alloc/a/raft.db": 1}, "raft.db 3 MiB"),
        "rqlite": ({"db.sqlite": 1, "wsnapshots/2-9/data.db": 2}, "wsnapshots 2 MiB, db.sqlite 1 MiB"),
    },
)
def test_the_largest_of_rafts_files_comes_first(disk, files, listed):
    assert what_fills(disk(files, used=4, free=0), ()) == [
        f"On the data disk, Raft's files use 3 MiB ({listed}), other files use 1 MiB, and 0 MiB is free."
        + ADVICE
    ]


def test_an_abandoned_snapshot_is_named_for_deletion(disk, tmp_path):
    file = tmp_path / "raft/snapshots/2-9-1799100000000.tmp/state.bin"
    data_dir = disk({file: 2}, used=3, free=0)
    for path in (file, file.parent):
        os.utime(path, (0, 0))
    (text,) = what_fills(data_dir, ())
    assert text.endswith(f"unfinished snapshots, which are no longer written: {file.parent}")


def test_a_disk_that_other_files_fill_gets_no_advice_about_rafts_files(disk):
    (text,) = what_fills(disk({"raft/raft.db": 1}, used=2049, free=7), ())
    assert text.endswith("(raft.db 1 MiB), other files use 2.0 GiB, and 7 MiB is free.")


@examples(
    "used, checks, is_shown",
    {
        "as usual": (89, ["peer_offline"], False),
        "nearly full": (90, [], True),
        "it fills quickly": (10, ["disk_full_soon"], True),
        "no inode is left": (10, ["disk_full"], True),
        "snapshots fail": (10, ["log_growing"], True),
    },
)
def test_the_sizes_appear_only_if_space_is_a_concern(disk, used, checks, is_shown):
    assert bool(what_fills(disk({"raft.db": 1}, used=used, free=100 - used), checks)) is is_shown


def test_a_hole_in_a_file_and_a_link_in_a_folder_use_no_space(disk, tmp_path):
    folder = disk({"vault.db": 1, "raft/snapshots/meta.json": 0, "backup": 2}, used=3, free=0)
    os.truncate(tmp_path / "vault.db", 100 * MIB)
    (tmp_path / "raft/snapshots/link").symlink_to(tmp_path / "backup")
    assert "Raft's files use 1 MiB (vault.db 1 MiB), other files use 2 MiB" in what_fills(folder, ())[0]


def test_a_file_on_another_disk_does_not_count(disk, tmp_path):
    disk({"raft.db": 1}, used=1, free=0)
    assert disk_use._allocated(tmp_path / "raft.db", tmp_path.stat().st_dev + 1) == 0


def test_a_mount_without_rafts_files_blames_nothing(disk):
    assert what_fills(disk({}, used=100, free=0), ["disk_full"]) == []


def test_a_missing_directory_shows_nothing(tmp_path):
    assert what_fills(str(tmp_path / "missing"), ["disk_full"]) == []


def test_one_unreadable_folder_hides_all_sizes(disk, monkeypatch):
    def refuse(_):
        raise PermissionError(13, "Permission denied")

    folder = disk({"vault.db": 1, "raft/wal/1.wal": 1}, used=2, free=0)
    with monkeypatch.context() as patch:
        patch.setattr("os.scandir", refuse)
        found = what_fills(folder, ())
    assert found == [f"Can't measure Raft's files in {folder}: Permission denied. Run this command as root."]


def test_a_hung_disk_is_not_waited_for(tmp_path, monkeypatch):
    thawed = threading.Event()
    monkeypatch.setattr(programs, "TIMEOUT", 0.0)
    monkeypatch.setattr(disk_use, "_measure", lambda *_, **__: thawed.wait())
    found = what_fills(str(tmp_path), ["disk_full"]), what_fills(str(tmp_path), ())
    thawed.set()
    assert found == ([f"Can't measure Raft's files in {tmp_path} within 0 s."], [])


@pytest.mark.parametrize("backup", ["snapshots/2027-01-04.snap", "raft/snapshots/daily/consul.snap"])
def test_backups_in_the_data_directory_are_not_rafts_files(disk, backup):
    (text,) = disk_use.what_fills(disk({"raft/wal/1.wal": 1, backup: 3}, used=4, free=0), ["disk_full"])
    assert "Raft's files use 1 MiB (wal 1 MiB), other files use 3 MiB" in text
    assert "Never delete" not in text
