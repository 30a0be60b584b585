"""Writes each sentence about writes: in notifications, ``status``, the status page and ``report``.

A check only says which effect its problem usually has. The record of writes decides what people read. For
example, a firewall usually blocks writes, but this one spares the open connections, and the write probes
still work. The title then begins with "Writes work, but may stop."

The effect stays a field of its own until :func:`joined` puts it beside the cause.
"""

from enum import StrEnum
from typing import Final

from raft_exporter.health.history.writes import Writes
from raft_exporter.health.voters.failure_tolerance import Quorum


class WriteEffect(StrEnum):
    """What a problem means for writes. The value is the sentence that people read."""

    NONE_POSSIBLE = "No writes are possible."
    BLOCKED = "Writes are blocked."
    MOST_FAIL = "Writes through most servers fail."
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
    NO_TOLERANCE = "The failure tolerance is 0."
    STILL_WORK = "Writes still work."
    WORK = "Writes work."
    WORK_AGAIN = "Writes work again."


NO_ALL_CLEAR: Final = "This is not an all-clear. If writes still fail, another page follows."
"""The last message of a page whose cause has ended, while another cause blocks writes.

Alertmanager sends that message up to half a minute later, so it must stay true if writes return at once.
"""
STILL_SLOW: Final = "Writes have just failed, and are still slow. They may fail again."

_WHILE_BLOCKED: Final = {
    WriteEffect.MAY_BE_BLOCKED: WriteEffect.BLOCKED,
    WriteEffect.SLOW: WriteEffect.UNSTEADY,
    WriteEffect.ONE_MORE_STOPS: WriteEffect.NO_TOLERANCE,
    WriteEffect.ONE_MORE_MAY_STOP: WriteEffect.NO_TOLERANCE,
}
"""What replaces each effect that is too hopeful while writes are blocked."""
_OUTAGES: Final = {
    WriteEffect.NONE_POSSIBLE,
    WriteEffect.HANG,
    WriteEffect.MAY_BE_BLOCKED,
    WriteEffect.FORWARDED_MAY_FAIL,
}


def effect_by_record(usual: WriteEffect | None, writes: Writes) -> WriteEffect | None:
    """Return the effect to state for a problem, given its ``usual`` effect and the record of writes."""
    if usual is WriteEffect.FORWARDED_MAY_FAIL and writes.probes.fail:
        return WriteEffect.BLOCKED
    if usual is WriteEffect.BLOCKED and writes.probes.worked:
        return WriteEffect.MOST_FAIL
    if usual and writes.work is False:
        return _WHILE_BLOCKED.get(usual, usual)
    return WriteEffect.MAY_STOP if writes.may_stop and usual in _OUTAGES else usual


def present_state(writes: Writes, quorum: Quorum | None, *, following: int, size: int, is_total: bool) -> str:
    """Return whether writes work at present, and with how many voters if one is missing.

    ``following`` is the most voters that can follow the leader, and ``size`` the number that the cluster
    should have. ``is_total`` is whether a problem shows that no server accepts writes. Without that proof,
    the leader may still accept the writes that reach it directly.
    """
    if writes.work is False:
        return WriteEffect.NONE_POSSIBLE if is_total else WriteEffect.MOST_FAIL
    if not writes.work or quorum is None:
        return WriteEffect.UNKNOWN
    if writes.may_stop:
        return WriteEffect.MAY_STOP
    working, seats = min(quorum.voters_online, following), max(quorum.voters, size)
    is_complete, may_lack_spare = working >= seats, quorum.voters_online <= quorum.quorum
    return joined(
        WriteEffect.STILL_WORK if is_complete else still_work_with(working, seats),
        "The failure tolerance may be 0." if quorum.voters_unknown and may_lack_spare else "",
    )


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
