"""How commands connect to a sidecar: address, credentials, certificates, and invalid responses."""

import base64
import os
import re
import ssl

import pytest
import requests
import trustme

from raft_exporter.cli.sidecar_options import SidecarChoice
from raft_exporter.config.schema import TlsConfig
from raft_exporter.runtime import unix_socket
from raft_exporter.runtime.secret import Secret
from raft_exporter.web.client import Credentials
from tests.cli.commands import API, NO_QUERY, NO_SIDECAR, REFUSED, failure, printed, run
from tests.web.fake_sidecar import FakeSidecar
from tests.web.tls import CA, server_context

USER = {"RAFT_EXPORTER_USER": "ann", "RAFT_EXPORTER_PASSWORD": "hush:ü"}
COMMANDS = ["status", "doctor", "events", "override list", "override clear n1"]


@pytest.mark.parametrize(
    ("variables", "header"),
    [
        ({}, None),
        (USER, f"Basic {base64.b64encode('ann:hush:ü'.encode()).decode()}"),
        (USER | {"RAFT_EXPORTER_TOKEN": "hush"}, "Bearer hush"),
    ],
)
def test_credentials_are_read_from_the_environment_and_never_printed(requests_mock, variables, header):
    requests_mock.get(f"{API}/checkup", status_code=401, json={"error": "expected the password of a user"})
    error = failure("doctor", **variables)
    assert requests_mock.last_request.headers.get("Authorization") == header
    assert "RAFT_EXPORTER_USER and RAFT_EXPORTER_PASSWORD" in error
    assert "hush" not in error + repr(Credentials(Secret("hush"), "ann", Secret("hush"))) + str(
        Secret("hush")
    )


@pytest.mark.parametrize(("user", "password"), [("ann", None), (None, "hush"), ("a:b", "hush")])
def test_incomplete_credentials_are_an_error_that_does_not_contain_them(user, password):
    error = failure("doctor", RAFT_EXPORTER_USER=user, RAFT_EXPORTER_PASSWORD=password)
    assert "expected both RAFT_EXPORTER_USER (without a colon) and RAFT_EXPORTER_PASSWORD" in error
    assert "hush" not in error


@pytest.mark.parametrize("command", COMMANDS)
@pytest.mark.parametrize("url", ["http://ann:hush@127.0.0.1:19641", "https://hush@h", "ann:hush@h"])
def test_credentials_in_the_url_are_rejected(command, url):
    result = run(*command.split(), "--url", url)
    assert result.exit_code == 2
    assert "expected a URL without credentials" in result.output
    assert "hush" not in result.output


@pytest.mark.parametrize("command", [*COMMANDS, "safe-to-restart n2"])
def test_an_unreachable_sidecar_is_a_one_line_error(sidecar, command):
    with sidecar.restarted():
        error = failure(*command.split())
    first_look = ". To ask a server without a sidecar, use --node" if command == "status" else ""
    assert error == f"raft-exporter: {NO_QUERY}: {REFUSED}{first_look}"


@pytest.mark.parametrize(
    ("reply", "message"),
    [
        ({"status_code": 500}, f"{NO_SIDECAR} (Internal Server Error)"),
        ({"status_code": 503, "json": {"error": "it starts"}}, "can't answer now: it starts"),
        ({"status_code": 404, "json": {"error": "Not Found"}}, "does not know this request"),
        ({"status_code": 401}, "denies access: Unauthorized (set RAFT_EXPORTER_TOKEN"),
        ({"status_code": 302, "headers": {"Location": "http://elsewhere.example/"}}, f"{NO_SIDECAR} (Found)"),
        *(({"content": body}, NO_SIDECAR) for body in (b"<html>", b"{}", b'{"members": [{}]}', b"\xff")),
        ({"content": b"abcd", "headers": {"Content-Encoding": "gzip"}}, "decompressing"),
        ({"content": b" " * 17_000_000}, "expected at most"),
        ({"exc": requests.exceptions.ReadTimeout}, "no answer within 5 s"),
        ({"exc": requests.exceptions.ConnectionError("no way\nthere")}, "no way"),
    ],
)
def test_an_invalid_response_is_a_one_line_error(requests_mock, reply, message):
    requests_mock.get(f"{API}/cluster", **reply)
    error = failure("status")
    assert "the sidecar on this host" in error
    assert "/api/" not in error
    assert message in error


