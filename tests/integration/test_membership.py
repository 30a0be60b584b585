"""Members that join and leave the cluster, and their time series."""

import pytest

from raft_exporter.cluster.override import FORCED
from raft_exporter.demo.cluster import until
from raft_exporter.views.metrics import METRICS
from tests.integration.kernel import connections_of
from tests.integration.scrape import PATIENCE, scrape, until_healthy, until_quorum, until_state

pytestmark = pytest.mark.lab

PEER_METRICS = {metric.name for metric in METRICS if metric.name.startswith("raft_peer_")} - {
    "raft_peer_abandoned",
    "raft_peer_not_counted",
    "raft_peer_autopilot_healthy",
    "raft_peer_link_state",
    "raft_peer_name",
    "raft_peer_override_active",
}
"""The metrics that every sidecar has for every member."""


def remove(cluster, node):
    """Remove a node from the configuration. Wait until it is in no metric of the other sidecars."""
    others = dict(cluster.others(cluster.nodes[node]))
    cluster.leader().call("POST", "/remove", {"id": node})
    until(
        f"{node} is in no metric of {', '.join(others)}",
        lambda: all(node not in scrape(sidecar).text for sidecar in others.values()),
        PATIENCE,
    )


def probers(cluster, node):
    """Return the other sidecars with a connection to the Raft port of a node, and the local addresses."""
    return {
        each: connection.local
        for each, sidecar in cluster.others(node)
        for connection in connections_of(sidecar.pid)
        if connection.remote == node.address
    }


def test_a_new_voter_has_all_time_series_until_it_is_removed(cluster):
    node = cluster.join()
    for metrics in until_healthy(cluster).values():
        names = {
            name.removesuffix("_bucket").removesuffix("_sum").removesuffix("_count")
            for name in metrics.names_with("n4")
        }
        assert names >= PEER_METRICS
        assert metrics.by("state", "raft_peer_override", peer="n4") == dict.fromkeys(FORCED, 0)
        assert metrics.by("suffrage", "raft_cluster_members") == {"voter": 4, "nonvoter": 0, "staging": 0}
        assert metrics.value("raft_cluster_quorum") == 3
    until_quorum(cluster.sidecars, online=4, tolerance=1)

    local_addresses = probers(cluster, node)
    assert set(local_addresses) == {"n1", "n2", "n3"}
    remove(cluster, "n4")
    until("no sidecar is connected to n4", lambda: not probers(cluster, node), PATIENCE)
    # The leader can close a connection before it has read the response. A sidecar must not do this.
    errors = [line for line in node.log.read_text().splitlines() if "[ERROR]" in line]
    assert not [line for line in errors if any(f"->{end}:" in line for end in local_addresses.values())]
    for each in ("n1", "n2", "n3"):
        metrics = scrape(cluster.sidecars[each])
        assert metrics.states == {"n1": "online", "n2": "online", "n3": "online"}
        assert metrics.by("suffrage", "raft_cluster_members")["voter"] == 3
        assert metrics.value("raft_cluster_quorum") == 2
        assert set(metrics.failure_transitions(["n1", "n2", "n3"]).values()) == {0}
        assert 'msg="member left" peer=n4' in cluster.sidecars[each].log.read_text()


def test_a_non_voter_has_a_state_but_does_not_count_for_the_quorum(cluster):
    node = cluster.join(voter=False)
    for each, metrics in until_healthy(cluster).items():
        assert (
            metrics.value("raft_peer_info", peer="n4", name="", address=node.address, suffrage="nonvoter")
            == 1
        )
        assert metrics.by("suffrage", "raft_cluster_members") == {"voter": 3, "nonvoter": 1, "staging": 0}
        assert metrics.value("raft_cluster_quorum") == 2
        assert metrics.value("raft_cluster_voters_online") == 3
        assert metrics.value("raft_node_voter") == (each != "n4")
        assert metrics.value("raft_node_in_configuration") == 1

    node.kill()
    for metrics in until_state(dict(cluster.others(node)), "n4", "offline").values():
        assert metrics.value("raft_cluster_voters_online") == 3
        assert metrics.value("raft_cluster_failure_tolerance") == 1

    remove(cluster, "n4")
    metrics = scrape(cluster.sidecars["n1"])
    assert metrics.by("suffrage", "raft_cluster_members") == {"voter": 3, "nonvoter": 0, "staging": 0}
