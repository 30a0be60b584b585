"""The database: one SQLite file with the members, the expected voters, the overrides and the events.

Each function opens the file and closes it again, so that the file can be moved or deleted at any time. The
column ``value`` has the complete value as JSON. The other columns are for people who use ``sqlite3 FILE``.
"""

import contextlib
import glob
import math
import os
import sqlite3
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final

import msgspec
from msgspec import Struct
from msgspec.json import Decoder

from raft_exporter.cluster.history import StoredHistory
from raft_exporter.cluster.observation_log import StoredLog
from raft_exporter.cluster.override import FORCED, Override
from raft_exporter.cluster.roster import StoredRoster
from raft_exporter.cluster.saved_state import Memory, RememberedMember
from raft_exporter.cluster.volume import DataPlace
from raft_exporter.config.schema import StoreConfig
from raft_exporter.health.history.write_periods import WritePeriod
from raft_exporter.runtime.errors import StoreError, UnusableDatabaseError, system_reason
from raft_exporter.storage.events import Entry, LastRun, LastState

APPLICATION_ID: Final = 0x72616674
"""``PRAGMA application_id`` of the database: "raft" in ASCII."""

SCHEMA_VERSION: Final = 2
"""The ``PRAGMA user_version`` of the schema. Version 1 also has a table of evidence, which is left alone."""

_SCHEMA: Final = f"""
BEGIN IMMEDIATE;
CREATE TABLE IF NOT EXISTS memory (one INTEGER PRIMARY KEY CHECK (one = 1), at REAL NOT NULL, node TEXT);
CREATE TABLE IF NOT EXISTS members (peer TEXT PRIMARY KEY, state TEXT NOT NULL, value TEXT NOT NULL);
CREATE TABLE IF NOT EXISTS overrides (
    peer TEXT PRIMARY KEY, state TEXT NOT NULL, expires_at REAL NOT NULL, value TEXT NOT NULL
);
CREATE TABLE IF NOT EXISTS journal (
    row INTEGER PRIMARY KEY, id INTEGER NOT NULL, at REAL NOT NULL, kind TEXT NOT NULL, peer TEXT,
    value TEXT NOT NULL
);
PRAGMA application_id = {APPLICATION_ID};
PRAGMA user_version = {SCHEMA_VERSION};
COMMIT;
"""

_VALUES: Final = "CREATE TABLE IF NOT EXISTS {} (value TEXT NOT NULL)"
"""The statement that creates the tables of write periods, expected voters (roster), history and the log.

A stored database of schema version 2 can lack these tables.
"""

_BUSY_SECONDS: Final = 1.0
"""Seconds to wait for another process that has locked the database."""

_MAX_MOVED: Final = 8
"""Maximum number of unusable files that are kept next to the database."""

_UNUSABLE: Final = {sqlite3.SQLITE_CORRUPT, sqlite3.SQLITE_NOTADB, sqlite3.SQLITE_ERROR}
"""SQLite result codes that no retry can resolve. SQLITE_ERROR means that a table or column is missing."""

_CANNOT_WRITE: Final = {
    sqlite3.SQLITE_FULL,
    sqlite3.SQLITE_READONLY,
    sqlite3.SQLITE_CANTOPEN,
    sqlite3.SQLITE_IOERR,
}
"""SQLite result codes of a full or read-only disk."""


# The decoders are created at import, because msgspec can crash if two threads use a type for the first time
# at once.
_MEMBER: Final = Decoder(RememberedMember)
_OVERRIDE: Final = Decoder(Override)
_ENTRY: Final = Decoder(Entry)
_PERIOD: Final = Decoder(WritePeriod)
_SEATS: Final = Decoder(StoredRoster)
_HISTORY: Final = Decoder(StoredHistory)
_LOG: Final = Decoder(StoredLog)
_PLACE: Final = Decoder(DataPlace)


