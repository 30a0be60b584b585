"""Chooses the cause that a text gives for the fault of a member. What was observed comes before a guess."""

from collections.abc import Iterable, Mapping
from typing import Final

from raft_exporter.cluster.evidence import Sign
from raft_exporter.cluster.observation import Crashes, Sight, Symptom
from raft_exporter.health.checks import causes, connections, quorum, volume
from raft_exporter.health.checks.check import Cause
from raft_exporter.health.checks.members import PEER_OFFLINE, PEER_STALLED
from raft_exporter.health.checks.node import ADDRESS_CHANGED, NODE_REMOVED
from raft_exporter.health.moment.faults import Kind, crashes_of
from raft_exporter.health.moment.moment import ClusterMoment
from raft_exporter.health.moment.witnesses import Witnesses
from raft_exporter.health.problems.present import cause_named
from raft_exporter.health.texts.isolation import NETWORK_OR_POWER

OFFLINE: Final = Cause("offline", PEER_OFFLINE.step, "{member} {is} offline.")
STALLED: Final = Cause("stalled", PEER_STALLED.step, "{member} {is} stalled.")
LEFT: Final = Cause(quorum.DEPARTED.name, quorum.DEPARTED.step, "{member} left the cluster.")
_NO_MEMBER: Final = Cause(NODE_REMOVED.name, NODE_REMOVED.step, NODE_REMOVED.summary)

_BY_NAME: Final = {cause.name: cause for cause in causes.LOST}
_USUAL: Final = {
    Kind.DOWN: OFFLINE,
    Kind.GONE: OFFLINE,
    Kind.FROZEN: causes.FROZEN,
    Kind.STALLED: STALLED,
    Kind.RECOVERING: causes.RETURNING,
    Kind.LEFT: LEFT,
    Kind.FULL_DISK: causes.FULL_DISK,
    Kind.CUT_OFF: causes.NOT_FOLLOWING,
    Kind.CATCHING_UP: causes.BEHIND,
    Kind.NO_ENTRIES: causes.NO_ENTRIES,
    Kind.CANNOT_CONNECT: connections.CANT_CONNECT,
    Kind.CRASHES: causes.CRASHES,
}
"""The cause of each fault, unless a sidecar sees a more precise one."""
_OF_CRASH_LOOP: Final = {OFFLINE, causes.REFUSED, causes.RETURNING, causes.BEHIND, causes.LOG_UNKNOWN}
"""The causes through which a server passes in a crash loop."""
_VAGUE: Final = {
    *(OFFLINE, causes.REFUSED, causes.HOST_SILENT, causes.FIREWALL),
    *(causes.NOT_FOLLOWING, causes.NO_ENTRIES, causes.BEHIND),
}
"""The causes that the other hosts also see in a server that runs at a wrong address."""
_OF_CONNECTIONS: Final = causes.MOVED, *causes.BY_SIGN.values(), causes.NO_POD
"""The observed causes that can make connections to a running member fail."""

type ByCause = Mapping[Cause, list[str]]


def cause_of(peer: str, moment: ClusterMoment) -> Cause:
    """Return why a member has its fault. No other advice helps while its disk is full."""
    fault, witnesses = moment.faults[peer], moment.witnesses
    if moment.sights[peer] is Sight.UNREACHABLE:
        return NETWORK_OR_POWER
    if witnesses.last_showed(peer, Symptom.FULL_DISK) and fault.kind is not Kind.GONE:
        return causes.FULL_DISK
    if fault.kind is Kind.NO_ENTRIES and witnesses.last_showed(peer, Sign.DISK_WAS_FULL):
        return causes.DISK_WAS_FULL
    if fault.kind is Kind.LEFT and moment.sights[peer] is Sight.WELL:
        return quorum.RETURNED
    cause = _BY_NAME.get(fault.cause) or _USUAL[fault.kind]
    if cause is causes.MAY_LEAD and moment.leader not in {None, peer}:
        return _USUAL[fault.kind]  # the sidecar beside a hung server can't see the failover
    if cause in _OF_CRASH_LOOP and crashes_of(witnesses.views_of(peer).values()) is Crashes.OFTEN:
        return causes.CRASHES
    return (_of_address(peer, witnesses) or cause) if cause in _VAGUE else cause


def by_cause(peers: Iterable[str], moment: ClusterMoment) -> ByCause:
    """Return the faulty ``peers`` by their cause, without those that only a failed link affects."""
    found: dict[Cause, list[str]] = {}
    for peer in sorted(peers):
        if not moment.faults[peer].is_behind_link:
            found.setdefault(cause_of(peer, moment), []).append(peer)
    return found


def explained_targets(moment: ClusterMoment) -> dict[str, Cause]:
    """Return the members to which connections fail for an observed cause, such as a new address."""
    targets = sorted({link.target for link in moment.links.failed})
    found = ((peer, _of_connections(peer, moment.witnesses)) for peer in targets)
    return {peer: cause for peer, cause in found if cause}


def _of_connections(peer: str, witnesses: Witnesses) -> Cause | None:
    names = {view.cause for view in witnesses.views_of(peer).values()}
    observed = (cause for cause in _OF_CONNECTIONS if cause.name in names)
    return _of_address(peer, witnesses) or next(observed, None)


def _of_address(peer: str, witnesses: Witnesses) -> Cause | None:
    """Return the cause if a member does not run at its place in the Raft configuration.

    Often only the member's own sidecar sees the cause. The page must name it, because no ticket is sent.
    """
    if (peer, Symptom.AT_LOOPBACK) in witnesses.signs:
        return connections.LOOPBACK
    own = sorted(witnesses.seen[peer].faults) if peer in witnesses.seen else ()
    usual = (ADDRESS_CHANGED, causes.MOVED), (NODE_REMOVED, _NO_MEMBER)
    found = (
        cause_named(check, fault.cause) or cause
        for check, cause in usual
        for fault in own
        if fault.check == check.name
    )
    return next((cause for cause in found if cause not in volume.CAUSES), None)
