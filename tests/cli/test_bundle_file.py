"""The file of a bundle."""

import os

import pytest

from raft_exporter.cli.bundle_file import read, write
from raft_exporter.runtime.errors import StoreError


def test_only_the_owner_can_read_a_bundle(tmp_path):
    path = tmp_path / "new.tar.gz"
    before = os.umask(0o022)
    try:
        write(path, {"n1": {"metrics.txt": b"up 1\n"}}, at=1.0)
    finally:
        os.umask(before)
    assert path.stat().st_mode & 0o777 == 0o600
    assert [(str(each.path), each.content) for each in read(path, {"metrics.txt"})] == [
        ("n1/metrics.txt", b"up 1\n")
    ]


def test_an_existing_file_is_kept(tmp_path):
    path = tmp_path / "old.tar.gz"
    path.write_text("old")
    with pytest.raises(StoreError, match="File exists"):
        write(path, {}, at=1.0)
    assert path.read_text() == "old"
