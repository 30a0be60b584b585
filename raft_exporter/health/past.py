"""When each condition was true.

Each wait, count and duration is a question to the past, so no check has a timer of its own.
"""

from collections.abc import Iterator, Mapping
from enum import StrEnum, auto
from math import inf
from typing import Final, NamedTuple

from raft_exporter.cluster.observation import Condition, Entries, LocalFault, Sight
from raft_exporter.cluster.observation_log import WINDOW
from raft_exporter.health.checks import BY_NAME
from raft_exporter.health.moment.faults import STOPPED, Kind
from raft_exporter.health.moment.moment import ClusterMoment
from raft_exporter.health.moment.writes import DOUBTS, WORKING, Work

SETTLED: Final = 20
"""Seconds without a fault after which the next one begins a new episode."""
_OLD: Final = 600
"""Seconds after which a fault's age becomes part of the observations, before the log forgets its start."""
_IN_TRANSIT: Final = 2
"""Seconds by which the sidecars' times for one start can differ."""
_FORGOTTEN: Final = 86_400
"""Seconds after which even the last time of a condition is forgotten."""


class Topic(StrEnum):
    """What a condition is about. Each ``Work``, ``Obstacle``, ``Sign`` and ``Symptom`` is a topic too."""

    UNSEEN = auto()
    """No sidecar has observed anything. The faults from before count as going on."""
    WORKING = auto()
    ASSUMED = auto()
    """Writes work, but nothing proves it."""
    PROBED = auto()
    """A write probe has a result."""
    BAD = auto()
    """Writes are slow or blocked."""
    INTERRUPTED = auto()
    """Writes are blocked, or pause for some seconds."""
    IN_DOUBT = auto()
    UNPROVEN = auto()
    AT_RISK = auto()
    LEADS = auto()
    WELL = auto()
    OUT = auto()
    """The cluster can't rely on the member."""
    STOPPED = auto()
    RESTARTED = auto()
    """Its process has just ended, which it may have survived without a fault."""
    LAGS = auto()
    BEHIND_LINK = auto()
    """A failed link explains the member's fault."""
    LINK_FAILS = auto()
    MUTED = auto()
    PAGED = auto()
    """A page about writes is open. With the subject ``STEADY``, it is not one about recurring outages."""


STEADY: Final = "steady"


class TimeSpan(NamedTuple):
    """The seconds from ``start`` up to ``end``, which is infinite while the condition is true."""

    start: float
    end: float = inf


class Trace(NamedTuple):
    """The times in which one condition was true, as seen at the time ``now``."""

    spans: tuple[TimeSpan, ...]
    now: float

    @property
    def start(self) -> float:
        """When the condition was first true. Infinite if it never was."""
        return self.spans[0].start if self.spans else inf

    @property
    def end(self) -> float:
        """When the condition was last true."""
        return min(self.spans[-1].end, self.now) if self.spans else -inf

    @property
    def calm(self) -> float:
        """The seconds since the condition was last true."""
        return self.now - self.end

    @property
    def is_true(self) -> bool:
        """Whether the condition is true now."""
        return bool(self.spans) and self.spans[-1].end == inf

    @property
    def lasted(self) -> float:
        """The seconds for which the condition has been true without a break."""
        return self.now - self.spans[-1].start if self.is_true else 0.0

    @property
    def lengths(self) -> list[float]:
        """The seconds of each time in which the condition was true."""
        return [min(end, self.now) - start for start, end in self.spans]

    @property
    def total(self) -> float:
        """All seconds in which the condition was true."""
        return sum(self.lengths)

    def since(self, time: float) -> Trace:
        """Return the part after a time."""
        return Trace(
            tuple(TimeSpan(max(start, time), end) for start, end in self.spans if end > time), self.now
        )

    def last(self, seconds: float) -> Trace:
        """Return the part in the last ``seconds``."""
        return self.since(self.now - seconds)

    def earlier(self, seconds: float) -> Trace:
        """Return the times with earlier starts, for a condition that shows only after ``seconds``."""
        ends = (-inf, *(end for _, end in self.spans))
        pairs = zip(self.spans, ends, strict=False)
        return Trace(
            tuple(TimeSpan(max(start - seconds, before), end) for (start, end), before in pairs), self.now
        )

    def episode(self, gap: float = SETTLED) -> Trace:
        """Return the latest times that follow each other within ``gap`` seconds."""
        first = len(self.spans) - 1
        while first > 0 and self.spans[first].start - self.spans[first - 1].end < gap:
            first -= 1
        return Trace(self.spans[first:], self.now)

    def overlapping(self, other: Trace) -> Trace:
        """Return the times in which the ``other`` condition was true at least once."""
        return Trace(tuple(span for span in self.spans if other.since(span.start).start < span.end), self.now)

    def at_least(self, seconds: float) -> Trace:
        """Return only the times that have lasted so long."""
        pairs = zip(self.spans, self.lengths, strict=True)
        return Trace(tuple(span for span, length in pairs if length >= seconds), self.now)


