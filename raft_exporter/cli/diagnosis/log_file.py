"""Reads a server log from a file or from standard input: its end, and the lines around its last crash."""

from __future__ import annotations

import codecs
import os
import select
import time
from collections.abc import Iterator, Sequence
from itertools import chain
from typing import BinaryIO, Final

from raft_exporter.cli.diagnosis.crashes import CRASH, CRASH_WORDS
from raft_exporter.cli.diagnosis.log_formats import Line, unwrapped
from raft_exporter.cli.diagnosis.log_lines import MAX_LINES, ServerLog, excerpt_of
from raft_exporter.cli.diagnosis.programs import TIMEOUT
from raft_exporter.config.profiles import server_commands

_MAX_BYTES: Final = 8 << 20
_MAX_STACKS: Final = 1 << 30
_PIECE: Final = 1 << 18
"""The number of bytes that are read at once. The same number is kept before a crash, and after it."""
_LONGEST_CRASH_LINE: Final = 1 << 14
_ENCODINGS: Final = {codecs.BOM_UTF16_LE: "utf-16-le", codecs.BOM_UTF16_BE: "utf-16-be"}
_NOT_TEXT: Final = {
    b"\x1f\x8b": "a file compressed with gzip. Unpack it with zcat",
    b"\xfd7zXZ": "a file compressed with xz. Unpack it with xzcat",
    b"BZh": "a file compressed with bzip2. Unpack it with bzcat",
    b"\x28\xb5\x2f\xfd": "a file compressed with zstd. Unpack it with zstdcat",
    b"\x04\x22\x4d\x18": "a file compressed with lz4. Unpack it with lz4cat",
    b"PK\x03\x04": "a zip archive. Unpack it with unzip -p",
    b"LPKSHHRH": "a file of the journal. Read it with journalctl --file",
}


def file_log(file: BinaryIO, name: str) -> ServerLog:
    """Return the server log in ``file``. ValueError if the file is compressed, or has no line to show."""
    reader, kept = _Reader(file), _KeptText()
    for piece in reader:
        kept.add(piece)
    texts = kept.lines()
    excerpt = excerpt_of(_of_server([*map(unwrapped, texts)]))
    if not excerpt.has_lines:
        got = "only stacks, audit entries or lines of systemd" if any(map(str.strip, texts)) else "no lines"
        raise ValueError(f"expected a log, got {got}{f' within {TIMEOUT:g} s' * reader.timed_out}")
    return ServerLog(name, excerpt, reader.timed_out)


def _of_server(lines: Sequence[Line]) -> list[Line]:
    """Return the server's own lines from a log that can also have lines of other programs, as syslog does.

    If some lines come from a known server program, such as vault, drop the lines of all other programs.
    Otherwise, drop only the lines of systemd (process 1).
    """
    servers = {command.split()[0] for command in server_commands()} & {line.program for line in lines}
    if servers:
        return [line for line in lines if line.program in servers or not line.program]
    return [line for line in lines if line.pid != "1"]


class _Reader:
    """Yields a log in pieces of UTF-8, until its end or the timeout.

    If the log is a file, and not a pipe, the reader skips its older part.
    """

    def __init__(self, file: BinaryIO) -> None:
        self._file, self._deadline = file, time.monotonic() + TIMEOUT
        self.timed_out = False

    def __iter__(self) -> Iterator[bytes]:
        start = self._read()
        for signature, what in _NOT_TEXT.items():
            if start.startswith(signature):
                raise ValueError(f"expected text, got {what}")
        encoding = _ENCODINGS.get(start[:2])
        if self._file.seekable():
            self._skip_older_part()
            start = self._read()
        pieces = chain([start], iter(self._read, b"")) if start else iter(())
        if encoding:
            pieces = (text.encode() for text in codecs.iterdecode(pieces, encoding, "replace"))
        return pieces

    def _read(self) -> bytes:
        """Return the next piece, or no bytes at the end of the file or after the timeout.

        The timeout is needed because a pipe can stay open, as with ``kubectl logs --follow``.
        """
        file, left = self._file, self._deadline - time.monotonic()
        if left > 0 and file.seekable():
            return file.read(_PIECE)
        if left > 0 and select.select([file], [], [], left)[0]:
            return os.read(file.fileno(), _PIECE)
        self.timed_out = True
        return b""

    def _skip_older_part(self) -> None:
        """Seek to about ``_MAX_BYTES`` before the end of the file, so that only the newer part is read.

        If that position is inside a Go stack dump, go further back, to include the crash that began the dump.
        """
        end = self._file.seek(0, os.SEEK_END)
        for position in range(end - _MAX_BYTES, end - _MAX_STACKS, -_MAX_BYTES):
            self._file.seek(max(position, 0))
            if position <= 0 or b"goroutine " not in self._file.read(_PIECE):
                break
        self._file.seek(max(position - _PIECE, 0))


class _KeptText:
    """Keeps the end of a text of any size, and the part around its last crash, in limited memory."""

    def __init__(self) -> None:
        self._size = 0
        self._end = bytearray()
        self._crash = bytearray()
        self._crash_begins = 0
        """Where the part around the crash begins in the whole text."""

    def add(self, piece: bytes) -> None:
        """Add the next piece. A line can begin in the piece before it."""
        if self._crash:
            self._crash += piece[: 2 * _PIECE - len(self._crash)]
        searched = max(len(self._end) - _LONGEST_CRASH_LINE, 0)
        self._end += piece
        self._size += len(piece)
        if (found := max(self._find_crash(word, searched) for word in CRASH_WORDS)) >= 0:
            begin = max(found - _PIECE, 0)
            self._crash = self._end[begin : begin + 2 * _PIECE]
            self._crash_begins = self._size - len(self._end) + begin
        del self._end[:-_MAX_BYTES]

    def lines(self) -> list[str]:
        """Return the lines around the crash, and then the last lines. A line that was cut is left out."""
        older, *last = self._end.rsplit(b"\n", MAX_LINES)
        is_whole = not last or (len(last) < MAX_LINES and self._size == len(self._end))
        if is_whole:
            return _decoded([older, *last])
        last_begin = self._size - len(self._end) + len(older) + 1
        around = self._crash[: max(last_begin - self._crash_begins, 0)].split(b"\n")
        return _decoded([*around[bool(self._crash_begins) : -1], *last])

    def _find_crash(self, word: bytes, start: int) -> int:
        """Return the position of the last crash line that contains ``word``, or -1 if there is none."""
        text, end = self._end, len(self._end)
        while (found := text.rfind(word, start, end)) >= 0:
            limit = max(found - _LONGEST_CRASH_LINE, 0)
            end = max(text.rfind(b"\n", limit, found) + 1, limit)
            (line,) = _decoded([text[end : found + _LONGEST_CRASH_LINE].partition(b"\n")[0]])
            if CRASH.match(unwrapped(line).text):
                return end
        return -1


def _decoded(lines: Sequence[bytearray]) -> list[str]:
    return [line.decode(errors="replace").removeprefix("\ufeff") for line in lines]
