"""Vault and OpenBao; the bodies follow those of OpenBao 2.7.2."""

import asyncio
import json
import re

import pytest
from hypothesis import given
from hypothesis import strategies as st

from raft_exporter.cluster.evidence import (
    Configuration,
    MainLoopWorked,
    MemberLog,
    NodeIdentity,
    RequestServed,
    Role,
    Server,
    ServerOpinion,
    Suffrage,
)
from raft_exporter.runtime.errors import NodeError
from raft_exporter.runtime.secret import Secret
from raft_exporter.sources.node_api.adapter import FULL_POLL_EVERY
from raft_exporter.sources.node_api.throttle import PATIENT
from raft_exporter.sources.node_api.vault import VaultAdapter
from raft_exporter.sources.node_api.vault_answers import Metrics, StateEntries, Terms, read_metrics
from tests.sources.any_json import spoiled
from tests.sources.node_api.fake import HASTE, Direct, ask, asking, failure, hangs, returns
from tests.sources.node_api.vault_answers import (
    AUTOPILOT,
    CONFIGURATION,
    DENIED,
    GOOD,
    HA_LOST,
    HEALTH,
    LEADER,
    METRICS,
    N2_LEADS,
    NO_FORWARDING,
    SEAL_STATUS,
    STARTING,
    active,
    autopilot,
    configuration,
    forwards_to_leader,
    health,
    leader,
    poll,
    redirect,
    scrape,
    scraped,
    standby,
    storage,
)

FORWARDED_METRICS = returns({"errors": ["cannot forward local-only request"]}, 400)
NO_PROMETHEUS = returns(b"prometheus is not enabled", 400, "text/plain")


async def role_and_leader(node, adapter=None):
    status = (await poll(node, adapter)).status
    return status.role, status.leader_id


NO_LEADER = returns(configuration(None))


async def test_a_follower_is_read():
    found = await poll(standby())
    assert found.identity == NodeIdentity("n2", "127.0.0.1:28302", 5.0)
    servers = tuple(Server(f"n{n}", f"127.0.0.1:2830{n}") for n in (1, 2, 3))
    assert found.members == Configuration(servers, needs_leader=True)
    status = found.status
    assert (status.role, status.leader_id, status.leader_address) == (Role.FOLLOWER, "n1", "127.0.0.1:28301")
    assert (status.term, status.last_log_index, status.applied_index, status.fsm_pending) == (3, 33, 33, 0)
    assert (status.protocol_version, status.commit_index, status.last_contact) == (3, None, None)
    assert status.heartbeats is False
    assert 0 <= status.age < 10


@pytest.mark.parametrize(("metrics", "term"), [({}, 3), ({"metrics": NO_PROMETHEUS}, None)])
async def test_the_leader_is_found_by_its_metrics_or_by_its_address(metrics, term):
    found = await poll(active(**metrics))
    assert found.identity == NodeIdentity("n1", "127.0.0.1:28301", 5.0)
    assert (found.status.role, found.status.leader_id, found.status.term) == (Role.LEADER, "n1", term)
    assert ("telemetry stanza" in found.hints.get(METRICS, "")) is bool(metrics)


async def test_a_standby_that_became_active_is_asked_for_its_main_loop_at_once():
    """Each poll asks for the Prometheus format. The second request is for the JSON with the main loop."""
    node = standby(metrics=redirect)
    async with asking(node, VaultAdapter(), token="root") as polls:
        await polls()
        assert node.paths().count(METRICS) == 2
        await polls()
        assert node.paths().count(METRICS) == 1
        node.answers = active().answers
        await polls(2)
        assert node.paths().count(METRICS) == 1 + 2


