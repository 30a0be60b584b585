"""A server has started with a ``peers.json`` that has a wrong id, so its own Raft configuration lacks it."""

from raft_exporter.cluster.evidence import Configuration, Server
from raft_exporter.health.advice.recovery import Remedy
from raft_exporter.views.recovery import advice
from tests.cluster.story import N1, N2, N3, examples, names_all
from tests.health.restarts import problem
from tests.health.sidecars import Sidecars

WRONG = Configuration((Server("typo", N1.address),))


def recovered(*dead, configuration=WRONG, hosts_are_off=False):
    sidecars = Sidecars()
    sidecars.dead, sidecars.leader = set(dead), ""
    sidecars.stopped = set(dead) if hosts_are_off else set()
    sidecars.run(2).evidence["n1"] = [configuration]
    return sidecars.run(20)


def page(sidecars, at):
    found = sidecars[at].series["quorum_lost", ""].problem
    return f"{found.title} {found.text} {found.step}"


def test_each_sidecar_names_the_server_and_does_not_count_it():
    sidecars = recovered("n3")
    for node in ("n1", "n2"):
        words = "n1 is not in its own Raft configuration", "n3 is down", "and has 1", "peers.json"
        assert names_all(page(sidecars, node), *words)


def test_the_only_remaining_server_promises_no_quorum_after_one_return():
    text = page(recovered("n2", "n3", hosts_are_off=True), "n1")
    assert names_all(text, "n1 is not in its own Raft configuration", "2 of them must return")


def test_the_plan_does_not_count_it_among_the_running_voters():
    sidecars = recovered("n3")
    for node in ("n1", "n2"):
        plan = sidecars.plan(node, "n3")
        assert (plan.remedy, plan.missing_voters) == (Remedy.RECOVER, 1)
        assert [each.id for each in plan.voters] == ["n1", "n2"]


def test_a_configuration_that_is_only_older_makes_no_server_unlisted():
    sidecars = recovered("n3", configuration=Configuration((N1,)))
    plan = sidecars.plan("n2", "n3")
    assert plan.remedy is Remedy.REPAIR
    assert names_all(
        advice(plan, sidecars.view("n2").node)[1][1], "not part of stable configuration", "start n3"
    )


def test_it_counts_again_when_a_leader_has_corrected_its_configuration():
    sidecars = recovered("n3")
    sidecars.evidence["n1"] = [Configuration(sidecars.servers[:3])]
    sidecars.dead, sidecars.leader = set(), "n2"
    assert sidecars.run(30).answers() == {("n2", True)}


@examples(
    "servers, title",
    {
        "a wrong id": (WRONG.servers, "n1 is not in its own Raft configuration."),
        "a removal": ((N2, N3), "n1 is running, but is not a member of the cluster."),
    },
)
def test_a_server_that_keeps_the_configuration_under_a_leader_is_not_called_removed(servers, title):
    sidecars = Sidecars()
    sidecars.leader, sidecars.evidence["n1"] = "n2", [Configuration(servers)]
    assert problem(sidecars.run(63)["n1"], "node_removed", "n1").title == title
