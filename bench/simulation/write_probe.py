"""The write probe of a simulated sidecar. It feeds the product's log of probes, as the real source does.

The timing is that of ``raft_exporter/sources/node_api/write_probe.py``.
"""

from typing import Final

from bench.shared.simulator.raft import STEP, History
from bench.shared.simulator.script import Service
from bench.shared.simulator.spans import Spans
from bench.shared.simulator.world import World
from raft_exporter.cluster.evidence import WriteProbeState, WriteResult
from raft_exporter.health.inputs.write_probe import FAILED_AFTER, INTERVAL, WriteProbeLog

_RETRY: Final = 1.0
_QUICK_RETRIES: Final = 60
"""So many failed probes in a row are repeated after ``_RETRY`` seconds, and later ones after the interval."""
_LONGEST_WAIT: Final = 60.0
"""Seconds. The wait for an answer doubles with each timeout, up to this limit."""
_API_HANGS_AFTER: Final = 55.0
"""Seconds after which a Vault leader with a hung disk answers no request, as measured on a busy one."""


def write_through(world: World, raft: History, node: str, at: float) -> WriteResult | None:
    """Return whether a node gets a write committed, however slowly. None if the write hangs."""
    if at in world.down[Service.RAFT][node] or at in world.not_back[node]:
        return WriteResult.FAILED
    if at in world.paused[Service.RAFT][node]:
        return None
    leader = raft.state(node, at).leader
    if not leader or not world.serves(leader, at):
        return WriteResult.FAILED
    commits = leader == raft.committing[min(int(at / STEP), len(raft.committing) - 1)]
    return WriteResult.WORKED if commits and (leader == node or world.reaches(node, leader, at)) else None


class SimulatedWriteProbe:
    """Sends writes through one node, one at a time. ``first`` is the time of the first one."""

    def __init__(self, world: World, raft: History, node: str, first: float) -> None:
        self._world, self._raft, self._node = world, raft, node
        self._api_closed = Spans(world.script.api_closed[node])
        self._token_refused = Spans(world.script.token_refused[node])
        self._log = WriteProbeLog()
        self._due = first
        self._sent_at: float | None = None
        self._waited = 0.0
        """For how long the open probe had been waiting at the previous call."""
        self._leader = ""
        """The leader that the node knew when the last probe was sent."""
        self._patience, self._failures = FAILED_AFTER, 0

    def state(self, now: float, observed: float) -> WriteProbeState:
        """Advance to a time of the world, and return the state at the sidecar's ``observed`` time."""
        if self._sent_at is not None:
            self._receive(now, observed, observed - self._sent_at)
        if self._sent_at is None and (now >= self._due or (self._failures and self._has_new_leader(now))):
            if self._has_new_leader(now):
                self._patience = FAILED_AFTER
            self._sent_at, self._leader = observed, self._raft.state(self._node, now).leader
            self._log.sent(observed)
            self._receive(now, observed, 0.0)
        return self._log.state(observed)

    def missed(self) -> None:
        """Record that the sidecar was paused."""
        self._log.missed()

    def _receive(self, now: float, observed: float, waited: float) -> None:
        """Record the answer to the open probe if it has one, and plan the next probe."""
        before, self._waited = self._waited, waited
        if (result := self._result(now, waited)) is None:
            return
        # The calls are up to 0.5 s apart. Without this correction, a write of 1.6 s would seem to take 2 s.
        seconds = self._world.write_seconds(now)
        took = seconds if result is WriteResult.WORKED and before < seconds else waited
        is_received = now not in self._api_closed and now not in self._world.down[Service.RAFT][self._node]
        self._log.answered(result, observed - waited + took, is_received=is_received)
        self._sent_at = None
        self._failures = self._failures + 1 if result is WriteResult.FAILED else 0
        if result is WriteResult.WORKED and took <= FAILED_AFTER:
            self._patience = FAILED_AFTER
        elif result is not WriteResult.WORKED and waited >= self._patience:
            self._patience = min(2 * self._patience, _LONGEST_WAIT)
        # The pause counts from the start of the probe. So after a late answer, the next one is due at once.
        self._due = now - waited + (_RETRY if 0 < self._failures <= _QUICK_RETRIES else INTERVAL)

    def _result(self, now: float, waited: float) -> WriteResult | None:
        """Return the result of the open probe. None while the sidecar still waits for it."""
        if now in self._api_closed:
            return WriteResult.FAILED
        if now in self._token_refused and self._checks_tokens(now):
            return WriteResult.CANT_TELL
        result = write_through(self._world, self._raft, self._node, now)
        if result is WriteResult.FAILED or (result and waited >= self._world.write_seconds(now)):
            return result
        gives_up = waited >= self._patience or (waited >= FAILED_AFTER and self._has_new_leader(now))
        return WriteResult.FAILED if gives_up else None

    def _checks_tokens(self, now: float) -> bool:
        """A secured server rejects a token even while its main loop hangs. On Vault, that ends in time."""
        world, node = self._world, self._node
        if world.script.is_secured and not world.script.names_leader:
            hung = world.paused[Service.MAIN_LOOP][self._raft.state(node, now).leader or node]
            if now in hung and now - _API_HANGS_AFTER in hung:
                return False
        service = Service.RAFT if world.script.is_secured else Service.MAIN_LOOP
        return now not in world.down[service][node] and now not in world.paused[service][node]

    def _has_new_leader(self, now: float) -> bool:
        return self._raft.state(self._node, now).leader not in {"", self._leader}
