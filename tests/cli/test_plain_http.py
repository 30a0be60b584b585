"""What the commands send over plain HTTP to the sidecar of another host."""

import re
import socket

import msgspec
import pytest

from raft_exporter.web.client_tls import is_plain_to_another_host
from tests.cli.commands import failure, printed, run
from tests.web.fake_sidecar import cluster, member

OTHER = "http://n2.example:19641"
TOKEN = {"RAFT_EXPORTER_TOKEN": "hush"}
USER = {"RAFT_EXPORTER_USER": "ann", "RAFT_EXPORTER_PASSWORD": "hush"}
BASIC = "Basic YW5uOmh1c2g="
NO_OVERRIDES = {"overrides": [], "elsewhere": []}
WARNING = (
    f"raft-exporter: warning: RAFT_EXPORTER_PASSWORD travels unencrypted to {OTHER}. "
    "Use TLS, or run this on that host"
)


def serve(requests_mock, url, *, password=None, **advice):
    """Let the sidecar at ``url`` answer reads. With ``password``, it requires that header."""
    usual = {"id": "n2", "name": "n2", "safe": True, "leader": False, "away_seconds": None, "reasons": []}
    answers = {
        "overrides": NO_OVERRIDES,
        "uptime": {"seconds": 3600.0},
        "cluster": cluster(member("n1"), member("n2")),
        "safe-to-restart/n2": usual | advice,
    }

    def answer(request, response):
        if password and request.headers.get("Authorization") != password:
            response.status_code = 401
            return b'{"error": "expected a user name and password"}'
        return msgspec.json.encode(answers[request.path.removeprefix("/api/v1/")])

    requests_mock.get(re.compile(re.escape(url)), content=answer)


def sent(requests_mock):
    return [(each.method, each.headers.get("Authorization")) for each in requests_mock.request_history]


@pytest.mark.parametrize("variables", [TOKEN, USER, TOKEN | USER])
def test_an_open_sidecar_is_read_without_credentials(requests_mock, variables):
    serve(requests_mock, OTHER)
    assert printed("override", "list", "--url", OTHER, **variables) == "no active overrides\n"
    assert sent(requests_mock) == [("GET", None)]


@pytest.mark.parametrize("url", ["https://n2.example:19641", "http://127.0.0.1:1", "http://localhost:1"])
def test_the_token_is_sent_with_tls_and_within_this_host(requests_mock, url):
    serve(requests_mock, url)
    printed("override", "list", "--url", url, **TOKEN)
    assert sent(requests_mock) == [("GET", "Bearer hush")]


@pytest.mark.parametrize("variables", [{}, TOKEN, USER])
@pytest.mark.parametrize(
    "command",
    [
        "override set n2 ignore --reason r",
        "override clear n2",
        "maintenance start n2 --wait 30m",
        "maintenance start n2 --url http://n3.example:19641",
        "maintenance end n2",
        "maintenance end n2 --url http://n3.example:19641",
        "accept-loss",
        "test-alert",
    ],
)
def test_a_change_fails_with_the_ways_out(requests_mock, command, variables):
    serve(requests_mock, OTHER, safe=False, reasons=["n1 is down."])
    error = failure(*command.split(), "--url", OTHER, **variables)
    assert error.startswith(f"raft-exporter: can't send a change to the sidecar at {OTHER}: ")
    assert "as root on that server" in error
    assert error.count("raft-exporter setup --tls") == 1
    assert set(sent(requests_mock)) <= {("GET", None)}


def test_a_change_goes_to_the_one_of_several_urls_that_has_tls(requests_mock):
    serve(requests_mock, OTHER)
    url = "https://n3.example:19641"
    cleared = requests_mock.delete(f"{url}/api/v1/overrides/n2", json={"peer": "n2", "stored": True})
    printed("maintenance", "end", "n2", "--url", url, "--url", OTHER, **TOKEN)
    assert cleared.call_count == 1
    assert [each for each in sent(requests_mock) if each != ("GET", None)] == [("DELETE", "Bearer hush")]


def test_waiting_in_an_idle_cluster_warns_once_and_goes_on(requests_mock, clock):
    serve(requests_mock, OTHER, safe=False, reasons=["The cluster is idle."], needs_write=True)
    clock.at = [(9.0, lambda: serve(requests_mock, OTHER))]
    result = run("safe-to-restart", "n2", "--wait", "1m", "--url", OTHER, **TOKEN)
    assert (result.exit_code, result.stderr.count("setup --tls")) == (0, 1)
    assert set(sent(requests_mock)) == {("GET", None)}


@pytest.mark.parametrize("variables", [USER, TOKEN | USER])
def test_the_password_is_sent_after_status_401_with_one_warning(requests_mock, variables):
    serve(requests_mock, OTHER, password=BASIC)
    result = run("safe-to-restart", "n2", "--url", OTHER, **variables)
    assert (result.exit_code, result.stderr.splitlines()) == (0, [WARNING])
    first, *others = sent(requests_mock)
    assert (first, set(others)) == (("GET", None), {("GET", BASIC)})


def test_a_wrong_password_is_sent_once(requests_mock):
    serve(requests_mock, OTHER, password="another")
    result = run("override", "list", "--url", OTHER, **USER)
    assert (result.exit_code, sent(requests_mock)) == (1, [("GET", None), ("GET", BASIC)])
    assert "it rejects RAFT_EXPORTER_USER and RAFT_EXPORTER_PASSWORD" in result.stderr


def test_the_token_does_not_replace_the_password(requests_mock):
    serve(requests_mock, OTHER, password=BASIC)
    error = failure("override", "list", "--url", OTHER, **TOKEN)
    assert "set RAFT_EXPORTER_USER and RAFT_EXPORTER_PASSWORD: the token is not sent" in error
    assert sent(requests_mock) == [("GET", None)]


@pytest.mark.parametrize(
    ("addresses", "is_another"),
    [(["127.0.1.1"], False), (["192.0.2.7"], True), (["127.0.1.1", "192.0.2.7"], True)],
)
def test_a_name_like_that_of_this_host_counts_only_with_its_addresses(monkeypatch, addresses, is_another):
    monkeypatch.setattr(socket, "gethostname", lambda: "vault-1")
    monkeypatch.setattr(socket, "getaddrinfo", lambda *_: [(0, 0, 0, "", (each, 0)) for each in addresses])
    assert is_plain_to_another_host("http://vault-1.dc2.example:19641") is is_another
