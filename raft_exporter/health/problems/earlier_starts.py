"""Keeps the start of each problem across a restart of the sidecar.

A restarted sidecar finds each problem again, and would date it from that moment. So the database stores the
starts. They only change the time that the views and the event log show: a problem still has to be confirmed
with new evidence, and no timer of an alert uses them.
"""

from collections.abc import Collection, Mapping
from typing import Final

from msgspec import Struct

from raft_exporter.cluster.saved_state import MAX_AGE
from raft_exporter.cluster.states import NEVER
from raft_exporter.health.checks.check import Key

_FOUND_WITHIN: Final = 30.0
"""Seconds after a restart in which the sidecar must find a stored problem again.

A problem that appears later is a new one.
"""


class ProblemAge(Struct, frozen=True):
    """For how many ``seconds`` a check had failed for the member ``peer``, or else for the cluster."""

    check: str
    peer: str
    seconds: float


class StoredProblems(Struct, frozen=True):
    """The problems that a sidecar had at the Unix time ``at``."""

    at: float
    problems: tuple[ProblemAge, ...]


class EarlierStarts:
    """The starts of the problems from before the restart, by the sidecar's monotonic clock."""

    def __init__(self) -> None:
        self._starts: dict[Key, float] = {}
        self._restored_at = NEVER

    def restore(self, stored: StoredProblems, wall: float, now: float) -> None:
        """Take the stored starts, unless they are over an hour old, or from the future.

        ``wall`` is the Unix time that corresponds to ``now``.
        """
        age = wall - stored.at
        if 0 <= age <= MAX_AGE:
            self._starts = {(each.check, each.peer): now - age - each.seconds for each in stored.problems}
            self._restored_at = now

    def remember(self, present: Mapping[Key, float], wall: float, now: float) -> StoredProblems:
        """Return what to store: the starts of the ``present`` problems, and of those not yet found again."""
        starts = {**present, **self._starts}
        return StoredProblems(wall, tuple(ProblemAge(*key, now - start) for key, start in starts.items()))

    def start_of(self, key: Key, found_at: float) -> float:
        """Return the start of a problem that this process has found at the time ``found_at``."""
        return min(self._starts.get(key, found_at), found_at)

    def keep_only(self, present: Collection[Key], now: float) -> None:
        """Forget the start of each problem that has ended, or that was not found again in time."""
        if now - self._restored_at > _FOUND_WITHIN:
            self._starts = {key: start for key, start in self._starts.items() if key in present}
