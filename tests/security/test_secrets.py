"""A sidecar with unique secrets in all settings never sends, logs or stores one of them."""

import base64
import os
import re
import shlex
import signal
import socket
import traceback
from collections.abc import Mapping
from contextlib import ExitStack
from itertools import product
from pathlib import Path
from typing import Final, TypeAlias
from urllib.parse import quote, unquote

import msgspec
import pytest
import yaml
from click.testing import CliRunner

from raft_exporter import config as configuration
from raft_exporter.cli import main
from raft_exporter.config import web_file
from raft_exporter.config.strict_yaml import Faults, read_tree, to_struct
from raft_exporter.demo.ports import free_ports
from raft_exporter.runtime.secret import Secret
from raft_exporter.sources.sidecars.trust import ReportTrust
from raft_exporter.web.client import Credentials
from tests.security.echo import echo, responses_with_token, responses_without_proof
from tests.security.planted import PlantedSecrets
from tests.security.planted_sidecar import HOST, USER, Files, PlantedSidecar

Headers: TypeAlias = Mapping[str, str]

PUBLIC: Final = "control"
"""The reason of an override. It is public, so the search must find it."""
REPEATED: Final = ("query", "path", "body")
"""Parts of a request that contain no credentials. Only the response to the same request may repeat them."""
OVERRIDE: Final = "/api/v1/overrides/n2"
METHODS: Final = ("GET", "POST", "PUT", "DELETE")

INVALID_CONFIGURATION: Final = {
    "a log level": "log: {{level: '{}'}}",
    "a flag": "probe: {{enabled: '{}'}}",
    "a number": "policy: {{rise_span: '{}'}}",
    "an unknown key": "node: {{token: '{}'}}",
    "a tag": "node: {{token: !{} x}}",
    "a section": "web: '{}'",
    "everything": "{}",
    "a path with more lines": 'web: {{token_file: "{}\\n"}}',
    "credentials in the URL of the node": "node: {{api: {{url: 'http://user:{}@127.0.0.1:1'}}}}",
    "credentials in the URL of a sidecar": "reports: {{sidecars: [{{id: n2, url: 'https://user:{}@127.0.0.1:1'}}]}}",
    "credentials in the URL of all sidecars": "reports: {{url: 'https://user:{}@{{host}}:1'}}",
    "credentials in an address": "node: {{raft: 'user:{}@127.0.0.1:1'}}",
}
"""Secrets in keys that do not expect one."""
INVALID_WEB_CONFIGURATION: Final = {
    "a hash": "basic_auth_users: {{prometheus: '{}'}}",
    "all users": "basic_auth_users: '{}'",
    "a key": "tls_server_config: {{cert: x, key: '{}'}}",
    "an unknown key": "basic_auth: {{password: '{}'}}",
}


@pytest.fixture(scope="module", params=["logfmt", "json"])
def recorded(request, tmp_path_factory):
    """Use all features of a sidecar. Return the secrets and all that it sent, logged or stored."""
    home, planted = tmp_path_factory.mktemp("planted"), PlantedSecrets()
    with ExitStack() as stack:
        node = stack.enter_context(echo(responses_with_token))
        report_secret = planted.text("a report without proof").encode()
        files = Files(home, planted, node.address)
        other = stack.enter_context(echo(responses_without_proof(report_secret), files.server()))
        files.config["reports"]["sidecars"] = [{"id": "n2", "url": f"https://{other.address}"}]
        files.config["log"]["format"] = request.param
        environment = {}
        if request.param == "logfmt":
            files.token = environment["RAFT_EXPORTER_TOKEN"] = planted.text("RAFT_EXPORTER_TOKEN")
            telemetry = free_ports(1)[0]
            files.config["telemetry"] = {"listen": [f"udp:{HOST}:{telemetry}"]}
        else:
            query = planted.text("telemetry.prometheus.url")
            url = f"http://{node.address}/v1/agent/metrics?format=prometheus&token={query}"
            files.config["telemetry"] = {"prometheus": {"url": url, "interval": "100ms"}}
        sidecar = PlantedSidecar(files, environment, with_bug=request.param == "json")
        stack.callback(sidecar.stop)
        sidecar.start()
        sidecar.until_logged("serving")
        _observe(sidecar)
        if request.param == "logfmt":
            _send_telemetry(planted.text("telemetry"), telemetry)
        _request_all_routes(sidecar)
        assert node.all_sent.wait(30)
        assert other.all_sent.wait(30)
        _run_commands(sidecar)
        _misconfigure(sidecar)
        _rehearse(sidecar)
        sidecar.finish()
        assert ("request failed" in sidecar.log.read_text()) is (request.param == "json")
        yield planted, sidecar.output


