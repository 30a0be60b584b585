"""Any JSON: the configuration has the path of each field."""

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import Configuration, NodeIdentity, NodeStatus, Role, Server, Suffrage
from raft_exporter.config.schema import JsonFieldsConfig, NodeConfig
from raft_exporter.sources.node_api.described import JsonAdapter
from raft_exporter.sources.node_api.json_fields import find
from tests.sources.node_api.fake import Node, ask_once, asking, failure, json_adapter, returns
from tests.sources.node_api.json_answers import FIELDS, RAFT

STATUS = NodeStatus(
    role=Role.FOLLOWER,
    term=3,
    last_log_index=10,
    commit_index=0,
    applied_index=8,
    leader_id="n2",
    leader_address="b:1",
    last_contact=0.046,
    heartbeats=False,
)


async def poll(body, fields=FIELDS, kind="application/json"):
    node = Node({"/raft": returns(body, kind=kind)})
    return await ask_once(node, json_adapter(fields), path="/raft?verbose=1")


async def changed(fields=FIELDS, **changes):
    return await poll({"raft": RAFT | changes}, fields)


@pytest.mark.parametrize("kind", ["application/json", "text/plain; charset=utf-8"])
async def test_each_field_is_read_from_its_path(kind):
    found = await poll({"raft": RAFT}, kind=kind)
    servers = (
        Server("n1", "a:1"),
        Server("n2", "b:1"),
        Server("n3", "c:1", Suffrage.NONVOTER),
        Server("n4", "d:1", Suffrage.STAGING),
    )
    assert found.evidence == [NodeIdentity("n1", "a:1"), Configuration(servers), STATUS]
    assert not found.hints


@pytest.mark.parametrize(
    ("path", "found"),
    [
        ("a.b.c", 1),
        ("a.x", 2),
        ("a.b.d", 3),
        ("a.b.e.f", 4),
        ("list.1.k", 5),
        ("list.0", "zero"),
        ("list.01.k", 5),
        ("nothing", None),
    ],
)
def test_paths_can_contain_keys_with_dots_and_list_positions(path, found):
    value = {
        "a.b": {"c": 1, "e": {}},
        "a": {"x": 2, "b": {"c": 9, "d": 3}},
        "a.b.e": {"f": 4},
        "list": ["zero", {"k": 5}],
        "nothing": None,
    }
    assert find(value, path.split(".")) == found


@pytest.mark.parametrize(
    "path",
    ["b", "a.b", "list.2", "list.-1", "list.x", "list.²", "list.1e0", "list.0.0", "text.0", "number.a"],
)
async def test_a_path_without_a_value_is_a_hint(path):
    body = {"a": {}, "list": [1, 2], "text": "abc", "number": 7, "term": 3}
    found = await poll(body, JsonFieldsConfig(term="term", commit_index=path))
    assert found.evidence == [NodeStatus(role=Role.UNKNOWN, term=3, heartbeats=False)]
    assert found.hints == {"node.api.fields.commit_index": f"the answer has no field {path!r}"}


async def test_a_hint_disappears_when_the_value_appears():
    node = Node({"/": returns({"r": "leader"})})
    async with asking(node, json_adapter(JsonFieldsConfig(term="t", role="r"))) as polls:
        assert list((await polls()).hints) == ["node.api.fields.term"]
        node.answers["/"] = returns({"r": "leader", "t": 1})
        assert not (await polls()).hints


async def test_an_answer_without_any_field_is_malformed():
    await failure(
        poll({"error": "not found"}), "malformed", "expected the fields of node.api.fields, found none"
    )


@pytest.mark.parametrize(
    ("word", "role"), [("leader", Role.LEADER), ("Candidate", Role.CANDIDATE), ("SHUTDOWN", Role.SHUTDOWN)]
)
async def test_a_role_is_read_in_any_case(word, role):
    assert (await changed(state=word)).status.role is role


async def test_an_unknown_role_is_a_hint():
    found = await changed(state="primary", leader="")
    assert found.status.role is Role.UNKNOWN
    assert "follower" in found.hints["node.api.fields.role"]


@pytest.mark.parametrize(
    ("contact", "seconds"),
    [
        (0, 0.0),
        (1.5, 1.5),
        ("1.5", 1.5),
        ("1m2.3s", 62.3),
        ("12.5µs", 12.5e-6),
        ("0s", 0.0),
        ("0", None),
        ("never", None),
        (None, None),
    ],
)
async def test_last_contact_is_seconds_or_a_go_duration(contact, seconds):
    expected = None if seconds is None else pytest.approx(seconds)
    assert (await changed(contact=contact)).status.last_contact == expected


async def test_a_leader_has_no_last_contact():
    assert (await changed(state="leader", contact=0)).status.last_contact is None


@pytest.mark.parametrize(
    ("changes", "fields", "expected"),
    [
        ({"leader": None}, {}, ("", "")),
        ({"leader": ""}, {}, ("", "")),
        ({"leader": "n9"}, {}, ("n9", "")),
        ({"at": "b:1"}, {"leader_id": None, "leader_address": "raft.at"}, ("n2", "b:1")),
        ({"at": "z:1"}, {"leader_id": None, "leader_address": "raft.at"}, ("z:1", "z:1")),
        ({"at": None}, {"leader_id": None, "leader_address": "raft.at"}, ("", "")),
        ({}, {"leader_id": "gone", "leader_address": None}, (None, "")),
        ({"at": "x:1"}, {"leader_address": "raft.at"}, ("n2", "x:1")),
    ],
)
async def test_a_leader_is_read_by_id_or_address(changes, fields, expected):
    status = (await changed(replace(FIELDS, **fields), **changes)).status
    assert (status.leader_id, status.leader_address) == expected


