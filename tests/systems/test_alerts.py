"""Tests of the alerts with systems that remove dead servers from the cluster."""

import shutil

import pytest

from raft_exporter.demo.cluster import until
from raft_exporter.demo.monitoring import Watch
from raft_exporter.demo.receiver import Receiver
from tests.e2e.accelerated_sidecar import SPEED
from tests.e2e.acceleration import accelerated_rules, alertmanager_config
from tests.e2e.alert_log import FIRED_ONCE, AlertLog, ReceivedAlert
from tests.e2e.runner import TIMEOUT
from tests.harness.monitoring import WHOLE, Monitoring
from tests.systems.cluster import SYSTEMS, SystemCluster

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("system", [name for name, server in SYSTEMS.items() if server.removes_dead_servers])
def test_a_dead_server_raises_each_alert_once_although_the_cluster_removes_it(system, tmp_path):
    server = SYSTEMS[system]
    for program in (server.program, "prometheus", "prometheus-alertmanager"):
        if shutil.which(program) is None:
            pytest.skip(f"{program} is not on PATH")
    with Receiver() as receiver, SystemCluster(system, server.variants[0], tmp_path) as cluster:
        watch = Watch(
            {"": cluster.targets},
            accelerated_rules(tmp_path, SPEED),
            interval="2s",
            alertmanager=alertmanager_config(receiver.url, SPEED),
        )
        with Monitoring(tmp_path, watch) as monitoring:
            until("the rules see all voters", lambda: monitoring.ready() and monitoring.query(WHOLE), TIMEOUT)
            victim, other = cluster.followers()
            (peer,) = (
                each.id
                for each in cluster.sidecars["n1"].cluster().members
                if each.address.startswith(f"{victim.host}:")
            )
            victim.kill()
            expected = (
                ReceivedAlert("pager", "RaftQuorumAtRisk"),
                ReceivedAlert("ticket", "RaftPeerOffline", peer),
            )

            def alert_log():
                return AlertLog(list(receiver.notifications), "")

            until("the alerts", lambda: alert_log().all_received(expected), TIMEOUT)
            until("its removal", lambda: victim.host not in other.members(), TIMEOUT)
            victim.start()
            until("the end of the alerts", lambda: alert_log().all_resolved(), TIMEOUT)
            assert alert_log().status_changes() == dict.fromkeys(expected, FIRED_ONCE)
            # When RaftQuorumAtRisk is resolved, its list of the members that are down can be empty.
            texts = [
                alert.annotations["description"]
                for each in receiver.notifications
                for alert in each.alerts
                if (alert.name, alert.status) != ("RaftQuorumAtRisk", "resolved")
            ]
            assert all(victim.name in text for text in texts), texts
