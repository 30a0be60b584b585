"""The standing of each voter: whether the cluster can rely on it, as this sidecar sees it.

A member's state says whether it answers. Its standing also considers its log, its disk and its contact with
the leader. A voter counts if it can confirm a write now, and is lost only if there is evidence that it can't.
The failure tolerance and the checks about the quorum follow from the standings.
docs/development/architecture.md has the table, under "The assessment".
"""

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
"""Seconds that a running voter gets to find the leader, in addition to its time to restart."""

_NOT_APPLYING: Final = 60.0
"""Seconds without an applied entry after which a state machine counts as hung, if entries wait for it.

A working follower applies an entry within this time, even if its data source reports that late.
"""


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


class MemberFaults(Struct, frozen=True):
    """The faults that the health checks have found, and that keep the cluster from relying on a voter."""

    without_entries: Collection[str] = ()
    full_disk: Collection[str] = ()
    partitioned: Collection[str] = ()
    """The members that another node can't reach, or that can't connect to the others."""
    cannot_connect: bool = False
    """Whether this node can connect to no other running member. Its failed probes then blame none of them."""
    raft_uses_api_certificate: bool = False
    """Whether Raft uses the same certificate as the API.

    If so, and a member's sidecar rejects that certificate, the member counts as cut off in Raft too.
    """
    absent: Mapping[str, Absence] = {}
    """The voters that were missing at the last update."""
    not_applying: Collection[str] = ()
    """The members whose state machine hangs."""
    lagging: Collection[str] = ()
    """The members with an open problem about their lag."""
    unverified: Collection[str] = ()
    """The members with an unverified problem: no sidecar can tell whether that problem has ended."""


_COUNTS: Final = Voter(Standing.COUNTS, takes_part=True)
UNKNOWN_LOG: Final = Voter(Standing.UNKNOWN, "has a log that the sidecar can't see", takes_part=True)
UNPROVEN: Final = Voter(Standing.UNKNOWN, "may be down, or cut off from this node")
UNLISTED: Final = Voter(Standing.LOST, "is not in its own Raft configuration", Absence.FAILED)
_UNREACHABLE: Final = Voter(Standing.AT_RISK, "works, but this node can't connect to it", takes_part=True)
_ASYMMETRIC: Final = Voter(Standing.AT_RISK, "is reachable from only some nodes", takes_part=True)
_NOT_FOLLOWING: Final = Voter(Standing.AT_RISK, "has no contact with the leader", Absence.NOT_FOLLOWING)
_NOT_CAUGHT_UP: Final = "is back, but has not caught up yet"


def voters_of(voter_input: VoterInput, log: LogHistory, faults: MemberFaults) -> dict[str, Voter]:
    """Return whether the cluster can rely on each voter, by id.

    A voter that the cluster has removed while it was down is included, and is lost until it is replaced.
    """
    voters = {
        peer: _removed(voter_input, peer) if member.removed else _voter(voter_input, member, log, faults)
        for peer, member in voter_input.members.items()
        if member.is_voter or member.removed
    }
    for peer, follows in following(voter_input).items():
        if follows or peer not in voters:
            continue
        member, absence = voter_input.members[peer], voters[peer].absence
        # "Does not follow the leader" is the reason only if the voter has no more specific one.
        is_unexplained = not absence or _cannot_return(voter_input, member, absence, faults)
        if is_unexplained and not participation.stores_entries(member, log, voter_input.now):
            voters[peer] = _NOT_FOLLOWING
    return voters


def _cannot_return(voter_input: VoterInput, member: Member, absence: Absence, faults: MemberFaults) -> bool:
    """Return whether a voter that is recovering or catching up has a fault that keeps it from rejoining.

    For a recovering voter, the fault is that the probes can't connect to it. For a voter that is catching up,
    it is that another node can't reach it, or that its Raft certificate is rejected.
    """
    if absence is Absence.RECOVERING:
        return member.unconnected_for(voter_input.thresholds, voter_input.now) is not None
    if absence is not Absence.CATCHING_UP:
        return False
    peer = member.server.id
    if peer in faults.partitioned:
        return True
    return faults.raft_uses_api_certificate and bool(certificate_signs(voter_input, peer))


