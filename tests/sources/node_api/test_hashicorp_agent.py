"""Consul and Nomad: their agents have the same endpoints, so most tests run for both."""

import asyncio

import pytest

from raft_exporter.cluster.evidence import NodeIdentity, Role, Server, ServerOpinion
from raft_exporter.config.schema import NodeConfig
from raft_exporter.runtime.errors import NodeError
from raft_exporter.sources.node_api import hashicorp_agent
from raft_exporter.sources.node_api.adapter import FULL_POLL_EVERY
from raft_exporter.sources.node_api.client import Api
from raft_exporter.sources.node_api.hashicorp_agent import SETTLED
from raft_exporter.sources.node_api.nomad import NomadAdapter
from raft_exporter.sources.node_api.pace import Situation
from tests.sources.node_api import bodies
from tests.sources.node_api.agent_answers import (
    CONFIGURATION,
    CONFIGURED,
    CONSUL,
    LEADER,
    NO_TOKEN,
    NOMAD,
    SELF,
    forwards,
    label,
)
from tests.sources.node_api.fake import HASTE, Direct, ask, ask_once, asking, denied, failure, hangs, returns

PEERS = "/v1/status/peers"
WHOAMI = "/v1/acl/token/self"


@pytest.fixture(params=[CONSUL, NOMAD], ids=["consul", "nomad"])
def system(request):
    return request.param


def names(poll):
    """Return the names of the members by address."""
    return {server.address: server.name for server in poll.members.servers}


def printed(*servers):
    """Return ``latest_configuration`` with these voters, each an id and an address."""
    return f"[{' '.join(f'{{Suffrage:Voter ID:{each} Address:{address}}}' for each, address in servers)}]"


@pytest.mark.parametrize(
    ("system", "state", "own", "role", "leader", "term"),
    [
        (CONSUL, "healthy-leader", "c2", Role.LEADER, "c2", 2),
        (CONSUL, "healthy-follower", "c1", Role.FOLLOWER, "c2", 2),
        (CONSUL, "leader-frozen-1s-follower", "c1", Role.FOLLOWER, "c2", 2),
        (CONSUL, "follower-killed-leader", "c2", Role.LEADER, "c2", 3),
        (CONSUL, "quorum-lost-survivor", "c2", Role.CANDIDATE, None, 3),
        (NOMAD, "healthy-leader", "m2.global", Role.LEADER, "m2.global", 2),
        (NOMAD, "healthy-follower", "m1.global", Role.FOLLOWER, "m2.global", 2),
        (NOMAD, "leader-frozen-1s-follower", "m1.global", Role.FOLLOWER, "m2.global", 2),
        (NOMAD, "follower-killed-leader", "m3.global", Role.LEADER, "m3.global", 3),
        (NOMAD, "quorum-lost-survivor", "m3.global", Role.CANDIDATE, None, 3),
    ],
    ids=label,
)
async def test_with_a_token_every_recorded_state_is_read(*, system, state, own, role, leader, term):
    poll = await system.poll(state=state)
    assert names(poll) == system.all_names()
    name_of = {server.id: server.name for server in poll.members.servers}
    identity, status = poll.identity, poll.status
    assert (name_of[identity.id], identity.heartbeat_timeout) == (own, system.heartbeat_timeout)
    assert identity.address == system.addresses[system.names.index(own)]
    assert (status.role, name_of.get(status.leader_id), status.term) == (role, leader, term)
    assert status.leader_address == (system.addresses[system.names.index(leader)] if leader else "")
    assert not poll.hints


