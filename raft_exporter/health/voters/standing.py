"""Whether each voter counts for one sidecar.

A voter counts if it can confirm a write now. It is lost only if there is evidence that it can't.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from enum import StrEnum, auto
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from raft_exporter.cluster.member import Member
from raft_exporter.cluster.states import Reason, State
from raft_exporter.health.history.log_lag import CAUGHT_UP, LogHistory, has_recent_log
from raft_exporter.health.history.trends import Trends
from raft_exporter.health.voters import participation
from raft_exporter.health.voters.following import certificate_signs, following
from raft_exporter.health.voters.voter_input import VoterInput

REJOIN_TIME: Final = 25.0
"""Seconds that a running voter gets to find the leader, besides those for its restart."""

_NOT_APPLYING: Final = 60.0
"""Seconds in which a follower's state machine applies an entry, even if a source reports that late."""


class Standing(StrEnum):
    """What the cluster can expect of a voter."""

    COUNTS = "counts"
    AT_RISK = "at_risk"
    """It may confirm writes, but the cluster can't rely on it when another voter fails."""
    LOST = "lost"
    UNKNOWN = "unknown"


class Absence(StrEnum):
    """Why a voter is missing. It decides how long the cluster may be without it until there is an alert."""

    REPEATED = auto()
    FAILED = auto()
    RECOVERING = auto()
    CATCHING_UP = auto()
    NOT_FOLLOWING = auto()
    """It does not follow the leader, although nothing else is known to be wrong with it."""


class Voter(Struct, frozen=True):
    """The standing of one voter, whatever its override is."""

    standing: Standing
    why: str = ""
    """Why it does not count. It completes a sentence that begins with its name."""
    absence: Absence | None = None
    """None: it is not missing, or that is not certain."""
    takes_part: bool = False
    """The present leader can use it for a majority."""

    @property
    def is_unknown(self) -> bool:
        """Whether nothing is known about it. With an unknown log alone, it still confirms writes."""
        return self.standing is Standing.UNKNOWN and not self.takes_part


class MemberFaults(Struct, frozen=True):
    """Known faults that lower a voter's standing."""

    without_entries: Collection[str] = ()
    full_disk: Collection[str] = ()
    partitioned: Collection[str] = ()
    """The members that another node can't reach."""
    raft_uses_api_certificate: bool = False
    """A certificate that a member's own sidecar rejects also cuts that member off."""
    absent: Mapping[str, Absence] = {}
    """The voters that were missing at the last update."""
    not_applying: Collection[str] = ()
    """The members whose state machine hangs."""
    unverified: Collection[str] = ()
    """The members with a fault of which no sidecar can tell whether it has ended."""


_COUNTS: Final = Voter(Standing.COUNTS, takes_part=True)
UNKNOWN_LOG: Final = Voter(Standing.UNKNOWN, "has a log that the sidecar can't see", takes_part=True)
UNPROVEN: Final = Voter(Standing.UNKNOWN, "may be down, or cut off from this node")
_UNREACHABLE: Final = Voter(Standing.AT_RISK, "works, but this node can't connect to it", takes_part=True)
_NOT_FOLLOWING: Final = Voter(Standing.AT_RISK, "has no contact with the leader", Absence.NOT_FOLLOWING)
_NOT_CAUGHT_UP: Final = "is back, but has not caught up yet"


def voters_of(known: VoterInput, log: LogHistory, faults: MemberFaults) -> dict[str, Voter]:
    """Return the standing of each voter, by id. Removed members are lost until they are replaced."""
    voters = {
        peer: _removed(known, peer) if member.removed else _voter(known, member, log, faults)
        for peer, member in known.members.items()
        if member.is_voter or member.removed
    }
    for peer, follows in following(known).items():
        if follows or peer not in voters:
            continue
        member, absence = known.members[peer], voters[peer].absence
        is_unexplained = not absence or _cannot_return(known, member, absence, faults)
        if is_unexplained and not participation.stores_entries(member, log, known.now):
            voters[peer] = _NOT_FOLLOWING
    return voters


def _cannot_return(known: VoterInput, member: Member, absence: Absence, faults: MemberFaults) -> bool:
    """Return whether a voter seems to be on its way back, but is still cut off."""
    if absence is Absence.RECOVERING:
        return member.unconnected_for(known.thresholds, known.now) is not None
    peer = member.server.id
    return absence is Absence.CATCHING_UP and (
        peer in faults.partitioned
        or (faults.raft_uses_api_certificate and bool(certificate_signs(known, peer)))
    )


def applies_nothing(known: VoterInput, trends: Trends) -> bool:
    """Return whether the state machine of this node hangs. It also pauses while it restores a snapshot."""
    since = trends.state_machine.stuck_since
    is_stuck = since is not None and known.now - since >= _NOT_APPLYING
    return is_stuck and known.own_id not in trends.log.returning


def not_applying(known: VoterInput, trends: Trends) -> set[str]:
    """Return the members whose state machine hung at the last report, and that have not restarted since."""
    reported = {
        peer
        for peer, received in known.reports.items()
        if received.assessment.applies_nothing and not known.members[peer].failed_since(received.at)
    }
    return reported | {known.own.server.id} if known.own and applies_nothing(known, trends) else reported


