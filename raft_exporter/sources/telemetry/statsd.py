"""Receives the node's statsd or dogstatsd packets, and relays them. ``statsd_parser.py`` parses them."""

import asyncio
import logging
import socket
from collections.abc import Callable, Sequence
from typing import Final

from raft_exporter.cluster.input_counters import InputCounters
from raft_exporter.cluster.states import NEVER
from raft_exporter.runtime.errors import StartError
from raft_exporter.runtime.logs import event
from raft_exporter.sources.telemetry import main_loop, statsd_parser, timers
from raft_exporter.sources.telemetry.datagrams import Place, Relay, place_at, relay_to
from raft_exporter.sources.telemetry.heartbeats import SOURCE, Telemetry
from raft_exporter.sources.telemetry.prefixes import without_other_systems

_log = logging.getLogger(__name__)

REASONS: Final = ("oversized", *statsd_parser.REASONS, "unreadable", "not_relayed", "other_system")
"""The reasons to reject a packet or a line, or not to relay a packet."""
_MIN_SILENCE: Final = 3.0
"""The shortest silence in seconds after which telemetry counts as down. An idle node sends every second."""
_RECENT: Final = 60.0
"""Seconds for which ``doctor`` reports the lines of another system."""
_MAX_PACKET: Final = 256 * 1024
"""The maximum size of a packet in bytes. UDP allows 64 KiB, Unix sockets more."""
_BATCH: Final = 64
"""The most packets that are read at once. Then the event loop does its other work."""
_PAUSE: Final = 0.1
"""The longest time, in seconds, for which a busy node's packets wait to be read together.

The node's statsd sink buffers its metrics for the same time.
"""
_BUSY: Final = 0.02
"""A node counts as busy if its packets are, on average, less than this many seconds apart."""


