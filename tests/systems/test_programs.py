"""Real clusters of the described programs, with the commands of docs/systems.md.

Each server has two sidecars: one with ``--system``, and one that only knows the Raft addresses.
"""

import os
import re
import signal
import time
from contextlib import suppress
from pathlib import Path

import pytest

from lab.disk import Disk, require_disks
from lab.network import SIDECAR_PORT, Network, inside
from lab.programs import find
from lab.servers.described import PROGRAMS, Host
from raft_exporter.config.programs import PROGRAMS as DESCRIBED
from raft_exporter.demo.cluster import Process, SidecarProcess, until

PAGE = (Path(__file__).parents[2] / "docs" / "systems.md").read_text()
COMMANDS = dict(re.findall(r"^raft-exporter run --system (\w+)(.*)", PAGE, re.MULTILINE))
(BY_FLAGS,) = re.findall(r"^raft-exporter run (--raft .*)", PAGE, re.MULTILINE)
PATIENCE = 90.0
HARMLESS = {"peer_offline", "peer_stalled", "quorum_at_risk", "peer_flapping", "leader_unstable"}
"""The checks that the failure of one member can raise."""


class Cluster:
    """Three servers with their sidecars. Members are positions, since each set of sidecars has its ids."""

    def __init__(self, name, network, home, disks):
        self.program = program = PROGRAMS[name]
        self.hosts = [Host(f"n{each}", network.address(each)) for each in (1, 2, 3)]
        self.servers, self.described, self.by_flags = [], [], []
        for number, (host, disk) in enumerate(zip(self.hosts, disks, strict=True), 1):
            place = {"host": host.ip, "before": network.command(number, ())}
            flags = ["--system", name, *self._flags(COMMANDS[name], host)]
            flags += [each.format(ip=host.ip) for each in program.telemetry]
            if number == 3 and flags == ["--system", name]:
                flags = []  # it finds the program
            self.described.append(
                home.run(SidecarProcess(host.name, SIDECAR_PORT, flags, home.path, **place))
            )
            flags = [*self._flags(BY_FLAGS, host), "--sidecars", f"http://{{host}}:{SIDECAR_PORT + 1}"]
            sidecar = SidecarProcess(f"{host.name}-flags", SIDECAR_PORT + 1, flags, home.path, **place)
            self.by_flags.append(home.run(sidecar))
            command = network.command(number, program.start(host, self.hosts, disk.path))
            self.servers.append(home.run(Process(host.name, command, home.path / f"{host.name}.log")))
            until(
                "the server has started",
                lambda: program.started in self.servers[-1].log.read_text(),
                PATIENCE,
            )
        self.sidecars = [*self.described, *self.by_flags]

    def _flags(self, text, own):
        text = re.sub(r"--raft [\d.]+", f"--raft {own.ip}", text).replace(
            ":7000", f":{self.program.raft_port}"
        )
        return re.sub(r"=10\.0\.0\.(\d)", lambda host: f"={self.hosts[int(host[1]) - 1].ip}", text).split()

    def wait(self, what, sidecars, is_shown):
        """Wait until the view of all these sidecars shows something."""
        began = time.monotonic()
        until(what, lambda: all((view := each.view()) and is_shown(view) for each in sidecars), PATIENCE)
        print(f"{time.monotonic() - began:5.1f} s  {what}")  # noqa: T201

    def until_state(self, state, *positions):
        """Wait until all sidecars report this state for some members, and the others as online."""
        expected = {each.ip: state if at in positions else "online" for at, each in enumerate(self.hosts)}
        self.wait(
            f"{state} {positions}",
            self.sidecars,
            lambda view: {each.address.partition(":")[0]: each.state for each in view.members} == expected,
        )

    def leader(self, *but):
        """Wait until the sidecars of the other members name the same leader. Return its position."""
        ids = [self.program.id.format(name=each.name, ip=each.ip) for each in self.hosts]
        asked = [each for at, each in enumerate(self.described) if at not in but]

        def agreed():
            leaders = {view and view.node.leader for view in (each.view() for each in asked)}
            return len(leaders) == 1 and leaders & {each for at, each in enumerate(ids) if at not in but}

        return ids.index(until("one leader", agreed, PATIENCE).pop())

    def until_healthy(self):
        """Wait until all members are online and have caught up, and no check is active. Return the leader."""

        def runs():
            for server in self.servers:
                if not server.running and self.program.ends_with_leadership:
                    server.start()
            views = (each.view() for each in self.described)
            return all(each and each.node.leader for each in views)

        until("each server has a leader", runs, PATIENCE)
        self.until_state("online")
        self.wait("no problem", self.sidecars, has_only_earlier_faults)
        # The leader retries a member only seconds after its return. A fault meanwhile would be a second one.
        self.wait("caught up", self.described, has_equal_logs)
        return self.leader()

    def complaints(self):
        """Return the failed checks of ``doctor``."""
        return [
            each for sidecar in self.sidecars for each in sidecar.client.checkup().checks if each.ok is False
        ]

    def raised(self):
        """Return the checks that any sidecar has raised."""
        return {
            event.check for each in self.sidecars for event in each.client.events(0, 1000, None).entries
        } - {
            None,
            "",
        }


