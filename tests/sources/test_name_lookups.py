"""The last addresses are used while the name server fails, and at no other time."""

import asyncio
import socket
from socket import EAI_AGAIN, EAI_FAIL, EAI_NODATA, EAI_NONAME

import pytest

from raft_exporter.cluster.evidence import Configuration, Outcome, Server
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.thresholds import Thresholds
from raft_exporter.config import Config
from raft_exporter.config.schema import ProbeConfig
from raft_exporter.sources.http import open_session
from raft_exporter.sources.name_lookups import NameLookups
from raft_exporter.sources.probe.source import ProbeSource
from raft_exporter.sources.sidecars.resolver import SidecarResolver
from tests.serving import serving
from tests.sources.fakes import always, http, once
from tests.sources.name_server import SILENT, NameServer
from tests.sources.probe.probing import UNRECOGNIZED_NAME, answer
from tests.waiting import until

THREE = {"n1": "127.0.0.1", "n2": "127.0.0.2", "n3": "127.0.0.3"}
FIVE = THREE | {"n4": "127.0.0.4", "n5": "127.0.0.5"}


async def ip_of(lookups, name):
    """Return the IP address of a name, or None."""
    try:
        ((*_, (ip, port)),) = await lookups.look_up(name, 8201, 0.01)
    except socket.gaierror:
        return None
    assert port == 8201
    return ip


async def ips_of(lookups, names=THREE):
    return {name: await ip_of(lookups, name) for name in names}


async def working(monkeypatch, records=THREE):
    """Return a name server, and lookups that have seen all of its names."""
    server, lookups = NameServer(monkeypatch, **records), NameLookups()
    lookups.watch(records)
    assert await ips_of(lookups, records) == records
    return server, lookups


@pytest.mark.parametrize("how", [SILENT, EAI_AGAIN, EAI_FAIL])
async def test_no_lookup_fails_while_the_name_server_does(monkeypatch, how):
    server, lookups = await working(monkeypatch)
    server.fail(how)
    assert await ips_of(lookups) == await ips_of(lookups) == THREE
    assert lookups.name_server_fails


async def test_the_own_name_in_the_hosts_file_does_not_hide_the_failure(monkeypatch):
    server, lookups = await working(monkeypatch)
    server.change(n2=SILENT, n3=SILENT)
    assert await ips_of(lookups) == THREE
    assert lookups.name_server_fails


async def test_lookups_do_not_pile_up_at_a_silent_name_server(monkeypatch):
    server, lookups = await working(monkeypatch)
    server.fail(SILENT)
    for _ in range(5):
        await ips_of(lookups)
        await asyncio.sleep(0)
    assert server.asked == dict.fromkeys(THREE, 2)


async def test_a_name_that_moves_is_followed_at_once(monkeypatch):
    server, lookups = await working(monkeypatch)
    server.change(n2="127.0.0.9")
    assert await ip_of(lookups, "n2") == "127.0.0.9"
    server.fail(EAI_AGAIN)
    assert await ip_of(lookups, "n2") == "127.0.0.9"


@pytest.mark.parametrize("how", [SILENT, EAI_AGAIN])
async def test_one_prober_is_enough_to_notice_the_repair_and_all_changes(monkeypatch, how):
    server, lookups = await working(monkeypatch)
    server.fail(how)
    await ips_of(lookups)
    server.change(n1="127.0.0.1", n2="127.0.0.9", n3=EAI_NONAME)
    await ip_of(lookups, "n1")
    await until(lambda: not lookups.name_server_fails)
    assert await ips_of(lookups) == {"n1": "127.0.0.1", "n2": "127.0.0.9", "n3": None}


@pytest.mark.parametrize("how", [EAI_NONAME, EAI_NODATA])
async def test_the_address_of_a_deleted_pod_is_never_used_again(monkeypatch, how):
    server, lookups = await working(monkeypatch)
    server.change(n3=how)
    assert await ip_of(lookups, "n3") is None
    server.fail(EAI_AGAIN)
    assert await ips_of(lookups) == THREE | {"n3": None}


