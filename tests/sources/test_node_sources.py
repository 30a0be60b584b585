"""The API and the telemetry of the node in one sidecar."""

import asyncio
import json
import socket
from contextlib import asynccontextmanager

import pytest
from aiohttp import ClientSession
from msgspec.structs import replace

from raft_exporter.cluster.evidence import MainLoopWorked, Role, TelemetryHeard, Timed, Timer
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.thresholds import Thresholds
from raft_exporter.config import Config
from raft_exporter.config.schema import (
    ApiConfig,
    NodeConfig,
    ObserverConfig,
    PeerConfig,
    ProbeConfig,
    PrometheusConfig,
    ReportsConfig,
    TelemetryConfig,
    TlsConfig,
    WebConfig,
)
from raft_exporter.demo.ports import free_ports
from raft_exporter.health.checks import needs
from raft_exporter.runtime.errors import StartError
from raft_exporter.sidecar import Sidecar
from raft_exporter.sources.node_api.finder import Finder
from raft_exporter.sources.node_sources import NodeSources
from tests.sources.node_api.bodies import consul_self, rqlite_status
from tests.sources.node_api.fake import Node, denied, returns, served
from tests.waiting import until

H = 0.1
NOTHING = Config(
    node=NodeConfig(heartbeat_timeout=H),
    web=WebConfig(listen=("127.0.0.1:0",)),
    observer=ObserverConfig(listen=()),
    probe=ProbeConfig(enabled=False),
    reports=ReportsConfig(enabled=False),
)


@asynccontextmanager
async def running(config, **options):
    sidecar, stop = Sidecar(config, **options), asyncio.Event()
    try:
        await sidecar.start()
        judging = asyncio.create_task(sidecar.run_until(stop))
        yield sidecar
        stop.set()
        await judging
    finally:
        await sidecar.stop()


def asking(url, **more):
    return replace(NOTHING, node=replace(NOTHING.node, api=ApiConfig(url=url, interval=H, **more)))


def checks(sidecar):
    return {check.name: check.ok for check in sidecar.checkup().checks}


async def test_the_url_of_the_api_is_sufficient():
    (port,) = free_ports(1)
    web = WebConfig(listen=(f"127.0.0.1:{port}",))
    node = Node({"/status": returns(rqlite_status())})
    async with served(node) as url, running(replace(asking(url), web=web)) as sidecar:
        await until(lambda: sidecar.view().node.up)
        view = sidecar.view()
        assert (view.node.id, view.node.role, view.node.term, view.node.leader) == ("r1", "follower", 2, "r2")
        assert [member.id for member in view.members] == ["r1", "r2", "r3"]
        assert view.thresholds_seconds["heartbeat_timeout"] == 1.0
        found = checks(sidecar)
        assert (found["node"], found["API"], found["observer"]) == (True, True, None)
        async with ClientSession() as session, session.get(f"http://127.0.0.1:{port}/metrics") as answer:
            text = await answer.text()
        (info,) = [line for line in text.splitlines() if line.startswith("raft_node_info{")]
        assert 'kind="rqlite",protocol_version="3"' in info
        node.answers["/status"] = returns({}, 500)
        await until(lambda: sidecar.view().node.role is Role.UNKNOWN)
        assert checks(sidecar)["API"] is False


async def test_the_api_can_listen_on_a_unix_socket(tmp_path):
    path = tmp_path / "node.sock"
    async with running(asking(f"unix://{path}")) as sidecar:
        async with served(Node({"/status": returns(rqlite_status())}), socket=path):
            await until(lambda: sidecar.view().node.up)
            assert (sidecar.view().node.id, sidecar.view().node.role) == ("r1", "follower")
        await until(lambda: checks(sidecar)["API"] is False)


async def test_a_reload_changes_the_heartbeat_timeout_that_the_api_does_not_report():
    body = consul_self()
    del body["DebugConfig"]["ConsulRaftHeartbeatTimeout"]
    async with served(Node({"/v1/agent/self": returns(body)})) as url:
        config = asking(url, kind="consul")
        async with running(config, load=lambda: config) as sidecar:
            await until(lambda: sidecar.state.inputs.up["node"])
            config = replace(config, node=replace(config.node, heartbeat_timeout=0.3))
            assert await sidecar.reload() == ()
            await until(lambda: sidecar.state.thresholds.unit == 0.3)


