"""Authentication between sidecars."""

import asyncio
import json
import time
from contextlib import AsyncExitStack, asynccontextmanager

import aiohttp
import pytest
import trustme
from msgspec.structs import replace

from raft_exporter.cluster.evidence import Report
from raft_exporter.config import (
    Config,
    NodeConfig,
    ObserverConfig,
    PeerConfig,
    ProbeConfig,
    ReportsConfig,
    SidecarConfig,
    WebConfig,
)
from raft_exporter.config.schema import TlsConfig
from raft_exporter.runtime.secret import Secret
from raft_exporter.sidecar import Sidecar
from raft_exporter.sources.sidecars.proof import HEADER, verify_request
from raft_exporter.sources.sidecars.report import encode
from tests.serving import serving
from tests.sources.fakes import always, http
from tests.sources.sidecars.signed_answers import to_question
from tests.waiting import until

SECRET, OTHER_SECRET = "a-secret-of-the-cluster", "another-secret-of-it"
REPORT_WITHOUT_PROOF = http(encode(Report("n3", ())))
CA, OTHER_CA = trustme.CA(), trustme.CA()


class Running:
    """A running sidecar. Each reload uses the current value of ``config``."""

    def __init__(self, node, home, *, tls, secret):
        self.home = home / node
        self.home.mkdir()
        self.write("secret", SECRET)
        others = [peer for peer in ("n1", "n2", "n3") if peer != node]
        self.config = Config(
            node=NodeConfig(id=node, raft="127.0.0.1:1", heartbeat_timeout=0.1),
            observer=ObserverConfig(listen=()),
            probe=ProbeConfig(enabled=False),
            peers=tuple(PeerConfig(peer, f"127.0.0.1:{int(peer[1]) + 1}") for peer in others),
            web=WebConfig(listen=("127.0.0.1:0",), config_file=str(self._web_config()) if tls else None),
            reports=ReportsConfig(
                token_file=str(self.home / "secret") if secret else None,
                tls=TlsConfig(
                    ca_file=str(self.write("ca.pem", CA.cert_pem.bytes())), cert_file=str(self._client(CA))
                )
                if tls
                else TlsConfig(),
            ),
        )
        self.sidecar = Sidecar(self.config, load=lambda: self.config)
        self.url = ""

    def write(self, name, content):
        path = self.home / name
        path.write_bytes(content.encode() if isinstance(content, str) else content)
        return path

    def use_certificate_of(self, ca):
        """Replace the client certificate by one of this authority."""
        self._client(ca)

    def _client(self, ca):
        return self.write("client.pem", ca.issue_cert("sidecar.raft").private_key_and_cert_chain_pem.bytes())

    def _web_config(self):
        leaf = CA.issue_cert("127.0.0.1")
        self.write("server.key", leaf.private_key_pem.bytes())
        self.write("server.crt", leaf.cert_chain_pems[0].bytes())
        self.write("client_ca.pem", CA.cert_pem.bytes())
        return self.write(
            "web.yml",
            "tls_server_config: {cert_file: server.crt, key_file: server.key, client_ca_file: client_ca.pem, "
            "client_auth_type: RequireAndVerifyClientCert}\n",
        )

    async def set_sidecars(self, **urls):
        """Change the list of the other sidecars."""
        sidecars = tuple(SidecarConfig(peer, url) for peer, url in urls.items())
        self.config = replace(self.config, reports=replace(self.config.reports, sidecars=sidecars))
        await self.sidecar.reload()

    def rejected(self, source="report"):
        """Return the number of rejected inputs by reason."""
        counts = self.sidecar.state.inputs.rejected
        return {reason: count for (origin, reason), count in counts.items() if origin == source and count}

    async def until_report_from(self, peer):
        """Wait for the next report of a member."""
        reports = self.sidecar.state.reports
        before = reports.latest().get(peer)
        await until(lambda: reports.latest().get(peer) is not before)


@asynccontextmanager
async def pair(home, *, tls=False, secret=True):
    """Run the sidecars of n1 and n2. Each fetches the reports of the other."""
    async with AsyncExitStack() as stack:
        sidecars = Running("n1", home, tls=tls, secret=secret), Running("n2", home, tls=tls, secret=secret)
        for running in sidecars:
            (running.url,) = await running.sidecar.start()
            stop = asyncio.Event()
            judging = asyncio.create_task(running.sidecar.run_until(stop))
            stack.push_async_callback(running.sidecar.stop)
            stack.push_async_callback(asyncio.wait, [judging])
            stack.callback(stop.set)
        await sidecars[0].set_sidecars(n2=sidecars[1].url)
        await sidecars[1].set_sidecars(n1=sidecars[0].url)
        yield sidecars


