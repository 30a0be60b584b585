"""The unit that lets each stop wait for its turn, and the patch loop, under systemd and with a writer."""

import json
import re
import shlex
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, contextmanager
from itertools import pairwise

import pytest

from lab.machines import booted, on_workstation
from lab.timeline import Timeline
from lab.waiting import require, within
from lab.walkthrough import clusters_on, set_up
from lab.writer import Writer
from tests.systems.recipes import recipe

pytestmark = [pytest.mark.part("year"), pytest.mark.usefixtures("namespaces")]

AT_ONCE = 30.0
"""Seconds for a stop that does not wait for a turn, on a busy machine."""
ELECTION = 30.0
"""The longest pause of the writes for one election, on a busy machine."""
OFF = 10.0
"""Seconds for which a host is off in a reboot."""
AS_PACKAGED = """mkdir -p /var/log/journal; journalctl --flush; cd /etc/systemd/system
printf 'Restart=on-failure\\n[Install]\\nWantedBy=multi-user.target\\n' >> {0}.service
systemctl enable {0}"""
SAFE = "raft-exporter safe-to-restart --wait 20s"


class Site:
    """Three hosts, each with a server of each system, and a writer through each server."""

    def __init__(self, machines, clusters, timeline, pool):
        self.pool = pool
        """Its threads must outlast the hosts, because a host ends with the thread that has started it."""
        self.hosts, self.clusters, self.timeline = machines, clusters, timeline
        self.units = " ".join(each.kind.program for each in clusters)
        self.writes = {each: [] for each in clusters}

    def pid_of(self, host, unit):
        return host.run(f"systemctl show --property MainPID --value {unit}").strip()

    def unseal(self, host):
        """Wait until the servers of a host answer, and unseal them as a person would."""
        for cluster in self.clusters:
            server = cluster.nodes[host.name]
            if server.has_seal:
                body = {"key": server.unseal_key}
                require(
                    f"{host.name} is unsealed",
                    lambda server=server, body=body: not server.call("PUT", "/v1/sys/unseal", body)["sealed"],
                )

    def restart(self, host):
        before = [self.pid_of(host, unit) for unit in self.units.split()]
        host.run(f"systemctl restart --no-block {self.units}")
        for unit, pid in zip(self.units.split(), before, strict=True):
            require(
                f"{unit} restarts on {host.name}",
                lambda unit=unit, pid=pid: self.pid_of(host, unit) not in {pid, "0"},
                seconds=500.0,
            )
        self.timeline.say(f"  {host.name} has restarted")
        self.unseal(host)

    def reboot(self, host):
        host.sh("systemctl reboot")
        self.boot_again(host)

    def boot_again(self, host):
        require(f"{host.name} shuts down", lambda: not host.running, seconds=500.0)
        self.timeline.say(f"  {host.name} is off")
        host.power_off()
        time.sleep(OFF)
        host.power_on()
        self.unseal(host)

    def on_all(self, work):
        list(self.pool.map(work, self.hosts))

    def until_safe(self):
        for host in self.hosts:
            require(f"{host.name} may restart", lambda host=host: not host.sh(SAFE).returncode, 3.0)

    @contextmanager
    def measured(self, what, longest=ELECTION):
        """Record the longest pause of each cluster's writes during some work, which must end healthy."""
        self.timeline.say(what)
        began = time.time()
        yield
        self.until_safe()
        for cluster, writes in self.writes.items():
            times = sorted(each.ended for each in [*writes] if each.acknowledged and each.ended > began)
            pause = max(b - a for a, b in pairwise([began, *times, time.time()]))
            took = time.time() - began
            self.timeline.say(f"{what}, {cluster.kind.program}: longest pause {pause:.1f} s of {took:.0f} s")
            assert pause < longest

    def stops_at_once(self, host, command):
        began = time.monotonic()
        host.run(command)
        self.timeline.say(f"  {command} on {host.name}: {time.monotonic() - began:.1f} s")
        assert time.monotonic() - began < AT_ONCE