def applies_nothing(voter_input: VoterInput, trends: Trends) -> bool:
    """Return whether this node's state machine hangs.

    A node that is still catching up is exempt, because its state machine pauses while it restores a snapshot.
    """
    since = trends.state_machine.stuck_since
    is_stuck = since is not None and voter_input.now - since >= _NOT_APPLYING
    return is_stuck and voter_input.own_id not in trends.log.returning


def not_applying(voter_input: VoterInput, trends: Trends) -> set[str]:
    """Return the members whose state machine hung at the last report, and that have not restarted since."""
    reported = {
        peer
        for peer, received in voter_input.reports.items()
        if received.assessment.applies_nothing and not voter_input.members[peer].failed_since(received.at)
    }
    return (
        reported | {voter_input.own.server.id}
        if voter_input.own and applies_nothing(voter_input, trends)
        else reported
    )


def _removed(voter_input: VoterInput, peer: str) -> Voter:
    if voter_input.members.successor(peer):
        return Voter(Standing.LOST, "has a replacement that is not a voter yet", Absence.CATCHING_UP)
    return Voter(Standing.LOST, "was removed from the cluster", Absence.FAILED)


def _voter(voter_input: VoterInput, member: Member, log: LogHistory, faults: MemberFaults) -> Voter:
    """Return whether the cluster can rely on one voter, by its present state and then its recent past.

    A voter that looks well at this moment is still at risk if it keeps crashing, or has only just returned.
    """
    if member.server.id in voter_input.unlisted:
        return UNLISTED
    failure = _failure(voter_input, member, log, faults)
    if failure is None:
        voter = _doubt(voter_input, member, log, faults)
    else:
        voter = _unless_refuted(failure, voter_input, member, log)
    if faults.cannot_connect and voter in {_UNREACHABLE, _ASYMMETRIC} and member is not voter_input.own:
        # The voter works. The sidecars that can connect to it decide whether it counts.
        voter = UNKNOWN_LOG
    looks_well = voter in {_COUNTS, UNKNOWN_LOG}
    keeps_crashing = member.is_flapping(voter_input.now) and not is_rolling_restart(voter_input, member)
    if keeps_crashing and looks_well:
        return Voter(Standing.AT_RISK, "keeps going offline", Absence.REPEATED, takes_part=True)
    if keeps_crashing:
        return replace(voter, absence=Absence.REPEATED)
    if voter.absence is None and log.is_catching_up(member.server.id):
        standing = Standing.AT_RISK if looks_well else voter.standing
        return Voter(standing, _NOT_CAUGHT_UP, Absence.CATCHING_UP)
    return voter


def _failure(voter_input: VoterInput, member: Member, log: LogHistory, faults: MemberFaults) -> Voter | None:
    """Return why a voter seems to be missing, or None if it does not. The first reason that fits wins."""
    peer, detected = member.server.id, member.detected
    behind = log.behind.get(peer)
    keeps_up = behind is not None and behind <= CAUGHT_UP
    if detected.state is State.OFFLINE:
        return _lost("is sealed" if peer in voter_input.sealed else "is offline", Absence.FAILED)
    if detected.state is State.RECOVERING:
        return _lost("is recovering", Absence.RECOVERING)
    if peer in faults.full_disk:
        # A server that runs as root can still write to the reserved blocks of a full disk. While it keeps up,
        # it is not lost.
        still_writes = detected.state is State.ONLINE and keeps_up
        return Voter(Standing.AT_RISK if still_writes else Standing.LOST, "has a full disk", Absence.FAILED)
    if detected.reason is Reason.INSTALLING_SNAPSHOT:
        return _lost("is installing a snapshot", Absence.CATCHING_UP)
    # ``faults.without_entries`` comes from the problem ``replication_stalled``, which keeps firing for a
    # HeartbeatTimeout after the member has caught up. So ignore that fault if the member's log is up to date.
    without_entries = peer in faults.without_entries and not keeps_up
    # A member that has just returned may be restoring a snapshot, which looks like a stall, or like a log
    # that gets no entries.
    if peer in log.returning and (detected.reason is Reason.MAIN_LOOP_SILENT or without_entries):
        return _lost(_NOT_CAUGHT_UP, Absence.CATCHING_UP)
    if detected.state is State.STALLED:
        return _lost("is stalled", Absence.FAILED)
    if without_entries:
        return _lost("is not receiving log entries", Absence.FAILED)
    return None


