"""Health checks of a real cluster whose members are all online."""

from concurrent.futures import ThreadPoolExecutor

import pytest

from lab.raftnodes.answers import member_states
from lab.raftnodes.cluster import Settings
from tests.integration.scrape import problems, until_each, until_healthy


def until_problems(cluster, **expected):
    until_each(f"the problems {expected}", cluster.sidecars, lambda view: problems(view) == expected)


@pytest.mark.slow
def test_all_sidecars_report_a_follower_that_receives_no_log_entries(home, raftnodes):
    cluster = home.cluster(Settings("200ms", "200ms", "100ms"))
    until_healthy(cluster)
    until_problems(cluster)
    leader, (victim, other) = cluster.leader(), cluster.followers()
    for node in (leader, other):  # on a busy machine, the other one can become the leader
        node.fault(victim.id, "stall")
    assert leader.put("key", "value")
    # It counts as a lost voter, although it is online.
    until_problems(cluster, replication_stalled=victim.id, quorum_at_risk=None)
    assert set(member_states(cluster.sidecars[leader.id]).values()) == {"online"}
    for node in (leader, other):
        node.fault(victim.id, "release")
    until_problems(cluster)


@pytest.mark.slow
def test_all_sidecars_report_a_leader_whose_state_machine_hangs(cluster):
    """It commits entries, but answers no writes."""
    leader = cluster.leader()
    with ThreadPoolExecutor(4) as writers:
        leader.fault("fsm", "stall")
        for number in range(4):
            writers.submit(leader.put, f"key-{number}", "value")
        until_each(
            "the problem", cluster.sidecars, lambda view: problems(view).get("apply_stalled") == leader.id
        )
        leader.fault("fsm", "release")
    until_each("its end", cluster.sidecars, lambda view: "apply_stalled" not in problems(view))
