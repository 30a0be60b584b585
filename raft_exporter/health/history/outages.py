"""When each recent outage began and ended. This is the part of the record of writes that dates outages.

One outage can consist of several problems. For example, two hosts fail, and return sealed. The sidecar then
finds the lost quorum twice, although no write has worked in between. And one alert can cover two outages.
"""

from collections import deque
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Final

from raft_exporter.cluster.states import NEVER
from raft_exporter.health.history.writes import Writes

_APART: Final = 10.0
"""Seconds for which writes must work between two outages. Otherwise, they count as one."""
_UNSEEN: Final = 30.0
"""Seconds for which an outage can last without evidence: before its detection, or in the last election."""
_MEASURED_WITHIN: Final = 15.0
"""The most seconds until the probes show an outage: their interval, their timeout, and a late report."""
_KEPT: Final = 1000


@dataclass
class Outage:
    """A time in which writes did not work, in seconds of the sidecar's monotonic clock."""

    start: float
    end: float
    """While the outage lasts, this is the time of its latest evidence."""
    has_start: bool
    """Whether this or another sidecar has seen the start. If not, the outage may be far older."""
    is_start_sure: bool
    """Whether this sidecar has seen the start, and could then judge the cluster.

    If not, it may only have been cut off at first, and a later start in a report takes precedence.
    """
    is_measured: bool = False
    """Whether the write probes have shown the outage."""
    is_confirmed: bool = False
    """Whether the record has called writes blocked. If not, this sidecar has only suspected the outage."""
    is_over: bool = False
    has_exact_end: bool = False
    """Whether the write probes have shown both the outage and its end."""
    has_end: bool = True
    """False if writes were unknown for long after the last evidence. The outage may have lasted longer."""


class Outages:
    """The recent outages, oldest first. Only the record of writes changes them."""

    def __init__(self) -> None:
        self._all: deque[Outage] = deque(maxlen=_KEPT)
        self._worked_at = NEVER
        """When writes last worked, by the inference or by the probes."""

    @property
    def last(self) -> Outage | None:
        """The present outage, or else the last one. None if there was none."""
        return self._all[-1] if self._all else None

    @property
    def present(self) -> Outage | None:
        """The outage that lasts at present, if there is one."""
        return self.last if self.last and not self.last.is_over else None

    @property
    def measured_until(self) -> float:
        """The end of the last outage if the write probes have shown it, and otherwise ``NEVER``."""
        return self.last.end if self.last and self.last.is_measured else NEVER

    def since(self, at: float) -> list[Outage]:
        """Return the outages that belong to a problem which began at the time ``at``, oldest first.

        A problem is found late, so an outage that had only just ended by then belongs to it too.
        """
        return [outage for outage in self._all if not outage.is_over or at - outage.end < _APART]

    def reported_age(self, now: float) -> float | None:
        """Return the seconds since the latest outage began, for the sidecars that have missed its start.

        The result is None if the start is unknown, or if the outage has been over for 30 s.
        """
        last = self.last
        return max(now - last.start, 0.0) if last and last.has_start and now - last.end < _UNSEEN else None

    def update(self, writes: Writes, *, woke_at: float, reported_starts: Iterable[float]) -> float | None:
        """Begin, continue or end an outage, according to the latest entry of the record.

        ``woke_at`` is when this sidecar started, or when its last pause or isolation ended.
        ``reported_starts`` has the start of the latest outage from each other sidecar that knows it.

        The result is the time since which the write probes show an outage, or None if they show none.
        """
        probes, measured_since = writes.probes, self._measured_since(writes)
        if measured_since is not None:
            self._continue(measured_since, writes, woke_at, is_measured=True)
        elif (since := self._inferred_since(writes)) is not None:
            self._continue(since, writes, woke_at, is_measured=False)
        elif self.last and _is_refuted(self.last, writes):
            self._all.pop()
        elif outage := self.present:
            _end_if_over(outage, writes)
        if probes.work and probes.worked:
            self._worked_at = max(self._worked_at, probes.worked[1])
        if writes.work and not self.present:
            self._worked_at = writes.at
        if self.last:
            _take_reported_start(self.last, reported_starts, woke_at)
        return measured_since

    def add_pause(self, seconds: float) -> None:
        """Record that the sidecar was paused. Its clock has stood still, but the present outage has not.

        Writes may also have worked during the pause, so a later start in a report takes precedence.
        """
        if outage := self.present:
            outage.start, outage.is_start_sure = outage.start - seconds, False

    def _measured_since(self, writes: Writes) -> float | None:
        """Return since when the write probes show an outage. None if they show none.

        If the inference shows an outage, it is enough that no probe works. For example, all servers are
        killed, so that none of them receives a probe.

        A probe can have failed long before for a reason of its own, as on a sealed server. The outage then
        begins when writes last worked.
        """
        probes, inference = writes.probes, writes.inference
        is_inferred = inference.work is False or inference.is_alone
        starts = (
            probes.failing_since,
            probes.suspected_since,
            probes.none_works_since if is_inferred else None,
        )
        since = next((start for start in starts if start is not None), None)
        return self._worked_at if since is not None and self._worked_at - since > _MEASURED_WITHIN else since

    def _inferred_since(self, writes: Writes) -> float | None:
        """Return since when the problems show an outage. None if they show none.

        A problem is detected late, so the outage begins when writes last worked, if that was shortly before.
        A problem also ends late, so it does not prolong an outage whose end the probes have measured.
        """
        since, last = writes.inference.outage_since, self.last
        if since is None:
            return None
        if last and since <= last.end:
            return None if last.is_measured and writes.probes.work else max(since, self._worked_at)
        return self._worked_at if since - _UNSEEN < self._worked_at < since else since

    def _continue(self, since: float, writes: Writes, woke_at: float, *, is_measured: bool) -> None:
        """Begin an outage at the time ``since``, or prolong the last one if it ended shortly before."""
        outage = self.last
        if outage and is_measured and not (outage.is_measured or outage.is_over):
            # So far, only a problem has shown this outage. It began later if the probes have still worked.
            outage.start = since if self._worked_at > outage.start else min(outage.start, since)
        if outage is None or since - outage.end >= (_APART if self._worked_at >= outage.end else _UNSEEN):
            has_start = self._worked_at > min(woke_at, since - _UNSEEN)
            is_sure = has_start and not writes.inference.is_alone and writes.probes.suspected_since is None
            outage = Outage(since, writes.at, has_start, is_sure)
            self._all.append(outage)
        outage.end, outage.is_over, outage.has_end = writes.at, False, True
        outage.is_measured |= is_measured
        outage.is_confirmed |= writes.work is False


