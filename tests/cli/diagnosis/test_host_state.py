"""What ``doctor`` reads in /proc. A folder stands in for it."""

import pytest

from raft_exporter.cli.diagnosis import host_state, service
from raft_exporter.cli.diagnosis.service import HostService
from tests.cluster.story import examples

UNIT = HostService("vault", [{"Id": "vault.service", "MainPID": "7"}])


@pytest.fixture
def write(tmp_path, monkeypatch):
    """Return a function that writes a file of /proc."""
    for module in (host_state, service):
        monkeypatch.setattr(module, "_PROC", tmp_path)

    def write(name, text):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)

    return write


@examples(
    "of_mount, of_file_system, server, is_read_only",
    {
        "writable below a read-only root": ("rw", "rw,errors=remount-ro", UNIT, False),
        "remounted after an error": ("rw", "ro,errors=remount-ro", HostService(""), True),
        "the same in a later kernel": ("rw", "rw,emergency_ro", UNIT, True),
        "a read-only mount": ("ro,relatime", "rw", UNIT, True),
        "the mount of a sidecar's container": ("ro,relatime", "rw", HostService(""), False),
    },
)
def test_a_read_only_data_directory_is_named(
    write, tmp_path, *, of_mount, of_file_system, server, is_read_only
):
    (tmp_path / "my disk/data").mkdir(parents=True)
    (link := tmp_path / "link").symlink_to("my disk/data")
    mount = f"2 1 7:0 / {tmp_path}/my\\040disk {of_mount} shared:1 - ext4 /dev/sdb {of_file_system}"
    write("self/mountinfo", f"1 0 8:1 / / ro - ext4 /dev/sda ro\n{mount}\n")
    faults = host_state.disk_faults(server, str(link))
    assert [f"{link} is read-only" in each for each in faults] == [True] * is_read_only


@examples(
    "later, count",
    {"it still waits": (("D", 5), 1), "it has run in between": (("D", 6), 0), "it is done": (("S", 5), 0)},
)
def test_only_a_thread_that_stays_in_one_wait_is_blocked(write, clock, later, count):
    def thread(number, state, switches):
        write(
            f"7/task/{number}/status",
            f"Name:\tvault\nState:\t{state}\nvoluntary_ctxt_switches:\t{switches}\n",
        )

    thread(7, "Z", 1)
    thread(8, "D", 5)
    clock.at = [(1.0, lambda: thread(8, *later))]
    assert [each.startswith("1 thread of") for each in host_state.disk_faults(UNIT, "")] == [True] * count


def test_a_blocked_thread_is_not_blamed_on_the_disk_because_a_memory_limit_blocks_it_too(write, clock):
    write("7/task/8/status", "Name:\tvault\nState:\tD\nvoluntary_ctxt_switches:\t5\n")
    (line,) = host_state.disk_faults(UNIT, "")
    assert line.endswith("(state D). A wait for a disk, or for memory, can cause that.")


def test_only_unusual_pressure_is_named(write):
    assert host_state.pressure() == []
    for resource, percent in {"io": 62.4, "memory": 12.0, "cpu": 20.0}.items():
        write(f"pressure/{resource}", f"some avg10=0.00 avg60={percent:.2f} avg300=0.00 total=1\n")
    assert host_state.pressure() == [
        "In the last minute, tasks on this host waited for I/O 62 % and for memory 12 % of the time."
    ]
