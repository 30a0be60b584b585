"""The requests of the write probe, what their answers mean, and how often it asks."""

import asyncio
import json
import re
import socket
import ssl
from contextlib import asynccontextmanager, suppress
from itertools import pairwise
from unittest.mock import patch

import aiohttp
import pytest

from raft_exporter.cluster.evidence import WriteResult
from raft_exporter.cluster.input_counters import InputCounters
from raft_exporter.config.schema import HAS_WRITE_PROBE, ApiConfig, NodeConfig, TlsConfig
from raft_exporter.runtime.errors import NodeError, RedirectError
from raft_exporter.runtime.secret import Secret
from raft_exporter.sources.http import HttpAnswer
from raft_exporter.sources.node_api.client import Api, ConnectTimeoutError
from raft_exporter.sources.node_api.registry import SYSTEMS, class_of
from raft_exporter.sources.node_api.source import ApiTiming, NodeSource
from raft_exporter.sources.node_api.write_probe import ProbeTarget, WriteProbe, judged
from tests.sources.node_api.fake import PATIENCE, Node, returns, served

WORKED, FAILED, CANT_TELL = WriteResult
VAULT = class_of("vault").write_request
TOKEN = Secret("hvs.secret")


def answer(status, body=""):
    return HttpAnswer(status, "text/plain", body.encode())


def test_the_configuration_knows_which_systems_have_a_probe():
    assert {name for name, adapter in SYSTEMS.items() if adapter.write_request} == HAS_WRITE_PROBE - {
        "openbao"
    }


@pytest.mark.parametrize(
    ("system", "status", "body", "result", "remedy"),
    [
        ("vault", 204, "", WORKED, ""),
        ("consul", 200, "false", WORKED, ""),
        ("nomad", 409, '{"Path":"raft-exporter/probe"}', WORKED, ""),
        ("vault", 500, "local node not active but active cluster node not found", FAILED, ""),
        ("vault", 503, "Vault is sealed", FAILED, ""),
        ("consul", 500, "Raft leader not found in server lookup mapping", FAILED, ""),
        ("nomad", 500, 'variable error: encrypt: no such key "a1" in keyring', FAILED, ""),
        ("vault", 403, "permission denied", CANT_TELL, "delete on the path cubbyhole/raft-exporter/+"),
        ("consul", 403, "ACL not found", CANT_TELL, "setup --write-probe"),
        ("nomad", 500, "rpc error: ACL token expired", CANT_TELL, "the token must be valid"),
        ("vault", 429, "rate limit quota exceeded", CANT_TELL, "add cubbyhole/raft-exporter to"),
        ("consul", 503, "rate limit exceeded for operation", CANT_TELL, "request_limits.write_rate"),
        ("nomad", 429, "too many concurrent connections", CANT_TELL, "http_max_conns_per_client"),
        ("vault", 400, "path disabled in replication DR secondary mode", CANT_TELL, "DR secondary"),
        ("vault", 400, "cubbyhole operations are only supported by service tokens", CANT_TELL, "batch token"),
        ("nomad", 404, "", CANT_TELL, "Nomad 1.4"),
        ("nomad", 500, "all servers must be running version 1.4.0 or later", CANT_TELL, "Nomad 1.4"),
        ("consul", 200, "<html>", CANT_TELL, "remove node.api.write_probe"),
    ],
)
def test_only_an_error_of_the_server_is_a_failure(system, status, body, result, remedy):
    found = judged(class_of(system).write_request, answer(status, body), TOKEN)
    assert (found.result, bool(found.remedy)) == (result, bool(remedy))
    assert remedy in found.remedy
    assert found.error == ("" if result is WORKED else f"status {status}{body and ': '}{body}")


def test_the_error_of_vault_is_shown_without_its_json():
    body = r'{"errors":["1 error occurred:\n\t* permission denied\n\n"]}'
    assert (
        judged(VAULT, answer(403, body), TOKEN).error == "status 403: 1 error occurred: * permission denied"
    )


def test_the_error_is_one_short_line_without_the_token():
    error = judged(VAULT, answer(500, f"{'x' * 180}\n\x1b[2J hvs.secret {'y' * 9999}"), TOKEN).error
    assert error == f"status 500: {'x' * 180} \\x1b[2J *** {'y' * 10}"


