"""The simulation of bench.quality: the world, the sidecars and the measures."""

import heapq
import math
import random
from collections.abc import Callable

import msgspec
import pytest

from bench.quality import command as quality
from bench.quality.measures import GRACE, Interval, Measures, Tally, median_interval, poisson_interval
from bench.quality.scenarios import SCENARIOS, write
from bench.quality.state_delays import state_delays
from bench.shared.simulator.connections import Call, SimulatedProber, Task
from bench.shared.simulator.invariants import States
from bench.shared.simulator.raft import Cluster
from bench.shared.simulator.script import NODES, PAIRS, Kind, Script, Service
from bench.shared.simulator.sidecars import Reported, StateHistory, simulate
from bench.shared.simulator.spans import Span, Spans
from bench.shared.simulator.world import World
from raft_exporter.cluster.evidence import Outcome, ProbeResult, Role
from raft_exporter.cluster.states import Reason, State
from tests.bench.commands import last_line

OFF: Span = (20.0, 60.0)
ONLINE, OFFLINE, SUSPECT = State.ONLINE, State.OFFLINE, State.SUSPECT


def world_of(write: Callable[[Script], None] = lambda script: None, *, until: float = 90.0) -> World:
    script = Script(until=until, seed=1)
    write(script)
    return World(script)


def killed(script: Script) -> None:
    script.process_down["n1"].append(OFF)


def powered_off(script: Script) -> None:
    script.host_down["n1"].append(OFF)


def frozen(script: Script) -> None:
    script.process_frozen["n1"].append((20.0, 23.5))


def first(history: StateHistory, pair: tuple[str, str], state: State, after: float = 0.0) -> float:
    return next((at for at, each, _ in history.states[pair] if each is state and at >= after), math.inf)


@pytest.mark.slow
def test_spans_are_merged_and_sorted():
    spans = Spans([(5, 6), (1, 2), (2, 3), (2.5, 2.7), (9, 9)])
    assert list(spans) == [(1, 3), (5, 6)]
    assert spans.total() == 3
    assert (0.5 in spans, 1 in spans, 2.9 in spans, 3 in spans) == (False, True, True, False)
    assert (spans.over(2), spans.over(4)) == (3, 4)
    assert (spans.next_start(3), spans.next_start(5), spans.next_start(5.1)) == (5, 5, math.inf)
    assert list(spans.gaps(10)) == [(0, 1), (3, 5), (6, 10)]
    assert list(spans.without(Spans([(2, 5.5)]))) == [(1, 2), (5.5, 6)]
    assert not Spans()


@pytest.mark.slow
def test_a_simulation_only_depends_on_scenario_and_seed():
    one, again, other = (write("burst-loss", seed, 0) for seed in (3, 3, 4))
    assert one == again
    assert one != other


@pytest.mark.slow
def test_restart_scenarios_only_differ_in_the_sidecars():
    without, restarted = write("kill", 3, 0), write("kill-restart", 3, 0)
    assert any(restarted.sidecar_down.values())
    assert without.process_down == restarted.process_down
    assert len(restarted.restarts) == 5


@pytest.mark.slow
@pytest.mark.parametrize("scenario", SCENARIOS)
def test_all_faults_are_within_the_simulation(scenario):
    script = write(scenario, 1, 0)
    faults = [script.process_down, script.host_down, script.process_frozen, script.host_paused]
    assert all(end < script.until for each in faults for spans in each.values() for _, end in spans)
    assert script.restarts


@pytest.mark.slow
def test_the_arrival_of_a_packet_does_not_depend_on_other_packets():
    world = World(Script(until=60, loss=0.5, jitter=0.1, seed=7))
    times = [i / 10 for i in range(200)]
    alone = [world.packet("n1", "n2", at, Kind.PROBE) for at in times]
    random.Random(1).shuffle(times)
    for at in times:
        world.packet("n2", "n1", at, Kind.HEARTBEAT)
        world.send("n1", "n2", at, Kind.REPORT, at + 5)
    assert [world.packet("n1", "n2", i / 10, Kind.PROBE) for i in range(200)] == alone
    lost = sum(math.isinf(at) for at in alone)
    assert 70 < lost < 130


