"""Tells a Vault standby that can't forward requests from one that has no leader.

Both redirect their clients, and both still name the last active node. A standby does not report its Raft
state. So it has no leader, unless there is evidence for one from after the forwarding failed.
"""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Collection
from typing import Final

from raft_exporter.cluster.states import NEVER
from raft_exporter.runtime.errors import NodeError
from raft_exporter.runtime.tasks import start_once
from raft_exporter.sources.node_api.client import Api
from raft_exporter.sources.node_api.pace import ReportingLeader
from raft_exporter.sources.node_api.throttle import PATIENT
from raft_exporter.sources.node_api.vault_answers import Leader, ask_health

_NOTICE: Final = 2.0
"""Seconds that the leader's sidecar needs to notice a closed port, or the end of the leadership."""
_COMMITS: Final = 3
"""Turns with commits that prove a working leader. One that fails to become active commits only briefly."""
_COMMIT_VALID: Final = 3.0
"""Seconds for which the last of these commits is evidence."""
_RECENT_TURNS: Final = 3
"""Turns within which a follower has what the leader has committed."""
_REDIRECT_PAUSE: Final = 5.0
"""Seconds between two tests of the redirect, and the timeout of each."""
_NO_ACTIVE_THERE: Final = {"refused", "unreachable", "timeout", "sealed", "not_initialized", "removed"}
"""After other errors, such as an untrusted certificate, the redirect may work for a client."""


class FailedForwarding:
    """One period in which a standby can't forward requests to the same active node."""

    def __init__(self, active: Leader, addresses: Collection[str], now: float) -> None:
        self.active_address = active.address
        self._names_member = active.address in addresses
        """It doesn't with ``redact_addresses``, or with a wrong ``cluster_addr``."""
        self._redirect_fails = False
        self._test: asyncio.Task[None] | None = None
        self._tested_at = NEVER
        self._began = self._committed_at = now
        self._commit_index = active.raft_committed_index
        self._commits = 0
        self._leader_indexes: deque[int] = deque(maxlen=_RECENT_TURNS)

    def followed_address(
        self, active: Leader, reporting: ReportingLeader | None, now: float, *, has_no_active: bool
    ) -> str:
        """Add the evidence of a turn. Return the address of the node's leader, or an empty text.

        If the standby ``has_no_active`` node, commits prove nothing: leaders that never become active commit.
        """
        if active.raft_committed_index > self._commit_index:
            self._commit_index, self._committed_at = active.raft_committed_index, now
            self._commits += 1
        if reporting is not None:
            self._leader_indexes.append(reporting.log_index)
            if self._is_confirmed_by(reporting, now):
                return reporting.address
        keeps_committing = self._commits >= _COMMITS and now - self._committed_at < _COMMIT_VALID
        awaits_report = reporting is not None and not self._names_member  # only that names the leader
        return self.active_address if keeps_committing and not (has_no_active or awaits_report) else ""

    def redirect_fails(self, api: Api, active: Leader, now: float) -> bool:
        """Return whether the redirect led to no active node. The test has no token, and blocks no turn."""
        is_due = now - self._tested_at >= _REDIRECT_PAUSE and (self._test is None or self._test.done())
        if is_due and active.leader_address and (there := api.at(active.leader_address, _REDIRECT_PAUSE)):
            self._test, self._tested_at = start_once(PATIENT, self._follow_redirect(there)), now
        return self._redirect_fails

    async def _follow_redirect(self, there: Api) -> None:
        try:
            self._redirect_fails = (await ask_health(there)).standby
        except NodeError as error:
            self._redirect_fails = error.reason in _NO_ACTIVE_THERE

    def _is_confirmed_by(self, reporting: ReportingLeader, now: float) -> bool:
        """Return whether the active node still leads, and this node has its log. This needs no writes."""
        return (
            (self.active_address == reporting.address or not self._names_member)
            and now - reporting.age >= self._began + _NOTICE
            and self._commit_index >= self._leader_indexes[0]
        )
