"""The one problem about writes: they are blocked, may stop, keep stopping, or can't be checked."""

from collections.abc import Iterator
from functools import partial
from itertools import pairwise
from math import inf
from typing import Final, NamedTuple

from raft_exporter.cluster.observation import UNNAMED, Symptom
from raft_exporter.cluster.observation_log import WINDOW
from raft_exporter.health.alert_timers import HELD
from raft_exporter.health.alerts.gravity import Gravity
from raft_exporter.health.checks import connections, leader, writes_unknown
from raft_exporter.health.checks.check import Cause, HealthCheck, Subject
from raft_exporter.health.checks.leader import APPLY_STALLED, LEADER_STALLED, LEADER_UNRESPONSIVE, NO_LEADER
from raft_exporter.health.checks.quorum import QUORUM_LOST
from raft_exporter.health.checks.writes_unknown import WRITES_UNKNOWN
from raft_exporter.health.history.write_meter import STUCK
from raft_exporter.health.inputs.write_probe import FAILED_AFTER
from raft_exporter.health.moment.moment import ClusterMoment
from raft_exporter.health.moment.witnesses import most_common
from raft_exporter.health.moment.writes import DOUBTS, WORKING, Obstacle, Work
from raft_exporter.health.observing.observer import COMMIT_COUNTS, NOTICED_AFTER, STUCK_AFTER
from raft_exporter.health.outages import BETWEEN_OUTAGES, last_outage
from raft_exporter.health.past import STEADY, Past, Topic, Trace
from raft_exporter.health.problems.of_repetitions import leader_changes
from raft_exporter.health.problems.present import WRITES, PresentProblem, cause_named

_ANY_OUTAGE: Final = 35
"""Seconds after which any outage pages. A write probe fails after 5 s, and routine work reaches 26 s."""
_ANY_DOUBT: Final = 60
"""Seconds after the last commit for which the state of writes may be unknown."""
_STALLED: Final = 3
"""Seconds for which a leader's main loop may hang. Its heartbeats go on, so no election would end that."""
_FREEZE_NOTICED_AFTER: Final = 1
"""Seconds that a leader has been frozen at least when the sidecars notice it."""
_REFUSING: Final = 10
"""Seconds for which a leader may turn its clients away, or leave them without an answer."""
_NO_COMMITS: Final = 40
"""Seconds for which entries may wait for their commit. A failover can take about 30 s."""
_RECONNECT: Final = 25
"""Seconds that the followers get to forward requests to a new leader."""
_NO_CONNECTION: Final = 6
"""Seconds for which new connections to a running leader may fail."""
_LEADER_MISSED: Final = 0.55
"""The part of an election's time in which followers miss a leader that is cut off: 3 HeartbeatTimeouts."""
CONFIRMED: Final = 2
"""Seconds for which an obstacle must last in any case, because the observations arrive in any order."""
_MUCH_BLOCKED: Final = 270
"""Seconds of the last 15 minutes for which short outages may block writes in total."""
_MOST_RESTARTS: Final = 5
"""The most changes of the leader that a rolling restart explains, even in a larger cluster."""
_SHORT_TERM: Final = 5
_SHORT_TERMS_FOR: Final = 20
"""A page is due if each leader lasts under ``_SHORT_TERM`` seconds, and that goes on for this long."""


class _Row(NamedTuple):
    """An obstacle pages after ``wait`` seconds, and ``elections`` times the time for an election."""

    check: HealthCheck
    wait: float = 0.0
    elections: float = 0.0
    noticed_after: float = 0.0
    """The seconds of that wait which pass before the obstacle shows."""
    cause: Cause | None = None

    def pages_after(self, election: float) -> float:
        """Return the seconds from the start of the fault to its page."""
        return self.wait + self.elections * election


