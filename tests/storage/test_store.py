"""The database, and the store that writes it in the background."""

import asyncio
import contextlib
import logging
import os
import random
import shutil
import signal
import sqlite3
import subprocess
import sys
import threading
from contextlib import closing
from pathlib import Path

import pytest
from msgspec.structs import replace

from lab.programs import need
from raft_exporter.cluster.evidence import Seat
from raft_exporter.cluster.history import StoredHistory
from raft_exporter.cluster.observation_log import StoredLog
from raft_exporter.cluster.roster import StoredRoster
from raft_exporter.cluster.states import State
from raft_exporter.config import StoreConfig
from raft_exporter.health.history.write_periods import WritePeriod
from raft_exporter.runtime.errors import StoreError
from raft_exporter.storage import database
from raft_exporter.storage import store as store_module
from raft_exporter.storage.database import APPLICATION_ID, SCHEMA_VERSION, Stored
from raft_exporter.storage.store import Store
from tests.cluster.observations import LEADERLESS, LED, N1, log_of
from tests.storage.sidecar import WALL, Sidecar, entry, memory, moved, override, replaced, running, stored_in
from tests.waiting import until

FILLED = Stored(
    memory=memory("n1", "n2"),
    memory_at=WALL - 5,
    overrides=(override("n2"), override("n3", "")),
    events=(entry(1), entry(2)),
    roster=StoredRoster(
        3, (Seat("n1", "n1", "a:1"),), (Seat("n3", "vault3", "c:1", abandoned=True),), 5.0, "c-1"
    ),
)


def rows(path: Path, query: str) -> list[tuple[object, ...]]:
    with closing(sqlite3.connect(path)) as connection:
        return connection.execute(query).fetchall()


def change(path: Path, *statements: str) -> None:
    with closing(sqlite3.connect(path)) as connection:
        for statement in statements:
            connection.execute(statement)
        connection.commit()


def test_a_roster_is_dropped_if_the_cluster_has_shrunk_during_a_rollback(tmp_path):
    path = tmp_path / "state.db"
    database.write(path, FILLED, StoreConfig())
    assert stored_in(path).roster == FILLED.roster
    change(path, "DELETE FROM members WHERE peer = 'n1'")
    assert stored_in(path).roster is None


@pytest.fixture
def path(tmp_path):
    return tmp_path / "state.db"


@pytest.fixture
def filled(path):
    database.write(path, FILLED, StoreConfig())
    return path


@pytest.fixture
def fast_retries(monkeypatch):
    monkeypatch.setattr(store_module, "_RETRY_SECONDS", 0.01)
    monkeypatch.setattr(store_module, "_SAVE_SECONDS", 0.01)
    monkeypatch.setattr(database, "_BUSY_SECONDS", 0.01)


# --- the database ---


def test_stored_state_is_loaded_again(filled):
    assert database.load(filled, 2000) == (FILLED, 0)


@pytest.mark.parametrize("linked", [False, True])
def test_a_new_database_is_empty_and_not_readable_by_others(path, linked):
    if linked:
        path.symlink_to(path.with_name("target.db"))
    assert database.load(path, 2000) == (Stored(), 0)
    assert path.stat().st_mode & 0o007 == 0


def test_a_person_can_read_the_file(filled):
    overrides = rows(filled, "SELECT peer, state, value ->> 'reason' FROM overrides ORDER BY peer")
    assert overrides[0] == ("n2", "offline", "disk swap")
    events = rows(filled, "SELECT id, kind, value ->> 'after' FROM journal")
    assert events == [(1, "state", "offline"), (2, "state", "offline")]
    assert rows(filled, "SELECT peer, state FROM members") == [("n1", "online"), ("n2", "online")]
    assert rows(filled, "PRAGMA application_id") == [(APPLICATION_ID,)]


def test_members_and_overrides_are_replaced(filled):
    database.write(filled, Stored(memory("n5", node=None), WALL, (override("n6"),)), StoreConfig())
    stored = stored_in(filled)
    assert (stored.memory, stored.memory_at) == (memory("n5", node=None), WALL)
    assert stored.overrides == (override("n6"),)