STANDBYS = {
    "a standby": ({}, Role.FOLLOWER, "n1"),
    "OpenBao 2.6 omits is_self": (
        {
            "leader": returns(
                {"leader_cluster_address": "https://127.0.0.1:28301", "raft_committed_index": 33}
            )
        },
        Role.FOLLOWER,
        "n1",
    ),
    "a DR secondary": ({"health": health(472)}, Role.FOLLOWER, "n1"),
    "a performance standby": ({"health": health(473, performance_standby=True)}, Role.FOLLOWER, "n1"),
    "without an active node": ({"health": health(474)}, Role.FOLLOWER, "n1"),
    "a performance standby that marks itself as leader": (
        {"health": health(473, performance_standby=True), "configuration": N2_LEADS},
        Role.FOLLOWER,
        None,
    ),
    # sys/health still returns 429 and sys/leader still names n1, but Raft's configuration has no leader.
    "a dead leader": (
        {"configuration": NO_LEADER, "metrics": scrape(follower=1, candidate=1)},
        Role.UNKNOWN,
        "",
    ),
    "without metrics": ({"metrics": NO_PROMETHEUS}, Role.FOLLOWER, "n1"),
    # The leader can be this node, which is not active yet.
    "without metrics, and the leader is not the active node": (
        {"metrics": NO_PROMETHEUS, "configuration": returns(configuration("n3"))},
        Role.UNKNOWN,
        "n3",
    ),
}


@pytest.mark.parametrize(("changed", "role", "leader_id"), STANDBYS.values(), ids=STANDBYS)
async def test_a_standby_has_only_the_role_and_the_leader_that_raft_proves(changed, role, leader_id):
    found = await poll(standby(**changed))
    assert (found.status.role, found.status.leader_id) == (role, leader_id)
    assert bool(found.status.leader_address) is bool(leader_id)
    assert found.members is not None


async def test_a_server_without_a_vote_is_a_nonvoter():
    members = (await poll(standby(configuration=returns(configuration(nonvoter="n3"))))).members
    assert [each.suffrage for each in members.servers] == [Suffrage.VOTER, Suffrage.VOTER, Suffrage.NONVOTER]


async def test_only_the_request_for_the_logs_is_forwarded():
    server = standby()
    await poll(server)
    forwarded = [NO_FORWARDING not in each for each in server.headers]
    requests = dict(zip(server.paths(), forwarded, strict=True))
    assert requests == {
        path: path == AUTOPILOT for path in (HEALTH, LEADER, CONFIGURATION, METRICS, AUTOPILOT, SEAL_STATUS)
    }
    assert {each["X-Vault-Token"] for each in server.headers} == {"root"}


def test_without_a_token_none_is_sent():
    assert VaultAdapter.headers(None) == {NO_FORWARDING: "true"}
    adapter = VaultAdapter()
    adapter.headers(Secret("s3cret"))
    assert "s3cret" not in repr(vars(adapter))


async def test_a_candidate_is_detected_by_its_state_counters():
    adapter, lost = VaultAdapter(), standby(metrics=scrape(follower=1, candidate=1), configuration=NO_LEADER)
    nodes = (standby(), lost, lost, standby(metrics=scrape(follower=2, candidate=7)))
    roles = [(await poll(each, adapter)).status.role for each in nodes]
    assert roles == [Role.FOLLOWER, Role.CANDIDATE, Role.CANDIDATE, Role.FOLLOWER]


async def test_an_active_node_without_a_quorum_is_not_the_leader():
    """After both followers died, sys/health returned 200 and sys/leader is_self for more than ten seconds."""
    adapter = VaultAdapter()
    assert await role_and_leader(active(), adapter) == (Role.LEADER, "n1")
    lost = active(configuration=NO_LEADER, metrics=scrape("n1", candidate=2, follower=3, leader=2))
    assert await role_and_leader(lost, adapter) == (Role.FOLLOWER, "")
    # only metrics distinguish a follower from a candidate
    assert await role_and_leader(active(configuration=NO_LEADER, metrics=NO_PROMETHEUS)) == (Role.UNKNOWN, "")


async def test_an_elected_node_is_the_leader_before_it_is_active():
    """For up to two seconds, only Raft names the leader: sys/health returns 429, and sys/leader hangs."""
    metrics = scraped(follower=1, candidate=1, leader=1)
    api = Direct({HEALTH: GOOD[HEALTH], CONFIGURATION: configuration("n2"), METRICS: metrics}, HASTE)
    found = await ask(VaultAdapter(), api)
    assert (found.status.role, found.status.leader_id) == (Role.LEADER, "n2")
    assert (found.status.last_log_index, found.status.applied_index, found.hints) == (None, None, {})


async def test_contradicting_answers_give_no_role():
    """The node became leader between two answers: only the metrics contain the new state."""
    adapter = VaultAdapter()
    await poll(standby(metrics=scrape(follower=1, candidate=1)), adapter)
    elected = standby(configuration=NO_LEADER, metrics=scrape(follower=1, candidate=1, leader=1))
    assert await role_and_leader(elected, adapter) == (Role.UNKNOWN, "")


