"""The random faults, the truth and the invariants of bench.simulation."""

from itertools import product

import pytest

from bench.shared.simulator.invariants import Invariant, changes, common_to, false_offline, repeated, state_at
from bench.shared.simulator.spans import Span, Spans
from bench.shared.simulator.world import World
from bench.simulation.command import Result, check, describe, examine, run
from bench.simulation.random_faults import Fault, FaultKind, end_of, random_faults, script_of
from bench.simulation.scenarios import scenario
from bench.simulation.truth import Truth
from raft_exporter.cluster.states import State

ONLINE, SUSPECT, STALLED, OFFLINE = State.ONLINE, State.SUSPECT, State.STALLED, State.OFFLINE
ASYMMETRIC, UNKNOWN = State.ASYMMETRIC, State.UNKNOWN
OUTAGE = Spans([(10, 20)])


def fault(kind: FaultKind, *nodes: str, span: Span = (5.0, 25.0)) -> Fault:
    return Fault(kind=kind, nodes=nodes, span=span)


def truth(*faults: Fault) -> Truth:
    return Truth(World(script_of(faults, until=end_of(faults), seed=1)))


def test_offline_is_false_if_the_report_starts_without_a_failure():
    correct = [(0.0, ONLINE), (12.0, OFFLINE), (23.0, ONLINE)]
    assert not false_offline(correct, OUTAGE, until=30)
    too_early = [(0.0, ONLINE), (9.0, OFFLINE), (23.0, ONLINE), (25.0, OFFLINE)]
    assert list(false_offline(too_early, OUTAGE, until=30)) == [(9, 23), (25, 30)]


def test_a_majority_has_to_accuse_at_the_same_time():
    one, two, three = Spans([(1, 4)]), Spans([(2, 6)]), Spans([(3, 5), (8, 9)])
    assert list(common_to([one, two, three], 3)) == [(3, 4)]
    assert list(common_to([one, two, three], 2)) == [(2, 5)]
    assert not common_to([one, two, Spans()], 3)


def test_changes_within_a_time_span_are_counted():
    states = [(0.0, ONLINE), (10.0, SUSPECT), (11.0, ONLINE), (12.0, ONLINE), (20.0, OFFLINE)]
    assert changes(states, (5, 15)) == 2
    assert changes(states, (11, 20)) == 0
    assert [state_at(states, at) for at in (-1, 10, 15, 30)] == [UNKNOWN, SUSPECT, ONLINE, OFFLINE]


def test_a_problem_may_be_reported_once_per_incident():
    once = [(0.0, ONLINE), (12.0, OFFLINE), (23.0, ONLINE), (31.0, OFFLINE)]
    assert repeated(once, OFFLINE, [(10, 20), (30, 40)], late=5) == []
    again = [(0.0, ONLINE), (12.0, OFFLINE), (14.0, STALLED), (22.0, OFFLINE), (28.0, ONLINE)]
    assert repeated(again, OFFLINE, [(10, 20)], late=5) == [22]
    assert repeated(again, OFFLINE, [(10, 20)], late=1) == []
    assert repeated(again, OFFLINE, [(10, 20), (21, 26)], late=5) == []
    relapse = [(0.0, ONLINE), (12.0, OFFLINE), (14.0, State.RECOVERING), (15.0, OFFLINE), (23.0, ONLINE)]
    assert repeated(relapse, OFFLINE, [(10, 20)], late=5) == []


@pytest.mark.parametrize(
    ("faults", "observer", "target", "expected"),
    [
        ([fault(FaultKind.CLOCK_STEP, "n1")], "n2", "n1", {ONLINE}),
        ([fault(FaultKind.KILL, "n1")], "n2", "n1", {OFFLINE}),
        ([fault(FaultKind.HANG, "n1")], "n2", "n1", {STALLED}),
        ([fault(FaultKind.FREEZE, "n1")], "n2", "n1", {STALLED}),
        ([fault(FaultKind.PAUSE, "n1")], "n2", "n1", {OFFLINE}),
        ([fault(FaultKind.CUT_ONE_WAY, "n1", "n2")], "n2", "n1", {ASYMMETRIC}),
        ([fault(FaultKind.CUT_ONE_WAY, "n1", "n2")], "n3", "n1", {ONLINE}),
        ([fault(FaultKind.CUT_LINK, "n1", "n2"), fault(FaultKind.HANG, "n1")], "n2", "n1", {STALLED}),
        ([fault(FaultKind.CUT_LINK, "n1", "n2"), fault(FaultKind.KILL, "n1")], "n2", "n1", {OFFLINE}),
        ([fault(FaultKind.ISOLATE, "n1")], "n2", "n1", {OFFLINE}),
        ([fault(FaultKind.ISOLATE, "n1")], "n1", "n2", {UNKNOWN}),
        ([fault(FaultKind.ISOLATE, "n1", "n2")], "n1", "n2", {ONLINE}),
    ],
)
def test_the_expected_state_depends_on_all_faults(faults, observer, target, expected):
    assert truth(*faults).expected(observer, target, (5.0, 14.0)) == expected


