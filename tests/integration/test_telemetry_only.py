"""Sidecars without the observer and the node API use telemetry, probes and reports."""

import re
import socket
from pathlib import Path

import msgspec
import pytest

from lab.home import QUICK
from raft_exporter.demo.cluster import SidecarProcess, until
from raft_exporter.demo.ports import free_ports
from tests.integration.scrape import PATIENCE, problems, scrape, until_each, until_probed, until_state

pytestmark = pytest.mark.lab

EXAMPLE = Path(__file__).parents[2] / "deploy" / "examples" / "go-metrics" / "raft-exporter.yml"

QUICK_H = 0.5
TELEMETRY = msgspec.structs.replace(QUICK, telemetry=True, store="bolt")


@pytest.fixture(scope="module")
def running(module_home, raftnodes):
    return module_home.cluster(TELEMETRY)


@pytest.fixture
def cluster(running):
    """A healthy cluster. Each sidecar knows the role of its node from telemetry."""
    until_all_online(running)
    return running


def until_all_online(cluster):
    """Wait until all sidecars report all members as online and the correct role of their node."""

    def ask():
        leader = cluster.leader()
        expected = {each: "leader" if each == leader.id else "follower" for each in cluster.nodes}
        found = cluster.views()
        if not all(found.values()):
            return None
        online = all(str(member.state) == "online" for view in found.values() for member in view.members)
        roles = {each: str(view.node.role) for each, view in found.items()}
        leaders = {view.node.leader for view in found.values()}
        return found if online and roles == expected and leaders == {leader.id} else None

    return until("all members are online, and all roles are correct", ask, PATIENCE)


def peers_with_heartbeats(cluster, node):
    silences = scrape(cluster.sidecars[node.id]).rows("raft_peer_silence_seconds", source="heartbeat")
    return {each.labels["peer"] for each in silences if each.value < QUICK_H}


def test_the_leader_has_heartbeats_of_its_followers_and_followers_know_that_a_leader_exists(cluster):
    leader = cluster.leader()
    found = until_all_online(cluster)
    assert found[leader.id].node.leader == leader.id
    others = set(cluster.nodes) - {leader.id}
    until(
        "the leader has heartbeats of both followers",
        lambda: peers_with_heartbeats(cluster, leader) == others,
        PATIENCE,
    )
    for node in cluster.followers():
        view = found[node.id]
        assert view.node.leader == leader.id, "its telemetry does not name the leader, but the reports do"
        assert view.node.leader_silence_seconds is not None
        metrics = scrape(cluster.sidecars[node.id])
        assert metrics.value("raft_node_has_leader") == 1
        assert metrics.value("raft_node_leader_silence_seconds") < 2 * QUICK_H
        assert peers_with_heartbeats(cluster, node) == set()
    metrics = scrape(cluster.sidecars[leader.id])
    for node in cluster.followers():
        assert metrics.value("raft_peer_heartbeats_total", peer=node.id) > 0
        assert metrics.value("raft_peer_heartbeat_duration_seconds_count", peer=node.id) > 0


def test_a_killed_follower_is_offline_until_its_restart_despite_forged_heartbeats(cluster):
    leader, victim = cluster.leader(), cluster.followers()[0]
    sidecar = {leader.id: cluster.sidecars[leader.id]}
    listening = re.search(
        r"listening for telemetry.* address=udp:(\S+):(\d+)", sidecar[leader.id].log.read_text()
    )
    assert listening is not None
    heartbeat = f"raft.replication.heartbeat.{victim.id}:0.5|ms\n".encode()
    victim.kill()
    for metrics in until_state(dict(cluster.others(victim)), victim.id, "offline").values():
        assert metrics.value("raft_cluster_failure_tolerance") == 0
        assert metrics.states == dict.fromkeys(cluster.nodes, "online") | {victim.id: "offline"}
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sock:

        def forge(*_):
            sock.sendto(heartbeat, (listening[1], int(listening[2])))
            return peers_with_heartbeats(cluster, leader)

        def forge_and_check(_, metrics):
            forge()
            assert metrics.states[victim.id] == "offline"

        until("the sidecar counts the forged heartbeats", lambda: victim.id in forge())
        until_probed(sidecar, [victim.id], 20, forge_and_check)
    victim.start()
    until_all_online(cluster)


