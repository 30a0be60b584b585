"""Secured servers lose committed data, and an operator follows RaftDataLost in docs/alerts.md."""

import os
import re
import sqlite3
import subprocess
import time
from contextlib import closing

import pytest
import yaml

from lab import losses
from lab.guide import GUIDE
from lab.monitoring import Alerting
from lab.network import SIDECAR_PORT
from lab.servers.cluster import Cluster
from lab.servers.variants import VARIANTS
from lab.timeline import Timeline
from lab.waiting import PATIENCE, require, within
from raft_exporter.cli.host_setup.files import WEB_TOKEN

pytestmark = pytest.mark.part("other")

PAGE = "RaftDataLost"
DIRECT, SCRAPED = "prod", "scraped"
"""The label ``cluster`` differs between the two ways to Alertmanager, so the receiver gets both copies."""
PAGED_WITHIN = 40.0
"""Seconds from the new leader to the page, with a scrape and an evaluation of the rules."""
SHARED_WITHIN = 6.0
"""Seconds in which the sidecars read an index, and share it."""
TICKETS_WITHIN = 100.0
"""Seconds after which a ticket about a consequence would have arrived."""
WRONG_ADVICE = re.compile(r"(?i)\b(disks?|(?<!old management )tokens?|settings?|MTU)\b")


class Operator:
    """Has a healthy cluster with some data, runs commands, and gets the notifications."""

    def __init__(self, system, home):
        self._timeline = Timeline(home.path / "operator.log")
        self.cluster = cluster = Cluster(system, VARIANTS["getting-started"], home.path)
        targets = {SCRAPED: [f"{each.host}:{SIDECAR_PORT}" for each in cluster.servers]}
        self._alerting = home.run(Alerting(home.path, targets, interval=f"{GUIDE.scrape_interval}s"))
        home.run(cluster)
        for sidecar in cluster.sidecars.values():
            direct = {"alertmanager": {"urls": [self._alerting.alertmanager_url]}}
            sidecar.config.write_text(yaml.safe_dump(yaml.safe_load(sidecar.config.read_text()) | direct))
            sidecar.stop()
            sidecar.start()
        self.keys = losses.write(cluster.leader(), "old", 20)
        require("the rules see all voters", lambda: self._alerting.sees_whole(SCRAPED))
        self.until_healthy()
        # A new sidecar needs two readings, two seconds apart, until it knows which data it watches.
        require("the sidecars know the data", lambda: all(map(stored_identity, cluster.servers)))

    def run(self, server, *arguments):
        words = [*self.cluster.exporter, *arguments, "--url", self.cluster.sidecars[server.id].url]
        token = (self.cluster.home / WEB_TOKEN).read_text()
        variables = os.environ | {"RAFT_EXPORTER_TOKEN": token, "COLUMNS": "1000"}
        result = subprocess.run(
            words, env=variables, capture_output=True, text=True, timeout=PATIENCE, check=False
        )
        self._timeline.say(
            f"{server.name}$ {' '.join(arguments)}: {result.returncode}\n{result.stdout}{result.stderr}"
        )
        return result

    def print_notifications(self):
        for each in self._alerting.notifications:
            for alert in each.alerts:
                at = time.strftime("%T", time.localtime(each.at))
                self._timeline.say(f"at {at}, {alert.labels['cluster']}, {alert.status}: {text_of(alert)}")

    def heard(self, status, since=0.0):
        """Return the alerts with this status that the receiver got, each with its time."""
        later = (each for each in self._alerting.notifications if each.at >= since)
        return [(each.at, alert) for each in later for alert in each.alerts if alert.status == status]

    def until_healthy(self):
        def verdicts():
            return [view["health"] if view else {} for view in self.cluster.views().values()]

        assert within(PATIENCE, lambda: all(each.get("status") == "ok" for each in verdicts())), verdicts()

    def expect_page(self, status, since, seconds):
        """Wait for the page through Prometheus, and directly. Return the text of the later one."""

        def both():
            pages = [(at, alert) for at, alert in self.heard(status, since) if alert.name == PAGE]
            return {alert.labels["cluster"] for _, alert in pages} == {DIRECT, SCRAPED} and pages

        pages = within(seconds, both)
        assert pages, f"expected {PAGE} as {status} on both ways within {seconds:g} s"
        self._timeline.say(f"{status} after {', '.join(f'{at - since:.0f} s' for at, _ in pages)}")
        return text_of(pages[-1][1])

    def expect_refusals(self, servers):
        """While the page is open, no view is healthy, and no command allows a restart."""
        for server in servers:
            assert "Healthy" not in self.run(server, "status").stdout
            assert self.run(server, "safe-to-restart").returncode == 1
        assert self.run(servers[0], "maintenance", "start", "--wait", "1s").returncode == 1

    def expect_no_wrong_advice(self, since):
        time.sleep(max(0.0, since + TICKETS_WITHIN - time.time()))
        others = [text_of(alert) for _, alert in self.heard("firing", since) if alert.name != PAGE]
        assert [text for text in others if WRONG_ADVICE.search(text)] == []

    def expect_rescued(self, keys):
        """The cluster has these keys, and the sidecars' old token works."""
        assert losses.missing(require("a leader", self.cluster.leader), keys) == []
        self.until_healthy()


