"""The limits of the log of observations in a report.

One function decides for both directions. The sender leaves out what exceeds a limit, and the reader refuses
a log from which the sender should have left out something. So a reader never refuses what a sidecar sends,
even if that sidecar passes on the observations of others.
"""

from collections.abc import Iterable
from itertools import islice, pairwise
from typing import Final

from msgspec.structs import replace

from raft_exporter.cluster.limits import MAX_ADDRESS, MAX_COUNT, MAX_ENTRIES, MAX_ID, MAX_VOTERS
from raft_exporter.cluster.observation import (
    MAX_AGE,
    UNNAMED,
    LocalFault,
    LogChange,
    LogExcerpt,
    Position,
    SidecarObservation,
    StreamExcerpt,
)
from raft_exporter.runtime.text import is_text

_MAX_SEATS: Final = 2 * MAX_VOTERS
"""The most voters and vacancies in one observation."""


def within_limits(excerpt: LogExcerpt) -> LogExcerpt:
    """Return an excerpt without the parts that a reader would refuse."""
    streams = (
        replace(stream, changes=_changes(stream))
        for stream in excerpt.streams
        if is_text(stream.node, MAX_ID)
    )
    return replace(excerpt, streams=tuple(streams))


def is_valid(excerpt: LogExcerpt) -> bool:
    """Return whether a received excerpt is within the limits, and has its changes in their order."""
    pairs = (pair for stream in excerpt.streams for pair in pairwise(stream.changes))
    return all(earlier.at < later.at for earlier, later in pairs) and within_limits(excerpt) == excerpt


def _changes(stream: StreamExcerpt) -> tuple[LogChange, ...]:
    return tuple(
        LogChange(change.at, change.seen and _observation(change.seen, change.at))
        for change in stream.changes
        if 0 <= stream.until - change.at <= MAX_AGE
    )


def _observation(seen: SidecarObservation, at: float) -> SidecarObservation:
    """Return an observation from the time ``at`` without its invalid parts.

    It has all members or none, because a reader would count the wrong majority with only some of them.
    """
    seats = sum(view.seat is not Position.NON_VOTER for view in seen.members.values())
    are_few = len(seen.members) <= MAX_ENTRIES and seats <= _MAX_SEATS
    signs = ((peer, sign) for peer, sign in seen.signs if _is_name(peer) and _is_name(sign))
    began = (
        (topic, subject, start)
        for topic, subject, start in seen.began
        if _is_name(topic) and _is_name(subject, MAX_ADDRESS) and at - start <= MAX_AGE
    )
    return replace(
        seen,
        members=seen.members if are_few and _ids(seen.members) == seen.members.keys() else frozendict(),
        hears=_ids(seen.hears),
        leader=seen.leader if _is_name(seen.leader or "") else UNNAMED,
        term=min(seen.term, MAX_COUNT),
        signs=frozenset(islice(signs, MAX_ENTRIES)),
        faults=frozenset(map(_fault, islice(filter(_has_valid_peer, seen.faults), MAX_ENTRIES))),
        overridden=_ids(seen.overridden),
        in_maintenance=_ids(seen.in_maintenance),
        began=tuple(islice(began, MAX_ENTRIES)),
    )


def _has_valid_peer(fault: LocalFault) -> bool:
    return _is_name(fault.peer)


def _fault(fault: LocalFault) -> LocalFault:
    return replace(fault, wait=min(max(fault.wait, 0.0), MAX_AGE))


def _ids(peers: Iterable[str]) -> frozenset[str]:
    return frozenset([peer for peer in peers if is_text(peer, MAX_ID)][:MAX_ENTRIES])


def _is_name(text: str, limit: int = MAX_ID) -> bool:
    return not text or is_text(text, limit)
