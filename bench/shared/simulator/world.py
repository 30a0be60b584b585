"""A simulation of the nodes, their hosts and their network.

Whether and when a packet arrives only depends on the seed, the direction, the kind of packet and the time. So
a change of the failure detector does not change the world.
"""

import itertools
import math
from collections.abc import Mapping
from typing import Final, NamedTuple

from bench.shared.simulator.script import (
    CLIENT_TIMEOUT,
    MAJORITY,
    NEVER,
    NODES,
    Firewall,
    Kind,
    Script,
    Service,
)
from bench.shared.simulator.spans import Span, Spans

_DELAY: Final = 0.0004
"""The one-way delay of a local network in seconds."""
_JITTER: Final = 0.0004
"""The maximum additional random delay in seconds."""
_LOOPBACK: Final = 0.00005
_RTO: Final = 0.2
"""The minimum retransmission timeout of Linux (TCP_RTO_MIN) in seconds. It doubles at each loss."""
_SYN_RTO: Final = 1.0
"""The first retransmission timeout of a connection attempt (RFC 6298). It doubles too."""
_RETRANSMIT_FOR: Final = 60.0
"""Seconds for which a host retransmits an answer. No sidecar waits that long."""
_WORK: Final = 0.0002
"""Seconds to process a request on an idle CPU."""
_CAP: Final = 6.0
"""The maximum of a random delay, as a multiple of its mean."""

_MASK: Final = (1 << 64) - 1
_SCALE: Final = 1.0 / (1 << 64)


class Sent(NamedTuple):
    """When sent data arrives, and when its acknowledgement returns. Infinity means never."""

    arrives: float
    acknowledged: float


class Reply(NamedTuple):
    """The outcome of a request.

    ``answered`` and ``reset`` are times at the sender, ``handled`` at the receiver.
    """

    answered: float
    reset: float
    handled: float
    acknowledged: float


class Connected(NamedTuple):
    """The outcome of a connection attempt. If it is neither open nor refused, it timed out."""

    at: float
    open: bool
    refused: bool


class Link:
    """One direction of a link between two hosts."""

    __slots__ = ("burst_loss", "bursts", "clean", "cut", "jitter", "loss", "salt")

    def __init__(self, script: Script, way: tuple[str, str], salt: int) -> None:
        self.cut = Spans(script.cut[way])
        self.bursts = Spans(script.bursts[way])
        self.loss, self.burst_loss, self.jitter = script.loss, script.burst_loss, script.jitter
        self.salt = salt
        self.clean = not (self.cut or self.bursts or self.loss)


