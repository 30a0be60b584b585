"""Tests of the whole sidecar with fake Raft ports and a fake observer."""

import asyncio
import json
import socket
from pathlib import Path
from unittest.mock import patch

import pytest
from aiohttp import ClientSession
from msgspec.structs import replace

from raft_exporter.cli.replay import replay
from raft_exporter.cluster.evidence import ClusterIdentity, NodeIdentity, Server
from raft_exporter.cluster.observation_log import StoredLog
from raft_exporter.cluster.override import Override
from raft_exporter.cluster.saved_state import Memory, RememberedMember
from raft_exporter.cluster.states import Reason, State
from raft_exporter.config import Config, NodeConfig, PeerConfig, ProbeConfig, ReportsConfig, WebConfig
from raft_exporter.config.schema import ClusterConfig, StoreConfig
from raft_exporter.runtime.errors import StartError
from raft_exporter.runtime.secret import Secret
from raft_exporter.sidecar import Sidecar
from raft_exporter.sources.sidecars.proof import OutgoingRequest
from raft_exporter.sources.sidecars.report import decode
from raft_exporter.storage.database import Stored
from raft_exporter.storage.evidence_log import read_records
from tests.cluster.observations import LED, N2, log_of
from tests.running_sidecar import H, RaftPort, config, configuration, connect_observer, running, states
from tests.waiting import until


async def test_without_an_id_the_sidecar_asks_the_node() -> None:
    async with RaftPort(b"n1").open() as own, RaftPort(b"n2").open() as other:
        node = NodeConfig(raft=own, heartbeat_timeout=H)
        async with running(config(node, (PeerConfig("n2", other),))) as (sidecar, urls):
            assert len(urls) == 1
            await until(lambda: states(sidecar) == {"n1": "online", "n2": "online"})
            assert sidecar.view().node.id == "n1"
            assert sidecar.ready()


async def test_a_node_that_does_not_report_its_id_is_logged(caplog: pytest.LogCaptureFixture) -> None:
    async with RaftPort(b"").open() as own, running(config(NodeConfig(raft=own, heartbeat_timeout=H))):
        await until(lambda: "does not report its id" in caplog.text)


async def test_a_configured_id_is_used_without_a_response() -> None:
    node = NodeConfig(id="n1", heartbeat_timeout=H)
    async with running(config(node, probe=ProbeConfig(enabled=False))) as (sidecar, _):
        assert states(sidecar) == {"n1": "unknown"}


async def test_the_sidecar_is_ready_after_the_deadline_without_evidence() -> None:
    async with running(config(probe=ProbeConfig(enabled=False))) as (sidecar, _):
        started_at = sidecar.state.started_at
        for uptime, is_ready in ((9.9, False), (10.1, True)):
            with patch.object(sidecar, "_now", return_value=started_at + uptime):
                assert sidecar.ready() is is_ready
        assert sidecar.view().members == ()


async def test_members_follow_the_raft_configuration(tmp_path: Path) -> None:
    n2, n3 = RaftPort(b"n2"), RaftPort(b"n3")
    async with n2.open() as second, n3.open() as third:
        async with running(config(observer=(f"unix:{tmp_path / 's'}",))) as (sidecar, _):
            writer = await connect_observer(tmp_path / "s", configuration(n2=second, n3=third))
            await until(lambda: states(sidecar) == {"n2": "online", "n3": "online"})
            connections = n2.connections, n3.connections  # on a busy machine, the first attempt can time out
            writer.write(json.dumps(configuration(n3=third)).encode() + b"\n")
            await until(lambda: states(sidecar) == {"n3": "online"})
            assert (n2.connections, n3.connections) == connections
            writer.close()


async def test_a_member_is_probed_at_its_new_address(tmp_path: Path) -> None:
    before, after = RaftPort(b"n2"), RaftPort(b"n2")
    async with before.open() as first, after.open() as second:
        async with running(config(observer=(f"unix:{tmp_path / 's'}",))) as (sidecar, _):
            writer = await connect_observer(tmp_path / "s", configuration(n2=first))
            await until(lambda: states(sidecar) == {"n2": "online"})
            writer.write(json.dumps(configuration(n2=second)).encode() + b"\n")
            await until(lambda: after.connections == 1)
            await until(lambda: states(sidecar) == {"n2": "online"})
            assert sidecar.view().members[0].address == second
            writer.close()