def test_the_periods_of_writes_are_replaced_and_keep_their_order(filled):
    periods = (WritePeriod(WALL - 90, WALL - 30, True), WritePeriod(WALL - 25, WALL, False))
    for writes in (periods[:1], periods, ()):
        database.write(filled, Stored(writes=writes, measured_writes=writes[::-1]), StoreConfig())
    assert (stored_in(filled).writes, stored_in(filled).measured_writes) == (periods, periods[::-1])


def test_stored_members_are_kept_while_no_member_is_known(filled):
    database.write(filled, Stored(), StoreConfig())
    assert stored_in(filled).memory == FILLED.memory


def test_only_the_latest_events_are_loaded_oldest_first(path):
    database.write(path, Stored(events=tuple(map(entry, range(1, 11)))), StoreConfig())
    assert [each.id for each in database.load(path, 3)[0].events] == [8, 9, 10]


def test_stored_events_are_limited_in_number_and_age(path):
    limits = StoreConfig(journal_rows=20, journal_age=100)
    for number in range(1, 100):
        database.write(path, Stored(events=(entry(number, WALL + number),)), limits)
    assert [each.id for each in stored_in(path).events] == list(range(80, 100))
    database.write(path, Stored(events=(entry(100, WALL + 190),)), limits)
    assert [each.id for each in stored_in(path).events] == [*range(90, 100), 100]


@pytest.mark.parametrize("at_the_start", [False, True])
async def test_a_clock_that_jumps_ahead_deletes_no_event(path, at_the_start):
    database.write(path, Stored(events=(entry(1),)), StoreConfig())
    later = WALL + 40 * 86400
    sidecar = Sidecar(path=path, wall=later if at_the_start else WALL)
    await sidecar.store.open()
    sidecar.wall = later
    sidecar.store.append([entry(2, later)])
    assert await sidecar.store.save()
    await sidecar.store.close()
    assert [each.id for each in stored_in(path).events] == [1, 2]


async def test_old_events_are_deleted_with_a_log_line(path, caplog):
    caplog.set_level("INFO", "raft_exporter")
    database.write(path, Stored(events=(entry(1, WALL - 40 * 86400), entry(2))), StoreConfig(journal_age=1e7))
    async with running(path) as sidecar:
        sidecar.store.append([entry(3)])
    assert [each.id for each in stored_in(path).events] == [2, 3]
    assert caplog.messages == ["events older than store.journal_age deleted"]


_NO_WRITES = """
mount -t tmpfs -o size=1m tmpfs "$1"; cp "$2"/* "$1"; cd "$4"
if [ "$3" = full ]; then head -c 2000000 /dev/zero > "$1/fill" || :; else mount -o remount,bind,ro "$1"; fi
exec "$5" -c '
import asyncio, sys
from tests.storage.sidecar import running
async def main():
    async with running(sys.argv[1]) as sidecar:
        print([each.reason for each in sidecar.overrides.entries()], bool(sidecar.store.error))
asyncio.run(main())' "$1/db"
"""


@pytest.mark.lab
@pytest.mark.parametrize("killed", [False, True])
@pytest.mark.parametrize("disk", ["full", "read-only"])
def test_overrides_are_read_from_a_disk_that_cannot_be_written(tmp_path, disk, killed):
    unshare = ["unshare", "--map-root-user", "--mount"]
    need("a mount namespace", lambda: subprocess.run([*unshare, "true"], check=False).returncode == 0 or None)
    mount, source = tmp_path / "mount", tmp_path / "source"
    mount.mkdir()
    source.mkdir()
    database.write(source / "db", Stored(overrides=(override(reason="first"),)), StoreConfig())
    with contextlib.closing(sqlite3.connect(source / "db")) as other:
        if killed:  # the latest change is then only in the write-ahead log
            other.execute("SELECT * FROM overrides").fetchall()
        database.write(source / "db", Stored(overrides=(override(reason="latest"),)), StoreConfig())
        copy = shutil.copytree(source, tmp_path / "copy", ignore=shutil.ignore_patterns("*-shm"))
    arguments = mount, copy, disk, Path(__file__).parents[2], sys.executable
    done = subprocess.run(
        [*unshare, "sh", "-ec", _NO_WRITES, "sh", *arguments], capture_output=True, text=True, check=False
    )
    assert done.stdout == "['latest'] True\n", done.stderr


