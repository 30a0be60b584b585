"""What a new connection to the node's API shows."""

import asyncio
import socket
import time
from contextlib import asynccontextmanager

import pytest
import trustme

from raft_exporter.cluster.evidence import Sign
from raft_exporter.health.inputs.certificates import Certificate
from raft_exporter.sources.http import open_session
from raft_exporter.sources.node_api import new_connection as reader
from raft_exporter.sources.node_api.source import ApiTiming
from raft_exporter.sources.tls import tls_context
from tests.sources.fake_tls import certificate, client_config, server_context
from tests.sources.node_api.bodies import rqlite_status
from tests.sources.node_api.fake import PATIENCE, Node, returns, served
from tests.sources.node_api.running_source import Source
from tests.waiting import until

DAY = 86400


@asynccontextmanager
async def watched(context, tls):
    node = Node({"/status": returns(rqlite_status())})
    async with served(node, tls=context) as url, open_session() as session:
        source = Source(url, session, kind="rqlite", tls=tls)
        source.timing = ApiTiming(0.01, PATIENCE)
        await source.update()
        watching = asyncio.create_task(source.test_new_connections())
        yield source, node
        watching.cancel()
        await asyncio.wait([watching])


def days_left(source):
    found = source.new_connections.certificate
    return found and round((found.unix_end - time.time()) / DAY)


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
    ("why", "days", "stays"), [(Sign.EXPIRED, -1, True), (Sign.EXPIRED, 3, False), (None, -1, False)]
)
async def test_without_a_connection_only_the_end_of_an_expired_certificate_stays(tmp_path, why, days, stays):
    async with watched(server_context(), client_config(tmp_path)) as (source, _):
        await until(lambda: days_left(source) == 1)
        polls = []
        source._interval = lambda: polls.append(0) or 0.0
        source.failure, source.failure_sign = "tls" if why else "refused", why
        source.new_connections.certificate = Certificate(0, time.time() + days * DAY)
        await until(lambda: polls)
        assert days_left(source) == (days if stays else None)


async def test_a_certificate_that_is_not_verified_has_no_end(tmp_path):
    async with watched(server_context(), client_config(tmp_path, verify=False)) as (source, _):
        assert await source.new_connections.test(source._context) == reader.INTERVAL
        assert days_left(source) is None


@pytest.mark.parametrize(
    ("issue", "sign"),
    [
        (lambda: certificate(days=-1), Sign.EXPIRED),
        (lambda: certificate("other.example"), Sign.CERTIFICATE_LACKS_NAME),
        (lambda: trustme.CA().issue_cert("127.0.0.1"), Sign.OTHER_CA),
    ],
)
async def test_a_bad_certificate_has_the_same_sign_in_a_poll_and_beside_an_old_connection(
    tmp_path, monkeypatch, issue, sign
):
    monkeypatch.setattr(reader, "INTERVAL", 0.0)
    monkeypatch.setattr(reader, "RETRY", 0.0)
    context = server_context()
    async with watched(context, client_config(tmp_path)) as (source, _):
        issue().configure_cert(context)
        await until(lambda: source.sign is sign)
    async with watched(context, client_config(tmp_path)) as (source, _):
        assert (source.failure, source.sign) == ("tls", sign)


async def test_the_next_test_is_due_when_the_certificate_expires(tmp_path):
    async with watched(server_context(certificate(days=20 / DAY)), client_config(tmp_path)) as (source, _):
        assert 0 < await source.new_connections.test(source._context) <= 20


async def test_one_test_shows_the_expiry_and_one_the_renewal(tmp_path):
    context, node = server_context(certificate(days=-1)), Node({})
    async with served(node, tls=context) as url:
        connections, client = reader.NewConnections(url, None), tls_context(client_config(tmp_path))
        assert (await connections.test(client), connections.sign) == (reader.EXPIRED_RETRY, Sign.EXPIRED)
        certificate(days=90).configure_cert(context)
        assert (await connections.test(client), connections.sign) == (reader.INTERVAL, None)


async def test_a_server_that_accepts_no_connection_needs_two_tests_in_each_direction(monkeypatch):
    listener, signs = socket.create_server(("127.0.0.1", 0)), []
    connections = reader.NewConnections(f"http://127.0.0.1:{listener.getsockname()[1]}", None)

    async def twice(patience):
        monkeypatch.setattr(reader, "_PATIENCE", patience)
        for _ in range(2):
            await connections.test(None)
            signs.append(connections.sign)

    await twice(0.05)
    async with await asyncio.start_server(lambda _, writer: writer.close(), sock=listener):
        await twice(PATIENCE)
    assert signs == [None, Sign.NO_NEW_CONNECTIONS, Sign.NO_NEW_CONNECTIONS, None]


async def test_a_new_ca_in_the_file_is_trusted_although_the_old_connection_stays(tmp_path, monkeypatch):
    monkeypatch.setattr(reader, "INTERVAL", 0.0)
    monkeypatch.setattr(reader, "RETRY", 0.0)
    context, tls, new_ca = server_context(), client_config(tmp_path), trustme.CA()
    async with watched(context, tls) as (source, _):
        certificate(days=90, ca=new_ca).configure_cert(context)
        await until(lambda: source.sign is Sign.OTHER_CA)
        new_ca.cert_pem.write_to_path(tls.ca_file)
        await until(lambda: (source.sign, days_left(source)) == (None, 90))
