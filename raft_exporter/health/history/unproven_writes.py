"""Remembers for how long nothing has shown whether writes work. This is a part of the record of writes.

"Unknown" is no good news. It keeps the page about an outage open, and after a minute it pages by itself, as
``writes_unknown``.
"""

from typing import Final

from raft_exporter.cluster.states import NEVER
from raft_exporter.health.history.writes import RECENT_COMMIT, Writes

OVERDUE_AFTER: Final = 60.0
"""Seconds without a commit after which writes of an unknown state need a person."""
_STEADY: Final = 300.0
"""Seconds for which commits must keep arriving until that need is over.

Otherwise, a cluster that commits once in two minutes would page once in two minutes.
"""


class UnprovenWrites:
    """The times at which the record last had, and last lacked, evidence about writes."""

    def __init__(self) -> None:
        self.lacked_at = NEVER
        """When the record last said "unknown" without a recent commit, although it could tell before."""
        self.was_proven = False
        """Whether a write probe has ever worked, or writes did while this sidecar could notice a hang."""
        self._could_tell = False
        self._shown_at = self._overdue_at = self._now = NEVER

    @property
    def is_lacking(self) -> bool:
        """Whether ``lacked_at`` is the time of the latest entry."""
        return self.lacked_at == self._now > NEVER

    @property
    def is_overdue(self) -> bool:
        """Whether the state of writes has been unknown for a minute, without any commit."""
        return self._overdue_at == self._now > NEVER

    @property
    def was_overdue(self) -> bool:
        """Whether it was overdue lately, and only single commits have been seen since."""
        return self._overdue_at > NEVER and self._now - self._overdue_at < _STEADY

    def update(self, writes: Writes, *, woke_at: float, can_judge: bool) -> None:
        """Add an entry of the record. ``woke_at`` is when this sidecar began to watch.

        ``can_judge`` is false if this sidecar has a reason of its own to know nothing, as when its server is
        down and no other sidecar reports. The other sidecars may then see a cluster that works.
        """
        now = self._now = writes.at
        sees_work = writes.probes.work or (bool(writes.work) and not writes.inference.is_blind)
        self._could_tell |= bool(writes.work)
        # A new sidecar needs some seconds to notice that a source has never worked.
        is_proof = writes.inference.has_proof_of_work and now - woke_at >= RECENT_COMMIT
        self.was_proven |= writes.probes.work or is_proof
        if sees_work:
            self._overdue_at = NEVER
        # Failing probes page by themselves only if the leader is known, and that can need the token.
        is_unexplained = writes.inference.is_blind and writes.inference.work is None
        if sees_work or (writes.work is False and not is_unexplained) or not can_judge:
            self._shown_at = now
            return
        self._shown_at = max(self._shown_at, writes.inference.committed_at, woke_at)
        if now - self._shown_at >= OVERDUE_AFTER:
            self._overdue_at = now
        if self._could_tell and not writes.inference.has_recent_commit(now):
            self.lacked_at = now
