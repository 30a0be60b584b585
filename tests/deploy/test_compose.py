"""deploy/compose matches the Compose specification, and its configurations are valid."""

import subprocess
from pathlib import Path
from typing import Any

import click
import jsonschema
import pytest
import yaml

from lab.programs import find, need
from raft_exporter import config
from raft_exporter.cli import main
from raft_exporter.cli.flags import with_flags
from raft_exporter.config import Config
from tests.deploy.published import compose_schema
from tests.deploy.stack import COMPOSE, ROOT, Service, document, services

SERVICES = services()
SIDECARS = {name: service for name, service in SERVICES.items() if name.startswith("sidecar")}

each_service = pytest.mark.parametrize("service", SERVICES.values(), ids=list(SERVICES))
each_sidecar = pytest.mark.parametrize("service", SIDECARS.values(), ids=list(SIDECARS))


def configuration(service: Service) -> Config:
    """Return the configuration of the sidecar in a service."""
    command, *arguments = service.command
    assert command == "run"
    run = main.commands[command]
    flags: dict[str, Any] = run.make_context(command, arguments, click.Context(main)).params
    (file,) = [parameter.name for parameter in run.params if "--config" in parameter.opts]
    path = service.host_path(str(flags.pop(str(file))))
    return with_flags(config.load(path), flags)


def laid_out(service: Service, place: Path) -> Path:
    """Create a copy of the container's file system below ``place``, with links to the mounted files."""
    for mount in service.mounts:
        if mount.path is not None:
            path = place / mount.target.relative_to("/")
            path.parent.mkdir(parents=True, exist_ok=True)
            path.symlink_to(mount.path)
    return place


@pytest.mark.lab
def test_the_file_matches_the_compose_specification():
    schema = need("the schema of the compose specification", compose_schema)
    validator = jsonschema.Draft202012Validator(schema)
    validator.validate(document())
    # Check that the schema rejects unknown keys.
    for broken in ("{services: {a: {imago: b}}}", "{services: {a: {restart: 1}}}", "{service: {}}"):
        assert not validator.is_valid(yaml.safe_load(broken))


@each_service
def test_no_service_has_privileges_or_is_reachable_from_other_hosts(service):
    raw = service.raw
    assert document()["x-confined"].items() <= raw.items()
    assert not {"privileged", "cap_add", "devices", "pid", "ipc", "network_mode", "userns_mode"} & raw.keys()
    assert int(service.user.split(":")[0]) > 0
    assert all(port.startswith("127.0.0.1:") for port in raw.get("ports", []))


@each_service
def test_the_files_volumes_and_networks_of_a_service_exist(service):
    for mount in service.mounts:
        if mount.path is None:
            assert mount.source in document()["volumes"]
            assert not mount.read_only
        else:
            assert mount.path.exists() or mount.path.name == "sidecars.secret", "the user creates this secret"
            assert mount.read_only
    assert set(service.raw["networks"]) <= document()["networks"].keys()
    assert "build" not in service.raw or (COMPOSE / service.raw["build"] / "Dockerfile").is_file()


@each_sidecar
def test_the_configuration_of_a_sidecar_is_valid(service):
    n = service.name.removeprefix("sidecar")
    settings = configuration(service)
    assert settings.observer.listen == ("unix:/run/raft-exporter/observer.sock",)
    assert service.volume("/run/raft-exporter/observer.sock") == f"socket{n}"
    assert service.volume(str(settings.store.path)) == service.name
    assert {each.id: each.url for each in settings.reports.sidecars} == {
        f"n{n}": f"http://sidecar{n}:19641" for n in (1, 2, 3)
    }


@pytest.mark.lab
@pytest.mark.parametrize(
    ("name", "check", "output"),
    [
        ("prometheus", "promtool check config", "SUCCESS: 1 rule files found"),
        ("alertmanager", "amtool check-config", "SUCCESS"),
    ],
)
def test_the_tool_of_a_service_accepts_its_configuration(tmp_path, name, check, output):
    tool, *verb = check.split()
    file = f"etc/{name}/{name}.yml"
    assert f"--config.file=/{file}" in SERVICES[name].command
    command = [find(tool), *verb, laid_out(SERVICES[name], tmp_path) / file]
    result = subprocess.run(command, capture_output=True, text=True, check=False, timeout=30)
    assert result.returncode == 0, result.stdout + result.stderr
    assert output in result.stdout


def test_alertmanager_has_the_routes_of_the_example():
    ours = yaml.safe_load((COMPOSE / "alertmanager.yml").read_text())
    example = yaml.safe_load((ROOT / "deploy" / "alertmanager" / "alertmanager.yml").read_text())
    receivers = [{"name": receiver["name"]} for receiver in example["receivers"][:3]]  # those with a route
    assert ours == example | {"receivers": receivers}


def test_grafana_finds_the_dashboards_and_prometheus():
    grafana = SERVICES["grafana"]
    provisioning = "/etc/grafana/provisioning"
    (source,) = _provisioned(grafana, f"{provisioning}/datasources/raft.yml")["datasources"]
    assert source["url"] == "http://prometheus:9090"
    example = ROOT / "grafana" / "provisioning" / "datasources" / "raft.yml"
    (shipped,) = yaml.safe_load(example.read_text())["datasources"]
    assert source | {"url": shipped["url"]} == shipped | {"isDefault": True}
    (provider,) = _provisioned(grafana, f"{provisioning}/dashboards/raft.yml")["providers"]
    assert grafana.host_path(provider["options"]["path"]) == ROOT / "grafana" / "dashboards"
    home = grafana.raw["environment"]["GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH"]
    assert grafana.host_path(home).is_file()


def _provisioned(grafana: Service, inside: str) -> dict[str, Any]:
    return yaml.safe_load(grafana.host_path(inside).read_text())
