"""One sidecar with wrong evidence about the members does not page, because the others contradict it."""

import pytest

from raft_exporter.cluster.evidence import Configuration
from tests.cluster.story import N1, N4, N5, refused
from tests.health.alerts.raised import firing
from tests.health.hosts import DOWN, GONE, NODES, Hosts
from tests.health.sidecars import Sidecars


def series(sidecars):
    return {key for story in sidecars.stories.values() for key in story.series}


@pytest.mark.parametrize("view", [DOWN, GONE], ids=["down", "gone"])
@pytest.mark.parametrize("wrong", ["n1", "n3"], ids=["beside the leader", "beside a follower"])
def test_a_sidecar_that_calls_healthy_voters_down_raises_nothing(wrong, view):
    views = {node: view for node in NODES if node != wrong}
    hosts = Hosts().run(120, own={wrong: {"views": views}})
    assert [hosts.alerts(node) for node in NODES] == [[], [], []]


def test_a_sidecar_whose_probes_have_always_gone_to_closed_ports_raises_nothing():
    sidecars = Sidecars()
    sidecars.block("n3", refused, ways=["out"])
    assert series(sidecars.restart("n3").run(45)) == set()


def test_the_sidecar_of_the_leader_does_not_page_for_voters_that_only_it_lists():
    sidecars = Sidecars()
    sidecars.evidence["n1"] = [Configuration((N1, N4, N5)), refused("n4"), refused("n5")]
    assert firing(sidecars.run(45)) == set()


def test_a_sidecar_with_other_voters_and_a_higher_term_neither_pages_nor_hides_a_dead_voter():
    wrong = {"n2": {"views": {"n4": DOWN, "n5": DOWN}, "term": 9}}
    hosts = Hosts().run(120, own=wrong)
    assert [hosts.alerts(node) for node in NODES] == [[], [], []]
    hosts.run(20, own=wrong, views={"n3": DOWN})
    assert hosts.alerts() == [("quorum_at_risk", "", ("n3",), False)]
