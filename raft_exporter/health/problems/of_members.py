"""The problems about members and links, and the risk to the quorum that follows from them."""

from collections.abc import Iterator, Mapping, Set
from math import inf
from typing import Final

from raft_exporter.cluster.evidence import Sign
from raft_exporter.cluster.observation import Sight, Symptom
from raft_exporter.cluster.observation_log import WINDOW
from raft_exporter.health.alert_timers import TICKET_WAIT
from raft_exporter.health.alerts.gravity import Gravity
from raft_exporter.health.checks import causes, connections, members
from raft_exporter.health.checks.check import Cause, HealthCheck
from raft_exporter.health.checks.members import PEER_OFFLINE, PEER_STALLED, PEER_UNREACHABLE
from raft_exporter.health.checks.node import NODE_ISOLATED
from raft_exporter.health.checks.quorum import QUORUM_AT_RISK
from raft_exporter.health.moment.elections import is_at_risk
from raft_exporter.health.moment.faults import Kind
from raft_exporter.health.moment.link_diagnosis import DirectedLink
from raft_exporter.health.moment.moment import ClusterMoment
from raft_exporter.health.moment.writes import WORKING, Work
from raft_exporter.health.past import SETTLED, Past, TimeSpan, Topic, Trace, kind_topic, link_subject
from raft_exporter.health.problems.present import LINKS, RISK, PresentProblem, mute_left

_DETECTED_AFTER: Final = 2
"""Seconds that the failure detector needs. They count toward each wait."""
_LINK_WAIT: Final = 22
"""Seconds for which a link must fail to put the quorum at risk. TCP is slow to notice that it works again."""
LINK_TICKET_WAIT: Final = 5
"""Seconds until a failed link is confirmed."""
_CONFIRMED: Final = 3
ISOLATION_WAIT: Final = 10
"""Seconds until an isolation is confirmed. Its ticket then lets that of the other sidecars arrive first."""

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
    """Yield the problems. While writes are blocked, only the problem about them notifies."""
    if not moment.is_proven:
        yield from _isolations(moment, past)
    elif moment.writes.work is Work.BLOCKED:
        tickets = (*_links(moment, past), *_faults(moment, past))
        yield from (each._replace(due_in=inf, active_in=each.confirmed_in) for each in tickets)
    else:
        yield from (
            *_risk(moment, past),
            *_links(moment, past),
            *_faults(moment, past),
            *_signs(moment, past),
        )


def _isolations(moment: ClusterMoment, past: Past) -> Iterator[PresentProblem]:
    """Yield a ticket for each node that is cut off. One sidecar can't prove that the quorum is lost."""
    if moment.is_alone and Sight.UNREACHABLE in moment.sights.values():
        lasted = min(past.of(topic).lasted for topic in (Topic.UNPROVEN, Work.BLOCKED))
        active_in, restart_in = ISOLATION_WAIT - lasted, moment.witnesses.settings.restart_time - lasted
        # Nothing overrules the page of the only sidecar.
        due_in = inf if moment.is_only_sidecar else max(active_in, restart_in) + 2 * TICKET_WAIT
        for node in moment.witnesses.seen:
            since, subject = past.now - lasted, f"isolation of {node}"
            ticket = PresentProblem(subject, NODE_ISOLATED, Gravity.WORK, since, due_in, node)
            yield ticket._replace(active_in=active_in, restart_in=restart_in)


def _away(peer: str, past: Past) -> Trace:
    """Return the present time in which the cluster can't rely on a member."""
    return past.of(Topic.OUT, peer).episode()


def _away_through_doubt(peer: str, past: Past) -> Trace:
    """Return the same, with each gap in which the sidecars could not tell. Such a gap is no return."""
    unproven, spans = past.of(Topic.UNPROVEN), list[TimeSpan]()
    for start, end in past.of(Topic.OUT, peer).spans:
        gap_start = spans[-1].end if spans else start
        in_doubt = unproven.since(gap_start).total - unproven.since(start).total
        is_bridged = in_doubt > 0 and start - gap_start - in_doubt < SETTLED
        spans.append(TimeSpan(spans.pop().start if is_bridged else start, end))
    return Trace(tuple(spans), past.now).episode()


