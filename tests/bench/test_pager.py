"""When the simulation demands a page."""

import pytest

from bench.shared.simulator.raft import STEP
from bench.shared.simulator.world import World
from bench.simulation.pager import effects_of, page_is_due
from bench.simulation.random_faults import Fault, FaultKind, script_of


@pytest.mark.parametrize(
    ("kind", "restart", "due"),
    [
        (FaultKind.HANG, None, 100),
        (FaultKind.HANG, (20.0, 25.0), 130),
        (FaultKind.HANG, (80.0, 85.0), 100),
        (FaultKind.ISOLATE, (20.0, 25.0), 100),
    ],
)
def test_only_a_voter_that_is_busy_after_an_early_restart_gets_the_time_to_catch_up(kind, restart, due):
    faults = [Fault(FaultKind.THREE_VOTERS, ()), Fault(kind, ("n3",), (10.0, 140.0))]
    faults += [Fault(FaultKind.KILL, ("n3",), restart)] if restart else []
    world = World(script_of(faults, 150.0, 1))
    (span,) = page_is_due(world, effects_of(world, ["n1"] * round(150 / STEP)))
    assert span == pytest.approx((due, 140), abs=STEP)
