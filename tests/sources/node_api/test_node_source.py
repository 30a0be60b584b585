"""The loop that asks the node, and the detection of its system."""

import asyncio
import logging
import ssl
from typing import get_args

import pytest

from raft_exporter.cluster.evidence import (
    Configuration,
    NodeIdentity,
    NodeStatus,
    RequestServed,
    ServerOpinion,
    StatusLost,
)
from raft_exporter.config.schema import ApiConfig, ApiKind
from raft_exporter.config.urls import parse_api_url
from raft_exporter.runtime.errors import ConfigError, NodeError
from raft_exporter.sources.http import open_session
from raft_exporter.sources.node_api.client import TokenFile
from raft_exporter.sources.node_api.consul import CA_ROOTS
from raft_exporter.sources.node_api.registry import class_of, detect_system, headers_of
from raft_exporter.sources.node_api.source import SOURCE, ApiTiming
from tests.sources.fakes import rejected
from tests.sources.node_api.bodies import CONSUL, captured, consul_self, rqlite_status
from tests.sources.node_api.fake import HASTE, PATIENCE, Node, client, denied, failure, hangs, returns, served
from tests.sources.node_api.running_source import Source, beside

SEAL = returns({"sealed": False, "storage_type": "raft", "initialized": True})


async def test_the_kind_is_detected_once():
    node = Node({"/status": returns(rqlite_status())})
    async with beside(node) as source:
        assert [type(each) for each in await source.update()] == [
            ServerOpinion,
            NodeIdentity,
            Configuration,
            NodeStatus,
        ]
        assert source.kind == "rqlite"
        assert source.inputs.up[SOURCE] is True
        node.paths()
        await source.update()
        assert node.paths() == ["/status"]
    assert rejected(source.inputs) == {}


async def test_the_status_is_lost_after_three_failures_and_comes_back(caplog):
    caplog.set_level(logging.INFO, "raft_exporter")
    node = Node({"/status": returns(rqlite_status())})
    async with beside(node, kind="rqlite") as source:
        await source.update()
        assert (node.paths(), source.error) == (["/status"], ""), "a configured kind is not detected"
        node.answers["/status"] = returns({}, 500)
        polls = [(await source.update(), source.inputs.up[SOURCE]) for _ in range(4)]
        assert polls == [([], True), ([], True), ([StatusLost()], False), ([], False)]
        assert rejected(source.inputs) == {"status": 4}
        assert source.error == "/status: expected status 200, got 500 (Internal Server Error)"
        hint, *changes = caplog.records
        assert (hint.levelno, hint.message) == (logging.INFO, "node endpoint not available")
        assert [record.levelno for record in changes] == [logging.INFO, logging.WARNING]
        node.answers["/status"] = returns({"store": {}})
        await source.update()
        assert source.error == "/status: expected an open store, got one that is not open yet"
        caplog.clear()
        node.answers["/status"] = returns(rqlite_status())
        assert isinstance((await source.update())[-1], NodeStatus)
        assert (source.inputs.up[SOURCE], source.error) == (True, "")
        assert [record.levelno for record in caplog.records] == [logging.INFO]


async def test_the_status_is_lost_at_once_when_the_connection_is_refused(caplog):
    async with open_session() as session:
        async with served(Node({"/status": returns(rqlite_status())})) as url:
            source = Source(url, session, kind="rqlite")
            await source.update()
        caplog.clear()
        assert await source.update() == [StatusLost(refused=True)]
        assert await source.update() == []
    assert [record.levelno for record in caplog.records] == [logging.WARNING]  # one message for all failures


async def test_a_port_that_opens_again_is_reported_also_if_the_api_does_not_work():
    async with beside(Node({"/status": returns(b"", 500)}), kind="rqlite") as source:
        source.failure = "refused"
        assert [await source.update(), await source.update()] == [[StatusLost(refused=False)], []]


async def test_one_timeout_covers_all_requests_of_a_poll():
    async with beside(Node({"/status": hangs}), kind="rqlite") as source:
        source.timing = ApiTiming(1.0, HASTE)
        assert await source.update() == []
    assert rejected(source.inputs) == {"timeout": 1}


