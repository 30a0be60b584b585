"""Reduces all that one sidecar knows to a :class:`SidecarObservation`."""

from collections.abc import Iterator
from typing import Final

from raft_exporter.cluster.evidence import Role, Sign, WriteProbeState, WriteResult
from raft_exporter.cluster.node import LATE_VALID
from raft_exporter.cluster.observation import (
    UNNAMED,
    ObservedSettings,
    Probe,
    SidecarObservation,
    SignAt,
    Symptom,
)
from raft_exporter.cluster.states import NEVER
from raft_exporter.health.checks.check import CheckInput
from raft_exporter.health.checks.connections import failed_in_gossip
from raft_exporter.health.checks.large_packets import losing_packets
from raft_exporter.health.checks.writes_unknown import why_blind
from raft_exporter.health.maintenance import all_overrides, in_maintenance
from raft_exporter.health.observing.cause_signs import own_signs
from raft_exporter.health.observing.following import is_missed_here
from raft_exporter.health.observing.member_views import member_views
from raft_exporter.health.observing.participation import stores_entries

COMMIT_COUNTS: Final = 10
"""Seconds for which a commit shows that writes work."""
STUCK_AFTER: Final = 10
"""Seconds without progress after which waiting entries are a symptom."""
NOTICED_AFTER: Final = 2
"""Seconds after which a request without an answer is a symptom. A busy leader can need that long."""
_PROBE_COUNTS: Final = 15.0
"""Seconds for which a successful write probe counts: three of its intervals."""
_JUST_ACCEPTED: Final = 5.0
"""Seconds for which an observation shows an acceptance, so that the log surely has it."""


def observe(inputs: CheckInput, own: str) -> SidecarObservation:
    """Return what the sidecar of the node ``own`` sees, without the fields that the pipeline adds."""
    state, sidecar, leader = inputs.state, inputs.sidecar, _leader(inputs)
    is_outside = state.was_removed or state.identities.is_outsider or inputs.is_never_initialized
    overridden = {each.peer for each in all_overrides(state, inputs.now) if not each.until_online}
    if sidecar.introduction.is_muted:  # without its node's id, a sidecar gets no overrides
        overridden.add(own)
    quick = sidecar.limits.slow_write if leader == own else sidecar.limits.slow_forwarded_write
    # A late answer of the API can still name the former leader, long after an election.
    lateness = LATE_VALID if state.node.is_late else 0.0
    cause = why_blind(inputs).cause
    return SidecarObservation(
        members=member_views(inputs) if state.knows_members and not is_outside else frozendict(),
        leader=leader,
        term=state.node.leader_term or 0,
        probe=_rating(sidecar.write_probe, quick),
        signs=frozenset((*_signs(inputs, own), *_own_symptoms(inputs, own), *_symptoms_of_others(inputs))),
        why_blind=cause.name if cause else "",
        overridden=frozenset(overridden),
        in_maintenance=in_maintenance(state, inputs.now),
        settings=ObservedSettings(
            state.thresholds.no_leader_after + lateness,
            state.thresholds.join_grace,
            sidecar.restart_time,
            sidecar.profile.has_seal,
            sidecar.disabled,
        ),
    )


def _leader(inputs: CheckInput) -> str | None:
    if inputs.voter_input.is_leaderless:
        return ""
    return inputs.leader.id or (UNNAMED if inputs.leader.exists else None)


def _rating(probe: WriteProbeState | None, quick: float) -> Probe:
    if probe is None or not probe.is_received or probe.result is WriteResult.CANT_TELL:
        return Probe.NONE
    if probe.has_failed:
        return Probe.LATE if probe.late else Probe.FAILS
    if probe.worked is None or probe.worked > _PROBE_COUNTS:
        return Probe.NONE
    if probe.is_only_slow:
        return Probe.WAITING
    return Probe.SLOW if (probe.took or 0.0) > quick else Probe.QUICK


def _signs(inputs: CheckInput, own: str) -> Iterator[SignAt]:
    for peer, sign in own_signs(inputs.voter_input, inputs.sidecar, inputs.trends):
        # An expired copy of the CA gives the sidecar the same error as an expired certificate.
        is_ca = sign is Sign.EXPIRED and peer == own and inputs.sidecar.may_lack_renewed_ca
        if not is_ca:
            yield peer or own, sign


