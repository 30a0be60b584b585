"""An answer at the address of a member is not yet that member. n1 is the node of this sidecar."""

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.addresses import at_loopback, differ
from raft_exporter.cluster.evidence import (
    Configuration,
    OtherReport,
    Outcome,
    ReportedRoster,
    Role,
    Seat,
    Server,
    ServerOpinion,
    StatusLost,
)
from raft_exporter.cluster.history import Loss
from raft_exporter.cluster.states import State
from raft_exporter.health.problems.problem import Phase
from tests.cluster.story import (
    N1,
    N2,
    N3,
    Story,
    answered,
    examples,
    greeted,
    names_all,
    probe,
    refused,
    report,
    row,
    status,
    unreachable,
)
from tests.health.checks.stories import ALL, TWO, advice, causes, healthy, leading

ALONE = Configuration((replace(N3, id="x"),))


def of_n3(reporter="n3", **more):
    return report(reporter, row(reporter, heartbeat=0.1), **({"address": N3.address} | more))


@pytest.mark.parametrize(
    ("addresses", "found"),
    [
        (["127.0.0.1:1", "10.0.0.2:1"], {"0"}),
        (["[::1]:1", "vault-1.vault:1", "LocalHost:1"], {"0", "2"}),
        (["127.0.0.1:1", "127.0.0.2:1", "localhost:2"], set()),
        (["127.0.0.1:1", ""], set()),
        (["10.0.0.1:1", "10.0.0.2:1"], set()),
    ],
)
def test_a_loopback_address_is_wrong_only_beside_real_ones(addresses, found):
    assert at_loopback(Server(str(number), each) for number, each in enumerate(addresses)) == found


@pytest.mark.parametrize(
    ("address", "other", "different"),
    [
        ("10.0.0.1:1", "10.0.0.2:1", True),
        ("10.0.0.1:1", "10.0.0.1:2", True),
        ("a:1", "b:1", True),
        ("A:1", "a:1", False),
        ("a:1", "10.0.0.1:1", False),
        ("[::1]:1", "[0::1]:1", False),
        ("0.0.0.0:1", "10.0.0.1:1", False),
        ("10.0.0.1:1", "", False),
    ],
)
def test_addresses_differ_only_if_that_is_certain(address, other, different):
    assert differ(address, other) is different


def test_the_answer_of_this_host_is_not_that_of_a_member_at_a_loopback_address():
    story = Story(N1, N2, Server("n3", "127.0.0.1:7000"))
    story.run(80.0, leading(), greeted("n1"), greeted("n2"), greeted("n3"))
    assert story.state("n3") == "unknown"
    assert causes(story) == {"peer_unreachable n3": "loopback"}
    assert not advice(story, "n2").safe


def test_heartbeats_that_another_node_answers_are_no_sign_of_life():
    story = Story()
    story.run(80.0, leading(), *TWO, probe("n3", Outcome.BAD_ANSWER, other_id="x"), answered("n3"))
    assert story.state("n3") == "offline"
    assert names_all(story.summaries()[1], "n3", "id x")


@examples(
    "evidence",
    {
        "another id of the cluster": [ServerOpinion(cluster_id="a"), of_n3(cluster_id="b")],
        "another id of the node": [OtherReport("n3", of_n3("x", leader="x", configuration=ALONE))],
        "the same id": [of_n3(leader="n3", configuration=Configuration((N3,)))],
    },
)
def test_a_second_cluster_is_critical_whatever_answers_at_its_port(evidence):
    story = healthy()
    story.run(15.0, leading(), *ALL, *evidence)
    assert story.state("n3") == "online", "the members also disagree for a moment when the leader leaves"
    story.run(50.0, leading(), *ALL, *evidence)
    assert causes(story) == {
        "two_clusters n3": None,
        "quorum_at_risk": "other_cluster",
        "peer_offline n3": "other_cluster",
    }
    story.run(65.0, leading(), *ALL, of_n3())
    assert causes(story) == {}


@examples(
    "evidence",
    {
        "it is behind, and follows the same leader": of_n3(
            leader=N1.address, configuration=Configuration((N2, N3))
        ),
        "it has another leader of this cluster": of_n3(
            leader="n2", configuration=Configuration((N1, N2, N3))
        ),
        "its sidecar does not know the id of the cluster": of_n3(),
        "a neighbour on its host": OtherReport("n3", of_n3("x", address="10.0.0.3:4647", leader="x")),
        "its sidecar knows only addresses": OtherReport(
            "n3", of_n3(N3.address, leader="x", configuration=ALONE)
        ),
        "its sidecar remembers an old id": OtherReport("n3", of_n3("old")),
        "it is no member": OtherReport("n9", of_n3("x", leader="x", configuration=ALONE)),
    },
)
def test_these_are_no_strangers(evidence):
    story = healthy()
    story.run(60.0, ServerOpinion(cluster_id="a"), leading(), *TWO, greeted("n3"), evidence)
    assert (story.state("n3"), causes(story)) == ("online", {})


