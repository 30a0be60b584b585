"""A simulated clock and simulated connections for the prober and the fetcher of the product."""

import types
from collections.abc import Callable, Coroutine, Generator
from typing import Final, Protocol

from bench.shared.simulator.script import NEVER, Kind, Service, T
from bench.shared.simulator.world import World
from raft_exporter.cluster.evidence import Outcome, ProbeKind, ProbeResult, Report
from raft_exporter.runtime.errors import WireError
from raft_exporter.sources.member_tasks import Clock, Worker
from raft_exporter.sources.probe.prober import Prober
from raft_exporter.sources.probe.timing import Timing
from raft_exporter.sources.sidecars.fetch_loop import FetchLoop, FetchTiming

TIMING: Final = Timing.of(T, None, None)
FETCHING: Final = FetchTiming.of(T, None, None)

_KEEPALIVE: Final = 1.0
"""Seconds without traffic after which the kernel sends a keepalive
(raft_exporter/sources/probe/connection.py)."""
_LONG: Final = 60.0

Call = Callable[[float], None]
"""A scheduled call. It receives the current time."""


class At(Protocol):
    """Schedules a call. It does not happen if the sidecar ends before, and happens later if it is frozen."""

    def __call__(self, at: float, call: Call, *, timer: bool = False) -> None:
        """Call ``call`` at the time ``at``. At the same time, data is handled before timers."""


class Connection:
    """An open connection, with the time of the last acknowledgement and of its end."""

    def __init__(self, world: World, way: tuple[str, str], now: float) -> None:
        self._world = world
        self.way = way
        self.opened_at = self.last_ack_at = now
        self.epoch = world.epoch(way[1], Service.RAFT, now)
        self._boots = world.host_down[way[1]].begun(now)
        self.closes_at = world.closes(*way, now)
        self.asked_at = self.answers_at = self.resets_at = self.acknowledged = NEVER
        self._next_keepalive_at = now + _KEEPALIVE

    def ask(self, now: float) -> None:
        """Send the probe, and set the times of its outcome."""
        service = Service.RAFT if self._world.script.is_secured else Service.MAIN_LOOP
        reply = self._world.request(*self.way, service, now, Kind.PROBE, epoch=self.epoch, until=now + _LONG)
        self.asked_at = now
        self.answers_at = reply.answered
        self.resets_at = min(reply.reset, self.closes_at)
        self.acknowledged = reply.acknowledged

    def host_ack_at(self, now: float) -> float:
        """Return when the target's host last acknowledged a packet, including keepalives."""
        if self.acknowledged > now:
            return self.last_ack_at
        if self.acknowledged > self.last_ack_at:
            self.last_ack_at = self.acknowledged
            self._next_keepalive_at = self.last_ack_at + _KEEPALIVE
        source, target = self.way
        while self._next_keepalive_at < now:
            there = self._world.packet(source, target, self._next_keepalive_at, Kind.KEEPALIVE)
            if self._world.firewall(source, target, Service.RAFT, self._next_keepalive_at):
                there = NEVER
            back = self._world.packet(target, source, there, Kind.KEEPALIVE + 20) if there < NEVER else NEVER
            if back > now and back < NEVER:
                break
            if back < NEVER and self._world.host_down[target].begun(there) != self._boots:
                self.resets_at = min(self.resets_at, back)  # A host that restarted resets old connections.
                break
            if back < NEVER:
                self.last_ack_at = back
            self._next_keepalive_at = (back if back < NEVER else self._next_keepalive_at) + _KEEPALIVE
        return self.last_ack_at

    def given_up_at(self, now: float) -> float:
        """Return when the kernel closes an unacknowledged connection (TCP_USER_TIMEOUT)."""
        last_ack_at = self.host_ack_at(now)
        return (last_ack_at if self.acknowledged <= now else self.asked_at) + TIMING.dead_after


class Task(Clock):
    """Runs one worker of a sidecar. ``time`` is that of the simulation: the sidecar is ``phase`` ahead."""

    def __init__(self, at: At, phase: float) -> None:
        self.time, self.phase, self._at = 0.0, phase, at
        self._steps: Coroutine[None, None, None] | None = None

    def start(self, worker: Worker, at: float) -> None:
        """Start the worker at the time ``at``."""
        self._worker = worker
        self._at(at, self._resume, timer=True)

    def now(self) -> float:
        """Return the time of the sidecar."""
        return self.time + self.phase

    async def sleep_until(self, due: float) -> None:
        """Wait until a time of the sidecar."""
        await self.wait(due - self.phase, timer=True)

    @types.coroutine
    def wait(self, until: float, *, timer: bool = False, at: At | None = None) -> Generator[None]:
        """Wait until a time of the simulation. ``at`` schedules a step outside of this sidecar."""
        (at or self._at)(max(until, self.time), self._resume, timer=timer)
        yield

    def _resume(self, now: float) -> None:
        self.time, self._steps = now, self._steps or self._worker.run()
        self._steps.send(None)