def _own_symptoms(inputs: CheckInput, own: str) -> Iterator[SignAt]:
    state, sidecar, now, status = inputs.state, inputs.sidecar, inputs.now, inputs.status
    node, stuck_since = state.node, inputs.trends.state_machine.stuck_since
    leads, is_sealed = state.role(now) is Role.LEADER, state.is_own_node_sealed(now)
    stores = state.own is not None and stores_entries(state.own, inputs.trends.log, now)
    waiting = (status.last_log_index or 0) - status.commit_index if status and status.commit_index else 0
    still_answers = (node.is_late and state.node_up(now)) or inputs.is_never_initialized
    probe, acceptance = sidecar.write_probe, state.history.recent_acceptance(now)
    progressed_at = max(node.committed_at, node.settled_at)
    is_down = state.own is not None and state.own.detected.down
    symptoms = {
        Symptom.COMMITS: _has_committed(inputs),
        Symptom.SEALED: is_sealed,
        Symptom.NEEDS_KEYS: is_sealed and sidecar.auto_unseal is False and not sidecar.has_not_joined,
        Symptom.API_LOST: (state.is_api_down and not still_answers) or bool(sidecar.refused_token),
        Symptom.NOT_FOLLOWING: inputs.voter_input.is_leaderless and not stores,
        Symptom.NOT_SERVING: _is_not_serving(inputs),
        Symptom.NOT_COMMITTING: leads and waiting > 0 and now - progressed_at >= STUCK_AFTER,
        Symptom.NOT_APPLYING: stuck_since is not None and now - stuck_since >= STUCK_AFTER,
        Symptom.SLOW_COMMITS: leads and bool(inputs.trends.slow_commits),
        Symptom.FULL_DISK: sidecar.disk_is_full,
        Symptom.CANNOT_FORWARD: state.recent_opinion(now).cannot_forward,
        Symptom.PROBE_REFUSED: probe is not None and probe.result is WriteResult.CANT_TELL,
        Symptom.PROBE_UNRECEIVED: probe is not None and probe.has_failed and not probe.is_received,
        Symptom.LOSS_ACCEPTED: acceptance is not None and acceptance.age < _JUST_ACCEPTED,
        Symptom.UNHEARD: _is_unheard(inputs),
        Symptom.LEADER_LOST: _leader(inputs) is None and node.leader_reported_at > NEVER and not is_down,
        Symptom.JUST_WOKEN: state.has_just_woken(now),
    }
    return ((own, symptom) for symptom, is_seen in symptoms.items() if is_seen)


def _has_committed(inputs: CheckInput) -> bool:
    """Some commit indexes include entries that wait for a majority, so the applied index must grow too."""
    node, status = inputs.state.node, inputs.status
    if status is not None and status.commit_age is not None:
        return status.commit_age < COMMIT_COUNTS
    return inputs.now - min(node.committed_at, node.applied_at) < COMMIT_COUNTS


def _is_unheard(inputs: CheckInput) -> bool:
    state, node = inputs.state, inputs.state.node
    if state.own is None:
        return False
    return max(state.own.main_loop_heard_at, min(node.committed_at, node.applied_at)) < state.started_at


def _is_not_serving(inputs: CheckInput) -> bool:
    node = inputs.state.node
    if node.unserved_since is None or (inputs.failing and inputs.sidecar.api_may_wait):
        return False  # some APIs wait for a member that has failed
    is_recent = inputs.now - node.requested_at < 2 * NOTICED_AFTER
    return is_recent and node.requested_at - node.unserved_since >= NOTICED_AFTER


def _symptoms_of_others(inputs: CheckInput) -> Iterator[SignAt]:
    state, log = inputs.state, inputs.trends.log
    yield from ((peer, Symptom.FAILED_IN_GOSSIP) for peer in failed_in_gossip(inputs))
    yield from ((peer, Symptom.AT_LOOPBACK) for peer in state.identities.at_loopback)
    if host := losing_packets(inputs):
        yield host, Symptom.LOSES_PACKETS
    absent = state.recent_opinion(inputs.now).absent_from_gossip
    yield from ((peer, Symptom.ABSENT_FROM_GOSSIP) for peer in absent)
    for peer, member in state.members.items() if state.role(inputs.now) is Role.LEADER else ():
        if is_missed_here(inputs.voter_input, member) and not stores_entries(member, log, inputs.now):
            yield peer, Symptom.NOT_FOLLOWING
