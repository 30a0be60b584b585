"""The changes of all sidecars' observations in the last minutes. Each sidecar and its database hold a copy.

Each process of a sidecar adds only to its own stream, with the times of its own monotonic clock. A copy of a
stream knows how far that clock differs from its holder's, so the hosts' clocks need not agree.
"""

from bisect import bisect_right
from collections.abc import Collection, Mapping
from math import inf
from typing import Final, NamedTuple

from raft_exporter.core.observation import SidecarObservation

WINDOW: Final = 900
"""Seconds for which the log keeps a change."""
FRESH: Final = 4.0
"""Seconds for which an observation counts after its sidecar has last confirmed it."""
_DRIFT: Final = 1.0
"""Seconds by which the difference of two clocks must change until a copy follows. Reports vary in delay."""


class LogChange(NamedTuple):
    """From the time ``at`` on, a sidecar has seen something else. None: it was paused, and saw nothing."""

    at: float
    seen: SidecarObservation | None


class LogEntry(NamedTuple):
    """A sidecar's last observation before some time, and whether it was still fresh then."""

    seen: SidecarObservation
    is_fresh: bool


class Stream(NamedTuple):
    """The observations of one process, which has confirmed the last one at the time ``until``."""

    changes: tuple[LogChange, ...]
    until: float
    offset: float = 0.0
    """What the holder of this copy adds to a time of the stream, to get one of its own clock."""

    @property
    def start(self) -> float:
        """The time of the first change, by the holder's clock."""
        return self.changes[0].at + self.offset

    @property
    def end(self) -> float:
        """The time ``until``, by the holder's clock."""
        return self.until + self.offset

    def entry_at(self, time: float) -> LogEntry | None:
        """Return the entry for a time of the holder. None before the first observation."""
        time, confirmed_at = time - self.offset, self.until
        for index in reversed(range(self.count_until(time))):
            change = self.changes[index]
            if change.seen is not None:
                return LogEntry(change.seen, time <= confirmed_at + FRESH)
            confirmed_at = change.at
        return None

    def count_until(self, time: float) -> int:
        """Return the number of the changes up to a time of the stream's own clock."""
        return bisect_right(self.changes, time, key=lambda change: change.at)


class Author(NamedTuple):
    """One process of a node's sidecar. The ``number`` tells it from the other processes of that sidecar."""

    node: str
    number: int


type Streams = Mapping[Author, Stream]
type Row = dict[str, LogEntry]
"""The entry of each node's sidecar at one time."""


class Log:
    """One sidecar's copy of the log."""

    def __init__(self) -> None:
        self.streams: dict[Author, Stream] = {}
        """The oldest stream comes first."""
        self.changed_from = inf
        """The earliest time whose row has changed. The reader resets it."""

    @property
    def start(self) -> float:
        """The time of the oldest change. Infinite for an empty log."""
        return min((stream.start for stream in self.streams.values()), default=inf)

    def add(self, process: Author, seen: SidecarObservation, now: float) -> None:
        """Add an observation of this sidecar."""
        stream = self.streams.get(process) or Stream((), now)
        changes = stream.changes
        if now - stream.until > FRESH:
            changes += (LogChange(stream.until, None),)
        if not changes or changes[-1].seen != seen:
            # The last two changes before the window have the observation with which the window begins.
            changes = (*changes[max(stream.count_until(now - WINDOW) - 2, 0) :], LogChange(now, seen))
        self._put(process, Stream(changes, now))

    def merge(self, streams: Streams, shift: float) -> None:
        """Take the newer streams of another copy. ``shift`` converts a time of its holder to one of ours."""
        for process, theirs in streams.items():
            ours, offset = self.streams.get(process), theirs.offset + shift
            if ours is None or theirs.until > ours.until:
                kept = ours.offset if ours and abs(ours.offset - offset) < _DRIFT else offset
                self._put(process, theirs._replace(offset=kept))

    def forget(self, members: Collection[str], now: float) -> None:
        """Drop the streams that have ended before the window, except for the last one of each member."""
        last = {process.node: process for process in self.streams if process.node in members}
        for process, stream in list(self.streams.items()):
            if stream.end < now - WINDOW and last.get(process.node) != process:
                del self.streams[process]

    def row(self, time: float) -> Row:
        """Return the last observation of each node's sidecar before a time."""
        entries = ((process.node, stream.entry_at(time)) for process, stream in self.streams.items())
        return {node: entry for node, entry in entries if entry}

    def heard(self, now: float) -> frozenset[str]:
        """Return the nodes whose sidecars have a fresh observation."""
        return frozenset(each.node for each, stream in self.streams.items() if now <= stream.end + FRESH)

    def _put(self, process: Author, new: Stream) -> None:
        old, self.streams[process] = self.streams.get(process), new
        if old is None or old.offset != new.offset:
            self.streams = dict(sorted(self.streams.items(), key=lambda item: item[1].start))
            self.changed_from = min(self.changed_from, new.start)
            return
        added = new.changes[new.count_until(old.changes[-1].at) :]
        first = added[0].at + new.offset if added else inf
        self.changed_from = min(self.changed_from, first, old.end + FRESH)
