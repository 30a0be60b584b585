"""The checks of the leader: the cluster has none, or the leader accepts no writes. Each of them pages."""

from collections.abc import Iterator
from itertools import chain, islice
from typing import Final

from msgspec.structs import replace

from raft_exporter.cluster.evidence import Role, Sign
from raft_exporter.cluster.states import NEVER, Reason, State
from raft_exporter.health.checks import causes, connections
from raft_exporter.health.checks.check import (
    Cause,
    CheckDelivery,
    CheckDetection,
    CheckInput,
    CheckMeaning,
    Finding,
    HealthCheck,
    Restart,
    Severity,
    Subject,
    seconds,
)
from raft_exporter.health.checks.needs import COMMITS, LEADER, MAIN_LOOPS, REQUESTS, has_commits, has_status
from raft_exporter.health.checks.slow_writes import too_slow
from raft_exporter.health.inputs.signs import MEANINGS, Failure
from raft_exporter.health.inputs.templates import IF_SAFE
from raft_exporter.health.voters.cause_signs import without_name_server
from raft_exporter.health.write_sentences import WriteEffect, joined

_STUCK: Final = 30.0
"""Seconds without progress after which the leader's state machine counts as hung.

Even a busy state machine applies an entry within this time.
"""


_SLOW_ANSWER: Final = 2.0
"""Seconds that a busy leader can need for an answer."""


FAILOVER: Final = 40.0
"""Seconds for which the write probes can fail without a page. A failover can take about 30 s."""
_TAKES_OVER: Final = 20.0
"""Seconds that a new leader gets for its first write, before failing write probes page.

If the previous leader is frozen, the new one can need 15 s.
"""


_SEE_LOGS: Final = "Run raft-exporter doctor on each voter to see their logs."

NOT_ACTIVE: Final = Cause(
    "not_active",
    f"{_SEE_LOGS} If post-unseal setup failed, the usual cause is an audit device that can't be "
    "opened: repair its file or socket on all servers.",
    "Raft elects leaders, but no server becomes active.",
)
NO_ELECTION_OR_AUDIT: Final = Cause(
    "no_election_or_audit",
    f"{_SEE_LOGS} Failed elections indicate a network fault. If a new leader does not become active, "
    'check the audit devices. A server that logs "not part of stable configuration" has a wrong node_id or '
    "peers.json: start all other voters.",
)
SHORT_LIVED: Final = Cause(
    "short_lived",
    f"{_SEE_LOGS} Then check for overload, and check the disks and the network.",
    "New leaders last only seconds.",
)
AT_LOOPBACK: Final = Cause(
    "loopback_in_configuration",
    "Each new leader reaches itself at that address, and steps down. Restarts do not help. Give all voters a "
    "peers.json with the real addresses, as the runbook describes.",
    "{member} has a loopback address in the Raft configuration.",
)
RECURRING: Final = Cause(
    "recurring",
    f"{_SEE_LOGS} Then check the servers for overload, low memory and slow disks. A restart rarely helps.",
    "The leader keeps pausing or changing.",
    # Writes work between two interruptions, so this cause does not prove that they are blocked. The verdict
    # decides that at each moment.
    blocks_writes=False,
    effect=WriteEffect.OFTEN_BLOCKED,
)
NAME_SERVER: Final = Cause(
    "name_server",
    "Repair the name server, or the network to it: the servers need it for an election. Then test it with "
    "getent hosts, and start any voter that is down.",
    "The name server is failing, and the cluster has no leader.",
)
PREVENT_ELECTIONS: Final = (
    *(cause for sign, cause in causes.BY_SIGN.items() if MEANINGS[sign].failure is not Failure.MEMBERSHIP),
    causes.NO_POD,
)
"""The observed causes that can keep the voters from electing a leader, such as an expired certificate."""
OF_STORAGE: Final = {
    Sign.NOT_JOINED: causes.EMPTIED_WITHOUT_LEADER,
    Sign.DISK_WAS_FULL: causes.with_copy_first(causes.DISK_WAS_FULL),
}