async def test_an_expired_token_is_refused(tmp_path):
    token, expired = tmp_path / "token", returns({"errors": ["permission denied"]}, 403)
    token.write_text("s.expired")
    answers = {
        "/v1/sys/health": returns({"initialized": True, "sealed": False, "standby": False}),
        "/v1/sys/seal-status": returns({"sealed": False, "storage_type": "raft"}),
        "/v1/sys/storage/raft/configuration": expired,
        "/v1/sys/internal/ui/mounts": expired,
    }
    async with served(Node(answers)) as url:
        config = asking(url, token_file=str(token))
        now = asyncio.get_running_loop().time
        state = ClusterState(Thresholds.of(H), (), now())
        sources = NodeSources(state, lambda _: None, now, lambda: None)
        await sources.apply(config)
        assert sources.refused_token == ""
        await until(lambda: state.inputs.up["node"] and "token" in sources.refused_token)
        await sources.close()


@pytest.mark.parametrize(("version", "product"), [("1.19.0", "vault"), ("2.7.2", "openbao")])
async def test_openbao_keeps_the_system_vault_and_has_its_own_product(version, product):
    answers = {
        "/v1/sys/health": returns({"initialized": True, "sealed": True, "standby": True, "version": version}),
        "/v1/sys/seal-status": returns({"sealed": True, "storage_type": "raft"}),
    }
    async with served(Node(answers)) as url, running(asking(url, kind="vault")) as sidecar:
        await until(lambda: sidecar.view().node.product == product)
        assert sidecar.view().node.system == "vault"
        (line,) = (each for each in sidecar.checkup().checks if each.name == "node")
        assert line.text.endswith(f", {product}")


async def test_missing_permissions_are_a_hint():
    answers = {
        "/v1/agent/self": denied(),
        "/v1/operator/raft/configuration": denied(),
        "/v1/status/leader": returns("10.1.10.11:8300"),
        "/v1/status/peers": returns(["10.1.10.10:8300", "10.1.10.11:8300"]),
    }
    async with served(Node(answers)) as url, running(asking(url)) as sidecar:
        await until(lambda: bool(sidecar.view().members))
        await until(lambda: "/v1/agent/self" in checks(sidecar))
        hints = {check.name: check.hint for check in sidecar.checkup().checks}
        assert "agent:read" in hints["/v1/agent/self"]
        assert [member.id for member in sidecar.view().members] == ["10.1.10.10:8300", "10.1.10.11:8300"]


@pytest.mark.parametrize(("probe", "probed"), [(ProbeConfig(), True), (ProbeConfig(enabled=False), False)])
async def test_consul_is_probed_by_default(probe, probed):
    body, port = consul_self(), free_ports(1)[0]
    raft = body["Stats"]["raft"]
    raft["latest_configuration"] = raft["latest_configuration"].replace(":8300", f":{port}")
    async with served(Node({"/v1/agent/self": returns(body)})) as url:
        async with running(replace(asking(url, kind="consul"), probe=probe)) as sidecar:
            await until(lambda: sidecar.view().node.up)
            texts = {check.name: check.text for check in sidecar.checkup().checks}
            ports = {name for name in texts if name.startswith("Raft port of")}
            assert len(ports) == 3
            assert {name for name in ports if texts[name] == "is not probed"} == (set() if probed else ports)


TELEMETRY = replace(
    NOTHING,
    node=replace(NOTHING.node, id="n1", raft="127.0.0.1:1"),
    peers=(PeerConfig("n2", "127.0.0.1:2"), PeerConfig("n3", "127.0.0.1:3")),
)


def sends(path, *lines):
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as sock:
        sock.sendto("".join(f"{line}\n" for line in lines).encode(), str(path))


def listening(path, **more):
    return replace(TELEMETRY, telemetry=TelemetryConfig(listen=(f"unixgram:{path}",), **more))


async def test_packets_alone_give_the_role_and_the_heartbeats(tmp_path):
    path = tmp_path / "statsd.sock"
    async with running(listening(path)) as sidecar:
        sends(path, "app.raft.state.leader:1.000000|c", "app.raft.replication.heartbeat.n2:0.500000|ms")
        await until(lambda: sidecar.view().node.role is Role.LEADER)
        view = sidecar.view()
        assert view.node.leader == "n1"
        heard = {member.id: member.silence_seconds.heartbeat is not None for member in view.members}
        assert heard == {"n1": False, "n2": True, "n3": False}
        assert checks(sidecar)["telemetry"] is True


