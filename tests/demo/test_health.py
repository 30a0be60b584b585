"""The description of the cluster state, and the check of the demo."""

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.states import Reason, State
from raft_exporter.demo.health import describe, find_problems
from raft_exporter.views.wording import leader_text
from tests.demo.views import view


def test_members_that_are_not_online_have_a_reason():
    unknown = leader_text(view())
    assert describe(view()) == f"unknown, {unknown}; n1 online; n2 online; failure tolerance unknown"
    offline = view(leader="n1", n2=(State.OFFLINE, Reason.REFUSED))
    assert describe(offline).startswith("leader, leader n1; n1 online; n2 offline (refused); ")
    assert "; no members known; " in describe(replace(view(), members=()))
    assert describe(None) == "no answer"


def test_a_healthy_cluster_has_no_problems():
    assert find_problems({"n1": view("n1", leader="n1"), "n2": view("n2", leader="n1")}) == []


@pytest.mark.parametrize(
    "n2",
    [
        None,
        view("n2", leader="n2"),
        view("n2"),
        view("n2", leader="n1", n1=(State.STALLED, Reason.MAIN_LOOP_SILENT)),
        view("n2", leader="n1", n1=None),
    ],
)
def test_each_unhealthy_node_is_reported(n2):
    problems = find_problems({"n1": view("n1", leader="n1"), "n2": n2})
    if n2 is not None and n2.node.leader == "n2":
        assert problems == ["expected one leader, got n1 and n2"]
    else:
        assert problems == [f"sidecar of n2: {describe(n2)}"]


def test_a_cluster_without_a_leader_is_not_healthy():
    problems = find_problems({"n1": view("n1"), "n2": view("n2")})
    assert problems[0] == "expected one leader, got none"
    assert len(problems) == 3
