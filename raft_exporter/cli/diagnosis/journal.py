"""Reads systemd's journal, across reboots."""

from collections.abc import Iterator
from contextlib import suppress
from itertools import islice
from typing import Annotated, Final

import msgspec
from msgspec import Meta, Struct, field

from raft_exporter.cli.diagnosis.log_formats import journal_text
from raft_exporter.cli.diagnosis.programs import ProgramOutput


class JournalEntry(Struct, frozen=True, rename="upper"):
    """One entry of the journal. Only systemd's own entries about a unit have the fields after ``message``."""

    microseconds: str = field(name="__REALTIME_TIMESTAMP")
    pid: str = field(name="_PID", default="")
    message: str | list[Annotated[int, Meta(ge=0, le=255)]] | None = None
    """The text of the entry. If it has control characters, the journal returns a list of bytes instead."""
    message_id: str = ""
    command: str = ""
    exit_code: str = ""
    exit_status: str = ""
    unit_result: str = ""

    @property
    def at(self) -> float:
        """The Unix time of the entry."""
        return int(self.microseconds) / 1e6

    @property
    def text(self) -> str:
        """The message of the entry, always as a string."""
        return journal_text(self.message)


_DECODER: Final = msgspec.json.Decoder(JournalEntry)
_FIELDS: Final = ",".join(JournalEntry.__struct_encode_fields__[1:])


def query(*options: str, timeout: float | None = None) -> ProgramOutput:
    """Return the output of ``journalctl`` with these options, as one JSON object per line.

    Do not pass ``--lines``, but stop reading when you have enough. Before systemd 245, as on RHEL 8,
    ``--lines`` together with ``--reverse`` skips the newest entries.
    """
    output = "--all", "--output=json", f"--output-fields={_FIELDS}"
    return ProgramOutput("journalctl", *options, *output, timeout=timeout)


def entries(output: ProgramOutput) -> Iterator[JournalEntry]:
    """Yield the entries of a query."""
    for line in output:
        # Skip a line that does not decode: a hint that journalctl prints, or an entry with several messages.
        with suppress(msgspec.DecodeError):
            yield _DECODER.decode(line)


def newest(*selection: str, limit: int) -> list[JournalEntry]:
    """Return the last entries. The newest come first, so that a timeout loses only old ones."""
    return [*islice(entries(query(*selection, "--reverse")), limit)]
