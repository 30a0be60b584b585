"""The sidecars notify Alertmanager themselves."""

import pytest
import requests
from msgspec.structs import replace

from lab.alert_log import ReceivedAlert
from lab.home import QUICK
from lab.monitoring import Alerting
from lab.raftnodes.cluster import Cluster
from raft_exporter.demo.cluster import until
from raft_exporter.demo.ports import free_ports
from tests.e2e.accelerated_sidecar import SPEED
from tests.e2e.runner import TIMEOUT
from tests.integration.scrape import until_healthy

pytestmark = pytest.mark.lab

NAME = "orders"
LOST = ReceivedAlert("pager", "RaftQuorumLost")


def test_a_lost_quorum_pages_without_prometheus_and_its_alerts_are_merged_later(alerting_parts, home):
    (port,) = free_ports(1)
    cluster = Cluster(home.path, settings=replace(QUICK, alertmanager=f"http://127.0.0.1:{port}", name=NAME))
    monitoring = Alerting(home.path, {NAME: cluster.targets}, speed=SPEED, alertmanager_port=port)
    prometheus, monitoring.prometheus = monitoring.prometheus, None
    home.run(monitoring)
    until("Alertmanager answers", lambda: monitoring.alerts() is not None, TIMEOUT)
    until_healthy(home.run(cluster))
    for victim in cluster.followers():
        victim.kill()
    until("a page", lambda: monitoring.alert_log(NAME).all_received([LOST]), TIMEOUT)
    assert monitoring.alert_log(NAME).status_changes().keys() == {LOST}

    def alerts():
        answer = requests.get(f"{monitoring.alertmanager_url}/api/v2/alerts", timeout=5)
        return sorted(alert["labels"]["alertname"] for alert in answer.json())

    home.run(prometheus)
    firing = 'ALERTS{alertstate="firing"}'
    until("all alerts fire in Prometheus", lambda: monitoring.ready() and monitoring.query(firing), TIMEOUT)
    sent = "prometheus_notifications_sent_total{"
    until("Prometheus has sent it", lambda: counted(monitoring.url, sent), TIMEOUT)
    assert alerts() == ["RaftQuorumLost"]


def counted(url, metric):
    lines = requests.get(f"{url}/metrics", timeout=5).text.splitlines()
    return any(line.startswith(metric) and not line.endswith(" 0") for line in lines)
