"""Says how long a voter must keep up after a time out of action, before a restart may rely on it.

A voter's standing describes one moment. A follower whose disk hangs for 12 s of each 18 s counts in the other
6 s, and ``safe-to-restart --wait`` would find them. So the advice reads the gaps of each voter from the past.
A gap is either a restart or a dropout. A restart is routine, so it costs only a few seconds.
"""

from collections.abc import Iterator, Mapping, Sequence
from math import ceil
from typing import Final, NamedTuple

from raft_exporter.health.history.write_periods import union
from raft_exporter.health.moment.faults import Kind
from raft_exporter.health.moment.writes import Work
from raft_exporter.health.past import Past, TimeSpan, Topic, Trace, kind_topic, link_subject

AFTER_RESTART: Final = 3.0
"""Seconds for which a voter must keep up after a restart. A shorter good moment does not end a gap."""
AFTER_DROPOUT: Final = 30.0
"""Seconds for which a voter must keep up after a dropout."""
AFTER_MANY: Final = 90.0
"""Seconds for which a voter must keep up after ``MANY`` dropouts within ``WITHIN`` seconds."""
MANY: Final = 3
WITHIN: Final = 300.0
_REMEMBERED: Final = 600.0
"""Seconds for which a gap is remembered. That covers a rolling restart with reboots."""
_REJOINS_IN: Final = 15.0
"""Seconds after a server's start in which a further gap still belongs to that restart.

The leader waits for up to 10 s before it sends to a failed follower again. So a restarted voter can count at
first, and then fall behind.
"""
_LEARNS_IN: Final = 5.0
"""Seconds after an election until the report of each voter's sidecar names the new leader."""
_LINK_FAILS: Final = 5
"""Seconds from which a failed link is a gap. The sidecars notice a stop or a start at different moments."""


class Gap(NamedTuple):
    """A time in which the cluster could not rely on a voter. It lasted until ``ended``, or still lasts."""

    ended: float
    is_restart: bool


class Probation(NamedTuple):
    """A voter must keep up for ``seconds``, which it has done at the time ``until``."""

    until: float
    seconds: float


def probations(past: Past, voters: Sequence[str]) -> dict[str, Probation]:
    """Return the ``voters`` that have not kept up for long enough."""
    history = {peer: gaps_of(past, peer, voters) for peer in voters}
    restarts = {peer: sum(gap.is_restart for gap in gaps) for peer, gaps in history.items()}
    found = {}
    for peer, gaps in history.items():
        crashes = _crashes(restarts[peer], [count for other, count in restarts.items() if other != peer])
        longest = max(_probations(gaps, max(crashes, _joint_crashes(history, peer))), default=None)
        if longest and longest.until > past.now:
            found[peer] = longest
    return found


def gaps_of(past: Past, peer: str, voters: Sequence[str]) -> list[Gap]:
    """Return the recent gaps of one of the ``voters``, the oldest first.

    While no group of sidecars could judge an outage, each voter may have been out of action. That a voter has
    crashed often is no gap.
    """
    stops = [past.of(topic, peer) for topic in (Topic.STOPPED, Topic.RESTARTED)]
    faults = [past.of(kind_topic(kind), peer) for kind in Kind if kind not in {Kind.CRASHES, Kind.CUT_OFF}]
    links = [past.of(Topic.LINK_FAILS, link_subject((other, peer))).at_least(_LINK_FAILS) for other in voters]
    unjudged = past.of(Topic.UNPROVEN).at_least(_LINK_FAILS).overlapping(past.of(Work.BLOCKED))
    traces = (*stops, *faults, *links, unjudged, past.of(Topic.LAGS, peer), _cut_off(past, peer, voters))
    spans = union(
        (start, end + AFTER_RESTART) for each in traces for start, end in each.last(_REMEMBERED).spans
    )
    gaps: list[Gap] = []
    for start, end in spans:
        has_stopped = any(stop.since(start).start < end for stop in stops)
        rejoins = any(stop.since(start - _REJOINS_IN).start < start for stop in stops)
        # A voter that the log has never seen working may be starting, like the sidecars.
        starts = past.of(Topic.WELL, peer).start >= start - _LEARNS_IN
        if rejoins and not has_stopped and gaps:
            gaps.pop()
        gaps.append(Gap(min(end - AFTER_RESTART, past.now), has_stopped or rejoins or starts))
    return gaps


def _cut_off(past: Past, peer: str, voters: Sequence[str]) -> Trace:
    """Return when a voter did not follow the leader. The voters learn of a new leader one after the other."""
    changes = [at for each in voters for span in past.of(Topic.LEADS, each).spans for at in span]

    def awaits_election(span: TimeSpan) -> bool:
        return any(
            abs(span.start - at) <= _LEARNS_IN and min(span.end, past.now) - at <= _LEARNS_IN
            for at in changes
        )

    spans = past.of(kind_topic(Kind.CUT_OFF), peer).spans
    return Trace(tuple(span for span in spans if not awaits_election(span)), past.now)


def _crashes(restarts: int, of_others: Sequence[int]) -> int:
    """Return how many ``restarts`` of a voter were crashes, given the restarts of each other voter.

    A rolling restart stops each voter once, so a voter can be one restart ahead of the others, but not two.
    The others count with their average, because all sidecars can miss a restart of under half a second.
    """
    rounds = ceil(sum(of_others) / max(len(of_others), 1))
    return restarts - rounds if restarts > rounds + 1 else 0


def _joint_crashes(history: Mapping[str, Sequence[Gap]], peer: str) -> int:
    """Return how often a voter has restarted together with another one, or 0 if that happened only once.

    Voters that keep crashing together have equal numbers of restarts, as in rolling restarts. But a rolling
    restart waits for ``AFTER_RESTART`` seconds between two voters.
    """
    others = [gap.ended for other, gaps in history.items() if other != peer for gap in gaps if gap.is_restart]
    own = (gap.ended for gap in history.get(peer, ()) if gap.is_restart)
    joint = sum(any(abs(ended - other) < AFTER_RESTART for other in others) for ended in own)
    return joint if joint > 1 else 0


def _probations(gaps: Sequence[Gap], crashes: int) -> Iterator[Probation]:
    """Yield the probation that follows each gap of one voter. Its last ``crashes`` restarts are dropouts."""
    latest_restarts = [gap for gap in reversed(gaps) if gap.is_restart]
    dropouts = [*(gap for gap in gaps if not gap.is_restart), *latest_restarts[:crashes]]
    for gap in gaps:
        seconds = AFTER_RESTART
        if gap in dropouts:
            recent = sum(0 <= gap.ended - other.ended < WITHIN for other in dropouts)
            seconds = AFTER_MANY if recent >= MANY else AFTER_DROPOUT
        yield Probation(gap.ended + seconds, seconds)
