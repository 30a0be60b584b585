"""What ``doctor`` measures of the server's process. Folders stand in for /proc and /sys/fs/cgroup."""

import io
import os
import threading

import pytest
from rich.console import Console

from raft_exporter.cli.diagnosis import measurement, process_lines, programs
from raft_exporter.cli.diagnosis.context import ClusterContext
from raft_exporter.cli.diagnosis.evidence import Diagnosis
from raft_exporter.cli.diagnosis.host import HostChanges
from raft_exporter.cli.diagnosis.service import HostService, ServerProcess
from raft_exporter.views.api_types import HealthView
from tests.cluster.story import examples

UNIT = "system.slice/vault.service"
MIB = 2**20
TICKS = os.sysconf("SC_CLK_TCK")


class Host:
    """A healthy server with the pid 7, and its data on /dev/sdb. ``later`` changes files after a second."""

    def __init__(self, root, clock):
        self.root, self.clock = root, clock
        self.unit = {"Id": "vault.service", "SubState": "running", "TimeoutStartUSec": "1min 30s"}
        self.use_cgroups(2)
        self.write({"proc/7/limits": "Max open files            10          20          files\n"})
        self.write({"proc/7/fd/0": "", "proc/7/task/7/status": "Name:\tvault\nState:\tS (sleeping)\n"})
        self.write(process() | disk(100, 200))

    def use_cgroups(self, version):
        trees = {
            "cgroup2 none rw": "",
            "cgroup none rw,cpu,cpuacct": "/cpu",
            "cgroup none rw,memory": "/memory",
            "cgroup none rw,blkio": "/blkio",
        }
        lines = [f"3 1 0:9 / {self.root}/sys{folder} rw - {kind}" for kind, folder in trees.items()]
        data = f"2 1 8:16 / {self.root}/data rw shared:1 - ext4 /dev/sdb rw"
        controllers = [""] if version == 2 else ["cpu,cpuacct", "memory", "blkio"]
        groups = "".join(f"0:{each}:/{UNIT}\n" for each in controllers)
        mounted = lines[:1] if version == 2 else lines[1:]
        self.write({"proc/self/mountinfo": "\n".join([data, *mounted]), "proc/7/cgroup": groups})

    def write(self, files):
        for name, text in files.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_text(str(text))

    def lines(self, later=None, *, age=None):
        self.clock.at = [(1.0, lambda: self.write(later or {}))]
        found = ServerProcess(self.root / "proc/7", [], 1000.0 - (age or 0), is_paused=False, listens=True)
        service, data = HostService("vault", [self.unit], found), str(self.root / "data")
        return process_lines.process_lines(service, data, 1000.0, is_starting=age is not None)


def process(cpu_seconds=0, rchar=20 * MIB, read_bytes=0):
    return {
        "proc/7/stat": f"7 (my (vault)) S {'0 ' * 10}{cpu_seconds * TICKS} 0 0",
        "proc/7/io": f"rchar: {rchar}\nwchar: 5\nread_bytes: {read_bytes}\n",
    }


def disk(writes, milliseconds, in_progress=0):
    other = "8 0 sda 1 0 0 0 1 0 0 99999 9 0 0"
    return {"proc/diskstats": f"{other}\n8 16 sdb 5 0 0 0 {writes} 0 0 {milliseconds} {in_progress} 0 0\n"}


def pressure(resource, percent):
    return {f"sys/{UNIT}/{resource}.pressure": f"some avg10={percent:.2f} avg60=0.00 avg300=0.00 total=1\n"}


@pytest.fixture
def host(tmp_path, monkeypatch, clock):
    monkeypatch.setattr(process_lines, "_PROC", tmp_path / "proc")
    return Host(tmp_path, clock)


def test_ordinary_load_and_a_normal_start_get_no_line(host):
    host.write(pressure("io", 16) | {f"sys/{UNIT}/cpu.max": "max 100000", f"sys/{UNIT}/memory.max": "max"})
    assert host.lines(process(cpu_seconds=2) | disk(600, 4000), age=4.0) == []
    assert host.clock.now == pytest.approx(100 + measurement.SECONDS)


