"""Tests of the file systems for the servers."""

import os
import signal
import subprocess
import sys
from contextlib import suppress
from pathlib import Path

import pytest

from lab.disk import Disk, require_disks
from raft_exporter.demo.cluster import until

FREEZE = """
import signal, sys
from pathlib import Path
from lab.disk import Disk

disk = Disk(Path(sys.argv[1]), mebibytes=16)
disk.mount()
with disk.hanging():
    print("frozen", flush=True)
    signal.pause()
"""


@pytest.fixture
def disk(tmp_path):
    require_disks()
    disk = Disk(tmp_path / "disk-127.0.0.1", mebibytes=16)
    disk.mount()
    yield disk
    disk.unmount()


def loop_device_exists(image):
    for file in Path("/sys/block").glob("loop*/loop/backing_file"):
        with suppress(FileNotFoundError):  # the device was freed meanwhile
            if file.read_text().strip() == str(image):
                return True
    return False


@pytest.mark.lab
def test_a_full_disk_stores_nothing_until_its_space_is_free(disk):
    file = disk.path / "file"
    with disk.full(), pytest.raises(OSError, match="No space left"):
        file.write_bytes(b"x" * 4096)
    assert file.write_bytes(b"x" * 4096) == 4096


@pytest.mark.lab
def test_a_write_to_a_frozen_disk_hangs_until_it_thaws(disk):
    with disk.hanging():
        writer = subprocess.Popen(["touch", str(disk.path / "file")])
        until("the write hangs", lambda: Path(f"/proc/{writer.pid}/stat").read_text().split()[2] == "D")
    assert writer.wait(timeout=10) == 0


@pytest.mark.lab
def test_a_frozen_disk_is_unmounted_although_the_process_of_the_tests_was_killed(tmp_path):
    require_disks()
    path = tmp_path / "disk-127.0.0.1"
    process = subprocess.Popen([sys.executable, "-c", FREEZE, str(path)], stdout=subprocess.PIPE)
    assert process.stdout is not None
    assert process.stdout.readline() == b"frozen\n"
    assert path.is_mount()
    assert loop_device_exists(Path(f"{path}.img"))
    os.kill(process.pid, signal.SIGKILL)
    process.communicate()
    until("it is unmounted", lambda: not path.is_mount())
    until("its loop device is free", lambda: not loop_device_exists(Path(f"{path}.img")))
