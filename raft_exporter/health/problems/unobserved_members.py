"""Finds the members that may have a fault which this sidecar can't observe.

A member can look online although its main loop hangs, or although it has no contact with the leader. The
sidecar lists such members in its report, so that the report does not resolve their problems.
"""

from collections.abc import Iterator
from typing import Final

from raft_exporter.cluster.member import Member
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import State
from raft_exporter.health.checks import CHECKS
from raft_exporter.health.checks.check import CheckInput
from raft_exporter.health.voters.following import unknown_following
from raft_exporter.health.voters.standing import Absence

_STALLS: Final = {check.name for check in CHECKS if check.meaning.is_stall}


class UnobservedMembers:
    """Remembers the faults that a member can still have while it looks online."""

    def __init__(self) -> None:
        self._stalled_before_start: set[str] = set()
        """The members that other sidecars report as ``stalled``.

        This sidecar has seen them neither hang nor work.
        """
        self._not_following_at: dict[str, float] = {}
        """When each voter was last known not to follow the leader.

        The entry stays until a sidecar can tell whether the voter follows, or until its log changes.
        """

    def update(self, inputs: CheckInput) -> set[str]:
        """Return the ids of the members that the sidecar can't judge now."""
        healthy = dict(inputs.state.recent_opinion(inputs.now).autopilot)
        unknown = {
            peer
            for peer, member in inputs.failing.items()
            if member.detected.state is State.UNKNOWN and not healthy.get(peer)
        }
        return unknown | (
            (self._may_be_stalled(inputs) | self._may_not_follow(inputs)) - inputs.failing.keys()
        )

    def _may_be_stalled(self, inputs: CheckInput) -> set[str]:
        """Return the members that began to hang before this sidecar started, and so can look online to it."""
        members = inputs.state.members
        self._stalled_before_start = {
            peer
            for peer in {*self._stalled_before_start, *_reported_stalls(inputs.state)}
            if peer in members and _is_unobserved(members[peer], inputs.state.started_at)
        }
        return self._stalled_before_start

    def _may_not_follow(self, inputs: CheckInput) -> set[str]:
        """Return the voters that may still have no contact with the leader.

        Such a voter was last seen not following the leader. Since then, no sidecar could tell whether it
        follows, and its log has not changed.
        """
        state, now = inputs.state, inputs.now
        unknown = unknown_following(inputs.voter_input, self._not_following_at)
        unproven = {
            peer: at
            for peer, at in self._not_following_at.items()
            if peer in unknown and peer in inputs.voters and state.members[peer].log_changed_at <= at
        }
        self._not_following_at = unproven | {
            peer: now for peer, voter in inputs.voters.items() if voter.absence is Absence.NOT_FOLLOWING
        }
        # Without a leader, no voter can follow one, so the result is empty.
        return set(unproven) if inputs.leader.id else set()


def _reported_stalls(state: ClusterState) -> Iterator[str]:
    """Yield the members that other sidecars report as ``stalled``, or as not proven to have recovered."""
    for received in state.reports.latest().values():
        unverified = ((row.check, row.peer) for row in received.assessment.unverified)
        yield from (peer for name, peer in (*received.report.checks, *unverified) if name in _STALLS)


def _is_unobserved(member: Member, since: float) -> bool:
    """Return whether this sidecar has had no evidence about a member's main loop since the time ``since``.

    Evidence would be that the member has worked, has stalled, or has restarted.
    """
    has_worked = max(member.main_loop_heard_at, member.log_grew_after) >= since
    return not (has_worked or member.transitions[State.STALLED] or member.failed_since(since))
