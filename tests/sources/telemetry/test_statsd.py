"""Receiving and relaying telemetry packets."""

import asyncio
import logging
import socket
import stat
from contextlib import asynccontextmanager, closing, contextmanager
from pathlib import Path
from unittest.mock import Mock

import pytest

from lab.programs import need
from raft_exporter.cluster.evidence import HeartbeatsAnswered, NodeStatus, Role, Timed, Timer
from raft_exporter.demo.ports import free_ports
from raft_exporter.runtime.errors import StartError
from raft_exporter.sources.telemetry import statsd
from raft_exporter.sources.telemetry.heartbeats import SOURCE
from tests.sources.fakes import advance
from tests.sources.telemetry.captured import RAFT, packets
from tests.sources.telemetry.listener import Listener
from tests.waiting import until

LEADER = b"s.raft.state.leader:1.000000|c\n"


@asynccontextmanager
async def listening(where="udp:127.0.0.1:0", relay=None):
    """Receive packets at an address. Yield the listener, and a socket that sends to it."""
    listener = Listener()
    await listener.source.start([where], relay)
    first = listener.source._places[0].sockets[0]
    with closing(listener.source), socket.socket(first.family, socket.SOCK_DGRAM) as node:
        node.connect(first.getsockname())
        yield listener, node


async def start(where, relay=None):
    """Listen where that must fail."""
    await Listener().source.start([where], relay)


@contextmanager
def reader(address=("127.0.0.1", 0)):
    is_path = isinstance(address, Path)
    with socket.socket(socket.AF_UNIX if is_path else socket.AF_INET, socket.SOCK_DGRAM) as sock:
        sock.bind(str(address) if is_path else address)
        sock.setblocking(False)
        yield sock


def url(sock):
    return f"udp:127.0.0.1:{sock.getsockname()[1]}"


async def received(sock):
    async with asyncio.timeout(10):
        return await asyncio.get_running_loop().sock_recv(sock, 300_000)


def ipv6():
    with socket.socket(socket.AF_INET6, socket.SOCK_DGRAM) as sock:
        sock.bind(("::1", 0))
    return True


@pytest.mark.parametrize("host", ["127.0.0.1", pytest.param("[::1]", marks=pytest.mark.lab)])
async def test_packets_arrive_over_udp(host):
    if host == "[::1]":
        need("IPv6", ipv6)
    async with listening(f"udp:{host}:0") as (listener, node):
        for _, packet in packets(f"{RAFT}leader-idle")[:10]:
            node.send(packet)
        await until(lambda: listener.update(1.0) and listener.heartbeats.get("n3", 0) >= 3)
    assert listener.rejected == {}
    assert all(each.forgeable for each in listener.of(HeartbeatsAnswered))


@pytest.mark.lab
async def test_without_a_host_it_listens_on_all_addresses():
    need("IPv6", ipv6)
    async with listening("udp::0") as (listener, _):
        assert [address[0] for address in listener.addresses] == ["0.0.0.0", "::"]


async def test_packets_arrive_on_a_unix_socket(tmp_path):
    path = tmp_path / "new" / "telemetry.sock"
    async with listening(f"unixgram:{path}") as (listener, node):
        assert stat.S_IMODE(path.stat().st_mode) == 0o660
        node.send(LEADER)
        await until(lambda: listener.update(0.0))
    assert [each.forgeable for each in listener.of(NodeStatus)] == [False]
    assert not path.exists()


async def test_only_an_unused_socket_is_replaced(tmp_path):
    path = tmp_path / "s"
    with reader(path):
        with pytest.raises(StartError, match=r"telemetry\.listen: .*another process listens there"):
            await start(f"unixgram:{path}")
    assert path.is_socket()
    async with listening(f"unixgram:{path}"):
        assert path.is_socket()


LONG = f"udp:{'x' * 70}:1"


@pytest.mark.parametrize("where", ["udp:192.0.2.1:8125", LONG, "unixgram:/proc/s"])
async def test_an_unavailable_address_is_an_error(where):
    with pytest.raises(StartError, match=rf"telemetry\.listen: can't listen on {where}: \w"):
        await start(where)


