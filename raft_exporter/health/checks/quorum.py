"""The checks of the quorum and of the leader: the cluster accepts no writes, or soon will not."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from itertools import chain, islice
from typing import Final

from msgspec.structs import replace

from raft_exporter.cluster.evidence import Role
from raft_exporter.cluster.states import NEVER, Reason, State
from raft_exporter.health.checks import causes, connections
from raft_exporter.health.checks.check import (
    NO_WRITES,
    Cause,
    Found,
    HealthCheck,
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
from raft_exporter.health.voters import Absence, Standing

_STUCK: Final = 30.0
"""Seconds in which a busy state machine always applies an entry."""

_RESTORE: Final = 18.0
"""Seconds for which a majority may install a snapshot, as after the restore of a backup."""

_SLOW_ANSWER: Final = 2.0
"""Seconds that a busy leader can need for an answer."""

_NO_CRASH: Final = frozenset({causes.SEALED, causes.HOST_SILENT, causes.FIREWALL})
"""The first step for crashes does not bring these voters back."""


def _missing(seen: Seen, found: Mapping[Cause | None, Sequence[str]]) -> str:
    """Return a sentence for each cause of missing voters."""
    known = (seen.about(*peers).text(cause.summary) for cause, peers in found.items() if cause)
    others = (f"{seen.name(peer)} {seen.voters[peer].why}." for peer in found.get(None, ()))
    return " ".join([*known, *others])


def _common(found: Collection[Cause | None]) -> Cause | None:
    """Return the cause of all missing voters. Voters that crash are down and recovering in turn."""
    if causes.CRASHES in found and _NO_CRASH.isdisjoint(found):
        return causes.CRASHES
    return next(iter(found)) if len(found) == 1 else None


def _for_quorum(cause: Cause, warning: str) -> Cause:
    """Return the cause of missing voters, with a sentence that protects the remaining ones."""
    return replace(cause, step=f"{cause.step} {warning}")


_KEEP_DATA: Final = "Do not remove members or delete data."
_NO_RESTART: Final = "Do not restart {others} until {they} {is} back."
_INSTEAD: Final = {
    causes.MAY_LEAD: causes.FROZEN,
    causes.MOVED: replace(causes.MOVED, step=causes.OLD_ADDRESS),
}
"""A cluster without a quorum has no leader, and can't add or remove members."""
_WITHOUT_QUORUM: Final[dict[Cause | None, Cause]] = {
    each: _for_quorum(_INSTEAD.get(each, each), _KEEP_DATA)
    for each in causes.LOST
    if each not in {causes.STRANGER, causes.OTHER_CLUSTER}
}
_AT_RISK: Final[dict[Cause | None, Cause]] = {each: _for_quorum(each, _NO_RESTART) for each in causes.LOST}


def _quorum_lost(seen: Seen) -> Iterator[Found]:
    quorum = seen.quorum
    if quorum is not None and quorum.lost:
        lost = {peer: each for peer, each in seen.voters.items() if each.standing is Standing.LOST}
        present = (each for peer, each in lost.items() if seen.state.members[peer].is_voter)
        failed = sum(each.absence is not Absence.CATCHING_UP for each in present)
        found, online = causes.why_lost(seen, lost), quorum.voters_online
        yield Found(
            missing=_missing(seen, found),
            hold=_RESTORE if quorum.voters - failed >= quorum.quorum else 0.0,
            cause=_WITHOUT_QUORUM.get(_common(found)),
            detail=f"The cluster needs {quorum.quorum} of its {quorum.voters} voters, and has {online}.",
            members=tuple(lost),
        )


QUORUM_LOST: Final = HealthCheck(
    name="quorum_lost",
    alert="RaftQuorumLost",
    severity=Severity.CRITICAL,
    raise_after=after(2),
    summary="The quorum is lost.",
    solved="The quorum was lost.",
    step="Start the voters that are down, and check the network between the others. {unseal_too} "
    f"{_KEEP_DATA}",
    condition=_quorum_lost,
    effect=NO_WRITES,
    evident=True,
    restart=Restart.NO_OTHER,
    causes=tuple(dict.fromkeys(_WITHOUT_QUORUM.values())),
)
_BOOTSTRAPPED: Final = Cause(
    "bootstrapped",
    "Send clients only to the cluster with your data. Then stop the servers of the other one, remove "
    "bootstrap from their configuration, move their data directories to a safe place, and let them join.",
    "There are two clusters: {member} and another server have each bootstrapped one.",
)


def _two_clusters(seen: Seen) -> Iterator[Found]:
    state, own = seen.state, seen.state.node.id or ""
    others = [
        peer
        for peer, each in state.identities.strangers.items()
        if each.in_other_cluster and peer in state.members
    ]
    yield from (Found(peer=peer) for peer in ([own] if state.identities.is_outsider else others))
    if seen.leader.id == own and (names := ", ".join(state.node.opinion.bootstrapped)):
        yield Found(peer=own, cause=_BOOTSTRAPPED, detail=f"The other one was started by {names}.")


