"""Turns one line of a log into the text that the server wrote, with its time and its process.

A log reaches ``doctor`` through journalctl, syslog, kubectl, Docker or the kubelet. Each of them puts a
prefix before the server's line, or wraps it in JSON. The server itself can also write JSON.
"""

import re
import time
from contextlib import suppress
from datetime import datetime
from typing import Any, Final, NamedTuple

import msgspec

TIME: Final = re.compile(r"\s*(\d{4}-\d\d-\d\dT\S+)")
"""The time with which a server begins its own lines."""
PLAIN_ERROR: Final = re.compile(r"(==> )?(error|failed)\b", re.IGNORECASE)
"""Matches the start of an error that a server prints without its logger, as when it can't start."""
ERROR_FIELD: Final = re.compile(r'\berr(?:or)?=("(?:[^"\\]|\\.)*+"|.*?(?= \w+=|$))')
"""Matches the field of a log line that has the error."""

_LENGTH: Final = 1000
_DAY: Final = 86_400.0
_ISO: Final = r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d"
_SENDER: Final = r" (?:[\w.-]+ )?(?P<program>[\w./@()\\-]+)"
"""Matches the host and the program in a prefix. ``journalctl --no-hostname`` leaves out the host."""
_PID: Final = r"(?:\[(?P<pid>\d+)\])"
_CONTAINER: Final = re.compile(r"\[pod/\S+\] ?|[\w.-]+ +\|(?: |$)")
"""Matches the prefix of ``kubectl logs --prefix`` or ``docker compose logs``. A time can follow it."""
_PREFIXES: Final = (
    # The prefix of journalctl and of syslog.
    re.compile(rf"(?:<\d+>)?(?P<time>[^\W\d]{{3,5}}\.? +\d\d? \d\d:\d\d:\d\d)(?:\.\d+)?{_SENDER}{_PID}?: ?"),
    # The prefix of journalctl --output=short-iso and of rsyslog. The kernel's lines have no pid. The time of
    # such a line must have the exact form of these two, because a server's own line can look similar.
    re.compile(rf"(?:<\d+>)?(?P<time>{_ISO}\S*){_SENDER}{_PID}: ?"),
    re.compile(rf"(?:<\d+>)?(?P<time>{_ISO}(?:\.\d{{6}})?[+-]\d\d:?\d\d){_SENDER}: ?"),
    # The header of RFC 5424. rsyslog puts a second space before the message.
    re.compile(
        r"(?:\d+ )?(?:<\d+>)?1 (?P<time>\d{4}-\S+|-) \S+ (?:-|(?P<program>\S+)) (?:(?P<pid>\d+)|\S+) \S+ "
        r'(?:-|(?:\[(?:[^"\]]|"(?:[^"\\]|\\.)*+")*+\])++)(?: {1,2}\ufeff?|$)'
    ),
    # The prefix in the kubelet's log files.
    re.compile(rf"(?P<time>{_ISO}\S*) std(?:out|err) [FP](?: |$)"),
    # The time that kubectl and Docker add with --timestamps. A server's own time has fewer decimal places,
    # and so does not match.
    re.compile(rf"(?P<time>{_ISO}\.\d{{7,9}}\S+)(?: |$)"),
)
_OF_JOURNALCTL: Final = re.compile(r"(--|\u2591\u2591)( |\s*$)")
"""Matches what journalctl adds to the log: a note such as "-- Boot ... --", or an explanation of ``-x``."""
_AUDIT_TYPE: Final = re.compile(r'"type": ?"(request|response)"')


class Line(NamedTuple):
    """One line of a log, with its Unix time ``at``, and the process, program and systemd unit that wrote it.

    If the log lacks them, ``at`` is 0, and the others are empty.
    """

    text: str
    at: float = 0.0
    pid: str = ""
    program: str = ""
    unit: str = ""
    is_dated: bool = True
    """False if ``at`` is only the time of an earlier line."""


