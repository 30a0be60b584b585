"""The files that a running sidecar would need at its next start."""

from raft_exporter.config import parse
from raft_exporter.config.named_files import unreadable_files


def test_each_missing_file_is_named_with_its_key_and_a_misplaced_secret_is_not_shown(tmp_path):
    (tmp_path / "token").touch()
    api = f"{{url: 'https://localhost', token_file: {tmp_path}/token, tls: {{ca_file: {tmp_path}/ca.pem}}}}"
    config = parse(f"node: {{api: {api}}}\nreports: {{token_file: hush}}", "test")
    assert dict(unreadable_files(config)) == {
        "node.api.tls.ca_file": f"{tmp_path}/ca.pem: No such file or directory",
        "reports.token_file": "a relative path of 4 characters: No such file or directory",
    }
