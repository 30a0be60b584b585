"""When and how the sidecar reads the identity of the data that its node's leader serves."""

import asyncio
from itertools import pairwise

import pytest

from raft_exporter.cluster.evidence import ClusterIdentity, NodeStatus
from raft_exporter.cluster.known_identity import is_same
from raft_exporter.sources.node_api.consul import CA_ROOTS
from raft_exporter.sources.node_api.nomad import OWN_TOKEN, PUBLIC_KEYS
from raft_exporter.sources.node_api.source import SOURCE
from tests.sources.node_api import vault_answers as vault
from tests.sources.node_api.agent_answers import CONFIGURATION, CONSUL, LEADER, NOMAD, SELF, label
from tests.sources.node_api.fake import denied, hangs, returns
from tests.sources.node_api.running_source import of, polled

STRANGER = "127.0.9.9:8300"
FAILS = returns(b"CA has not finished initializing", 500, "text/plain")
agents = pytest.mark.parametrize("system", [CONSUL, NOMAD], ids=label)


def path_of(system):
    return CA_ROOTS if system is CONSUL else PUBLIC_KEYS


def identity(system, name):
    body = {"TrustDomain": name, "Roots": []} if system is CONSUL else {"keys": [{"kid": name, "use": "sig"}]}
    return {path_of(system): returns(body)}


def ids(polls):
    return [each.ids for each in of(ClusterIdentity, *polls)]


def pauses(polls):
    """Return the number of polls between the readings."""
    read_in = [number for number, evidence in enumerate(polls) if of(ClusterIdentity, evidence)]
    return [later - earlier for earlier, later in pairwise(read_in)]


@pytest.fixture
def token(tmp_path):
    (tmp_path / "token").write_text("secret")
    return str(tmp_path / "token")


@agents
async def test_three_quick_readings_are_followed_by_one_a_minute_and_each_is_a_request(system, token):
    node, queries = system.node(), []
    answer = identity(system, "ours")[path_of(system)]

    def recorded(request):
        queries.append((request.query_string, system.header in request.headers))
        return answer(request)

    node.answers[path_of(system)] = recorded
    async with polled(node, kind=system.product, token_file=token) as (_, polls):
        found = await polls(70)
    assert ids(found) == [("ours",)] * 4
    assert pauses(found) == pytest.approx([2.5, 2.5, 60.5], abs=0.5)
    assert queries == [("", False)] * 4, "neither stale nor cached, and without the token"


@agents
@pytest.mark.parametrize("change", [{"product": {"leader_addr": STRANGER}}, {"term": "99"}], ids=str)
async def test_a_new_leader_or_term_is_read_at_once_and_until_it_has_an_identity(system, change):
    node = system.node(identity(system, "ours"))
    async with polled(node, kind=system.product) as (_, polls):
        await polls(10)
        node.answers |= system.own_with(**change) | {path_of(system): FAILS}
        assert not ids(await polls(8))
        node.answers |= identity(system, "theirs")
        assert ids(await polls(10)) == [("theirs",)] * 3


@agents
@pytest.mark.parametrize(
    ("answer", "is_up"),
    [(denied(), True), (returns(b"slow down", 429, "text/plain"), False), (FAILS, False), (hangs, False)],
    ids=["refused", "throttled", "an error", "no answer"],
)
async def test_a_foreign_leader_is_read_although_the_token_gets_no_answers(system, answer, is_up, token):
    node = system.node(identity(system, "ours"))
    async with polled(node, kind=system.product, token_file=token) as (source, polls):
        await polls(10)
        node.answers |= {SELF: answer, CONFIGURATION: answer}
        await polls(10)
        assert source.inputs.up[SOURCE] is is_up
        node.answers |= identity(system, "theirs") | {LEADER: returns(STRANGER)}
        assert ids(await polls(12)) == [("theirs",)] * 3


