"""Runs all queries of all dashboards in Prometheus, after several faults in a real cluster."""

import socket
import time

import pytest
import requests
from msgspec import Struct

from raft_exporter.demo.cluster import until
from raft_exporter.demo.monitoring import Watch
from tests.e2e.runner import TIMEOUT
from tests.grafana.queries import load, names, queries
from tests.harness.monitoring import Monitoring
from tests.harness.namespace_cluster import NamespaceCluster

pytestmark = pytest.mark.slow

_MAX_SERIES = 300
"""The maximum for five nodes. With more series, a panel is not readable."""
_STEP = 1.0
_QUERIES = [
    query
    for name in names()
    for query in queries(load(name), rate_interval="10s", range="5m", interval="1s")
    if query.kind != "label_values"
]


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
        answer = self.cluster.on_monitoring_host(lambda: requests.get(url, params=query, timeout=30).json())
        assert answer["status"] == "success", (query, answer)
        assert not answer.get("warnings"), (query, answer)
        return answer["data"]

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
    killed = cluster.host(cluster.leader().id)
    ignored = next(host for host in cluster.hosts if host is not killed)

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

    until_online()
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
    ignored.sidecar.start()

    killed.node.kill()
    until_reported("offline", killed)
    firing = f"ALERTS{{alertname='RaftPeerOffline', peer='{killed.id}', alertstate='firing'}}"
    until_all_see(firing, [cluster.monitoring])
    moments["killed"] = time.time()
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
    until_all_see("min(sum by (cluster) (raft_node_isolated)) == 1")
    moments["isolated"] = time.time()
    cluster.network.heal()
    until_online()

    assert killed.clear_override(ignored.id)  # it would mute the check, if this member leads
    leader = cluster.leader()
    leader.fault("log", "stall")
    leader.put("key", "value", timeout=0.2)
    until_all_see("raft_health_check_since_timestamp_seconds{check='leader_stalled'}")
    moments["writes blocked"] = time.time()
    leader.fault("log", "release")


@pytest.fixture(scope="module")
def recording(alerting_parts, ip, tmp_path_factory):
    home = tmp_path_factory.mktemp("dashboards")
    start = time.time()
    with NamespaceCluster(ip, home) as cluster:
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
    assert empty == []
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


def test_the_links_to_the_runbook_lead_to_a_sidecar(recording):
    (query,) = (each for each in queries(load("raft-fleet")) if each.panel == "sidecar")
    (row,) = recording.series("one", query)[-1]
    assert row["metric"]["url"] in {f"http://{each}" for each in recording.cluster.targets}


def test_cluster_dashboard_lists_the_cluster_with_the_most_problems_first(recording):
    (query,) = [
        each for each in queries(load("raft-cluster")) if (each.origin, each.panel) == ("variable", "cluster")
    ]
    # The first moment is before the first scrape.
    for answer in recording.series("several", query)[1:]:
        found = [(row["metric"]["cluster"], -float(row["value"][1])) for row in answer]
        assert {cluster for cluster, _ in found} == {"billing", "orders"}
        assert found == sorted(found, key=lambda row: row[1])


def test_panels_show_only_the_selected_cluster(recording):
    for name in names():
        for query in queries(load(name), cluster="orders", rate_interval="10s", range="5m"):
            if query.origin == "panel":
                found = {
                    row["metric"].get("cluster", "orders")
                    for series in recording.series("several", query)
                    for row in series
                }
                assert found <= {"orders"}, (query.dashboard, query.panel, query.expr)
