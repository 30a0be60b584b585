"""Failure detectors that check each member separately.

They use probes, or the observations of hashicorp/raft. Parameters are in seconds or counts, and are those
that users of the original detector can set.
"""

from __future__ import annotations

import random
from collections.abc import Callable, Iterator
from functools import lru_cache, partial
from typing import Final, NamedTuple

from bench._connections import Connection
from bench._measures import Pair, ReportedState, Reports
from bench._scenarios import Play
from bench._script import NEVER, NODES, Service
from bench._spans import Span
from bench._world import World

ReportsByPair = dict[Pair, Reports]
"""What each observer reported about each target, and from which second on."""

PAIRS: Final = tuple((a, b) for a in NODES for b in NODES if a != b)


class Probe(NamedTuple):
    """A probe: when it ended, and whether it was answered."""

    at: float
    answered: bool


def single_probe(play: Play, *, interval: float, timeout: float) -> ReportsByPair:
    """Report a target as offline after one failed probe, and as online after one answered probe."""
    return fall_rise(play, fall=1, rise=1, interval=interval, timeout=timeout)


def fall_rise(play: Play, *, fall: int, rise: int, interval: float, timeout: float) -> ReportsByPair:
    """Report offline after ``fall`` failures in a row, and online after ``rise`` answers, like HAProxy."""
    return by_pair(play, partial(_counted, fall=fall, rise=rise, interval=interval, timeout=timeout))


def blackbox(play: Play, *, interval: float, wait: float) -> ReportsByPair:
    """Prometheus with blackbox_exporter: a TCP probe every ``interval``, and an alert with ``for: wait``.

    The timeout of the probe and the evaluation interval of the rule are ``interval`` too.
    """
    return by_pair(play, partial(_alerted, interval=interval, wait=wait))


def failed_heartbeat(play: Play, *, failures: int) -> ReportsByPair:
    """hashicorp/raft's FailedHeartbeat observations on the leader, until a ResumedHeartbeat.

    A target is offline after ``failures`` in a row. Followers report nothing.
    """
    reports_by_pair: ReportsByPair = {}
    for leader, peer in PAIRS:
        leads = play.raft.leader_spans(leader, play.world.until)
        reports = [(start, ReportedState.ONLINE) for start, _ in leads]
        for at, count in play.raft.failures[leader, peer]:
            if count in {0, failures}:
                reports.append((at, ReportedState.OFFLINE if count else ReportedState.ONLINE))
        reports += [(end, ReportedState.NEITHER) for _, end in leads]
        reports_by_pair[leader, peer] = sorted(reports, key=lambda report: report[0])
    return reports_by_pair


def processes(world: World, node: str) -> Iterator[Span]:
    """Yield the start and end of each process of the detector on this node."""
    yield from world.down[Service.SIDECAR][node].gaps(world.until)


_Detect = Callable[[World, Pair, Span], Reports]


def by_pair(play: Play, detect: _Detect) -> ReportsByPair:
    """Run a detector for each pair.

    After each restart of the observer, it assumes that the target is online.
    """
    reports_by_pair: ReportsByPair = {}
    for pair in PAIRS:
        reports: Reports = []
        for process in processes(play.world, pair[0]):
            reports.append((process[0], ReportedState.ONLINE))
            reports += detect(play.world, pair, process)
        reports_by_pair[pair] = reports
    return reports_by_pair


def _counted(
    world: World, pair: Pair, process: Span, *, fall: int, rise: int, interval: float, timeout: float
) -> Reports:
    reports: Reports = []
    online, contrary = True, 0
    for at, answered in _series(world, pair, process, interval, timeout):
        contrary = 0 if answered is online else contrary + 1
        if contrary >= (fall if online else rise):
            online, contrary = not online, 0
            reports.append((at, ReportedState.ONLINE if online else ReportedState.OFFLINE))
    return reports


@lru_cache(maxsize=256)
def _series(world: World, pair: Pair, process: Span, interval: float, timeout: float) -> tuple[Probe, ...]:
    """Return the probes on one connection. A failed probe closes the connection."""
    rng = random.Random(f"{world.seed} {pair} {process[0]}")
    observer = pair[0]
    now = process[0] + rng.uniform(0, interval)
    connection: Connection | None = None
    probes: list[Probe] = []
    while True:
        now = world.running(observer, Service.SIDECAR, now)
        if now >= process[1]:
            return tuple(probes)
        over, asked, answers = now + timeout, now, NEVER
        if connection is None or connection.closes_at <= now:
            opened = world.connect(*pair, Service.RAFT, now, timeout)
            asked, over = opened.at, over if opened.open else opened.at
            connection = Connection(world, pair, opened.at) if opened.open else None
        if connection is not None:
            connection.ask(asked)
            over = min(over, connection.resets_at)
            answers = connection.answers_at
        # After a freeze, the detector reads the answer before it handles the timeout.
        at = world.running(observer, Service.SIDECAR, min(over, answers))
        if answers > at:
            connection = None
        probes.append(Probe(at, answers <= at))
        now = max(now + interval, at)


def _alerted(world: World, pair: Pair, process: Span, *, interval: float, wait: float) -> Reports:
    rng = random.Random(f"{world.seed} {pair} {process[0]}")
    scrape, evaluate = process[0] + rng.uniform(0, interval), process[0] + rng.uniform(0, interval)
    samples: list[Probe] = []
    paused = world.paused[Service.SIDECAR][pair[0]]
    while scrape < process[1]:
        if scrape not in paused:
            opened = world.connect(*pair, Service.RAFT, scrape, interval)
            samples.append(Probe(world.running(pair[0], Service.SIDECAR, opened.at), opened.open))
        scrape += interval
    reports: Reports = []
    pending: float | None = None
    firing, seen, up = False, 0, True
    while evaluate < process[1]:
        while seen < len(samples) and samples[seen].at <= evaluate:
            up, seen = samples[seen].answered, seen + 1
        if evaluate not in paused:
            pending = None if up else evaluate if pending is None else pending
            fires = pending is not None and evaluate - pending >= wait
            if fires is not firing:
                firing = fires
                reports.append((evaluate, ReportedState.OFFLINE if fires else ReportedState.ONLINE))
        evaluate += interval
    return reports
