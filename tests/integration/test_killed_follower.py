"""The metrics, the health checks and the bundle of a cluster with a killed follower."""

import subprocess
import sys
import tarfile

import pytest

from tests.integration.scrape import (
    problems,
    until_each,
    until_healthy,
    until_quorum,
    until_reason,
    until_state,
)


@pytest.fixture(scope="module")
def cluster(module_home, raftnodes):
    cluster = module_home.cluster()
    until_healthy(cluster)
    return cluster


@pytest.fixture(scope="module")
def victim(cluster):
    victim = cluster.followers()[0]
    victim.kill()
    until_state(cluster.sidecars, victim.id, "offline")
    return victim


def test_it_is_offline_in_all_metrics(cluster, victim):
    others = dict(cluster.others(victim))
    until_reason(others, victim.id, "offline", "refused")
    scrapes = until_state(cluster.sidecars, victim.id, "offline")
    own = scrapes.pop(victim.id)
    assert (own.value("raft_up"), own.role) == (0, "unknown")
    for metrics in scrapes.values():
        assert metrics.states == dict.fromkeys(cluster.nodes, "online") | {victim.id: "offline"}
        refused = metrics.value(
            "raft_peer_probe_failures_total", peer=victim.id, probe="raft", reason="refused"
        )
        assert refused >= 2
    until_quorum(others, online=2, tolerance=0)


def test_all_sidecars_report_it_and_the_quorum_at_risk(cluster, victim):
    expected = {"quorum_at_risk": None, "peer_offline": victim.id}
    until_each(f"the problems {expected}", cluster.sidecars, lambda view: problems(view) == expected)


def test_a_bundle_has_the_data_of_all_sidecars(cluster, victim, tmp_path):
    sidecar, bundle = cluster.sidecars["n1"], tmp_path / "incident.tar.gz"

    def command(*arguments):
        env = sidecar.env | {"RAFT_EXPORTER_BUNDLE_URL": sidecar.url, "COLUMNS": "160"}
        command = [sys.executable, "-m", "raft_exporter", *arguments]
        return subprocess.check_output(command, text=True, timeout=60, env=env)

    command("bundle", "--to", bundle)
    with tarfile.open(bundle) as archive:
        names = {entry.name for entry in archive}
    assert {f"{each}/{name}" for each in cluster.nodes for name in ("metrics.txt", "events.json")} <= names
    timeline = command("report", bundle, "--all-events").partition("## Timeline")[2]
    (row,) = [line for line in timeline.splitlines() if f"| {victim.id} is offline" in line]
    assert all(each in row for each in cluster.nodes)
    assert "offline (refused)" in command("rehearse", "--file", bundle, "--peer", victim.id)
