"""The two signs that a server could not come back after a restart."""

import pytest

from raft_exporter.health.history.snapshots import SnapshotWatch
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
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


@pytest.mark.parametrize(("index", "are_deleted"), [(0, True), (1, False)])
def test_without_the_servers_index_any_new_snapshot_is_the_repair(index, are_deleted):
    watch = SnapshotWatch()
    watch.update_terms(SnapshotFiles(7, 900), 2, None)
    watch.update_terms(SnapshotFiles(2, index), 2, None)
    assert watch.are_deleted is are_deleted


def test_a_new_watch_knows_no_size_and_no_fault():
    watch = SnapshotWatch()
    assert (watch.are_deleted, watch.database_size, watch.needs, watch.lacks_room) == (False, None, 0, False)


@pytest.mark.parametrize(
    ("snapshot", "database", "free_pages", "reported", "sizes"),
    [
        (SnapshotFiles(size=400, unfinished=150), 900, 100, [50], (800, 250)),
        (SnapshotFiles(), 900, 100, [50], (800, 800)),
        (None, 900, 1000, [50], (0, 0)),
        (None, 900, None, [70, 50], (None, 50)),
        (None, None, 100, [], (None, 0)),
    ],
)
def test_the_size_of_a_snapshot_comes_from_the_last_one_or_the_database_or_the_reports(
    snapshot, database, free_pages, reported, sizes
):
    watch = SnapshotWatch()
    sidecar = SidecarStatus(snapshot=snapshot, data_bytes={"state": database} if database else {})
    watch.update_room(sidecar, free_pages, reported)
    assert (watch.database_size, watch.needs) == sizes


def test_a_lack_of_room_lasts_until_enough_free_space_is_measured():
    watch, results = SnapshotWatch(), []
    for free_disk, reported in ((399, [400]), (None, []), (399, []), (400, [])):
        watch.update_room(SidecarStatus(free_disk=free_disk), None, reported)
        results.append(watch.lacks_room)
    assert results == [True, True, True, False]