@pytest.mark.parametrize(
    ("system", "state", "own", "role", "leader"),
    [
        (CONSUL, "healthy-leader", 2, Role.LEADER, 2),
        (CONSUL, "healthy-follower", 1, Role.FOLLOWER, 2),
        (CONSUL, "leader-frozen-1s-follower", 1, Role.FOLLOWER, 2),
        (CONSUL, "follower-killed-leader", 2, Role.LEADER, 2),
        (CONSUL, "quorum-lost-survivor", 2, Role.UNKNOWN, None),
        (NOMAD, "healthy-leader", 2, Role.LEADER, 2),
        (NOMAD, "healthy-follower", 1, Role.FOLLOWER, 2),
        (NOMAD, "leader-frozen-1s-follower", 1, Role.FOLLOWER, 3),  # the followers have just elected it
        (NOMAD, "follower-killed-leader", 3, Role.LEADER, 3),
        (NOMAD, "quorum-lost-survivor", 3, Role.UNKNOWN, None),
    ],
    ids=label,
)
async def test_without_a_token_the_role_follows_from_the_leader_s_address(
    *, system, state, own, role, leader, monkeypatch
):
    address = system.addresses[own - 1]
    monkeypatch.setattr(Api, "host", address.partition(":")[0])
    poll = await system.poll(NO_TOKEN, state=state)
    assert poll.identity == NodeIdentity(address, address, CONFIGURED)
    assert names(poll) == dict.fromkeys(system.addresses, "")
    status, leader_address = poll.status, "" if leader is None else system.addresses[leader - 1]
    assert (status.role, status.leader_id, status.leader_address) == (role, leader_address, leader_address)
    assert status.term is None


async def test_without_a_token_the_heartbeat_timeout_is_the_default_of_the_system(system):
    own = system.addresses[1]
    poll = await ask_once(system.node(NO_TOKEN), system.adapter(NodeConfig(id=own)))
    assert poll.identity == NodeIdentity(own, own, system.heartbeat_timeout)


@pytest.mark.parametrize(("address", "leader_id"), [("", ""), ("10.9.9.9:1", "10.9.9.9:1"), (None, None)])
async def test_the_leader_can_be_missing_or_no_member(system, address, leader_id):
    status = (await system.poll(system.own_with({"leader_addr": address}))).status
    assert (status.leader_id, status.leader_address) == (leader_id, address or "")


async def test_invalid_or_missing_stats_are_malformed(system):
    error = await failure(system.poll(system.own_with(term="-1")), "malformed")
    assert str(error).startswith(f"{SELF}: ")
    body = system.own()
    del body[system.stats]["raft"]
    await failure(system.poll({SELF: returns(body)}), "malformed", "raft of a server")


async def test_identity_and_members_are_repeated_every_tenth_poll(system):
    node = system.node()
    async with asking(node, system.adapter(), token="s3cret") as polls:
        lengths = [len((await polls()).evidence) for _ in range(FULL_POLL_EVERY + 2)]
    assert lengths == [4, *[1] * (FULL_POLL_EVERY - 1), 4, 1]
    assert {headers[system.header] for headers in node.headers} == {"s3cret"}


async def test_names_are_requested_every_tenth_poll_and_for_an_unknown_server(system):
    node, requested = system.node(), []
    async with asking(node, system.adapter()) as polls:
        for number in range(FULL_POLL_EVERY + 1):
            if number == 5:
                node.answers |= system.own_with(latest_configuration="[{Suffrage:Staging ID:x Address:h:1}]")
            poll = await polls()
            if CONFIGURATION in node.paths():
                requested.append(number)
            if number == 5:
                assert names(poll) == {"h:1": ""}
    assert requested == [0, 5, FULL_POLL_EVERY]


def own_name(system):
    """Return the name that the agent reports for itself. Only that of Nomad is used."""
    return system.names[0] if system.names[0].endswith(".global") else ""


@pytest.mark.parametrize(("peers", "members"), [(1, 1), (2, None)])
async def test_a_server_that_is_alone_and_refuses_the_token_has_started_a_new_cluster(system, peers, members):
    node = system.node()
    async with asking(node, system.adapter()) as polls:
        own = (await polls()).identity
        node.answers |= NO_TOKEN | {PEERS: returns(system.addresses[:peers]), LEADER: returns(own.address)}
        poll = await polls(FULL_POLL_EVERY)
    assert (poll.members and len(poll.members.servers), poll.status.leader_id) == (members, own.id)


