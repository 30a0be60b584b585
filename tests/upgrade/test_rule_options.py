"""The options with which the last release wrote its rules give each of its alerts the same labels."""

import subprocess
import sys

import pytest
import yaml

from lab.releases import LAST_RELEASE
from tests.cli.commands import printed

pytestmark = pytest.mark.lab

ADDED = {"team": "storage", "namespace": "monitoring", "cluster": "prod", "job": "sidecars"}
REMOVED = {"RaftExporterOutdated"}
"""The alerts whose removal the changelog announces."""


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
    kept = {(alert, name) for alert, name in added_labels(before) if alert not in REMOVED}
    assert set() < kept <= added_labels(printed(*words))