async def test_a_removed_node_is_a_follower_without_a_leader():
    """A removed node names its leader for one more second. It never becomes a candidate."""
    adapter = VaultAdapter()
    await poll(standby(), adapter)
    found = await poll(standby(configuration=returns(configuration(None, ("n1", "n3")))), adapter)
    assert (found.identity, [each.id for each in found.members.servers]) == (None, ["n1", "n3"])
    status = found.status
    assert (status.role, status.leader_id, status.protocol_version) == (Role.FOLLOWER, "", None)


async def test_a_restarting_leader_has_no_role_no_term_and_no_leader():
    adapter = VaultAdapter()
    await poll(active(), adapter)
    alone = returns({"ha_enabled": True, "is_self": False, "raft_committed_index": 38})
    again = standby(leader=alone, configuration=STARTING, metrics=FORWARDED_METRICS)
    (status,) = (await poll(again, adapter)).evidence
    assert (status.role, status.leader_id, status.term, status.last_log_index) == (Role.UNKNOWN, "", None, 38)


@pytest.mark.parametrize(
    ("answer", "reason", "words"),
    [
        (health(503, sealed=True), "sealed", "sealed"),
        (health(200, sealed=True), "sealed", "sealed"),  # a proxy can change the status
        (health(501, initialized=False, sealed=True), "not_initialized", "data volume is mounted"),
        (health(530, sealed=True, removed_from_cluster=True), "removed", "removed from the cluster"),
        (returns(b"<html>503 Service Unavailable</html>", 503, "text/html"), "status", ""),
        (returns(b"<html>", 200, "text/html"), "content_type", ""),
        (returns({"errors": ["s3cret"]}, 500), "malformed", ""),
        (returns({"initialized": True, "sealed": "no", "standby": False}), "malformed", ""),
        (returns(b"[" * 100_000), "malformed", ""),
        (redirect, "redirect", ""),
    ],
)
async def test_a_sealed_node_and_an_invalid_health_answer_are_errors(answer, reason, words):
    server = standby(health=answer)
    assert "s3cret" not in str(await failure(poll(server), reason, words))
    assert set(server.paths()) - {SEAL_STATUS} == {HEALTH}


async def test_without_a_token_a_standby_reports_only_its_indices():
    """The active node refuses the forwarded request (403), and the standby does not return metrics (400)."""
    found = await poll(standby(configuration=forwards_to_leader(DENIED), metrics=FORWARDED_METRICS))
    _, status = found.evidence
    assert (status.role, status.leader_id, status.term) == (Role.UNKNOWN, None, None)
    assert (status.last_log_index, status.applied_index) == (33, 33)
    assert "read on sys/storage/raft/configuration" in found.hints[CONFIGURATION]
    assert "read on sys/metrics" in found.hints[METRICS]


async def test_without_permission_the_active_node_has_no_role():
    adapter = VaultAdapter()
    status = (await poll(active(configuration=DENIED, metrics=DENIED), adapter)).status
    assert (status.role, status.leader_id) == (Role.UNKNOWN, None)
    assert set(adapter.hints) == {CONFIGURATION, METRICS}
    assert (await poll(active(), adapter)).hints == {}


async def test_a_disabled_endpoint_gets_one_request_in_thirty_polls_also_after_a_change():
    scrapes = []

    def refuse(request):
        scrapes.append("format" in request.query)
        return NO_PROMETHEUS(request)

    async with asking(active(metrics=refuse), VaultAdapter(), token="root") as polls:
        await polls(60)
    assert sum(scrapes) == 2


async def test_a_vault_standby_is_found_by_its_host_among_the_members_that_the_active_node_reports():
    body, hosts = configuration("n1"), ("10.0.0.1", "127.0.0.1", "10.0.0.3")
    for server, host in zip(body["data"]["config"]["servers"], hosts, strict=True):
        server["address"] = f"{host}:8201"
    found = await poll(standby(configuration=forwards_to_leader(returns(body)), metrics=redirect))
    assert found.identity == NodeIdentity("n2", "127.0.0.1:8201", 5.0)
    assert [each.id for each in found.members.servers] == ["n1", "n2", "n3"]
    assert (found.status.role, found.status.leader_id, found.status.term) == (Role.FOLLOWER, "n1", None)
    assert set(found.hints) == {METRICS}