TWO_CLUSTERS: Final = HealthCheck(
    name="two_clusters",
    alert="RaftTwoClusters",
    severity=Severity.CRITICAL,
    raise_after=seconds(10),
    summary="{member} is in a separate cluster, and the data diverges.",
    solved="{member} was in a separate cluster.",
    step=causes.OTHER_CLUSTER.step,
    condition=_two_clusters,
    subject=Subject.MEMBER,
    one_sidecar=True,
    causes=(_BOOTSTRAPPED,),
)
_NOT_ACTIVE: Final = Cause(
    "not_active",
    "Search the server logs for post-unseal setup failed. The usual cause is an audit device that can't be "
    "opened: repair its file or socket on all servers.",
    "Raft elects leaders, but no server becomes active.",
)
_NO_ELECTION_OR_AUDIT: Final = Cause(
    "no_election_or_audit",
    "Read the voters' logs. If elections fail, check the network between them. If a new leader does "
    "not become active, check the audit devices.",
)


def _no_leader(seen: Seen) -> Iterator[Found]:
    quorum = seen.quorum
    if quorum is None or quorum.lost:
        return
    since = seen.leader.missing_since
    has_seal = seen.sidecar.profile.has_seal
    if since is None and has_seal and seen.status is not None and seen.status.leader_id == "":
        since = seen.state.node.leader_since  # the heartbeats of a leader that is not active serve no client
    if since is None:
        return
    # The last entries of the old leader can be committed after this node has lost it.
    commits = seen.state.node.committed_at > seen.state.node.leader_since + _SLOW_ANSWER
    if has_seal and commits and seen.state.reports.leader(seen.state.thresholds, seen.now) is None:
        yield Found(since=since, cause=_NOT_ACTIVE)
    elif expired := [peer for peer in seen.voters if causes.has_expired(seen, peer)]:
        yield Found(since=since, cause=causes.EXPIRED, members=expired)
    elif crashing := [peer for peer in seen.voters if seen.state.members[peer].is_flapping(seen.now)]:
        yield Found(since=since, cause=causes.CRASHES, members=crashing)
    else:
        yield Found(since=since, cause=_NO_ELECTION_OR_AUDIT if has_seal else None)


NO_LEADER: Final = HealthCheck(
    name="no_leader",
    alert="RaftNoLeader",
    severity=Severity.CRITICAL,
    raise_after=lambda thresholds: thresholds.no_leader_after,
    summary="The cluster has no leader.",
    solved="The cluster had no leader.",
    step="Look for failed elections in the voters' logs, and check the network between them.",
    condition=_no_leader,
    effect=NO_WRITES,
    evident=True,
    needs=(LEADER,),
    restart=Restart.NO_OTHER,
    causes=(_NOT_ACTIVE, _NO_ELECTION_OR_AUDIT, causes.EXPIRED, causes.CRASHES),
)


def _leader_stalled(seen: Seen) -> Iterator[Found]:
    member = seen.failing.get(seen.leader.id or "")
    if member is None or member.detected.state is not State.STALLED or seen.is_refuted(member.server.id):
        return
    if member.detected.reason is Reason.MAIN_LOOP_SILENT and (heard_at := member.main_loop_heard_at) > NEVER:
        # Its heartbeats continue, so its followers elect no other leader: don't wait for that.
        yield Found(peer=member.server.id, since=heard_at, raise_after=5.5 * seen.state.thresholds.unit)
    else:
        yield Found(peer=member.server.id, since=member.detected.since)


LEADER_STALLED: Final = HealthCheck(
    name="leader_stalled",
    alert="RaftLeaderStalled",
    severity=Severity.CRITICAL,
    raise_after=lambda thresholds: thresholds.leader_stalled_after,
    summary="The leader {member} is stalled.",
    solved="The leader {member} was stalled.",
    step="Run kill -9 on the server process of {member}, so that the others elect a new leader. A normal "
    "stop may hang. Keep it stopped until its disk works.",
    condition=_leader_stalled,
    subject=Subject.MEMBER,
    effect=NO_WRITES,
    evident=True,
    needs=(MAIN_LOOPS, LEADER),
    restart=Restart.FIRST,
)


_AUDIT: Final = Cause(
    "audit",
    "Check each audit device on {member}. A full or hung one blocks all requests, even after a restart. If "
    f"they all work, restart the server {causes.IF_SAFE}.",
)
_API_DOWN: Final = Cause(
    "api_down",
    "On {member}, check the firewall rules for the API port, and the number of open files. If both look "
    f"fine, restart the server {causes.IF_SAFE}.",
    "The API of the leader {member} is not responding.",
    blocks_writes=False,  # the other servers forward their writes to another port
    urgent=False,
)
_NO_COMMITS: Final = Cause(
    "no_commits",
    "Check the followers' disks with df and iostat -x 1, then the disk of {member}. A commit needs most "
    "voters to store the entry.",
    "The leader {member} can't commit entries.",
    urgent=False,  # the followers can be the cause
)