class Server:
    """Answers each probe with ``answer``, which can be an error. With None, it never answers.

    An answer takes ``delay`` seconds.
    """

    def __init__(self, answer, *, delay=0.0):
        self.delay, self.paths = delay, []
        self.answer, self.target = answer, ProbeTarget(VAULT, TOKEN, "n1")
        self.asked_at, self.open, self.most_open = [], 0, 0

    async def connect(self, _):
        return self

    async def send(self, _method, path, *_):
        now = round(asyncio.get_running_loop().time())
        self.asked_at.append(now)
        self.paths.append(path)
        self.open += 1
        self.most_open = max(self.most_open, self.open)
        try:
            if self.answer is None:
                await asyncio.Event().wait()
            await asyncio.sleep(self.delay)
        finally:
            self.open -= 1
        if isinstance(self.answer, NodeError):
            raise self.answer
        return self.answer

    def pauses(self):
        return [later - earlier for earlier, later in pairwise(self.asked_at)]


@asynccontextmanager
async def probing(server):
    """Run a probe with a clock that jumps to the next timer, so that ``asyncio.sleep`` takes no time."""
    loop, now = asyncio.get_running_loop(), 0.0

    def jump(timeout):
        nonlocal now
        now += timeout
        return []

    with patch.object(loop, "time", lambda: now), patch.object(loop._selector, "select", jump):
        probe = WriteProbe(loop.time)
        task = asyncio.create_task(probe.run(lambda: server.target, server.connect))
        try:
            yield probe
        finally:
            task.cancel()
            with suppress(asyncio.CancelledError):
                await task


async def test_it_asks_every_five_seconds_and_counts_the_results():
    async with probing(server := Server(answer(204))) as probe:
        await asyncio.sleep(22)
        assert server.pauses() == [5] * 4
        assert (probe.totals[WORKED], sum(probe.durations.buckets)) == (5, 5)
    assert (probe.log.state(23).result, probe.last) == (CANT_TELL, None)


@pytest.mark.parametrize(
    "failure", [answer(500), RedirectError("status 307", "https://n1"), NodeError("refused", "refused")]
)
async def test_it_asks_each_second_only_in_the_first_minute_of_a_failure(failure):
    async with probing(server := Server(failure)) as probe:
        await asyncio.sleep(82)
        assert server.pauses() == [1] * 60 + [5] * 4
        assert (probe.totals[FAILED], sum(probe.durations.buckets)) == (65, 0)


async def test_a_hung_server_gets_one_request_at_a_time_and_few_of_them():
    async with probing(server := Server(None)) as probe:
        await asyncio.sleep(260)
        assert (server.pauses(), server.most_open) == ([5, 10, 20, 40, 60, 60, 60], 1)
        assert probe.last.error == "no answer within 60 s"
        assert probe.log.state(260).lasted == 260


async def test_a_new_leader_ends_a_request_that_waits_for_the_old_one():
    async with probing(server := Server(None)) as probe:
        await asyncio.sleep(80.5)
        server.answer, server.target = answer(204), server.target._replace(leader="n2")
        await asyncio.sleep(1)
        assert probe.last.result is WORKED


@pytest.mark.parametrize("refusal", [answer(403), answer(429), NodeError("tls", "not trusted")])
async def test_it_backs_off_while_it_cannot_tell_until_it_gets_a_new_token(refusal):
    server = Server(refusal)
    server.target = server.target._replace(request=class_of("consul").write_request)
    async with probing(server) as probe:
        await asyncio.sleep(1000.5)
        assert server.pauses() == [5, 5, 5, 10, 20, 40, 80, 160, 300, 300]
        assert probe.totals == {WORKED: 0, FAILED: 0, CANT_TELL: 11}
        server.answer, server.target = answer(200, "false"), server.target._replace(token=Secret("new"))
        await asyncio.sleep(1)
        assert probe.last.result is WORKED


async def test_a_second_hang_begins_with_short_waits_again():
    async with probing(server := Server(None)):
        await asyncio.sleep(130)
        server.answer = answer(204)
        await asyncio.sleep(7)
        server.answer, server.asked_at = None, []
        await asyncio.sleep(40)
        assert server.pauses() == [5, 10, 20]


async def test_a_lost_leader_does_not_count_as_a_new_one():
    async with probing(server := Server(None)):
        await asyncio.sleep(80.5)
        server.target, server.asked_at = server.target._replace(leader=""), []
        await asyncio.sleep(50)
        assert server.asked_at == []


async def test_an_overloaded_server_gets_no_faster_probes():
    async with probing(server := Server(answer(503, '{"errors":["overloaded, try again later"]}'))) as probe:
        await asyncio.sleep(22)
        assert (server.pauses(), probe.totals[FAILED]) == ([5] * 4, 5)


async def test_late_successes_count_as_one_failure_but_as_worked_in_the_metrics():
    async with probing(server := Server(answer(204), delay=8)) as probe:
        await asyncio.sleep(40)
        assert server.pauses() == [5, 8, 8, 8, 8]
        assert (probe.totals[WORKED], probe.totals[FAILED], sum(probe.durations.buckets)) == (4, 1, 4)
        state = probe.log.state(40)
        assert (state.has_failed, state.lasted, probe.last.took) == (True, 40, 8)