def unwrapped(text: str) -> Line:
    """Parse one line of a log file or a pipe, and return the part that the server itself wrote.

    This removes the prefix, or the JSON wrapper, that a program such as journalctl, kubectl or Docker has
    added.
    """
    if container := _CONTAINER.match(text):
        text = text[container.end() :]
    for pattern in _PREFIXES:
        if prefix := pattern.match(text):
            fields = prefix.groupdict("")
            text = text[prefix.end() :].replace("#011", "\t")  # rsyslog's escape for a tab
            line = parsed(text, _unix_time(fields["time"]), fields.get("pid", ""))
            return line._replace(program=fields.get("program", "").rpartition("/")[2])
    match _json(text) if '"MESSAGE"' in text or text.startswith('{"log"') else None:
        case {"log": str(message), "time": str(when)}:
            return parsed(message, _unix_time(when))
        case {"MESSAGE": message, "__REALTIME_TIMESTAMP": str(microseconds), **more}:
            at = int(microseconds) / 1e6 if re.fullmatch("[0-9]{1,17}", microseconds) else 0.0
            line = parsed(journal_text(message), at, str(more.get("_PID", "")))
            program, unit = (str(more.get(key, "")) for key in ("SYSLOG_IDENTIFIER", "_SYSTEMD_UNIT"))
            return line._replace(program=program, unit=unit)
    return parsed("" if _OF_JOURNALCTL.match(text) else text)


def parsed(text: str, at: float = 0.0, pid: str = "") -> Line:
    """Return a line that the server wrote, converted from JSON if necessary, and limited in length.

    If ``at`` is 0, the line gets the time with which its text begins. An entry of Vault's audit log becomes
    an empty line: an audit device on standard output writes two for each request, and they say nothing about
    the server.
    """
    if '"request":' in text and _AUDIT_TYPE.search(text):
        text = ""
    elif fields := _json(text):
        text = _as_text(fields)
    if not at and (own := TIME.match(text)):
        at = _unix_time(own[1])
    return Line(shortened(text.rstrip()), at, pid)


def journal_text(message: Any) -> str:
    """Return the field ``MESSAGE`` of a journal entry as a string.

    If the message contains control characters, journalctl prints it as a list of byte values.
    """
    if isinstance(message, list):
        with suppress(TypeError, ValueError):  # the list has several messages, and not bytes
            return bytes(message).decode(errors="replace")
    return message if isinstance(message, str) else ""


def shortened(text: str, length: int = _LENGTH) -> str:
    """Return a line without its middle, if it is too long. A Go error ends with its reason."""
    if len(text) <= length:
        return text
    start = length * 2 // 5
    return f"{text[:start]}...{text[start - length :]}"


def _json(text: str) -> dict[str, Any]:
    """Parse ``text`` as a JSON object. Return an empty dictionary if it is not one."""
    if text.startswith("{"):
        with suppress(msgspec.DecodeError, RecursionError):
            return dict(msgspec.json.decode(text))
    return {}


def _as_text(fields: dict[str, Any]) -> str:
    """Return a JSON log line in hclog's text format. The fields of other loggers become ``key=value``."""
    when, level, module, message = (
        fields.pop(f"@{key}", "") for key in ("timestamp", "level", "module", "message")
    )
    head = when, level and f"[{level}]".upper(), module and f"{module}:", message
    words = (*map(str, head), *(f"{key}={value}" for key, value in fields.items()))
    return " ".join(" ".join(words).split())


def _unix_time(text: str) -> float:
    """Return the Unix time of a timestamp of ISO 8601 or syslog, or 0 if the text is neither.

    A syslog timestamp is local, and has no year. The function assumes the present year, or the previous year
    if the time would otherwise be in the future, or does not exist, like 29 February.
    """
    if text[:1].isdigit():
        with suppress(ValueError, OverflowError):
            return datetime.fromisoformat(text).timestamp()
        return 0.0
    now = time.time()
    this_year = time.localtime(now).tm_year
    for year in (this_year, this_year - 1):
        with suppress(ValueError):
            # %b reads English names in each locale, as long as the program does not call setlocale.
            at = datetime.strptime(f"{year} {text}", "%Y %b %d %H:%M:%S").timestamp()
            if at < now + _DAY:
                return at
    return 0.0