def _leader_unresponsive(seen: Seen) -> Iterator[Found]:
    """Yield the leader if clients can't write, although it stays leader. One cause is enough."""
    gossip = (
        Found(peer=peer, cause=connections.GOSSIP_OF_LEADER)
        for peer in connections.failed_in_gossip(seen)
        if peer == seen.leader.id
    )
    return islice(chain(connections.unreachable_leader(seen), gossip, _unserved(seen), _no_commits(seen)), 1)


def _no_commits(seen: Seen) -> Iterator[Found]:
    """Yield this node if it commits nothing, and no other page says why. RaftCommitStalled is a ticket."""
    own = seen.state.node.id or ""
    if seen.commits_nothing and own not in seen.failing and not (seen.quorum and seen.quorum.lost):
        yield Found(peer=own, raise_after=0.0, cause=_NO_COMMITS)


def _unserved(seen: Seen) -> Iterator[Found]:
    """Yield this node if its Raft works, and no other one leads. Its API may report nothing at all."""
    state, node, own = seen.state, seen.state.node, seen.state.own
    if node.unserved_since is None or own is None or own.detected.state is not State.ONLINE:
        return
    if seen.failing and seen.sidecar.api_may_wait:
        return
    since = max(node.unserved_since, own.detected.since)
    waits = node.requested_at - since >= _SLOW_ANSWER and seen.now - node.requested_at < 2 * _SLOW_ANSWER
    if waits and state.reports.leader(state.thresholds, seen.now) in {None, node.id}:
        cause = _AUDIT if seen.sidecar.profile.has_seal else None
        if state.is_api_down:
            cause = _API_DOWN
        # With ``progress``, each answer restarts the time.
        yield Found(peer=own.server.id, since=since, progress=since, cause=cause)


LEADER_UNRESPONSIVE: Final = HealthCheck(
    name="leader_unresponsive",
    alert="RaftLeaderUnresponsive",
    severity=Severity.CRITICAL,
    raise_after=seconds(10),
    summary="The leader {member} is not serving requests.",
    solved="The leader {member} was not serving requests.",
    step="Check the log on {member} for what blocks it, such as a full disk. If you find "
    f"nothing, restart the server {causes.IF_SAFE}.",
    condition=_leader_unresponsive,
    subject=Subject.MEMBER,
    effect="Writes may be blocked.",
    one_sidecar=True,
    evident=True,
    needs=(REQUESTS,),
    restart=Restart.FIRST,
    causes=(_AUDIT, _API_DOWN, connections.GOSSIP_OF_LEADER, connections.PORT_OF_LEADER, _NO_COMMITS),
)


def _apply_stalled(seen: Seen) -> Iterator[Found]:
    since = seen.trends.stuck_since
    if since is not None and seen.now - since >= _STUCK and seen.state.role(seen.now) is Role.LEADER:
        yield Found(peer=seen.state.node.id or "", since=since)


APPLY_STALLED: Final = HealthCheck(
    name="apply_stalled",
    alert="RaftApplyStalled",
    severity=Severity.CRITICAL,
    raise_after=seconds(_STUCK),
    summary="The leader {member} is not applying entries.",
    solved="The leader {member} was not applying entries.",
    step=f"Restart {{member}} {causes.IF_SAFE}, so that another member takes over. Then check its log for "
    "what blocked it.",
    condition=_apply_stalled,
    subject=Subject.MEMBER,
    effect="Writes hang.",
    one_sidecar=True,
    needs=(COMMITS,),
    restart=Restart.FIRST,
)


LEADER_DEPOSED: Final = HealthCheck(
    name="leader_deposed",
    alert="RaftLeaderDeposed",
    severity=Severity.CRITICAL,
    raise_after=seconds(20),
    summary="{member} wrongly claims to be active. Writes to it fail.",
    solved="{member} wrongly claimed to be active.",
    step=f"Send clients to the other servers. Then restart {{member}} {causes.IF_SAFE}.",
    condition=lambda seen: [Found()] if seen.status and seen.status.still_active else [],
    subject=Subject.NODE,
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
        repeated, found = Absence.REPEATED in absences, causes.why_lost(seen, missing)
        yield Found(
            missing=_missing(seen, found),
            since=seen.now - thresholds.join_grace if repeated else None,
            abandoned=any(state.members[peer].abandoned for peer in missing),
            hold=0.0 if repeated else max(holds.get(each, 0.0) for each in absences),
            cause=_AT_RISK.get(_common(found)),
            members=tuple(missing),
        )


QUORUM_AT_RISK: Final = HealthCheck(
    name="quorum_at_risk",
    alert="RaftQuorumAtRisk",
    severity=Severity.CRITICAL,
    raise_after=lambda thresholds: thresholds.join_grace,
    summary="One more failure stops writes.",
    solved="One more failure would have stopped writes.",
    step=f"Bring {{member}} back, or replace {{it}}. {_NO_RESTART}",
    condition=_quorum_at_risk,
    evident=True,
    abandoned_step="The cluster was recovered without {member}, so never start {it} with the old data. Add "
    "servers with empty data directories. Do not restart {others} until then.",
    restart=Restart.NO_OTHER,
    causes=tuple(_AT_RISK.values()),
)
