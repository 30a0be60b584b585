"""The command ``test-alert``: where the alert is, and where it is stuck."""

import json
import re
from collections import Counter

import msgspec
import pytest
import requests
import yaml
from msgspec.structs import replace

from raft_exporter.cli.alert_path.prometheus import Prometheus
from tests.cli.commands import failure, run
from tests.web.fake_sidecar import cluster, member

pytestmark = pytest.mark.usefixtures("clock")

SIDECAR, PROMETHEUS, MANAGER, SECOND = (
    "https://sidecar",
    "http://prometheus",
    "http://manager",
    "http://second",
)
STAGES = ["nothing", "health", "scrape", "rule", "manager", "receiver"]
RECEIVERS = [
    {"name": "null"},
    {"name": "pager", "webhook_configs": [{}]},
    {"name": "heartbeat", "webhook_configs": [{}]},
    {"name": "mail", "email_configs": [{}]},
]


def alert(name, *receivers, state="active", generator=PROMETHEUS):
    return {
        "labels": {"alertname": name},
        "receivers": [{"name": each} for each in receivers],
        "status": {"state": state},
        "generatorURL": generator,
    }


def target(node, instance=None, **labels):
    return {"job": "raft", "instance": instance or f"{node}:19641", "id": node, "cluster": "orders"} | labels


def view():
    """Return the state of the sidecar of n1. Those of n2 and n3 report to it."""
    members = (replace(member(each), address=f"{each}:7000") for each in ("n1", "n2", "n3"))
    return json.loads(msgspec.json.encode(cluster(*members)))


class Manager:
    """An Alertmanager. It makes the requests ``sends`` while the test alert is there."""

    def __init__(self, mocker, way, url):
        self.way, self.url = way, url
        self.test, self.others = alert("RaftTestAlert", "pager"), []
        self.sends, self.fails = Counter(webhook=1), Counter()
        self.peers, self.restarts, self.route = [url], False, {"receiver": "pager"}
        mocker.get(f"{url}/api/v2/status", json=lambda *_: self.status())
        mocker.get(f"{url}/api/v2/alerts", json=self.alerts)
        mocker.get(f"{url}/metrics", text=lambda *_: self.metrics())

    def status(self):
        cluster = {"name": self.url, "peers": [{"name": each} for each in self.peers]}
        config = yaml.safe_dump({"route": self.route, "receivers": RECEIVERS})
        return {"cluster": cluster, "config": {"original": config}}

    def alerts(self, request, _):
        return [self.test] * self.way.has("manager") + self.others * ("filter" not in request.qs)

    def metrics(self):
        now = self.way.has("receiver")
        lines = [f"process_start_time_seconds 1.70000000{int(self.restarts and now)}e+09"]
        for name, counter in (("requests", self.sends + self.fails), ("requests_failed", self.fails)):
            lines += [
                f'alertmanager_notification_{name}_total{{integration="{kind}"}} {7 + now * counter[kind]}'
                for kind in ("webhook", "email")
            ]
        return "\n".join(lines)