class Past(NamedTuple):
    """All conditions up to the second ``now``. The first observation is from the second ``began``."""

    began: int
    now: int
    spans: Mapping[Condition, tuple[TimeSpan, ...]] = frozendict()
    true: frozenset[Condition] = frozenset()

    def of(self, topic: str, subject: str = "") -> Trace:
        """Return when a condition was true."""
        return Trace(self.spans.get((topic, subject), ()), self.now)

    def then(self, true: frozenset[Condition], began: Mapping[Condition, float]) -> Past:
        """Return the past one second later. ``began`` has the known starts of old ``true`` conditions."""
        now = self.now + 1
        if (Topic.UNSEEN, "") in true:
            if not self.spans:
                return Past(now + 1, now)
            true |= {key for key in self.true if _outlives_log(key)}
        earlier = {
            key: at for key, at in began.items() if key in true and at < self.start_of(key) - _IN_TRANSIT
        }
        if true == self.true and not earlier:
            return self._replace(now=now)
        spans = {
            key: _recent(each, now) for key, each in self.spans.items() if each[-1].end > now - _FORGOTTEN
        }
        for key in self.true - true:
            spans[key] = (*spans[key][:-1], TimeSpan(spans[key][-1].start, now))
        for key in true - self.true:
            spans[key] = (*spans.get(key, ()), TimeSpan(now))
        for key, at in earlier.items():
            spans[key] = (*(span for span in spans[key] if span.end < at), TimeSpan(round(at)))
        return Past(self.began, now, spans, true)

    def start_of(self, key: Condition) -> float:
        """Return since when a condition has been true. For any other one, that is the next second."""
        return self.spans[key][-1].start if key in self.true else self.now + 1

    @property
    def old_starts(self) -> tuple[tuple[str, str, float], ...]:
        """The topic, the subject and the start of each fault whose start the log will soon forget."""
        starts = ((*key, self.start_of(key)) for key in self.true if _outlives_log(key))
        return tuple(sorted(each for each in starts if self.now - each[2] >= _OLD))


def _outlives_log(key: Condition) -> bool:
    """Return whether the start of a condition matters: for the age of a problem, or for the restart time."""
    return (
        key[0] in {Work.BLOCKED, Topic.INTERRUPTED, Topic.IN_DOUBT, Topic.AT_RISK, Topic.OUT}
        or key[0] in BY_NAME
    )


def _recent(spans: tuple[TimeSpan, ...], now: int) -> tuple[TimeSpan, ...]:
    return tuple(span for span in spans if span.end > now - WINDOW) or spans[-1:]


def kind_topic(kind: Kind) -> str:
    """Return the topic of the condition that a member has a kind of fault."""
    return f"member {kind}"


def link_subject(link: tuple[str, str]) -> str:
    """Return the subject of the condition that a link fails."""
    return " ".join(link)


def local_condition(node: str, fault: LocalFault) -> Condition:
    """Return the condition that the sidecar of a node sees a fault, whatever its cause."""
    return fault.check, f"{node} {fault.peer} {fault.attempt}"


def conditions_of(moment: ClusterMoment) -> frozenset[Condition]:
    """Return all that is true in one second."""
    witnesses = moment.witnesses
    local = (
        local_condition(node, fault)
        for node, entry in witnesses.row.items()
        for fault in entry.seen.faults
        if entry.is_fresh
    )
    muted = (peer for seen in witnesses.seen.values() for peer in seen.overridden | seen.in_maintenance)
    return frozenset(
        (
            *((topic, "") for topic in _of_cluster(moment)),
            *(_of_members(moment) if moment.is_proven else ()),
            *((sign, peer) for peer, sign in witnesses.signs),
            *((Topic.MUTED, peer) for peer in muted),
            *local,
        )
    )


def _of_cluster(moment: ClusterMoment) -> Iterator[str]:
    if not moment.witnesses.seen:
        yield Topic.UNSEEN
        return
    work, obstacle = moment.writes.work, moment.writes.obstacle
    is_leader_silent = moment.sights.get(moment.leader or "") is Sight.SUSPECT
    topics = {
        work: True,
        obstacle or "": obstacle is not None,
        Topic.WORKING: work in WORKING,
        Topic.ASSUMED: moment.writes.is_assumed,
        Topic.PROBED: bool(moment.probes),
        Topic.BAD: work in {Work.SLOW, Work.BLOCKED},
        Topic.INTERRUPTED: work is Work.BLOCKED or moment.writes.is_hesitating or is_leader_silent,
        Topic.IN_DOUBT: work is Work.BLOCKED or obstacle in DOUBTS,
        Topic.UNPROVEN: not moment.is_proven,
        Topic.AT_RISK: work is not Work.BLOCKED and moment.is_at_risk,
    }
    yield from (topic for topic, is_true in topics.items() if is_true)


def _of_members(moment: ClusterMoment) -> Iterator[Condition]:
    if moment.leader:
        yield Topic.LEADS, moment.leader
    yield from ((Topic.WELL, peer) for peer, sight in moment.sights.items() if sight is Sight.WELL)
    yield from ((Topic.LINK_FAILS, link_subject(link)) for link in moment.broken)
    for peer in moment.sights:
        views = moment.witnesses.views_of(peer).values()
        if any(view.has_just_stopped for view in views):
            yield Topic.RESTARTED, peer
        if any(view.entries is Entries.LAGS for view in views):
            yield Topic.LAGS, peer
    for peer, fault in moment.faults.items():
        yield Topic.OUT, peer
        yield kind_topic(fault.kind), peer
        if fault.kind in STOPPED or fault.kind is Kind.LEFT:
            yield Topic.STOPPED, peer
        if fault.is_behind_link:
            yield Topic.BEHIND_LINK, peer
