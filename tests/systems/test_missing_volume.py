"""Hosts boot without their data volumes, under systemd. The runbook leads back to a cluster with all data."""

from contextlib import ExitStack, contextmanager

import pytest

from lab.disk import Disk, require_disks
from lab.losses import missing, write
from lab.machines import booted
from lab.timeline import Timeline
from lab.waiting import require
from lab.walkthrough import INSTALL, clusters_on, monitoring, scrape_job, set_up, until_scraped
from tests.systems.recipes import recipe

pytestmark = [pytest.mark.part("other"), pytest.mark.usefixtures("namespaces")]

ENABLE = """printf '[Install]\\nWantedBy=multi-user.target\\n' >> /etc/systemd/system/{0}.service
systemctl enable {0}"""
MISSING = "missing its data volume"


class Site:
    """Three hosts whose data is on a volume, in a folder that their sidecars may not enter."""

    def __init__(self, system, hosts, home):
        self.system, self.hosts, self.data = system, hosts, f"/opt/{system}/data"
        self.volumes = {host: home / f"volume-{host.name}" for host in hosts}
        self.say = Timeline(home / "timeline.log").say
        self.cluster = self.receiver = None

    def leader(self):
        return require(
            "a leader", lambda: next((each for each in self.cluster.servers if each.leads()), None)
        )

    def write_fstab(self, host, options):
        host.run(f"echo {self.volumes[host]} {self.data} none {options} 0 0 > /etc/fstab")

    def reboot(self, *hosts, with_volume):
        self.say(f"reboot {[each.name for each in hosts]}, {with_volume=}")
        for host in hosts:
            self.write_fstab(host, "bind" if with_volume else "bind,noauto")
            host.sh("systemctl reboot")
        for host in hosts:
            host.boot_again()

    def unseal(self, *hosts):
        """Send the key until each server is unsealed, as a patch job does. Then wait until all vote."""
        for server in (self.cluster.nodes[host.name] for host in hosts):
            if server.has_seal:
                body = {"key": server.unseal_key}
                require(
                    f"{server.name} is unsealed",
                    lambda server=server, body=body: not server.call("PUT", "/v1/sys/unseal", body)["sealed"],
                    3.0,
                )
        for host in hosts:
            address = host.address
            require(f"{host.name} votes", lambda address=address: self.leader().members().get(address))

    def until_answer(self, host, member, words, *, is_yes):
        """Wait until the sidecar on ``host`` gives such an answer about the restart of ``member``."""

        def ask():
            result = host.sh(f"raft-exporter safe-to-restart {member.address}")
            text = " ".join((result.stdout + result.stderr).split())
            self.say(f"{host.name} about {member.name}: {text}")
            return (result.returncode == 0) is is_yes and words in text

        require(f"{words!r} about {member.name}", ask, 5.0)

    def until_all_may_restart(self):
        for host in self.hosts:
            self.until_answer(host, host, "stored and applied", is_yes=True)

    def alerts(self, receiver, status):
        sent = (each for each in [*self.receiver.notifications] if each.receiver == receiver)
        return [alert for each in sent for alert in each.alerts if alert.status == status]

    def until_sent(self, receiver, status, count=1):
        """Return the text of the first notification about a volume, when so many have arrived."""

        def find():
            found = [each for each in self.alerts(receiver, status) if "volume" in str(each.annotations)]
            return len({str(each.labels) for each in found}) >= count and found[0].annotations

        found = require(f"{receiver}, {status}: {count} about a volume", find, seconds=300.0)
        self.say(f"{receiver}, {status}: {found}")
        return f"{found['summary']} {found['description']}"

    def repair(self, host):
        """Follow the runbook for a server that has joined the cluster without its volume."""
        host.run("raft-exporter maintenance start --wait 150s --for 15m")
        for block in recipe("If a data volume is missing", "alerts"):
            host.run(block.replace("vault", self.system))
        host.run(f"systemctl start {self.system}")
        self.unseal(host)


def _keep_id(server):
    """Without a ``node_id``, an empty Vault gets a new id, and can't join at the address of the old one."""
    if server.has_seal:
        server.storage["node_id"] = server.name


@contextmanager
def site_of(system, home):
    require_disks()
    with ExitStack() as stack:
        for number in (1, 2, 3):
            disk = Disk(home / f"volume-n{number}", mebibytes=1024)
            stack.callback(disk.unmount)
            disk.mount()
        *hosts, prometheus = stack.enter_context(booted(4, home, system))
        site = Site(system, hosts, home)
        for host in hosts:
            site.write_fstab(host, "bind")
            host.run(f"mkdir -p {site.data}; chmod 700 /opt/{system}; mount {site.data}")
        (site.cluster,) = stack.enter_context(clusters_on(hosts, home, system, prepare=_keep_id))
        job = scrape_job(set_up(*hosts, options=" --restart-time 45s"))
        for host, server in zip(hosts, site.cluster.servers, strict=True):
            host.run(ENABLE.format(system))
            server.stop()  # this ends only its placeholder, which would delay the shutdown
        prometheus.run(INSTALL)
        site.receiver = stack.enter_context(monitoring(prometheus, job, files_from=hosts[0]))
        until_scraped(prometheus)
        site.until_all_may_restart()
        yield site


@pytest.mark.parametrize("system", ["vault", "consul"])
def test_a_missing_volume_stops_the_patch_job_and_its_repair_keeps_all_data(system, tmp_path):
    with site_of(system, tmp_path) as site:
        first, *others = site.hosts
        keys = write(site.leader(), "before", 20)
        site.reboot(first, with_volume=False)
        if system == "vault":
            page = site.until_sent("pager", "firing")
            assert MISSING in page
            assert page.index("mount the volume") < page.index("unseal")
        site.unseal(first)
        for host in site.hosts:
            site.until_answer(host, others[0], MISSING, is_yes=False)
        site.until_answer(first, first, "This is a repair", is_yes=True)
        assert "copy its data directory" in site.until_sent("ticket", "firing")

        site.say("a mount under the running server repairs nothing")
        first.run(f"mount {site.data}")
        require("the new cause", lambda: "was started before" in first.sh("raft-exporter health").stdout, 3.0)
        site.until_answer(others[0], others[0], MISSING, is_yes=False)
        first.run(f"umount {site.data}")  # this would fail if the server used the volume

        site.say("the job ignores the refusal, so the newest writes are on no volume")
        for host in others:
            site.reboot(host, with_volume=False)
            site.unseal(host)
        keys += write(site.leader(), "without", 20)
        for host in site.hosts:
            site.repair(host)
        site.until_all_may_restart()
        site.until_sent("ticket", "resolved")
        site.reboot(*site.hosts, with_volume=True)
        site.unseal(*site.hosts)
        assert not missing(site.leader(), keys)
        site.until_all_may_restart()

        site.say("a person accepts the change")
        site.reboot(first, with_volume=False)
        site.unseal(first)
        site.until_answer(others[0], others[0], MISSING, is_yes=False)
        assert "no data volume is missing here" in others[0].sh("raft-exporter accept-loss --volume").stderr
        site.say(first.run("raft-exporter accept-loss --volume; systemctl restart raft-exporter"))
        site.until_all_may_restart()
        assert "RaftDataLost" not in {each.name for each in site.alerts("pager", "firing")}
