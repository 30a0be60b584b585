"""The native probe."""

import asyncio
import errno
import socket
from unittest.mock import Mock

import msgpack
import pytest

from raft_exporter.cluster.evidence import Outcome, ProbeKind
from raft_exporter.config.schema import TlsConfig
from raft_exporter.demo.ports import free_ports
from raft_exporter.runtime.errors import WireError
from raft_exporter.sources.member_tasks import Clock
from raft_exporter.sources.name_lookups import NameLookups
from raft_exporter.sources.probe import connection as connections
from raft_exporter.sources.probe import raft_probe
from raft_exporter.sources.probe.connection import host_silence, outcome_of
from raft_exporter.sources.probe.raft_port import PortProtocol
from raft_exporter.sources.probe.raft_probe import RaftConnection, RaftProber, TcpProber
from raft_exporter.sources.probe.timing import Timing
from raft_exporter.sources.probe.tls_probe import HelloConnection, TlsProber
from raft_exporter.sources.probe.wire import PING, PROBE
from tests.serving import serving
from tests.sources.fakes import advance, always, in_background, once
from tests.sources.probe.probing import (
    FAST,
    UNRECOGNIZED_NAME,
    answer,
    ask_once,
    outcomes,
    probe,
    probing,
    time_out,
)
from tests.waiting import until

RARELY = Timing(interval=3600, timeout=FAST.timeout, retry=3600)


async def test_only_probes_are_sent_on_one_connection():
    node = always(answer())
    results = await probe(node, 20)
    assert set(node.requests) == {PROBE}, "one unanswered request"
    assert node.connections == 1
    assert outcomes(results) == {Outcome.OK}
    assert (results[0].term, results[0].last_log_index, results[0].host_age) == (3, 7, 0.0)
    assert all(0 < result.round_trip < 5 for result in results)


@pytest.mark.parametrize(
    ("prober", "reply"), [(RaftProber, answer()), (TlsProber, UNRECOGNIZED_NAME)], ids=["raft", "tls"]
)
async def test_while_a_request_is_unanswered_nothing_is_sent_or_opened(prober, reply):
    received, opened = bytearray(), []

    async def stuck(reader, writer):
        opened.append(writer)
        while data := await reader.read(4000):
            received.extend(data)

    async with serving(stuck) as port, probing(port, RARELY, prober=prober) as results:
        await until(lambda: received)
        await time_out(results, 10)
        assert outcomes(results) == {Outcome.TIMEOUT}
        assert all(each.host_age < 5 and each.waiting >= FAST.timeout for each in results)
        assert len(received) == (len(PROBE) if prober is RaftProber else 5 + int.from_bytes(received[3:5]))
        opened[0].write(reply)
        await until(lambda: results[-1].outcome is Outcome.OK)
        assert results[-1].round_trip >= 10 * FAST.timeout
        assert len(opened) == 1


@pytest.mark.parametrize("prober", [RaftProber, TlsProber])
async def test_a_refused_connection_is_repeated_soon(prober):
    (port,) = free_ports(1)
    async with probing(port, Timing(interval=3600, timeout=1, retry=0.001), prober=prober) as results:
        await until(lambda: len(results) == 3)
    assert {(each.outcome, each.host_age) for each in results} == {(Outcome.REFUSED, 0.0)}


async def test_a_connection_that_the_node_closes_is_replaced_at_once():
    results = await probe(once(answer()), 3, Timing(interval=3600, timeout=5, retry=0))
    assert outcomes(results) == {Outcome.OK}


async def test_a_request_on_a_closed_connection_is_repeated_once_on_a_new_one():
    answers = [answer()]

    async def dying(reader, writer):
        while await reader.read(1000) and answers:
            writer.write(answers.pop())

    results = await probe(dying, 3, Timing(interval=0.02, timeout=1, retry=0.02))
    assert [result.outcome for result in results[:3]] == [Outcome.OK, Outcome.BAD_ANSWER, Outcome.BAD_ANSWER]


@pytest.mark.parametrize(
    "data",
    [
        pytest.param(b"HTTP/1.1 400 Bad Request\r\n\r\n", id="another protocol"),
        pytest.param(answer("n7"), id="another member"),
        pytest.param(answer() + answer(), id="two answers to one request"),
        pytest.param(b"", id="none"),
    ],
)
async def test_a_bad_answer_only_proves_the_host(data):
    results = await probe(once(data), 3)
    assert outcomes(results) == {Outcome.BAD_ANSWER}
    assert results[0].host_age == 0.0