@examples(
    "later, does",
    {
        "it restores from the cache": (
            process(1, rchar=60 * MIB),
            "reads 20 MiB a second and uses 0.50 CPUs",
        ),
        "it maps its file": (process(read_bytes=MIB), "reads 512 KiB a second"),
        "one read takes seconds": (pressure("io", 95), "waits for I/O"),
    },
)
def test_a_slow_start_shows_its_age_its_progress_and_its_end(host, later, does):
    host.unit["SubState"] = "start"
    line = host.lines(later, age=70.0)[0]
    assert line.startswith("The server is still starting, after 1 min 10 s.")
    assert line.endswith(f"and now {does}. systemd will end it in 20 s (TimeoutStartSec).")


def test_a_start_without_progress_gets_the_way_out(host):
    host.unit["SubState"] = "start"
    (line,) = host.lines(process(rchar=20 * MIB + 500), age=70.0)
    assert line.endswith(
        "and now neither reads nor computes. systemd will end it in 20 s (TimeoutStartSec). If several runs "
        "of doctor show no progress, stop the server (systemctl stop vault.service), fix what it waits for, "
        "and start it."
    )


@examples(
    "unit, words",
    {
        "the unit does not wait for readiness": ({}, None),
        "no limit": ({"SubState": "start", "TimeoutStartUSec": "infinity"}, None),
        "a raised limit": ({"SubState": "start", "TimeoutStartUSec": "1h"}, "will end it in 58 min 20 s"),
        "overdue": ({"SubState": "start"}, "is ending it"),
    },
)
def test_systemd_ends_only_the_start_of_a_unit_that_it_waits_for(host, unit, words):
    host.unit |= unit
    (line,) = host.lines(age=100.0)
    assert f"systemd {words}" in line if words else "systemd" not in line


def test_without_root_a_start_is_not_said_to_read_nothing(host):
    (host.root / "proc/7/io").unlink()
    assert host.lines(age=30.0)[0].endswith("To see whether it reads, run this command as root.")


@examples(
    "before, later, line",
    {
        "a slow volume": (
            pressure("io", 30),
            disk(110, 7200),
            "30 % of the time. The data disk sdb needs 700 ms",
        ),
        "a limit of the group": (
            pressure("io", 72),
            disk(110, 220),
            "72 % of the time. The data disk sdb needs 2 ms",
        ),
        "a hung disk": (disk(100, 200, 3), {}, "The data disk sdb has completed no request in 2 s."),
        "no pressure files": ({"proc/7/task/8/status": "Name:\tv\nState:\tD\n"}, {}, "waits for I/O 100 %"),
    },
)
def test_a_slow_disk_is_shown(host, before, later, line):
    host.write(before)
    (found,) = host.lines(later)
    assert line in found


@pytest.mark.parametrize("group", [UNIT, "system.slice"])
@pytest.mark.parametrize("version", [1, 2])
def test_an_io_limit_is_shown_only_while_the_server_waits(host, version, group):
    host.use_cgroups(version)
    of_v1 = {
        "blkio.throttle.write_iops_device": "8:16 6\n",
        "blkio.throttle.read_bps_device": f"8:0 {5 * MIB}\n",
    }
    of_v2 = {
        "io.max": f"8:16 rbps=max wbps=max riops=max wiops=6\n"
        f"8:0 rbps={5 * MIB} wbps=max riops=max wiops=max\n"
    }
    folder, files = (f"sys/blkio/{group}", of_v1) if version == 1 else (f"sys/{group}", of_v2)
    host.write({f"{folder}/{name}": text for name, text in files.items()})
    assert host.lines() == []
    host.write({"proc/7/task/8/status": "Name:\tv\nState:\tD\n"})
    (line,) = host.lines()
    assert line.endswith(
        f"An I/O limit allows the cgroup {group.split('/')[-1]} 6 writes a second on sdb and 5 MiB of reads "
        "a second on sda."
    )


def cpu(folder, periods, throttled):
    return {f"{folder}/cpu.stat": f"nr_periods {periods}\nnr_throttled {throttled}\n"}


