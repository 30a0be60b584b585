"""The simulation of bench.quality: the world, the detectors and the measures."""

from __future__ import annotations

import heapq
import json
import math
import random
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import msgspec
import pytest

from bench import quality
from bench._baselines import PAIRS, ReportsByPair
from bench._connections import Call, SimulatedProber, Task
from bench._detectors import BASELINES, BEST, DETECTORS, OURS, count, setting_of
from bench._measures import (
    GRACE,
    Interval,
    Measures,
    ReportedState,
    Reports,
    Tally,
    dominates,
    median_interval,
    poisson_interval,
)
from bench._ours import Simulation
from bench._pings import _deviations
from bench._raft import Cluster
from bench._scenarios import SCENARIOS, Play, play, write
from bench._script import NODES, Kind, Script, Service
from bench._spans import Span, Spans
from bench._state_delays import state_delays
from bench._swim import Config, suspicion_timeout
from bench._world import World
from raft_exporter.cluster.evidence import Outcome, ProbeResult, Role

pytestmark = pytest.mark.slow

REPOSITORY = Path(__file__).resolve().parents[2]
OFF: Span = (20.0, 60.0)
ONLINE, OFFLINE, NEITHER = ReportedState


def played(write: Callable[[Script], None] = lambda script: None, *, until: float = 90.0) -> Play:
    script = Script(until=until)
    write(script)
    world = World(script, seed=1)
    return Play(world, Cluster(world).play(until))


def killed(script: Script) -> None:
    script.process_down["n1"].append(OFF)


def powered_off(script: Script) -> None:
    script.host_down["n1"].append(OFF)


def frozen(script: Script) -> None:
    script.process_frozen["n1"].append((20.0, 23.5))


def first(reports: ReportsByPair, pair: tuple[str, str], state: ReportedState, after: float = 0.0) -> float:
    return next((at for at, each in reports[pair] if each is state and at >= after), math.inf)


def reports_of(detector: str, of: Play) -> ReportsByPair:
    if detector == OURS:
        history = Simulation(of).run()
        return {pair: history.reports(pair) for pair in PAIRS}
    return BASELINES[detector].detect(of, **setting_of(detector))


def test_spans_are_merged_and_sorted() -> None:
    spans = Spans([(5, 6), (1, 2), (2, 3), (2.5, 2.7), (9, 9)])
    assert list(spans) == [(1, 3), (5, 6)]
    assert spans.total() == 3
    assert (0.5 in spans, 1 in spans, 2.9 in spans, 3 in spans) == (False, True, True, False)
    assert (spans.over(2), spans.over(4)) == (3, 4)
    assert (spans.next_start(3), spans.next_start(5), spans.next_start(5.1)) == (5, 5, math.inf)
    assert list(spans.gaps(10)) == [(0, 1), (3, 5), (6, 10)]
    assert list(spans.without(Spans([(2, 5.5)]))) == [(1, 2), (5.5, 6)]
    assert not Spans()


def test_a_simulation_only_depends_on_scenario_and_seed() -> None:
    one, again, other = (write("burst-loss", seed, 0) for seed in (3, 3, 4))
    assert one == again
    assert one != other
    assert play("kill", 3, 1) is play("kill", 3, 1)


def test_restart_scenarios_only_differ_in_the_sidecars() -> None:
    without, restarted = write("kill", 3, 0), write("kill-restart", 3, 0)
    assert any(restarted.sidecar_down.values())
    assert without.process_down == restarted.process_down
    assert len(restarted.restarts) == 5


@pytest.mark.parametrize("scenario", SCENARIOS)
def test_all_faults_are_within_the_simulation(scenario: str) -> None:
    script = write(scenario, 1, 0)
    faults = [script.process_down, script.host_down, script.process_frozen, script.host_paused]
    assert all(end < script.until for each in faults for spans in each.values() for _, end in spans)
    assert script.restarts


