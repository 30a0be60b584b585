"""Without a URL, the sidecar finds the Raft server on its host."""

import ssl
from contextlib import AsyncExitStack

import aiohttp
import pytest
import trustme
from msgspec.structs import replace

from raft_exporter.config.programs import PROGRAMS
from raft_exporter.config.schema import ApiConfig, NodeConfig, TlsConfig
from raft_exporter.demo.ports import free_ports
from raft_exporter.runtime.errors import NodeError
from raft_exporter.sources.node_api.client import Api
from raft_exporter.sources.node_api.consul import ConsulAdapter
from raft_exporter.sources.node_api.finder import Finder
from raft_exporter.sources.node_api.registry import SYSTEMS, tls_of
from raft_exporter.sources.node_api.rqlite import RqliteAdapter
from raft_exporter.sources.node_api.vault import VaultAdapter
from tests.sources.node_api import bodies
from tests.sources.node_api.fake import Node, denied, returns, served

find = Finder.find
"""The fixture ``no_search`` replaces it."""
CONSUL = {path: returns(body) for path, body in bodies.captured(bodies.CONSUL).items()}
RQLITE = {"/status": returns(bodies.rqlite_status())}


@pytest.fixture(autouse=True)
def closed_ports(monkeypatch):
    """No system uses its usual port, and no variable names a server."""
    for adapter, port in zip(SYSTEMS.values(), free_ports(len(SYSTEMS)), strict=True):
        monkeypatch.setattr(adapter, "api_port", port)
        for each in adapter.variables:
            monkeypatch.delenv(each.address, raising=False)
            monkeypatch.delenv(each.token, raising=False)
    monkeypatch.setattr(ConsulAdapter, "https_port", *free_ports(1))
    for name, port in zip(PROGRAMS, free_ports(len(PROGRAMS)), strict=True):
        move(monkeypatch, name, f"http://127.0.0.1:{port}")


def move(monkeypatch, name, url):
    """Give a described program another usual URL."""
    node = PROGRAMS[name].node
    monkeypatch.setitem(
        PROGRAMS, name, replace(PROGRAMS[name], node=replace(node, api=replace(node.api, url=url)))
    )


@pytest.fixture
async def at_its_port(monkeypatch):
    """Return a function that serves answers at the usual port of a system, and returns their URL."""
    async with AsyncExitStack() as stack:

        async def serve(adapter, answers):
            url = await stack.enter_async_context(served(Node(answers)))
            monkeypatch.setattr(adapter, "api_port", int(url.rpartition(":")[2]))
            return url

        yield serve


async def search(stored_id=None, peers=(), **node):
    """Return what is found, and the hint."""
    async with aiohttp.ClientSession() as session:
        finder = Finder(lambda _: session)
        return await find(finder, NodeConfig(heartbeat_timeout=0.5, **node), stored_id, peers), finder.hint


async def test_a_server_at_its_usual_port_is_found(at_its_port):
    assert await search() == (None, "")
    url = await at_its_port(ConsulAdapter, CONSUL)
    assert await search() == (NodeConfig(heartbeat_timeout=0.5, api=ApiConfig(url=url, kind="consul")), "")


async def test_the_variables_of_the_system_name_the_server_and_its_token(monkeypatch):
    node = Node(CONSUL)
    async with served(node) as url:
        monkeypatch.setenv("CONSUL_HTTP_ADDR", url.removeprefix("http://"))
        monkeypatch.setenv("CONSUL_HTTP_TOKEN", "secret")
        monkeypatch.setenv("CONSUL_CACERT", "/etc/ca.pem")
        monkeypatch.setenv("CONSUL_HTTP_SSL_VERIFY", "false")
        found, _ = await search()
        assert found.api.tls == TlsConfig(ca_file="/etc/ca.pem", verify=False)
        assert node.headers[-1]["X-Consul-Token"] == "secret"


CLIENT = bodies.consul_self()
CLIENT["Config"]["Server"] = False
NO_TOKEN = {"/v1/agent/self": denied(), "/v1/operator/raft/configuration": denied()}


@pytest.mark.parametrize(
    "agent",
    [{"/v1/agent/self": returns(CLIENT)}, NO_TOKEN | {"/v1/status/peers": returns(["192.0.2.1:8300"])}],
    ids=["with a token", "without a token"],
)
async def test_a_client_agent_is_no_server(agent, at_its_port):
    await at_its_port(ConsulAdapter, CONSUL | agent)
    found, hint = await search()
    assert (found, "client agent" in hint) == (None, True)


