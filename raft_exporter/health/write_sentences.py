"""Writes each sentence about writes: in notifications, ``status``, the status page and ``report``.

A check only says which effect its problem usually has. The record of writes decides what people read. For
example, a firewall usually blocks writes, but this one spares the open connections, and the write probes
still work. The title then begins with "Writes work, but may stop."

The effect stays a field of its own until :func:`joined` puts it beside the cause.
"""

from enum import StrEnum
from typing import Final


class WriteEffect(StrEnum):
    """What a problem means for writes. The value is the sentence that people read."""

    NONE_POSSIBLE = "No writes are possible."
    BLOCKED = "Writes are blocked."
    HANG = "Writes hang."
    MAY_BE_BLOCKED = "Writes may be blocked."
    FORWARDED_MAY_FAIL = "Forwarded writes may fail."
    """New connections to the leader fail. The open ones may still work, so only the write probes can tell."""
    UNKNOWN = "It is unknown whether writes work."
    OFTEN_BLOCKED = "Writes fail or hang much of the time."
    UNSTEADY = "Writes keep slowing down or stopping."
    TOO_SLOW = "Writes succeed, but take over 5 s."
    SLOW = "Writes are slow."
    MAY_STOP = "Writes work, but may stop."
    ONE_SERVER_FAILS = "Writes to one server fail."
    DATA_DIVERGES = "The data diverges."
    ONE_MORE_STOPS = "One more failure stops writes."
    ONE_MORE_MAY_STOP = "One more failure may stop writes."
    STILL_WORK = "Writes still work."
    WORK = "Writes work."
    WORK_AGAIN = "Writes work again."


NO_ALL_CLEAR: Final = "This is not an all-clear. If writes still fail, another page follows."
"""The last message of a page whose cause has ended, while another cause blocks writes.

Alertmanager sends that message up to half a minute later, so it must stay true if writes return at once.
"""
STILL_SLOW: Final = "Writes have just failed, and are still slow. They may fail again."


def unknown_because(lacking: str) -> str:
    """Return that the state of writes is unknown. ``lacking`` is what nothing shows."""
    return f"It is unknown whether writes work: nothing shows that {lacking}."


def have_failed(through: str, length: str) -> str:
    """Return through which servers the write probes fail, and for how long."""
    return f"Writes through {through} have failed for {length}."


def still_work_with(working: int, seats: int) -> str:
    """Return the sentence that writes work, although some voters are missing."""
    return f"Writes still work, with {working} of {seats} voters."


def work_again_after(length: str) -> str:
    """Return that an outage of this ``length`` is over."""
    return f"Writes work again, after {length}."


def in_timeline(work: bool | None, length: str = "") -> str:
    """Return a row of the timeline in ``report``: what begins for writes at that time, and for how long."""
    if work is None:
        return f"writes may be blocked for {length}: no sidecar sees a working leader"
    return "writes work again" if work else f"writes are blocked for {length}"


def joined(*sentences: str | None) -> str:
    """Return one text of the ``sentences`` that are not empty."""
    return " ".join(filter(None, sentences))
