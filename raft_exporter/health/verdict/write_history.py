"""Records when writes worked, and when they were blocked. For all other times, that is unknown.

Each sidecar turns its verdicts into samples, and joins the samples into periods. It also keeps the more exact
periods that the observer or the write probes have measured. :func:`impact` combines the periods of all
sidecars for the incident report.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable, Sequence
from typing import Final, NamedTuple, TypeAlias

from msgspec import Struct

from raft_exporter.cluster.state import ClusterState
from raft_exporter.health.checks.leader import LEADER_UNRESPONSIVE, RECURRING, SHORT_LIVED
from raft_exporter.health.checks.needs import unheard_main_loops
from raft_exporter.health.problems.problem import Problem
from raft_exporter.health.verdict.verdict import Verdict
from raft_exporter.health.verdict.write_meter import Measurement

Span: TypeAlias = tuple[float, float]
"""The start and the end of a period, as Unix times."""

MAX_PERIODS: Final = 1000
SAMPLE_INTERVAL: Final = 2.0
"""Seconds between two samples while nothing is wrong."""
MAX_GAP: Final = 2 * SAMPLE_INTERVAL
"""The longest gap between two samples, in seconds, that does not interrupt a period."""
_PRECISION: Final = 1.5
"""Seconds by which a measured period of blocked writes can end before the writes really work again."""
_UNNOTICED: Final = 8.0
"""The longest delay, in seconds, until all sidecars know that the leader has stopped serving clients.

A sidecar tests with a request every 5 s whether the leader serves clients.
"""


class WritePeriod(Struct, frozen=True):
    """Between these Unix times, a sidecar had evidence that writes ``work``, or that they are blocked."""

    start: float
    end: float
    work: bool


class WriteSample(NamedTuple):
    """What the sidecars' verdict at the time ``at`` proves: writes ``work``, fail, or None if unknown."""

    at: float
    work: bool | None
    age: float = 0.0
    """For a sample of blocked writes: how many seconds before ``at`` the outage may already have ended.

    A problem keeps firing for a moment after its fault has ended. So the sample proves blocked writes only
    until ``at - age``.
    """
    doubt: float = 0.0
    """How many seconds before ``at`` an outage may have begun, according to a firing or pending problem.

    An outage is detected with a delay, so the samples from those seconds may wrongly say that writes worked.
    :meth:`WriteHistory.add` removes those seconds from the periods of working writes.
    """


def sample_of(state: ClusterState, verdict: Verdict, now: float, *, sees_leader: bool) -> WriteSample:
    """Return what the sidecars' verdict proves about the writes at the time ``now``.

    ``sees_leader`` is whether this sidecar knows what the leader's sidecar detects. If it does not, only new
    commits prove that writes work.
    """
    limits = state.thresholds
    problems = (*verdict.problems, *verdict.pending)
    outages = (
        problem for problem in problems if problem.check.affects_writes and problem.cause is not RECURRING
    )
    doubt = max((now - _earliest_start(outage, problems) for outage in outages), default=0.0)
    if verdict.probes.can_tell and verdict.writes is not True:
        # Writes may be blocked, and the write probes have results. The probes measure the start and the end
        # of an outage more exactly than the verdict does, so record this sample as unknown.
        return WriteSample(now, None, doubt=doubt)
    if verdict.vote.leader and any(problem.cause is SHORT_LIVED for problem in problems):
        # New leaders have kept failing within seconds, and there is a leader again. The problem keeps firing
        # until that leader has stayed for a while, although it may already accept writes. So it is unknown
        # whether writes work.
        return WriteSample(now, None, doubt=doubt)
    if verdict.has_leader is False:
        return WriteSample(now, False, limits.suspect_after, doubt)
    if verdict.writes is False:
        return WriteSample(now, False, limits.heartbeat_timeout + limits.gone_after, doubt)
    sees_work = sees_leader and not _hides_main_loop(state, verdict.leader, now)
    has_evidence = sees_work or now - state.node.committed_at < MAX_GAP
    is_proven = verdict.writes and has_evidence and not state.has_just_woken(now)
    return WriteSample(now, True if is_proven else None, doubt=doubt)


def _hides_main_loop(state: ClusterState, leader: str | None, now: float) -> bool:
    """Return whether the leader is a Go service whose main loop no sidecar has seen working lately.

    Such a leader could hang unnoticed, because the sidecar sends a Go service no request that would test it.
    """
    return bool(state.inputs.up.get("observer")) and leader in unheard_main_loops(state, now)


def _earliest_start(outage: Problem, problems: Iterable[Problem]) -> float:
    """Return the earliest time at which writes may have stopped, for the problem ``outage``.

    Writes can stop before the sidecars detect the outage. So the start of a voter's fault counts as a
    possible start too, unless that fault was confirmed more than ``MAX_GAP`` before the outage. For example,
    n2 hangs at 0 s, that is confirmed at 10 s, and the outage is detected at 12 s. The result is then 0 s.
    """
    faults = (
        problem.since
        for problem in problems
        if problem.check.meaning.lowers_tolerance
        and problem.since + problem.raise_after >= outage.since - MAX_GAP
    )
    return min((outage.since - (_UNNOTICED if outage.check is LEADER_UNRESPONSIVE else 0.0), *faults))


