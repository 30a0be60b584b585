"""Each bad time notifies, and no message calls writes blocked while they work.

A bad time is one in which writes are slow or blocked. The rules are pure functions of the true bad times,
which are sorted and do not overlap, and of the messages at the receiver. Times are in seconds.
"""

import re
from collections.abc import Iterator, Sequence
from typing import Final

from lab.judges.belief import NOTICED, Heard, first_messages

WINDOW: Final = 15 * 60.0
NEEDS_A_TICKET: Final = 3 * 60.0
"""Seconds of the window in which writes must be slow or blocked until a person must know."""
NEEDS_A_PAGE: Final = 5 * 60.0
"""Seconds of the window in which writes must be blocked until that needs a page."""
CALM: Final = 5 * 60.0
"""Seconds of good writes that end such an alert. A shorter time could lie between two bursts."""
_UNMEASURED: Final = 5.0
"""Seconds of each bad time that can pass before the next write probe is sent."""
_DELIVERY: Final = 60.0
"""Seconds for the reports, the rules, and the ``group_wait`` of a ticket."""

CALLS_BLOCKED: Final = re.compile(r"No writes are possible|[Ww]rites are blocked|Writes work again")
"""The words that state an outage, or its end."""

Span = tuple[float, float]


def filled_at(bad: Sequence[Span], seconds: float) -> float | None:
    """Return when a window first has so many bad seconds. None if that never happens."""
    for index, (start, end) in enumerate(bad):
        for at in (*range(round(start), round(end)), end):
            in_window = (min(to, at) - max(since, at - WINDOW) for since, to in bad[: index + 1])
            if sum(max(each, 0.0) for each in in_window) >= seconds:
                return at
    return None


def untold(
    heard: Sequence[Heard], bad: Sequence[Span], blocked: Sequence[Span], delay: float
) -> Iterator[str]:
    """Yield a text if three bad minutes of fifteen notify nobody, or five blocked minutes page nobody.

    ``delay`` is a scrape, an evaluation and ``group_wait``. For example, writes stop for 22 s of each minute.
    The probes see at least 17 s of each outage, so a notification is due after the eleventh one.
    """
    for spans, seconds, severities, what in (
        (bad, NEEDS_A_TICKET, {"warning", "critical"}, "slow or blocked, and no notification"),
        (blocked, NEEDS_A_PAGE, {"critical"}, "blocked, and no page"),
    ):
        measured = [(start + _UNMEASURED, end) for start, end in spans if end - start > _UNMEASURED]
        if (at := filled_at(measured, seconds)) is None:
            continue
        since, due = max(spans[0][0], at - WINDOW), at + _DELIVERY + delay
        if not any(since <= each.at <= due and each.labels["severity"] in severities for each in heard):
            yield f"at {at:.0f} s, writes were {seconds / 60:g} of 15 minutes {what} followed"


def false_outages(heard: Sequence[Heard], proven: Sequence[Span], delay: float) -> Iterator[Heard]:
    """Yield each message that states an outage, although the write probes worked during its whole problem.

    ``proven`` are the times in which writes worked through most servers, and the probes showed that.
    """
    began: dict[object, float] = {}
    opening = list(first_messages(heard))
    for message in heard:
        if message in opening:
            began[message.identity] = message.began
        text = f"{message.summary} {message.description}" if message.firing else message.resolution
        since = began.get(message.identity, message.began) - delay - _DELIVERY - NOTICED
        if CALLS_BLOCKED.search(text) and any(a <= max(since, 0.0) and message.at <= b for a, b in proven):
            yield message
