"""The view of the cluster."""

import pytest

from raft_exporter.cluster.evidence import (
    Configuration,
    NodeIdentity,
    NodeStatus,
    Outcome,
    ProbeKind,
    ProbeResult,
    Role,
    Server,
    Suffrage,
)
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.thresholds import Thresholds
from raft_exporter.health.pipeline import HealthChecks
from raft_exporter.views.cluster_view import cluster_view
from tests.cluster.story import Story, probe, refused

ELECTION = "Writes stop until a new leader is elected."
LOST = "The quorum is lost."


def test_members_are_sorted_by_name_and_duplicate_names_are_replaced_by_ids():
    table = ClusterState(Thresholds.of(1.0), (), 0.0)
    table.take(NodeIdentity("id-3", "a:1"), 0.0)
    names = {"id-1": "web-2", "id-2": "db", "id-3": "web-1", "id-4": "db", "id-5": ""}
    servers = tuple(Server(id=peer, address=f"{peer}:1", name=name) for peer, name in names.items())
    table.take(Configuration(servers), 0.0)
    members = cluster_view(table, now=0.0, wall=0.0).members
    assert [each.name for each in members] == ["id-2", "id-4", "id-5", "web-1", "web-2"]
    assert [each.id for each in members if each.own] == ["id-3"]


@pytest.mark.parametrize(
    ("down", "expected"),
    [
        ((), {"n1": ELECTION, "n2": "Writes continue.", "n3": "Writes continue.", "n4": "Writes continue."}),
        (("n3",), {"n1": LOST, "n2": LOST, "n3": "", "n4": "Writes continue."}),
        (("n2", "n3"), dict.fromkeys(("n1", "n2", "n3", "n4"), "")),
    ],
)
def test_each_member_shows_what_happens_if_it_fails_now(down, expected):
    table = ClusterState(Thresholds.of(1.0), (), 0.0)
    table.take(NodeIdentity("n1", "n1:1"), 0.0)
    peers = ("n1", "n2", "n3", "n4")
    servers = (
        Server(each, f"{each}:1", Suffrage.NONVOTER if each == "n4" else Suffrage.VOTER) for each in peers
    )
    table.take(Configuration(tuple(servers)), 0.0)
    health = HealthChecks()
    for tick in range(1, 9):
        table.take(NodeStatus(role=Role.LEADER, leader_id="n1"), float(tick))
        for peer in peers:
            outcome = Outcome.REFUSED if peer in down else Outcome.OK
            trip = None if peer in down else 0.001
            result = ProbeResult(peer, ProbeKind.RAFT, outcome, trip, host_age=0.0, term=1, last_log_index=9)
            table.take(result, float(tick))
        table.detect(float(tick))
        health.update(table, float(tick))
    members = cluster_view(table, now=8.0, wall=0.0, health=health).members
    assert {each.id: each.if_it_fails for each in members} == expected


def test_a_check_of_this_sidecar_names_this_node_while_its_id_is_unknown():
    state, health = ClusterState(Thresholds.of(1.0), (), 0.0), HealthChecks()
    for now in range(63):
        health.update(state, now)
    (check,) = cluster_view(state, 62.0, 0.0, health).health.checks
    assert "this node" in check.action


def test_each_problem_links_to_its_section_in_the_runbook():
    story = Story()
    story.run(5, probe("n1"), probe("n2"), probe("n3"))
    story.run(30, probe("n1"), probe("n2"), refused("n3"))
    view = cluster_view(story.table, story.now, 0.0, story.health, runbook="http://a:1/page/runbook.html")
    assert view.health.checks[0].runbook_url == "http://a:1/page/runbook.html#raftquorumatrisk"
