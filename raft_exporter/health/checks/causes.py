"""Why a member is missing, and the first step for each cause. Several checks share them."""

from __future__ import annotations

from collections.abc import Collection
from typing import Final

from raft_exporter.cluster.addresses import differ
from raft_exporter.cluster.states import Reason, State
from raft_exporter.health import progress
from raft_exporter.health.checks.check import Cause, Seen
from raft_exporter.health.logs import CATCH_UP_TIME
from raft_exporter.health.voters import Absence

IF_SAFE: Final = "if raft-exporter safe-to-restart allows it"
"""A first step restarts a voter that still runs only with this condition."""
_HANG: Final = "for a paused process, memory pressure or a hung disk"

REFUSED: Final = Cause("refused", "{start}", "{member} {is} down.")
FIREWALL: Final = Cause(
    "firewall",
    "Check the firewalls between the servers, and the listen address of {member}.",
    "{member} {is} running, but {its} Raft port refuses connections.",
)
SEALED: Final = Cause("sealed", "{unseal}", "{member} {is} sealed.")
HOST_SILENT: Final = Cause(
    "host_silent",
    "Ping {member} from another server, and check power and network. Start the host if it is off.",
    "{member} {is} unreachable.",
)
OLD_ADDRESS: Final = "Give {member} {its} old address back."
MOVED: Final = Cause(
    "moved",
    f"{OLD_ADDRESS} If you can't, remove {{it}} from the cluster, move {{its}} data directory to a safe "
    "place, and let {it} rejoin.",
    "{member} {is} running at a new address.",
)
FROZEN: Final = Cause(
    "frozen", f"Check {{member}} {_HANG}. Then restart {{it}} {IF_SAFE}.", "{member} {is} hung."
)
MAY_LEAD: Final = Cause(
    "may_lead",
    "Try a write. If it hangs and the log on {member} shows that it is the leader, run kill -9 on that "
    f"process. Otherwise, check the host {_HANG}.",
    "{member} {is} hung, and may be the leader. If so, no writes are possible.",
)
PROXY: Final = Cause(
    "proxy",
    "Check whether {member} {is} running, and start {it} if not.",
    "A proxy or another program answers in place of {member}.",
)
STRANGER: Final = Cause(
    "stranger",
    "Find out which server has the address of {member}. If it is a replacement, let it join, and remove the "
    "old member. Otherwise, give it a different address, and start the member.",
    "Another node answers in place of {member}.",
)
OTHER_CLUSTER: Final = Cause(
    "other_cluster",
    "Keep all data directories: either side may have your data. Compare raft-exporter status on {member} and "
    "on another server. Take the side without your data out of the load balancer.",
    "A server of another cluster answers in place of {member}.",
)
EXPIRED: Final = Cause(
    "expired",
    "Renew and reload the certificates of all servers. A server that restarts before that can't reconnect.",
    "{member} {has} an expired certificate.",
)
RETURNING: Final = Cause(
    "returning",
    "Wait a minute. If the problem returns, read the log on {member}.",
    "{member} {is} recovering.",
)
FULL_DISK: Final = Cause("full_disk", "Free up disk space on {member}.", "{member} {has} a full disk.")
CRASHES: Final = Cause(
    "crashes",
    "Look for a panic or an OOM kill in the log on {member}. Fix that, and start {it} if necessary.",
    "{member} {keeps} going offline.",
)
SNAPSHOT: Final = Cause(
    "snapshot",
    "Wait until {member} {has} caught up. If you restart {it}, the snapshot transfer starts over.",
    "{member} {is} probably installing a snapshot.",
)
SNAPSHOT_LOOP: Final = Cause(
    "snapshot_loop",
    "Keep {member} running. The leader truncates its log before each transfer is done. {trailing_logs}",
    "{member} can't catch up, and {is} probably stuck in a snapshot loop.",
)
NOT_FOLLOWING: Final = Cause(
    "not_following",
    "Read the log on {member}, and what the leader logs about {it}. Check the network between them.",
    "{member} {is} not following the leader.",
)
"""What is observed if nothing shows the reason."""
SNAPSHOTS: Final = (SNAPSHOT, SNAPSHOT_LOOP)

OFFLINE: Final = (
    *(REFUSED, SEALED, HOST_SILENT, MOVED, FROZEN, PROXY, STRANGER, OTHER_CLUSTER, EXPIRED, RETURNING),
    *(MAY_LEAD, FIREWALL),
)
"""The results of :func:`why_offline`."""
LOST: Final = (*OFFLINE, *SNAPSHOTS, FULL_DISK, CRASHES, NOT_FOLLOWING)
"""The results of :func:`why_lost`."""