@pytest.mark.slow
def test_lost_data_is_retransmitted_with_backoff():
    world = world_of(lambda script: script.cut["n1", "n2"].append((0.0, 1.0)))
    assert world.send("n1", "n2", 0.5, Kind.PROBE, 60).arrives == pytest.approx(1.1, abs=0.01)
    assert math.isinf(world.send("n1", "n2", 0.5, Kind.PROBE, 1.0).arrives)


@pytest.mark.slow
def test_a_dead_process_refuses_connections_and_a_dead_host_does_not_answer():
    assert world_of(killed).connect("n2", "n1", Service.RAFT, 30, 0.5).refused
    unanswered = world_of(powered_off).connect("n2", "n1", Service.RAFT, 30, 0.5)
    assert (unanswered.open, unanswered.refused, unanswered.at) == (False, False, 30.5)
    assert world_of(frozen).connect("n2", "n1", Service.RAFT, 21, 0.5).open


@pytest.mark.slow
def test_a_connection_closes_when_the_process_dies_but_not_when_the_host_does():
    assert world_of(killed).closes("n2", "n1", 5) == pytest.approx(20, abs=0.01)
    assert math.isinf(world_of(powered_off).closes("n2", "n1", 5))


@pytest.mark.slow
def test_a_frozen_process_answers_later_but_its_host_acknowledges_immediately():
    reply = world_of(frozen).request("n2", "n1", Service.RAFT, 21, Kind.PROBE, epoch=0, until=60)
    assert reply.answered == pytest.approx(23.5, abs=0.01)
    assert reply.acknowledged == pytest.approx(21, abs=0.01)


@pytest.mark.slow
def test_a_node_without_a_majority_is_offline_for_the_majority():
    world = world_of(lambda script: script.split(("n1", "n2"), OFF))
    assert list(world.offline("n3", "n1")) == [OFF]
    assert not world.offline("n1", "n3")
    assert not world.offline("n1", "n2")
    assert not world_of(lambda script: script.cut["n1", "n2"].append(OFF)).offline("n3", "n1")


@pytest.mark.slow
def test_a_cluster_elects_a_new_leader():
    raft = Cluster(world_of(killed)).play(90.0)
    assert raft.state("n1", 10).role is Role.LEADER
    leaders = {raft.state(node, 50).leader for node in NODES if node != "n1"}
    assert len(leaders) == 1
    assert leaders <= set(NODES) - {"n1"}
    assert raft.state("n1", 70).role is Role.FOLLOWER
    assert raft.state("n1", 20).role is Role.SHUTDOWN
    gaps = [b - a for a, b in zip(raft.contacts["n2"], raft.contacts["n2"][1:], strict=False) if b < 20]
    assert max(gaps) < 0.3


def outcomes(world: World, until: float) -> list[tuple[float, ProbeResult]]:
    heap: list[tuple[float, bool, int, Call]] = []
    results: list[tuple[float, ProbeResult]] = []

    def schedule(at: float, call: Call, *, timer: bool = False) -> None:
        heapq.heappush(heap, (at, timer, len(results) + len(heap), call))

    task = Task(schedule, phase=0.3)
    prober = SimulatedProber(world, ("n2", "n1"), task, lambda result, now: results.append((now, result)))
    task.start(prober, 10.0)
    while heap[0][0] < until:
        now, _, _, call = heapq.heappop(heap)
        call(now)
    return [(now, result) for now, result in results if now >= OFF[0]]


@pytest.mark.slow
def test_the_prober_repeats_a_refused_probe_soon():
    results = outcomes(world_of(killed), 21.5)
    assert {result.outcome for _, result in results} == {Outcome.REFUSED}
    assert results[0][0] == pytest.approx(20, abs=0.01)
    assert results[2][0] - results[0][0] == pytest.approx(0.55, abs=0.06)


@pytest.mark.slow
def test_the_prober_reports_timeouts_while_the_host_acknowledges():
    results = outcomes(world_of(frozen), 23.4)
    failed = [(now, result) for now, result in results if result.outcome is Outcome.TIMEOUT]
    assert len(failed) >= 5
    assert all(result.host_age is not None and result.host_age < 1.1 for _, result in failed)
    assert [result.waiting for _, result in failed][:3] == pytest.approx([0.5, 1.0, 1.5])