async def test_a_row_that_cannot_be_decoded_is_skipped_and_counted(filled, caplog):
    change(
        filled,
        "UPDATE journal SET value = '{\"id\":1' WHERE id = 1",
        "UPDATE overrides SET value = x'ff00' WHERE peer = 'n3'",
        "INSERT INTO members VALUES ('n9', 'online', '{\"state\":\"no such\"}')",
        "INSERT INTO members VALUES ('n8', 'online', 17)",
        "INSERT INTO overrides SELECT 'n8', 'broken', expires_at, replace(value, 'offline', 'broken') "
        "FROM overrides WHERE peer = 'n2'",
    )
    stored, unreadable = database.load(filled, 2000)
    assert (stored.memory, stored.overrides, stored.events) == (FILLED.memory, (override("n2"),), (entry(2),))
    assert unreadable == 5
    async with running(filled) as sidecar:
        assert sidecar.store.errors == 1
    assert "unreadable rows skipped" in caplog.text


@pytest.mark.parametrize("kind", ["below a file", "directory", "device", "fifo", "/proc"])
def test_an_unusable_path_is_an_error_that_names_it(tmp_path, kind):
    path = tmp_path / "state.db"
    match kind:
        case "below a file":
            path.touch()
            path = path / "state.db"
        case "directory":
            path.mkdir()
        case "device":
            path.symlink_to("/dev/null")
        case "fifo":
            os.mkfifo(path)
        case _:
            path = Path("/proc/self/state.db")
    with pytest.raises(StoreError, match=f"^{path}: [^\n]+$"):
        database.load(path, 2000)


# --- the store ---


async def test_the_state_is_kept_across_a_restart(path):
    async with running(path) as sidecar:
        assert sidecar.restored == [Stored()]
        sidecar.memory, sidecar.memory_at = memory("n1", "n2"), WALL
        sidecar.store.append([entry(1), entry(2)])
        assert await sidecar.override(override())
        assert sidecar.store.errors == 0
    async with running(path) as sidecar:
        assert sidecar.restored == [Stored(memory("n1", "n2"), WALL, (override(),), (entry(1), entry(2)))]


async def test_an_event_and_the_members_are_written_at_once(filled):
    async with running(filled) as sidecar:
        sidecar.memory = memory("n1", "n7")
        sidecar.store.append([entry(3)])
        await until(lambda: rows(filled, "SELECT id FROM journal") == [(1,), (2,), (3,)])
        assert rows(filled, "SELECT peer FROM members") == [("n1",), ("n7",)]


async def test_an_unchanged_state_is_not_written(filled):
    async with running(filled) as sidecar:
        for _ in range(50):
            await asyncio.sleep(0)
        assert sidecar.writes == 1


@pytest.mark.usefixtures("fast_retries")
async def test_members_are_written_again_after_a_while_without_any_event(filled):
    async with running(filled) as sidecar:
        sidecar.memory = memory("n1", "n7")
        await until(lambda: rows(filled, "SELECT peer FROM members") == [("n1",), ("n7",)])


async def test_without_a_path_nothing_is_stored():
    async with running(None) as sidecar:
        sidecar.store.append([entry(1)])
        assert not await sidecar.override(override())
    assert (sidecar.store.errors, sidecar.restored) == (0, [])


async def test_a_store_that_was_never_opened_can_be_closed(path):
    sidecar = Sidecar(path=path)
    sidecar.store.append([entry(1)])
    await sidecar.store.close()
    assert not path.exists()


# --- unusable files ---