def _no_leader(inputs: CheckInput) -> Iterator[Finding]:
    """Yield a finding if there is no lasting leader, although the quorum is not lost.

    There are three cases: new leaders keep failing within seconds; short interruptions keep recurring; or the
    leader is simply missing. The first two cases fire at once, because ``health/history`` reports them only
    after they have lasted for a while.

    A sidecar that can't ask its own server takes the missing leader from the write probes. For example, two
    servers have certificates of a wrong CA, and the third one answers each probe with "no leader".
    """
    quorum = inputs.quorum
    if quorum is None or quorum.lost:
        return
    since = inputs.trends.elections.changing_since or inputs.leader.missing_since
    is_overdue = since is not None and inputs.now - since >= inputs.state.thresholds.no_leader_after
    recurring_since, probes = inputs.trends.recurring_since, inputs.writes.probes
    if _leaders_keep_failing(inputs):
        yield _why_no_leader(inputs)._replace(since=since, raise_after=0.0)
    elif recurring_since is not None and not is_overdue:
        blocked = inputs.trends.bad_time.blocked
        detail = "" if blocked.since is None else f"Writes were blocked for {blocked.in_words}."
        finding = Finding(since=recurring_since, raise_after=0.0, cause=RECURRING, detail=detail)
        yield _with_latency(inputs, finding)
    elif since is not None or (probes.fail and probes.is_leaderless):
        lateness = 0.0 if since is None else inputs.state.node.lateness(inputs.now)
        yield _why_no_leader(inputs)._replace(since=since, extra_wait=lateness)


def _leaders_keep_failing(inputs: CheckInput) -> bool:
    """Return whether leaders keep replacing each other, or an outage goes on after a short-lived leader."""
    elections = inputs.trends.elections
    is_unserved = inputs.leader.exists is False or inputs.voter_input.requests_fail
    return elections.changing_since is not None or (is_unserved and elections.keep_failing)


def _why_no_leader(inputs: CheckInput) -> Finding:
    """Return a finding with the first cause that fits a missing leader. It has no cause if none fits."""
    state, has_seal = inputs.state, inputs.sidecar.profile.has_seal
    # If entries are committed, Raft has elected a leader, even though the node names none. A late packet of
    # the old leader can cause one commit, so the proof needs two. Test the time of the earlier one.
    commits = state.node.previous_commit_at > state.node.leader_since + _SLOW_ANSWER
    for sign, cause in OF_STORAGE.items():
        if voters := [peer for peer in inputs.voters if (peer, sign) in inputs.signs]:
            return Finding(cause=cause, members=voters)
    if at_loopback := sorted(state.identities.at_loopback):
        return Finding(cause=AT_LOOPBACK, members=at_loopback)
    if has_seal and commits and state.reports.leader(state.thresholds, inputs.now) is None:
        return Finding(cause=NOT_ACTIVE)
    if finding := with_sign(inputs):
        return finding
    if hosts := without_name_server(inputs.signs):
        return Finding(cause=NAME_SERVER, detail=f"Lookups fail on {state.names_of(hosts)}.")
    if crashing := [peer for peer in inputs.voters if state.members[peer].is_flapping(inputs.now)]:
        return Finding(cause=causes.CRASHES, members=crashing)
    if has_seal and inputs.trends.elections.changing_since is None:
        return Finding(cause=NO_ELECTION_OR_AUDIT)
    return Finding(cause=SHORT_LIVED if _leaders_keep_failing(inputs) else None)


def with_sign(inputs: CheckInput) -> Finding | None:
    """Return a finding if a sidecar observes a fault that can prevent elections. Otherwise, None.

    An example is an expired certificate. The finding has the first such cause in ``PREVENT_ELECTIONS``, and
    names the voters at which it is observed.
    """
    for cause in PREVENT_ELECTIONS:
        if voters := [peer for peer in inputs.voters if causes.observed(inputs, peer) is cause]:
            return Finding(cause=cause, members=voters, detail=causes.details(inputs, voters))
    return None