def _is_refuted(outage: Outage, writes: Writes) -> bool:
    """Return whether an outage never was one, because a write probe has worked since before it.

    That applies to an outage that only a problem has shown, as behind a firewall that spares the open
    connections. It also applies to one that this sidecar has only suspected, as while it was cut off.
    """
    probes = writes.probes
    is_inferred = writes.may_stop and not (outage.is_measured or outage.is_over)
    has_worked = probes.work and probes.worked is not None and probes.worked[0] <= outage.start
    return has_worked and (is_inferred or not outage.is_confirmed)


def _end_if_over(outage: Outage, writes: Writes) -> None:
    """End an outage for which there is no more evidence, as soon as writes work.

    If it stays unknown whether they work, the outage ends with its last evidence. For example, the quorum
    returns, but the servers reject the sidecars' token for an hour. That hour is not a part of the outage.
    """
    outage.has_exact_end = outage.is_measured and writes.probes.work
    if outage.has_exact_end or writes.at - outage.end >= _UNSEEN:
        outage.is_over, outage.has_end = True, writes.at - outage.end < _UNSEEN
    elif writes.work or writes.probes.work:
        outage.end, outage.is_over = writes.at, True


def _take_reported_start(outage: Outage, reported_starts: Iterable[float], woke_at: float) -> None:
    """Date an outage by the other sidecars' reports, if this sidecar is not sure about its start.

    The latest start counts, because that sidecar has seen writes work until then. For example, n3 is cut off
    at 11:00, and the quorum is lost at 12:00. n3's sidecar has suspected an outage since 11:00, and learns
    the true start when the network is repaired.

    A sidecar that starts during an outage can believe for some seconds that writes work. So an outage that
    seems to begin just after ``woke_at`` may be the one that the others have seen for long.
    """
    start = max((start for start in reported_starts if start <= outage.end), default=None)
    if start is None:
        return
    has_missed_it = not outage.has_start or start < woke_at <= outage.start < woke_at + _APART
    if has_missed_it or (not outage.is_start_sure and start - outage.start > _APART):
        outage.start, outage.has_start, outage.is_start_sure = start, True, False
