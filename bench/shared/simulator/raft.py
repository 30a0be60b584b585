"""A simulation of the Raft cluster: leaders, elections and heartbeats.

It follows hashicorp/raft v1.7: heartbeats every H/10 to H/5 with a timeout of 10 s, backoff after failures,
elections with pre-vote after H to 2 H without contact, and a leader that steps down after H/2 without a
majority. The leader copies its log to each follower that it reaches. Elections do not compare the logs,
so the winner counts as having each entry that was committed before.
"""

import heapq
import random
from bisect import bisect_left, bisect_right
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from typing import Final, NamedTuple

from bench.shared.simulator.script import NEVER, NODES, PAIRS, H, Kind, Service
from bench.shared.simulator.world import World
from raft_exporter.cluster.evidence import Role

_IO_TIMEOUT: Final = 10.0
"""The timeout of ``raft.NetworkTransport`` in seconds."""
_LEASE: Final = H / 2
"""LeaderLeaseTimeout."""
_BACKOFF: Final = 0.01
"""The delay after the second failure in a row, in seconds. It doubles up to H/2 (replication.go,
``failureWait``)."""
STEP: Final = 0.25
"""Seconds between two copies of the log."""
_ROTATION: Final = 100.0
"""Seconds between two new keys in the cluster's identity."""


class RaftState(NamedTuple):
    """The role, term and leader of a node since ``at``. ``leader`` is empty if the node knows none."""

    at: float
    role: Role
    term: int
    leader: str


class Indexes(NamedTuple):
    """The indexes that a node reports about itself."""

    last: int
    committed: int
    applied: int


class Unsettled(NamedTuple):
    """The nodes that no committing leader has reached since their restart, or since they lost their majority.

    The ``restarted`` ones have applied nothing yet. ``pending`` has the entries that a leader stored in vain.
    ``stuck`` has the applied index of each node that applies nothing.
    """

    restarted: frozenset[str]
    pending: dict[str, int]
    stuck: dict[str, int]


