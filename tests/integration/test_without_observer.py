"""Sidecars without an observer and a configuration file use only probes."""

import math

import pytest

from lab.home import QUICK
from lab.raftnodes.cluster import Cluster
from raft_exporter.demo.cluster import SidecarProcess
from raft_exporter.demo.ports import free_ports
from tests.integration.scrape import try_scrape, until_each, until_quorum, until_state


@pytest.fixture(scope="module")
def cluster(module_home, raftnodes):
    """Three nodes. The sidecars have the addresses of the members, but not the id of their own node."""
    cluster = Cluster(module_home.path, settings=QUICK)
    for node, port in zip(cluster.nodes.values(), free_ports(3), strict=True):
        peers = [
            f"--peer={other.id}={other.address}" for other in cluster.nodes.values() if other is not node
        ]
        cluster.sidecars[node.id] = SidecarProcess(
            node.id, port, ["--raft", node.address, *peers], cluster.home
        )
    return module_home.run(cluster)


def until_all_online(cluster):
    online = dict.fromkeys(cluster.nodes, "online")
    return until_each(
        "all are online", cluster.sidecars, lambda metrics: metrics.states == online, try_scrape
    )


def test_the_sidecars_report_the_id_of_their_node_and_the_state_of_all_members(cluster):
    for each, metrics in until_all_online(cluster).items():
        info = metrics.rows("raft_node_info", id=each, address=cluster.nodes[each].address)
        assert [row.value for row in info] == [1]
        assert metrics.value("raft_cluster_quorum") == 2
        assert metrics.value("raft_cluster_voters_online") == 3
        assert metrics.value("raft_node_main_loop_silence_seconds") < 2
        assert metrics.by("peer", "raft_peer_term") == dict.fromkeys(
            cluster.nodes, metrics.value("raft_node_term")
        )
        # These values are unknown without an observer.
        assert metrics.value("raft_up") == 1
        assert metrics.role == "unknown"
        assert metrics.leader == ""
        assert math.isnan(metrics.value("raft_node_commit_index"))
        assert math.isnan(metrics.value("raft_node_voter"))


def test_a_killed_leader_is_the_only_offline_member_until_its_restart(cluster):
    until_all_online(cluster)
    victim = cluster.leader()
    survivors = set(cluster.nodes) - {victim.id}
    victim.kill()
    cluster.leader()
    for metrics in until_state(cluster.sidecars, victim.id, "offline").values():
        assert metrics.states == dict.fromkeys(survivors, "online") | {victim.id: "offline"}
        assert set(metrics.failure_transitions(survivors).values()) == {0}
    until_quorum(cluster.sidecars, online=2, tolerance=0)
    victim.start()
    until_all_online(cluster)