class _Channel:
    """A connection as the prober uses it. The reply is the round trip in seconds."""

    ip = ""

    def __init__(self, connection: Connection, task: Task) -> None:
        self._connection, self._task = connection, task
        self.opened_at = task.now()

    def ask(self) -> None:
        self._connection.ask(self._task.time)

    def knock(self) -> None:
        self.ask()

    async def reply(self, patience: float) -> float | None:
        connection, task = self._connection, self._task
        fails_at = task.time + patience
        while task.time < fails_at:
            ends = min(connection.answers_at, connection.resets_at)
            expires = min(fails_at, connection.given_up_at(task.time))
            await task.wait(min(ends, expires), timer=expires < ends)
            if connection.answers_at <= min(task.time, connection.resets_at):
                connection.last_ack_at = max(connection.last_ack_at, connection.answers_at)
                connection.acknowledged = min(connection.acknowledged, connection.answers_at)
                return self.waiting
            if connection.resets_at <= task.time:
                raise WireError("the connection was closed")
            if connection.given_up_at(task.time) <= task.time:
                raise TimeoutError
        return None

    @property
    def waiting(self) -> float:
        return self._task.time - self._connection.asked_at

    def host_silence(self) -> float:
        return self._task.time - self._connection.host_ack_at(self._task.time)

    async def closes_before(self, due: float) -> bool:
        closes_at, due = self._connection.closes_at, due - self._task.phase
        await self._task.wait(min(closes_at, due), timer=due < closes_at)
        return closes_at <= due

    async def close(self, patience: float = 0.0) -> None:
        """The world keeps no state of a connection."""


class SimulatedProber(Prober[float]):
    """Probes along one ``way`` of the world. ``take`` receives each result with its time."""

    kind = ProbeKind.RAFT
    clock: Task

    def __init__(
        self, world: World, way: tuple[str, str], task: Task, take: Callable[[ProbeResult, float], None]
    ) -> None:
        super().__init__(way[1], (way[1], 7000), TIMING, lambda result: take(result, task.time))
        self.clock, self._world, self._way = task, world, way
        if world.script.is_secured:
            self.kind = ProbeKind.TCP

    async def _open(self, timing: Timing) -> _Channel:
        opened = self._world.connect(*self._way, Service.RAFT, self.clock.time, timing.timeout)
        await self.clock.wait(opened.at, timer=not (opened.open or opened.refused))
        if not opened.open:
            raise ConnectionRefusedError if opened.refused else TimeoutError
        return _Channel(Connection(self._world, self._way, self.clock.time), self.clock)

    async def _evaluate(self, reply: float) -> None:
        if self.kind is ProbeKind.TCP:
            await self._disconnect()
        self._report(Outcome.OK, round_trip=reply, host_age=0.0)


class SimulatedFetcher(FetchLoop):
    """Fetches along one ``way``. ``ask`` creates the other sidecar's report, ``serve_at`` schedules that."""

    clock: Task

    def __init__(
        self,
        world: World,
        way: tuple[str, str],
        task: Task,
        take: Callable[[ProbeResult | Report, float], None],
        *,
        serve_at: At,
        ask: Callable[[str, float], Report | None],
    ) -> None:
        super().__init__(way[1], FETCHING, lambda result: take(result, task.time))
        self.clock, self._world, self._way, self._serve_at, self._ask = task, world, way, serve_at, ask
        self._epoch: int | None = None
        """The number of the process to which the connection is open, None without a connection."""

    async def _poll(self) -> None:
        world, way, task = self._world, self._way, self.clock
        began = sent = task.time
        deadline = began + FETCHING.timeout
        if self._epoch != world.epoch(self.peer, Service.SIDECAR, began):
            opened = world.connect(*way, Service.SIDECAR, began, FETCHING.connect)
            while not (opened.open or opened.refused) and opened.at < deadline:
                timeout = min(FETCHING.connect, deadline - opened.at)
                opened = world.connect(*way, Service.SIDECAR, opened.at, timeout)
            if not opened.open:
                await self._fail(Outcome.REFUSED if opened.refused else Outcome.TIMEOUT, opened.at)
                return
            sent, self._epoch = opened.at, world.epoch(self.peer, Service.SIDECAR, opened.at)
        sent, passes = world.passes(*way, Service.SIDECAR, sent)
        if not passes:
            await self._fail(Outcome.REFUSED, min(sent, deadline))
            return
        arrives = world.send(*way, sent, Kind.REPORT, deadline).arrives
        done, answers = (
            world.handled(self.peer, Service.SIDECAR, arrives) if arrives < NEVER else (NEVER, False)
        )
        if answers and done <= deadline:
            await task.wait(done, at=self._serve_at)
            report = self._ask(self.peer, done)
            back = world.send(*way[::-1], done, Kind.REPORT + 10, deadline).arrives
            await task.wait(min(back, deadline))
            if report is not None and task.time < deadline:  # it is later if the sidecar was frozen
                self._received(report, task.time - began)
                return
        await self._fail(Outcome.TIMEOUT, deadline)

    async def _fail(self, outcome: Outcome, at: float) -> None:
        await self.clock.wait(at)
        self._epoch = None
        self._missed(outcome, host_answered=outcome is Outcome.REFUSED)