class WriteHistory:
    """The latest periods of working and of blocked writes that one sidecar has recorded, oldest first."""

    def __init__(self) -> None:
        self.periods: deque[WritePeriod] = deque(maxlen=MAX_PERIODS)
        self.measured: deque[WritePeriod] = deque(maxlen=MAX_PERIODS)
        """The periods that the observer or the write probes have measured, exact to a few seconds."""
        self._last, self._last_wall = WriteSample(0.0, None), 0.0

    def restore(self, stored: Iterable[WritePeriod], measured: Iterable[WritePeriod] = ()) -> None:
        """Add the periods from before the start of this sidecar."""
        self.periods = deque((*stored, *self.periods), maxlen=MAX_PERIODS)
        self.measured = deque((*measured, *self.measured), maxlen=MAX_PERIODS)

    def add_measured(self, found: Measurement, offset: float) -> None:
        """Add a period of working or blocked writes that the Go observer has measured.

        ``offset`` converts its times from the sidecar's monotonic clock to Unix times.
        """
        start, end = found.start + offset, found.end + offset
        last = self.measured[-1] if self.measured else None
        if last is None or start - last.end > MAX_GAP or last.end - end > MAX_GAP:
            self.measured.append(WritePeriod(start, end, found.work))
        elif last.work is found.work:
            self.measured[-1] = WritePeriod(last.start, max(last.end, end), found.work)
        elif end > last.end:
            self.measured.append(
                WritePeriod(last.end if found.work else max(start, last.end), end, found.work)
            )

    def add_probed(self, found: Measurement, offset: float) -> None:
        """Add a period of working or blocked writes that the write probes have measured.

        ``offset`` converts its times from the sidecar's monotonic clock to Unix times.

        The period usually extends the last one, but can also overlap it.
        """
        start, end = found.start + offset, found.end + offset
        last = self.measured[-1] if self.measured else None
        if last is not None and last.work is found.work and start <= last.end and last.start <= end:
            self.measured[-1] = WritePeriod(min(start, last.start), max(end, last.end), found.work)
        else:
            self.measured.append(WritePeriod(start, end, found.work))

    def add(self, sample: WriteSample, wall: float) -> None:
        """Add a sample that was taken at the Unix time ``wall``. The same sample counts once."""
        if sample == self._last:
            return
        continues = sample.work == self._last.work and 0 <= wall - self._last_wall <= MAX_GAP
        self._last, self._last_wall = sample, wall
        if sample.doubt:
            self._take_back(wall - sample.doubt)
        if sample.work is not None:
            start, end = (self.periods[-1].start, self.periods.pop().end) if continues else (wall, wall)
            self.periods.append(WritePeriod(start, max(end, wall - sample.age), sample.work))

    def _take_back(self, since: float) -> None:
        """Forget that writes worked after this Unix time."""
        for position in reversed(range(len(self.periods))):
            period = self.periods[position]
            if period.end <= since:
                break
            if period.work:
                self.periods[position] = WritePeriod(period.start, max(period.start, since), work=True)


class Impact(NamedTuple):
    """When writes were blocked, and when that is unknown."""

    blocked: list[Span]
    unknown: list[Span]


def impact(
    periods: Sequence[WritePeriod], since: float, until: float, measured: Sequence[WritePeriod] = ()
) -> Impact:
    """Return when writes were blocked between two Unix times, and when that is unknown.

    ``periods`` come from the verdicts of all sidecars. Where they contradict each other, the answer is
    unknown. The ``measured`` periods take precedence, with one exception: measured progress does not overrule
    a blocked period, because a leader that works in Raft may still serve no client.
    """
    working, failing = _spans(periods, since, until)
    progress, pauses = _spans(measured, since, until)
    gaps = _bridged(without(pauses, progress))
    estimated = without(failing, working)
    blocked = union([*gaps, *estimated])
    # A short period of working writes between two failures proves nothing: a leader that fails again within
    # seconds may never have served a client.
    proven = [
        (start, end)
        for start, end in without(working, failing)
        if end - start > 2 * MAX_GAP or start - since <= MAX_GAP or until - end <= MAX_GAP
    ]
    unknown = without([(since, until)], union([*blocked, *proven, *progress]))
    edges = {at for span in blocked for at in span} - {at for span in gaps for at in span}
    return Impact(
        blocked, [(start, end) for start, end in unknown if end - start > MAX_GAP or {start, end} & edges]
    )


def _spans(periods: Sequence[WritePeriod], since: float, until: float) -> tuple[list[Span], list[Span]]:
    """Return when writes worked, and when they were blocked."""
    working, failing = (
        union((max(period.start, since), min(period.end, until)) for period in periods if period.work is work)
        for work in (True, False)
    )
    return working, failing


def _bridged(gaps: Sequence[Span]) -> list[Span]:
    """Join the blocked periods that are at most ``_PRECISION`` apart.

    An example is a hung leader, and the election after that leader is killed.
    """
    return [
        (start, end - _PRECISION) for start, end in union((start, end + _PRECISION) for start, end in gaps)
    ]


def union(spans: Iterable[Span]) -> list[Span]:
    """Join time spans that overlap, and sort them."""
    joined: list[Span] = []
    for start, end in sorted(span for span in spans if span[0] <= span[1]):
        if joined and start <= joined[-1][1]:
            joined[-1] = joined[-1][0], max(joined[-1][1], end)
        else:
            joined.append((start, end))
    return joined


def without(spans: Sequence[Span], removed: Sequence[Span]) -> list[Span]:
    """Return the parts of ``spans`` that are not in ``removed``. Both are results of :func:`union`."""
    parts, cuts = [], deque(cut for cut in removed if cut[0] < cut[1])
    for first, end in spans:
        start = first
        while cuts and cuts[0][0] < end:
            parts.append((start, cuts[0][0]))
            start = max(start, cuts[0][1])
            if start > end:
                break
            cuts.popleft()
        parts.append((start, end))
    return [(start, end) for start, end in parts if start < end]
