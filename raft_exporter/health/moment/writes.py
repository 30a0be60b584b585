"""Decides from one second of observations whether writes work, and what stands in their way.

Raft's own state and the write probes decide. The probes of the links only explain.
"""

from collections.abc import Mapping
from enum import StrEnum, auto
from typing import Final, NamedTuple

from raft_exporter.cluster.evidence import Sign
from raft_exporter.cluster.observation import UNNAMED, Probe, SeenMember, Symptom
from raft_exporter.cluster.quorum import majority
from raft_exporter.health.checks.leader import REFUSES_CLIENTS
from raft_exporter.health.moment.elections import can_elect
from raft_exporter.health.moment.faults import Kind, MemberFault
from raft_exporter.health.moment.link_diagnosis import LinkDiagnosis
from raft_exporter.health.moment.witnesses import Witnesses


class Work(StrEnum):
    """Whether a client can write."""

    GOOD = auto()
    SLOW = auto()
    UNKNOWN = auto()
    BLOCKED = auto()


WORKING: Final = frozenset({Work.GOOD, Work.SLOW})


class Obstacle(StrEnum):
    """What stops writes, may stop them, or hides whether they work."""

    QUORUM_LOST = auto()
    NO_LEADER = auto()
    LEADER_FROZEN = auto()
    LEADER_STALLED = auto()
    MOST_EXPIRED = auto()
    NOT_SERVING = auto()
    NOT_APPLYING = auto()
    NOT_COMMITTING = auto()
    NOT_FORWARDED = auto()
    LEADER_UNREACHABLE = auto()
    LEADER_FAILED_IN_GOSSIP = auto()
    LEADER_REFUSES_CLIENTS = auto()
    LEADER_API_DOWN = auto()
    PROBES_FAIL = auto()
    PROBES_LATE = auto()
    ONE_PROBE_FAILS = auto()
    LEADER_UNSEEN = auto()
    LEADER_UNWATCHED = auto()
    """A server names a leader, but no sidecar would notice if that leader hung."""


DOUBTS: Final = frozenset({Obstacle.ONE_PROBE_FAILS, Obstacle.LEADER_UNSEEN, Obstacle.LEADER_UNWATCHED})
"""The obstacles that only hide whether writes work."""
OF_WRITE_PROBES: Final = frozenset({Obstacle.PROBES_FAIL, Obstacle.PROBES_LATE, Obstacle.ONE_PROBE_FAILS})
"""The obstacles that only the write probes show. By its own state, Raft works."""


class WriteStatus(NamedTuple):
    """The state of writes in one second."""

    work: Work = Work.UNKNOWN
    obstacle: Obstacle | None = None
    is_hesitating: bool = False
    """Most write probes have waited for some seconds."""
    is_assumed: bool = False
    """Nothing speaks against working writes, but no sidecar would notice if the leader hung."""


WORKED: Final = {Probe.QUICK, Probe.SLOW}
_FAILED: Final = {Probe.FAILS, Probe.LATE}
_OF_LEADER: Final = {Kind.FROZEN: Obstacle.LEADER_FROZEN, Kind.STALLED: Obstacle.LEADER_STALLED}


