"""A bug in any part of a running sidecar reaches Prometheus and Alertmanager."""

import re

import pytest
from aiohttp import ClientSession, web
from aiohttp.test_utils import TestServer
from msgspec.structs import replace

from raft_exporter.cluster.state import ClusterState
from raft_exporter.config import NodeConfig, ProbeConfig
from raft_exporter.config.schema import AlertmanagerConfig
from raft_exporter.health.checks import BY_NAME
from raft_exporter.health.observing import local_faults
from raft_exporter.health.pipeline import HealthChecks
from raft_exporter.health.playback import Playback
from raft_exporter.runtime.internal_errors import INTERNAL_ERRORS
from raft_exporter.runtime.tasks import Tasks
from raft_exporter.views.member_metrics import MemberMetrics
from raft_exporter.web.alertmanager import RecentErrors
from tests.rules.rulebook import ALERTS
from tests.running_sidecar import H, config, running
from tests.waiting import until

ALERT = "RaftExporterInternalError"
CONFIG = config(NodeConfig(id="n1", heartbeat_timeout=H), probe=ProbeConfig(enabled=False))


def bug(*_, **__):
    raise ZeroDivisionError("a bug")


BUGS = {
    "a condition": (local_faults, "CHECKS", [replace(BY_NAME["clock_differs"], condition=bug)]),
    "the playback": (Playback, "until", bug),
    "the verdict": (HealthChecks, "_verdict", bug),
    "the failure detector": (ClusterState, "detect", bug),
    "a scrape": (MemberMetrics, "collect", bug),
    "the report": (HealthChecks, "report", bug),
}


async def scraped_errors(session, url):
    async with session.get(f"{url}/metrics") as answer:
        text = await answer.text()
    return float(re.search(r"^raft_exporter_internal_errors_total\S* (\S+)$", text, re.MULTILINE)[1])


@pytest.mark.parametrize("place", BUGS.values(), ids=BUGS)
async def test_a_bug_is_counted_and_sent_to_alertmanager(place, monkeypatch, caplog):
    received = []

    async def take(request):
        received.extend(await request.json())
        return web.Response()

    app = web.Application()
    app.router.add_post("/api/v2/alerts", take)
    async with TestServer(app) as receiver, ClientSession() as session:
        direct = AlertmanagerConfig(urls=(str(receiver.make_url("")),))
        async with running(replace(CONFIG, alertmanager=direct)) as (_, (url,)):
            before = await scraped_errors(session, url)
            monkeypatch.setattr(*place)
            await scraped_errors(session, url)
            (await session.get(f"{url}/api/v1/report")).close()
            await until(lambda: received)
            assert await scraped_errors(session, url) > before
    rule = ALERTS[ALERT].source
    assert received[0]["labels"] == {"alertname": ALERT, "severity": rule["labels"]["severity"]}
    assert rule["annotations"]["summary"].endswith(received[0]["annotations"]["summary"].removeprefix("Raft"))
    assert "ZeroDivisionError" in caplog.text + repr([vars(each).get("fields") for each in caplog.records])


async def test_a_sidecar_whose_failure_detector_fails_proves_nothing_until_it_works_again(
    monkeypatch, caplog
):
    async with running(CONFIG) as (sidecar, _):
        with monkeypatch.context() as patch:
            patch.setattr(ClusterState, "detect", bug)
            before = INTERNAL_ERRORS.total
            await until(lambda: INTERNAL_ERRORS.total > before + 2)
            assert sidecar.health.errors.keys() == BY_NAME.keys()
        await until(lambda: not sidecar.health.errors)
    assert caplog.messages.count("internal error") == 1


async def test_a_task_that_fails_raises_the_direct_alert_for_five_minutes():
    recent, tasks = RecentErrors(), Tasks()
    assert not recent.is_active(0.0)
    tasks.start("broken", bug)
    await until(lambda: recent.is_active(1.0))
    await tasks.close()
    assert (recent.is_active(300.0), recent.is_active(301.0)) == (True, False)
