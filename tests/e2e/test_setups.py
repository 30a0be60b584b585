"""One real cluster, scraped with the target labels of other sites, up to the receivers of Alertmanager."""

import json
import re
import subprocess
import threading
from contextlib import ExitStack
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
import requests
import yaml

from lab.monitoring import ADDED_LABEL, Monitoring, with_added_label
from lab.programs import find
from lab.raftnodes.answers import metrics_text
from lab.raftnodes.cluster import Cluster, Settings
from raft_exporter.demo.cluster import until
from raft_exporter.demo.monitoring import Watch, shipped_rules
from raft_exporter.demo.receiver import Receiver
from tests.e2e.runner import TIMEOUT

pytestmark = pytest.mark.lab


def quicker(rules):
    """Shorten the waits, but no range: the rules must also work while the machine is busy."""
    rules = re.sub(r"interval: (\d+m|\d\ds)", "interval: 3s", rules)
    rules = re.sub(r"keep_firing_for: \w+", "keep_firing_for: 1s", rules)
    return re.sub(r" for: [15]m", " for: 20s", rules)


def on_a_slow_engine(rules):
    """Evaluate each group once a minute, as managed services do, and add a label to each result."""
    return with_added_label(re.sub(r"interval: \w+", "interval: 60s", quicker(rules)))


class Replay(BaseHTTPRequestHandler):
    """Serves metrics that were recorded earlier."""

    def do_GET(self):
        self.send_response(200)
        self.send_header("Content-Type", "text/plain; version=0.0.4")
        self.end_headers()
        self.wfile.write(self.server.texts[self.path].encode())

    def log_message(self, *_):
        pass


class Site:
    """A cluster, and a Prometheus with the external label ``cluster`` that reads its targets from a file."""

    def __init__(self, home, stack, change):
        self.cluster = stack.enter_context(Cluster(home, settings=Settings(store="bolt")))
        self.receiver = stack.enter_context(Receiver())
        self.replay = stack.enter_context(ThreadingHTTPServer(("127.0.0.1", 0), Replay))
        self.replay.texts = {}
        threading.Thread(target=self.replay.serve_forever).start()
        stack.callback(self.replay.shutdown)
        routes = {
            "route": {"receiver": "all", "group_by": ["..."], "group_wait": "0s", "group_interval": "1s"}
            | {"routes": [{"matchers": ["namespace=secrets"], "receiver": "team"}]},
            "receivers": [
                {"name": each, "webhook_configs": [{"url": self.receiver.url}]} for each in ("all", "team")
            ],
        }
        watch = Watch({}, shipped_rules(home, change), alertmanager=yaml.safe_dump(routes))
        self.monitoring, self._file, self.targets = Monitoring(home, watch), home / "targets.json", {}
        config = yaml.safe_load((home / "prometheus.yml").read_text())
        config["global"] |= {
            "scrape_interval": "3s",
            "scrape_timeout": "3s",
            "external_labels": {"cluster": "west"},
        }
        files = {"files": [str(self._file)], "refresh_interval": "1s"}
        config["scrape_configs"] = [{"job_name": "pods", "file_sd_configs": [files]}]
        (home / "prometheus.yml").write_text(yaml.safe_dump(config))
        stack.enter_context(self.monitoring)
        until("Prometheus answers", self.monitoring.ready, TIMEOUT)
        self.until_online()

    def until_online(self):
        until("all members are online", self.cluster.all_online, TIMEOUT)

    def scrape(self, key, **labels):
        """Add the sidecars as targets. A label can contain ``{node}``."""
        self.targets[key] = [
            {
                "targets": [sidecar.address],
                "labels": {name: text.format(node=node) for name, text in labels.items()},
            }
            for node, sidecar in self.cluster.sidecars.items()
        ]

    def scrape_recording(self, key, nodes, ids="n", **labels):
        """Add targets that always answer as these sidecars do now."""
        self.targets[key] = []
        for node in nodes:
            path = f"/{key}/{node}"
            self.replay.texts[path] = re.sub(
                r'"n(\d)"', rf'"{ids}\1"', metrics_text(self.cluster.sidecars[node])
            )
            own = {"__metrics_path__": path, "instance": f"{key}-{node}"}
            self.targets[key].append(
                {"targets": [f"127.0.0.1:{self.replay.server_port}"], "labels": labels | own}
            )

    def publish(self):
        draft = self._file.with_suffix(".new")
        draft.write_text(json.dumps([group for each in self.targets.values() for group in each]))
        draft.replace(self._file)

    def until_found(self, query):
        return until(query, lambda: self.monitoring.query(query), TIMEOUT)

    def notified(self, cluster):
        """Return the receiver and the alert of all notifications about a cluster."""
        return [
            (each.receiver, alert)
            for each in list(self.receiver.notifications)
            for alert in each.alerts
            if alert.labels["cluster"] == cluster
        ]

    def until_notified(self, name, cluster):
        def found():
            return [
                each for each in self.notified(cluster) if (each[1].name, each[1].status) == (name, "firing")
            ]

        return until(f"{name} of {cluster}", found, TIMEOUT)[0]


