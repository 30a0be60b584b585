"""What this sidecar has observed of its own server, as proof that the server can carry the quorum.

The proofs go into the report. ``advice/voter_proofs.py`` weighs them.
"""

from raft_exporter.cluster.evidence import NodeStatus, ReportedProofs, Role, WriteProbeState
from raft_exporter.cluster.member import Member, age
from raft_exporter.cluster.node import Node
from raft_exporter.cluster.states import NEVER


class OwnProofs:
    """When the server last stored and applied an entry, and served a request. A stop ends both proofs."""

    def __init__(self) -> None:
        self._entry_at = self._served_at = self._stopped_at = NEVER
        self._sees_entries = self._tests_requests = False
        self._status: NodeStatus | None = None
        self.snapshots_unread = False

    def add_stop(self, at: float) -> None:
        """Record a time at which the server was stopped or sealed."""
        self._stopped_at = max(self._stopped_at, at)

    def add_probe(self, probe: WriteProbeState | None, now: float) -> None:
        """Record the state of the write probe. A write that works is a served request."""
        if probe is not None and probe.worked is not None:
            self._served_at = max(self._served_at, now - probe.worked)

    def add_status(self, status: NodeStatus, node: Node, own: Member, applies_until: float) -> None:
        """Record a recent status. Since ``applies_until``, entries wait for the state machine."""
        self._sees_entries |= None not in {status.applied_index, status.log_index}
        if status.applied_index is not None:
            self._entry_at = min(own.log_grew_after, node.applied_at, applies_until)
        self._tests_requests = status.tests_requests
        leads = status.role is Role.LEADER and not status.standby and node.unserved_since is None
        if status.tests_requests and (leads or self._has_forwarded(status)):
            self._served_at = max(self._served_at, node.status_at)
        self._status = status

    def report(self, now: float) -> ReportedProofs:
        """Return the proofs for the report."""
        entry, served = (at if at > self._stopped_at else NEVER for at in (self._entry_at, self._served_at))
        return ReportedProofs(
            self._sees_entries, age(entry, now), self._tests_requests, age(served, now), self.snapshots_unread
        )

    def _has_forwarded(self, status: NodeStatus) -> bool:
        """Return whether a new status has a new result of the forwarding test: its age has not grown.

        The age itself can't date the result. It outlasts a restart of the server, and can be a rough limit.
        """
        if status is self._status or status.forwarded_age is None:
            return False
        before = self._status.forwarded_age if self._status else None
        return before is None or round(status.forwarded_age - before, 1) <= 0