@pytest.mark.parametrize(
    ("where", "relay", "error"),
    [
        ("udp:127.0.0.1:{port}", "udp:127.0.0.1:{port}", "expected a different address"),
        ("udp::{port}", "udp:127.0.0.1:{port}", "expected a different address"),
        ("udp:localhost:{port}", "udp:127.0.0.1:{port}", "expected a different address"),
        ("unixgram:{home}/s", "unixgram:{home}/s", "expected a different address"),
        ("unixgram:{home}/s", LONG, f"can't send to {LONG}: no such host name"),
    ],
)
async def test_a_relay_to_its_own_address_or_to_an_invalid_host_is_an_error(where, relay, error, tmp_path):
    values = {"port": free_ports(1)[0], "home": tmp_path}
    with pytest.raises(StartError, match=rf"telemetry\.relay: {error}"):
        await start(where.format(**values), relay.format(**values))
    assert not list(tmp_path.iterdir()), "the socket is closed again"


class OnlyIPv4(socket.socket):
    """A socket on a machine without IPv6."""

    def __init__(self, family=socket.AF_INET, *more):
        if family == socket.AF_INET6:
            raise OSError(97, "Address family not supported by protocol")
        super().__init__(family, *more)


async def test_without_ipv6_it_listens_on_ipv4(monkeypatch):
    monkeypatch.setattr(socket, "socket", OnlyIPv4)
    async with listening("udp::0") as (listener, _):
        assert [address[0] for address in listener.addresses] == ["0.0.0.0"]


@pytest.mark.parametrize(
    ("error", "rejected"), [(OSError(5, "Input/output error"), {"unreadable": 1}), (BlockingIOError(), {})]
)
def test_a_read_error_is_counted(error, rejected):
    listener = Listener()
    listener.source._readable(Mock(recvmsg_into=Mock(side_effect=error)))
    assert listener.rejected == rejected


async def test_many_packets_do_not_block_the_event_loop():
    async with listening() as (listener, node):
        take = listener.source.take = Mock()
        for _ in range(200):
            node.send(LEADER)
        await asyncio.sleep(0)
        await asyncio.sleep(0)
        assert 0 < take.call_count <= 2
        await until(lambda: sum(each.args[0].count(LEADER) for each in take.call_args_list) == 200)


async def test_every_packet_is_relayed_unchanged():
    sent = [packet for _, packet in packets("openbao-2.7.2-dogstatsd")[:50]] + [b"\x00\xff", b"x" * 65_000]
    with reader() as old:
        async with listening(relay=url(old)) as (listener, node):
            for packet in sent:
                node.send(packet)
                assert await received(old) == packet
    assert "not_relayed" not in listener.rejected


async def test_packets_are_relayed_to_a_unix_socket_that_can_be_replaced(tmp_path):
    path = tmp_path / "old"
    async with listening(relay=f"unixgram:{path}") as (listener, node):
        node.send(LEADER)
        await until(lambda: listener.rejected.get("not_relayed") == 1)
        for _ in range(2):
            with reader(path) as old:
                node.send(LEADER)
                assert await received(old) == LEADER
            path.unlink()
    assert listener.rejected == {"not_relayed": 1}


async def test_a_slow_relay_destination_does_not_block(tmp_path):
    with reader(tmp_path / "old"):
        async with listening(relay=f"unixgram:{tmp_path / 'old'}") as (listener, node):
            for _ in range(600):
                node.send(LEADER)
            await until(lambda: listener.rejected.get("not_relayed", 0) > 50)
    assert listener.telemetry.heard_at == 0.0


async def test_packets_to_a_missing_relay_destination_are_counted(caplog):
    caplog.set_level(logging.INFO, "raft_exporter")
    (port,) = free_ports(1)
    async with listening(relay=f"udp:127.0.0.1:{port}") as (listener, node):
        for _ in range(20):
            listener.now += 1
            node.send(LEADER)
            await until(lambda: listener.telemetry.heard_at == listener.now)
        assert 15 <= listener.rejected["not_relayed"] <= 20
        with reader(("127.0.0.1", port)) as back:
            node.send(LEADER)
            assert await received(back) == LEADER
    assert caplog.messages == ["listening for telemetry", "telemetry rejected"]