def _lost(why: str, absence: Absence) -> Voter:
    return Voter(Standing.LOST, why, absence)


def _unless_refuted(failure: Voter, voter_input: VoterInput, member: Member, log: LogHistory) -> Voter:
    """Return the rating of a voter that seems to have failed, after a look for evidence that it still works.

    ``failure`` is the rating without such evidence. For example, a voter that refuses this sidecar's probes
    seems lost. If it keeps storing new log entries, it is only at risk.
    """
    if participation.is_behind_firewall(voter_input, member):
        return _UNREACHABLE
    if participation.sends_entries(voter_input, member):
        return _UNREACHABLE
    if participation.may_be_blocked_here(voter_input, member):
        return UNPROVEN
    if participation.stores_entries(member, log, voter_input.now):
        if member.detected.state in {State.OFFLINE, State.STALLED}:
            return _UNREACHABLE
        return replace(failure, standing=Standing.AT_RISK, takes_part=True)
    if participation.may_take_part(voter_input, member):
        return replace(failure, standing=Standing.AT_RISK)
    return failure


def _doubt(voter_input: VoterInput, member: Member, log: LogHistory, faults: MemberFaults) -> Voter:
    """Return whether a voter that shows no failure counts for the tolerance, is at risk, or is unknown."""
    peer, detected = member.server.id, member.detected.state
    if detected is State.UNKNOWN:
        return Voter(Standing.UNKNOWN, "is in an unknown state")
    if detected is State.SUSPECT:
        return Voter(Standing.AT_RISK, "is suspect", _lasting_absence(peer, log, faults))
    if detected is State.ASYMMETRIC:
        # The member is at risk, because a connection to it is broken. If the leader fails, the two ends of
        # that connection can't vote for each other.
        return replace(_ASYMMETRIC, takes_part=participation.leader_reaches(voter_input, peer))
    if peer in faults.not_applying:
        return Voter(Standing.AT_RISK, "is not applying log entries", takes_part=True)
    if peer in faults.partitioned:
        return Voter(Standing.AT_RISK, "is at one end of a failed link", takes_part=True)
    if peer in faults.unverified:
        return Voter(Standing.AT_RISK, "has a problem that is unverified", takes_part=True)
    if (behind := log.behind.get(peer) or 0.0) > CAUGHT_UP:
        return Voter(Standing.AT_RISK, f"is {behind:.0f} s behind the leader", takes_part=True)
    return _COUNTS if has_recent_log(member, voter_input.now) else UNKNOWN_LOG


def _lasting_absence(peer: str, log: LogHistory, faults: MemberFaults) -> Absence | None:
    """Return why a ``suspect`` voter was missing at the last update, or None if it was not missing.

    The state ``suspect`` means that a failure is not confirmed yet. A missing voter that changes to that
    state has not returned, so the timer for its page must keep running.
    """
    absence = faults.absent.get(peer)
    return Absence.CATCHING_UP if absence and peer in log.returning else absence


def is_rolling_restart(voter_input: VoterInput, member: Member) -> bool:
    """Return whether a member's repeated failures are rolling restarts, and not crashes.

    That is so if every other voter has restarted in the same period. The period begins with the oldest of the
    member's last four failures.
    """
    others = (other for other in voter_input.members.voters if other is not member)
    return all(other.failed_since(member.first_failure_at) for other in others)