@pytest.mark.parametrize(
    "garbage", [b"x", b"not a database " * 500, bytes(8192), b"SQLite format 3\0" + b"\xff" * 4080]
)
async def test_garbage_is_moved_aside(path, garbage, caplog):
    path.write_bytes(garbage)
    await replaced(path, caplog)


async def test_an_empty_file_becomes_the_database(path):
    path.touch()
    async with running(path) as sidecar:
        assert await sidecar.override(override())
        assert sidecar.store.errors == 0
    assert moved(path) == []


@pytest.mark.parametrize(
    ("start", "statement", "reason"),
    [
        ("path", "CREATE TABLE accounts AS SELECT 'ann'", "the database of another program"),
        ("path", "PRAGMA application_id = 4711", "the database of another program"),
        ("filled", f"PRAGMA user_version = {SCHEMA_VERSION + 1}", "later raft-exporter"),
        ("filled", "DROP TABLE journal", "no such table"),
        ("filled", "ALTER TABLE journal DROP COLUMN value", "no such column"),
    ],
)
async def test_a_database_that_is_not_ours_is_moved_aside(start, statement, reason, request, caplog):
    path = request.getfixturevalue(start)
    change(path, statement)
    await replaced(path, caplog)
    assert reason in str(caplog.records[0].fields)


async def test_a_truncated_database_is_moved_aside(filled, caplog):
    filled.write_bytes(filled.read_bytes()[: -2 * 4096])
    await replaced(filled, caplog)


@pytest.mark.parametrize("seed", range(30))
async def test_flipped_bytes_anywhere_never_stop_the_store(filled, seed):
    rng = random.Random(seed)
    data = bytearray(filled.read_bytes())
    for _ in range(rng.choice([1, 8, 64, 512])):
        data[rng.randrange(len(data))] ^= 1 << rng.randrange(8)
    filled.write_bytes(data)
    async with running(filled) as sidecar:
        assert await sidecar.override(override("n4"))
        sidecar.store.append([entry(3)])
    stored = stored_in(filled)
    assert override("n4") in stored.overrides
    assert stored.events[-1] == entry(3)


async def test_a_file_damaged_while_running_loses_no_members_or_overrides(filled):
    async with running(filled) as sidecar:
        change(filled, "DROP TABLE journal")
        sidecar.store.append([entry(3)])
        assert await sidecar.override(override("n5"))
        assert sidecar.store.errors == 1
    stored = stored_in(filled)
    assert stored.memory == FILLED.memory
    assert stored.overrides == (*FILLED.overrides, override("n5"))
    assert stored.events == (entry(3),)
    assert len(moved(filled)) == 1


async def test_the_number_of_moved_files_is_limited(path):
    for number in range(8):
        path.with_name(f"state.db.unusable-{1_700_000_000 - number}").touch()
    path.write_bytes(b"garbage" * 100)
    async with running(path) as sidecar:
        assert not await sidecar.override(override())
    assert len(moved(path)) <= 8
    assert path.read_bytes() == b"garbage" * 100


# --- disks and locks ---


@pytest.mark.usefixtures("fast_retries")
async def test_a_missing_directory_does_not_stop_the_sidecar_and_nothing_is_lost(tmp_path, caplog):
    caplog.set_level(logging.INFO)
    path = tmp_path / "later" / "state.db"
    async with running(path) as sidecar:
        sidecar.store.append([entry(1)])
        assert not await sidecar.override(override())
        await until(lambda: sidecar.store.errors > 3)
        assert caplog.text.count("state not saved, retrying") == 1
        path.parent.mkdir()
        await until(lambda: "state saved again" in caplog.text)
    stored = stored_in(path)
    assert (stored.overrides, stored.events) == ((override(),), (entry(1),))


