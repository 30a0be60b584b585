"""Why a member is missing, and the first step for each cause. Several checks share them."""

from __future__ import annotations

from collections.abc import Collection
from typing import Final

from raft_exporter.cluster.states import Reason, State
from raft_exporter.health import progress
from raft_exporter.health.checks.check import Cause, Seen
from raft_exporter.health.logs import CATCH_UP_TIME
from raft_exporter.health.voters import Absence

IF_SAFE: Final = "if raft-exporter safe-to-restart allows it"
"""A first step restarts a voter that still runs only with this condition."""

REFUSED: Final = Cause("refused", "Start {member}. If it does not stay up, read the end of its log.")
REFUSED_WITH_SEAL: Final = Cause(
    "refused_with_seal", "Start {member}, and unseal it. If it does not stay up, read the end of its log."
)
FIREWALL: Final = Cause(
    "firewall",
    "Check the firewalls between the servers, and the address on which {member} listens. It runs, so it "
    "needs no start.",
)
SEALED: Final = Cause("sealed", "Unseal {member}. A restart does not help.")
HOST_SILENT: Final = Cause(
    "host_silent",
    "Check power and network of the host of {member}, for example with ping from another server. Start the "
    "host if it is off.",
)
FROZEN: Final = Cause(
    "frozen",
    "Look on the host of {member} for a paused process, a lack of memory, or a disk that hangs. Then restart "
    f"{{member}}, {IF_SAFE}.",
)
IF_IT_LEADS: Final = "If {member} leads, no writes are possible."
MAY_LEAD: Final = Cause(
    "may_lead",
    "Try a write. If it hangs, and the log of {member} shows that it leads, run kill -9 on its process. "
    "Otherwise, look on its host for a paused process, a lack of memory, or a disk that hangs.",
    f"{{member}} does not answer, and the leader is unknown. {IF_IT_LEADS}",
)
PROXY: Final = Cause(
    "proxy",
    "Check on the host of {member} whether it runs, and start it if not. A proxy or another program accepts "
    "the connections to its Raft port.",
)
STRANGER: Final = Cause(
    "stranger",
    "Find out which server has the address of {member}. If it is a replacement, let it join, and remove the "
    "old member. Otherwise, give it another address, and start the member.",
)
OTHER_CLUSTER: Final = Cause(
    "other_cluster",
    "Keep all data directories: either side can have your data. Compare raft-exporter status on the host of "
    "{member} and on another server. Take the side without your data out of the load balancer.",
)
EXPIRED: Final = Cause(
    "expired",
    "Renew the certificates of all servers, and reload them. Restart no server before that: it could not "
    "connect again.",
)
RETURNING: Final = Cause(
    "returning", "Wait a minute: {member} answers again. If that does not last, read its log."
)
FULL_DISK: Final = Cause("full_disk", "Free disk space on the host of {member}.")

_TRAILING_LOGS: Final = {
    "consul": "raft_trailing_logs on the leader, and run consul reload",
    "nomad": "server.raft_trailing_logs on the leader, and send it SIGHUP",
    "vault": "trailing_logs in the Raft storage of the leader, and send it SIGHUP",
    "rqlite": "-raft-snap for all nodes, and write less until the next restart of the leader",
    "": "TrailingLogs on the leader (raft.ReloadConfig)",
}
"""How each system keeps more log entries after a snapshot."""

SNAPSHOT: Final = Cause(
    "snapshot", "Wait until {member} has installed its snapshot. Do not restart it: the snapshot begins anew."
)
SNAPSHOT_LOOPS: Final = {
    system: Cause(
        f"snapshot_loop_{system}".rstrip("_"),
        "Keep {member} running. It needs one snapshot after the other if the leader deletes its log during "
        f"each transfer. Raise {setting}.",
    )
    for system, setting in _TRAILING_LOGS.items()
}
SNAPSHOTS: Final = (SNAPSHOT, *SNAPSHOT_LOOPS.values())

