"""Records when this sidecar last saw an outage, and whether that outage has paged.

A server that stops gets a grace period, ``cluster.restart_time``, in which it can return without a
notification. After an outage that has paged, ``absences.py`` starts that grace period again for the voters
that are still away. For that, it needs to know when the outage began, and when it last paged.

The input of this module is the problems that have fired.
"""

from collections.abc import Collection

from raft_exporter.cluster.states import NEVER
from raft_exporter.health.alert_timers import SURELY_SCRAPED
from raft_exporter.health.checks.check import CheckInput
from raft_exporter.health.checks.node import NODE_ISOLATED
from raft_exporter.health.checks.quorum import QUORUM_LOST
from raft_exporter.health.problems.problem import Phase, Problem


class OutageWatch:
    """Records the times of the last outage, including an outage that only this sidecar suspects.

    An outage restarts the grace period of the voters that are away. A sidecar that is cut off can suspect an
    outage wrongly, but that delays no page about those voters. The other sidecars report the real, earlier
    time at which each voter went away, and the earliest reported time counts.
    """

    def __init__(self) -> None:
        self.began_at = self.seen_at = self.paged_at = NEVER
        """Three times about the last outage, in seconds of the sidecar's monotonic clock.

        ``began_at`` is its start, and ``seen_at`` when this sidecar last saw it. ``paged_at`` is when the
        sidecar last saw an outage that has surely paged.
        """
        self._lasts = False
        self.is_suspected = False
        """Whether only this sidecar sees an outage at present. This sidecar may be cut off."""
        self.is_cold_start = False
        """Whether this sidecar may have started during an outage.

        That is so if the sidecar has not seen a leader yet, and its server has been down, sealed or without a
        leader.
        """
        self._has_seen_leader = False

    def update(self, inputs: CheckInput, fired: Collection[Problem]) -> None:
        """Update the times of the last outage from ``fired``, the agreed and the suspected problems.

        A muted outage does not count, because it does not page.
        """
        firing = [problem for problem in fired if problem.phase is Phase.FIRING]
        is_proven = any(problem.pages and problem.blocks_writes for problem in firing)
        self.is_suspected = not is_proven and any(_suggests_outage(inputs, problem) for problem in firing)
        self._has_seen_leader |= bool(inputs.leader.exists or inputs.voter_input.any_leader)
        # In a cold start, this sidecar may have started during an outage. Treat that time as an outage that
        # has paged, and that ends with the first leader. This requires that the sidecar's own server is up
        # when the leader appears. If it is still down, the cluster may have had a leader all the time.
        has_started = self.is_cold_start and self._has_seen_leader and not is_server_down(inputs)
        lasted, self._lasts = self._lasts, is_proven or self.is_suspected or has_started
        if self._lasts:
            self.began_at, self.seen_at = self.began_at if lasted else inputs.now, inputs.now
            if is_proven or has_started or inputs.now - self.began_at >= SURELY_SCRAPED:
                self.paged_at = inputs.now
        was_down = self.is_cold_start or is_server_down(inputs) or inputs.leader.exists is False
        self.is_cold_start = was_down and not self._has_seen_leader


def is_server_down(inputs: CheckInput) -> bool:
    """Return whether the server beside this sidecar is sealed, or does not run."""
    return inputs.sidecar.is_sealed or inputs.sidecar.node_failure == "refused"


def _suggests_outage(inputs: CheckInput, problem: Problem) -> bool:
    """Return whether a problem is an unproven outage: no majority works, or this node is isolated."""
    if problem.check is NODE_ISOLATED:
        return problem.own and QUORUM_LOST.name not in inputs.sidecar.disabled
    return problem.pages and problem.check.meaning.claims_no_majority