def test_the_arrival_of_a_packet_does_not_depend_on_other_packets() -> None:
    world = World(Script(until=60, loss=0.5, jitter=0.1), seed=7)
    times = [i / 10 for i in range(200)]
    alone = [world.packet("n1", "n2", at, Kind.PROBE) for at in times]
    random.Random(1).shuffle(times)
    for at in times:
        world.packet("n2", "n1", at, Kind.PING)
        world.send("n1", "n2", at, Kind.REPORT, at + 5)
    assert [world.packet("n1", "n2", i / 10, Kind.PROBE) for i in range(200)] == alone
    lost = sum(math.isinf(at) for at in alone)
    assert 70 < lost < 130


def test_all_detectors_run_in_the_same_world() -> None:
    tallies = []
    for before in ((), ("single-probe", "memberlist", OURS)):
        of = played(powered_off)
        for detector in before:
            count(Tally(), of, detector)
        tally = Tally()
        count(tally, of, "fall-rise")
        tallies.append(tally)
    assert tallies[0] == tallies[1]


def test_lost_data_is_retransmitted_with_backoff() -> None:
    world = played(lambda script: script.cut["n1", "n2"].append((0.0, 1.0))).world
    assert world.send("n1", "n2", 0.5, Kind.PROBE, 60).arrives == pytest.approx(1.1, abs=0.01)
    assert math.isinf(world.send("n1", "n2", 0.5, Kind.PROBE, 1.0).arrives)


def test_a_dead_process_refuses_connections_and_a_dead_host_does_not_answer() -> None:
    assert played(killed).world.connect("n2", "n1", Service.RAFT, 30, 0.5).refused
    unanswered = played(powered_off).world.connect("n2", "n1", Service.RAFT, 30, 0.5)
    assert (unanswered.open, unanswered.refused, unanswered.at) == (False, False, 30.5)
    assert played(frozen).world.connect("n2", "n1", Service.RAFT, 21, 0.5).open


def test_a_connection_closes_when_the_process_dies_but_not_when_the_host_does() -> None:
    assert played(killed).world.closes("n2", "n1", Service.RAFT, 5, Kind.PROBE) == pytest.approx(20, abs=0.01)
    assert math.isinf(played(powered_off).world.closes("n2", "n1", Service.RAFT, 5, Kind.PROBE))


def test_a_frozen_process_answers_later_but_its_host_acknowledges_immediately() -> None:
    reply = played(frozen).world.request("n2", "n1", Service.RAFT, 21, Kind.PROBE, epoch=0, until=60)
    assert reply.answered == pytest.approx(23.5, abs=0.01)
    assert reply.acknowledged == pytest.approx(21, abs=0.01)


def test_a_node_without_a_majority_is_offline_for_the_majority() -> None:
    world = played(lambda script: script.split(("n1", "n2"), OFF)).world
    assert list(world.offline("n3", "n1")) == [OFF]
    assert not world.offline("n1", "n3")
    assert not world.offline("n1", "n2")
    assert not played(lambda script: script.cut["n1", "n2"].append(OFF)).world.offline("n3", "n1")


def test_a_cluster_elects_a_new_leader() -> None:
    raft = played(killed).raft
    assert raft.state("n1", 10).role is Role.LEADER
    leaders = {raft.state(node, 50).leader for node in NODES if node != "n1"}
    assert len(leaders) == 1
    assert leaders <= set(NODES) - {"n1"}
    assert raft.state("n1", 70).role is Role.FOLLOWER
    assert [end for _, end in raft.leader_spans("n1", 90.0)] == [20.0]
    gaps = [b - a for a, b in zip(raft.contacts["n2"], raft.contacts["n2"][1:], strict=False) if b < 20]
    assert max(gaps) < 0.3


