"""The sidecars of the demo are separate from the sidecar of this host."""

from pathlib import Path

import pytest

from raft_exporter import config
from raft_exporter.demo import cluster, openbao


@pytest.mark.parametrize("system", [cluster.DemoCluster, openbao.OpenBaoWithSidecars])
def test_commands_without_a_url_never_reach_the_demo(system, tmp_path, monkeypatch):
    monkeypatch.setattr(cluster, "raftnode", lambda: Path("raftnode"))
    monkeypatch.setattr(openbao, "bao", lambda: Path("bao"))
    sidecars = system(tmp_path).sidecars
    for each in ("n1", "n2", "n3"):
        path = tmp_path / f"{each}.sidecar.yml"
        assert config.load(path).web.socket == ""
        assert str(path) in sidecars[each]._command
