"""The checks of the quorum and of the leader: the cluster accepts no writes, or soon will not."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from typing import Final

from raft_exporter.cluster.evidence import Role
from raft_exporter.cluster.states import DOWN, NEVER, Reason, State
from raft_exporter.health.checks.check import (
    NO_WRITES,
    Check,
    Found,
    Restart,
    Seen,
    Severity,
    Subject,
    after,
    recovery_time,
    seconds,
)
from raft_exporter.health.checks.needs import COMMITS, LEADER, MAIN_LOOPS, REQUESTS
from raft_exporter.health.logs import CATCH_UP_TIME
from raft_exporter.health.voters import Absence, Quorum, Standing

_STUCK: Final = 30.0
"""Seconds in which a busy state machine always applies an entry."""

_RESTORE: Final = 18.0
"""Seconds for which a majority may install a snapshot, as after the restore of a backup."""

_SLOW_ANSWER: Final = 2.0
"""Seconds that a busy leader can need for an answer."""


def _online(quorum: Quorum) -> str:
    return f"{quorum.voters_online} of {quorum.voters} voters are online"


def _lost(seen: Seen, peers: Collection[str]) -> str:
    """Name the lost voters, with the cause if they are more than offline."""
    members = seen.state.members
    running = (peer for peer in sorted(peers, key=seen.name) if members[peer].detected.state not in DOWN)
    catching_up = (peer for peer in peers if seen.voters[peer].absence is Absence.CATCHING_UP)
    sealed = (peer for peer in peers if seen.state.is_sealed(peer, seen.now))
    explained = dict.fromkeys((*running, *catching_up, *sealed))
    causes = "".join(f" {seen.name(peer)} {seen.voters[peer].cause}." for peer in explained)
    return f"Lost: {seen.state.names_of(peers)}.{causes}"


def _quorum_lost(seen: Seen) -> Iterator[Found]:
    quorum = seen.quorum
    if quorum is not None and quorum.lost:
        lost = {peer: each for peer, each in seen.voters.items() if each.standing is Standing.LOST}
        present = (each for peer, each in lost.items() if seen.state.members[peer].is_voter)
        failed = sum(each.absence is not Absence.CATCHING_UP for each in present)
        yield Found(
            f"{QUORUM_LOST.summary} {_online(quorum)}, {quorum.quorum} are needed. {_lost(seen, lost)}",
            hold=_RESTORE if quorum.voters - failed >= quorum.quorum else 0.0,
        )


QUORUM_LOST: Final = Check(
    "quorum_lost",
    "RaftQuorumLost",
    Severity.CRITICAL,
    after(2),
    "The cluster has lost its quorum.",
    "The cluster had lost its quorum.",
    "Start the voters that are down, and unseal them if they are sealed. Do not remove members, and do not "
    "delete any data.",
    _quorum_lost,
    effect=NO_WRITES,
    evident=True,
    keep_minutes=3,
    replaces=("quorum_at_risk", "no_leader"),
    restart=Restart.NO_OTHER,
)


def _no_leader(seen: Seen) -> Iterator[Found]:
    quorum = seen.quorum
    if quorum is None or quorum.lost:
        return
    if seen.leader.exists is False:
        yield Found("This node has no contact with a leader.", since=seen.leader.missing_since)


NO_LEADER: Final = Check(
    "no_leader",
    "RaftNoLeader",
    Severity.CRITICAL,
    lambda thresholds: thresholds.no_leader_after,
    "The cluster has no leader.",
    "The cluster had no leader.",
    "Look for failed elections in the logs of the voters, and check the network between them.",
    _no_leader,
    effect="Without a leader, no writes are possible.",
    evident=True,
    needs=(LEADER,),
    restart=Restart.NO_OTHER,
)


def _leader_stalled(seen: Seen) -> Iterator[Found]:
    member = seen.failing.get(seen.leader.id or "")
    if member is None or member.detected.state is not State.STALLED:
        return
    if member.detected.reason is Reason.MAIN_LOOP_SILENT and (heard_at := member.main_loop_heard_at) > NEVER:
        # Its heartbeats continue, so its followers elect no other leader: don't wait for that.
        yield Found(peer=member.server.id, since=heard_at, raise_after=5.5 * seen.state.thresholds.unit)
    else:
        yield Found(peer=member.server.id, since=member.detected.since)


LEADER_STALLED: Final = Check(
    "leader_stalled",
    "RaftLeaderStalled",
    Severity.CRITICAL,
    lambda thresholds: thresholds.leader_stalled_after,
    "The leader {member} is stalled.",
    "The leader {member} was stalled.",
    "Run kill -9 on the process of {member}, so that the others elect a leader. A normal stop can hang. Keep "
    "it stopped until its disk works.",
    _leader_stalled,
    Subject.MEMBER,
    effect=NO_WRITES,
    evident=True,
    keep_minutes=2,
    needs=(MAIN_LOOPS, LEADER),
    replaces=("quorum_at_risk", "peer_stalled", "leader_unresponsive"),
    restart=Restart.FIRST,
)


def _leader_unresponsive(seen: Seen) -> Iterator[Found]:
    """Yield this node if its Raft works, and no other one leads. Its API may report nothing at all."""
    state, node, own = seen.state, seen.state.node, seen.state.own
    if node.unserved_since is None or own is None or own.detected.state is not State.ONLINE:
        return
    since = max(node.unserved_since, own.detected.since)
    waits = node.requested_at - since >= _SLOW_ANSWER and seen.now - node.requested_at < 2 * _SLOW_ANSWER
    if waits and state.reports.leader(state.thresholds, seen.now) in {None, node.id}:
        yield Found(peer=own.server.id, since=since, progress=since)  # each answer restarts the time


LEADER_UNRESPONSIVE: Final = Check(
    "leader_unresponsive",
    "RaftLeaderUnresponsive",
    Severity.CRITICAL,
    seconds(10),
    "The leader {member} answers no requests, although its Raft works.",
    "The leader {member} answered no requests, although its Raft worked.",
    "Check the disk of the audit log on {member}, if it has one: Vault and OpenBao answer no requests "
    "while it is full or hangs, also after a restart. Otherwise, restart {member}.",
    _leader_unresponsive,
    Subject.MEMBER,
    effect="Writes may be blocked.",
    one_sidecar=True,
    evident=True,
    needs=(REQUESTS,),
    restart=Restart.FIRST,
)


def _apply_stalled(seen: Seen) -> Iterator[Found]:
    since = seen.trends.stuck_since
    if since is not None and seen.now - since >= _STUCK and seen.state.role(seen.now) is Role.LEADER:
        yield Found(peer=seen.state.node.id or "", since=since)


APPLY_STALLED: Final = Check(
    "apply_stalled",
    "RaftApplyStalled",
    Severity.CRITICAL,
    seconds(_STUCK),
    "The leader {member} commits entries, but does not apply them.",
    "The leader {member} committed entries, but did not apply them.",
    "Restart {member}, so that another member leads. Then look in its log for what it waited for.",
    _apply_stalled,
    Subject.MEMBER,
    effect="Writes get no answer.",
    one_sidecar=True,
    needs=(COMMITS,),
    restart=Restart.FIRST,
)


LEADER_DEPOSED: Final = Check(
    "leader_deposed",
    "RaftLeaderDeposed",
    Severity.CRITICAL,
    seconds(20),
    "{member} is not the leader, but still tells clients that it is active. Their writes fail.",
    "{member} was not the leader, but still told clients that it was active.",
    "Send clients to the other servers. Then restart {member}, if raft-exporter safe-to-restart allows it.",
    lambda seen: [Found()] if seen.status and seen.status.still_active else [],
    Subject.NODE,
)


def _quorum_at_risk(seen: Seen) -> Iterator[Found]:
    state, quorum = seen.state, seen.quorum
    if quorum is None or quorum.lost:
        return
    overrides = {peer: state.overrides[peer].state for peer in seen.voters if peer in state.overrides}
    missing = {
        peer: each.absence for peer, each in seen.voters.items() if each.absence and peer not in overrides
    }
    excused = sum(
        forced != State.ONLINE or bool(seen.voters[peer].absence) for peer, forced in overrides.items()
    )
    possible = len(seen.voters) - quorum.quorum
    if missing and 0 < possible <= len(missing) + excused:
        thresholds, absences = state.thresholds, set(missing.values())
        holds = {Absence.RECOVERING: recovery_time(thresholds), Absence.CATCHING_UP: CATCH_UP_TIME}
        repeated = Absence.REPEATED in absences
        yield Found(
            f"{QUORUM_AT_RISK.summary} {_online(quorum)}. {_lost(seen, missing)}",
            since=seen.now - thresholds.join_grace if repeated else None,
            abandoned=any(state.members[peer].abandoned for peer in missing),
            hold=0.0 if repeated else max(holds.get(each, 0.0) for each in absences),
        )


QUORUM_AT_RISK: Final = Check(
    "quorum_at_risk",
    "RaftQuorumAtRisk",
    Severity.CRITICAL,
    lambda thresholds: thresholds.join_grace,
    "The next failure loses the quorum.",
    "The next failure would have lost the quorum.",
    "Bring the lost voters back, or replace them. Do not restart any other voter before that.",
    _quorum_at_risk,
    evident=True,
    abandoned_action="The cluster was recovered without the lost voters, so they must never run with their "
    "old data. Add servers with empty data directories. Do not restart any other voter before that.",
    restart=Restart.NO_OTHER,
)