NO_LEADER: Final = HealthCheck(
    name="no_leader",
    alert="RaftNoLeader",
    severity=Severity.CRITICAL,
    restart=Restart.NO_OTHER,
    raise_after=lambda thresholds: thresholds.no_leader_after,
    summary="The cluster has no leader.",
    solved="The cluster had no steady leader.",
    step=f"{_SEE_LOGS} If elections fail, check the network between them.",
    condition=_no_leader,
    effect=WriteEffect.NONE_POSSIBLE,
    show_pending=True,
    causes=(
        NOT_ACTIVE,
        AT_LOOPBACK,
        NO_ELECTION_OR_AUDIT,
        *PREVENT_ELECTIONS,
        NAME_SERVER,
        causes.CRASHES,
        SHORT_LIVED,
        RECURRING,
        *OF_STORAGE.values(),
        *connections.OF_NETWORK,
        connections.VOTERS_UNREACHABLE,
    ),
    detection=CheckDetection(needs=(LEADER,)),
    meaning=CheckMeaning(claims_no_majority=True),
)


def _leader_stalled(inputs: CheckInput) -> Iterator[Finding]:
    """Yield a finding if the leader is stalled: its main loop or its whole process hangs."""
    member = inputs.failing.get(inputs.leader.id or _last_leader_if_stalled(inputs))
    if member is None or member.detected.state is not State.STALLED or inputs.is_refuted(member.server.id):
        return
    if member.detected.reason is Reason.MAIN_LOOP_SILENT and (heard_at := member.main_loop_heard_at) > NEVER:
        # Only the main loop hangs. The leader's heartbeats continue, so the followers elect no other leader,
        # and the page need not wait for an election.
        yield Finding(peer=member.server.id, since=heard_at, raise_after=5.5 * inputs.state.thresholds.unit)
    else:
        lateness = inputs.state.node.lateness(inputs.now)
        yield Finding(peer=member.server.id, since=member.detected.since, extra_wait=lateness)


def _last_leader_if_stalled(inputs: CheckInput) -> str:
    """Return the id of the last known leader if its main loop hangs, and it may still lead. Else empty.

    This is for the case that no data source names a leader any longer. In some systems, a follower asks the
    leader who leads. So the follower names no leader when the leader's API hangs too, although the leader's
    heartbeats still prevent an election.
    """
    last = inputs.state.node.leader_id
    is_stalled = last in inputs.failing and inputs.failing[last].detected.reason is Reason.MAIN_LOOP_SILENT
    return last if is_stalled and causes.may_lead(inputs, last) else ""


LEADER_STALLED: Final = HealthCheck(
    name="leader_stalled",
    alert="RaftLeaderStalled",
    severity=Severity.CRITICAL,
    restart=Restart.FIRST,
    raise_after=lambda thresholds: thresholds.leader_stalled_after,
    summary="The leader {member} is stalled.",
    solved="The leader {member} was stalled.",
    step="Run kill -9 on the server process of {member}, so that the others elect a new leader. A normal "
    "stop may hang. Then keep it stopped (systemctl stop) until its disk works.",
    condition=_leader_stalled,
    subject=Subject.MEMBER,
    effect=WriteEffect.NONE_POSSIBLE,
    show_pending=True,
    detection=CheckDetection(needs=(MAIN_LOOPS, LEADER), of_leader=True),
    meaning=CheckMeaning(is_stall=True),
)