def _removed(known: VoterInput, peer: str) -> Voter:
    if known.members.successor(peer):
        return Voter(Standing.LOST, "has a replacement that is not a voter yet", Absence.CATCHING_UP)
    return Voter(Standing.LOST, "was removed from the cluster", Absence.FAILED)


def _voter(known: VoterInput, member: Member, log: LogHistory, faults: MemberFaults) -> Voter:
    peer = member.server.id
    failure = _failure(known, member, log, faults)
    if failure is None:
        voter = _doubt(known, member, log, faults)
    else:
        voter = _unless_refuted(failure, known, member, log)
    if member.is_flapping(known.now) and not is_rolling_restart(known, member):
        if voter in {_COUNTS, UNKNOWN_LOG}:
            return Voter(Standing.AT_RISK, "keeps going offline", Absence.REPEATED, takes_part=True)
        return Voter(voter.standing, voter.why, Absence.REPEATED, voter.takes_part)
    if voter.absence is None and log.is_catching_up(peer):
        standing = Standing.AT_RISK if voter in {_COUNTS, UNKNOWN_LOG} else voter.standing
        return Voter(standing, _NOT_CAUGHT_UP, Absence.CATCHING_UP)
    return voter


def _failure(known: VoterInput, member: Member, log: LogHistory, faults: MemberFaults) -> Voter | None:
    """Return why a voter seems to be missing, or None if it does not."""
    peer, detected = member.server.id, member.detected
    why, absence = f"is {detected.state}", Absence.FAILED
    behind = log.behind.get(peer)
    # The check stays active for a HeartbeatTimeout after the member has caught up.
    without_entries = peer in faults.without_entries and (behind is None or behind > CAUGHT_UP)
    if detected.state is State.OFFLINE:
        why = "is sealed" if peer in known.sealed else why
    elif detected.state is State.RECOVERING:
        absence = Absence.RECOVERING
    elif peer in faults.full_disk:
        why = "has a full disk"
        if detected.state is State.ONLINE and behind is not None and behind <= CAUGHT_UP:
            return Voter(Standing.AT_RISK, why, absence)  # root can still use the reserved blocks
    elif detected.reason is Reason.INSTALLING_SNAPSHOT:
        why, absence = "is installing a snapshot", Absence.CATCHING_UP
    elif peer in log.returning and (detected.reason is Reason.MAIN_LOOP_SILENT or without_entries):
        why, absence = _NOT_CAUGHT_UP, Absence.CATCHING_UP
    elif detected.state is not State.STALLED:
        if not without_entries:
            return None
        why = "is not receiving log entries"
    return Voter(Standing.LOST, why, absence)


def _unless_refuted(failure: Voter, known: VoterInput, member: Member, log: LogHistory) -> Voter:
    """Progress beats inference: a voter that takes part is not lost, whatever refusals or free space say."""
    if participation.is_behind_firewall(known, member) or participation.sends_entries(known, member):
        return _UNREACHABLE
    if participation.may_be_blocked_here(known, member):
        return UNPROVEN
    if not participation.stores_entries(member, log, known.now):
        may_confirm = participation.may_take_part(known, member)
        return replace(failure, standing=Standing.AT_RISK) if may_confirm else failure
    if member.detected.state in {State.OFFLINE, State.STALLED}:
        return _UNREACHABLE
    return replace(failure, standing=Standing.AT_RISK, takes_part=True)


def _doubt(known: VoterInput, member: Member, log: LogHistory, faults: MemberFaults) -> Voter:
    """Return the standing of a voter that is not lost."""
    peer, detected = member.server.id, member.detected.state
    if detected is State.UNKNOWN:
        return Voter(Standing.UNKNOWN, "is in an unknown state")
    if detected is State.SUSPECT:
        return Voter(Standing.AT_RISK, "is suspect", _lasting_absence(peer, log, faults))
    if detected is State.ASYMMETRIC:
        # If the leader fails, the two ends of the broken connection can't vote for each other.
        return Voter(
            Standing.AT_RISK,
            "is reachable from only some nodes",
            takes_part=participation.leader_reaches(known, peer),
        )
    if peer in faults.not_applying:
        return Voter(Standing.AT_RISK, "is not applying log entries", takes_part=True)
    if peer in faults.partitioned:
        return Voter(Standing.AT_RISK, "is unreachable from another node", takes_part=True)
    if peer in faults.unverified:
        return Voter(Standing.AT_RISK, "has a problem that is unverified", takes_part=True)
    if (behind := log.behind.get(peer) or 0.0) > CAUGHT_UP:
        return Voter(Standing.AT_RISK, f"is {behind:.0f} s behind the leader", takes_part=True)
    return _COUNTS if has_recent_log(member, known.now) else UNKNOWN_LOG


def _lasting_absence(peer: str, log: LogHistory, faults: MemberFaults) -> Absence | None:
    """A missing voter that becomes suspect has only changed its fault, so the wait for its page goes on."""
    absence = faults.absent.get(peer)
    return Absence.CATCHING_UP if absence and peer in log.returning else absence


def is_rolling_restart(known: VoterInput, member: Member) -> bool:
    """Return whether all other voters have restarted during a member's last four failures."""
    others = (other for other in known.members.voters if other is not member)
    return all(other.failed_since(member.first_failure_at) for other in others)
