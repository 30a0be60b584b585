"""Leaders that hand over within seconds, without a time in which the cluster has none."""

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import ServerOpinion
from raft_exporter.config.profiles import profile_of
from tests.health.restarts import sent, waiting


def hand_over(sidecars, times, every):
    found = set()
    for term in range(4, 4 + times):
        sidecars.leader = f"n{term % 3 + 1}"
        sidecars.status = sidecars.answers_with = {node: {"term": term} for node in sidecars.stories}
        found |= sent(sidecars, every)
    return found


@pytest.mark.parametrize(("system", "every"), [("consul", 1), ("vault", 4)])
def test_they_page_until_a_leader_lasts(system, every):
    sidecars = waiting()
    sidecars.writes = True
    for story in sidecars.stories.values():
        story.sidecar = replace(story.sidecar, profile=profile_of(system))
    hand_over(sidecars, 28 // every, every)
    assert sidecars.answers() == {("n2", True, "no_leader")}
    series = sidecars["n1"].series
    assert [each.problem.cause.name for each in series.values()] == ["recurring"]
    assert "no_leader" not in sidecars.run(8)["n1"].names()


@pytest.mark.parametrize(("times", "every"), [(5, 5), (10, 1), (7, 7)])
def test_a_few_handovers_and_leaders_that_last_do_not_page(times, every):
    sidecars = waiting()
    assert "no_leader" not in hand_over(sidecars, times, every) | sent(sidecars, 10)


def test_leaders_that_do_not_become_active_end_no_outage():
    sidecars, firing = waiting(), []
    sidecars.status = {node: {"standby": True} for node in sidecars.stories}
    for turn in range(4):
        sidecars.leader = ""
        sidecars.run(2).leader = f"n{turn % 2 + 1}"
        firing += ["no_leader" in sidecars.run(1)["n3"].names() for _ in range(7)]
    assert set(firing[7:]) == {True}
    sidecars.status = {node: {} for node in sidecars.stories}
    assert "no_leader" not in sidecars.run(5)["n3"].names()


def test_one_new_leader_that_serves_no_requests_is_only_unresponsive():
    sidecars = waiting()
    sidecars.leader = ""
    sidecars.run(2).leader = "n2"
    fails = ServerOpinion(cannot_forward=True, requests_fail=True)
    sidecars.evidence |= {"n1": [fails], "n3": [fails]}
    found = {name for _ in range(60) for name in sidecars.run(1)["n3"].names()}
    assert found & {"no_leader", "leader_unresponsive n2"} == {"leader_unresponsive n2"}


@pytest.mark.parametrize(("named_for", "leader_reports"), [(3, True), (3, False), (19, True)])
def test_a_new_leader_that_the_followers_lose_briefly_is_only_unresponsive(named_for, leader_reports):
    sidecars = waiting()
    sidecars.leader = ""
    sidecars.run(1).leader = "n2"
    if not leader_reports:
        sidecars.stopped.add("n2")
    fails = ServerOpinion(cannot_forward=True, requests_fail=True)
    sidecars.evidence |= {"n1": [fails], "n3": [fails]}
    sidecars.run(named_for).leader = ""
    sidecars.run(3).leader = "n2"
    found = {name for _ in range(60) for name in sidecars.run(1)["n3"].names()}
    assert found & {"no_leader", "leader_unresponsive n2"} == {"leader_unresponsive n2"}


def test_the_sidecar_of_a_server_that_is_stopped_meanwhile_does_not_keep_the_problem():
    sidecars = waiting()
    hand_over(sidecars, 24, 1)
    assert "no_leader" in sidecars["n3"].names()
    sidecars.dead = {"n3"}
    assert "no_leader" not in sidecars.run(23)["n3"].names()
