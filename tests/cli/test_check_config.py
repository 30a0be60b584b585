"""The command ``check-config`` finds what ``run`` refuses."""

import pytest

from tests.cli.commands import failure, printed, run
from tests.config.keys import locked
from tests.web.tls import CA


@pytest.fixture
def path(tmp_path):
    return tmp_path / "c.yml"


@pytest.mark.parametrize(
    ("text", "fault"),
    [
        ("web: {token_file: /no-token}", "web.token_file: /no-token: "),
        ("reports: {token_file: /no-secret}", "reports.token_file: /no-secret: "),
        ("reports: {tls: {ca_file: /no-ca}}", "reports.tls: TLS files: No such file or directory: /no-ca"),
        ("probe: {tls: {cert_file: /no-cert}}", "probe.tls: TLS files: No such file or directory: /no-cert"),
        (
            "node: {api: {url: 'https://a:1', tls: {cert_file: ca.pem, key_file: /no-key}}}",
            "node.api.tls: TLS files: No such file or directory: /no-key",
        ),
        ("node: {api: {token_file: /no-token}}", "node.api.token_file: /no-token: "),
        ("alertmanager: {token_file: /no-token}", "alertmanager.token_file: /no-token: "),
        (
            "alertmanager: {tls: {cert_file: empty}}",
            "alertmanager.tls: TLS files: expected a certificate and its key as PEM: ",
        ),
        (
            "reports: {tls: {cert_file: n1.pem, key_file: locked.key}}",
            "reports.tls: TLS files: expected a key without a passphrase: ",
        ),
    ],
)
def test_a_file_that_can_not_be_used_is_one_error_with_its_key(tmp_path, path, text, fault):
    CA.cert_pem.write_to_path(tmp_path / "ca.pem")
    issued = CA.issue_cert("n1")
    issued.cert_chain_pems[0].write_to_path(tmp_path / "n1.pem")
    (tmp_path / "locked.key").write_bytes(locked(issued.private_key_pem.bytes()))
    (tmp_path / "empty").touch()
    path.write_text(text)
    assert failure("check-config", path, code=2).startswith(f"{path}: {fault}")


def test_a_missing_file_is_a_one_line_error(path):
    assert failure("check-config", path, code=2)


@pytest.mark.parametrize("command", ["check-config", "run --config"])
def test_each_configuration_error_is_one_line(path, command):
    path.write_text(
        "node: {heartbeat_timeout: soon, rft: x:1}\n"
        "probe: {enabled: 3}\n"
        "peers:\n  - {id: n2, address: b:1}\n  - {id: n2, address: c:1}\n"
    )
    result = run(*command.split(), path)
    assert result.exit_code == 2
    assert sorted(line.partition(": expected ")[0] for line in result.stderr.splitlines()) == [
        f"{path}: {key}" for key in ("node.heartbeat_timeout", "node.rft", "peers[1].id", "probe.enabled")
    ]


def test_the_web_configuration_file_is_checked(tmp_path, path):
    (tmp_path / "web.yml").touch()
    path.write_text("web: {config_file: web.yml}")
    error = failure("check-config", path, code=2)
    assert error == f"{tmp_path}/web.yml: the file is empty: expected settings, or {{}} for none"


def test_a_valid_file_is_accepted_and_a_token_in_the_environment_replaces_its_file(path):
    path.write_text("{node: {raft: 127.0.0.1:7000}, web: {token_file: /no-token}}")
    assert printed("check-config", path, RAFT_EXPORTER_TOKEN="a-token-of-16-cs") == f"{path}: ok\n"


def test_settings_without_effect_are_warnings(path):
    path.write_text("store: {path: /no/raft.db}")
    result = run("check-config", path, RAFT_EXPORTER_NODE="http://a:1")
    assert (result.exit_code, result.stdout) == (0, f"{path}: ok\n")
    assert result.stderr.splitlines() == [
        "warning: RAFT_EXPORTER_NODE has no effect: did you mean RAFT_EXPORTER_RUN_NODE?",
        f"warning: {path}: store.path: the folder /no does not exist",
    ]


@pytest.mark.parametrize(
    ("text", "key"),
    [
        ("node: {api: {token_file: /no/token}}", "node.api.token_file"),
        ("web: {config_file: /no/web.yml}", "web.config_file"),
        ("reports: {tls: {ca_file: /no/ca}}", "reports.tls.ca_file"),
        ("probe: {tls: {cert_file: c.yml, key_file: /no/key}}", "probe.tls.key_file"),
    ],
)
def test_a_file_whose_folder_is_missing_is_a_warning(path, text, key):
    path.write_text(text)
    result = run("check-config", path)
    assert (result.exit_code, result.stderr) == (
        0,
        f"warning: {path}: {key}: the folder /no does not exist\n",
    )


def test_a_missing_folder_does_not_hide_the_error_of_another_file(path):
    path.write_text("probe: {tls: {ca_file: /no-ca, cert_file: /no/cert}}")
    result = run("check-config", path)
    assert result.exit_code == 2
    assert result.stderr.endswith("No such file or directory: /no-ca\n")


def test_syntax_only_reads_no_other_file(path):
    path.write_text("{web: {token_file: /no-token}, store: {path: /no/db}}")
    assert printed("check-config", "--syntax-only", path) == f"{path}: ok\n"
    path.write_text("web: {token: x}")
    assert "web.token" in failure("check-config", "--syntax-only", path, code=2)


@pytest.mark.parametrize("count", [256, 257])
def test_more_peers_than_the_limit_are_a_warning(path, count):
    path.write_text("peers:\n" + "".join(f"- {{id: n{n}, address: 'n{n}:8300'}}\n" for n in range(count)))
    result = run("check-config", path)
    assert (result.exit_code, "the limit is 256 members" in result.stderr) == (0, count > 256)
