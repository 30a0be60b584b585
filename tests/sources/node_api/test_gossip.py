"""What Consul and Nomad know besides Raft."""

from unittest.mock import AsyncMock, Mock

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import Configuration, Server, ServerOpinion
from raft_exporter.sources.http import HttpAnswer
from raft_exporter.sources.node_api.adapter import FULL_POLL_EVERY, OptionalHint
from raft_exporter.sources.node_api.gossip import MEMBERS, Gossip, GossipMember
from tests.sources.node_api.agent_answers import CONFIGURATION, CONSUL, NOMAD, SELF
from tests.sources.node_api.fake import asking, denied, returns
from tests.sources.node_api.gossip_answers import both, gossip, opinion, own_member


@both
async def test_a_renamed_server_has_not_failed_although_its_old_name_has(system):
    members = ("new", True, {"id": "a"}), ("old", False, {"id": "a"}), ("b", False, {})
    assert (await opinion(system, gossip(system, *members))).failed_in_gossip == ("b",)


@both
async def test_the_gossip_names_the_servers_that_fail_and_those_that_should_vote(system):
    members = [
        ("a", True, {}),
        ("b", False, {}),
        ("c", True, {"nonvoter": "1"}),
    ]
    others = [("client", False, {"port": ""}), ("far", False, {"region": "other"})]
    found = await opinion(system, gossip(system, *members, *others))
    servers = (await system.poll()).members.servers
    assert replace(found, snapshot_threshold=None, trailing_logs=None) == ServerOpinion(
        name="c1" if system is CONSUL else "m1.global",
        address=system.addresses[0],
        expected_voters=3,
        future_voters=("a", "b"),
        failed_in_gossip=("b",),
        absent_from_gossip=tuple(each.id for each in servers if each.address != system.addresses[0]),
        version="1.21.4" if system is CONSUL else "2.0.6-dev",
    )


@both
@pytest.mark.parametrize(("own", "up", "found"), [("1", True, ("a",)), ("1", False, ()), ("", True, ())])
async def test_another_server_in_bootstrap_mode_is_a_second_cluster(system, own, up, found):
    """The leader adds it to its own cluster, unless both are in this mode."""
    body = system.own()
    tags = own_member(system, body)["Tags"]
    tags["bootstrap"] = own
    members = gossip(system, ("a", up, {"bootstrap": "1"}), (tags["id"], True, {"bootstrap": own}))
    assert (await opinion(system, {SELF: returns(body)} | members)).bootstrapped == found


@pytest.mark.parametrize(("system", "answer"), [(CONSUL, returns([])), (NOMAD, denied())])
async def test_a_token_of_an_earlier_example_loses_nothing(system, answer):
    poll = await system.poll({MEMBERS: answer})
    assert (poll.status.term, poll.of(ServerOpinion)[0].expected_voters) == (2, 3)
    assert list(map(type, poll.hints.values())) == [OptionalHint]
    assert "node:read" in poll.hints[MEMBERS]


@pytest.mark.parametrize(
    ("answers", "requests"),
    [
        (gossip(NOMAD, ("a", True, {})), 2),
        (gossip(NOMAD, ("a", False, {})), FULL_POLL_EVERY),
        ({MEMBERS: denied()}, 1),
    ],
    ids=["healthy", "a server has failed", "refused"],
)
async def test_the_gossip_is_requested_rarely_while_all_is_well(answers, requests):
    node = NOMAD.node(answers)
    async with asking(node, NOMAD.adapter()) as polls:
        await polls(2 * FULL_POLL_EVERY)
    assert node.paths().count(MEMBERS) == requests


async def test_the_gossip_names_a_dead_server_if_the_token_may_not_read_the_names():
    (before,) = (await NOMAD.poll({CONFIGURATION: denied()})).of(Configuration)
    dead = next(server.id for server in before.servers if not server.name)
    node = NOMAD.node({CONFIGURATION: denied()} | gossip(NOMAD, ("m9.global", False, {"id": dead})))
    async with asking(node, NOMAD.adapter()) as polls:
        await polls(1)
        (after,) = (await polls(1)).of(Configuration)
    assert {server.id: server.name for server in after.servers}[dead] == "m9.global"


@both
async def test_a_server_without_members_has_not_formed_a_cluster(system):
    poll = await system.poll(
        system.own_with(latest_configuration="[]") | {CONFIGURATION: returns({"Servers": None})}
    )
    assert poll.of(ServerOpinion)[0].has_no_members
    assert not poll.hints


async def test_a_server_that_the_gossip_does_not_list_has_the_port_of_this_one():
    listed = b'[{"Addr": "10.0.0.2", "Port": 9301, "Status": 1, "Tags": {"id": "a", "port": "8300"}}]'
    api = Mock(timeout=1.0, get=AsyncMock(return_value=HttpAnswer(200, "application/json", listed)))
    found, servers = Gossip("", ""), [Server("a", "10.0.0.2:8300"), Server("b", "10.0.0.3:8300")]
    await found.update(api)
    assert found.ports(GossipMember(port=8301), servers) == {"a": 9301, "b": 8301}
