"""The problems about members and links, and the risk to the quorum that follows from them."""

from collections.abc import Iterator
from typing import Final

from raft_exporter.cluster.evidence import Sign
from raft_exporter.core.elections import is_at_risk
from raft_exporter.core.faults import Kind
from raft_exporter.core.moment import ClusterMoment
from raft_exporter.core.observation import Sight, Symptom
from raft_exporter.core.past import Past, Topic, kind_topic, link_subject
from raft_exporter.core.problems.problem import LINKS, RISK, TICKET_WAIT, PresentProblem, is_muted
from raft_exporter.core.writes import WORKING, Work
from raft_exporter.health.alerts.gravity import Gravity
from raft_exporter.health.checks import causes, connections, members
from raft_exporter.health.checks.check import Cause, HealthCheck
from raft_exporter.health.checks.members import PEER_OFFLINE, PEER_STALLED, PEER_UNREACHABLE
from raft_exporter.health.checks.node import NODE_ISOLATED
from raft_exporter.health.checks.quorum import QUORUM_AT_RISK

_DETECTED_AFTER: Final = 2
"""Seconds that the failure detector needs. They count toward each wait."""
_LINK_WAIT: Final = 22
"""Seconds for which a link must fail. TCP is slow to notice that it works again."""
_CONFIRMED: Final = 3
_ISOLATION_WAIT: Final = 10 + 2 * TICKET_WAIT
"""Seconds until a sidecar reports its own isolation. The ticket of the other sidecars should arrive first."""

_PATIENCE: Final = {
    Kind.RECOVERING: 10,
    Kind.CUT_OFF: 35,
    Kind.LEFT: 55,
    Kind.CATCHING_UP: 85,
}
"""Seconds that a member gets for each step of its return, such as finding the leader or catching up."""
_TICKETS: Final = {
    Kind.DOWN: PEER_OFFLINE,
    Kind.GONE: PEER_OFFLINE,
    Kind.FROZEN: PEER_OFFLINE,
    Kind.RECOVERING: PEER_OFFLINE,
    Kind.STALLED: PEER_STALLED,
    Kind.CUT_OFF: PEER_UNREACHABLE,
    Kind.CATCHING_UP: members.REPLICATION_STALLED,
    Kind.NO_ENTRIES: members.REPLICATION_STALLED,
}
"""The check of each fault. The other faults have the ticket of a local fault, a link or a repetition."""
_OF_SIGNS: Final[dict[Sign | Symptom, tuple[HealthCheck, Cause, int]]] = {
    Symptom.AT_LOOPBACK: (PEER_UNREACHABLE, connections.LOOPBACK, 5),
    Sign.UNRESOLVED: (PEER_UNREACHABLE, causes.UNRESOLVED, 30),
    Sign.NO_NEW_CONNECTIONS: (PEER_UNREACHABLE, causes.BY_SIGN[Sign.NO_NEW_CONNECTIONS], 30),
    Symptom.FAILED_IN_GOSSIP: (PEER_UNREACHABLE, connections.GOSSIP, 20),
    Symptom.NOT_APPLYING: (PEER_STALLED, members.NOT_APPLYING, 60),
}
"""For a member without a fault: the check of each sign, its cause, and its wait in seconds."""


def find(moment: ClusterMoment, past: Past) -> Iterator[PresentProblem]:
    """Yield the problems. While writes are blocked, only the problem about them matters."""
    tickets: tuple[PresentProblem, ...] = ()
    if not moment.is_proven:
        tickets = tuple(_isolations(moment, past))
    elif moment.writes.work is not Work.BLOCKED:
        yield from _risk(moment, past)
        tickets = (*_links(moment, past), *_faults(moment, past), *_signs(moment, past))
    yield from (each for each in tickets if not is_muted(each.peer, each.check, moment, past))


def _isolations(moment: ClusterMoment, past: Past) -> Iterator[PresentProblem]:
    """Yield a ticket for each node that is cut off. One sidecar can't prove that the quorum is lost."""
    is_cut_off = moment.writes.work is Work.BLOCKED and Sight.UNREACHABLE in moment.sights.values()
    if is_cut_off and not moment.is_only_sidecar:  # nothing overrules the page of the only sidecar
        is_due = min(past.of(topic).lasted for topic in (Topic.UNPROVEN, Work.BLOCKED)) >= _ISOLATION_WAIT
        for node in moment.witnesses.seen:
            yield PresentProblem(f"isolation of {node}", NODE_ISOLATED, Gravity.WORK, is_due, node)


