"""Tests of the application on a real aiohttp server."""

import gzip
import re
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

import msgspec
import pytest
from aiohttp import ClientSession, web
from aiohttp.test_utils import TestServer
from prometheus_client.openmetrics.parser import text_string_to_metric_families
from yarl import URL

from grafana import palette
from raft_exporter.cluster.evidence import Configuration, NodeIdentity, Server
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import State
from raft_exporter.cluster.thresholds import Thresholds
from raft_exporter.views.api_types import ClusterView
from raft_exporter.views.cluster_view import cluster_view
from raft_exporter.views.exposition import Exposition
from raft_exporter.web import page
from raft_exporter.web.access import Access
from raft_exporter.web.page import POLICY
from tests.web.fake_sidecar import FakeSidecar

STATIC = {path.name for path in (Path(page.__file__).parent / "static").iterdir()} - {
    "index.html",
    "openapi.json",
}
KINDS = {".js": "text/javascript", ".css": "text/css", ".svg": "image/svg+xml"}


class Application:
    """An application with a cluster state."""

    def __init__(self) -> None:
        self.state = ClusterState(Thresholds.of(1.0), (), 0.0)
        self.ready = True
        self.broken = False
        self.own_url = ""
        exposition = Exposition(
            self.state,
            now=lambda: 1.0,
            perf=lambda: 0.0,
            wall=lambda: 0.0,
            lag=lambda: 0.0,
            store_errors=lambda: 0,
        )
        access = Access(lambda _: None)
        self.app = FakeSidecar().app(
            access,
            metrics=exposition.text,
            view=self.view,
            ready=lambda: self.ready,
            own_url=lambda: self.own_url,
        )

    def view(self) -> ClusterView:
        if self.broken:
            raise RuntimeError("a fault of ours")
        return cluster_view(self.state, 3.0, 0.0)


@asynccontextmanager
async def served(sidecar: Application) -> AsyncIterator[tuple[ClientSession, str]]:
    async with TestServer(sidecar.app) as server, ClientSession() as session:
        yield session, str(server.make_url(""))


async def test_healthy_and_ready_mean_different_things() -> None:
    sidecar = Application()
    sidecar.ready = False
    async with served(sidecar) as (session, url):
        assert (await session.get(f"{url}/-/healthy")).status == 200
        waiting = await session.get(f"{url}/-/ready")
        assert (waiting.status, await waiting.json()) == (503, {"error": "waiting for the first evidence"})
        sidecar.ready = True
        assert (await session.get(f"{url}/-/ready")).status == 200


@pytest.mark.parametrize(
    ("host", "url"),
    [
        ("db-1:80", "http://db-1:80"),
        ("[::1]", "http://[::1]"),
        ("a/b", "http://localhost"),
        ("a." * 99, "http://localhost"),
    ],
)
async def test_the_links_of_alerts_lead_to_the_address_of_the_scrape(host, url) -> None:
    async with served(Application()) as (session, own):
        answer = await session.get(f"{own}/metrics", headers={"Host": host})
        assert f'raft_url="{url}"' in await answer.text()


@pytest.mark.parametrize(
    ("host", "own_url", "url"),
    [
        ("localhost:19641", "http://db-1:19641", "http://db-1:19641"),
        ("[::1]:19641", "http://db-1:19641", "http://db-1:19641"),
        ("127.0.0.1:19641", "http://127.0.0.2:1", "http://127.0.0.1:19641"),
        ("proxy:80", "http://db-1:19641", "http://proxy:80"),
    ],
)
async def test_an_agent_on_the_same_host_gets_links_that_work_elsewhere(host, own_url, url) -> None:
    application = Application()
    application.own_url = own_url
    async with served(application) as (session, own):
        answer = await session.get(f"{own}/metrics", headers={"Host": host})
        assert f'raft_url="{url}"' in await answer.text()


async def test_metrics_as_plain_text_and_as_openmetrics() -> None:
    async with served(Application()) as (session, url):
        plain = await session.get(f"{url}/metrics", headers={"Accept": "text/plain"})
        assert plain.content_type == "text/plain"
        assert "# TYPE raft_up gauge" in await plain.text()
        openmetrics = await session.get(
            f"{url}/metrics", headers={"Accept": "application/openmetrics-text; version=1.0.0"}
        )
        assert openmetrics.content_type == "application/openmetrics-text"
        text = await openmetrics.text()
        assert text.endswith("# EOF\n")
        assert "raft_up" in {family.name for family in text_string_to_metric_families(text)}


@pytest.mark.parametrize(
    ("names", "families"),
    [
        (["raft_up", "process_open_fds"], ["raft_up", "process_open_fds"]),
        (["raft_peer_probe_duration_seconds_sum"], ["raft_peer_probe_duration_seconds"]),
        (["raft_node"], []),
    ],
)
async def test_a_scrape_can_select_metrics_by_name(names, families):
    async with served(Application()) as (session, url):
        query, accept = [("name[]", name) for name in names], {"Accept": "application/openmetrics-text"}
        response = await session.get(f"{url}/metrics", params=query, headers=accept)
        assert [each.name for each in text_string_to_metric_families(await response.text())] == families


