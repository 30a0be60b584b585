"""The standing of each voter: whether the cluster can rely on it.

A member's state says whether it answers. Its standing also considers its log, its disk and its contact with
the leader. A voter counts if it can confirm a write now, and is lost only if there is evidence that it can't.
A fault needs most sidecars, but the doubt of one sidecar is enough to put a voter at risk.
"""

from collections.abc import Collection
from enum import StrEnum, auto
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from raft_exporter.cluster.observation import Crashes, Entries, SeenMember, Sight
from raft_exporter.cluster.states import Reason, State
from raft_exporter.health.checks.check import CheckInput
from raft_exporter.health.checks.members import log_stalled_since
from raft_exporter.health.history.log_lag import CAUGHT_UP, has_recent_log
from raft_exporter.health.moment.faults import Kind
from raft_exporter.health.moment.moment import ClusterMoment


class Standing(StrEnum):
    """Whether the cluster can rely on a voter to confirm writes, now and after another voter fails.

    With ``counts``, it can. With ``at_risk``, the voter may confirm writes, but does not add to the failure
    tolerance. With ``lost``, there is evidence that the voter confirms no writes. With ``unknown``, the
    sidecar can't see the voter's state or its log.
    """

    COUNTS = "counts"
    AT_RISK = "at_risk"
    """The voter may confirm writes, but the cluster can't rely on it when another voter fails."""
    LOST = "lost"
    UNKNOWN = "unknown"


class Absence(StrEnum):
    """Why a voter is missing. This decides how long an alert waits for the voter to return."""

    REPEATED = auto()
    """The voter keeps going offline."""
    FAILED = auto()
    """The voter is ``offline``, ``stalled`` or removed, has a full disk, or receives no entries."""
    RECOVERING = auto()
    """The voter was offline, and has only just begun to answer again."""
    CATCHING_UP = auto()
    """The voter has returned or joined, and does not have the leader's log yet."""
    NOT_FOLLOWING = auto()
    """The voter does not follow the leader, although nothing else is known to be wrong with it."""


class Voter(Struct, frozen=True):
    """Whether the cluster can rely on one voter, and the reason if not. Overrides do not change it."""

    standing: Standing
    why: str = ""
    """Why the voter does not count, as the rest of a sentence that begins with its name: "is sealed"."""
    absence: Absence | None = None
    """Why the voter is missing. None if it is not missing, or if that is not certain."""
    takes_part: bool = False
    """Whether the present leader can use this voter for a majority."""

    @property
    def is_unknown(self) -> bool:
        """Whether nothing shows that the voter works or has failed.

        This is false if only its log is unknown, because such a voter still confirms writes.
        """
        return self.standing is Standing.UNKNOWN and not self.takes_part


_COUNTS: Final = Voter(Standing.COUNTS, takes_part=True)
UNKNOWN_LOG: Final = Voter(Standing.UNKNOWN, "has a log that the sidecar can't see", takes_part=True)
UNPROVEN: Final = Voter(Standing.UNKNOWN, "may be down, or cut off from this node")
UNLISTED: Final = Voter(Standing.LOST, "is not in its own Raft configuration", Absence.FAILED)
_OFFLINE: Final = Voter(Standing.LOST, "is offline", Absence.FAILED)
_STALLED: Final = replace(_OFFLINE, why="is stalled")
_FAILED_LINK: Final = Voter(Standing.AT_RISK, "is at one end of a failed link", takes_part=True)
_OF_FAULT: Final = {
    Kind.DOWN: _OFFLINE,
    Kind.GONE: _OFFLINE,
    Kind.FROZEN: _STALLED,
    Kind.STALLED: _STALLED,
    Kind.RECOVERING: Voter(Standing.AT_RISK, "is recovering", Absence.RECOVERING),
    Kind.LEFT: replace(_OFFLINE, why="was removed from the cluster"),
    Kind.FULL_DISK: Voter(Standing.AT_RISK, "has a full disk", Absence.FAILED, takes_part=True),
    Kind.CUT_OFF: Voter(Standing.AT_RISK, "has no contact with the leader", Absence.NOT_FOLLOWING),
    Kind.CATCHING_UP: Voter(Standing.AT_RISK, "is back, but has not caught up yet", Absence.CATCHING_UP),
    Kind.NO_ENTRIES: replace(_OFFLINE, why="is not receiving log entries"),
    Kind.CANNOT_CONNECT: _FAILED_LINK,
    Kind.CRASHES: Voter(Standing.AT_RISK, "keeps going offline", Absence.REPEATED, takes_part=True),
}


