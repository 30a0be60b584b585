"""The observer reconnects when the node or the sidecar restarts.

The tests share one cluster. Only the last one stops a node.
"""

import pytest

from raft_exporter.demo.cluster import until
from tests.integration.scrape import (
    PATIENCE,
    scrape,
    until_healthy,
    until_probed,
    until_state,
)


@pytest.fixture(scope="module")
def cluster(module_home, raftnodes):
    """A cluster whose sidecars start after their nodes."""
    cluster = module_home.nodes()
    for sidecar in cluster.sidecars.values():
        sidecar.start()
    return cluster


def test_sidecars_can_start_after_their_nodes(cluster):
    for metrics in until_healthy(cluster).values():
        assert metrics.leader == cluster.leader().id


@pytest.mark.parametrize("kill", [False, True], ids=["stopped", "killed"])
def test_the_observer_reconnects_after_a_restart_of_the_sidecar(cluster, kill):
    until_healthy(cluster)
    leader = cluster.leader()
    sidecar = cluster.sidecars[leader.id]
    others = dict(cluster.others(leader))
    socket = leader.observer_socket
    if kill:
        sidecar.kill()
        assert socket.exists()  # the next start replaces it
    else:
        assert sidecar.stop() == 0
        assert not socket.exists()
    until_probed(others, cluster.nodes, 4)
    sidecar.start()
    for each, metrics in until_healthy(cluster).items():
        assert metrics.leader == leader.id
        assert metrics.role == ("leader" if each == leader.id else "follower")
        assert set(metrics.failure_transitions(cluster.nodes).values()) == {0}
    until(
        "the sidecar counts heartbeats again",
        lambda: sum(scrape(sidecar).by("peer", "raft_peer_heartbeats_total").values()) > 0,
        PATIENCE,
    )


@pytest.mark.slow
def test_the_observer_reconnects_after_a_restart_of_the_node(cluster):
    until_healthy(cluster)
    node = cluster.followers()[0]
    sidecar = cluster.sidecars[node.id]
    assert node.stop() == 0

    def reports_stopped_node():
        metrics = scrape(sidecar)
        return (
            metrics.value("raft_exporter_source_up", source="observer") == 0
            and metrics.value("raft_up") == 0
            and metrics.role == "unknown"
            and metrics.leader == ""
            and metrics.states[node.id] == "offline"
        )

    until("the sidecar reports that its node has stopped", reports_stopped_node, PATIENCE)
    others = [each for each in cluster.nodes if each != node.id]
    assert {scrape(sidecar).states[each] for each in others} == {"online"}
    until_state(cluster.sidecars, node.id, "offline")
    node.start()
    for metrics in until_healthy(cluster).values():
        assert metrics.value("raft_peer_transitions_total", peer=node.id, to="offline") == 1
    until(
        "all sidecars agree", lambda: scrape(sidecar).value("raft_cluster_failure_tolerance") == 1, PATIENCE
    )