@pytest.mark.parametrize(
    ("changed", "leader_id"),
    [
        ({"configuration": forwards_to_leader(DENIED)}, None),
        ({"configuration": DENIED}, None),
        ({"configuration": redirect}, ""),
        ({"configuration": STARTING, "leader": returns({"is_self": False, "raft_committed_index": 38})}, ""),
        ({"configuration": hangs, "health": HA_LOST}, ""),
        ({"configuration": hangs, "health": health(ha_connection_healthy=True)}, None),
    ],
    ids=["refused", "refused by itself", "can't forward", "no active node", "frozen leader", "slow leader"],
)
async def test_without_members_a_standby_still_knows_whether_there_is_no_leader(changed, leader_id):
    """The answers of Vault 2.0.1 and OpenBao 2.7.2 to an expired token, with and without an active node."""
    status = (await poll(standby(metrics=redirect, **changed), token="expired", within=HASTE)).status
    assert (status.role, status.leader_id, status.leader_address) == (Role.UNKNOWN, leader_id, "")


@pytest.mark.parametrize(
    ("answer", "refused"),
    [(DENIED, True), (returns({"data": {"auth": {}, "secret": {}}}), False)],
    ids=["invalid token", "missing permission"],
)
async def test_an_invalid_token_differs_from_a_missing_permission(answer, refused):
    adapter, server = VaultAdapter(), standby(configuration=forwards_to_leader(DENIED), metrics=redirect)
    server.answers[VaultAdapter.whoami_path] = forwards_to_leader(answer)
    async with asking(server, adapter, token="root") as polls:
        await polls()
        assert ("token is invalid" in adapter.refused_token) is refused
        server.answers[VaultAdapter.whoami_path] = redirect  # the leader is lost, so no node can tell
        await polls(FULL_POLL_EVERY)
        assert ("token is invalid" in adapter.refused_token) is refused
    await poll(standby(), adapter)
    assert adapter.refused_token == ""


async def test_without_a_token_none_is_refused():
    adapter, server = VaultAdapter(), standby(configuration=DENIED, metrics=DENIED)
    await poll(server, adapter, token=None)
    assert adapter.refused_token == ""
    assert VaultAdapter.whoami_path not in server.paths()


async def test_with_metrics_alone_role_and_id_are_known():
    adapter, refused = VaultAdapter(), forwards_to_leader(DENIED)
    _, identity, status = (await poll(standby(configuration=refused), adapter)).evidence
    assert identity == NodeIdentity("n2", "", 5.0)
    assert (status.role, status.leader_id, status.term) == (Role.FOLLOWER, None, 3)
    candidate = standby(configuration=refused, metrics=scrape(follower=1, candidate=1))
    assert await role_and_leader(candidate, adapter) == (Role.CANDIDATE, "")


async def test_a_restart_resets_the_state_counters():
    adapter = VaultAdapter()
    await poll(standby(metrics=scrape(follower=1)), adapter)
    await poll(standby(configuration=NO_LEADER, metrics=scrape(follower=1, candidate=4)), adapter)
    await failure(poll(standby(health=health(503, sealed=True)), adapter), "sealed")
    restarted = standby(configuration=NO_LEADER, metrics=scrape(follower=2, candidate=4))
    assert await role_and_leader(restarted, adapter) == (Role.UNKNOWN, "")


async def test_an_endpoint_that_hangs_does_not_take_the_whole_poll():
    found = await ask(VaultAdapter(), Direct({path: GOOD[path] for path in (HEALTH, LEADER)}, HASTE))
    _, status = found.evidence
    assert (status.role, status.last_log_index, found.hints) == (Role.UNKNOWN, 33, {})
    assert status.age >= HASTE / 2


NO_INDEX = leader(is_self=True, index=0)


async def test_another_storage_type_is_an_error():
    nowhere = returns({"errors": []}, 404)
    elsewhere = active(leader=NO_INDEX, seal=storage("consul"), configuration=nowhere, metrics=nowhere)
    await failure(poll(elsewhere), "not_found", "storage_type")


