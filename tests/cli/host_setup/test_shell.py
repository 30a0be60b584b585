"""Where the administrator's token goes. The servers are fakes, which show what they get."""

import json
import ssl
import threading
from contextlib import ExitStack
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest
import trustme

from raft_exporter.cli.host_setup import shell
from raft_exporter.cli.host_setup.listener import find_listener
from raft_exporter.cli.host_setup.processes import LocalServer
from raft_exporter.cli.host_setup.systems import SERVER_SYSTEMS
from raft_exporter.runtime.errors import SetupError

VAULT = SERVER_SYSTEMS["vault"]
AUTHORITY = trustme.CA()


class Vault(BaseHTTPRequestHandler):
    def do_GET(self):
        token = self.headers["X-Vault-Token"]
        self.server.tokens += [token] if token else []
        status, body = self.server.answer if token else (200, {"sealed": False, "cluster_id": "ours"})
        self.send_response(status)
        self.send_header("Location", self.server.elsewhere)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    def log_message(self, *_):
        pass


@pytest.fixture
def serve(monkeypatch, tmp_path):
    """Start a server. The administrator's variables point to the last one."""
    monkeypatch.setattr("os.environ", {"VAULT_TOKEN": "hush", "HOME": str(tmp_path)})

    def serve(answer=(404, {}), name=None, elsewhere=""):
        server = stack.enter_context(HTTPServer(("127.0.0.1", 0), Vault))
        server.tokens, server.answer, server.elsewhere = [], answer, elsewhere
        if name:
            context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
            AUTHORITY.issue_cert(name).configure_cert(context)
            server.socket = context.wrap_socket(server.socket, server_side=True)
        server.handle_error = lambda *_: None
        server.url = f"http{'s' * bool(name)}://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        stack.callback(server.shutdown)
        monkeypatch.setenv("VAULT_ADDR", server.url)
        return server

    with ExitStack() as stack:
        yield serve


def test_a_discovered_listener_and_another_cluster_get_no_token(serve):
    server = serve()
    assert find_listener(LocalServer(VAULT, (server.server_address,), ""), {}).api.url == server.url
    with pytest.raises(SetupError, match="VAULT_ADDR leads to another cluster"):
        shell.administrator(VAULT, ["theirs"])
    assert server.tokens == []


def test_a_redirect_is_not_followed(serve):
    other = serve()
    serve((307, {}), elsewhere=other.url)
    with pytest.raises(SetupError, match="redirects to another server"):
        shell.administrator(VAULT, ["ours"])
    assert other.tokens == []


def test_a_cluster_without_a_leader_is_to_be_repaired_first(serve):
    serve((500, {"errors": ["No cluster leader"]}))
    with pytest.raises(SetupError, match="repair the cluster, and run setup again"):
        shell.administrator(VAULT, ["ours"])


def test_an_error_is_one_line_without_the_token(serve):
    serve((500, {"errors": ["1 error:\n\t* hush is bad\n"]}))
    with pytest.raises(SetupError, match=r"status 500: 1 error: \* \*\*\* is bad$"):
        shell.administrator(VAULT, ["ours"])


@pytest.mark.parametrize(
    ("variables", "is_sent"),
    [
        ({"CACERT": "cas/ca.pem", "TLS_SERVER_NAME": "vault.example"}, True),
        ({"CAPATH": "cas", "TLS_SERVER_NAME": "vault.example"}, True),
        ({"SKIP_VERIFY": "true"}, True),
        ({"CACERT": "cas/ca.pem"}, False),
        ({"TLS_SERVER_NAME": "vault.example"}, False),
    ],
)
def test_the_server_is_verified_as_the_variables_say(serve, variables, is_sent, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "cas").mkdir()
    AUTHORITY.cert_pem.write_to_path("cas/ca.pem")
    server = serve(name="vault.example")
    for name, value in variables.items():
        monkeypatch.setenv(f"VAULT_{name}", value)
    if is_sent:
        assert shell.administrator(VAULT, ["ours"]).policy is None
    else:
        with pytest.raises(SetupError, match="its certificate is not trusted"):
            shell.administrator(VAULT, ["ours"])
    assert server.tokens == ["hush"] * is_sent


@pytest.mark.parametrize(("rules", "differs"), [("# a comment\n{}", False), ('{}\npath "*" {{}}', True)])
def test_only_other_rules_make_a_policy_different(serve, rules, differs):
    serve((200, {"data": {"policy": rules.format(VAULT.policy).replace("\n", "\r\n ")}}))
    assert shell.administrator(VAULT, ["ours"]).keeps_other_policy is differs
