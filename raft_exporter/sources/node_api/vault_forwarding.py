"""Tells a Vault standby that can't forward requests from one that has no leader.

Both redirect their clients, and both still name the last active node. A standby does not report its Raft
state. So it has no leader, unless there is evidence for one from after the forwarding failed.
"""

from __future__ import annotations

from collections import deque
from typing import Final

from raft_exporter.sources.node_api.pace import ReportingLeader
from raft_exporter.sources.node_api.vault_answers import Leader

_NOTICE: Final = 2.0
"""Seconds that the leader's sidecar needs to notice a closed port, or the end of the leadership."""
_COMMITS: Final = 3
"""Turns with commits that prove a working leader. One that fails to become active commits only briefly."""
_COMMIT_VALID: Final = 3.0
"""Seconds for which the last of these commits is evidence."""
_RECENT_TURNS: Final = 3
"""Turns within which a follower has what the leader has committed."""


class FailedForwarding:
    """One period in which a standby can't forward requests to the same active node."""

    def __init__(self, active: Leader, now: float) -> None:
        self.active_address = active.address
        self._began = self._committed_at = now
        self._commit_index = active.raft_committed_index
        self._commits = 0
        self._leader_indexes: deque[int] = deque(maxlen=_RECENT_TURNS)

    def followed_address(self, active: Leader, reporting: ReportingLeader | None, now: float) -> str:
        """Add the evidence of a turn. Return the address of the node's leader, or an empty text."""
        if active.raft_committed_index > self._commit_index:
            self._commit_index, self._committed_at = active.raft_committed_index, now
            self._commits += 1
        if reporting is not None:
            self._leader_indexes.append(reporting.log_index)
            if self._is_confirmed_by(reporting, now):
                return reporting.address
        keeps_committing = self._commits >= _COMMITS and now - self._committed_at < _COMMIT_VALID
        return self.active_address if keeps_committing else ""

    def _is_confirmed_by(self, reporting: ReportingLeader, now: float) -> bool:
        """Return whether the active node still leads, and this node has its log. This needs no writes."""
        return (
            self.active_address in {reporting.address, ""}  # empty with redact_addresses
            and now - reporting.age >= self._began + _NOTICE
            and self._commit_index >= self._leader_indexes[0]
        )