AUDIT: Final = Cause(
    "audit",
    "Check each audit device and the data disk on {member}: a full or hung one blocks all requests, even "
    "after a restart. Then check for overload. Without a quick repair, stop the server with kill -9 "
    f"{IF_SAFE}, so that another one takes over.",
)
AFTER_YES: Final = {
    AUDIT.step: "To do that, stop the server with kill -9, so that another one takes over. Before it starts "
    "again, check each audit device and the data disk on {member}: a full or hung one blocks all requests.",
    f" {IF_SAFE}": "",
}
"""The words of a step that change if it follows "Restart n1 first", and what replaces them."""
API_DOWN: Final = Cause(
    "api_down",
    "On {member}, check for overload, a hung disk, a firewall at the API port, and too many open files. "
    f"Without a quick repair, restart the server {IF_SAFE}. A hung one needs kill -9.",
    "The API of the leader {member} is not responding.",
    # Writes through the other servers still work, because they are not forwarded to the API port.
    blocks_writes=False,
    restart_helps=False,
)
NO_COMMITS: Final = Cause(
    "no_commits",
    "Check the followers' disks with df and iostat -x 1, then {member} for a slow disk or overload. A commit "
    "needs most voters to store the entry.",
    "The leader {member} can't commit entries.",
    # The leader need not restart first, because the followers can be the cause.
    restart_helps=False,
)
PROBES_FAIL: Final = Cause(
    "probes_fail",
    "Run raft-exporter doctor on {member} and on a follower: it shows the error of the write probe, and the "
    "server log. Do not restart a server without knowing the cause.",
    "The write probes fail, although {member} is the leader.",
    effect=WriteEffect.BLOCKED,
    restart_helps=False,  # the real cause is unknown, so a restart of the leader may be wrong
)
TOO_SLOW: Final = Cause(
    "too_slow",
    "Run raft-exporter doctor on {member} and on a follower: it shows overload, a slow disk, and limits on "
    "CPU and memory. Do not restart a server without knowing the cause.",
    "The leader is {member}.",
    effect=WriteEffect.TOO_SLOW,
    restart_helps=False,
)
OF_PROBES: Final = (PROBES_FAIL, TOO_SLOW)
"""The causes of ``leader_unresponsive`` that only the write probes show."""
SYMPTOMS: Final = (AUDIT, API_DOWN, NO_COMMITS, *OF_PROBES)
"""The causes of ``leader_unresponsive`` that say how the leader fails, and only guess why."""
REFUSES_CLIENTS: Final[dict[Sign | None, Cause]] = {
    sign: replace(cause, blocks_writes=False, restart_helps=False)  # existing connections still carry writes
    for sign, cause in (causes.BY_SIGN | causes.OF_API_CERTIFICATE).items()
    if MEANINGS[sign].refuses_clients
}
MOST_EXPIRED: Final = Cause(
    "most_expired",
    "Renew the certificates of all servers, and reload each server with SIGHUP. If the files are already "
    "new, the reload is enough. Restart no server before that.",
    "Most servers have an expired certificate.",
    effect=WriteEffect.BLOCKED,
    restart_helps=False,
)


def _leader_unresponsive(inputs: CheckInput) -> Iterator[Finding]:
    """Yield a finding if clients can't write, although the leader stays leader.

    Several faults can cause that. Only the first one that is found is reported.
    """
    gossip = (
        Finding(peer=peer, cause=connections.GOSSIP_OF_LEADER)
        for peer in connections.failed_in_gossip(inputs)
        if peer == inputs.leader.id
    )
    findings = (
        _leads_most_expired(inputs),
        connections.unreachable_leader(inputs),
        gossip,
        _refuses_clients(inputs),
        _unserved(inputs),
        _no_commits(inputs),
        connections.not_forwarded(inputs),
        _probes_fail(inputs),
    )
    return (_with_latency(inputs, finding) for finding in islice(chain(*findings), 1))


def _with_latency(inputs: CheckInput, finding: Finding) -> Finding:
    """Return the finding with the latency and the slow place, if writes succeed but take over 5 s."""
    late = inputs.writes.probes.late
    return (
        finding if late is None else finding._replace(detail=joined(finding.detail, too_slow(inputs, late)))
    )


def _probes_fail(inputs: CheckInput) -> Iterator[Finding]:
    """Yield a finding if the write probes fail for longer than a failover, and no other page says why.

    For example, a server that has lost its encryption key has a healthy Raft, but refuses all writes.

    The sidecar's own node must name the leader. If only a report names it, the sidecar does not know when it
    was elected, and would blame a successor that has just taken over.

    A problem of this node goes on while writes are late, or its own probe fails and no report refutes that.
    For example, the first late write looks like a hang, and pages. The API's next answer is no repair.
    """
    probes, leader, own = inputs.writes.probes, inputs.leader.id, inputs.state.node.id or ""
    cause = PROBES_FAIL if probes.late is None else TOO_SLOW
    is_late = probes.late is not None and leader in {None, own}  # an API that pauses names no leader
    is_suspected = probes.suspected_since is not None and leader == own
    if leader is not None and leader in inputs.state.members and is_no_failover(inputs, probes.failing_since):
        yield Finding(peer=leader, since=probes.failing_since, raise_after=0.0, cause=cause)
    elif inputs.was_unresponsive and (is_late or is_suspected):
        yield Finding(peer=own, raise_after=0.0, cause=cause)