@pytest.mark.parametrize(("answer", "state"), [(probe("n3"), "online"), (greeted("n3"), "offline")])
def test_the_id_in_the_answer_of_a_port_comes_before_that_of_its_sidecar(answer, state):
    story = healthy()
    story.run(60.0, leading(), *TWO, answer, OtherReport("n3", of_n3("x", leader="n1")))
    assert story.state("n3") == state


def test_a_sealed_server_does_not_know_the_id_of_its_cluster_after_a_restore():
    story = healthy()
    story.take(ServerOpinion(cluster_id="before"))
    others = (report("n2", address=N2.address, cluster_id="a"), of_n3(cluster_id="a"))
    story.run(40.0, StatusLost(sealed=True), *ALL, *others)
    assert not any(name.startswith("two_clusters") for name in causes(story))


def test_the_sidecar_in_the_smaller_cluster_names_its_own_node():
    story = healthy()
    others = (report("n2", address=N2.address, cluster_id="a"), of_n3(cluster_id="a"))
    story.run(40.0, ServerOpinion(cluster_id="b"), leading(), *ALL, *others)
    assert causes(story) == {"two_clusters n1": None}
    assert story.verdict().writes is None
    assert "another cluster" in advice(story, "n2").reasons[0]


def test_two_servers_in_bootstrap_mode_are_two_clusters():
    story = Story(N1)
    story.run(20.0, ServerOpinion(bootstrapped=("b.global",)), leading(), probe("n1"))
    assert causes(story) == {"two_clusters n1": "bootstrapped"}
    assert "b.global" in story.summaries()[0]


def test_an_id_that_moves_to_another_host_while_the_node_runs_is_used_twice():
    story = healthy(node=status())
    moved = Configuration((replace(N1, address="10.0.0.9:7000"), N2, N3))
    story.run(30.0, ServerOpinion(address=N1.address), moved, status(), *ALL)
    assert causes(story) == {"address_changed n1": "id_twice"}
    story.take(Configuration((N1, N2, N3)))
    assert story.table.node.left_address == ""


@pytest.mark.parametrize(
    ("node", "answer", "found"),
    [
        (leading(), unreachable("n1"), {"address_changed n1": None}),
        (leading(), probe("n1"), {}),  # a NAT
        (status(Role.FOLLOWER), unreachable("n1"), {}),
    ],
)
def test_a_leader_with_an_outdated_address_is_noticed_before_it_fails(node, answer, found):
    story = healthy(node=node)
    story.run(40.0, ServerOpinion(address="10.0.0.7:7000"), node, answer, *ALL[1:])
    assert causes(story) == found


def recovered_without(*peers):
    seats = tuple(Seat(peer, peer, abandoned=True) for peer in peers)
    return of_n3(configuration=Configuration((N3,)), roster=ReportedRoster(3, seats), cluster_id="a")


@examples(
    "node, splits",
    {
        "the old servers have a leader": (leading(), True),
        "they have none": (status(Role.CANDIDATE, ""), False),
        "they are down": (StatusLost(), False),
    },
)
def test_old_servers_that_return_after_a_recovery_name_the_recovered_one(node, splits):
    story = healthy()
    story.run(40.0, ServerOpinion(cluster_id="a"), node, *ALL, recovered_without("n1", "n2"))
    assert (causes(story).get("two_clusters n3") == "recovered") is splits


def test_a_recovered_server_with_the_missing_writes_is_not_called_down():
    story = healthy()
    story.table.history.loss = Loss(story.now, "n1", entries=70, holder="n3", is_witnessed=True)
    story.run(40.0, ServerOpinion(cluster_id="a"), leading(), *ALL, recovered_without("n1", "n2"))
    assert story.state("n3") is State.OFFLINE
    page = story.series["data_lost", ""]
    assert "On each server that had the missing writes, such as n3" in page.problem.step


@examples(
    "changed", {"another cluster": {"cluster_id": "b"}, "another node": {"reporter": "x", "leader": "x"}}
)
def test_a_server_that_has_lost_its_data_was_not_recovered(changed):
    story, other = healthy(), OtherReport("n3", replace(recovered_without("n1", "n2"), **changed))
    story.run(40.0, ServerOpinion(cluster_id="a"), leading(), *ALL, other)
    assert causes(story)["two_clusters n3"] is None


@pytest.mark.slow
def test_the_recovered_server_names_itself_and_does_not_speak_for_the_cluster():
    story = Story()
    story.run(20.0, status(Role.CANDIDATE, ""), probe("n1"), refused("n2"), refused("n3"))
    story.run(40.0, Configuration((N1,)), leading(), probe("n1"), refused("n2"), refused("n3"))
    story.run(60.0, leading(), *ALL, of_n3())
    assert "two_clusters n1" not in causes(story)
    story.run(
        120.0, status(Role.FOLLOWER, ""), *ALL, of_n3(leader="n2", configuration=Configuration((N1, N2, N3)))
    )
    page, earlier = story.verdict().problems
    assert (earlier.key, earlier.phase, [*story.series]) == (
        ("quorum_at_risk", ""),
        Phase.UNVERIFIED,
        [page.key],
    )
    assert (page.key, story.verdict().writes) == (("two_clusters", "n1"), None)
    assert names_all(
        f"{page.title} {page.step}", "different data", "n1 was recovered", "Stop n1", "copy its data"
    )
