"""The changes of all sidecars' observations in the last minutes. Each sidecar and its database hold a copy.

Each process of a sidecar adds only to its own stream, with the times of its own monotonic clock. A copy of a
stream knows how far that clock differs from its holder's, so the hosts' clocks need not agree.
"""

from bisect import bisect_right
from collections import Counter
from collections.abc import Callable, Collection
from math import inf
from typing import Final, NamedTuple

from msgspec import Struct
from msgspec.structs import replace

from raft_exporter.cluster.observation import (
    MAX_AGE,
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
_ENTRIES_OF_NODE: Final = 30_000
"""The most entries that the log keeps of all processes of one node. That limits the memory."""
_ENTRIES_OF_EXCERPT: Final = 12_000
"""The most entries in a report or in the database. With UUIDs as ids, these are about 500 kB."""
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
        found = []
        for process, stream in self.streams.items():
            if process.node and (is_whole or now - stream.end < _RECENT):
                # The offset of a copy can be up to a second too large, so its end can be in the future.
                age = min(max(round(now - stream.end, 3), 0.0), MAX_AGE)
                whole = StreamExcerpt(*process, stream.until, age, changes=stream.changes)
                recent = len(stream.changes) - stream.count_until(now - _RECENT - stream.offset)
                found.append(whole if is_whole else _last(whole, max(recent, int(process == own))))
        excerpt, node = LogExcerpt(tuple(found), is_whole), own.node if own else ""
        return newest_of(excerpt, node, _ENTRIES_OF_EXCERPT, lambda change: change.entries)

    def merge(self, sender: str, excerpt: LogExcerpt, made_at: float) -> None:
        """Take an excerpt from the sidecar of the node ``sender``. ``made_at`` is a time of this sidecar."""
        for theirs in excerpt.streams:
            process = Author(theirs.node, theirs.process)
            ours = self.streams.get(process)
            if ours is None and theirs.node != sender and self._is_full():
                continue
            has_gap = theirs.after is not None and (ours is None or theirs.after > ours.changes[-1].at)
            if has_gap:
                self.complete.discard(sender)
            # Across a gap, our last observation would seem confirmed for all the time that we have missed.
            may_skip_gap = ours is None or excerpt.is_whole
            if (theirs.changes and may_skip_gap) or not (ours is None or has_gap):
                self._put(process, _merged(ours, theirs, made_at))
        if excerpt.is_whole:
            self.complete.add(sender)

    def forget(self, members: Collection[str], now: float) -> None:
        """Drop the streams that have ended before the window, except for the last one of each member."""
        last = {process.node: process for process in self._by_end() if process.node in members}
        self.complete &= last.keys()
        for process, stream in list(self.streams.items()):
            if stream.end < now - WINDOW and last.get(process.node) != process:
                del self.streams[process]

    def row(self, time: float) -> Row:
        """Return the last observation of each node's sidecar before a time.

        A fresh one takes precedence. After a wrong system clock, the streams from the database can seem
        newer than that of the process that runs.
        """
        row: Row = {}
        for process, stream in self.streams.items():
            entry, other = stream.entry_at(time), row.get(process.node)
            if entry and (entry.is_fresh or other is None or not other.is_fresh):
                row[process.node] = entry
        return row

    def heard(self, now: float) -> frozenset[str]:
        """Return the nodes whose sidecars have a fresh observation."""
        return frozenset(each.node for each, stream in self.streams.items() if now <= stream.end + FRESH)

    def _is_full(self) -> bool:
        """Return whether a further stream would displace the only one of a node."""
        return len({process.node for process in self.streams}) >= MAX_STREAMS

    def _by_end(self) -> list[Author]:
        return sorted(self.streams, key=lambda process: self.streams[process].end)

    def _put(self, process: Author, new: Stream) -> None:
        old = self.streams.get(process)
        self.streams[process] = new
        self.changed_from = min(self.changed_from, _first_difference(old, new))
        if old is None or old.changes is not new.changes or old.offset != new.offset:
            self._trim(process.node)
            self.streams = dict(sorted(self.streams.items(), key=lambda item: item[1].start))

    def _trim(self, node: str) -> None:
        """Drop the oldest changes of a node. A sidecar that floods the log displaces only its own past."""
        if len(self.streams) > MAX_STREAMS:
            counts = Counter(process.node for process in self.streams)
            del self.streams[max(self._by_end(), key=lambda process: counts[process.node])]
        room = _ENTRIES_OF_NODE
        for process in (each for each in reversed(self._by_end()) if each.node == node):
            stream = self.streams[process]
            # The last two changes before the window have the observation with which the window begins.
            first = max(stream.count_until(stream.until - WINDOW) - 2, len(stream.changes) - MAX_CHANGES, 0)
            kept = 0
            for change in reversed(stream.changes[first:]):
                room -= change.entries
                kept += room >= 0
            if kept:
                self.streams[process] = stream._replace(changes=stream.changes[-kept:])
            else:
                del self.streams[process]


def _first_difference(old: Stream | None, new: Stream) -> float:
    """Return the holder's earliest time whose row is outdated by a new copy of a stream.

    A new offset counts only from the end of the stream on, because playing the whole window again is costly.
    """
    if old is None:
        return new.start
    times = [old.end + FRESH] if new.until > old.until else []
    if new.offset != old.offset:
        times += old.end, new.end
    if new.changes is not old.changes:
        known = {change.at for change in old.changes}
        times += (change.at + new.offset for change in new.changes if change.at not in known)
    return min(times, default=inf)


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


def newest_of(excerpt: LogExcerpt, own: str, room: int, size: Callable[[LogChange], int]) -> LogExcerpt:
    """Return an excerpt with as many changes as fit into ``room``, by the ``size`` of each.

    The present comes before the past: first the last changes of the node ``own``, then the last change of
    each other stream, and then all other changes, newest first.
    """
    ranked = []
    for number, stream in enumerate(excerpt.streams):
        for place, change in enumerate(reversed(stream.changes)):
            rank = 2 if place else int(stream.node != own)
            ranked.append((rank, stream.age + (stream.until - change.at), place, number, size(change)))
    kept: Counter[int] = Counter()
    for *_, number, needed in sorted(ranked):
        room -= needed
        kept[number] += room >= 0
    streams = (_last(stream, kept[number]) for number, stream in enumerate(excerpt.streams))
    return excerpt if room >= 0 else replace(excerpt, streams=tuple(streams))


def _last(stream: StreamExcerpt, count: int) -> StreamExcerpt:
    """Return an excerpt with only the last ``count`` changes of another one."""
    first = len(stream.changes) - count
    if not first:
        return stream
    return replace(stream, after=stream.changes[first - 1].at, changes=stream.changes[first:])


class StoredLog(Struct, frozen=True):
    """The log as the database keeps it, with the Unix time ``at`` which it was saved."""

    at: float
    log: LogExcerpt