def is_no_failover(inputs: CheckInput, since: float | None) -> bool:
    """Return whether write probes that fail ``since`` a time have failed for longer than a failover.

    After an election or another outage, the leader first gets ``_TAKES_OVER`` seconds. Otherwise, the last
    second of a long outage would page again.

    The caller's finding then fires at once. A pending finding would start the timer that all causes of its
    check share. If another cause appeared during the wait, it would take over that timer, and fire too early.
    """
    free_since = max(inputs.state.node.leader_since, inputs.other_outage_at)
    return since is not None and inputs.now - since >= FAILOVER and inputs.now - free_since >= _TAKES_OVER


def _leads_most_expired(inputs: CheckInput) -> Iterator[Finding]:
    """Yield the leader if most servers present an expired certificate, even if its own one is valid."""
    expired, leader = inputs.trends.expired, inputs.voter_input.any_leader or ""
    if expired.since is not None and leader in inputs.state.members:
        yield most_expired(inputs)._replace(peer=leader)


def most_expired(inputs: CheckInput) -> Finding:
    """Return the finding about the voters that present an expired certificate."""
    expired = inputs.trends.expired
    detail = f"New clients can't connect to {inputs.state.names_of(expired.voters)}."
    return Finding(since=expired.since, cause=MOST_EXPIRED, detail=detail)


def _refuses_clients(inputs: CheckInput) -> Iterator[Finding]:
    """Yield this node if it leads, and new connections to its API fail for every client."""
    own = inputs.state.node.id or ""
    if (cause := REFUSES_CLIENTS.get(inputs.sidecar.api_sign)) and inputs.voter_input.any_leader == own:
        yield Finding(peer=own, cause=cause)


def _no_commits(inputs: CheckInput) -> Iterator[Finding]:
    """Yield this node if it leads and commits nothing, and neither a stall nor a lost quorum explains that.

    ``commit_stalled`` detects this, but only opens a ticket. This finding turns it into a page.
    """
    own = inputs.state.node.id or ""
    lacks_quorum = inputs.quorum is not None and inputs.quorum.lost
    is_explained = own in inputs.failing or lacks_quorum
    if inputs.commits_nothing and not is_explained:
        yield Finding(peer=own, raise_after=0.0, cause=NO_COMMITS)


def _unserved(inputs: CheckInput) -> Iterator[Finding]:
    """Yield this node if its Raft works, but its server does not answer the requests that need a leader.

    The node's API may be too hung to report its role. So this node counts as the leader unless another node
    claims to lead.
    """
    state, node, own = inputs.state, inputs.state.node, inputs.state.own
    if node.unserved_since is None or own is None or own.detected.state is not State.ONLINE:
        return
    # Some APIs wait for the other members before they answer. A failing member then explains a slow answer,
    # and the leader is not to blame.
    if inputs.failing and inputs.sidecar.api_may_wait:
        return
    # A leader that completes writes late is slow, and not hung. Any request can wait behind such writes. For
    # example, a write locks a part of the server's cache, which may hold the sidecar's token.
    if inputs.writes.probes.late is not None:
        return
    since = max(node.unserved_since, own.detected.since)
    # ``requested_at`` is when a source last reported whether the server serves requests. ``waits`` is true if
    # that report is recent, and a request had by then waited for longer than a busy leader needs.
    waits = node.requested_at - since >= _SLOW_ANSWER and inputs.now - node.requested_at < 2 * _SLOW_ANSWER
    if waits and state.reports.leader(state.thresholds, inputs.now) in {None, node.id}:
        cause = AUDIT if inputs.sidecar.profile.has_seal else None
        if state.is_api_down:
            cause = API_DOWN
        # ``since`` moves forward each time the server answers. A growing ``progress`` restarts the wait until
        # the problem fires. So the problem fires only if the server answers nothing for the whole wait.
        yield Finding(peer=own.server.id, since=since, progress=since, cause=cause)


