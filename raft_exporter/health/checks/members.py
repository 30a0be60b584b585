"""The checks of single members, and of the replication and commits of the log.

All of them are warnings, and open a ticket. If such a problem uses up the failure tolerance or blocks writes,
a check in ``quorum.py`` or ``leader.py`` pages.
"""

from collections.abc import Iterator
from typing import Final

from raft_exporter.cluster.evidence import Role
from raft_exporter.cluster.member import Member
from raft_exporter.cluster.states import Reason, State
from raft_exporter.health.checks import causes, size
from raft_exporter.health.checks.check import (
    Cause,
    CheckDetection,
    CheckInput,
    CheckMeaning,
    Finding,
    HealthCheck,
    Restart,
    Severity,
    Subject,
    after,
    seconds,
)
from raft_exporter.health.checks.needs import (
    CERTIFICATES,
    COMMITS,
    EXPECTED_VOTERS,
    LOGS,
    MAIN_LOOPS,
    TERMS,
    has_commits,
)
from raft_exporter.health.history.log_lag import CATCH_UP_TIME, has_answered
from raft_exporter.health.history.slow_followers import FAR_BEHIND
from raft_exporter.health.inputs.durations import in_words
from raft_exporter.health.inputs.signs import Failure
from raft_exporter.health.inputs.templates import IF_SAFE
from raft_exporter.health.observing.voter_input import VoterInput
from raft_exporter.health.write_sentences import WriteEffect

WITHOUT_ENTRIES: Final = 9.5
"""Seconds for which a member's log must stand still behind the leader's to count as stalled.

Some followers report their log only every 5 s. With this value, three reports with the same index, which span
10 s, are enough to detect the stall.

A healthy follower can also get no entries for a while: after failed attempts, the leader waits for up to
10.24 s before it sends again. That is longer than this value, but raises no false alert:

- After an absence, the time counts only from when the follower is online again. That is 3 T after its return
  (T is the HeartbeatTimeout, from 0.3 to 1 s), so less than 9.5 s of the leader's wait remain.
- After an interruption of less than T, the leader waits much less.
"""


def _higher_term(inputs: CheckInput, peer: str) -> str:
    """Return a sentence if the term of a member is above that of the leader."""
    status, term = inputs.state.node.status, inputs.state.members[peer].term
    if status is None or status.term is None or not inputs.leader.exists or (term or 0) <= status.term:
        return ""
    return f"Its term is {term} and the leader's is {status.term}, so it may force an election."


PEER_OFFLINE: Final = HealthCheck(
    name="peer_offline",
    alert="RaftPeerOffline",
    severity=Severity.WARNING,
    restart=Restart.NOT_COUNTED,
    summary="{member} is offline.",
    solved="{member} was offline.",
    step=f"{causes.SEE_LOG} Then start the server if it is not running.",
    subject=Subject.MEMBER,
    show_pending=True,
    abandoned_step="The cluster was recovered without {member}, so never start it with its old data. "
    "Add a server with an empty data directory instead.",
    meaning=CheckMeaning(lowers_tolerance=True, caused_by_restart=True, member_is_out=True),
)
NOT_APPLYING: Final = Cause(
    "not_applying",
    f"{causes.SEE_LOG} During the restore of a snapshot, wait. Otherwise, check its disk, and restart "
    f"it {IF_SAFE}.",
    "{member} stores log entries, but is not applying them.",
)


PEER_STALLED: Final = HealthCheck(
    name="peer_stalled",
    alert="RaftNodeStalled",
    severity=Severity.WARNING,
    restart=Restart.NOT_COUNTED,
    summary="{member} is running, but its Raft is stalled.",
    solved="{member} was stalled.",
    step="Run raft-exporter doctor on {member}. If it is installing a snapshot, do not restart it. "
    "Otherwise, look for overload or a hung disk.",
    subject=Subject.MEMBER,
    show_pending=True,
    detection=CheckDetection(
        needs=(MAIN_LOOPS,),
    ),
    meaning=CheckMeaning(lowers_tolerance=True, caused_by_restart=True, member_is_out=True),
)


def log_stalled_since(inputs: CheckInput, member: Member) -> float | None:
    """Return since when a member's log has not grown, although the leader has more entries. None if it grows.

    The time is measured up to the member's last known log position, and not up to the present. So an old
    position alone raises nothing.
    """
    exceeded_at = inputs.trends.log.exceeded_at(member.last_log_index, inputs.now)
    since = max(exceeded_at, member.log_changed_at, member.returned_at)
    return since if member.log_at - since >= WITHOUT_ENTRIES and has_answered(member, inputs.now) else None


REPLICATION_STALLED: Final = HealthCheck(
    name="replication_stalled",
    alert="RaftReplicationStalled",
    severity=Severity.WARNING,
    restart=Restart.NOT_COUNTED,
    summary="{member} is not receiving log entries.",
    solved="{member} was not receiving log entries.",
    step=causes.NO_ENTRIES.step,
    subject=Subject.MEMBER,
    detection=CheckDetection(
        needs=(LOGS,),
    ),
    meaning=CheckMeaning(lowers_tolerance=True, caused_by_restart=True),
)


