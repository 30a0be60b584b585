"""The load on the server: few audited requests while all is well, and fewer when it struggles."""

import asyncio
from collections import Counter

import pytest
from msgspec.json import Decoder
from msgspec.structs import replace

from bench.fleet.cluster import SyntheticCluster
from raft_exporter.cluster.evidence import Role
from raft_exporter.cluster.input_counters import InputCounters
from raft_exporter.sources.http import HttpAnswer
from raft_exporter.sources.node_api import vault_answers
from raft_exporter.sources.node_api.adapter import Adapter
from raft_exporter.sources.node_api.hashicorp_agent import SELF
from raft_exporter.sources.node_api.pace import Situation
from raft_exporter.sources.node_api.registry import class_of
from raft_exporter.sources.node_api.throttle import Throttle
from raft_exporter.sources.node_api.vault import VaultAdapter
from tests.sources.fakes import advance
from tests.sources.node_api.bodies import consul_self, nomad_self, rqlite_status
from tests.sources.node_api.fake import Node, ask_once, asking, idle_clock, returns
from tests.sources.node_api.running_source import beside
from tests.sources.node_api.vault_answers import (
    AUTOPILOT,
    CONFIGURATION,
    DENIED,
    HEALTH,
    LEADER,
    METRICS,
    N2_LEADS,
    SEAL_STATUS,
    active,
    autopilot,
    configuration,
    health,
    leader,
    standby,
)

WELL = Situation("all online", is_well=True, sees_logs=True, sees_main_loop=True)
FORWARDS = health(ha_connection_healthy=True)
OK, LIMITED = HttpAnswer(200, "", b""), HttpAnswer(429, "", b"")


def adapter_in(situation):
    adapter = VaultAdapter()
    adapter.situation = situation
    return adapter


async def audited(node, polls, count):
    """Return the requests of so many polls that the server writes to its audit log."""
    node.paths()
    await polls(count)
    found = Counter(node.paths())
    assert (found.pop(HEALTH), found.pop(LEADER)) == (count, count)
    del found[SEAL_STATUS]
    return found


@pytest.mark.parametrize(
    ("node", "situation", "expected"),
    [
        (active(), WELL, {CONFIGURATION: 12, METRICS: 2, AUTOPILOT: 2}),
        (active(), replace(WELL, probe_works=True), {CONFIGURATION: 4, METRICS: 2, AUTOPILOT: 2}),
        (standby(health=FORWARDS), WELL, {CONFIGURATION: 2, METRICS: 2}),
        (standby(), WELL, {CONFIGURATION: 2, METRICS: 2, AUTOPILOT: 3}),
        (
            standby(health=FORWARDS),
            replace(WELL, sees_logs=False),
            {CONFIGURATION: 2, METRICS: 2, AUTOPILOT: 12},
        ),
        (
            standby(health=FORWARDS, configuration=returns(configuration(nonvoter="n3"))),
            WELL,
            {CONFIGURATION: 2, METRICS: 2, AUTOPILOT: 2},
        ),
        (standby(), replace(WELL, is_well=False), {CONFIGURATION: 2, METRICS: 2, AUTOPILOT: 3}),
        (
            standby(configuration=DENIED, metrics=DENIED, autopilot=DENIED),
            replace(WELL, sees_logs=False),
            {CONFIGURATION: 2, METRICS: 2, AUTOPILOT: 3, VaultAdapter.whoami_path: 2},
        ),
    ],
    ids=[
        "active",
        "active, with the write probe",
        "standby",
        "a standby that needs the forwarding test",
        "a member without sidecar",
        "a non-voter",
        "a lasting problem",
        "a refused token",
    ],
)
async def test_a_minute_without_a_change_has_few_audited_requests(node, situation, expected):
    async with asking(node, adapter_in(situation), token="root") as polls:
        await polls(130)
        assert await audited(node, polls, 60) == expected


@pytest.mark.parametrize(("is_well", "healthy"), [(False, True), (True, False)])
async def test_the_opinion_of_the_active_node_is_recent_while_a_member_has_a_problem(is_well, healthy):
    body = autopilot()
    body["data"]["servers"]["n3"]["healthy"] = healthy
    node = active(autopilot=returns(body))
    async with asking(node, adapter_in(replace(WELL, is_well=is_well)), token="root") as polls:
        await polls(130)
        assert (await audited(node, polls, 60))[AUTOPILOT] == 6


async def test_a_new_field_that_keeps_changing_adds_no_audited_requests(monkeypatch):
    class Extended(vault_answers.Health, frozen=True):
        echo_duration_ms: int = 0

    def changing(request):
        return health(ha_connection_healthy=True, echo_duration_ms=len(node.headers))(request)

    monkeypatch.setattr(vault_answers, "_HEALTH", Decoder(Extended))
    node = standby(health=changing)
    async with asking(node, adapter_in(WELL), token="root") as polls:
        await polls(10)
        assert await audited(node, polls, 60) == {CONFIGURATION: 2, METRICS: 2}


async def test_the_last_answers_apply_between_two_requests():
    node = standby()
    async with asking(node, adapter_in(WELL), token="root") as polls:
        await polls(10)
        node.answers[LEADER] = leader(index=40)
        assert await audited(node, polls, 5) == {}
        status = (await polls()).status
    assert (status.role, status.leader_id, status.term, status.last_log_index) == (Role.FOLLOWER, "n1", 3, 40)


@pytest.mark.parametrize("change", ["another source", "health", "active node"])
async def test_a_change_is_followed_at_once(change):
    node, adapter = standby(), adapter_in(WELL)
    async with asking(node, adapter, token="root") as polls:
        await polls(10)
        node.answers[CONFIGURATION] = N2_LEADS
        assert (await polls()).status.leader_id == "n1"
        if change == "another source":
            adapter.situation = replace(WELL, summary="n1 is suspect")
        elif change == "health":
            node.answers[HEALTH] = health(200)
        else:
            node.answers[LEADER] = leader(is_self=True)
            await polls()
        assert (await polls()).status.leader_id == "n2"