@pytest.mark.parametrize(
    ("kind", "reply"), [(RaftConnection, answer()), (HelloConnection, UNRECOGNIZED_NAME)], ids=["raft", "tls"]
)
async def test_an_answer_without_a_request_ends_the_connection(kind, reply):
    async def chatty(reader, writer):
        writer.write(reply)
        await reader.read()

    async with serving(chatty) as port:
        connection = await kind.open("127.0.0.1", port, FAST)
        await until(connection.closed.done)
        with pytest.raises(WireError, match="got more"):
            await connection.ask()
        assert connection.host_silence() is None
        await connection.close()


@pytest.mark.parametrize(
    ("peer", "outcome"), [("127.0.0.1:{}", Outcome.OK), ("127.0.0.9:{}", Outcome.BAD_ANSWER)]
)
async def test_a_member_known_only_by_its_address_can_have_any_id(peer, outcome):
    async with (
        serving(always(answer("5f4c8d9e-uuid"))) as port,
        probing(port, peer=peer.format(port)) as results,
    ):
        await until(lambda: len(results) >= 2)
    assert outcomes(results) == {outcome}


async def test_an_error_from_the_node_is_a_valid_answer():
    results = await probe(always(msgpack.packb("no such version", use_bin_type=False) + b"\xc0"), 2)
    assert outcomes(results) == {Outcome.OK}
    assert results[0].term is None


async def test_a_second_unanswered_request_is_a_runtime_error():
    async with serving(always(b"")) as port:
        connection = await RaftConnection.open("127.0.0.1", port, FAST)
        connection.ask()
        with pytest.raises(RuntimeError):
            connection.ask()
        await connection.close()


async def test_stopping_waits_for_the_outstanding_answer():
    requested = asyncio.Event()
    unread = asyncio.get_running_loop().create_future()

    async def slow(reader, writer):
        await reader.readexactly(len(PROBE))
        requested.set()
        await asyncio.sleep(0)
        writer.write(answer())
        try:
            unread.set_result(await reader.read())
        except ConnectionResetError as error:
            unread.set_exception(error)

    async with serving(slow) as port:
        async with probing(port, RARELY):
            await requested.wait()
        assert await unread == b"", "the node sees a clean end and no reset"


@pytest.mark.parametrize("error", [OSError(errno.EMFILE, "Too many open files"), RuntimeError("a bug")])
async def test_a_local_error_does_not_end_the_loop(error, monkeypatch):
    monkeypatch.setattr(raft_probe, "connect", Mock(side_effect=error))
    results = await probe(always(answer()), 3)
    assert {(each.outcome, each.host_age) for each in results} == {(Outcome.LOCAL_ERROR, None)}


async def test_an_invalid_host_name_does_not_end_the_loop():
    assert outcomes(await probe(always(answer()), 3, host="x" * 70 + ".example")) == {Outcome.LOCAL_ERROR}


@pytest.mark.parametrize("tls", [None, TlsConfig(verify=False)], ids=["request", "handshake"])
async def test_a_connection_that_the_kernel_ended_is_a_timeout(tls):
    node, protocol, results = always(b""), PortProtocol.of("plain", tls), []
    async with serving(node) as port:
        prober = RaftProber("n2", ("127.0.0.1", port), RARELY, results.append, protocol=protocol)
        async with in_background(prober.run()):
            await until(lambda: node.requests and prober._connection and prober._connection.outstanding)
            # asyncio does this when a read fails
            prober._connection._transport._force_close(TimeoutError(errno.ETIMEDOUT, "Connection timed out"))
            await until(lambda: results)
    assert [(each.outcome, each.host_age) for each in results] == [(Outcome.TIMEOUT, None)]


