"""Tests of the schedule of a campaign. They need no cluster."""

from collections import Counter

from lab.raftnodes.fault_kinds import NODE_FAULTS, SIDECAR_FAULTS, Kind, planned_round

ROUNDS = [planned_round(1, number) for number in range(1, 201)]


def test_the_same_seed_and_number_give_the_same_round() -> None:
    assert planned_round(1, 7) == planned_round(1, 7)
    assert planned_round(1, 7) != planned_round(2, 7)
    assert planned_round(1, 7) != planned_round(1, 8)


def test_all_kinds_of_faults_occur_alone_and_combined() -> None:
    assert Counter(map(len, ROUNDS)).keys() == {1, 2, 3}
    assert {fault.kind for faults in ROUNDS for fault in faults} == set(Kind)


def test_a_process_has_at_most_one_fault_in_a_round() -> None:
    for faults in ROUNDS:
        for group in (NODE_FAULTS, SIDECAR_FAULTS):
            targets = [fault.target for fault in faults if fault.kind in group]
            assert len(targets) == len(set(targets))


def test_a_removed_member_is_added_again_after_all_other_faults() -> None:
    removals = [(fault, faults) for faults in ROUNDS for fault in faults if fault.kind is Kind.REMOVAL]
    assert removals
    assert all(fault.end >= max(each.end for each in faults) for fault, faults in removals)


def test_an_hour_has_at_least_three_hundred_faults() -> None:
    seconds = sum(max(fault.end for fault in faults) + 10 for faults in ROUNDS)
    assert sum(map(len, ROUNDS)) / seconds * 3600 > 300