async def test_a_report_without_proof_is_rejected_and_other_reports_are_still_accepted(tmp_path):
    async with serving(always(REPORT_WITHOUT_PROOF)) as impostor, pair(tmp_path) as (n1, n2):
        await n1.set_sidecars(n2=n2.url, n3=f"http://127.0.0.1:{impostor}")
        member = n1.sidecar.state.members["n3"]
        # The request to the previous address of n3 can end after the change.
        await until(lambda: n1.rejected().get("unproved", 0) >= 1)
        host_at = member.evidence.sidecar_host_at
        await until(lambda: n1.rejected().get("unproved", 0) >= 3)
        for _ in range(2):
            await n1.until_report_from("n2")
            await n2.until_report_from("n1")
        assert "n3" not in n1.sidecar.state.reports.latest()
        assert member.evidence.sidecar_host_at == host_at
        assert set(n1.rejected()) == {"unproved"}
        assert n2.rejected() == {}

        def hints():
            return {check.name: check.hint for check in n1.sidecar.checkup().checks}

        # The hint is that of the last request, which can time out on a busy machine.
        await until(lambda: "does not prove the secret" in hints()["sidecar of n3"])


async def test_reports_require_the_secret_and_the_secret_can_be_changed_without_rejections(tmp_path):
    async with pair(tmp_path) as (n1, n2), aiohttp.ClientSession() as session:
        async with session.get(f"{n1.url}/api/v1/report") as answer:
            assert answer.status == 401
            assert "n1" not in await answer.text()
        for text in (f"{OTHER_SECRET}\n{SECRET}", OTHER_SECRET):
            for each in (n1, n2):
                each.write("secret", text)
                await n1.until_report_from("n2")
                await n2.until_report_from("n1")
        assert n1.rejected() == n2.rejected() == {}
        n1.write("secret", SECRET)
        await until(lambda: n1.rejected().get("unauthorized") and n2.rejected().get("unauthorized"))
        await until(lambda: n1.rejected("http").get("wrong_proof"))


@pytest.mark.parametrize("trusted", [True, False])
async def test_with_mutual_tls_both_sidecars_require_a_trusted_certificate(tmp_path, trusted):
    async with pair(tmp_path, tls=True) as (n1, n2):
        assert n1.url.startswith("https:")
        await n1.until_report_from("n2")
        await n2.until_report_from("n1")
        assert n1.rejected() == n2.rejected() == {}
        n2.use_certificate_of(CA if trusted else OTHER_CA)
        if trusted:
            await n2.until_report_from("n1")
            assert n2.rejected() == {}
        else:
            await until(n2.rejected)
            assert set(n2.rejected()) <= {"tls", "broken"}
        await n1.until_report_from("n2")


async def test_a_sidecar_without_a_secret_accepts_only_reports_from_others_without_one(tmp_path):
    async with pair(tmp_path, secret=False) as (n1, n2):
        await n1.until_report_from("n2")
        await n2.until_report_from("n1")
        secret = str(n2.home / "secret")
        n2.config = replace(n2.config, reports=replace(n2.config.reports, token_file=secret))
        await n2.sidecar.reload()
        await until(lambda: n1.rejected().get("unauthorized") and n2.rejected().get("unproved"))


async def test_a_compromised_sidecar_changes_no_member_no_address_and_no_override(tmp_path):
    """It knows the secret, and sends other members, other addresses and an override."""
    connections = 0

    async def count_connection(reader, writer):
        nonlocal connections
        connections += 1

    def forged_report(authorization):
        request = verify_request(authorization, [Secret(SECRET)])
        assert request is not None
        return http(body, extra=f"{HEADER}: {request.proof(200, body)}\r\n")

    async with (
        serving(count_connection) as port,
        serving(to_question(forged_report)) as compromised,
        pair(tmp_path) as (n1, _),
    ):
        address = f"127.0.0.1:{port}"
        servers = [{"id": "n1", "address": "127.0.0.1:1"}, {"id": "n9", "address": address}]
        override = {"state": "online", "peer": "n3", "node": "n3", "author": "eve", "reason": "none"}
        body = json.dumps(
            {
                "version": 2,
                "node": {"id": "n3"},
                "members": [{"id": "n2", "silence_seconds": 100}],
                "configuration": {
                    "servers": [each | {"suffrage": "voter"} for each in servers],
                    "index": 2**63 - 1,
                },
                "overrides": [override | {"set_at": time.time(), "expires_at": time.time() + 3600}],
                "sidecars": dict.fromkeys(("n1", "n2", "n3", "n9"), f"http://{address}"),
            }
        ).encode()
        before = set(n1.sidecar.state.members)
        await n1.set_sidecars(n3=f"http://127.0.0.1:{compromised}")
        for _ in range(3):
            await n1.until_report_from("n3")
        assert set(n1.sidecar.state.members) == before == {"n1", "n2", "n3"}
        assert not n1.sidecar.overrides.active()
        assert address not in str(n1.sidecar.targets())
        assert not connections