def kill(server):
    """Kill a server, and then its plugins, as a service manager does."""
    group = server.pid
    server.kill()
    with suppress(ProcessLookupError):
        os.killpg(group, signal.SIGKILL)


def has_only_earlier_faults(view):
    """A member that the test has hit four times is flapping, and puts the quorum at risk for five minutes."""
    active = checks(view).keys() - {"leader_unstable"}
    return not active or ("peer_flapping" in active and active <= {"peer_flapping", "quorum_at_risk"})


def has_equal_logs(view):
    """A program that does not show its log counts as caught up."""
    return len({each.last_log_index for each in view.members} - {None}) <= 1


def checks(view):
    return {each.check: each for each in view.health.checks}


@pytest.fixture
def network(namespaces, tmp_path):
    """A host for each server, and one more on which the test runs."""
    with Network(4) as network, inside(network.namespace(4)):
        yield network


@pytest.fixture
def disks(network, tmp_path):
    require_disks()
    disks = [Disk(tmp_path / f"disk{each}", mebibytes=256) for each in (1, 2, 3)]
    for each in disks:
        each.mount()
    yield disks
    for each in disks:
        each.unmount()


@pytest.fixture(params=PROGRAMS)
def name(request, monkeypatch):
    binary = Path(find(PROGRAMS[request.param].binary))
    monkeypatch.setenv("PATH", f"{os.environ['PATH']}:{binary.parent}")
    return request.param


def test_each_described_program_has_a_command_and_a_real_cluster():
    assert DESCRIBED.keys() == COMMANDS.keys() == PROGRAMS.keys()


@pytest.mark.part("other")
def test_the_documented_commands_detect_each_fault(name, network, disks, home):
    cluster = Cluster(name, network, home, disks)
    servers = cluster.servers
    leader = cluster.until_healthy()
    cluster.wait("writes", cluster.described, lambda view: view.health.status == "ok")
    until("doctor has no complaint", lambda: not cluster.complaints(), PATIENCE)

    for is_leader in (False, True):
        for fail, state, repair in (
            (kill, "offline", Process.start),
            (Process.freeze, "stalled", Process.thaw),
        ):
            victim = leader if is_leader else (leader + 1) % 3
            fail(servers[victim])
            cluster.until_state(state, victim)
            cluster.leader(victim)
            cluster.until_state("offline", victim)
            repair(servers[victim])
            leader = cluster.until_healthy()
    for server in servers:
        server.stop(patience=30)
        cluster.until_state("offline", servers.index(server))
        server.start()
        leader = cluster.until_healthy()
    assert cluster.raised() <= HARMLESS | {"no_leader"}

    lost = [at for at in range(3) if at != leader]
    for at in lost:
        kill(servers[at])
    cluster.wait("quorum lost", cluster.sidecars, lambda view: "quorum_lost" in checks(view))
    for at in lost:
        servers[at].start()
    leader = cluster.until_healthy()

    if write := cluster.program.write:
        if helper := cluster.program.helper:
            command = network.command(4, helper(cluster.hosts, home.path))
            home.run(Process("helper", command, home.path / "helper.log"))
        until("a write", lambda: write(cluster.hosts[leader].ip), PATIENCE)
        with disks[leader].hanging():
            assert not write(cluster.hosts[leader].ip)
            cluster.wait("leader stalled", cluster.described, lambda view: "leader_stalled" in checks(view))
            if cluster.program.telemetry:
                cluster.wait("writes are unknown", cluster.by_flags, lambda view: view.health.writes is None)
            else:
                cluster.wait(
                    "it may lead", cluster.by_flags, lambda view: "no writes" in str(view.health.checks)
                )
        cluster.until_healthy()
