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
        """When the probes through most voters last failed or were slow, which proves an outage until then.

        The next period of working writes starts no earlier than this time. Without that limit, it could
        overlap the outage, because one sidecar's probe can keep working while most others fail.
        """

    def update(self, verdict: Verdict, *, woke_at: float) -> Measurement | None:
        """Return the present period of working or blocked writes. None if the probes can't tell.

        Normally, an outage begins when the probes through most voters fail. A single failing probe is enough
        if no probe works, and one of the following holds:

        - The verdict says that writes are blocked.
        - This sidecar finds no majority, and too few other sidecars report to confirm that.

        For example, after a power failure, the last running host has only its own probe. That host may also
        just be cut off. In that case, the other sidecars report later that their probes have worked all the
        time, and that overrules the outage that this sidecar has measured.

        ``woke_at`` is when this sidecar started, or when its last pause or isolation ended.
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
        # Add only the part of the outage that is new: the seconds since the last update that counted it.
        # Start no earlier than ``woke_at``, when this sidecar started, or when its last pause or isolation
        # ended. The other sidecars have counted the time before that.
        self.blocked_seconds += max(now - max(since, counted_until, woke_at), 0.0)
        if self.latest is not None and (was_blocked or since <= counted_until):
            since = min(since, self.latest.start)
        self.latest = Measurement(since, now, work=False)
        return self.latest
