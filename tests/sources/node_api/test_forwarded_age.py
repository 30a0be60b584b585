"""A follower's status says when its requests last reached the leader. A refusal proves nothing."""

import asyncio
from unittest.mock import AsyncMock, Mock

import pytest

from raft_exporter.cluster.states import NEVER
from raft_exporter.sources.http import HttpAnswer
from raft_exporter.sources.node_api.agent_forwarding import AgentForwarding
from raft_exporter.sources.node_api.pace import Pace
from raft_exporter.sources.node_api.throttle import PATIENT
from raft_exporter.sources.node_api.vault import VaultAdapter
from raft_exporter.sources.node_api.vault_forwarding import ForwardedRead
from tests.cluster.story import examples
from tests.sources.node_api.fake import Direct, asking, stop_patient_requests
from tests.sources.node_api.vault_answers import DENIED, health, standby


@examples(
    "answers, worked_at",
    {
        "it works": ({"/read": "n1"}, 105),
        "it is refused": ({"/read": HttpAnswer(403, "text/plain", b"")}, NEVER),
        "it hangs": ({}, NEVER),
    },
)
async def test_an_agents_read_counts_from_its_request(answers, worked_at):
    forwarding, api = AgentForwarding("/read"), Direct(answers)
    for now in range(100, 109):
        forwarding.fails(api, "n1", now)
        for _ in range(5):
            await asyncio.sleep(0)
    await stop_patient_requests()
    assert forwarding.worked_at == worked_at


@examples(
    "answers, age",
    {
        "the read works": ({}, pytest.approx(0, abs=5)),
        "the read is refused": ({"autopilot": DENIED}, None),
        "it reports its connection": ({"health": health(ha_connection_healthy=True)}, pytest.approx(10)),
    },
)
async def test_a_standby_has_the_age_of_its_read_or_of_its_connection(answers, age):
    async with asking(standby(**answers), VaultAdapter(), token="root") as polls:
        await polls()
        await asyncio.gather(*(each for each in asyncio.all_tasks() if each.get_name() == PATIENT))
        assert (await polls()).status.forwarded_age == age


@pytest.mark.parametrize("status", [200, 403])
async def test_a_restarted_standby_tests_its_forwarding_at_once_and_only_once(status):
    api, pace = Mock(get=AsyncMock(return_value=HttpAnswer(status, "application/json", b"{}"))), Pace()
    api.patient.return_value = api
    for starts in (1, 2):
        read = ForwardedRead("n1")
        for _ in range(3):
            pace.begin(starts, is_well=True, backs_off=False)
            read.send_if_due(api, pace)
            await asyncio.gather(*(each for each in asyncio.all_tasks() if each.get_name() == PATIENT))
        assert api.get.await_count == starts
