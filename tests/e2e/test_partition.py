"""Tests of the alerts during a network partition. Prometheus reaches all hosts."""

from __future__ import annotations

import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from raft_exporter.demo.cluster import until
from tests.e2e.alert_log import FIRED_ONCE, ReceivedAlert
from tests.e2e.conftest import Delays
from tests.e2e.runner import TIMEOUT, Result
from tests.harness.namespace_cluster import NamespaceCluster

pytestmark = pytest.mark.slow


@pytest.fixture
def cluster(alerting_parts: None, ip: str, tmp_path: Path) -> Iterator[NamespaceCluster]:
    with NamespaceCluster(ip, tmp_path) as cluster:
        yield cluster


def test_an_isolated_minority_with_the_leader_raises_each_expected_alert_once(
    cluster: NamespaceCluster, delays: Delays
) -> None:
    leader = cluster.host(cluster.leader().id)
    minority = [leader, next(host for host in cluster.hosts if host is not leader)]
    expected = {ReceivedAlert("pager", "RaftQuorumAtRisk")}
    expected |= {ReceivedAlert("ticket", "RaftPeerOffline", host.id) for host in minority}
    expected |= {ReceivedAlert("ticket", "RaftNodeIsolated", host.id) for host in minority}
    fault_at = time.time()
    cluster.partition(minority)
    try:
        until("all alerts received", lambda: cluster.alert_log.all_received(list(expected)), TIMEOUT)
        assert cluster.failing_rules() == []
        cluster.network.heal()
        until("all alerts resolved", cluster.all_resolved, TIMEOUT)
    finally:
        delays.note("minority_cut_off", Result(expected, cluster.alert_log, fault_at))
    assert cluster.alert_log.status_changes() == dict.fromkeys(expected, FIRED_ONCE)
    pages = cluster.alert_log.statuses_by_group("pager")
    assert pages == dict.fromkeys(pages, FIRED_ONCE)
