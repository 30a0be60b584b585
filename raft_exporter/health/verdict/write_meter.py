"""Measures inside a Go service when its writes are blocked. Unlike the verdict, this has no delay."""

from __future__ import annotations

from typing import Final, NamedTuple

from raft_exporter.cluster.evidence import NodeStatus, Role
from raft_exporter.cluster.member import Member
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER, Reason
from raft_exporter.health.checks.leader import APPLY_STALLED

_PAUSE: Final = 2.5
"""Seconds without progress that count as blocked: more than two messages of the observer."""


class Measurement(NamedTuple):
    """Between these observed times, writes ``work``, or are blocked."""

    start: float
    end: float
    work: bool


class _Leader(NamedTuple):
    """The leader in the last status that had one."""

    term: int | None
    contact_at: float
    is_own: bool


class WriteMeter:
    """The leader's sidecar measures its progress, and each sidecar the time from one leader to the next."""

    def __init__(self) -> None:
        self._leader: _Leader | None = None
        self._is_outage = False
        """Whether the verdict has confirmed that the whole cluster lacks the leader that this node lacks."""
        self._settled_at = NEVER
        """When this node last had no entry that waited for its commit."""

    def update(
        self, state: ClusterState, now: float, *, works: bool | None, stuck_since: float | None
    ) -> list[Measurement]:
        """Return what the latest status shows.

        ``works`` is what the verdict proves about the writes. The queue of the state machine has not
        become shorter since ``stuck_since``.
        """
        status, own = state.recent_status(now), state.own
        is_watching = state.speaks_for_cluster and not state.has_just_woken(now)
        if status is None or own is None or not is_watching or not state.inputs.up.get("observer"):
            self._leader = None
            return []
        found = [self._election(state, status, now, works=works)]
        leads = status.role is Role.LEADER and state.reports.leader(state.thresholds, now) is None
        if not leads or (status.last_log_index or 0) <= (status.commit_index or 0):
            self._settled_at = state.node.status_at
        if leads:
            found.append(self._progress(state, own, status, stuck_since))
        return [each for each in found if each is not None]

    def _election(
        self, state: ClusterState, status: NodeStatus, now: float, *, works: bool | None
    ) -> Measurement | None:
        """Return the time since the last contact with the previous leader, if no other one has served."""
        node, before, limits = state.node, self._leader, state.thresholds
        if status.leader_id:
            is_own = status.role is Role.LEADER
            self._leader = _Leader(status.term, node.status_at - (status.last_contact or 0.0), is_own)
            was_outage, self._is_outage = self._is_outage, False
            if before is None or before.term == status.term:
                return None
            # A leader that was cut off hears of its successor late. A transfer takes less than a timeout.
            took = node.leader_since - before.contact_at
            is_election = not before.is_own and limits.heartbeat_timeout <= took <= limits.no_leader_after
            return (
                Measurement(before.contact_at, node.leader_since, False)
                if is_election or was_outage
                else None
            )
        if before is not None and works and now - before.contact_at > limits.no_leader_after:
            self._leader = before = None  # only this node has lost the leader
        self._is_outage = before is not None and (self._is_outage or works is False)
        return Measurement(before.contact_at, node.status_at, False) if before and self._is_outage else None

    def _progress(
        self, state: ClusterState, own: Member, status: NodeStatus, stuck_since: float | None
    ) -> Measurement | None:
        """Return since when this leader has been blocked, or else when all its parts last worked."""
        node, at = state.node, state.node.status_at
        main_loop = max(own.main_loop_heard_at, node.leader_since)
        commits = max(self._settled_at, node.committed_at, node.leader_since)
        call = at - status.applying_for
        queue = at if stuck_since is None else stuck_since
        blocked = [since for since in (commits, call) if at - since >= _PAUSE]
        if own.detected.reason is Reason.MAIN_LOOP_SILENT:
            blocked.append(main_loop)
        if at - queue >= APPLY_STALLED.raise_after(state.thresholds):  # a burst of writes also fills it
            blocked.append(queue)
        if blocked:
            return Measurement(max(min(blocked), node.leader_since), at, False)
        worked_at = min(own.main_loop_heard_at, commits, call, queue)
        return Measurement(worked_at, worked_at, True) if worked_at >= node.leader_since else None
