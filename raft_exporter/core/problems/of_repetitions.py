"""The tickets about what keeps happening: slow writes, changes of the leader, and crashes.

They count only the time after the last page about writes. Otherwise, they would follow each repair.
"""

from collections.abc import Iterator
from itertools import groupby
from typing import Final

from raft_exporter.core.faults import crashes_of
from raft_exporter.core.log import WINDOW
from raft_exporter.core.moment import ClusterMoment
from raft_exporter.core.observation import Crashes, Symptom
from raft_exporter.core.observer import NOTICED_AFTER
from raft_exporter.core.past import Past, Topic
from raft_exporter.core.problems.problem import TICKET_WAIT, PresentProblem, is_muted
from raft_exporter.core.writes import Work
from raft_exporter.health.alerts.gravity import Gravity
from raft_exporter.health.checks.members import LEADER_UNSTABLE, PEER_FLAPPING
from raft_exporter.health.checks.slow_writes import COMMIT_SLOW, UNSTEADY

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
        yield PresentProblem(
            "slow writes", COMMIT_SLOW, Gravity.WORK, is_due, cause=None if is_steady else UNSTEADY
        )


def _changing_leaders(moment: ClusterMoment, past: Past, since: float) -> Iterator[PresentProblem]:
    """A rolling restart can change the leader once for each voter."""
    terms = sorted(
        (span.start, peer) for peer in moment.sights for span in past.of(Topic.LEADS, peer).since(since).spans
    )
    changes = [next(same)[0] for _, same in groupby(terms, lambda term: term[1])][1:]
    if len(changes) > len(moment.seats):
        is_due = past.now - changes[len(moment.seats)] >= TICKET_WAIT
        yield PresentProblem("leaders", LEADER_UNSTABLE, Gravity.WORK, is_due)


def _crashes(moment: ClusterMoment, past: Past, since: float) -> Iterator[PresentProblem]:
    for peer in moment.sights:
        is_often = crashes_of(moment.witnesses.views_of(peer).values()) is not Crashes.RARELY
        if is_often and not is_muted(peer, PEER_FLAPPING, moment, past):
            stops = past.of(Topic.STOPPED, peer).since(since)
            is_due = len(stops.spans) >= (2 if past.of(Topic.PAGED).calm < WINDOW else 1)
            yield PresentProblem(f"crashes of {peer}", PEER_FLAPPING, Gravity.WORK, is_due, peer)