def _grace_left(peer: str, moment: ClusterMoment, past: Past) -> float:
    """Return the seconds until a member's fault is confirmed. Each step of its return gets its own time."""
    fault, out = moment.faults[peer], _away(peer, past)
    left = moment.witnesses.settings.grace - _DETECTED_AFTER - out.total
    if (
        fault.kind not in _PATIENCE
        or fault.is_behind_link
        or moment.witnesses.last_showed(peer, Symptom.FULL_DISK)
    ):
        return left
    return max(left, _PATIENCE[fault.kind] - past.of(kind_topic(fault.kind), peer).since(out.start).total)


def _was_overdue(peer: str, moment: ClusterMoment, past: Past) -> bool:
    """Return whether a member's fault would be confirmed without the time in which it has been returning."""
    out = _away(peer, past)
    returning = sum(past.of(kind_topic(kind), peer).since(out.start).total for kind in _PATIENCE)
    return out.total - returning > moment.witnesses.settings.grace - _DETECTED_AFTER


def restart_left(peer: str, moment: ClusterMoment, past: Past) -> float:
    """Return the seconds that a stopped member still has for its restart. Negative if it has none.

    The restart time begins again after an outage that has paged. If the log has never seen the member work,
    it may have been down for days, and gets no such time. Nor does one that keeps crashing, or whose disk is
    full, because a restart does not repair that.
    """
    settings, fault = moment.witnesses.settings, moment.faults.get(peer)
    if fault is None or fault.kind is Kind.CRASHES or moment.witnesses.last_showed(peer, Symptom.FULL_DISK):
        return -inf
    out = _away_through_doubt(peer, past)
    has_stopped = past.of(Topic.STOPPED, peer).end > out.start
    has_known_start = bool(past.of(Topic.WELL, peer).spans) or abs(out.start - past.began) > settings.grace
    if not (has_stopped and has_known_start):
        return -inf
    return settings.restart_time - _DETECTED_AFTER - out.since(past.of(Topic.PAGED).end).total


def _risk(moment: ClusterMoment, past: Past) -> Iterator[PresentProblem]:
    """A muted voter counts as missing, but does not page by itself."""
    if not moment.is_at_risk:
        return
    mutes = {peer: mute_left(peer, QUORUM_AT_RISK, moment, past) for peer in moment.seats}
    missing = {peer for peer in moment.seats if peer in moment.faults}
    muted = {peer for peer in moment.seats if mutes[peer] == inf}
    links = {
        link: _LINK_WAIT - _has_failed_for(link, past) for link in moment.broken if muted.isdisjoint(link)
    }
    is_muted = muted.issuperset(missing) and not links
    named, excused = (missing, set()) if is_muted else (missing - muted, missing & muted)
    excused |= moment.witnesses.out_of_service - named
    grace = {peer: _grace_left(peer, moment, past) for peer in named}
    restart = {peer: max(grace[peer], restart_left(peer, moment, past)) for peer in named}
    # The steps of a return delay the page. But a confirmed risk must not turn into "ok" before it ends.
    shown = {peer: min(grace[peer], 0) if _was_overdue(peer, moment, past) else grace[peer] for peer in named}
    at_risk = past.of(Topic.AT_RISK)
    confirmed_in = max(_CONFIRMED - at_risk.lasted, 10 - at_risk.last(60).total)
    active_in, restart_in, due_in = (
        max(_risky_in(moment, excused, waits, links), confirmed_in)
        for waits in (shown, restart, {peer: max(restart[peer], mutes[peer]) for peer in named})
    )
    yield PresentProblem(
        RISK,
        QUORUM_AT_RISK,
        Gravity.AT_RISK,
        at_risk.episode().start - _DETECTED_AFTER,
        due_in,
        missing=tuple(sorted(named)),
        joined=tuple(sorted(peer for peer in named if _has_joined(peer, past))),
        active_in=active_in,
        restart_in=restart_in if restart_in > active_in else 0.0,
        is_muted=is_muted,
    )


