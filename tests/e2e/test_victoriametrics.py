"""Evaluates the rules with vmalert of Debian and VictoriaMetrics, on metrics of simulated clusters."""

import re
import subprocess
import threading
import time
from contextlib import contextmanager, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
import requests
import yaml
from click.testing import CliRunner
from prometheus_client.parser import text_string_to_metric_families

from lab.programs import find
from raft_exporter.cli import main
from raft_exporter.demo.cluster import Process, ProcessGroup, until
from raft_exporter.demo.ports import free_ports
from raft_exporter.health.pipeline import HealthChecks
from raft_exporter.views.exposition import Exposition
from tests.cluster.story import N1, N2, N3, Story, answered, leading, probe, refused, status

pytestmark = pytest.mark.lab

HOST = "127.0.0.1"
HEALTHY, DEGRADED = "orders", "billing"
HISTORY = 60.0
"""Simulated seconds before the test starts. They must exceed the time that a restart may take."""
TIMEOUT = 90.0
STEP = 0.5
EXPECTED = {"RaftQuorumAtRisk": "critical"}
FAILURES = {"vmalert_alerting_rules_error", "vmalert_recording_rules_error"}
NODES = ("n1", "n2", "n3")


class SimulatedCluster:
    """Three simulated sidecars that exchange reports. n1 is the leader. ``down`` is an offline node."""

    def __init__(self, down=None):
        self._down = down
        self._stories = {server.id: Story(N1, N2, N3) for server in (N1, N2, N3)}
        self._health = {own_id: HealthChecks() for own_id in self._stories}
        for server in (N1, N2, N3):
            node = self._stories[server.id].table.node
            node.id, node.address = server.id, server.address
        self._start = time.monotonic()
        self._now = 0.0
        self._advance(HISTORY)

    def scrape(self, node):
        """Return the current metrics of the sidecar of this node."""
        self._advance(HISTORY + time.monotonic() - self._start)
        story = self._stories[node]
        exposition = Exposition(
            story.table,
            now=lambda: self._now,
            perf=time.perf_counter,
            wall=time.time,
            lag=lambda: 0.0,
            store_errors=lambda: 0,
            health=self._health[node],
        )
        return exposition.text(url=f"http://{node}:19641")

    def _advance(self, to):
        while self._now + STEP <= to:
            self._now += STEP
            for own_id, story in self._stories.items():
                story.take(*self._evidence_of(own_id), at=self._now)
            reports = {
                own_id: self._health[own_id].report(story.table, self._now)
                for own_id, story in self._stories.items()
            }
            for own_id, story in self._stories.items():
                story.take(*(each for peer, each in reports.items() if each is not None and peer != own_id))
                story.detect()
                self._health[own_id].update(story.table, self._now)

    def _evidence_of(self, own_id):
        up = [peer for peer in NODES if peer != self._down]
        evidence = [probe(peer) for peer in up]
        if self._down is not None:
            evidence.append(refused(self._down))
        if own_id == "n1":
            evidence += [leading(commit_index=10), *(answered(peer) for peer in up if peer != own_id)]
        elif own_id != self._down:
            evidence.append(status(leader="n1", commit_index=10))
        return evidence


@contextmanager
def serve_metrics(clusters):
    """Serve the metrics of all sidecars at /CLUSTER/NODE, and return the port."""
    lock = threading.Lock()

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            _, cluster, node = self.path.split("?")[0].split("/")
            with lock:
                body = clusters[cluster].scrape(node).encode()
            self.send_response(200)
            self.send_header("Content-Type", "text/plain; version=0.0.4")
            self.send_header("Content-Length", str(len(body)))
            with suppress(ConnectionError):  # on a busy machine, a scrape can time out
                self.end_headers()
                self.wfile.write(body)

        def do_POST(self):
            self.rfile.read(int(self.headers["Content-Length"]))
            self.send_response(200)
            self.end_headers()

        def log_message(self, *_):
            """Log nothing."""

    server = ThreadingHTTPServer((HOST, 0), Handler)
    thread = threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01})
    thread.start()
    try:
        yield server.server_address[1]
    finally:
        server.shutdown()
        thread.join()
        server.server_close()


