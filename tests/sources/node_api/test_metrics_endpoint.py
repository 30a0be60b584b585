"""The client of the node's Prometheus endpoint."""

import asyncio
from contextlib import asynccontextmanager
from functools import partial
from itertools import chain, repeat
from unittest.mock import DEFAULT, Mock

import pytest

from raft_exporter.cluster.evidence import HeartbeatsAnswered, NodeStatus, TelemetryHeard
from raft_exporter.config.schema import TlsConfig
from raft_exporter.demo.ports import free_ports
from raft_exporter.runtime.errors import NodeError
from raft_exporter.sources.http import open_session
from raft_exporter.sources.node_api.client import MAX_BODY
from raft_exporter.sources.node_api.metrics_endpoint import REASONS, PrometheusTelemetry
from raft_exporter.sources.telemetry import prometheus_parser
from raft_exporter.sources.telemetry.heartbeats import SOURCE
from tests.serving import serving
from tests.sources import fakes
from tests.sources.fake_tls import CA, OTHER_CA, Front, server_context
from tests.sources.fakes import Script, always, in_background
from tests.sources.telemetry.expositions import ALIVE, LEADER, beats, body
from tests.sources.telemetry.listener import Listener
from tests.waiting import until

http = partial(fakes.http, kind="text/plain; version=0.0.4; charset=utf-8")
JSON = "application/json"
CONSUL, NOMAD, VAULT = (
    f"/v1/{path}?format=prometheus" for path in ("agent/metrics", "metrics", "sys/metrics")
)


class Endpoint(Listener):
    """Telemetry from the endpoint at a URL."""

    def __init__(self, url, session, tls):
        super().__init__()
        self.interval = 1.0
        self.headers = Mock(return_value={"X-Vault-Token": "s.secret"})
        self.client = PrometheusTelemetry(
            url,
            session,
            self.telemetry,
            self.inputs,
            tls=tls,
            headers=self.headers,
            interval=lambda: self.interval,
            clock=lambda: self.now,
        )

    async def scrape(self):
        """Scrape once, and return the evidence."""
        await self.client.poll()
        return self.update(self.now)


@asynccontextmanager
async def endpoint(handler, path=VAULT, *, tls=None):
    async with serving(handler) as port, open_session() as session:
        yield Endpoint(f"{'https' if tls else 'http'}://127.0.0.1:{port}{path}", session, tls or TlsConfig())


async def test_a_scrape_sends_url_and_token_and_gives_evidence():
    node = always(http(LEADER + b"x_raft_state_leader five\n"))
    async with endpoint(node) as at:
        assert [type(each) for each in await at.scrape()] == [NodeStatus, TelemetryHeard]
    assert node.requests[0].startswith(b"GET /v1/sys/metrics?format=prometheus HTTP/1.1\r\n")
    assert b"X-Vault-Token: s.secret\r\n" in node.requests[0]
    assert (at.inputs.up[SOURCE], at.rejected, at.client.hints) == (True, {"malformed": 1}, {})


async def test_heartbeats_have_the_time_of_the_request():
    def late(_):
        at.now += 0.5
        return http(body(*beats("n2", 7)))

    async with endpoint(Script(http(body(*ALIVE)), late)) as at:
        await at.scrape()
        await at.scrape()
    (answered,) = at.of(HeartbeatsAnswered)
    assert (answered.count, answered.age) == (7, 0.5)


def refusal(status, text=b"", **options):
    return http(text, status=f"{status} No", **options)


NO_RETENTION = refusal(415, b"Prometheus is not enabled since its retention time is not positive")
REDIRECT = refusal(307, extra="Location: /x\r\n")


