"""Clusters that lost two of their three nodes are recovered as ``recovery-plan`` describes it."""

import os
import re
import shutil
import subprocess
import sys

import pytest

from lab.raftnodes.answers import member_states
from lab.raftnodes.cluster import Settings
from raft_exporter.demo.cluster import until
from raft_exporter.demo.openbao import OpenBaoWithSidecars
from tests.integration.scrape import until_healthy


def plan(sidecar):
    """Return the output of the command."""
    command = [sys.executable, "-m", "raft_exporter", "recovery-plan", "--url", sidecar.url]
    wide = os.environ | {"COLUMNS": "1000"}
    return subprocess.run(command, capture_output=True, text=True, timeout=60, check=True, env=wide).stdout


def peers_json(text):
    """Return the content of the file in a plan."""
    found = re.search(r"^\[\n.*^\]$", text, re.MULTILINE | re.DOTALL)
    assert found, text
    return found.group()


@pytest.mark.slow
def test_the_remaining_node_keeps_all_writes(home, raftnodes):
    cluster = home.cluster(Settings(store="bolt"))
    until_healthy(cluster)
    leader = cluster.leader()
    for number in range(100):
        assert leader.put(f"key-{number}", str(number))
    survivor = cluster.followers()[0]
    sidecar = cluster.sidecars[survivor.id]
    # For a second, the reports of the others can be older than the first election.
    until("the sidecar has proof that writes work", lambda: sidecar.cluster().health.writes)
    assert "The cluster needs no recovery." in plan(sidecar)
    for node in cluster.nodes.values():
        if node is not survivor:
            node.kill()
            shutil.rmtree(home.path / node.id)
    until("the plan has a file", lambda: "peers.json" in plan(sidecar))
    text = plan(sidecar)
    assert f"Stop the service on {survivor.id}," in text
    survivor.stop()
    (home.path / survivor.id / "peers.json").write_text(peers_json(text))
    survivor.start()
    until("the remaining node leads", survivor.leads)
    for number in range(100):
        assert survivor.call("GET", f"/kv/key-{number}")["value"] == str(number)
    assert survivor.put("after", "recovery")

    def members():
        return [each.id for each in sidecar.cluster().members if not each.removed]

    until("the sidecar knows that the others are removed", lambda: members() == [survivor.id])


@pytest.mark.slow
def test_the_remaining_openbao_server_keeps_all_writes(tmp_path, openbao):
    with OpenBaoWithSidecars(tmp_path) as cluster:
        leader = cluster.leader()
        for number in range(20):
            assert leader.put(f"key-{number}", str(number), 10.0)
        survivor = cluster.followers()[0]
        sidecar = cluster.sidecars[survivor.id]
        until("the sidecar knows all members", lambda: set(member_states(sidecar).values()) == {"online"})
        # A sidecar that has never seen its node can't report that it is gone.
        until("all sidecars report", lambda: len(sidecar.cluster().reporters) == len(cluster.nodes))
        for node in cluster.nodes.values():
            if node is not survivor:
                node.kill()
                shutil.rmtree(node.data)
        until("the quorum is lost", lambda: "lost its quorum" in plan(sidecar), 60)
        text = plan(sidecar)
        assert "raft/peers.json in the path of its Raft storage" in text
        survivor.stop()
        (tmp_path / survivor.id / "raft" / "peers.json").write_text(peers_json(text))
        survivor.restart()
        until("the remaining server leads", survivor.leads)
        for number in range(20):
            assert survivor.call("GET", f"/v1/demo/key-{number}")["data"] == {"value": str(number)}
