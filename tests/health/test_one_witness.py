"""Lost data and a second cluster page if one sidecar sees them. Only a repair ends that page."""

import pytest

from raft_exporter.cluster.evidence import ServerOpinion
from raft_exporter.cluster.history import Loss
from raft_exporter.health.problems.problem import Phase
from tests.health.alerts.raised import firing
from tests.health.sidecars import Sidecars


def lost_data():
    sidecars = Sidecars(5)
    sidecars["n2"].table.history.loss = Loss(sidecars.now, "n1", entries=70, is_witnessed=True)
    return sidecars.run(4), ("data_lost", "")


def second_cluster():
    """Of the cluster's servers, only n2 reports its cluster id."""
    sidecars = Sidecars(5)
    sidecars.evidence |= {"n2": [ServerOpinion(cluster_id="a")], "n3": [ServerOpinion(cluster_id="b")]}
    sidecars.deaf = {("n3", "n2")}
    return sidecars.run(30), ("two_clusters", "n3")


def is_open(sidecars, key):
    series = sidecars["n1"].series.get(key)
    return " ".join(key).strip() in firing(sidecars) and not series.has_ended


@pytest.mark.parametrize("fault", [lost_data, second_cluster])
def test_the_witness_pages_with_the_details_and_the_others_follow(fault):
    sidecars, key = fault()
    assert " ".join(key).strip() in firing(sidecars, ["n2"])
    assert sidecars.statuses() == {"critical"}
    assert is_open(sidecars.run(15), key)
    assert sidecars["n2"].series[key].weight.value > sidecars["n1"].series[key].weight.value


@pytest.mark.slow
@pytest.mark.parametrize("fault", [lost_data, second_cluster])
def test_the_death_of_the_witness_does_not_end_the_page(fault):
    sidecars, key = fault()
    sidecars.stopped = {"n2"}
    assert is_open(sidecars.run(70), key)
    (problem,) = (each for each in sidecars["n1"].active if each.key == key)
    assert problem.phase is Phase.UNVERIFIED


@pytest.mark.slow
@pytest.mark.parametrize("store", [True, False], ids=["store", "no store"])
@pytest.mark.parametrize("fault", [lost_data, second_cluster])
def test_the_restart_of_the_witness_does_not_end_the_page(fault, store):
    sidecars, key = fault()
    sidecars.run(15).restart("n2", store=store)
    assert all(is_open(sidecars.run(5), key) for _ in range(14))


def test_an_acceptance_ends_the_page_that_its_witness_has_forgotten():
    sidecars, key = lost_data()
    sidecars.run(15).restart("n2").run(10)
    assert accept(sidecars).run(4)["n1"].series[key].has_ended


def accept(sidecars):
    sidecars["n1"].table.history.accept(sidecars.now, "ann", "work", sidecars.now, announces=False)
    return sidecars


def test_an_acceptance_ends_the_page_while_its_witness_is_dead():
    sidecars, key = lost_data()
    sidecars.run(15).stopped = {"n2"}
    assert is_open(sidecars.run(6), key)
    assert accept(sidecars).run(12)["n1"].series[key].has_ended
    assert sidecars.statuses() == {"ok"}


def test_an_acceptance_from_before_the_loss_does_not_end_the_page_of_a_dead_witness():
    sidecars = accept(Sidecars()).run(4)
    sidecars["n2"].table.history.loss = Loss(sidecars.now, "n1", entries=70, is_witnessed=True)
    sidecars.run(20).stopped = {"n2"}
    assert is_open(sidecars.run(8), ("data_lost", ""))


@pytest.mark.slow
@pytest.mark.parametrize("loss", ["the API of the witness", "the sidecar in the other cluster"])
def test_a_second_cluster_that_is_no_longer_seen_has_not_ended(loss):
    sidecars, key = second_cluster()
    if loss == "the API of the witness":
        sidecars.status["n2"] = None
    else:
        sidecars.stopped = {"n3"}
    assert is_open(sidecars.run(40), key)
