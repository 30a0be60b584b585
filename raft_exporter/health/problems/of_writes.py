"""The one problem about writes: they are blocked, may stop, keep stopping, or can't be checked."""

from collections.abc import Iterator
from math import inf
from typing import Final, NamedTuple

from raft_exporter.cluster.observation import UNNAMED, Symptom
from raft_exporter.health.alerts.gravity import Gravity
from raft_exporter.health.checks import connections, leader, writes_unknown
from raft_exporter.health.checks.check import Cause, HealthCheck, Subject
from raft_exporter.health.checks.leader import APPLY_STALLED, LEADER_STALLED, LEADER_UNRESPONSIVE, NO_LEADER
from raft_exporter.health.checks.quorum import QUORUM_LOST
from raft_exporter.health.checks.writes_unknown import WRITES_UNKNOWN
from raft_exporter.health.inputs.write_probe import FAILED_AFTER
from raft_exporter.health.moment.moment import ClusterMoment
from raft_exporter.health.moment.witnesses import most_common
from raft_exporter.health.moment.writes import DOUBTS, WORKING, Obstacle, Work
from raft_exporter.health.observing.observer import COMMIT_COUNTS, NOTICED_AFTER, STUCK_AFTER
from raft_exporter.health.outages import BETWEEN_OUTAGES, last_outage
from raft_exporter.health.past import STEADY, Past, Topic
from raft_exporter.health.problems.present import WRITES, PresentProblem, cause_named

_ANY_OUTAGE: Final = 35
"""Seconds after which any outage pages. A write probe fails after 5 s, and routine work reaches 26 s."""
_ANY_DOUBT: Final = 60 - COMMIT_COUNTS
"""Seconds after which it pages that nothing shows whether writes work: a minute after the last commit."""
CONFIRMED: Final = 2
"""Seconds for which an obstacle must last in any case, because the observations arrive in any order."""


class _Row(NamedTuple):
    """An obstacle pages after ``wait`` seconds, and ``elections`` times the time for an election."""

    check: HealthCheck
    wait: float
    elections: float = 0.0
    cause: Cause | None = None


_ROWS: Final = {
    Obstacle.QUORUM_LOST: _Row(QUORUM_LOST, CONFIRMED),
    Obstacle.NO_LEADER: _Row(NO_LEADER, 0, 1),
    Obstacle.LEADER_FROZEN: _Row(LEADER_STALLED, -1, 1),
    Obstacle.LEADER_STALLED: _Row(LEADER_STALLED, 3),
    Obstacle.MOST_EXPIRED: _Row(LEADER_UNRESPONSIVE, 10, cause=leader.MOST_EXPIRED),
    Obstacle.NOT_SERVING: _Row(LEADER_UNRESPONSIVE, 10 - NOTICED_AFTER),
    Obstacle.NOT_APPLYING: _Row(APPLY_STALLED, 30 - STUCK_AFTER),
    Obstacle.NOT_COMMITTING: _Row(LEADER_UNRESPONSIVE, 40 - STUCK_AFTER, cause=leader.NO_COMMITS),
    Obstacle.NOT_FORWARDED: _Row(LEADER_UNRESPONSIVE, 25, cause=connections.NOT_FORWARDED),
    Obstacle.LEADER_UNREACHABLE: _Row(LEADER_UNRESPONSIVE, 6, 0.55, connections.PORT_OF_LEADER),
    Obstacle.LEADER_FAILED_IN_GOSSIP: _Row(LEADER_UNRESPONSIVE, 10, cause=connections.GOSSIP_OF_LEADER),
    Obstacle.LEADER_REFUSES_CLIENTS: _Row(LEADER_UNRESPONSIVE, 10),
    Obstacle.LEADER_API_DOWN: _Row(LEADER_UNRESPONSIVE, 10 - NOTICED_AFTER, cause=leader.API_DOWN),
    Obstacle.PROBES_FAIL: _Row(LEADER_UNRESPONSIVE, _ANY_OUTAGE, cause=leader.PROBES_FAIL),
    Obstacle.PROBES_LATE: _Row(LEADER_UNRESPONSIVE, _ANY_OUTAGE, cause=leader.TOO_SLOW),
    Obstacle.ONE_PROBE_FAILS: _Row(WRITES_UNKNOWN, _ANY_OUTAGE, cause=writes_unknown.OWN_PROBE_FAILS),
    Obstacle.LEADER_UNSEEN: _Row(WRITES_UNKNOWN, _ANY_DOUBT),
    Obstacle.LEADER_UNWATCHED: _Row(WRITES_UNKNOWN, _ANY_DOUBT),
}