@pytest.mark.parametrize(
    ("system", "token_answer", "expected"),
    [
        (NOMAD, returns({}), {("new", "old"), ("new",)}),
        (NOMAD, denied(), {("new",)}),
        (NOMAD, FAILS, set()),
        (CONSUL, returns({}), {("new",)}),
    ],
    ids=["rotated keys", "a foreign snapshot that no poll has noticed yet", "can't tell", "no rotation"],
)
async def test_keys_that_one_leader_replaces_at_once_stay_one_identity(system, token_answer, expected, token):
    node = system.node(identity(system, "old"))
    async with polled(node, kind=system.product, token_file=token) as (_, polls):
        await polls(10)
        node.answers |= identity(system, "new") | {"/v1/acl/token/self": token_answer}
        assert set(ids(await polls(70))) == expected


async def first_reading(system, answers, **settings):
    """Return the identity that a sidecar reads after its start."""
    async with polled(system.node(answers), kind=system.product, **settings) as (_, polls):
        return ids(await polls(3))[0]


def token_record(accessor="ours", index=12):
    return returns({"AccessorID": accessor, "SecretID": "secret", "CreateIndex": index})


@pytest.mark.parametrize(
    ("before", "after", "is_same_data"),
    [
        (token_record(), token_record(), True),
        (token_record(), denied(), False),
        (token_record(), FAILS, False),
        (token_record(), token_record("new"), False),
        (token_record(), token_record(index=40), False),
        (token_record("acls-disabled", 0), token_record("acls-disabled", 0), False),
    ],
    ids=["the same token", "refused", "an error", "a new cluster's token", "another region", "no ACLs"],
)
async def test_only_the_token_proves_that_all_new_keys_are_of_the_same_nomad(
    before, after, is_same_data, token
):
    old = await first_reading(NOMAD, identity(NOMAD, "old") | {OWN_TOKEN: before}, token_file=token)
    new = await first_reading(NOMAD, identity(NOMAD, "new") | {OWN_TOKEN: after}, token_file=token)
    assert is_same(old, new) is is_same_data
    assert not any(word in each for each in old for word in ("secret", "ours"))


async def test_a_token_that_only_the_own_server_still_knows_proves_nothing(token):
    def under_foreign_leader(request):
        return (token_record() if "stale" in request.query_string else denied())(request)

    answers = identity(NOMAD, "theirs") | {OWN_TOKEN: under_foreign_leader}
    assert await first_reading(NOMAD, answers, token_file=token) == ("theirs",)


@pytest.mark.parametrize(("first", "then"), [("ours", "theirs"), ("theirs", "ours")])
async def test_a_reading_does_not_mix_the_token_of_one_leader_with_the_keys_of_the_next(first, then, token):
    node = NOMAD.node(identity(NOMAD, first))

    def at_the_change(request):
        node.answers |= identity(NOMAD, then) | {OWN_TOKEN: denied()}
        return token_record()(request)

    node.answers[OWN_TOKEN] = at_the_change
    async with polled(node, kind="nomad", token_file=token) as (_, polls):
        assert set(ids(await polls(10))) == {(then,)}


def roots(domain, *stored):
    """Each root is its id, the index at which the datacenter has stored it, and its trust domain."""
    rows = [dict(zip(("ID", "CreateIndex", "ExternalTrustDomain"), each, strict=True)) for each in stored]
    return {CA_ROOTS: returns({"TrustDomain": f"{domain}.consul", "Roots": rows})}


@pytest.mark.parametrize(
    ("later", "is_same_data"),
    [
        (roots("a", ("r1", 9, "a")), True),
        (roots("a", ("r1", 9, "a"), ("r2", 70, "a")), True),
        (roots("a", ("r2", 70, "a")), True),
        (roots("b", ("r1", 9, "a"), ("r2", 70, "b")), True),
        (roots("a", ("r1", 14, "a")), False),
        (roots("b", ("r1", 9, "b")), False),
    ],
    ids=["unchanged", "rotated", "rotated long ago", "joined", "a sibling", "a stranger with the same root"],
)
async def test_consul_is_known_by_its_trust_domains_and_the_indexes_of_its_roots(later, is_same_data):
    known = await first_reading(CONSUL, roots("a", ("r1", 9, "a")))
    assert is_same(known, await first_reading(CONSUL, later)) is is_same_data