@pytest.mark.parametrize(
    ("answer", "path", "reason", "hint"),
    [
        (NO_RETENTION, CONSUL, "disabled", "prometheus_retention_time above 0 in Consul"),
        (refusal(403, b"Permission denied"), CONSUL, "permission", "agent:read"),
        (
            refusal(415, b"Prometheus support is not enabled"),
            NOMAD,
            "disabled",
            "telemetry.prometheus_metrics = true",
        ),
        (
            refusal(403, b'{"errors":["permission denied"]}', kind=JSON),
            VAULT,
            "permission",
            "sys/metrics, or the listener unauthenticated_metrics_access",
        ),
        # OpenBao 2.7.2: a standby, with no token or a wrong one
        (
            refusal(400, b'{"errors":["cannot forward local-only request"]}', kind=JSON),
            VAULT,
            "permission",
            "read on sys/metrics",
        ),
        # OpenBao 2.7.2 with prometheus_retention_time = "0s", sealed or not
        (refusal(400, b"prometheus is not enabled"), VAULT, "disabled", "prometheus_retention_time above 0"),
        (refusal(404), "/metrics", "not_found", "telemetry.prometheus.url"),
        (refusal(415), "/metrics", "disabled", "Prometheus sink"),
        (refusal(401), "/metrics", "permission", "token"),
        (http(b"{}", kind=JSON), "/v1/sys/metrics", "content_type", "?format=prometheus"),
        (http(b"go_goroutines 5\n"), "/metrics", "no_raft", "server"),
        (refusal(503), VAULT, "status", None),
        (refusal(400, b"bad"), VAULT, "status", None),
        (REDIRECT, "/metrics", "redirect", None),
        (REDIRECT, VAULT, "redirect", "unauthenticated_metrics_access = true"),  # a standby of Vault 2.0.1
        (http(b"x" * (MAX_BODY + 1)), "/metrics", "too_large", None),
        (b"SSH-2.0-OpenSSH_9.2\r\n\r\n", "/metrics", "broken", None),
    ],
    ids=lambda value: str(value)[:30],
)
async def test_an_invalid_response_is_counted_and_has_a_hint_until_a_success(answer, path, reason, hint):
    async with endpoint(Script(answer, http(LEADER)), path) as at:
        assert await at.scrape() == []
        assert (at.inputs.up[SOURCE], at.rejected) == (False, {reason: 1})
        assert reason in REASONS
        if hint is None:
            assert not at.client.hints
        else:
            assert hint in at.client.hints[path.partition("?")[0]]
        await at.scrape()
        assert (at.inputs.up[SOURCE], at.client.hints) == (True, {})


@pytest.mark.parametrize("begin", [b"", http(LEADER)[:-5]], ids=["hanging", "slow"])
async def test_a_scrape_ends_within_its_interval(begin):
    async with endpoint(always(begin)) as at, asyncio.timeout(5):
        at.interval = 0.05
        assert await at.scrape() == []
    assert at.rejected == {"timeout": 1}


async def test_an_unreadable_token_and_a_closed_port_are_counted():
    async with open_session() as session:
        at = Endpoint(f"http://127.0.0.1:{free_ports(1)[0]}/metrics", session, TlsConfig())
        at.headers.side_effect = [NodeError("token_file", "no such file"), {}]
        await at.scrape()
        await at.scrape()
    assert at.rejected == {"token_file": 1, "refused": 1}


async def test_an_internal_error_does_not_end_the_loop(monkeypatch, caplog):
    parse = Mock(
        wraps=prometheus_parser.parse, side_effect=chain([DEFAULT, RuntimeError("ours")], repeat(DEFAULT))
    )
    monkeypatch.setattr(prometheus_parser, "parse", parse)
    node = always(lambda _: http(body(*beats("n2", 7 * len(node.requests)))))
    async with endpoint(node) as at, in_background(at.client.run()):
        at.interval = 0.01
        await until(lambda: parse.call_count >= 5)
    at.update(at.now)
    first, *_, last = (int(each.args[0].split()[-1]) for each in parse.call_args_list)
    assert at.heartbeats == {"n2": last - first}, "no heartbeat is lost"
    assert caplog.messages.count("internal error in a request to the node") == 1


async def test_tls_errors_are_counted_and_the_files_are_read_again(tmp_path):
    ca, node = tmp_path / "ca.pem", Front(always(http(LEADER)), context=server_context())
    async with endpoint(node, tls=TlsConfig(ca_file=str(ca))) as at:
        await at.scrape()
        for content in (b"no certificate", OTHER_CA.cert_pem.bytes(), CA.cert_pem.bytes()):
            ca.write_bytes(content)
            await at.scrape()
    assert (at.inputs.up[SOURCE], at.rejected) == (True, {"tls": 3})