OFFLINE: Final = (
    *(REFUSED, REFUSED_WITH_SEAL, SEALED, HOST_SILENT, FROZEN, PROXY, STRANGER, OTHER_CLUSTER, EXPIRED),
    *(RETURNING, MAY_LEAD, FIREWALL),
)
"""The results of :func:`why_offline`."""
LOST: Final = (*OFFLINE, *SNAPSHOTS, FULL_DISK)
"""The results of :func:`why_lost`."""


def why_offline(seen: Seen, peer: str) -> tuple[Cause | None, str]:
    """Return why a member is offline or recovering. The text completes "n2 is offline: ", or is empty."""
    state, member = seen.state, seen.state.members[peer]
    if member.detected.state is State.RECOVERING:
        return RETURNING, ""
    if state.is_sealed(peer, seen.now):
        return SEALED, "it is sealed"
    if other_id := state.identities.other_id(peer):
        stranger = state.identities.strangers.get(peer)
        if stranger is not None and stranger.in_other_cluster:
            return OTHER_CLUSTER, "the server at its address belongs to another cluster"
        return STRANGER, f"another node ({other_id}) answers at its address"
    if (member.evidence.bad_answers and has_expired(seen, peer)) or _has_expired_api(seen, peer):
        return EXPIRED, "its certificate has expired"
    if member.evidence.bad_answers or (member is state.own and state.identities.has_proxy):
        # A sealed server refuses the probe in this way, too.
        is_told = member is state.own or state.reports.own_report(peer, state.thresholds, seen.now)
        why = "its Raft port accepts connections, but no Raft node answers"
        return (PROXY, why) if is_told or not seen.sidecar.has_seal else (None, "")
    return _by_reason(seen, peer)


def _by_reason(seen: Seen, peer: str) -> tuple[Cause | None, str]:
    """Return why a member is offline if nothing else answers at its address."""
    state, member = seen.state, seen.state.members[peer]
    if may_lead(seen, peer):
        return MAY_LEAD, ""
    if progress.runs_but_refuses(state, member, seen.now):
        return FIREWALL, "it runs, but its Raft port refuses connections"
    not_running = REFUSED_WITH_SEAL if seen.sidecar.has_seal else REFUSED
    by_reason = {
        Reason.REFUSED: not_running,
        Reason.PROCESS_GONE: not_running,
        Reason.PROCESS_SILENT: FROZEN,
        Reason.SILENT_FOR_ALL: HOST_SILENT,
    }
    return by_reason.get(member.detected.reason), ""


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
    return bool(received and received.report.assessment and received.report.assessment.api_expired)


def snapshot(seen: Seen, peer: str) -> Cause | None:
    """Return the cause for a member that stores no entries, if it has not caught up since it returned."""
    log = seen.trends.log
    if peer not in log.returning:
        return None
    if log.returns_for(peer, seen.now) <= CATCH_UP_TIME:
        return SNAPSHOT
    return SNAPSHOT_LOOPS.get(seen.sidecar.system, SNAPSHOT_LOOPS[""])


def why_lost(seen: Seen, peers: Collection[str]) -> Cause | None:
    """Return the cause that all these missing voters have. None if there are several, or none is known."""
    causes = {_why_lost(seen, peer) for peer in peers}
    return causes.pop() if len(causes) == 1 else None


def _why_lost(seen: Seen, peer: str) -> Cause | None:
    member, absence = seen.state.members[peer], seen.voters[peer].absence
    if absence is Absence.REPEATED:
        return None
    if absence is Absence.CATCHING_UP:
        return None if member.removed else snapshot(seen, peer)
    if member.detected.state in {State.OFFLINE, State.RECOVERING}:
        return why_offline(seen, peer)[0]
    if may_lead(seen, peer):
        return MAY_LEAD
    return FULL_DISK if peer in seen.full_disk else None
