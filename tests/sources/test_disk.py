"""The free space of the node's data directory."""

import shutil
import threading
from types import SimpleNamespace

import pytest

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

    monkeypatch.setattr(disk, "_free", hang)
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
    assert disk._free("/data") == free