_unresponsive: Final = partial(_Row, LEADER_UNRESPONSIVE)
ROWS: Final = {
    Obstacle.QUORUM_LOST: _Row(QUORUM_LOST, CONFIRMED),
    Obstacle.NO_LEADER: _Row(NO_LEADER, elections=1),
    # The followers of a frozen leader usually replace it by themselves.
    Obstacle.LEADER_FROZEN: _Row(LEADER_STALLED, elections=1, noticed_after=_FREEZE_NOTICED_AFTER),
    Obstacle.LEADER_STALLED: _Row(LEADER_STALLED, _STALLED),
    Obstacle.MOST_EXPIRED: _unresponsive(_REFUSING, cause=leader.MOST_EXPIRED),
    Obstacle.NOT_SERVING: _unresponsive(_REFUSING, noticed_after=NOTICED_AFTER),
    Obstacle.NOT_APPLYING: _Row(APPLY_STALLED, STUCK, noticed_after=STUCK_AFTER),
    Obstacle.NOT_COMMITTING: _unresponsive(_NO_COMMITS, noticed_after=STUCK_AFTER, cause=leader.NO_COMMITS),
    Obstacle.NOT_FORWARDED: _unresponsive(_RECONNECT),
    Obstacle.LEADER_UNREACHABLE: _unresponsive(
        _NO_CONNECTION, _LEADER_MISSED, cause=connections.PORT_OF_LEADER
    ),
    Obstacle.LEADER_FAILED_IN_GOSSIP: _unresponsive(_REFUSING, cause=connections.GOSSIP_OF_LEADER),
    Obstacle.LEADER_REFUSES_CLIENTS: _unresponsive(_REFUSING),
    Obstacle.LEADER_API_DOWN: _unresponsive(_REFUSING, noticed_after=NOTICED_AFTER, cause=leader.API_DOWN),
    Obstacle.PROBES_FAIL: _unresponsive(_ANY_OUTAGE, cause=leader.PROBES_FAIL),
    Obstacle.PROBES_LATE: _unresponsive(_ANY_OUTAGE, cause=leader.TOO_SLOW),
    Obstacle.ONE_PROBE_FAILS: _Row(WRITES_UNKNOWN, _ANY_OUTAGE, cause=writes_unknown.OWN_PROBE_FAILS),
    Obstacle.LEADER_UNSEEN: _Row(WRITES_UNKNOWN, _ANY_DOUBT, noticed_after=COMMIT_COUNTS),
    Obstacle.LEADER_UNWATCHED: _Row(WRITES_UNKNOWN, _ANY_DOUBT, noticed_after=COMMIT_COUNTS),
}
"""The check, the wait and the cause of each obstacle."""


def find(moment: ClusterMoment, past: Past) -> Iterator[PresentProblem]:
    """Yield the problem about writes, if there is one."""
    obstacle = moment.writes.obstacle
    problem = _of_obstacle(obstacle, moment, past) if obstacle else None
    if not (problem and problem.is_due) and (stops := _recurring_stops(moment, past)):
        since, due_in = stops.episode(120).start, 0 if stops.calm == 0 else inf
        yield PresentProblem(
            WRITES, NO_LEADER, Gravity.OUTAGE, since, due_in, cause=leader.RECURRING, active_in=0
        )
    elif problem:
        yield problem


def _of_obstacle(obstacle: Obstacle, moment: ClusterMoment, past: Past) -> PresentProblem:
    row, work, lasted = ROWS[obstacle], moment.writes.work, past.of(obstacle).lasted
    wait = row.pages_after(moment.witnesses.settings.election) - row.noticed_after
    since, doubt = past.of(obstacle).episode(BETWEEN_OUTAGES).start, past.of(Topic.IN_DOUBT)
    if obstacle in DOUBTS:
        # A new sidecar beside a sealed server may see the only one. Prometheus then believes the others.
        needs_keys = not moment.witnesses.voters and moment.witnesses.showing(Symptom.NEEDS_KEYS)
        since, due_in = past.now - doubt.lasted, (CONFIRMED if needs_keys else wait) - doubt.lasted
    elif work in WORKING:
        due_in = wait + BETWEEN_OUTAGES - lasted  # the probes' last successes may be from before the fault
    else:
        without_commit = COMMIT_COUNTS + doubt.since(past.of(Topic.PAGED).end).lasted
        due_in = min(wait - lasted, _ANY_DOUBT - without_commit)
    if work is Work.BLOCKED:
        outage = past.of(Work.BLOCKED).episode(BETWEEN_OUTAGES).total
        since, due_in = last_outage(past).start, min(due_in, _ANY_OUTAGE - outage)
    peer = _leader_among_members(moment) if row.check.subject is Subject.MEMBER else ""
    gravity, cause = _gravity(obstacle, work), row.cause or _cause(obstacle, moment)
    return PresentProblem(
        WRITES, row.check, gravity, since, max(due_in, CONFIRMED - lasted), peer, cause=cause
    )