@dataclass(slots=True)
class History:
    """The history of the cluster. Times are in seconds."""

    states: dict[str, list[RaftState]] = field(
        default_factory=lambda: {n: [RaftState(0.0, Role.FOLLOWER, 1, "")] for n in NODES}
    )
    contacts: dict[str, list[float]] = field(default_factory=lambda: {n: [0.0] for n in NODES})
    """By follower: when it received a heartbeat from its leader."""
    answered: dict[tuple[str, str], list[float]] = field(default_factory=lambda: {way: [] for way in PAIRS})
    """By leader and follower: when a heartbeat was answered."""
    logs: list[dict[str, tuple[int, int]]] = field(default_factory=list)
    """For each ``STEP``: the last index and the commit index of each node."""
    committing: list[str] = field(default_factory=list)
    """For each ``STEP``: the leader that can commit an entry, or an empty text."""

    unsettled: list[Unsettled] = field(default_factory=list)
    """For each ``STEP``."""
    lost_at: float = NEVER
    """When committed entries were lost. Raft itself never loses any: see :meth:`with_loss`."""
    replaced_at: float = NEVER
    """When the data of another cluster replaced that of this one."""
    _inherited: dict[float, int] = field(default_factory=dict, init=False)

    def indexes(self, node: str, at: float) -> Indexes:
        """Return what a node reports about its log at a time."""
        (last, committed), state = self.log(node, at), self.state(node, at)
        restarted, pending, stuck = self.unsettled[min(int(at / STEP), len(self.unsettled) - 1)]
        if state.role is Role.LEADER and not state.at < self.lost_at <= at:
            last = max(last, self._committed_before(state.at))
        applied = 0 if node in restarted else stuck.get(node, committed)
        return Indexes(last + pending.get(node, 0), committed, applied)

    def _committed_before(self, at: float) -> int:
        """Return the highest index that was committed before a time, and is not lost."""
        if at not in self._inherited:
            steps = self.logs[int(self.lost_at / STEP) if self.lost_at <= at else 0 : int(at / STEP) + 1]
            self._inherited[at] = max(committed for logs in steps for _, committed in logs.values())
        return self._inherited[at]

    def with_loss(self, at: float, entries: int, *, is_replaced: bool = False) -> History:
        """Return a history in which all nodes lose their last committed entries at a time.

        With ``is_replaced``, the data then has the identity of another cluster.
        """
        step = int(at / STEP)
        shorter = [
            {node: (last - entries, committed - entries) for node, (last, committed) in each.items()}
            for each in self.logs[step:]
        ]
        replaced_at = step * STEP if is_replaced else NEVER
        return replace(self, logs=self.logs[:step] + shorter, lost_at=step * STEP, replaced_at=replaced_at)

    def identity(self, at: float) -> tuple[str, ...]:
        """Return the ids of the cluster's data at a time. As on Nomad, each rotation adds a key."""
        cluster = "ours" if at < self.replaced_at else "theirs"
        return tuple(f"{cluster}-{key}" for key in range(int(at / _ROTATION) + 1))

    def log(self, node: str, at: float) -> tuple[int, int]:
        """Return the last index and the commit index of a node at a time."""
        return self.logs[min(int(at / STEP), len(self.logs) - 1)][node]

    def committed_at(self, node: str, at: float) -> float:
        """Return when the commit index of a node last grew before a time."""
        return STEP * bisect_left(self.logs, self.log(node, at)[1], key=lambda each: each[node][1])

    def state(self, node: str, at: float) -> RaftState:
        """Return the role, term and leader of a node at a time."""
        known = self.states[node]
        return known[max(bisect_right(known, at, key=lambda each: each.at) - 1, 0)]

    def contact(self, node: str, at: float) -> float:
        """Return the last heartbeat that a node received before a time."""
        known = self.contacts[node]
        return known[max(bisect_right(known, at) - 1, 0)]

    def repeated(self, period: float) -> History:
        """Return a history in which the first ``period`` seconds happen twice. Terms and indexes go on.

        The cluster must be healthy at the end of the period. Then n1 takes over, as at the start.
        """
        steps = round(period / STEP)
        terms = max(states[-1].term for states in self.states.values()) - 1
        entries = max(last for last, _ in self.logs[steps - 1].values())

        def twice(times: list[float]) -> list[float]:
            return [*times, *(at + period for at in times)]

        def later(state: RaftState) -> RaftState:
            return state._replace(at=state.at + period, term=state.term + terms)

        logs = [
            {node: (last + entries, committed + entries) for node, (last, committed) in each.items()}
            for each in self.logs
        ]
        return History(
            states={node: [*states, *map(later, states)] for node, states in self.states.items()},
            contacts={node: twice(times) for node, times in self.contacts.items()},
            answered={way: twice(times) for way, times in self.answered.items()},
            logs=self.logs[:steps] + logs,
            committing=self.committing[:steps] + self.committing,
            unsettled=self.unsettled[:steps] + self.unsettled,
        )