def shipped_rules(*flags):
    """Return the output of ``raft-exporter rules``."""
    result = CliRunner().invoke(main, ["rules", *flags])
    assert result.exit_code == 0, result.output
    return result.stdout


def accelerated(rules):
    """Evaluate the rules every second."""
    return re.sub(r"interval: \d+s", "interval: 1s", rules)


def dry_run(vmalert, rules, path):
    path.write_text(rules)
    command = [vmalert, "-dryRun", "-loggerLevel=ERROR", f"-rule={path}"]
    return subprocess.run(command, capture_output=True, text=True, check=False, timeout=60)


class VictoriaMetrics(ProcessGroup):
    """VictoriaMetrics, which scrapes the metrics, and vmalert, which evaluates the rules."""

    def __init__(self, programs, home, port, rules):
        storage, alerts = (f"{HOST}:{port}" for port in free_ports(2))
        self._storage, self._alerts = f"http://{storage}", f"http://{alerts}"
        jobs = [
            {
                "job_name": f"{cluster}-{node}",
                "metrics_path": f"/{cluster}/{node}",
                "static_configs": [
                    {
                        "targets": [f"{HOST}:{port}"],
                        "labels": {"cluster": cluster, "instance": f"{node}.{cluster}", "job": "raft"},
                    }
                ],
            }
            for cluster in (HEALTHY, DEGRADED)
            for node in NODES
        ]
        (home / "scrape.yml").write_text(
            yaml.safe_dump({"global": {"scrape_interval": "1s"}, "scrape_configs": jobs})
        )
        (home / "rules.yml").write_text(rules)
        victoria_metrics, vmalert = programs
        flags = [
            *(f"-storageDataPath={home / 'storage'}", f"-httpListenAddr={storage}"),
            *(f"-promscrape.config={home / 'scrape.yml'}", "-search.latencyOffset=0s"),
            "-storage.cacheSizeIndexDBTagFilters=1KB",
        ]
        self._database = Process(
            "victoria-metrics", [victoria_metrics, *flags], home / "victoria-metrics.log"
        )
        flags = [
            *(f"-rule={home / 'rules.yml'}", f"-httpListenAddr={alerts}"),
            *(f"-datasource.url={self._storage}", f"-remoteRead.url={self._storage}"),
            *(f"-remoteWrite.url={self._storage}", "-remoteWrite.flushInterval=200ms"),
            f"-notifier.url=http://{HOST}:{port}/notify",
        ]
        self._vmalert = Process("vmalert", [vmalert, *flags], home / "vmalert.log")

    @property
    def processes(self):
        return [self._database, self._vmalert]

    def start(self):
        self._database.start()
        until("VictoriaMetrics answers", lambda: self._answers(self._storage), TIMEOUT)
        self._vmalert.start()
        until("vmalert answers", lambda: self._answers(self._alerts), TIMEOUT)

    def alerts(self, cluster):
        """Return the firing alerts of a cluster by name.

        The flush makes new series visible immediately instead of after 10 s.
        """
        requests.get(f"{self._storage}/internal/force_flush", timeout=5).raise_for_status()
        alerts = self._ask("/api/v1/alerts")["alerts"] or []
        return {
            each["name"]: each
            for each in alerts
            if each["state"] == "firing" and each["labels"].get("cluster") == cluster
        }

    def rules(self):
        """Return all rules with their last evaluation and error."""
        return [rule for group in self._ask("/api/v1/rules")["groups"] for rule in group["rules"]]

    def query(self, expression):
        """Return the labels of each series in the result."""
        answer = requests.post(f"{self._storage}/api/v1/query", data={"query": expression}, timeout=30)
        answer.raise_for_status()
        return [each["metric"] for each in answer.json()["data"]["result"]]

    def failures(self):
        """Return the error counters of vmalert by name and labels."""
        text = requests.get(f"{self._alerts}/metrics", timeout=5).text
        return {
            f"{sample.name} {sample.labels}": sample.value
            for family in text_string_to_metric_families(text)
            for sample in family.samples
            if sample.name in FAILURES
        }

    def _ask(self, path):
        answer = requests.get(f"{self._alerts}{path}", timeout=5)
        answer.raise_for_status()
        return answer.json()["data"]

    @staticmethod
    def _answers(url):
        with suppress(requests.RequestException):
            return requests.get(f"{url}/health", timeout=5).ok
        return False