async def test_a_cluster_that_uses_raft_only_for_ha_is_read():
    """sys/leader has no indices then, and the storage_type is that of the data."""
    found = await poll(active(leader=NO_INDEX, seal=storage("postgresql")))
    assert (len(found.members.servers), found.status.role, found.status.last_log_index) == (
        3,
        Role.LEADER,
        None,
    )


async def test_the_storage_type_is_requested_once():
    adapter, server = VaultAdapter(), active(leader=NO_INDEX, seal=storage("raft"), configuration=DENIED)
    for is_first in (True, False):
        assert (await poll(server, adapter)).status.last_log_index is None
        assert (SEAL_STATUS in server.paths()) is is_first


async def test_a_dr_secondary_explains_why_it_has_no_members():
    disabled = returns({"errors": ["path disabled in replication DR secondary mode"]}, 400)
    secondary = health(472, standby=False, replication_dr_mode="secondary")
    found = await poll(active(health=secondary, configuration=disabled, metrics=disabled))
    assert "a DR secondary does not report its members" in found.hints[CONFIGURATION]


@given(spoiled(GOOD), st.sampled_from([None, "n2"]))
def test_any_json_inside_a_valid_answer_is_evidence_or_a_node_error(answers, own):
    adapter = VaultAdapter()
    try:
        asyncio.run(ask(adapter, Direct(answers | {METRICS: scraped(own, follower=1)})))
    except NodeError as error:
        assert error.reason in {"malformed", "sealed", "not_initialized", "not_found"}
        assert "\n" not in str(error)
    assert not any("\n" in hint for hint in adapter.hints.values())


@pytest.mark.parametrize(
    "body",
    [
        configuration("n1", ("n1", "n2", "n1")),
        configuration("n1", [f"n{number}" for number in range(257)]),
        configuration("n1", ("n" + "1" * 300,)),
        {"data": None},
        {"data": {"config": {"servers": [{"node_id": "n1"}]}}},
        [configuration()],
    ],
    ids=["two leaders, one twice", "257 servers", "a long id", "no data", "half a server", "a list"],
)
async def test_an_invalid_configuration_is_a_hint(body):
    found = await poll(standby(configuration=returns(body)))
    assert found.members is None
    assert "\n" not in found.hints[CONFIGURATION]


@pytest.mark.parametrize("status", [200, 400, 403, 404, 500])
async def test_a_token_in_an_answer_is_in_no_hint(status):
    answer = returns({"s3cret": "s3cret", "errors": ["s3cret"]}, status)
    found = await poll(standby(configuration=answer, metrics=answer))
    assert not any("s3cret" in each for each in found.hints.values())


async def test_a_cancelled_poll_leaves_only_the_request_for_the_interval():
    with pytest.raises(TimeoutError):
        async with asyncio.timeout(HASTE):
            await VaultAdapter().ask(Direct({path: GOOD[path] for path in (HEALTH, CONFIGURATION)}))
    assert [task.get_name() for task in asyncio.all_tasks() - {asyncio.current_task()}] == [PATIENT]


@pytest.mark.parametrize(
    ("failures", "is_evidence"), [(["timeout"] * 2, True), (["timeout"] * 3, False), (["refused"], False)]
)
async def test_a_busy_server_keeps_its_intervals_but_one_that_may_have_restarted_does_not(
    failures, is_evidence
):
    def with_interval(number):
        samples = [{"Name": "vault.raft.thread.main.saturation", "Count": 4}]
        return Direct(GOOD | {METRICS: {"Timestamp": str(number), "Samples": samples}, AUTOPILOT: {}})

    adapter = VaultAdapter()
    await ask(adapter, with_interval(0))
    for reason in failures:
        with pytest.raises(NodeError):
            await adapter.ask(Direct({HEALTH: NodeError(reason, "")}))
    assert bool((await ask(adapter, with_interval(1))).of(MainLoopWorked)) is is_evidence


def test_metrics_with_another_prefix_are_read():
    body = scraped("n2", 3, follower=1).replace(b"vault_raft_storage", b"bao_host_raft_storage")
    assert read_metrics(body) == read_metrics(scraped("n2", 3, follower=1))
    assert read_metrics(body.replace(b"_raft_", b"_draft_")).node_id is None


