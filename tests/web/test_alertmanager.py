"""Alerts that the sidecar sends to Alertmanager."""

import asyncio
import base64
import socket
import time
from contextlib import asynccontextmanager
from email.utils import formatdate
from itertools import chain, repeat
from unittest.mock import Mock

import pytest
from aiohttp import web
from aiohttp.test_utils import TestServer
from msgspec.structs import replace

from raft_exporter.config.schema import AlertmanagerConfig, TlsConfig
from raft_exporter.health.alerts.series import AlertSeries
from raft_exporter.health.alerts.weight import TextRank, Weight
from raft_exporter.health.alerts.witness import Witness
from raft_exporter.health.checks.members import PEER_OFFLINE
from raft_exporter.health.checks.quorum import QUORUM_LOST
from raft_exporter.runtime.errors import StartError
from raft_exporter.runtime.this_host import pod_namespace
from raft_exporter.web import alertmanager
from raft_exporter.web.alertmanager import Alertmanager, Origin, alert
from tests.cluster.story import agreed
from tests.serving import closed_port
from tests.waiting import until

FOUND = Weight(Witness.MOST_REPORTS, TextRank.PRESENT)
DOWN = agreed(PEER_OFFLINE, "n3", "web-3", "web-3 is offline: the Raft port refuses connections.")
OFFLINE = AlertSeries(
    replace(DOWN, text="Writes still work.", step="Start web-3."),
    FOUND,
    since=0.0,
    held_until=90.0,
)
ORIGIN = Origin(cluster="orders", url="http://10.0.0.1:19641")
LOST = AlertSeries(agreed(QUORUM_LOST), FOUND, since=0.0, held_until=0.0)
ALERTS = [{"labels": {}}]


class Received:
    """An Alertmanager that records all requests. ``status`` and ``headers`` are its answer."""

    def __init__(self):
        self.status = 200
        self.headers = {}
        self.alerts = asyncio.Queue()
        self.authorization = None

    async def post(self, request):
        assert request.path == "/prefix/api/v2/alerts"
        self.authorization = request.headers.get("Authorization")
        self.alerts.put_nowait(await request.json())
        return web.Response(status=self.status, headers=self.headers)


@pytest.fixture
async def server(monkeypatch):
    monkeypatch.setattr(alertmanager, "_CHECK_SECONDS", 0.001)
    received, app = Received(), web.Application()
    app.router.add_post("/{path:.*}", received.post)
    async with TestServer(app) as server:
        received.url = f"http://{server.host}:{server.port}/prefix/"
        yield received


@asynccontextmanager
async def sending(alerts, *urls, token_file=None):
    sender = Alertmanager(AlertmanagerConfig(urls=urls, token_file=token_file), alerts)
    sender.start()
    yield
    await sender.close()


def test_an_alert_has_the_labels_of_the_prometheus_rules():
    assert alert(OFFLINE, ORIGIN, now=30.0, wall=1_800_000_000.0) == {
        "labels": {
            "alertname": "RaftPeerOffline",
            "check": "peer_offline",
            "cluster": "orders",
            "name": "web-3",
            "peer": "n3",
            "severity": "warning",
        },
        "annotations": {
            "summary": "orders: web-3 is offline.",
            "description": "Writes still work. Start web-3.",
            "runbook_url": "http://10.0.0.1:19641/page/runbook.html#raftpeeroffline",
            "dashboard_url": "http://10.0.0.1:19641/",
        },
        "startsAt": "2027-01-15T07:59:30.000+00:00",
        "endsAt": "2027-01-15T08:01:10.000+00:00",
    }


def test_an_alert_has_the_labels_and_links_of_the_site():
    config = AlertmanagerConfig(
        cluster_label="raft_cluster",
        labels=("team=a=b", "external_cluster=west"),
        runbook_url="https://wiki.example/raft",
        grafana_url="https://grafana.example",
    )
    found = alert(LOST, Origin(config, "a&b", "shop"), now=0.0, wall=0.0)
    added = {"raft_cluster": "a&b", "namespace": "shop", "team": "a=b", "external_cluster": "west"}
    assert found["labels"] == alert(LOST, Origin(), now=0.0, wall=0.0)["labels"] | added
    texts = found["annotations"]
    assert texts["summary"] == f"west/shop/a&b: {LOST.problem.title}"
    assert texts["runbook_url"] == "https://wiki.example/raft#raftquorumlost"
    assert (
        texts["dashboard_url"]
        == "https://grafana.example/d/raft-cluster?from=now-1h&var-cluster=a%26b&var-namespace=shop"
    )


@pytest.mark.parametrize(
    ("labels", "expected"), [((), "shop"), (("namespace=b",), "b"), (("namespace=",), None)]
)
def test_the_configuration_replaces_the_namespace_of_the_pod(labels, expected, tmp_path):
    assert pod_namespace(tmp_path / "namespace") == ""
    (tmp_path / "namespace").write_text("shop\n")
    origin = Origin(AlertmanagerConfig(labels=labels), namespace=pod_namespace(tmp_path / "namespace"))
    assert origin.labels.get("namespace") == expected