def writes_of(
    witnesses: Witnesses, leader: str | None, faults: Mapping[str, MemberFault], links: LinkDiagnosis
) -> WriteStatus:
    """Return the state of writes. The first rule that applies decides."""
    if not witnesses.voters:
        is_blind = bool(witnesses.showing(Symptom.API_LOST))
        return WriteStatus(Work.UNKNOWN, Obstacle.LEADER_UNSEEN if is_blind else None)
    serving = [peer for peer in witnesses.voters if peer not in faults or _serves(faults[peer])]
    probes = {node: seen.probe for node, seen in witnesses.seen.items() if node in serving}
    probes = {node: probe for node, probe in probes.items() if probe is not Probe.NONE}
    if obstacle := _in_raft(witnesses, leader, faults) or _at_leader(witnesses, leader or "", probes):
        return WriteStatus(Work.BLOCKED, obstacle)
    if _most_cannot_forward(witnesses, leader, serving):
        return WriteStatus(Work.BLOCKED, Obstacle.NOT_FORWARDED)
    measured = _measured(probes, leader, serving)
    if obstacle := _on_the_way(witnesses, leader or "", links):
        # The leader's own probe works even if no client reaches the leader.
        is_forwarded = any(probe in WORKED for node, probe in probes.items() if node != leader)
        is_known = measured is not None and (is_forwarded or measured.work is Work.BLOCKED)
        return WriteStatus(measured.work if measured and is_known else Work.UNKNOWN, obstacle)
    if measured:
        return measured
    inferred = _unmeasured(witnesses, leader)
    is_doubted = inferred.work is Work.GOOD and _may_fail(witnesses, leader, faults)
    return WriteStatus(Work.UNKNOWN) if is_doubted else inferred


def _serves(fault: MemberFault) -> bool:
    """Return whether a failed write through a member with this fault says something about the cluster."""
    return not fault.is_lost and fault.kind not in {Kind.CUT_OFF, Kind.RECOVERING}


def _in_raft(witnesses: Witnesses, leader: str | None, faults: Mapping[str, MemberFault]) -> Obstacle | None:
    lost = {peer for peer, fault in faults.items() if fault.is_lost}
    if not can_elect(witnesses.voters, lost):
        return Obstacle.QUORUM_LOST
    if leader == "":
        return Obstacle.NO_LEADER
    if leader is not None and leader in faults:
        return _OF_LEADER.get(faults[leader].kind)
    return None


def _at_leader(witnesses: Witnesses, leader: str, probes: Mapping[str, Probe]) -> Obstacle | None:
    """Return what blocks writes, although Raft has a leader and a quorum."""
    voters = witnesses.voters
    if sum(witnesses.last_showed(voter, Sign.EXPIRED) for voter in voters) >= majority(len(voters)):
        return Obstacle.MOST_EXPIRED  # the probes still work, because they keep their connections
    # What a silent sidecar last saw still holds, until a write shows its end.
    has_worked = not WORKED.isdisjoint(probes.values()) or bool(witnesses.showing(Symptom.COMMITS))
    if leader in witnesses.seen or not has_worked:
        is_only_slow = Probe.LATE in probes.values()  # any request can wait behind such writes
        has_api = not witnesses.last_showed(leader, Symptom.API_LOST)
        if witnesses.last_showed(leader, Symptom.NOT_SERVING) and has_api and not is_only_slow:
            return Obstacle.NOT_SERVING
        if witnesses.last_showed(leader, Symptom.NOT_APPLYING):
            return Obstacle.NOT_APPLYING
        if witnesses.last_showed(leader, Symptom.NOT_COMMITTING):
            return Obstacle.NOT_COMMITTING
    return None


def _most_cannot_forward(witnesses: Witnesses, leader: str | None, serving: list[str]) -> bool:
    """Return whether requests fail at as many voters as they may work at.

    A follower that stops, or whose sidecar or API goes silent, does not repair the others.
    """
    failing = {peer for peer in serving if peer != leader and witnesses.last_showed(peer, Sign.REQUESTS_FAIL)}
    blind = {node for node, seen in witnesses.seen.items() if node != leader and seen.leader is None}
    return bool(failing) and len(failing) >= len(set(serving) - failing - blind)


def _on_the_way(witnesses: Witnesses, leader: str, links: LinkDiagnosis) -> Obstacle | None:
    """Return what keeps new connections from the leader. Those that are open may still carry writes."""
    followers = (links.running & set(witnesses.voters)) - {leader}
    if 2 * sum(_cannot_connect(each, leader, witnesses, links) for each in followers) > len(followers):
        return Obstacle.LEADER_UNREACHABLE
    if (leader, Symptom.FAILED_IN_GOSSIP) in witnesses.signs:
        return Obstacle.LEADER_FAILED_IN_GOSSIP
    if any(leader in witnesses.showing(sign) for sign in REFUSES_CLIENTS if sign):
        return Obstacle.LEADER_REFUSES_CLIENTS
    if leader in witnesses.showing(Symptom.NOT_SERVING) and leader in witnesses.showing(Symptom.API_LOST):
        return Obstacle.LEADER_API_DOWN
    return None


