"""Says how long a voter must keep up after a time out of action, before a restart may rely on it.

A voter's standing describes one moment. A follower whose disk hangs for 12 s of each 18 s counts in the other
6 s, and ``safe-to-restart --wait`` would find them. So the advice reads the gaps of each voter from the past.
A gap is either a restart or a dropout. A restart is routine, so it costs only a few seconds.
"""

from collections.abc import Iterator, Mapping, Sequence
from itertools import permutations, starmap
from math import ceil
from typing import Final, NamedTuple

from raft_exporter.cluster.observation import Symptom
from raft_exporter.health.history.write_periods import union
from raft_exporter.health.moment.faults import Kind
from raft_exporter.health.moment.link_diagnosis import DirectedLink, diagnosis_of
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
_ELECTED_IN: Final = 20.0
"""Seconds after the leader's stop until each voter follows its successor. An election can take 15 s."""
_LEARNS_IN: Final = 5.0
"""Seconds after an election until the report of each voter's sidecar names the new leader."""
_LINK_FAILS: Final = 5
"""Seconds from which a failed link is a gap. The sidecars notice a stop or a start at different moments."""
_APPLIES_IN: Final = 50
"""Seconds from which a state machine without progress is a gap. Telemetry reports progress late."""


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

    A gap is a restart only if the process is known to have ended: a silent host may only be cut off.
    """
    stops, links = _stops(past, peer), _failed_links(past, peer, voters)
    traces = (*stops, *links, *_other_faults(past, peer, voters))
    spans = union(
        (start, end + AFTER_RESTART) for each in traces for start, end in each.last(_REMEMBERED).spans
    )
    gaps: list[Gap] = []
    for start, end in spans:
        has_stopped = any(stop.since(start).start < end for stop in stops)
        rejoins = any(stop.since(start - _REJOINS_IN).start < start for stop in stops)
        is_blocked = any(link.since(start).start < end for link in links)
        is_restart = (
            has_stopped or rejoins or _may_be_starting(past, peer, TimeSpan(start, end))
        ) and not is_blocked
        if is_restart and rejoins and not has_stopped and gaps:
            gaps.pop()
        gaps.append(Gap(min(end - AFTER_RESTART, past.now), is_restart))
    return gaps


def _may_be_starting(past: Past, peer: str, gap: TimeSpan) -> bool:
    """Return whether a gap began before the log had seen the voter work, as when the whole cluster starts.

    A voter that answers may still need some time to find the leader, and to catch up.
    """
    well, steps = past.of(Topic.WELL, peer), (Kind.CUT_OFF, Kind.CATCHING_UP)
    joins = any(past.of(kind_topic(kind), peer).start == gap.start for kind in steps)
    keeps_answering = not any(gap.start <= span.end < gap.end for span in well.spans)
    return past.now - _REMEMBERED < gap.start <= well.start + (_LEARNS_IN if joins and keeps_answering else 0)


def _stops(past: Past, peer: str) -> list[Trace]:
    """Return when a voter's process had ended. A link that keeps rejecting probes only looks like that."""
    restarts, target = past.of(Topic.RESTARTED, peer), link_subject(("", peer))
    links = [past.of(*key) for key in past.spans if key[0] == Topic.LINK_FAILS and key[1].endswith(target)]
    lasting = (each for link in links for each in (link.at_least(_LINK_FAILS), link.since(past.now)))
    rejected = {span for link in lasting for span in restarts.overlapping(link).spans}
    quick = Trace(tuple(span for span in restarts.spans if span not in rejected), past.now)
    return [quick, *(past.of(kind_topic(kind), peer) for kind in (Kind.DOWN, Kind.LEFT))]


def _failures(past: Past, link: DirectedLink) -> Trace:
    return past.of(Topic.LINK_FAILS, link_subject(link)).at_least(_LINK_FAILS)


def _other_faults(past: Past, peer: str, voters: Sequence[str]) -> Iterator[Trace]:
    """Yield when a voter was out of action, other than by a failed link. That it crashes often is no gap."""
    yield from (past.of(kind_topic(kind), peer) for kind in Kind if kind not in {Kind.CRASHES, Kind.CUT_OFF})
    yield _cut_off(past, peer, voters)
    yield past.of(Topic.LAGS, peer)
    yield past.of(Symptom.NOT_APPLYING, peer).at_least(_APPLIES_IN)
    # While no group of sidecars could judge an outage, each voter may have been out of action.
    yield past.of(Topic.UNPROVEN).at_least(_LINK_FAILS).overlapping(past.of(Work.BLOCKED))
    # The same holds while no sidecar has observed anything, as when the only running one was paused.
    yield past.of(Topic.UNSEEN).at_least(_LINK_FAILS)


def _failed_links(past: Past, peer: str, voters: Sequence[str]) -> list[Trace]:
    """Return when a link between a voter and another one failed, unless the other one was at fault."""

    def is_at_fault(span: TimeSpan) -> bool:
        at = (span.start + min(span.end, past.now)) / 2
        running = {each for each in voters if past.of(Topic.WELL, each).since(at).start == at}
        links = starmap(DirectedLink, permutations(running, 2))
        failed = {link for link in links if _failures(past, link).since(at).start == at}
        return peer in diagnosis_of(running, failed).suspects

    own = (link for other in voters for link in (DirectedLink(peer, other), DirectedLink(other, peer)))
    return [Trace(tuple(filter(is_at_fault, _failures(past, link).spans)), past.now) for link in own]


def _cut_off(past: Past, peer: str, voters: Sequence[str]) -> Trace:
    """Return when a voter did not follow the leader, except while the cluster was changing its leader.

    The voters learn of a new leader one after the other. The signs of a change are a new leader, and the stop
    of another voter.
    """
    changes = [at for each in voters for span in past.of(Topic.LEADS, each).spans for at in span]
    of_others = (stop for each in voters if each != peer for stop in _stops(past, each))
    stops = [span for stop in of_others for span in stop.spans]

    def awaits_election(span: TimeSpan) -> bool:
        start, end = span.start + _LEARNS_IN, min(span.end, past.now)
        follows_change = any(end - _LEARNS_IN <= at <= start for at in changes)
        return follows_change or any(stop.start <= start and end - _ELECTED_IN < stop.end for stop in stops)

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
    """Return how often a voter has restarted together with another one, or 0 if they failed together once.

    Voters that keep crashing together have equal numbers of restarts, as in rolling restarts. But a rolling
    restart waits for ``AFTER_RESTART`` seconds between two voters.
    """
    others = [gap.ended for other, gaps in history.items() if other != peer for gap in gaps]
    joint = [gap for gap in history[peer] if any(abs(gap.ended - other) < AFTER_RESTART for other in others)]
    return sum(gap.is_restart for gap in joint) if len(joint) > 1 else 0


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
