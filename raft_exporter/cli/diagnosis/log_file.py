"""The end of a server log in a file, or on standard input."""

from __future__ import annotations

import codecs
import os
import select
import time
from typing import BinaryIO, Final

from raft_exporter.cli.diagnosis.log_lines import MAX_LINES, ServerLog, excerpt_of, parsed
from raft_exporter.cli.diagnosis.programs import TIMEOUT

_MAX_BYTES: Final = 8 << 20
_GZIP: Final = b"\x1f\x8b"
_ENCODINGS: Final = {codecs.BOM_UTF16_LE: "utf-16-le", codecs.BOM_UTF16_BE: "utf-16-be"}


def file_log(file: BinaryIO, name: str) -> ServerLog:
    """Read it. ValueError if it is compressed."""
    start, end, timed_out = _of_file(file) if file.seekable() else _of_pipe(file.fileno())
    if start == _GZIP:
        raise ValueError("expected text, got a compressed file. Unpack it with zcat")
    text = end.decode(_ENCODINGS.get(start, "utf-8"), errors="replace").removeprefix("\ufeff")
    return ServerLog(name, excerpt_of(map(parsed, text.rsplit("\n", MAX_LINES)[-MAX_LINES:])), timed_out)


def _of_file(file: BinaryIO) -> tuple[bytes, bytes, bool]:
    start = file.read(2)
    file.seek(max(file.seek(0, os.SEEK_END) - _MAX_BYTES, 0))
    return start, file.read(_MAX_BYTES), False


def _of_pipe(descriptor: int) -> tuple[bytes, bytes, bool]:
    """Return its first two bytes, its end, and whether it is still open, as with ``kubectl logs -f``."""
    start, end, deadline = b"", bytearray(), time.monotonic() + TIMEOUT
    while (left := deadline - time.monotonic()) > 0 and select.select([descriptor], [], [], left)[0]:
        if not (data := os.read(descriptor, 1 << 16)):
            return start, bytes(end), False
        start = start or data[:2]
        end += data
        del end[:-_MAX_BYTES]
    return start, bytes(end), True
