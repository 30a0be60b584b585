"""Routes and inhibitions of the example configuration for Alertmanager."""

import subprocess

import pytest
import yaml

from lab.alertmanager_example import CONFIG, MATCHER, ROUTE, SENDING, SETTINGS, inhibits, matches
from lab.programs import find
from raft_exporter.health.checks import CHECKS
from raft_exporter.health.problems.consequences import is_part
from tests.rules import rulebook

RECEIVERS = {"critical": "pager", "warning": "ticket", "info": "none"}
ALERTS = {name: rule.source for name, rule in rulebook.ALERTS.items()}

every_alert = pytest.mark.parametrize("name", ALERTS)


@pytest.fixture(scope="module")
def amtool():
    return find("amtool")


def run(*command):
    result = subprocess.run(command, capture_output=True, text=True, check=False, timeout=30)
    assert result.returncode == 0, result.stdout + result.stderr
    return result.stdout


@pytest.fixture(scope="module")
def shared(tmp_path_factory):
    """Return the file of a company that has pasted our route before its own."""
    general = {"matchers": ["severity = critical"], "receiver": "on-call"}
    route = {"receiver": "default", "routes": [ROUTE, general]}
    receivers = [{"name": "default"}, {"name": "on-call"}, *SETTINGS["receivers"][:3]]
    file = tmp_path_factory.mktemp("shared") / "alertmanager.yml"
    file.write_text(yaml.safe_dump({"route": route, "receivers": receivers}))
    return file


def receiver(amtool, file, **labels):
    arguments = [f"{name}={value}" for name, value in labels.items()]
    return run(amtool, "config", "routes", "test", f"--config.file={file}", *arguments).strip()


def labels_of(name, *, cluster="orders", peer="n1"):
    """Return possible labels of an alert."""
    return {
        "alertname": name,
        "severity": ALERTS[name]["labels"]["severity"],
        "cluster": cluster,
        "peer": peer,
    }


def inhibited_by(name):
    return {other for other in ALERTS if inhibits(labels_of(name), labels_of(other))}


@pytest.mark.lab
def test_configuration_is_valid(amtool):
    assert "SUCCESS" in run(amtool, "check-config", str(CONFIG))


@pytest.mark.lab
@every_alert
def test_severity_selects_the_receiver_in_a_shared_alertmanager(amtool, shared, name):
    labels = labels_of(name)
    assert receiver(amtool, shared, **labels) == RECEIVERS[labels["severity"]]


@pytest.mark.lab
@pytest.mark.parametrize(
    ("name", "severity", "expected"),
    [
        ("NodeDown", "critical", "on-call"),
        ("NodeDown", "info", "default"),
        ("RaftQuorumLost", "sev1", "default"),
    ],
)
def test_other_alerts_and_other_severities_stay_with_the_company(amtool, shared, name, severity, expected):
    assert receiver(amtool, shared, alertname=name, severity=severity) == expected


def test_alerts_in_the_configuration_exist():
    matchers = [*ROUTE["matchers"]]
    for rule in SETTINGS["inhibit_rules"]:
        matchers += [*rule["source_matchers"], *rule["target_matchers"]]
    patterns = {
        match[3] for each in matchers if (match := MATCHER.fullmatch(each)) and match[1] == "alertname"
    }
    assert {name for pattern in patterns - {"Raft.+"} for name in pattern.split("|")} <= set(ALERTS)


def test_a_shared_alertmanager_needs_one_route_and_three_inhibit_rules():
    assert (len(SETTINGS["route"]["routes"]), len(SETTINGS["inhibit_rules"])) == (1, 3)


def test_only_a_lost_quorum_inhibits_pages_and_only_its_milder_forms():
    pages = {name for name, rule in ALERTS.items() if rule["labels"]["severity"] == "critical"}
    assert {name for name in ALERTS if inhibited_by(name) & pages} == {"RaftQuorumLost"}
    milder = {each.alert for each in CHECKS if is_part((each.name, ""), ("quorum_lost", ""))}
    assert inhibited_by("RaftQuorumLost") & pages == milder & pages


@every_alert
def test_nothing_inhibits_an_alert_about_a_lost_scrape(name):
    assert inhibited_by(name).isdisjoint({"RaftNoReporters", "RaftExporterDown"})


@every_alert
def test_nothing_inhibits_the_alerts_of_another_cluster(name):
    assert not any(inhibits(labels_of(name), labels_of(other, cluster="billing")) for other in ALERTS)


def test_both_sides_of_an_isolation_open_one_ticket():
    assert inhibited_by("RaftPeerOffline") == {"RaftNodeIsolated"}


@every_alert
def test_each_alert_of_a_check_is_a_group_of_its_own(name):
    """Prometheus repeats resolved alerts, and Alertmanager then sends their whole group again."""
    distinguishing = {"alertname"} | ALERTS[name]["labels"].keys() & {"peer", "missing", "worsened"}
    routes = [each for each in SENDING if matches(each["matchers"], labels_of(name))]
    is_sent = ALERTS[name]["labels"]["severity"] != "info"
    assert [distinguishing <= set(route["group_by"]) for route in routes] == [True] * is_sent


@every_alert
def test_alerts_do_not_inhibit_each_other(name):
    assert not {other for other in inhibited_by(name) if name in inhibited_by(other)}


@every_alert
def test_inhibitions_work_without_cluster_label(name):
    assert {
        other for other in ALERTS if inhibits(labels_of(name, cluster=""), labels_of(other, cluster=""))
    } == inhibited_by(name)


@pytest.mark.parametrize("label", ["cluster", "namespace", "external_cluster"])
def test_clusters_that_differ_in_one_label_are_neither_grouped_nor_inhibit_each_other(label):
    assert all(label in each["group_by"] for each in SENDING)
    assert all(label in each["equal"] for each in SETTINGS["inhibit_rules"])
