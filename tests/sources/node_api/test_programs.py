"""The descriptions of config/programs.yml, with the recorded answers of the real programs."""

import json
from pathlib import Path
from urllib.parse import urlsplit

import pytest

from raft_exporter.cluster.evidence import Role, Server
from raft_exporter.config.programs import PROGRAMS, with_defaults
from raft_exporter.config.schema import ApiConfig, JsonFieldsConfig, NodeConfig
from raft_exporter.health.checks import needs
from raft_exporter.health.checks.check import Need
from raft_exporter.runtime.secret import Secret
from raft_exporter.sources.http import HttpAnswer
from raft_exporter.sources.node_api.adapter import NO_SETTING, OptionalHint
from raft_exporter.sources.node_api.described import GaugeAdapter
from raft_exporter.sources.node_api.pace import Situation
from raft_exporter.sources.node_api.registry import class_of, headers_of
from tests.sources.node_api.fake import Direct, ask, failure, json_adapter

CAPTURES = Path(__file__).parents[2] / "captures" / "programs"
LEADING = ("healthy-leader", "follower-killed", "follower-frozen")
STATES = (*LEADING, "healthy-follower", "follower-killed-asked-follower", "no-leader")
HOSTS = [f"127.0.0.{each}" for each in (1, 2, 3)]
HRAFTD = JsonFieldsConfig(
    id="me.id",
    address="me.address",
    leader_id="leader.id",
    leader_address="leader.address",
    servers="followers",
)


def recorded(name, state, path):
    """Return an API with a recorded answer."""
    found = json.loads((CAPTURES / f"{name}.json").read_text())[state][path]
    api = Direct({"": HttpAnswer(found["status"], found["content_type"], found["body"].encode())})
    api._url = f"http://{found['host']}"
    return api


def adapter_of(name):
    node = with_defaults(NodeConfig(system=name))
    return class_of(node.api.kind)(node)


def api_of(name, state):
    return recorded(name, state, urlsplit(PROGRAMS[name].node.api.url).path)


def role_in(state, without_leader):
    return Role.LEADER if state in LEADING else without_leader if state == "no-leader" else Role.FOLLOWER


@pytest.mark.parametrize("state", STATES)
@pytest.mark.parametrize(
    ("name", "port"), [("weaviate", 8300), ("seaweedfs", 19333), ("orchestrator", 10008)]
)
async def test_a_program_names_its_members_its_node_and_its_role(name, port, state):
    api = api_of(name, state)
    found = await ask(adapter_of(name), api)
    addresses = {each.address for each in found.members.servers}
    assert addresses <= {f"{each}:{port}" for each in HOSTS}
    assert len(addresses) == (2 if name == "seaweedfs" and "killed" in state else 3), "it removes a dead one"
    assert Server(found.identity.id, f"{api.host}:{port}") in found.members.servers
    assert found.status.role is role_in(state, Role.CANDIDATE)
    assert not found.hints
    if name != "seaweedfs":
        assert (found.status.leader_id == found.identity.id) is (state in LEADING)
        assert (found.status.leader_id in {each.id for each in found.members.servers}) is (
            state != "no-leader"
        )


async def test_the_timeout_of_a_program_applies_also_if_the_sidecar_has_found_it():
    assert (
        await ask(adapter_of("weaviate"), api_of("weaviate", "no-leader"))
    ).identity.heartbeat_timeout == 5


@pytest.mark.parametrize("state", STATES)
async def test_dapr_has_only_a_gauge(state):
    found = await ask(adapter_of("dapr"), api_of("dapr", state))
    assert (found.status.role, found.status.leader_id) == (role_in(state, Role.FOLLOWER), None)


@pytest.mark.parametrize("state", STATES)
@pytest.mark.parametrize("ids", ["n{}", "server-{}"], ids=["its names", "other names"])
async def test_the_role_of_dkron_follows_from_its_leader(state, ids):
    adapter, api = adapter_of("dkron"), api_of("dkron", state)
    servers = tuple(Server(ids.format(each[-1]), f"{each}:6868") for each in HOSTS)
    adapter.situation = Situation(own_id=ids.format(api.host[-1]), servers=servers)
    found = await ask(adapter, api)
    assert found.status.role is role_in(state, Role.UNKNOWN)
    assert found.status.leader_id in ({""} if state == "no-leader" else {each.id for each in servers})


@pytest.mark.parametrize("state", STATES)
async def test_a_list_of_followers_does_not_remove_the_leader(state):
    found = await ask(json_adapter(HRAFTD), recorded("hraftd", state, "/status"))
    assert sorted(each.id for each in found.members.servers) == ["n1", "n2", "n3"]
    assert found.status.role is role_in(state, Role.UNKNOWN)
    assert all(isinstance(each, OptionalHint) for each in found.hints.values())


@pytest.mark.parametrize(
    ("bound", "listed", "own"),
    [
        ("localhost:7001", ["127.0.0.1:7001", "127.0.0.1:7002"], "n1"),
        ("localhost:7002", ["127.0.0.1:7001", "127.0.0.1:7002"], "n2"),
        ("0.0.0.0:7000", ["192.0.2.1:7000", "127.0.0.1:7000"], "n2"),
        ("127.0.0.1:7001", ["localhost:7001", "localhost:7002"], "n1"),
        ("localhost:7003", ["127.0.0.1:7001", "127.0.0.1:7002"], "localhost:7003"),
    ],
)
async def test_a_node_with_an_empty_id_is_found_by_its_address(bound, listed, own):
    leader, follower = ({"id": f"n{number}", "address": each} for number, each in enumerate(listed, 1))
    status = {"me": {"id": "", "address": bound}, "leader": leader, "followers": [follower]}
    found = await ask(json_adapter(HRAFTD), Direct({"": status}))
    assert (found.identity.id, found.status.role) == (own, Role.LEADER if own == "n1" else Role.FOLLOWER)


