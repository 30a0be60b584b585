"""The simulation holds good news against the faults."""

import pytest

from bench.shared.simulator.invariants import Invariant
from bench.shared.simulator.raft import STEP
from bench.shared.simulator.script import Service
from bench.shared.simulator.world import World
from bench.simulation.command import check, run
from bench.simulation.pager import effects_of
from bench.simulation.random_faults import Fault, FaultKind, end_of, script_of
from bench.simulation.repairs import false_repairs
from bench.simulation.scenarios import scenario
from lab.judges.belief import Heard
from tests.bench.settings import RESTART_TIME, THREE

LASTING = 5, 220
CLOSED_PORT = Fault(FaultKind.FIREWALL, ("n1", "n2", "n3"), LASTING, (Service.RAFT,), directions=("in",))
LOW_DISK, ISOLATED, DEAD = (
    Fault(kind, ("n3",), LASTING) for kind in (FaultKind.LOW_DISK, FaultKind.ISOLATE, FaultKind.POWER_OFF)
)


@pytest.mark.parametrize(
    ("fault", "alert", "resolution", "broken"),
    [
        (CLOSED_PORT, "RaftLeaderUnresponsive", "Writes work again.", [Invariant.FALSE_REPAIR]),
        (ISOLATED, "RaftQuorumAtRisk", "Writes work. All voters work.", [Invariant.FALSE_REPAIR]),
        (DEAD, "RaftPeerOffline", "That is over.", [Invariant.FALSE_REPAIR]),
        (DEAD, "RaftQuorumLost", "Writes work again. n3 is still unreachable.", []),
        (LOW_DISK, "RaftDiskFullSoon", "That is over.", [Invariant.FALSE_REPAIR, Invariant.TICKET_ENDS]),
        (LOW_DISK, "RaftDiskFullSoon", "", [Invariant.TICKET_ENDS]),
    ],
)
def test_a_claim_is_false_only_while_its_fault_lasts(fault, alert, resolution, broken):
    world = World(script_of([THREE, RESTART_TIME, fault], 300, 1))
    blocked = effects_of(world, ["n1"] * round(300 / STEP)).blocked
    for at, expected in ((200, broken), (250, [])):
        message = Heard(at, {"alertname": alert, "peer": "n3"}, firing=False, resolution=resolution)
        assert [each.invariant for each in false_repairs(world, [message], blocked, 11)] == expected


def test_most_scenarios_have_a_restart_time():
    assert 140 < sum(RESTART_TIME in scenario(seed) for seed in range(200)) < 180


CASES = {
    "a standby reboots during an outage": [CLOSED_PORT, Fault(FaultKind.POWER_OFF, ("n3",), (110, 190))],
    "the host with the ticket reboots": [LOW_DISK, Fault(FaultKind.POWER_OFF, ("n3",), (110, 138))],
    "short outages beside a dead voter": [
        DEAD,
        *(Fault(FaultKind.CUT_LINK, ("n1", "n2"), (start, start + 13)) for start in range(25, 190, 30)),
    ],
}


@pytest.mark.slow
@pytest.mark.parametrize("case", CASES)
def test_a_second_fault_neither_ends_nor_delays_a_notification(case):
    faults = [THREE, RESTART_TIME, *CASES[case]]
    assert check(*run(3, faults, end_of(faults))) == []