@pytest.fixture
def operator(system, home):
    operator = Operator(system, home)
    yield operator
    operator.print_notifications()


def stored_identity(server):
    """Return the identity of the data that a server's sidecar has stored. None if it has none."""
    with closing(sqlite3.connect(f"file:{server.store}/raft-exporter.db?mode=ro", uri=True)) as database:
        return database.execute("SELECT max(json_extract(value, '$.identity[0]')) FROM history").fetchone()[0]


def text_of(alert):
    parts = ("summary", "description") if alert.status == "firing" else ("resolution",)
    return " ".join([f"{alert.name}:", *(alert.annotations.get(part, "") for part in parts)])


@pytest.mark.parametrize("log", ["young", "compacted", "shorter"])
@pytest.mark.parametrize("system", ["consul", "nomad"])
def test_a_foreign_leader_pages_and_the_rescue_keeps_all_data(operator, log):
    """``log`` describes the log of the cluster. A young one is still longer than the foreign one."""
    cluster = operator.cluster
    if log == "compacted":
        losses.compact_logs(cluster)
    first = cluster.leader()
    with losses.foreign_leader(cluster, longer_log=log == "shorter") as foreign:
        began = time.time()
        losses.merge(cluster, foreign)
        require("clients get the foreign data", lambda: first.read("foreign-0"))
        page = operator.expect_page("firing", began, PAGED_WITHIN)
        assert foreign.name in page or foreign.host in page
        assert "-stale" in page
        operator.expect_refusals(cluster.servers)
        assert "-stale" in operator.run(first, "recovery-plan").stdout
        operator.expect_no_wrong_advice(began)
        snapshots = list(filter(None, map(losses.save_stale_snapshot, cluster.servers)))
        assert snapshots
    if log != "compacted":  # a short log can't overwrite a compacted one
        losses.Rebuild(cluster).restore(snapshots[0])
    operator.expect_rescued(operator.keys)
    if log == "young":  # the last message takes over a minute
        operator.expect_page("resolved", began, PATIENCE)


@pytest.mark.parametrize("system", ["vault", "openbao"])
def test_a_new_cluster_at_the_old_addresses_pages_until_the_volumes_are_back(operator):
    began = time.time()
    rebuild = losses.Rebuild(operator.cluster)
    operator.expect_page("firing", began, PAGED_WITHIN)
    operator.expect_refusals(operator.cluster.servers)
    operator.run(operator.cluster.servers[0], "recovery-plan")
    operator.expect_no_wrong_advice(time.time())
    rebuild.undo()
    operator.expect_rescued(operator.keys)


@pytest.mark.parametrize("system", ["vault", "openbao"])
def test_an_announced_recovery_does_not_page_but_old_servers_that_take_over_do(operator):
    cluster = operator.cluster
    *old, recovered = cluster.servers
    recovered.kill()
    losses.write(require("a leader", cluster.leader), "lost", 30)
    time.sleep(SHARED_WITHIN)
    for server in old:
        server.kill()
    time.sleep(SHARED_WITHIN)
    assert operator.run(recovered, "accept-loss", "--announce").returncode == 0
    losses.recover_alone(cluster, recovered)
    time.sleep(PAGED_WITHIN)  # the log is still shorter than that of the old servers
    keys = operator.keys + losses.write(recovered, "recovered", 100)
    time.sleep(SHARED_WITHIN)
    assert PAGE not in {alert.name for _, alert in operator.heard("firing")}

    began = time.time()
    cluster.keep_data(old)
    cluster.repair()
    require("an old server takes over", lambda: not recovered.leads() and any(each.leads() for each in old))
    assert losses.missing(cluster.leader(), keys[-1:])
    operator.expect_page("firing", began, PAGED_WITHIN)
    operator.expect_refusals(cluster.servers)
    operator.run(recovered, "recovery-plan")

    for server in (recovered, *old):
        server.stop(patience=30)
    losses.recover_alone(cluster, recovered)
    for server in old:
        server.wipe()
        cluster.join(server, recovered)
    cluster.until_healthy()
    assert operator.run(recovered, "accept-loss", "--reason", "rescued").returncode == 0
    operator.expect_rescued(keys)
    assert "still lost" in operator.expect_page("resolved", began, PATIENCE)


@pytest.mark.parametrize("system", ["vault", "openbao", "consul", "nomad"])
def test_an_announced_restore_into_a_new_cluster_does_not_page(operator):
    cluster = operator.cluster
    backup = cluster.leader().save_snapshot()
    losses.write(cluster.leader(), "lost", 100)
    assert operator.run(cluster.servers[0], "accept-loss", "--announce", "--reason", "drill").returncode == 0
    assert within(SHARED_WITHIN, lambda: "drill" in operator.run(cluster.servers[1], "events").stdout)
    rebuild = losses.Rebuild(cluster, for_restore=True)
    time.sleep(PAGED_WITHIN)
    rebuild.restore(backup)
    assert losses.missing(cluster.leader(), operator.keys) == []
    operator.until_healthy()
    time.sleep(PAGED_WITHIN)
    assert PAGE not in {alert.name for _, alert in operator.heard("firing")}
