"""An upgrade that stops halfway, with real nodes, and a real Prometheus with the rules of the last release.

The versions see each other as silent. No page may be lost, and no yes to a restart may be harmful. A page may
come twice, and restarts may be refused.
"""

import time

import pytest
import requests

from lab.monitoring import Monitoring
from lab.programs import find
from lab.raftnodes.cluster import Settings
from lab.releases import LAST_RELEASE
from raft_exporter.demo.cluster import SidecarProcess, until
from raft_exporter.demo.monitoring import Watch
from tests.integration.scrape import PATIENCE
from tests.upgrade.side_by_side import RUN_PACKAGE
from tests.upgrade.sidecars import ROOT

STAYS = 30.0
"""Seconds for which a test watches that an answer does not change."""


class Upgrade:
    """Three nodes whose sidecars begin with the last release."""

    def __init__(self, home, release):
        find("prometheus")
        self._home, self.cluster = home, home.nodes(Settings())
        self._sidecars = {node: self._start(node, release) for node in self.cluster.nodes}
        watch = Watch({"prod": self.cluster.targets}, [release / "rules/raft.alerts.yml"], interval="2s")
        self._monitoring = home.run(Monitoring(home.path, watch))
        until("Prometheus scrapes all sidecars", lambda: self._monitoring.targets_up() == 3, PATIENCE)
        until("all members are online", self.cluster.all_online, PATIENCE)
        until("each member may restart", lambda: self.may_restart() == self.cluster.nodes.keys(), PATIENCE)
        self.leader, self.followers = self.cluster.leader(), self.cluster.followers()

    def upgrade(self, *nodes):
        """Replace the sidecars of some nodes, one after the other. They keep their databases."""
        for node in nodes:
            self._sidecars[node.id].stop()
            self._sidecars[node.id] = self._start(node.id, ROOT)
            until("the sidecar answers", self._sidecars[node.id].view, PATIENCE)

    def may_restart(self):
        """Return the members whose restart any sidecar calls safe."""
        return {
            peer
            for sidecar in self._sidecars.values()
            for peer in self.cluster.nodes
            if requests.get(f"{sidecar.url}/api/v1/safe-to-restart/{peer}", timeout=10).json().get("safe")
        }

    def pages(self):
        firing = self._monitoring.query('ALERTS{alertstate="firing", severity="critical"}')
        return {each.labels["alertname"] for each in firing}

    def until_page(self, name):
        until(f"{name} fires", lambda: name in self.pages(), PATIENCE)

    def _start(self, node, package):
        path, urls = self._home.path, {each: sidecar.url for each, sidecar in self.cluster.sidecars.items()}
        flags = [f"--config={path / node}.sidecar.yml", f"--observer=unix:{path / node}.sock"]
        flags += [f"--store={path / node}.db", *(f"--sidecars={each}={url}" for each, url in urls.items())]
        port, program = self.cluster.sidecars[node].port, ("-c", RUN_PACKAGE, str(package))
        return self._home.run(SidecarProcess(node, port, flags, path, program))


@pytest.fixture
def site(released, home):
    return Upgrade(home, released(LAST_RELEASE))


def stays(condition):
    end = time.monotonic() + STAYS
    while time.monotonic() < end:
        assert condition()
        time.sleep(1)


@pytest.mark.parametrize("upgraded", ["leader", "followers"])
def test_only_one_member_may_restart_and_a_stalled_leader_pages_from_its_lone_sidecar(site, upgraded):
    site.upgrade(*([site.leader] if upgraded == "leader" else site.followers))
    until("the old reports have expired", lambda: site.may_restart() <= {site.leader.id}, PATIENCE)
    stays(lambda: site.may_restart() <= {site.leader.id} and not site.pages())
    site.leader.fault("log", "stall")
    site.leader.put("key", "value", timeout=0.5)
    site.until_page("RaftLeaderStalled")
    assert site.may_restart() <= {site.leader.id}


@pytest.mark.parametrize("last", ["leader", "dead"])
def test_the_page_for_a_dead_server_stays_during_the_upgrade_and_the_next_failure_pages(site, last):
    dead, other = site.followers
    dead.kill()
    site.until_page("RaftQuorumAtRisk")
    site.upgrade(other, dead if last == "leader" else site.leader)
    stays(lambda: site.may_restart() <= {dead.id} and "RaftQuorumAtRisk" in site.pages())
    other.kill()
    site.until_page("RaftQuorumLost")
