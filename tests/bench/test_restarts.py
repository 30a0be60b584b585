"""The simulated operator follows each yes, and the judge notices a yes that breaks its promise."""

import pytest

from bench.shared.simulator.invariants import Invariant
from bench.shared.simulator.raft import STEP, Cluster
from bench.shared.simulator.world import World
from bench.simulation.command import check, run
from bench.simulation.random_faults import Fault, FaultKind, end_of, script_of
from bench.simulation.rolling_restart import with_operators_steps
from raft_exporter.health.advice.voter_proofs import VoterProofs
from tests.bench.settings import THREE

SETTINGS = THREE, Fault(FaultKind.GIVES_PROOFS, ())
WRITES = Fault(FaultKind.WRITES, ())
SPAN = 4.0, 24.0


def write(at):
    return Fault(FaultKind.ONE_WRITE, (), (at, at))


def played(*faults):
    world = World(script_of([*SETTINGS, *faults], 30.0, 1))
    return world, Cluster(world).play(30.0)


def test_a_voter_that_applies_nothing_still_stores():
    _, raft = played(Fault(FaultKind.NOT_APPLYING, ("n2",), SPAN), WRITES)
    assert raft.indexes("n2", 20).last == raft.indexes("n1", 20).last
    assert raft.indexes("n2", 20).applied == raft.indexes("n2", 4).applied < raft.indexes("n2", 25).applied


def test_a_hung_disk_shows_only_with_the_next_entry_but_is_missing_from_the_quorum_at_once():
    restart = Fault(FaultKind.KILL, ("n3",), (6.0, 9.0))
    world, raft = played(Fault(FaultKind.DISK_HANGS, ("n2",), SPAN), restart, write(20.0))
    assert world.works("n2", 19)
    assert not world.works("n2", 21)
    assert not raft.committing[int(6.25 / STEP)]


@pytest.mark.slow
def test_the_operator_restarts_an_idle_cluster_with_one_write_for_each_yes():
    faults = [*SETTINGS, Fault(FaultKind.OPERATOR, ("n3", "n2"), (5.0, 40.0), seconds=3.0)]
    steps = with_operators_steps(1, faults)[len(faults) :]
    assert [each.kind for each in steps] == [FaultKind.ONE_WRITE, FaultKind.KILL] * 2


CASES = {
    "applies nothing": (Invariant.UNSAFE_RESTART, Fault(FaultKind.NOT_APPLYING, ("n2",), SPAN), WRITES),
    "idle hang": (
        Invariant.UNSAFE_RESTART,
        Fault(FaultKind.DISK_HANGS, ("n2",), SPAN),
        write(3.0),
        write(25.0),
    ),
    "no return": (
        Invariant.RELIES_ON_LOST,
        Fault(FaultKind.NO_RETURN, ("n2",), SPAN),
        Fault(FaultKind.KILL, ("n2",), (5.0, 8.0)),
        WRITES,
    ),
}


@pytest.mark.slow
@pytest.mark.parametrize("case", CASES)
def test_only_the_proofs_keep_the_promise(case, monkeypatch):
    invariant, *faults = *CASES[case], *SETTINGS
    assert check(*run(1, faults, end_of(faults))) == []
    monkeypatch.setattr(VoterProofs, "_weigh", lambda *_: None)
    assert {each.invariant for each in check(*run(1, faults, end_of(faults)))} == {invariant}