async def test_a_leader_whose_api_hangs_serves_no_requests():
    body = rqlite_status()
    body["store"]["raft"]["state"] = "Leader"
    node = Node({"/status": returns(body)})
    async with beside(node, kind="rqlite") as source:
        assert RequestServed(served=True) in await source.update()
        recovered = asyncio.Event()

        async def waits(request):
            await recovered.wait()
            return await returns(body)(request)

        node.answers["/status"] = waits
        source.timing = ApiTiming(1.0, HASTE)
        assert await source.update() == []
        [first] = await source.update()
        second, lost = await source.update()
        assert (first.served, second.served) == (False, False)
        assert 0 < first.waiting < second.waiting
        assert lost == StatusLost()
        assert source.inputs.requests == 2, "one open request"
        recovered.set()
        source.timing = ApiTiming(1.0, PATIENCE)
        assert RequestServed(served=True) in await source.update()


async def test_the_token_is_read_again_when_its_file_changes_and_never_logged(tmp_path, caplog):
    file, node = tmp_path / "token", Node({"/v1/agent/self": returns(consul_self())})
    with caplog.at_level(logging.DEBUG):
        async with beside(node, kind="consul", token_file=str(file)) as source:
            await source.update()
            assert rejected(source.inputs) == {"token_file": 1}
            for token in ("first-secret", "second-secret"):
                file.write_text(f"{token}\n")
                node.headers.clear()
                await source.update()
                sent = zip(node.paths(), node.headers, strict=True)
                assert {headers["X-Consul-Token"] for path, headers in sent if path != CA_ROOTS} == {token}
            file.write_text("two secret\nlines\n")
            await source.update()
            assert rejected(source.inputs) == {"token_file": 2}
    assert "secret" not in caplog.text


async def test_a_refused_endpoint_is_requested_at_once_when_the_token_changes(tmp_path, caplog):
    file, answers = tmp_path / "token", {path: returns(body) for path, body in captured(CONSUL).items()}
    node = Node(answers | {"/v1/agent/self": denied()})
    file.write_text("without-permission")
    caplog.set_level(logging.INFO)
    async with beside(node, kind="consul", token_file=str(file)) as source:
        await source.update()
        assert "/v1/agent/self" in node.paths()
        assert "agent:read" in source.adapter.hints["/v1/agent/self"]
        assert "node endpoint not available" in caplog.text
        await source.update()
        assert "/v1/agent/self" not in node.paths()
        file.write_text("with-permission")
        node.answers = answers
        await source.update()
        assert "/v1/agent/self" in node.paths()
        assert not source.adapter.hints


@pytest.mark.parametrize(
    ("answers", "kind"),
    [
        ({"/v1/sys/seal-status": SEAL}, "vault"),
        ({"/v1/regions": returns(["global"]), "/v1/status/leader": returns("10.0.0.1:4647")}, "nomad"),
        ({"/v1/status/leader": returns("10.0.0.1:8300")}, "consul"),
        ({"/v1/status/leader": returns("")}, "consul"),
        ({"/status": returns({"store": {"open": False}})}, "rqlite"),
        ({"/status": denied()}, "rqlite"),
    ],
)
async def test_each_system_is_detected(answers, kind):
    async with served(Node(answers)) as url, client(url) as api:
        assert await detect_system(api) == kind


@pytest.mark.parametrize(
    ("answers", "words"),
    [
        ({}, "recognized none: set node.api.kind"),
        (
            {"/v1/status/leader": denied(), "/status": denied()},
            "recognized none (/v1/status/leader, /status refused): set node.api.kind",
        ),
        (
            {"/v1/regions": returns([]), "/v1/status/leader": returns(1), "/status": returns([])},
            "recognized none",
        ),
        ({"/v1/sys/seal-status": returns(b"<html>", 200, "text/html")}, "recognized none"),
    ],
)
async def test_an_unknown_system_is_an_error(answers, words):
    async with served(Node(answers)) as url, client(url) as api:
        error = await failure(detect_system(api), "malformed", words)
    assert "expected one of vault, nomad, consul, rqlite" in str(error)


