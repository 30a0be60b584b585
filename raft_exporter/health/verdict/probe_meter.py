"""Measures each outage with the write probes. The status page, ``report`` and Grafana show these times."""

from __future__ import annotations

from raft_exporter.cluster.states import NEVER
from raft_exporter.health.verdict.verdict import Verdict
from raft_exporter.health.verdict.write_meter import Measurement


class ProbeMeter:
    """An outage lasts from the first probe that failed or was slow, until the next one that worked."""

    def __init__(self) -> None:
        self.blocked_seconds = 0.0
        """The sum of all outages since the sidecar started."""
        self.latest: Measurement | None = None
        """The latest outage. It can still be open."""
        self.is_blocked = False
        self._proven_until = NEVER
        """When the probes through most voters last failed. No other probe can refute that time."""

    def update(self, verdict: Verdict, *, woke_at: float) -> Measurement | None:
        """Return the period that the probes of a verdict show. None if they can't tell.

        If the sidecar is alone, or the checks find an outage, one failing probe is enough. For example, the
        last host that has power has only its own probe. If that host was only cut off, the other sidecars
        report later that their probes have worked all the time, and that period overrules its own.
        """
        probes, now = verdict.probes, verdict.vote.now
        since = probes.interrupted_since
        if since is not None:
            self._proven_until = now
        elif verdict.alone or verdict.writes is False or self.is_blocked:
            since = probes.none_works_since
        was_blocked, self.is_blocked = self.is_blocked, since is not None
        if since is None:
            if probes.worked is None or probes.worked[1] < self._proven_until:
                return None
            return Measurement(max(probes.worked[0], self._proven_until), probes.worked[1], work=True)
        counted_until = NEVER if self.latest is None else self.latest.end
        # The other sidecars have counted the time that this one has missed.
        self.blocked_seconds += max(now - max(since, counted_until, woke_at), 0.0)
        if self.latest is not None and (was_blocked or since <= counted_until):
            since = min(since, self.latest.start)
        self.latest = Measurement(since, now, work=False)
        return self.latest
