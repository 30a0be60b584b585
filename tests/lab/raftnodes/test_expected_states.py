"""Tests of the states that the campaign expects. They need no cluster."""

import pytest

from lab.raftnodes.expected_states import ABSENT, ANY, NOT_OFFLINE, World, expected
from lab.raftnodes.fault_kinds import Fault, Kind


def states(reporter: str, member: str, *faults: tuple[Kind, str, str], age: float = 1.0) -> frozenset[str]:
    world = World([Fault(kind, host, other, 0.0) for kind, host, other in faults], age)
    return expected(world, reporter, member).states


KILL = (Kind.KILL, "n1", "")
FREEZE = (Kind.FREEZE, "n1", "")
HUNG = (Kind.HUNG_STORE, "n1", "")
ISOLATION = (Kind.ISOLATION, "n1", "")
POWER_OFF = (Kind.POWER_OFF, "n1", "")
LOSS = (Kind.LOSS, "n1", "")
CUT = (Kind.BROKEN_LINK, "n1", "n2")
ONE_WAY = (Kind.ONE_WAY_CUT, "n1", "n2")
PARTITION = (Kind.PARTITION, "n1", "n2")


@pytest.mark.parametrize(
    ("reporter", "faults", "state"),
    [
        ("n2", [], "online"),
        ("n2", [KILL], "offline"),
        ("n1", [KILL], "offline"),
        ("n2", [FREEZE], "stalled"),
        ("n1", [FREEZE], "stalled"),
        ("n2", [HUNG], "stalled"),
        ("n2", [ISOLATION], "offline"),
        ("n1", [ISOLATION], "online"),
        ("n2", [POWER_OFF], "offline"),
        ("n2", [CUT], "asymmetric"),
        ("n2", [ONE_WAY], "asymmetric"),
        ("n3", [CUT], "online"),
        ("n3", [PARTITION], "offline"),
        ("n2", [(Kind.CLOCK_STEP, "n2", "")], "online"),
        ("n2", [(Kind.FULL_DISK, "n2", "")], "online"),
        ("n2", [(Kind.REMOVAL, "n1", "")], ABSENT),
    ],
)
def test_a_sidecar_that_can_know_the_state_of_n1_must_report_it(
    reporter: str, faults: list[tuple[Kind, str, str]], state: str
) -> None:
    assert states(reporter, "n1", *faults) == {state}


@pytest.mark.parametrize(
    ("reporter", "faults"),
    [
        ("n2", [LOSS]),
        ("n2", [(Kind.SIDECAR_FREEZE, "n2", "")]),
        ("n2", [(Kind.NO_DNS, "n2", "")]),
        ("n2", [PARTITION]),
        ("n2", [HUNG, CUT]),
        ("n2", [FREEZE, CUT]),
    ],
)
def test_a_sidecar_that_cannot_know_the_state_of_n1_may_not_report_it_as_offline(
    reporter: str, faults: list[tuple[Kind, str, str]]
) -> None:
    assert states(reporter, "n1", *faults) == NOT_OFFLINE


def test_an_isolated_node_reports_the_majority_as_unknown() -> None:
    assert states("n1", "n3", PARTITION) == {"unknown"}


def test_a_frozen_node_may_be_offline_after_ten_seconds() -> None:
    assert states("n2", "n1", FREEZE, age=8) == {"stalled"}
    assert states("n2", "n1", FREEZE, age=10) == {"stalled", "offline"}


def test_a_node_that_continues_may_count_an_old_heartbeat_of_its_leader() -> None:
    faults = [Fault(Kind.FREEZE, "n1", "", 0.0, 8.0), Fault(Kind.BROKEN_LINK, "n1", "n2", 0.0)]
    assert "online" in expected(World(faults, 8.0), "n1", "n2").states
    assert expected(World(faults, 9.5), "n1", "n2").states == {"asymmetric"}
    assert expected(World(faults, 8.0), "n2", "n1").states == {"asymmetric"}


def test_packet_loss_adds_only_suspect_to_the_states_of_a_frozen_node() -> None:
    assert states("n2", "n1", FREEZE, LOSS) == {"stalled", "suspect"}


def test_a_node_whose_port_is_rejected_may_be_in_any_state() -> None:
    rejected = (Kind.REJECTED_PORT, "n1", "")
    assert states("n2", "n1", rejected) == ANY
    assert states("n2", "n1", rejected, ONE_WAY) == ANY
    assert states("n2", "n1", rejected, PARTITION, ONE_WAY) == ANY


def test_a_hanging_store_without_writes_is_not_necessarily_stalled() -> None:
    killed = [(Kind.KILL, each, "") for each in ("n3", "n4", "n5")]
    assert "online" in states("n2", "n1", HUNG, *killed)


@pytest.mark.parametrize(("at", "must_know"), [(5.0, False), (18.0, False), (18.3, True)])
def test_a_node_learns_of_a_removal_when_the_leader_sends_entries_again(at, must_know):
    faults = [Fault(Kind.ONE_WAY_CUT, "n4", "n3", 1.0, 8.0), Fault(Kind.REMOVAL, "n2", "", 4.0, 30.0)]
    assert (expected(World(faults, at), "n4", "n2").states == {ABSENT}) is must_know
    assert expected(World(faults, at), "n5", "n2").states == {ABSENT}
