"""A server that works, but could not come back after a restart: its ticket, and the refusal."""

import pytest

from raft_exporter.cluster.evidence import ServerOpinion
from raft_exporter.health.inputs.snapshot_files import SnapshotFiles
from tests.health.sidecars import Sidecars

MIB = 2**20


def tickets(sidecars, node="n1"):
    problems = sidecars[node].verdict().problems
    return {(each.check.name, each.peer, each.cause and each.cause.name) for each in problems}


def test_a_snapshot_with_a_higher_term_forbids_the_restart_at_once_and_opens_a_ticket():
    sidecars = Sidecars().configure("n2", snapshot=SnapshotFiles(term=80, index=5, size=100)).run(2)
    assert sidecars.released() == {"n1", "n3"}
    assert sidecars.advice("n1", "n2").reasons[0].startswith("n2 deletes its new snapshots")
    assert tickets(sidecars.run(30)) == {("log_growing", "n2", "snapshots_deleted")}
    sidecars.stopped = {"n2"}
    assert not sidecars.run(15).advice("n1", "n2").safe, "the death of its sidecar repairs nothing"


def test_a_server_that_is_down_may_be_started_whatever_its_snapshots_show():
    sidecars = Sidecars().configure("n2", snapshot=SnapshotFiles(term=80, index=5, size=100)).run(2)
    sidecars.dead = {"n2"}
    assert sidecars.run(3).advice("n1", "n2").safe


def test_a_check_that_is_turned_off_forbids_no_restart():
    files, disabled = SnapshotFiles(term=80, index=5), frozenset({"log_growing"})
    assert Sidecars().configure(snapshot=files, disabled=disabled).run(35).released() == {"n1", "n2", "n3"}


def test_a_disk_without_room_for_a_snapshot_forbids_the_restart_and_opens_a_ticket():
    sidecars = Sidecars().configure(snapshot=SnapshotFiles(1, 5, 400 * MIB), free_disk=900 * MIB)
    assert sidecars.configure("n2", free_disk=300 * MIB).run(2).released() == {"n1", "n3"}
    assert tickets(sidecars.run(60)) == {("disk_full_soon", "n2", "no_room_for_snapshot")}
    assert (
        "A snapshot needs about 400 MiB, and 300 MiB are left."
        in sidecars["n2"].verdict().problems[0].summary
    )
    assert sidecars.configure("n2", free_disk=500 * MIB).run(5).released() == {"n1", "n2", "n3"}


def test_the_snapshot_that_is_being_written_needs_no_second_room():
    files = SnapshotFiles(1, 5, 400 * MIB, unfinished=350 * MIB)
    assert Sidecars().configure(snapshot=files, free_disk=300 * MIB).run(2).released() == {"n1", "n2", "n3"}


@pytest.mark.parametrize(
    ("free_pages", "released"),
    [(0, {"n1", "n3"}), (200 * MIB, {"n1", "n2", "n3"}), (None, {"n1", "n2", "n3"})],
    ids=["full pages", "many free pages", "unknown"],
)
def test_only_the_used_pages_of_the_leaders_database_need_room(free_pages, released):
    sidecars = Sidecars().configure(data_bytes={"state": 400 * MIB}, free_disk=900 * MIB)
    sidecars.evidence["n1"] = [ServerOpinion(free_pages=free_pages)]
    assert sidecars.configure("n2", free_disk=300 * MIB).run(3).released() == released
