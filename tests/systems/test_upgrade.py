"""An upgrade from the last release and its rollback, host by host, on a secured Vault under systemd."""

import json
import shutil

import pytest

from lab.machines import booted, released_package
from lab.releases import LAST_RELEASE
from lab.waiting import require, within
from lab.walkthrough import DOCTOR, INSTALL, clusters_on, monitoring, scrape_job, set_up, until_scraped
from raft_exporter import __version__
from tests.systems.setup_hosts import CONFIG

pytestmark = [pytest.mark.part("year"), pytest.mark.usefixtures("namespaces")]

SETTLED = 90.0
"""Seconds in which a ticket would arrive: a minute for its check, and Alertmanager's wait."""


def install(host, package, version):
    shutil.copy(package, host.root / "root/next.deb")
    host.run("apt install --yes --allow-downgrades ./next.deb")
    require(
        f"{host.name} runs {version}", lambda: f'"{version}"' in host.sh("raft-exporter status --json").stdout
    )


def events_on(host):
    return [json.loads(line) for line in host.run("raft-exporter events --json --limit 1000").splitlines()]


def heard(receiver):
    return [
        (each.receiver, alert.name, alert.status) for each in receiver.notifications for alert in each.alerts
    ]


def test_a_server_that_dies_during_the_upgrade_pages_once_and_a_host_can_roll_back(tmp_path):
    with booted(4, tmp_path, "vault") as machines, clusters_on(machines[:3], tmp_path, "vault") as (cluster,):
        *hosts, prometheus = machines
        (built,) = (prometheus.root / "root").glob("*.deb")
        present, released = shutil.copy(built, tmp_path / "present.deb"), released_package(tmp_path)
        for host in machines:
            host.run("rm raft-exporter_*.deb")
            shutil.copy(released, host.root / "root")
        job = scrape_job(set_up(*hosts, options=" --write-probe"))
        for host in hosts:
            host.run(
                f"sed -i 's/restart_time: 5m/restart_time: 45s/' /{CONFIG}; systemctl reload raft-exporter"
            )
        prometheus.run(INSTALL)  # the rules and the Alertmanager file are those of the release
        with monitoring(prometheus, job) as receiver:
            until_scraped(prometheus)
            first, second, third = hosts
            install(first, present, __version__)
            server = cluster.nodes[third.name]
            third.run("systemctl kill --signal KILL vault")
            require("a page", lambda: heard(receiver))
            for host in (second, third):
                install(host, present, __version__)

            server.stop()
            server.start()
            cluster.unseal([server])
            require("the page resolves", lambda: len(heard(receiver)) > 1, seconds=300)
            events = events_on(first)
            install(first, released, LAST_RELEASE)
            assert events_on(first)[: len(events)] == events
            within(SETTLED, lambda: len(heard(receiver)) > 2)

        assert heard(receiver) == [("pager", "RaftQuorumAtRisk", state) for state in ("firing", "resolved")]
        assert receiver.notifications[-1].alerts[0].annotations["resolution"].endswith("All voters work.")
        for host in hosts:
            host.run(DOCTOR)
