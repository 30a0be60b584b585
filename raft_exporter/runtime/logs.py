"""Writes the log to standard error, one line for each event, in logfmt or JSON.

Every line has ``ts`` (RFC 3339, UTC, milliseconds), ``level``, ``logger`` and ``msg``, then the fields of the
event. Line breaks are escaped, also in tracebacks. Repeated messages are limited (``log_rate``).
"""

import contextlib
import json
import logging
import math
import re
import sys
import threading
import time
from collections.abc import Callable, Iterator, Mapping
from datetime import UTC, datetime
from typing import Final, Literal, TypeAlias, get_args

from raft_exporter.runtime.log_rate import LogKey, LogRate

Level: TypeAlias = Literal["debug", "info", "warning", "error"]
LogFormat: TypeAlias = Literal["logfmt", "json"]
Value: TypeAlias = str | int | float | bool | None

_OWN_KEYS = frozenset({"ts", "level", "logger", "msg", "exception", "stack"})
_NOT_IN_KEY = re.compile(r'[\s="\\]|[^ -~]')
_BARE = re.compile(r'[^\s="\\]+')


class LogfmtFormatter(logging.Formatter):
    """``ts=... level=info logger=... msg="..." key=value``."""

    def format(self, record: logging.LogRecord) -> str:
        """Format a record as one line."""
        return " ".join(f"{_key(key)}={_logfmt(value)}" for key, value in _pairs(self, record))


class JsonFormatter(logging.Formatter):
    """One JSON object, in ASCII."""

    def format(self, record: logging.LogRecord) -> str:
        """Format a record as one line."""
        return json.dumps({_key(key): _json(value) for key, value in _pairs(self, record)}, allow_nan=False)


def _in_a_thread(seconds: float, act: Callable[[], None]) -> None:
    timer = threading.Timer(seconds, act)
    timer.daemon = True
    timer.start()


class Output(logging.Handler):
    """Writes to standard error. Counts the written lines by level, and the suppressed ones.

    ``clock`` is monotonic. ``later`` calls a function after some seconds. The summary of suppressed messages
    is written when their window ends, or at the end of the process.
    """

    def __init__(
        self,
        rate: LogRate,
        clock: Callable[[], float] = time.monotonic,
        later: Callable[[float, Callable[[], None]], None] = _in_a_thread,
    ) -> None:
        super().__init__()
        self.written: dict[str, int] = dict.fromkeys(get_args(Level), 0)
        self.suppressed = 0
        self._rate = rate
        self._clock = clock
        self._later = later
        self._waiting = False

    def emit(self, record: logging.LogRecord) -> None:
        """Write a record, unless its message is repeated too often. The caller holds the lock."""
        try:
            now = self._clock()
            self._sum_up(now)
            message = LogKey.of(record)
            if self._rate.passes(message, now):
                self._write(record, message.level)
            else:
                self.suppressed += 1
                self._wait(now)
        except OSError:
            pass  # standard error is closed
        except Exception:
            self.handleError(record)

    def close(self) -> None:
        """Write the summary of suppressed messages. ``logging`` calls this at the end of the process."""
        try:
            self._sum_up(math.inf)
            if sys.stderr is not None:
                sys.stderr.flush()
        except OSError:
            # Python exits with code 120 if an open stream has lines that it can't write.
            with contextlib.suppress(OSError):
                sys.stderr.close()
        super().close()

    def _sum_up(self, now: float) -> None:
        for message, times in self._rate.over(now):
            record = logging.LogRecord(message.logger, message.level, "", 0, "message repeated", None, None)
            record.fields = {"message": message.text, "times": times, "within": f"{self._rate.window:g}s"}
            self._write(record, message.level)

    def _wait(self, now: float) -> None:
        """Schedule the next summary, in case nothing else is logged."""
        rest = self._rate.rest(now)
        if rest is not None and not self._waiting:
            self._waiting = True
            self._later(rest, self._turn)

    def _turn(self) -> None:
        self.acquire()
        try:
            self._waiting = False
            now = self._clock()
            with contextlib.suppress(OSError):
                self._sum_up(now)
            self._wait(now)
        finally:
            self.release()

    def _write(self, record: logging.LogRecord, level: int) -> None:
        self.written[logging.getLevelName(level).lower()] += 1
        if sys.stderr is not None:  # sys.stderr is None if the process was started without it
            sys.stderr.write(f"{self.format(record)}\n")
            sys.stderr.flush()


OUTPUT: Final = Output(LogRate())
"""The output of this process."""


def setup(level: Level, format: LogFormat) -> None:  # noqa: A002 -- the key's name in the configuration
    """Set the level and format of the log. It can be called again."""
    OUTPUT.setFormatter(LogfmtFormatter() if format == "logfmt" else JsonFormatter())
    root = logging.getLogger()
    root.addHandler(OUTPUT)  # logging ignores a handler that it already has
    root.setLevel(level.upper())


def event(
    logger: logging.Logger,
    level: int,
    msg: str,
    /,
    *,
    exc_info: BaseException | None = None,
    **fields: object,
) -> None:
    """Log a fixed message with fields: ``event(log, logging.INFO, "joined", peer="n2")``."""
    logger.log(level, msg, exc_info=exc_info, extra={"fields": fields}, stacklevel=2)


def _pairs(formatter: logging.Formatter, record: logging.LogRecord) -> Iterator[tuple[str, Value]]:
    when = datetime.fromtimestamp(record.created, UTC)
    yield "ts", when.isoformat(timespec="milliseconds").replace("+00:00", "Z")
    yield "level", record.levelname.lower()
    yield "logger", record.name
    yield "msg", record.getMessage()
    fields = getattr(record, "fields", None)
    for key, value in fields.items() if isinstance(fields, Mapping) else ():
        name = str(key)
        plain = value is None or isinstance(value, str | int | float)
        # A field must not replace one of the standard keys.
        yield f"{name}_" if name in _OWN_KEYS else name, value if plain else str(value)
    if record.exc_info and record.exc_info[0] is not None:
        yield "exception", formatter.formatException(record.exc_info)
    if record.stack_info:
        yield "stack", record.stack_info


def _key(key: str) -> str:
    return _NOT_IN_KEY.sub("_", key) or "_"


def _logfmt(value: Value) -> str:
    if value is None or isinstance(value, bool):
        return {None: "null", True: "true", False: "false"}[value]
    text = str(value)
    if _BARE.fullmatch(text) and text.isprintable():
        return text
    return '"' + "".join(_escape(char) for char in text) + '"'


def _escape(char: str) -> str:
    # Use JSON's escape sequences, also for characters that JSON allows but that can break a terminal.
    return char if char.isprintable() and char not in '"\\' else json.dumps(char)[1:-1]


def _json(value: Value) -> Value:
    return str(value) if isinstance(value, float) and not math.isfinite(value) else value
