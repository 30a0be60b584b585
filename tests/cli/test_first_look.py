"""``status --node`` shows the account of the servers, and guards the token."""

import asyncio
import ssl

import pytest
import trustme

from raft_exporter.cli.first_look import request
from raft_exporter.cli.first_look.ignored_settings import ignored_settings
from tests.cli.commands import run
from tests.sources.node_api.fake import HASTE, PATIENCE, Node, denied, hangs, returns, served

TOKEN = "a-secret-token"
STATE, HEALTH = "/v1/sys/storage/raft/autopilot/state", "/v1/operator/autopilot/health"
LEADER, PEERS, CONFIGURATION = "/v1/status/leader", "/v1/status/peers", "/v1/operator/raft/configuration"
MEMBERS = {"n1": ("leader", True), "n2": ("voter", False), "n3": ("non-voter", True)}


def vault(state=None, *, sealed=False, storage="raft", ids="{}", addresses="{}:1"):
    servers = {
        name: {"id": ids.format(name), "address": addresses.format(name), "status": role, "healthy": healthy}
        | {"last_index": 42, "last_contact": "1.5s", "version": "1.2.3"}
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
            "Address": f"{name}:1",
            "LastContact": "1.5s",
            "LastIndex": 42,
            "Version": "1.2.3",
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
    monkeypatch.setattr(request, "_MEMBERS_TIMEOUT", PATIENCE)


async def look(node, *flags, tls=None, **variables):
    """In a variable, ``{url}`` stands for the URL of the node."""
    async with served(node, tls=tls) as url:
        variables = {name: value.format(url=url) for name, value in variables.items()}
        result = await asyncio.to_thread(run, "status", "--node", url, *flags, **variables)
    assert TOKEN not in result.output
    assert "Healthy" not in result.output
    return result


def rows(table):
    return [" ".join(row.split()) for row in table.splitlines()]


def paths_with_token(node):
    return [path for path, sent in zip(node.requested, node.headers, strict=True) if TOKEN in sent.values()]


@pytest.mark.parametrize("system", [vault, consul, nomad])
async def test_it_shows_the_members_as_the_autopilot_reports_them(system):
    result = await look(system())
    title, table, end = result.stdout.split("\n\n")
    assert title.startswith(system.__name__.title())
    assert title.endswith(": leader n1, failure tolerance 0")
    assert rows(table) == [
        "member role autopilot address contact index version",
        "n1 leader passing n1:1 1.50s 42 1.2.3",
        "n2 voter failing n2:1 1.50s 42 1.2.3",
        "n3 non-voter passing n3:1 1.50s 42 1.2.3",
    ]
    assert "Do not base a restart on them" in end
    assert max(map(len, end.splitlines())) < 80
    assert (result.exit_code, result.stderr) == (0, "")
    assert end.endswith("sudo -E raft-exporter setup --cluster prod\n")


async def test_pods_are_shown_by_their_names_and_get_their_own_next_step():
    node = vault(ids="9c3362dc-118c-4000-8000-0000000000{}", addresses="a-long-name-{}-0.vault-internal:8201")
    title, table, end = (await look(node)).stdout.split("\n\n")
    assert "leader a-long-name-n1-0," in title
    assert len(rows(table)) == 1 + len(MEMBERS)  # a pipe gets one line for each member
    assert ("docs/kubernetes.md" in end, "setup" in end) == (True, False)


async def test_text_from_a_server_stays_text():
    server = {"ID": "a", "Name": "[red]\x1b[2J", "Version": "\x1b]0;x\x07", "LastContact": "-1ns"}
    result = await look(consul(returns({"Servers": [server]})))
    assert rows(result.stdout)[3] == r"[red]\x1b[2J unknown unknown - - - \x1b]0;x\x07"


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


@pytest.mark.parametrize("system", [consul, nomad])
@pytest.mark.parametrize("fault", [{LEADER: returns("")}, {HEALTH: returns(b"rpc error", 500, "text/plain")}])
@pytest.mark.parametrize(
    ("has_permission", "listed"),
    [
        (True, ["b:1 non-voter unknown b:1 - - -", "n1 voter unknown a:1 - - -"]),
        (False, ["a:1 unknown unknown a:1 - - -"]),
    ],
)
async def test_without_a_leader_it_lists_the_members_that_the_server_tells(
    system, fault, has_permission, listed
):
    servers = [
        {"ID": "1", "Node": "n1", "Address": "a:1", "Voter": True, "Leader": True},
        {"ID": "2", "Node": "(unknown)", "Address": "b:1", "Voter": False, "Leader": False},
    ]
    configuration = returns({"Servers": servers}) if has_permission else denied()
    result = await look(
        Node(system().answers | fault | {CONFIGURATION: configuration, PEERS: returns(["a:1"])})
    )
    title, table, end = result.stdout.split("\n\n")
    assert title.endswith("leader unknown, failure tolerance unknown")
    assert (result.exit_code, rows(table)[1:]) == (1, listed)
    assert "Writes may be blocked" in end


@pytest.mark.parametrize("status", [502, 503, 504])
async def test_the_error_of_a_load_balancer_is_a_possible_outage(status):
    paths = [*vault().answers, *nomad().answers, "/status"]
    result = await look(Node(dict.fromkeys(paths, returns(b"<html>", status, "text/html"))))
    assert (result.exit_code, result.stdout) == (1, "")
    assert f"status {status}, probably from a load balancer. The cluster may have no active" in result.stderr


@pytest.mark.parametrize(("system", "region"), [(nomad, "u&s"), (consul, None)])
async def test_each_request_about_nomads_members_names_the_region(system, region):
    node, regions = system(), set()

    async def answer(request):
        regions.add(request.query.get("region"))
        return await returns(b"No path to region", 500, "text/plain")(request)

    node.answers |= dict.fromkeys((HEALTH, CONFIGURATION, PEERS), answer)
    result = await look(node, NOMAD_REGION="u&s")
    assert (result.exit_code, regions, "region u&s:" in result.stdout) == (1, {region}, bool(region))
    assert "no running server in the region" in result.stdout


async def test_the_tls_flags_override_the_variables(tmp_path):
    authority, context = trustme.CA(), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    authority.issue_cert("127.0.0.1").configure_cert(context)
    authority.configure_trust(context)
    context.verify_mode = ssl.CERT_REQUIRED
    client = authority.issue_cert("client")
    ca, other, cert, key = (tmp_path / name for name in ("ca", "other", "cert", "key"))
    authority.cert_pem.write_to_path(ca)
    trustme.CA().cert_pem.write_to_path(other)
    client.cert_chain_pems[0].write_to_path(cert)
    client.private_key_pem.write_to_path(key)
    flags = ("--cert-file", cert, "--key-file", key)
    stale = dict.fromkeys(("VAULT_CACERT", "VAULT_CLIENT_CERT", "VAULT_CLIENT_KEY"), f"{tmp_path}/missing")
    assert (await look(vault(), "--ca-file", ca, *flags, tls=context, **stale)).exit_code == 0
    result = await look(vault(), "--ca-file", other, *flags, tls=context, VAULT_CACERT=str(ca))
    assert result.stderr.endswith("set --ca-file\n")


async def test_it_trusts_a_directory_of_cas(tmp_path):
    authority, context = trustme.CA(), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    authority.issue_cert("127.0.0.1").configure_cert(context)
    authority.cert_pem.write_to_path(tmp_path / "ca.pem")
    assert (await look(vault(), tls=context, VAULT_CAPATH=str(tmp_path))).exit_code == 0


async def test_it_says_that_it_has_withheld_a_token():
    result = await look(vault(denied()), VAULT_TOKEN=TOKEN, VAULT_ADDR="http://localhost:1")
    assert "VAULT_TOKEN was not sent, because it goes only to VAULT_ADDR" in result.stderr


@pytest.mark.parametrize(
    ("system", "url", "variables", "named"),
    [
        ("vault", "https://a.invalid", {"HTTPS_PROXY": "x", "HTTP_PROXY": "x"}, "HTTPS_PROXY"),
        ("consul", "http://a.invalid", {"HTTPS_PROXY": "x", "http_proxy": "x"}, "http_proxy"),
        ("vault", "https://a.invalid:8200", {"HTTPS_PROXY": "x", "NO_PROXY": ".invalid"}, ""),
        ("vault", "https://127.0.0.1", {"HTTPS_PROXY": "x"}, ""),
        ("vault", "https://127.0.0.1", {"VAULT_PROXY_ADDR": "x"}, "VAULT_PROXY_ADDR"),
        (
            "vault",
            "https://127.0.0.1",
            {"VAULT_CACERT_BYTES": "x", "NOMAD_HTTP_AUTH": "x"},
            "VAULT_CACERT_BYTES",
        ),
        (
            "nomad",
            "https://127.0.0.1",
            {"VAULT_CACERT_BYTES": "x", "NOMAD_HTTP_AUTH": "x"},
            "NOMAD_HTTP_AUTH",
        ),
        ("openbao", "https://127.0.0.1", {"BAO_TOKEN_PATH": "x"}, "BAO_TOKEN_PATH"),
        ("openbao", "https://127.0.0.1", {"BAO_TOKEN_PATH": "x", "BAO_TOKEN": "x"}, ""),
        ("consul", "https://127.0.0.1", {"CONSUL_HTTP_TOKEN_FILE": "x"}, ""),
    ],
)
def test_it_names_the_settings_that_the_systems_own_command_would_use(
    monkeypatch, system, url, variables, named
):
    for name in ("http_proxy", "https_proxy", "no_proxy"):
        monkeypatch.delenv(name, raising=False)
        monkeypatch.delenv(name.upper(), raising=False)
    for name, value in variables.items():
        monkeypatch.setenv(name, value)
    assert (
        ignored_settings(request.SERVER_SYSTEMS[system], url).removeprefix("status --node ignores ") == named
    )


@pytest.mark.parametrize(
    ("node", "variables", "code", "named"),
    [
        (Node({LEADER: returns(b"", 401)}), {"CONSUL_HTTP_AUTH": f"ann:{TOKEN}"}, 1, "CONSUL_HTTP_AUTH"),
        (consul(), {"CONSUL_HTTP_AUTH": f"ann:{TOKEN}"}, 0, "CONSUL_HTTP_AUTH"),
        (
            consul(denied()),
            {"CONSUL_HTTP_TOKEN": TOKEN, "CONSUL_HTTP_TOKEN_FILE": "x"},
            1,
            "CONSUL_HTTP_TOKEN_FILE",
        ),
    ],
)
async def test_an_ignored_setting_is_named_in_one_line_without_its_value(node, variables, code, named):
    result = await look(node, CONSUL_HTTP_ADDR="{url}", **variables)
    (line,) = result.stderr.splitlines()
    assert (result.exit_code, f"status --node ignores {named}" in line) == (code, True)


@pytest.mark.parametrize(
    ("line", "is_named"), [('token_helper = "/x"', True), ('# token_helper = "/x"', False)]
)
async def test_a_token_helper_is_named(tmp_path, line, is_named):
    (tmp_path / ".vault").write_text(f"{line}\r\n")
    assert ("ignores the token_helper in ~/.vault" in (await look(vault(denied()))).stderr) == is_named


def test_a_unix_socket_is_called_unsupported():
    result = run("status", "--node", "unix:///run/vault.sock")
    assert (result.exit_code, "Unix sockets (unix://) are not supported" in result.stderr) == (2, True)


async def test_it_does_not_wait_for_a_hung_server(monkeypatch):
    monkeypatch.setattr(request, "_TIMEOUT", HASTE)
    assert "no answer within" in (await look(vault(hangs))).output


@pytest.mark.parametrize("flag", ["--json", "--watch"])
def test_it_is_not_for_scripts(flag):
    result = run("status", "--node", "http://127.0.0.1:1", flag)
    assert result.exit_code == 2
    assert "--node can't be used with" in result.stderr
