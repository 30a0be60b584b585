"""Runs all queries of all dashboards in Prometheus, after several faults in a real cluster."""

import socket
import time

import pytest
import requests
from msgspec import Struct

from lab.monitoring import Monitoring
from lab.raftnodes.namespace_cluster import NamespaceCluster
from raft_exporter.demo.cluster import until
from raft_exporter.demo.monitoring import Watch
from tests.e2e.runner import TIMEOUT
from tests.grafana.queries import load, names, queries

pytestmark = pytest.mark.part("other")

_MAX_SERIES = 300
"""The maximum for five nodes. With more series, a panel is not readable."""
_STEP = 1.0
_QUERIES = [
    query
    for name in names()
    for query in queries(load(name), rate_interval="10s", range="5m", interval="1s")
    if query.kind != "label_values"
]
_STATES = {
    "healthy": ("", "ok"),
    "dead follower": ("RaftPeerOffline", "warning"),
    # The ticket of the majority covers that of the node's own sidecar.
    "isolated node": ("RaftPeerOffline", "warning"),
    "stalled leader": ("RaftLeaderStalled", "critical"),
    "lost quorum": ("RaftQuorumLost", "critical"),
    "all sidecars dead": ("RaftNoReporters", "critical"),
}
"""The alert of each state, and its severity."""
_FIRING = "ALERTS{alertstate='firing', severity=~'%s'}"


class Recording(Struct):
    """Prometheus servers with the data of a cluster that had several faults.

    ``moments`` has the Unix time of each fault.
    """

    cluster: NamespaceCluster
    servers: dict[str, Monitoring]
    moments: dict[str, float]

    def ask(self, server, path, **query):
        """Call the API of a Prometheus server. Errors and warnings fail the test."""
        url = f"{self.servers[server].url}/api/v1/{path}"
        # Grafana sends queries with POST, but the values of a label need GET.
        method, place = ("GET", "params") if path.startswith("label/") else ("POST", "data")
        response = self.cluster.on_monitoring_host(
            requests.request, method, url, timeout=30, **{place: query}
        )
        answer = response.json()
        assert answer["status"] == "success", (query, answer)
        assert not answer.get("warnings"), (query, answer)
        return answer["data"]

    def at(self, server, expression, moment):
        """Return the labels of each series of an expression at one of the moments."""
        rows = self.ask(server, "query", query=expression, time=self.moments[moment])["result"]
        return [row["metric"] for row in rows]

    def series(self, server, query):
        """Return the series of a query: for the whole time, or at each moment if it is an instant query."""
        if query.kind == "label_values":
            span = {"start": self.moments["start"], "end": self.moments["end"]}
            values = self.ask(server, f"label/{query.label}/values", **{"match[]": query.expr}, **span)
            return [[{"metric": {query.label: value}} for value in values]]
        if query.kind == "instant":
            return [
                self.ask(server, "query", query=query.expr, time=moment)["result"]
                for moment in self.moments.values()
            ]
        span = {"start": self.moments["start"], "end": self.moments["end"], "step": _STEP}
        return [self.ask(server, "query_range", query=query.expr, **span)["result"]]


