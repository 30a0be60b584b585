"""The two signs that a server could not come back after a restart."""

import pytest

from raft_exporter.health.history.snapshots import SnapshotWatch
from raft_exporter.health.inputs.snapshot_files import SnapshotFiles


@pytest.mark.parametrize(
    ("files", "term", "are_deleted"),
    [
        (SnapshotFiles(7, 900), 2, True),
        (SnapshotFiles(6, 900), 6, False),
        (SnapshotFiles(6, 900), 7, False),
        (SnapshotFiles(), 2, False),
        (SnapshotFiles(7, 900), 0, False),
        (None, 2, False),
    ],
    ids=["raft.db was deleted", "a restored backup", "a recovery", "rebuilt", "starting", "not readable"],
)
def test_only_a_lost_log_store_looks_like_deleted_snapshots(files, term, are_deleted):
    watch = SnapshotWatch()
    watch.update_terms(files, term, 900)
    assert watch.are_deleted is are_deleted


def test_the_repair_is_complete_only_when_a_new_snapshot_is_on_the_disk():
    watch, results = SnapshotWatch(), []
    for files in (SnapshotFiles(7, 900), None, SnapshotFiles(), SnapshotFiles(2, 950), SnapshotFiles(2, 990)):
        watch.update_terms(files, 2, 990)
        results.append(watch.are_deleted)
    assert results == [True, True, True, True, False]