async def test_names_that_are_all_deleted_are_no_failure_of_the_name_server(monkeypatch):
    server, lookups = await working(monkeypatch)
    server.fail(EAI_NONAME)
    assert await ips_of(lookups) == dict.fromkeys(THREE)
    assert not lookups.name_server_fails


@pytest.mark.parametrize("how", [SILENT, EAI_AGAIN])
@pytest.mark.parametrize(
    ("records", "deleted"), [(THREE, ["n3"]), (FIVE, ["n4", "n5"]), ({"n1": "127.0.0.1"}, ["n1"])]
)
async def test_a_deleted_pod_is_gone_even_if_its_lookup_gets_no_answer(monkeypatch, how, records, deleted):
    server, lookups = await working(monkeypatch, records)
    server.change(**dict.fromkeys(deleted, how))
    assert await ips_of(lookups, records) == records | dict.fromkeys(deleted)
    assert not lookups.name_server_fails


async def test_members_with_ip_addresses_do_not_count(monkeypatch):
    server, lookups = await working(monkeypatch)
    lookups.watch(["n1", "n2", "10.0.0.3", "10.0.0.4", "::1", "not..valid"])
    server.fail(EAI_AGAIN)
    assert await ips_of(lookups) == THREE | {"n3": None}


async def test_a_new_sidecar_has_no_addresses_to_keep(monkeypatch):
    NameServer(monkeypatch, **THREE).fail(EAI_AGAIN)
    lookups = NameLookups()
    lookups.watch(THREE)
    assert await ips_of(lookups) == dict.fromkeys(THREE)
    assert not lookups.name_server_fails


@pytest.mark.parametrize(("port", "reply"), [("plain", answer("")), ("vault", UNRECOGNIZED_NAME)])
async def test_the_probes_go_on_and_find_a_dead_member(monkeypatch, port, reply):
    server, lookups = NameServer(monkeypatch, n1="127.0.0.1", n2="127.0.0.1"), NameLookups()
    state, results = ClusterState(Thresholds.of(0.1), (), 0.0), []
    source = ProbeSource(state, results.append, lambda: None, lookups=lookups)

    async def next_results_are(outcome):
        results.clear()
        await until(lambda: {each.peer for each in results if each.outcome is outcome} == {"n1", "n2"})

    async with serving(once(reply)) as number:
        state.take(Configuration(tuple(Server(name, f"{name}:{number}") for name in ("n1", "n2"))), 0.0)
        await source.start(Config(probe=ProbeConfig(port=port)))
        source.update(0.0)
        await next_results_are(Outcome.OK)
        server.fail(EAI_AGAIN)
        await until(lambda: lookups.name_server_fails)
        await next_results_are(Outcome.OK)
    await next_results_are(Outcome.REFUSED)
    await asyncio.wait(source.stop())


async def test_reports_are_fetched_over_a_new_connection_while_the_name_server_fails(monkeypatch):
    server, lookups = await working(monkeypatch)
    server.fail(EAI_AGAIN)
    async with (
        serving(always(http(b"{}"))) as port,
        open_session(resolver=SidecarResolver(lookups)) as session,
        session.get(f"http://n1:{port}/") as response,
    ):
        assert response.status == 200


async def test_the_name_of_a_sidecar_is_looked_up_once(monkeypatch):
    server, lookups = await working(monkeypatch)
    server.asked.clear()
    await SidecarResolver(lookups).resolve("n3", 19641)
    assert server.asked == {"n3": 1}


async def test_a_name_without_a_timely_answer_gets_a_lookup_without_timeout(monkeypatch):
    server, lookups = await working(monkeypatch)

    async def too_late(*_):
        raise socket.gaierror(socket.EAI_AGAIN, "not in time")

    monkeypatch.setattr(lookups, "look_up", too_late)
    (found,) = await SidecarResolver(lookups).resolve("n3", 19641)
    assert found["host"] == server.records["n3"]


async def test_the_sidecar_of_a_deleted_pod_is_not_found(monkeypatch):
    server, lookups = await working(monkeypatch)
    resolver = SidecarResolver(lookups)
    assert [each["host"] for each in await resolver.resolve("n3", 19641)] == ["127.0.0.3"]
    server.change(n3=EAI_NONAME)
    with pytest.raises(socket.gaierror):
        await resolver.resolve("n3", 19641)
