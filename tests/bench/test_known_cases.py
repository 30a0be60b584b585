"""Combinations of faults that earlier versions of the failure detector reported wrongly.

Each runs with several seeds, because the result depends on when packets arrive.
"""

import pytest

from bench.shared.simulator.invariants import Invariant
from bench.shared.simulator.script import NODES, Service
from bench.simulation.command import check, run
from bench.simulation.random_faults import Fault, FaultKind, end_of, random_faults
from raft_exporter.cluster.states import State

SEEDS = range(1, 4)

CASES = {
    "a paused sidecar continues after a member was cut off and reconnected": [
        Fault(kind=FaultKind.ISOLATE, nodes=("n1",), span=(5.0, 9.9)),
        Fault(kind=FaultKind.FREEZE_SIDECAR, nodes=("n2",), span=(9.75, 20.0)),
    ],
    "a process is frozen while its host loses packets": [
        Fault(kind=FaultKind.LOSS, nodes=("n1",), span=(4.0, 30.0)),
        Fault(kind=FaultKind.FREEZE, nodes=("n1",), span=(8.0, 17.0)),
    ],
    "a main loop hangs while its host loses packets": [
        Fault(kind=FaultKind.LOSS, nodes=("n1",), span=(4.0, 40.0)),
        Fault(kind=FaultKind.HANG, nodes=("n1",), span=(8.0, 30.0)),
    ],
    "a main loop hangs, then a link breaks": [
        Fault(kind=FaultKind.HANG, nodes=("n1",), span=(5.0, 40.0)),
        Fault(kind=FaultKind.CUT_LINK, nodes=("n1", "n2"), span=(9.0, 30.0)),
    ],
    "a main loop hangs, and the sidecars that hear its process stop": [
        Fault(kind=FaultKind.HANG, nodes=("n3",), span=(5.0, 55.0)),
        Fault(kind=FaultKind.KILL_SIDECAR, nodes=("n3",), span=(15.0, 55.0)),
        Fault(kind=FaultKind.KILL_SIDECAR, nodes=("n1",), span=(18.0, 45.0)),
        Fault(kind=FaultKind.KILL_SIDECAR, nodes=("n5",), span=(22.0, 25.0)),
    ],
    **{
        f"a sidecar without a store starts, {kind}": [
            Fault(kind=kind, nodes=("n3",), span=(5.0, 45.0)),
            Fault(kind=FaultKind.KILL_SIDECAR, nodes=("n3",), span=(10.0, 15.0)),
            Fault(kind=FaultKind.NO_STORE, nodes=()),
        ]
        for kind in (FaultKind.KILL, FaultKind.FREEZE)
    },
    "a frozen sidecar continues while a main loop hangs": [
        Fault(kind=FaultKind.HANG, nodes=("n2",), span=(5.77, 19.01)),
        Fault(kind=FaultKind.FREEZE_SIDECAR, nodes=("n3",), span=(5.63, 14.81)),
    ],
    "a member returns to the network after its process was frozen": [
        Fault(kind=FaultKind.FREEZE, nodes=("n2",), span=(4.82, 7.28)),
        Fault(kind=FaultKind.ISOLATE, nodes=("n2", "n3"), span=(10.14, 14.46)),
    ],
    "a link returns after a process was frozen": [
        Fault(kind=FaultKind.FREEZE, nodes=("n3",), span=(8.73, 17.01)),
        Fault(kind=FaultKind.CUT_ONE_WAY, nodes=("n3", "n4"), span=(7.26, 9.41)),
    ],
    "a host continues, but its process is frozen": [
        Fault(kind=FaultKind.PAUSE, nodes=("n3",), span=(4.1, 20.34)),
        Fault(kind=FaultKind.FREEZE, nodes=("n3",), span=(9.68, 30.46)),
    ],
    "the network returns while a process is frozen": [
        Fault(kind=FaultKind.ISOLATE, nodes=("n2", "n5"), span=(4.16, 8.29)),
        Fault(kind=FaultKind.FREEZE, nodes=("n2",), span=(4.32, 10.09)),
    ],
}


@pytest.mark.slow
@pytest.mark.parametrize("case", CASES)
def test_the_sidecars_report_the_truth(case):
    faults = CASES[case]
    violations = [violation for seed in SEEDS for violation in check(*run(seed, faults, end_of(faults)))]
    assert not violations


