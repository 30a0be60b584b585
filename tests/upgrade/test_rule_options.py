"""The options with which a release wrote its rules give each of its alerts the same labels."""

import subprocess
import sys

import pytest
import yaml

from lab.releases import RELEASES
from tests.cli.commands import printed
from tests.upgrade.releases import RECORDED

pytestmark = pytest.mark.lab

ADDED = {"team": "storage", "namespace": "monitoring", "cluster": "prod", "job": "sidecars"}
WITH_OPTION = [name for name in RELEASES if "--alert-label" in (RECORDED / name / "surface.txt").read_text()]
ONLY_OTHER_LABELS = "0.3.0"
"""This release refuses namespace, cluster and job."""


def added_labels(text):
    """Return each alert with each label that has its added value."""
    rules = [rule for group in yaml.safe_load(text)["groups"] for rule in group["rules"] if "alert" in rule]
    return {
        (rule["alert"], name)
        for rule in rules
        for name, value in ADDED.items()
        if value in rule["labels"].get(name, "")
    }


@pytest.mark.parametrize("release", WITH_OPTION)
def test_the_alerts_have_the_added_labels_of_a_release(release, released):
    names = ["team"] if release == ONLY_OTHER_LABELS else ADDED
    words = ["rules", *(f"--alert-label={name}={ADDED[name]}" for name in names)]
    before = subprocess.check_output([sys.executable, "-m", "raft_exporter", *words], cwd=released(release))
    assert set() < added_labels(before) <= added_labels(printed(*words))