async def test_a_server_that_left_the_gossip_keeps_its_name(system):
    node, body = system.node(), bodies.captured(system.captures)[CONFIGURATION]
    (first,) = [each for each in body["Servers"] if each["Node"] == system.names[0]]
    async with asking(node, system.adapter()) as polls:
        for name, expected in (("(unknown)", own_name(system)), ("a", "a"), ("(unknown)", "a"), ("b", "b")):
            first["Node"] = name
            node.answers[CONFIGURATION] = returns(body)
            assert names(await polls()) == system.all_names() | {system.addresses[0]: expected}
            await polls(FULL_POLL_EVERY - 1)


async def test_a_refused_endpoint_is_not_requested_again_for_some_polls(system, monkeypatch):
    monkeypatch.setattr(hashicorp_agent, "REFUSED_FOR", 15)
    monkeypatch.setattr(hashicorp_agent, "SETTLED", 100)
    node, refused = system.node(NO_TOKEN), []
    async with asking(node, system.adapter()) as polls:
        for number in range(32):
            hints = (await polls()).hints
            paths = node.paths()
            assert [path for path in paths if path not in NO_TOKEN] == [LEADER, PEERS]
            refused += [number for path in paths if path in NO_TOKEN]
    assert refused == [0, 0, 15, 15, 30, 30]
    assert "403 (Forbidden); node.api.token_file with a token that has agent:read" in hints[SELF]
    assert f"403 (Forbidden); node.api.token_file with {system.needs}" in hints[hashicorp_agent.CONFIGURATION]


async def test_a_refusal_ends_when_the_server_finds_a_leader(system):
    """Consul 1.21.4 refuses every token from its restart until its first contact with a leader."""
    adapter, node, recorded = system.adapter(), system.node(), system.node().answers
    async with asking(node, adapter) as polls:
        identity = (await polls()).identity
        node.answers |= NO_TOKEN | {LEADER: returns("")}
        poll = await polls(FULL_POLL_EVERY)
        assert (poll.identity, poll.status.role) == (identity, Role.UNKNOWN)
        node.answers[LEADER] = recorded[LEADER]
        assert (await polls()).status.role is Role.FOLLOWER
        node.answers = recorded
        for _ in range(FULL_POLL_EVERY):
            assert (await polls()).status.term == 2
    assert not adapter.hints


async def test_a_refusal_ends_when_the_server_names_another_leader(system):
    """It can leave a cluster with other tokens, and join this one, between two polls."""
    adapter, node, recorded = system.adapter(), system.node(), system.node().answers
    async with asking(node, adapter) as polls:
        node.answers |= NO_TOKEN | {LEADER: returns("192.0.2.9:8300")}
        assert SELF in (await polls(hashicorp_agent.SETTLED + 2)).hints
        node.answers = recorded
        assert SELF not in (await polls(2)).hints


async def test_a_refusal_ends_after_a_poll_that_failed(system):
    """The server may have restarted, and have found its leader between two requests of one poll."""
    node = system.node({SELF: returns({}, 500)})
    async with asking(node, system.adapter()) as polls:
        await failure(polls(), "status")
        node.answers[SELF] = denied()
        assert (await polls()).status.term is None
        node.answers = system.node().answers
        assert (await polls()).status.term == 2


async def test_without_a_token_a_removed_server_is_noticed_in_the_next_poll(system):
    node = system.node(NO_TOKEN)
    async with asking(node, system.adapter()) as polls:
        assert set(names(await polls())) == set(system.addresses)
        node.answers[PEERS] = forwards(returns(system.addresses[:2]))
        assert set(names(await polls())) == set(system.addresses[:2])


A, B = "203.0.113.1:1", "203.0.113.2:1"
LOCAL = ["127.0.0.1:1", "127.0.0.1:2", "127.0.0.1:3"]


