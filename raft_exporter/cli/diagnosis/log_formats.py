"""Turns one line of a log into the text that the server wrote, with its time and its process.

A log reaches ``doctor`` through journalctl, syslog, kubectl, Docker or the kubelet. Each of them puts a
prefix before the server's line, or wraps it in JSON. The server itself can also write JSON.
"""

from __future__ import annotations

import re
import time
from contextlib import suppress
from datetime import datetime
from typing import Any, Final, NamedTuple

import msgspec

TIME: Final = re.compile(r"\s*(\d{4}-\d\d-\d\dT\S+)")
"""The time with which a server begins its own lines."""

_LENGTH: Final = 1000
_DAY: Final = 86_400.0
_MONTHS: Final = ("Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec")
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
    # The prefix of journalctl --output=short-full and with-unit.
    re.compile(rf"[^\W\d]{{2,4}}\.? (?P<time>\d{{4}}-\d\d-\d\d [\d:]{{8}} [\w+-]+){_SENDER}{_PID}?: ?"),
    # The prefix of journalctl --output=short-unix, short-monotonic and short-delta.
    re.compile(rf"(?:(?P<time>\d{{10}}\.\d{{6}})|\[ *\d+\.\d{{6}}[ <>*.\d]*\]){_SENDER}{_PID}?: ?"),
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
_BEFORE_JSON: Final = re.compile(r"(?:data: |\x1e)(?=\{)")
"""Matches the prefix of ``journalctl --output=json-sse`` and ``json-seq``."""
_ZONE: Final = re.compile(r" [A-Za-z]+$| (?=[+-])")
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


def unwrapped(text: str) -> Line:
    """Parse one line of a log file or a pipe, and return the part that the server itself wrote.

    This removes the prefix, or the JSON wrapper, that a program such as journalctl, kubectl or Docker has
    added.
    """
    if container := _CONTAINER.match(text) or _BEFORE_JSON.match(text):
        text = text[container.end() :]
    for pattern in _PREFIXES:
        if prefix := pattern.match(text):
            fields = prefix.groupdict("")
            text = text[prefix.end() :].replace("#011", "\t")  # rsyslog's escape for a tab
            line = parsed(text, _unix_time(fields["time"]), fields.get("pid", ""))
            sender = fields.get("program", "").rpartition("/")[2]
            program = sender.removesuffix(".service")
            return line._replace(program=program, unit=sender if sender != program else "")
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


def shortened(text: str) -> str:
    """Return the beginning of a very long line."""
    return text if len(text) <= _LENGTH else f"{text[:_LENGTH]}..."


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
    """Return the Unix time of a timestamp of ISO 8601, syslog or journalctl, or 0 if the text is none.

    A syslog timestamp is local, and has no year. The function assumes the present year, or the previous year
    if the time would otherwise be in the future. The name of a time zone, such as CET, is taken as that of
    this host, unless it is UTC.
    """
    with suppress(ValueError, OverflowError):
        if text.replace(".", "", 1).isdecimal():
            return float(text)
        if text[:1].isdigit():
            return datetime.fromisoformat(_ZONE.sub("", text.replace(" UTC", "Z"))).timestamp()
        month, day, clock = text.split()
        now, date = time.time(), f"{_MONTHS.index(month) + 1:02}-{int(day):02}T{clock}"
        year = time.localtime(now).tm_year
        at = datetime.fromisoformat(f"{year}-{date}").timestamp()
        return at if at < now + _DAY else datetime.fromisoformat(f"{year - 1}-{date}").timestamp()
    return 0.0
