"""How all sidecars report a frozen node, and a node with a stalled disk."""

import pytest

from lab.raftnodes.answers import observations_of
from tests.integration.scrape import scrape, until_healthy, until_probed, until_reason, until_state

pytestmark = pytest.mark.lab


def test_a_frozen_follower_is_first_stalled_then_offline_and_online_when_it_resumes(cluster):
    victim = cluster.followers()[0]
    victim.freeze()
    for metrics in until_state(cluster.sidecars, victim.id, "stalled").values():
        stall_after = metrics.value("raft_exporter_threshold_seconds", threshold="stall_after")
        assert stall_after == 5
        assert metrics.value("raft_peer_silence_seconds", peer=victim.id, source="any") < stall_after
    until_reason(cluster.sidecars, victim.id, "stalled", "process_silent")
    for metrics in until_state(cluster.sidecars, victim.id, "offline").values():
        assert metrics.value("raft_peer_silence_seconds", peer=victim.id, source="any") >= stall_after
        assert metrics.value("raft_cluster_failure_tolerance") == 0
    victim.thaw()
    for metrics in until_healthy(cluster).values():
        assert metrics.value("raft_peer_transitions_total", peer=victim.id, to="stalled") == 1
        assert metrics.value("raft_peer_transitions_total", peer=victim.id, to="offline") == 1
        assert (
            metrics.value("raft_peer_probe_failures_total", peer=victim.id, probe="raft", reason="refused")
            == 0
        )
        assert set(metrics.failure_transitions(set(cluster.nodes) - {victim.id}).values()) == {0}


def test_a_follower_with_a_stalled_disk_is_stalled_while_it_answers_heartbeats(cluster):
    leader, victim = cluster.leader(), cluster.followers()[0]
    at_leader = cluster.sidecars[leader.id]
    victim.fault("log", "stall")
    assert leader.put("key", "value")  # the leader and the other follower commit it

    first = until_state(cluster.sidecars, victim.id, "stalled")[leader.id]
    until_reason(
        {each: cluster.sidecars[each] for each in (leader.id, victim.id)},
        victim.id,
        "stalled",
        "main_loop_silent",
    )
    suspect_after = first.value("raft_exporter_threshold_seconds", threshold="suspect_after")

    def check_leader(each, metrics):
        if each == leader.id:
            assert metrics.states[victim.id] == "stalled"
            assert (
                metrics.value("raft_peer_silence_seconds", peer=victim.id, source="heartbeat") < suspect_after
            )
            assert metrics.value("raft_peer_silence_seconds", peer=victim.id, source="raft") >= suspect_after
            assert metrics.role == "leader"

    # This takes longer than stall_after. The other sidecars get no heartbeats and report the node as offline.
    until_probed(cluster.sidecars, [victim.id], 20, check_leader)
    last = scrape(at_leader)
    heartbeats = last.value("raft_peer_heartbeats_total", peer=victim.id)
    assert heartbeats >= first.value("raft_peer_heartbeats_total", peer=victim.id) + 10
    assert last.value("raft_peer_heartbeat_failures_total", peer=victim.id) == 0

    victim.fault("log", "release")
    for metrics in until_healthy(cluster).values():
        assert set(metrics.failure_transitions(set(cluster.nodes) - {victim.id}).values()) == {0}
    assert not [o for o in observations_of(leader) if o["kind"] == "failed_heartbeat"]


def test_a_leader_with_a_stalled_disk_is_stalled_while_it_stays_leader(cluster):
    leader = cluster.leader()
    followers = {node.id for node in cluster.followers()}
    leader.fault("log", "stall")
    assert not leader.put("key", "value")

    before = until_state(cluster.sidecars, leader.id, "stalled")
    until_reason(cluster.sidecars, leader.id, "stalled", "main_loop_silent")

    def check_no_failover(each, metrics):
        assert metrics.states[leader.id] == "stalled"
        assert metrics.leader == leader.id
        assert metrics.role == ("leader" if each == leader.id else "follower")

    until_probed(cluster.sidecars, [leader.id], 16, check_no_failover)
    assert leader.ask("/stats")["state"] == "Leader"
    assert leader.leads()
    own = scrape(cluster.sidecars[leader.id])
    assert own.value("raft_up") == 1
    for silence in ("raft_node_main_loop_silence_seconds", "raft_node_leader_silence_seconds"):
        assert own.value(silence) > before[leader.id].value(silence) >= 1
    assert own.value("raft_cluster_voters_online") == 2

    leader.fault("log", "release")
    for each, metrics in until_healthy(cluster).items():
        assert metrics.leader == leader.id
        assert metrics.value("raft_node_term") == before[each].value("raft_node_term")
        assert metrics.value("raft_node_leader_changes_total") == before[each].value(
            "raft_node_leader_changes_total"
        )
        assert set(metrics.failure_transitions(followers).values()) == {0}
        assert metrics.value("raft_peer_transitions_total", peer=leader.id, to="offline") == 0


def test_a_short_pause_of_a_node_and_its_sidecar_causes_no_false_reports(cluster):
    """This happens when a virtual machine is migrated."""
    paused = cluster.followers()[0]
    sidecar = cluster.sidecars[paused.id]
    others = dict(cluster.others(paused))
    sidecar.freeze()
    paused.freeze()
    until_state(others, paused.id, "stalled")
    paused.thaw()
    sidecar.thaw()
    until_healthy(cluster)
    after = until_probed({paused.id: sidecar}, cluster.nodes, 4)[paused.id]
    assert set(after.failure_transitions(set(cluster.nodes) - {paused.id}).values()) == {0}
