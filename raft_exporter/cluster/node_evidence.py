"""Takes the evidence that this sidecar collects itself: from its node, and with its probes."""

from msgspec.structs import replace

from raft_exporter.cluster.evidence import (
    HeartbeatFailed,
    HeartbeatsAnswered,
    LeaderChanged,
    LeaderHeard,
    MainLoopWorked,
    MemberLog,
    NodeStatus,
    Outcome,
    ProbeKind,
    ProbeResult,
    Role,
    RoleChanged,
    StatusLost,
    TelemetryHeard,
)
from raft_exporter.cluster.knowledge import TELEMETRY_GAP, Knowledge
from raft_exporter.cluster.member import Member
from raft_exporter.cluster.member_list import take_configuration, trust_own_configuration
from raft_exporter.cluster.states import NEVER


def take_probe(state: Knowledge, result: ProbeResult, now: float) -> None:
    """Use the result of a probe."""
    member = state.members.get(result.peer)
    if member is None:
        return
    if result.peer == state.node.id and state.node.role is Role.LEADER and _has_grown(member, result.term):
        # The node has a newer term than the one in which it led, so its role is outdated.
        _set_role(state, Role.UNKNOWN)
    if result.lacks_volume:
        state.unnamed_without_volume.add(result.peer)
    elif result.kind is ProbeKind.SIDECAR:
        state.unnamed_without_volume.discard(result.peer)
    if member is state.own and result.kind is not ProbeKind.SIDECAR:
        _take_own_probe(state, member, result, now)
    result = state.identities.as_evidence(result, now)
    member.add_probe(result, now, state.thresholds)
    if result.other_id and state.identities.other_id(result.peer):
        member.add_stranger()
    main_loop_answered = result.kind is ProbeKind.RAFT and result.round_trip is not None
    if main_loop_answered and result.peer == state.node.id and state.node.role is Role.LEADER:
        state.node.leader_contact_at = max(state.node.leader_contact_at, now - result.age)


def _take_own_probe(state: Knowledge, own: Member, result: ProbeResult, now: float) -> None:
    """Use a probe of this node's Raft port to tell what a server with a closed API is doing.

    A port with TLS closes the probe without an answer. That counts as a contact only with other evidence
    that the node runs, which is usually its status. Without an API, its part in Raft is that evidence.
    """
    state.closed_api.add_probe(result, now)
    is_opaque = (result.kind, result.outcome) == (ProbeKind.RAFT, Outcome.BAD_ANSWER)
    if is_opaque and not result.other_id and state.closed_api.takes_part(now):
        own.add_process(now - result.age, state.thresholds)


def take_heartbeats(state: Knowledge, heartbeats: HeartbeatsAnswered, now: float) -> None:
    """Use a member's answers to the heartbeats of this node."""
    member = state.members.get(heartbeats.peer)
    if member is None:
        return
    member.count_heartbeats(heartbeats)
    at = now - heartbeats.age
    leads = state.node.role is Role.LEADER and at >= state.node.leader_since
    if leads and not state.identities.other_id(heartbeats.peer):
        member.add_heartbeat(at, state.thresholds, forgeable=heartbeats.forgeable)


def take_status(state: Knowledge, status: NodeStatus, now: float) -> None:
    """Use a status. A late one counts only without a timely status, and if no report names a leader."""
    if not status.late_by or not _has_timely_source(state, now):
        _add_status(state, status, now)
    elif state.node.is_late:
        lose_status(state, StatusLost(), now)


def _has_timely_source(state: Knowledge, now: float) -> bool:
    if state.node_up(now) and not state.node.is_late:
        return True
    return any(received.leader for received in state.reports.credible(state.thresholds, now).values())


def _add_status(state: Knowledge, status: NodeStatus, now: float) -> None:
    at = now - status.age
    # A Raft leader that is still a standby serves no client, and no other server can be active either. So
    # the node counts as having no leader.
    if status.standby and status.role is Role.LEADER:
        status = replace(status, leader_id="", leader_address="")
    node, before = state.node, state.node.status
    node.add_status(status, at)
    if status.leader_id == "" and before is not None and before.leader_id is None:
        # Before this status, no source could tell whether there is a leader. So the time without a leader
        # starts with this status.
        node.leader_since = at
    _set_role(state, status.role)
    if status.leader_id is not None:
        _set_leader(state, status.leader_id, status.leader_address, at, status.term)
    elif status.role is Role.LEADER:  # the source does not name the leader
        _set_leader(state, node.id or "", node.address, at, status.term)
    elif node.leader_id == node.id:
        _set_leader(state, "", "", at)
    committed = 0 if before is None else before.committed or 0
    if (status.committed or 0) > committed > 0:
        node.previous_commit_at, node.committed_at = node.committed_at, at
        if node.main_loop_at > NEVER:
            _add_main_loop(state, at)  # only the main loop raises the commit index
    if own := state.own:
        own.add_status(status, at, state.thresholds)
    state.history.take_status(status, before, now)
    if node.has_leader:
        trust_own_configuration(state, at)
    if status.last_contact is not None and status.role is Role.FOLLOWER:
        _add_leader_contact(state, at - status.last_contact, forgeable=status.forgeable)
    if state.held_configuration is not None:
        take_configuration(state, state.held_configuration, at)