async def test_the_user_chooses_between_several_servers(at_its_port):
    await at_its_port(ConsulAdapter, CONSUL)
    await at_its_port(RqliteAdapter, RQLITE)
    found, hint = await search()
    assert found is None
    assert hint.startswith("several servers are on this host: choose one with --node (consul at http://")
    found, _ = await search(stored_id="r1")
    assert found.api.kind == "rqlite", "the stored state is that of the rqlite node"


@pytest.mark.parametrize("removed", [False, True])
async def test_a_sealed_server_is_found(at_its_port, removed):
    health = {"initialized": True, "sealed": True, "standby": True, "removed_from_cluster": removed}
    sealed = {
        "/v1/sys/seal-status": returns({"sealed": True, "storage_type": "raft"}),
        "/v1/sys/health": returns(health, 503),
    }
    await at_its_port(VaultAdapter, sealed)
    assert (await search())[0].api.kind == "vault"


async def test_a_server_on_another_host_is_not_used(monkeypatch):
    monkeypatch.setenv("VAULT_ADDR", "https://192.0.2.1:8200")
    assert await search() == (
        None,
        "https://192.0.2.1:8200 is on another host: run the sidecar beside the server",
    )


@pytest.fixture
async def go_with_tls(monkeypatch, tmp_path):
    """Serve Consul with TLS at its usual port, and refuse plain HTTP as Go does. Return the CA file."""
    authority, context, send = trustme.CA(), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), Api.get
    authority.issue_cert("127.0.0.1").configure_cert(context)
    authority.cert_pem.write_to_path(tmp_path / "ca.pem")
    async with served(Node(CONSUL), tls=context) as url:

        async def get(api, path):
            if api._url == url.replace("https:", "http:"):
                raise NodeError("tls", "the server requires TLS")
            return await send(api, path)

        monkeypatch.setattr(Api, "get", get)
        monkeypatch.setattr(ConsulAdapter, "api_port", int(url.rpartition(":")[2]))
        yield tmp_path / "ca.pem"


async def test_a_server_that_requires_tls_needs_only_its_ca(go_with_tls):
    found, hint = await search()
    assert (found, "node.api.tls.ca_file" in hint) == (None, True)
    found, _ = await search(api=ApiConfig(tls=TlsConfig(ca_file=str(go_with_tls))))
    assert found.api.url.startswith("https:")


async def test_a_missing_ca_file_is_named(go_with_tls, monkeypatch):
    monkeypatch.setenv("CONSUL_HTTP_ADDR", f"https://127.0.0.1:{ConsulAdapter.api_port}")
    monkeypatch.setenv("CONSUL_CACERT", "/no/ca.pem")
    assert "/no/ca.pem" in (await search())[1]


@pytest.mark.parametrize(
    ("known", "is_found", "words"),
    [
        ({"id": "r1"}, True, ""),
        ({"id": "n1"}, False, "--node"),
        ({"raft": "10.0.0.1:4002"}, True, ""),
        ({"peers": ["10.0.0.2:4002"]}, True, ""),
        ({"raft": "10.0.0.1:7000"}, False, ""),
        ({"peers": ["10.0.0.2:7000"]}, False, ""),
    ],
    ids=repr,
)
async def test_a_server_that_contradicts_the_configuration_is_another_node(
    known, is_found, words, at_its_port
):
    await at_its_port(RqliteAdapter, RQLITE)
    found, hint = await search(**known)
    assert (found is not None, words in hint, bool(hint)) == (is_found, True, bool(words))


async def test_an_id_that_only_the_token_shows_does_not_hide_the_server(at_its_port):
    await at_its_port(ConsulAdapter, CONSUL | NO_TOKEN | {"/v1/status/peers": returns(["127.0.0.1:8300"])})
    assert (await search(stored_id="a-uuid"))[0] is None
    assert (await search(stored_id="a-uuid", api=ApiConfig(token_file="/token")))[0].api.kind == "consul"


