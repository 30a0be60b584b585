"""The start of a problem, after a restart of the sidecar."""

import pytest

from raft_exporter.cluster.evidence import MembersNamed
from raft_exporter.cluster.state import ClusterState
from tests.health.sidecars import Sidecars


def ages(cluster):
    health = cluster.view("n1").health
    return {each.check: each.since_seconds for each in (*health.checks, *health.confirming)}


def with_dead_n2(seconds=90):
    cluster = Sidecars()
    cluster.dead.add("n2")
    return cluster.run(seconds)


def restart(cluster, down_for=10):
    cluster.stopped.add("n1")
    return cluster.run(down_for).restart("n1", store=True)


@pytest.mark.parametrize("restarts", [1, 2])
def test_a_problem_keeps_its_start(restarts):
    cluster = with_dead_n2()
    before, at = ages(cluster), cluster.now
    assert before.keys() == {"peer_offline", "quorum_at_risk"}
    for _ in range(restarts):
        restart(cluster)
    for seconds in (5, 40):
        cluster.run(seconds)
        assert ages(cluster) == {check: age + cluster.now - at for check, age in before.items()}


@pytest.mark.slow
def test_the_duration_of_a_solved_problem_includes_the_time_before_the_restart():
    cluster = restart(with_dead_n2()).run(40)
    cluster.dead.clear()
    cluster.run(20)
    (ended,) = (each for _, found in cluster.events["n1"] for each in found if each.peer == "n2")
    assert ended.resolved_at - ended.since > 130


def test_a_problem_that_returns_later_has_a_new_start():
    cluster = restart(with_dead_n2())
    cluster.dead.clear()
    cluster.run(40).dead.add("n2")
    assert max(ages(cluster.run(30)).values()) == 31


def test_a_problem_goes_on_while_no_sidecar_runs():
    cluster = with_dead_n2(6)
    cluster.stopped |= {"n2", "n3"}
    assert ages(restart(cluster, 60).run(6)) == {"quorum_at_risk": 73, "peer_offline": 73}


def test_a_sidecar_whose_server_names_no_members_gets_the_outage_from_the_others():
    cluster = Sidecars().run(30)
    cluster.dead, cluster.leader = {"n1", "n2"}, ""
    cluster.run(40)
    (before,) = (each for each in cluster["n3"].active if each.check.name == "quorum_lost")
    cluster.restart("n3")
    cluster["n3"].table = ClusterState(cluster["n3"].table.thresholds, (), cluster.now)
    cluster["n3"].take(MembersNamed("n3", cluster.servers[:3]))
    cluster.run(5)
    (after,) = (each for each in cluster["n3"].active if each.check.name == "quorum_lost")
    assert (after.since, cluster.statuses()) == (before.since, {"critical"})


def test_an_introduction_does_not_replace_what_the_server_has_said():
    cluster = Sidecars()
    cluster["n3"].take(MembersNamed("n4", cluster.servers))
    assert (cluster["n3"].table.node.id, set(cluster["n3"].table.members)) == ("n3", {"n1", "n2", "n3"})