def lose_status(state: Knowledge, lost: StatusLost, now: float) -> None:
    """Forget the node's status, because its source has failed."""
    state.node.status_at = NEVER
    state.node.sealed_at = now if lost.sealed else NEVER
    # The lost source also reported the activity of the main loop, so forget when the main loop last
    # worked. After a restart, the node may not report that activity, and the old time would then look
    # like a hang.
    if lost.main_loop:
        state.node.main_loop_at = NEVER
    state.node.closed_since = (state.node.closed_since or now) if lost.refused else None
    if own := state.own:
        own.evidence.status_at = NEVER
        own.ended_at = now if lost.main_loop else own.ended_at
        if lost.observer or lost.refused:
            own.add_disconnect(now)
    _set_role(state, Role.UNKNOWN)


def take_failed_heartbeat(state: Knowledge, failed: HeartbeatFailed, now: float) -> None:
    """Count a heartbeat of this node that a member has not answered."""
    if member := state.members.get(failed.peer):
        member.heartbeat_failures_total += 1
        at = now - failed.age
        if state.node.role is Role.LEADER and at >= state.node.leader_since:
            member.add_failed_heartbeat(at)


def take_leader_heartbeat(state: Knowledge, heard: LeaderHeard, now: float) -> None:
    """Use a heartbeat that this node has received from its leader."""
    node, at = state.node, now - heard.age
    node.leader_heartbeat_at = max(node.leader_heartbeat_at, at)
    leader = state.members.get(node.leader_id)
    if node.role is Role.FOLLOWER and not (leader and leader.may_be_succeeded(state.thresholds, at)):
        _add_leader_contact(state, at, forgeable=heard.forgeable)
        if not node.leader_id and not node.finds_no_active:
            node.leader_contact_at = max(node.leader_contact_at, at)


def _add_leader_contact(state: Knowledge, at: float, *, forgeable: bool) -> None:
    leader = state.members.get(state.node.leader_id)
    # A contact from before this leader was known does not count. Such a contact can be from an election,
    # because Raft records a granted vote as a contact too.
    if leader is not None and at >= state.node.leader_since:
        if at > leader.evidence.heartbeat_at:
            leader.add_heartbeat(at, state.thresholds, forgeable=forgeable)
        state.node.leader_contact_at = max(state.node.leader_contact_at, at)


def take_leader(state: Knowledge, change: LeaderChanged, now: float) -> None:
    """Use a change of the leader."""
    at = now - change.age
    # The observer queues leader changes while it is disconnected. A change from before its present
    # connection is outdated, so ignore it.
    if at >= state.node.introduced_at:
        _set_leader(state, change.leader_id, change.leader_address, at)


def take_role(state: Knowledge, change: RoleChanged, now: float) -> None:
    """Use a change of the node's role."""
    if now - change.age < state.node.introduced_at:
        return
    if change.role is Role.LEADER and state.node.role is not Role.LEADER and (own := state.own):
        # The node has won an election, so its recorded term is outdated. Forget that term. Otherwise, the
        # node would look like a second leader of the old term.
        own.term = None
    _set_role(state, change.role)


def take_telemetry(state: Knowledge, heard: TelemetryHeard, now: float) -> None:
    """Use a packet of the node's telemetry."""
    if heard.main_loop is not None:
        take_main_loop(state, heard.main_loop, now)
    state.node.add_telemetry(heard, now)


def take_main_loop(state: Knowledge, worked: MainLoopWorked, now: float) -> None:
    """Use a sign that the node's main loop has worked."""
    at = now - worked.age
    if not worked.within:
        state.node.main_loop_seen_at = max(state.node.main_loop_seen_at, at)
    elif state.node.main_loop_seen_at >= at - worked.within:
        return  # other telemetry has already shown the exact time of this sign of the main loop
    state.node.snapshot = at, (at + worked.within + TELEMETRY_GAP if worked.installs_snapshot else NEVER)
    if worked.any_group and state.own is not None and state.own.speaks_raft:
        # The process can run several Raft groups, and this telemetry can be from the main loop of another
        # group. The node's Raft port answers probes, which test the right main loop. So the telemetry is
        # not added to the member's evidence.
        state.node.main_loop_at = max(state.node.main_loop_at, at)
    else:
        _add_main_loop(state, at, worked.within)


def _add_main_loop(state: Knowledge, at: float, within: float = 0.0) -> None:
    state.node.main_loop_at = max(state.node.main_loop_at, at)
    if own := state.own:
        # The main loop has worked at some time between ``at - within`` and ``at``. Record the earliest of
        # these times. If this sidecar began to watch the node (armed_at) within that period, record
        # armed_at instead, because the report to the other sidecars leaves out older evidence.
        own.add_main_loop(max(at - within, min(at, own.evidence.armed_at)))


def take_log(state: Knowledge, log: MemberLog, now: float) -> None:
    """Use a log position that the leader has passed on."""
    if member := state.members.get(log.peer):
        member.add_relayed_log(log, now, state.thresholds)
    if log.peer == state.node.id and not log.repeated_for:
        # The leader relays a position only if the member's statistics are new. In an idle cluster, they
        # differ in the last contact. The autopilot's "healthy" is no such proof: it outlasts a stop.
        state.closed_api.add_part(now - log.age)


def _set_role(state: Knowledge, role: Role) -> None:
    if state.node.set_role(role):
        _reset_heartbeats(state)


def _set_leader(state: Knowledge, leader_id: str, address: str, at: float, term: int | None = None) -> None:
    if state.node.set_leader(leader_id, address, at, term):
        _reset_heartbeats(state)


def _reset_heartbeats(state: Knowledge) -> None:
    """Remove the heartbeats as evidence: they are valid only while the leader stays the same."""
    for member in state.members.values():
        member.evidence.heartbeat_at = member.heartbeat_failed_at = NEVER


def _has_grown(member: Member, term: int | None) -> bool:
    return term is not None and member.term is not None and term > member.term
