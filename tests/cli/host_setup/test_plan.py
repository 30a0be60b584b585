"""Which existing configuration belongs to which server."""

import pytest

from raft_exporter.cli.host_setup import plan
from raft_exporter.cli.host_setup.processes import LocalServer
from raft_exporter.cli.host_setup.systems import SERVER_SYSTEMS
from raft_exporter.runtime import units
from raft_exporter.runtime.units import Unit

SERVERS = [
    LocalServer(SERVER_SYSTEMS["consul"], (("127.0.0.1", 8501),), ""),
    LocalServer(SERVER_SYSTEMS["nomad"], (("127.0.0.1", 443),), ""),
]
PLAIN, CONSUL, NOMAD = "raft-exporter", "raft-exporter@consul", "raft-exporter@nomad"


@pytest.mark.parametrize(
    ("running", "existing", "expected"),
    [
        (1, {}, [PLAIN]),
        (2, {}, [CONSUL, NOMAD]),
        (2, {PLAIN: "https://127.0.0.1:8501"}, [PLAIN, NOMAD]),
        (2, {PLAIN: "unix:///run/consul.sock"}, [PLAIN, NOMAD]),
        (2, {"raft-exporter-copy": "https://nomad.example"}, [CONSUL, "raft-exporter-copy"]),
        (1, {PLAIN: "https://127.0.0.1:8200"}, [CONSUL]),  # its server is stopped
        (1, {NOMAD: "https://127.0.0.1:8501"}, [CONSUL]),
    ],
)
def test_a_server_keeps_the_unit_that_watches_it(running, existing, expected, tmp_path, monkeypatch):
    monkeypatch.setattr(units, "ROOT", tmp_path)
    for name, url in existing.items():
        for path in (Unit(name).config, Unit(name).socket):
            path.parent.mkdir(parents=True)
        Unit(name).config.write_text(f"node: {{api: {{url: '{url}'}}}}")
    configs = plan.existing_configs(SERVERS[:running])
    assert [plan.unit_for(server, running, configs).name for server in SERVERS[:running]] == expected
