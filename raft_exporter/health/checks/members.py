"""The checks of single members, and of the replication and commits of the log.

All of them are warnings, and open a ticket. If such a problem uses up the failure tolerance or blocks writes,
a check in ``quorum.py`` or ``leader.py`` pages.
"""

from collections.abc import Collection, Iterator
from math import inf
from typing import Final

from raft_exporter.cluster.evidence import Role
from raft_exporter.cluster.member import Member
from raft_exporter.cluster.states import REASONS, Reason, State
from raft_exporter.health.checks import causes, connections, size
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
    recovery_time,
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
from raft_exporter.health.history.log_lag import CATCH_UP_TIME, CAUGHT_UP, has_answered
from raft_exporter.health.history.slow_followers import FAR_BEHIND
from raft_exporter.health.history.trends import CHURN, Trends
from raft_exporter.health.inputs.durations import in_words
from raft_exporter.health.inputs.signs import Failure
from raft_exporter.health.inputs.templates import IF_SAFE
from raft_exporter.health.voters.following import following
from raft_exporter.health.voters.participation import may_be_blocked_here
from raft_exporter.health.voters.standing import REJOIN_TIME, Absence, is_rolling_restart
from raft_exporter.health.write_sentences import WriteEffect

_RELAYED: Final = 10.0
"""Seconds after a sidecar's start until its report can prove that a hung state machine works again.

A new sidecar needs this long to learn from the others' reports which problems were open before its start.
"""

_WITHOUT_ENTRIES: Final = 9.5
"""Seconds for which a member's log must stand still behind the leader's to count as stalled.

Some followers report their log only every 5 s. With this value, three reports with the same index, which span
10 s, are enough to detect the stall.

A healthy follower can also get no entries for a while: after failed attempts, the leader waits for up to
10.24 s before it sends again. That is longer than this value, but raises no false alert:

- After an absence, the time counts only from when the follower is online again. That is 3 T after its return
  (T is the HeartbeatTimeout, from 0.3 to 1 s), so less than 9.5 s of the leader's wait remain.
- After an interruption of less than T, the leader waits much less.
"""


def _in_state(inputs: CheckInput, states: Collection[State]) -> Iterator[Finding]:
    """Yield a finding for each member that is in one of these states, with its cause.

    A member is left out if only this sidecar's probes may be at fault. That is so if the member is proven to
    work, for example because it stores new entries. It is also so if a firewall on this host may block the
    probes.
    """
    for peer, member in inputs.failing.items():
        detected = member.detected
        if (
            detected.state not in states
            or inputs.is_refuted(peer)
            or may_be_blocked_here(inputs.voter_input, member)
        ):
            continue
        cause = None
        if causes.may_lead(inputs, peer):
            cause = causes.MAY_LEAD
        elif inputs.state.is_starting(peer, inputs.now):
            cause = causes.STARTING
        elif detected.state in {State.OFFLINE, State.RECOVERING}:
            cause = causes.why_offline(inputs, peer)
        elif detected.reason is Reason.MAIN_LOOP_SILENT:
            cause = causes.why_behind(inputs, peer)
        elif detected.reason is Reason.PROCESS_SILENT:
            cause = causes.by_reason(inputs, peer)
        yield Finding(
            peer,
            detected.since,
            abandoned=member.abandoned,
            extra_wait=recovery_time(inputs.state.thresholds) if detected.state is State.RECOVERING else 0.0,
            cause=cause,
            detail=_detail(inputs, peer, cause),
        )


def _detail(inputs: CheckInput, peer: str, cause: Cause | None) -> str:
    if cause is causes.STRANGER:
        return f"That node has the id {inputs.state.identities.other_id(peer)}."
    if addresses := causes.details(inputs, [peer]):
        return addresses
    member = inputs.state.members[peer]
    detected = member.detected
    why = f"Reason: {REASONS[detected.reason]}." if cause is None and detected.state is State.OFFLINE else ""
    removed = "The cluster has removed it." if member.removed else ""
    return " ".join(filter(None, (why, _higher_term(inputs, peer), removed)))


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
    raise_after=lambda thresholds: thresholds.join_grace,
    summary="{member} is offline.",
    solved="{member} was offline.",
    step=f"{causes.SEE_LOG} Then start the server if it is not running.",
    condition=lambda inputs: _in_state(inputs, {State.OFFLINE, State.RECOVERING}),
    subject=Subject.MEMBER,
    show_pending=True,
    abandoned_step="The cluster was recovered without {member}, so never start it with its old data. "
    "Add a server with an empty data directory instead.",
    causes=(*causes.OFFLINE, connections.ONE_WAY),
    meaning=CheckMeaning(
        lowers_tolerance=True, caused_by_restart=True, ends_start_wait=True, member_is_out=True
    ),
)
NOT_APPLYING: Final = Cause(
    "not_applying",
    f"{causes.SEE_LOG} During the restore of a snapshot, wait. Otherwise, check its disk, and restart "
    f"it {IF_SAFE}.",
    "{member} stores log entries, but is not applying them.",
)


