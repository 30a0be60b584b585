"""When the event log begins and ends a problem, and whether it calls that end a repair."""

from tests.cluster.story import unanswered, unreachable
from tests.health.sidecars import Sidecars


def ended(sidecars, node="n1"):
    """Return what has replaced each problem that has ended."""
    return {each.key: each.replaced_by for _, found in sidecars.events[node] for each in found}


def with_dead_n3(size=3):
    sidecars = Sidecars(size)
    sidecars.dead = {"n3"}
    return sidecars.run(15)


def test_a_repaired_problem_ends_with_the_summary_of_its_fault():
    sidecars = with_dead_n3(5)
    (problem,) = sidecars["n1"].verdict().problems
    sidecars.dead = set()
    (last,) = (each for _, found in sidecars.run(10).events["n1"] for each in found)
    assert (last.summary, last.since, last.replaced_by) == (problem.summary, problem.since, "")


def test_another_fault_of_the_same_member_is_no_repair():
    sidecars = Sidecars(5)
    sidecars.blocked = {(node, "n3"): unanswered for node in sidecars.stories}
    sidecars.run(20).blocked, sidecars.dead = {}, {"n3"}
    assert ended(sidecars.run(8)) == {("peer_stalled", "n3"): "peer_offline"}


def test_a_lost_quorum_replaces_the_risk_although_its_alert_stays_open():
    sidecars = with_dead_n3()
    sidecars.dead, sidecars.leader = {"n2", "n3"}, ""
    assert ended(sidecars.run(10)) == {("quorum_at_risk", ""): "quorum_lost"}


def test_another_cause_of_an_outage_is_no_repair():
    sidecars = Sidecars()
    sidecars.leader = ""
    sidecars.run(12).dead = {"n2", "n3"}
    assert ended(sidecars.run(8)) == {("no_leader", ""): "quorum_lost"}


def test_a_sidecar_that_is_cut_off_calls_no_problem_of_the_others_solved():
    sidecars = with_dead_n3()
    sidecars.block("n2", unreachable, reports=True)
    sidecars.leader = ""
    assert set(ended(sidecars.run(12), "n2").values()) == {"node_isolated"}