class Way:
    """The sidecar, Prometheus and Alertmanager. ``reached`` is the last stage that works.

    The first of the ``targets`` is the sidecar.
    """

    def __init__(self, mocker, reached="receiver"):
        self.reached, self.active, self.muted, self.outside = reached, False, False, []
        self.rules = [{"name": "RaftTestAlert"}]
        self.managers, self.manager = [MANAGER], Manager(mocker, self, MANAGER)
        self.view, self.targets, self.grouping = view(), [*map(target, ("n1", "n2", "n3"))], ["cluster"]
        mocker.post(f"{SIDECAR}/api/v1/test-alert", text=lambda *_: self.switch(active=True))
        mocker.delete(f"{SIDECAR}/api/v1/test-alert", text=lambda *_: self.switch(active=False))
        mocker.get(f"{SIDECAR}/api/v1/health", json=lambda *_: self.health())
        mocker.get(f"{SIDECAR}/api/v1/cluster", json=lambda *_: self.view)
        mocker.get(f"{PROMETHEUS}/api/v1/query", json=self.query)
        mocker.get(f"{PROMETHEUS}/api/v1/rules", json=lambda *_: self.loaded())
        mocker.get(f"{PROMETHEUS}/api/v1/alertmanagers", json=lambda *_: self.discovered())

    def loaded(self):
        query = f"topk by ({', '.join(self.grouping)}, raft_peer) (1, raft_cluster_alert)"
        rules = [{"query": query} | each for each in self.rules]
        return {"data": {"groups": [{"rules": rules}]}}

    def has(self, stage):
        return self.active and STAGES.index(self.reached) >= STAGES.index(stage)

    def switch(self, *, active):
        self.active = active
        return "ok\n"

    def health(self):
        check = {"check": "test_alert", "severity": "critical", "peer": "n1", "summary": "", "action": ""}
        return {
            "status": "ok",
            "checks": [check | {"since_seconds": 0, "muted": self.muted}] * self.has("health"),
        }

    def discovered(self):
        return {"data": {"activeAlertmanagers": [{"url": f"{url}/api/v2/alerts"} for url in self.managers]}}

    def query(self, request, _):
        series = {
            "alerts": [{"alertstate": "firing"}] * self.has("rule"),
            "raft_health_check": self.targets[: self.has("scrape")],
            "raft_node_info": self.targets + self.outside,
            "raft_node_in_configuration": self.outside,
        }[re.split("[{ ]", request.qs["query"][0])[0]]
        return {"data": {"result": [{"metric": each} for each in series]}}


@pytest.fixture
def way(requests_mock):
    return Way(requests_mock)


def send(*arguments):
    return run("test-alert", "--url", SIDECAR, "--prometheus", PROMETHEUS, "--patience", "2s", *arguments)


def stages(result):
    assert result.exit_code == 0, result.output
    return [line.partition(" s  ")[2] for line in result.stdout.splitlines()[:-1]]


def error(result):
    assert result.exit_code == 1, result.output
    return result.stderr


def test_each_stage_is_shown_when_it_has_the_alert(way):
    result = send()
    assert stages(result) == [
        "the sidecar raised it",
        "Prometheus scraped it",
        "the alert rule fires",
        f"Alertmanager has it ({MANAGER})",
        "its receivers: pager (webhook)",
        "the receiver accepted a notification",
        'Prometheus scrapes the sidecars of all members, and no others, as {cluster="orders"}',
    ]
    assert (result.stderr, way.active) == ("", False)


def test_a_page_in_place_of_the_metrics_of_alertmanager_is_an_error(way):
    way.manager.metrics = lambda: "<html><body>Please log in</body></html>"
    assert f"{MANAGER}/metrics: expected the metrics of Alertmanager" in error(send())


@pytest.mark.parametrize(
    ("reached", "change", "reason"),
    [
        ("nothing", {}, "the sidecar does not raise it"),
        ("health", {}, f"Prometheus does not scrape this sidecar. See {PROMETHEUS}/targets"),
        ("health", {"muted": True}, "an override or maintenance mutes this node's alerts"),
        ("scrape", {"rules": []}, "the rules are missing in Prometheus"),
        ("scrape", {}, "the rule does not fire"),
        ("rule", {}, "Alertmanager does not receive it"),
        ("rule", {"managers": []}, "Prometheus has no Alertmanager"),
        ("manager", {}, "Alertmanager has not sent a notification (webhook)"),
    ],
)
def test_the_stage_at_which_it_is_stuck_is_named(way, reached, change, reason):
    vars(way).update(change, reached=reached)
    assert reason in error(send())
    assert not way.active, "the test alert must end"