class World:
    """The world of a script. It ends after ``until`` seconds."""

    def __init__(self, script: Script) -> None:
        self.script = script
        self.until = script.until
        self._slow_links = Spans(script.slow_links)
        self.disk_hung, self.not_applying = _spans(script.disk_hung), _spans(script.not_applying)
        self.not_back = _spans(script.not_back)
        self.host_down = _spans(script.host_down)
        self.host_paused = _spans(script.host_paused)
        self.down = {
            Service.RAFT: {n: Spans(script.process_down[n]).joined(self.host_down[n]) for n in NODES},
            Service.SIDECAR: {n: Spans(script.sidecar_down[n]).joined(self.host_down[n]) for n in NODES},
        }
        for node in set(script.members) - set(script.sidecars):
            self.down[Service.SIDECAR][node] = Spans([(0.0, NEVER)])
        self.down[Service.MAIN_LOOP] = self.down[Service.RAFT]
        frozen = {n: Spans(script.process_frozen[n]).joined(self.host_paused[n]) for n in NODES}
        self.paused = {
            Service.RAFT: frozen,
            Service.MAIN_LOOP: {n: frozen[n].joined(Spans(script.main_loop_hung[n])) for n in NODES},
            Service.SIDECAR: {n: Spans(script.sidecar_frozen[n]).joined(self.host_paused[n]) for n in NODES},
        }
        self._salts = {
            (a, b): _salt(script.seed, i, j) for i, a in enumerate(NODES) for j, b in enumerate(NODES)
        }
        self._links = {way: Link(script, way, self._salts[way]) for way in script.cut}
        self.cut_off = _cut_off(self._links, script.until)

    def draw(self, way: tuple[str, str], kind: int, at: float) -> float:
        """Return the random number from 0 to 1 for this direction, kind and time."""
        mixed = (int(at * 1e7) * 0x9E3779B97F4A7C15 + self._salts[way] + kind * 0xD1B54A32D192ED03) & _MASK
        mixed = ((mixed ^ (mixed >> 32)) * 0xD6E8FEB86659FD93) & _MASK
        mixed = ((mixed ^ (mixed >> 29)) * 0xD6E8FEB86659FD93) & _MASK
        return (mixed ^ (mixed >> 32)) * _SCALE

    def delay(self, mean: float, way: tuple[str, str], kind: int, at: float) -> float:
        """Return an exponentially distributed random delay in seconds, with a maximum."""
        return mean * min(-math.log(1.0 - self.draw(way, kind + 100, at)), _CAP)

    def packet(self, source: str, target: str, at: float, kind: int) -> float:
        """Return when a packet arrives, infinity if it is lost. The host of ``source`` must run.

        Packets to a paused virtual machine arrive when it continues.
        """
        if source == target:
            return at + _LOOPBACK
        way = (source, target)
        link = self._links[way]
        if not link.clean:
            if link.cut and at in link.cut:
                return NEVER
            rate = link.burst_loss if link.bursts and at in link.bursts else link.loss
            if rate and self.draw(way, kind, at) < rate:
                return NEVER
        if self._slow_links and at in self._slow_links:
            arrives = at + 0.1 + 0.7 * self.draw(way, kind + 50, at)
        elif link.jitter:
            arrives = at + _DELAY + self.delay(link.jitter, way, kind, at)
        else:
            arrives = at + _DELAY + _JITTER * self.draw(way, kind + 50, at)
        if (paused := self.host_paused[target]) and arrives in paused:
            arrives = paused.over(arrives)
        if (down := self.host_down[target]) and arrives in down:
            return NEVER
        return arrives

    def firewall(
        self, source: str, target: str, port: Service, at: float, *, is_new: bool = False
    ) -> Firewall | None:
        """Return the rule that stops an open or a new connection from ``source`` to a port of ``target``."""
        for rule in self.script.firewalls:
            applies = rule[:3] == (source, target, port) and rule.span[0] <= at < rule.span[1]
            if applies and (is_new or not rule.spares_open):
                return rule
        return None

    def passes(self, source: str, target: str, port: Service, at: float) -> tuple[float, bool]:
        """Return when data on an open connection passes the firewalls; with False, when it is rejected."""
        rto = _RTO
        while rule := self.firewall(source, target, port, at):
            if rule.rejects:
                return at + _DELAY, False
            at, rto = at + rto, 2 * rto
        return at, True

    def reaches(self, source: str, target: str, at: float) -> bool:
        """Return whether the network lets ``source`` use the Raft port of ``target``."""
        is_cut = at in self._links[source, target].cut or at in self._links[target, source].cut
        if is_cut or self.firewall(source, target, Service.RAFT, at):
            return False
        rule = self.firewall(source, target, Service.RAFT, at, is_new=True)
        return rule is None or self._stays_connected((source, target), rule.span[0], at)

    def _stays_connected(self, nodes: tuple[str, str], since: float, at: float) -> bool:
        """Return whether two nodes have had open connections ``since`` a time.

        The first leader has them with each follower, until one of the two stops. Followers have none with
        each other.
        """
        runs = (self.epoch(node, Service.RAFT, since) == self.epoch(node, Service.RAFT, at) for node in nodes)
        return NODES[0] in nodes and all(runs)

    def works(self, node: str, at: float) -> bool:
        """Return whether the main loop of a node runs."""
        return at not in self.down[Service.RAFT][node] and at not in self.paused[Service.MAIN_LOOP][node]

    def stores(self, node: str, at: float) -> bool:
        """Return whether a node can store an entry or a vote."""
        return self.works(node, at) and at not in self.disk_hung[node]

    def serves(self, node: str, at: float) -> bool:
        """Return whether a node would serve its own clients as the leader."""
        if at in self.not_back[node] or at in self.not_applying[node]:
            return False
        return not any(start <= at < end for start, end in self.script.requests_fail[node])

    def write_seconds(self, at: float) -> float:
        """Return the seconds that the disks need for a write."""
        slow = (seconds for (start, end), seconds in self.script.slow_disks if start <= at < end)
        return max(slow, default=0.0)

    def followers(self, leader: str, at: float) -> list[str]:
        """Return the working voters that a leader reaches."""
        others = (node for node in self.script.nodes if node != leader)
        return [node for node in others if self.works(node, at) and self.reaches(leader, node, at)]

    def takes_writes(self, leader: str, at: float) -> bool:
        """Return whether there is a leader that serves requests, and any follower can forward to it.

        A write that outlasts the client's timeout has failed. Only the write probe shows slow disks, so they
        count only if a sidecar has it: the judges demand nothing that no sidecar can know.
        """
        is_too_slow = self.write_seconds(at) > CLIENT_TIMEOUT and self.script.has_probes
        if not leader or not self.serves(leader, at) or is_too_slow:
            return False
        return any(self.reaches(node, leader, at) for node in self.followers(leader, at))

    def has_quorum(self, at: float, without: str = "") -> bool:
        """Return whether any node can reach a majority of working voters, if the node ``without`` fails."""
        working = [node for node in self.script.nodes if node != without and self.works(node, at)]
        return any(
            sum(node == leader or self.reaches(leader, node, at) for node in working) >= self.script.majority
            for leader in working
        )

    def may_block_election(self, at: float) -> bool:
        """Return whether a firewall keeps one of three voters from opening connections to both others.

        That voter can't win an election, but can refuse its vote to the only other candidate. The simulated
        Raft does not do that, but a real one does.
        """
        nodes = self.script.nodes
        return len(nodes) == self.script.majority + 1 and any(
            all(self.firewall(node, other, Service.RAFT, at, is_new=True) for other in nodes if other != node)
            for node in nodes
        )

    def send(self, source: str, target: str, at: float, kind: int, until: float) -> Sent:
        """Send data on an open connection.

        Retransmit it until it is acknowledged, at most until ``until``.
        """
        arrives, rto = NEVER, _RTO
        while at <= until:
            at = self.host_paused[source].over(at)
            if at in self.host_down[source]:
                break
            there = self.packet(source, target, at, kind)
            if there < NEVER:
                arrives = min(arrives, there)
                back = self.packet(target, source, there, kind + 20)
                if back < NEVER:
                    return Sent(arrives, back)
            at += rto
            rto *= 2
        return Sent(arrives, NEVER)

    def running(self, node: str, service: Service, at: float) -> float:
        """Return when a service next runs: ``at``, or the end of a pause."""
        paused = self.paused[service][node]
        return paused.over(at) if paused else at

    def handled(self, node: str, service: Service, at: float) -> tuple[float, bool]:
        """Return when a request has been processed; with False, when the connection is reset instead."""
        down = self.down[service][node]
        if at in down:
            return at, False
        slow = self.script.slow
        work = self.delay(slow, (node, node), Kind.WORK, at) if slow else 0.0
        done = self.running(node, service, self.running(node, service, at) + _WORK + work)
        dies = down.next_start(at)
        return (dies, False) if done >= dies else (done, True)

    def connect(self, source: str, target: str, service: Service, at: float, timeout: float) -> Connected:
        """Open a connection. The kernel accepts it for a frozen process, and refuses it for a dead one."""
        began, end, rto, kind = at, at + timeout, _SYN_RTO, Kind.CONNECT
        while at < end:
            at = self.host_paused[source].over(at)
            rule = self.firewall(source, target, service, at, is_new=True)
            there = NEVER if rule and not rule.rejects else self.packet(source, target, at, kind)
            if there < NEVER:
                back = self.packet(target, source, there, kind + 20)
                if back <= end:
                    refused = rule is not None or there in self.down[service][target]
                    return Connected(back, not refused, refused)
            at += rto
            rto *= 2
        return Connected(began + timeout, open=False, refused=False)

    def request(
        self, source: str, target: str, service: Service, at: float, kind: int, *, epoch: int, until: float
    ) -> Reply:
        """Send a request on an open connection. ``epoch`` is the process to which it was opened."""
        at, passes = self.passes(source, target, Service.RAFT, at)
        if not passes:
            return Reply(NEVER, at, NEVER, NEVER)
        there, acknowledged = self.send(source, target, at, kind, until)
        if there == NEVER:
            return Reply(NEVER, NEVER, NEVER, NEVER)
        done, answers = self.handled(target, service, there)
        if not answers or self.epoch(target, service, done) != epoch:
            if done in self.host_down[target]:
                return Reply(NEVER, NEVER, NEVER, acknowledged)
            reset = self.send(target, source, done, kind + 10, done + _RETRANSMIT_FOR).arrives
            return Reply(NEVER, reset, NEVER, acknowledged)
        answered = self.send(target, source, done, kind + 10, done + _RETRANSMIT_FOR).arrives
        return Reply(answered, NEVER, done, min(acknowledged, answered))

    def epoch(self, node: str, service: Service, at: float) -> int:
        """Return how many processes of this service have ended before a time."""
        return self.down[service][node].begun(at)

    def closes(self, source: str, target: str, opened: float) -> float:
        """Return when ``source`` notices that the Raft process at the other end of a connection has ended.

        A running host closes the connections of a dead process. A host without power does not.
        """
        dies = self.down[Service.RAFT][target].next_start(opened)
        if dies == NEVER or dies in self.host_down[target]:
            return NEVER
        return self.send(target, source, dies, Kind.PROBE + 10, dies + _RETRANSMIT_FOR).arrives

    def wall(self, node: str, at: float) -> float:
        """Return the clock of a host in seconds. It starts at 1000000."""
        return 1e6 + at + sum(by for when, by in self.script.clock_steps[node] if when <= at)

    def offline(self, observer: str, target: str) -> Spans:
        """Return when a target is offline: its process or host is down, or it is cut from the majority.

        If the observer itself is cut from the majority, only the process and the host count.
        """
        cut_off = self.cut_off[target].without(self.cut_off[observer])
        return self.down[Service.RAFT][target].joined(cut_off)

    def reporting(self, node: str) -> Spans:
        """Return when the sidecar of a node runs."""
        return self.not_running(node).gaps(self.until)

    def not_running(self, node: str) -> Spans:
        """Return when the sidecar of a node is down or paused."""
        return self.down[Service.SIDECAR][node].joined(self.paused[Service.SIDECAR][node])


