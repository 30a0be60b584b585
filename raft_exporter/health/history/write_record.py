"""The record of writes: whether they work, when each outage began and ended, and the time blocked.

Only ``pipeline.py`` writes the record, in two steps. It adds the measurement of the write probes before the
health checks run, and the complete entry after the sidecars' verdict. The pages about writes, the status, the
restart advice, the resolved message, the metrics and ``report`` only read the record, so they can't disagree.
"""

from collections import deque
from collections.abc import Iterable
from math import inf
from typing import Final

from raft_exporter.cluster.states import NEVER
from raft_exporter.health.history import write_periods
from raft_exporter.health.history.outages import Outages
from raft_exporter.health.history.probed_writes import ProbedWrites
from raft_exporter.health.history.unproven_writes import UnprovenWrites
from raft_exporter.health.history.write_periods import MAX_GAP, MAX_PERIODS, Measurement, WritePeriod
from raft_exporter.health.history.writes import RECENT_COMMIT, Inference, Writes
from raft_exporter.health.inputs.write_probe import INTERVAL, SLOW_AFTER

CALM: Final = 30.0
"""Seconds without a failure after which writes count as really back, if the probes have measured an outage.

Without this wait, writes of about 5 s would end the page and begin a new one every two minutes.
"""


class WriteRecord:
    """All that one sidecar knows about the cluster's writes, at present and in the recent past."""

    def __init__(self) -> None:
        self.probes = ProbedWrites()
        """What the write probes show, as of the last :meth:`measure`."""
        self.latest = Writes()
        """The entry of the last :meth:`enter`."""
        self.outages = Outages()
        self.unproven = UnprovenWrites()
        self.quick_at = NEVER
        """When a write probe last worked quickly."""
        self.blocked_seconds = 0.0
        """The time since the sidecar's start in which the write probes failed, or waited for over 2 s."""
        self.inferred: deque[WritePeriod] = deque(maxlen=MAX_PERIODS)
        """The periods of working and of blocked writes that the inference has proven, oldest first."""
        self.measured: deque[WritePeriod] = deque(maxlen=MAX_PERIODS)
        """The periods that the write probes, the Go observer or commits have shown, to a few seconds."""
        self._offset = 0.0
        """How far the Unix time was ahead at the latest entry. That grows while the sidecar is paused."""
        self._counted_until = NEVER
        """The time up to which ``blocked_seconds`` is complete."""
        self._failed_at = NEVER
        """When the probes through most voters last failed."""

    @property
    def is_interrupted(self) -> bool:
        """Whether an outage lasts, or the write probes show the beginning of one."""
        starts = self.probes.interrupted_since, self.probes.suspected_since
        return self.outages.present is not None or any(since is not None for since in starts)

    @property
    def is_measuring(self) -> bool:
        """Whether ``blocked_seconds`` is up to date: a probe can tell, or the time counts as blocked."""
        probes = self.latest.probes
        return probes.can_tell or (probes.is_on and self._counted_until == self.latest.at > NEVER)

    def restore(self, inferred: Iterable[WritePeriod], measured: Iterable[WritePeriod] = ()) -> None:
        """Add the stored periods from before the start of this sidecar."""
        self.inferred = deque((*inferred, *self.inferred), maxlen=MAX_PERIODS)
        self.measured = deque((*measured, *self.measured), maxlen=MAX_PERIODS)

    def entry(self, probes: ProbedWrites, inference: Inference, now: float) -> Writes:
        """Return the entry for the time ``now``, without recording it. Any request can call this."""
        return Writes.of(now, probes, inference, has_just_failed=now - self.outages.measured_until < CALM)

    def measure(self, probes: ProbedWrites) -> None:
        """Record what the write probes show."""
        self.probes, self.quick_at = probes, max(self.quick_at, probes.quick_at)

    def observe(self, period: Measurement, offset: float) -> None:
        """Record a period that the Go observer has measured. ``offset`` converts it to Unix times."""
        write_periods.add_observed(self.measured, period.in_unix_time(offset))

    def enter(
        self,
        writes: Writes,
        offset: float,
        *,
        woke_at: float,
        reported_starts: Iterable[float] = (),
        can_judge: bool = True,
    ) -> None:
        """Record an entry. :meth:`Outages.update` and :meth:`UnprovenWrites.update` explain the keywords."""
        self.unproven.update(writes, woke_at=woke_at, can_judge=can_judge)
        before, self.latest = self.latest, writes
        paused_for, self._offset = offset - self._offset, offset
        if woke_at >= before.at and paused_for > MAX_GAP:
            self.outages.add_pause(paused_for)
        blocked_since = self.outages.update(writes, woke_at=woke_at, reported_starts=reported_starts)
        doubted_since = min(writes.inference.doubted_since, inf if blocked_since is None else blocked_since)
        write_periods.take_back(self.inferred, doubted_since + offset)
        self._add_inferred(before, writes, gap=writes.at - before.at + paused_for)
        if period := self._probed_period(before, writes, blocked_since):
            write_periods.add_probed(self.measured, period.in_unix_time(offset))
        if progress := _committing_period(before, writes):
            write_periods.add_observed(self.measured, progress.in_unix_time(offset))
        starts = [since for since in (blocked_since, writes.probes.interrupted_since) if since is not None]
        if starts:
            # The time before ``woke_at`` is left to the other sidecars, which have counted it.
            self.blocked_seconds += max(writes.at - max(*starts, self._counted_until, woke_at), 0.0)
            self._counted_until = writes.at

    def _add_inferred(self, before: Writes, writes: Writes, *, gap: float) -> None:
        """Add what the inference of an entry proves. ``before`` is the entry of ``gap`` seconds earlier."""
        offset = self._offset
        wall, earlier, proof = writes.at + offset, _proof(before), _proof(writes)
        if proof is None:
            return
        continues = earlier is not None and earlier.work is proof.work and 0 <= gap <= MAX_GAP
        start = wall
        if proof.work and self.inferred:
            # A proof of working writes can reach into the past, but not into an earlier period.
            start = min(wall, max(proof.start + offset, self.inferred[-1].end))
        last = self.inferred.pop() if continues else WritePeriod(start, wall, proof.work)
        self.inferred.append(WritePeriod(last.start, max(last.end, proof.end + offset), proof.work))

    def _probed_period(
        self, before: Writes, writes: Writes, blocked_since: float | None
    ) -> Measurement | None:
        """Return the present period of working or blocked writes, by the probes. None if they can't tell.

        Probes that have waited for 2 s show a pause if writes were quick just before, as when a leader
        freezes. If writes were not, they are only slow.

        A period of working writes begins after the last failure through most voters, because one sidecar's
        probe can keep working during an outage. An outage that this sidecar has only suspected sets no such
        limit. If the sidecar was just cut off, the others' probes later overrule that outage.
        """
        probes = writes.probes
        if probes.fail:
            self._failed_at = writes.at
        if probes.suspected_since is not None and not writes.inference.is_alone and writes.work is None:
            return None  # only this sidecar's server may fail
        if blocked_since is not None:
            return _blocked_period(before, writes, blocked_since)
        if probes.interrupted_since is not None:
            is_pause = probes.interrupted_since - self.quick_at < INTERVAL + SLOW_AFTER
            return Measurement(probes.interrupted_since, writes.at, work=False) if is_pause else None
        if probes.worked is None or probes.worked[1] < self._failed_at:
            return None
        return Measurement(max(probes.worked[0], self._failed_at), probes.worked[1], work=True)


