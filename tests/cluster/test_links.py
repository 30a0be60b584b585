"""What each sidecar has itself observed on its links. H is one second."""

from raft_exporter.cluster.evidence import Outcome, Server
from raft_exporter.cluster.links import LinkState, ObservedLink, observed_links
from tests.cluster.story import (
    Story,
    answered,
    examples,
    greeted,
    leading,
    probe,
    reaches,
    refused,
    report,
    row,
    status,
    unanswered,
    unreachable,
)


def states(story, source="n1"):
    return {peer: link.state for peer, link in observed_links(story.table, story.now)[source].items()}


@examples(
    "result, expected, cannot_connect",
    {
        "a Raft answer": (probe("n3"), "connected", False),
        "a TLS answer": (greeted("n3"), "connected", False),
        "a hung process": (unanswered("n3"), "no_answer", False),
        "a closed port": (refused("n3"), "refused", True),
        "a firewall": (unreachable("n3"), "no_connection", True),
    },
)
def test_a_link_shows_the_probes_whatever_the_members_own_sidecar_reports(result, expected, cannot_connect):
    story = Story()
    story.detect(probe("n3"), at=1.0)
    story.repeat(30, probe("n2"), result, reaches("n3", "n3"))
    link = observed_links(story.table, story.now)["n1"]["n3"]
    assert story.rows()["n3"].heartbeat < 1
    assert (link.state, link.cannot_connect) == (expected, cannot_connect)


def test_the_leaders_heartbeats_do_not_prove_the_link_to_the_leader():
    story = Story()
    story.detect(probe("n2"), at=1.0)
    story.repeat(30, status(leader="n2"), unreachable("n2"), probe("n3"))
    assert story.silence("n2").any < 1
    assert observed_links(story.table, story.now)["n1"]["n2"] == ObservedLink(
        LinkState.NO_CONNECTION, 29.0, 30.0
    )


def test_a_link_of_another_sidecar_has_the_time_of_its_report():
    story = Story()
    story.take(report("n2", row("n3", silence=40.0, heartbeat=0.1, unconnected=39.0), isolated=True), at=5.0)
    assert observed_links(story.table, 60.0)["n2"] == {"n3": ObservedLink(LinkState.NO_CONNECTION, 39.0, 5.0)}


def test_a_sidecar_that_probes_less_often_may_be_silent_for_longer():
    story = Story(h=0.3)
    story.take(report("n2", row("n3", raft=1.5), row("n1", raft=2.0), heartbeat_timeout=1.0))
    assert states(story, "n2") == {"n3": "connected", "n1": "no_answer"}


def test_a_port_that_closes_each_probe_is_connected_without_a_report_from_its_host():
    story = Story()
    story.repeat(10, probe("n2"), probe("n3", Outcome.BAD_ANSWER))
    assert ("n3" in story.rows(), states(story)["n3"]) == (False, "connected")
    assert story.table.report(story.now).opaque_ports == (("n3", 0.0),)
    story.repeat(20, probe("n2"), unreachable("n3"))
    assert (story.table.report(story.now).opaque_ports, states(story)["n3"]) == ((), "no_connection")


def test_a_reported_port_that_closes_probes_is_connected_unless_connections_fail():
    story = Story()
    ports = ("n1", 0.5), ("n3", 0.5), ("n9", 0.5)
    story.take(report("n2", row("n1", unconnected=0.2), opaque_ports=ports))
    assert states(story, "n2") == {"n1": "no_connection", "n3": "connected"}


def test_a_server_that_is_not_a_member_has_no_link():
    story = Story()
    story.take(reaches("n2", "n3", "n9"))
    assert states(story, "n2") == {"n3": "connected"}


@examples(
    "evidence, expected",
    {
        "a follower": ((status(leader="n2"),), {"n1", "n2"}),
        "the leader": ((leading(), answered("n2"), answered("n3")), {"n1", "n2", "n3"}),
    },
)
def test_without_probes_only_the_links_of_the_leader_are_observed(evidence, expected):
    servers = [Server(f"n{number}", f"bus.n{number}") for number in (1, 2, 3)]
    story = Story(*servers, node=servers[0])
    story.repeat(10, *evidence, reaches("n3", "n3"))
    assert "n3" in story.rows()
    assert states(story) == dict.fromkeys(expected, "connected")


def test_a_sidecar_that_does_not_know_its_node_has_no_links():
    assert observed_links(Story.without_node().table, 1.0) == {}
