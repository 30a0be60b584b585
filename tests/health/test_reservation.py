"""A maintenance is a reservation, although each override stays at its sidecar."""

from itertools import permutations

import pytest

from raft_exporter.health.maintenance import Maintenance
from tests.cluster.story import probe, unreachable
from tests.health.sidecars import Sidecars


def all_reserved(sidecars, seconds):
    """Return each member that may begin at any moment of some seconds."""
    return {peer for _ in range(2 * seconds) for peer in sidecars.run(0.5).reserved()}


def test_one_maintenance_is_reserved_within_seconds_and_blocks_the_other_members():
    sidecars = Sidecars()
    assert "not in maintenance" in sidecars.advice("n2", "n2").not_reserved
    sidecars.maintain("n2")
    assert sidecars.reserved() == set()
    assert sidecars.run(4).reserved() == sidecars.released() == {"n2"}
    assert sidecars.advice("n3", "n3").reasons == (
        "n2 has a mute at another sidecar. Clear it there, or wait until it expires.",
    )


@pytest.mark.parametrize("pause", [0, 1, 2, 2.5, 5])
@pytest.mark.parametrize("clocks", list(permutations((0, -8, -3600))))
def test_of_three_maintenances_exactly_one_begins_whatever_the_clocks_say(pause, clocks):
    sidecars, began = Sidecars(), set()
    for node, clock in zip(("n1", "n2", "n3"), clocks, strict=True):
        sidecars.maintain(node, set_at=10_000 + sidecars.now + clock)
        began |= all_reserved(sidecars, int(pause)) | sidecars.run(pause % 1).reserved()
    (first,) = began | all_reserved(sidecars, 6)
    sidecars[first].table.overrides.clear()
    (second,) = all_reserved(sidecars, 6)
    assert second != first


def test_sidecars_that_each_chose_their_own_member_find_one():
    sidecars = Sidecars()
    sidecars.deaf = set(permutations(sidecars.stories, 2))
    for node in sidecars.stories:
        sidecars.maintain(node)
    assert all_reserved(sidecars, 6) == set()
    assert "n2 and n3" in sidecars.advice("n1", "n1").not_reserved
    sidecars.deaf = set()
    assert len(all_reserved(sidecars, 6)) == 1


def test_two_sidecars_that_do_not_reach_each_other_do_not_both_begin():
    sidecars = Sidecars()
    sidecars.deaf = {("n2", "n3"), ("n3", "n2")}
    sidecars.maintain("n2")
    sidecars.maintain("n3")
    assert all_reserved(sidecars, 10) == {"n2"}


def test_a_sidecar_that_restarts_keeps_to_the_reservation_of_the_others():
    sidecars = Sidecars()
    sidecars.maintain("n2")
    sidecars.run(5).maintain("n3", set_at=0)
    sidecars.run(2)["n1"].health.maintenance = Maintenance()
    assert all_reserved(sidecars, 10) == {"n2"}


def test_a_reservation_outlasts_its_sidecar_and_ends_when_the_member_is_back():
    """After a reboot, its sidecar has the stored override, but has never seen the member down."""
    sidecars = Sidecars()
    sidecars.maintain("n2")
    sidecars.run(5).maintain("n3")
    sidecars.dead, sidecars.stopped = {"n2"}, {"n2"}
    assert all_reserved(sidecars, 20) == set()
    sidecars.dead, sidecars.stopped = set(), set()
    assert "n3" not in all_reserved(sidecars, 20)
    assert sidecars.run(20).reserved() == {"n3"}


@pytest.mark.parametrize("new_ip", [True, False], ids=["a new pod", "lost packets"])
def test_a_short_interruption_ends_a_reservation_only_with_a_new_ip_address(new_ip):
    sidecars = Sidecars()
    sidecars.maintain("n2")
    sidecars.run(5).maintain("n3")
    for node in ("n1", "n3"):
        sidecars[node].take(unreachable("n2"), probe("n2", new_ip=new_ip))
    assert sidecars.run(45).reserved() == {"n3" if new_ip else "n2"}
