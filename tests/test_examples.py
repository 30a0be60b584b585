"""The examples in deploy/examples are valid."""

import subprocess
from pathlib import Path

import hcl2
import pytest
import yaml

from lab.programs import find
from raft_exporter import config
from raft_exporter.cli import main
from raft_exporter.cli.flags import with_flags
from raft_exporter.config import Config
from raft_exporter.config.secret_dir import POD_SECRET_DIR
from raft_exporter.sources.node_api import registry

ROOT = Path(__file__).parents[1]
EXAMPLES = ROOT / "deploy" / "examples"
SYSTEMS = sorted(path.name for path in EXAMPLES.iterdir() if path.is_dir())


def files(pattern: str) -> list[Path]:
    return sorted(EXAMPLES.glob(f"*/{pattern}"))


def ids(paths: list[Path]) -> list[str]:
    return [str(path.relative_to(EXAMPLES)) for path in paths]


def test_every_system_has_an_example():
    assert set(SYSTEMS) == {"go-metrics", "openbao", *registry.SYSTEMS}
    assert [path.parent.name for path in files("raft-exporter.yml")] == SYSTEMS


@pytest.mark.parametrize("system", SYSTEMS)
def test_the_configuration_of_the_sidecar_is_valid(system):
    settings = config.load(EXAMPLES / system / "raft-exporter.yml")
    assert (settings.node.api.url is None) == (system == "go-metrics")
    has_telemetry = system == "go-metrics" or (EXAMPLES / system / "telemetry.hcl").exists()
    assert bool(settings.telemetry.listen) == has_telemetry
    assert settings.reports.token_file == "/etc/raft-exporter/sidecars.secret", (
        "expected authentication between sidecars"
    )


@pytest.mark.parametrize("path", files("*.hcl"), ids=ids(files("*.hcl")))
def test_the_configuration_of_the_node_is_valid_hcl(path):
    found = hcl2.loads(path.read_text())
    known = {"telemetry", "agent", "agent_prefix", "node", "node_prefix", "operator", "path", "job"}
    if path.name == "policy-write-probe.hcl":
        known = {"path", "key", "namespace"}
    assert set(found) - {"__comments__"} <= known
    assert found


def test_nodes_send_telemetry_to_the_address_of_the_sidecar():
    for path in files("telemetry.hcl"):
        (listen,) = config.load(path.parent / "raft-exporter.yml").telemetry.listen
        assert listen.removeprefix("udp:") in path.read_text(), path


@pytest.mark.parametrize("path", files("sidecar*.yaml"), ids=ids(files("sidecar*.yaml")))
def test_a_patch_gives_the_sidecar_valid_flags_and_a_protected_port(path):
    (container,) = yaml.safe_load(path.read_text())["spec"]["template"]["spec"]["containers"]
    command, *flags = container["args"]
    assert command == "run"
    with main.commands["run"].make_context("run", list(flags)) as context:
        assert with_flags(Config(), context.params).web.listen is None
        assert context.params["secret_dir"] == POD_SECRET_DIR


@pytest.mark.lab
def test_prometheus_accepts_the_scrape_job():
    path = EXAMPLES / "prometheus.yml"
    assert yaml.safe_load(path.read_text())["scrape_configs"]
    promtool = find("promtool")
    result = subprocess.run(
        [promtool, "check", "config", str(path)], capture_output=True, text=True, check=False
    )
    assert result.returncode == 0, result.stderr
