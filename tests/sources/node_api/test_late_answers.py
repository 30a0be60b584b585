"""A server whose API needs longer for each request than a poll waits."""

import asyncio
from collections import Counter

import pytest

from raft_exporter.cluster.evidence import Configuration, NodeStatus, RequestServed, Role, StatusLost
from raft_exporter.cluster.node import LATE_VALID
from raft_exporter.sources.node_api.source import SOURCE
from raft_exporter.sources.node_api.vault_token import NO_FORWARDING
from tests.sources.node_api.bodies import CONSUL, NOMAD, RQLITE, captured
from tests.sources.node_api.fake import Node, denied, hangs, returns
from tests.sources.node_api.running_source import of, polled
from tests.sources.node_api.vault_answers import (
    CONFIGURATION,
    HEALTH,
    SEAL_STATUS,
    active,
    configuration,
    health,
    standby,
    storage,
)


class Slow(Node):
    """Answers like another fake node, after ``delay`` seconds."""

    def __init__(self, node, delay):
        super().__init__(node.answers)
        self.delay = delay

    async def answer(self, request):
        response = await super().answer(request)
        await asyncio.sleep(self.delay)
        return response


def recorded(system, more=None):
    return Node({path: returns(body) for path, body in (captured(system) | (more or {})).items()})


def detectable(vault):
    return Node(vault.answers | {SEAL_STATUS: storage("raft")})


def redirecting_standby():
    async def forwards(request):
        redirect = returns(b"", 307, headers={"Location": "http://127.0.0.1:1"})
        return await (redirect if NO_FORWARDING in request.headers else returns(configuration()))(request)

    return standby(configuration=forwards, health=health(ha_connection_healthy=True))


@pytest.fixture
def token(tmp_path):
    (tmp_path / "token").write_text("first")
    return tmp_path / "token"


NODES = {
    "active Vault": lambda: detectable(active()),
    "Vault standby that redirects": lambda: detectable(redirecting_standby()),
    "Nomad": lambda: recorded(NOMAD, {"/v1/regions": ["global"]}),
    "Consul": lambda: recorded(CONSUL),
    "rqlite": lambda: recorded(RQLITE),
}


@pytest.mark.parametrize("delay", [1.1, 3.1])
@pytest.mark.parametrize("system", NODES)
async def test_a_new_sidecar_learns_the_leader_and_the_members_from_a_slow_api(system, delay):
    async with polled(Slow(NODES[system](), delay)) as (source, polls):
        assert of(Configuration, *await polls(35))
        for evidence in await polls(15):
            (status,) = of(NodeStatus, evidence)
            assert status.leader_id
            assert delay - 0.01 < status.late_by <= status.age < LATE_VALID
    assert (source.inputs.up[SOURCE], source.failure) == (False, "timeout")


async def test_late_answers_are_used_only_while_the_api_is_down():
    node = Slow(active(), 0)
    async with polled(node, kind="vault") as (source, polls):
        await polls(2)
        node.delay = 1.5
        assert of(NodeStatus | StatusLost, *await polls(3)) == [StatusLost()]
        assert of(NodeStatus, *await polls(8))[-1].late_by
        node.delay = 0
        assert not of(NodeStatus, *await polls(4))[-1].late_by
        assert source.inputs.up[SOURCE]


async def test_a_slow_leader_that_hangs_loses_its_status_and_gets_no_pile_of_requests(token):
    node = Slow(active(), 2.1)
    async with polled(node, kind="vault", token_file=str(token)) as (_, polls):
        assert of(NodeStatus, *await polls(20))[-1].role is Role.LEADER
        node.answers = dict.fromkeys(node.answers, hangs) | {SEAL_STATUS: hangs}
        node.paths()
        hung = await polls(12)
    assert max(Counter(node.paths()).values()) <= 2
    assert of(NodeStatus | StatusLost, *hung)[-1] == StatusLost()
    assert max(status.age for status in of(NodeStatus, *hung)) < LATE_VALID + 1
    waits = [served.waiting for served in of(RequestServed, *hung[3:])]
    assert waits == sorted(waits)
    assert waits[-1] > 8


async def test_slow_answers_of_other_endpoints_do_not_hide_a_hung_audit_log(token):
    node = Slow(active(), 2.1)
    async with polled(node, kind="vault", token_file=str(token)) as (_, polls):
        await polls(20)
        node.answers[CONFIGURATION] = hangs
        served = of(RequestServed, *await polls(25))
    assert not any(each.served for each in served[-15:])
    assert served[-1].waiting > 15


async def test_a_slow_server_that_is_sealed_is_reported_as_sealed():
    node = Slow(active(), 2.1)
    async with polled(node, kind="vault") as (_, polls):
        await polls(10)
        node.answers[HEALTH] = returns({"initialized": True, "sealed": True, "standby": True}, 503)
        assert of(NodeStatus | StatusLost, *await polls(8))[-1] == StatusLost(sealed=True)


async def test_a_late_refusal_of_the_former_token_does_not_count_against_a_new_one(token):
    node = Slow(recorded(CONSUL), 2.1)
    accepts = node.answers["/v1/agent/self"]
    node.answers["/v1/agent/self"] = denied()
    async with polled(node, kind="consul", token_file=str(token)) as (source, polls):
        await polls(4)
        node.answers["/v1/agent/self"] = accepts
        token.write_text("the second")
        assert of(NodeStatus, *await polls(10))[-1].term
        assert "/v1/agent/self" not in source.adapter.hints
