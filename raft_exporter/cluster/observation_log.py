"""The changes of all sidecars' observations in the last minutes. Each sidecar and its database hold a copy.

Each process of a sidecar adds only to its own stream, with the times of its own monotonic clock. A copy of a
stream knows how far that clock differs from its holder's, so the hosts' clocks need not agree.
"""

from bisect import bisect_right
from collections import Counter
from collections.abc import Collection
from math import inf
from typing import Final, NamedTuple

from msgspec import Struct
from msgspec.structs import replace

from raft_exporter.cluster.observation import (
    MAX_CHANGES,
    MAX_STREAMS,
    LogChange,
    LogExcerpt,
    SidecarObservation,
    StreamExcerpt,
)

WINDOW: Final = 900
"""Seconds for which the log keeps a change."""
FRESH: Final = 4.0
"""Seconds for which an observation counts after its sidecar has last confirmed it."""
_INSTANT: Final = 0.001
"""Seconds between two changes of a stream at least, because its time identifies a change."""
_RECENT: Final = 6.0
"""Seconds for which each report repeats a change. A sidecar that misses more asks for the whole log."""
_MOST_VIEWS: Final = 3000
"""The most views of members in the whole log as it is sent. That keeps a report below its size limit."""
_DRIFT: Final = 1.0
"""Seconds by which the difference of two clocks must change until a copy follows. Reports vary in delay."""


class LogEntry(NamedTuple):
    """A sidecar's last observation before some time, and whether it was still fresh then."""

    seen: SidecarObservation
    is_fresh: bool
    offset: float = 0.0
    """What converts a time in ``seen`` to one of this sidecar's clock."""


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
                return LogEntry(change.seen, time <= confirmed_at + FRESH, self.offset)
            confirmed_at = change.at
        return None

    def count_until(self, time: float) -> int:
        """Return the number of the changes up to a time of the stream's own clock."""
        return bisect_right(self.changes, time, key=lambda change: change.at)


class Author(NamedTuple):
    """One process of a node's sidecar. The ``number`` tells it from the other processes of that sidecar."""

    node: str
    number: int


type Row = dict[str, LogEntry]
"""The entry of each node's sidecar at one time."""


class Log:
    """One sidecar's copy of the log."""

    def __init__(self) -> None:
        self.streams: dict[Author, Stream] = {}
        """The oldest stream comes first."""
        self.changed_from = inf
        """The earliest time whose row has changed. The reader resets it."""
        self.complete: set[str] = set()
        """The nodes whose sidecars have sent their whole log, and of whose changes none was missed since."""

    @property
    def start(self) -> float:
        """The time of the oldest change. Infinite for an empty log."""
        return min((stream.start for stream in self.streams.values()), default=inf)

    def add(self, process: Author, seen: SidecarObservation, now: float) -> None:
        """Add an observation of this sidecar."""
        stream = self.streams.get(process) or Stream((), now)
        changes = stream.changes
        if now - stream.until > FRESH:
            changes += (LogChange(stream.until + _INSTANT, None),)
        if not changes or changes[-1].seen != seen:
            changes += (LogChange(max(now, changes[-1].at + _INSTANT) if changes else now, seen),)
        self._put(process, Stream(changes, max(now, changes[-1].at)))

    def excerpt(self, own: Author | None, now: float, *, is_whole: bool = False) -> LogExcerpt:
        """Return the recent changes, or the whole log. The last change of ``own`` is always included."""
        streams = {
            process: stream
            for process, stream in self.streams.items()
            if process.node and (is_whole or now - stream.end < _RECENT)
        }
        views = sum(
            max(len(each.seen.members) if each.seen else 0 for each in stream.changes) + 1
            for stream in streams.values()
        )
        most = max(_MOST_VIEWS // max(views, 1), 2)
        found = []
        for process, stream in streams.items():
            count = len(stream.changes)
            first = 0 if is_whole else stream.count_until(now - _RECENT - stream.offset)
            first = min(max(first, count - most), count - (process == own))
            after = stream.changes[first - 1].at if first else None
            age = round(now - stream.end, 3)
            found.append(StreamExcerpt(*process, stream.until, age, after, stream.changes[first:]))
        return LogExcerpt(tuple(found), is_whole)

    def merge(self, sender: str, excerpt: LogExcerpt, made_at: float) -> None:
        """Take an excerpt from the sidecar of the node ``sender``. ``made_at`` is a time of this sidecar."""
        for theirs in excerpt.streams:
            process = Author(theirs.node, theirs.process)
            ours = self.streams.get(process)
            has_gap = theirs.after is not None and (ours is None or theirs.after > ours.changes[-1].at)
            if has_gap:
                self.complete.discard(sender)
            if theirs.changes or not (ours is None or has_gap):
                self._put(process, _merged(ours, theirs, made_at))
        if excerpt.is_whole:
            self.complete.add(sender)

    def forget(self, members: Collection[str], now: float) -> None:
        """Drop the streams that have ended before the window, except for the last one of each member."""
        last = {process.node: process for process in self.streams if process.node in members}
        self.complete &= last.keys()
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
        old = self.streams.get(process)
        if old is None or old.offset != new.offset:
            self.streams[process] = new
            by_start = sorted(self.streams.items(), key=lambda item: item[1].start)
            # A sidecar that keeps crashing loses its oldest streams, and not those of the others.
            if len(by_start) > MAX_STREAMS:
                ((node, _),) = Counter(each.node for each in self.streams).most_common(1)
                by_start.remove(next(item for item in by_start if item[0].node == node))
            self.streams, self.changed_from = dict(by_start), min(self.changed_from, new.start)
            return
        if new.changes is not old.changes:
            known = {change.at for change in old.changes}
            first = next((change.at for change in new.changes if change.at not in known), inf)
            self.changed_from = min(self.changed_from, first + new.offset)
            # The last two changes before the window have the observation with which the window begins.
            outdated = max(new.count_until(new.until - WINDOW) - 2, len(new.changes) - MAX_CHANGES, 0)
            new = new._replace(changes=new.changes[outdated:])
        self.streams[process] = new
        if new.until > old.until:
            self.changed_from = min(self.changed_from, old.end + FRESH)


def _merged(ours: Stream | None, theirs: StreamExcerpt, made_at: float) -> Stream:
    """Return a stream with the changes of both copies."""
    offset = made_at - theirs.age - theirs.until
    if ours is None:
        return Stream(theirs.changes, theirs.until, offset)
    changes, known = ours.changes, {change.at for change in ours.changes}
    if added := [change for change in theirs.changes if change.at not in known]:
        changes = tuple(sorted((*changes, *added), key=lambda change: change.at))
    has_drifted = theirs.until > ours.until and abs(ours.offset - offset) >= _DRIFT
    return Stream(changes, max(ours.until, theirs.until), offset if has_drifted else ours.offset)


def only_of(excerpt: LogExcerpt, nodes: Collection[str]) -> LogExcerpt:
    """Return an excerpt with only the observations that the sidecars of some ``nodes`` have made."""
    return replace(excerpt, streams=tuple(each for each in excerpt.streams if each.node in nodes))


class StoredLog(Struct, frozen=True):
    """The log as the database keeps it, with the Unix time ``at`` which it was saved."""

    at: float
    log: LogExcerpt
