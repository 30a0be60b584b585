"""The calculations of bench.paging."""

import pytest

from bench.paging.pages import FAULTS, PHASES, Moments, split, verdict_of_most
from bench.shared.real_detectors import StateChange
from raft_exporter.cluster.states import State
from raft_exporter.health.checks import CHECKS

MOMENTS = Moments(fault=100.0, verdict=100.5, evidence=118.0, pending=120.0, firing=130.0, notified=136.0)


def test_a_phase_is_the_time_between_two_steps():
    spans = split(MOMENTS, hold=15.0)
    assert tuple(spans) == PHASES
    assert list(spans.values()) == pytest.approx([0.5, 15.0, 2.5, 2.0, 10.0, 6.0, 36.0])


def test_a_step_before_the_previous_one_takes_no_time():
    assert split(MOMENTS, hold=20.0)["scrape"] == 0


def test_detection_ends_when_most_sidecars_report_all_affected_nodes():
    def change(at: float, peer: str, state: State = State.OFFLINE) -> StateChange:
        return StateChange(at=at, peer=peer, state=state)

    reports = [
        [change(99, "n2"), change(102, "n2"), change(103, "n3")],
        [change(101, "n2"), change(101, "n3", State.SUSPECT), change(105, "n3")],
        [change(104, "n3")],
    ]
    assert verdict_of_most(reports, ["n2"], State.OFFLINE, since=100) == 102
    assert verdict_of_most(reports, ["n2", "n3"], State.OFFLINE, since=100) == 104


def test_each_page_belongs_to_a_health_check():
    alerts = {check.name: check.alert for check in CHECKS}
    for fault in FAULTS.values():
        assert {page.check: page.alert for page in fault.pages}.items() <= alerts.items()
