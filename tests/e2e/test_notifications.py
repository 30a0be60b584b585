"""The sidecars notify Alertmanager themselves."""

import pytest
import requests
from msgspec.structs import replace

from raft_exporter.demo.cluster import free_ports, until
from raft_exporter.demo.monitoring import Watch
from raft_exporter.demo.receiver import Receiver
from tests.e2e.accelerated_sidecar import SPEED
from tests.e2e.acceleration import accelerated_rules, alertmanager_config
from tests.e2e.alert_log import AlertLog, ReceivedAlert
from tests.e2e.runner import TIMEOUT
from tests.harness.cluster import Cluster
from tests.harness.home import QUICK
from tests.harness.monitoring import Monitoring
from tests.integration.scrape import until_healthy

pytestmark = pytest.mark.slow

NAME = "orders"
LOST = ReceivedAlert("pager", "RaftQuorumLost")


def test_a_lost_quorum_pages_without_prometheus_and_its_alerts_are_merged_later(alerting_parts, home):
    (port,) = free_ports(1)
    cluster = Cluster(home.path, settings=replace(QUICK, alertmanager=f"http://127.0.0.1:{port}", name=NAME))
    with Receiver() as receiver:
        rules, routes = accelerated_rules(home.path, SPEED), alertmanager_config(receiver.url, SPEED)
        watch = Watch({NAME: cluster.targets}, rules, alertmanager=routes)
        monitoring = Monitoring(home.path, watch, alertmanager_port=port)
        home.run(monitoring.alertmanager)
        until("Alertmanager answers", lambda: monitoring.alerts() is not None, TIMEOUT)
        until_healthy(home.run(cluster))
        for victim in cluster.followers():
            victim.kill()
        until("a page", lambda: AlertLog(receiver.notifications, NAME).all_received([LOST]), TIMEOUT)
        assert AlertLog(receiver.notifications, NAME).status_changes().keys() == {LOST}

        def alerts():
            answer = requests.get(f"{monitoring.alertmanager_url}/api/v2/alerts", timeout=5)
            return sorted(alert["labels"]["alertname"] for alert in answer.json())

        home.run(monitoring.prometheus)
        firing = 'ALERTS{alertstate="firing"}'
        until(
            "all alerts fire in Prometheus", lambda: monitoring.ready() and monitoring.query(firing), TIMEOUT
        )
        sent = "prometheus_notifications_sent_total{"
        until("Prometheus has sent it", lambda: counted(monitoring.url, sent), TIMEOUT)
        assert alerts() == ["RaftQuorumLost"]


def counted(url, metric):
    lines = requests.get(f"{url}/metrics", timeout=5).text.splitlines()
    return any(line.startswith(metric) and not line.endswith(" 0") for line in lines)
