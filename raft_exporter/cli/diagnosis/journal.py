"""Reads systemd's journal, across reboots."""

from __future__ import annotations

import shlex
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from typing import Annotated, Final

import msgspec
from msgspec import Meta, Struct, field

from raft_exporter.cli.diagnosis.log_lines import CRASH, MAX_LINES, Line, ServerLog, excerpt_of, parsed
from raft_exporter.cli.diagnosis.programs import ProgramOutput


class JournalEntry(Struct, frozen=True, rename="upper"):
    """The fields after ``message`` are those of systemd's own entries about a unit."""

    microseconds: str = field(name="__REALTIME_TIMESTAMP")
    pid: str = field(name="_PID", default="")
    message: str | list[Annotated[int, Meta(ge=0, le=255)]] | None = None
    """The journal has the bytes of a line with control characters."""
    message_id: str = ""
    command: str = ""
    exit_code: str = ""
    exit_status: str = ""
    unit_result: str = ""

    @property
    def at(self) -> float:
        """Its Unix time."""
        return int(self.microseconds) / 1e6

    @property
    def text(self) -> str:
        """Its message."""
        found = self.message
        return bytes(found).decode(errors="replace") if isinstance(found, list) else found or ""


_DECODER: Final = msgspec.json.Decoder(JournalEntry)
_FIELDS: Final = ",".join(JournalEntry.__struct_encode_fields__[1:])


def query(*selection: str, limit: int) -> ProgramOutput:
    """Select entries. The newest come first, so that a timeout loses only old ones."""
    options = "--reverse", f"--lines={limit}", "--all", "--output=json", f"--output-fields={_FIELDS}"
    return ProgramOutput("journalctl", *selection, *options)


def entries(output: ProgramOutput) -> Iterator[JournalEntry]:
    """Yield the entries of a query."""
    for line in output:
        with suppress(msgspec.DecodeError):  # a hint of journalctl, or an entry with several messages
            yield _DECODER.decode(line)


def journal_log(selection: Sequence[str], since: float) -> ServerLog:
    """Return the log that these options select. A crash ``since`` that Unix time can be before its end."""
    end = query(*selection, limit=MAX_LINES)
    search = query(*selection, f"--grep={CRASH.pattern}", f"--since=@{since:.0f}", limit=1)
    with ThreadPoolExecutor() as pool:
        crashes = pool.submit(_lines, search)
        excerpt = excerpt_of(reversed(_lines(end)), since)
    excerpt = excerpt._replace(crash=excerpt.crash or excerpt_of(crashes.result()).crash)
    return ServerLog(shlex.join(["journalctl", *selection]), excerpt, end.timed_out or search.timed_out)


def _lines(output: ProgramOutput) -> list[Line]:
    return [parsed(each.text, each.at, each.pid) for each in entries(output) if each.pid != "1"]
