"""Reduces what the failure detector and the history of the logs know about each member to a coarse view."""

from typing import Final

from raft_exporter.cluster.member import Member
from raft_exporter.cluster.observation import Crashes, Entries, Position, SeenMember, Sight
from raft_exporter.cluster.states import Reason, State
from raft_exporter.health.checks import causes
from raft_exporter.health.checks.check import Cause, CheckInput
from raft_exporter.health.checks.members import crashes_daily, is_rolling_restart, log_stalled_since
from raft_exporter.health.history.log_lag import CAUGHT_UP
from raft_exporter.health.observing import participation

_JUST_STOPPED: Final = 1.5
"""Seconds for which a view shows the end of a process, so that a whole second of the log has it."""
_BY_STATE: Final = {
    State.ONLINE: Sight.WELL,
    State.ASYMMETRIC: Sight.WELL,
    State.UNKNOWN: Sight.UNKNOWN,
    State.SUSPECT: Sight.SUSPECT,
    State.STALLED: Sight.STALLED,
    State.OFFLINE: Sight.DOWN,
    State.RECOVERING: Sight.RECOVERING,
}
_BY_REASON: Final = {
    Reason.ISOLATED: Sight.UNREACHABLE,
    Reason.SILENT_FOR_ALL: Sight.GONE,
    Reason.PROCESS_SILENT: Sight.FROZEN,
    Reason.INSTALLING_SNAPSHOT: Sight.STALLED,
}
"""The reasons that say more than their state."""


def member_views(inputs: CheckInput) -> frozendict[str, SeenMember]:
    """Return the view of each member, and of each voter that has left and is not replaced yet."""
    state = inputs.state
    views = {
        peer: SeenMember(Position.VACANT, Sight.UNKNOWN, Entries.UNKNOWN, abandoned=seat.abandoned)
        for peer, seat in state.roster.vacancies.items()
    }
    # A firewall may block only the probes of a sidecar that has never connected to another host.
    has_connected = any(not each.never_connected for each in state.members.values() if each is not state.own)
    for peer, member in state.members.items():
        if member.removed and state.members.successor(peer):
            continue
        sight, entries = _sight(inputs, member), _entries(inputs, member)
        cause = _cause(inputs, peer, sight, entries)
        is_unconnected = member.unconnected_for(state.thresholds, inputs.now) is not None
        views[peer] = SeenMember(
            Position.VOTER if member.is_voter else Position.VACANT if peer in views else Position.NON_VOTER,
            sight,
            entries,
            cause.name if cause else "",
            refuses_probes=has_connected and is_unconnected and member is not state.own,
            has_just_stopped=inputs.now - member.stopped_at < _JUST_STOPPED,
            crashes=_crashes(inputs, member),
            has_sidecar=member.has_sidecar or member is state.own,
            abandoned=member.abandoned,
            is_out_of_service=peer in state.overrides and state.overrides[peer].state != State.ONLINE,
        )
    return frozendict(views)


def _sight(inputs: CheckInput, member: Member) -> Sight:
    detected, evidence = member.detected, inputs.voter_input
    sight = _BY_REASON.get(detected.reason) or _BY_STATE[detected.state]
    if member.server.id in evidence.sealed | evidence.unlisted:
        return Sight.DOWN
    # A firewall can stop the probes, and spare the connections that Raft already has.
    if sight not in {Sight.WELL, Sight.RECOVERING} and (
        participation.stores_entries(member, inputs.trends.log, inputs.now)
        or participation.sends_entries(evidence, member)
        or participation.is_still_followed(evidence, member)
        or participation.may_be_blocked_here(evidence, member)
        or participation.is_behind_own_firewall(evidence, member)
        or member in participation.needed_for_commits(inputs.state, inputs.now)
    ):
        return Sight.WELL
    # Without a port to probe, nothing shows whether the host is gone too.
    return Sight.DOWN if sight is Sight.GONE and member.evidence.portless else sight


def _entries(inputs: CheckInput, member: Member) -> Entries:
    log, peer = inputs.trends.log, member.server.id
    is_restoring = peer in log.returning and member.detected.reason is Reason.MAIN_LOOP_SILENT
    if is_restoring or log.is_catching_up(peer):
        return Entries.CATCHING_UP
    if (behind := log.behind.get(peer)) is None:
        return Entries.UNKNOWN
    if log_stalled_since(inputs, member) is not None:
        return Entries.NOT_GROWING
    return Entries.KEEPS_UP if behind <= CAUGHT_UP else Entries.LAGS


def _cause(inputs: CheckInput, peer: str, sight: Sight, entries: Entries) -> Cause | None:
    if inputs.state.is_starting(peer, inputs.now):
        return causes.STARTING
    if peer in inputs.voter_input.unlisted:
        return causes.UNLISTED
    if sight in {Sight.DOWN, Sight.GONE, Sight.FROZEN}:
        return causes.why_offline(inputs, peer)
    if sight is Sight.STALLED or entries in {Entries.CATCHING_UP, Entries.NOT_GROWING}:
        return causes.why_behind(inputs, peer)
    return causes.MOVED if causes.new_address(inputs, peer) else causes.observed(inputs, peer)


def _crashes(inputs: CheckInput, member: Member) -> Crashes:
    if member.is_flapping(inputs.now) and not is_rolling_restart(inputs.voter_input, member):
        return Crashes.OFTEN
    return Crashes.DAILY if inputs.sidecar.restart_time and crashes_daily(inputs, member) else Crashes.RARELY