class Stored(Struct, frozen=True):
    """Everything that is kept across a restart of the sidecar.

    ``memory`` has the members, as of the Unix time ``memory_at``. The ``events`` are in order, oldest first.
    """

    memory: Memory | None = None
    memory_at: float = 0.0
    overrides: tuple[Override, ...] = ()
    events: tuple[Entry, ...] = ()
    writes: tuple[WritePeriod, ...] = ()
    measured_writes: tuple[WritePeriod, ...] = ()
    roster: StoredRoster | None = None
    history: StoredHistory | None = None
    observations: StoredLog | None = None
    volume: DataPlace | None = None

    @property
    def last_run(self) -> LastRun | None:
        """How the run of the sidecar that wrote this ended. None if no member is stored.

        A sidecar that is killed can't store its state. But it has stored each change of a member at once,
        and the log or the current write period every few seconds. So the stored states held until then.
        """
        if self.memory is None:
            return None
        logged_at = self.observations.at if self.observations else self.memory_at
        until = max([self.memory_at, logged_at, *(period.end for period in self.writes[-1:])])
        later = until - self.memory_at
        members = self.memory.members
        return LastRun(
            until, tuple(LastState(each.server.id, each.state, each.state_for + later) for each in members)
        )


def load(path: Path, events: int) -> tuple[Stored, int]:
    """Return the content of the database with its latest ``events``, and the number of unreadable rows.

    A missing database is created. On a full or read-only disk, the database is opened read-only.
    """
    try:
        with _opened(path) as connection:
            return _load(connection, events)
    except StoreError as error:
        if _code(error.__cause__) not in _CANNOT_WRITE or not path.stat().st_size:
            raise
    with read_only(path) as connection:
        return _load(connection, events)


def read(path: Path, events: int) -> Stored:
    """Return the content of the database with its latest ``events``, without changing the file."""
    with read_only(path) as connection:
        return _load(connection, events)[0]


def _load(connection: sqlite3.Connection, events: int) -> tuple[Stored, int]:
    (result,) = connection.execute("PRAGMA quick_check(1)").fetchone()
    if result != "ok":
        raise UnusableDatabaseError(f"damaged: {' '.join(result.split())}")
    memory = connection.execute("SELECT CAST(at AS REAL), CAST(node AS TEXT) FROM memory").fetchone()
    at, node = memory or (0.0, None)
    members, bad_members = _values(connection, _MEMBER, "members ORDER BY rowid")
    overrides, bad_overrides = _values(connection, _OVERRIDE, "overrides")
    entries, bad_entries = _values(connection, _ENTRY, f"journal ORDER BY row DESC LIMIT {events}")
    tables = {name for (name,) in connection.execute("SELECT name FROM sqlite_master")}
    (writes, bad_writes), (measured, bad_measured) = (
        _values(connection, _PERIOD, f"{table} ORDER BY rowid") if table in tables else ([], 0)
        for table in ("writes", "measured_writes")
    )
    rosters, bad_rosters = _values(connection, _SEATS, "roster") if "roster" in tables else ([], 0)
    histories, bad_histories = _values(connection, _HISTORY, "history") if "history" in tables else ([], 0)
    logs, bad_logs = _values(connection, _LOG, "observations") if "observations" in tables else ([], 0)
    places, bad_places = _values(connection, _PLACE, "volume") if "volume" in tables else ([], 0)
    valid = tuple(each for each in overrides if each.cleared or each.state in FORCED)
    stored = Stored(
        memory=Memory(node, tuple(members)) if members else None,
        memory_at=at,
        overrides=valid,
        events=tuple(reversed(entries)),
        writes=tuple(writes),
        measured_writes=tuple(measured),
        roster=next((each for each in rosters if _is_current(each, members)), None),
        history=next(iter(histories), None),
        observations=next(iter(logs), None),
        volume=next(iter(places), None),
    )
    bad = bad_members + bad_overrides + bad_entries + bad_writes + bad_measured + bad_rosters + bad_histories
    return stored, bad + bad_logs + bad_places + len(overrides) - len(valid)


def _is_current(roster: StoredRoster, members: Sequence[RememberedMember]) -> bool:
    """Return whether the stored list of the expected voters (roster) is up to date.

    It is outdated if it has a voter that is not among the stored ``members``. That happens in a database that
    a release before 0.5.0 has written last, because it has updated the members, but not the roster.
    """
    return not members or {seat.id for seat in roster.voters} <= {member.server.id for member in members}


def events(path: Path, after: int, before: int, limit: int, peer: str | None) -> list[Entry]:
    """Return the latest ``limit`` events whose ids are between ``after`` and ``before``, oldest first.

    If ``peer`` is not None, return only the events of that member.
    """
    wanted = "journal WHERE id > ?1 AND id < ?2 AND (?3 IS NULL OR peer = ?3) ORDER BY row DESC LIMIT ?4"
    with read_only(path) as connection:
        return _values(connection, _ENTRY, wanted, after, before, peer, limit)[0][::-1]