def test_an_alert_has_no_link_if_the_address_of_the_sidecar_is_unknown():
    assert alert(LOST, Origin(), now=0.0, wall=0.0)["annotations"].keys() == {"summary", "description"}


def test_an_alert_of_the_cluster_names_no_member():
    labels = alert(LOST, Origin(), now=0.0, wall=0.0)["labels"]
    assert labels == {"alertname": "RaftQuorumLost", "check": "quorum_lost", "severity": "critical"}


def test_a_page_that_follows_a_milder_one_of_its_check_is_another_alert():
    graver = LOST._replace(worsened=True)
    first, second = (alert(each, ORIGIN, now=0.0, wall=0.0)["labels"] for each in (LOST, graver))
    assert ("worsened" in first, second) == (False, first | {"worsened": "true"})


async def test_a_new_alert_is_sent_immediately_and_once_to_each_url(server, monkeypatch):
    monkeypatch.setattr(alertmanager, "_REPEAT_SECONDS", 600.0)
    first, second = (alert(each, ORIGIN, now=0.0, wall=0.0) for each in (OFFLINE, LOST))
    alerts = [first]
    async with sending(lambda _: alerts, server.url, server.url):
        assert [await server.alerts.get(), await server.alerts.get()] == [[first], [first]]
        alerts.append(second)
        assert [await server.alerts.get(), await server.alerts.get()] == [[first, second]] * 2
    assert server.alerts.empty()


@pytest.mark.parametrize(
    ("token", "header"),
    [("secret", "Bearer secret"), ("ann:secret", f"Basic {base64.b64encode(b'ann:secret').decode()}")],
)
async def test_requests_contain_the_token(server, tmp_path, token, header):
    (tmp_path / "token").write_text(f"{token}\n")
    async with sending(lambda _: ALERTS, server.url, token_file=str(tmp_path / "token")):
        await server.alerts.get()
    assert server.authorization == header


@pytest.mark.parametrize(
    ("answer", "error"),
    [
        ((500, {}), "expected status 200, got 500"),
        ((202, {}), "expected status 200, got 202"),
        (
            (302, {"Location": "https://login.example/start?token=x"}),
            "expected status 200, got 302, a redirect to https://login.example/start",
        ),
    ],
)
async def test_only_status_200_confirms_an_alert_else_it_is_sent_again(
    server, monkeypatch, caplog, answer, error
):
    monkeypatch.setattr(alertmanager, "_RETRY_SECONDS", 0.0)
    server.status, server.headers = answer
    async with sending(lambda _: ALERTS, server.url, f"http://{closed_port()}"):
        await until(lambda: server.alerts.qsize() >= 3 and len(caplog.records) >= 2)
    errors = [vars(record)["fields"]["error"] for record in caplog.records]
    assert len(errors) == 2
    assert error in errors


async def test_an_alertmanager_that_hangs_does_not_delay_the_others(server, monkeypatch):
    monkeypatch.setattr(alertmanager, "_TIMEOUT", 600.0)
    monkeypatch.setattr(alertmanager, "_REPEAT_SECONDS", 600.0)
    alerts = [{"labels": {"alertname": "first"}}]
    with socket.create_server(("127.0.0.1", 0)) as silent:
        async with sending(lambda _: alerts, f"http://127.0.0.1:{silent.getsockname()[1]}", server.url):
            await server.alerts.get()
            alerts.append({"labels": {"alertname": "second"}})
            assert await asyncio.wait_for(server.alerts.get(), 10) == alerts


@pytest.mark.parametrize("ahead", [-3600, 3600, None], ids=["behind", "ahead", "no valid date"])
async def test_an_alert_expires_by_the_clock_of_alertmanager(server, monkeypatch, ahead):
    monkeypatch.setattr(alertmanager, "_REPEAT_SECONDS", 0.0)
    wall = time.time() + (ahead or 0)
    server.headers = {"Date": formatdate(wall, usegmt=True) if ahead else "Thu, 31 Dec 99999 18:00:00 GMT"}
    async with sending(lambda wall: [{"labels": {}, "wall": wall}], server.url):
        await server.alerts.get()
        assert (await server.alerts.get())[0]["wall"] == pytest.approx(wall, abs=600)


async def test_a_bug_does_not_end_the_notifications(server, monkeypatch, caplog):
    monkeypatch.setattr("raft_exporter.runtime.tasks._RESTART_SECONDS", 0.0)
    alerts = Mock(side_effect=chain([ZeroDivisionError], repeat(ALERTS)))
    async with sending(alerts, server.url):
        assert await server.alerts.get() == ALERTS
    assert "ZeroDivisionError" in caplog.text


async def test_without_a_url_nothing_is_sent():
    async with sending(lambda _: pytest.fail("expected no call")):
        await asyncio.sleep(0)


@pytest.mark.parametrize(
    "config",
    [
        AlertmanagerConfig(urls=("http://a",), token_file="/missing"),
        AlertmanagerConfig(urls=("http://a",), tls=TlsConfig(ca_file="/missing")),
    ],
)
async def test_a_missing_file_is_an_error_at_the_start(config):
    with pytest.raises(StartError, match=r"^alertmanager: .*[Nn]o such file"):
        Alertmanager(config, list).start()