def _observe(sidecar: PlantedSidecar) -> None:
    secret = sidecar.files.planted.text("observer").encode()
    hello = (
        b'{"type": "hello", "stream_version": 1, "node_id": "n1", "heartbeat_timeout_ms": 100, "age_ms": %b}'
    )
    sidecar.observe(secret, hello % b'"%b"' % secret)
    sidecar.until_logged("observer line rejected")
    sidecar.observe(
        hello % b'0, "more": "%b"' % secret,
        b'{"type": "observation", "age_ms": 0, "kind": {"%b": 1}}' % secret,
        b'{"%b": "%b"}' % (secret, secret),
        b"\xff%b" % secret,
    )
    sidecar.until_logged("observer line rejected", 4)


def _send_telemetry(secret: str, port: int) -> None:
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sock:
        for packet in (
            f"{secret}",
            f"{secret}.raft.net.{secret}:1|c",
            f"consul.raft.replication.heartbeat:{secret}|ms",
            f"consul.raft.state.follower:1|c|#token:{secret}",
            f"\x01{secret}",
        ):
            sock.sendto(packet.encode(), (HOST, port))


def _request_all_routes(sidecar: PlantedSidecar) -> None:
    """Send requests to all routes with all methods and all kinds of credentials."""
    headers = {"Authorization": f"Bearer {sidecar.files.token}"}
    json = headers | {"Content-Type": "application/json"}
    override = {"state": "offline", "author": "a", "reason": sidecar.files.planted.text(PUBLIC)}
    with sidecar.client(1) as client:
        _, document = sidecar.request(client, "GET", "/api/openapi.json", headers)
        # After too many failed attempts, the sidecar delays valid passwords from the same address.
        password = {"Authorization": f"Basic {_basic(sidecar.files.password)}"}
        _, page = sidecar.request(client, "GET", "/", password)
        assert sidecar.request(client, "PUT", OVERRIDE, json, msgspec.json.encode(override))[0] == 200
    described = list(msgspec.json.decode(document.partition(b"\n\n")[2])["paths"])
    parts = re.findall(rb'(?:src|href)="(/?page/[^"]+)"', page)
    assert len(described) >= 13
    assert parts
    paths = [path.replace("{peer}", "n2") for path in described] + ["/", "/none"]
    targets = [*paths, f"/{parts[0].decode().lstrip('/')}"]
    valid, invalid = _credentials(sidecar)
    for credentials in (valid, invalid):
        for number, path in enumerate(targets, 2):
            with sidecar.client(number) as client:
                for method, name in product(METHODS, credentials):
                    if (method, path) != ("DELETE", OVERRIDE):  # keep the public override
                        # On a busy machine, more than 100 events follow the public override.
                        all_events = "?limit=1000" if path.endswith("/events") else ""
                        _, answer = sidecar.request(client, method, path + all_events, credentials[name])
                        sidecar.output[f"{method} {path} with {name}"] = answer
    _request_with_secrets_in_other_places(sidecar, paths, json)
    with sidecar.client(1) as client:
        openmetrics = headers | {"Accept": "application/openmetrics-text"}
        _, metrics = sidecar.request(client, "GET", "/metrics", openmetrics)
    sidecar.output["OpenMetrics"] = metrics
    counts = dict(re.findall(rb'rejected_total\{source="http",reason="(\w+)"\} ([0-9.]+)', metrics))
    reasons = ("no_credentials", "wrong_password", "wrong_token", "wrong_proof")
    assert all(float(counts[reason.encode()]) for reason in reasons), counts


def _credentials(sidecar: PlantedSidecar) -> tuple[Mapping[str, Headers], Mapping[str, Headers]]:
    """Return valid and invalid credentials by description."""
    files, wrong = sidecar.files, sidecar.files.planted.text("wrong credentials")
    valid = {
        "the token": f"Bearer {files.token}",
        "the password": f"Basic {_basic(files.password)}",
    }
    invalid = {
        "a wrong token": f"Bearer {wrong}",
        "a wrong password": f"Basic {_basic(wrong)}",
        "a wrong proof": f"Raft-Report nonce={wrong}, member=n1, proof={wrong}",
        "another scheme": f"Digest {wrong}",
        "no scheme": wrong,
        "the token as a password": f"Basic {_basic(files.token)}",
        "the password as a token": f"Bearer {files.password}",
        "the password in plain": f"Basic {USER}:{files.password}",
    }
    other_headers = {"X-Consul-Token": wrong, "X-Vault-Token": wrong, "Cookie": f"token={wrong}"}
    return (
        {name: {"Authorization": text} for name, text in valid.items()},
        {name: {"Authorization": text} for name, text in invalid.items()} | {"other headers": other_headers},
    )