@pytest.mark.parametrize(
    ("error", "outcome"),
    [
        (ConnectionRefusedError(errno.ECONNREFUSED, ""), Outcome.REFUSED),
        (TimeoutError(), Outcome.TIMEOUT),
        (OSError(errno.EHOSTUNREACH, ""), Outcome.TIMEOUT),
        (ConnectionResetError(errno.ECONNRESET, ""), Outcome.TIMEOUT),
        (OSError(errno.ENETUNREACH, ""), Outcome.LOCAL_ERROR),
        (OSError(errno.EMFILE, ""), Outcome.LOCAL_ERROR),
        (socket.gaierror(socket.EAI_NONAME, ""), Outcome.LOCAL_ERROR),
    ],
)
def test_each_connection_error_has_its_outcome(error, outcome):
    assert outcome_of(error) is outcome


def test_a_socket_without_tcp_has_no_host_silence():
    with socket.socket(socket.AF_UNIX) as sock:
        assert host_silence(sock) is None


def found_at(monkeypatch, *addresses):
    """Resolve every name to these addresses."""

    async def look_up(*_):
        return [(socket.AF_INET, socket.SOCK_STREAM, 6, "", address) for address in addresses]

    monkeypatch.setattr(NameLookups, "look_up", look_up)


async def connect():
    return await connections.connect("two.example", 1, dead_after=3.0, patience=5.0)


@pytest.mark.parametrize(
    ("prober", "reply"), [(RaftProber, answer()), (TlsProber, UNRECOGNIZED_NAME)], ids=["Raft", "TLS"]
)
async def test_a_new_ip_address_of_a_name_is_reported_once(monkeypatch, prober, reply):
    async with serving(once(reply)) as old, serving(once(reply), host="127.0.0.2") as new:
        found_at(monkeypatch, ("127.0.0.1", old))
        async with probing(old, prober=prober, host="pod.example") as results:
            await until(lambda: len(results) >= 3)
            found_at(monkeypatch, ("127.0.0.2", new))
            before = len(results)
            await until(lambda: len(results) >= before + 5)
    (position,) = (at for at, each in enumerate(results) if each.new_ip)
    assert position >= before


async def test_every_address_of_a_name_is_tried(monkeypatch):
    async with serving(always(b"")) as port:
        found_at(monkeypatch, ("127.0.0.9", port), ("127.0.0.1", port))
        sock = await connect()
        assert sock.getpeername() == ("127.0.0.1", port)
        sock.close()


@pytest.mark.parametrize("last", [("255.255.255.255", 1), ("not an address", 1)])
async def test_a_refusal_takes_precedence_over_a_local_error(monkeypatch, last):
    found_at(monkeypatch, ("127.0.0.1", *free_ports(1)), last)
    with pytest.raises(ConnectionRefusedError):
        await connect()


async def test_a_name_without_addresses_is_a_local_error(monkeypatch):
    found_at(monkeypatch)
    with pytest.raises(OSError, match="no address") as error:
        await connect()
    assert outcome_of(error.value) is Outcome.LOCAL_ERROR


async def test_a_slow_name_lookup_is_a_local_error(monkeypatch):
    async def never(*_, **__):
        await asyncio.Event().wait()

    monkeypatch.setattr(asyncio.get_running_loop(), "getaddrinfo", never)
    with pytest.raises(socket.gaierror, match="not found in time") as error:
        await connections.connect("slow.example", 1, dead_after=3.0, patience=0.01)
    assert outcome_of(error.value) is Outcome.LOCAL_ERROR


async def test_a_member_that_closes_every_connection_is_probed_at_the_normal_interval(monkeypatch):
    rests = []

    async def skip(clock, due):
        rests.append(due - clock.now())
        advance(rests[-1])

    monkeypatch.setattr(Clock, "sleep_until", skip)
    node = once(answer())
    async with serving(node) as port, probing(port, Timing(interval=10, timeout=5, retry=5)) as results:
        await until(lambda: len(results) >= 5, within=70)
    assert 5 <= node.connections <= len(rests) + 1, "a rest before each new connection"
    assert min(rests[1:]) >= 0.8 * 10


async def test_a_port_that_never_answers_gets_few_requests():
    """A server that requires TLS logs each request without it."""
    node = once(b"")
    assert outcomes(await probe(node, 20)) == {Outcome.BAD_ANSWER}
    assert node.requests == [PROBE] * 3


async def test_a_port_that_is_known_to_require_tls_gets_no_request():
    node, results = once(b""), []
    async with serving(node) as port:
        prober = RaftProber("n2", ("127.0.0.1", port), FAST, results.append)
        prober.lacks_tls = True
        async with in_background(prober.run()):
            await until(lambda: len(results) >= 5)
    assert (outcomes(results), node.requests) == ({Outcome.BAD_ANSWER}, [])