async def test_a_server_at_its_limit_of_connections_is_no_unknown_system():
    too_many = returns(b"Your IP is issuing too many concurrent connections", 429, "text/plain")
    async with served(Node({"/v1/sys/seal-status": too_many})) as url, client(url) as api:
        await failure(detect_system(api), "status", "rate-limiting requests or connections (status 429)")


async def test_detection_fails_when_the_node_does_not_answer():
    node = Node({"/v1/sys/seal-status": hangs, "/status": returns(rqlite_status())})
    async with served(node) as url, client(url, within=HASTE) as api:
        await failure(detect_system(api), "timeout", "no answer within")


async def test_the_wrong_scheme_is_explained():
    """Go's HTTP server answers like this, and detection would reject any other answer as another system."""
    tls_only = returns(b"Client sent an HTTP request to an HTTPS server.\n", 400, "text/plain")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    async with served(Node({"/v1/sys/seal-status": tls_only})) as url:
        async with client(url) as api:
            await failure(detect_system(api), "tls", "the server requires TLS: start the URL with https:")
        async with client(url.replace("http:", "https:"), context=context) as api:
            await failure(
                detect_system(api), "tls", "the server answers without TLS: start the URL with http:"
            )


def test_the_url_can_be_that_of_a_unix_socket():
    assert parse_api_url("unix:///run/consul.sock") == "unix:///run/consul.sock"
    assert parse_api_url("http://127.0.0.1:8500/") == "http://127.0.0.1:8500"


@pytest.mark.parametrize(
    "url", ["unix:", "unix:/run/x", "unix://run/x", "unix:///" + "x" * 108, "unix:///a\n"]
)
def test_the_url_of_a_unix_socket_has_an_absolute_path(url):
    with pytest.raises(ConfigError, match="or a socket such as"):
        parse_api_url(url)


@pytest.mark.parametrize("kind", get_args(ApiKind))
def test_every_kind_has_its_adapter(kind):
    adapter = class_of(kind)()
    assert adapter.kind == kind
    assert headers_of(kind, None) == adapter.headers(None)
    assert headers_of(None, None) == {}


@pytest.mark.parametrize(
    ("unit", "config", "expected"),
    [
        (1.0, ApiConfig(), (1.0, 0.8)),
        (0.5, ApiConfig(), (0.5, 0.4)),
        (1.0, ApiConfig(interval=0.5, timeout=3.0), (0.5, 0.4)),
        (1.0, ApiConfig(interval=9.0, timeout=0.1), (1.0, 0.1)),
    ],
)
def test_the_timeout_is_shorter_than_the_interval(unit, config, expected):
    timing = ApiTiming.of(unit, config)
    assert (timing.interval, timing.timeout) == pytest.approx(expected)


@pytest.mark.parametrize("content", [b"secret", b"\xef\xbb\xbfsecret\r\n", b"\n secret \n\n"])
def test_a_token_is_read_from_a_file_as_editors_save_it(content, tmp_path):
    file = tmp_path / "token"
    file.write_bytes(content)
    assert TokenFile(str(file)).read().reveal() == "secret"


@pytest.mark.parametrize("content", [b"", b"one\ntwo", b"\xff", bytes(20_000)])
def test_a_file_without_one_token_is_an_error(content, tmp_path):
    file = tmp_path / "token"
    file.write_bytes(content)
    with pytest.raises(NodeError, match="expected"):
        TokenFile(str(file)).read()


@pytest.mark.parametrize(("removed", "evidence"), [(False, [StatusLost(sealed=True)]), (True, [])])
async def test_a_sealed_server_is_reported_in_each_poll(removed, evidence):
    health = {"initialized": True, "sealed": True, "standby": True, "removed_from_cluster": removed}
    async with beside(Node({"/v1/sys/health": returns(health, 503)}), kind="vault") as source:
        assert [await source.update() for _ in range(2)] == [evidence] * 2