@pytest.mark.parametrize(
    ("change", "reason"),
    [
        ({"test": alert("RaftTestAlert", "pager", state="suppressed")}, "a silence or another alert"),
        ({"fails": Counter(webhook=1)}, "the receiver fails (webhook)"),
        ({"test": alert("RaftTestAlert", "null")}, "routes it only to null (sends no notifications)"),
        ({"test": alert("RaftTestAlert", "mail")}, "a notification (email)"),
        ({"test": alert("RaftTestAlert", "pager", "mail")}, "a notification (email)"),
        ({"test": alert("RaftTestAlert", "pager", "heartbeat")}, "a notification (webhook)"),
        (
            {"test": alert("RaftTestAlert", "pager", generator="")},
            "from the sidecar, but not from Prometheus",
        ),
        ({"test": alert("RaftTestAlert", "added")}, "the receiver added is new in its configuration"),
        ({"restarts": True}, "a different process"),
    ],
)
def test_a_successful_request_is_not_enough(way, change, reason):
    vars(way.manager).update(change)
    assert reason in error(send())


def test_a_receiver_without_notifications_beside_the_pager_is_named(way):
    way.manager.test = alert("RaftTestAlert", "pager", "null")
    assert "its receivers: pager (webhook), null (sends no notifications)" in stages(send())


def test_the_failure_of_another_integration_does_not_count(way):
    way.manager.fails = Counter(email=1)
    assert "the receiver accepted a notification" in stages(send())


@pytest.mark.parametrize(("receiver", "is_certain"), [("heartbeat", False), ("mail", True), ("null", True)])
def test_the_notification_is_uncertain_if_another_alert_uses_the_same_integration(way, receiver, is_certain):
    way.manager.others = [alert("Watchdog", receiver)]
    shown = stages(send())
    assert ("the receiver accepted a notification" in shown) == is_certain
    assert ("together with other alerts, such as Watchdog" in shown[-2]) != is_certain


@pytest.mark.parametrize("setting", ["mute_time_intervals", "active_time_intervals"])
@pytest.mark.parametrize("receiver", [{}, {"receiver": "pager"}], ids=["inherited", "named"])
def test_the_notification_of_another_alert_does_not_hide_a_route_that_is_muted(way, setting, receiver):
    way.manager.route["routes"] = [{"routes": [receiver | {setting: ["night"]}]}]
    assert "the receiver accepted a notification" in stages(send())
    way.manager.others = [alert("Watchdog", "heartbeat")]
    assert "a route to pager has time intervals" in error(send())


def test_the_time_intervals_of_another_receiver_do_not_count(way):
    way.manager.route["routes"] = [{"receiver": "mail", "mute_time_intervals": ["night"]}]
    way.manager.others = [alert("Watchdog", "heartbeat")]
    assert "a notification was accepted, and none failed" in stages(send())[-2]


def test_the_notification_of_another_alert_does_not_hide_a_later_failure(way, clock):
    way.manager.others = [alert("Watchdog", "heartbeat")]
    clock.at = [(1.5, lambda: way.manager.fails.update(webhook=1))]
    assert "the receiver fails (webhook), or that of another alert" in error(send())


@pytest.fixture
def second(way, requests_mock):
    """A second Alertmanager. It sends the notifications of the cluster."""
    second = Manager(requests_mock, way, SECOND)
    way.managers = way.manager.peers = second.peers = [MANAGER, SECOND]
    way.manager.sends = Counter()
    return second


@pytest.mark.parametrize("flags", [(), ("--alertmanager", MANAGER, "--alertmanager", SECOND)])
def test_any_alertmanager_of_a_cluster_can_send(second, flags):
    assert f"Alertmanager has it ({MANAGER}, {SECOND})" in stages(send(*flags))


def test_one_quiet_alertmanager_of_a_cluster_proves_nothing(second):
    assert "can't tell whether a notification was sent" in error(send("--alertmanager", MANAGER))


