"""Held stops: systemd is about to stop a server, and raft-stop-in-turn@.service delays that until a deadline.

The command that waits adds a note to the reason of its member's override, as in "stop of consul (waits until
11:36:45 UTC, job 71)". So the deadline reaches each sidecar that the override reaches, and each list of
overrides shows it. Times are Unix times in seconds.
"""

import re
from typing import Final, NamedTuple

from raft_exporter.cluster.evidence import ReportedOverride
from raft_exporter.cluster.override import MAX_TEXT, Override

SYSTEMD: Final = "systemd"
"""The author of the maintenances of raft-stop-in-turn@.service."""
FORCED_STOP: Final = "it stops without its turn"
"""The reason with which such a maintenance ends if its server stops although that is not safe."""
_FORCED_REASONS: Final = {FORCED_STOP, "not safe in time"}
"""The events that 0.11.0 has stored have the second reason."""

_NOTE: Final = re.compile(
    r" \(waits until (\d\d):(\d\d):(\d\d) UTC, (?:shutdown|job (\d{1,10}(?: \d{1,10}){0,3}))\)\Z", re.ASCII
)
_DAY: Final = 86400
_LATE: Final = 60.0
"""Seconds after its deadline for which a note still counts, because clocks differ.

The command removes its note. Only a command that is killed, as in a power cut, leaves one behind.
"""


class HeldStop(NamedTuple):
    """The stop of the member ``peer``, which happens at ``deadline`` even if it is not safe."""

    deadline: float
    peer: str
    jobs: str
    """The arguments for ``systemctl cancel``, such as "71". Empty if the host is shutting down."""


def time_of_day(at: float) -> str:
    """Return a Unix time as in "11:36:45 UTC". Unlike a countdown, that stays true in a notification."""
    minutes, seconds = divmod(int(at) % _DAY, 60)
    return f"{minutes // 60:02d}:{minutes % 60:02d}:{seconds:02d} UTC"


def stop_note(deadline: float, jobs: str) -> str:
    """Return the note about a held stop, for :func:`with_note`."""
    return f" (waits until {time_of_day(deadline)}, {f'job {jobs}' if jobs else 'shutdown'})"


def with_note(reason: str, note: str) -> str:
    """Return the reason of an override with a note. A long reason is shortened to make room."""
    return reason[: MAX_TEXT - len(note)] + note


def without_note(reason: str) -> str:
    """Return the reason of an override without the note about a held stop, if it has one."""
    return _NOTE.sub("", reason)


def is_forced_stop(cleared: Override) -> bool:
    """Return whether a maintenance has ended because systemd stopped its server before that was safe."""
    return cleared.author == SYSTEMD and cleared.reason in _FORCED_REASONS


def held_stop(override: ReportedOverride, wall: float) -> HeldStop | None:
    """Return the stop that an override announces at the time ``wall``. None if it announces none."""
    found = _NOTE.search(override.reason)
    if found is None:
        return None
    hours, minutes, seconds = map(int, found.groups()[:3])
    earliest = int(override.set_at - _LATE)
    deadline = earliest + (3600 * hours + 60 * minutes + seconds - earliest) % _DAY
    return HeldStop(deadline, override.peer, found[4] or "") if wall < deadline + _LATE else None