async def test_the_address_of_a_static_member_overrides_the_raft_configuration(tmp_path: Path) -> None:
    async with RaftPort(b"n2").open() as reachable:
        settings = config(peers=(PeerConfig("n2", reachable),), observer=(f"unix:{tmp_path / 's'}",))
        async with running(settings) as (sidecar, _):
            writer = await connect_observer(tmp_path / "s", configuration(n2="inside.example:7000"))
            await until(lambda: states(sidecar) == {"n2": "online"} and sidecar.state.configuration)
            assert sidecar.view().members[0].address == "inside.example:7000"
            writer.close()


async def test_an_invalid_address_is_not_probed(tmp_path: Path) -> None:
    async with running(config(observer=(f"unix:{tmp_path / 's'}",))) as (sidecar, _):
        writer = await connect_observer(tmp_path / "s", configuration(n2="nowhere"))
        await until(lambda: states(sidecar) == {"n2": "unknown"})
        writer.close()


async def test_a_port_in_use_causes_an_error_of_one_line() -> None:
    with socket.socket() as other:
        other.bind(("127.0.0.1", 0))
        other.listen()
        address = f"127.0.0.1:{other.getsockname()[1]}"
        sidecar = Sidecar(Config(web=WebConfig(listen=(address,))))
        with pytest.raises(StartError, match=f"^web.listen: can't listen on {address}: [^\n]+$"):
            await sidecar.start()
        await sidecar.stop()


