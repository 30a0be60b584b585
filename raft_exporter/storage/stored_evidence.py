"""Reads the evidence that the first release stored in its database, so that ``rehearse`` can replay it.

Each row is a block of records. A replay can begin only at a block that is marked as ``seed``.
"""

import zlib
from collections.abc import Iterator
from pathlib import Path
from typing import Final

import msgspec

from raft_exporter.runtime.errors import StoreError
from raft_exporter.storage.database import read_only
from raft_exporter.storage.evidence_log import Record

_MAX_BLOCK: Final = 64 << 20
"""The maximum size of one block of records after unpacking, in bytes."""

_decode: Final = msgspec.msgpack.Decoder(list[Record]).decode


def has_evidence(path: Path) -> bool:
    """Return whether a file is a database with evidence."""
    try:
        with read_only(path) as connection:
            return connection.execute("SELECT 1 FROM evidence").fetchone() is not None
    except StoreError:
        return False


class StoredEvidence:
    """Reads the evidence records in a database, and counts the blocks that the last reading could not use."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self.damaged = 0
        self.cut_off = 0
        """How many intact blocks can't be replayed, because an earlier one is missing or damaged."""

    def records(self) -> Iterator[Record]:
        """Yield the records of each run of the sidecar, in order. StoreError if the file can't be read."""
        self.damaged = self.cut_off = 0
        expected = None
        with read_only(self._path) as connection:
            rows = connection.execute("SELECT run, seq, seed, records FROM evidence ORDER BY run, row")
            for run, number, is_seed, packed in rows:
                records = _unpacked(packed)
                if records is None or not isinstance(number, int):
                    self.damaged += 1
                elif is_seed:
                    if (run, number) != expected:
                        yield from records
                    expected = run, number
                elif (run, number) == expected:
                    yield from records
                    expected = run, number + 1
                else:
                    self.cut_off += 1


def _unpacked(packed: bytes) -> list[Record] | None:
    unpacker = zlib.decompressobj()
    try:
        content = unpacker.decompress(packed, _MAX_BLOCK)
        return _decode(content) if unpacker.eof else None
    except TypeError, zlib.error, msgspec.MsgspecError, UnicodeDecodeError, RecursionError:
        return None