def test_the_free_pages_are_those_of_the_database_and_not_of_the_log():
    gauge = 'vault_raft_storage_bolt_freelist_allocated_bytes{{cluster="",database="{}"}} {}\n'
    body = scraped("n2", 3) + (gauge.format("fsm", "2.4576e+08") + gauge.format("logstore", "9e+09")).encode()
    assert read_metrics(body).free_pages == 245_760_000


def test_the_latest_of_two_terms_is_read():
    before = scraped("n2", 4, follower=3, candidate=9, leader=1)
    both = before + scraped("n2", 5).replace(b'cluster=""', b'cluster="vault-cluster-a2652eb0"')
    for body in (both, both[len(before) :] + before):
        found = read_metrics(body)
        assert (found.node_id, found.term, found.fsm_pending) == ("n2", 5, 0)
        assert read_metrics(re.sub(rb"(fsm_pending{.*}) 0", rb"\1 7", body, count=1)).fsm_pending is None


INVALID = 'vault_raft_state_follower {0}\nvault_raft_storage_stats_term{{peer_id="n1"}} {0}\n'


@pytest.mark.parametrize(
    ("body", "expected"),
    [
        (scraped('a\\"b\\\\c'), Metrics(node_id='a"b\\c', term=3, fsm_pending=0)),
        (scraped("n2", follower=1) + scraped("n3", 7), Metrics(entered={Role.FOLLOWER: 1})),  # two ids
        (b"vault_raft_storage_stats_term 3\n", Metrics()),  # no id
        (b"vault_raft_state_follower 12", Metrics()),  # truncated
        *(
            (INVALID.format(value).encode(), Metrics())
            for value in ("NaN", "+Inf", "-1", "1e30", "three", "1_0x", "")
        ),
    ],
    ids=lambda value: str(value)[-40:],
)
def test_only_valid_numbers_of_one_node_are_read(body, expected):
    assert read_metrics(body) == expected


@pytest.mark.parametrize(
    ("polls", "last"),
    [
        ([{}], None),
        ([{"follower": 1}], Role.FOLLOWER),
        ([{"leader": 1}], Role.LEADER),
        ([{"follower": 2, "candidate": 1}], None),
        ([{"follower": 1}, {"follower": 1, "candidate": 1}], Role.CANDIDATE),
        ([{"follower": 1}, {"follower": 1, "candidate": 1, "leader": 1}], None),
        ([{"follower": 2, "candidate": 1}, {"follower": 3, "candidate": 1}], Role.FOLLOWER),
        ([{"follower": 2, "candidate": 1}, {"follower": 3, "candidate": 2}], None),
        ([{"follower": 1}, {"follower": 2, "candidate": 1}], Role.FOLLOWER),
        ([{"follower": 1}, {"follower": 2, "candidate": 2}], None),
        # metrics expire in the order in which the node entered the states
        ([{"follower": 2, "candidate": 1}, {"candidate": 1}], Role.CANDIDATE),
        ([{"follower": 2, "candidate": 1}, {"follower": 2}], Role.FOLLOWER),
        ([{"follower": 2}, {}], Role.FOLLOWER),
        # the node restarted
        ([{"follower": 2, "candidate": 1}, {"follower": 1}], Role.FOLLOWER),
        ([{"follower": 2, "candidate": 1}, {"follower": 1, "candidate": 1}], None),
    ],
    ids=json.dumps,
)
def test_the_state_entered_last(polls, last):
    entries = StateEntries()
    found = [entries.last({Role(state): count for state, count in poll.items()}) for poll in polls]
    assert found[-1] is last


def test_a_state_from_another_source_resolves_ambiguous_counts():
    entries = StateEntries()
    counts = {Role.FOLLOWER: 2, Role.CANDIDATE: 1}
    assert entries.last(counts) is None
    entries.learn(Role.FOLLOWER)
    assert entries.last(counts) is Role.FOLLOWER
    assert entries.last(counts | {Role.CANDIDATE: 2}) is Role.CANDIDATE
    entries.learn(Role.FOLLOWER)
    assert entries.last(counts | {Role.CANDIDATE: 2}) is Role.CANDIDATE


async def test_the_active_node_knows_the_logs_of_all_members():
    found = await poll(standby(autopilot=returns(autopilot(n3="1m0.5s"))))
    logs = {each.peer: each for each in found.of(MemberLog)}
    assert {peer: log.last_log_index for peer, log in logs.items()} == {"n1": 33, "n2": 33, "n3": 33}
    assert logs["n2"].age >= 4.25
    assert logs["n3"].age < 60.5  # it sends no reports, so its log still stands at this index