@pytest.mark.parametrize(
    ("api", "tls"),
    [
        (ApiConfig(url="https://127.0.0.1:8200"), TlsConfig(ca_file="vault.pem")),
        (ApiConfig(url="https://127.0.0.1:9", kind="vault"), TlsConfig(ca_file="vault.pem")),
        (ApiConfig(url="https://127.0.0.1:8501"), TlsConfig(verify=False)),
        (ApiConfig(url="https://127.0.0.1:4646"), TlsConfig()),
        (ApiConfig(url="https://127.0.0.1:9"), TlsConfig()),
        (ApiConfig(url="https://127.0.0.1:8501", tls=TlsConfig(ca_file="own")), TlsConfig(ca_file="own")),
    ],
)
def test_a_configured_url_uses_the_tls_variables_of_its_system_only(monkeypatch, api, tls):
    monkeypatch.setattr(VaultAdapter, "api_port", 8200)
    monkeypatch.setenv("VAULT_CACERT", "vault.pem")
    monkeypatch.setenv("CONSUL_HTTP_ADDR", "https://127.0.0.1:8501")
    monkeypatch.setenv("CONSUL_HTTP_SSL_VERIFY", "false")
    assert tls_of(api) == tls


def test_each_tls_variable_of_openbao_falls_back_to_that_of_vault(monkeypatch):
    variables = {"VAULT_CACERT": "ca.pem", "VAULT_TLS_SERVER_NAME": "vault", "BAO_TLS_SERVER_NAME": "bao"}
    for name, value in variables.items():
        monkeypatch.setenv(name, value)
    api = ApiConfig(url="https://127.0.0.1:9", kind="vault")
    assert tls_of(api) == TlsConfig(ca_file="ca.pem", server_name="bao")


@pytest.mark.parametrize(
    ("address", "url"),
    [
        ("localhost:8501", "https://localhost:8501"),
        ("http://localhost:8501", "https://localhost:8501"),
        ("https://localhost:8501", "https://localhost:8501"),
        ("unix:///run/http.sock", "unix:///run/http.sock"),
    ],
)
def test_consul_http_ssl_turns_on_tls(monkeypatch, address, url):
    monkeypatch.setenv("CONSUL_HTTP_ADDR", address)
    monkeypatch.setenv("CONSUL_HTTP_SSL", "true")
    assert ConsulAdapter.variables[0].url == url


async def test_a_variable_can_name_localhost(monkeypatch):
    async with served(Node(CONSUL)) as url:
        monkeypatch.setenv("CONSUL_HTTP_ADDR", url.replace("127.0.0.1", "localhost"))
        assert (await search())[0].api.url == url.replace("127.0.0.1", "localhost")


async def test_consul_is_found_at_its_port_for_tls(monkeypatch, tmp_path, at_its_port):
    authority, context = trustme.CA(), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    authority.issue_cert("127.0.0.1").configure_cert(context)
    authority.cert_pem.write_to_path(tmp_path / "ca.pem")
    async with served(Node(CONSUL), tls=context) as url:
        monkeypatch.setattr(ConsulAdapter, "https_port", int(url.rpartition(":")[2]))
        found, hint = await search()
        assert found is None
        assert "the certificate is not trusted" in hint
        monkeypatch.setenv("CONSUL_CACERT", str(tmp_path / "ca.pem"))
        assert (await search())[0].api.url == url
        plain = await at_its_port(ConsulAdapter, CONSUL)
        assert (await search())[0].api.url == plain, "a server with both ports is one server"


ORCHESTRATOR = {"RaftAdvertise": "a:1", "State": "Leader", "Leader": "a:1", "Peers": ["a:1", "b:1"]}


@pytest.mark.parametrize(
    ("answer", "stored_id", "system"),
    [
        (ORCHESTRATOR, None, "orchestrator"),
        (ORCHESTRATOR, "b:1", None),
        ({"RaftAdvertise": "a:1"}, None, None),
    ],
    ids=["all fields", "the state is of another node", "another program"],
)
async def test_a_described_program_is_found_by_all_its_fields(answer, stored_id, system, monkeypatch):
    async with served(Node({"/": returns(answer)})) as url:
        move(monkeypatch, "orchestrator", url)
        found, _ = await search(stored_id)
    assert (found and found.system) == system


async def test_a_named_system_is_found_beside_another_one(at_its_port):
    await at_its_port(ConsulAdapter, CONSUL)
    url = await at_its_port(RqliteAdapter, RQLITE)
    async with aiohttp.ClientSession() as session:
        found = await find(Finder(lambda _: session), NodeConfig(api=ApiConfig(kind="rqlite")), None)
    assert found.api.url == url