def test_https_with_a_ca_and_a_client_certificate(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    client = CA.issue_cert("client.example")
    CA.cert_pem.write_to_path("ca")
    trustme.CA().cert_pem.write_to_path("other")
    client.cert_chain_pems[0].write_to_path("cert")
    client.private_key_pem.write_to_path("key")
    client.private_key_and_cert_chain_pem.write_to_path("both")
    with FakeSidecar(tls=server_context(asks=True)) as sidecar:
        doctor = ("doctor", "--url", sidecar.url)
        assert printed(*doctor, "--ca-file", "ca", "--cert-file", "cert", "--key-file", "key")
        assert printed(*doctor, "--ca-file", "ca", "--cert-file", "both")
        assert failure(*doctor, "--ca-file", "ca")
        assert "its certificate is not trusted" in failure(
            *doctor, "--ca-file", "other", "--cert-file", "both"
        )
        assert "and its key as PEM: key" in failure(*doctor, "--ca-file", "ca", "--cert-file", "key")
        assert "--key-file requires --cert-file" in run(*doctor, "--key-file", "key").output
        assert run(*doctor, "--ca-file", "none").exit_code == 2


def test_commands_trust_the_cas_of_the_system(tmp_path):
    CA.cert_pem.write_to_path(tmp_path / "ca")
    with FakeSidecar(tls=server_context()) as sidecar:
        assert "from an unknown CA. Name that CA with --ca-file" in failure("doctor", "--url", sidecar.url)
        assert printed("doctor", "--url", sidecar.url, SSL_CERT_FILE=str(tmp_path / "ca"))


def test_an_intermediate_ca_is_enough(tmp_path):
    intermediate, context = CA.create_child_ca(), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    intermediate.issue_cert("127.0.0.1").configure_cert(context)
    intermediate.cert_pem.write_to_path(tmp_path / "ca")
    with FakeSidecar(tls=context) as sidecar:
        assert printed("doctor", "--url", sidecar.url, "--ca-file", str(tmp_path / "ca"))


@pytest.mark.parametrize(
    ("name", "scheme", "message"),
    [
        ("127.0.0.1", "http", "it requires TLS. Use https://127.0.0.1:"),
        (None, "https", "it answers without TLS. Use http://"),
        ("n1.example", "https", "it has the wrong name. It is valid for n1.example"),
    ],
)
def test_a_command_says_what_is_wrong_with_tls(name, scheme, message, tmp_path):
    CA.cert_pem.write_to_path(tmp_path / "ca")
    with FakeSidecar(tls=name and server_context(name)) as sidecar:
        url = f"{scheme}://127.0.0.1:{sidecar.port}"
        error = failure("status", "--url", url, "--ca-file", str(tmp_path / "ca"))
    assert message in error
    assert "Is the sidecar running" not in error


def test_the_test_alert_trusts_the_cas_of_the_system(requests_mock, tmp_path, monkeypatch):
    CA.cert_pem.write_to_path(tmp_path / "ca")
    for name in ("REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE"):
        monkeypatch.delenv(name, raising=False)
    requests_mock.get(re.compile("https://server/"), status_code=500)
    failure("test-alert", "--prometheus", "https://server", SSL_CERT_FILE=str(tmp_path / "ca"))
    assert requests_mock.last_request.verify == str(tmp_path / "ca")


def test_commands_use_the_unix_socket_by_default(tmp_path, monkeypatch):
    path = str(tmp_path / "Sidecar.sock")
    monkeypatch.setattr(unix_socket, "SOCKET", path)
    with FakeSidecar(socket=path):
        assert printed("doctor") == printed("doctor", "--url", f"unix:{path}")
    stale = tmp_path / "stale.sock"
    unix_socket.bind(stale).close()
    error = failure("doctor", "--url", f"unix:{stale}")
    assert error == f"raft-exporter: can't query the sidecar at unix:{stale}: {REFUSED}"


def test_a_command_that_started_before_the_sidecar_turns_to_its_socket(tmp_path, monkeypatch):
    path = str(tmp_path / "sidecar.sock")
    monkeypatch.setattr(unix_socket, "SOCKET", path)
    by_default, by_port = (
        SidecarChoice(url, None, TlsConfig()).one() for url in (None, unix_socket.LOCAL_URL)
    )
    with FakeSidecar(socket=path):
        assert by_default.cluster().members
    assert (by_default.url, by_port.url) == (f"unix:{path}", unix_socket.LOCAL_URL)


def test_a_rejected_change_names_the_unix_socket(tmp_path, monkeypatch, requests_mock):
    path = tmp_path / "sidecar.sock"
    monkeypatch.setattr(unix_socket, "SOCKET", str(path))
    requests_mock.delete(f"{API}/overrides/n2", status_code=403, json={"error": "no"})
    clear, hint = ("override", "clear", "n2", "--author", "ann"), "or run this as a user who may open"
    assert hint not in failure(*clear)
    with unix_socket.bind(path, mode=0):
        user = os.geteuid()
        os.seteuid(user or 65534)  # root may open every socket
        try:
            assert hint in failure(*clear)
        finally:
            os.seteuid(user)