def _request_with_secrets_in_other_places(
    sidecar: PlantedSidecar, paths: list[str], headers: Mapping[str, str]
) -> None:
    query, path, body = (quote(sidecar.files.planted.text(name), safe="") for name in REPEATED)
    content = msgspec.json.encode({unquote(body): 1})
    for number, each in enumerate(paths, 101):
        with sidecar.client(number) as client:
            for method in METHODS:
                for target in (f"{each}?after={query}&author=a&token={query}", f"{each}/{path}"):
                    for sent_headers in (headers, {}):
                        if (method, each) != ("DELETE", OVERRIDE):
                            _, answer = sidecar.request(client, method, target, sent_headers, content)
                            sidecar.output[f"repeated: {method} {target} {len(sent_headers)}"] = answer


def _basic(password: str) -> str:
    return base64.b64encode(f"{USER}:{password}".encode()).decode()


def _run_commands(sidecar: PlantedSidecar) -> None:
    """Run the client commands with valid and invalid credentials in the environment."""
    files, planted = sidecar.files, sidecar.files.planted
    wrong = planted.text("a command's credentials")
    flags = f"--url {sidecar.url} --ca-file {files.home}/ca.pem"
    environments = {
        "the token": {"RAFT_EXPORTER_TOKEN": files.token},
        "the password": {"RAFT_EXPORTER_USER": USER, "RAFT_EXPORTER_PASSWORD": files.password},
        "a wrong token": {"RAFT_EXPORTER_TOKEN": wrong},
        "a wrong password": {"RAFT_EXPORTER_USER": USER, "RAFT_EXPORTER_PASSWORD": wrong},
        "a password without a user": {"RAFT_EXPORTER_PASSWORD": wrong},
        "a token of two lines": {"RAFT_EXPORTER_TOKEN": f"{wrong}\n{wrong}"},
        "a token with a non-ASCII letter": {"RAFT_EXPORTER_TOKEN": f"Ł{wrong}"},
        "a password with a non-ASCII letter": {
            "RAFT_EXPORTER_USER": USER,
            "RAFT_EXPORTER_PASSWORD": f"Ł{wrong}",
        },
    }
    all_events = "events --limit 1000"  # on a busy machine, many events follow the public override
    for command in ("status", "status --json", "doctor", all_events, "override list", "override clear n9"):
        for name, environment in environments.items():
            sidecar.output[f"{command} with {name}"] = _run(f"{command} {flags}", environment)
    for command in ("status", "doctor", "events", "override list", "healthcheck"):
        address = f"https://{USER}:{wrong}@{HOST}:1"
        sidecar.output[f"{command} with a user in the URL"] = _run(f"{command} --url {address}", {})
    sidecar.output["healthcheck"] = _run(f"healthcheck --url {sidecar.url}", environments["a wrong token"])
    for key in ("reports", "probe"):
        command_line = f"probe {HOST}:1 --cert-file {files.home}/{key}.pem --key-file {files.home}/web.key"
        sidecar.output[f"probe with the certificate of {key} and another key"] = _run(command_line, {})
    sidecar.output["probe with a user"] = _run(f"probe {USER}:{wrong}@{HOST}:1", {})
    for flag in ("--node", "--sidecars", "--raft", "--peer"):
        value = (
            f"n2=https://{USER}:{wrong}@{HOST}:1" if flag == "--peer" else f"https://{USER}:{wrong}@{HOST}:1"
        )
        sidecar.output[f"run {flag}"] = _run(f"run {flag} {value}", {})


def _misconfigure(sidecar: PlantedSidecar) -> None:
    """Put secrets into wrong keys. Check and reload these configurations."""
    files, planted = sidecar.files, sidecar.files.planted
    secret = planted.text("misplaced")
    texts = {name: text.format(secret) for name, text in INVALID_CONFIGURATION.items()}
    for name, text in texts.items():
        sidecar.output[f"check-config: {name}"] = _run(f"check-config {files.configure(text)}", {})
        _reload(sidecar, name, 422)
    for name, text in INVALID_WEB_CONFIGURATION.items():
        path = files.configure(web__config_file=files.write("other.yml", text.format(secret)))
        sidecar.output[f"check-config: {name}"] = _run(f"check-config {path}", {})
        _reload(sidecar, name, 422)
    for path in files.home.glob("*.[kpst]*"):
        if path.suffix != ".sock":
            sidecar.output[f"check-config {path.name}"] = _run(f"check-config {path}", {})
    for name in ("web.key", "cluster.secret", "node.token"):
        misused = str(files.home / name)
        files.configure(web__config_file=misused)
        _reload(sidecar, f"{name} as the web configuration", 422)
        files.configure(reports__tls__key_file=misused, reports__tls__cert_file=misused)
        _reload(sidecar, f"{name} as certificate and key", 422)
    files.configure(reports__tls__key_file=(files.home / "web.key").read_text())
    _reload(sidecar, "a key for the path of its file", 422)
    files.configure(reports__token_file=secret)
    _reload(sidecar, "a secret for the path of its file", 422)
    files.configure(reports__token_file=files.write("short.secret", secret[:13], secret, secret))
    _reload(sidecar, "a file of three secrets", 422)
    files.configure(node__api__token_file=secret)
    _reload(sidecar, "the node's token for the path of its file", 200)
    files.write("node.token", secret, secret)
    _until_the_token_is_rejected(sidecar)
    files.configure(texts["a log level"])
    times = sidecar.log.read_text().count("reload failed, keeping previous configuration")
    os.kill(sidecar.pid, signal.SIGHUP)
    sidecar.until_logged("reload failed, keeping previous configuration", times + 1)


