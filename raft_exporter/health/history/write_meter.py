"""Measures when the writes of a Go service were blocked, with the observer inside its process.

The verdict confirms an outage late, and ends it late. These measurements have no such delay, so ``report``
prefers them. The pipeline feeds the meter with the node's status, and the record of writes keeps the result.
"""

from typing import Final, NamedTuple

from raft_exporter.cluster.evidence import NodeStatus, Role
from raft_exporter.cluster.member import Member
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import Reason
from raft_exporter.health.history.write_periods import Measurement

STUCK: Final = 30.0
"""Seconds without progress after which a state machine counts as hung. Even a busy one applies an entry."""
_PAUSE: Final = 2.5
"""Seconds without progress from which writes count as blocked.

That is longer than two intervals between the observer's messages.
"""


class _Leader(NamedTuple):
    """The last leader that a status has named: its term, the last contact, and whether it is this node."""

    term: int | None
    contact_at: float
    is_own: bool


class WriteMeter:
    """Measures blocked writes from the observer's status.

    Each sidecar measures the gap between one leader and the next. The leader's sidecar also measures whether
    its node makes progress.
    """

    def __init__(self) -> None:
        self._leader: _Leader | None = None
        self._is_outage = False
        """Whether this node has no leader, and the verdict has confirmed that the cluster takes no writes."""

    def update(
        self, state: ClusterState, now: float, *, work: bool | None, stuck_since: float | None
    ) -> list[Measurement]:
        """Return the periods of working or blocked writes that the node's latest status shows.

        ``work`` is whether writes are proven to work or to be blocked. ``stuck_since`` is the time
        since which the queue of the state machine has not become shorter.
        """
        status, own = state.recent_status(now), state.own
        is_watching = state.speaks_for_cluster and not state.has_just_woken(now)
        if status is None or own is None or not is_watching or not state.inputs.up.get("observer"):
            self._leader = None
            return []
        found = [self._election(state, status, now, work)]
        leads = status.role is Role.LEADER and state.reports.leader(state.thresholds, now) is None
        if leads:
            found.append(self._progress(state, own, status, stuck_since))
        return [each for each in found if each is not None]

    def _election(
        self, state: ClusterState, status: NodeStatus, now: float, work: bool | None
    ) -> Measurement | None:
        """Return the blocked period from the last contact with the previous leader until the next one.

        While there is no next leader, the period ends at the latest status. The result is None if it is
        possible that only this node had lost the leader, while the cluster still had one.
        """
        node, before, limits = state.node, self._leader, state.thresholds
        if status.leader_id:
            is_own = status.role is Role.LEADER
            self._leader = _Leader(status.term, node.status_at - (status.last_contact or 0.0), is_own)
            was_outage, self._is_outage = self._is_outage, False
            if before is None or before.term == status.term:
                return None
            # The time between the two leaders counts as blocked writes if the verdict has confirmed an
            # outage, or if it looks like an ordinary election. An election takes between one HeartbeatTimeout
            # and ``no_leader_after``. A shorter gap is a leadership transfer. If this node was the old
            # leader, the gap proves nothing: the node may have been cut off, and have heard of its successor
            # late.
            took = node.leader_since - before.contact_at
            is_election = not before.is_own and limits.heartbeat_timeout <= took <= limits.no_leader_after
            return (
                Measurement(before.contact_at, node.leader_since, False)
                if is_election or was_outage
                else None
            )
        is_overdue = before is not None and now - before.contact_at > limits.no_leader_after
        if is_overdue and work:
            # Writes work, so only this node has lost the leader. That is not an outage.
            self._leader = before = None
        self._is_outage = before is not None and (self._is_outage or work is False)
        return Measurement(before.contact_at, node.status_at, False) if before and self._is_outage else None

    def _progress(
        self, state: ClusterState, own: Member, status: NodeStatus, stuck_since: float | None
    ) -> Measurement | None:
        """Return whether this node, which leads, makes progress, as a period of blocked or working writes.

        Writes need progress in four places: the main loop, the commits, the present call of the state
        machine, and the queue of the state machine.

        If one of them is stuck, the result is the period for which it has been stuck. Otherwise, the result
        is a single moment of working writes: the last time by which all four had made progress. If that
        moment is before this node's election, the result is None.
        """
        node, at = state.node, state.node.status_at
        main_loop = max(own.main_loop_heard_at, node.leader_since)
        commits = max(node.settled_at, node.committed_at, node.leader_since)
        call = at - status.applying_for
        queue = at if stuck_since is None else stuck_since
        blocked = [since for since in (commits, call) if at - since >= _PAUSE]
        if own.detected.reason is Reason.MAIN_LOOP_SILENT:
            blocked.append(main_loop)
        # Entries can wait in the state machine's queue because the state machine hangs, or only because of a
        # burst of writes. So a queue that does not get shorter counts as blocked writes only after the wait
        # of the check ``apply_stalled``, which is longer than ``_PAUSE``.
        if at - queue >= STUCK:
            blocked.append(queue)
        if blocked:
            return Measurement(max(min(blocked), node.leader_since), at, False)
        worked_at = min(own.main_loop_heard_at, commits, call, queue)
        return Measurement(worked_at, worked_at, True) if worked_at >= node.leader_since else None