def _can_tell_service(inputs: CheckInput, finding: Finding) -> bool:
    """Return whether the sidecar has the evidence that would show the end of a ``leader_unresponsive``.

    Which evidence that is depends on the cause of the earlier ``finding``.
    """
    node = inputs.state.node
    if finding.cause is MOST_EXPIRED:
        return not inputs.trends.expired.may_last
    if finding.cause in OF_PROBES:
        return inputs.writes.probes.work or not inputs.writes.probes.is_on
    if finding.cause is NO_COMMITS:
        return has_commits(inputs, finding)
    if finding.cause in {None, AUDIT, API_DOWN}:
        own_fails = inputs.sidecar.write_probe is not None and inputs.sidecar.write_probe.has_failed
        if node.role is Role.LEADER and own_fails and inputs.writes.probes.none_works_since is not None:
            return False  # an answer of the API does not show that the leader accepts writes again
        return _serves_or_follows(inputs) or inputs.now - node.requested_at < _SLOW_ANSWER
    if finding.cause in {connections.PORT_OF_LEADER, connections.NOT_FORWARDED, connections.NOT_IN_GOSSIP}:
        return connections.most_reach_leader(inputs, finding)
    return connections.can_tell(inputs, finding)


def _serves_or_follows(inputs: CheckInput) -> bool:
    """Return whether this node is a follower, or a leader that has served its last request."""
    node = inputs.state.node
    return node.role is Role.FOLLOWER or (node.requested_at > NEVER and node.unserved_since is None)


LEADER_UNRESPONSIVE: Final = HealthCheck(
    name="leader_unresponsive",
    alert="RaftLeaderUnresponsive",
    severity=Severity.CRITICAL,
    restart=Restart.FIRST,
    raise_after=seconds(10),
    summary="The leader {member} is not serving requests.",
    solved="The leader {member} was not serving requests.",
    step=f"{causes.SEE_LOG} As a last resort, restart the server {IF_SAFE}.",
    condition=_leader_unresponsive,
    subject=Subject.MEMBER,
    effect=WriteEffect.MAY_BE_BLOCKED,
    show_pending=True,
    causes=(
        AUDIT,
        API_DOWN,
        connections.GOSSIP_OF_LEADER,
        connections.PORT_OF_LEADER,
        connections.NOT_FORWARDED,
        connections.NOT_IN_GOSSIP,
        NO_COMMITS,
        *OF_PROBES,
        *REFUSES_CLIENTS.values(),
        MOST_EXPIRED,
    ),
    detection=CheckDetection(
        one_sidecar=True,
        needs=(REQUESTS,),
        can_tell=_can_tell_service,
        of_leader=True,
        warm_up=20.0,
        is_warm=_serves_or_follows,
    ),
    meaning=CheckMeaning(caused_by_restart=True),
)


def _apply_stalled(inputs: CheckInput) -> Iterator[Finding]:
    since = inputs.trends.state_machine.stuck_since
    if since is not None and inputs.now - since >= _STUCK and inputs.state.role(inputs.now) is Role.LEADER:
        yield Finding(peer=inputs.state.node.id or "", since=since)


APPLY_STALLED: Final = HealthCheck(
    name="apply_stalled",
    alert="RaftApplyStalled",
    severity=Severity.CRITICAL,
    restart=Restart.FIRST,
    raise_after=seconds(_STUCK),
    summary="The leader {member} is not applying entries.",
    solved="The leader {member} was not applying entries.",
    step=f"{causes.SEE_LOG} Then restart it {IF_SAFE}, so that another member takes over.",
    condition=_apply_stalled,
    subject=Subject.MEMBER,
    effect=WriteEffect.HANG,
    detection=CheckDetection(
        one_sidecar=True,
        needs=(COMMITS,),
        can_tell=lambda inputs, _: inputs.trends.state_machine.has_worked,
        of_leader=True,
        warm_up=_STUCK + 5,
    ),
)


LEADER_DEPOSED: Final = HealthCheck(
    name="leader_deposed",
    alert="RaftLeaderDeposed",
    severity=Severity.CRITICAL,
    restart=Restart.NOT_COUNTED,
    raise_after=seconds(20),
    summary="{member} wrongly claims to be active.",
    stated_effect=WriteEffect.ONE_SERVER_FAILS,
    solved="{member} wrongly claimed to be active.",
    step=f"Send clients to the other servers. Then restart {{member}} {IF_SAFE}.",
    condition=lambda inputs: [Finding()] if inputs.status and inputs.status.still_active else [],
    subject=Subject.NODE,
    detection=CheckDetection(can_tell=has_status, warm_up=35.0),
    delivery=CheckDelivery(omits_writes_sentence=True),
)