def _replace(connection: sqlite3.Connection, table: str, values: Sequence[Struct]) -> None:
    connection.execute(_VALUES.format(table))
    connection.execute(f"DELETE FROM {table}")  # noqa: S608  # nosec B608 - the table is a constant
    rows = [(_json(value),) for value in values]
    connection.executemany(f"INSERT INTO {table} VALUES (?)", rows)  # noqa: S608  # nosec B608


def write(path: Path, stored: Stored, limits: StoreConfig, now: float = math.inf) -> int:
    """Write ``stored`` to the database, and return how many events were deleted because of their age.

    The events are appended, and everything else is replaced. Then the oldest events are deleted if there are
    more than ``limits`` allows, or if they are too old. For the age of events, the present is the time of the
    latest event, or the Unix time ``now`` if that is earlier.
    """
    with _opened(path) as connection, connection:
        connection.execute("BEGIN IMMEDIATE")
        if stored.memory is not None:
            connection.execute(
                "INSERT OR REPLACE INTO memory VALUES (1, ?, ?)", (stored.memory_at, stored.memory.node)
            )
            connection.execute("DELETE FROM members")
            connection.executemany(
                "INSERT INTO members VALUES (?, ?, ?)",
                [(each.server.id, each.state, _json(each)) for each in stored.memory.members],
            )
        connection.execute("DELETE FROM overrides")
        connection.executemany(
            "INSERT INTO overrides VALUES (?, ?, ?, ?)",
            [(each.peer, each.state, each.expires_at, _json(each)) for each in stored.overrides],
        )
        for table, periods in (("writes", stored.writes), ("measured_writes", stored.measured_writes)):
            if periods:
                _replace(connection, table, periods)
        _replace(connection, "roster", [stored.roster] if stored.roster else [])
        if stored.history is not None:
            _replace(connection, "history", [stored.history])
        if stored.observations is not None:
            _replace(connection, "observations", [stored.observations])
        if stored.volume is not None:
            _replace(connection, "volume", [stored.volume])
        if not stored.events:
            return 0
        connection.executemany(
            "INSERT INTO journal (id, at, kind, peer, value) VALUES (?, ?, ?, ?, ?)",
            [(each.id, each.at, each.kind, each.peer, _json(each)) for each in stored.events],
        )
        connection.execute(
            "DELETE FROM journal WHERE row <= (SELECT max(row) FROM journal) - ?", (limits.journal_rows,)
        )
        return connection.execute(
            "DELETE FROM journal WHERE row < (SELECT row FROM journal WHERE at >= ? ORDER BY row LIMIT 1)",
            (min(stored.events[-1].at, now) - limits.journal_age,),
        ).rowcount


def write_progress(path: Path, period: WritePeriod | None, stored: Stored) -> None:
    """Replace the last stored period of working or blocked writes, the record of the data, and the log.

    This is cheap: it usually changes one database page for each.
    """
    with _opened(path) as connection, connection:
        connection.execute("BEGIN IMMEDIATE")
        if period is not None:
            connection.execute(
                "UPDATE writes SET value = ? WHERE rowid = (SELECT max(rowid) FROM writes)", (_json(period),)
            )
        if stored.history is not None:
            connection.execute("UPDATE history SET value = ?", (_json(stored.history),))
        if stored.observations is not None:
            _replace(connection, "observations", [stored.observations])


def move_aside(path: Path, wall: float) -> Path:
    """Rename an unusable database, with the Unix time ``wall`` in its new name, and return the new path."""
    new = path.with_name(f"{path.name}.unusable-{int(wall)}")
    others = list(path.parent.glob(f"{glob.escape(path.name)}.*-*[0-9]"))
    if len(others) >= _MAX_MOVED or new in others:
        raise StoreError(f"{path}: unusable, and {len(others)} earlier unusable files are still there")
    try:
        path.rename(new)
        for suffix in ("-wal", "-shm", "-journal"):
            with contextlib.suppress(FileNotFoundError):
                Path(f"{path}{suffix}").rename(f"{new}{suffix}")
    except OSError as error:
        raise StoreError(f"{path}: {system_reason(error)}") from error
    return new