def outcomes(of: Play, until: float) -> list[tuple[float, ProbeResult]]:
    heap: list[tuple[float, bool, int, Call]] = []
    results: list[tuple[float, ProbeResult]] = []

    def schedule(at: float, call: Call, *, timer: bool = False) -> None:
        heapq.heappush(heap, (at, timer, len(results) + len(heap), call))

    task = Task(schedule, phase=0.3)
    prober = SimulatedProber(of.world, ("n2", "n1"), task, lambda result, now: results.append((now, result)))
    task.start(prober, 10.0)
    while heap[0][0] < until:
        now, _, _, call = heapq.heappop(heap)
        call(now)
    return [(now, result) for now, result in results if now >= OFF[0]]


def test_the_prober_repeats_a_refused_probe_soon() -> None:
    results = outcomes(played(killed), 21.5)
    assert {result.outcome for _, result in results} == {Outcome.REFUSED}
    assert results[0][0] == pytest.approx(20, abs=0.01)
    assert results[2][0] - results[0][0] == pytest.approx(0.55, abs=0.06)


def test_the_prober_reports_timeouts_while_the_host_acknowledges() -> None:
    results = outcomes(played(frozen), 23.4)
    failed = [(now, result) for now, result in results if result.outcome is Outcome.TIMEOUT]
    assert len(failed) >= 5
    assert all(result.host_age is not None and result.host_age < 1.1 for _, result in failed)
    assert [result.waiting for _, result in failed][:3] == pytest.approx([0.5, 1.0, 1.5])


def test_the_prober_closes_an_unacknowledged_connection() -> None:
    results = outcomes(played(powered_off), 27.0)
    ages = [result.host_age for _, result in results]
    given_up = ages.index(None)
    assert results[given_up][0] == pytest.approx(20 + 4, abs=0.7)
    assert all(age is None for age in ages[given_up:])


OUTAGE = (10.0, 50.0)


@pytest.mark.parametrize(
    ("detector", "fault", "low", "high"),
    [
        ("single-probe", killed, 0.0, 0.6),
        ("single-probe", powered_off, 0.4, 1.1),
        ("blackbox", killed, 15.0, 25.1),
        ("blackbox", powered_off, 15.0, 30.1),
        ("fall-rise", killed, 1.0, 1.6),
        ("fall-rise", powered_off, 1.0, 2.1),
        ("phi-accrual", powered_off, 3.5, 5.5),
        ("memberlist", killed, 4.0, 9.0),
        ("memberlist", powered_off, 4.0, 9.0),
        ("sentinel", killed, 4.0, 6.2),
        ("sentinel", powered_off, 5.0, 7.2),
        (OURS, killed, 0.4, 1.1),
        (OURS, powered_off, 5.4, 5.7),
    ],
)
def test_each_detector_finds_a_fault_and_its_end(
    detector: str, fault: Callable[[Script], None], low: float, high: float
) -> None:
    reports = reports_of(detector, played(fault))
    for observer in NODES[1:]:
        assert low <= first(reports, (observer, "n1"), OFFLINE) - OFF[0] <= high
        assert first(reports, (observer, "n1"), ONLINE, after=OFF[1]) - OFF[1] < 12
        assert math.isinf(first(reports, (observer, "n2" if observer != "n2" else "n3"), OFFLINE))


@pytest.mark.parametrize("detector", [OURS, *BASELINES])
def test_no_detector_makes_mistakes_without_faults(detector: str) -> None:
    reports = reports_of(detector, played(until=40.0))
    assert not any(state is OFFLINE for each in reports.values() for _, state in each)


@pytest.mark.parametrize("detector", ["single-probe", "fall-rise", "phi-accrual", "memberlist"])
def test_some_detectors_in_a_minority_report_the_majority_as_offline(detector: str) -> None:
    reports = reports_of(detector, played(lambda script: script.split(("n1", "n2"), OFF)))
    assert first(reports, ("n1", "n3"), OFFLINE) < OFF[1]


