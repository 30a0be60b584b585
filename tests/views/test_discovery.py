"""Service discovery for Prometheus."""

import re
import subprocess
from pathlib import Path

import pytest
import yaml
from aiohttp import UnixConnector

from lab.programs import find
from raft_exporter.cluster.evidence import Configuration, NodeIdentity, Report, Server, Suffrage
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.thresholds import Thresholds
from raft_exporter.config import Config, ReportsConfig, SidecarConfig, WebConfig
from raft_exporter.views.discovery import TargetGroup, own_url, target_groups, with_own_address
from tests.web.fake_sidecar import FakeSidecar

ROOT = Path(__file__).parents[2]
URLS = {"n1": "http://10.0.0.1:19641", "n2": "https://n2.example", "n3": "http://[fd00::3]:19641"}
SERVERS = (
    Server("n3", "[fd00::3]:7000", Suffrage.NONVOTER),
    Server("n1", "10.0.0.1:7000"),
    Server("n2", "10.0.0.2:7000"),
)


def table(servers=SERVERS, own="n1", static=()):
    made = ClusterState(Thresholds.of(1.0), static, 0.0)
    if own is not None:
        made.take(NodeIdentity(own, "10.0.0.1:7000"), 0.0)
    made.take(Configuration(tuple(servers), 7), 0.0)
    return made


def targets(known, urls):
    groups = target_groups(known, urls)
    return None if groups is None else [target for group in groups for target in group.targets]


def test_each_member_has_a_target_group_with_meta_labels():
    names = ("__scheme__", "__meta_raft_peer", "__meta_raft_address", "__meta_raft_suffrage")
    assert target_groups(table(), URLS) == tuple(
        TargetGroup((target,), dict(zip(names, labels, strict=True)))
        for target, *labels in (
            ("10.0.0.1:19641", "http", "n1", "10.0.0.1:7000", "voter"),
            ("n2.example:443", "https", "n2", "10.0.0.2:7000", "voter"),
            ("[fd00::3]:19641", "http", "n3", "[fd00::3]:7000", "nonvoter"),
        )
    )


@pytest.mark.parametrize(
    ("url", "target"),
    [
        ("http://10.0.0.1", "10.0.0.1:80"),
        ("https://10.0.0.1", "10.0.0.1:443"),
        ("https://10.0.0.1:80", "10.0.0.1:80"),
        ("http://[::1]", "[::1]:80"),
        ("https://[::1]:19641", "[::1]:19641"),
        ("http://n1:1", "n1:1"),
    ],
)
def test_a_target_always_has_a_port(url, target):
    assert targets(table(SERVERS[1:2]), {"n1": url}) == [target]


def test_members_without_a_known_sidecar_have_no_target():
    assert targets(table(), {"n2": URLS["n2"]}) == ["n2.example:443"]
    assert targets(table(), {"stranger": URLS["n2"]}) is None


def test_members_that_left_have_no_target():
    known = table()
    known.take(Configuration(SERVERS[2:], 8), 1.0)
    assert targets(known, URLS) == ["n2.example:443"]


@pytest.mark.parametrize(
    ("known", "found"),
    [
        (ClusterState(Thresholds.of(1.0), (), 0.0), None),
        (table((), own=None, static=SERVERS[2:]), None),
        (table((), own="n1"), None),
        (table((), own="n1", static=SERVERS[2:]), ["10.0.0.1:19641", "n2.example:443"]),
        (table(SERVERS[1:2], own="n1"), ["10.0.0.1:19641"]),
    ],
    ids=["nothing", "no name", "no configuration", "static members", "alone"],
)
def test_there_are_no_target_groups_while_the_members_are_unknown(known, found):
    assert targets(known, URLS) == found


ASKED = "http://n1.example:9700"
THERE = ["10.0.0.1:19641", "n2.example:443", "[fd00::3]:19641"]
OTHERS = ReportsConfig(sidecars=(SidecarConfig("n2", URLS["n2"]),))