@pytest.mark.parametrize(
    ("api_host", "node_id", "peers", "own"),
    [
        ("203.0.113.2", None, [A, B, LOCAL[0]], B),
        ("consul.example", None, [A, B, LOCAL[0]], LOCAL[0]),
        ("consul.example", None, [A, "CONSUL.example:1"], "CONSUL.example:1"),
        ("2001:db8::1", None, [A, "[2001:DB8:0::1]:1"], "[2001:DB8:0::1]:1"),
        ("consul.example", None, [A, B, "consul-3:1"], None),
        ("consul.example", A, [A, B, LOCAL[0]], A),
        ("consul.example", None, [A, B, "203.0.113.3"], None),
        ("127.0.0.1", None, LOCAL, None),
        ("127.0.0.1", LOCAL[1], LOCAL, LOCAL[1]),
    ],
    ids=str,
)
async def test_without_a_token_the_own_server_is_found_by_its_address(
    *, system, api_host, node_id, peers, own, monkeypatch
):
    monkeypatch.setattr(Api, "host", api_host)
    poll = await system.poll(NO_TOKEN | {PEERS: returns(peers)}, node_id=node_id)
    if own is None:
        assert poll.identity is None
        assert "set node.id" in poll.hints["id"]
        assert [peer for peer in peers if peer in poll.hints["id"]] == (LOCAL if peers == LOCAL else [])
    else:
        assert poll.identity.id == own
        assert "id" not in poll.hints


async def test_without_members_there_is_no_hint_to_set_the_id(system):
    poll = await system.poll(NO_TOKEN | {PEERS: returns([]), LEADER: returns("")})
    assert poll.identity is None
    assert "id" not in poll.hints


@pytest.mark.parametrize(
    ("peers", "is_empty"), [(returns([]), True), (returns([A, B]), False), (returns({}, 500), False)]
)
async def test_a_server_that_has_lost_the_token_with_its_data_shows_that_it_is_empty(system, peers, is_empty):
    node = system.node()
    async with asking(node, system.adapter()) as polls:
        await polls()
        node.answers |= NO_TOKEN | {PEERS: returns([A, B]), LEADER: returns("")}
        await polls()
        node.answers[PEERS] = peers
        assert any(each.has_no_members for each in (await polls()).of(ServerOpinion)) is is_empty


async def test_ids_and_names_need_only_the_permission_for_the_configuration(system, monkeypatch):
    monkeypatch.setattr(Api, "host", system.addresses[0].partition(":")[0])
    node = system.node({SELF: denied()})
    poll = await ask_once(node, system.adapter())
    assert names(poll) == system.all_names()
    ids = {server.name: server.id for server in poll.members.servers}
    assert (poll.identity.id, poll.status.leader_id) == (ids[system.names[0]], ids[system.names[1]])
    assert node.paths() == [SELF, LEADER, CONFIGURATION]
    assert list(poll.hints) == [SELF]


async def test_a_revoked_token_changes_neither_ids_nor_the_heartbeat_timeout(system):
    node = system.node()
    async with asking(node, system.adapter(NodeConfig(heartbeat_timeout=CONFIGURED))) as polls:
        before = (await polls()).identity
        node.answers |= NO_TOKEN
        later = [await polls() for _ in range(FULL_POLL_EVERY)]
    assert [each for poll in later for each in (poll.identity, poll.members) if each] == [before]
    assert later[-1].status.role is Role.FOLLOWER


EXPIRED_SELF = returns(
    b"ACL token not found or invalid workload identity: ACL token expired", 500, "text/plain"
)


@pytest.mark.parametrize(
    ("system", "own", "token"),
    [
        (CONSUL, denied(b"ACL not found"), denied(b"ACL not found")),
        (NOMAD, denied(), denied()),
        (NOMAD, EXPIRED_SELF, returns(b"ACL token expired", 500, "text/plain")),
    ],
    ids=["consul", "nomad, deleted", "nomad, expired"],
)
async def test_an_expired_token_is_refused_and_the_leader_stays_known(system, own, token):
    """The answers of Consul 1.7.3 and Nomad 1.11.3."""
    adapter, node = system.adapter(), system.node()
    async with asking(node, adapter, token="expired") as polls:
        leader_id = (await polls(SETTLED + 1)).status.leader_id
        node.answers |= {SELF: own, CONFIGURATION: denied(), WHOAMI: token}
        assert (await polls()).status.leader_id == leader_id != ""
        assert adapter.refused_token.startswith(system.product.capitalize())
        assert adapter.refused_token in adapter.hints[SELF]
        node.answers[LEADER] = returns("")
        assert (await polls()).status.leader_id == ""