@pytest.mark.parametrize("detector", [OURS, "sentinel"])
def test_detectors_that_know_their_isolation_do_not(detector: str) -> None:
    reports = reports_of(detector, played(lambda script: script.split(("n1", "n2"), OFF)))
    assert math.isinf(first(reports, ("n1", "n3"), OFFLINE))
    assert first(reports, ("n3", "n1"), OFFLINE) < OFF[1]


def test_only_the_leader_has_heartbeat_observations() -> None:
    def follower_killed(script: Script) -> None:
        script.process_down["n2"].append(OFF)

    reports = reports_of("failed-heartbeat", played(follower_killed))
    assert first(reports, ("n1", "n2"), OFFLINE) - OFF[0] < 0.4
    assert first(reports, ("n1", "n2"), ONLINE, after=OFF[1]) - OFF[1] < 0.7
    assert not reports["n3", "n2"]


def test_sentinel_changes_nothing_in_tilt_mode() -> None:
    def stepped(script: Script) -> None:
        powered_off(script)
        script.clock_steps["n2"].append((15.0, 3600.0))

    reports = reports_of("sentinel", played(stepped))
    assert first(reports, ("n2", "n1"), OFFLINE) == 45.0
    assert first(reports, ("n3", "n1"), OFFLINE) < 28.0


def test_a_restarted_sidecar_restores_its_state() -> None:
    def restarted(script: Script) -> None:
        powered_off(script)
        script.sidecar_down["n2"].append((40.0, 41.0))

    history = Simulation(played(restarted)).run()
    states = [state.value for at, state, _ in history.states["n2", "n1"] if 20 < at < OFF[1]]
    assert states[-2:] == ["offline", "offline"]


def test_our_detector_reports_isolated_asymmetric_and_stalled() -> None:
    def faults(script: Script) -> None:
        script.split(("n1", "n2"), (20.0, 35.0))
        script.cut["n4", "n5"].append((50.0, 65.0))
        script.process_frozen["n3"].append((75.0, 79.0))

    of = played(faults)
    times = {
        state: sorted(each or 99.0 for each in all_of)
        for state, all_of in state_delays(of, Simulation(of).run()).items()
    }
    assert [len(times[state]) for state in ("isolated", "asymmetric", "stalled")] == [2, 2, 4]
    assert times["isolated"][-1] < 3.0
    assert times["asymmetric"][-1] < 6.5
    assert times["stalled"][-1] < 2.6


@pytest.mark.parametrize(
    ("confirmations", "seconds"), [(0, 24.0), (1, 24 - 20 * math.log(2) / math.log(3)), (2, 4.0), (3, 4.0)]
)
def test_suspicion_shortens_with_confirmations(confirmations: int, seconds: float) -> None:
    assert suspicion_timeout(Config(), confirmations) == pytest.approx(seconds)


def test_phi_reaches_the_threshold_at_the_computed_deviation() -> None:
    y = _deviations(8.0)
    e = math.exp(-y * (1.5976 + 0.070566 * y * y))
    assert -math.log10(e / (1 + e)) == pytest.approx(8.0)


def tallied(reports: Reports, offline: list[Span], reporting: list[Span] | None = None) -> Measures:
    tally = Tally()
    tally.add(reports, Spans(offline), Spans(reporting or [(0, 100)]), 100)
    return tally.measures()


def test_detection_and_recovery_are_measured() -> None:
    found = tallied([(0, ONLINE), (12, OFFLINE), (53, ONLINE)], [OUTAGE])
    assert (found.outages, found.detected, found.td_p50, found.td_p99) == (1, 1.0, 2.0, 2.0)
    assert (found.mistakes, found.query_accuracy) == (0, 1.0)
    assert (found.recoveries, found.recovery_p50) == (1, 3.0)
    assert found.flips == 2
    assert found.pair_hours == pytest.approx((100 - 40 - 3) / 3600, abs=1e-4)


def test_detection_is_the_last_change_to_offline_within_an_outage() -> None:
    reports: Reports = [(0, ONLINE), (12, OFFLINE), (20, NEITHER), (30, OFFLINE), (60, ONLINE)]
    assert tallied(reports, [OUTAGE]).td_p50 == 20.0