def test_a_frozen_follower_is_stalled_and_answers_no_heartbeats(cluster):
    leader, victim = cluster.leader(), cluster.followers()[0]
    victim.freeze()
    try:
        until_state(dict(cluster.others(victim)), victim.id, "stalled")
        assert victim.id not in peers_with_heartbeats(cluster, leader)
    finally:
        victim.thaw()
    until_all_online(cluster)


def test_a_frozen_leader_is_stalled_and_another_node_becomes_leader(cluster):
    victim = cluster.leader()
    victim.freeze()
    try:
        others = dict(cluster.others(victim))
        for metrics in until_state(others, victim.id, "stalled").values():
            assert metrics.states == dict.fromkeys(cluster.nodes, "online") | {victim.id: "stalled"}

        def has_new_leader():
            return any(str(sidecar.cluster().node.role) == "leader" for sidecar in others.values())

        until("another node is leader", has_new_leader, PATIENCE)
    finally:
        victim.thaw()
    until_all_online(cluster)


def test_a_leader_with_a_stalled_log_store_is_stalled_while_it_sends_heartbeats(cluster):
    victim = cluster.leader()
    victim.fault("log", "stall")
    try:
        victim.put("key", "value", timeout=0.2)
        until_state(cluster.sidecars, victim.id, "stalled")
        assert peers_with_heartbeats(cluster, victim) == set(cluster.nodes) - {victim.id}
        until_each("the health check", cluster.sidecars, lambda view: "leader_stalled" in problems(view))
    finally:
        victim.fault("log", "release")
    until_all_online(cluster)


def test_missing_telemetry_causes_no_false_reports(cluster):
    leader = cluster.leader()
    sidecar = cluster.sidecars[leader.id]
    before = scrape(sidecar).failure_transitions(set(cluster.nodes))
    leader.kill()
    until_state(dict(cluster.others(leader)), leader.id, "offline")
    after = scrape(sidecar).failure_transitions(set(cluster.nodes) - {leader.id})
    assert after == {each: count for each, count in before.items() if each in after}
    leader.start()
    until_all_online(cluster)


def test_the_example_for_go_metrics_works(cluster, home, tmp_path):
    """The test sends the telemetry packets, because the node sends its own to another sidecar."""
    own, *others = cluster.nodes.values()
    port = free_ports(1)[0]
    shared = tmp_path / "sidecars.secret"
    shared.write_text("a-secret-of-the-sidecars")
    real = {
        "/etc/raft-exporter/sidecars.secret": str(shared),
        "10.0.0.1:7000": own.address,
        "10.0.0.2:7000": others[0].address,
        "10.0.0.3:7000": others[1].address,
        "127.0.0.1:8125": f"127.0.0.1:{port}",
        "127.0.0.1:8126": f"127.0.0.1:{free_ports(1)[0]}",
        "/var/lib/raft-exporter/raft-exporter.db": str(tmp_path / "raft-exporter.db"),
    }
    text = EXAMPLE.read_text()
    for example, here in real.items():
        assert example in text
        text = text.replace(example, here)
    config = tmp_path / "raft-exporter.yml"
    config.write_text(text)
    sidecar = home.run(SidecarProcess(own.id, free_ports(1)[0], ["--config", str(config)], tmp_path))

    def reports_follower():
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sock:
            sock.sendto(b"app.raft.rpc.processHeartbeat:0.020000|ms\n", ("127.0.0.1", port))
        view = sidecar.view()
        online = view and [member.state for member in view.members] == ["online"] * 3
        return online and (view.node.id, view.node.role) == (own.id, "follower")

    until("all members are online, and the node is a follower", reports_follower, PATIENCE)
