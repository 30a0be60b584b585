"""The simulation's indexes are honest, and its judge allows the page about lost data only after a loss."""

from dataclasses import replace

import pytest

from bench.shared.simulator.invariants import Invariant
from bench.shared.simulator.raft import Cluster, History
from bench.shared.simulator.script import NEVER
from bench.shared.simulator.world import World
from bench.simulation.command import Mode, examine
from bench.simulation.lost_data import claims_of_loss, false_data_losses
from bench.simulation.operators import ask
from bench.simulation.random_faults import Fault, FaultKind, script_of
from raft_exporter.cluster.evidence import Role
from tests.bench.settings import THREE

VOTERS = "n1", "n2", "n3"
BUSY = (
    THREE,
    *(Fault(kind, ()) for kind in (FaultKind.WRITES, FaultKind.PENDING_WRITES, FaultKind.RESETS_APPLIED)),
)
CUT_OFF = Fault(FaultKind.ISOLATE, ("n1",), (8.0, 12.0))
UNTIL = 38.0


def played(*faults):
    world = World(script_of([*BUSY, *faults], UNTIL, 1))
    return world, Cluster(world).play(UNTIL)


def restart_of_all(kind=FaultKind.KILL, span=(12.0, 14.0)):
    return [Fault(kind, (node,), span) for node in VOTERS]


def violations(world, answers):
    return [each.invariant for each in false_data_losses(world, answers)]


def test_a_leader_that_is_cut_off_stores_entries_that_it_never_applies():
    _, raft = played(CUT_OFF)
    alone, back = raft.indexes("n1", 11), raft.indexes("n1", 20)
    assert alone.last >= alone.applied + 60
    assert alone.applied == raft.indexes("n1", 8).applied
    assert alone.applied < back.applied == back.last < alone.last


def test_a_restart_resets_the_applied_index_until_a_leader_commits():
    _, raft = played(*restart_of_all())
    before, after = raft.indexes("n2", 11.9), raft.indexes("n2", 14.1)
    assert (after.last, after.applied) == (before.last, 0)
    assert raft.indexes("n2", 20).applied > before.applied


def test_a_new_leader_has_each_committed_entry_even_if_it_was_behind():
    _, raft = played(Fault(FaultKind.KILL, ("n3",), (2.0, 14.0)))
    raft.states["n3"] = [raft.states["n3"][0]._replace(at=14.0, role=Role.LEADER)]
    assert raft.log("n3", 13.9)[0] < raft.indexes("n1", 13.9).applied <= raft.indexes("n3", 13.9).last


@pytest.mark.slow
@pytest.mark.parametrize(
    "loss", [{"entries": 20}, {"entries": 0, "is_replaced": True}], ids=["log", "identity"]
)
def test_a_loss_pages_even_after_a_reboot_of_all_hosts_and_only_the_loss_allows_that(loss):
    world, raft = played(*restart_of_all(FaultKind.POWER_OFF))
    answers = ask(world, UNTIL, raft=raft.with_loss(13, **loss))
    claimed = {where for _, where in claims_of_loss(answers)}
    assert claimed >= {"the status of n1", "the metrics of n1", "a direct alert"}
    assert not violations(world, answers)
    answers.raft = replace(answers.raft, lost_at=NEVER)
    assert violations(world, answers) == [Invariant.FALSE_DATA_LOSS]


@pytest.mark.slow
def test_sidecars_that_take_stored_entries_for_applied_ones_break_the_rule(monkeypatch):
    world, raft = played(CUT_OFF)
    assert not violations(world, ask(world, UNTIL, raft=raft))
    honest = History.indexes
    monkeypatch.setattr(History, "indexes", lambda *at: honest(*at)._replace(applied=honest(*at).last))
    assert violations(world, ask(world, UNTIL, raft=raft)) == [Invariant.FALSE_DATA_LOSS]


@pytest.mark.slow
def test_a_scenario_about_the_data_breaks_no_rule():
    assert not examine(1, Mode("data"), shrink=False).violations
