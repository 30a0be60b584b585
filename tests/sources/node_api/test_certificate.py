"""The end of the certificate of the node's API."""

import asyncio
import time
from contextlib import asynccontextmanager

import pytest

from raft_exporter.sources.http import open_session
from raft_exporter.sources.node_api import certificate as reader
from raft_exporter.sources.node_api.source import ApiTiming
from tests.sources.fake_tls import certificate, client_config, server_context
from tests.sources.node_api.bodies import rqlite_status
from tests.sources.node_api.fake import PATIENCE, Node, returns, served
from tests.sources.node_api.test_node_source import Source
from tests.waiting import until

DAY = 86400


@asynccontextmanager
async def watched(context, tls):
    node = Node({"/status": returns(rqlite_status())})
    async with served(node, tls=context) as url, open_session() as session:
        source = Source(url, session, kind="rqlite", tls=tls)
        source.timing = ApiTiming(0.01, PATIENCE)
        await source.update()
        watching = asyncio.create_task(source.watch_certificate())
        yield source, node
        watching.cancel()
        await asyncio.wait([watching])


def days_left(source):
    return source.certificate_end and round((source.certificate_end - time.time()) / DAY)


async def test_a_new_certificate_is_seen_without_a_request_although_the_old_connection_stays(
    tmp_path, monkeypatch
):
    monkeypatch.setattr(reader, "INTERVAL", 0.0)
    context = server_context(certificate(days=3))
    async with watched(context, client_config(tmp_path)) as (source, node):
        await until(lambda: days_left(source) == 3)
        certificate(days=90).configure_cert(context)
        await until(lambda: days_left(source) == 90)
        assert node.paths() == ["/status"]


@pytest.mark.parametrize(
    ("failure", "days", "stays"), [("tls", -1, True), ("tls", 3, False), ("refused", -1, False)]
)
async def test_without_a_connection_only_the_end_of_an_expired_certificate_stays(
    tmp_path, failure, days, stays
):
    async with watched(server_context(), client_config(tmp_path)) as (source, _):
        await until(lambda: days_left(source) == 1)
        turns = []
        source._interval = lambda: turns.append(0) or 0.0
        source.failure, source.certificate_end = failure, time.time() + days * DAY
        await until(lambda: turns)
        assert days_left(source) == (days if stays else None)


async def test_a_certificate_that_is_not_verified_has_no_end(tmp_path):
    async with watched(server_context(), client_config(tmp_path, verify=False)) as (source, _):
        assert await reader.read_certificate_end(source._url, source._context, None) is None
