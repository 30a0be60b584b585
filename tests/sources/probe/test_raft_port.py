"""The native probe with prefix bytes and TLS (docs/development/hashicorp-raft.md)."""

import asyncio
import logging
import random
import ssl
from contextlib import closing, suppress
from itertools import product

import pytest
from msgspec.structs import replace

from lab.programs import find
from lab.raftnodes.cluster import Cluster
from raft_exporter.cluster.evidence import Outcome
from raft_exporter.config.addresses import parse_address
from raft_exporter.config.schema import TlsConfig
from raft_exporter.runtime.errors import TlsError, WireError
from raft_exporter.sources.probe import prober
from raft_exporter.sources.probe.raft_port import RAFT_PORTS, PortProtocol
from raft_exporter.sources.probe.raft_probe import RaftConnection
from raft_exporter.sources.probe.wire import PROBE
from raft_exporter.sources.tls import TlsLayer
from tests.serving import serving
from tests.sources.fake_tls import OTHER_CA, Front, certificate, client_config, server_context
from tests.sources.fakes import Script, always, in_background, once
from tests.sources.probe.probing import FAST, answer, ask_once, command, outcomes, probe, probing, time_out
from tests.waiting import until

FIRST = dict.fromkeys(RAFT_PORTS, (b"", b"", b"")) | {
    "consul": (b"\x01", b"\x03", b"\x01"),
    "nomad": (b"\x02", b"\x04", b"\x02"),
    "rqlite": (b"\x01", b"", b"\x01"),
}
"""For each port: the prefix without TLS, the data before TLS, and the prefix inside TLS."""
ANY_CERTIFICATE = TlsConfig(verify=False)


@pytest.fixture
def tls(tmp_path):
    """The settings of a client that trusts the servers of this module."""
    return client_config(tmp_path)


def port_of(system, handler, context):
    """Return the handler of a system's Raft port. Without a ``context``, it has no TLS."""
    plain, before, inside = FIRST[system]
    return Front(handler, prefix=plain) if context is None else Front(handler, before, inside, context)


async def ask(front, system, tls):
    """Serve a handler, and probe it once."""
    async with serving(front) as number:
        return await ask_once("127.0.0.1", number, 5.0, PortProtocol.of(system, tls))


@pytest.mark.parametrize("encrypted", [False, True], ids=["plain", "tls"])
@pytest.mark.parametrize("system", RAFT_PORTS)
async def test_the_prefix_is_sent_once_before_the_first_request(system, encrypted, tls):
    node = always(answer())
    front = port_of(system, node, server_context() if encrypted else None)
    results = await probe(front, 5, protocol=PortProtocol.of(system, tls if encrypted else None))
    assert {(each.outcome, each.term) for each in results} == {(Outcome.OK, 3)}
    assert (front.connections, set(node.requests)) == (1, {PROBE})
    assert all(0 < result.round_trip < 5 for result in results)


@pytest.mark.lab
async def test_a_real_node_answers_on_every_kind_of_port(tmp_path, tls):
    find("raftnode")
    cluster = Cluster(tmp_path, size=1)
    (node,) = cluster.nodes.values()

    async def pipe(reader, writer):
        from_node, to_node = await asyncio.open_connection(*parse_address(node.address))
        with closing(to_node):
            async with in_background(copy(from_node, writer)):
                await copy(reader, to_node)

    async def copy(reader, writer):
        while data := await reader.read(1000):
            writer.write(data)

    try:
        node.start()
        await asyncio.to_thread(cluster.leader)
        for system, (context, settings) in product(RAFT_PORTS, [(None, None), (server_context(), tls)]):
            front, protocol = port_of(system, pipe, context), PortProtocol.of(system, settings)
            async with serving(front) as number:
                reply = await ask_once("127.0.0.1", number, 5.0, protocol)
                assert (reply.answer.id, reply.answer.address) == (node.id, node.address)
    finally:
        cluster.stop()


# TLS: certificates and failures


async def failing(handler, protocol, caplog):
    """Check that each probe is a bad answer, which proves the host. Return the only reason in the log."""
    results = await probe(handler, 5, protocol=protocol)
    assert {(each.outcome, each.host_age) for each in results} == {(Outcome.BAD_ANSWER, 0.0)}
    (record,) = [each for each in caplog.records if each.msg == "invalid answer from Raft port"]
    assert record.levelno == logging.WARNING
    return str(record.fields["reason"])