async def test_a_member_without_a_report_to_a_new_leader_is_not_behind_yet():
    body = autopilot(n2="4.1s", n3="14.1s")
    for each in ("n2", "n3"):
        body["data"]["servers"][each]["last_index"] = 0
    assert [each.peer for each in (await poll(standby(autopilot=returns(body)))).of(MemberLog)] == [
        "n1",
        "n3",
    ]


@pytest.mark.parametrize(
    "node",
    [
        active(configuration=N2_LEADS),  # a former leader
        *(
            standby(autopilot=each)
            for each in (returns({"data": None}), returns(b"", 204), redirect, STARTING)
        ),
    ],
)
async def test_without_an_active_leader_the_logs_are_unknown(node):
    found = await poll(node)
    assert (found.of(MemberLog), found.hints) == ([], {})


def terms(**by_id):
    body = autopilot()
    for each, term in by_id.items():
        body["data"]["servers"][each]["last_term"] = term
    return returns(body)


@pytest.mark.parametrize(
    ("node", "still_active"),
    [
        (active(autopilot=terms(n1=5, n2=4, n3=4)), True),
        (active(autopilot=terms(n1=5, n2=4, n3=0), metrics=NO_PROMETHEUS), True),
        (active(configuration=N2_LEADS), True),  # OpenBao
        (active(autopilot=terms(n1=5, n2=5, n3=4)), False),  # it leads again, and n3 is down
        (active(autopilot=terms(n1=5, n2=0, n3=0)), False),  # it has just been elected
        (standby(autopilot=terms(n1=5, n2=4, n3=4)), False),
    ],
)
async def test_an_active_node_that_has_lost_its_leadership_is_noticed(node, still_active):
    found = await poll(node)
    assert found.status.still_active is still_active
    if still_active:
        assert found.status.role is not Role.LEADER
        assert found.status.leader_id in {None, "n2"}
        assert (found.of(MemberLog), found.of(RequestServed)) == ([], [])


async def test_a_leader_can_be_deposed_before_any_member_has_reported_to_it():
    adapter = VaultAdapter()
    nodes = [active(autopilot=terms(n1=term, n2=0, n3=0)) for term in (4, 5)]
    found = [(await poll(node, adapter)).status.still_active for node in (*nodes, standby(), nodes[1])]
    assert found == [False, True, False, False]


async def test_a_former_leader_stays_deposed_between_two_requests_for_the_logs_until_it_is_a_standby():
    adapter = VaultAdapter()
    await poll(active(autopilot=terms(n1=5, n2=4, n3=4)), adapter)
    assert (await poll(active(autopilot=STARTING), adapter)).status.still_active
    assert not (await poll(standby(), adapter)).status.still_active
    assert await role_and_leader(active(autopilot=STARTING), adapter) == (Role.LEADER, "n1")


async def test_the_server_reports_its_cluster_and_the_servers_that_should_vote():
    body = autopilot()
    for each, kind in (("n1", "voter"), ("n2", "voter"), ("n3", "read-replica")):
        body["data"]["servers"][each]["node_type"] = kind
    assert (await poll(standby(autopilot=returns(body)))).of(ServerOpinion) == [
        ServerOpinion(
            "6ba10f71-7df4-2d8f-3b5f-f3f9d4b8c0a1",
            "127.0.0.1:28302",
            future_voters=("n1", "n2"),
            version="2.7.2",
        )
    ]


async def test_a_member_at_a_loopback_address_is_not_the_server_of_every_host(monkeypatch):
    monkeypatch.setattr(
        "raft_exporter.sources.node_api.adapter.is_this_host", lambda host: host != "10.0.0.3"
    )
    body = configuration()
    for server in body["data"]["config"]["servers"][1:]:
        server["address"] = f"10.0.0.{server['node_id'][1:]}:8201"
    assert (await poll(standby(configuration=returns(body), metrics=redirect))).identity.id == "n2"


REDACTED = returns({"is_self": False, "leader_cluster_address": "", "raft_committed_index": 38})


async def test_a_redacted_address_is_no_missing_leader():
    node = standby(metrics=redirect, configuration=DENIED, leader=REDACTED)
    assert (await poll(node, token="expired")).status.leader_id is None