def _cause_faults(cluster, servers, moments):
    """Cause the faults. Record the time of each as soon as all Prometheus servers see it.

    One sidecar also receives invalid input, and one is killed.
    """
    killed, ignored, *_ = (cluster.host(node.id) for node in cluster.followers())

    def until_all_see(expression, among=servers):
        def all_see():
            return all(cluster.on_monitoring_host(server.query, expression) for server in among)

        until(expression, all_see, TIMEOUT)

    def until_online():
        online = "count by (cluster) (raft_peer_judged_state{state='online'} == 1)"
        until_all_see(f"min({online}) == {len(cluster.hosts) ** 2}")

    def until_reported(state, member):
        votes = f"sum by (cluster) (raft_peer_state{{peer='{member.id}', state='{state}'}})"
        until_all_see(f"min({votes}) >= 3")

    def until_alert(state, check=""):
        """Record the time at which the alert of a state fires, and no more severe one."""
        alert, severity = _STATES[state]
        if check:
            until_all_see(f"min(sum by (cluster) (raft_health_check{{check='{check}'}})) >= 3")
            until_all_see(f"max(raft_cluster_alert{{raft_check='{check}'}}) > max(raft_cluster_witness)")
        worse = f" unless on () {_FIRING % 'critical'}" * (severity == "warning")
        until_all_see(f"ALERTS{{alertname='{alert}', alertstate='firing'}}{worse}", [cluster.monitoring])
        moments[state] = time.time()

    until_online()
    until_all_see("min(raft_cluster_writes_possible) == 1")
    until_all_see(f"absent({_FIRING % 'critical|warning'})", [cluster.monitoring])
    moments["healthy"] = time.time()
    assert killed.override(ignored.id, "ignore")
    until_all_see("min(sum by (cluster) (raft_peer_override{state='ignore'})) == 5")
    with socket.socket(socket.AF_UNIX) as stream:
        stream.connect(str(ignored.node.observer_socket))
        stream.sendall(b"not a message\n")
        until_all_see("sum(raft_exporter_rejected_total{source='observer'}) >= 1")
    ignored.sidecar.kill()
    until_all_see("min(sum by (cluster) (up == bool 0)) == 1")
    moments["sidecar killed"] = time.time()
    assert killed.clear_override(ignored.id)
    ignored.sidecar.start()
    until_online()
    until_all_see("max(raft_peer_override) == 0")

    killed.node.kill()
    until_alert("dead follower", "peer_offline")
    killed.node.start()
    until_online()

    frozen, isolated, *_ = [
        host for host in cluster.hosts if host not in {ignored, cluster.host(cluster.leader().id)}
    ]
    frozen.node.freeze()
    until_reported("stalled", frozen)
    moments["frozen"] = time.time()
    frozen.node.thaw()
    until_online()

    cluster.partition([isolated])
    until_reported("offline", isolated)
    until_all_see("max(raft_cluster_alert{raft_check='node_isolated'}) > 0")
    until_all_see(f"max(raft_cluster_alert{{raft_check='peer_offline', raft_peer='{isolated.id}'}}) > 0")
    until_all_see(f"ALERTS{{peer='{isolated.id}', alertstate='firing'}}", [cluster.monitoring])
    until_alert("isolated node", "peer_offline")
    cluster.network.heal()
    until_online()

    cluster.leader().call("POST", "/transfer", {})  # for the panels of leader changes
    until_all_see("min(raft_node_leader_changes_total) >= 1")
    leader = cluster.leader()
    leader.fault("log", "stall")
    leader.put("key", "value", timeout=0.2)
    until_alert("stalled leader", "leader_stalled")
    leader.fault("log", "release")

    for node in cluster.followers()[:3]:
        node.kill()
    until_alert("lost quorum", "quorum_lost")

    for host in cluster.hosts:
        host.sidecar.kill()
    until_all_see("max(up) == 0")
    until_alert("all sidecars dead")


@pytest.fixture(scope="module")
def recording(alerting_parts, namespaces, tmp_path_factory):
    home = tmp_path_factory.mktemp("dashboards")
    start = time.time()
    with NamespaceCluster(home, config=f"node: {{data_dir: {home}}}") as cluster:
        servers = {"one": cluster.monitoring}
        for name, clusters in {"several": ("orders", "billing"), "none": ("",)}.items():
            (home / name).mkdir()
            targets = dict.fromkeys(clusters, cluster.targets)
            servers[name] = cluster.start_monitoring(home / name, Watch(targets))
        moments = {"start": start}
        _cause_faults(cluster, servers.values(), moments)
        moments["end"] = time.time()
        yield Recording(cluster, servers, moments)


@pytest.mark.parametrize("server", ["one", "none"])
def test_every_query_returns_data_but_not_too_many_series(recording, server):
    empty, large = [], {}
    for query in _QUERIES:
        answers = recording.series(server, query)
        most = max(len(series) for series in answers)
        if not most:
            empty.append((query.dashboard, query.panel, query.ref))
        if most > _MAX_SERIES:
            large[query] = most
    # No sidecar has a fault of its own, and no other cluster is healthy. tests/grafana has these cases.
    # The nodes send no telemetry. They have no seal, autopilot, version, Raft files or write probe.
    assert set(empty) <= {
        ("Raft / Node", "Commits, 99th percentile", "A"),
        ("Raft / Node", "Writes to the log, 99th percentile", "A"),
        *(("Raft / Node", f"Size of the {part}", "A") for part in ("log", "snapshots", "state")),
        *(("Raft / Node", "Nodes", ref) for ref in "CI"),
        *(("Raft / Cluster", "Members", ref) for ref in "GI"),
        ("Raft / Cluster", "Member details", "H"),
        ("Raft / Cluster", "Disk latency", "A"),
        ("Raft / Cluster", "Write latency", "A"),
        ("Raft / Cluster", "Failed write probes", "A"),
        ("Raft / Cluster", "State of each member", "B"),
        ("Raft / Exporter", "Own health checks", "A"),
        # These rows need an alert of Prometheus, a restart time, or sidecars that can't tell.
        *((name, "Problems", ref) for name in ("Raft / Cluster", "Raft / Fleet") for ref in "BDFG"),
        ("Raft / Fleet", "Clusters with reduced failure tolerance", "B"),
    }
    assert large == {}


