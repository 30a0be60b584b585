"""A sidecar has a token for its server, but no password. Who may read what?"""

import asyncio
import socket
from pathlib import Path

import bcrypt
import pytest
from aiohttp import web
from aiohttp.test_utils import make_mocked_request
from click.testing import CliRunner

from raft_exporter.cli import run
from raft_exporter.cli.host_setup.sidecar_config import configuration_text
from raft_exporter.config.web_file import WebSettings
from raft_exporter.runtime.errors import ClientError
from raft_exporter.runtime.secret import Secret
from raft_exporter.sources.sidecars.passes import PASS_HEADER
from raft_exporter.sources.sidecars.proof import OutgoingRequest
from raft_exporter.views.discovery import TargetGroup
from raft_exporter.web.access import REPORT
from raft_exporter.web.client import SidecarClient
from raft_exporter.web.member_hosts import FORGOTTEN_AFTER, LOOKUP_AGE, MemberHosts
from raft_exporter.web.runbook import RUNBOOK_PATHS
from tests.web.fake_sidecar import FakeSidecar

OWN, N2, N3, STRANGER = "10.0.0.1", "10.0.0.2", "10.0.0.3", "10.9.9.9"
CLUSTER = "/api/v1/cluster"
TOKEN = Secret("the-token-of-the-operators")


class Port:
    """Passes requests from any address to the application. ``names`` is the name server's zone."""

    def __init__(self):
        self.now, self.hosts, self.names, self.lookups = 0.0, {"n2": {N2}, "n3": {N3}}, {}, 0
        self.sidecar = FakeSidecar()
        self.access = self.sidecar.access
        self.access.take(TOKEN, None)
        self.access.members = MemberHosts(lambda: self.hosts, "of-n3".__eq__, lambda: self.now)
        self._app = self.sidecar.app()

    async def look_up(self, name, *_, **__):
        self.lookups += 1
        found = self.names.get(name, socket.EAI_NONAME)
        if isinstance(found, int):
            raise socket.gaierror(found, "no address")
        return [(0, 0, 0, "", (address, 0)) for address in found]

    async def answer(self, client, path=CLUSTER, headers=None, method="GET"):
        transport = asyncio.Transport({"peername": (client, 1), "sockname": (OWN, 19642)})
        request = make_mocked_request(method, path, headers, transport=transport)
        request._match_info = await self._app.router.resolve(request)

        async def handler(_):
            return web.Response()

        try:
            return await self.access.answer(request, handler, RUNBOOK_PATHS)
        except web.HTTPException as refusal:
            return refusal

    async def ask(self, *arguments, **options):
        return (await self.answer(*arguments, **options)).status

    async def all_report(self):
        assert [await self.ask(each, REPORT) for each in (N2, N3)] == [200, 200]


@pytest.fixture
async def port(monkeypatch):
    port = Port()
    monkeypatch.setattr(asyncio.get_running_loop(), "getaddrinfo", port.look_up)
    yield port
    port.access.close()


async def test_a_stranger_gets_only_what_prometheus_and_probes_need_and_the_runbook(port):
    await port.all_report()
    routes = {(method, path.replace("{peer}", "n2")) for method, path in port.sidecar.routes()}
    allowed = {path for method, path in routes if await port.ask(STRANGER, path, method=method) == 200}
    assert allowed == {"/metrics", "/sd", "/-/healthy", "/-/ready", *RUNBOOK_PATHS}


@pytest.mark.parametrize("client", ["127.0.0.1", "127.0.0.6", "::1", OWN, N2, f"::ffff:{N3}", "fe80::3%eth0"])
async def test_this_host_and_the_members_get_everything(port, client):
    port.hosts["n4"] = {"fe80:0::3"}
    assert await port.ask(client) == 200


@pytest.mark.parametrize("header", ["X-Forwarded-For", "X-Real-IP", "Forwarded", "Host"])
async def test_a_header_is_no_proof_of_loopback(port, header):
    value = "for=127.0.0.1" if header == "Forwarded" else "127.0.0.1"
    assert await port.ask(STRANGER, headers={header: value}) == 403
    assert port.sidecar.refused == {"no_credentials": 1}


async def test_the_refusal_names_the_ways_out(port):
    reason = (await port.answer(STRANGER)).reason
    assert all(way in reason for way in ("on a server", "port-forward", "setup --tls", "0.0.0.0:19642"))


async def test_the_token_works_from_any_host(port):
    right, wrong = ({"Authorization": f"Bearer {each}"} for each in (TOKEN.reveal(), "wrong"))
    assert [await port.ask(STRANGER, headers=each) for each in (right, wrong)] == [200, 403]
    assert [await port.ask(STRANGER, "/-/reload", each, "POST") for each in (right, wrong)] == [200, 401]


async def test_a_password_replaces_the_check_of_the_host(port):
    port.access.take(TOKEN, WebSettings(users={"ann": bcrypt.hashpw(b"hush", bcrypt.gensalt(4))}))
    assert await port.ask(STRANGER, headers={"Authorization": "Basic YW5uOmh1c2g="}) == 200  # ann:hush
    assert await port.ask(N2) == 401


async def test_a_member_is_found_at_each_address_of_its_name(port):
    port.hosts["n2"], port.names["n2.example"] = {"n2.example"}, [N2, "fd00::2"]
    assert [await port.ask(each) for each in ("fd00::2", N2, STRANGER)] == [200, 200, 403]