def _has_joined(peer: str, past: Past) -> bool:
    """Return whether a voter has first appeared during the present risk. The past knows that for 15 minutes.

    A server that has lost its data returns with a new id. That is a repair, and no further lost voter, even
    if it fails again before the risk has ended.
    """
    since = max(past.of(Topic.AT_RISK).episode().start, past.now - WINDOW)
    return past.of(Topic.WELL, peer).start > since


def _risky_in(
    moment: ClusterMoment, out: Set[str], voters: Mapping[str, float], links: Mapping[DirectedLink, float]
) -> float:
    """Return the seconds until enough ``voters`` and ``links`` for a risk have used up their waits."""
    for wait in sorted({*voters.values(), *links.values()}):
        overdue = {peer for peer, left in voters.items() if left <= wait}
        if is_at_risk(moment.seats, {*out, *overdue}, {link for link, left in links.items() if left <= wait}):
            return wait
    return inf


def _has_failed_for(link: tuple[str, str], past: Past) -> float:
    return past.of(Topic.LINK_FAILS, link_subject(link)).episode().total


def _links(moment: ClusterMoment, past: Past) -> Iterator[PresentProblem]:
    if failed := moment.links.failed:
        lasted = min(_has_failed_for(link, past) for link in failed)
        suspect = _main_suspect(moment, past)
        yield _ticket(LINKS, PEER_UNREACHABLE, suspect, past.now - lasted, LINK_TICKET_WAIT - lasted)


def _main_suspect(moment: ClusterMoment, past: Past) -> str:
    """Return the member for the label of a ticket about links: the suspect with the most failures of late.

    The links of a repaired host recover in turn, and the last one must not blame its other end.
    """

    def failures(peer: str) -> tuple[int, bool, str]:
        links = (link for other in moment.sights for link in ((peer, other), (other, peer)))
        recent = sum(past.of(Topic.LINK_FAILS, link_subject(link)).calm < _LINK_WAIT for link in links)
        return recent, any(link.target == peer for link in moment.links.failed), peer

    return max(moment.links.suspects, key=failures)


def _ticket(subject: str, check: HealthCheck, peer: str, since: float, active_in: float) -> PresentProblem:
    return PresentProblem(
        subject, check, Gravity.WORK, since, active_in + TICKET_WAIT, peer, active_in=active_in
    )


def _faults(moment: ClusterMoment, past: Past) -> Iterator[PresentProblem]:
    for peer, fault in moment.faults.items():
        if fault.kind in _TICKETS and not fault.is_behind_link:
            since, restart_in = _away(peer, past).start - _DETECTED_AFTER, restart_left(peer, moment, past)
            ticket = _ticket(peer, _TICKETS[fault.kind], peer, since, _grace_left(peer, moment, past))
            due_in = max(ticket.due_in, TICKET_WAIT + max(restart_in, -past.of(Topic.BEHIND_LINK, peer).calm))
            yield ticket._replace(
                due_in=due_in if moment.writes.work in WORKING else inf, restart_in=restart_in
            )


def _signs(moment: ClusterMoment, past: Past) -> Iterator[PresentProblem]:
    for peer in sorted(moment.sights.keys() - moment.faults.keys()):
        seen = (sign for sign in _OF_SIGNS if (peer, sign) in moment.witnesses.signs)
        if sign := next(seen, None):
            (check, cause, wait), lasted = _OF_SIGNS[sign], past.of(sign, peer).lasted
            yield _ticket(peer, check, peer, past.now - lasted, wait - lasted)._replace(cause=cause)
    failing = moment.witnesses.showing(Symptom.CANNOT_FORWARD)
    if failing and moment.leader in moment.sights and not moment.links.failed:
        lasted = max(past.of(Symptom.CANNOT_FORWARD, peer).lasted for peer in failing)
        is_absent = (moment.leader, Symptom.ABSENT_FROM_GOSSIP) in moment.witnesses.signs
        ticket = _ticket(LINKS, PEER_UNREACHABLE, moment.leader or "", past.now - lasted, 30 - lasted)
        cause = connections.NOT_IN_GOSSIP if is_absent else connections.NO_FORWARDING
        yield ticket._replace(cause=cause, members=tuple(failing))