@pytest.mark.parametrize(
    ("server", "clusters"),
    [("one", [NamespaceCluster.CLUSTER]), ("several", ["billing", "orders"]), ("none", [])],
)
def test_dashboard_variables_have_the_expected_values(recording, server, clusters):
    for name in names():
        found = {
            query.panel: sorted(row["metric"][query.label] for row in recording.series(server, query)[0])
            for query in queries(load(name))
            if query.kind == "label_values"
        }
        expected = {"cluster": clusters, "job": ["raft"], "instance": sorted(recording.cluster.targets)}
        expected["namespace"] = []
        if name == "raft-cluster":
            del expected["cluster"]
        assert found == expected, name


def _query(dashboard, panel, **chosen):
    return next(each.expr for each in queries(load(dashboard), **chosen) if each.panel == panel)


def _worst(rows):
    return min(
        (row["severity"] for row in rows), key=["critical", "warning", "unknown", "ok"].index, default="ok"
    )


@pytest.mark.parametrize("state", _STATES)
@pytest.mark.parametrize("dashboard", ["raft-cluster", "raft-fleet"])
@pytest.mark.parametrize("server", ["one", "none"], ids=["with rules", "without rules"])
def test_the_severity_on_the_dashboard_is_that_of_the_alert(recording, server, dashboard, state):
    alerts = recording.at("one", _FIRING % "critical|warning", state)
    parts = [query.expr for query in queries(load(dashboard)) if query.panel == "Problems"]
    rows = [row for part in parts for row in recording.at(server, part, state)]
    assert rows
    name, severity = _STATES[state]
    assert _worst(rows) == _worst(alerts) == severity
    shown = {row["severity"] for row in rows if row["runbook"] == name.lower()}
    assert shown == {alert["severity"] for alert in alerts if alert["alertname"] == name}
    # With other labels, an open dashboard would lose columns.
    assert all(row.keys() == {"cluster", "severity", "problem", "runbook"} for row in rows)


@pytest.mark.parametrize(
    ("state", "text"),
    [
        ("healthy", "accepted"),
        ("dead follower", "accepted"),
        ("isolated node", "accepted"),
        ("stalled leader", "blocked"),
        ("lost quorum", "blocked"),
        ("all sidecars dead", "unknown"),
    ],
)
def test_the_cluster_dashboard_shows_whether_writes_are_accepted(recording, state, text):
    query = _query("raft-cluster", "Writes")
    (row,) = recording.ask("one", "query", query=query, time=recording.moments[state])["result"]
    assert {-2: "unknown", -1: "accepted"}.get(int(row["value"][1]), "blocked") == text


@pytest.mark.parametrize("state", ["healthy", "all sidecars dead"])
def test_the_variables_find_the_cluster_and_a_sidecar_for_the_runbook(recording, state):
    (row,) = recording.at("one", _query("raft-fleet", "sidecar"), state)
    assert row["raft_url"] in {f"http://{each}" for each in recording.cluster.targets}
    rows = recording.at("several", _query("raft-cluster", "cluster"), state)
    assert sorted(row["cluster"] for row in rows) == ["billing", "orders"]


def test_panels_show_only_the_selected_cluster(recording):
    for name in names():
        for query in queries(load(name), cluster="orders", rate_interval="10s", range="5m"):
            if query.origin == "panel":
                found = {
                    row["metric"].get("cluster", "orders")
                    for series in recording.series("several", query)
                    for row in series
                }
                assert found <= {"orders", ".*"}, (query.dashboard, query.panel, query.expr)
