"""Decides from one second of observations who leads, and why the cluster can't rely on a member."""

from collections.abc import Iterable, Mapping
from enum import StrEnum, auto
from typing import Final, NamedTuple

from raft_exporter.cluster.observation import UNNAMED, Crashes, Entries, Position, SeenMember, Sight, Symptom
from raft_exporter.cluster.roster import FAULT_TOLERANT
from raft_exporter.health.moment.link_diagnosis import LinkDiagnosis
from raft_exporter.health.moment.witnesses import Witnesses, most_common


class Kind(StrEnum):
    """Why the cluster can't rely on a member."""

    DOWN = auto()
    GONE = auto()
    FROZEN = auto()
    STALLED = auto()
    RECOVERING = auto()
    LEFT = auto()
    """It is no voter any more, and its seat is vacant."""
    FULL_DISK = auto()
    CUT_OFF = auto()
    """It runs, and does not follow the leader."""
    CATCHING_UP = auto()
    NO_ENTRIES = auto()
    CANNOT_CONNECT = auto()
    """It follows the leader. But it can't win an election, and may block that of another voter."""
    CRASHES = auto()
    """It works at present, but keeps going offline."""


STOPPED: Final = frozenset({Kind.DOWN, Kind.GONE})
"""The faults that can be a restart."""
_LOST: Final = STOPPED | {Kind.FROZEN, Kind.STALLED, Kind.NO_ENTRIES}
_OF_LINKS: Final = {Kind.CUT_OFF, Kind.CATCHING_UP, Kind.NO_ENTRIES, Kind.CANNOT_CONNECT}
"""The faults that a failed link can cause."""


class MemberFault(NamedTuple):
    """The fault of one member, with the name of its cause if a sidecar sees one."""

    kind: Kind
    cause: str = ""
    has_failed_link: bool = False
    is_stalled: bool = False
    """Its main loop is silent, perhaps only because it restores a snapshot."""

    @property
    def is_behind_link(self) -> bool:
        """Whether a failed link explains the fault."""
        return self.has_failed_link and self.kind in _OF_LINKS

    @property
    def is_lost(self) -> bool:
        """Whether the member confirms no writes. If its links work, it may soon find the leader."""
        return self.kind in _LOST or self.is_stalled or (self.kind is Kind.CUT_OFF and self.has_failed_link)


_OF_SIGHT: Final = {
    Sight.DOWN: Kind.DOWN,
    Sight.GONE: Kind.GONE,
    Sight.UNREACHABLE: Kind.GONE,
    Sight.FROZEN: Kind.FROZEN,
    Sight.STALLED: Kind.STALLED,
    Sight.RECOVERING: Kind.RECOVERING,
}


def sight_of(peer: str, witnesses: Witnesses) -> Sight:
    """Return the state of a member's server.

    Its own sidecar proves that the server runs, and is often the only one that sees a hung main loop. Any
    other fault needs more sidecars than those that see the server work.
    """
    sights = {node: view.sight for node, view in witnesses.views_of(peer).items()}
    if (own := sights.get(peer)) in {Sight.WELL, Sight.STALLED}:
        return own
    failing = [each for each in sights.values() if each in _OF_SIGHT and each is not Sight.UNREACHABLE]
    working = [each for each in sights.values() if each is Sight.WELL]
    if len(failing) > len(working) or (own in failing and len(failing) == len(working)):
        return own if own in failing else most_common(failing, Sight.DOWN)
    order = Sight.WELL, Sight.SUSPECT, Sight.UNREACHABLE
    return next((each for each in order if each in sights.values()), Sight.UNKNOWN)