async def test_a_record_with_only_the_trust_domain_stays_valid():
    assert is_same(["a.consul"], await first_reading(CONSUL, roots("a", ("r1", 9, "a"))))


@agents
async def test_a_server_without_a_leader_is_not_asked(system):
    node = system.node(identity(system, "ours") | system.own_with({"leader_addr": ""}))
    async with polled(node, kind=system.product) as (_, polls):
        await polls(10)
    assert path_of(system) not in node.paths()


@pytest.mark.parametrize(
    ("system", "answer", "requests"),
    [
        (CONSUL, returns(b"Connect must be enabled in order to use this endpoint", 500, "text/plain"), 1),
        (NOMAD, returns(b"", 404, "text/plain"), 1),
        (CONSUL, returns({"TrustDomain": ""}), 20),
        (CONSUL, denied(), 20),
        (NOMAD, returns({"keys": None}), 20),
        (NOMAD, returns(b"<html>"), 20),
    ],
    ids=["no Connect", "old Nomad", "empty", "refused", "no keys", "not JSON"],
)
async def test_a_server_without_an_identity_is_rarely_asked_and_stays_up(system, answer, requests):
    node = system.node({path_of(system): answer})
    async with polled(node, kind=system.product) as (source, polls):
        assert not ids(await polls(120))
    assert 1 <= node.paths().count(path_of(system)) <= requests
    assert source.inputs.up[SOURCE]
    assert not any(source.inputs.rejected.values())


async def test_a_request_that_hangs_delays_no_poll_and_is_not_repeated_meanwhile():
    node = CONSUL.node({CA_ROOTS: hangs})
    async with polled(node, kind="consul") as (_, polls):
        assert len(of(NodeStatus, *await polls(9))) == 9
    assert node.paths().count(CA_ROOTS) == 1


async def test_the_ids_are_limited_in_number_length_and_characters():
    valid = [f"key-{number:03}" for number in range(100)]
    keys = [{"kid": each} for each in ("", "a\n", "a" * 257, "ä", *reversed(valid), *valid)]
    async with polled(NOMAD.node({PUBLIC_KEYS: returns({"keys": keys})}), kind="nomad") as (_, polls):
        assert ids(await polls(1)) == [tuple(valid[:64])]


@pytest.mark.parametrize("server", [vault.active, vault.standby])
async def test_vault_is_read_without_a_working_token_and_at_once_when_its_id_changes(server):
    status = 200 if server is vault.active else 429
    node = server(health=vault.health(status, cluster_id="ours"), configuration=vault.DENIED)
    async with polled(node, kind="vault") as (_, polls):
        assert ids(await polls(15)) == [("ours",)] * 3
        node.answers[vault.HEALTH] = vault.health(status, cluster_id="theirs")
        assert ids(await polls(15)) == [("theirs",)] * 3


@pytest.mark.parametrize(
    "changed",
    [
        {"health": vault.health(503, sealed=True)},
        {"leader": vault.leader(leader_cluster_address=""), "configuration": vault.STARTING},
    ],
    ids=["sealed", "no leader"],
)
async def test_vault_has_no_identity_while_it_serves_no_data(changed):
    async with polled(vault.standby(**changed), kind="vault") as (_, polls):
        assert not ids(await polls(10))


async def test_the_open_request_ends_with_the_source():
    async with polled(CONSUL.node({CA_ROOTS: hangs}), kind="consul") as (source, _):
        running = asyncio.create_task(source.run())
        await asyncio.sleep(1)
        running.cancel()
        await asyncio.sleep(0.1)
        assert not [task for task in asyncio.all_tasks() if task.get_name() == "patient request"]