async def test_metrics_are_compressed_on_request() -> None:
    async with served(Application()) as (session, url):
        response = await session.get(
            f"{url}/metrics", headers={"Accept-Encoding": "gzip"}, auto_decompress=False
        )
        assert response.headers["Content-Encoding"] == "gzip"
        assert b"raft_up" in gzip.decompress(await response.read())
        plain = await session.get(f"{url}/metrics", headers={"Accept-Encoding": "identity"})
        assert "Content-Encoding" not in plain.headers


async def test_the_state_of_the_cluster_is_served_as_json() -> None:
    sidecar = Application()
    sidecar.state.take(NodeIdentity("n1", "a:1"), 0.0)
    sidecar.state.take(Configuration((Server("n1", "a:1"), Server("n2", "b:1")), 5), 0.0)
    async with served(sidecar) as (session, url):
        response = await session.get(f"{url}/api/v1/cluster")
        view = msgspec.json.decode(await response.read(), type=ClusterView)
    assert response.content_type == "application/json"
    assert view == sidecar.view()
    assert [(member.id, member.own) for member in view.members] == [("n1", True), ("n2", False)]
    assert (view.quorum.voters, view.quorum.quorum, view.quorum.configuration_index) == (2, 2, 5)
    assert view.node.leader is None


async def test_all_files_of_the_page_are_served_with_a_strict_content_security_policy() -> None:
    async with served(Application()) as (session, url):
        index = await session.get(f"{url}/")
        text = await index.text()
        parts = re.findall(r'(?:href|src)="(page/[^"]+)"', text)
        modules = ["page/main.js"]
        for module in modules:
            answer = await session.get(f"{url}/{module}")
            assert answer.headers["Content-Security-Policy"] == POLICY
            modules += [f"page/{name}" for name in re.findall(r'from "./([^"]+)"', await answer.text())]
        kinds = {part: (await session.get(f"{url}/{part}")).content_type for part in {*parts, *modules}}
    assert (index.content_type, index.charset) == ("text/html", "utf-8")
    assert index.headers["Content-Security-Policy"] == POLICY
    assert kinds.pop("page/runbook.html") == kinds.pop("page/security.html#tls-and-passwords") == "text/html"
    assert kinds.pop("page/index.html") == "text/html"
    assert kinds == {f"page/{name}": KINDS[Path(name).suffix] for name in STATIC}
    assert "unsafe" not in POLICY
    assert "http" not in POLICY


@pytest.mark.parametrize("path", ["/page/../page.py", "/page/%2e%2e/page.py", "/page/alerts.md"])
async def test_other_files_are_not_served(path: str) -> None:
    async with served(Application()) as (session, url):
        assert (await session.get(URL(url + path, encoded=True))).status == 404


@pytest.mark.parametrize(
    ("method", "path", "status"),
    [("GET", "/nothing", 404), ("POST", "/metrics", 405), ("DELETE", "/api/v1/cluster", 405)],
)
async def test_errors_are_json_with_a_reason(method: str, path: str, status: int) -> None:
    async with served(Application()) as (session, url):
        response = await session.request(method, url + path)
        body = await response.json()
    assert response.status == status
    assert list(body) == ["error"]
    assert (response.headers.get("Allow") == "GET,HEAD") == (status == 405)


async def test_an_internal_error_is_a_response_and_a_log_line(caplog: pytest.LogCaptureFixture) -> None:
    sidecar = Application()
    sidecar.broken = True
    async with served(sidecar) as (session, url):
        response = await session.get(f"{url}/api/v1/cluster")
        assert (response.status, await response.json()) == (500, {"error": "internal error"})
        assert (await session.get(f"{url}/-/healthy")).status == 200
    assert [record.getMessage() for record in caplog.records] == ["request failed"]


async def test_redirects_pass_through() -> None:
    sidecar = Application()

    async def moved(_: web.Request) -> web.Response:
        raise web.HTTPFound("/")

    sidecar.app.router.add_get("/moved", moved)
    async with served(sidecar) as (session, url):
        assert (await session.get(f"{url}/moved", allow_redirects=False)).status == 302


def test_a_state_has_the_same_colour_on_the_page_as_on_the_dashboards() -> None:
    style = (Path(page.__file__).parent / "static" / "page.css").read_text()
    colours = dict(re.findall(r"--(\w+): (#[0-9a-f]{6});", style))
    assert {state: colours[state].upper() for state in State} == {
        state: palette.STATES[state] for state in State
    }
    for state in State:
        assert f'[data-state="{state}"] {{ --fill: var(--{state}); }}' in style