@pytest.fixture(scope="module")
def programs():
    storage, vmalert = "victoria-metrics", "vmalert"
    return find(storage), find(vmalert)


@pytest.fixture(scope="module")
def victoriametrics(programs, tmp_path_factory):
    """Run VictoriaMetrics and vmalert until the expected alerts fire."""
    home = tmp_path_factory.mktemp("victoriametrics")
    rules = accelerated(shipped_rules("--for", "victoriametrics"))
    with (
        serve_metrics({HEALTHY: SimulatedCluster(), DEGRADED: SimulatedCluster(down="n3")}) as port,
        VictoriaMetrics(programs, home, port, rules) as running,
    ):
        until(f"{EXPECTED} in {home}", lambda: running.alerts(DEGRADED).keys() >= EXPECTED.keys(), TIMEOUT)
        yield running


def test_an_offline_member_raises_one_alert(victoriametrics):
    alerts = victoriametrics.alerts(DEGRADED)
    assert {name: alert["labels"]["severity"] for name, alert in alerts.items()} == EXPECTED
    assert alerts["RaftQuorumAtRisk"]["labels"]["missing"] == "n3"
    texts = alerts["RaftQuorumAtRisk"]["annotations"]
    assert "billing: One more failure stops writes. n3 is down." in texts["summary"]
    assert "Start n3 (10.0.0.3)" in texts["description"]
    assert "<no value>" not in str(texts)


def test_a_healthy_cluster_raises_no_alerts(victoriametrics):
    assert victoriametrics.alerts(HEALTHY) == {}


def test_all_rules_are_evaluated_without_errors(victoriametrics):
    until("every rule is evaluated", lambda: all(rule["lastEvaluation"] for rule in victoriametrics.rules()))
    assert [rule for rule in victoriametrics.rules() if rule["lastError"]] == []
    failures = victoriametrics.failures()
    assert {name.split()[0] for name in failures} == FAILURES
    assert [name for name, count in failures.items() if count] == []


def test_an_alert_with_an_added_label_still_matches_the_series_of_its_targets(victoriametrics):
    rules = shipped_rules("--for", "victoriametrics", "--alert-label", "namespace=monitoring")
    before, after = re.search(r'((?:label_replace\()+)ALERTS\{.*?\}(, "namespace".*"\))\n', rules).groups()
    alert = 'label_set(vector(1), "cluster", "c", "namespace", "monitoring")'
    matched = f'label_set(vector(1), "cluster", "c") and on (cluster, namespace) {before}{alert}{after}'
    assert victoriametrics.query(matched) == [{"cluster": "c"}]


def test_an_old_vmalert_accepts_only_the_rules_for_victoriametrics(programs, tmp_path):
    _, vmalert = programs
    accepted = dry_run(vmalert, shipped_rules("--for", "victoriametrics"), tmp_path / "victoriametrics.yml")
    assert accepted.returncode == 0, accepted.stderr
    refused = dry_run(vmalert, shipped_rules(), tmp_path / "prometheus.yml")
    if refused.returncode == 0:
        pytest.skip("this version of vmalert supports keep_firing_for")
    assert "unknown fields in rule: keep_firing_for" in refused.stderr
