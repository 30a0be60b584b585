"""The values for kube-prometheus-stack."""

import subprocess

import pytest
import yaml

from generators.stack_values import values
from lab.alertmanager_example import CONFIG, SETTINGS
from lab.programs import find

TEXT = CONFIG.with_name("kube-prometheus-stack.yaml").read_text()


@pytest.fixture(params=["null", "ticket"])
def default_receiver(request):
    return request.param


@pytest.fixture
def file(default_receiver, tmp_path):
    """Return the configuration after Helm has merged it with the root route of the chart."""
    config = yaml.safe_load(TEXT)["alertmanager"]["config"]
    config["route"] |= {"receiver": default_receiver, "group_by": ["namespace"]}
    (tmp_path / "alertmanager.yml").write_text(yaml.safe_dump(config))
    return tmp_path / "alertmanager.yml"


def amtool(*arguments):
    return subprocess.check_output([find("amtool"), *arguments], text=True, timeout=30).strip()


def test_the_values_are_up_to_date():
    assert values() == TEXT, "run make generate"


@pytest.mark.lab
def test_the_configuration_is_valid_and_has_our_inhibit_rules_after_the_four_of_the_stack(file):
    assert "SUCCESS" in amtool("check-config", file)
    assert yaml.safe_load(file.read_text())["inhibit_rules"][4:] == SETTINGS["inhibit_rules"]


@pytest.mark.lab
@pytest.mark.parametrize(
    ("name", "severity", "receiver"),
    [
        ("RaftQuorumLost", "critical", "pager"),
        ("RaftPeerOffline", "warning", "ticket"),
        ("RaftOverrideActive", "info", "null"),
        ("Watchdog", "none", "null"),
        ("KubeAPIDown", "critical", None),
    ],
)
def test_only_our_alerts_change_their_receiver(name, severity, receiver, file, default_receiver):
    labels = f"alertname={name}", f"severity={severity}"
    found = amtool("config", "routes", "test", f"--config.file={file}", *labels)
    assert found == (receiver or default_receiver)