def test_an_alertmanager_that_is_down_is_a_warning_while_another_one_sends(second, requests_mock):
    requests_mock.get(f"{MANAGER}/api/v2/status", exc=requests.ConnectTimeout)
    result = send()
    assert f"Alertmanager has it ({SECOND})" in stages(result)
    assert f"without an Alertmanager: {MANAGER}: no answer" in result.stderr


def test_the_path_of_alertmanager_can_contain_api(way, requests_mock):
    way.managers = [Manager(requests_mock, way, "http://gateway/api/alerting").url]
    assert "Alertmanager has it (http://gateway/api/alerting)" in stages(send())


OWN = [target("n1"), target("n2"), target("n3")]
TWIN = [target(each, f"other-{each}:19641") for each in ("n1", "n2", "n3")]


@pytest.mark.parametrize(
    ("targets", "mistake"),
    [
        (
            OWN[:2],
            'the sidecar of n3 runs, but Prometheus does not scrape it with the labels {cluster="orders"}',
        ),
        ([*OWN[:2], target("n3", cluster="order")], 'n3 has the labels {cluster="order"}, and this one has'),
        ([*OWN[:2], *(each | {"cluster": "twin"} for each in TWIN)], "the sidecar of n3 runs, but"),
        ([*OWN, target("m1")], "also on sidecars of nodes that are not members: m1:19641. Give each cluster"),
        ([*OWN, *(target(f"m{each}") for each in range(7))], "m4:19641 and 2 more"),
        ([*OWN, target("m1", "\x1b[2J")], r"not members: \x1b[2J"),
        (OWN + TWIN, "have the node n2: n2:19641, other-n2:19641. Give each cluster its own label"),
        (OWN + [each | {"namespace": "staging"} for each in TWIN], "have the node n2"),
        (OWN + [each | {"namespace": "staging"} for each in OWN], "have the node n2"),
        (OWN + [each | {"job": "staging"} for each in OWN], "have the node n1"),
    ],
)
def test_a_mistake_in_the_targets_is_named_after_the_notification(way, targets, mistake):
    way.targets = targets
    result = send()
    assert mistake in error(result)
    assert "the receiver accepted a notification" in result.stdout
    assert not way.active


@pytest.mark.parametrize(
    ("targets", "labels"),
    [
        (OWN + [each | {"cluster": "twin"} for each in TWIN], '{cluster="orders"}'),
        (OWN + [each | {"namespace": "staging"} for each in TWIN], '{cluster="orders"}'),
        ([each | {"namespace": "prod"} for each in OWN] + TWIN, '{cluster="orders", namespace="prod"}'),
        ([each | {"id": "host", "exported_id": each["id"]} for each in OWN], '{cluster="orders"}'),
    ],
)
def test_the_labels_of_the_rules_distinguish_clusters(way, targets, labels):
    way.targets, way.grouping = targets, ["cluster", "namespace"]
    assert stages(send())[-1].endswith(f"and no others, as {labels}")


@pytest.mark.parametrize(
    ("targets", "change", "warning"),
    [
        (OWN[:2], {"reporters": []}, "Prometheus scrapes no sidecar for n3"),
        ([*OWN, target("n2", job="pods")], {}, "n2 has a vote for each of the jobs pods, raft"),
        ([*OWN, target("", "new:19641")], {}, "can't tell the cluster of new:19641"),
        (OWN, {"members": []}, "this sidecar does not know the members"),
    ],
)
def test_targets_that_are_not_known_to_be_right_are_a_warning(way, targets, change, warning):
    way.targets, way.view = targets, way.view | change
    result = send()
    assert stages(result)[-1] == "the receiver accepted a notification"
    assert warning in result.stderr


def test_the_sidecar_of_a_removed_node_has_no_vote_and_is_no_mistake(way):
    way.outside = [target("n4")]
    assert "all members" in stages(send())[-1]