@pytest.mark.parametrize(("missing", "server"), [("id", {"address": "e:1"}), ("address", {"id": "n5"})])
async def test_servers_without_an_id_or_address_are_ignored(missing, server):
    found = await changed(servers=[*RAFT["servers"], server | {"suffrage": "voter"}])
    assert [type(each) for each in found.evidence] == [NodeIdentity, NodeStatus]
    assert list(found.hints) == [f"node.api.fields.server_{missing}"]


async def test_an_empty_id_of_the_node_is_missing():
    empty = await changed(self={"id": "", "address": "a:1"})
    assert empty.evidence == (await changed(self={"address": "a:1"})).evidence


async def test_a_name_that_is_no_member_is_replaced_by_the_id_at_its_address():
    fields = replace(FIELDS, leader_address="raft.at")
    named = await changed(fields, self={"id": "host-1", "address": "a:1"}, leader="host-2", at="b:1")
    assert named.identity == NodeIdentity("n1", "a:1")
    assert (named.status.leader_id, named.status.leader_address) == ("n2", "b:1")
    removed = await changed(fields, self={"id": "n9", "address": "z:1"}, leader="")
    assert (removed.identity, removed.status.leader_id) == (NodeIdentity("n9", "z:1"), "")


async def test_a_suffrage_can_be_its_number_in_hashicorp_raft():
    """Go writes raft.Server like this. A number is not a boolean: 0 is a voter, and False is none."""
    servers = [{"id": f"n{number}", "address": "a:1", "suffrage": number} for number in (0, 1, 2)]
    found = [each.suffrage for each in (await changed(servers=servers)).members.servers]
    assert found == [Suffrage.VOTER, Suffrage.NONVOTER, Suffrage.STAGING]


async def test_servers_without_a_suffrage_are_voters():
    found = await changed(servers=[{"id": "n1", "address": "a:1"}])
    assert found.members == Configuration((Server("n1", "a:1"),))
    assert found.hints["node.api.fields.server_suffrage"].endswith("these servers count as voters")


async def test_the_field_names_of_servers_can_be_configured():
    fields = replace(FIELDS, server_id="ID", server_address="Peer.Addr", server_suffrage="Voter")
    found = await changed(fields, servers=[{"ID": "n1", "Peer": {"Addr": "a:1"}, "Voter": False}])
    assert found.members == Configuration((Server("n1", "a:1", Suffrage.NONVOTER),))


@pytest.mark.parametrize(
    "changes",
    [
        {"self": {"id": 1, "address": "a:1"}},
        {"self": {"id": "x" * 257, "address": "a:1"}},
        {"state": 2},
        {"state": "x" * 65},
        {"stats": {"term": -1}},
        {"stats": {"term": "-1"}},
        {"stats": {"term": 1.5}},
        {"stats": {"term": True}},
        {"stats": {"term": 2**63}},
        {"stats": {"term": 10**400}},
        {"stats": {"term": [3]}},
        {"leader": 2},
        {"leader": ["n2"]},
        {"contact": -1},
        {"contact": 1e13},
        {"contact": True},
        {"contact": "1m30"},
        {"contact": ""},
        {"contact": "-1s"},
        {"servers": {"id": "n1", "address": "a:1"}},
        {"servers": [{"id": "n1", "address": "a:1", "suffrage": "observer"}]},
        {"servers": [{"id": "n1", "address": "a:1", "suffrage": 3}]},
        {"servers": [{"id": "n1", "address": "a:1", "suffrage": -1}]},
        {"servers": [{"id": "n\n1", "address": "a:1", "suffrage": "voter"}]},
        {"servers": [{"id": "n1", "address": "a:1", "suffrage": "voter"}] * 2},
        {"servers": [{"id": f"n{n}", "address": "a:1", "suffrage": "voter"} for n in range(257)]},
    ],
    ids=lambda changes: str(changes)[:40],
)
async def test_a_value_of_another_type_is_malformed(changes):
    await failure(changed(**changes), "malformed")


async def test_the_token_is_sent_as_bearer_token():
    node = Node({"/raft": returns({"raft": RAFT})})
    await ask_once(node, json_adapter(FIELDS), token="s3cret", path="/raft?verbose=1")
    assert node.paths() == ["/raft"]
    assert node.headers[0]["Authorization"] == "Bearer s3cret"


@pytest.mark.parametrize(("system", "may_wait"), [(None, True), ("weaviate", False)])
def test_only_an_endpoint_of_the_user_may_wait_for_other_members(system, may_wait):
    assert JsonAdapter(NodeConfig(system=system)).may_wait is may_wait


@pytest.mark.parametrize("entry", ["a:1", {"address": "a:1"}], ids=["address", "object"])
async def test_the_members_can_be_a_map_by_id(entry):
    found = await changed(servers={"n1": entry, "n2": "b:1"})
    assert found.of(Configuration) == [Configuration((Server("n1", "a:1"), Server("n2", "b:1")))]


async def test_a_role_as_a_number_is_refused_with_what_a_role_can_be():
    """1 is a candidate in hashicorp/raft, and the leader in a flag."""
    await failure(changed(state=1), "malformed", "Leader or Follower, or true or false, got a number")
