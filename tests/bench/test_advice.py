"""The simulation judges the advice: each of its rules can fail, and none does."""

from copy import deepcopy
from functools import cache

import pytest

from bench.shared.simulator.invariants import Invariant
from bench.shared.simulator.script import Service
from bench.simulation.advice import granted_at, wrong_advice
from bench.simulation.command import run
from bench.simulation.random_faults import Fault, FaultKind, end_of

THREE, WRITES = Fault(FaultKind.THREE_VOTERS, ()), Fault(FaultKind.WRITES, ())
RAFT, BOTH = (Service.RAFT,), (Service.RAFT, Service.SIDECAR)
SPAN = 4.0, 22.0


def firewall(nodes, ports, **more):
    return Fault(FaultKind.FIREWALL, tuple(nodes.split()), SPAN, ports, **more)


CASES = {
    "rejects a follower": (firewall("n3 n1 n2", RAFT, rejects=True),),
    "rejects both ports": (firewall("n3 n1 n2", BOTH, rejects=True), WRITES),
    "drops what reaches the leader": (firewall("n1 n2 n3", RAFT, directions=("in",)), WRITES),
    "separates followers without reports": (firewall("n2 n3", RAFT), Fault(FaultKind.NO_REPORTS, ("n1",))),
    "a follower is frozen": (Fault(FaultKind.FREEZE, ("n2",), SPAN), WRITES),
    "two maintenances": (
        Fault(FaultKind.MAINTENANCE, ("n2",), (4.0, 16.0)),
        Fault(FaultKind.MAINTENANCE, ("n3",), (8.0, 26.0)),
        Fault(FaultKind.CLOCK_BEHIND, ("n3",)),
        Fault(FaultKind.SHARED_OVERRIDES, ()),
    ),
}


@cache
def simulated(case):
    faults = [*CASES[case], THREE]
    return run(1, faults, end_of(faults))


@pytest.mark.slow
@pytest.mark.parametrize("case", CASES)
def test_no_advice_harms(case):
    assert list(wrong_advice(*simulated(case))) == []


def test_each_maintenance_gets_its_turn():
    answers = simulated("two maintenances")[1].answers
    assert granted_at(answers["n2"]) < 12
    assert 16 < granted_at(answers["n3"]) < 24


@pytest.mark.parametrize(
    ("case", "lie", "invariant"),
    [
        ("rejects a follower", {"safe": frozenset({"n1", "n2", "n3"})}, Invariant.UNSAFE_RESTART),
        ("rejects a follower", {"has_file": True}, Invariant.FALSE_RECOVERY),
        ("rejects a follower", {"quorum_lost": True}, Invariant.FALSE_QUORUM_LOST),
        ("rejects a follower", {"leader": None}, Invariant.DISAGREEMENT),
        ("rejects a follower", {"writes": False}, Invariant.DISAGREEMENT),
        ("rejects a follower", {"problems": frozenset({("no_leader", None)})}, Invariant.DISAGREEMENT),
        ("rejects a follower", {"safe": frozenset(), "waiting": frozenset()}, Invariant.NO_PERMISSION),
        ("two maintenances", {"reserved": True}, Invariant.TWO_RESERVATIONS),
    ],
)
def test_a_wrong_answer_breaks_its_rule(case, lie, invariant):
    world, history = deepcopy(simulated(case))
    history.answers["n3"] = [each._replace(**lie) for each in history.answers["n3"]]
    assert {each.invariant for each in wrong_advice(world, history)} == {invariant}


def test_a_yes_just_after_a_dropout_is_unsafe():
    world, history = deepcopy(simulated("a follower is frozen"))
    *earlier, last = history.answers["n3"]
    assert last.safe == {"n2"}
    history.answers["n3"] = [*earlier, last._replace(safe=frozenset({"n2", "n3"}))]
    assert [each.invariant for each in wrong_advice(world, history)] == [Invariant.UNSAFE_RESTART]


def test_a_voter_that_refuses_connections_is_not_released_while_it_can_be_elected():
    faults = [
        Fault(FaultKind.FREEZE_SIDECAR, ("n2",), (4.57, 11.7)),
        Fault(FaultKind.FREEZE, ("n1",), (6.31, 15.89)),
        Fault(FaultKind.FIREWALL, ("n2", "n3", "n1"), (10.37, 14.0), BOTH, rejects=True, directions=("in",)),
        THREE,
    ]
    assert list(wrong_advice(*run(800125, faults, end_of(faults)))) == []
