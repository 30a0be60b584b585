"""Limits how often a message is logged. Suppressed messages are counted and reported as a summary."""

import logging
from dataclasses import dataclass
from itertools import takewhile
from typing import Final, NamedTuple, Self

BURST: Final = 100
"""How often one message is logged per window. Thirty members that fail and recover need 90 lines."""

WINDOW: Final = 60.0
"""The length of a window in seconds."""

KINDS: Final = 256
"""The number of different messages that are counted separately. This program has about fifty."""

_FAULT: Final = 200
"""How many characters of an error's text are compared to tell two log messages apart."""


class LogKey(NamedTuple):
    """The part of a log record that identifies repeated messages. It does not include the fields."""

    logger: str
    level: int
    text: str
    fault: str = ""

    @classmethod
    def of(cls, record: logging.LogRecord) -> Self:
        """Return the key of a log record.

        At the level ERROR, the key includes the exception or the error text.
        """
        level = min(max(record.levelno // 10 * 10, logging.DEBUG), logging.ERROR)
        # Use only the first line, because asyncio adds further lines that differ for each task.
        text = str(record.msg).partition("\n")[0]
        fault = _fault(record) if level == logging.ERROR else ""
        return cls(record.name, level, text, fault)


class Repeated(NamedTuple):
    """The number of times that a message was suppressed in a window."""

    message: LogKey
    times: int


class LogRate:
    """Allows each message ``burst`` times per window. A message's window starts when it is first logged.

    At most ``kinds`` messages have a window of their own. All further messages share one window per level.
    """

    def __init__(self, burst: int = BURST, window: float = WINDOW, kinds: int = KINDS) -> None:
        self.window: Final = window
        self._burst = burst
        self._kinds = kinds
        self._open: dict[LogKey, _Window] = {}

    def passes(self, message: LogKey, now: float) -> bool:
        """Return whether the message may be logged at ``now``, the time of a monotonic clock."""
        if message not in self._open and len(self._open) >= self._kinds:
            message = LogKey(__name__, message.level, "various messages")
        window = self._open.setdefault(message, _Window(now + self.window))
        window.count += 1
        return window.count <= self._burst

    def over(self, now: float) -> list[Repeated]:
        """Close the windows that have ended, and return their suppressed messages."""
        # All windows have the same length, so they end in the order in which they started.
        ended = list(takewhile(lambda one: one[1].ends <= now, self._open.items()))
        for message, _ in ended:
            del self._open[message]
        return [
            Repeated(message, window.count - self._burst)
            for message, window in ended
            if window.count > self._burst
        ]

    def rest(self, now: float) -> float | None:
        """Return the seconds until the next window with suppressed messages ends, or None."""
        ends = (window.ends for window in self._open.values() if window.count > self._burst)
        end = next(ends, None)
        return None if end is None else max(end - now, 0.0)


@dataclass(slots=True)
class _Window:
    ends: float
    count: int = 0


def _fault(record: logging.LogRecord) -> str:
    """Return the text that distinguishes an error: its exception, or its field ``error``."""
    if record.exc_info and record.exc_info[0] is not None:
        return record.exc_info[0].__name__
    fields = getattr(record, "fields", None)
    error = fields.get("error") if isinstance(fields, dict) else None
    return "" if error is None else str(error)[:_FAULT]
