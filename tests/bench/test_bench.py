import pytest

from bench.detection import command as detection
from bench.detection.faults import FAULTS
from bench.shared.real_detectors import StateChange, state_changes
from bench.shared.summary import Spread, percentile, ratio, spread, table
from lab.programs import find
from raft_exporter.cluster.states import State
from tests.bench.commands import last_line

LOG = """\
ts=2026-11-20T10:00:00.250Z level=info logger=raft_exporter.sidecar msg=serving urls=http://127.0.0.1:1
ts=2026-11-20T10:00:01.500Z level=info logger=raft_exporter.sidecar msg="member state changed" \
peer=n2 before=unknown after=online reason=fresh
ts=2026-11-20T10:00:02.750Z level=info logger=raft_exporter.sidecar msg="member state changed" \
peer=n2 before=online after=suspect reason=refused
ts=2026-11-20T10:00:03.000Z level=info logger=raft_exporter.sidecar msg="member state changed" \
peer=n2 before=suspect after=off"""
TEN_O_CLOCK = 1795168800.0


def reports(**reported: list[tuple[float, str, State]]) -> dict[str, list[StateChange]]:
    return {
        sidecar: [StateChange(at=at, peer=peer, state=state) for at, peer, state in states]
        for sidecar, states in reported.items()
    }


@pytest.mark.parametrize(
    ("count", "fraction", "expected"),
    [(20, 0.5, 10), (20, 0.9, 18), (20, 0.99, 20), (20, 1.0, 20), (1, 0.5, 1), (2, 0.5, 1), (200, 0.99, 198)],
)
def test_a_percentile_is_the_nearest_rank(count, fraction, expected):
    assert percentile([float(value) for value in range(1, count + 1)], fraction) == expected


def test_a_percentile_needs_values():
    assert percentile([], 0.5) is None


def test_a_miss_counts_as_infinitely_late():
    delays = [None, *[float(value) for value in range(9, 0, -1)]]
    assert spread(delays) == Spread(n=10, detected=9, p50=5.0, p90=9.0, p99=None, max=None)


@pytest.mark.parametrize(
    ("one", "other", "expected"), [(1.0, 4.0, 0.25), (None, 4.0, None), (1.0, None, None), (1.0, 0.0, None)]
)
def test_a_ratio_needs_both_values(one, other, expected):
    assert ratio(one, other) == expected


def test_a_table_is_markdown_with_numbers_aligned_to_the_right():
    assert table(["what", "n"], [["a", "1"], ["long one", "1000"]]).splitlines() == [
        "| what     |    n |",
        "| -------- | ---: |",
        "| a        |    1 |",
        "| long one | 1000 |",
    ]


def test_incomplete_log_lines_are_ignored():
    assert list(state_changes(LOG)) == [
        StateChange(at=TEN_O_CLOCK + 1.5, peer="n2", state=State.ONLINE),
        StateChange(at=TEN_O_CLOCK + 2.75, peer="n2", state=State.SUSPECT),
    ]
    assert list(state_changes("")) == []


def test_delays_are_those_of_the_first_correct_report_of_each_detector():
    reported = reports(
        n1=[(99.0, "n3", State.OFFLINE), (100.5, "n3", State.SUSPECT), (101.0, "n3", State.OFFLINE)],
        n2=[(100.25, "n3", State.SUSPECT), (100.25, "n1", State.OFFLINE), (102.0, "n3", State.OFFLINE)],
        n3=[(100.75, "n3", State.OFFLINE)],
    )
    delays = detection.delays_of(FAULTS["kill"], "n3", 100.0, reported, probe_at=100.125, raft_at=None)
    assert delays == {
        "sidecar_first": 1.0,
        "sidecar_last": 2.0,
        "sidecar_own": 0.75,
        "sidecar_suspect": 0.25,
        "native_probe": 0.125,
        "raft": None,
    }
    assert set(delays) == set(detection.DETECTORS)


def test_the_last_sidecar_has_a_delay_only_if_all_reported():
    reported = reports(n1=[(101.0, "n3", State.STALLED)], n2=[(101.0, "n3", State.SUSPECT)], n3=[])
    delays = detection.delays_of(FAULTS["stall-follower"], "n3", 100.0, reported, probe_at=None, raft_at=None)
    assert delays["sidecar_first"] == 1.0
    assert delays["sidecar_last"] is None


def test_a_report_after_the_cutoff_is_a_miss():
    reported = reports(n1=[(106.5, "n3", State.OFFLINE)], n2=[], n3=[])
    delays = detection.delays_of(FAULTS["kill"], "n3", 100.0, reported, probe_at=105.5, raft_at=106.5)
    assert (delays["sidecar_first"], delays["native_probe"], delays["raft"]) == (None, 5.5, None)


@pytest.mark.parametrize(
    ("fault", "peer", "state", "false"),
    [
        ("kill", "n3", State.SUSPECT, False),
        ("kill", "n3", State.OFFLINE, False),
        ("kill", "n3", State.STALLED, True),
        ("kill", "n2", State.SUSPECT, True),
        ("kill", "n2", State.ONLINE, False),
        ("freeze-10s", "n3", State.OFFLINE, False),
        ("stall-leader", "n3", State.OFFLINE, True),
        ("stall-leader", "n2", State.UNKNOWN, False),
    ],
)
def test_false_reports_are_wrong_states_and_faults_of_other_members(fault, peer, state, false):
    mistakes = detection.mistakes_of(FAULTS[fault], "n3", reports(n1=[(101.0, peer, state)]))
    assert mistakes == ((f"n1 reports {peer} as {state}",) if false else ())


def test_the_summary_has_each_fault_and_detector():
    def delays(first: float, raft: float | None) -> dict[str, float | None]:
        return dict.fromkeys(detection.DETECTORS, first) | {"raft": raft}

    trials = [
        detection.Trial(fault="freeze-10s", delays=delays(1.0, 10.0), mistakes=()),
        detection.Trial(fault="stall-leader", delays=delays(2.0, None), mistakes=()),
        detection.Trial(fault="freeze-10s", delays=delays(3.0, 12.0), mistakes=()),
    ]
    summed = detection.summary(trials)
    assert summed["freeze-10s"]["sidecar_first"] == Spread(
        n=2, detected=2, p50=1.0, p90=3.0, p99=3.0, max=3.0
    )
    assert detection.ratios(summed) == {"freeze-10s": 0.1, "stall-leader": None}
    laid_out = detection.lay_out(summed)
    assert "| stall-leader: hashicorp/raft's own observation" in laid_out
    assert "> 6 |" in laid_out


@pytest.mark.slow
def test_detection_ends_with_one_json_object():
    find("raftnode")
    result = last_line("detection", "--n", "1", "--fault", "kill")
    kill = result["kill"]
    assert set(kill) == set(detection.DETECTORS)
    assert all(of["n"] == 1 for of in kill.values())
    assert kill["sidecar_last"]["detected"] == 1
    assert kill["raft"]["detected"] == 1
    assert result["ratios"]["kill"] > 0
    assert result["false_reports"] == {"kill": 0}
