"""The simulated members of bench.footprint."""

import asyncio
import time

import aiohttp
import pytest

from bench.footprint.members import OWN, Members
from raft_exporter import config
from raft_exporter.config.addresses import parse_address
from raft_exporter.sources.sidecars.report import decode
from tests.sources.probe.probing import ask_once


async def test_a_simulated_member_answers_like_a_real_one() -> None:
    members = Members(3)
    async with members.serving(), aiohttp.ClientSession() as session:
        settings = config.parse(members.config("127.0.0.1:0", "/a.db"), "f.yml")
        assert {peer.id: peer.address for peer in settings.peers} == {
            each: address for each, address in members.raft.items() if each != OWN
        }
        reply = await ask_once(*parse_address(members.raft["n2"]), 5.0)
        assert (reply.answer.id, reply.answer.term) == ("n2", 2)
        (url,) = [sidecar.url for sidecar in settings.reports.sidecars if sidecar.id == "n3"]
        async with session.get(f"{url}/api/v1/report") as answer:
            message = decode(await answer.read(), time.time())
        assert message.report.reporter == "n3"
        assert (members.probes, members.reports) == (1, 1)


async def test_a_killed_member_refuses_connections_and_its_sidecar_reports_that() -> None:
    members = Members(3)
    async with members.serving(), aiohttp.ClientSession() as session:
        members.kill(["n3"])
        with pytest.raises(ConnectionRefusedError):
            await asyncio.open_connection(*parse_address(members.raft["n3"]))
        async with session.get(f"{members.sidecars['n3']}/api/v1/report") as answer:
            rows = decode(await answer.read(), time.time()).report.members
    assert [row.peer for row in rows if row.refusals and row.refused_for] == ["n3"]


@pytest.mark.parametrize(("size", "voters", "askers"), [(3, None, 2), (50, 5, 49)])
def test_all_other_sidecars_ask_a_voter(size: int, voters: int | None, askers: int) -> None:
    assert Members(size, voters).askers == askers