def leader_of(witnesses: Witnesses, sights: Mapping[str, Sight]) -> str | None:
    """Return the leader. The result is empty if the cluster has none, and None if no sidecar can tell.

    Servers keep naming a leader that has died or restarted, until they have elected the next one.
    """

    def may_lead(peer: str) -> bool:
        denies = peer in witnesses.seen and witnesses.seen[peer].leader not in {peer, None}
        return not denies and _OF_SIGHT.get(sights.get(peer, Sight.UNKNOWN)) not in STOPPED

    claims = {(seen.term, seen.leader) for seen in witnesses.seen.values() if seen.leader is not None}
    valid = [(leader != UNNAMED, term, leader) for term, leader in claims if leader and may_lead(leader)]
    if claims:
        return max(valid)[2] if valid else ""
    # A leader that serves no requests can keep all servers from naming it. Only a leader has that symptom.
    return next(filter(may_lead, witnesses.showing(Symptom.NOT_SERVING)), None)


def fault_of(
    peer: str, sight: Sight, leader: str | None, witnesses: Witnesses, links: LinkDiagnosis
) -> MemberFault | None:
    """Return why the cluster can't rely on a member, or None if nothing shows that."""
    views = witnesses.views_of(peer)
    kind = _kind(peer, sight, leader, witnesses)
    if kind is None:
        cannot_connect = len(witnesses.voters) == FAULT_TOLERANT and set(links.outgoing) == {peer}
        return MemberFault(Kind.CANNOT_CONNECT, has_failed_link=True) if cannot_connect else None
    agreeing = {node: view.cause for node, view in views.items() if view.sight is sight and view.cause}
    cause = agreeing.get(peer) or most_common(agreeing.values(), "")
    return MemberFault(kind, cause, any(peer in link for link in links.failed), sight is Sight.STALLED)


def _kind(peer: str, sight: Sight, leader: str | None, witnesses: Witnesses) -> Kind | None:
    views = witnesses.views_of(peer).values()
    entries = most_common((each.entries for each in views if each.entries is not Entries.UNKNOWN), None)
    is_behind = entries in {Entries.CATCHING_UP, Entries.NOT_GROWING}
    # The restore of a snapshot looks like a hung main loop.
    has_returned = any(each.entries is Entries.CATCHING_UP for each in views)
    is_restoring = sight is Sight.STALLED and has_returned and peer != leader
    candidates = (
        (Kind.CATCHING_UP, is_restoring),
        (_OF_SIGHT.get(sight), sight in _OF_SIGHT),
        (Kind.LEFT, witnesses.members[peer].seat is Position.VACANT and not is_behind),
        (Kind.NO_ENTRIES, entries is Entries.NOT_GROWING),
        (Kind.CUT_OFF, bool(leader) and peer != leader and _is_cut_off(peer, witnesses)),
        (Kind.CATCHING_UP, entries is Entries.CATCHING_UP),
        (Kind.FULL_DISK, witnesses.last_showed(peer, Symptom.FULL_DISK)),
        (Kind.CRASHES, crashes_of(views) is Crashes.OFTEN),
    )
    return next((kind for kind, applies in candidates if applies), None)


def crashes_of(views: Iterable[SeenMember]) -> Crashes:
    """Return how often a member has gone offline, as most sidecars have counted."""
    return most_common((view.crashes for view in views), Crashes.RARELY)


def _is_cut_off(peer: str, witnesses: Witnesses) -> bool:
    """Return whether a member does not follow the leader.

    Its own sidecar decides. Without that answer, the leader's view counts. And what a silent sidecar last saw
    still holds, until the member stores new entries.
    """
    if peer in witnesses.seen and witnesses.seen[peer].leader is not None:
        return (peer, Symptom.NOT_FOLLOWING) in witnesses.seen[peer].signs
    entries = {view.entries for view in witnesses.views_of(peer).values()} - {Entries.UNKNOWN}
    stores_entries = entries == {Entries.KEEPS_UP} and bool(witnesses.showing(Symptom.COMMITS))
    was_cut_off = witnesses.last_showed(peer, Symptom.NOT_FOLLOWING) and not stores_entries
    return was_cut_off or (peer, Symptom.NOT_FOLLOWING) in witnesses.signs
