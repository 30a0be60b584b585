"""Writes work only if the requests of the clients reach the leader. n1 leads."""

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import RequestServed, ServerOpinion
from raft_exporter.config.profiles import profile_of
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from tests.cluster.story import examples, names_all, status, unreachable
from tests.health.faults import FAILS
from tests.health.sidecars import Sidecars

REDIRECTS = ServerOpinion(cannot_forward=True)
PAGE, TICKET = ("n1", False, "leader_unresponsive n1"), ("n1", True, "peer_unreachable n1")


def failing(size, opinion, *followers):
    sidecars = Sidecars(size, writes=True)
    sidecars.evidence |= {node: [opinion] for node in followers}
    return sidecars


@examples(
    "size, opinion, followers, expected",
    {
        "both followers": (3, FAILS, ("n2", "n3"), PAGE),
        "one follower": (3, FAILS, ("n2",), TICKET),
        "both redirect": (3, REDIRECTS, ("n2", "n3"), TICKET),
        "three of four": (5, FAILS, ("n2", "n3", "n4"), PAGE),
        "two of four": (5, FAILS, ("n2", "n3"), TICKET),
    },
)
def test_most_followers_page_and_fewer_are_a_ticket(size, opinion, followers, expected):
    sidecars = failing(size, opinion, *followers)
    assert sidecars.run(35).answers() == {expected}
    sidecars.evidence |= {node: [ServerOpinion()] for node in followers}
    assert sidecars.run(7).statuses() == {"ok"}


def test_nothing_is_ok_before_the_page_and_it_says_where_the_leader_is():
    sidecars = failing(3, FAILS, "n2", "n3")
    assert (sidecars.run(20).statuses(), sidecars.answers()) == ({"critical"}, {("n1", False)})
    (page,) = sidecars.run(15)["n1"].verdict().problems
    assert names_all(f"{page.text} {page.step}", "n2 and n3 fail", "leader itself works", "n1 (10.0.0.1)")


def test_the_page_comes_without_the_leader_s_sidecar_although_its_address_is_unknown():
    sidecars = failing(3, FAILS, "n2", "n3")
    sidecars.stopped = {"n1"}
    sidecars.evidence = {node: [FAILS, status(leader="vault.example:8201")] for node in ("n2", "n3")}
    assert {answer[1:] for answer in sidecars.run(35).answers()} == {PAGE[1:]}


def test_a_leader_that_serves_no_request_is_not_said_to_work():
    sidecars = failing(3, FAILS, "n2", "n3")
    for waiting in range(40):
        sidecars.evidence["n1"] = [RequestServed(served=False, waiting=waiting)]
        sidecars.run(1)
    assert sidecars.answers() == {PAGE}
    assert {problem.cause for verdict in sidecars.verdicts() for problem in verdict.problems} == {None}


def test_a_known_cause_is_the_only_ticket():
    sidecars = failing(3, FAILS, "n2")
    sidecars.blocked["n2", "n1"] = unreachable
    (ticket,) = sidecars.run(35)["n2"].verdict().problems
    assert ticket.title.startswith("n2 can't connect to the Raft port of n1.")


@pytest.mark.parametrize(("followers", "expected"), [(("n2", "n3"), PAGE), (("n2",), TICKET)])
def test_a_split_gossip_is_named_with_the_command_that_joins_it(followers, expected):
    sidecars = failing(3, replace(FAILS, absent_from_gossip=("n1",)), *followers)
    sidecars.evidence["n1"] = [ServerOpinion(absent_from_gossip=followers)]
    for story in sidecars.stories.values():
        story.sidecar = SidecarStatus(profile=profile_of("nomad"))
    assert sidecars.run(35).answers() == {expected}
    for verdict in sidecars.verdicts():
        assert verdict.problems[0].step.startswith(
            "On n1 (10.0.0.1), run nomad server join 10.0.0.2 10.0.0.3 with a token"
        )


@examples(
    "failed_in_gossip, key, words",
    {
        "both others": (("n1", "n3"), "peer_unreachable n2", "n2 can't forward requests"),
        "the other follower": (("n3",), "peer_unreachable n1", "Requests to n2 fail"),
    },
)
def test_a_follower_that_cannot_forward_is_called_that_whatever_its_gossip_says(failed_in_gossip, key, words):
    sidecars = failing(3, replace(FAILS, failed_in_gossip=failed_in_gossip), "n2").run(40)
    assert {key in story.agreed() for story in sidecars.stories.values()} == {True}
    assert words in " ".join(sidecars["n2"].summaries())


def test_a_token_that_hides_servers_in_the_gossip_is_no_problem():
    assert failing(3, ServerOpinion(absent_from_gossip=("n1",)), "n2", "n3").run(35).statuses() == {"ok"}