def _until_the_token_is_rejected(sidecar: PlantedSidecar) -> None:
    """Wait until the metric increases. The log can omit the message, because it limits repeated lines."""
    headers = {"Authorization": f"Bearer {sidecar.files.token}"}
    counts = re.compile(rb'rejected_total\{source="node",reason="token_file"\} ([0-9.]+)')
    seen: set[bytes] = set()
    with sidecar.client(1) as client:
        for _ in range(5000):
            _, metrics = sidecar.request(client, "GET", "/metrics", headers)
            seen.update(counts.findall(metrics))
            if len(seen) > 1:
                return
    raise AssertionError(f"expected another rejected token, got {seen}")


def _reload(sidecar: PlantedSidecar, name: str, expected: int) -> None:
    headers = {"Authorization": f"Bearer {sidecar.files.token}"}
    with sidecar.client(1) as client:
        status, sidecar.output[f"reload: {name}"] = sidecar.request(client, "POST", "/-/reload", headers)
    assert status == expected, sidecar.output[f"reload: {name}"]


def _rehearse(sidecar: PlantedSidecar) -> None:
    """Export the evidence. Other responses contain it only in compressed form."""
    files, token = sidecar.files, {"RAFT_EXPORTER_TOKEN": sidecar.files.token}
    flags, exported = f"--url {sidecar.url} --ca-file {files.home}/ca.pem", files.home / "evidence"
    sidecar.output["rehearse"] = _run(f"rehearse {flags}", token)
    sidecar.output["rehearse --export"] = _run(f"rehearse {flags} --export {exported}", token)
    sidecar.output["evidence"] = exported.read_bytes()


def _run(line: str, environment: Mapping[str, str]) -> bytes:
    cleared = dict.fromkeys(("RAFT_EXPORTER_TOKEN", "RAFT_EXPORTER_USER", "RAFT_EXPORTER_PASSWORD"))
    result = CliRunner().invoke(main, shlex.split(line), env=cleared | dict(environment))
    error = result.exc_info
    assert error is None or error[0] is SystemExit, "".join(traceback.format_exception(*error))
    return result.stdout_bytes + result.stderr_bytes


@pytest.mark.slow
def test_the_output_contains_no_secret(recorded):
    planted, output = recorded
    found = {
        place: names
        for place, content in output.items()
        if (names := planted.find(content, ignore=(PUBLIC, *REPEATED) if "repeated" in place else (PUBLIC,)))
    }
    assert not found


@pytest.mark.slow
@pytest.mark.parametrize(
    "place",
    [
        "log",
        "store",
        "GET /api/v1/overrides with the token",
        "GET /api/v1/events with the password",
        "GET /api/v1/stream with the token",
        "GET /api/v1/report with the token",
        "override list with the token",
        "events --limit 1000 with the password",
    ],
)
def test_public_data_is_found_in_the_output(recorded, place):
    planted, output = recorded
    assert planted.find(output[place]) == [PUBLIC]


def test_the_repr_of_settings_contains_no_secret(tmp_path):
    planted = PlantedSecrets()
    files = Files(tmp_path, planted, f"{HOST}:1")
    config = configuration.load(files.configure())
    settings = web_file.load(Path(config.web.config_file))
    secret, faults = Secret(files.password), Faults("inline")
    inline = {"tls_server_config": {"cert": "x", "key": (tmp_path / "web.key").read_text()}}
    settings_with_secrets = (
        config,
        settings,
        ReportTrust.of(config.reports, ReportTrust()),
        Credentials(secret, USER, secret),
        to_struct(read_tree(yaml.safe_dump(inline), faults), web_file.WebFile, "", faults),
        f"{secret} {secret!r} {secret!s:>9}",
    )
    faults.raise_any()
    assert planted.find(repr(settings_with_secrets).encode()) == []
    assert planted.find(repr(settings.users).encode()) == ["bcrypt hash"]