async def test_the_end_of_a_hang_is_noticed_at_once():
    async with probing(server := Server(answer(204), delay=8)) as probe:
        await asyncio.sleep(12)
        server.delay = 0.1
        await asyncio.sleep(1.2)
        assert probe.log.state(13.2).result is WORKED


async def test_each_sidecar_keeps_a_key_of_its_own():
    servers = [Server(answer(204)) for _ in range(2)]
    for server in servers:
        async with probing(server):
            await asyncio.sleep(12)
    (first,), (second,) = (set(server.paths) for server in servers)
    assert first != second
    assert re.fullmatch(r"/v1/cubbyhole/raft-exporter/[0-9a-f]{16}", first)


async def test_a_refused_token_cannot_tell_until_it_gets_the_permission():
    async with probing(server := Server(answer(403, "permission denied"))) as probe:
        await asyncio.sleep(1000)
        assert (probe.totals, len(server.paths)) == ({WORKED: 0, FAILED: 0, CANT_TELL: 11}, 11)
        server.answer = answer(204)
        await asyncio.sleep(300)
        assert (probe.last.result, len(set(server.paths))) == (WORKED, 1)


@pytest.mark.parametrize(
    ("failure", "is_received"),
    [
        (NodeError("refused", "Connection refused"), False),
        (ConnectTimeoutError("no connection"), False),
        (answer(503, '{"errors":["Vault is sealed"]}'), False),
        (answer(503, '{"errors":["error performing token check: Vault is sealed"]}'), False),
        (answer(503, '{"errors":["Vault is not initialized"]}'), False),
        (answer(500, "failed to encrypt: Code: 503. Errors: * Vault is sealed"), True),
        (answer(500, "local node not active but active cluster node not found"), True),
        (RedirectError("status 307", "https://n1"), True),
        (None, True),
    ],
)
async def test_a_failure_shows_whether_a_running_server_has_received_the_probe(failure, is_received):
    async with probing(Server(failure)) as probe:
        await asyncio.sleep(7)
        state = probe.log.state(7)
        assert (probe.last.result, state.has_failed, state.is_received) == (FAILED, True, is_received)


async def test_a_connection_that_is_never_established_differs_from_a_missing_answer():
    with socket.create_server(("127.0.0.1", 0)) as silent:
        address, context = f"127.0.0.1:{silent.getsockname()[1]}", ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        async with aiohttp.ClientSession() as session:
            api = Api(session, f"https://{address}", PATIENCE, headers={}, tls=TlsConfig(), context=context)
            with pytest.raises(ConnectTimeoutError):
                await api.send("DELETE", "/", None, 0.05)
            api = Api(session, f"http://{address}", 0.05, headers={}, tls=TlsConfig(), context=None)
            with pytest.raises(NodeError, match="no answer"):
                await api.send("DELETE", "/", None, PATIENCE)


def test_the_probe_on_consul_has_a_body_of_one_byte():
    assert len(json.dumps(class_of("consul").write_request.body)) == 1


async def test_it_waits_for_the_first_answer_of_the_server_and_follows_no_redirect(tmp_path):
    (tmp_path / "token").write_text("hvs.secret")
    with patch("secrets.token_hex", return_value="own"):
        probed, probe = asyncio.Event(), WriteProbe(asyncio.get_running_loop().time)
    path = VAULT.path_of("own")
    record = probe.log.answered
    probe.log.answered = lambda *result, **details: (record(*result, **details), probed.set())
    node = Node({path: returns(b"", 307, headers={"Location": "/elsewhere"})})
    async with served(node) as url, aiohttp.ClientSession() as session:
        config = NodeConfig(api=ApiConfig(url=url, kind="vault", token_file=str(tmp_path / "token")))
        timing = ApiTiming(PATIENCE, PATIENCE)
        source = NodeSource(config, session, timing=lambda: timing, take=print, inputs=InputCounters())
        task = asyncio.create_task(source.probe_writes(probe, str))
        await source.poll()
        assert path not in node.paths()
        node.answers["/v1/sys/health"] = returns({"initialized": True, "sealed": True, "standby": True}, 503)
        await source.poll()
        await probed.wait()
        assert (probe.last.result, node.requested[-1]) == (FAILED, path)
        task.cancel()
        await asyncio.wait([task])
    assert "/elsewhere" not in node.requested
    assert node.headers[-1]["X-Vault-Token"] == "hvs.secret"
    assert "X-Vault-No-Request-Forwarding" not in node.headers[-1]
