"""Builds the report that this sidecar shares with the others."""

from msgspec.structs import replace

from raft_exporter.cluster.evidence import (
    Configuration,
    MemberLog,
    Report,
    Role,
)
from raft_exporter.cluster.knowledge import Knowledge
from raft_exporter.cluster.member import age
from raft_exporter.cluster.reports import (
    own_contact_at,
)


def own_report(state: Knowledge, now: float) -> Report | None:
    """Return the report for the other sidecars, or None if the node's id is unknown."""
    if state.node.id is None:
        return None
    heartbeats = state.heartbeat_source(now)
    credible = state.reports.credible(state.thresholds, now)
    rows = [
        member.report(state.thresholds, now, heartbeats, own_contact_at(peer, credible))
        for peer, member in state.members.items()
    ]
    # If this node's main loop hangs, mark the node's own row as unanswered. The rows have the result of
    # the last detect(), but newer telemetry may have shown the hang since.
    if state.main_loop_stopped(now):
        rows = [replace(row, unanswered=True) if row and row.peer == state.node.id else row for row in rows]
    # The other sidecars would take a role or a leader for fresh, so those of a late status are left out.
    role = Role.UNKNOWN if state.node.is_late else state.role(now)
    has_leader = state.has_leader(now) and not state.node.is_late
    return Report(
        reporter=state.node.id,
        members=tuple(row for row in rows if row is not None),
        isolated=state.isolated,
        installing_snapshot=state.installing_snapshot(now),
        heartbeat_timeout=state.thresholds.unit,
        configuration=_named_configuration(state),
        leads=role is Role.LEADER and not state.node.is_standby,
        follows=role in {Role.FOLLOWER, Role.CANDIDATE},
        log=state.own_log(now),
        has_leader=has_leader,
        sealed=state.is_sealed(state.node.id, now),
        api_down=state.is_api_down,
        starting=state.is_starting(state.node.id, now),
        address=state.node.address,
        cluster_id=state.recent_opinion(now).cluster_id,
        leader=state.node.leader_id if has_leader else "",
        host_names=tuple(state.members.host_names.items()),
        server_version=state.recent_opinion(now).version,
        opaque_ports=state.opaque_ports(now),
        roster=state.roster.report(),
        leaderless_for=age(state.node.had_leader_at, now),
        member_logs=_relayed_logs(state, now) if role is Role.LEADER else (),
    )


def _relayed_logs(state: Knowledge, now: float) -> tuple[MemberLog, ...]:
    """Return the members' log positions that come from the leader's autopilot, for the report.

    The other sidecars need them, above all a sidecar whose server rejects its token: that one can neither
    read its server's log position, nor ask the autopilot.
    """
    return tuple(
        MemberLog(peer, member.last_log_index or 0, max(now - member.log_at, 0.0))
        for peer, member in state.members.items()
        if member.is_log_relayed
    )


def _named_configuration(state: Knowledge) -> Configuration | None:
    """Return the configuration with all known names, even those that only a report had."""
    configuration = state.configuration
    return (
        None
        if configuration is None
        else replace(configuration, servers=tuple(map(state.members.named, configuration.servers)))
    )
