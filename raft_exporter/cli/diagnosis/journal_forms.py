"""Converts the forms of ``journalctl`` that have several lines for each entry into one JSON line each.

These are ``--output=verbose``, ``export`` and ``json-pretty``.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from contextlib import suppress
from typing import Final

import msgspec

_BEGINS: Final = rb"\{$|__CURSOR=|\S+ \d{4}-\S+ \S+ \S+ \[s="
_CURSOR: Final = re.compile(rb"s=\w+;i=\w+;b=\w+;m=\w+;t=([0-9a-f]{1,14});")
"""Matches the position of an entry in the journal. It has the time, in microseconds."""
_ENTRY: Final = re.compile(rb"(?m)^(?=" + _BEGINS + rb")")
_FIELD: Final = re.compile(
    rb'(?m)^[ \t]*"?(MESSAGE|_PID|SYSLOG_IDENTIFIER|_SYSTEMD_UNIT)(?:=(.*)|" : (".*"))'
)
_LONGEST_ENTRY: Final = 1 << 20


def has_long_entries(start: bytes) -> bool:
    """Return whether a log that begins with these bytes has one of the three forms."""
    return bool(_ENTRY.search(start) and _CURSOR.search(start))


def as_json_lines(pieces: Iterable[bytes]) -> Iterator[bytes]:
    """Yield the pieces of such a log as ``--output=json`` prints them. An entry can span two pieces."""
    rest = b""
    for piece in pieces:
        *entries, rest = _ENTRY.split(rest[-_LONGEST_ENTRY:] + piece)
        yield b"".join(map(_json_line, entries))
    yield _json_line(rest)


def _json_line(entry: bytes) -> bytes:
    fields = {}
    for name, plain, quoted in _FIELD.findall(entry):
        with suppress(msgspec.DecodeError, UnicodeDecodeError):
            fields[name.decode()] = msgspec.json.decode(quoted) if quoted else plain.decode(errors="replace")
    cursor = _CURSOR.search(entry)
    if not cursor or "MESSAGE" not in fields:
        return b""
    return msgspec.json.encode(fields | {"__REALTIME_TIMESTAMP": str(int(cursor[1], 16))}) + b"\n"