async def test_a_role_can_be_a_boolean():
    adapter = json_adapter(JsonFieldsConfig(role="IsLeader"))
    found = await ask(adapter, recorded("seaweedfs", "healthy-leader", "/cluster/status"))
    assert found.status.role is Role.LEADER
    assert (await ask(adapter, Direct({"": {"IsLeader": False}}))).status.role is Role.FOLLOWER


async def test_a_list_of_the_other_addresses_does_not_remove_this_node():
    adapter = json_adapter(JsonFieldsConfig(address="self", servers="peers"))
    found = await ask(adapter, Direct({"": {"self": "a:1", "peers": ["b:1", "c:1"]}}))
    assert [each.id for each in found.members.servers] == ["b:1", "c:1", "a:1"]


@pytest.mark.parametrize(
    "servers", ["[{Suffrage:Voter ID:a}]", "a:1,b:1", [""], ["a:1", "a:1"], ["a\x1b[2J"]]
)
async def test_members_that_can_not_be_read_are_refused(servers):
    adapter = json_adapter(JsonFieldsConfig(servers="servers"))
    await failure(adapter.ask(Direct({"": {"servers": servers}})), "malformed", "servers")


async def test_the_readings_show_each_field_but_no_unknown_word():
    adapter = adapter_of("orchestrator")
    await ask(adapter, api_of("orchestrator", "no-leader"))
    assert adapter.readings == {
        "address": "RaftAdvertise: 127.0.0.2:10008",
        "leader_address": "Leader: empty",
        "role": "State: Candidate",
        "servers": "Peers: 127.0.0.3:10008, 127.0.0.2:10008, 127.0.0.1:10008",
    }
    await ask(adapter, Direct({"": {"State": "s3cret"}}))
    assert adapter.readings == {"role": "State: unknown"}


@pytest.mark.parametrize(
    ("body", "role"),
    [
        (b'raft_state{state="Leader"} 1\n', Role.LEADER),
        (b'raft_state{state="Follower"} 1\n', Role.FOLLOWER),
        (b'raft_state{id="a",state="Leader"} 0\nraft_state{id="a",state="Follower"} 1\n', Role.FOLLOWER),
        (b'raft_state_changes{state="Leader"} 1\nraft_state{state="Leader"} NaN\n', Role.FOLLOWER),
    ],
)
async def test_a_gauge_can_have_a_label(body, role):
    adapter = GaugeAdapter(NodeConfig(api=ApiConfig(leader_gauge='raft_state{state="Leader"}')))
    assert (await ask(adapter, Direct({"": HttpAnswer(200, "text/plain", body)}))).status.role is role


def gauge_of(label, *values):
    """Return the adapter for a label, and an API whose series have these values of ``state``."""
    body = "".join(f'raft_state{{state="{each}"}} 1\n' for each in values).encode()
    adapter = GaugeAdapter(NodeConfig(api=ApiConfig(leader_gauge=f"raft_state{{{label}}}")))
    return adapter, Direct({"": HttpAnswer(200, "text/plain", body)})


@pytest.mark.parametrize(
    ("label", "value", "words"),
    [
        ('state="leader"', "Leader", "found 'Leader'"),
        ('state="Leeder"', "Leader", "found 'Leader'"),
        ('state="primary"', "PRIMARY", "found 'PRIMARY'"),
        ('role="Leader"', "Follower", "no such label"),
    ],
)
async def test_a_wrong_label_of_a_gauge_shows_no_role_and_names_the_values(label, value, words):
    adapter, api = gauge_of(label, value)
    await failure(adapter.ask(api), "malformed", words)


@pytest.mark.parametrize(("value", "is_certain"), [("Follower", True), ("primary", False)])
async def test_a_follower_may_lack_the_series_of_the_leader(value, is_certain):
    adapter, api = gauge_of('state="master"', value)
    assert (await ask(adapter, api)).status.role is Role.FOLLOWER
    assert (bool(adapter.readings), value in str(adapter.hints)) == (is_certain, not is_certain)


async def test_an_answer_without_the_gauge_shows_no_role():
    api = Direct({"": HttpAnswer(200, "text/plain", b"up 1\n")})
    await failure(adapter_of("dapr").ask(api), "malformed", "dapr_placement_raft_leader_status")


@pytest.mark.parametrize("name", PROGRAMS)
def test_no_advice_for_a_program_names_a_token_or_a_field(name):
    advice = adapter_of(name).advice()
    with_token = (each for each in vars(needs).values() if isinstance(each, Need) and "token" in each.setting)
    assert {each.name for each in with_token} <= advice.keys()
    assert not [each for each in advice.values() if "token" in each or "fields" in each]


def test_the_advice_for_an_own_description_names_the_missing_field():
    assert "node.api.fields.commit_index" in json_adapter(HRAFTD).advice()["commits"]
    assert adapter_of("orchestrator").advice()["commits"] == NO_SETTING


def test_a_description_can_use_basic_authentication():
    assert headers_of("json", Secret("a:b"), basic=True) == {"Authorization": "Basic YTpi"}
    assert headers_of("json", Secret("a:b")) == {"Authorization": "Bearer a:b"}


@pytest.mark.parametrize(("name", "discards"), [("seaweedfs", True), ("weaviate", False)])
async def test_a_program_that_deletes_its_log_at_a_start_loses_no_data_by_that(name, discards):
    poll = await ask(adapter_of(name), api_of(name, "healthy-leader"))
    assert poll.status.log_in_memory is discards
