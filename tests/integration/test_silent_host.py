"""The only member is on a host that stops answering, as after a power failure."""

import pytest

from lab.network import SUBNET, inside
from lab.raftnodes.switched_network import SwitchedNetwork
from raft_exporter.demo.cluster import DemoNode
from tests.integration.scrape import until_probed, until_reason, until_state
from tests.integration.standalone_sidecar import StandaloneSidecar

pytestmark = pytest.mark.lab

PEER = f"n1={SUBNET}.1:7000"


@pytest.fixture
def network(namespaces, tmp_path):
    """Two hosts. The test runs on the second one."""
    with SwitchedNetwork(2, tmp_path, seed=0) as network, inside(network.namespace(2)):
        yield network


@pytest.fixture
def node(network, home, raftnodes):
    place = {"host": network.address(1), "before": network.command(1, ())}
    return home.run(DemoNode("n1", (7000, 8000, 8001), ["-bootstrap", "-peer", PEER], home.path, **place))


@pytest.fixture
def sidecars(node, home):
    sidecars = {
        "alone": home.run(StandaloneSidecar(home.path, "--peer", PEER, "--heartbeat-timeout", "500ms"))
    }
    until_state(sidecars, "n1", "online")
    return sidecars


def test_an_isolated_sidecar_reports_members_as_unknown(network, sidecars):
    network.drop(network.links())
    until_reason(sidecars, "n1", "unknown", "isolated")
    (metrics,) = until_probed(sidecars, ["n1"], 30).values()
    transitions = metrics.failure_transitions(["n1"])
    assert (transitions["n1", "stalled"], transitions["n1", "offline"]) == (0, 0)
    assert metrics.states == {"n1": "unknown"}
    assert metrics.value("raft_node_isolated") == 1
    network.heal()
    until_state(sidecars, "n1", "online")


def test_a_frozen_process_is_stalled_until_its_host_stops_answering(network, node, sidecars):
    node.freeze()
    until_reason(sidecars, "n1", "stalled", "process_silent")
    network.drop(network.links())
    until_reason(sidecars, "n1", "unknown", "isolated")
    network.heal()
    node.thaw()
    until_state(sidecars, "n1", "online")
