"""What the sidecars observe about why members fail, such as an expired certificate or a DNS failure.

Such an observation is called a sign. Often only one sidecar can observe it. So each sidecar puts its own
signs into its report, and uses those of all others too. All sidecars then name the same cause in their
alerts.
"""

from collections.abc import Iterator, Mapping, Set
from typing import TypeAlias

from raft_exporter.cluster.evidence import Sign
from raft_exporter.cluster.facts import probe_unanswered
from raft_exporter.cluster.states import State
from raft_exporter.health.history.log_lag import CAUGHT_UP
from raft_exporter.health.history.trends import Trends
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.observing.voter_input import VoterInput

ObservedSigns: TypeAlias = Mapping[tuple[str, str], Set[str]]
"""Which sidecars observe which fault (``Sign``) at which member.

The key is a member's id and a sign. The value has the ids of the members whose sidecars observe that sign.
"""


def all_signs(voter_input: VoterInput, sidecar: SidecarStatus, trends: Trends) -> ObservedSigns:
    """Return the observed causes of failures (``Sign``), from this sidecar and from recent reports."""
    signs: dict[tuple[str, str], set[str]] = {
        key: {voter_input.own_id or ""} for key in own_signs(voter_input, sidecar, trends)
    }
    for reporter, received in voter_input.reports_within(voter_input.thresholds.gone_after).items():
        for key in received.assessment.signs:
            signs.setdefault(key, set()).add(reporter)
    return signs


def without_name_server(signs: ObservedSigns) -> set[str]:
    """Return the members on whose hosts the name server fails."""
    return {peer for peer, sign in signs if sign == Sign.NAME_SERVER_FAILS}


def own_signs(voter_input: VoterInput, sidecar: SidecarStatus, trends: Trends) -> Iterator[tuple[str, Sign]]:
    """Yield each member with a fault that this sidecar observes, such as an expired certificate."""
    of_node = (
        sidecar.api_sign,
        Sign.NOT_JOINED if sidecar.has_not_joined else None,
        Sign.TOKEN_REFUSED if sidecar.refused_token else None,
        Sign.NAME_SERVER_FAILS if sidecar.name_server_fails else None,
        Sign.UNLISTED if voter_input.own_id in voter_input.unlisted else None,
        trends.certificate_change,
        Sign.SNAPSHOTS_DELETED if trends.snapshots.are_deleted else None,
        Sign.NO_ROOM_FOR_SNAPSHOT if trends.snapshots.lacks_room else None,
        Sign.VOLUME_MISSING if sidecar.missing_volume else None,
        Sign.NO_NEW_CONNECTIONS
        if _ignores_probes(voter_input) and not _lacks_entries(voter_input, trends)
        else None,
        Sign.REQUESTS_FAIL if voter_input.requests_fail else None,
        Sign.DISK_WAS_FULL
        if not sidecar.disk_is_full and _is_idle_since(voter_input, trends.disk_full_at)
        else None,
    )
    yield from ((voter_input.own_id or "", sign) for sign in of_node if sign)
    yield from ((peer, Sign.NOT_JOINED) for peer in sorted(voter_input.emptied))
    yield from sidecar.gossip_signs
    yield from ((peer, Sign.NEEDS_SNAPSHOT) for peer in trends.log.needing_snapshot)
    for peer, member in voter_input.members.items():
        if member.probe_sign:
            yield peer, member.probe_sign
        elif member.certificate_end is not None and member.certificate_end <= member.answered_at:
            yield peer, Sign.EXPIRED  # an old connection has outlasted its certificate
        if voter_input.now - member.knew_removal_at < voter_input.thresholds.gone_after:
            yield peer, Sign.REMOVED
        if voter_input.now - max(member.not_joined_at, member.emptied_at) < voter_input.thresholds.gone_after:
            yield peer, Sign.NOT_JOINED
        if member.is_replaced:
            yield peer, Sign.REPLACED


def _is_idle_since(voter_input: VoterInput, at: float) -> bool:
    """Return whether this node has neither stored an entry, nor been down, since the time ``at``."""
    own = voter_input.own
    return own is not None and own.log_grew_after < at and not (own.detected.down or own.failed_since(at))


def _ignores_probes(voter_input: VoterInput) -> bool:
    """Return whether this node still answers on its open API connection, but accepts no new connections.

    The evidence is a probe of its Raft port that has had no answer for ``alone_after``.
    """
    own, limits = voter_input.own, voter_input.thresholds
    if own is None or own.detected.state is not State.ONLINE or not voter_input.node_up:
        return False
    evidence = own.evidence
    has_waited = voter_input.now - evidence.asked_at >= limits.alone_after
    return has_waited and not evidence.asks_main_loop and probe_unanswered(evidence, limits)


def _lacks_entries(voter_input: VoterInput, trends: Trends) -> bool:
    """Return whether this node's log is behind the leader's.

    The caller uses this if the node's Raft port accepts no new connections. A log that is behind shows that
    the existing connections fail too, so the cause is the network, and not the port.

    For example, some servers do one TLS handshake at a time. If the network drops the leader's large packets,
    the leader's handshake hangs, and all other new connections wait behind it.
    """
    return (trends.log.behind.get(voter_input.own_id or "") or 0.0) > CAUGHT_UP
