"""What ``doctor`` finds in the server's folders, which the sidecar's user may not read."""

from types import SimpleNamespace

import pytest

from raft_exporter.cli.diagnosis import snapshots
from raft_exporter.cli.diagnosis.context import ClusterContext

SNAPSHOT = "server/raft/snapshots/7-900-1700000000000/state.bin"


def checks(folder, monkeypatch, file, *, term=7, free=100, problems=()):
    (folder / file).parent.mkdir(parents=True, exist_ok=True)
    (folder / file).write_bytes(b"x" * 50)
    monkeypatch.setattr(snapshots, "free_bytes", lambda _: free)
    health = SimpleNamespace(checks=[SimpleNamespace(check=name, peer="n1") for name in problems])
    own = SimpleNamespace(own=True, id="n1", name="n1", term=term)
    return snapshots.snapshot_checks(ClusterContext(health, members=[own], data_dir=str(folder)))


@pytest.mark.parametrize(
    ("file", "situation", "ok", "text"),
    [
        (SNAPSHOT, {"term": 2}, False, "Its term is 2, and a snapshot has the term 7."),
        (SNAPSHOT, {"free": 49}, False, "n1 has no room for a snapshot."),
        ("vault.db", {"free": 49}, None, "the database has"),
    ],
)
def test_a_sign_is_shown(tmp_path, monkeypatch, *, file, situation, ok, text):
    (check,) = checks(tmp_path, monkeypatch, file, **situation)
    assert check.ok is ok
    assert text in check.text


@pytest.mark.parametrize(
    "situation",
    [{}, {"term": None}, {"term": 2, "free": 1, "problems": ["log_growing", "disk_full_soon"]}],
    ids=["healthy", "unknown term", "the sidecar has the tickets"],
)
def test_nothing_is_added(tmp_path, monkeypatch, situation):
    assert checks(tmp_path, monkeypatch, SNAPSHOT, **situation) == []
