"""Which problems the status page shows as one block."""

from graphlib import TopologicalSorter

import pytest

from raft_exporter.health.checks import BY_NAME
from raft_exporter.health.problems.consequences import CAUSES, CONSEQUENCES, explains, main_problem

AT_RISK, LOST = ("quorum_at_risk", ""), ("quorum_lost", "")
LINK = [("peer_unreachable", "n1"), ("peer_unreachable", "n2")]


@pytest.mark.parametrize(
    ("incidents", "missing"),
    [
        ([[AT_RISK, ("peer_offline", "n3"), ("source_down", "n3")], [("disk_full_soon", "n3")]], {"n3"}),
        ([[AT_RISK, ("peer_offline", "n3")], [("peer_offline", "a-non-voter")]], {"n3"}),
        ([[LOST, AT_RISK, ("no_leader", ""), ("peer_offline", "n2"), ("peer_offline", "n3")]], {"n2", "n3"}),
        ([[("leader_stalled", "n1"), AT_RISK, ("peer_stalled", "n1")]], {"n1"}),
        ([[("peer_offline", "n4")], [("peer_offline", "n5")]], {"n4", "n5"}),
        ([LINK], {"n2"}),
        ([[("no_leader", ""), AT_RISK, ("peer_offline", "n3")]], {"n3"}),
        ([[("disk_full", "n3"), ("peer_offline", "n3"), ("voters_missing", "")]], {"n3"}),
        ([[AT_RISK, ("peer_offline", "n3")], [("source_down", "n2")]], {"n3"}),
        ([[LOST], [("disk_full_soon", "n1")], [("peer_flapping", "n2")]], {"n2", "n3"}),
        ([[AT_RISK, *LINK]], {"n2"}),
        ([[("peer_offline", "n0"), ("peer_unreachable", "n0")], LINK], {"n0"}),
    ],
)
def test_the_problems_of_an_incident_have_its_first_one_as_their_main_problem(incidents, missing):
    problems = [each for incident in incidents for each in incident]
    for incident in incidents:
        assert {main_problem(each, problems, missing) for each in incident} == {incident[0]}


@pytest.mark.parametrize("resolved", [*LINK, AT_RISK, ("peer_offline", "n3")])
def test_a_resolved_problem_is_its_own_main_problem(resolved):
    assert main_problem(resolved, [], set()) == resolved


def test_the_table_names_real_checks_and_has_no_cycle():
    assert BY_NAME.keys() >= CAUSES | CONSEQUENCES
    graph = TopologicalSorter(
        {check: [cause for cause in CAUSES if explains((cause, "n1"), (check, "n1"))] for check in BY_NAME}
    )
    graph.prepare()
    assert "quorum_lost" in graph.get_ready()
