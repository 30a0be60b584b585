"""A person on call for a secured cluster, for the tests of the runbook and of Recovery."""

import os
import re
import shlex
import sqlite3
import subprocess
import time
from contextlib import closing

import yaml
from msgspec.structs import replace

from lab import losses
from lab.guide import GUIDE
from lab.monitoring import Alerting
from lab.network import SIDECAR_PORT
from lab.programs import find
from lab.servers.cluster import Cluster
from lab.servers.variants import VARIANTS
from lab.timeline import Timeline
from lab.waiting import PATIENCE, require, within
from raft_exporter.config.secret_dir import WEB_TOKEN

PAGE = "RaftDataLost"
DIRECT, SCRAPED = "prod", "scraped"
"""The label ``cluster`` differs between the two ways to Alertmanager, so the receiver gets both copies."""
PAGED_WITHIN = 40.0
"""Seconds from the new leader to the page, with a scrape and an evaluation of the rules."""
SHARED_WITHIN = 6.0
"""Seconds in which the sidecars read an index, and share it."""
TICKETS_WITHIN = 100.0
"""Seconds after which a ticket about a consequence would have arrived."""
WRONG_ADVICE = re.compile(r"(?i)\b(disks?|tokens?|settings?|MTU)\b")


class Operator:
    """Has a healthy cluster with some data, runs commands, and gets the notifications."""

    def __init__(self, system, home, **variant):
        self._timeline = Timeline(home.path / "operator.log")
        self.cluster = cluster = Cluster(system, replace(VARIANTS["getting-started"], **variant), home.path)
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

    def run_on_file(self, *arguments):
        """Return the output of a command that asks no sidecar."""
        output = subprocess.check_output([*self.cluster.exporter, *arguments], text=True, timeout=PATIENCE)
        self._timeline.say(f"$ {arguments[0]}\n{output}")
        return output

    def type(self, server, commands, folder=None):
        """Run commands of the manual against a server."""
        typed = re.sub(r"(?m)^vault ", f"{server.program} ", commands)
        result = losses.shell(server, typed, folder)
        self._timeline.say(f"{server.name}$ {typed}: {result.returncode}\n{result.stdout}{result.stderr}")
        return result

    def amtool(self, command):
        """Run a command of the manual for both copies of the alerts, and return its output."""
        _, *arguments = shlex.split(
            command.replace(f"cluster={DIRECT}", f"""'cluster=~"{DIRECT}|{SCRAPED}"'""")
        )
        words = [find("amtool"), f"--alertmanager.url={self._alerting.alertmanager_url}", *arguments]
        output = subprocess.check_output(words, text=True, timeout=PATIENCE)
        self._timeline.say(f"$ {command}\n{output}")
        return output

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
            views = (self.cluster.sidecars[each.id].view() for each in self.cluster.servers)
            return [view["health"] if view else {} for view in views]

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


def stored_identity(server):
    """Return the identity of the data that a server's sidecar has stored. None if it has none."""
    with closing(sqlite3.connect(f"file:{server.store}/raft-exporter.db?mode=ro", uri=True)) as database:
        return database.execute("SELECT max(json_extract(value, '$.identity[0]')) FROM history").fetchone()[0]


def text_of(alert):
    parts = ("summary", "description") if alert.status == "firing" else ("resolution",)
    return " ".join([f"{alert.name}:", *(alert.annotations.get(part, "") for part in parts)])
