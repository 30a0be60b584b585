"""The tickets about what keeps happening: slow writes, changes of the leader, and crashes.

They count only the time after the last page about writes. Otherwise, they would follow each repair.
"""

from collections.abc import Iterator
from itertools import groupby
from math import inf
from typing import Final

from raft_exporter.cluster.observation import Crashes, Symptom
from raft_exporter.cluster.observation_log import WINDOW
from raft_exporter.health.alert_timers import TICKET_WAIT
from raft_exporter.health.alerts.gravity import Gravity
from raft_exporter.health.checks.members import LEADER_UNSTABLE, LEADERS_STOP, PEER_FLAPPING
from raft_exporter.health.checks.slow_writes import COMMIT_SLOW, UNSTEADY
from raft_exporter.health.moment.faults import crashes_of
from raft_exporter.health.moment.moment import ClusterMoment
from raft_exporter.health.moment.writes import Work
from raft_exporter.health.observing.observer import NOTICED_AFTER
from raft_exporter.health.past import Past, Topic
from raft_exporter.health.problems.present import PresentProblem

_CALM: Final = 240
"""Seconds without a repetition after which a problem ends. Its alert lasts a minute longer."""
_AFTER_PAGE: Final = 10
"""Seconds after a page that still belong to its outage."""


def find(moment: ClusterMoment, past: Past) -> Iterator[PresentProblem]:
    """Yield the problems."""
    since = max(past.of(Topic.PAGED).end + _AFTER_PAGE, past.now - WINDOW)
    yield from _slow_writes(moment, past, since)
    yield from _changing_leaders(moment, past, since)
    yield from _crashes(moment, past, since)


def _slow_writes(moment: ClusterMoment, past: Past, since: float) -> Iterator[PresentProblem]:
    """Routine work makes writes slow for up to 63 s of three minutes, and bad for 132 s of fifteen."""
    slow = past.of(Work.SLOW).since(since).last(180)
    bad = past.of(Topic.BAD).earlier(NOTICED_AFTER).since(since)
    commits = past.of(Symptom.SLOW_COMMITS, moment.leader or "").since(since).lasted
    is_unsteady = bad.total >= 180 and bad.calm < _CALM
    if is_unsteady or slow.total >= 50 or commits:
        is_steady = (slow.total >= 90 and slow.calm < TICKET_WAIT) or commits >= 150
        is_due = is_steady or (is_unsteady and bad.calm < TICKET_WAIT)
        since, cause = min(bad.start, past.now - commits), None if is_steady else UNSTEADY
        yield PresentProblem(
            "slow writes", COMMIT_SLOW, Gravity.WORK, since, 0 if is_due else inf, cause=cause
        )


def _changing_leaders(moment: ClusterMoment, past: Past, since: float) -> Iterator[PresentProblem]:
    """A rolling restart can change the leader once for each voter."""
    terms = sorted(
        (span.start, peer) for peer in moment.sights for span in past.of(Topic.LEADS, peer).since(since).spans
    )
    changes = [next(same)[0] for _, same in groupby(terms, lambda term: term[1])][1:]
    if len(changes) > len(moment.seats):
        found_at = changes[len(moment.seats)]
        # The servers that went offline are the cause, if their stops explain most of the changes.
        stops = {peer: len(past.of(Topic.STOPPED, peer).since(since).spans) for peer in moment.seats}
        stopped = tuple(peer for peer in stops if stops[peer] and 2 * sum(stops.values()) > len(changes))
        yield PresentProblem(
            "leaders",
            LEADER_UNSTABLE,
            Gravity.WORK,
            changes[0],
            found_at + TICKET_WAIT - past.now,
            cause=LEADERS_STOP if stopped else None,
            members=stopped,
            active_in=0,
        )


def _crashes(moment: ClusterMoment, past: Past, since: float) -> Iterator[PresentProblem]:
    for peer in moment.sights:
        if crashes_of(moment.witnesses.views_of(peer).values()) is not Crashes.RARELY:
            stops = past.of(Topic.STOPPED, peer).since(since)
            is_due = len(stops.spans) >= (2 if past.of(Topic.PAGED).calm < WINDOW else 1)
            began, due_in = min(stops.start, past.now), 0 if is_due else inf
            yield PresentProblem(f"crashes of {peer}", PEER_FLAPPING, Gravity.WORK, began, due_in, peer)