@pytest.mark.slow
def test_the_prober_closes_an_unacknowledged_connection():
    """The host loses its power between two renewals of the connection, which are at 20 and 30 s."""
    results = outcomes(world_of(lambda script: script.host_down["n1"].append((23.0, 60.0))), 30.0)
    ages = [result.host_age for _, result in results]
    given_up = ages.index(None)
    assert results[given_up][0] == pytest.approx(23 + 4, abs=0.7)
    assert all(age is None for age in ages[given_up:])


OUTAGE = (10.0, 50.0)


@pytest.mark.slow
@pytest.mark.parametrize(("fault", "low", "high"), [(killed, 0.4, 1.1), (powered_off, 5.4, 5.7)])
def test_the_sidecars_find_a_fault_and_its_end(fault, low, high):
    history = simulate(world_of(fault))
    for observer in NODES[1:]:
        assert low <= first(history, (observer, "n1"), OFFLINE) - OFF[0] <= high
        assert first(history, (observer, "n1"), ONLINE, after=OFF[1]) - OFF[1] < 12
        assert math.isinf(first(history, (observer, "n2" if observer != "n2" else "n3"), OFFLINE))


@pytest.mark.slow
def test_no_member_is_offline_without_faults():
    history = simulate(world_of(until=40.0))
    assert all(math.isinf(first(history, pair, OFFLINE)) for pair in PAIRS)


@pytest.mark.slow
def test_a_minority_does_not_report_the_majority_as_offline():
    history = simulate(world_of(lambda script: script.split(("n1", "n2"), OFF)))
    assert math.isinf(first(history, ("n1", "n3"), OFFLINE))
    assert first(history, ("n3", "n1"), OFFLINE) < OFF[1]


@pytest.mark.slow
def test_a_restarted_sidecar_restores_its_state():
    def restarted(script: Script) -> None:
        powered_off(script)
        script.sidecar_down["n2"].append((40.0, 41.0))

    history = simulate(world_of(restarted))
    states = [state.value for at, state, _ in history.states["n2", "n1"] if 20 < at < OFF[1]]
    assert states[-2:] == ["offline", "offline"]


@pytest.mark.slow
def test_the_sidecars_report_isolated_asymmetric_and_stalled():
    def faults(script: Script) -> None:
        script.split(("n1", "n2"), (20.0, 35.0))
        script.cut["n4", "n5"].append((50.0, 65.0))
        script.process_frozen["n3"].append((75.0, 79.0))

    world = world_of(faults)
    times = {
        state: sorted(each or 99.0 for each in all_of)
        for state, all_of in state_delays(world, simulate(world)).items()
    }
    assert [len(times[state]) for state in ("isolated", "asymmetric", "stalled")] == [2, 2, 4]
    assert times["isolated"][-1] < 3.0
    assert times["asymmetric"][-1] < 6.5
    assert times["stalled"][-1] < 2.6


def tallied(reports: States, offline: list[Span], reporting: list[Span] | None = None) -> Measures:
    tally = Tally()
    tally.add(reports, Spans(offline), Spans(reporting or [(0, 100)]), 100)
    return tally.measures()


@pytest.mark.slow
def test_detection_and_recovery_are_measured():
    found = tallied([(0, ONLINE), (12, OFFLINE), (53, ONLINE)], [OUTAGE])
    assert (found.outages, found.detected, found.td_p50, found.td_p99) == (1, 1.0, 2.0, 2.0)
    assert (found.mistakes, found.query_accuracy) == (0, 1.0)
    assert (found.recoveries, found.recovery_p50) == (1, 3.0)
    assert found.flips == 2
    assert found.pair_hours == pytest.approx((100 - 40 - 3) / 3600, abs=1e-4)


@pytest.mark.slow
def test_detection_is_the_last_change_to_offline_within_an_outage():
    reports: States = [(0, ONLINE), (12, OFFLINE), (20, SUSPECT), (30, OFFLINE), (60, ONLINE)]
    assert tallied(reports, [OUTAGE]).td_p50 == 20.0


@pytest.mark.slow
@pytest.mark.parametrize("reports", [[], [(0, ONLINE)], [(0, ONLINE), (12, OFFLINE), (40, ONLINE)]])
def test_a_missed_outage_counts_as_infinitely_late(reports):
    found = tallied(reports, [OUTAGE])
    assert (found.detected, found.td_p50, found.td_p99, found.recoveries) == (0.0, None, None, 0)


