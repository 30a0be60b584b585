"""Tests of the alerts during a network partition. Prometheus reaches all hosts."""

import pytest

from lab.alert_log import ReceivedAlert
from lab.raftnodes.namespace_cluster import NamespaceCluster
from raft_exporter.demo.cluster import until
from tests.e2e.runner import TIMEOUT

pytestmark = pytest.mark.lab


@pytest.fixture
def cluster(alerting_parts, namespaces, tmp_path):
    # The accelerated group_wait is too short for a ticket to wait for the usual delay of its page.
    with NamespaceCluster(tmp_path, config="policy: {join_grace: 4}") as cluster:
        yield cluster


def test_an_isolated_minority_with_the_leader_raises_each_expected_alert_once(cluster):
    leader = cluster.host(cluster.leader().id)
    minority = [leader, next(host for host in cluster.hosts if host is not leader)]
    expected = {ReceivedAlert("pager", "RaftQuorumAtRisk")}
    cluster.partition(minority)
    until("all alerts received", lambda: cluster.alert_log.all_received(list(expected)), TIMEOUT)
    isolated = 'raft_health_check{check="node_isolated"} == 1'
    until(
        "both sidecars report the isolation",
        lambda: (
            len(cluster.on_monitoring_host(cluster.monitoring.query, f"count by (instance) ({isolated})"))
            >= 2
        ),
        TIMEOUT,
    )
    assert cluster.failing_rules() == []
    cluster.network.heal()
    until("all alerts resolved", cluster.all_resolved, TIMEOUT)
    cluster.alert_log.check_each_fired_once(expected)