async def test_a_missing_default_observer_socket_is_only_logged(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    (tmp_path / "file").write_text("")
    monkeypatch.setattr(
        "raft_exporter.sources.observer.source.DEFAULT_OBSERVER_SOCKET", f"unix:{tmp_path}/file/s"
    )
    settings = Config(web=WebConfig(listen=("[::1]:0",)))
    async with running(settings) as (_, urls):
        assert urls[0].startswith("http://[::1]:")
    assert "no observer socket" in caplog.text


async def test_the_sidecar_stops_while_it_waits_for_the_id_of_its_node() -> None:
    async def accept(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        connected.set()
        await reader.read()
        writer.close()

    connected = asyncio.Event()
    server = await asyncio.start_server(accept, "127.0.0.1", 0)
    own = f"127.0.0.1:{server.sockets[0].getsockname()[1]}"
    async with running(config(NodeConfig(raft=own, heartbeat_timeout=H))):
        await connected.wait()
    server.close()
    await server.wait_closed()


async def test_the_stored_state_of_another_node_is_not_restored(caplog: pytest.LogCaptureFixture) -> None:
    async with running(config(NodeConfig(id="n1", heartbeat_timeout=H))) as (sidecar, _):
        member = RememberedMember(Server("n1", ""), State.ONLINE, Reason.FRESH, 1.0)
        wall = 4e9  # far in the future, so that the override has not expired
        override = Override(wall - 60, "n9", "offline", wall, "eve", "elsewhere", "n1")
        sidecar._restore(Stored(Memory("n9", (member,)), wall, (override,)))
        assert not sidecar.overrides.active()
        assert "the stored state belongs to another node" in caplog.text
        sidecar._restore(Stored(Memory("n1", (member,)), wall, (override,)))
        assert [each.set_at for each in sidecar.overrides.active()] == [override.set_at]


@pytest.mark.parametrize(("ago", "is_used"), [(10, True), (1000, False), (-60, False)])
async def test_the_stored_log_is_used_unless_it_is_old_or_from_the_future(ago, is_used) -> None:
    async with running(config(NodeConfig(id="n1", heartbeat_timeout=H))) as (sidecar, _):
        excerpt = log_of(N2, (range(5), LED)).excerpt(N2, 4, is_whole=True)
        sidecar._restore(Stored(observations=StoredLog(sidecar._wall() - ago, excerpt)))
        ages = [each.age for each in sidecar._to_store().observations.log.streams if each.node == "n2"]
        assert ages == [pytest.approx(ago, abs=5)] * is_used


async def test_the_identity_outlasts_a_restart_and_a_new_node_id_and_an_acceptance_has_one_event(
    tmp_path,
) -> None:
    async def serve(node, identity, then=lambda _: None):
        settings = replace(config(NodeConfig(id=node)), store=StoreConfig(path=str(tmp_path / "state.db")))
        async with running(settings) as (sidecar, _):
            for _ in range(2):
                sidecar._take(ClusterIdentity((identity,)))
            sidecar._detect()
            has_loss = sidecar.state.history.loss is not None
            then(sidecar)
            return has_loss, [
                each.summary for each in sidecar._events.log.after(0, 99) if each.kind == "override_set"
            ]

    assert await serve("n1", "old") == (False, [])
    accepted = ["ann accepted the loss of data: rebuilt"]
    assert await serve(
        "n9", "new", lambda each: each._conclusions.acceptances.accept("ann", "rebuilt", announces=False)
    ) == (True, accepted)
    assert await serve("n9", "new") == (False, accepted)


@pytest.mark.parametrize(("name", "is_restored"), [("prod", True), ("staging", False)])
async def test_a_database_with_another_cluster_name_gives_no_members_and_no_record(
    tmp_path, name, is_restored
):
    store = StoreConfig(path=str(tmp_path / "state.db"))
    first = config(NodeConfig(id="n1"), (PeerConfig("n2", ""),), probe=ProbeConfig(enabled=False))
    async with running(replace(first, store=store, cluster=ClusterConfig("prod"))) as (sidecar, _):
        for _ in range(2):
            sidecar._take(ClusterIdentity(("old",)))
    second = config(NodeConfig(id="n1"), probe=ProbeConfig(enabled=False))
    async with running(replace(second, store=store, cluster=ClusterConfig(name))) as (sidecar, _):
        assert (sidecar.state.history.had_data, "n2" in sidecar.state.members) == (is_restored, is_restored)


async def test_a_replay_of_the_served_evidence_gives_the_same_state() -> None:
    async with RaftPort(b"n1").open() as own:
        async with running(config(NodeConfig(raft=own, heartbeat_timeout=H))) as (sidecar, urls):
            await until(lambda: states(sidecar) == {"n1": "online"})
            async with ClientSession() as session, session.get(f"{urls[0]}/api/v1/evidence") as response:
                assert (response.status, response.content_type) == (200, "application/gzip")
                content = await response.read()
    (change,) = replay(read_records(content, "the sidecar")).changes
    assert (change.peer, change.after and change.after.state) == ("n1", State.ONLINE)


async def test_a_smaller_heartbeat_timeout_does_not_set_the_clock_back() -> None:
    sidecar, real = Sidecar(config(NodeConfig(id="n1", heartbeat_timeout=5.0))), 1000.0
    sidecar._real = lambda: real
    sidecar._clock.tick(real)
    real += 3.0
    before = sidecar._now()
    sidecar._take(NodeIdentity(id="n1", address="", heartbeat_timeout=0.5))
    sidecar._detect()
    assert sidecar._now() >= before
    await sidecar.stop()


@pytest.mark.parametrize(("has_secret", "nodes"), [(False, {"n1"}), (True, {"n1", "n2"})])
async def test_the_whole_log_has_the_streams_of_others_only_with_a_secret(tmp_path, has_secret, nodes):
    secret = tmp_path / "secret"
    secret.write_text("an-example-is-no-secret")
    reports = ReportsConfig(token_file=str(secret) if has_secret else None)
    headers = {"Authorization": OutgoingRequest((Secret("an-example-is-no-secret"),)).authorization}
    settings = replace(config(NodeConfig(id="n1", heartbeat_timeout=H)), reports=reports)
    async with running(settings) as (sidecar, urls), ClientSession(urls[0], headers=headers) as session:
        log = sidecar.state.observations
        await until(lambda: log.streams)
        log.merge("n2", log_of(N2, (range(5), LED)).excerpt(N2, 4), log.start - 60)
        for query, expected in (("", {"n1"}), ("?whole_log=true", nodes)):
            async with session.get(f"/api/v1/report{query}") as response:
                sent = decode(await response.read(), 0, proved=True).report.observations
            assert ({each.node for each in sent.streams}, sent.is_whole) == (expected, bool(query))
