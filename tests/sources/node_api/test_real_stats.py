"""The stats of a real node of hashicorp/raft, as ``raftnode`` passes them on over HTTP."""

import msgspec
import pytest

from lab.programs import find
from raft_exporter.cluster.evidence import Configuration, Role, Server
from raft_exporter.config.schema import JsonFieldsConfig
from raft_exporter.demo.cluster import DemoNode, until
from raft_exporter.demo.ports import free_ports
from raft_exporter.sources.raft_stats import RaftStats
from tests.sources.node_api.fake import client, json_adapter

FIELDS = JsonFieldsConfig(
    role="state",
    term="term",
    last_log_index="last_log_index",
    commit_index="commit_index",
    applied_index="applied_index",
    leader_id="leader_id",
    leader_address="leader_address",
    last_contact="last_contact",
)


@pytest.fixture
def leader(tmp_path):
    """Return the leader of two voters."""
    find("raftnode")
    ports = free_ports(6)
    others = [f"n{n}=127.0.0.1:{ports[3 * n - 3]}" for n in (1, 2)]
    flags = ["-bootstrap", "-peer", others[0], "-peer", others[1]]
    nodes = [DemoNode(f"n{n}", ports[3 * n - 3 : 3 * n], flags, tmp_path) for n in (1, 2)]
    for node in nodes:
        node.start()
    try:
        yield until("a leader", lambda: next((each for each in nodes if leads(each)), None))
    finally:
        for node in nodes:
            node.stop()


def leads(node):
    stats = node.ask("/stats") or {}
    return stats.get("state") == "Leader" and bool(stats.get("leader_id"))


@pytest.mark.lab
async def test_the_stats_of_a_real_node_are_read(leader):
    async with client(f"{leader.url}/stats") as api:
        (status,) = await json_adapter(FIELDS).ask(api)
        stats = msgspec.json.decode((await api.get("")).body, type=RaftStats)
    known = leader.ask("/configuration") or {}
    servers = tuple(Server(each["id"], each["address"]) for each in known["servers"])
    assert len(servers) == 2
    assert stats.configuration() == Configuration(servers)
    printed = stats.status(leader.id, leader.address)
    assert (printed.role, printed.protocol_version, printed.last_contact) == (Role.LEADER, 3, None)
    assert (status.role, status.leader_id, status.leader_address) == (Role.LEADER, leader.id, leader.address)
    assert status.term == printed.term
    assert None not in {status.last_log_index, status.commit_index, status.applied_index}
