"""Reads a server log from a file or from standard input, in limited time and memory."""

import codecs
import os
import re
import select
import time
from bisect import bisect_left
from collections.abc import Iterable, Iterator, Sequence
from itertools import chain, islice
from typing import BinaryIO, Final

from raft_exporter.cli.diagnosis.crashes import CRASH, CRASH_WORDS, is_stack
from raft_exporter.cli.diagnosis.log_formats import Line, unwrapped
from raft_exporter.cli.diagnosis.log_lines import MAX_LINES, ProblemTimes, ServerLog, excerpt_of
from raft_exporter.cli.diagnosis.log_senders import END_OF_NAME, Monitored
from raft_exporter.cli.diagnosis.milestones import MILESTONE_WORDS
from raft_exporter.cli.diagnosis.programs import TIMEOUT
from raft_exporter.cli.diagnosis.service import HostService

_MAX_BYTES: Final = 8 << 20
_MAX_STACKS: Final = 1 << 30
_PIECE: Final = 1 << 18
"""The number of bytes that are read at once. The same number is kept before a crash, and after it."""
_LONGEST_CRASH_LINE: Final = 1 << 14
_LONGEST_FIRST_LINE: Final = 1 << 10
_SAMPLE: Final = 10
"""How many lines of a piece are parsed to learn its time, or who wrote it. Parsing all would be too slow."""
_NOT_TEXT: Final = {
    b"\x1f\x8b": "a file compressed with gzip. Unpack it with zcat",
    b"\xfd7zXZ": "a file compressed with xz. Unpack it with xzcat",
    b"BZh": "a file compressed with bzip2. Unpack it with bzcat",
    b"\x28\xb5\x2f\xfd": "a file compressed with zstd. Unpack it with zstdcat",
    b"\x04\x22\x4d\x18": "a file compressed with lz4. Unpack it with lz4cat",
    b"PK\x03\x04": "a zip archive. Unpack it with unzip -p",
    b"LPKSHHRH": "a file of the journal. Read it with journalctl --file",
    codecs.BOM_UTF16_LE: "UTF-16. Convert it with iconv -f UTF-16 -t UTF-8",
    codecs.BOM_UTF16_BE: "UTF-16. Convert it with iconv -f UTF-16 -t UTF-8",
}
_OTHER_JOURNAL_FORM: Final = re.compile(
    rb"(?:-- .*\n)*(?:\S+ \d{4}-\d\d-\d\d [\d:.]+ \S+ (?:\[s=|.*\]: )|(?:\d{10}\.|\[ *\d+\.)\d{6}\b.*\]: "
    rb'|__CURSOR=|(?:data: |\x1e)\{|\{\r?\n\t")'
)
"""Matches the start of journalctl's other forms, such as ``verbose``. They would hide each crash."""


class LogFile:
    """The part of a log file that ``doctor`` needs for the servers in ``services``.

    That is its end, and the lines around the last crash, the last milestones, and the Unix time ``began``.
    ValueError if the file is compressed, has an unsupported form, or has no line to show.
    """

    def __init__(
        self, file: BinaryIO, name: str, services: Sequence[HostService], began: float = 0.0
    ) -> None:
        servers = [*map(Monitored, services)]
        reader, kept = _Reader(file, began), _KeptText(servers, began)
        for piece in _without_other_programs(_whole_lines(reader), servers):
            kept.add(piece)
        texts = kept.lines()
        self._name, self._lines, self._timed_out = name, [*map(unwrapped, texts)], reader.timed_out
        if not any(line.text and not is_stack(line.text) for line in self._lines):
            got = "only stacks or audit entries" if any(map(str.strip, texts)) else "no lines"
            raise ValueError(f"expected a log, got {got}{f' within {TIMEOUT:g} s' * reader.timed_out}")

    def log_of(self, service: HostService, times: ProblemTimes) -> ServerLog:
        """Return the log of one of the servers. Its excerpt is empty if only other programs have written."""
        lines = Monitored(service).sort(self._lines)
        excerpt = excerpt_of(lines.own, times, lines.of_host)
        return ServerLog(self._name, excerpt, self._timed_out, is_file=True, is_mixed=lines.is_mixed)


def _whole_lines(pieces: Iterable[bytes]) -> Iterator[bytes]:
    """Yield pieces that end with a line, unless one line is longer than a piece."""
    rest = b""
    for piece in pieces:
        text = rest + piece
        end = text.rfind(b"\n") + 1 or (len(text) if len(text) > _PIECE else 0)
        yield text[:end]
        rest = text[end:]
    yield rest


