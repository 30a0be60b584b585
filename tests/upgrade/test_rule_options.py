"""The options and the Alertmanager file of the last release, with this version's rules."""

import subprocess
import sys

import pytest
import yaml

from lab.releases import LAST_RELEASE
from raft_exporter.cli.alert_path.fit import LoadedRules, misfits
from raft_exporter.cli.alert_path.routing import parse_routing
from tests.cli.commands import printed
from tests.rules.rulebook import ALERTS

pytestmark = pytest.mark.lab

ADDED = {"team": "storage", "namespace": "monitoring", "cluster": "prod", "job": "sidecars"}


def added_labels(text):
    """Return each alert with each label that has its added value."""
    rules = [rule for group in yaml.safe_load(text)["groups"] for rule in group["rules"]]
    return {
        (rule["alert"], name)
        for rule in rules
        for name, value in ADDED.items()
        if value in rule["labels"].get(name, "")
    }


def test_the_alerts_have_the_added_labels_of_the_last_release(released):
    words = ["rules", "--alerts-only", *(f"--alert-label={name}={value}" for name, value in ADDED.items())]
    checkout = released(LAST_RELEASE)
    before = subprocess.check_output([sys.executable, "-m", "raft_exporter", *words], cwd=checkout)
    kept = {each for each in added_labels(before) if each[0] != "RaftReportersDisagree"}
    assert set() < kept <= added_labels(printed(*words))


def test_test_alert_names_what_to_change_in_a_shared_pair_with_the_routes_of_the_last_release(released):
    example = yaml.safe_load((released(LAST_RELEASE) / "deploy/alertmanager/alertmanager.yml").read_text())
    shared = parse_routing(yaml.safe_dump(example | {"route": example["route"] | {"receiver": "email"}}))
    rules = LoadedRules({name: rule.source["labels"] for name, rule in ALERTS.items()}, {"cluster"})
    again, info = misfits(shared, rules, {"alertname": "RaftTestAlert", "cluster": "orders"}, peers=2)
    assert "the route to pager has group_interval: 10s" in again
    assert info.startswith("alerts of severity info")
