"""What each member's own sidecar has lately reported. The restart advice needs more detail than the log."""

from raft_exporter.cluster.evidence import Report, Sign
from raft_exporter.cluster.reports import ReceivedReport
from raft_exporter.cluster.state import ClusterState
from raft_exporter.health.observing.voter_input import unlisted_members


class RecentReports:
    """The reports at the time ``now``, including this sidecar's ``own``.

    If this node was removed or is in another cluster, the other sidecars' reports do not count.
    """

    def __init__(self, state: ClusterState, own: Report, now: float) -> None:
        self._state, self._now, limits = state, now, state.thresholds
        belongs = not state.was_removed and not state.identities.is_outsider
        others = state.reports.latest() if belongs else {}
        self.recent = {peer: each for peer, each in others.items() if now - each.at < limits.gone_after}
        """The reports that are younger than ``gone_after``."""
        self.recent[own.reporter] = ReceivedReport.of(own, limits, now)
        self._fresh = {
            peer: each for peer, each in self.recent.items() if now - each.at < limits.suspect_after
        }
        self.credible = {
            peer: each for peer, each in self._fresh.items() if belongs and not each.report.isolated
        }
        """The reports that are younger than ``suspect_after``, and not from an isolated node."""

    def process_runs(self, peer: str) -> bool | None:
        """Return whether a member's process runs, according to the sidecar on its host. None if unknown."""
        received = self._fresh.get(peer)
        contact = None if received is None else received.members.get(peer)
        if received is None or contact is None:
            return None
        if contact.refused:
            # A sealed server runs, although its Raft port is closed.
            return received.report.sealed
        # Silence proves nothing, because the process may only be frozen.
        has_answered = received.at - contact.contact_at < self._state.thresholds.suspect_after
        return True if has_answered else None

    def answers_own_sidecar(self, peer: str) -> bool:
        """Return whether a member's process runs, and does not hang."""
        return bool(self.process_runs(peer)) and not self._fresh[peer].members[peer].unanswered

    def is_down(self, peer: str) -> bool:
        """Return whether a member's own sidecar says that its server can't vote.

        Its process is then gone or sealed, has no data, or is not in its own Raft configuration.
        """
        state, now, member = self._state, self._now, self._state.members.get(peer)
        has_no_data = member is not None and now - member.not_joined_at < state.thresholds.suspect_after
        is_unlisted = peer in unlisted_members(state, now)
        return self.process_runs(peer) is False or state.is_sealed(peer, now) or has_no_data or is_unlisted

    def cannot_reach(self, peer: str) -> set[str]:
        """Return the other voters whose sidecars can't connect to a member, or get no answer from it."""
        others = {each.server.id for each in self._state.members.voters} - {peer}
        contacts = {each: self.credible[each].members.get(peer) for each in others & self.credible.keys()}
        return {
            each
            for each, contact in contacts.items()
            if contact and (contact.unconnected is not None or contact.unanswered)
        }

    def cannot_forward(self, peer: str) -> bool:
        """Return whether a member's sidecar reports that requests do not reach the leader."""
        return peer in self.credible and (peer, Sign.REQUESTS_FAIL) in self.credible[peer].assessment.signs
