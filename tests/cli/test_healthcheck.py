"""The command ``healthcheck``."""

import importlib
import ssl
from contextlib import suppress
from http.client import responses

import pytest

from raft_exporter.cli import healthcheck
from tests.cli.commands import failure, printed, run
from tests.serving import answering, closed_port
from tests.web.fake_sidecar import FakeSidecar
from tests.web.tls import server_context

OTHER_NAME = "n1.example.org"
"""Verifying a certificate for this name would fail."""


def responding(status, path=""):
    """Open a port that answers the health check below ``path`` with a status."""

    def answer(connection):
        assert connection.recv(4096).startswith(f"GET {path}/-/healthy ".encode())
        connection.sendall(f"HTTP/1.1 {status} Reason\r\n\r\n".encode())

    return answering(answer)


def until_it_hangs_up(connection):
    while connection.recv(4096):
        pass


def drip(connection):
    """Send one byte at a time without an end."""
    connection.settimeout(0.005)
    with suppress(ConnectionError):
        connection.sendall(b"HTTP/1.1 200 OK\r\nX: ")
        while True:
            connection.sendall(b"y")
            with suppress(TimeoutError):
                if not connection.recv(4096):
                    return


@pytest.mark.parametrize("status", [200, 401, 429])
def test_a_response_of_a_sidecar_is_healthy(status):
    with responding(status) as where:
        assert printed("healthcheck", "--url", f"http://{where}") == f"http://{where}/-/healthy: ok\n"


@pytest.mark.parametrize("status", [204, 302, 404, 500])
def test_an_unexpected_status_is_unhealthy(status):
    with responding(status) as where:
        error = failure("healthcheck", "--url", f"http://{where}")
    assert (
        error
        == f'raft-exporter: the sidecar at http://{where} is not healthy: it answers "{responses[status]}"'
    )


def test_the_url_can_be_set_in_the_environment_and_have_a_path():
    with responding(200, "/raft/n1") as where:
        url = f"http://{where}/raft/n1"
        assert printed("healthcheck", RAFT_EXPORTER_HEALTHCHECK_URL=f"{url}/") == f"{url}/-/healthy: ok\n"


def test_a_refused_connection_is_unhealthy():
    url = f"http://{closed_port()}"
    assert (
        failure("healthcheck", "--url", url)
        == f"raft-exporter: the sidecar at {url} is not healthy: Connection refused"
    )


@pytest.mark.parametrize(
    ("scheme", "answer"), [("http", until_it_hangs_up), ("https", until_it_hangs_up), ("http", drip)]
)
def test_a_sidecar_that_hangs_is_unhealthy(scheme, answer, monkeypatch):
    monkeypatch.setattr(healthcheck, "_TIMEOUT", 0.2)
    with answering(answer) as where:
        error = failure("healthcheck", "--url", f"{scheme}://{where}")
    assert error.endswith("is not healthy: no answer within 0.2 s")


def test_the_unix_socket_can_be_used(tmp_path):
    path = tmp_path / "sidecar.sock"
    with FakeSidecar(socket=path):
        assert printed("healthcheck", "--url", f"unix:{path}") == f"unix:{path}/-/healthy: ok\n"
    assert failure("healthcheck", "--url", f"unix:{path}")


def test_certificates_are_verified_except_on_loopback_addresses(monkeypatch):
    with FakeSidecar(tls=server_context(OTHER_NAME)) as sidecar:
        for host in ("127.0.0.1", "localhost"):
            assert printed("healthcheck", "--url", f"https://{host}:{sidecar.port}")
        monkeypatch.setattr(healthcheck, "_is_loopback", lambda _: False)
        assert "is not healthy: its certificate is not trusted: " in failure(
            "healthcheck", "--url", sidecar.url
        )


@pytest.mark.parametrize("version", [ssl.TLSVersion.TLSv1_3, ssl.TLSVersion.TLSv1_2])
def test_a_server_that_requires_a_client_certificate_is_healthy(version):
    tls = server_context(OTHER_NAME, asks=True)
    tls.maximum_version = version

    def send_an_alert(connection):
        with pytest.raises(ssl.SSLError, match="PEER_DID_NOT_RETURN_A_CERTIFICATE"):
            tls.wrap_socket(connection, server_side=True)

    with answering(send_an_alert) as where:
        assert printed("healthcheck", "--url", f"https://{where}")
    with FakeSidecar(tls=tls) as sidecar:  # it closes the connection. A response would have the status 404
        assert printed("healthcheck", "--url", f"{sidecar.url}/nothing")


@pytest.mark.parametrize(
    ("scheme", "hint"),
    [("https", "not a TLS response; try http"), ("http", "it requires TLS; try https")],
)
def test_the_wrong_protocol_is_explained(scheme, hint):
    with FakeSidecar(tls=server_context() if scheme == "http" else None) as sidecar:
        assert hint in failure("healthcheck", "--url", f"{scheme}://127.0.0.1:{sidecar.port}")


@pytest.mark.parametrize(
    "url",
    [
        "127.0.0.1:19641",
        "ftp://127.0.0.1",
        "http://",
        "http://:19641",
        "http://127.0.0.1:0",
        "http://127.0.0.1:65536",
        "http://127.0.0.1:port",
        "http://[::1",
        "http://a..b",
        "http://127.0.0.1/a b",
        "http://127.0.0.1/ä",
        "http://127.0.0.1\n/",
        "http://eve:planted@127.0.0.1:19641",
    ],
)
def test_an_invalid_url_is_rejected_and_not_printed(url):
    result = run("healthcheck", "--url", url)
    assert (result.exit_code, result.stdout) == (2, "")
    expected = "expected a URL such as http://127.0.0.1:19641, without a password"
    assert result.stderr.splitlines()[-1] == f"Error: Invalid value for '--url': {expected}"


def test_the_default_url_also_works_with_tls(monkeypatch):
    with FakeSidecar(tls=server_context(OTHER_NAME)) as sidecar:
        url = f"http://127.0.0.1:{sidecar.port}"
        monkeypatch.setattr(importlib.import_module("raft_exporter.cli.healthcheck"), "LOCAL_URL", url)
        assert printed("healthcheck", "--url", url).endswith(": ok\n")