def _peer_stalled(inputs: CheckInput) -> Iterator[Finding]:
    """Yield the followers that hang (state ``stalled``), or that apply no entries.

    A leader that hangs has its own checks.
    """
    stuck = (Finding(peer=peer, cause=NOT_APPLYING) for peer in inputs.faults.not_applying)
    return (
        finding
        for finding in (*stuck, *_in_state(inputs, {State.STALLED}))
        if finding.peer != inputs.leader.id
    )


def _can_tell_applying(inputs: CheckInput, finding: Finding) -> bool:
    """Return whether the sidecar would notice that a member's hung state machine works again.

    Only the member's own sidecar sees the state machine, so the others need its report. For a stall with
    another cause, the answer is always yes: ``UnobservedMembers`` handles those.
    """
    if finding.cause is not NOT_APPLYING:
        return True
    if finding.peer == inputs.state.node.id:
        return inputs.trends.state_machine.has_worked
    received = inputs.state.reports.latest().get(finding.peer)
    if received is None or finding.peer in received.assessment.cant_tell_members:
        return False
    return received.assessment.uptime is None or received.assessment.uptime > _RELAYED


PEER_STALLED: Final = HealthCheck(
    name="peer_stalled",
    alert="RaftNodeStalled",
    severity=Severity.WARNING,
    restart=Restart.NOT_COUNTED,
    raise_after=after(10),
    summary="{member} is running, but its Raft is stalled.",
    solved="{member} was stalled.",
    step="Run raft-exporter doctor on {member}. If it is installing a snapshot, do not restart it. "
    "Otherwise, look for overload or a hung disk.",
    condition=_peer_stalled,
    subject=Subject.MEMBER,
    show_pending=True,
    causes=(
        causes.FROZEN,
        causes.STARTING,
        causes.STOPPED_AFTER_STALL,
        causes.MAY_LEAD,
        *causes.CATCHING_UP,
        *causes.OBSERVED,
        causes.MOVED,
        NOT_APPLYING,
    ),
    detection=CheckDetection(needs=(MAIN_LOOPS,), can_tell=_can_tell_applying),
    meaning=CheckMeaning(lowers_tolerance=True, caused_by_restart=True, is_stall=True, member_is_out=True),
)


def log_stalled_since(inputs: CheckInput, member: Member) -> float | None:
    """Return since when a member's log has not grown, although the leader has more entries. None if it grows.

    The time is measured up to the member's last known log position, and not up to the present. So an old
    position alone raises nothing.
    """
    exceeded_at = inputs.trends.log.exceeded_at(member.last_log_index, inputs.now)
    since = max(exceeded_at, member.log_changed_at, member.returned_at)
    return since if member.log_at - since >= _WITHOUT_ENTRIES and has_answered(member, inputs.now) else None


def _replication_stalled(inputs: CheckInput) -> Iterator[Finding]:
    """Yield the members whose logs do not grow."""
    for peer, member in inputs.state.members.items():
        if (since := log_stalled_since(inputs, member)) is not None:
            cause = causes.of_disk(inputs, peer) or causes.why_behind(inputs, peer)
            yield Finding(
                peer=peer, since=since, cause=cause, detail="Its log is not growing." if cause else ""
            )


def _can_tell_replication(inputs: CheckInput, finding: Finding) -> bool:
    """Return whether the sidecar has evidence that a member's stalled replication works again.

    Any of these is enough: the member's log grows, the log has caught up, or the member installs a snapshot.
    """
    member, behind = inputs.state.members[finding.peer], inputs.trends.log.behind.get(finding.peer)
    grows = inputs.now - member.log_grew_after < _WITHOUT_ENTRIES
    installs = member.detected.reason is Reason.INSTALLING_SNAPSHOT
    return grows or installs or (behind is not None and behind <= CAUGHT_UP)