def _without_other_programs(pieces: Iterable[bytes], servers: Sequence[Monitored]) -> Iterator[bytes]:
    """Drop the lines that do not name a server, as soon as the log shows that the server's own lines do.

    Otherwise, the stacks of another program's crash would push the server's lines out of the kept text.
    """
    names = "|".join(re.escape(name) for server in servers for name in server.names)
    name = re.compile(f"(?:{names}){END_OF_NAME}".encode())
    sender = b""
    for piece in pieces:
        # Searching is slow, so skip it in a log without senders, and if all lines are from the server.
        if not sender and any(_line_at(piece, position).program for position in (0, len(piece) // 2)):
            lines = (_line_at(piece, each.start()) for each in islice(name.finditer(piece), _SAMPLE))
            own = (line for line in lines if any(server.wrote(line) for server in servers))
            sender = next((f"{line.program}[".encode() for line in own), b"")
        if sender and piece.count(sender) < piece.count(b"\n"):
            yield b"".join(filter(name.search, piece.splitlines(keepends=True)))
        else:
            yield piece


class _Reader:
    """Yields a log in pieces, until its end or the timeout.

    If the log is a file, and not a pipe, the reader skips its older part, except around the time ``began``.
    """

    def __init__(self, file: BinaryIO, began: float) -> None:
        self._file, self._began, self._deadline = file, began, time.monotonic() + TIMEOUT
        self.timed_out = False

    def __iter__(self) -> Iterator[bytes]:
        start = self._read()
        for signature, what in _NOT_TEXT.items():
            if start.startswith(signature):
                raise ValueError(f"expected text in UTF-8, got {what}")
        if _OTHER_JOURNAL_FORM.match(start[:_LONGEST_FIRST_LINE]):
            raise ValueError("can't read this output of journalctl. Use journalctl -o short-iso")
        rest = iter(self._read, b"")
        pieces: Iterator[bytes] = chain([start], rest) if start else iter(())
        if self._file.seekable():
            newer = self._start_of_newer_part()
            pieces = chain([self._around_beginning(newer) if self._began else b""], rest)
            self._file.seek(newer)
            if newer:
                self._file.readline(_PIECE)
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

    def _start_of_newer_part(self) -> int:
        """Return the position about ``_MAX_BYTES`` before the end of the file.

        If that position is inside a Go stack dump, go further back, to include the crash that began the dump.
        """
        end = self._file.seek(0, os.SEEK_END)
        for position in range(end - _MAX_BYTES, end - _MAX_STACKS, -_MAX_BYTES):
            self._file.seek(max(position, 0))
            if position <= 0 or b"goroutine " not in self._file.read(_PIECE):
                break
        return max(position - _PIECE, 0)

    def _around_beginning(self, end: int) -> bytes:
        """Return the whole lines around the time ``began``, if they lie before the position ``end``."""

        def is_later(position: int) -> bool:
            self._file.seek(position)
            return _time_of(self._file.read(_PIECE)) >= self._began

        if not end or not is_later(end):
            return b""
        positions = range(0, end, _PIECE)
        begin = self._file.seek(max(bisect_left(positions, 1, key=is_later) - 1, 0) * _PIECE)
        text = self._file.read(min(3 * _PIECE, end - begin))
        return text[text.find(b"\n") + 1 if begin else 0 : text.rfind(b"\n") + 1]


class _KeptText:
    """Keeps the end of a text of any size, and the parts around a few of its lines, in limited memory.

    These lines are the last crash, the last milestone of each kind, and the first line after ``began``.
    """

    def __init__(self, servers: Sequence[Monitored], began: float) -> None:
        self._servers, self._began = servers, began
        self._size = 0
        self._end = bytearray()
        self._parts: dict[str, tuple[int, bytearray]] = {}
        """For each kind of line, the position of its part in the whole text, and that part."""

    def add(self, piece: bytes) -> None:
        """Add the next piece, which has whole lines."""
        for _, part in self._parts.values():
            part.extend(piece[: 2 * _PIECE - len(part)])
        found = {words: piece.rfind(words.encode()) for words in MILESTONE_WORDS}
        found["crash"] = max(self._find_crash(piece, word) for word in CRASH_WORDS)
        if self._began and "beginning" not in self._parts and _time_of(piece) >= self._began:
            found["beginning"] = self._find_beginning(piece)
        offset = len(self._end)
        self._end += piece
        self._size += len(piece)
        for kind, position in found.items():
            if position >= 0:
                begin = max(offset + position - _PIECE, 0)
                self._parts[kind] = self._size - len(self._end) + begin, self._end[begin : begin + 2 * _PIECE]
        del self._end[:-_MAX_BYTES]

    def lines(self) -> list[str]:
        """Return the lines of the parts, and then the last lines. A line that was cut is left out."""
        older, *last = self._end.rsplit(b"\n", MAX_LINES)
        is_whole = not last or (len(last) < MAX_LINES and self._size == len(self._end))
        if is_whole:
            return _decoded([older, *last])
        last_begin = self._size - len(self._end) + len(older) + 1
        by_position = {}
        for begin, part in self._parts.values():
            position = begin
            for line in part[: max(last_begin - begin, 0)].split(b"\n")[:-1]:
                if position > begin or not begin:
                    by_position[position] = line
                position += len(line) + 1
        return _decoded([*(by_position[each] for each in sorted(by_position)), *last])

    def _find_crash(self, piece: bytes, word: bytes) -> int:
        """Return the position of the last crash line that contains ``word``, or -1 if there is none."""
        end = len(piece)
        while (found := piece.rfind(word, 0, end)) >= 0:
            end, line = _start_of_line(piece, found), _line_at(piece, found)
            if CRASH.match(line.text) and any(each.may_have_written(line) for each in self._servers):
                return end
        return -1

    def _find_beginning(self, piece: bytes) -> int:
        return bisect_left(range(len(piece)), self._began, key=lambda end: _time_of(piece[: end + 1]))


def _start_of_line(text: bytes, position: int) -> int:
    limit = max(position - _LONGEST_CRASH_LINE, 0)
    return max(text.rfind(b"\n", limit, position) + 1, limit)


def _line_at(text: bytes, position: int) -> Line:
    """Return the line that has the byte at this position."""
    line = text[_start_of_line(text, position) : position + _LONGEST_CRASH_LINE].partition(b"\n")[0]
    return unwrapped(*_decoded([line]))


def _time_of(text: bytes) -> float:
    """Return the Unix time of the last whole lines of a text, or 0 if they have none."""
    lines = _decoded(text[-_LONGEST_CRASH_LINE:].rsplit(b"\n", _SAMPLE)[-_SAMPLE:-1])
    return next(filter(None, (unwrapped(line).at for line in reversed(lines))), 0.0)


def _decoded(lines: Sequence[bytes | bytearray]) -> list[str]:
    return [line.decode(errors="replace").removeprefix("\ufeff") for line in lines]
