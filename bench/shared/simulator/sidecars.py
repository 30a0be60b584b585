"""The sidecars in the simulation: one per node, with the ClusterState of the product.

The simulation creates the evidence that the real sources would: the stream of the observer, the results of
the probes, and the reports of the other sidecars.
"""

import heapq
import random
from bisect import bisect_left, bisect_right
from functools import partial
from typing import Final, NamedTuple

from bench.shared.simulator.connections import FETCHING, Call, SimulatedFetcher, SimulatedProber, Task
from bench.shared.simulator.raft import Cluster, History, RaftState
from bench.shared.simulator.script import NEVER, NODES, PAIRS, H, Kind, Service, T
from bench.shared.simulator.world import World
from raft_exporter.cluster.evidence import (
    ClusterIdentity,
    Configuration,
    Evidence,
    HeartbeatsAnswered,
    LeaderChanged,
    NodeIdentity,
    NodeStatus,
    Report,
    Role,
    RoleChanged,
    Server,
    SidecarPaused,
    StatusLost,
    Suffrage,
)
from raft_exporter.cluster.histogram import BOUNDS
from raft_exporter.cluster.history import StoredHistory
from raft_exporter.cluster.saved_state import Memory
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import Reason, State
from raft_exporter.cluster.thresholds import Thresholds
from raft_exporter.runtime.observed_clock import ObservedClock
from raft_exporter.sources.node_api.cluster_identity import SHORT_PAUSE, IdentityPace

_STATUS_INTERVAL: Final = 1.0
"""In seconds. The node sends its status and heartbeats every H, but at least once per second."""
_SAVE_INTERVAL: Final = 1.0
"""The interval at which the state is saved, in seconds."""
_STREAM_DELAY: Final = 0.001
"""The delay of a line in the observer stream, in seconds."""
_BUCKETS: Final = (0,) * (len(BOUNDS) + 1)


class Reported(NamedTuple):
    """A state that a sidecar reports from ``at`` on, in seconds."""

    at: float
    state: State
    reason: Reason


class Kept(NamedTuple):
    """What a sidecar has saved when the clock of its host showed ``wall``."""

    memory: Memory
    history: StoredHistory
    wall: float


class StateHistory:
    """The states that all sidecars reported, and when each of them was isolated."""

    def __init__(self) -> None:
        self.states: dict[tuple[str, str], list[Reported]] = {pair: [] for pair in PAIRS}
        """By observer and target."""
        self.isolated: dict[str, list[tuple[float, bool]]] = {node: [] for node in NODES}


def simulate(world: World) -> StateHistory:
    """Run the Raft cluster and the sidecars in a world, and return what the sidecars reported."""
    return Simulation(world).run()


class Simulation:
    """All sidecars of a simulation. ``raft`` replaces what Raft would do in this world."""

    def __init__(self, world: World, raft: History | None = None) -> None:
        self.world = world
        self.raft = raft or Cluster(world).play(world.until)
        self.history = StateHistory()
        self.sidecars: dict[str, Sidecar] = {}
        self._heap: list[tuple[float, bool, int, Sidecar | None, Call]] = []
        self._pushed = 0

    def run(self) -> StateHistory:
        """Run the simulation."""
        for node in self.world.script.members:
            for start, end in self.world.down[Service.SIDECAR][node].gaps(self.world.until):
                self.at(start, self._starter(node, end))
        heap, until = self._heap, self.world.until
        paused = self.world.paused[Service.SIDECAR]
        while heap and heap[0][0] < until:
            now, timer, _, sidecar, call = heapq.heappop(heap)
            if sidecar is not None:
                if now >= sidecar.ends:
                    continue
                frozen = paused[sidecar.node]
                if frozen and now in frozen:
                    self.at(frozen.over(now), call, timer=timer, sidecar=sidecar)
                    continue
            call(now)
        return self.history

    def stop(self) -> None:
        """End the simulation before its world ends."""
        self._heap.clear()

    def at(self, at: float, call: Call, *, timer: bool = False, sidecar: Sidecar | None = None) -> None:
        """Schedule a call. If it belongs to a sidecar, the sidecar must still run then."""
        if at < NEVER:
            self._pushed += 1
            heapq.heappush(self._heap, (at, timer, self._pushed, sidecar, call))

    def report(self, node: str, now: float, *, is_whole: bool) -> Report | None:
        """Return the report of a node's sidecar."""
        return self.sidecars[node].report(now, is_whole=is_whole)

    def new_sidecar(self, node: str, now: float, ends: float, kept: Kept | None) -> Sidecar:
        """Return a sidecar that starts now."""
        return Sidecar(self, node, now, ends, kept)

    def _starter(self, node: str, ends: float) -> Call:
        def start(now: float) -> None:
            before = self.sidecars.get(node)
            kept = before.kept if before is not None and self.world.script.has_store else None
            self.sidecars[node] = self.new_sidecar(node, now, ends, kept)

        return start