class StatsdSource:
    """Receives packets, passes their content to :class:`Telemetry`, and relays each packet unchanged.

    statsd has no authentication, so each line counts as the node's, unless it has another system's prefix.
    The content of a packet is never logged. ``now`` returns the time in seconds. ``system`` returns the
    node's system, or None if that is unknown.
    """

    def __init__(
        self,
        telemetry: Telemetry,
        inputs: InputCounters,
        now: Callable[[], float],
        system: Callable[[], str | None] = lambda: None,
    ) -> None:
        self._system = system
        self._other_at: dict[str, float] = {}
        self._telemetry = telemetry
        self._inputs = inputs
        self._now = now
        self._deduplicator = statsd_parser.Deduplicator()
        self._heard_at = NEVER
        self._places: list[Place] = []
        self._relay: Relay | None = None
        self._logged: set[str] = set()
        self._buffer = bytearray(_MAX_PACKET)
        self._read_at: dict[socket.socket, float] = {}
        self._pauses: dict[socket.socket, asyncio.TimerHandle] = {}
        for reason in REASONS:
            inputs.rejected.setdefault((SOURCE, reason), 0)

    async def start(self, listen: Sequence[str], relay: str | None) -> None:
        """Take packets on these addresses, and send each packet on to ``relay``.

        StartError if an address is not available, or if ``relay`` is one of the addresses. It is not an
        error if nothing listens at ``relay``.
        """
        try:
            for where in listen:
                self._places.append(await place_at(where))
            self._relay = None if relay is None else await relay_to(relay, self._places)
        except StartError:
            self.close()
            raise
        for place in self._places:
            for sock in place.sockets:
                asyncio.get_running_loop().add_reader(sock, self._readable, sock)
            event(_log, logging.INFO, "listening for telemetry", address=place.where)
        self._telemetry.forgeable = any(place.path is None for place in self._places)

    def update(self, now: float, pause: float) -> None:
        """Record whether Raft telemetry is arriving, and log each change of that.

        The telemetry counts as down if no Raft metric has arrived for ``pause`` seconds, or for
        ``_MIN_SILENCE`` if that is longer.
        """
        up = now - self._heard_at < max(pause, _MIN_SILENCE)
        if up != self._inputs.up.get(SOURCE):
            self._inputs.up[SOURCE] = up
            level = logging.INFO if up else logging.WARNING
            event(_log, level, "receiving Raft telemetry" if up else "Raft telemetry stopped")

    def other_systems(self, now: float) -> list[str]:
        """Return the other systems whose Raft lines have arrived lately."""
        return sorted(other for other, at in self._other_at.items() if now - at < _RECENT)

    def close(self) -> None:
        """Close all sockets."""
        for pause in self._pauses.values():
            pause.cancel()
        while self._places:
            place = self._places.pop()
            for sock in place.sockets:
                asyncio.get_running_loop().remove_reader(sock)
            place.close()
        if self._relay is not None:
            self._relay.close()

    def take(self, data: bytes, at: float) -> None:
        """Parse the statsd lines that arrived at the time ``at``, and pass their Raft metrics on."""
        if system := self._system():
            data, others = without_other_systems(data, system)
            for other in others:
                self._other_at[other] = at
                self._reject("other_system")
        packet = statsd_parser.parse(data)
        for reason in packet.faults:
            self._reject(reason)
        if not packet.raft:
            return
        self._heard_at = at
        self._telemetry.heard(at)
        if samples := timers.in_packet(data):
            self._telemetry.timed(timers.totals_of(samples))
            self._telemetry.percentiles.add_samples(samples, at)
        self._telemetry.main_loop(main_loop.in_packet(data), at)
        if not packet.lines:
            return
        # Pass on the heartbeats before any change of the role. If one packet has both, the peers have
        # answered the heartbeats before the role changed.
        for heartbeat in self._deduplicator.heartbeats(packet.lines, at):
            self._telemetry.heartbeat(heartbeat.peer, heartbeat.seconds, at)
        for line in packet.lines:
            if isinstance(line, statsd_parser.StateEntered):
                self._telemetry.state(line.role, at)
            elif isinstance(line, statsd_parser.LeaderHeartbeat):
                self._telemetry.leader_heard(at)

    def _readable(self, sock: socket.socket) -> None:
        """Read the waiting packets, and evaluate them together.

        A busy node sends a thousand packets per second, and each wake-up of the sidecar takes CPU time from
        the node. So if the node is busy, this method stops reading until about half of ``_BATCH`` packets
        should have arrived. It never waits like that with a Unix socket, which buffers too few packets, or
        with a relay, which must not lose any.
        """
        packets: list[bytes] = []
        size = 0
        while len(packets) < _BATCH and size < _MAX_PACKET and (packet := self._receive(sock)) is not None:
            packets.append(packet)
            size += len(packet)
        if not packets:
            return
        self.take(b"\n".join(packets), self._now())
        loop = asyncio.get_running_loop()
        gap = (loop.time() - self._read_at.get(sock, NEVER)) / len(packets)
        self._read_at[sock] = loop.time()
        if gap < _BUSY and len(packets) < _BATCH and sock.family != socket.AF_UNIX and self._relay is None:
            loop.remove_reader(sock)
            pause = min(gap * _BATCH / 2, _PAUSE)
            self._pauses[sock] = loop.call_later(pause, loop.add_reader, sock, self._readable, sock)

    def _receive(self, sock: socket.socket) -> bytes | None:
        """Read and relay one packet. Return its whole lines, or None if no packet waits."""
        try:
            size, _, flags, _ = sock.recvmsg_into([self._buffer])
        except BlockingIOError, InterruptedError:
            return None
        except OSError:
            self._reject("unreadable")
            return None
        truncated = bool(flags & socket.MSG_TRUNC)
        data = bytes(memoryview(self._buffer)[:size])
        if self._relay is not None and (truncated or not self._relay.send(data)):
            self._reject("not_relayed")
        if truncated:
            self._reject("oversized")
        return data.rpartition(b"\n")[0] if truncated else data

    def _reject(self, reason: str) -> None:
        """Count a rejected packet or line. Only the first one with this reason is logged."""
        self._inputs.rejected[SOURCE, reason] += 1
        if reason not in self._logged:
            self._logged.add(reason)
            event(_log, logging.WARNING, "telemetry rejected", reason=reason)
