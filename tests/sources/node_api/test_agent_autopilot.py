"""The leader's opinion about the servers of Consul and Nomad."""

import asyncio

import pytest

from raft_exporter.cluster.evidence import MemberLog, ServerOpinion
from raft_exporter.config.schema import NodeConfig
from raft_exporter.runtime.errors import NodeError
from raft_exporter.sources.http import HttpAnswer
from raft_exporter.sources.node_api.adapter import FULL_POLL_EVERY, OptionalHint
from raft_exporter.sources.node_api.agent_autopilot import AUTOPILOT, AgentAutopilot
from tests.sources.node_api.agent_answers import CONSUL, NO_TOKEN, NOMAD, label
from tests.sources.node_api.fake import Direct, asking, encoded, returns, stop_patient_requests

BODY = {"FailureTolerance": 0, "Servers": [{"ID": "b", "Healthy": False}, {"ID": "a", "Healthy": True}]}
HEALTH = (("a", True), ("b", False))
UNHEALTHY = HttpAnswer(429, "application/json", encoded(BODY))
LIMITED = HttpAnswer(429, "text/plain", b"rate limit exceeded")

both_systems = pytest.mark.parametrize("system", [CONSUL, NOMAD], ids=label)


async def polled(autopilot, api, seconds, *, leads=True):
    """Poll at each of these times. Return the last result."""
    for now in seconds:
        health = autopilot.poll(api, now, leads=leads)
        for _ in range(5):
            await asyncio.sleep(0)
    return health


@pytest.mark.parametrize(
    ("answer", "health"),
    [
        (BODY, HEALTH),
        (UNHEALTHY, HEALTH),
        (LIMITED, ()),
        (HttpAnswer(500, "text/plain", b"No cluster leader"), ()),
        ({"Servers": None}, ()),
        (NodeError("broken", ""), ()),
    ],
)
async def test_the_health_is_read_every_five_seconds_and_is_empty_after_a_failure(answer, health):
    answers = {AUTOPILOT: BODY}
    autopilot, api = AgentAutopilot(), Direct(answers)
    assert await polled(autopilot, api, range(2)) == HEALTH
    answers[AUTOPILOT] = answer
    assert await polled(autopilot, api, range(2, 20)) == health
    assert (len(api.requests), autopilot.hint) == (4, "")


async def test_an_answer_expires_while_the_next_request_hangs():
    autopilot = AgentAutopilot()
    await polled(autopilot, Direct({AUTOPILOT: BODY}), [0])
    assert await polled(autopilot, Direct({}), range(1, 10)) == HEALTH
    assert await polled(autopilot, Direct({}), [10]) == ()
    await stop_patient_requests()


async def test_a_former_leader_has_no_opinion():
    autopilot, api = AgentAutopilot(), Direct({AUTOPILOT: BODY})
    await polled(autopilot, api, [0])
    assert await polled(autopilot, api, [1], leads=False) == ()


async def test_a_missing_permission_is_optional_and_causes_few_requests():
    autopilot, api = AgentAutopilot(), Direct({AUTOPILOT: HttpAnswer(403, "text/plain", b"")})
    assert await polled(autopilot, api, range(600)) == ()
    assert (len(api.requests), type(autopilot.hint)) == (2, OptionalHint)


@both_systems
def test_an_unhealthy_cluster_is_not_a_rate_limit(system):
    assert (system.adapter.is_limited(UNHEALTHY), system.adapter.is_limited(LIMITED)) == (False, True)


@both_systems
@pytest.mark.parametrize(
    ("state", "refused", "health"),
    [("healthy-leader", {}, HEALTH), ("healthy-follower", {}, ()), ("healthy-leader", NO_TOKEN, ())],
    ids=["leader", "follower", "no token"],
)
async def test_only_a_leader_that_accepts_the_token_is_asked(system, state, refused, health):
    node = system.node({AUTOPILOT: returns(BODY, 429)} | refused, state)
    async with asking(node, system.adapter(NodeConfig(id=system.addresses[1]))) as polls:
        (opinion,) = (await polls(FULL_POLL_EVERY + 1)).of(ServerOpinion)
    assert (opinion.autopilot, AUTOPILOT in node.paths()) == (health, bool(health))


@pytest.mark.parametrize(
    ("changing", "unreached"), [("bc", ()), ("c", ("b",)), ("", ())], ids=["healthy", "one", "all"]
)
async def test_a_healthy_server_whose_statistics_stand_still_is_not_reached(changing, unreached):
    answers, autopilot, found = {}, AgentAutopilot(), []
    for now in range(0, 15, 5):
        contacts = {"a": "0s"} | {peer: f"28.{now * (peer in changing)}ms" for peer in "bc"}
        servers = [{"ID": peer, "Healthy": True, "LastContact": text} for peer, text in contacts.items()]
        answers[AUTOPILOT] = {"Servers": servers}
        await polled(autopilot, Direct(answers), [now, now + 1])
        found.append(autopilot.unreached(now + 1))
    assert found == [(), (), unreached]
    assert autopilot.unreached(30) == ()


def statistics(**servers):
    """Return an answer with the last contact and the last index of each server."""
    rows = (
        {"ID": peer, "Healthy": True, "LastContact": contact, "LastIndex": index}
        for peer, (contact, index) in servers.items()
    )
    return {AUTOPILOT: {"Servers": list(rows)}}


async def test_only_a_position_that_the_leader_has_learned_between_two_answers_counts():
    autopilot, leader = AgentAutopilot(), ("0s", 90)
    await polled(autopilot, Direct(statistics(a=leader, b=("1.1ms", 80), c=("2.1ms", 80))), [0, 1])
    assert autopilot.new_logs(1) == []
    await polled(autopilot, Direct(statistics(a=leader, b=("1.1ms", 80), c=("7.3ms", 0))), [5, 6])
    assert autopilot.new_logs(6) == [MemberLog("c", 0, age=6)]
    assert autopilot.new_logs(7) == []


async def test_the_leader_is_asked_more_often_while_a_log_is_unknown():
    autopilot, api = AgentAutopilot(), Direct({AUTOPILOT: BODY})
    for now in range(20):
        autopilot.poll(api, now, leads=True, needs_logs=True)
        for _ in range(5):
            await asyncio.sleep(0)
    assert len(api.requests) == 10