def test_a_new_target_has_time_for_its_first_scrape(way, clock):
    way.targets = OWN[:2]
    clock.at = [(1.0, lambda: way.targets.append(OWN[2]))]
    assert "all members" in stages(send())[-1]


@pytest.mark.parametrize("reached", ["scrape", "rule"])
def test_a_second_test_waits_for_the_end_of_the_first_one(way, reached):
    way.active, way.reached = True, reached
    assert "the previous test alert has not resolved yet" in error(send())


def test_a_test_alert_of_another_prometheus_is_not_taken_for_this_one(way, requests_mock):
    requests_mock.get(f"{MANAGER}/api/v2/alerts", json=[way.manager.test])
    assert "the previous test alert has not resolved yet" in error(send())


@pytest.mark.parametrize(
    ("url", "answer", "reason"),
    [
        (f"{PROMETHEUS}/api/v1/query", {"status_code": 404}, 'the answer is "Not Found". Check the URL'),
        (f"{PROMETHEUS}/api/v1/query", {"text": "<html>"}, "expected JSON"),
        (f"{PROMETHEUS}/api/v1/query", {"json": {"data": None}}, "expected another answer"),
        (f"{MANAGER}/api/v2/status", {"json": []}, "expected another answer"),
        (f"{MANAGER}/api/v2/status", {"json": {"config": {"original": "["}}}, "expected a configuration"),
    ],
)
def test_a_wrong_answer_is_one_line(way, requests_mock, url, answer, reason):
    requests_mock.get(url, **answer)
    assert f"{url}: {reason}" in failure("test-alert", "--url", SIDECAR, "--prometheus", PROMETHEUS)


def test_the_password_in_a_url_is_sent_but_not_shown(requests_mock):
    requests_mock.get("http://ann:hush@prometheus/api/v1/query", status_code=403)
    error = send("--prometheus", "http://ann:hush@prometheus").stderr
    assert f'{PROMETHEUS}/api/v1/query: the answer is "Forbidden". Check the user and password' in error
    assert requests_mock.last_request.headers["Authorization"] == "Basic YW5uOmh1c2g="


@pytest.mark.parametrize("url", ["ann:hush@prometheus:9090", "http://ann:hush/x@prometheus", "http://", ""])
def test_an_invalid_url_is_one_line_without_its_password(requests_mock, url):
    line = failure("test-alert", "--url", SIDECAR, "--prometheus", url)
    assert "expected a" in line
    assert "hush" not in line


def test_the_test_waits_for_a_prometheus_that_was_just_reloaded(requests_mock, monkeypatch):
    monkeypatch.setattr("raft_exporter.cli.test_alert._INTERVAL", 0.0)
    way = Way(requests_mock)
    found = [{"json": {"data": {"activeAlertmanagers": []}}}, {"json": way.discovered()}]
    requests_mock.get(f"{PROMETHEUS}/api/v1/alertmanagers", found)
    assert run("test-alert", "--url", SIDECAR, "--prometheus", PROMETHEUS).exit_code == 0


@pytest.mark.parametrize(
    ("prometheus", "listed", "asked"),
    [
        ("http://10.0.0.9:9090", "http://localhost:9093", "http://10.0.0.9:9093"),
        ("http://[fd00::9]:9090", "https://127.0.0.1:9093/am", "https://[fd00::9]:9093/am"),
        ("http://10.0.0.9:9090", "http://localhost.example:9093", "http://localhost.example:9093"),
        ("http://127.0.0.1:9090", "http://[::1]:9093", "http://[::1]:9093"),
    ],
)
def test_an_alertmanager_at_loopback_is_on_the_host_of_prometheus(prometheus, listed, asked, requests_mock):
    active = {"activeAlertmanagers": [{"url": f"{listed}/api/v2/alerts"}]}
    requests_mock.get(f"{prometheus}/api/v1/alertmanagers", json={"data": active})
    assert Prometheus(prometheus).alertmanagers() == [asked]