_BY_REASON: Final = {
    Reason.REFUSED: REFUSED,
    Reason.PROCESS_GONE: REFUSED,
    Reason.PROCESS_SILENT: FROZEN,
    Reason.SILENT_FOR_ALL: HOST_SILENT,
}


def why_offline(seen: Seen, peer: str) -> Cause | None:
    """Return why a member is offline or recovering."""
    state, member = seen.state, seen.state.members[peer]
    if member.detected.state is State.RECOVERING:
        return RETURNING
    if state.is_sealed(peer, seen.now):
        return SEALED
    if new_address(seen, peer):
        return MOVED
    if state.identities.other_id(peer):
        stranger = state.identities.strangers.get(peer)
        return OTHER_CLUSTER if stranger is not None and stranger.in_other_cluster else STRANGER
    if (member.evidence.bad_answers and has_expired(seen, peer)) or _has_expired_api(seen, peer):
        return EXPIRED
    return _by_probe(seen, peer)


def _by_probe(seen: Seen, peer: str) -> Cause | None:
    """Return what the result of the probes says about an offline member."""
    state, member = seen.state, seen.state.members[peer]
    if member.evidence.bad_answers or (member is state.own and state.identities.has_proxy):
        # A sealed server refuses the probe in this way, too.
        is_told = member is state.own or state.reports.own_report(peer, state.thresholds, seen.now)
        return PROXY if is_told or not seen.sidecar.profile.has_seal else None
    if may_lead(seen, peer):
        return MAY_LEAD
    if progress.runs_but_refuses(state, member, seen.now):
        return FIREWALL
    return _BY_REASON.get(member.detected.reason)


def new_address(seen: Seen, peer: str) -> str:
    """Return the address at which a member runs, if the Raft configuration has another one."""
    address = dict(seen.state.recent_opinion(seen.now).moved).get(peer, "")
    return address if differ(address, seen.state.members[peer].server.address) else ""


def may_lead(seen: Seen, peer: str) -> bool:
    """Return whether a voter hangs that can be the leader. A new leader would add an entry to the logs."""
    member = seen.state.members[peer]
    if seen.leader.exists is not None or not (member.is_voter and member.hangs):
        return False
    since = max(member.answered_at, member.evidence.armed_at) + seen.state.thresholds.suspect_after
    return not progress.any_log_changed(seen.state, since)


def has_expired(seen: Seen, peer: str) -> bool:
    """Return whether the certificate of the Raft port of a member has expired."""
    end = seen.state.members[peer].certificate_end
    return end is not None and end <= seen.now


def _has_expired_api(seen: Seen, peer: str) -> bool:
    """Return whether the API certificate of a member has expired. Only its own sidecar can see that."""
    if peer == seen.state.node.id:
        return seen.sidecar.api_expired
    received = seen.state.reports.own_report(peer, seen.state.thresholds, seen.now)
    return received is not None and received.assessment.api_expired


def snapshot(seen: Seen, peer: str) -> Cause | None:
    """Return the cause for a member that stores no entries, if it has not caught up since it returned."""
    log = seen.trends.log
    if peer not in log.returning:
        return None
    return SNAPSHOT if log.returns_for(peer, seen.now) <= CATCH_UP_TIME else SNAPSHOT_LOOP


def why_lost(seen: Seen, peers: Collection[str]) -> dict[Cause | None, list[str]]:
    """Return these missing voters by their cause."""
    found: dict[Cause | None, list[str]] = {}
    for peer in sorted(peers, key=seen.name):
        found.setdefault(_why_lost(seen, peer), []).append(peer)
    return found


def _why_lost(seen: Seen, peer: str) -> Cause | None:
    member, absence = seen.state.members[peer], seen.voters[peer].absence
    # Only the crashes of all voters can lose the quorum. With a quorum, they are rolling restarts.
    crashes = member.is_flapping(seen.now) and seen.quorum is not None and seen.quorum.lost
    if (crashes or absence is Absence.REPEATED) and not seen.state.is_sealed(peer, seen.now):
        return CRASHES
    if absence is Absence.NOT_FOLLOWING:
        return NOT_FOLLOWING
    if absence is Absence.CATCHING_UP:
        return None if member.removed else snapshot(seen, peer)
    if member.detected.state in {State.OFFLINE, State.RECOVERING}:
        return why_offline(seen, peer)
    if may_lead(seen, peer):
        return MAY_LEAD
    return FULL_DISK if peer in seen.troubles.full_disk else None