@pytest.fixture(scope="module")
def site(alerting_parts, tmp_path_factory, pytestconfig):
    """Return the site after n2 and then n3 died, and the targets of the cluster ``evicted`` are gone."""
    is_slow = pytestconfig.getoption("--slow-engine")
    with ExitStack() as stack:
        site = Site(tmp_path_factory.mktemp("setups"), stack, on_a_slow_engine if is_slow else quicker)
        site.scrape(
            "labelled", cluster="labelled", name="host-{node}", role="server", peer="x", id="y", check="z"
        )
        site.scrape("namespace", cluster="vault", namespace="secrets")
        site.scrape_recording("staging", site.cluster.nodes, cluster="vault", namespace="staging")
        site.scrape("shared", cluster="shared")
        site.scrape_recording("billing", site.cluster.nodes, ids="b", cluster="shared")
        site.scrape("evicted", cluster="evicted", instance="pod-{node}")
        site.scrape_recording("old", ["n1"], cluster="replaced")
        site.scrape_recording("new", site.cluster.nodes, cluster="replaced")
        site.publish()
        site.until_found("count(group by (cluster, namespace) (raft_cluster_witness == 4)) == 6")
        site.until_found('raft_cluster_leader_term{cluster="labelled", raft_peer=~"n."} > 0')
        site.cluster.nodes["n2"].kill()
        _, alert = site.until_notified("RaftQuorumAtRisk", "labelled")
        if is_slow:
            assert site.monitoring.intervals() == {60}
            assert alert.labels.items() >= ADDED_LABEL.items()
        site.cluster.nodes["n3"].kill()
        site.until_notified("RaftTooManyReporters", "replaced")
        site.until_notified("RaftQuorumLost", "evicted")
        del site.targets["evicted"]
        site.replay.texts["/old/n1"] = "not metrics"
        site.publish()
        yield site
        assert site.monitoring.failing_rules() == []


def test_the_target_labels_name_and_role_change_no_alert(site):
    _, alert = site.until_notified("RaftQuorumAtRisk", "labelled")
    assert alert.labels["missing"] == "n2"
    assert alert.labels.keys().isdisjoint({"peer", "name"})
    assert "host-" not in str(alert)
    assert "peer" not in site.until_notified("RaftQuorumLost", "labelled")[1].labels


def test_a_notification_has_names_cause_first_step_address_and_links_that_work(site):
    texts = site.until_notified("RaftQuorumAtRisk", "labelled")[1].annotations
    assert texts["summary"].startswith("west/labelled: One more failure stops writes. n2 is down.")
    assert f"Start n2 ({site.cluster.nodes['n2'].address})" in texts["description"]
    assert texts["runbook_url"].endswith("#raftquorumatrisk")
    assert 'id="raftquorumatrisk"' in requests.get(texts["runbook_url"], timeout=TIMEOUT).text
    assert (
        requests.get(texts["dashboard_url"], timeout=TIMEOUT).headers["Content-Type"].startswith("text/html")
    )


def test_a_label_that_two_clusters_share_is_named_and_hides_no_lost_quorum(site):
    site.until_notified("RaftQuorumLost", "shared")
    _, alert = site.until_notified("RaftTooManyReporters", "shared")
    assert "share this label" in alert.annotations["description"]
    assert not {each.name for _, each in site.notified("shared")} & {"RaftSplitBrain", "RaftStaleLeader"}


def test_a_notification_reaches_the_team_of_its_namespace_and_names_the_external_cluster(site):
    receiver, alert = site.until_notified("RaftQuorumLost", "vault")
    assert (receiver, alert.labels["external_cluster"]) == ("team", "west")
    assert alert.annotations["summary"].startswith("west/secrets/vault: ")
    assert {each.labels["namespace"] for _, each in site.notified("vault")} == {"secrets"}


def test_a_cluster_without_targets_pages_until_a_silence_ends_its_alerts(site):
    site.until_notified("RaftNoReporters", "evicted")
    assert site.monitoring.query('ALERTS{alertname="RaftQuorumLost", cluster="evicted"}')
    url = site.monitoring.alertmanager_url
    command = [find("amtool"), "silence", "add", f"--alertmanager.url={url}"]
    matchers = ["--duration=2h", "--comment=removed", 'alertname=~"Raft.+"', "cluster=evicted"]
    subprocess.run([*command, "--author=eve", *matchers], check=True, capture_output=True)
    wanted = {"silenced": "false", "filter": "cluster=evicted"}
    assert requests.get(f"{url}/api/v2/alerts", params=wanted, timeout=TIMEOUT).json() == []


def test_the_sidecar_of_a_replaced_host_is_named_and_has_no_alert_after_it_stopped(site):
    _, alert = site.until_notified("RaftTooManyReporters", "replaced")
    assert "Stop the sidecars of replaced hosts" in alert.annotations["description"]
    site.until_found('up{cluster="replaced", instance="old-n1"} == 0')
    site.until_found('absent(ALERTS{cluster="replaced"})')


def test_the_sidecar_of_a_removed_node_loses_its_vote_and_has_no_alert_after_it_stopped(site):
    for node in ("n2", "n3"):
        site.cluster.nodes[node].start()
    site.until_online()
    removed = site.cluster.followers()[0]
    removed.kill()
    site.cluster.leader().call("POST", "/remove", {"id": removed.id}, TIMEOUT)
    site.until_found('count(raft_cluster_witness{namespace="secrets"} >= 3) == 2')
    site.cluster.sidecars[removed.id].stop()
    site.until_found('up{namespace="secrets"} == 0')
    site.until_found(f'absent(raft_cluster_peer{{namespace="secrets", raft_peer="{removed.id}"}})')
    site.until_found('absent(ALERTS{alertname="RaftExporterDown", namespace="secrets"})')