LONG_INCIDENTS = {
    "a host reboots beside a cut link": (640999, FaultKind.CUT_LINK, FaultKind.POWER_OFF),
    "such a reboot isolates the leader": (660332, FaultKind.CUT_LINK, FaultKind.POWER_OFF),
    "both ends of a cut link lose their sidecars": (660896, FaultKind.CUT_LINK, FaultKind.KILL_SIDECAR),
    "a hung voter loses power before its page": (660436, FaultKind.HANG, FaultKind.POWER_OFF),
    "the same with other faults": (660886, FaultKind.HANG, FaultKind.POWER_OFF),
    "the same while another voter is behind a firewall": (660330, FaultKind.HANG, FaultKind.FIREWALL),
    "the leader steps down while a voter does not follow": (670041, FaultKind.FIREWALL, FaultKind.POWER_OFF),
    "a sidecar continues behind a firewall": (670747, FaultKind.FIREWALL, FaultKind.FREEZE_SIDECAR),
    "only one sidecar sees a lost quorum end, for a moment": (671933, FaultKind.HANG, FaultKind.FIREWALL),
    "a hung voter reboots while the quorum is lost": (980249, FaultKind.HANG, FaultKind.POWER_OFF),
    "a hung leader reboots while the quorum is lost": (970323, FaultKind.HANG, FaultKind.POWER_OFF),
    "two sidecars blame each other after a reboot": (1000419, FaultKind.FIREWALL, FaultKind.POWER_OFF),
    "two sidecars blame each other, without the leader's": (980144, FaultKind.FIREWALL, FaultKind.CUT_LINK),
    "a firewall hides the leader and its sidecar": (1000451, FaultKind.FIREWALL),
    "the sidecar of a firewalled leader is frozen": (980318, FaultKind.FIREWALL, FaultKind.FREEZE_SIDECAR),
    "the sidecar of a firewalled leader is dead": (980207, FaultKind.FIREWALL, FaultKind.KILL_SIDECAR),
    "a new sidecar can't name the missing voter": (1010051, FaultKind.CUT_LINK, FaultKind.KILL_SIDECAR),
    "the other sidecars restart just before the page": (1030035, FaultKind.FIREWALL, FaultKind.POWER_OFF),
    "the same without the leader's sidecar": (960147, FaultKind.FIREWALL, FaultKind.KILL_SIDECAR),
    "the sidecar of a firewalled voter continues after an outage": (
        1060274,
        FaultKind.FREEZE_SIDECAR,
        FaultKind.FIREWALL,
    ),
    "a sidecar starts beside a dead node while a follower hangs": (
        1060414,
        FaultKind.KILL_SIDECAR,
        FaultKind.HANG,
    ),
    "a voter reboots beside a cut link, soon after an outage": (
        1080225,
        FaultKind.CUT_LINK,
        FaultKind.POWER_OFF,
    ),
    "only a new sidecar without a store sees a cut link": (1090570, FaultKind.CUT_LINK, FaultKind.NO_STORE),
    "the sidecar of a leader freezes just after the election": (
        1100235,
        FaultKind.FREEZE_SIDECAR,
        FaultKind.FIREWALL,
    ),
    "a sidecar that knows no members starts during an outage": (
        1140154,
        FaultKind.KILL_SIDECAR,
        FaultKind.NO_STORE,
    ),
    "a frozen leader continues as a follower": (1030565, FaultKind.PAUSE, FaultKind.NO_REPORTS),
    "a sidecar is paused while its leader loses power": (
        970124,
        FaultKind.FREEZE_SIDECAR,
        FaultKind.POWER_OFF,
    ),
    "a voter behind a firewall wins an election": (1010008, FaultKind.FIREWALL, FaultKind.HANG),
    "half of the sidecars find the quorum lost, and half at risk": (
        980156,
        FaultKind.HANG,
        FaultKind.FIREWALL,
    ),
}
"""The seed of each, and the faults that it must still have."""
KNOWN = {
    1030565: [Invariant.UNTRUE_MESSAGE],
    980249: [Invariant.WRONG_START],
    980318: [Invariant.WRONG_START],
    1060274: [Invariant.WRONG_START],
    # Without the leader's sidecar, only commits show that writes work, and a hung server sees none.
    660886: [Invariant.DISAGREEMENT] * 2,
    # A suspicion covers no proven page, so the page about a risk comes beside it.
    1030035: [Invariant.SECOND_NOTIFICATION],
    # RaftQuorumLost inhibits the page about one voter for so long that the page about two overtakes it.
    1080225: [Invariant.SECOND_NOTIFICATION],
    # A sidecar that was paused keeps RaftQuorumLost open, which inhibits that page until after the repair.
    970124: [Invariant.UNTRUE_MESSAGE, Invariant.LATE_NOTIFICATION],
}
"""These wrong messages need three faults or more. docs/development/measurements.md lists them."""