async def test_a_follower_has_an_unknown_leader(tmp_path):
    path = tmp_path / "statsd.sock"
    async with running(listening(path)) as sidecar:
        sends(path, "app.raft.rpc.processHeartbeat:0.020000|ms")
        await until(lambda: sidecar.view().node.role is Role.FOLLOWER)
        node = sidecar.view().node
        assert node.leader is None
        assert node.leader_silence_seconds is not None
        roles = {member.id: member.role for member in sidecar.view().members}
        assert roles == {"n1": "follower", "n2": "unknown", "n3": "unknown"}


async def test_every_packet_is_relayed(tmp_path):
    path, before = tmp_path / "statsd.sock", tmp_path / "before.sock"
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as sock:
        sock.bind(str(before))
        sock.setblocking(False)
        async with running(listening(path, relay=f"unixgram:{before}")):
            sends(path, "app.other:1|c")
            async with asyncio.timeout(10):
                assert await asyncio.get_running_loop().sock_recv(sock, 100) == b"app.other:1|c\n"


@pytest.mark.parametrize(
    ("config", "error"),
    [
        (listening("/proc/statsd.sock"), r"telemetry\.listen: can't listen on unixgram:"),
        (
            replace(NOTHING, probe=ProbeConfig(tls=TlsConfig(ca_file="/none.pem"))),
            r"probe\.tls: TLS files: No such file or directory",
        ),
    ],
)
async def test_an_unavailable_address_or_file_is_an_error(config, error):
    with pytest.raises(StartError, match=error):
        async with running(config):
            pass


async def test_the_prometheus_endpoint_gives_the_same_evidence():
    count = 0

    async def metrics(request):
        nonlocal count
        count += 1
        body = f'app_raft_replication_heartbeat_count{{peer_id="n2"}} {count}\n'
        body += f'app_raft_replication_heartbeat_sum{{peer_id="n2"}} {count}\napp_raft_state_leader 1\n'
        return await returns(body.encode(), 200, "text/plain; version=0.0.4")(request)

    async with served(Node({"/metrics": metrics})) as url:
        config = replace(
            TELEMETRY, telemetry=TelemetryConfig(prometheus=PrometheusConfig(url=f"{url}/metrics"))
        )
        async with running(config) as sidecar:
            await until(lambda: sidecar.view().node.role is Role.LEADER)
            await until(
                lambda: any(member.silence_seconds.heartbeat is not None for member in sidecar.view().members)
            )
            assert checks(sidecar)["telemetry"] is True


async def test_the_api_takes_precedence_over_telemetry(tmp_path):
    path = tmp_path / "statsd.sock"
    body = rqlite_status()
    async with served(Node({"/status": returns(body)})) as url:
        telemetry = TelemetryConfig(listen=(f"unixgram:{path}",))
        async with running(replace(asking(url, kind="rqlite"), telemetry=telemetry)) as sidecar:
            await until(lambda: sidecar.view().node.role is Role.FOLLOWER)
            sends(path, "app.raft.state.leader:1.000000|c")
            await until(lambda: bool(checks(sidecar)["telemetry"]))
            assert sidecar.view().node.role is Role.FOLLOWER


async def test_the_observer_takes_precedence_over_api_and_telemetry(tmp_path):
    path, stream = tmp_path / "statsd.sock", tmp_path / "observer.sock"
    telemetry = TelemetryConfig(listen=(f"unixgram:{path}",))
    async with served(Node({"/status": returns(rqlite_status())})) as url:
        config = replace(
            asking(url, kind="rqlite"),
            telemetry=telemetry,
            observer=ObserverConfig(listen=(f"unix:{stream}",)),
        )
        async with running(config) as sidecar:
            _, writer = await asyncio.open_unix_connection(stream)
            hello = {"type": "hello", "stream_version": 1, "node_id": "o1", "age_ms": 0}
            writer.write(json.dumps(hello).encode() + b"\n")
            await until(lambda: sidecar.view().node.id == "o1")
            assert sidecar.state.inputs.up["observer"] is True
            sends(path, "app.raft.state.leader:1.000000|c")
            await until(lambda: bool(checks(sidecar)["telemetry"] and checks(sidecar)["API"]))
            assert sidecar.view().node.id == "o1"
            assert sidecar.view().node.role is Role.UNKNOWN
            writer.close()
            await until(lambda: sidecar.view().node.id == "r1")


def test_metrics_of_the_api_do_not_count_as_telemetry_with_heartbeats():
    """While the telemetry is down, they would make all members seem silent."""
    state = ClusterState(Thresholds.of(H), (), 0.0)
    taken = []
    sources = NodeSources(state, taken.append, lambda: 0.0, lambda: None)
    sources._take_from_api(TelemetryHeard(1.0))
    sources._telemetry.heard(0.0)
    sources._take_from_api(TelemetryHeard(2.0))
    sources._take_from_api(MainLoopWorked(2.0))
    assert taken == [TelemetryHeard(1.0), MainLoopWorked(2.0)]