REPLICATION_STALLED: Final = HealthCheck(
    name="replication_stalled",
    alert="RaftReplicationStalled",
    severity=Severity.WARNING,
    restart=Restart.NOT_COUNTED,
    raise_after=seconds(_WITHOUT_ENTRIES),
    summary="{member} is not receiving log entries.",
    solved="{member} was not receiving log entries.",
    step=causes.NO_ENTRIES.step,
    condition=_replication_stalled,
    subject=Subject.MEMBER,
    causes=(causes.FULL_DISK, causes.DISK_WAS_FULL, *causes.CATCHING_UP, *causes.OBSERVED, causes.MOVED),
    detection=CheckDetection(needs=(LOGS,), can_tell=_can_tell_replication, warm_up=2 * _WITHOUT_ENTRIES),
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
    detection=CheckDetection(one_sidecar=True, needs=(COMMITS,), can_tell=has_commits, of_leader=True),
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


def _flapping(inputs: CheckInput) -> Iterator[Finding]:
    """Yield the members that keep going offline.

    The crashes of an outage that has paged open no ticket, or each server would get one. The member must fail
    twice more after that page. A ticket that is already open stays.
    """
    for peer, member in inputs.state.members.items():
        extra_wait = 0.0 if member.stops_since(inputs.outage_page_at) >= 2 else inf
        if member.is_flapping(inputs.now):
            how_often = "That happened four times in 15 minutes, or five times in 45."
            yield Finding(
                peer=peer,
                extra_wait=extra_wait,
                detail=" ".join([how_often, *causes.crash_sentences(inputs, [peer])]),
            )
        elif inputs.sidecar.restart_time and crashes_daily(inputs, member):
            yield Finding(peer=peer, extra_wait=extra_wait, detail="That happened four times within a day.")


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
    raise_after=seconds(0),
    summary="{member} keeps going offline.",
    solved="{member} kept going offline.",
    step=_WHY_OFFLINE,
    condition=_flapping,
    subject=Subject.MEMBER,
    meaning=CheckMeaning(lowers_tolerance=True, caused_by_restart=True, counts_restarts=True),
)


def _peer_unreachable(inputs: CheckInput) -> Iterator[Finding]:
    """Yield the members that run, but that some nodes can't reach.

    There can be several findings about one member. The last one counts, so the more precise ones come later.
    """
    state = inputs.state
    not_following = [peer for peer, voter in inputs.voters.items() if voter.absence is Absence.NOT_FOLLOWING]
    extra_wait = state.thresholds.join_grace + REJOIN_TIME
    for peer in not_following:
        cause = causes.why_not_following(inputs, peer)
        yield Finding(peer=peer, extra_wait=extra_wait, cause=cause, detail=causes.details(inputs, [peer]))
    asymmetric = _in_state(inputs, {State.ASYMMETRIC})
    findings = [finding for finding in asymmetric if finding.peer not in state.identities.at_loopback]
    findings += connections.broken(inputs)
    # If this node does not follow the leader of a working cluster, the fault is at this end of each link. So
    # it blames no other member.
    is_cut_off = bool(findings) and following(inputs.voter_input).get(state.node.id or "") is False
    yield from (finding for finding in findings if not is_cut_off or finding.peer == state.node.id)


PEER_UNREACHABLE: Final = HealthCheck(
    name="peer_unreachable",
    alert="RaftPartialPartition",
    severity=Severity.WARNING,
    restart=Restart.NOT_COUNTED,
    raise_after=after(5.5),
    summary="{member} is running, but not all nodes can reach it.",
    solved="Connections to or from {member} failed.",
    step="Find the broken link with raft-exporter status --details. Then check the routes and firewalls on "
    "the way to {member}.",
    condition=_peer_unreachable,
    subject=Subject.MEMBER,
    show_pending=True,
    causes=(*connections.CAUSES, *causes.OBSERVED, causes.MOVED, causes.NOT_FOLLOWING),
    detection=CheckDetection(one_sidecar=True, can_tell=connections.can_tell),
    meaning=CheckMeaning(lowers_tolerance=True, caused_by_restart=True),
)


def _follower_lagging(inputs: CheckInput) -> Iterator[Finding]:
    """If this node leads, yield the followers that stay behind, or take too long for a snapshot.

    If writes take so long that they page, all followers can be far behind. That page may be a suspicion,
    which covers no ticket. So a follower gets ``CATCH_UP_TIME`` after it, before its lag is a problem.
    """
    state = inputs.state
    if state.role(inputs.now) is not Role.LEADER:
        return
    extra_wait = inf if inputs.trends.slow_writes.is_covered(inputs.now - CATCH_UP_TIME) else 0.0
    stores_nothing = {*inputs.faults.without_entries, *inputs.faults.full_disk}
    lagging = dict(inputs.trends.log.lagging(inputs.now))
    for peer, member in state.members.items():
        behind, tried = lagging.get(peer, 0.0), inputs.trends.log.catches_up_for(peer, inputs.now)
        if peer in stores_nothing or member.detected.state is not State.ONLINE:
            continue
        if member.detected.reason is Reason.INSTALLING_SNAPSHOT and tried > CATCH_UP_TIME:
            detail = f"It has been trying for {tried:.0f} s."
            yield Finding(peer=peer, cause=causes.why_behind(inputs, peer), detail=detail)
        elif behind > FAR_BEHIND:
            yield Finding(peer=peer, extra_wait=extra_wait, detail=_lag_in_words(behind))
        elif member.is_voter:
            yield from _too_slow(inputs, peer, is_gaining=peer not in lagging)


