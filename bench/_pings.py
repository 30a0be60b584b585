"""Detectors that do not wait for the answer of a ping: Akka's phi accrual detector and Redis Sentinel."""

from __future__ import annotations

import itertools
import math
import random
from collections import deque
from collections.abc import Mapping
from functools import lru_cache, partial
from typing import Final, NamedTuple

from bench._baselines import PAIRS, ReportsByPair, by_pair, processes
from bench._connections import Connection
from bench._measures import Pair, ReportedState, Reports
from bench._scenarios import Play
from bench._script import NEVER, NODES, Kind, Service
from bench._spans import Span, Spans
from bench._world import World

_TILT: Final = 30.0
"""SENTINEL_TILT_PERIOD."""
_TILT_TRIGGER: Final = 2.0
"""SENTINEL_TILT_TRIGGER: the maximum delay of Sentinel's timer."""
_ASK_PERIOD: Final = 1.0
_EXPECTED: Final = 1.0
"""expected-response-after of Akka's cluster, in seconds."""
_LOOK: Final = 0.1
"""The interval of Sentinel's timer in seconds. The other detectors are evaluated as often."""
_STUCK: Final = 5.0
"""Seconds without an answer after which the connection for heartbeats is replaced."""
_LONG: Final = 60.0


class Beat(NamedTuple):
    """A ping: when it was sent and answered (infinity: never), and whether it was refused."""

    sent: float
    answered: float
    refused: bool


def phi_accrual(
    play: Play, *, threshold: float, pause: float, interval: float, min_std: float
) -> ReportsByPair:
    """Akka's detector (PhiAccrualFailureDetector.scala) with the last 200 heartbeat intervals."""
    spread = _deviations(threshold)
    return by_pair(play, partial(_accrued, spread=spread, pause=pause, interval=interval, min_std=min_std))


def sentinel(play: Play, *, down_after: float, quorum: int) -> ReportsByPair:
    """Redis Sentinel: offline after ``down_after`` without an answer, if ``quorum`` sentinels agree."""
    world = play.world
    down_alone = {pair: _subjectively_down(world, pair, down_after) for pair in PAIRS}
    tilts = {node: _tilts(world, node) for node in NODES}
    reports_by_pair: ReportsByPair = {}
    for pair in PAIRS:
        agreed = _objectively_down(world, pair, down_alone, tilts, quorum)
        reports_by_pair[pair] = _reports(
            agreed, tilts[pair[0]], world.down[Service.SIDECAR][pair[0]], world.until
        )
    return reports_by_pair


@lru_cache(maxsize=256)
def _beats(world: World, pair: Pair, process: Span, interval: float, timeout: float) -> tuple[Beat, ...]:
    """Return the pings of one observer process. It reconnects after ``timeout`` without an answer.

    A lost ping does not delay later ones, because their acknowledgements make TCP retransmit it immediately
    (RACK).
    """
    rng = random.Random(f"{world.seed} {pair} {process[0]}")
    now = process[0] + rng.uniform(0, interval)
    beats: list[Beat] = []
    first = 0  # of the present connection
    connection: Connection | None = None
    while (now := world.running(pair[0], Service.SIDECAR, now)) < process[1]:
        sent, refused = now, False
        if connection is not None:
            answers = [beat.answered for beat in beats[first:] if beat.answered <= now]
            stuck = now - max([connection.opened_at, *answers[-1:]]) > timeout
            if stuck or connection.closes_at <= now:
                beats[first:] = [_unless_lost(beat, now) for beat in beats[first:]]
                connection = None
        if connection is None:
            opened = world.connect(*pair, Service.RAFT, now, interval)
            now, refused, first = opened.at, opened.refused, len(beats)
            connection = Connection(world, pair, now) if opened.open else None
        answered = NEVER
        if connection is not None:
            connection.ask(now)
            if connection.answers_at < connection.resets_at:
                answered = world.running(pair[0], Service.SIDECAR, connection.answers_at)
        beats.append(Beat(sent, answered, refused))
        now = max(sent + interval, now)
    return tuple(beats)


def _unless_lost(beat: Beat, now: float) -> Beat:
    """Return the ping without its answer if that arrived after the connection was closed."""
    return beat if beat.answered <= now else beat._replace(answered=NEVER)


def _next_look(at: float) -> float:
    return math.ceil(at / _LOOK) * _LOOK


def _deviations(threshold: float) -> float:
    """Return the standard deviations at which phi reaches the threshold (Akka's approximation)."""
    low, high = 0.0, 100.0
    wanted = math.log(10**-threshold / (1 - 10**-threshold))
    for _ in range(100):
        y = (low + high) / 2
        low, high = (y, high) if -y * (1.5976 + 0.070566 * y * y) > wanted else (low, y)
    return high