class Cluster:
    """The Raft cluster of one simulation."""

    def __init__(self, world: World) -> None:
        self.world = world
        self.history = History()
        self._voters, self._majority = world.script.nodes, world.script.majority
        self._members = world.script.members
        self._logs = dict.fromkeys(self._members, (1, 1))
        self._restarted: set[str] = set()
        self._pending: dict[str, int] = {}
        self._stuck: dict[str, int] = {}
        self._rng = random.Random(f"raft {world.script.seed}")
        self._heap: list[tuple[float, int, Callable[..., None], tuple[object, ...]]] = []
        self._pushed = 0
        self._now = 0.0
        self._election_timeout = {node: self._rng.uniform(H, 2 * H) for node in NODES}
        self._contact = dict.fromkeys(NODES, 0.0)
        self._replied: dict[tuple[str, str], float] = {}
        self._epochs: dict[tuple[str, str], int] = {}

    def play(self, until: float) -> History:
        """Run the simulation until a time in seconds, with n1 as first leader, and return the history."""
        down = self.world.down[Service.RAFT]
        for node in self._members:
            for dies, returns in down[node]:
                self._push(dies, self._die, node)
                self._push(returns, self._start, node)
            self._push(0.0, self._check, node, 0)
        self._push(0.0, self._lead, NODES[0])
        self._push(0.0, self._replicate, 0)
        while self._heap and self._heap[0][0] <= until:
            self._now, _, call, arguments = heapq.heappop(self._heap)
            call(*arguments)
        return self.history

    def _push(self, at: float, call: Callable[..., None], *arguments: object) -> None:
        if at < NEVER:
            self._pushed += 1
            heapq.heappush(self._heap, (at, self._pushed, call, arguments))

    def _state(self, node: str) -> RaftState:
        return self.history.states[node][-1]

    def _set(self, node: str, role: Role, term: int, leader: str) -> None:
        state = self._state(node)
        if (role, term, leader) != state[1:]:
            self.history.states[node].append(RaftState(self._now, role, term, leader))

    def _epoch(self, node: str) -> int:
        return self.world.epoch(node, Service.RAFT, self._now)

    def _die(self, node: str) -> None:
        if self.world.script.resets_applied:
            self._restarted.add(node)
        self._set(node, Role.SHUTDOWN, self._state(node).term, "")

    def _start(self, node: str) -> None:
        self._contact[node] = self._now
        self._set(node, Role.FOLLOWER, self._state(node).term, "")
        self._push(self._now + self._election_timeout[node], self._check, node, self._epoch(node))

    def _deferred(self, call: Callable[..., None], node: str, epoch: int) -> bool:
        """Return whether a call must not happen now, because its process ended or is frozen."""
        if epoch != self._epoch(node):
            return True
        runs = self.world.running(node, Service.MAIN_LOOP, self._now)
        if runs > self._now:
            self._push(runs, call, node, epoch)
        return runs > self._now

    def _check(self, node: str, epoch: int) -> None:
        """Start an election if a follower or candidate has had no contact with a leader for too long."""
        if self._deferred(self._check, node, epoch) or self._state(node).role is Role.LEADER:
            return
        due = self._contact[node] + self._election_timeout[node]
        if due > self._now:
            self._push(due, self._check, node, epoch)
            return
        self._election_timeout[node] = self._rng.uniform(H, 2 * H)
        if node not in self._voters:
            # A non-voter forgets its leader, but starts no election.
            self._set(node, Role.FOLLOWER, self._state(node).term, "")
            self._push(self._now + self._election_timeout[node], self._check, node, epoch)
            return
        self._set(node, Role.CANDIDATE, self._state(node).term, "")
        votes = sum(self._votes(voter, node) for voter in self._voters)
        if votes >= self._majority and self.world.stores(node, self._now):
            self._push(self._now + self._rng.uniform(0.01, 0.03), self._elect, node, epoch)
        else:
            self._push(self._now + self._election_timeout[node], self._check, node, epoch)

    def _elect(self, node: str, epoch: int) -> None:
        if self._deferred(self._elect, node, epoch):
            return
        if self._state(node).role is Role.CANDIDATE and not any(
            self._state(other).leader and self._votes(other, node, asked=False) for other in self._voters
        ):
            self._lead(node)
        else:
            self._push(self._now + self._election_timeout[node], self._check, node, epoch)

    def _votes(self, voter: str, candidate: str, *, asked: bool = True) -> bool:
        """Return whether ``voter`` is reachable and votes for the candidate.

        It does if it knows no leader.
        """
        world = self.world
        if voter == candidate:
            return asked
        reached = world.stores(voter, self._now) and world.reaches(candidate, voter, self._now)
        return reached and (not asked or not self._state(voter).leader)

    def _replicate(self, step: int) -> None:
        """Let each leader append the writes of the client, copy its log, and commit it with a majority."""
        world, now, committing = self.world, self._now, ""
        working = [node for node in self._members if world.stores(node, now)]
        self._stuck = {
            node: 0 if node in self._restarted else self._stuck.get(node, self._logs[node][1])
            for node in self._members
            if now in world.not_applying[node]
        }
        for leader in (node for node in working if self._state(node).role is Role.LEADER):
            following = (each for each in working if self._state(each)[2:] == self._state(leader)[2:])
            stored = [each for each in following if each == leader or world.reaches(leader, each, now)]
            last, committed = self._logs[leader]
            last += world.script.writes and step % 2
            last += sum(now - STEP < at <= now for at in world.script.single_writes)
            if sum(each in self._voters for each in stored) >= self._majority:
                last = committed = max(last, *(self._logs[each][0] for each in stored))
                committing = leader
                self._restarted.difference_update(stored)
                self._pending = {node: count for node, count in self._pending.items() if node not in stored}
            elif self.history.committing[-1:] == [leader]:
                self._pending = self._pending | {leader: world.script.pending_writes}
            self._logs |= dict.fromkeys(stored, (last, committed))
        self.history.logs.append(dict(self._logs))
        self.history.committing.append(committing)
        self.history.unsettled.append(Unsettled(frozenset(self._restarted), self._pending, self._stuck))
        self._push((step + 1) * STEP, self._replicate, step + 1)

    def _lead(self, node: str) -> None:
        term = max(self._state(each).term for each in self._voters) + 1
        self._set(node, Role.LEADER, term, node)
        # A leader never drops its own entries, so one that is elected again commits those that were pending.
        last, committed = self._logs[node]
        self._logs[node] = last + self._pending.get(node, 0), committed
        self._pending = {other: count for other, count in self._pending.items() if other != node}
        for peer in self._members:
            if peer != node:
                self._replied[node, peer] = self._now
                self._epochs.pop((node, peer), None)
                self._push(self._now, self._beat, node, term, peer, 0)
        self._push(self._now + _LEASE, self._hold_lease, node, term)

    def _leads(self, node: str, term: int) -> bool:
        state = self._state(node)
        return state.role is Role.LEADER and state.term == term

    def _step_down(self, node: str, term: int) -> None:
        self._set(node, Role.FOLLOWER, term, "")
        self._contact[node] = self._now
        self._push(self._now + self._election_timeout[node], self._check, node, self._epoch(node))

    def _hold_lease(self, node: str, term: int) -> None:
        if not self._leads(node, term):
            return
        runs = self.world.running(node, Service.MAIN_LOOP, self._now)
        if runs > self._now:
            self._push(runs + _LEASE / 5, self._hold_lease, node, term)
            return
        reached = sum(
            self._now - self._replied[node, peer] <= _LEASE for peer in self._voters if peer != node
        )
        if reached + 1 < self._majority:
            self._step_down(node, term)
        else:
            self._push(self._now + _LEASE / 2, self._hold_lease, node, term)

    def _beat(self, node: str, term: int, peer: str, failed: int) -> None:
        if not self._leads(node, term):
            return
        world, now = self.world, self._now
        runs = world.running(node, Service.RAFT, now)
        if runs > now:
            self._push(runs, self._beat, node, term, peer, failed)
            return
        began = now
        if (node, peer) not in self._epochs:
            opened = world.connect(node, peer, Service.RAFT, now, _IO_TIMEOUT)
            if not opened.open:
                self._push(opened.at, self._failed, node, term, peer, failed)
                return
            now = opened.at
            self._epochs[node, peer] = world.epoch(peer, Service.RAFT, now)
        epoch, until = self._epochs[node, peer], began + _IO_TIMEOUT
        reply = world.request(node, peer, Service.RAFT, now, Kind.HEARTBEAT, epoch=epoch, until=until)
        self._push(reply.handled, self._received, peer, term, node)
        ends = min(reply.reset, until)
        if reply.answered < ends:
            self._push(reply.answered, self._passed, node, term, peer)
        else:
            self._push(ends, self._failed, node, term, peer, failed)

    def _received(self, peer: str, term: int, leader: str) -> None:
        state = self._state(peer)
        if term < state.term or state.role is Role.SHUTDOWN:
            return
        self._contact[peer] = self._now
        self._set(peer, Role.FOLLOWER, term, leader)
        self.history.contacts[peer].append(self._now)
        if state.role is Role.LEADER:
            self._push(self._now + self._election_timeout[peer], self._check, peer, self._epoch(peer))

    def _passed(self, node: str, term: int, peer: str) -> None:
        if not self._leads(node, term):
            return
        if self._state(peer).term > term:
            self._step_down(node, self._state(peer).term)
            return
        self._replied[node, peer] = self._now
        self.history.answered[node, peer].append(self._now)
        self._push(self._now + self._rng.uniform(H / 10, H / 5), self._beat, node, term, peer, 0)

    def _failed(self, node: str, term: int, peer: str, failed: int) -> None:
        if not self._leads(node, term):
            return
        failed += 1
        self._epochs.pop((node, peer), None)
        wait = 0.0 if failed < 2 else min(_BACKOFF * 2 ** min(failed - 2, 10), H / 2)
        self._push(self._now + wait + 1e-3, self._beat, node, term, peer, failed)
