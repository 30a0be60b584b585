"""Every answer gives evidence or a NodeError, with limited memory and time, and never exposes the token."""

import asyncio
import gzip
import json
import logging
import tracemalloc
from collections.abc import Callable
from contextlib import suppress

import pytest
from aiohttp import web
from hypothesis import given
from hypothesis import strategies as st
from msgspec import Struct

from raft_exporter.config.schema import JsonFieldsConfig
from raft_exporter.runtime.errors import NodeError
from raft_exporter.runtime.secret import Secret
from raft_exporter.sources.node_api.adapter import Adapter
from raft_exporter.sources.node_api.client import MAX_BODY
from raft_exporter.sources.node_api.consul import ConsulAdapter
from raft_exporter.sources.node_api.nomad import NomadAdapter
from raft_exporter.sources.node_api.rqlite import RqliteAdapter
from tests.serving import serving
from tests.sources.any_json import JSON, spoiled
from tests.sources.fakes import once
from tests.sources.node_api import bodies
from tests.sources.node_api.fake import (
    HASTE,
    PATIENCE,
    Direct,
    Node,
    ask_once,
    client,
    failure,
    hangs,
    json_adapter,
    returns,
    served,
)
from tests.sources.node_api.json_answers import FIELDS, RAFT

SECRET = "ann:s3cret"


class System(Struct, frozen=True):
    """An adapter, the path of its first request, and a valid answer."""

    make: Callable[[], Adapter]
    path: str
    body: object


def part(body, **keys):
    """Return the part of a recorded answer that its adapter reads."""
    return {name: {key: body[name][key] for key in inner} for name, inner in keys.items()}


CONSUL = part(
    bodies.consul_self(),
    Config=("NodeID", "Server"),
    DebugConfig=("ConsulRaftHeartbeatTimeout",),
    Stats=("consul", "raft"),
)
NOMAD = part(bodies.nomad_self(), config=("Server",), member=("Tags",), stats=("nomad", "raft"))
RQLITE = part(
    bodies.rqlite_status(), store=("node_id", "addr", "leader", "raft", "nodes", "heartbeat_timeout")
)
SYSTEMS = {
    "consul": System(ConsulAdapter, "/v1/agent/self", CONSUL),
    "nomad": System(NomadAdapter, "/v1/agent/self", NOMAD),
    "rqlite": System(RqliteAdapter, "/status", RQLITE),
    "json": System(lambda: json_adapter(FIELDS), "/", {"raft": RAFT}),
}
ANYTHING = JsonFieldsConfig(
    id="0",
    role="1",
    term="2",
    leader_id="3",
    last_contact="4",
    servers="5",
    server_id="0",
    server_address="1",
)


@pytest.fixture(params=SYSTEMS)
def system(request):
    return SYSTEMS[request.param]


async def fails(system, answer, reason, words="", within=PATIENCE):
    """Check the error of a request that gets a bad answer."""
    adapter, node = system.make(), Node(dict.fromkeys((system.path, "/v1/status/leader"), answer))
    error = await failure(ask_once(node, adapter, token=SECRET, within=within), reason, words)
    assert_hidden(error, adapter)


def assert_hidden(error, adapter):
    """Check that neither the hints nor the error and its causes contain the secret."""
    messages, cause = [*adapter.hints, *adapter.hints.values()], error
    while isinstance(cause, BaseException):
        messages.append(str(cause))
        cause = cause.__cause__ or cause.__context__
    assert not any("s3cret" in each for each in messages)


@pytest.mark.parametrize(
    ("status", "reason", "words"),
    [
        (400, "status", "400 (Bad Request)"),
        (404, "not_found", "404 (Not Found)"),
        (429, "status", "429 (Too Many Requests)"),
        (500, "status", "500 (Internal Server Error)"),
        (501, "status", "501 (Not Implemented)"),
        (503, "status", "503 (Service Unavailable)"),
        (472, "status", "got 472"),
    ],
)
async def test_the_error_names_the_http_status(system, status, reason, words):
    await fails(system, returns(system.body, status), reason, words)


class Stream:
    """Answers with 100 MB of JSON: with ``piece`` again and again, and a ``pause`` after each."""

    def __init__(self, piece, pause=0.0):
        self.sent = 0
        self._piece, self._pause = piece, pause

    async def __call__(self, request):
        response = web.StreamResponse(headers={"Content-Type": "application/json"})
        with suppress(ConnectionError):
            await response.prepare(request)
            while self.sent < 100_000_000:
                await response.write(self._piece)
                self.sent += len(self._piece)
                await asyncio.sleep(self._pause)
        return response


@pytest.mark.parametrize("answer", [hangs, Stream(b" ", HASTE / 10)], ids=["missing", "slow"])
async def test_a_late_answer_is_a_timeout(system, answer):
    await fails(system, answer, "timeout", within=HASTE)


async def test_a_redirect_is_not_followed(system):
    elsewhere = Node({system.path: returns(system.body)})
    async with served(elsewhere) as url:
        await fails(system, returns(b"", 307, headers={"Location": url + system.path}), "redirect")
    assert elsewhere.requested == []


@pytest.mark.parametrize(
    "kind", ["text/html", "application/octet-stream", "application/xml", f"s3cret/{SECRET}"]
)
async def test_another_content_type_is_an_error(system, kind):
    await fails(system, returns(system.body, kind=kind), "content_type")