def voters_of(moment: ClusterMoment, inputs: CheckInput, unverified: Collection[str]) -> dict[str, Voter]:
    """Return whether the cluster can rely on each voter, by id.

    A voter that the cluster has removed while it was down is included, and is lost until it is replaced.
    ``unverified`` are the members with a problem whose end no sidecar can see.
    """
    return {
        peer: _missing(peer, moment, inputs) or _doubt(peer, moment, inputs, unverified)
        for peer, member in inputs.state.members.items()
        if member.is_voter or member.removed
    }


def _missing(peer: str, moment: ClusterMoment, inputs: CheckInput) -> Voter | None:
    """Return the standing of a voter that has a fault. None if it has none."""
    member, fault = inputs.state.members[peer], moment.faults.get(peer)
    if member.removed and inputs.state.members.successor(peer):
        return Voter(Standing.LOST, "has a replacement that is not a voter yet", Absence.CATCHING_UP)
    if member.removed:
        return _OF_FAULT[Kind.LEFT]
    if peer in inputs.voter_input.unlisted:
        return UNLISTED
    if peer in inputs.voter_input.sealed:
        return replace(_OFFLINE, why="is sealed")
    if member.detected.reason is Reason.INSTALLING_SNAPSHOT:
        return Voter(Standing.LOST, "is installing a snapshot", Absence.CATCHING_UP)
    if fault is None:
        return None
    # The log stands still during the transfer of a snapshot.
    needs_snapshot = fault.kind is Kind.CATCHING_UP and log_stalled_since(inputs, member) is not None
    voter = _OF_FAULT[fault.kind]
    return replace(voter, standing=Standing.LOST) if fault.is_lost or needs_snapshot else voter


def _doubt(peer: str, moment: ClusterMoment, inputs: CheckInput, unverified: Collection[str]) -> Voter:
    """Return whether a voter without a fault counts for the tolerance, is at risk, or is unknown."""
    state, sight = inputs.state, moment.sights.get(peer, Sight.UNKNOWN)
    member = state.members[peer]
    if sight is Sight.UNKNOWN:
        return Voter(Standing.UNKNOWN, "is in an unknown state")
    of_voters = (link for link in moment.links.failed if set(link).issubset(moment.witnesses.voters))
    if peer in moment.links.suspects and any(peer in link for link in of_voters):
        return _FAILED_LINK
    # If the link from this node fails, its diagnosis decides which end is at fault.
    seen = State.UNKNOWN if (state.node.id, peer) in moment.links.failed else member.detected.state
    if sight is Sight.SUSPECT or seen is State.SUSPECT:
        return Voter(Standing.AT_RISK, "is suspect")
    behind, doubting = inputs.trends.log.behind.get(peer) or 0.0, _doubting(peer, moment)
    doubts = (
        (seen in {State.OFFLINE, State.STALLED}, "works, but this node can't connect to it"),
        (seen is State.ASYMMETRIC, "is reachable from only some nodes"),
        (peer in unverified, "has an open problem"),
        (behind > CAUGHT_UP, f"is {behind:.0f} s behind the leader"),
        (doubting, f"is not healthy, according to the sidecar on {state.names_of(doubting)}"),
    )
    if why := next((text for applies, text in doubts if applies), ""):
        return Voter(Standing.AT_RISK, why, takes_part=True)
    return _COUNTS if has_recent_log(member, inputs.now) else UNKNOWN_LOG


def _doubting(peer: str, moment: ClusterMoment) -> list[str]:
    """Return the working voters whose sidecars see a fault of a member, other than a failed link."""
    lost = {node for node, fault in moment.faults.items() if fault.is_lost}
    return [
        node
        for node, view in moment.witnesses.views_of(peer).items()
        if node in moment.witnesses.voters and node not in lost
        if not _looks_well(view) and (node, peer) not in moment.links.failed
    ]


def _looks_well(view: SeenMember) -> bool:
    """Return whether a view has nothing against a member. An isolated sidecar can't judge it."""
    answers = view.sight in {Sight.WELL, Sight.UNKNOWN, Sight.UNREACHABLE}
    keeps_up = view.entries in {Entries.KEEPS_UP, Entries.UNKNOWN}
    return answers and keeps_up and view.crashes is not Crashes.OFTEN
