"""The probes of all members."""

import asyncio

import pytest

from raft_exporter.cluster.evidence import Configuration, NodeIdentity, Outcome, Server
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.thresholds import Thresholds
from raft_exporter.config import Config
from raft_exporter.sources.probe.prober import Prober
from raft_exporter.sources.probe.source import ProbeSource


def members(size):
    return Configuration(tuple(Server(f"n{each}", f"127.0.0.1:{each}") for each in range(1, size + 1)))


class StoppedClock:
    """Records how long a prober waits. It continues when the test takes the value."""

    def __init__(self):
        self.rests = asyncio.Queue()

    def now(self):
        return 0.0

    async def sleep_until(self, due):
        self.rests.put_nowait((due, resume := asyncio.Event()))
        await resume.wait()


@pytest.mark.parametrize(
    ("change", "interval"),
    [
        pytest.param(lambda state: state.take(members(9), 0.0), 0.5, id="nine members"),
        pytest.param(lambda state: state.take(members(10), 0.0), 1 / 1.2, id="ten members"),
        pytest.param(lambda state: state.adopt(Thresholds.of(0.4), (), 0.0), 0.2, id="reload"),
        pytest.param(
            lambda state: state.take(NodeIdentity("n1", "127.0.0.1:1", heartbeat_timeout=0.2), 0.0),
            0.1,
            id="the node reports its timeout",
        ),
    ],
)
async def test_a_running_prober_follows_the_interval(change, interval, monkeypatch):
    async def probe(prober):
        prober._report(Outcome.OK)

    monkeypatch.setattr(Prober, "_probe", probe)
    state = ClusterState(Thresholds.of(1.0), (), 0.0)
    state.take(members(1), 0.0)
    source = ProbeSource(state, lambda _: None, lambda: None)
    await source.start(Config())
    source.update()
    (prober,) = source._probers.workers()
    prober.clock = StoppedClock()
    due, resume = await prober.clock.rests.get()
    assert due == 0.5
    change(state)
    source.update()
    resume.set()
    due, _ = await prober.clock.rests.get()
    await asyncio.wait(source.stop())
    assert due == pytest.approx(interval)
    assert prober.timing.timeout == pytest.approx(min(interval, 0.5))