@pytest.mark.slow
def test_reporting_an_online_member_as_offline_is_a_mistake():
    found = tallied([(0, ONLINE), (60, OFFLINE), (64, SUSPECT)], [OUTAGE])
    assert (found.mistakes, found.mistake_duration) == (1, 4.0)
    assert found.query_accuracy == pytest.approx(1 - 4 / (60 - GRACE), abs=1e-5)
    assert found.mistakes_per_pair_hour == pytest.approx(3600 / (60 - GRACE), abs=0.01)


@pytest.mark.slow
def test_a_mistake_ends_when_the_member_really_goes_offline():
    found = tallied([(0, ONLINE), (7, OFFLINE), (51, ONLINE)], [OUTAGE])
    assert (found.mistakes, found.mistake_duration, found.td_p50) == (1, 3.0, 0.0)


@pytest.mark.slow
def test_a_late_recovery_within_the_grace_period_is_no_mistake():
    reports: States = [(0, ONLINE), (50 + GRACE / 2, OFFLINE), (55, ONLINE)]
    assert tallied(reports, [OUTAGE]).mistakes == 0
    reports[1] = (50 + GRACE * 2, OFFLINE)
    assert tallied(reports, [OUTAGE]).mistakes == 1


@pytest.mark.slow
def test_reports_do_not_count_while_the_observer_does_not_run():
    reports: States = [(0, ONLINE), (60, OFFLINE), (64, ONLINE)]
    found = tallied(reports, [], [(0, 59), (65, 100)])
    assert (found.mistakes, found.flips) == (0, 0)
    found = tallied(reports, [], [(0, 59), (63, 100)])
    assert (found.mistakes, found.mistake_duration, found.flips) == (1, 1.0, 2)


@pytest.mark.slow
def test_a_missing_recovery_counts_as_infinitely_late():
    found = tallied([(0, ONLINE), (12, OFFLINE), (53, SUSPECT)], [OUTAGE])
    assert (found.recoveries, found.recovery_p50) == (1, None)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("count", "low", "high"),
    [(0, 0.0, 3.6889), (1, 0.0253, 5.5716), (5, 1.6235, 11.6683), (100, 81.3640, 121.6268)],
)
def test_the_confidence_interval_of_a_rate_is_exact(count, low, high):
    assert poisson_interval(count, 1.0) == Interval(low, high)
    assert poisson_interval(count, 0.0) == Interval(None, None)


@pytest.mark.slow
@pytest.mark.parametrize(("n", "low", "high"), [(5, None, None), (6, 1, 6), (10, 2, 9), (40, 14, 27)])
def test_the_confidence_interval_of_a_median_is_between_ranks(n, low, high):
    assert median_interval([float(i) for i in range(1, n + 1)]) == Interval(low, high)


def one_packet_detector(world: World) -> StateHistory:
    """Report a member as offline whenever one packet to it is lost."""
    history = StateHistory()
    for pair, reported in history.states.items():
        for at in range(int(world.until)):
            lost = math.isinf(world.packet(*pair, at, Kind.PROBE))
            reported.append(Reported(at, OFFLINE if lost else ONLINE, Reason.NO_EVIDENCE))
    return history


@pytest.mark.slow
def test_the_measures_find_the_mistakes_of_a_bad_detector():
    world = World(Script(until=40.0, seed=1, loss=0.3))
    bad, real = Tally(), Tally()
    quality.count(bad, world, one_packet_detector(world))
    quality.count(real, world, simulate(world))
    assert bad.measures().mistakes > 100
    assert bad.measures().query_accuracy == pytest.approx(0.7, abs=0.05)
    assert (real.measures().mistakes, real.measures().query_accuracy) == (0, 1.0)


@pytest.mark.slow
def test_the_command_prints_a_table_and_the_same_json_as_another_process():
    result = last_line("quality", "--seed", "2", "--scenario", "kill", "--minutes", "1")
    measured = quality.run("kill", 2, 1)
    assert result == {"kill": msgspec.to_builtins(measured)}
    assert measured.mistakes == 0
    assert measured.td_p99 <= 1.1
    assert measured.recovery_p50 < 4.0
