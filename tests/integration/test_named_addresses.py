"""A Go service whose Raft addresses are names without a port, so that no sidecar can probe them."""

from contextlib import closing

import pytest
from msgspec.structs import replace

from lab.home import QUICK, Home
from raft_exporter.demo.cluster import until
from tests.integration.scrape import PATIENCE, problems, until_each, until_healthy, until_reason

pytestmark = pytest.mark.lab


@pytest.fixture(scope="module")
def running(tmp_path_factory, raftnodes):
    with closing(Home(tmp_path_factory.mktemp("named"))) as home:
        yield home.cluster(replace(QUICK, named=True, store="bolt"))


@pytest.fixture
def cluster(running):
    """The tests share a cluster, and each one starts its victim again."""
    until_healthy(running)
    return running


def until_members(node, states):
    def shown():
        return {each["ID"]: each["State"] for each in node.ask("/members")["Members"]}

    until(f"{node.id} has {states}", lambda: shown() == states, PATIENCE)


def test_a_healthy_cluster_is_online_passes_doctor_and_can_restart_its_leader(cluster):
    for node in cluster.nodes.values():
        until_members(node, dict.fromkeys(cluster.nodes, "online"))

    def passes(checkup):
        ports = [each.text for each in checkup.checks if each.name.startswith("Raft port")]
        assert all("has no port" in text for text in ports)
        return all(each.ok is not False for each in checkup.checks if each.name != "event loop")

    until_each("doctor passes", cluster.sidecars, passes, lambda each: each.client.checkup())
    until_each(
        "the leader can restart",
        cluster.sidecars,
        lambda advice: advice.safe and "no port" in advice.unchecked,
        lambda each: each.client.restart_advice(cluster.leader().id),
    )


@pytest.mark.parametrize("role", ["leader", "follower"])
@pytest.mark.parametrize("with_sidecar", [False, True], ids=["alone", "with its sidecar"])
def test_a_dead_voter_is_offline_and_pages(cluster, role, with_sidecar):
    until_each("no problem", cluster.sidecars, lambda view: not problems(view))
    victim = cluster.leader() if role == "leader" else cluster.followers()[0]
    killed = [cluster.sidecars[victim.id], victim] if with_sidecar else [victim]
    for process in killed:
        process.kill()
    try:
        others = dict(cluster.others(victim))
        until_reason(others, victim.id, "offline", "silent_for_all" if with_sidecar else "process_gone")
        until_members(cluster.followers()[0], dict.fromkeys(others, "online") | {victim.id: "offline"})

        def pages(view):
            return any(each.severity == "critical" and victim.id in each.title for each in view.health.checks)

        until_each(f"a page names {victim.id}", others, pages)
    finally:
        for process in killed:
            process.start()