@pytest.mark.parametrize(
    ("listen", "reports", "asked_at", "own"),
    [
        ((":9700",), ReportsConfig(), ASKED, "n1.example:9700"),
        ((":9700",), OTHERS, ASKED, "n1.example:9700"),
        ((":9700",), OTHERS, "https://[fd00::1]", "[fd00::1]:443"),
        ((":9700",), OTHERS, "http://a b", "10.0.0.1:19641"),
        ((":9700",), ReportsConfig(sidecars=(SidecarConfig("n1", URLS["n1"]),)), ASKED, "10.0.0.1:19641"),
        ((":9700",), ReportsConfig(url="http://{host}:80"), ASKED, "10.0.0.1:19641"),
        ((":9700", ":19641"), ReportsConfig(), ASKED, "10.0.0.1:19641"),
        (None, ReportsConfig(), ASKED, "10.0.0.1:19641"),
    ],
)
def test_the_own_address_is_that_of_the_request_if_the_configuration_does_not_have_it(
    listen, reports, asked_at, own
):
    groups = target_groups(table(), URLS)
    config = Config(web=WebConfig(listen=listen), reports=reports)
    found = with_own_address(groups, "n1", config, asked_at)
    assert [group.targets[0] for group in found] == [own, *THERE[1:]]
    assert found[0].labels["__scheme__"] == ("https" if own.endswith(":443") else "http")


async def test_prometheus_gets_the_targets_or_an_error_and_never_an_empty_list():
    sidecar = FakeSidecar()
    async with sidecar.client() as session:
        response = await session.get("/sd")
        assert response.status == 503
        assert (await response.json())["error"].startswith("the members or their sidecars are not known")
        sidecar.groups = target_groups(table(), URLS)
        response = await session.get("/sd")
        assert (response.status, response.headers["Content-Type"]) == (200, "application/json")
        assert [group["targets"] for group in await response.json()] == [[each] for each in THERE]


@pytest.mark.parametrize("local", [False, True], ids=["TCP", "Unix socket"])
async def test_a_sidecar_on_another_port_returns_the_host_of_a_request_over_tcp(tmp_path, local):
    path = str(tmp_path / "socket")
    sidecar = FakeSidecar(socket=path)
    sidecar.groups = target_groups(table(), URLS)
    sidecar.config = Config(web=WebConfig(listen=(":9700",)))
    async with sidecar.client(connector=UnixConnector(path) if local else None) as session:
        own, *_ = await (await session.get("/sd")).json()
    assert own["targets"] == [THERE[0] if local else f"127.0.0.1:{sidecar.port}"]


@pytest.mark.lab
@pytest.mark.parametrize(
    "name",
    ["deploy/pki/README.md", "deploy/examples/prometheus.yml"],
    ids=["with TLS and a password", "without"],
)
def test_prometheus_accepts_the_documented_job(name, tmp_path):
    promtool = find("promtool")
    text = (ROOT / name).read_text()
    shown = re.findall(r"^```yaml\n(scrape_configs:.*?)^```", text, re.DOTALL | re.MULTILINE) or [text]
    for config in shown:
        (job,) = yaml.safe_load(config)["scrape_configs"]
        assert all(each["url"].endswith("/sd") for each in job["http_sd_configs"])
        file = tmp_path / "prometheus.yml"
        file.write_text(config)
        # The files in the example do not exist.
        command = [promtool, "check", "config", "--syntax-only", str(file)]
        result = subprocess.run(command, capture_output=True, text=True, check=False)
        assert result.returncode == 0, result.stderr


def test_the_sidecar_of_a_removed_node_lists_only_the_members_that_remain():
    known = table()
    known.take(Report("n2", (), has_leader=True, configuration=Configuration(SERVERS[2:])), 0.0)
    assert targets(known, URLS) == ["n2.example:443"]


@pytest.mark.parametrize(
    ("own", "reports", "served", "expected"),
    [
        ("n1", ReportsConfig(), ["https://0.0.0.0:9641"], "https://10.0.0.1:9641"),
        ("n3", ReportsConfig(), ["http://[::]:19641"], "http://[fd00::3]:19641"),
        ("n2", ReportsConfig(url="https://{host}"), ["http://127.0.0.1:8080"], "https://n2.example:443"),
        ("n4", ReportsConfig(), ["http://0.0.0.0:19641"], ""),
        ("n1", ReportsConfig(), [], ""),
    ],
)
def test_the_own_url_is_the_configured_one_or_has_the_host_of_the_node(own, reports, served, expected):
    assert own_url(target_groups(table(), URLS), own, Config(reports=reports), served) == expected
