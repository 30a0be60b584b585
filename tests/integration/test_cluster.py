"""The metrics of all sidecars of a healthy cluster."""

import pytest

from lab.raftnodes.cluster import Settings
from raft_exporter.demo.cluster import until
from tests.integration.scrape import PATIENCE, scrape, until_healthy, until_probed, until_quorum


@pytest.fixture(scope="module")
def cluster(module_home, raftnodes):
    """Three nodes with the default timeouts of hashicorp/raft."""
    cluster = module_home.cluster(Settings())
    until_healthy(cluster)
    return cluster


def test_all_sidecars_report_the_leader_and_all_members_as_online(cluster):
    scrapes = until_healthy(cluster)
    leader = cluster.leader()
    assert {each: metrics.role for each, metrics in scrapes.items()} == {
        each: "leader" if each == leader.id else "follower" for each in cluster.nodes
    }
    for each, metrics in scrapes.items():
        assert metrics.leader == leader.id
        assert metrics.value("raft_node_leader_info", leader=leader.id, address=leader.address) == 1
        assert metrics.states == {"n1": "online", "n2": "online", "n3": "online"}
        assert metrics.by("id", "raft_node_info") == {each: 1}
        assert metrics.by("suffrage", "raft_cluster_members") == {"voter": 3, "nonvoter": 0, "staging": 0}
        assert metrics.value("raft_cluster_quorum") == 2
        assert metrics.value("raft_exporter_threshold_seconds", threshold="heartbeat_timeout") == 1
    until_quorum(cluster.sidecars, online=3, tolerance=1)


def test_the_metrics_match_the_stats_of_the_node(cluster):
    assert cluster.leader().put("key", "value")

    def match():
        pairs = [(node.ask("/stats"), scrape(cluster.sidecars[each])) for each, node in cluster.nodes.items()]
        return all(
            stats is not None and metrics.value(f"raft_node_{name}") == float(stats[name])
            for stats, metrics in pairs
            for name in ("term", "last_log_index", "commit_index", "applied_index", "fsm_pending")
        )

    until("the metrics of every node match its /stats", match, PATIENCE)


def test_the_time_of_commits_is_exported(cluster):
    leader = cluster.leader()
    assert leader.put("key", "value")

    def timed():
        metrics = scrape(cluster.sidecars[leader.id])
        commits = metrics.value("raft_node_operations_total", operation="commit")
        seconds = metrics.value("raft_node_operation_seconds_total", operation="commit")
        return commits > 0 and 0 < seconds / commits < PATIENCE

    until("the sidecar of the leader has timed a commit", timed, PATIENCE)


def test_only_the_leader_counts_heartbeats_of_its_peers(cluster):
    leader = cluster.leader().id
    peers = set(cluster.nodes) - {leader}

    def counts(metrics):
        for peer, total in metrics.by("peer", "raft_peer_heartbeats_total").items():
            timed = metrics.rows("raft_peer_heartbeat_duration_seconds_count", peer=peer)
            assert [each.value for each in timed] == [total]
        return metrics.by("peer", "raft_peer_heartbeats_total")

    before = counts(scrape(cluster.sidecars[leader]))
    until(
        "the sidecar of the leader counts ten more heartbeats of each follower",
        lambda: all(counts(scrape(cluster.sidecars[leader]))[peer] >= before[peer] + 10 for peer in peers),
    )
    after = scrape(cluster.sidecars[leader])
    assert counts(after)[leader] == 0
    assert all(0 < after.value("raft_peer_heartbeat_duration_seconds_sum", peer=peer) < 60 for peer in peers)
    for follower in peers:
        assert counts(scrape(cluster.sidecars[follower])) == dict.fromkeys(cluster.nodes, 0)


def test_the_last_heartbeat_is_exported_only_for_peers_that_exchange_heartbeats(cluster):
    def exchanged():
        """Return whether it is so. The leader can change, and a new one needs a moment."""
        leader = cluster.leader().id
        expected = {each: {leader} for each in cluster.nodes} | {leader: set(cluster.nodes) - {leader}}
        found = {each: scrape(sidecar) for each, sidecar in cluster.sidecars.items()}
        return {each: metrics.peers_with_contact("heartbeat") for each, metrics in found.items()} == expected

    until("every sidecar knows the last heartbeat of these peers", exchanged, PATIENCE)


def test_every_member_answers_the_probes_and_is_never_reported_as_failed(cluster):
    for metrics in until_probed(cluster.sidecars, cluster.nodes, 4).values():
        for peer in cluster.nodes:
            answered = metrics.value("raft_peer_probe_duration_seconds_count", peer=peer, probe="raft")
            assert answered == metrics.value("raft_peer_probes_total", peer=peer, probe="raft")
        assert set(metrics.failure_transitions(cluster.nodes).values()) == {0}
        assert metrics.by("peer", "raft_peer_transitions_total", to="online") == dict.fromkeys(
            cluster.nodes, 1
        )
