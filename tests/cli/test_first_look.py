"""``status --node`` shows the account of the servers, and guards the token."""

import asyncio
import ssl

import pytest
import trustme

from raft_exporter.cli.first_look import request
from tests.cli.commands import run
from tests.sources.node_api.fake import HASTE, PATIENCE, Node, denied, hangs, returns, served

TOKEN = "a-secret-token"
STATE, HEALTH = "/v1/sys/storage/raft/autopilot/state", "/v1/operator/autopilot/health"
MEMBERS = {"n1": ("leader", True), "n2": ("voter", False), "n3": ("non-voter", True)}


def vault(state=None, *, sealed=False, storage="raft"):
    servers = {
        name: {"id": name, "status": role, "healthy": healthy, "last_index": 1, "last_contact": "1s"}
        for name, (role, healthy) in MEMBERS.items()
    }
    health = {"initialized": True, "sealed": sealed, "standby": False, "enterprise": False}
    return Node(
        {
            "/v1/sys/seal-status": returns({"sealed": sealed, "storage_type": storage}),
            "/v1/sys/health": returns(health),
            STATE: state or returns({"data": {"leader": "n1", "servers": servers, "failure_tolerance": 0}}),
        }
    )


def consul(health=None, leader="10.0.0.1:8300"):
    servers = [
        {
            "ID": f"id-{name}",
            "Name": name,
            "Healthy": ok,
            "Leader": role == "leader",
            "Voter": "-" not in role,
        }
        for name, (role, ok) in MEMBERS.items()
    ]
    account = returns({"Healthy": False, "FailureTolerance": 0, "Servers": servers}, 429)
    return Node({"/v1/status/leader": returns(leader), HEALTH: health or account})


def nomad():
    return Node(consul().answers | {"/v1/regions": returns(["global"])})


@pytest.fixture(autouse=True)
def _patience_and_empty_home(monkeypatch, tmp_path):
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setattr(request, "_TIMEOUT", PATIENCE)


async def look(node, *, tls=None, **variables):
    """In a variable, ``{url}`` stands for the URL of the node."""
    async with served(node, tls=tls) as url:
        variables = {name: value.format(url=url) for name, value in variables.items()}
        result = await asyncio.to_thread(run, "status", "--node", url, **variables)
    assert TOKEN not in result.output
    assert "Healthy" not in result.output
    return result


def paths_with_token(node):
    return [path for path, sent in zip(node.requested, node.headers, strict=True) if TOKEN in sent.values()]


@pytest.mark.parametrize("system", [vault, consul, nomad])
async def test_it_shows_the_members_as_the_autopilot_reports_them(system):
    result = await look(system())
    title, table, end = result.stdout.split("\n\n")
    assert title.startswith(system.__name__.title())
    assert title.endswith(": leader n1, failure tolerance 0")
    assert [" ".join(row.split()) for row in table.splitlines()[1:]] == [
        *("n1 leader passing", "n2 voter failing", "n3 non-voter passing")
    ]
    assert "the servers' own account" in end
    assert (result.exit_code, end.split()[-2:]) == (0, ["raft-exporter", "setup"])


@pytest.mark.parametrize(
    ("variables", "is_sent"),
    [
        ({"VAULT_TOKEN": TOKEN}, True),
        ({"VAULT_TOKEN": TOKEN, "VAULT_ADDR": "{url}"}, True),
        ({"VAULT_TOKEN": TOKEN, "VAULT_ADDR": "{url}/"}, True),
        ({"VAULT_TOKEN": TOKEN, "VAULT_ADDR": "https://vault.invalid:8200"}, False),
        ({"VAULT_TOKEN": TOKEN, "VAULT_ADDR": "ftp://["}, False),
        ({"VAULT_TOKEN": TOKEN, "VAULT_ADDR": "https://vault.invalid:8200", "BAO_ADDR": "{url}"}, False),
        ({"CONSUL_HTTP_TOKEN": TOKEN, "CONSUL_HTTP_ADDR": "{url}"}, False),
    ],
)
@pytest.mark.parametrize("is_openbao", [False, True])
async def test_a_token_goes_only_to_the_address_in_its_own_variable(variables, is_sent, is_openbao):
    node = vault()
    if is_openbao:
        health = {"initialized": True, "sealed": False, "standby": False, "version": "2.4.0"}
        node.answers["/v1/sys/health"] = returns(health)
    assert (await look(node, **variables)).stdout.startswith("OpenBao" if is_openbao else "Vault")
    assert paths_with_token(node) == [STATE] * is_sent