async def test_a_token_without_a_permission_is_not_refused(system):
    adapter, node = system.adapter(), system.node(NO_TOKEN | {WHOAMI: returns({"Name": "raft-exporter"})})
    async with asking(node, adapter, token="valid") as polls:
        assert "a token that has agent:read" in (await polls(SETTLED + 1)).hints[SELF]
    assert adapter.refused_token == ""


async def test_a_restarted_server_that_refuses_every_token_does_not_make_them_invalid(system):
    adapter, node = system.adapter(), system.node(NO_TOKEN | {WHOAMI: denied()})
    async with asking(node, adapter, token="valid") as polls:
        await polls(SETTLED - 2)
        node.answers = system.node().answers
        assert not (await polls(2)).hints
    assert adapter.refused_token == ""


@pytest.mark.parametrize(
    ("token", "whoami", "is_refused"),
    [
        ("unknown", denied(), True),
        ("without the permission", returns({"Name": "raft-exporter"}), False),
        (None, denied(), False),
    ],
)
async def test_only_an_unknown_token_counts_as_refused(system, token, whoami, is_refused):
    adapter = system.adapter()
    async with asking(system.node(NO_TOKEN | {WHOAMI: whoami}), adapter, token=token) as polls:
        for _ in range(SETTLED + 2):
            await polls()
    assert bool(adapter.refused_token) is is_refused


@pytest.mark.parametrize("after", [3, SETTLED + 21])
async def test_a_token_that_arrives_with_a_snapshot_works_within_ten_polls(system, after):
    adapter, node = system.adapter(), system.node(NO_TOKEN | {WHOAMI: denied()})
    async with asking(node, adapter, token="valid") as polls:
        await polls(after)
        node.answers = system.node().answers
        assert (await polls(10)).status.term == 2
    assert adapter.refused_token == ""


async def test_a_token_that_stays_invalid_is_tried_rarely(system, monkeypatch):
    monkeypatch.setattr(hashicorp_agent, "_RESTORING", SETTLED + 20)
    node = system.node(NO_TOKEN | {WHOAMI: denied()})
    async with asking(node, system.adapter(), token="expired") as polls:
        await polls(SETTLED + 21)
        assert SELF in node.paths()
        await polls(30)
        assert SELF not in node.paths()


async def test_members_that_the_stats_do_not_tell_come_from_the_configuration(system):
    poll = await system.poll(system.own_with(latest_configuration=printed(("a b", "c:1"))))
    assert names(poll) == system.all_names()


async def test_addresses_do_not_replace_ids(system):
    poll = await system.poll(system.own_with(latest_configuration=None) | {CONFIGURATION: denied()})
    assert poll.identity is not None
    assert poll.members is None


@pytest.mark.parametrize(
    ("answer", "words"),
    [
        (returns(b"No cluster leader", 500, "text/plain"), "500 (Internal Server Error)"),
        (returns({"Servers": [{"ID": "x", "Address": "a:1", "Voter": True}] * 2}), "each once"),
        (returns({"Servers": 7}), "expected"),
    ],
    ids=["no leader", "a server twice", "no list"],
)
async def test_without_the_configuration_only_the_names_are_missing(system, answer, words):
    poll = await system.poll({CONFIGURATION: answer})
    assert names(poll) == dict.fromkeys(system.addresses, "") | {system.addresses[0]: own_name(system)}
    assert poll.status.term == 2
    assert words.lower() in poll.hints[hashicorp_agent.CONFIGURATION].lower()
    assert "token_file" not in poll.hints[hashicorp_agent.CONFIGURATION]


async def test_a_configuration_without_an_answer_costs_no_poll(system):
    """A restarted Consul server answers only after its first contact with a leader."""
    adapter, api = system.adapter(), Direct({SELF: system.own()}, HASTE)
    for _ in range(FULL_POLL_EVERY + 1):
        assert (await ask(adapter, api)).status.term == 2
    assert not adapter.hints


async def test_a_server_that_does_not_report_its_own_state_still_names_the_leader(system):
    adapter, recorded = system.adapter(), bodies.captured(system.captures)
    known = (await ask(adapter, Direct(recorded, HASTE))).status
    del recorded[SELF]
    status = (await ask(adapter, Direct(recorded, HASTE))).status
    assert (status.role, status.leader_id, status.term) == (known.role, known.leader_id, None)
    assert not adapter.hints


