"""Measures with the write probes when each outage began and ended.

The input is ``Verdict.probes``, which combines the write probes of all sidecars. The status page, ``report``,
Grafana and the resolved notifications show the measured times.
"""

from __future__ import annotations

from raft_exporter.cluster.states import NEVER
from raft_exporter.health.verdict.verdict import Verdict
from raft_exporter.health.verdict.write_meter import Measurement


class ProbeMeter:
    """Measures outages, each from the first failed or slow probe until the next probe that worked."""

    def __init__(self) -> None:
        self.blocked_seconds = 0.0
        """The sum of all outages since the sidecar started."""
        self.latest: Measurement | None = None
        """The latest outage. While it lasts, its end is the time of the last update."""
        self.is_blocked = False
        self._proven_until = NEVER
        """When the probes through most voters last failed or were slow.

        This time is the earliest start of the next period of working writes. That period normally starts when
        the oldest run of successful probes began. But one probe can keep working during an outage, and the
        period would then overlap the outage.
        """

    def update(self, verdict: Verdict, *, woke_at: float) -> Measurement | None:
        """Return the present period of working or blocked writes. None if the probes can't tell.

        Normally, an outage needs failing probes through most voters. One failing probe is enough if no other
        one works, and either the checks find an outage, or the sidecar finds no majority and lacks the
        others' reports. For example, the last host that has power has only its own probe. If that host was
        only cut off, the other sidecars report later that their probes have worked all the time, and their
        period of working writes overrules the outage that this sidecar has measured.

        ``woke_at`` is the end of the sidecar's last start, pause or isolation.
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
        # Count no blocked time twice, and none from before this sidecar's last start, pause or isolation
        # (``woke_at``): the other sidecars have counted that.
        self.blocked_seconds += max(now - max(since, counted_until, woke_at), 0.0)
        if self.latest is not None and (was_blocked or since <= counted_until):
            since = min(since, self.latest.start)
        self.latest = Measurement(since, now, work=False)
        return self.latest