@pytest.mark.parametrize(("connected", "leader_id"), [(None, ""), (True, None)])
async def test_an_address_that_is_gone_is_a_missing_leader_unless_the_active_node_answers(
    connected, leader_id
):
    adapter = VaultAdapter()
    await poll(standby(), adapter)
    node = standby(configuration=DENIED, leader=REDACTED, health=health(ha_connection_healthy=connected))
    assert (await poll(node, adapter)).status.leader_id == leader_id


AUDIT_FAILED = returns({"errors": ["internal error"]}, 500)


@pytest.mark.parametrize(
    ("node", "options", "served"),
    [
        (active(), {}, [True]),
        (active(configuration=AUDIT_FAILED), {}, [False]),
        (active(configuration=hangs), {"within": 0.5}, [False]),
        (standby(configuration=AUDIT_FAILED), {}, []),  # it forwards to a leader that may just have died
        (active(configuration=DENIED), {}, [True]),  # it has written the refusal to its audit log
        (active(configuration=AUDIT_FAILED), {"token": None}, []),
        (active(configuration=N2_LEADS), {}, []),  # another node leads, although this one is active
        (active(health=health(429), configuration=STARTING), {}, []),  # it is not active yet, or no longer
    ],
)
async def test_only_the_active_node_shows_whether_it_serves_requests(node, options, served):
    assert [each.served for each in (await poll(node, **options)).of(RequestServed)] == served


@pytest.mark.parametrize("then", ["steps down", "is refused", "is deposed"])
async def test_only_a_working_active_node_has_the_opinion_of_its_autopilot(then):
    adapter, body = VaultAdapter(), autopilot()
    for each, log in body["data"]["servers"].items():
        log |= {"healthy": each != "n3", "last_term": 4}
    (opinion,) = (await poll(active(autopilot=returns(body)), adapter)).of(ServerOpinion)
    assert dict(opinion.autopilot) == {"n1": True, "n2": True, "n3": False}
    body["data"]["servers"]["n1"]["last_term"] = 5
    nodes = {"steps down": standby(autopilot=returns(body)), "is refused": active(autopilot=DENIED)}
    (opinion,) = (await poll(nodes.get(then, active(autopilot=returns(body))), adapter)).of(ServerOpinion)
    assert opinion.autopilot == ()


@pytest.mark.parametrize(
    ("text", "version"), [("1.20.1+ent", "1.20.1+ent"), ("1\n\x1b[2J", ""), ("1" * 99, "")]
)
async def test_only_a_text_that_looks_like_a_version_is_one(text, version):
    assert (await poll(standby(health=health(version=text)))).of(ServerOpinion)[0].version == version


def test_the_term_of_an_earlier_leader_is_omitted():
    known = Terms()
    seen = [(5, "n1"), (6, "n1"), (5, "n2"), (0, "n2"), (5, "n1"), (7, None), (7, "n1"), (7, "n3"), (8, "n3")]
    assert [known.current(*each) for each in seen] == [5, 6, None, None, None, 7, 7, None, 8]


async def test_the_active_node_has_the_term_of_its_autopilot_without_telemetry():
    assert (await poll(active(autopilot=terms(n1=9, n2=9), metrics=NO_PROMETHEUS))).status.term == 9
    assert (await poll(active(autopilot=terms(n1=9, n2=9)))).status.term == 9, "the gauge is older"
    assert (await poll(standby(autopilot=terms(n1=9, n2=9), metrics=NO_PROMETHEUS))).status.term is None


async def test_the_product_of_a_sealed_server_is_known_so_that_its_steps_name_its_program():
    adapter = VaultAdapter()
    await failure(poll(standby(health=health(503, sealed=True)), adapter), "sealed", "sealed")
    assert adapter.product.name == "openbao"


@pytest.mark.parametrize(("node", "is_standby"), [(standby, True), (active, False)])
async def test_the_status_says_whether_the_server_is_a_standby(node, is_standby):
    assert (await poll(node())).status.standby is is_standby


async def test_entries_that_a_cut_off_leader_only_stores_do_not_count_as_committed():
    status = (await poll(active(leader=leader(is_self=True, index=61, raft_committed_index=114)))).status
    assert (status.log_index, status.committed, status.commit_index) == (114, 61, None)
