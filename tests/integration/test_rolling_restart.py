"""All nodes of a cluster are restarted one after the other, as ``safe-to-restart`` advises."""

import os
import re
import subprocess
import sys
from functools import partial
from pathlib import Path

import pytest

from lab.raftnodes.cluster import Settings
from raft_exporter.cli.restarted_servers import RestartedServer
from raft_exporter.cli.safe_to_restart import next_advice, wait_until_safe
from raft_exporter.demo.cluster import until
from raft_exporter.demo.writer import DemoWriter
from tests.integration.scrape import PATIENCE, until_healthy, until_state

pytestmark = pytest.mark.lab


def advice_of(client, members):
    return next_advice({member: {"": RestartedServer(client, [member])} for member in members})


@pytest.fixture(scope="module")
def cluster(module_home, raftnodes):
    return module_home.cluster()


def test_one_node_after_the_other_restarts_and_the_leader_last(home, raftnodes):
    cluster = home.cluster(Settings(store="bolt"), size=5)
    until_healthy(cluster)
    leader, left, order = cluster.leader(), list(cluster.nodes), []
    with DemoWriter(cluster.nodes.values()) as writer:
        while left:
            client = cluster.sidecars[left[-1]].client
            advice = wait_until_safe(partial(advice_of, client, left), PATIENCE)[""]
            assert advice.safe, advice.reasons
            assert client.cluster().quorum.failure_tolerance == 2
            cluster.nodes[advice.id].stop()
            cluster.nodes[advice.id].start()
            left.remove(advice.id)
            order.append(advice.id)
        until("writes are accepted", lambda: writer.accepted)
    assert order[-1] == leader.id


def test_the_documented_loop_restarts_all_nodes(cluster, home):
    page = Path(__file__).parents[2] / "docs" / "operations.md"
    found = re.search(r"^```sh\n(remaining=.*?)^```$", page.read_text(), re.MULTILINE | re.DOTALL)
    assert found
    until_healthy(cluster)
    done = home.path / "restarted"
    ssh = home.path / "ssh"
    ssh.write_text(f'#!/bin/sh\necho "$@" >> {done}\n')
    ssh.chmod(0o755)
    (sidecar, *_) = cluster.sidecars.values()
    environment = os.environ | {
        "PATH": f"{home.path}:{Path(sys.executable).parent}:{os.environ['PATH']}",
        "RAFT_EXPORTER_SAFE_TO_RESTART_URL": sidecar.url,
    }
    script = f'sudo() {{ "$@"; }}\n{found.group(1)}'
    subprocess.run(["sh", "-c", script], env=environment, timeout=120, check=True)
    commands = done.read_text().splitlines()
    checked, restarted = commands[: len(cluster.nodes)], commands[len(cluster.nodes) :]
    assert checked == [f"{each} sudo consul validate /etc/consul.d" for each in cluster.nodes]
    assert sorted(restarted) == [f"{each} sudo systemctl restart consul" for each in cluster.nodes]
    assert restarted[-1].startswith(cluster.leader().id)


def test_a_maintenance_ends_when_the_node_is_back(cluster):
    until_healthy(cluster)
    victim = cluster.followers()[0].id
    sidecar = cluster.sidecars[cluster.leader().id]
    command = [sys.executable, "-m", "raft_exporter", "maintenance", "start", victim, "--url", sidecar.url]
    environment = os.environ | sidecar.env
    subprocess.run([*command, "--author", "ann"], env=environment, timeout=60, check=True)

    def muted():
        return {bool(each.client.overrides().overrides) for each in cluster.sidecars.values()}

    until("all sidecars mute the alerts of the node", lambda: muted() == {True})
    cluster.nodes[victim].stop()
    until_state(cluster.sidecars, victim, "offline")
    assert muted() == {True}
    cluster.nodes[victim].start()
    until("the maintenance has ended at all sidecars", lambda: muted() == {False}, PATIENCE)
    until_healthy(cluster)


def test_the_next_node_waits_until_the_previous_one_has_caught_up(home, raftnodes):
    # In the shared cluster, this follower has stopped before, and a second stop counts as a crash.
    cluster = home.cluster()
    until_healthy(cluster)
    leader, (slow, other) = cluster.leader(), cluster.followers()
    sidecar = cluster.sidecars[leader.id].client
    with DemoWriter(cluster.nodes.values()):
        slow.stop()
        leader.fault(slow.id, "stall")
        slow.start()
        until_state(cluster.sidecars, slow.id, "online")
        until(
            "the advice names the node that is behind",
            lambda: any(
                slow.id in each and any(word in each for word in ("caught up", "behind", "snapshot", "log"))
                for each in sidecar.restart_advice(other.id).reasons
            ),
        )
        leader.fault(slow.id, "release")
        until("the other node may be restarted", lambda: sidecar.restart_advice(other.id).safe)