def test_a_commit_that_both_the_api_and_the_telemetry_report_counts_once():
    state = ClusterState(Thresholds.of(H), (), 0.0)
    sources = NodeSources(state, lambda evidence: state.take(evidence, 0.0), lambda: 0.0, lambda: None)
    sources._take_from_api(Timed(Timer.COMMIT, 2, 0.5))
    sources._telemetry.heard(0.0)
    sources._telemetry.timed({Timer.COMMIT: (1, 0.25)})
    sources._telemetry.update(0.0)
    sources._take_from_api(Timed(Timer.COMMIT, 1, 0.25))
    assert state.node.timers == {Timer.COMMIT: (3, 0.75)}


@pytest.mark.parametrize(
    ("api_answers", "pause", "is_up"), [(True, 12.0, True), (True, 16.0, False), (False, 4.0, False)]
)
async def test_the_telemetry_of_a_server_without_a_leader_may_pause_until_its_next_election(
    tmp_path, api_answers, pause, is_up
):
    state, clock, reads = ClusterState(Thresholds.of(5.0), (), 0.0), [0.0], []
    sources = NodeSources(state, lambda _: None, lambda: reads.append(clock[0]) or clock[0], lambda: None)
    await sources.start(listening(tmp_path / "statsd.sock"))
    sends(tmp_path / "statsd.sock", "vault.raft.state.candidate:1.000000|c")
    await until(lambda: state.inputs.up["telemetry"])
    state.inputs.up["node"], clock[0] = api_answers, pause
    await until(lambda: pause in reads)
    await sources.close()
    assert state.inputs.up["telemetry"] is is_up


async def test_a_sidecar_with_telemetry_and_an_id_finds_its_server(tmp_path, monkeypatch):
    async with served(Node({"/status": returns(rqlite_status())})) as url:
        started = asyncio.Event()

        async def find(_, node, *known):
            await started.wait()  # a real search ends after the sidecar has taken the configured id
            return replace(node, api=ApiConfig(url=url, kind="rqlite"))

        monkeypatch.setattr(Finder, "find", find)
        async with running(listening(tmp_path / "statsd.sock")) as sidecar:
            started.set()
            await until(lambda: checks(sidecar)["API"])


@pytest.mark.parametrize(("hint", "words"), [("", "--node"), ("set ca_file", "set ca_file")])
async def test_the_log_says_why_no_server_was_found(hint, words, monkeypatch):
    async def find(finder, *_):
        finder.hint = hint

    logged = []
    monkeypatch.setattr(Finder, "find", find)
    monkeypatch.setattr("raft_exporter.sources.node_sources.event", lambda *_, reason: logged.append(reason))
    async with running(NOTHING):
        await until(lambda: bool(logged))
    assert words in logged[0]


async def test_the_advice_fits_a_vault_that_accepts_the_token_and_one_that_is_sealed():
    servers = [{"node_id": "n1", "address": "127.0.0.1:8201", "leader": True, "voter": True}]
    disabled = returns({"errors": ["prometheus is not enabled"]}, 400)
    node = Node(
        {
            "/v1/sys/health": returns({"initialized": True, "sealed": False, "standby": False}),
            "/v1/sys/storage/raft/configuration": returns({"data": {"config": {"servers": servers}}}),
            "/v1/sys/leader": returns({"is_self": True, "leader_cluster_address": "https://127.0.0.1:8201"}),
            "/v1/sys/metrics": disabled,
        }
    )
    async with served(node) as url, running(asking(url, kind="vault")) as sidecar:
        await until(lambda: "/v1/sys/metrics" in sidecar._node.hints and sidecar.state.knows_members)
        await until(lambda: checks(sidecar)["API"])
        assert False not in checks(sidecar).values(), "telemetry is optional"
        assert checks(sidecar).keys() & {"/v1/sys/metrics", "telemetry"} == {"telemetry"}
        advice = sidecar._node.advice
        assert "--telemetry" in advice[needs.MAIN_LOOPS.name]
        assert not [each for each in advice.values() if "token" in each]
        node.answers["/v1/sys/health"] = returns({"initialized": True, "sealed": True, "standby": True}, 503)
        await until(lambda: checks(sidecar)["API"] is False)
        assert sidecar._node.advice[needs.LEADER.name] == needs.FIX_API