class Sidecar:
    """A sidecar, from its start to ``ends``. ``kept`` is the saved state of the previous process."""

    def __init__(self, simulation: Simulation, node: str, now: float, ends: float, kept: Kept | None) -> None:
        self.simulation, self.node, self.ends = simulation, node, ends
        self.world, self.raft, self.history = simulation.world, simulation.raft, simulation.history
        self.nodes = self.world.script.members
        self.kept = kept
        self._saved_at = now
        self._rng = random.Random(f"{self.world.script.seed} {node} {now}")
        self._phase = self._rng.random()
        self._clock = ObservedClock(now, limit=T)
        self.state = ClusterState(Thresholds.of(H), static=(), now=0.0)
        if kept is not None:
            self.state.restore(kept.memory, self.world.wall(node, now) - kept.wall, 0.0)
            self.state.history.restore(kept.history, self.world.wall(node, now), 0.0)
        self._observed(NodeIdentity(id=node, address=f"{node}:7000"), now)
        self._last_status_at = now
        self._leadership: tuple[int, str] | None = None
        self._identities, self._identity_at = IdentityPace(), -NEVER
        self._fetchers: list[SimulatedFetcher] = []
        for peer in self.nodes:
            if peer != node:
                known = self.state.members.get(peer)
                state = State.UNKNOWN if known is None else known.detected.state
                reason = Reason.NO_EVIDENCE if known is None else known.detected.reason
                self.history.states[node, peer].append(Reported(now, state, reason))
            if peer != node and node not in self.world.script.without_reports:
                task = Task(self._at, self._phase)
                fetcher = SimulatedFetcher(
                    self.world,
                    (node, peer),
                    task,
                    self._observed,
                    serve_at=simulation.at,
                    ask=self._ask,
                )
                self._fetchers.append(fetcher)
                task.start(fetcher, now + self._rng.uniform(0, FETCHING.interval))
            task = Task(self._at, self._phase)
            prober = SimulatedProber(self.world, (node, peer), task, self._observed)
            task.start(prober, now + self._rng.uniform(0, 0.05))
        self.history.isolated[node].append((now, False))
        self._at(now + self._rng.uniform(0, T / 10), self._tick, timer=True)
        self._listen(now)

    def report(self, now: float, *, is_whole: bool) -> Report | None:
        """Return the sidecar's own report."""
        return self.state.report(self._time(now))

    def _ask(self, peer: str, now: float) -> Report | None:
        return self.simulation.report(peer, now, is_whole=peer not in self.state.observations.complete)

    def _at(self, at: float, call: Call, *, timer: bool = False) -> None:
        self.simulation.at(at, call, timer=timer, sidecar=self)

    def _observed(self, evidence: Evidence, now: float) -> None:
        self.state.take(evidence, self._time(now))

    def _time(self, now: float) -> float:
        """Return the observed time, like ``Sidecar._now``."""
        if self._clock.was_paused(now):
            self.state.take(SidecarPaused(self._clock.left_out(now)), self._clock.tick(now))
        return self._clock.read(now)

    def _tick(self, now: float) -> None:
        self._time(now)
        observed = self._clock.tick(now)
        isolated = self.state.isolated
        self._detect(observed, now)
        calm = self.state.is_calm(observed)
        for fetcher in self._fetchers:
            fetcher.calm = calm
        for peer in self.nodes:
            if peer != self.node and (member := self.state.members.get(peer)) is not None:
                detected, reported = member.detected, self.history.states[self.node, peer]
                confirmed = reported[-1].reason is Reason.RESTORED is not detected.reason
                if confirmed or detected.state is not reported[-1].state:
                    reported.append(Reported(now, detected.state, detected.reason))
        if self.state.isolated is not isolated:
            self.history.isolated[self.node].append((now, self.state.isolated))
        # Only save shortly before the end, because only the last saved state is read.
        if now - self._saved_at >= _SAVE_INTERVAL and self.ends - now <= 2 * _SAVE_INTERVAL:
            wall = self.world.wall(self.node, now)
            self.kept = Kept(self.state.remember(observed), self.state.history.remember(wall, observed), wall)
            self._saved_at = now
        slow = self.world.script.slow
        late = self.world.delay(slow / 4, (self.node, self.node), Kind.TICK, now) if slow else 0.0
        self._at(now + self.state.detection_interval(observed) + late, self._tick, timer=True)

    def _detect(self, observed: float, now: float) -> None:
        self.state.detect(observed)

    def _listen(self, now: float) -> None:
        """Follow the stream of the node.

        It starts with a hello message after each start of the node or the sidecar.
        """
        down = self.world.down[Service.RAFT][self.node]
        for start, end in down.gaps(self.world.until):
            if end > now:
                self._at(max(start, now) + _STREAM_DELAY, self._hello)
                self._at(end + _STREAM_DELAY, self._lost)
        for state in self.raft.states[self.node]:
            if state.at > now and state.role is not Role.SHUTDOWN:
                self._at(state.at + _STREAM_DELAY, self._role_change(state))

    def _hello(self, now: float) -> None:
        self._observed(NodeIdentity(id=self.node, address=f"{self.node}:7000", heartbeat_timeout=H), now)
        suffrages = dict.fromkeys(self.world.script.non_voters, Suffrage.NONVOTER)
        servers = tuple(
            Server(id=node, address=f"{node}:7000", suffrage=suffrages.get(node, Suffrage.VOTER))
            for node in self.nodes
        )
        self._observed(Configuration(servers=servers, index=1), now)
        self._last_status_at = now
        self._status(self.world.epoch(self.node, Service.RAFT, now), now)

    def _lost(self, now: float) -> None:
        self._observed(StatusLost(), now)

    def _role_change(self, state: RaftState) -> Call:
        def report(now: float) -> None:
            leader = state.leader
            age = now - state.at
            self._observed(RoleChanged(role=state.role, age=age), now)
            self._observed(
                LeaderChanged(leader_id=leader, leader_address=f"{leader}:7000" if leader else "", age=age),
                now,
            )

        return report

    def _status(self, epoch: int, now: float) -> None:
        """Process the periodic status of the node while its process runs."""
        runs = self.world.running(self.node, Service.RAFT, now)
        again = partial(self._status, epoch)
        if runs > now:
            self._at(runs, again)
            return
        if self.world.epoch(self.node, Service.RAFT, now) != epoch:
            return
        state = self.raft.state(self.node, now)
        leads, (last, committed, applied) = state.role is Role.LEADER, self.raft.indexes(self.node, now)
        self._observed(
            NodeStatus(
                role=state.role,
                term=state.term,
                last_log_index=last,
                commit_index=committed,
                applied_index=applied,
                snapshot_index=0,
                fsm_pending=0,
                protocol_version=3,
                leader_id=state.leader,
                leader_address=f"{state.leader}:7000" if state.leader else "",
                last_contact=None if leads else now - self.raft.contact(self.node, now),
            ),
            now,
        )
        if leads:
            self._heartbeats(now)
        self._read_identity(state, now)
        self._last_status_at = now
        self._at(now + _STATUS_INTERVAL, again, timer=True)

    def _read_identity(self, state: RaftState, now: float) -> None:
        """Ask the node's leader for the cluster's identity, at the pace of the real source."""
        if (state.term, state.leader) != self._leadership:
            self._leadership, self._identities = (state.term, state.leader), IdentityPace()
        if not state.leader or now < max(self._identities.due, self._identity_at + SHORT_PAUSE):
            return
        reaches = state.leader == self.node or self.world.reaches(self.node, state.leader, now)
        ids = self.raft.identity(now) if reaches and self.world.works(state.leader, now) else ()
        self._identity_at = now
        self._identities.add(ids, now)
        if ids:
            self._observed(ClusterIdentity(ids), now)

    def _heartbeats(self, now: float) -> None:
        for peer in self.nodes:
            if peer == self.node:
                continue
            answered = self.raft.answered[self.node, peer]
            first, end = bisect_left(answered, self._last_status_at), bisect_right(answered, now)
            if end > first:
                self._observed(
                    HeartbeatsAnswered(
                        peer=peer, count=end - first, total=0.0, buckets=_BUCKETS, age=now - answered[end - 1]
                    ),
                    now,
                )