def _blocked_period(before: Writes, writes: Writes, since: float) -> Measurement:
    """Return the period for which the probes show an outage. ``before`` is the previous entry.

    While no server receives the probes, as when all are sealed, only the inference can show the end of the
    outage, and its proof is some seconds old. When a server receives them again, the period closes that gap.
    """
    proven_until, proven_before = writes.inference.blocked_until, before.inference.blocked_until
    if not writes.probes.can_tell and proven_until is not None:
        return Measurement(since, max(since, proven_until), work=False)
    if not before.probes.can_tell and proven_before is not None:
        return Measurement(min(since, proven_before), writes.at, work=False)
    return Measurement(since, writes.at, work=False)


def _committing_period(before: Writes, writes: Writes) -> Measurement | None:
    """Return the time up to the last commit, if only commits refute a lost quorum. Otherwise, None.

    Without this period, ``report`` would take the isolation of all nodes for proof of an outage.
    """
    if not writes.inference.refutes_lost_quorum or writes.probes.can_tell:
        return None
    end = writes.inference.committed_at
    start = before.inference.committed_at if before.inference.refutes_lost_quorum else end - SLOW_AFTER
    return Measurement(max(start, end - RECENT_COMMIT), end, work=True)


def _proof(writes: Writes) -> Measurement | None:
    """Return what the inference of an entry proves, as a period. None if nothing.

    If writes may be blocked and the probes have results, only the probes count, because they measure the
    start and the end of an outage more exactly.
    """
    inference = writes.inference
    if writes.probes.can_tell and not writes.work:
        return None
    if inference.blocked_until is not None:
        return Measurement(inference.blocked_until, inference.blocked_until, work=False)
    # Connections that still work behind a firewall have been open since it began.
    start = writes.at if inference.spared_since is None else inference.spared_since
    return Measurement(start, writes.at, work=True) if inference.has_proof_of_work else None