@pytest.mark.parametrize(
    ("leaf", "server_name", "reason", "alert"),
    [
        (certificate(days=-1), None, "certificate has expired", "SSLV3_ALERT_CERTIFICATE_EXPIRED"),
        (certificate("n2.example"), None, "IP address mismatch", "SSLV3_ALERT_BAD_CERTIFICATE"),
        (certificate(), "server.dc1.consul", "Hostname mismatch", "SSLV3_ALERT_BAD_CERTIFICATE"),
        (certificate(ca=OTHER_CA), None, "unable to get local issuer", "TLSV1_ALERT_UNKNOWN_CA"),
    ],
)
async def test_an_invalid_certificate_is_a_bad_answer_and_logged_once(
    *, leaf, server_name, reason, alert, tls, caplog
):
    front = port_of("consul", always(answer()), server_context(leaf))
    logged = await failing(front, PortProtocol.of("consul", replace(tls, server_name=server_name)), caplog)
    assert logged.startswith(f"the certificate is not trusted: {reason}")
    assert front.faults[:3] == [alert] * 3, "the server gets an alert with the reason"


async def test_the_expected_name_in_the_certificate_can_be_configured(tls):
    front = port_of("consul", always(answer()), server_context(certificate("server.dc1.consul")))
    assert (await ask(front, "consul", replace(tls, server_name="server.dc1.consul"))).answer.id == "n2"


async def test_the_end_of_the_certificate_is_reported(tls):
    front = Front(always(answer()), context=server_context(certificate(days=50)))
    results = await probe(front, 5, protocol=PortProtocol.of("plain", tls))
    assert (outcomes(results), front.connections) == ({Outcome.OK}, 1)
    assert results[0].certificate_left == pytest.approx(50 * 86400, abs=3600)


@pytest.mark.parametrize(("term", "is_replaced"), [(3, True), (0, False)])
async def test_an_old_connection_is_replaced_unless_the_node_would_log_that(
    term, is_replaced, tls, monkeypatch
):
    monkeypatch.setattr(prober, "_RENEWED_AFTER", 0.0)
    front = Front(always(answer(term=term)), context=server_context(certificate()))
    results = await probe(front, 5, protocol=PortProtocol.of("plain", tls))
    assert outcomes(results) == {Outcome.OK}
    assert (front.connections >= 5) if is_replaced else (front.connections == 1)
    assert front.faults == []


async def test_without_verification_any_certificate_is_valid():
    front = Front(always(answer()), context=server_context(certificate("n9.example", days=-1)))
    reply = await ask(front, "plain", ANY_CERTIFICATE)
    assert (reply.answer.id, reply.certificate) == ("n2", None)


@pytest.mark.parametrize("newest", [ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3])
async def test_a_missing_client_certificate_is_a_bad_answer(newest, tls, tmp_path, caplog):
    """With TLS 1.3, the refusal follows the handshake, as the response to the first request."""
    context = server_context(asks=True)
    context.maximum_version = newest
    front = port_of("nomad", always(answer()), context)
    assert (await ask(front, "nomad", client_config(tmp_path, certificate("client")))).answer.id == "n2"
    logged = await failing(front, PortProtocol.of("nomad", tls), caplog)
    assert logged in {"TLS: tlsv13 alert certificate required", "TLS: sslv3 alert handshake failure"}


async def test_a_port_that_accepts_only_certificates_of_servers_is_explained(tls, caplog):
    front = port_of("consul", once(b""), server_context())
    logged = await failing(front, PortProtocol.of("consul", tls), caplog)
    assert "closed the connection after the TLS handshake" in logged
    async with serving(front) as number:
        code, output = await command(number, "--port", "consul", "--ca-file", tls.ca_file)
    assert (code, logged in output) == (1, True)


async def test_tls_to_a_port_without_tls_is_a_bad_answer(caplog):
    logged = await failing(always(answer()), PortProtocol.of("plain", ANY_CERTIFICATE), caplog)
    assert logged == "TLS: wrong version number"


async def test_a_port_that_closes_every_connection_is_a_bad_answer(caplog):
    """Consul does this if it requires TLS and the client does not use it."""
    logged = await failing(once(b""), PortProtocol.of("consul", None), caplog)
    assert logged == "expected an answer, the connection was closed"


async def test_a_process_that_stops_during_the_handshake_is_no_tls_error():
    with pytest.raises(WireError, match="closed") as error:
        await ask(once(b""), "plain", ANY_CERTIFICATE)
    assert not isinstance(error.value, TlsError)