@pytest.mark.parametrize("host", ["192.0.2.1", "localhost.invalid", "127.0.0.1.invalid"])
def test_without_that_variable_no_other_host_gets_the_token(monkeypatch, host):
    monkeypatch.setenv("VAULT_TOKEN", TOKEN)
    assert request.token_for(request.SERVER_SYSTEMS["vault"], f"https://{host}:8200") is None


@pytest.mark.parametrize(("address", "is_sent"), [("{url}", True), ("https://vault.invalid:8200", False)])
async def test_the_token_of_a_login_follows_the_same_rule(tmp_path, address, is_sent):
    (tmp_path / ".vault-token").write_text(f"{TOKEN}\r\n")
    await look(node := vault(), VAULT_ADDR=address)
    assert paths_with_token(node) == [STATE] * is_sent


async def test_the_address_in_consuls_variable_needs_no_scheme():
    async with served(node := consul()) as url:
        address = url.removeprefix("http://")
        variables = {"CONSUL_HTTP_ADDR": address, "CONSUL_HTTP_TOKEN": TOKEN}
        result = await asyncio.to_thread(run, "status", "--node", address, **variables)
    assert (result.exit_code, paths_with_token(node)) == (0, ["/v1/status/leader", HEALTH])


async def test_it_follows_no_redirect():
    async with served(other := vault()) as url:
        result = await look(vault(returns({}, 307, headers={"Location": url + STATE})), VAULT_TOKEN=TOKEN)
    assert (result.exit_code, other.requested) == (1, [])
    assert "Ask the active server" in result.stdout


@pytest.mark.parametrize(
    ("node", "remedy"),
    [
        (vault(denied()), "Set VAULT_TOKEN to one with read on sys/storage/raft/autopilot/state"),
        (consul(denied()), "operator:read. Set CONSUL_HTTP_TOKEN, and set CONSUL_HTTP_ADDR to this URL"),
        (vault(sealed=True), "the server is sealed. Unseal it, or ask another one"),
        (vault(returns({}, 400), storage="inmem"), "'inmem', not Raft. Try raft-exporter demo"),
        (Node({}), "expected an answer of Vault, OpenBao, Consul or Nomad"),
    ],
)
async def test_an_obstacle_gets_one_line_with_the_remedy(node, remedy):
    result = await look(node, VAULT_TOKEN=TOKEN)
    assert (result.exit_code, result.stdout, len(result.stderr.splitlines())) == (1, "", 1)
    assert result.stderr.endswith(f"{remedy}\n")


async def test_it_trusts_the_ca_of_the_shell(tmp_path):
    authority, context = trustme.CA(), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    authority.issue_cert("127.0.0.1").configure_cert(context)
    authority.cert_pem.write_to_path(tmp_path / "ca.pem")
    assert (await look(vault(), tls=context)).stderr.endswith("set VAULT_CACERT\n")
    assert (await look(vault(), tls=context, VAULT_CACERT=f"{tmp_path}/ca.pem")).exit_code == 0


@pytest.mark.parametrize(
    "node",
    [
        consul(hangs, leader=""),
        consul(returns(b"No cluster leader", 500, "text/plain")),
        vault(returns({"errors": ["local node not active but active cluster node not found"]}, 500)),
    ],
)
async def test_without_a_leader_the_members_are_unknown(node):
    result = await look(node)
    assert result.exit_code == 1
    assert "leader unknown, failure tolerance unknown" in result.stdout
    assert "the server reports that it has no leader" in result.stdout


async def test_it_does_not_wait_for_a_hung_server(monkeypatch):
    monkeypatch.setattr(request, "_TIMEOUT", HASTE)
    assert "no answer within" in (await look(vault(hangs))).output


@pytest.mark.parametrize("flag", ["--json", "--watch"])
def test_it_is_not_for_scripts(flag):
    result = run("status", "--node", "http://127.0.0.1:1", flag)
    assert result.exit_code == 2
    assert "--node can't be used with" in result.stderr