@pytest.mark.parametrize("reports", [[], [(0, ONLINE)], [(0, ONLINE), (12, OFFLINE), (40, ONLINE)]])
def test_a_missed_outage_counts_as_infinitely_late(reports: Reports) -> None:
    found = tallied(reports, [OUTAGE])
    assert (found.detected, found.td_p50, found.td_p99, found.recoveries) == (0.0, None, None, 0)


def test_reporting_an_online_member_as_offline_is_a_mistake() -> None:
    found = tallied([(0, ONLINE), (60, OFFLINE), (64, NEITHER)], [OUTAGE])
    assert (found.mistakes, found.mistake_duration) == (1, 4.0)
    assert found.query_accuracy == pytest.approx(1 - 4 / (60 - GRACE), abs=1e-5)
    assert found.mistakes_per_pair_hour == pytest.approx(3600 / (60 - GRACE), abs=0.01)


def test_a_mistake_ends_when_the_member_really_goes_offline() -> None:
    found = tallied([(0, ONLINE), (7, OFFLINE), (51, ONLINE)], [OUTAGE])
    assert (found.mistakes, found.mistake_duration, found.td_p50) == (1, 3.0, 0.0)


def test_a_late_recovery_within_the_grace_period_is_no_mistake() -> None:
    reports: Reports = [(0, ONLINE), (50 + GRACE / 2, OFFLINE), (55, ONLINE)]
    assert tallied(reports, [OUTAGE]).mistakes == 0
    reports[1] = (50 + GRACE * 2, OFFLINE)
    assert tallied(reports, [OUTAGE]).mistakes == 1


def test_reports_do_not_count_while_the_observer_does_not_run() -> None:
    reports: Reports = [(0, ONLINE), (60, OFFLINE), (64, ONLINE)]
    found = tallied(reports, [], [(0, 59), (65, 100)])
    assert (found.mistakes, found.flips) == (0, 0)
    found = tallied(reports, [], [(0, 59), (63, 100)])
    assert (found.mistakes, found.mistake_duration, found.flips) == (1, 1.0, 2)


def test_a_missing_recovery_counts_as_infinitely_late() -> None:
    found = tallied([(0, ONLINE), (12, OFFLINE), (53, NEITHER)], [OUTAGE])
    assert (found.recoveries, found.recovery_p50) == (1, None)


@pytest.mark.parametrize(
    ("count", "low", "high"),
    [(0, 0.0, 3.6889), (1, 0.0253, 5.5716), (5, 1.6235, 11.6683), (100, 81.3640, 121.6268)],
)
def test_the_confidence_interval_of_a_rate_is_exact(count: int, low: float, high: float) -> None:
    assert poisson_interval(count, 1.0) == Interval(low, high)
    assert poisson_interval(count, 0.0) == Interval(None, None)


@pytest.mark.parametrize(("n", "low", "high"), [(5, None, None), (6, 1, 6), (10, 2, 9), (40, 14, 27)])
def test_the_confidence_interval_of_a_median_is_between_ranks(
    n: int, low: float | None, high: float | None
) -> None:
    assert median_interval([float(i) for i in range(1, n + 1)]) == Interval(low, high)


def test_a_dominating_detector_is_never_worse_and_sometimes_better() -> None:
    base = tallied([(0, ONLINE), (12, OFFLINE), (53, ONLINE)], [OUTAGE])

    def other(**changes: object) -> Measures:
        return msgspec.structs.replace(base, **changes)

    assert not dominates(base, base)
    assert dominates(other(td_p99=1.0), base)
    assert not dominates(other(td_p99=1.0, recovery_p50=4.0), base)
    assert not dominates(other(td_p99=None), base)
    assert dominates(base, other(recovery_p50=None))
    assert not dominates(other(td_p99=0.1, mistakes_per_pair_hour=0.1), base)