@pytest.mark.parametrize(
    ("packet", "rejected"),
    [
        pytest.param(LEADER * 3000, {"not_relayed": 1}, id="too long for UDP"),
        pytest.param(
            LEADER + b"s.raft.state.follower:1|c" * 11_000, {"oversized": 1, "not_relayed": 1}, id="truncated"
        ),
    ],
)
async def test_a_packet_that_is_too_long_is_evaluated_but_not_relayed(packet, rejected, tmp_path):
    with reader() as old:
        async with listening(f"unixgram:{tmp_path / 's'}", url(old)) as (listener, node):
            node.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 1_000_000)
            if node.getsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF) < len(packet) + 25_000:
                pytest.skip("this system sends no such packets")
            node.send(packet)
            await until(lambda: listener.telemetry.heard_at == 0.0)
            node.send(LEADER)
            assert await received(old) == LEADER
    assert listener.rejected == rejected


def test_telemetry_is_up_until_three_seconds_after_the_last_metric():
    listener = Listener("n1")
    listener.source.update(0.0, 1.0)
    assert listener.inputs.up[SOURCE] is False
    listener.hear("x.y:1|c", at=1.0)
    listener.source.update(1.0, 1.0)
    assert listener.inputs.up[SOURCE] is False
    listener.hear("s.raft.apply:1.000000|c", at=1.0)
    for now, patience, expected in ((3.9, 1, True), (4, 1, False), (10.9, 10, True), (11, 10, False)):
        listener.source.update(now, patience)
        assert listener.inputs.up[SOURCE] is expected


def test_state_changes_follow_the_heartbeats_of_their_packet():
    listener = Listener("n1", "n2", "n3")
    listener.hear("s.raft.replication.heartbeat.n2:0.3|ms", "s.raft.state.follower:1|c", at=1.0)
    listener.update(1.0)
    assert listener.roles == [Role.FOLLOWER]
    listener.hear("s.raft.rpc.processHeartbeat:0.3|ms", "s.raft.state.candidate:1|c", at=2.0)
    listener.update(2.0)
    assert listener.roles == [Role.FOLLOWER, Role.CANDIDATE]


def test_the_samples_of_a_timer_give_its_sum_and_its_percentile():
    listener = Listener("n1")
    listener.hear("s.raft.commitTime:1|ms", "s.raft.commitTime:3|ms", at=1.0)
    assert Timed(Timer.COMMIT, 2, 0.004) in listener.update(1.0)
    assert listener.telemetry.percentiles.p99(Timer.COMMIT, 1.0) == 0.003


def test_heartbeats_of_nomad_have_the_host_in_the_name():
    listener = Listener("10.0.0.1:4647", "10.0.0.2:4647")
    line = "nomad.raft.replication.heartbeat.10.0.0.2_4647.box:{}|ms"
    for at in (1.0, 2.0, 3.0):
        listener.hear(
            "nomad.raft.thread.main.saturation.box:0.0|ms", line.format(0.4), line.format(0.41), at=at
        )
    listener.update(3.0)
    (answered,) = listener.of(HeartbeatsAnswered)
    assert (answered.peer, answered.count) == ("10.0.0.2:4647", 3)


def test_each_reason_is_logged_once(caplog):
    listener = Listener()
    known = {reason for source, reason in listener.inputs.rejected if source == SOURCE}
    assert known == {*statsd.REASONS, "unknown_peer", "ambiguous_peer"}
    for _ in range(100):
        listener.source.take(b"raft.replication.heartbeat.secret:99999999999|ms\n", 1.0)
        listener.hear("raft.state.leader:secret", at=1.0)
    assert len(caplog.records) == 2
    assert "secret" not in caplog.text


async def test_the_packets_of_a_busy_node_are_read_together_after_a_pause(monkeypatch):
    monkeypatch.setattr(statsd, "_BUSY", 3600.0)
    monkeypatch.setattr(statsd, "_BATCH", 10**12)
    monkeypatch.setattr(statsd, "_PAUSE", 60.0)
    async with listening() as (listener, node):
        take = listener.source.take = Mock()
        for count in (1, 2):
            node.send(LEADER)
            await until(lambda count=count: take.call_count == count)
        for line in (b"a:1|c", b"b:1|c"):
            node.send(line)
            await asyncio.sleep(0)
            await asyncio.sleep(0)
        assert take.call_count == 2
        advance(60)
        await until(lambda: take.call_count == 3)
        assert take.call_args.args[0] == b"a:1|c\nb:1|c"