def find(moment: ClusterMoment, past: Past) -> Iterator[PresentProblem]:
    """Yield the problem about writes, if there is one."""
    obstacle = moment.writes.obstacle
    problem = _of_obstacle(obstacle, moment, past) if obstacle else None
    if not (problem and problem.is_due) and _keep_stopping(moment, past):
        pauses = past.of(Topic.INTERRUPTED)
        since, due_in = pauses.episode(120).start, 0 if pauses.calm == 0 else inf
        yield PresentProblem(
            WRITES, NO_LEADER, Gravity.OUTAGE, since, due_in, cause=leader.RECURRING, active_in=0
        )
    elif problem:
        yield problem


def _of_obstacle(obstacle: Obstacle, moment: ClusterMoment, past: Past) -> PresentProblem:
    row, work, lasted = _ROWS[obstacle], moment.writes.work, past.of(obstacle).lasted
    wait = row.wait + row.elections * moment.witnesses.settings.election
    since, doubt = past.now - lasted, past.of(Topic.IN_DOUBT)
    if obstacle in DOUBTS:
        # A new sidecar beside a sealed server may see the only one. Prometheus then believes the others.
        needs_keys = not moment.witnesses.voters and moment.witnesses.showing(Symptom.NEEDS_KEYS)
        since, due_in = past.now - doubt.lasted, (CONFIRMED if needs_keys else wait) - doubt.lasted
    elif work in WORKING:
        due_in = wait + BETWEEN_OUTAGES - lasted  # the probes' last successes may be from before the fault
    else:
        due_in = min(wait - lasted, _ANY_DOUBT - doubt.since(past.of(Topic.PAGED).end).lasted)
    if work is Work.BLOCKED:
        outage = past.of(Work.BLOCKED).episode(BETWEEN_OUTAGES).total
        since, due_in = last_outage(past).start, min(due_in, _ANY_OUTAGE - outage)
    peer = moment.leader if row.check.subject is Subject.MEMBER and moment.leader != UNNAMED else ""
    gravity, cause = _gravity(obstacle, work), row.cause or _cause(obstacle, moment)
    return PresentProblem(
        WRITES, row.check, gravity, since, max(due_in, CONFIRMED - lasted), peer or "", cause=cause
    )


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


def _keep_stopping(moment: ClusterMoment, past: Past) -> bool:
    """Return whether writes keep stopping, although each outage is too short for a page.

    A rolling restart interrupts writes once for each voter. So it takes two more interruptions in five
    minutes, which fill a quarter of their time. Five blocked minutes of fifteen count too.
    """
    paged_until = past.of(Topic.PAGED, STEADY).end
    blocked = past.of(Work.BLOCKED).earlier(FAILED_AFTER).last(900).since(paged_until)
    if blocked.total >= 270 and blocked.calm < 60:
        return True
    pauses = (
        past.of(Topic.INTERRUPTED).at_least(CONFIRMED).earlier(NOTICED_AFTER).last(300).since(paged_until)
    )
    if len(pauses.spans) < min(len(moment.witnesses.voters), 5) + 2 or pauses.calm >= BETWEEN_OUTAGES:
        return False
    longest = max(pauses.lengths)
    return 4 * (pauses.total - longest) >= pauses.end - pauses.start - longest
