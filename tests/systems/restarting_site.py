"""Hosts with systemd whose servers restart and reboot, while a writer measures the pauses."""

import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, contextmanager
from itertools import pairwise

from lab.machines import booted
from lab.timeline import Timeline
from lab.waiting import require
from lab.walkthrough import clusters_on, scrape_job, set_up
from lab.writer import Writer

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
    """Some hosts, each with a server of each system, and a writer through each server."""

    def __init__(self, machines, clusters, timeline, pool):
        self.pool = pool
        """Its threads must outlast the hosts, because a host ends with the thread that has started it."""
        self.hosts, self.clusters, self.timeline = machines, clusters, timeline
        self.units = " ".join(each.kind.program for each in clusters)
        self.writes = {each: [] for each in clusters}
        self.scrape_job = ""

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
def site_of(systems, home, count=3):
    with ExitStack() as stack:
        pool = stack.enter_context(ThreadPoolExecutor(count))
        machines = stack.enter_context(booted(count, home, *systems))
        clusters = stack.enter_context(clusters_on(machines, home, *systems))
        site = Site(machines, clusters, Timeline(home / "timeline.log"), pool)
        site.scrape_job = scrape_job(set_up(*machines, options=" --no-write-probe"))
        for cluster in clusters:
            writer = stack.enter_context(closing(Writer(site.writes[cluster], site.timeline)))
            for host, server in zip(machines, cluster.servers, strict=True):
                host.run(AS_PACKAGED.format(server.program))
                server.stop()  # this ends only its placeholder, which would delay the shutdown
                writer.add(server)
        site.until_safe()
        yield site