async def test_more_peers_than_a_cluster_can_have_are_malformed(system):
    peers = [f"10.0.{n // 250}.{n % 250}:1" for n in range(257)]
    await failure(system.poll(NO_TOKEN | {PEERS: returns(peers)}), "malformed", "at most 256 servers")


@pytest.mark.parametrize(
    ("version", "members"),
    [("2", printed((A, A))), ("3", printed(("u3", "203.0.113.3:1"), (B, B), (A, A)))],
    ids=["protocol 2", "upgraded"],
)
async def test_a_server_that_ran_raft_protocol_2_has_its_address_as_id(system, version, members, monkeypatch):
    monkeypatch.setattr(Api, "host", "203.0.113.1")
    poll = await system.poll(system.own_with(protocol_version=version, latest_configuration=members))
    assert poll.identity == NodeIdentity(A, A, system.heartbeat_timeout)
    assert "id" not in poll.hints


@pytest.mark.parametrize("other", [("x", LOCAL[0]), (B, B)], ids=["protocol 3", "upgraded"])
async def test_a_removed_server_still_reports_its_id(system, other):
    poll = await system.poll(system.own_with(latest_configuration=printed(other)))
    assert poll.identity.id not in {other[0], ""}
    assert poll.identity.address == ""
    assert "id" not in poll.hints


async def test_a_leader_with_a_new_address_names_itself(system):
    """The configuration has the leader's earlier address until the leader changes it."""
    poll = await system.poll(system.own_with({"leader_addr": "10.9.9.9:1"}, state="Leader"))
    assert (poll.status.leader_id, poll.status.leader_address) == (poll.identity.id, "10.9.9.9:1")


async def test_the_reported_id_takes_precedence_over_the_configured_one(system):
    poll = await system.poll(node_id=system.addresses[1])
    assert Server(poll.identity.id, system.addresses[0], name=system.names[0]) in poll.members.servers


@pytest.mark.parametrize(
    ("reported", "seconds"),
    [({"ConsulRaftHeartbeatTimeout": "1.5s"}, 1.5), ({}, CONFIGURED), (None, CONFIGURED)],
    ids=str,
)
async def test_consul_reports_its_heartbeat_timeout(reported, seconds):
    body = CONSUL.own()
    del body["DebugConfig"]
    answer = returns(body if reported is None else body | {"DebugConfig": reported})
    assert (await CONSUL.poll({SELF: answer})).identity.heartbeat_timeout == seconds


@pytest.mark.parametrize("text", ["", "1", "soon", "11m", "1ms"])
async def test_an_invalid_heartbeat_timeout_of_consul_is_malformed(text):
    body = CONSUL.own() | {"DebugConfig": {"ConsulRaftHeartbeatTimeout": text}}
    await failure(CONSUL.poll({SELF: returns(body)}), "malformed")


@pytest.mark.parametrize(("multiplier", "seconds"), [(None, 1.0), (0, 1.0), (1, 1.0), (5, 5.0)])
async def test_nomad_s_heartbeat_timeout_follows_from_its_raft_multiplier(multiplier, seconds):
    body = NOMAD.own()
    body["config"]["Server"]["RaftMultiplier"] = multiplier
    assert (await NOMAD.poll({SELF: returns(body)})).identity.heartbeat_timeout == seconds


NOMAD_CLIENT = {"config": {}, "member": {"Name": "", "Addr": None, "Tags": None}}


@pytest.mark.parametrize(
    ("system", "body"),
    [
        (CONSUL, {"Config": {"Server": False, "NodeID": "x"}, "Stats": {"consul": {"server": "false"}}}),
        (NOMAD, NOMAD_CLIENT | {"stats": {"client": {"node_id": "x"}}}),
        (NOMAD, NOMAD_CLIENT | {"stats": {"nomad": {"server": "false"}}}),
    ],
)
async def test_a_client_agent_is_not_a_server(system, body):
    await failure(system.poll({SELF: returns(body)}), "status", "expected a server, got a client agent")


