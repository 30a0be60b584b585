"""``setup`` warns of an old systemd."""

import pytest

from raft_exporter.cli.host_setup.systemd_version import systemd_warnings


@pytest.mark.parametrize(
    ("output", "count"), [("systemd 249 (249.11-0ubuntu3)", 1), ("systemd 250 (250)", 0), ("", 0), (None, 0)]
)
def test_only_a_version_before_250_is_a_warning(tmp_path, monkeypatch, output, count):
    monkeypatch.setenv("PATH", str(tmp_path))
    if output is not None:
        (tmp_path / "systemctl").write_text(f"#!/bin/sh\necho '{output}'\n")
        (tmp_path / "systemctl").chmod(0o755)
    assert len([*systemd_warnings()]) == count
