"""The write probe of a simulated sidecar. It feeds the product's log of probes, as the real source does."""

from __future__ import annotations

from typing import Final

from bench.shared.simulator.raft import STEP, History
from bench.shared.simulator.script import Service
from bench.shared.simulator.world import World
from raft_exporter.cluster.evidence import WriteProbeState, WriteResult
from raft_exporter.health.inputs.write_probe import FAILED_AFTER, INTERVAL, WriteProbeLog

_RETRY: Final = 1.0


class SimulatedWriteProbe:
    """Sends writes through one node. ``first`` is the time of the first one."""

    def __init__(self, world: World, raft: History, node: str, first: float) -> None:
        self._world, self._raft, self._node = world, raft, node
        self._log = WriteProbeLog()
        self._due = first
        self._sent_at: float | None = None

    def state(self, now: float, observed: float) -> WriteProbeState:
        """Advance to a time of the world, and return the state at the sidecar's ``observed`` time."""
        if self._sent_at is None and now >= self._due:
            self._sent_at = observed
            self._log.sent(observed)
        if self._sent_at is not None and (result := self._result(now, observed - self._sent_at)):
            self._log.answered(result, observed)
            self._sent_at, self._due = None, now + (INTERVAL if result is WriteResult.WORKED else _RETRY)
        return self._log.state(observed)

    def _result(self, now: float, waited: float) -> WriteResult | None:
        """Return the answer of the node. None while the write waits for a leader that does not commit it."""
        world, node = self._world, self._node
        if now in world.down[Service.RAFT][node]:
            return WriteResult.FAILED
        if now not in world.paused[Service.RAFT][node]:
            leader = self._raft.state(node, now).leader
            if not leader or not world.serves(leader, now):
                return WriteResult.FAILED
            commits = leader == self._raft.committing[min(int(now / STEP), len(self._raft.committing) - 1)]
            if commits and (leader == node or world.reaches(node, leader, now)):
                return WriteResult.WORKED
        return WriteResult.FAILED if waited >= FAILED_AFTER else None