def _too_slow(inputs: CheckInput, peer: str, *, is_gaining: bool) -> Iterator[Finding]:
    """Yield a finding if a voter stays too far behind to count for the failure tolerance.

    The problem begins when the voter has been behind for 75 of the last 150 s, and ends only when it has kept
    up for 20 s. So a lag that hovers around the limit opens one ticket. A voter that has returned is exempt
    as long as it gains on the leader.
    """
    followers = inputs.trends.followers
    since = None if is_gaining and peer in inputs.trends.log.returning else followers.slow_since(peer)
    lag = followers.recent_lag(peer)
    if lag is not None and (since is not None or peer in inputs.faults.lagging):
        yield Finding(peer=peer, since=since, raise_after=0.0, detail=_lag_in_words(lag))


def _lag_in_words(seconds: float) -> str:
    """Return the sentence about a follower's lag."""
    return f"Its log is {seconds:.0f} s behind."


def _with_lag(relayed: Finding, _: str | None, trends: Trends) -> Finding:
    """Return a finding of the leader's sidecar with the lag that this sidecar has measured, if any."""
    lag = trends.followers.recent_lag(relayed.peer)
    return relayed if lag is None else relayed._replace(detail=_lag_in_words(lag))


def _can_tell_lag(inputs: CheckInput, finding: Finding) -> bool:
    """Return whether a member's lag is known to be small, or has been measured for a whole minute."""
    log = inputs.trends.log
    behind = log.behind.get(finding.peer)
    return behind is not None and (behind <= FAR_BEHIND or log.has_minute_of(finding.peer))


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
        one_sidecar=True,
        needs=(LOGS,),
        can_tell=_can_tell_lag,
        of_leader=True,
        complete_relayed=_with_lag,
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


def _can_tell_terms(inputs: CheckInput, finding: Finding) -> bool:
    """Return whether the sidecar can compare a member's term with the leader's.

    The sidecar takes its own node's term as the leader's term. So the comparison is impossible if the member
    is this node.
    """
    needed = (
        inputs.status and inputs.status.term,
        inputs.state.members[finding.peer].term,
        inputs.leader.exists,
    )
    return finding.peer != inputs.state.node.id and None not in needed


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
    detection=CheckDetection(needs=(TERMS,), can_tell=_can_tell_terms),
    meaning=CheckMeaning(caused_by_restart=True),
)


LEADERS_STOP: Final = Cause(
    "leaders_stop", _WHY_OFFLINE, "The leader keeps changing, and servers keep going offline."
)


def _leader_unstable(inputs: CheckInput) -> Iterator[Finding]:
    changes = inputs.trends.leader_changes
    # A rolling restart can change the leader once for each voter, so only more changes than voters count.
    if changes > inputs.trends.voters.most(CHURN, inputs.now) > 0:
        detail = f"That happened {changes} times in the last 15 minutes."
        stops = {each.server.id: each.stops_since(inputs.now - CHURN) for each in inputs.state.members.voters}
        # Name the servers that went offline as the cause, if their stops can explain more than half of the
        # leader changes.
        if 2 * sum(stops.values()) > changes:
            yield Finding(detail=detail, cause=LEADERS_STOP, members=[peer for peer in stops if stops[peer]])
        else:
            yield Finding(detail=detail)


LEADER_UNSTABLE: Final = HealthCheck(
    name="leader_unstable",
    alert="RaftLeaderChurn",
    severity=Severity.WARNING,
    restart=Restart.ANY,
    raise_after=seconds(0),
    summary="The leader keeps changing.",
    solved="The leader kept changing.",
    step="Run raft-exporter doctor on the last leader to see why it stepped down. Then check for "
    "overload, and check its disk and network.",
    causes=(LEADERS_STOP,),
    condition=_leader_unstable,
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


def _can_tell_expiry(inputs: CheckInput, finding: Finding) -> bool:
    """Return whether the sidecar would notice the renewal of a member's certificate.

    For a certificate that expires soon, the sidecar must know the expiry date. A finding with a cause is
    about an invalid certificate, which any sidecar can observe and report.
    """
    if finding.cause is not None:
        return True
    may_be_of_api = finding.peer == inputs.state.node.id and inputs.state.is_api_down
    return not may_be_of_api and any(peer == finding.peer for peer, _, _ in _certificates(inputs))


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
        needs=(CERTIFICATES,), can_tell=_can_tell_expiry, one_sidecar=True, warm_up=15.0
    ),
)
