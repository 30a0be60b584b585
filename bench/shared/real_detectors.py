"""Three ways to detect a fault: sidecars, a single probe, and hashicorp/raft's observations.

All times are Unix times. All processes run on the same host, so they have the same clock.
"""

import asyncio
import contextlib
import re
import threading
import time
from collections.abc import Iterable, Iterator
from datetime import datetime
from typing import Final

from msgspec import Struct

from raft_exporter.cluster.evidence import Outcome, ProbeResult
from raft_exporter.cluster.states import State
from raft_exporter.config.addresses import parse_address
from raft_exporter.demo.cluster import DemoNode, SidecarProcess, until
from raft_exporter.sources.probe.raft_probe import RaftProber
from raft_exporter.sources.probe.timing import Timing

_CHANGED: Final = re.compile(
    r'^ts=(\S+) .*msg="member state changed".* peer=(\S+).* after=(\S+)', re.MULTILINE
)
_KINDS: Final = {"failed_heartbeat", "leader", "state"}


class StateChange(Struct, frozen=True):
    """A line in the log of a sidecar: ``peer`` is in ``state`` since the Unix time ``at``."""

    at: float
    peer: str
    state: State


def state_changes(log: str) -> Iterator[StateChange]:
    """Yield the state changes in the log of a sidecar (logfmt). An incomplete last line is ignored."""
    for changed in _CHANGED.finditer(log[: log.rfind("\n") + 1]):
        at = datetime.fromisoformat(changed[1]).timestamp()
        yield StateChange(at=at, peer=changed[2], state=State(changed[3]))


class SidecarLog:
    """The state changes in the log of a sidecar since this object was created."""

    def __init__(self, sidecar: SidecarProcess) -> None:
        self._log = sidecar.log
        self._from = self._log.stat().st_size

    def read(self) -> list[StateChange]:
        """Return all state changes so far."""
        with self._log.open("rb") as log:
            log.seek(self._from)
            return list(state_changes(log.read().decode()))


class RaftObservations:
    """The observations of hashicorp/raft on these nodes since this object was created."""

    def __init__(self, nodes: Iterable[DemoNode]) -> None:
        self._from = [(node, self._next(node)) for node in nodes]

    @staticmethod
    def _next(node: DemoNode) -> int:
        answer = node.ask("/observations?since=1000000000")
        return int(answer["next"]) if answer else 1

    def first_of(self, peer: str, since: float) -> float | None:
        """Return when the first heartbeat to ``peer`` failed, or the leader or a state changed."""
        return min((at for at in self._times(peer) if at >= since), default=None)

    def _times(self, peer: str) -> Iterator[float]:
        for node, since in self._from:
            answer = node.ask(f"/observations?since={since}")
            for event in answer["events"] if answer else ():
                if event["kind"] in _KINDS and event.get("peer", peer) == peer:
                    yield event["unix_ms"] / 1000


class BareProbe:
    """The results of a single prober, without the failure detector."""

    def __init__(self) -> None:
        self._outcomes: list[tuple[float, Outcome]] = []

    def take(self, result: ProbeResult) -> None:
        """Add a result."""
        self._outcomes.append((time.time(), result.outcome))

    def answered(self) -> bool:
        """Return whether any probe was answered."""
        return any(outcome is Outcome.OK for _, outcome in self._outcomes)

    def first_failure(self, since: float) -> float | None:
        """Return when a probe first failed at or after ``since``."""
        failures = (at for at, outcome in self._outcomes if outcome is not Outcome.OK and at >= since)
        return min(failures, default=None)


@contextlib.contextmanager
def bare_probe(node: DemoNode) -> Iterator[BareProbe]:
    """Probe a node from a thread, with the timing of a sidecar. It starts after the first answer."""
    probe = BareProbe()
    timing = Timing.of(unit=1.0, interval=None, timeout=None)
    prober = RaftProber(node.id, parse_address(node.address), timing, probe.take)
    loop = asyncio.new_event_loop()
    task = loop.create_task(prober.run())

    def run() -> None:
        with contextlib.suppress(asyncio.CancelledError):
            loop.run_until_complete(task)

    thread = threading.Thread(target=run, name="bare probe")
    thread.start()
    try:
        until("an answer to the native probe", probe.answered)
        yield probe
    finally:
        loop.call_soon_threadsafe(task.cancel)
        thread.join()
        loop.close()