def _commit_stalled(inputs: CheckInput) -> Iterator[Finding]:
    status = inputs.status
    if status is None or status.commit_index is None or status.last_log_index is None:
        return
    waiting = status.last_log_index - status.commit_index
    if inputs.state.role(inputs.now) is Role.LEADER and waiting > 0:
        yield Finding(progress=status.commit_index, detail=f"Entries that are waiting: {waiting}.")


COMMIT_STALLED: Final = HealthCheck(
    name="commit_stalled",
    alert="RaftCommitStalled",
    severity=Severity.WARNING,
    restart=Restart.NO_OTHER,
    raise_after=after(60),
    summary="The leader can't commit entries.",
    solved="The leader could not commit entries.",
    step="Check that a majority of the voters is online, and look for slow disks on them.",
    condition=_commit_stalled,
    effect=WriteEffect.NONE_POSSIBLE,
    detection=CheckDetection(needs=(COMMITS,), can_tell=has_commits, of_leader=True),
)


VOTERS_MISSING: Final = HealthCheck(
    name="voters_missing",
    alert="RaftVotersMissing",
    severity=Severity.WARNING,
    restart=Restart.ANY,
    raise_after=after(60),
    summary="The cluster has fewer voters than expected.",
    solved="The cluster had fewer voters than expected.",
    step="Add the missing voters. If a member stays a non-voter, find out why it is not promoted.",
    condition=size.too_small,
    causes=size.CAUSES,
    detection=CheckDetection(needs=(EXPECTED_VOTERS,)),
    meaning=CheckMeaning(caused_by_restart=True),
)


def crashes_daily(inputs: CheckInput, member: Member) -> bool:
    """Return whether a member went offline four times within a day, and rolling restarts do not explain it.

    If such a member is back within the grace period (``cluster.restart_time``) each time, no other alert
    reports its crashes.
    """
    return member.fails_daily(inputs.now) and not is_rolling_restart(inputs.voter_input, member)


_WHY_OFFLINE: Final = (
    "Run raft-exporter doctor on {member} to see the log. Then check for overload, and check the disk and "
    "the network. Planned restarts need no action."
)
"""The advice for a member that keeps going offline. The reason can be a crash, a hang or the network."""
PEER_FLAPPING: Final = HealthCheck(
    name="peer_flapping",
    alert="RaftPeerFlapping",
    severity=Severity.WARNING,
    restart=Restart.ANY,
    summary="{member} keeps going offline.",
    solved="{member} kept going offline.",
    step=_WHY_OFFLINE,
    subject=Subject.MEMBER,
    meaning=CheckMeaning(lowers_tolerance=True, caused_by_restart=True),
)


PEER_UNREACHABLE: Final = HealthCheck(
    name="peer_unreachable",
    alert="RaftPartialPartition",
    severity=Severity.WARNING,
    restart=Restart.NOT_COUNTED,
    summary="{member} is running, but not all nodes can reach it.",
    solved="Connections to or from {member} failed.",
    step="Find the broken link with raft-exporter status --details. Then check the routes and firewalls on "
    "the way to {member}.",
    subject=Subject.MEMBER,
    show_pending=True,
    meaning=CheckMeaning(lowers_tolerance=True, caused_by_restart=True),
)


def _follower_lagging(inputs: CheckInput) -> Iterator[Finding]:
    """If this node leads, yield the followers that stay behind, or take too long for a snapshot."""
    state = inputs.state
    if state.role(inputs.now) is not Role.LEADER:
        return
    lagging = dict(inputs.trends.log.lagging(inputs.now))
    for peer, member in state.members.items():
        behind, tried = lagging.get(peer, 0.0), inputs.trends.log.catches_up_for(peer, inputs.now)
        if member.detected.state is not State.ONLINE or log_stalled_since(inputs, member) is not None:
            continue
        if member.detected.reason is Reason.INSTALLING_SNAPSHOT and tried > CATCH_UP_TIME:
            detail = f"It has been trying for {tried:.0f} s."
            yield Finding(peer=peer, cause=causes.why_behind(inputs, peer), detail=detail)
        elif behind > FAR_BEHIND:
            yield Finding(peer=peer, detail=_lag_in_words(behind))
        elif member.is_voter:
            yield from _too_slow(inputs, peer, is_gaining=peer not in lagging)


def _too_slow(inputs: CheckInput, peer: str, *, is_gaining: bool) -> Iterator[Finding]:
    """Yield a finding if a voter stays too far behind to count for the failure tolerance.

    The problem begins when the voter has been behind for 75 of the last 150 s, and ends only when it has kept
    up for 20 s. So a lag that hovers around the limit opens one ticket. A voter that has returned is exempt
    as long as it gains on the leader.
    """
    followers = inputs.trends.followers
    is_returning, lag = is_gaining and peer in inputs.trends.log.returning, followers.recent_lag(peer)
    if lag is not None and followers.is_slow(peer) and not is_returning:
        yield Finding(peer=peer, raise_after=0.0, detail=_lag_in_words(lag))


