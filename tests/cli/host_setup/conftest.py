import pytest

from raft_exporter.cli.host_setup import changes
from raft_exporter.cli.host_setup.connection import ServerConnection
from raft_exporter.runtime import units
from raft_exporter.runtime.units import PLAIN
from tests.cli.host_setup.fake_nomad import Nomad, config_text


@pytest.fixture
def nomad(tmp_path, monkeypatch):
    """The host has a running sidecar without the write probe, and an administrator's token."""
    server = Nomad()
    monkeypatch.setattr(ServerConnection, "send", lambda _, *request: server.send(*request))
    monkeypatch.setattr(units, "ROOT", tmp_path)
    monkeypatch.setattr("os.environ", {"NOMAD_TOKEN": "administrator"})
    monkeypatch.setattr(changes, "_systemctl", lambda *_: True)
    monkeypatch.setattr(
        changes, "_user", lambda: changes._User(tmp_path.stat().st_uid, tmp_path.stat().st_gid)
    )
    PLAIN.config.parent.mkdir(parents=True)
    PLAIN.config.write_text(config_text())
    for name in ("node.token", "web.token", "sidecars.secret"):
        PLAIN.config.with_name(name).write_text(f"{name}\n")
    return server
