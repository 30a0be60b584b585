"""The probe has no effect on real Nomad servers in the states in which their term can be 0."""

import asyncio
import json
from contextlib import AsyncExitStack, ExitStack, asynccontextmanager

import pytest
from msgspec.structs import replace

from lab.network import Loopback
from lab.servers.nomad import NomadServer
from lab.servers.variants import ONE_LINE
from lab.waiting import PATIENCE
from raft_exporter.cluster.evidence import Outcome
from raft_exporter.demo.cluster import until
from raft_exporter.sources.probe.raft_port import PortProtocol
from raft_exporter.sources.probe.raft_probe import RaftProber
from raft_exporter.sources.probe.timing import Timing
from tests import waiting
from tests.sources.fakes import in_background

pytestmark = pytest.mark.lab

OFTEN = Timing(interval=0.05, timeout=5, retry=0.05)
SNAPSHOTS = {"server": {"raft_snapshot_threshold": 1, "raft_snapshot_interval": "1s"}}


@pytest.fixture
def servers(tmp_path):
    """Return a function that creates the servers of a cluster."""
    with ExitStack() as stack:

        def create(count):
            network = Loopback()
            hosts = [network.address(network.add_host()) for _ in range(count)]
            created = [NomadServer(host, hosts, tmp_path, replace(ONE_LINE, voters=count)) for host in hosts]
            for server in created:
                stack.callback(lambda server=server: server.running and server.kill())
            return created

        yield create


@asynccontextmanager
async def probed(*servers):
    """Probe each server twenty times per second. Yield the results."""
    results, protocol = [], PortProtocol.of("nomad", None)
    async with AsyncExitStack() as stack:
        for each in servers:
            address = each.host, each.raft_port
            prober = RaftProber(each.address, address, OFTEN, results.append, protocol=protocol)
            await stack.enter_async_context(in_background(prober.run()))
        yield results


def stats(server):
    return until("its statistics", lambda: server.ask("/v1/agent/self"), PATIENCE)["stats"]["raft"]


async def until_one_leads(*servers):
    await asyncio.to_thread(until, "a leader", lambda: any(each.leads() for each in servers), PATIENCE)


async def test_a_fresh_server_that_waits_for_others_is_unchanged_and_then_joins_them(servers):
    first, *others = cluster = servers(3)
    first.start()
    before = stats(first)
    assert (before["term"], before["last_contact"]) == ("0", "never")
    async with probed(*cluster) as results:
        await waiting.until(lambda: sum(each.outcome is Outcome.OK for each in results) >= 60, PATIENCE)
        assert stats(first) == before
        assert 1 <= first.log.read_text().count("failed to get previous log") <= 5
        for each in others:
            each.start()
        await until_one_leads(*cluster)
        await waiting.until(lambda: len({each.peer for each in results if each.term}) == 3, PATIENCE)


@pytest.mark.parametrize(
    ("has_term", "recovered"),
    [(False, False), (True, True), (False, True)],
    ids=["a snapshot without a term", "peers.json", "peers.json without a term"],
)
async def test_a_restored_server_elects_itself_while_it_is_probed(servers, has_term, recovered):
    (server,) = servers(1)
    server.changed = SNAPSHOTS
    server.start()
    until("a snapshot", lambda: stats(server)["last_snapshot_index"] != "0", PATIENCE)
    server.kill()
    data = server.data / "server"
    if not has_term:
        (data / "raft/raft.db").unlink()
    if recovered:
        peers = [{"id": (data / "node-id").read_text(), "address": server.address}]
        (data / "raft/peers.json").write_text(json.dumps(peers))
    async with probed(server) as results:
        server.start()
        await until_one_leads(server)
        await waiting.until(lambda: any(each.term for each in results), PATIENCE)
    assert not has_term or all(each.term != 0 for each in results)