async def test_a_port_that_is_only_touched_needs_no_process_but_must_be_open():
    results = []
    with socket.create_server(("127.0.0.1", 0)) as listener:
        prober = RaftProber("n2", listener.getsockname(), FAST, results.append)
        prober.lacks_tls = prober.only_touches = True
        async with in_background(prober.run()):
            await until(lambda: len(results) >= 5)
            assert outcomes(results) == {Outcome.BAD_ANSWER}
            listener.close()
            await until(lambda: results[-1].outcome is Outcome.REFUSED)


async def test_a_node_at_term_0_gets_a_probe_after_growing_pauses_and_pings_in_between():
    term = 0
    node = always(lambda request: answer(term=term) if request == PROBE else b"\xa1!\xc0")
    async with serving(node) as port:
        connection = await RaftConnection.open("127.0.0.1", port, FAST)
        for _ in range(180):
            await connection.ask()
            advance(1.0)
        term = 2
        for _ in range(5):
            await connection.ask()
            advance(1.0)
        await connection.close()
    probes = [second for second, request in enumerate(node.requests) if request == PROBE]
    assert probes == [0, 2, 6, 14, 30, 62, 122, 182, 183, 184]
    assert set(node.requests) == {PROBE, PING}


async def test_a_port_that_never_answers_still_shows_whether_its_process_runs():
    frozen, holds, thawed = asyncio.Event(), asyncio.Event(), asyncio.Event()

    async def requires_tls(reader, writer):
        await reader.read(1)
        if frozen.is_set():
            holds.set()
            await thawed.wait()
        writer.close()

    async with serving(requires_tls) as port, probing(port, FAST) as results:
        await until(lambda: len(results) > 5)
        frozen.set()
        await holds.wait()
        results.clear()
        await time_out(results, 3)
        assert (results[-1].outcome, results[-1].host_age is not None) == (Outcome.TIMEOUT, True)
        thawed.set()
        await until(lambda: results[-1].outcome is Outcome.BAD_ANSWER)


async def test_a_single_probe():
    async with serving(once(answer())) as port:
        assert (await ask_once("127.0.0.1", port, 5)).answer.id == "n2"
    async with serving(always(b"")) as port:
        with pytest.raises(TimeoutError):
            await ask_once("127.0.0.1", port, 0.01)


class Greeting:
    """A server that sends its first bytes without a request, and closes the connection with the client."""

    def __init__(self, data):
        self.data, self.received = data, b""

    async def __call__(self, reader, writer):
        writer.write(self.data)
        self.received += await reader.read(100)


GRPC = b"\x00\x00\x06\x04\x00\x00\x00\x00\x00\x00\x05\x00\x00\x40\x00"
"""The first bytes of the Raft port of SeaweedFS."""


async def test_the_greeting_of_grpc_shows_the_process_until_a_proxy_has_no_server_behind_it():
    server = Greeting(GRPC)
    async with serving(server) as port, probing(port) as results:
        await until(lambda: len(results) >= 5)
        assert {(each.kind, each.outcome, each.term) for each in results} == {
            (ProbeKind.TCP, Outcome.OK, None)
        }
        assert server.received in {b"", PROBE}, "only the first connection has a request"
        server.data = b""
        await until(lambda: results[-1].outcome is Outcome.BAD_ANSWER)


@pytest.mark.parametrize("data", [b"", b"\x13/multistream/1.0.0\n", b"\x15\x03\x01\x00\x02\x02\x46"])
async def test_with_the_protocol_tcp_any_process_counts_and_gets_no_request(data):
    server = Greeting(data)
    results = await probe(server, 3, prober=TcpProber)
    assert ({(each.kind, each.outcome) for each in results}, server.received) == (
        {(ProbeKind.TCP, Outcome.OK)},
        b"",
    )


async def test_with_the_protocol_tcp_a_frozen_process_does_not_count():
    with socket.create_server(("127.0.0.1", 0)) as frozen:
        timing = Timing(interval=0.01, timeout=0.5, retry=0.005)
        async with probing(frozen.getsockname()[1], timing, prober=TcpProber) as results:
            await until(lambda: results)
    assert outcomes(results) == {Outcome.TIMEOUT}
