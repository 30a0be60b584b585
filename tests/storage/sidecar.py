"""The parts of a sidecar that store something, connected as in the product, and values to store."""

from contextlib import asynccontextmanager
from pathlib import Path

import pytest

from raft_exporter.cluster.evidence import Configuration, NodeIdentity, Server
from raft_exporter.cluster.override import Override
from raft_exporter.cluster.saved_state import Memory, RememberedMember
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import Reason, State
from raft_exporter.cluster.thresholds import Policy, Thresholds
from raft_exporter.config import StoreConfig
from raft_exporter.storage import database
from raft_exporter.storage.database import Stored
from raft_exporter.storage.event_recorder import EventRecorder
from raft_exporter.storage.events import Entry, EntryKind, EventLog
from raft_exporter.storage.evidence_log import EvidenceLog, read_records
from raft_exporter.storage.overrides import OverrideService
from raft_exporter.storage.store import Store
from tests.cluster.story import N1, N2, N3, answered, status

WALL = 1_700_000_000.0


class Sidecar:
    """A cluster state with its evidence log, events, overrides and store.

    The test sets the observed time ``at``, the Unix time ``wall``, and the ``memory`` that the store writes.
    """

    def __init__(self, static=(), h=1.0, *, path=None, wall=WALL):
        self.at, self.wall = 0.0, wall
        self.memory, self.memory_at = None, 0.0
        self.moved = []
        """Each change of a state, with its time."""
        self.restored = []
        """What the store has read from the database."""
        self.writes = 0
        self.clock_error = 0.0
        self.state = ClusterState(Thresholds.of(h, Policy(gone_after=6.0)), tuple(static), self.at)
        self.log = EvidenceLog(self.state, static, lambda: self.wall)
        self.store = Store(StoreConfig(path=path and str(path)), self._current, self._load, lambda: self.wall)
        self.recorder = EventRecorder(EventLog(100), lambda: self.wall, self.store.append)
        self.overrides = OverrideService(
            self.state, self.recorder, lambda: self.wall, lambda: self.wall - self.clock_error
        )

    def restore(self, memory, age):
        self.log.add_memory(memory, age, self.at)
        self.state.restore(memory, age, self.at)

    def take(self, *evidence):
        for each in evidence:
            self.log.add_evidence(each, self.at)
            self.state.take(each, self.at)

    def adopt(self, static, policy):
        self.state.adopt(
            Thresholds.of(self.state.thresholds.heartbeat_timeout, policy), tuple(static), self.at
        )
        self.log.add_settings(static, self.at)

    def detect(self):
        self.moved += [(self.at, each) for each in self.state.detect(self.at)]
        self.log.add_detection(self.at)

    def repeat(self, seconds, *evidence, every=0.5):
        for _ in range(round(seconds / every)):
            self.at = round(self.at + every, 6)
            self.wall = round(self.wall + every, 6)
            self.take(*evidence)
            self.detect()

    def step_clock(self, seconds):
        """Change the Unix time, while no time passes."""
        self.wall += seconds
        self.clock_error += seconds

    def begin(self):
        self.take(NodeIdentity("n1", N1.address, 1.0), Configuration((N1, N2, N3), 1))

    def records(self):
        return list(read_records(self.log.export(), "the sidecar"))

    def events(self):
        return self.recorder.log.after(0, 100)

    async def override(self, *overrides):
        """Add overrides without events, and return whether they are stored."""
        self.overrides.restore(overrides)
        return await self.store.save()

    def _current(self):
        self.writes += 1
        return Stored(self.memory, self.memory_at, self.overrides.entries())

    def _load(self, stored):
        self.restored.append(stored)
        self.memory, self.memory_at = stored.memory, stored.memory_at
        self.overrides.restore(stored.overrides)


@asynccontextmanager
async def running(path):
    """Yield a sidecar whose store is open."""
    sidecar = Sidecar(path=path)
    await sidecar.store.open()
    try:
        yield sidecar
    finally:
        await sidecar.store.close()


def override(
    peer: str = "n2", state: str = "offline", set_at: float = WALL, reason: str = "disk swap"
) -> Override:
    return Override(
        set_at=set_at, node="n1", state=state, expires_at=WALL + 7200, author="ann", reason=reason, peer=peer
    )


def entry(number: int, at: float = WALL, kind: EntryKind = EntryKind.STATE) -> Entry:
    return Entry(
        id=number,
        at=at,
        kind=kind,
        peer="n2",
        before=State.ONLINE,
        after=State.OFFLINE,
        reason=Reason.REFUSED,
        before_for=12.5,
        evidence={"refusals": 2, "path_proven": True, "armed_at": 31.25},
    )


def memory(*peers: str, node: str | None = "n1") -> Memory:
    return Memory(
        node=node,
        members=tuple(
            RememberedMember(Server(peer, f"10.0.0.1:{7000 + index}"), State.ONLINE, Reason.FRESH, 4.5, 0.25)
            for index, peer in enumerate(peers)
        ),
    )


def alive(*peers: str):
    return [status(), *(answered(peer) for peer in peers)]


def stored_in(path: Path) -> Stored:
    return database.load(path, 2000)[0]


def moved(path: Path) -> list[str]:
    return sorted(each.name for each in path.parent.iterdir() if "-17" in each.name)


async def replaced(path: Path, caplog: pytest.LogCaptureFixture) -> None:
    """Check that the file is moved aside, unchanged, and that a new one works."""
    before = path.read_bytes()  # noqa: ASYNC240 - a test may block its own loop
    async with running(path) as sidecar:
        assert sidecar.restored == [Stored()]
        assert sidecar.store.errors == 1
        assert await sidecar.override(override())
    assert moved(path) == ["state.db.unusable-1700000000"]
    assert path.with_name("state.db.unusable-1700000000").read_bytes() == before
    assert "unusable database moved" in caplog.text
    assert stored_in(path).overrides == (override(),)
