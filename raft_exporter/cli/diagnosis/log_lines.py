"""Reads the lines of a server log, in text or JSON, and selects those that can show a cause."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from datetime import datetime
from typing import Final, NamedTuple

import msgspec

MAX_LINES: Final = 20_000
"""Lines at the end of a log that are read. A fatal error prints the stacks of all goroutines."""
CRASH: Final = re.compile("^(panic|fatal error|SIG[A-Z]+):")
"""A Go program that crashes prints such a line, and then its stacks."""

_LAST: Final = 10
_OF_PREVIOUS_PROCESS: Final = 3
_FREQUENT: Final = 5
_RECENT: Final = 300.0
"""Seconds before the last line in which errors are counted."""
_LENGTH: Final = 1000

_VARYING: Final = re.compile(r"\b(?:url|path)=\S+|\b[a-f]*+\d[\w-]*")
"""Requests, times, ports and ids, in which the repetitions of a line differ."""
_OF_STACK: Final = re.compile(r"goroutine \d|created by |\w{1,6} +0x\w+$|\S+\.(go|s):\d+( |$)|(?=.*\)$)\S+\(")
_CONTINUATION: Final = re.compile(r"\s*\||\s*\w+=$|\s+\w+=")
"""hclog prints a value with line breaks like this, and each field after it."""
_ERROR: Final = re.compile(r"\[(ERROR|ERR|FATAL)\]|\blevel=(error|fatal)", re.IGNORECASE)
_WARNING: Final = re.compile(r"\[WARN(ING)?\]|\blevel=warn", re.IGNORECASE)
_TIME: Final = re.compile(r"\s*(\d{4}-\d\d-\d\dT\S+)")


class Line(NamedTuple):
    """A line. Its Unix time is 0 and its ``pid`` empty if the log does not have them."""

    text: str
    at: float = 0.0
    pid: str = ""


class Excerpt(NamedTuple):
    """What is worth reading. ``frequent`` has the errors that the others lack, each with its count."""

    crash: Line | None = None
    last: Sequence[Line] = ()
    before_restart: Sequence[Line] = ()
    frequent: Sequence[tuple[Line, int]] = ()


class ServerLog(NamedTuple):
    """``source`` is a file, or the command that shows the whole log."""

    source: str
    excerpt: Excerpt = Excerpt()
    timed_out: bool = False


def parsed(text: str, at: float = 0.0, pid: str = "") -> Line:
    """Return a line as text of a limited length. Without ``at``, it has the time with which it begins."""
    if text.startswith("{"):
        with suppress(msgspec.DecodeError, RecursionError):
            text = _as_text(msgspec.json.decode(text))
    if not at and (time := _TIME.match(text)):
        with suppress(ValueError, OverflowError):
            at = datetime.fromisoformat(time[1]).timestamp()
    return Line(_shortened(text.rstrip()), at, pid)


def excerpt_of(log: Iterable[Line], since: float = 0.0) -> Excerpt:
    """Select from a log, oldest line first. A restart counts if it was after the Unix time ``since``."""
    lines = [line for line in _joined(log) if line.text and not _OF_STACK.match(line.text)]
    if not lines:
        return Excerpt()
    kinds = [_VARYING.sub("", line.text) for line in lines]
    latest = {kind: position for position, kind in enumerate(kinds)}
    different = sorted(latest.values())
    last, rest = different[-_LAST:], different[:-_LAST]
    earlier = [each for each in different if lines[each].pid != lines[-1].pid and lines[each].at >= since]
    before_restart = [each for each in earlier[-_OF_PREVIOUS_PROCESS:] if each not in last]
    counts = Counter(
        kind for kind, line in zip(kinds, lines, strict=True) if line.at >= lines[-1].at - _RECENT
    )
    errors = [
        (level, counts[kinds[each]], each)
        for each in rest
        if kinds[each] in counts and each not in before_restart and (level := _level(lines[each]))
    ]
    return Excerpt(
        crash=next((line for line in reversed(lines) if CRASH.match(line.text)), None),
        last=[lines[each] for each in last],
        before_restart=[lines[each] for each in before_restart],
        frequent=[(lines[each], count) for _, count, each in sorted(errors, reverse=True)[:_FREQUENT]],
    )


def _level(line: Line) -> int:
    """Return 2 for an error, 1 for a warning, and else 0."""
    return 2 if _ERROR.search(line.text) else int(bool(_WARNING.search(line.text)))


def _as_text(fields: dict[str, object]) -> str:
    """Return a JSON line of hclog as its text format has it. Other loggers get their fields as they are."""
    time, level, module, message = (
        fields.pop(f"@{key}", "") for key in ("timestamp", "level", "module", "message")
    )
    head = time, level and f"[{level}]".upper(), module and f"{module}:", message
    words = (*map(str, head), *(f"{key}={value}" for key, value in fields.items()))
    return " ".join(" ".join(words).split())


def _joined(lines: Iterable[Line]) -> Iterator[Line]:
    """Join each message with its continuation. A line without a time gets that of the one before."""
    message = Line("")
    for line in lines:
        if _CONTINUATION.match(line.text) and _TIME.match(message.text):
            more = line.text.strip(" \t|")
            message = message._replace(text=_shortened(f"{message.text} {more}".strip()))
        else:
            yield message
            message = Line(line.text.strip(), line.at or message.at, line.pid)
    yield message


def _shortened(text: str) -> str:
    return text if len(text) <= _LENGTH else f"{text[:_LENGTH]}..."
