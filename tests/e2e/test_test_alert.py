"""The command ``test-alert`` with real sidecars, Prometheus and Alertmanagers."""

import pytest
import requests
import yaml

from lab.acceleration import accelerated
from lab.alertmanager_example import ROUTE, SETTINGS
from lab.home import QUICK
from lab.raftnodes.answers import member_states
from lab.raftnodes.cluster import Cluster
from raft_exporter.demo.cluster import TOKEN, Process, until
from raft_exporter.demo.monitoring import Watch, prometheus_config
from raft_exporter.demo.ports import free_ports
from raft_exporter.demo.receiver import Receiver
from tests.cli.commands import printed, run
from tests.e2e.accelerated_sidecar import SPEED
from tests.e2e.alertmanagers import answer, start_alertmanagers
from tests.e2e.runner import TIMEOUT
from tests.integration.scrape import until_healthy

pytestmark = pytest.mark.lab


@pytest.fixture(scope="module")
def clusters(alerting_parts, tmp_path_factory):
    """Two clusters. Both have a node n1."""
    with (
        Cluster(tmp_path_factory.mktemp("own"), 3, QUICK) as own,
        Cluster(tmp_path_factory.mktemp("other"), 1, QUICK) as other,
    ):
        until_healthy(own)
        until("n1 has its id", lambda: member_states(other.sidecars["n1"]), TIMEOUT)
        yield own, other


@pytest.fixture
def receiver():
    with Receiver() as receiver:
        yield receiver


def alertmanagers(home, receiver, to, count=1, *, fits=True):
    """Start a cluster that routes the test alert ``to`` a receiver. The last address is the sender."""
    route = {"receiver": to, "group_wait": "0s", "group_interval": "1s", "group_by": ["namespace"]}
    ours = ROUTE | {"receiver": "null", "routes": [each | {"receiver": to} for each in ROUTE["routes"]]}
    watchdog = {"matchers": ["alertname = Watchdog"], "receiver": "pager", "repeat_interval": "1s"}
    config = {
        "route": route | {"routes": [ours, watchdog] if fits else [watchdog]},
        "receivers": [{"name": "null"}, {"name": "pager", "webhook_configs": [{"url": receiver.url}]}],
        "inhibit_rules": SETTINGS["inhibit_rules"] if fits else [],
    }
    return start_alertmanagers(home, yaml.safe_dump(config), count)


def prometheus(home, targets, managers):
    """Start Prometheus with these labels for each list of targets. Return its URL when it has them all."""
    rules = home.path / "rules.yml"
    rules.write_text(accelerated(printed("rules"), SPEED))
    config = yaml.safe_load(prometheus_config(Watch({}, [rules]), None))
    config["scrape_configs"][0]["static_configs"] = [
        {"targets": each, "labels": its} for each, its in targets
    ]
    config["alerting"] = {"alertmanagers": [{"static_configs": [{"targets": managers}]}]}
    (home.path / "prometheus.yml").write_text(yaml.safe_dump(config))
    address = f"127.0.0.1:{free_ports(1)[0]}"
    command = ["prometheus", f"--config.file={home.path}/prometheus.yml", f"--web.listen-address={address}"]
    home.run(Process("prometheus", [*command, f"--storage.tsdb.path={home.path}/tsdb"], home.path / "p.log"))

    def is_ready():
        seen = answer(f"http://{address}/api/v1/query", query="last_over_time(raft_node_info[1m])")
        found = answer(f"http://{address}/api/v1/alertmanagers")
        has_targets = seen and len(seen["data"]["result"]) == sum(len(each) for each, _ in targets)
        return has_targets and found and found["data"]["activeAlertmanagers"]

    until("Prometheus has its targets", is_ready, TIMEOUT)
    return f"http://{address}"


def send(cluster, url):
    flags = ("--url", cluster.sidecars["n1"].url, "--prometheus", url, "--patience", f"{TIMEOUT:g}s")
    until("no test alert", lambda: not cluster.sidecars["n1"].client.health().checks, TIMEOUT)
    return run("test-alert", *flags, RAFT_EXPORTER_TOKEN=TOKEN)


def received(receiver):
    return {alert.name for each in receiver.notifications for alert in each.alerts}


def test_the_second_alertmanager_sends_and_the_targets_are_right(clusters, home, receiver):
    own, other = clusters
    targets = [(own.targets, {"cluster": "orders", "id": "x"}), (other.targets, {"cluster": "users"})]
    result = send(own, prometheus(home, targets, alertmanagers(home, receiver, "pager", count=2)))
    assert (result.exit_code, result.stderr) == (0, "")
    assert "its receivers: pager (webhook)" in result.stdout
    assert 'all members, and no others, as {cluster="orders"}' in result.stdout
    assert received(receiver) == {"RaftTestAlert"}


def test_the_notifications_of_a_watchdog_do_not_hide_a_route_to_nowhere(clusters, home, receiver):
    own, _ = clusters
    managers = alertmanagers(home, receiver, "null")
    watchdog = [{"labels": {"alertname": "Watchdog"}}]
    requests.post(f"http://{managers[0]}/api/v2/alerts", json=watchdog, timeout=30).raise_for_status()
    until("the watchdog is sent", lambda: received(receiver), TIMEOUT)
    result = send(own, prometheus(home, [(own.targets, {"cluster": "orders"})], managers))
    assert result.exit_code == 1
    assert "routes it only to null (sends no notifications). Add a route for the labels" in result.stderr
    assert received(receiver) == {"Watchdog"}


def test_a_shared_label_and_a_different_label_are_named(clusters, home, receiver):
    own, other = clusters
    targets = [
        (own.targets[:2] + other.targets, {"cluster": "orders"}),
        (own.targets[2:], {"cluster": "typo"}),
    ]
    result = send(own, prometheus(home, targets, alertmanagers(home, receiver, "pager")))
    assert result.exit_code == 1
    assert '2 sidecars with the labels {cluster="orders"} have the node n1' in result.stderr
    assert 'the sidecar of n3 has the labels {cluster="typo"}' in result.stderr


def test_a_pair_without_our_route_gets_a_warning_for_each_fault(clusters, home, receiver):
    own, _ = clusters
    managers = alertmanagers(home, receiver, "pager", count=2, fits=False)
    result = send(own, prometheus(home, [(own.targets, {"cluster": "orders"})], managers))
    assert result.exit_code == 0
    late, again, info = result.stderr.splitlines()
    assert "can wait up to 1s behind another page. Add alertname, cluster, missing, worsened to" in late
    assert "the last of 2 Alertmanagers waits 15s" in again
    assert "alerts of severity info, such as RaftOverrideActive" in info
