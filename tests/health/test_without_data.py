"""A server that has returned without its data: it has not joined, and may then be initialized by mistake."""

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import (
    NodeIdentity,
    OtherReport,
    Outcome,
    ProbeKind,
    ProbeResult,
    Role,
    ServerOpinion,
    StatusLost,
)
from raft_exporter.config.profiles import profile_of
from raft_exporter.health.advice.recovery import Remedy
from raft_exporter.health.alert_timers import TICKET_WAIT
from raft_exporter.health.checks.node import is_emptied
from raft_exporter.health.inputs.introduction import PresumedMember
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.sources.sidecars.without_report import WITHOUT_ID, UnnamedNode
from tests.cluster.story import N3, Story, examples, names_all, probe, refused, status
from tests.health.sidecars import Sidecars

VAULT = profile_of("vault", auto_unseal=False)
EMPTY = SidecarStatus(profile=VAULT, node_failure="not_initialized", node_error="no data", host="n3")
NO_INIT = "Do not initialize it in an existing cluster"
AS_NEW = "has not joined", "vault operator raft join", NO_INIT
VOLUME = "Check that the volume is mounted"
WORDS = "but had data before", VOLUME, "Do not initialize it"


def not_joined(peer):
    """The answer of a new sidecar beside a server without data."""
    return ProbeResult(peer, ProbeKind.SIDECAR, Outcome.BAD_ANSWER, not_joined=True)


def vaults():
    sidecars = Sidecars()
    for node, story in sidecars.stories.items():
        story.sidecar, sidecars.evidence[node] = (
            SidecarStatus(profile=VAULT),
            [ServerOpinion(cluster_id="old")],
        )
    return sidecars


def with_new_sidecars(sidecars, *nodes):
    """The servers run without Raft, and their sidecars do not know their ids."""
    sidecars.dead, sidecars.stopped = set(nodes), set(nodes)
    for other in sidecars.stories.keys() - set(nodes):
        sidecars.blocked |= {(other, node): refused for node in nodes}
        sidecars.evidence[other] += map(not_joined, nodes)
    return sidecars


def page_of(story):
    (page,) = (each for each in story.active if each.pages)
    return page


@pytest.mark.parametrize("knows_its_id", [True, False])
def test_the_page_says_to_check_its_volume_before_joining_it(knows_its_id):
    sidecars = vaults()
    if knows_its_id:
        sidecars.dead, sidecars["n3"].sidecar = {"n3"}, EMPTY
    else:
        with_new_sidecars(sidecars, "n3")
    page = page_of(sidecars.run(20)["n1"])
    assert names_all(f"{page.title} {page.step}", "n3 has no data", *WORDS)
    assert page.step.startswith(VOLUME)
    assert "Only if the data is gone, let it join" in page.step
    assert "sealed" not in page.title


def test_the_page_names_all_such_servers_and_needs_no_report_from_them():
    sidecars = with_new_sidecars(vaults(), "n2", "n3")
    sidecars.leader = ""
    page = page_of(sidecars.run(10)["n1"])
    assert "n2 and n3 have no data" in page.title
    assert names_all(page.step, "Do not initialize them", "recovery-plan")


def test_the_page_says_so_even_if_it_has_been_in_a_crash_loop():
    sidecars = vaults()
    for _ in range(3):
        sidecars.dead = {"n3"}
        sidecars.run(6).dead = set()
        sidecars.run(6)
    page = page_of(with_new_sidecars(sidecars, "n3").run(20)["n1"])
    assert sidecars["n1"].table.members["n3"].is_flapping(sidecars["n1"].now)
    assert names_all(f"{page.title} {page.step}", "n3 has no data", *WORDS)


def test_the_words_end_when_the_server_has_joined():
    sidecars = with_new_sidecars(vaults(), "n3").run(20)
    sealed = ProbeResult("n3", ProbeKind.SIDECAR, Outcome.BAD_ANSWER, sealed=True)
    sidecars.evidence |= {"n1": [sealed], "n2": [sealed]}
    assert page_of(sidecars.run(2)["n1"]).title.endswith("n3 is sealed.")


def new_sidecar(status):
    story = Story.without_node()
    story.table.inputs.up["node"], story.sidecar = not status.node_error, status
    story.run(70, StatusLost(), every=1)
    return story


def test_a_new_server_is_told_to_join_and_its_sidecar_names_its_host_in_the_alert():
    story = new_sidecar(EMPTY)
    story.run(story.now + TICKET_WAIT, StatusLost(), every=1)
    (ticket,) = (series.problem for series in story.series.values() if not series.is_suspicion)
    assert (ticket.check.name, ticket.peer, ticket.name) == ("source_down", "", "n3")
    assert names_all(f"{ticket.title} {ticket.step}", *AS_NEW)
    assert names_all(story.verdict().unknown, *AS_NEW)
    assert "sealed" not in story.verdict().unknown