_FULL_DISK = """
import asyncio, resource, sys
from pathlib import Path
from tests.storage.sidecar import entry, override, running

async def main():
    resource.setrlimit(resource.RLIMIT_FSIZE, (40960, resource.RLIM_INFINITY))
    async with running(Path(sys.argv[1])) as sidecar:
        number, stored = 0, True
        while stored and number < 5000:
            number += 1
            sidecar.store.append([entry(number)])
            stored = await sidecar.override(override(set_at=1.7e9 + number, reason=str(number)))
        assert not stored and sidecar.store.errors
        resource.setrlimit(resource.RLIMIT_FSIZE, (resource.RLIM_INFINITY, resource.RLIM_INFINITY))
        assert await sidecar.override(override(set_at=1.8e9, reason="room"))
    print(number)

asyncio.run(main())
"""


def test_a_full_disk_is_an_error_and_nothing_is_lost_once_there_is_room(path):
    done = subprocess.run(
        [sys.executable, "-c", _FULL_DISK, path], check=False, capture_output=True, text=True, timeout=60
    )
    assert done.returncode == 0, done.stderr
    stored = stored_in(path)
    assert [each.id for each in stored.events] == list(range(1, int(done.stdout) + 1))
    assert stored.overrides[0].reason == "room"
    assert moved(path) == []


async def test_a_database_that_is_deleted_while_in_use_is_created_again(filled):
    async with running(filled) as sidecar:
        for each in filled.parent.iterdir():
            each.unlink()
        sidecar.store.append([entry(3)])
    stored = stored_in(filled)
    assert (stored.memory, stored.overrides) == (FILLED.memory, FILLED.overrides)
    assert stored.events == (entry(3),)


@pytest.mark.usefixtures("fast_retries")
async def test_a_locked_database_is_an_error_and_does_not_block(filled):
    async with running(filled) as sidecar:
        with closing(sqlite3.connect(filled)) as other:
            other.execute("BEGIN IMMEDIATE")
            assert not await sidecar.override(override("n7"))
            other.rollback()
        assert await sidecar.store.save()
    assert {each.peer for each in stored_in(filled).overrides} == {"n2", "n3", "n7"}
    assert moved(filled) == []


@pytest.mark.usefixtures("fast_retries")
async def test_a_database_that_is_locked_at_the_start_is_restored_later_and_loses_no_override(filled):
    with closing(sqlite3.connect(filled)) as other:
        other.execute("PRAGMA journal_mode=DELETE")
        other.execute("BEGIN EXCLUSIVE")
        async with running(filled) as sidecar:
            assert not await sidecar.override(override("n7"))
            assert sidecar.restored == []
            other.rollback()
            await until(lambda: sidecar.restored)
            assert sidecar.restored == [FILLED]
    assert {each.peer for each in stored_in(filled).overrides} == {"n2", "n3", "n7"}
    assert moved(filled) == []


async def test_two_sidecars_with_one_file_lose_no_event(path):
    async with running(path) as one, running(path) as two:
        for number in range(1, 101):
            one.store.append([entry(number)])
            two.store.append([entry(number)])
            if number % 10 == 0:
                await one.store.save()
                await two.store.save()
    assert sorted(each.id for each in stored_in(path).events) == sorted([*range(1, 101), *range(1, 101)])
    assert moved(path) == []


async def test_a_hanging_disk_does_not_delay_start_or_stop(filled, monkeypatch):
    hangs = threading.Event()
    load = database.load

    def slow(path: Path, events: int) -> tuple[Stored, int]:
        hangs.wait()
        return load(path, events)

    monkeypatch.setattr(Store.save, "__defaults__", (0.01,))
    monkeypatch.setattr(store_module, "_CLOSE_TIMEOUT", 0.01)
    monkeypatch.setattr(database, "load", slow)
    sidecar = Sidecar(path=filled)
    try:
        await sidecar.store.open()
        assert not await sidecar.store.save(0.01)
        await sidecar.store.close()
    finally:
        hangs.set()
    assert sidecar.restored == []


async def test_events_are_limited_while_the_database_cannot_be_written(tmp_path):
    path = tmp_path / "later" / "state.db"
    async with running(path) as sidecar:
        for number in range(1, 2101):
            sidecar.store.append([entry(number)])
        path.parent.mkdir()
    assert [each.id for each in stored_in(path).events] == list(range(101, 2101))