def _overdue_by(peer: str, moment: ClusterMoment, past: Past) -> float:
    """Return the seconds by which a member's fault has outlasted its wait. Negative while it still waits.

    A member that has stopped gets the restart time, which begins again after an outage that has paged. If the
    log has never seen the member work, it may have been down for days, and gets no such time. Nor does one
    whose disk is full, because a restart does not repair that.
    """
    settings, kind = moment.witnesses.settings, moment.faults[peer].kind
    out = past.of(Topic.OUT, peer).episode()
    waits = [out.total + _DETECTED_AFTER - settings.grace]
    if moment.witnesses.last_showed(peer, Symptom.FULL_DISK):
        return waits[0]
    if kind in _PATIENCE and not moment.faults[peer].is_behind_link:
        waits.append(past.of(kind_topic(kind), peer).since(out.start).total - _PATIENCE[kind])
    has_stopped = past.of(Topic.STOPPED, peer).end > out.start
    has_known_start = bool(past.of(Topic.WELL, peer).spans) or abs(out.start - past.began) > settings.grace
    if has_stopped and has_known_start and kind is not Kind.CRASHES:
        waits.append(out.since(past.of(Topic.PAGED).end).total + _DETECTED_AFTER - settings.restart_time)
    return min(waits)


def _risk(moment: ClusterMoment, past: Past) -> Iterator[PresentProblem]:
    """A muted voter counts as missing, but does not page by itself."""
    if not moment.is_at_risk:
        return
    missing = [peer for peer in moment.seats if peer in moment.faults]
    muted = {peer for peer in moment.seats if is_muted(peer, QUORUM_AT_RISK, moment, past)}
    links = {link for link in moment.broken if muted.isdisjoint(link)}
    if muted.issuperset(missing) and not links:
        return
    overdue = {peer for peer in missing if peer not in muted and _overdue_by(peer, moment, past) >= 0}
    lasting = {link for link in links if _has_failed_for(link, past) >= _LINK_WAIT}
    is_due = bool(overdue or lasting) and is_at_risk(
        moment.seats, overdue | muted.intersection(missing), lasting
    )
    is_due &= past.of(Topic.AT_RISK).lasted >= _CONFIRMED and past.of(Topic.AT_RISK).last(60).total >= 10
    yield PresentProblem(
        RISK, QUORUM_AT_RISK, Gravity.AT_RISK, is_due, missing=tuple(sorted(set(missing) - muted))
    )


def _has_failed_for(link: tuple[str, str], past: Past) -> float:
    return past.of(Topic.LINK_FAILS, link_subject(link)).episode().total


def _links(moment: ClusterMoment, past: Past) -> Iterator[PresentProblem]:
    if failed := moment.links.failed:
        is_due = min(_has_failed_for(link, past) for link in failed) >= 5 + TICKET_WAIT
        yield PresentProblem(LINKS, PEER_UNREACHABLE, Gravity.WORK, is_due, max(moment.links.suspects))


def _faults(moment: ClusterMoment, past: Past) -> Iterator[PresentProblem]:
    for peer, fault in moment.faults.items():
        if fault.kind in _TICKETS and not fault.is_behind_link:
            waited = min(_overdue_by(peer, moment, past), past.of(Topic.BEHIND_LINK, peer).calm)
            is_due = moment.writes.work in WORKING and waited >= TICKET_WAIT
            yield PresentProblem(peer, _TICKETS[fault.kind], Gravity.WORK, is_due, peer)


def _signs(moment: ClusterMoment, past: Past) -> Iterator[PresentProblem]:
    for peer in moment.sights.keys() - moment.faults.keys():
        seen = (sign for sign in _OF_SIGNS if (peer, sign) in moment.witnesses.signs)
        if sign := next(seen, None):
            check, cause, wait = _OF_SIGNS[sign]
            is_due = past.of(sign, peer).lasted >= wait + TICKET_WAIT
            yield PresentProblem(peer, check, Gravity.WORK, is_due, peer, cause=cause)
    failing = moment.witnesses.showing(Symptom.CANNOT_FORWARD)
    if failing and moment.leader in moment.sights and not moment.links.failed:
        is_due = max(past.of(Symptom.CANNOT_FORWARD, peer).lasted for peer in failing) >= 30 + TICKET_WAIT
        is_absent = (moment.leader, Symptom.ABSENT_FROM_GOSSIP) in moment.witnesses.signs
        cause = connections.NOT_IN_GOSSIP if is_absent else connections.NO_FORWARDING
        yield PresentProblem(LINKS, PEER_UNREACHABLE, Gravity.WORK, is_due, moment.leader or "", cause=cause)
