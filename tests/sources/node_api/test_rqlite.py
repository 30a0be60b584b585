"""rqlite."""

import base64

import pytest

from raft_exporter.cluster.evidence import Configuration, NodeIdentity, Role, Server, Suffrage
from raft_exporter.runtime.errors import NodeError
from raft_exporter.runtime.secret import Secret
from raft_exporter.sources.node_api.adapter import FULL_POLL_EVERY
from raft_exporter.sources.node_api.rqlite import RqliteAdapter
from tests.sources.node_api.bodies import RQLITE, captured, rqlite_status
from tests.sources.node_api.fake import Node, ask_once, asking, failure, returns

ADDRESSES = {"r1": "127.0.1.1:4002", "r2": "127.0.1.2:4002", "r3": "127.0.1.3:4002"}
MEMBERS = Configuration(tuple(Server(name, address) for name, address in ADDRESSES.items()))


def store(**changes):
    """Answer as the healthy follower with another store; None removes a value."""
    body = rqlite_status()
    content = {key: value for key, value in (body["store"] | changes).items() if value is not None}
    return returns(body | {"store": content})


async def poll(answer):
    return await ask_once(Node({"/status": answer}), RqliteAdapter())


@pytest.mark.parametrize(
    ("recorded", "own", "role", "leader", "term"),
    [
        ("healthy-leader", "r2", Role.LEADER, "r2", 2),
        ("healthy-follower", "r1", Role.FOLLOWER, "r2", 2),
        ("leader-frozen-1s-follower", "r1", Role.CANDIDATE, "", 2),
        ("follower-killed-leader", "r3", Role.LEADER, "r3", 3),
        ("quorum-lost-survivor", "r3", Role.CANDIDATE, "", 3),
    ],
)
async def test_every_recorded_state_is_read(recorded, own, role, leader, term):
    opinion, identity, members, status = (await poll(returns(captured(RQLITE, recorded)["/status"]))).evidence
    assert opinion.version == "10"
    assert identity == NodeIdentity(own, ADDRESSES[own], heartbeat_timeout=1.0)
    assert members == MEMBERS
    assert (status.role, status.leader_id, status.term) == (role, leader, term)
    assert status.leader_address == ADDRESSES.get(leader, "")


async def test_only_status_is_requested():
    node = Node({"/status": store()})
    async with asking(node, RqliteAdapter()) as polls:
        lengths = [len((await polls()).evidence) for _ in range(FULL_POLL_EVERY + 1)]
    assert set(node.paths()) == {"/status"}
    assert lengths == [4, *[1] * (FULL_POLL_EVERY - 1), 4]


@pytest.mark.parametrize("opened", [True, {}, None], ids=["before 8.21.3", "since 8.21.3", "missing"])
async def test_the_store_s_open_field_has_several_types(opened):
    assert (await poll(store(open=opened))).status.role is Role.FOLLOWER


@pytest.mark.parametrize("spell", [str.lower, str.capitalize])
@pytest.mark.parametrize("suffrage", Suffrage)
async def test_suffrage_is_read_in_lower_case_and_capitalized(suffrage, spell):
    found = await poll(store(nodes=[{"id": "r1", "addr": "a:1", "suffrage": spell(suffrage)}]))
    assert found.members == Configuration((Server("r1", "a:1", suffrage),))


@pytest.mark.parametrize(
    ("leader", "expected"),
    [
        (None, (None, "")),
        ({"node_id": "r2", "addr": ""}, ("r2", ADDRESSES["r2"])),
        ({"node_id": "", "addr": ADDRESSES["r2"]}, ("r2", ADDRESSES["r2"])),
        ({"addr": "10.9.9.9:1"}, ("10.9.9.9:1", "10.9.9.9:1")),
    ],
)
async def test_the_leader_s_id_and_address_complete_each_other(leader, expected):
    status = (await poll(store(leader=leader))).status
    assert (status.leader_id, status.leader_address) == expected


async def test_an_old_version_without_id_and_nodes_reports_only_its_state():
    _, status = (await poll(store(node_id=None, nodes=None))).evidence
    assert (status.role, status.leader_id) == (Role.FOLLOWER, "r2")


@pytest.mark.parametrize(("text", "seconds"), [("1m0.5s", 60.5), (None, None)])
async def test_the_heartbeat_timeout_comes_from_the_store(text, seconds):
    assert (await poll(store(heartbeat_timeout=text))).identity.heartbeat_timeout == seconds


@pytest.mark.parametrize(
    "changes",
    [
        *({"heartbeat_timeout": text} for text in ("", "1", "soon", "11m", "1ms", 1)),
        {"node_id": ""},
        {"node_id": 1},
        {"node_id": "n" * 257},
        {"leader": "10.1.10.11:4002"},
        {"nodes": [{"id": "1", "addr": "a:1", "suffrage": "Spectator"}]},
        {"nodes": [{"id": "1", "addr": "a:1"}]},
        {"nodes": [{"id": "1", "addr": "a:1", "suffrage": "Voter"}] * 2},
        {"nodes": [{"id": str(n), "addr": "a:1", "suffrage": "Voter"} for n in range(257)]},
    ],
    ids=lambda changes: str(changes)[:40],
)
async def test_an_invalid_store_is_malformed(changes):
    await failure(poll(store(**changes)), "malformed")


@pytest.mark.parametrize(
    ("answer", "reason", "end"),
    [
        *(
            (returns({"store": each}), "status", "not open yet")
            for each in ({"open": False}, {"open": {}}, {})
        ),
        (
            returns(b"", 401, "text/plain"),
            "permission",
            "401 (Unauthorized); it needs a user with the permission 'status'",
        ),
        (returns(b"leader not found", 503, "text/plain"), "status", "503 (Service Unavailable)"),
    ],
)
async def test_an_error_names_what_is_missing(answer, reason, end):
    assert str(await failure(poll(answer), reason)).endswith(end)


async def test_user_and_password_are_sent_as_basic_authentication():
    node = Node({"/status": store()})
    await ask_once(node, RqliteAdapter(), token="ann:pa:ss wörd")
    scheme, _, credentials = node.headers[0]["Authorization"].partition(" ")
    assert (scheme, base64.b64decode(credentials).decode()) == ("Basic", "ann:pa:ss wörd")


def test_the_error_for_an_invalid_token_does_not_contain_it():
    with pytest.raises(NodeError) as error:
        RqliteAdapter.headers(Secret("s3cret"))
    assert error.value.reason == "token_file"
    assert "s3cret" not in str(error.value)