async def test_an_event_is_not_lost_while_the_maximum_of_events_is_written(path):
    async with running(path) as sidecar:
        sidecar.store.append([entry(number) for number in range(1, 2001)])
        while sidecar.writes < 2:
            await asyncio.sleep(0)
        sidecar.store.append([entry(2001)])
    assert [each.id for each in stored_in(path).events] == list(range(2, 2002))


async def test_an_unexpected_error_is_logged_and_the_next_attempt_succeeds(path, monkeypatch, caplog):
    async with running(path) as sidecar:
        monkeypatch.setattr(database, "write", None)
        assert not await sidecar.override(override("n2"))
        monkeypatch.undo()
        assert await sidecar.store.save()
        assert sidecar.store.errors == 1
    assert "TypeError" in caplog.text
    assert stored_in(path).overrides == (override("n2"),)


def test_a_crash_while_the_file_is_created_leaves_an_empty_database(path):
    change(path, "PRAGMA journal_mode = WAL", "VACUUM")
    assert path.stat().st_size
    database.write(path, FILLED, StoreConfig())
    assert stored_in(path) == FILLED


def test_after_a_power_failure_the_database_has_a_prefix_of_the_writes(path, tmp_path):
    wal, rng = path.with_name("state.db-wal"), random.Random(1)
    database.load(path, 1)
    with closing(sqlite3.connect(path)) as reader:  # keeps the write-ahead log
        reader.execute("SELECT * FROM journal").fetchall()
        for number in range(1, 30):
            stored = Stored(overrides=(override(reason=str(number)),), events=(entry(number),))
            database.write(path, stored, StoreConfig())
        whole, log = path.read_bytes(), wal.read_bytes()
    for length in sorted(rng.randrange(len(log) + 1) for _ in range(40)):
        place = tmp_path / f"cut-{length}" / "state.db"
        place.parent.mkdir()
        place.write_bytes(whole)
        place.with_name("state.db-wal").write_bytes(log[:length])
        stored, unreadable = database.load(place, 2000)
        assert unreadable == 0
        assert [each.id for each in stored.events] == list(range(1, len(stored.events) + 1))
        assert [each.reason for each in stored.overrides] == [str(len(stored.events))] * bool(stored.events)


_WRITER = """
import asyncio, sys
from pathlib import Path
from tests.storage.sidecar import entry, memory, override, running

async def main():
    async with running(Path(sys.argv[1])) as sidecar:
        assert not sidecar.store.errors
        (stored,) = sidecar.restored
        number = stored.events[-1].id if stored.events else 0
        while True:
            number += 1
            sidecar.store.append([entry(number)])
            sidecar.memory, sidecar.memory_at = memory("n1", f"n{number}"), float(number)
            if await sidecar.override(override(set_at=1.7e9 + number, reason=str(number))):
                print(number, flush=True)

asyncio.run(main())
"""


@pytest.mark.slow
def test_kill_9_at_any_moment_loses_no_override_and_no_event(path):
    rng = random.Random(9)
    last = 0
    for _ in range(6):
        writer = subprocess.Popen([sys.executable, "-c", _WRITER, path], stdout=subprocess.PIPE, text=True)
        for _ in range(rng.randrange(1, 30)):
            last = int(writer.stdout.readline())
        writer.send_signal(signal.SIGKILL)
        last = int(([str(last), *writer.stdout.read().split()])[-1])
        writer.stdout.close()
        writer.wait()
        stored, unreadable = database.load(path, 2000)
        assert unreadable == 0
        assert int(stored.overrides[0].reason) in {last, last + 1}
        ids = [each.id for each in stored.events]
        assert ids == list(range(1, ids[-1] + 1))
        assert ids[-1] in {last, last + 1}
        assert stored.memory_at >= last - 1
    assert moved(path) == []
    assert rows(path, "PRAGMA integrity_check") == [("ok",)]


