"""The simulated write probe, and the truth about slow disks."""

import pytest

from bench.shared.simulator.raft import Cluster
from bench.shared.simulator.world import World
from bench.simulation.random_faults import Fault, FaultKind, script_of
from bench.simulation.write_probe import SimulatedWriteProbe
from raft_exporter.cluster.evidence import WriteResult
from raft_exporter.health.inputs.write_probe import WriteProbeLog
from tests.bench.settings import PROBE, THREE, slow_disks

WORKED, FAILED, CANT_TELL = WriteResult.WORKED, WriteResult.FAILED, WriteResult.CANT_TELL


@pytest.mark.parametrize(
    ("fault", "answers"),
    [
        (slow_disks(1.6, (0, 99)), [(2.6, WORKED), (7.6, WORKED), (12.6, WORKED)]),
        (slow_disks(10, (0, 99)), [(6, FAILED), (16, WORKED), (26, WORKED)]),
        (Fault(FaultKind.FREEZE, ("n2",), (0.5, 99)), [(6, FAILED), (16, FAILED), (36, FAILED)]),
        (Fault(FaultKind.API_CLOSED, ("n2",), (0, 2.5)), [(1, FAILED), (2, FAILED), (3, WORKED)]),
        (Fault(FaultKind.TOKEN_REFUSED, ("n2",), (0, 8)), [(1, CANT_TELL), (6, CANT_TELL), (11, WORKED)]),
    ],
)
def test_the_probe_waits_longer_after_each_timeout(fault, answers, monkeypatch):
    got = []
    monkeypatch.setattr(
        WriteProbeLog, "answered", lambda _, result, at, **__: got.append((round(at, 1), result))
    )
    world = World(script_of([THREE, PROBE, fault], 40, 1))
    probe = SimulatedWriteProbe(world, Cluster(world).play(40), "n2", first=1.0)
    for tick in range(80):
        probe.state(tick / 2, tick / 2)
    assert got[:3] == answers


@pytest.mark.parametrize(
    ("seconds", "settings", "works"), [(3, [PROBE], True), (10, [PROBE], False), (10, [], True)]
)
def test_a_write_over_five_seconds_has_failed_if_a_probe_can_show_that(seconds, settings, works):
    world = World(script_of([THREE, *settings, slow_disks(seconds, (5, 45))], 50, 1))
    assert world.takes_writes("n1", 20) is works
