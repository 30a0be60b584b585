"""Run the services of deploy/compose without a container engine (see ``engine``)."""

from pathlib import Path
from typing import Any

import pytest

from lab.network import Network
from raft_exporter.demo.cluster import until
from tests.deploy.engine import Container, Engine, program_of
from tests.deploy.stack import services

RUN = [service for name, service in services().items() if name != "grafana"]
pytestmark = pytest.mark.lab

SIDECARS = ("sidecar1", "sidecar2", "sidecar3")
MEMBERS = {"n1", "n2", "n3"}


@pytest.fixture(scope="module")
def engine(namespaces, tmp_path_factory):
    for service in RUN:
        program_of(service)
    home = tmp_path_factory.mktemp("stack")
    with Network(len(RUN)) as network, Engine(network, RUN, home) as engine:
        yield engine


def sees_all(sidecar: Container, node: str) -> bool:
    """Return whether the sidecar receives all data and reports all members as online."""
    view = sidecar.ask("http://127.0.0.1:19641/api/v1/cluster")
    if view is None or view["node"]["id"] != node or view["node"]["leader"] not in MEMBERS:
        return False
    states = {member["id"]: member["state"] for member in view["members"]}
    heard = {reporter["id"] for reporter in view["reporters"]}
    return states == dict.fromkeys(MEMBERS, "online") and heard == MEMBERS


def test_every_service_is_healthy(engine):
    waiting = list(engine.containers.values())

    def all_healthy() -> bool:
        waiting[:] = [container for container in waiting if not container.healthy]
        return not waiting

    until("all are healthy; see the log of each", all_healthy)


@pytest.mark.parametrize("name", SIDECARS)
def test_each_sidecar_receives_data_from_its_node_and_the_other_sidecars(engine, name):
    sidecar = engine.containers[name]
    until(f"{name} sees all; see {sidecar.process.log}", lambda: sees_all(sidecar, f"n{name[-1]}"))
    assert (engine.volume(name) / "raft-exporter.db").is_file()


def test_prometheus_discovers_the_sidecars(engine):
    prometheus = engine.containers["prometheus"]

    def result_of(path: str) -> dict[str, list[dict[str, Any]]]:
        answer = prometheus.ask(f"http://127.0.0.1:9090/api/v1/{path}")
        return dict(answer["data"]) if answer else {}

    def up() -> list[str]:
        found = result_of("query?query=up%7Bjob%3D%22raft%22%2Ccluster%3D%22demo%22%7D%20%3D%3D%201")
        return sorted(each["metric"]["instance"] for each in found.get("result", []))

    until("all are up", lambda: up() == [f"{name}:19641" for name in SIDECARS])
    assert sum(len(group["rules"]) for group in result_of("rules")["groups"]) > 30
    (found,) = result_of("alertmanagers")["activeAlertmanagers"]
    assert found["url"] == "http://alertmanager:9093/api/v2/alerts"


@pytest.mark.parametrize("name", [service.name for service in RUN])
def test_services_run_without_privileges(engine, name):
    container = engine.containers[name]
    process = Path("/proc") / str(container.process.pid)
    lines = (process / "status").read_text().splitlines()
    status = {key: value.split() for key, _, value in (line.partition(":") for line in lines)}
    assert set(status["Uid"]) == {container.service.user.split(":")[0]}
    assert {int(status[key][0], 16) for key in ("CapInh", "CapPrm", "CapEff", "CapBnd", "CapAmb")} == {0}
    assert status["NoNewPrivs"] == ["1"]
    with pytest.raises(OSError, match="Read-only file system"):
        (process / "root" / "etc" / "new").touch()