@pytest.mark.slow
@pytest.mark.parametrize("incident", LONG_INCIDENTS)
def test_a_long_incident_breaks_no_other_rule_than_the_known_ones(incident):
    seed, *kinds = LONG_INCIDENTS[incident]
    faults = random_faults(seed)
    assert {fault.kind for fault in faults}.issuperset(kinds)
    violations = check(*run(seed, faults, end_of(faults)))
    assert [each.invariant for each in violations] == KNOWN.get(seed, [])
    assert not any(each.is_harmful for each in violations)


@pytest.mark.slow
def test_the_wait_for_a_page_goes_on_after_both_ends_of_a_cut_link_were_isolated():
    faults = [
        Fault(FaultKind.CUT_LINK, ("n3", "n1"), (5.45, 137.83)),
        Fault(FaultKind.POWER_OFF, ("n2",), (42.47, 58.35)),
        Fault(FaultKind.THREE_VOTERS, ()),
    ]
    assert check(*run(1040294, faults, end_of(faults))) == []


@pytest.mark.slow
def test_all_sidecars_call_a_member_that_answers_again_recovering():
    frozen = Fault(kind=FaultKind.FREEZE, nodes=("n1",), span=(5.0, 20.0))
    for seed in SEEDS:
        states = run(seed, [frozen], until=30.0)[1].states
        reported = [
            [state for at, state, _ in states[node, "n1"] if at > 14] for node in NODES if node != "n1"
        ]
        assert reported == [[State.OFFLINE, State.RECOVERING, State.ONLINE]] * 4


@pytest.mark.slow
@pytest.mark.parametrize("restart", [FaultKind.POWER_OFF, FaultKind.KILL])
@pytest.mark.parametrize("rejects", [False, True])
@pytest.mark.parametrize("directions", [("in", "out"), ("in",)])
def test_a_voter_that_restarts_behind_a_firewall_gets_no_time_to_catch_up(restart, rejects, directions):
    faults = [
        Fault(FaultKind.FIREWALL, ("n3", "n1", "n2"), (5.0, 100.0), (Service.RAFT,), rejects, directions),
        Fault(restart, ("n3",), (8.5, 14.0)),
        Fault(FaultKind.WRITES, ()),
        Fault(FaultKind.THREE_VOTERS, ()),
    ]
    assert check(*run(1, faults, end_of(faults))) == []


@pytest.mark.slow
@pytest.mark.parametrize("rejects", [False, True])
def test_a_voter_that_works_behind_a_firewall_must_not_restart_while_another_one_hangs(rejects):
    ports = Service.RAFT, Service.SIDECAR
    faults = [
        Fault(FaultKind.HANG, ("n3",), (4.7, 27.0)),
        Fault(FaultKind.FIREWALL, ("n2", "n3", "n1"), (10.7, 43.4), ports, rejects, directions=("in",)),
        Fault(FaultKind.THREE_VOTERS, ()),
    ]
    # A known limit: if the firewall drops, n2 looks like a host without power to n1. Its restart then counts
    # as a repair, which does not wait until n3 has kept up after its hang. The quorum remains.
    known = [] if rejects else ["n1 about n2 after a dropout, 28.0 to 30.0 s"]
    assert [each.text for each in check(*run(1010008, faults, end_of(faults)))] == known


@pytest.mark.slow
@pytest.mark.parametrize("seed", [1120006, 1130626, 1120236])
def test_a_clock_that_jumps_ahead_neither_frees_a_reservation_nor_keeps_it(seed):
    faults = random_faults(seed)
    assert {FaultKind.CLOCK_STEP, FaultKind.MAINTENANCE} <= {fault.kind for fault in faults}
    assert check(*run(seed, faults, end_of(faults))) == []


@pytest.mark.slow
@pytest.mark.parametrize("seed", [1020749, 1020988], ids=["behind a firewall", "cut off"])
def test_a_sidecar_with_a_slow_clock_keeps_its_reservation_while_its_report_is_late(seed):
    faults = random_faults(seed)
    assert {FaultKind.CLOCK_BEHIND, FaultKind.SHARED_OVERRIDES} <= {fault.kind for fault in faults}
    assert check(*run(seed, faults, end_of(faults))) == []
