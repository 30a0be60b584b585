"""A year in an hour: the recipes of docs/operations.md, word for word, under systemd and with a writer."""

import re
import shutil
from contextlib import ExitStack, closing

import pytest

from lab.machines import booted, on_workstation, released_package
from lab.timeline import Timeline
from lab.waiting import require, within
from lab.walkthrough import (
    INSTALL,
    RELOAD,
    RULES,
    clusters_on,
    delivered,
    monitoring,
    scrape_job,
    set_up,
    write_job,
)
from lab.writer import Writer
from raft_exporter import __version__
from tests.systems.recipes import recipe

pytestmark = [pytest.mark.part("year"), pytest.mark.usefixtures("namespaces")]

SETTLED = 90.0
"""Seconds in which a ticket would arrive: a minute for its check, and Alertmanager's wait."""
PAGED_WITHIN = 400.0
"""Seconds, with the restart time of five minutes."""


class Site:
    """Three hosts with the servers of some systems, a spare one, and one for Prometheus."""

    def __init__(self, machines, clusters, writers):
        *self.hosts, self.spare, self.prometheus = machines
        self.machines, self.clusters, self.writers = machines, clusters, writers
        self.first = self.hosts[0]

    def servers_on(self, host):
        return [(each, each.nodes[host.name]) for each in self.clusters]

    def on_workstation(self, commands):
        return on_workstation(
            commands.replace("n2 n3", " ".join(each.name for each in self.hosts[1:])), self.machines
        )

    def upgrade(self, package):
        for host in (*self.hosts, self.prometheus):
            host.run("rm raft-exporter_*.deb")
            shutil.copy(package, host.root / "root")
            assert __version__ in host.run(f"{INSTALL}raft-exporter --version").splitlines()[-1]
        self.prometheus.run(RULES.splitlines()[0] + f"\n{RELOAD}")

    def turn_on_write_probe(self):
        first, others = recipe("With setup")
        self.first.run(first, "y\n")
        self.on_workstation(others)

    def replace_host(self, job):
        join, wait, remove = recipe("Add or replace a host")
        old = self.hosts.pop()
        for cluster, writer in zip(self.clusters, self.writers, strict=True):
            writer.add(cluster.add_on(self.spare))
        self.hosts.append(self.spare)
        self.spare.run(INSTALL)
        self.on_workstation(join)
        write_job(self.prometheus, job.replace(old.address, self.spare.address))
        self.prometheus.run(RELOAD)
        self.on_workstation(wait)
        for (cluster, server), writer in zip(self.servers_on(old), self.writers, strict=True):
            writer.remove(server)
            cluster.remove_from(old)
        self.on_workstation(remove)

    def renew_token(self):
        create, distribute = recipe("Renew the token")
        output = self.first.run(create, "y\n")
        self.on_workstation(distribute)
        commands = re.findall(r"revoke the old one:\n(.+)", output)
        assert len(commands) == len(self.clusters)
        self.first.run("\n".join(commands))

    def renew_certificates(self):
        """The client certificate changes together with those of the servers."""
        copy, distribute = recipe("Renew the CA or the client certificate")
        for change in ("add_authority", "renew", "drop_old_authorities"):
            for cluster in self.clusters:
                getattr(cluster.certificates, change)()
                for host in self.hosts:
                    cluster.reload_on(host)
                    cluster.until_healthy()
            self.first.run(copy)
            self.on_workstation(distribute)

    def reboot_all(self):
        script, at_end = recipe("Reboot all hosts")
        _, reboot = script.strip().splitlines()  # the first line checks Consul's configuration
        for host in sorted(self.hosts, key=lambda host: self.servers_on(host)[0][1].leads()):
            for _, server in self.servers_on(host):
                server.stop()  # this ends only its placeholder, which would delay the shutdown
            assert "can be restarted" in host.sh(reboot).stdout
            host.boot_again()
            for cluster, server in self.servers_on(host):
                server.start()
                cluster.unseal([server])
        self.hosts[0].run(at_end.replace("n3", self.hosts[-1].name))

    def uninstall(self):
        remove, _, read_token, *revocations, purge = recipe("Uninstall")
        for host in self.hosts:
            host.run(remove)
        for cluster, server in self.servers_on(self.first):
            folder = f"/{server.system}" if len(self.clusters) > 1 else ""
            read = read_token.replace("/node.token", f"{folder}/node.token")
            (revoke,) = (each for each in revocations if f"\n{server.program} " in each)
            token = {name: self.first.run(f"{read}echo $token").strip() for name in server.headers}
            self.first.run(read + revoke)
            path = "/v1/auth/token/lookup-self" if server.has_seal else "/v1/acl/token/self"
            assert not cluster.leader().session.get(cluster.leader().url + path, headers=token).ok
        for host in self.hosts:
            host.run(purge)
            assert host.sh("ls -d /{etc,opt,run,var/lib}/raft-exporter*").stdout == ""


@pytest.mark.parametrize("systems", [["vault"], ["consul", "nomad"]], ids=" and ".join)
def test_a_year_of_routine_work_sends_nothing_and_a_dead_server_still_pages(systems, tmp_path):
    with ExitStack() as stack:
        machines = stack.enter_context(booted(5, tmp_path, *systems))
        clusters = stack.enter_context(clusters_on(machines[:3], tmp_path, *systems))
        timeline, writes = Timeline(tmp_path / "timeline.log"), []
        writers = [stack.enter_context(closing(Writer(writes, timeline))) for _ in clusters]
        site = Site(machines, clusters, writers)
        for cluster, writer in zip(clusters, writers, strict=True):
            site.first.run(f"ln -s {cluster.servers[0].binary()} /usr/bin")
            for server in cluster.servers:
                writer.add(server)
        (package,), released = (site.spare.root / "root").glob("*.deb"), released_package(tmp_path)
        for host in (*site.hosts, site.prometheus):
            host.run("rm raft-exporter_*.deb")
            shutil.copy(released, host.root / "root")
        job = scrape_job(set_up(*site.hosts))
        site.prometheus.run(INSTALL)
        receiver = stack.enter_context(monitoring(site.prometheus, job))

        for work, *arguments in (
            (site.upgrade, package),
            (site.turn_on_write_probe,),
            (site.replace_host, job),
            (site.renew_token,),
            (site.renew_certificates,),
            (site.reboot_all,),
        ):
            timeline.say(work.__name__)
            work(*arguments)
        assert within(SETTLED, lambda: delivered(receiver)) is None
        assert sum(each.acknowledged for each in writes) > 0.8 * len(writes)
        for host in site.hosts:
            for system in systems:
                host.run(f"raft-exporter doctor --system {system}")

        timeline.say("kill a server")
        site.hosts[1].run(f"systemctl kill --signal KILL {systems[-1]}")
        sent = require("a page", lambda: delivered(receiver), seconds=PAGED_WITHIN)
        assert [(to, alert) for to, alert, _ in sent] == [("pager", "RaftQuorumAtRisk")]
        timeline.say("uninstall")
        site.uninstall()