def test_a_new_sidecar_learns_from_the_others_that_its_server_had_data():
    story = new_sidecar(replace(EMPTY, introduction=PresumedMember("n3", "n3")))
    assert names_all(story.verdict().unknown, *WORDS)


@examples(
    "status, opinion",
    {
        "an empty log": ({"last_log_index": 0, "snapshot_index": 0}, ServerOpinion()),
        "an empty configuration": ({}, ServerOpinion(has_no_members=True)),
    },
)
def test_running_servers_without_data_and_without_a_leader_are_sent_to_their_volumes(status, opinion):
    sidecars = Sidecars()
    sidecars.leader = ""
    for node in sidecars.stories:
        sidecars.status[node], sidecars.evidence[node] = status, [opinion]
    page = page_of(sidecars.run(30)["n1"])
    assert "n1, n2 and n3 have no data, but had data before" in page.title
    assert page.step.startswith(VOLUME)
    assert sidecars.plan("n3", "n1", "n2").remedy is Remedy.FIND_DATA


@examples(
    "status, leader",
    {
        "it has a leader": ({"snapshot_index": 0}, "n1"),
        "it was recovered, and has a snapshot": ({"snapshot_index": 10}, ""),
        "its log is in memory": ({"snapshot_index": 0, "log_in_memory": True}, ""),
    },
)
def test_an_empty_log_can_be_normal(status, leader):
    sidecars = Sidecars()
    sidecars.leader, sidecars.status["n3"] = leader, {"last_log_index": 0} | status
    assert not any(member.empty for member in sidecars.run(5).view("n1").members)


def test_a_server_that_has_lost_its_id_with_its_data_is_no_stranger():
    sidecars = Sidecars()
    sidecars.stopped, sidecars.dead, emptied = {"n3"}, {"n3"}, sidecars["n3"]
    sidecars.block("n3", ways=("in",))
    opinion = ServerOpinion(has_no_members=True, address=N3.address)
    emptied.run(80, NodeIdentity("new", ""), opinion, status(Role.FOLLOWER, "", None), every=1)
    assert "had data before" in {each.key: each.title for each in emptied.active}["node_removed", "new"]
    assert is_emptied(emptied.table, emptied.sidecar, emptied.now)
    assert [each.id for each in sidecars.view("n3").members if each.empty] == ["n3"]
    report = emptied.health.report(emptied.table, emptied.now)
    for node in ("n1", "n2"):
        sidecars.evidence[node].append(OtherReport("n3", report))
    assert page_of(sidecars.run(20)["n1"]).step.startswith(VOLUME)


@pytest.mark.parametrize("is_reported", [True, False])
def test_a_new_sidecar_beside_a_server_that_does_not_start_refers_to_the_others(is_reported):
    introduction = PresumedMember("n3", "n3", is_down=is_reported)
    story = new_sidecar(SidecarStatus(node_error="Connection refused", introduction=introduction))
    assert ("The other sidecars know the cluster" in story.verdict().unknown) is is_reported


def test_a_sidecar_that_remembers_its_cluster_and_sees_no_leader_has_the_same_words():
    story = Story(node=N3)
    story.table.inputs.up["node"], story.sidecar = False, EMPTY
    story.run(70, StatusLost(), probe("n1", Outcome.BAD_ANSWER), probe("n2", Outcome.BAD_ANSWER), every=1)
    page = story.verdict().suspected
    assert names_all(f"{page.title} {page.step}", *WORDS)


@examples(
    "address, cluster_id, pages",
    {
        "it was initialized": (N3.address, "new", True),
        "its token is only wrong": (N3.address, "old", False),
        "a pod of another cluster has got its IP address": ("other-0.other-internal:7000", "new", False),
        "a standby of another cluster has got it": ("", "new", False),
    },
)
def test_a_second_cluster_pages_although_its_sidecar_has_no_report(address, cluster_id, pages):
    sidecars = vaults()
    sidecars.stopped = {"n3"}
    for node in ("n1", "n2"):
        sidecars.evidence[node].append(UnnamedNode(WITHOUT_ID, False, address, cluster_id).as_report("n3"))
    assert ("two_clusters n3" in sidecars.run(18)["n1"].agreed()) is pages


@pytest.mark.parametrize("is_reported", [True, False])
def test_its_sidecar_asks_for_no_new_token_while_the_others_report_the_server(is_reported):
    introduction = PresumedMember("n3", "n3", is_down=is_reported)
    story = new_sidecar(SidecarStatus(refused_token="The token is invalid.", introduction=introduction))
    assert ("token_refused n3" in story.names()) is not is_reported