def _lag_in_words(seconds: float) -> str:
    """Return the sentence about a follower's lag."""
    return f"Its log is {seconds:.0f} s behind."


FOLLOWER_LAGGING: Final = HealthCheck(
    name="follower_lagging",
    alert="RaftFollowerLagging",
    severity=Severity.WARNING,
    restart=Restart.NOT_COUNTED,
    raise_after=seconds(15),
    summary="{member} is lagging behind the leader.",
    solved="{member} was lagging behind the leader.",
    step=f"{causes.SEE_LOG} Then check for overload, and its disk and network. If it is installing a "
    "snapshot, do not restart it.",
    condition=_follower_lagging,
    subject=Subject.MEMBER,
    causes=(*causes.CATCHING_UP, causes.MOVED),
    detection=CheckDetection(
        needs=(LOGS,),
        can_tell=lambda inputs: LOGS.is_met(inputs) and not inputs.trends.followers.is_inconclusive,
        of_leader=True,
        warm_up=65.0,
    ),
    meaning=CheckMeaning(lowers_tolerance=True, caused_by_restart=True),
)


def _term_too_high(inputs: CheckInput) -> Iterator[Finding]:
    return (
        Finding(peer=peer, detail=text)
        for peer in inputs.state.members
        if (text := _higher_term(inputs, peer))
    )


TERM_TOO_HIGH: Final = HealthCheck(
    name="term_too_high",
    alert="RaftTermRunaway",
    severity=Severity.WARNING,
    restart=Restart.NOT_COUNTED,
    raise_after=after(30),
    summary="{member} keeps starting elections that it can't win.",
    solved="{member} kept starting elections.",
    step=f"{causes.SEE_LOG} Then check its network to the other voters.",
    condition=_term_too_high,
    subject=Subject.MEMBER,
    detection=CheckDetection(needs=(TERMS,), can_tell=TERMS.is_met),
    meaning=CheckMeaning(caused_by_restart=True),
)


LEADERS_STOP: Final = Cause(
    "leaders_stop", _WHY_OFFLINE, "The leader keeps changing, and servers keep going offline."
)


LEADER_UNSTABLE: Final = HealthCheck(
    name="leader_unstable",
    alert="RaftLeaderChurn",
    severity=Severity.WARNING,
    restart=Restart.ANY,
    summary="The leader keeps changing.",
    solved="The leader kept changing.",
    step="Run raft-exporter doctor on the last leader to see why it stepped down. Then check for "
    "overload, and check its disk and network.",
)


_INVALID_CERTIFICATES: Final = (
    *causes.of_failure(Failure.INVALID_CERTIFICATE),
    *causes.OF_API_CERTIFICATE.values(),
)


def _certificate_expiring(inputs: CheckInput) -> Iterator[Finding]:
    """Yield the members with a certificate that expires soon, or is already invalid.

    Of several findings about one member, the last one counts. So the certificate that expires first comes
    last, and an invalid one comes after that.
    """
    for peer, left, lifetime in sorted(_certificates(inputs), key=lambda row: -row[1]):
        if inputs.sidecar.limits.is_certificate_due(left, lifetime):
            yield Finding(peer=peer, detail=f"It expires in {in_words(left)}.")
    for peer in inputs.state.members if inputs.signs else ():
        if (cause := causes.observed(inputs, peer)) in _INVALID_CERTIFICATES:
            yield Finding(peer=peer, raise_after=10.0, cause=cause)


def _certificates(inputs: CheckInput) -> Iterator[tuple[str, float, float | None]]:
    """Yield the member, the remaining seconds and the lifetime of each known certificate."""
    for peer, member in inputs.state.members.items():
        if member.certificate_end is not None and peer not in inputs.failing:
            yield peer, member.certificate_end - inputs.now, member.certificate_lifetime
    if (own := inputs.state.own) and (api := inputs.sidecar.api_certificate):
        yield own.server.id, api.unix_end - inputs.sidecar.unix_time, api.lifetime


CERTIFICATE_EXPIRING: Final = HealthCheck(
    name="certificate_expiring",
    alert="RaftCertificateExpiring",
    severity=Severity.WARNING,
    restart=Restart.ANY,
    raise_after=seconds(60),
    summary="{member}'s certificate is due for renewal.",
    solved="{member}'s certificate needed a renewal.",
    step="Renew the certificate on {member}, and reload the server. Once it expires, new connections fail.",
    condition=_certificate_expiring,
    subject=Subject.MEMBER,
    causes=_INVALID_CERTIFICATES,
    detection=CheckDetection(
        needs=(CERTIFICATES,), can_tell=lambda inputs: not inputs.state.is_api_down, warm_up=15.0
    ),
)


def is_rolling_restart(voter_input: VoterInput, member: Member) -> bool:
    """Return whether a member's repeated failures are rolling restarts, and not crashes.

    That is so if every other voter has restarted in the same period. The period begins with the oldest of the
    member's last four failures.
    """
    others = (other for other in voter_input.members.voters if other is not member)
    return all(other.failed_since(member.first_failure_at) for other in others)
