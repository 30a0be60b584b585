"""Runs the failure detector for each member, and finds out whether this node is isolated."""

from collections.abc import Collection, Mapping

from msgspec.structs import replace

from raft_exporter.cluster.evidence import (
    Role,
    SidecarPaused,
)
from raft_exporter.cluster.knowledge import Knowledge
from raft_exporter.cluster.member import HeartbeatSource, Transition
from raft_exporter.cluster.observation import Sight
from raft_exporter.cluster.observation_log import LogEntry
from raft_exporter.cluster.quorum import majority
from raft_exporter.cluster.reports import (
    MAX_REPORTERS,
    ReceivedReport,
    is_watched,
    summarize,
)
from raft_exporter.cluster.states import NEVER, State


def detect(state: Knowledge, now: float) -> list[Transition]:
    """Update all detected states. Return the changes since the last call, joins and leaves first."""
    transitions, state.members.changes = state.members.changes, []
    heartbeats = state.heartbeat_source(now)
    _update_isolation(state, now, heartbeats)
    state.closed_api.update(now, is_closed=state.is_api_closed)
    state.identities.update(state.thresholds.gone_after, now)
    credible = state.reports.credible(state.thresholds, now)
    others = sum(not member.removed for member in state.members.values()) - 1
    maintenances = _maintenances(state, now)
    for peer, member in state.members.items():
        if member.removed and state.members.successor(peer):
            # A new member has this removed member's address, so no answer from there is from the removed
            # one.
            continue
        own = peer == state.node.id
        reports = summarize(peer, credible, state.thresholds)
        if own:
            snapshot = state.installing_snapshot(now)
            reports = replace(reports, installing_snapshot=snapshot)
            member.evidence.main_loop_stopped = state.main_loop_stopped(now)
        elif member.detected.state is State.STALLED:
            member.evidence.reported_stalled = _is_reported_stalled(state, peer, credible, now)
            if not (is_watched(peer, credible) or member.would_hear(state.thresholds, now, heartbeats)):
                member.evidence.unwatched_at = now
        transition = member.detect(
            state.thresholds,
            now,
            heartbeats,
            reports,
            isolated=state.isolated and not own,
            reporters_needed=max(1, min(others, MAX_REPORTERS) // 2),
            maintenance=maintenances.get(peer),
        )
        if transition is not None and not member.removed:
            transitions.append(replace(transition, name=state.name_of(peer)))
    _update_roster(state, credible, now)
    state.history.update(state.recent_status(now), [each.server.id for each in state.members.voters], now)
    state.node.set_all_follow(_all_follow(state, credible, now), now)
    return transitions


def _maintenances(state: Knowledge, now: float) -> dict[str, float]:
    """Return the members that are in maintenance at any sidecar, each with the time when it was set."""
    reported = (mute.override for mute in state.mutes.active(now))
    own = {peer: override.set_at for peer, override in state.overrides.items() if override.until_online}
    return {override.peer: override.set_at for override in reported if override.until_online} | own


def _update_roster(state: Knowledge, reports: Mapping[str, ReceivedReport], now: float) -> None:
    if state.configuration is None or state.lacks_leader(now):
        return
    # The voters of a foreign or former cluster get no seats. Otherwise, they would be missed later.
    is_of_former_cluster = state.is_of_former_id and state.own is None
    if not (state.history.identity.may_differ or is_of_former_cluster):
        state.roster.update(*state.members.seats(), state.node.opinion, now)
        state.roster.adopt([each.report.roster for each in reports.values() if each.report.roster])
    state.members.drop_removed(state.roster)


def _all_follow(state: Knowledge, reports: Mapping[str, ReceivedReport], now: float) -> bool:
    """Return whether no voter leads: each one reports that it does not, or its process is gone.

    A voter that is offline because it hangs does not count as gone, since it can still be the leader.
    """
    if state.role(now) is not Role.FOLLOWER:
        return False
    following = {state.node.id, *(peer for peer, received in reports.items() if received.report.follows)}
    return all(
        member.server.id in following or (member.detected.state is State.OFFLINE and not member.hangs)
        for member in state.members.voters
    )


def _update_isolation(state: Knowledge, now: float, heartbeats: HeartbeatSource) -> None:
    """Update whether this node is isolated: it reaches no majority of the voters, itself included.

    A voter that refuses connections counts as reached, because the refusal proves that the network works.
    When the isolation ends, each member's time without contact starts again. Otherwise, all members would
    be offline right after a network failure.
    """
    voters = state.members.voters
    reached = sum(
        member.server.id == state.node.id or not member.is_unreachable(state.thresholds, now, heartbeats)
        for member in voters
    )
    if voters and reached < majority(len(voters)):
        state.isolated, state.reachable_since = True, None
    elif state.isolated:
        if state.reachable_since is None:
            state.reachable_since = now
        # If the node reaches all voters, the isolation ends at once. If it reaches only a majority, it
        # must do so for twice suspect_after. Without that wait, a voter that answers now and then would
        # end the isolation again and again. Each end would reset every member's time without contact.
        if reached == len(voters) or now - state.reachable_since >= 2 * state.thresholds.suspect_after:
            state.isolated, state.resumed_at = False, now
            for member in state.members.values():
                member.restart_watch(now if state.reachable_since == NEVER else state.reachable_since)


def resume(state: Knowledge, pause: SidecarPaused, now: float) -> None:
    """Handle the end of a pause of the sidecar: drop the reports, and restart the times without contact.

    The sidecar has observed nothing during the pause, so that time must not count against the members. On
    an isolated node, the times restart when the isolation ends.
    """
    state.resumed_at = now
    state.paused_for += pause.seconds
    state.reports.keep_only(())
    if not state.isolated:
        for member in state.members.values():
            member.restart_watch(now)


def _is_reported_stalled(state: Knowledge, peer: str, reporters: Collection[str], now: float) -> bool:
    """Return whether another sidecar has seen a member stalled for longer than a frozen one can be.

    A member whose whole process is frozen becomes offline before that. So only its main loop hangs.
    """
    times = (now + state.paused_for - ago for ago in (0.0, 10 * state.thresholds.unit))
    rows = [state.observations.row(time) for time in times]
    return any(all(_sees_stalled(row.get(node), peer) for row in rows) for node in reporters)


def _sees_stalled(entry: LogEntry | None, peer: str) -> bool:
    view = entry.seen.members.get(peer) if entry else None
    return view is not None and view.sight in {Sight.STALLED, Sight.FROZEN}