def _cannot_connect(follower: str, leader: str, witnesses: Witnesses, links: LinkDiagnosis) -> bool:
    """What the silent sidecar of a follower last saw still holds."""
    if follower in witnesses.seen or follower not in witnesses.row:
        return (follower, leader) in links.failed
    return witnesses.row[follower].seen.members.get(leader, SeenMember()).refuses_probes


def _measured(probes: Mapping[str, Probe], leader: str | None, serving: list[str]) -> WriteStatus | None:
    """Return what the write probes show, or None if no sidecar has a result."""
    if not probes:
        return None
    failing = {node for node, probe in probes.items() if probe in _FAILED}
    followers_fail = bool(failing) and failing >= set(serving) - {leader}
    if 2 * len(failing) > len(probes) or followers_fail:
        if len(failing) == 1 and leader not in failing and not followers_fail:
            # The fault may be that only this follower can't forward.
            return WriteStatus(Work.UNKNOWN, Obstacle.ONE_PROBE_FAILS)
        is_late = 2 * sum(probes[node] is Probe.LATE for node in failing) > len(failing)
        return WriteStatus(Work.BLOCKED, Obstacle.PROBES_LATE if is_late else Obstacle.PROBES_FAIL)
    # Without the leader's own probe, a cluster that spans regions would look slow.
    is_slow = 2 * sum(probe is not Probe.QUICK for probe in probes.values()) > len(probes)
    is_slow &= probes.get(leader or "") is not Probe.QUICK
    is_hesitating = 2 * sum(probe not in WORKED for probe in probes.values()) > len(probes)
    return WriteStatus(Work.SLOW if is_slow else Work.GOOD, is_hesitating=is_hesitating)


def _may_fail(witnesses: Witnesses, leader: str | None, faults: Mapping[str, MemberFault]) -> bool:
    """Return whether something speaks against the next write, although Raft shows no obstacle."""
    # The leader answers the polls on their open connection, but has not received the last write probe.
    if leader in set(witnesses.showing(Symptom.PROBE_UNRECEIVED)) - set(witnesses.showing(Symptom.API_LOST)):
        return True
    # In an idle cluster, no write has met the full disks yet.
    cannot_store = {peer for peer, fault in faults.items() if fault.is_lost or fault.kind is Kind.FULL_DISK}
    return not can_elect(witnesses.voters, cannot_store) and not witnesses.showing(Symptom.COMMITS)


def _unmeasured(witnesses: Witnesses, leader: str | None) -> WriteStatus:
    """Return the state of writes without a write probe.

    A named leader proves nothing. The proof is a commit, or a sidecar that would notice if the leader hung.
    If the cluster has never had such a sidecar, or no source that names a leader, a page could never end.
    """
    blind = witnesses.showing(Symptom.API_LOST)
    if witnesses.showing(Symptom.COMMITS):
        return WriteStatus(Work.GOOD)
    if leader in {None, UNNAMED}:
        if not leader and (blind or witnesses.showing(Symptom.LEADER_LOST)):
            return WriteStatus(Work.UNKNOWN, Obstacle.LEADER_UNSEEN)
        return WriteStatus(Work.GOOD, is_assumed=True)
    is_watched = leader in witnesses.seen and leader not in blind
    views = witnesses.views_of(leader or "").values()
    was_watched = leader in witnesses.row or any(view.has_sidecar for view in views)
    if was_watched and not is_watched:
        return WriteStatus(Work.UNKNOWN, Obstacle.LEADER_UNWATCHED)
    return WriteStatus(Work.GOOD, is_assumed=not is_watched)