@contextlib.contextmanager
def _opened(path: Path) -> Iterator[sqlite3.Connection]:
    """Open the database, and create it if it does not exist. Raise only StoreError."""
    with _store_errors(path):
        _check_file(path)
        with _connect(str(path)) as connection:
            if _version(connection) < SCHEMA_VERSION:
                connection.execute("PRAGMA journal_mode = WAL")
                connection.executescript(_SCHEMA)
            connection.execute("PRAGMA synchronous = FULL")  # a commit survives a power failure
            yield connection


@contextlib.contextmanager
def read_only(path: Path) -> Iterator[sqlite3.Connection]:
    """Open an existing database without a change, also on a full or read-only disk. Raise only StoreError."""
    uri = f"{path.absolute().as_uri()}?mode=ro"
    with _store_errors(path), contextlib.ExitStack() as stack:
        try:
            connection = stack.enter_context(_connect(uri, uri=True))
            version = _version(connection)
        except sqlite3.Error as error:
            if _code(error) not in _CANNOT_WRITE:
                raise
            # SQLite can't create its lock files on this disk. No other process can write there either, so the
            # database can be read without locks.
            stack.close()
            has_log = Path(f"{path.resolve()}-wal").exists()
            uri += "&vfs=unix-none" if has_log else "&immutable=1"
            connection = stack.enter_context(_connect(uri, uri=True))
            connection.execute("PRAGMA locking_mode = EXCLUSIVE")
            version = _version(connection)
        if not version:
            raise StoreError(f"{path}: expected a database, got an empty file")
        yield connection


def _connect(name: str, *, uri: bool = False) -> contextlib.closing[sqlite3.Connection]:
    connection = sqlite3.connect(name, timeout=_BUSY_SECONDS, isolation_level=None, uri=uri)
    connection.text_factory = lambda text: text.decode("utf-8", "replace")
    return contextlib.closing(connection)


def _code(error: BaseException | None) -> int:
    return int(getattr(error, "sqlite_errorcode", sqlite3.SQLITE_MISUSE)) & 0xFF


@contextlib.contextmanager
def _store_errors(path: Path) -> Iterator[None]:
    try:
        yield
    except UnusableDatabaseError as error:
        raise UnusableDatabaseError(f"{path}: {error}") from error
    except sqlite3.Error as error:
        kind = UnusableDatabaseError if _code(error) in _UNUSABLE else StoreError
        raise kind(f"{path}: {error}") from error
    except UnicodeDecodeError as error:  # in a message of SQLite that quotes a damaged schema
        raise UnusableDatabaseError(f"{path}: damaged schema") from error
    except OSError as error:
        raise StoreError(f"{path}: {system_reason(error)}") from error


def _check_file(path: Path) -> None:
    """Check that the file is an SQLite database. Create a missing file, readable by owner and group only."""
    if not path.parent.is_dir():
        raise StoreError(f"{path}: the folder {path.parent} does not exist")
    if not path.exists():
        os.close(os.open(path, os.O_CREAT | os.O_RDWR, 0o640))  # follows a symbolic link, as SQLite does
    elif not path.is_file():
        raise StoreError(f"{path}: expected a file, got something else")
    else:
        with path.open("rb") as file:
            # Check the header here, because SQLite would overwrite any other file of less than 512 bytes.
            if file.read(16) not in {b"", b"SQLite format 3\0"}:
                raise UnusableDatabaseError("not an SQLite database")


def _version(connection: sqlite3.Connection) -> int:
    """Return the version of the schema. Reject the database of another program or a later version."""
    (application,) = connection.execute("PRAGMA application_id").fetchone()
    (version,) = connection.execute("PRAGMA user_version").fetchone()
    (tables,) = connection.execute("SELECT count(*) FROM sqlite_schema").fetchone()
    if application != APPLICATION_ID and (application or version or tables):
        raise UnusableDatabaseError("the database of another program")
    if version > SCHEMA_VERSION:
        raise UnusableDatabaseError(f"schema version {version} of a later raft-exporter")
    return int(version)


def _values[T](
    connection: sqlite3.Connection, decoder: Decoder[T], table: str, *parameters: object
) -> tuple[list[T], int]:
    """Return the values of a table, and the number of values that this version can't decode."""
    found, bad = [], 0
    for (value,) in connection.execute(f"SELECT value FROM {table}", parameters):  # noqa: S608 - no user input
        try:
            found.append(decoder.decode(value))
        except TypeError, ValueError:
            bad += 1
    return found, bad


def _json(value: Struct) -> str:
    return msgspec.json.encode(value).decode()
