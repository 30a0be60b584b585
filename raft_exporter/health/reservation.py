"""Reserves the next restart for one member, without a shared token and without clocks that agree.

Each sidecar names one member with an override, and keeps it. The member that most voters' sidecars name has
the reservation. Two majorities have a sidecar in common, so two members never have it at the same time.
"""

from __future__ import annotations

from collections import Counter
from typing import Final

from raft_exporter.cluster.evidence import ReportedOverride
from raft_exporter.cluster.quorum import majority
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import State

_BACK: Final = 30.0
"""Seconds after the return of a member by which its sidecar has ended the maintenance, if it saw it down."""


class Reservation:
    """The member for which this sidecar has reserved the next restart."""

    def __init__(self) -> None:
        self.member = ""
        self._known_since: dict[ReportedOverride, float] = {}

    def waiting(self, state: ClusterState, now: float) -> list[str]:
        """Return the members with an override at any sidecar, the oldest one first."""
        requests = (request for request in _requests(state, now) if not self._is_done(state, request, now))
        return list(
            dict.fromkeys(
                request.peer
                for request in sorted(requests, key=lambda request: (request.set_at, request.peer))
            )
        )

    def update(self, state: ClusterState, now: float) -> None:
        """Name a member if none is named, or if the named one can't get a majority."""
        self._known_since = {
            request: self._known_since.get(request, now) for request in _requests(state, now)
        }
        waiting = self.waiting(state, now)
        if self.member not in waiting:
            self.member = ""
        if not waiting:
            return
        named = Counter(peer for peer in self._choices(state, now).values() if peer in waiting)
        voters = len(state.members.voters)
        if self.member and named.total() - named[self.member] <= voters - majority(voters):
            return
        # The wait lets requests of the same moment reach all sidecars, so that they choose the same one.
        if named or now - min(self._known_since.values()) >= state.thresholds.suspect_after:
            self.member = max(waiting, key=lambda peer: named[peer])

    def supporters(self, state: ClusterState, peer: str, now: float) -> set[str]:
        """Return the voters whose sidecars have reserved the next restart for a member."""
        return {
            voter
            for voter, named in self._choices(state, now).items()
            if named in {peer, None} and (named or self.member == peer)
        }

    def _choices(self, state: ClusterState, now: float) -> dict[str, str | None]:
        """Return the member that the sidecar of each voter names. None: it accepts any member."""
        reports = state.reports.credible(state.thresholds, now)
        choices = {peer: received.assessment.reserved for peer, received in reports.items()}
        choices[state.node.id or ""] = self.member
        return {
            member.server.id: choices[member.server.id]
            for member in state.members.voters
            if member.server.id in choices
        }

    def _is_done(self, state: ClusterState, request: ReportedOverride, now: float) -> bool:
        """Return whether the maintenance at another sidecar is over. After a reboot, that one can't know."""
        member = state.members[request.peer]
        is_back = member.detected.state is State.ONLINE and now - member.detected.since >= _BACK
        was_down = member.failed_since(self._known_since.get(request, now))
        return request.until_online and request.peer not in state.overrides and is_back and was_down


def own_overrides(state: ClusterState) -> tuple[ReportedOverride, ...]:
    """Return the active overrides of this sidecar, for its report."""
    return tuple(
        ReportedOverride(peer, override.set_at, override.until_online)
        for peer, override in state.overrides.items()
    )


def _requests(state: ClusterState, now: float) -> list[ReportedOverride]:
    """Return the overrides of this sidecar, and those that only others have, also if they do not answer."""
    muted = state.reports.muted(now)
    assessments = (received.assessment for received in state.reports.latest().values() if muted)
    reported = {override.peer: override for assessment in assessments for override in assessment.overrides}
    others = (reported.get(peer) or ReportedOverride(peer, 0.0) for peer in muted)
    return [request for request in (*own_overrides(state), *others) if request.peer in state.members]