def test_a_frozen_process_is_offline_after_ten_seconds():
    frozen = truth(fault(FaultKind.FREEZE, "n1"))
    assert frozen.expected("n2", "n1", (15.0, 25.0)) == {OFFLINE}
    assert list(frozen.incidents("n2", "n1", STALLED)) == [(5, 15)]


def test_a_short_pause_is_no_reason_to_report_a_member_as_offline():
    assert not truth(fault(FaultKind.PAUSE, "n1", span=(5.0, 9.0))).offline("n1")
    assert 12 in truth(fault(FaultKind.PAUSE, "n1", span=(5.0, 15.0))).offline("n1")
    assert 5.1 in truth(fault(FaultKind.KILL, "n1", span=(5.0, 9.0))).offline("n1")


def test_a_seed_determines_the_faults_and_all_reports():
    faults = random_faults(7)
    assert faults == random_faults(7) != random_faults(8)
    once, again = (run(7, faults, until=15.0)[1].states for _ in range(2))
    assert once == again


def test_all_faults_end_before_the_simulation_and_all_kinds_occur():
    kinds = set()
    families = "", "write-faults", "firewalls", "bad-times", "worsening", "data", "restarts"
    usual = product(range(200), families)
    for seed, family in (*usual, (1, "in-turn")):  # that family plays the cluster to find each leader
        faults = scenario(seed, family)
        kinds |= {each.kind for each in faults}
        assert all(each.span[1] < end_of(faults) - 10 for each in faults)
        assert all(set(each.nodes) <= set(script_of(faults, 0.0, seed).members) for each in faults)
    assert kinds == set(FaultKind)


@pytest.mark.slow
def test_a_wrong_report_breaks_an_invariant():
    faults = [fault(FaultKind.HANG, "n1", span=(5.0, 16.0))]
    world, history = run(1, faults, until=16.0)
    history.answers.clear()
    assert check(world, history) == []
    history.states["n2", "n1"] = [each._replace(state=OFFLINE) for each in history.states["n2", "n1"]]
    assert [str(each.text) for each in check(world, history)] == [
        "n2 about n1, 0.00 to 16.00 s",
        "n2 about n1, 5.00 to 15.00 s: offline, not stalled",
    ]


@pytest.mark.slow
def test_random_faults_break_no_invariant():
    results = [examine(seed) for seed in range(2, 13) if seed not in {4, 11}]
    assert not [describe(result) for result in results if result.violations]


@pytest.mark.slow
def test_a_page_that_a_false_suspicion_has_inhibited_can_come_after_the_repair():
    """This answer is wrong. n1 is cut off, and its sidecar sends RaftQuorumLost straight to Alertmanager.

    That inhibits the page of the majority, which then waits for the route's next ``group_interval``. A
    shorter interval would repeat pages in a cluster of Alertmanagers.
    """
    (late,) = examine(4).violations
    assert (late.invariant, str(late.text)) == (
        Invariant.LATE_NOTIFICATION,
        "RaftQuorumAtRisk n1 at 62 s, but all servers were back "
        "(scrapes every 5 s and direct, group_wait 1 s)",
    )


@pytest.mark.slow
def test_with_direct_notifications_the_survivors_of_an_outage_get_a_late_ticket():
    """See docs/development/wrong-reports.md. Here, the survivors include two non-voters."""
    found = [each.text for each in examine(11, shrink=False).violations]
    late = "RaftNodeIsolated {0} at 180 s, but {0} works (direct, group_wait 1 s)"
    assert found == [late.format("n4"), late.format("n5")]


@pytest.mark.slow
def test_sidecars_that_miss_reports_and_name_different_voters_only_page_twice():
    faults = random_faults(1)
    assert [each.invariant for each in check(*run(1, faults, end_of(faults)))] == [
        Invariant.SECOND_NOTIFICATION
    ]


def test_a_broken_invariant_comes_with_the_command_that_repeats_it():
    text = describe(Result(seed=7, seconds=30, cpu_seconds=1, violations=[], faults=[1]))
    assert f"fault 1: {scenario(7)[0]}" in text
    assert "python -m bench.simulation --replay 7 --fault 1" in text