@pytest.mark.parametrize(
    "body",
    [
        b"",
        b"{",
        b"null",
        b"[]",
        b"3",
        b"<html>",
        b"\xff\xfe",
        b'{"raft":{"state":"\xc3("}}',
        b'{"raft":{"state":"\\ud800"}}',
        b'{"raft":{"state":NaN}}',
        b"[" * 100_000,
        b"[" * 100_000 + b"]" * 100_000,
        b'{"x":' + b"[" * 100_000 + b"]" * 100_000 + b"}",
        b'{"x":' * 80_000 + b"1" + b"}" * 80_000,
    ],
    ids=lambda body: f"{body[:20]!r}, {len(body)} bytes",
)
async def test_invalid_json_is_malformed(system, body):
    await fails(system, returns(body), "malformed")


@pytest.fixture
def limited_memory():
    tracemalloc.start()
    yield
    peak = tracemalloc.get_traced_memory()[1]
    tracemalloc.stop()
    assert peak < 5 * MAX_BODY


@pytest.fixture(scope="module")
def packed():
    return gzip.compress(b" " * 100_000_000, 1)


async def test_a_body_of_100_mb_is_read_up_to_the_limit(system, limited_memory):
    stream = Stream(b'["' + b"x" * 65_533 + b'"')
    await fails(system, stream, "too_large")
    assert MAX_BODY < stream.sent < 50_000_000  # the rest filled the socket buffers


async def test_a_compressed_body_of_100_mb_is_read_up_to_the_limit(system, packed, limited_memory):
    await fails(system, returns(packed, headers={"Content-Encoding": "gzip"}), "too_large")


@pytest.mark.parametrize("status", [200, 401, 403, 404, 429, 500, 503])
async def test_a_token_in_an_answer_is_in_no_error_hint_or_log(system, status, caplog):
    caplog.set_level(logging.DEBUG)
    for body in (f'{{"{SECRET}": "{SECRET}"}}', f'"{SECRET}"', json.dumps(planted(system.body))):
        adapter, answer = system.make(), returns(body.encode(), status)
        paths = (system.path, "/v1/status/leader", "/v1/operator/raft/configuration", "/v1/status/peers")
        try:
            await ask_once(Node(dict.fromkeys(paths, answer)), adapter, token=SECRET)
            assert_hidden(None, adapter)
        except NodeError as error:
            assert_hidden(error, adapter)
    assert "s3cret" not in caplog.text


@pytest.mark.parametrize(
    "answer",
    [
        b"s3cret s3cret\r\n\r\n",
        b"HTTP/1.1 200 OK\r\nX: s3cret\0\r\n\r\n",
        b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\ns3cret\r\n",
        b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: 100\r\n\r\ns3cret",
        b"HTTP/1.1 200 OK\r\nContent-Encoding: gzip\r\nContent-Length: 6\r\n\r\ns3cret",
        b"HTTP/1.1 200 s3cret\r\nContent-Type: s3cret\r\nContent-Length: 0\r\n\r\n",
        b"HTTP/1.1 307 s3cret\r\nLocation: http://s3cret/\r\nContent-Length: 0\r\n\r\n",
    ],
    ids=str,
)
async def test_a_token_in_an_invalid_http_answer_is_in_no_error(system, answer):
    adapter = system.make()
    headers = adapter.headers(Secret(SECRET))
    async with serving(once(answer)) as port, client(f"http://127.0.0.1:{port}", headers) as api:
        with pytest.raises(NodeError) as raised:
            await adapter.ask(api)
    assert raised.value.reason in {"broken", "content_type", "redirect"}
    assert "\n" not in str(raised.value)
    assert "s3cret" not in str(raised.value)


def planted(value):
    """Replace every text by the secret."""
    if isinstance(value, dict):
        return {key: planted(inner) for key, inner in value.items()}
    if isinstance(value, list):
        return [planted(inner) for inner in value]
    return SECRET if isinstance(value, str) else value


def test_the_adapter_sends_the_token_and_does_not_keep_it(system):
    adapter = system.make()
    assert adapter.headers(None) == {}
    assert len(adapter.headers(Secret(SECRET))) == 1
    assert "s3cret" not in repr(vars(adapter))


PATHS = (
    "",
    "/status",
    "/v1/agent/self",
    "/v1/operator/raft/configuration",
    "/v1/metrics",
    "/v1/agent/metrics",
    "/v1/agent/members",
)


def check(adapter, body):
    """Ask a node that gives the same answer to every request."""
    try:
        asyncio.run(adapter.ask(Direct(dict.fromkeys(PATHS, body))))
    except NodeError as error:
        assert error.reason == "malformed" or "client agent" in str(error) or "not open" in str(error)
        assert "\n" not in str(error)


@given(JSON, st.sampled_from(sorted(SYSTEMS)))
def test_any_json_is_evidence_or_a_node_error(body, name):
    check(SYSTEMS[name].make(), body)
    check(json_adapter(ANYTHING), body)


SPOILED = {name: spoiled(system.body) for name, system in SYSTEMS.items()}


@given(st.data(), st.sampled_from(sorted(SYSTEMS)))
def test_any_json_inside_a_valid_answer_is_evidence_or_a_node_error(data, name):
    adapter, body = SYSTEMS[name].make(), data.draw(SPOILED[name])
    for _ in range(2):
        check(adapter, body)