async def test_the_end_of_the_writes_is_stored_without_an_event(path, monkeypatch):
    monkeypatch.setattr(store_module, "_PROGRESS_SECONDS", 0.01)
    periods = [WritePeriod(0, 5, work=False), WritePeriod(6, 10, work=True)]
    store = Store(
        StoreConfig(path=str(path)), lambda: Stored(writes=tuple(periods)), lambda _: None, lambda: WALL
    )
    await store.open()
    periods[-1] = WritePeriod(6, 20, work=True)
    await until(lambda: [*stored_in(path).writes] == periods)
    periods.append(WritePeriod(30, 31, work=True))
    await until(lambda: [*stored_in(path).writes] == periods)
    await store.close()
    assert store.errors == 0


@pytest.mark.parametrize("writes", [(), (WritePeriod(6, 10, work=True),)])
async def test_the_mark_is_stored_without_an_event_and_without_a_full_write(path, monkeypatch, writes):
    monkeypatch.setattr(store_module, "_PROGRESS_SECONDS", 0.01)
    states = [Stored(writes=writes, history=StoredHistory(WALL, ("id",), 10))]
    store = Store(StoreConfig(path=str(path)), lambda: states[-1], lambda _: None, lambda: WALL)
    await store.open()
    later = StoredHistory(WALL + 8, ("id",), 30)
    states.append(Stored(overrides=(override(),), writes=writes, history=later))
    await until(lambda: stored_in(path).history == later)
    assert stored_in(path) == Stored(writes=writes, history=later)
    await store.close()
    assert store.errors == 0


def stored_log(*observations):
    return StoredLog(WALL, log_of(N1, *observations).excerpt(N1, 20, is_whole=True))


async def test_a_change_of_the_log_is_stored_without_an_event_and_keeps_the_schema(path, monkeypatch):
    monkeypatch.setattr(store_module, "_PROGRESS_SECONDS", 0.01)
    logs = [stored_log((range(10), LED))]
    store = Store(
        StoreConfig(path=str(path)), lambda: Stored(observations=logs[-1]), lambda _: None, lambda: WALL
    )
    await store.open()
    assert stored_in(path).observations == logs[0]
    logs.append(stored_log((range(10), LED), (range(18, 20), LEADERLESS)))
    await until(lambda: stored_in(path).observations == logs[1])
    await store.close()
    assert (store.errors, rows(path, "PRAGMA user_version")) == (0, [(2,)])


async def test_a_crash_during_a_lasting_fault_loses_only_the_last_seconds(path, monkeypatch):
    monkeypatch.setattr(store_module, "_PROGRESS_SECONDS", 0.01)
    (member,), log, times = memory("n2").members, stored_log((range(10), LEADERLESS)), [WALL]
    dead = replace(memory(), members=(replace(member, state=State.OFFLINE),))

    def current():
        return Stored(dead, times[-1], observations=replace(log, at=times[-1]))

    store = Store(StoreConfig(path=str(path)), current, lambda _: None, lambda: WALL)
    await store.open()
    times.append(WALL + 150)
    await until(lambda: stored_in(path).last_run.until == WALL + 150)
    assert stored_in(path).memory_at == WALL
    await store.close()


def test_an_unreadable_log_is_counted_and_the_rest_is_loaded(filled):
    database.write(
        filled,
        Stored(roster=FILLED.roster, overrides=FILLED.overrides, observations=stored_log()),
        StoreConfig(),
    )
    change(filled, """UPDATE observations SET value = '{"at": 1, "log": 7}'""")
    assert database.load(filled, 10) == (FILLED, 1)


@pytest.mark.parametrize(("writes_until", "later"), [(-60, 0), (200, 200)])
def test_the_last_run_of_a_killed_sidecar_ends_with_its_last_record_of_writes(writes_until, later):
    writes = (WritePeriod(WALL - 600, WALL + writes_until, work=True),)
    run = Stored(memory("n2"), WALL, writes=writes).last_run
    assert run.until == WALL + later
    assert [(each.peer, each.state, each.seconds) for each in run.members] == [("n2", "online", 4.5 + later)]
