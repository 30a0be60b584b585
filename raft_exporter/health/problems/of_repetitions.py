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
from raft_exporter.health.checks.slow_writes import COMMIT_SLOW, COMMITS_SLOW_FOR, UNSTEADY
from raft_exporter.health.moment.faults import Kind, crashes_of
from raft_exporter.health.moment.moment import ClusterMoment
from raft_exporter.health.moment.writes import Work
from raft_exporter.health.observing.observer import NOTICED_AFTER
from raft_exporter.health.past import Past, TimeSpan, Topic, Trace, kind_topic
from raft_exporter.health.problems.present import PresentProblem

_CALM: Final = 240
"""Seconds without a repetition after which a problem ends. Its alert lasts a minute longer."""
_AFTER_PAGE: Final = 10
"""Seconds after a page that still belong to its outage."""
_OFFLINE: Final = Topic.STOPPED, kind_topic(Kind.FROZEN), kind_topic(Kind.STALLED)
_SLOW_FOR: Final = 90
_STILL_SLOW_FOR: Final = 50
"""The slow seconds in three minutes that open the ticket, and those that keep it open."""
_BAD_FOR: Final = 180
"""The slow or blocked seconds in 15 minutes that open the ticket."""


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
    is_unsteady = bad.total >= _BAD_FOR and bad.calm < _CALM
    if is_unsteady or slow.total >= _STILL_SLOW_FOR or commits:
        is_steady = (slow.total >= _SLOW_FOR and slow.calm < TICKET_WAIT) or commits >= COMMITS_SLOW_FOR
        is_due = is_steady or (is_unsteady and bad.calm < TICKET_WAIT)
        since = min(bad.start, past.now - commits)
        cause = UNSTEADY if is_unsteady and not is_steady else None
        yield PresentProblem(
            "slow writes", COMMIT_SLOW, Gravity.WORK, since, 0 if is_due else inf, cause=cause
        )


def leader_changes(moment: ClusterMoment, past: Past, since: float) -> Trace:
    """Return the moments after ``since`` at which another member has become the leader."""
    terms = sorted(
        (span.start, peer) for peer in moment.sights for span in past.of(Topic.LEADS, peer).since(since).spans
    )
    starts = [next(same)[0] for _, same in groupby(terms, lambda term: term[1])]
    return Trace(tuple(TimeSpan(start, start) for start in starts[1:]), past.now)


def _changing_leaders(moment: ClusterMoment, past: Past, since: float) -> Iterator[PresentProblem]:
    """A rolling restart can change the leader once for each voter."""
    changes = [span.start for span in leader_changes(moment, past, since).spans]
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
            stops = [span.start for topic in _OFFLINE for span in past.of(topic, peer).since(since).spans]
            is_due = len(stops) >= (2 if past.of(Topic.PAGED).calm < WINDOW else 1)
            began, due_in = min(stops, default=past.now), 0 if is_due else inf
            yield PresentProblem(f"crashes of {peer}", PEER_FLAPPING, Gravity.WORK, began, due_in, peer)
