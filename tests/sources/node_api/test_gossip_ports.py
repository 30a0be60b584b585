"""The test of the other servers' gossip ports."""

import asyncio

from raft_exporter.cluster.evidence import Sign
from raft_exporter.sources.node_api.gossip_ports import GossipPorts, connects, gossip_targets
from tests.health.sidecars import Sidecars

BLOCKED, UNTESTED = (("n2", Sign.GOSSIP_PORT_BLOCKED),), (("n2", Sign.GOSSIP_PORT_UNTESTED),)


class Network:
    """The way to n2's port, with a clock."""

    def __init__(self, *, is_open=True):
        self.is_open, self.targets, self.now, self.attempts = is_open, {"n2": ("n2", 8301)}, 0, 0
        self.ports = GossipPorts(lambda: self.targets, self._connect)

    async def _connect(self, *_):
        self.attempts += 1
        return self.is_open

    async def signs_after(self, seconds):
        for _ in range(seconds):
            await self.ports.test(self.now)
            self.now += 1
        return self.ports.signs


async def test_an_open_port_gets_one_connection_in_ten_seconds():
    network = Network()
    assert (await network.signs_after(60), network.attempts) == ((), 6)


async def test_a_port_is_blocked_after_two_failures_and_until_it_works():
    network = Network()
    await network.signs_after(10)
    network.is_open = False
    assert [await network.signs_after(each) for each in (1, 1, 600)] == [(), BLOCKED, BLOCKED]
    network.is_open = True
    assert await network.signs_after(1) == ()


async def test_a_port_that_has_never_worked_is_only_untested_and_is_tried_rarely():
    network = Network(is_open=False)
    assert (await network.signs_after(60), network.attempts) == (UNTESTED, 7)


async def test_an_unknown_port_is_untested():
    network = Network()
    network.targets = {"n2": None}
    assert (await network.signs_after(5), network.attempts) == (UNTESTED, 0)


async def test_the_failures_of_a_server_that_stops_do_not_count_after_its_return():
    network = Network()
    await network.signs_after(10)
    network.is_open, online = False, network.targets
    await network.signs_after(2)
    network.targets = {}
    assert await network.signs_after(1) == ()
    network.targets = online
    assert [await network.signs_after(1) for _ in range(2)] == [(), BLOCKED]


def test_only_the_other_voters_that_are_online_are_tested():
    sidecars = Sidecars(4)
    sidecars.dead = {"n4"}
    state = sidecars.run(20)["n1"].table
    host = state.members["n2"].server.address.rpartition(":")[0]
    assert gossip_targets(state, {"n1": 8301, "n2": 9301, "n4": 8301}) == {"n2": (host, 9301), "n3": None}


async def test_the_connection_ends_without_a_byte_and_a_closed_port_fails():
    received = asyncio.Queue()

    async def serve(reader, writer):
        received.put_nowait(await reader.read())
        writer.close()

    async with await asyncio.start_server(serve, "127.0.0.1") as server:
        address = server.sockets[0].getsockname()
        assert await connects(*address)
        assert await received.get() == b""
    assert not await connects(*address)