async def test_a_new_problem_is_watched_in_each_poll_and_then_less():
    node, adapter = standby(), adapter_in(WELL)
    async with asking(node, adapter, token="root") as polls:
        await polls(10)
        adapter.situation = replace(WELL, summary="n3 is offline", is_well=False)
        assert [(await audited(node, polls, 30))[CONFIGURATION] for _ in range(5)] == [30, 6, 6, 6, 1]


async def test_after_a_refusal_of_a_rate_limit_a_problem_causes_no_burst_of_requests():
    node = standby(leader=returns({"errors": ["rate limit quota exceeded"]}, 429))
    with idle_clock():
        async with beside(node, kind="vault") as source:
            for _ in range(20):
                await source.update()
            assert "status 429" in source.throttle.reason
    found = Counter(node.paths())
    assert (found[HEALTH], found[CONFIGURATION]) == (21, 4), "one request reads the cluster's identity"
    assert found[LEADER] < 5, "a busy machine can end a pause"
    assert source.inputs.requests == found.total()


async def test_the_health_of_a_standby_is_no_rate_limit():
    async with beside(standby(), kind="vault") as source:
        await source.update()
        assert source.throttle.reason == ""


@pytest.mark.parametrize(
    ("kind", "path", "body", "added", "expected"),
    [
        ("consul", SELF, consul_self, {}, False),
        (
            "consul",
            SELF,
            consul_self,
            {"DebugConfig": {"TLS": {"InternalRPC": {"VerifyIncoming": True}}}},
            True,
        ),
        ("nomad", SELF, nomad_self, {"config": {"TLSConfig": None}}, False),
        ("nomad", SELF, nomad_self, {"config": {"TLSConfig": {"EnableRPC": True}}}, True),
        (
            "nomad",
            SELF,
            nomad_self,
            {"config": {"TLSConfig": {"EnableRPC": True, "RPCUpgradeMode": True}}},
            False,
        ),
        ("rqlite", "/status", rqlite_status, {"mux": {"tls": "disabled"}}, False),
        ("rqlite", "/status", rqlite_status, {"mux": {"tls": "enabled"}}, True),
    ],
)
async def test_a_server_reports_whether_its_raft_port_requires_tls(kind, path, body, added, expected):
    adapter = class_of(kind)()
    await ask_once(Node({path: returns(body() | added)}), adapter)
    assert adapter.raft_requires_tls is expected


def test_the_situation_changes_with_the_state_of_a_member():
    cluster = SyntheticCluster(faulty=False)
    state = cluster._tables["n2"]
    before = Situation.of(state, cluster._turns)
    assert (before.is_well, before.sees_logs, before.sees_main_loop) == (True, True, False)
    cluster.turn()
    assert replace(Situation.of(state, cluster._turns), reporting_leader=before.reporting_leader) == before
    cluster._down = True
    cluster.turn()
    after = Situation.of(state, cluster._turns)
    assert (after.summary == before.summary, after.is_well) == (False, False)


class Server:
    """Answers a request when the test calls ``answer``."""

    def __init__(self):
        self.throttle = Throttle(Adapter.is_limited, InputCounters())
        self.requests = []

    async def poll(self, answer=None):
        """Send a request, and give up unless there is an answer. Return the result."""
        sent = asyncio.create_task(self.throttle.send("/status", self._request))
        await self._settle()
        if answer is not None:
            await self.answer(answer)
        sent.cancel()
        await self._settle()
        return None if sent.cancelled() else sent.result()

    async def answer(self, answer):
        if not self.requests[-1].done():
            self.requests[-1].set_result(answer)
        await self._settle()

    async def _request(self):
        self.requests.append(asyncio.get_running_loop().create_future())
        return await self.requests[-1]

    async def _settle(self):
        for _ in range(10):
            await asyncio.sleep(0)


@pytest.fixture
async def server(monkeypatch):
    """Its clock moves only with ``advance``."""
    loop = asyncio.get_running_loop()
    monkeypatch.setattr(loop, "time", lambda now=float(int(loop.time())): now)  # noqa: B008
    return Server()


async def test_a_request_continues_after_its_poll_and_is_not_repeated_meanwhile(server):
    assert [await server.poll() for _ in range(5)] == [None] * 5
    assert [each.done() for each in server.requests] == [False]
    await server.answer(HttpAnswer(200, "", b"old"))
    assert await server.poll(OK) is OK
    assert (len(server.requests), server.throttle.reason) == (2, "")


async def test_three_late_answers_are_followed_by_a_pause(server):
    for _ in range(3):
        assert server.throttle.reason == ""
        await server.poll()
        advance(1.0)
        await server.answer(OK)
    assert server.throttle.reason == "the server responds slowly"
    advance(1.9)
    assert (await server.poll(OK), len(server.requests)) == (None, 3)
    advance(0.2)
    assert await server.poll(OK) is OK
    advance(60)
    assert server.throttle.reason == ""


async def test_the_pauses_grow_while_a_rate_limit_refuses(server):
    sent_at = []
    for second in range(70):
        before = len(server.requests)
        assert await server.poll(LIMITED) is LIMITED
        sent_at += [second] * (len(server.requests) - before)
        advance(1.0)
    assert sent_at == [0, 2, 6, 14, 30, 46, 62]


async def test_the_end_of_the_source_ends_its_requests(server):
    await server.poll()
    server.throttle.close()
    await server.answer(OK)
    await asyncio.sleep(0)
    assert server.requests[0].cancelled()
