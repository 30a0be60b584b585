"""The free space of the node's data directory."""

import os
import shutil
import threading
import time
from types import SimpleNamespace

import pytest

from raft_exporter.health.inputs.snapshot_files import SnapshotFiles
from raft_exporter.sources import disk
from raft_exporter.sources.disk import DataDirectory
from tests.waiting import until


@pytest.fixture(autouse=True)
def no_interval(monkeypatch):
    monkeypatch.setattr(disk, "_INTERVAL", 0.0)


async def test_the_free_space_is_measured_again_and_again(tmp_path, caplog):
    path = tmp_path / "raft"
    path.mkdir()
    directory = DataDirectory(str(path))
    assert directory.free is None
    directory.start()
    await until(lambda: directory.free is not None)
    assert directory.free == pytest.approx(shutil.disk_usage(path).free, rel=0.1)
    path.rmdir()
    await until(lambda: directory.free is None)
    path.mkdir()
    await until(lambda: directory.free is not None)
    await directory.close()
    assert caplog.messages == ["free disk space unknown"]


async def test_without_a_path_nothing_is_measured():
    directory = DataDirectory(None)
    directory.start()
    await directory.close()
    assert directory.free is None


async def test_the_directory_that_the_node_reports_is_measured_if_it_is_on_this_host(tmp_path, caplog):
    reports = ["", str(tmp_path / "elsewhere"), str(tmp_path)]
    directory = DataDirectory(None, lambda: reports.pop(0) if len(reports) > 1 else reports[0])
    directory.start()
    await until(lambda: directory.free is not None)
    await directory.close()
    assert caplog.messages == []


async def test_a_disk_that_hangs_takes_one_thread(monkeypatch, caplog):
    monkeypatch.setattr(disk, "_PATIENCE", 0.0)
    answers, calls = threading.Event(), []

    def hang(path):
        calls.append(path)
        answers.wait()
        return 5

    monkeypatch.setattr(disk, "free_bytes", hang)
    directory = DataDirectory("/data")
    directory.start()
    await until(lambda: caplog.messages and calls)
    assert (directory.free, calls, caplog.messages) == (None, ["/data"], ["free disk space unknown"])
    monkeypatch.setattr(disk, "_PATIENCE", 30.0)
    answers.set()
    await until(lambda: directory.free == 5)
    await directory.close()


@pytest.mark.parametrize(("files", "free_files", "free"), [(100, 7, 4096), (100, 0, 0), (0, 0, 4096)])
def test_without_a_free_inode_the_disk_is_full(files, free_files, free, monkeypatch):
    found = SimpleNamespace(f_bavail=1, f_frsize=4096, f_files=files, f_favail=free_files)
    monkeypatch.setattr("os.statvfs", lambda _: found)
    assert disk.free_bytes("/data") == free


@pytest.mark.parametrize(
    ("files", "sizes"),
    [
        (
            "vault.db raft/raft.db raft/snapshots/2-9-1799100000000/meta.json node-id",
            {"log": 1, "snapshots": 1, "state": 1},
        ),
        (
            "raft/wal/1.wal raft/wal/2.wal raft/snapshots/2-9-1799100000000/state.bin serf/local",
            {"log": 2, "snapshots": 1},
        ),
        ("server/raft/raft.db alloc/1/raft.db", {"log": 1}),
        ("raft.db db.sqlite db.sqlite-wal wsnapshots/1/data.db", {"log": 1, "snapshots": 1, "state": 2}),
        ("raft", {}),
    ],
    ids=["Vault", "Consul", "Nomad", "rqlite", "a file in place of the folder"],
)
async def test_the_raft_data_is_measured_by_part(tmp_path, files, sizes):
    for name in files.split():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_bytes(b"x")
        (tmp_path / f"{name}.loop").symlink_to(tmp_path)
    directory = DataDirectory(str(tmp_path))
    directory.start()
    await until(lambda: directory.free is not None)
    await directory.close()
    assert directory.sizes == sizes


async def test_a_folder_that_the_sidecar_may_not_list_hides_no_other_file(tmp_path, monkeypatch):
    def refuse(path):
        raise PermissionError(path)

    (tmp_path / "raft/wal").mkdir(parents=True)
    for name in ("vault.db", "raft/raft.db"):
        (tmp_path / name).write_bytes(b"x")
    directory = DataDirectory(str(tmp_path))
    with monkeypatch.context() as patch:
        patch.setattr(disk.os, "scandir", refuse)
        directory.start()
        await until(lambda: directory.free is not None)
        await directory.close()
    assert directory.sizes == {"log": 1, "state": 1}


def test_the_server_starts_from_the_snapshot_with_the_highest_term(tmp_path):
    assert disk.snapshot_files(str(tmp_path)) is None
    (tmp_path / "snapshots").mkdir()  # for backups
    assert disk.snapshot_files(str(tmp_path)) == SnapshotFiles()
    sizes = {"9-50-1700000000000": 1, "10-40-1700000000001": 2, "2-60-1700000000002": 3}
    for name, size in (sizes | {"11-70-1700000000003.tmp": 4, "backup": 5}).items():
        (tmp_path / "raft/snapshots" / name).mkdir(parents=True)
        (tmp_path / "raft/snapshots" / name / "state.bin").write_bytes(b"x" * size)
    assert disk.snapshot_files(str(tmp_path)) == SnapshotFiles(term=10, index=40, size=2, unfinished=4)


@pytest.mark.parametrize(("age", "needs", "is_abandoned"), [(5, 2, False), (90, 6, False), (4000, 6, True)])
def test_an_unfinished_snapshot_that_is_no_longer_written_is_used_space(tmp_path, age, needs, is_abandoned):
    finished, unfinished = (tmp_path / f"raft/snapshots/9-50-170000000000{end}" for end in ("0", "1.tmp"))
    for folder, size in ((finished, 6), (unfinished, 4)):
        folder.mkdir(parents=True)
        (folder / "state.bin").write_bytes(b"x" * size)
        os.utime(folder / "state.bin", (0, time.time() - age))
        os.utime(folder, (0, 0))
    assert disk.snapshot_files(str(tmp_path)).needs == needs
    assert disk.abandoned_snapshots(str(tmp_path)) == [str(unfinished)] * is_abandoned


@pytest.mark.parametrize(("uid", "owner"), [(0, "root"), (4_000_123, "4000123"), (65534, "")])
async def test_an_owner_that_a_user_namespace_hides_is_unknown(uid, owner, tmp_path, monkeypatch):
    real = os.stat
    folder = SimpleNamespace(st_uid=uid)
    monkeypatch.setattr(
        os, "stat", lambda path, **how: folder if path == f"{tmp_path}/raft" else real(path, **how)
    )
    directory = DataDirectory(str(tmp_path))
    directory.start()
    await until(lambda: directory.server_dir)
    await directory.close()
    assert directory.owner == owner