def _leader_among_members(moment: ClusterMoment) -> str:
    """Return the leader's id, or an empty text.

    The followers may name it by an address that only its own sidecar knows. If they all know that they do not
    lead, it is the one voter whose sidecar is silent.
    """
    if moment.leader in moment.sights:
        return moment.leader or ""
    silent = [voter for voter in moment.witnesses.voters if voter not in moment.witnesses.seen]
    return silent[0] if len(silent) == 1 and moment.leader not in {None, UNNAMED} else ""


def _gravity(obstacle: Obstacle, work: Work) -> Gravity:
    if obstacle in DOUBTS:
        return Gravity.UNKNOWN
    if work in WORKING:
        return Gravity.MAY_STOP
    return Gravity.NO_QUORUM if obstacle is Obstacle.QUORUM_LOST else Gravity.OUTAGE


def _cause(obstacle: Obstacle, moment: ClusterMoment) -> Cause | None:
    """Return the cause of an obstacle that has several."""
    witnesses, leading = moment.witnesses, moment.leader or ""
    match obstacle:
        case Obstacle.NOT_SERVING if witnesses.settings.has_seal:
            return leader.AUDIT
        case Obstacle.NOT_FORWARDED:
            is_absent = (leading, Symptom.ABSENT_FROM_GOSSIP) in witnesses.signs
            return connections.NOT_IN_GOSSIP if is_absent else connections.NOT_FORWARDED
        case Obstacle.LEADER_REFUSES_CLIENTS:
            causes = leader.REFUSES_CLIENTS.items()
            return next(cause for sign, cause in causes if sign and leading in witnesses.showing(sign))
        case Obstacle.LEADER_UNWATCHED if leading not in witnesses.seen:
            return writes_unknown.LEADER_UNWATCHED
        case Obstacle.LEADER_UNSEEN | Obstacle.LEADER_UNWATCHED:
            names = (seen.why_blind for seen in witnesses.seen.values() if seen.why_blind)
            usual = writes_unknown.NO_COMMIT_SEEN if leading else None
            return cause_named(WRITES_UNKNOWN, most_common(names, "")) or usual
    return None


def _recurring_stops(moment: ClusterMoment, past: Past) -> Trace | None:
    """Return when writes have stopped, if that keeps happening, and each time is too short for a page."""
    paged_until = past.of(Topic.PAGED, STEADY).end
    blocked = past.of(Work.BLOCKED).earlier(FAILED_AFTER).last(WINDOW).since(paged_until)
    if (blocked.total >= _MUCH_BLOCKED and blocked.calm < HELD) or _keep_pausing(moment, past, paged_until):
        return past.of(Topic.INTERRUPTED)
    # If the leaders hand over quickly, no poll may find the cluster without one.
    changes = leader_changes(moment, past, paged_until).episode(_SHORT_TERM)
    has_many = len(changes.spans) > _MOST_RESTARTS and changes.end - changes.start >= _SHORT_TERMS_FOR
    return changes if has_many and changes.calm < _SHORT_TERM else None


def _keep_pausing(moment: ClusterMoment, past: Past, since: float) -> bool:
    """Return whether more pauses follow each other than a rolling restart explains.

    That interrupts writes once for each voter. So it takes two more pauses in five minutes, which fill a
    quarter of their time.
    """
    pauses = past.of(Topic.INTERRUPTED).at_least(CONFIRMED).earlier(NOTICED_AFTER).last(300).since(since)
    needed = min(len(moment.witnesses.voters), _MOST_RESTARTS) + 2
    if pauses.calm >= HELD or _count(pauses, past) < needed:
        return False
    longest = max(pauses.lengths)
    return 4 * (pauses.total - longest) >= pauses.end - pauses.start - longest


def _count(pauses: Trace, past: Past) -> int:
    """Return the number of separate pauses.

    If each write takes 4 s, each one looks like a pause. So pauses with only slow writes between them count
    as one, unless Raft has lost its leader in them.
    """
    bad = past.of(Topic.BAD).spans
    in_raft = {
        span
        for obstacle in (Obstacle.NO_LEADER, Obstacle.LEADER_FROZEN)
        for span in pauses.overlapping(past.of(obstacle)).spans
    }
    return 1 + sum(
        pause in in_raft or not any(start <= before.end and pause.start < end for start, end in bad)
        for before, pause in pairwise(pauses.spans)
    )
