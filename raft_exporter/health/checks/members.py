"""The checks of the members and of the log that they share. The cluster works, with less reserve."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from typing import Final

from raft_exporter.cluster.evidence import EXPIRES_SOON, Role
from raft_exporter.cluster.states import REASONS, Reason, State
from raft_exporter.health.checks import causes, connections, size
from raft_exporter.health.checks.check import (
    NO_WRITES,
    Cause,
    Found,
    HealthCheck,
    Seen,
    Severity,
    Subject,
    after,
    in_words,
    recovery_time,
    seconds,
)
from raft_exporter.health.checks.needs import (
    CERTIFICATES,
    COMMIT_TIMES,
    COMMITS,
    EXPECTED_VOTERS,
    LOGS,
    MAIN_LOOPS,
    TERMS,
)
from raft_exporter.health.logs import CATCH_UP_TIME, has_answered

_W: Final = Severity.WARNING

_BEHIND: Final = 15.0
"""Seconds that the log of a follower can be behind that of the leader."""

_WITHOUT_ENTRIES: Final = 9.5
"""Seconds. Less than the time of three reports on Vault.

After failures, the leader waits for up to 10.24 s until it sends entries to a follower again. But a follower
that returns is online only after 3 T. After an interruption of less than T, the leader waits much less.
"""


def _in_state(seen: Seen, states: Collection[State]) -> Iterator[Found]:
    """Yield the members in one of these states, with the reason."""
    for peer, member in seen.failing.items():
        detected = member.detected
        if detected.state not in states or seen.is_refuted(peer):
            continue
        cause, why, more = None, "", ""
        if detected.state in {State.OFFLINE, State.RECOVERING}:
            cause, why = causes.why_offline(seen, peer)
        elif detected.reason is Reason.MAIN_LOOP_SILENT:
            cause, more = _snapshot(seen, peer)
        elif detected.reason is Reason.PROCESS_SILENT:
            cause = causes.FROZEN
        if causes.may_lead(seen, peer):
            cause, more = causes.MAY_LEAD, f" {causes.IF_IT_LEADS.format(member=seen.name(peer))}"
        summary = f"{seen.name(peer)} is {detected.state}: {why or REASONS[detected.reason]}.{more}"
        hold = recovery_time(seen.state.thresholds) if detected.state is State.RECOVERING else 0.0
        yield Found(summary, peer, detected.since, abandoned=member.abandoned, hold=hold, cause=cause)


def _snapshot(seen: Seen, peer: str) -> tuple[Cause | None, str]:
    """Return cause and sentence for a member that stores no entries, if it has not caught up yet."""
    cause = causes.snapshot(seen, peer)
    if cause is None:
        return None, ""
    if cause is causes.SNAPSHOT:
        return cause, " It has not caught up since it started, so it probably installs a snapshot."
    return cause, " It can't catch up, and probably installs one snapshot after the other."


PEER_OFFLINE: Final = HealthCheck(
    "peer_offline",
    "RaftPeerOffline",
    _W,
    lambda thresholds: thresholds.join_grace,
    "{member} is offline.",
    "{member} was offline.",
    "Check whether the host of {member} answers, and read the end of the log of {member}. Start it if it "
    "does not run.",
    lambda seen: _in_state(seen, {State.OFFLINE, State.RECOVERING}),
    Subject.MEMBER,
    evident=True,
    abandoned_action="The cluster was recovered without {member}, so it must never run with its old data. "
    "Add a server with an empty data directory instead.",
    causes=causes.OFFLINE,
)
PEER_STALLED: Final = HealthCheck(
    "peer_stalled",
    "RaftNodeStalled",
    _W,
    after(10),
    "{member} runs, but its Raft main loop does not answer.",
    "{member} ran, but its Raft main loop did not answer.",
    "Read the log of {member}. If it installs a snapshot, wait: a restart begins that anew. Otherwise, check "
    "whether its disk hangs, for example with iostat -x 1.",
    lambda seen: (each for each in _in_state(seen, {State.STALLED}) if each.peer != seen.leader.id),
    Subject.MEMBER,
    evident=True,
    needs=(MAIN_LOOPS,),
    causes=(causes.FROZEN, causes.MAY_LEAD, *causes.SNAPSHOTS),
)


def _replication_stalled(seen: Seen) -> Iterator[Found]:
    """Yield the members whose last report shows the same log as their first one after the leader had more."""
    for peer, member in seen.state.members.items():
        exceeded_at = seen.trends.log.exceeded_at(member.last_log_index, seen.now)
        since = max(exceeded_at, member.log_changed_at, member.returned_at)
        if member.log_at - since >= _WITHOUT_ENTRIES and has_answered(seen.state, peer, seen.now):
            summary = REPLICATION_STALLED.summary.format(member=seen.name(peer))
            cause, more = (
                (causes.FULL_DISK, " Its disk is full.") if peer in seen.full_disk else _snapshot(seen, peer)
            )
            yield Found(summary + more, peer, since, cause=cause)


REPLICATION_STALLED: Final = HealthCheck(
    "replication_stalled",
    "RaftReplicationStalled",
    _W,
    seconds(_WITHOUT_ENTRIES),
    "{member} answers, but receives no log entries.",
    "{member} answered, but received no log entries.",
    "Its disk can be full, or the network can lose large packets. Run df on the host of {member}, and "
    "ping -M do -s 1472 from there to the leader. If both are right, read its log.",
    _replication_stalled,
    Subject.MEMBER,
    needs=(LOGS,),
    causes=(causes.FULL_DISK, *causes.SNAPSHOTS),
)


def _commit_stalled(seen: Seen) -> Iterator[Found]:
    status = seen.status
    if status is None or status.commit_index is None or status.last_log_index is None:
        return
    waiting = status.last_log_index - status.commit_index
    if seen.state.role(seen.now) is Role.LEADER and waiting > 0:
        yield Found(f"The leader commits no entries: {waiting} are waiting.", progress=status.commit_index)


COMMIT_STALLED: Final = HealthCheck(
    "commit_stalled",
    "RaftCommitStalled",
    _W,
    after(60),
    "The leader appends entries but commits none.",
    "The leader appended entries but committed none.",
    "Check whether a majority of the voters is online, and whether their disks are slow.",
    _commit_stalled,
    effect=NO_WRITES,
    one_sidecar=True,
    needs=(COMMITS,),
)


def _commit_slow(seen: Seen) -> Iterator[Found]:
    # The times are up to a minute old. The node may have lost the leadership since then.
    if seen.trends.slow_commits and seen.state.role(seen.now) is Role.LEADER:
        yield Found(seen.trends.slow_commits)


COMMIT_SLOW: Final = HealthCheck(
    "commit_slow",
    "RaftCommitSlow",
    _W,
    seconds(60),
    "Commits take much longer than usual.",
    "Commits took much longer than usual.",
    "Compare the disks of the leader and its followers with iostat -x 1, then check the network between "
    "them. If only the disk of the leader is slow, transfer the leadership.",
    _commit_slow,
    one_sidecar=True,
    needs=(COMMIT_TIMES,),
)


VOTERS_MISSING: Final = HealthCheck(
    "voters_missing",
    "RaftVotersMissing",
    _W,
    after(60),
    "The cluster has fewer voters than expected.",
    "The cluster had fewer voters than expected.",
    "Add the missing voters. If a member stays a non-voter, find out why it is not promoted.",
    size.too_small,
    needs=(EXPECTED_VOTERS,),
    causes=size.CAUSES,
)


def _flapping(seen: Seen) -> Iterator[Found]:
    for peer, member in seen.state.members.items():
        if member.is_flapping(seen.now):
            yield Found(f"{seen.name(peer)} went offline four times in 15 minutes.", peer)


PEER_FLAPPING: Final = HealthCheck(
    "peer_flapping",
    "RaftPeerFlapping",
    _W,
    seconds(0),
    "{member} goes offline again and again.",
    "{member} went offline again and again.",
    "Look in the log of {member} for the reason of its restarts.",
    _flapping,
    Subject.MEMBER,
)


def _peer_unreachable(seen: Seen) -> Iterator[Found]:
    at_loopback = seen.state.identities.at_loopback
    yield from (each for each in _in_state(seen, {State.ASYMMETRIC}) if each.peer not in at_loopback)
    yield from connections.broken(seen)


PEER_UNREACHABLE: Final = HealthCheck(
    "peer_unreachable",
    "RaftPartialPartition",
    _W,
    after(5.5),
    "{member} is unreachable from another node, but not from all.",
    "{member} was unreachable from another node, but not from all.",
    "Find the broken connection with raft-exporter status --details. Then check network and firewalls.",
    _peer_unreachable,
    Subject.MEMBER,
    one_sidecar=True,
    evident=True,
    causes=connections.CAUSES,
)


def _follower_lagging(seen: Seen) -> Iterator[Found]:
    state = seen.state
    if state.role(seen.now) is not Role.LEADER:
        return
    lagging = dict(seen.trends.log.lagging(seen.now))
    for peer, member in state.members.items():
        behind, tried = lagging.get(peer, 0.0), seen.trends.log.catches_up_for(peer, seen.now)
        if peer in seen.without_entries or member.detected.state is not State.ONLINE:
            continue
        if member.detected.reason is Reason.INSTALLING_SNAPSHOT and tried > CATCH_UP_TIME:
            summary = f"{seen.name(peer)} installs a snapshot, and has not caught up for {tried:.0f} s."
            yield Found(summary, peer, cause=causes.snapshot(seen, peer))
        elif behind > _BEHIND:
            yield Found(f"{seen.name(peer)} is {behind:.0f} s behind the log of the leader.", peer)


FOLLOWER_LAGGING: Final = HealthCheck(
    "follower_lagging",
    "RaftFollowerLagging",
    _W,
    seconds(15),
    "{member} lags behind the leader and does not catch up.",
    "{member} lagged behind the leader and did not catch up.",
    "Check disk, CPU and network of {member}. If it installs a snapshot, do not restart it.",
    _follower_lagging,
    Subject.MEMBER,
    one_sidecar=True,
    needs=(LOGS,),
    causes=tuple(causes.SNAPSHOT_LOOPS.values()),
)


def _term_too_high(seen: Seen) -> Iterator[Found]:
    status = seen.state.node.status
    if status is None or status.term is None or not seen.leader.exists:
        return
    for peer, member in seen.state.members.items():
        if member.term is not None and member.term > status.term:
            yield Found(f"{seen.name(peer)} has the term {member.term}, the leader has {status.term}.", peer)


TERM_TOO_HIGH: Final = HealthCheck(
    "term_too_high",
    "RaftTermRunaway",
    _W,
    after(30),
    "The term of {member} is higher than the leader's.",
    "The term of {member} was higher than the leader's.",
    "Check the network of {member}: it starts elections that it can't win.",
    _term_too_high,
    Subject.MEMBER,
    needs=(TERMS,),
)


def _leader_unstable(seen: Seen) -> Iterator[Found]:
    changes = seen.trends.leader_changes
    # A rolling restart can change the leader once for each voter.
    if changes > seen.trends.voters.most(seen.now) > 0:
        yield Found(f"The leader changed {changes} times in the last 15 minutes.")


LEADER_UNSTABLE: Final = HealthCheck(
    "leader_unstable",
    "RaftLeaderChurn",
    _W,
    seconds(0),
    "The leader changes again and again.",
    "The leader changed again and again.",
    "Find the node that starts the elections, then check CPU, disk and network of the last leader.",
    _leader_unstable,
)


def _certificate_expiring(seen: Seen) -> Iterator[Found]:
    for peer, member in seen.state.members.items():
        if member.certificate_end is not None and member.certificate_end - seen.now < EXPIRES_SOON:
            left = member.certificate_end - seen.now
            when = f"expires in {in_words(left)}" if left > 0 else "has expired"
            yield Found(
                f"The certificate of {seen.name(peer)} {when}.",
                peer,
                raise_after=None if left > 0 else 10.0,
                cause=None if left > 0 else causes.EXPIRED,
            )


CERTIFICATE_EXPIRING: Final = HealthCheck(
    "certificate_expiring",
    "RaftCertificateExpiring",
    _W,
    seconds(60),
    "The certificate of {member} expires soon, or has expired.",
    "The certificate of {member} was about to expire.",
    "Renew the certificate of {member}. Without a valid one, the other members reject its connections.",
    _certificate_expiring,
    Subject.MEMBER,
    needs=(CERTIFICATES,),
    causes=(causes.EXPIRED,),
)