@pytest.mark.parametrize("group", [UNIT, "system.slice"])
@pytest.mark.parametrize("version", [1, 2])
@pytest.mark.parametrize("throttled", [1, 19])
def test_a_cpu_limit_is_shown_only_while_it_throttles(host, version, group, throttled):
    host.use_cgroups(version)
    folder = f"sys/{group}" if version == 2 else f"sys/cpu/{group}"
    files = (
        {"cpu.max": "5000 100000"}
        if version == 2
        else {"cpu.cfs_quota_us": 5000, "cpu.cfs_period_us": 100000}
    )
    host.write({f"{folder}/{name}": text for name, text in files.items()} | cpu(folder, 5000, 4000))
    host.write({"sys/cpu/cpu.cfs_quota_us": -1, "sys/cpu/cpu.cfs_period_us": 100000})
    line = f"A limit of 0.05 CPUs throttles the cgroup {group.split('/')[-1]} in 95 % of the time slices."
    assert host.lines(cpu(folder, 5020, 4000 + throttled)) == [line] * (throttled > 1)


@pytest.mark.parametrize("group", [UNIT, "system.slice"])
@pytest.mark.parametrize(("cache", "is_shown"), [(2, True), (50, False)])
@pytest.mark.parametrize("limit", ["memory.max", "memory.high", "memory.limit_in_bytes"])
def test_a_memory_limit_is_shown_unless_unused_cache_fills_it(host, limit, group, cache, is_shown):
    is_v1 = limit == "memory.limit_in_bytes"
    host.use_cgroups(1 if is_v1 else 2)
    folder, used = (f"sys/memory/{group}", "usage_in_bytes") if is_v1 else (f"sys/{group}", "current")
    host.write({"sys/memory/memory.limit_in_bytes": 9223372036854771712})
    host.write({f"{folder}/{limit}": 100 * MIB, f"{folder}/memory.{used}": 99 * MIB})
    host.write({f"{folder}/memory.stat": f"{'total_' * is_v1}inactive_file {cache * MIB}\n"})
    line = f"Memory use is at 97 % of the limit of 100 MiB for the cgroup {group.split('/')[-1]}."
    assert host.lines() == [line] * is_shown


def test_cache_counts_if_the_server_waits_for_memory(host):
    files = {
        "memory.max": 2048 * MIB,
        "memory.current": 2048 * MIB,
        "memory.stat": f"inactive_file {900 * MIB}",
    }
    host.write({f"sys/{UNIT}/{name}": text for name, text in files.items()} | pressure("memory", 60))
    assert "100 % of the limit of 2.0 GiB" in host.lines()[0]


def test_open_files_near_their_limit_are_shown(host):
    host.write({f"proc/7/fd/{number}": "" for number in range(9)})
    assert host.lines() == ["The server has 9 open files, and its limit is 10."]


@pytest.mark.parametrize("count", [8, 10])
def test_open_files_near_their_limit_are_shown_at_once_even_without_a_problem(host, monkeypatch, count):
    host.write({f"proc/7/fd/{number}": "" for number in range(count)})
    monkeypatch.setattr(HostChanges, "read", lambda *_, **__: [])
    diagnosis, began = Diagnosis(ClusterContext(HealthView("ok", ()), ()), is_troubled=False), host.clock.now
    found = ServerProcess(host.root / "proc/7", [], 0.0, is_paused=False, listens=True)
    diagnosis.read_host(HostService("vault", [], found), with_journal=False)
    shown = io.StringIO()
    Console(file=shown).print(*diagnosis.answer("", is_brief=True))
    assert ("has 10 open files" in shown.getvalue(), diagnosis.has_problem) == (count == 10, count == 10)
    assert host.clock.now == began


def test_a_process_that_ends_meanwhile_gets_no_line(host):
    (host.root / "proc/7").rename(host.root / "ended")
    assert host.lines() == []


def test_a_read_that_hangs_does_not_hang_the_command(host, monkeypatch):
    released = threading.Event()
    monkeypatch.setattr(process_lines, "measure", lambda *_: released.wait())
    monkeypatch.setattr(process_lines, "SECONDS", 0)
    monkeypatch.setattr(programs, "TIMEOUT", 0.01)
    assert host.lines() == ["Can't measure the server's process within 0.01 s."]
    released.set()


@pytest.mark.parametrize(("lower", "higher"), [("memory.max", "memory.high"), ("memory.high", "memory.max")])
def test_the_lower_of_two_memory_limits_counts(host, lower, higher):
    files = {lower: 100 * MIB, higher: 400 * MIB, "memory.current": 99 * MIB}
    host.write({f"sys/{UNIT}/{name}": text for name, text in files.items()})
    assert host.lines() == ["Memory use is at 99 % of the limit of 100 MiB for the cgroup vault.service."]