async def test_a_nomad_server_without_its_id_tag_is_found_by_its_address(monkeypatch):
    monkeypatch.setattr(Api, "host", "127.0.3.1")
    body = NOMAD.own()
    own_id = body["member"]["Tags"].pop("id")
    assert (await NOMAD.poll({SELF: returns(body)})).identity == NodeIdentity(own_id, "127.0.3.1:4647", 1.0)


@pytest.mark.parametrize(
    ("own", "data_dir", "server_dir"), [("", "/opt/nomad", "/opt/nomad/server"), ("/raft", "/raft", "/raft")]
)
async def test_a_server_of_nomad_can_have_a_directory_of_its_own(own, data_dir, server_dir):
    body, adapter = NOMAD.own(), NomadAdapter()
    body["config"]["DataDir"], body["config"]["Server"]["DataDir"] = "/opt/nomad", own
    await ask_once(NOMAD.node({SELF: returns(body)}), adapter)
    assert (adapter.data_dir, adapter.server_dir) == (data_dir, server_dir)


async def test_nomad_needs_no_management_token():
    poll = await NOMAD.poll({CONFIGURATION: denied()})
    assert names(poll)[NOMAD.addresses[0]] == NOMAD.names[0]
    assert poll.hints == {}


@pytest.mark.parametrize(
    ("before", "pauses"),
    [("healthy-follower", False), ("healthy-leader", True), (None, True)],
    ids=["nothing has changed", "it was the leader", "it was down"],
)
async def test_consul_is_not_asked_for_metrics_that_it_cannot_encode(system, before, pauses, monkeypatch):
    adapter, loop = system.adapter(), asyncio.get_running_loop()

    async def asks_for_metrics(state, at):
        monkeypatch.setattr(loop, "time", lambda: at)
        node = system.node({adapter.metrics_path: returns({"Timestamp": "first"})}, state)
        await ask_once(node, adapter)
        return adapter.metrics_path in node.paths()

    if before is None:
        await failure(ask(adapter, Direct({SELF: NodeError("refused", "")})), "refused")
    else:
        assert await asks_for_metrics(before, 0.0)
    asked = [await asks_for_metrics("healthy-follower", at) for at in (1.0, 21.0, 22.0)]
    assert asked == ([False, False, True] if pauses and system is CONSUL else [True, True, True])


async def test_the_metrics_of_a_server_that_may_just_have_restarted_prove_no_stall():
    adapter, asked = NOMAD.adapter(), []
    for state in ("healthy-follower", "quorum-lost-survivor"):
        node = NOMAD.node({adapter.metrics_path: returns({"Timestamp": state})}, state)
        await ask_once(node, adapter)
        asked.append(adapter.metrics_path in node.paths())
    assert asked == [True, False]


@pytest.mark.parametrize(
    "answer",
    [denied(b"ACL not found"), returns(b"No cluster leader", 500, "text/plain"), hangs],
    ids=["403", "500", "no answer"],
)
async def test_a_server_that_cannot_check_tokens_keeps_its_id_and_reports_no_leader(system, answer):
    """The adapter is new, as after a reload."""
    known, adapter = await system.poll(), system.adapter()
    adapter.situation = Situation(own_id=known.identity.id, servers=known.members.servers)
    node = system.node({SELF: answer, CONFIGURATION: answer, WHOAMI: answer, LEADER: returns("")})
    poll = await ask_once(node, adapter, token="valid", within=HASTE)
    assert (poll.identity, poll.members, poll.status.leader_id) == (known.identity, None, "")
    assert adapter.refused_token == ""
    if answer is hangs:
        assert node.paths() == [SELF, LEADER], "a second timeout would use up the poll"
    else:
        assert "no leader" in poll.hints[SELF]


async def test_a_sidecar_whose_token_was_removed_uses_addresses_like_the_others(system):
    known, adapter = await system.poll(), system.adapter()
    adapter.situation = Situation(own_id=known.identity.id, servers=known.members.servers)
    poll = await ask_once(system.node(NO_TOKEN), adapter)
    assert {server.id for server in poll.members.servers} == set(system.addresses)
