"""A Consul or Nomad follower tests its way to the leader."""

import asyncio

import pytest

from raft_exporter.cluster.evidence import ServerOpinion
from raft_exporter.config.schema import NodeConfig
from raft_exporter.sources.http import HttpAnswer
from raft_exporter.sources.node_api.adapter import FORWARDING
from raft_exporter.sources.node_api.agent_forwarding import AgentForwarding
from raft_exporter.sources.node_api.throttle import PATIENT
from tests.cluster.story import examples
from tests.sources.node_api.agent_answers import CONSUL, NO_TOKEN, NOMAD
from tests.sources.node_api.fake import Direct, asking, stop_patient_requests

FAILS, REFUSED = HttpAnswer(500, "text/plain", b"rpc error"), HttpAnswer(403, "text/plain", b"")


async def results(api, leaders):
    """Run one poll per second, each with a leader. Return a letter for each: F if reads fail."""
    forwarding, letters = AgentForwarding("/read"), ""
    for now, leader in enumerate(leaders, 100):
        letters += "F" if forwarding.fails(api, leader.strip(), now) else "-"
        for _ in range(5):
            await asyncio.sleep(0)
    await stop_patient_requests()
    return letters


@examples(
    "answers, leaders, expected, requests",
    {
        "it works": ({"/read": "n1"}, "aaaaaaaaaaaaaa", "--------------", 2),
        "the leader refuses the token": ({"/read": REFUSED}, "aaaaaaaaaaaaaa", "--------------", 2),
        "it fails": ({"/read": FAILS}, "aaaaaaaaaaaaaa", "----------FFFF", 2),
        "it hangs": ({}, "aaaaaaaaaaaaaa", "----------FFFF", 1),
        "an election": ({"/read": FAILS}, "aaaaaaa  bbbbb", "--------------", 1),
        "a new leader starts anew": ({"/read": FAILS}, "aaaaaaaaaaabbb", "----------F---", 2),
        "it hangs after an election": ({}, "a" + "b" * 17, "-" * 16 + "FF", 1),
        "it does not follow": ({"/read": FAILS}, " " * 14, "--------------", 0),
    },
)
async def test_reads_must_fail_for_five_seconds_under_one_leader(answers, leaders, expected, requests):
    api = Direct(answers)
    assert (await results(api, leaders), len(api.requests)) == (expected, requests)


@pytest.mark.parametrize(
    ("system", "state", "refused", "fails"),
    [
        (CONSUL, "healthy-follower", {}, True),
        (NOMAD, "healthy-follower", {}, True),
        (CONSUL, "healthy-leader", {}, False),
        (CONSUL, "healthy-follower", NO_TOKEN, False),
        (NOMAD, "healthy-follower", NO_TOKEN, True),
    ],
    ids=["consul", "nomad", "leader", "consul without a token", "nomad without a token"],
)
async def test_only_a_follower_with_the_permission_tests_it(monkeypatch, system, state, refused, fails):
    """The recorded server answers each forwarded read with an error."""
    loop, opinions = asyncio.get_running_loop(), []
    adapter = system.adapter(NodeConfig(id=system.addresses[2]))
    async with asking(system.node(refused, state), adapter) as polls:
        for now in range(int(loop.time()) + 1, int(loop.time()) + 14):
            monkeypatch.setattr(loop, "time", lambda now=now: now)
            opinions += (await polls()).of(ServerOpinion)
            await asyncio.gather(*(each for each in asyncio.all_tasks() if each.get_name() == PATIENT))
    assert (opinions[-1].cannot_forward, opinions[-1].requests_fail) == (fails, fails)
    assert ("operator:read" in adapter.hints.get(FORWARDING, "")) is (system is CONSUL and bool(refused))