def _accrued(
    world: World, pair: Pair, process: Span, *, spread: float, pause: float, interval: float, min_std: float
) -> Reports:
    beats = _beats(world, pair, process, interval, _STUCK)
    # Akka assumes a first heartbeat one second after the start.
    arrivals = sorted(
        [process[0] + _EXPECTED, *(beat.answered for beat in beats if beat.answered < process[1])]
    )
    history: deque[float] = deque((interval * 0.75, interval * 1.25), maxlen=200)
    reports: Reports = []
    for i, at in enumerate(arrivals):
        mean = sum(history) / len(history)
        std = math.sqrt(sum((each - mean) ** 2 for each in history) / len(history))
        deadline = at + mean + pause + spread * max(std, min_std)
        late = _next_look(world.running(pair[0], Service.SIDECAR, deadline))
        after = arrivals[i + 1] if i + 1 < len(arrivals) else process[1]
        if after <= late:
            if i + 1 < len(arrivals):
                history.append(after - at)
            continue
        reports.append((late, ReportedState.OFFLINE))
        if after < process[1]:
            reports.append((after, ReportedState.ONLINE))
    return reports


def _subjectively_down(world: World, pair: Pair, down_after: float) -> Spans:
    """Return when this Sentinel alone considers the target down, counted from the first unanswered ping."""
    down: list[Span] = []
    for process in processes(world, pair[0]):
        beats = _beats(world, pair, process, _ASK_PERIOD, down_after / 2)
        pongs = sorted({process[0], *(beat.answered for beat in beats if beat.answered < process[1])})
        sent = 0
        for at, again in zip(pongs, [*pongs[1:], process[1]], strict=True):
            while sent < len(beats) and beats[sent].sent <= at:
                sent += 1
            if sent == len(beats):
                break
            since = at if beats[sent].refused else beats[sent].sent
            falls = _next_look(world.running(pair[0], Service.SIDECAR, since + down_after))
            down.append((falls, again))
    return Spans(down)


def _tilts(world: World, node: str) -> Spans:
    """Return when a Sentinel is in TILT mode, because its clock jumped or its timer was late."""
    late = [end for start, end in world.paused[Service.SIDECAR][node] if end - start > _TILT_TRIGGER]
    stepped = [at for at, _ in world.script.clock_steps[node]]
    return Spans((at, at + _TILT) for at in (*late, *stepped))


def _objectively_down(
    world: World, pair: Pair, down_alone: Mapping[Pair, Spans], tilts: Mapping[str, Spans], quorum: int
) -> Spans:
    """Return when enough other Sentinels agreed within the last five periods."""
    observer, target = pair
    agreed: list[Span] = []
    others = [node for node in NODES if node not in pair]
    for start, end in down_alone[pair]:
        votes: list[Span] = []
        answers: dict[str, list[tuple[float, bool]]] = {node: [] for node in others}
        at = start
        while at < end:
            for node in others:
                epoch = world.epoch(node, Service.SIDECAR, at)
                reply = world.request(
                    observer, node, Service.SIDECAR, at, Kind.GOSSIP, epoch=epoch, until=at + _LONG
                )
                if reply.answered < end:
                    down = reply.handled in down_alone[node, target] and reply.handled not in tilts[node]
                    answers[node].append((reply.answered, down))
            at = world.running(observer, Service.SIDECAR, at + _ASK_PERIOD)
        for replies in answers.values():
            replies.sort()
            ends = [when for when, _ in replies[1:]] + [end]
            votes += [
                (when, min(after, when + 5 * _ASK_PERIOD))
                for (when, down), after in zip(replies, ends, strict=False)
                if down
            ]
        agreed += _covered(votes, quorum - 1, (start, end))
    return Spans(agreed)


def _covered(votes: list[Span], times: int, within: Span) -> list[Span]:
    """Return when at least ``times`` spans overlap."""
    if times <= 0:
        return [within]
    edges = sorted({within[0], within[1], *(edge for span in votes for edge in span)})
    return [
        (a, min(b, within[1]))
        for a, b in itertools.pairwise(edges)
        if a < within[1] and sum(start <= a < end for start, end in votes) >= times
    ]


def _reports(agreed: Spans, tilts: Spans, down: Spans, until: float) -> Reports:
    """Convert spans to reports. They do not change in TILT mode, and each process starts with online."""
    reports = [(start, ReportedState.ONLINE) for start, _ in down.gaps(until)]
    for edge in sorted({edge for span in agreed for edge in span}):
        at = tilts.over(edge)
        reports.append((at, ReportedState.OFFLINE if at in agreed else ReportedState.ONLINE))
    return sorted(reports, key=lambda report: report[0])