@contextmanager
def site_of(systems, home):
    with ExitStack() as stack:
        pool = stack.enter_context(ThreadPoolExecutor(3))
        machines = stack.enter_context(booted(3, home, *systems))
        clusters = stack.enter_context(clusters_on(machines, home, *systems))
        site = Site(machines, clusters, Timeline(home / "timeline.log"), pool)
        set_up(*machines, options=" --no-write-probe")
        for cluster in clusters:
            writer = stack.enter_context(closing(Writer(site.writes[cluster], site.timeline)))
            for host, server in zip(machines, cluster.servers, strict=True):
                host.run(AS_PACKAGED.format(server.program))
                server.stop()  # this ends only its placeholder, which would delay the shutdown
                writer.add(server)
        site.until_safe()
        yield site


def enable(site):
    (command,) = recipe("Let each stop wait for its turn")
    for host in site.hosts:
        for unit in site.units.split():
            host.run(command.replace("consul", unit))


def recover(site):
    """Destroy two hosts, and follow ``recovery-plan`` on the third."""
    (survivor, *lost), unit = site.hosts, site.units
    for host in lost:
        host.power_off()
    names = " ".join(each.address for each in lost)
    plan = require(
        "a plan",
        lambda: re.search(
            r"(?s)write this to\s+(\S+):\s+(\[.*\])",
            survivor.sh(f"raft-exporter recovery-plan {names}").stdout,
        ),
    )
    survivor.run("raft-exporter accept-loss --announce")
    site.stops_at_once(survivor, f"systemctl stop {unit}")
    survivor.run(f"echo {shlex.quote(json.dumps(json.loads(plan[2])))} > {plan[1]}; systemctl start {unit}")
    site.unseal(survivor)


@pytest.mark.parametrize("system", ["vault", "consul"])
def test_simultaneous_stops_take_turns_and_no_repair_waits(system, tmp_path):
    with site_of([system], tmp_path) as site:
        enable(site)
        with site.measured("all restart at once"):
            site.on_all(site.restart)
        with site.measured("all reboot at once"):
            site.on_all(site.reboot)

        site.timeline.say("repair a lost quorum")
        began, (writes,) = time.time(), site.writes.values()
        recover(site)
        started = time.time()
        write = require(
            "a write", lambda: next((w for w in [*writes] if w.acknowledged and w.began > started), 0)
        )
        site.timeline.say(f"repair a lost quorum, {system}: longest pause {write.ended - began:.1f} s")
        first = site.hosts[0]
        first.run("apt purge --yes raft-exporter")
        assert site.pid_of(first, system) != "0"
        assert first.sh("ls /etc/systemd/system/*/raft-stop*").stdout == ""


def test_the_patch_loop_works_over_tls_and_only_a_useful_wait_delays_a_stop(tmp_path):
    (script,) = recipe("Patch all hosts from a workstation")
    with site_of(["nomad"], tmp_path) as site:
        addresses = " ".join(each.address for each in site.hosts)
        script = script.replace("10.0.0.1 10.0.0.2 10.0.0.3", addresses).replace("apt-get upgrade", "echo")
        program = f'cd {tmp_path}; raft-exporter() {{ {sys.executable} -m raft_exporter "$@"; }}\n'
        with site.measured("the patch loop"):
            boots = [site.pool.submit(site.boot_again, host) for host in site.hosts]
            site.timeline.note(on_workstation(program + script, site.hosts))
            for each in boots:
                each.result()

        system = site.units
        enable(site)
        first, second, third = site.hosts
        with site.measured("stops that do not wait"):
            site.stops_at_once(first, f"systemctl restart raft-stop-in-turn@{system}")
            pid = site.pid_of(first, system)
            first.run(f"kill -KILL {pid}")
            assert within(AT_ONCE, lambda: site.pid_of(first, system) not in {pid, "0"})
            assert "systemd" not in first.run("raft-exporter override list")
            site.unseal(first)
            site.until_safe()
            second.run("systemctl stop raft-exporter")
            site.stops_at_once(second, f"systemctl restart {system}")
            second.run("systemctl start raft-exporter")
            site.unseal(second)

        site.timeline.say("a stop waits beside a stopped voter, until a person ends the wait")
        third.run(f"systemctl stop {system}")
        pid = site.pid_of(first, system)
        first.run(f"systemctl restart --no-block {system}")
        assert not within(AT_ONCE, lambda: site.pid_of(first, system) != pid)
        first.run(f"systemctl kill raft-stop-in-turn@{system}")
        assert within(AT_ONCE, lambda: site.pid_of(first, system) not in {pid, "0"})
        third.run(f"systemctl start {system}")
        site.on_all(site.unseal)
        site.until_safe()