def _spans(of: Mapping[str, list[Span]]) -> dict[str, Spans]:
    return {node: Spans(spans) for node, spans in of.items()}


def _salt(*parts: int) -> int:
    mixed = 0x2545F4914F6CDD1D
    for part in parts:
        mixed = ((mixed ^ (part + 1)) * 0x9E3779B97F4A7C15) & _MASK
        mixed ^= mixed >> 31
    return mixed


def _cut_off(links: Mapping[tuple[str, str], Link], until: float) -> dict[str, Spans]:
    """Return for each node when it can't reach a majority over working links, directly or through others."""
    edges = sorted({0.0, until, *(edge for link in links.values() for span in link.cut for edge in span)})
    found: dict[str, list[Span]] = {node: [] for node in NODES}
    for start, end in itertools.pairwise(edges):
        whole = {(a, b) for a, b in links if start not in links[a, b].cut and start not in links[b, a].cut}
        for node in NODES:
            if len(_component(node, whole)) < MAJORITY:
                found[node].append((start, end))
    return _spans(found)


def _component(node: str, whole: set[tuple[str, str]]) -> set[str]:
    reached, new = {node}, [node]
    while new:
        here = new.pop()
        for other in NODES:
            if other not in reached and (here, other) in whole:
                reached.add(other)
                new.append(other)
    return reached
