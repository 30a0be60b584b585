"""What one second of the log says: whether writes work, and which members and links fail."""

from collections import Counter
from collections.abc import Mapping, Set
from typing import NamedTuple

from raft_exporter.cluster.observation import Position, Probe, Sight, Symptom
from raft_exporter.cluster.observation_log import Row
from raft_exporter.cluster.quorum import majority
from raft_exporter.cluster.roster import FAULT_TOLERANT
from raft_exporter.health.checks.causes import EMPTIED, SEALED
from raft_exporter.health.moment.elections import can_elect, failed_links, is_at_risk, unusable_links
from raft_exporter.health.moment.faults import MemberFault, fault_of, leader_of, sight_of
from raft_exporter.health.moment.link_diagnosis import DirectedLink, LinkDiagnosis
from raft_exporter.health.moment.witnesses import Witnesses
from raft_exporter.health.moment.writes import DOUBTS, WORKED, Obstacle, Work, WriteStatus, writes_of


class ClusterMoment(NamedTuple):
    """The state of the cluster in one second."""

    witnesses: Witnesses
    sights: Mapping[str, Sight]
    leader: str | None
    """Empty if the cluster has no leader, and None if no sidecar can tell."""
    faults: Mapping[str, MemberFault]
    links: LinkDiagnosis
    broken: Set[DirectedLink]
    """The links on which an election can't rely."""
    writes: WriteStatus
    is_proven: bool
    """False if the sidecars that are not heard may belong to a working majority."""

    @property
    def seats(self) -> list[str]:
        """The voters, and the former voters that are not replaced yet."""
        return [peer for peer, view in self.witnesses.members.items() if view.seat is not Position.NON_VOTER]

    @property
    def hears_most(self) -> bool:
        """Whether the voters whose sidecars are silent are too few for a majority."""
        return _hears_most(self.witnesses)

    @property
    def is_only_sidecar(self) -> bool:
        """Whether the log has the observations of only one sidecar. One without members can't know that."""
        return len(self.witnesses.row) == 1 and bool(self.witnesses.voters)

    @property
    def is_alone(self) -> bool:
        """Whether these sidecars find no working majority, but are too few to rule one out."""
        return not self.is_proven and self.writes.work is Work.BLOCKED

    @property
    def probes(self) -> set[Probe]:
        """The results of the write probes that have one."""
        return {seen.probe for seen in self.witnesses.seen.values()} - {Probe.NONE}

    @property
    def lacks_probes(self) -> bool:
        """Whether the write probe is on, but has no result at any sidecar."""
        return not self.probes and bool(self.witnesses.showing(Symptom.PROBE_REFUSED))

    @property
    def is_in_doubt(self) -> bool:
        """Whether the sidecars lack what would show that writes work."""
        return self.writes.obstacle in DOUBTS

    @property
    def is_at_risk(self) -> bool:
        """Whether the cluster should tolerate a failure, and does not."""
        is_weakened = bool(self.broken) or not self.faults.keys().isdisjoint(self.seats)
        if not is_weakened or len(self.seats) < FAULT_TOLERANT:
            return False
        return is_at_risk(self.witnesses.voters, {*self.faults, *self.witnesses.out_of_service}, self.broken)

    def is_unheard(self, peer: str) -> bool:
        """Return whether a member's sidecar has had no sign of work from it, so that it may hang."""
        return (peer, Symptom.UNHEARD) in self.witnesses.signs


def assess(row: Row) -> ClusterMoment:
    """Return what the observations of one second say."""
    witnesses = Witnesses(row)
    sights = {peer: sight_of(peer, witnesses) for peer in witnesses.members}
    sights |= _still_follow(witnesses, sights)
    sights |= dict.fromkeys(_still_stalled(witnesses, sights), Sight.STALLED)
    leader, links = leader_of(witnesses, sights), failed_links(witnesses, sights)
    if leader == "":
        leader = _written_through(witnesses, sights)
    found = ((peer, fault_of(peer, sight, leader, witnesses, links)) for peer, sight in sights.items())
    faults = {peer: fault for peer, fault in found if fault}
    writes = writes_of(witnesses, leader, faults, links)
    broken = unusable_links(links, witnesses)
    return ClusterMoment(
        witnesses, sights, leader, faults, links, broken, writes, _is_proven(witnesses, writes, faults)
    )


def _still_follow(witnesses: Witnesses, sights: Mapping[str, Sight]) -> dict[str, Sight]:
    """Return the silent members that the leader must still reach, because it would step down otherwise.

    A new firewall has then stopped the probes and the reports, and spares the connections that are open.
    If no probe shows such a firewall, it is unknown which of the members run.
    """
    silent = [peer for peer, sight in sights.items() if sight in {Sight.GONE, Sight.UNREACHABLE}]
    leads = any(
        seen.leader == node and sights.get(node) is Sight.WELL for node, seen in witnesses.seen.items()
    )
    if not leads or can_elect(witnesses.voters, set(silent)):
        return {}
    blocked = {peer for peer in silent for view in witnesses.views_of(peer).values() if view.refuses_probes}
    return {peer: Sight.WELL if peer in blocked else Sight.UNKNOWN for peer in silent}


def _still_stalled(witnesses: Witnesses, sights: Mapping[str, Sight]) -> list[str]:
    """Return the stalled members whose new sidecars call them well, because they have missed the stall."""
    return [
        peer
        for peer, sight in sights.items()
        if sight is Sight.WELL
        and (peer, Symptom.UNHEARD) in witnesses.signs
        and any(view.sight is Sight.STALLED for view in witnesses.views_of(peer).values())
    ]


def _written_through(witnesses: Witnesses, sights: Mapping[str, Sight]) -> str:
    """Return the running leader that most voters name while their write probes work, or an empty text.

    This takes precedence over the leader's own sidecar, whose data source can be wrong.
    """
    voters = (seen for node, seen in witnesses.seen.items() if node in witnesses.voters)
    named = Counter(seen.leader or "" for seen in voters if seen.probe in WORKED)
    of_most = (peer for peer, count in named.items() if count >= majority(len(witnesses.voters)))
    return next((peer for peer in of_most if sights.get(peer) is Sight.WELL), "")


def _hears_most(witnesses: Witnesses) -> bool:
    silent = set(witnesses.voters) - witnesses.seen.keys()
    may_work = sum(not _is_known_out(voter, witnesses) for voter in silent)
    return bool(witnesses.voters) and may_work < majority(len(witnesses.voters))


def _is_known_out(peer: str, witnesses: Witnesses) -> bool:
    """A sidecar beside a sealed or empty server may lack an id. It shares no observations, but answers."""
    return any(view.cause in {SEALED.name, EMPTIED.name} for view in witnesses.views_of(peer).values())


def _is_proven(witnesses: Witnesses, writes: WriteStatus, faults: Mapping[str, MemberFault]) -> bool:
    if writes.obstacle is Obstacle.NO_LEADER:
        blind = set(witnesses.showing(Symptom.API_LOST)) - set(witnesses.showing(Symptom.SEALED))
        # A voter that most sidecars can't reach forms no majority with one of theirs.
        lost = {peer for peer, fault in faults.items() if fault.is_lost} if _hears_most(witnesses) else set()
        unheard = set(witnesses.voters) - witnesses.seen.keys() - lost
        may_follow = unheard | blind.intersection(witnesses.voters)
        return len(may_follow) < majority(len(witnesses.voters))
    if writes.obstacle is Obstacle.QUORUM_LOST or writes.obstacle in DOUBTS:
        return _hears_most(witnesses)
    return bool(witnesses.voters)
