"""The recipes of docs/operations.md on Consul and Nomad: first with a step that fails, and then to their end.

They run in a shell without ``set -e`` or ``pipefail``, as when a person pastes them.
"""

import re
import shlex
from contextlib import ExitStack
from typing import NamedTuple

import pytest
import yaml

from lab.machines import booted, on_workstation
from lab.waiting import require, within
from lab.walkthrough import (
    INSTALL,
    JOIN_FILE,
    RELOAD,
    clusters_on,
    delivered,
    monitoring,
    scrape_job,
    set_up,
    until_scraped,
    write_job,
)
from tests.systems.backup_job import SERVICE, steps_of_backup
from tests.systems.manual import ROOT
from tests.systems.recipes import BACKUP, WRITE_PROBE_BY_HAND, recipe
from tests.systems.setup_hosts import api_of, copy_of, tokens

pytestmark = [pytest.mark.part("year"), pytest.mark.usefixtures("namespaces")]

AS_PASTED = "set +eu +o pipefail\n"
SETTLED = 90.0
"""Seconds in which a ticket would arrive: a minute for its check, and Alertmanager's wait."""
OPERATIONS = (ROOT / "docs/operations.md").read_text()


class Pasted(NamedTuple):
    has_failed: bool
    output: str


class Site:
    """Three hosts with servers and sidecars, a spare one, and one for Prometheus."""

    def __init__(self, machines, cluster):
        *self.hosts, self.spare, self.prometheus = self.machines = machines
        self.cluster, self.first, self.system = cluster, machines[0], cluster.servers[0].system
        self.no_token = {next(name for name in self.first.variables if name.endswith("_TOKEN")): None}

    def paste(self, commands, unreachable=None):
        """Run commands on the workstation, whose shell must survive them."""
        others = " ".join(each.name for each in self.hosts[1:])
        reachable = [each for each in self.machines if each is not unreachable]
        output = on_workstation(f"{AS_PASTED}{commands.replace('n2 n3', others)}echo status=$?", reachable)
        return Pasted(re.search(r"status=(\d+)", output)[1] != "0", output)

    def follow(self, commands):
        result = self.paste(commands)
        assert not result.has_failed, result.output

    def loop_stops_at_unreachable_host(self, commands):
        """It is not the last host, whose status a plain loop would return."""
        result = self.paste(commands, unreachable=self.hosts[1])
        assert (result.has_failed, f"FAILED on {self.hosts[1].name}" in result.output) == (True, True)

    def of_system(self, blocks):
        (block,) = (each for each in blocks if f"{self.system} acl " in each)
        return block

    def until_well(self):
        for host in self.hosts:
            require(f"{host.name} is well", lambda host=host: not host.sh("raft-exporter doctor").returncode)

    def versions_of(self, name):
        return {copy_of(host, name) for host in self.hosts}

    def write_probe(self):
        turn_on, on_others = recipe("With setup")
        self.first.run(turn_on, "y\n")
        self.loop_stops_at_unreachable_host(on_others)
        self.follow(on_others)
        assert all(api_of(host)["write_probe"] for host in self.hosts)
        self.until_well()

        (turn_off,), by_hand = (
            recipe("Turn off the write probe"),
            self.of_system(recipe(*WRITE_PROBE_BY_HAND)),
        )
        for host in self.hosts:
            host.run(turn_off)
            assert "write_probe" not in api_of(host)
            self.until_well()
        read_only = by_hand.replace(" policy-write-probe.hcl", "")
        show = {"consul": "consul acl policy read -name", "nomad": "nomad acl policy info"}[self.system]
        for commands, variables in ((read_only, self.no_token), (read_only.replace("/opt", "/lost"), {})):
            assert self.first.sh(AS_PASTED + commands, **variables).returncode
            assert "raft-exporter/probe" in self.first.run(f"{show} raft-exporter")
        self.first.run(read_only)
        assert "raft-exporter/probe" not in self.first.run(f"{show} raft-exporter")

    def renew_token(self):
        create, distribute = recipe("Renew the token")
        old = self.versions_of("node.token")
        output = self.first.run(create, "y\n")
        self.loop_stops_at_unreachable_host(distribute)
        self.until_well()
        self.follow(distribute)
        self.first.run(re.search(r"revoke the old one:\n(.+)", output)[1])
        (new,) = self.versions_of("node.token")
        assert (new in old, (self.first.root / JOIN_FILE).exists()) == (False, False)

    def renew_certificates(self):
        copy, distribute = recipe("Renew the CA or the client certificate")
        old = self.versions_of("ca.pem") | self.versions_of("client.pem")
        for change in ("add_authority", "renew", "drop_old_authorities"):
            getattr(self.cluster.certificates, change)()
            for host in self.hosts:
                self.cluster.reload_on(host)
                self.cluster.until_healthy()
            if change == "add_authority":  # step 1 was left out, so there is no join file
                result = self.paste(distribute)
                assert (result.has_failed, "but it is empty" in result.output) == (True, True)
            self.first.run(copy)
            self.loop_stops_at_unreachable_host(distribute)
            self.follow(distribute)
        (authority,), (client,) = self.versions_of("ca.pem"), self.versions_of("client.pem")
        assert old.isdisjoint({authority, client})

    def overrides(self):
        section = OPERATIONS.partition("\n## Overrides")[2].partition("\n#")[0]
        set_, list_, clear = re.findall(r"(?m)^\$ (.+)", section)
        first, second, third = self.hosts
        unprivileged = "cd /; setpriv --reuid 65534 --regid 65534 --clear-groups"
        for refused in (f"{unprivileged} {set_}", set_.replace(" n2 ", " n9 ")):
            assert first.sh(refused).returncode
            assert "disk swap" not in first.run(list_)
        names = ", ".join(rf"{each.name}\S*" for each in self.hosts)
        assert re.search(f"It is active at the sidecars of {names}", first.run(set_))
        assert "disk swap" in third.run(list_)
        third.run(clear)
        require("all have cleared it", lambda: all("disk swap" not in h.run(list_) for h in (first, second)))

    def replace_host(self, job):
        join, wait, remove = recipe("Add or replace a host")
        self.spare.run(INSTALL)
        early = self.paste(join)
        assert (early.has_failed, "found no running" in early.output) == (True, True)
        self.cluster.add_on(self.spare)
        self.follow(join)
        old, self.hosts[2] = self.hosts[2], self.spare
        write_job(self.prometheus, job.replace(old.address, self.spare.address))
        self.prometheus.run(RELOAD)
        self.follow(wait)
        self.cluster.remove_from(old)
        self.follow(remove)
        assert not (self.first.root / JOIN_FILE).exists()

    def back_up(self):
        install, token, start = steps_of_backup(self.cluster, self.system)
        self.first.run(install)
        assert self.first.sh(AS_PASTED + token + start, **self.no_token).returncode
        assert "has failed" in self.first.run(f"journalctl --unit {SERVICE}")
        assert self.first.run("find /var/backups/raft /var/lib/prometheus/node-exporter -type f") == ""
        self.first.run(token + start)
        assert len(self.first.run("ls /var/backups/raft").split()) == 1

    def uninstall(self):
        remove, _, read_token, *revocations, purge = recipe("Uninstall")
        stop_timer, _, delete_job = recipe("Remove the backup job", BACKUP)
        (silence,) = re.findall(r"\$ (amtool silence .*removed.*)", (ROOT / "docs/alerting.md").read_text())
        silence = silence.replace("orders", "prod")
        self.prometheus.run(f"{silence} --alertmanager.url=http://127.0.0.1:9093")
        write_job(self.prometheus, "")
        self.prometheus.run(RELOAD)
        for host in self.hosts:
            host.run(remove)
        revoke, before = self.of_system(revocations), tokens(self.cluster.leader())
        # With a wrong file, the token stays valid. Its policy must then stay too, for the next attempt.
        wrong = "token=00000000-0000-0000-0000-00000000dead\n"
        assert self.first.sh(AS_PASTED + wrong + revoke).returncode
        assert self.first.sh(AS_PASTED + read_token + revoke, **self.no_token).returncode
        self.first.run(read_token + revoke)
        self.first.run(stop_timer + revoke.replace("raft-exporter", "raft-backup") + delete_job)
        assert tokens(self.cluster.leader()) == before - 2
        assert "raft-" not in self.first.run(f"{self.system} acl policy list")
        for host in self.hosts:
            host.run(purge)
            left = "find /etc /opt /usr/local/bin /var/lib -name 'raft-exporter*' -o -name 'raft-backup?*'"
            assert host.run(f"{left} | grep -v ^/var/lib/systemd || true") == ""
        assert len(self.first.run("ls /var/backups/raft").split()) == 1
        self.remove_rules_and_routes()

    def remove_rules_and_routes(self):
        host, (rules, routes) = self.prometheus, recipe("Remove the rules and the routes")
        host.run("echo 'rule_files: [' > /etc/prometheus/prometheus.yml")
        assert host.sh(AS_PASTED + rules).returncode
        assert host.run("ls /etc/prometheus/raft")
        host.run(f"echo '{{}}' > /etc/prometheus/prometheus.yml\n{rules}")
        require("no rule is loaded", lambda: "Raft" not in host.run("curl -sf localhost:9090/api/v1/rules"))
        general = yaml.safe_dump({"route": {"receiver": "company"}, "receivers": [{"name": "company"}]})
        host.run(f"echo {shlex.quote(general)} > /etc/prometheus/alertmanager.yml\n{routes}")
        status = "curl -sf localhost:9093/api/v2/status"
        require("no route is loaded", lambda: "Raft" not in host.run(status))
        assert host.run("find /etc/prometheus -name 'raft*'") == ""


@pytest.mark.parametrize("system", ["consul", "nomad"])
def test_each_recipe_shows_a_failed_step_and_can_then_be_finished_without_a_notification(system, tmp_path):
    with ExitStack() as stack:
        machines = stack.enter_context(booted(5, tmp_path, system))
        (cluster,) = stack.enter_context(clusters_on(machines[:3], tmp_path, system))
        site = Site(machines, cluster)
        site.first.run(f"ln -s {cluster.servers[0].binary()} /usr/bin")
        job = scrape_job(set_up(*site.hosts, options=" --no-write-probe"))
        site.prometheus.run(INSTALL)
        receiver = stack.enter_context(monitoring(site.prometheus, job, files_from=site.first))
        until_scraped(site.prometheus)
        for work, *arguments in (
            (site.overrides,),
            (site.write_probe,),
            (site.renew_token,),
            (site.renew_certificates,),
            (site.replace_host, job),
            (site.back_up,),
        ):
            work(*arguments)
            site.until_well()
        assert within(SETTLED, lambda: delivered(receiver)) is None
        site.uninstall()
        assert not delivered(receiver)