async def test_an_unanswered_handshake_keeps_its_connection(tls):
    """The host of a frozen process still acknowledges, so the member is stalled and not gone."""
    front, opened, thawed = port_of("consul", always(answer()), server_context()), [], asyncio.Event()

    async def frozen(reader, writer):
        opened.append(reader)
        await thawed.wait()
        await front(reader, writer)

    async with serving(frozen) as number, probing(number, protocol=PortProtocol.of("consul", tls)) as results:
        await until(lambda: opened and opened[0]._buffer)
        await time_out(results, 3)
        assert outcomes(results) == {Outcome.TIMEOUT}
        assert all(result.host_age < 5 for result in results)
        assert results[0].waiting < results[1].waiting < results[2].waiting
        thawed.set()
        await until(lambda: results[-1].outcome is Outcome.OK)
        assert len(opened) == 1


async def test_the_host_is_detected_while_an_encrypted_request_is_unanswered(tls):
    async with serving(Front(Script(answer(), b""), context=server_context())) as number:
        connection = await RaftConnection.open("127.0.0.1", number, FAST, PortProtocol.of("plain", tls))
        await connection.ask()
        waiting = connection.ask()
        assert await connection.reply(0.05) is None
        assert connection.host_silence() < 5
        await connection.close()
        with pytest.raises(WireError, match="closed"):
            await waiting


async def test_a_connection_is_closed_with_a_tls_alert(tls):
    """Without this alert, Go logs an error for a broken connection."""
    ended = asyncio.Event()

    async def node(reader, writer):
        await always(answer())(reader, writer)  # without the alert, its last read fails
        ended.set()

    async with serving(Front(node, context=server_context())) as number:
        await ask_once("127.0.0.1", number, 5.0, PortProtocol.of("plain", tls))
        await until(ended.is_set)


async def test_a_request_that_cannot_be_encrypted_is_a_bad_answer(tls):
    async with serving(Front(always(answer()), context=server_context())) as number:
        connection = await RaftConnection.open("127.0.0.1", number, FAST, PortProtocol.of("plain", tls))
        await connection.ask()
        connection._end()
        with pytest.raises(TlsError):
            await connection.ask()
        await connection.close()


def test_the_zone_of_an_ipv6_address_is_not_compared_with_the_certificate():
    layer = PortProtocol.of("plain", TlsConfig()).layer("fe80::1%eth0")
    assert layer.outgoing()


@pytest.mark.parametrize("size", [1, 7, 100_000])
def test_tls_data_is_read_in_pieces_of_any_size(size, tls):
    """Connect both sides without a network."""
    incoming, outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
    server = server_context().wrap_bio(incoming, outgoing, server_side=True)
    layer = PortProtocol.of("plain", tls).layer("127.0.0.1")
    inside = b""
    for _ in range(2):  # the round trips of TLS 1.3
        incoming.write(layer.outgoing())
        with suppress(ssl.SSLWantReadError):
            server.write(answer())
        data = outgoing.read()
        for start in range(0, len(data), size):
            inside += layer.received(data[start : start + size])
    assert layer.established
    assert inside == answer()


@pytest.mark.parametrize("seed", range(5))
def test_any_bytes_instead_of_tls_are_a_tls_error_or_incomplete(seed):
    rng = random.Random(seed)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    for _ in range(300):
        layer = TlsLayer(context, "n2")
        layer.begin()
        kind = rng.choice((b"", b"\x16\x03\x03", b"\x15\x03\x03\x00\x02", b"\x17\x03\x03"))
        with suppress(TlsError):
            assert layer.received(kind + rng.randbytes(rng.randrange(200))) == b""
        layer.outgoing()


async def test_the_command_probes_any_port(tls):
    async with serving(port_of("nomad", always(answer()), None)) as number:
        code, output = await command(number, "--port", "nomad")
        assert (code, output.splitlines()[0]) == (0, "id:             n2")
    async with serving(port_of("consul", always(answer()), server_context())) as number:
        trusting = ("--port", "consul", "--ca-file", tls.ca_file)
        code, output = await command(number, *trusting)
        assert (code, output.splitlines()[0]) == (0, "id:             n2")
        assert (await command(number, "--port", "consul", "--no-verify"))[0] == 0
        code, output = await command(number, *trusting, "--server-name", "n2")
        assert code == 1
        assert (
            f"raft-exporter: 127.0.0.1:{number}: the certificate is not trusted: Hostname mismatch" in output
        )
        assert (await command(number, "--tls", "--ca-file", "/none.pem"))[0] == 1