async def test_a_new_pod_is_known_within_seconds_and_its_old_address_is_not(port):
    port.hosts["n2"], port.names["n2.example"] = {"n2.example"}, [N2]
    assert await port.ask(N2) == 200
    port.now, port.names["n2.example"] = 2.0, ["10.0.0.22"]
    assert [await port.ask(each) for each in ("10.0.0.22", N2)] == [200, 403]


@pytest.mark.parametrize(("error", "status"), [(socket.EAI_AGAIN, 200), (socket.EAI_NONAME, 403)])
async def test_an_address_outlasts_a_failing_name_server_but_not_its_record(port, error, status):
    port.hosts["n2"], port.names["n2.example"] = {"n2.example"}, [N2]
    await port.ask(N2)
    port.now, port.names["n2.example"] = LOOKUP_AGE, error
    await port.ask(STRANGER)
    assert await port.ask(N2) == status


async def test_many_requests_of_strangers_cause_one_lookup(port):
    port.hosts["n2"] = {"n2.example"}
    assert {await port.ask(f"10.9.9.{number}") for number in range(50)} == {403}
    assert port.lookups == 1


async def test_a_removed_member_gets_reports_for_as_long_as_it_keeps_asking(port):
    await port.all_report()
    del port.hosts["n3"]
    for _ in range(3):
        port.now += FORGOTTEN_AFTER - 1
        await port.all_report()
    port.now += FORGOTTEN_AFTER
    assert [await port.ask(each, REPORT) for each in (N2, N3)] == [200, 403]


async def test_a_stranger_gets_no_report_while_the_other_sidecars_are_down(port):
    assert await port.ask(STRANGER, REPORT) == 403
    await port.all_report()
    port.now += FORGOTTEN_AFTER
    assert await port.ask(STRANGER, REPORT) == 403


async def test_a_pass_identifies_another_address_of_a_member(port):
    assert await port.ask("10.1.0.3", REPORT, {PASS_HEADER: "made up"}) == 403
    assert await port.ask("10.1.0.3") == 403
    assert await port.ask("10.1.0.3", REPORT, {PASS_HEADER: "of-n3"}) == 200
    assert [await port.ask(each) for each in ("10.1.0.3", STRANGER)] == [200, 403]


async def test_a_sidecar_that_knows_no_member_can_be_told_its_own(port):
    port.hosts.clear()
    assert [await port.ask(N2, path) for path in (REPORT, CLUSTER)] == [200, 403]


@pytest.mark.parametrize("secret", [None, Secret("shared-by-all-sidecars")])
async def test_a_signed_request_identifies_another_address_of_a_member(port, secret):
    port.access.take(TOKEN, WebSettings(), secret and (lambda: [secret]))
    assert await port.ask("10.1.0.3") == 403
    await port.ask("10.1.0.3", REPORT, {"Authorization": OutgoingRequest([Secret("x" * 32)]).authorization})
    assert await port.ask("10.1.0.3") == 403
    await port.ask("10.1.0.3", REPORT, {"Authorization": OutgoingRequest([secret or TOKEN]).authorization})
    assert await port.ask("10.1.0.3") == 200


def test_a_command_of_a_stranger_shows_the_refusal_but_setup_finds_the_members(monkeypatch):
    monkeypatch.setattr(web.BaseRequest, "remote", STRANGER)
    sidecar = FakeSidecar()
    sidecar.access.members = MemberHosts(dict, lambda _: False)
    sidecar.groups = [TargetGroup((f"{N2}:19641",), {"__meta_raft_peer": "n2", "__meta_raft_address": "b:1"})]
    with sidecar:
        client = SidecarClient(sidecar.url)
        with pytest.raises(ClientError, match=r"denies access: .* Run the command on a server"):
            client.cluster()
        assert client.member_addresses() == ["b:1"]


def of_setup(port):
    settings = {"cluster": "c", "url": "http://127.0.0.1:8200", "server_name": None, "data_dir": ""}
    return configuration_text(**settings, port=port, database=Path("/db"), files=["node.token"])


TOKEN_FILE = ("--node-token-file", "/node.token")
CASES = {
    "no token": ("", (), {}, False),
    "a token file": ("", TOKEN_FILE, {}, True),
    "a role": ("", ("--node-role", "r"), {}, True),
    "a variable": ("", (), {"CONSUL_HTTP_TOKEN": "t"}, True),
    "the variable of another system": ("", ("--system", "nomad"), {"VAULT_TOKEN": "t"}, False),
    "the flag": ("", (*TOKEN_FILE, "--listen", ":19641"), {}, False),
    "the key": ('web:\n  listen: [":19641"]\n', TOKEN_FILE, {}, False),
    "the file of setup": (of_setup(19641), (), {}, True),
    "that of a second system, with CRLF": (of_setup(19642).replace("\n", "\r\n"), (), {}, True),
    "that file with an address": (of_setup(19641).replace('":19641"', '"0.0.0.0:19641"'), (), {}, False),
    "that file and the flag": (of_setup(19641), ("--listen", ":19641"), {}, False),
}


@pytest.mark.parametrize("case", CASES)
def test_a_token_closes_the_port_unless_the_user_has_set_an_address(case, tmp_path, monkeypatch):
    text, flags, variables, refuses = CASES[case]
    started = []

    async def start(*_, refuses_strangers):
        started.append(refuses_strangers)

    monkeypatch.setattr(run, "_run", start)
    monkeypatch.setattr(run, "setup", lambda *_: None)
    (tmp_path / "c.yml").write_bytes(text.encode())
    arguments = ["--config", str(tmp_path / "c.yml"), *flags]
    CliRunner().invoke(run.run, arguments, env=variables, catch_exceptions=False)
    assert started == [refuses]
