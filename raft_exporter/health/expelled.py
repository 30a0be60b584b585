"""Voters that the cluster has removed for a fault although they run, as after a wrong gossip key."""

from __future__ import annotations

from typing import Final, NamedTuple

from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import State

_LATELY: Final = 60.0
"""Seconds within which an autopilot removes a server after its failure."""
_MISSED_FOR: Final = 3600.0
"""Seconds for which such a voter counts as missing, like one that was removed while it was offline."""


class _Troubled(NamedTuple):
    name: str
    voters: int
    """The number of voters with this one."""
    at: float


class Expelled:
    """A voter that leaves in order has no fault before, and is not counted."""

    def __init__(self) -> None:
        self._troubled: dict[str, _Troubled] = {}
        self.names: list[str] = []
        """The expelled voters that have not returned, and are not replaced."""

    def update(self, state: ClusterState, now: float) -> None:
        """Compare the members with those that had a fault lately."""
        voters, in_gossip = len(state.members.voters), state.node.opinion.failed_in_gossip
        for peer, member in state.members.items():
            answers = member.detected.state in {State.ONLINE, State.RECOVERING}
            has_restarted = (
                member.detected.down or now - _LATELY < member.refused_at < member.evidence.contact_at
            )
            if (member.is_voter or member.removed) and (peer in in_gossip or (answers and has_restarted)):
                self._troubled[peer] = _Troubled(
                    state.name_of(peer), member.voters_before_removal or voters, now
                )
        muted = state.muted(now) if self._troubled else ()
        self._troubled = {
            peer: voter
            for peer, voter in self._troubled.items()
            if peer not in muted and _is_remembered(voter, voters, now, is_member=peer in state.members)
        }
        self.names = sorted(voter.name for peer, voter in self._troubled.items() if peer not in state.members)


def _is_remembered(voter: _Troubled, voters: int, now: float, *, is_member: bool) -> bool:
    if is_member:
        return now - voter.at < _LATELY
    return voters < voter.voters and now - voter.at < _MISSED_FOR