def test_the_overview_has_a_row_for_each_scenario() -> None:
    quick = tallied([(0, ONLINE), (11, OFFLINE), (51, ONLINE)], [OUTAGE])
    slow = tallied([(0, ONLINE), (15, OFFLINE), (60, ONLINE)], [OUTAGE])
    result = {"kill": {OURS: slow, "sentinel": quick}, "loss30": {OURS: slow, "sentinel": slow}}
    laid_out = quality.overview(result)
    assert "| kill     | 5.00/5.00 | 1.00/1.00 |" in laid_out
    assert laid_out.endswith("No worse than ours in all scenarios: sentinel.")
    assert quality.dominating(result["kill"]) == ["sentinel"]
    assert quality.dominating(result["loss30"]) == []
    assert "Dominated by: sentinel." in quality.lay_out("kill", result["kill"])


def test_tuning_prefers_few_mistakes_over_speed(monkeypatch: pytest.MonkeyPatch) -> None:
    tried = msgspec.structs.replace
    slow = tallied([(0, ONLINE), (15, OFFLINE), (60, ONLINE)], [OUTAGE])
    found = {3: tried(slow, mistakes=2), 5: slow, 8: tried(slow, td_p99=4.0), 11: slow, 15: slow, 20: slow}

    def run(_scenario: str, _seed: int, detector: str, _minutes: float, **setting: Any) -> Measures:
        return slow if detector == OURS else found[setting["setting"]["fall"]]

    monkeypatch.setattr(quality, "run", run)
    monkeypatch.setattr(quality, "SCENARIOS", ("kill",))
    monkeypatch.setattr(quality, "BASELINES", {"fall-rise": BASELINES["fall-rise"]})
    tuned = quality.tune(1, 1.0)
    assert tuned["fall-rise"] == {
        "best": "fall=8 rise=2 interval=0.5 timeout=0.5",
        "mistakes": 0.0,
        "td_p99_sum": 4.0,
    }
    faster = [f"fall-rise fall=8 rise={rise} interval=0.5 timeout=0.5" for rise in (2, 4)]
    assert tuned["dominating"] == {"kill": faster}


def test_unknown_names_are_errors() -> None:
    with pytest.raises(ValueError, match="unknown scenario 'rain', expected one of kill, "):
        quality.run("rain", 1, OURS)
    with pytest.raises(ValueError, match="unknown detector 'oracle', expected one of ours, "):
        quality.run("kill", 1, "oracle")


def test_the_best_settings_are_among_those_to_try() -> None:
    for name, baseline in BASELINES.items():
        assert dict(setting_of(name + BEST)) in [dict(each) for each in baseline.settings()]
    assert len(DETECTORS) == 1 + 2 * len(BASELINES)


def test_the_last_line_is_one_json_object() -> None:
    done = subprocess.run(
        [
            *(sys.executable, "-m", "bench.quality", "--seed", "2", "--scenario", "kill", "--minutes", "1"),
            *("--detector", OURS, "--detector", "fall-rise"),
        ],
        cwd=REPOSITORY,
        capture_output=True,
        text=True,
        timeout=120,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    result: dict[str, dict[str, dict[str, Any]]] = json.loads(done.stdout.splitlines()[-1])
    assert set(result) == {"kill"}
    assert set(result["kill"]) == {OURS, "fall-rise"}
    ours = result["kill"][OURS]
    assert ours["mistakes"] == 0
    assert ours["td_p99"] <= 1.1
    assert ours["recovery_p50"] < 4.0
    assert ours["dominates_ours"] is False
    wanted = {"td_p50", "td_p99", "mistakes_per_pair_hour", "recovery_p50", "flips_per_pair_hour"}
    assert all(wanted <= set(each) for each in result["kill"].values())
    again = quality.run("kill", 2, OURS, 1)
    assert again.td_p99 == ours["td_p99"]
