"""What ``setup`` says about a server that can't be used yet."""

import pytest

from raft_exporter.cli.host_setup.connection import ServerAnswer, ServerConnection
from raft_exporter.cli.host_setup.systems import SERVER_SYSTEMS
from raft_exporter.runtime.errors import SetupError


@pytest.mark.parametrize(
    ("system", "initialized", "words"),
    [
        ("vault", False, "data volume is mounted.* run vault operator raft join .* Do not initialize it"),
        ("openbao", False, "data volume is mounted.* run bao operator raft join .* Do not initialize it"),
        ("vault", True, "is sealed: unseal it"),
    ],
)
def test_only_a_server_with_data_is_called_sealed(monkeypatch, system, initialized, words):
    answer = ServerAnswer(200, {"sealed": True, "initialized": initialized})
    monkeypatch.setattr(ServerConnection, "send", lambda *_: answer)
    with pytest.raises(SetupError, match=words):
        SERVER_SYSTEMS[system].identity(ServerConnection("https://127.0.0.1:8200"))
