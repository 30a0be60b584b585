"""The TLS probe for Vault and OpenBao."""

import asyncio
import json
import logging
import socket
import ssl
from contextlib import suppress

import pytest

from lab.faults import seal
from lab.programs import find
from raft_exporter.cluster.evidence import Outcome, ProbeKind
from raft_exporter.config.addresses import parse_address
from raft_exporter.demo.cluster import until as until_answer
from raft_exporter.demo.openbao import OpenBaoCluster
from raft_exporter.runtime.errors import DemoError, WireError
from raft_exporter.sources.probe.connection import connect
from raft_exporter.sources.probe.timing import Timing
from raft_exporter.sources.probe.tls_probe import SERVES_RAFT, HelloConnection, TlsProber
from tests.serving import serving
from tests.sources.fake_tls import Front, server_context
from tests.sources.fakes import Script, always, once
from tests.sources.probe.probing import (
    FAST,
    UNRECOGNIZED_NAME,
    command,
    outcomes,
    probe,
    probing,
)
from tests.waiting import until

INTERNAL_ERROR = b"\x15\x03\x01\x00\x02\x02\x50"
HANDSHAKE_FAILURE = b"\x15\x03\x01\x00\x02\x02\x28"


async def greet(handler):
    """Serve a handler, and probe it once."""
    async with serving(handler) as port:
        return await (await HelloConnection.open("127.0.0.1", port, FAST)).ask_once(5.0)


async def test_a_connection_is_completed_together_with_its_request():
    """Vault makes one handshake after the other, and waits 30 s for that of a host that has failed."""
    async with serving(once(UNRECOGNIZED_NAME)) as port:
        with await connect("127.0.0.1", port, dead_after=3.0, patience=5.0) as sock:
            assert sock.getsockopt(socket.IPPROTO_TCP, socket.TCP_DEFER_ACCEPT)


def test_the_alerts_have_the_same_names_in_openssl():
    for alert, name in ((UNRECOGNIZED_NAME, "UNRECOGNIZED_NAME"), (INTERNAL_ERROR, "INTERNAL_ERROR")):
        incoming, outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        client = ssl.create_default_context().wrap_bio(incoming, outgoing, server_hostname="n2")
        incoming.write(alert)
        with pytest.raises(ssl.SSLError) as error:
            client.do_handshake()
        assert str(error.value.reason).endswith(name)


async def test_only_a_client_hello_with_rafts_protocol_is_sent():
    node = always(UNRECOGNIZED_NAME)
    results = await probe(node, 3, prober=TlsProber)
    assert len({hello[11:43] for hello in node.requests}) == len(node.requests), "random numbers"
    for hello in node.requests:
        assert (hello[0], hello[5]) == (22, 1), "a handshake record, a ClientHello"
        assert len(hello) == 5 + int.from_bytes(hello[3:5]), "one record"
        assert hello.count(b"\x0fraft_storage_v1") == 1
        assert b"127.0.0.1" not in hello
        assert b"\x00\x17\x00\x41\x04" in hello, "a key share for P-256, which FIPS mode accepts"
    assert outcomes(results) == {Outcome.OK}
    assert {(each.kind, each.host_age, each.term, each.last_log_index) for each in results} == {
        (ProbeKind.TLS, 0.0, None, None)
    }
    assert all(0 < each.round_trip < 5 for each in results)


async def test_an_alert_in_pieces_is_read():
    async def slow(reader, writer):
        await reader.read(4000)
        for byte in UNRECOGNIZED_NAME:
            writer.write(bytes([byte]))
            await writer.drain()
            await asyncio.sleep(0)
        await reader.read()

    assert (await greet(slow)).number == SERVES_RAFT


@pytest.mark.parametrize(
    ("alert", "reason"),
    [
        (INTERNAL_ERROR, "sealed or not started"),
        (HANDSHAKE_FAILURE, "TLS alert 40: not the cluster port of Vault or OpenBao"),
    ],
)
async def test_another_alert_is_a_bad_answer_and_logged_once(alert, reason, caplog):
    caplog.set_level(logging.WARNING)
    async with serving(always(alert)) as port, probing(port, prober=TlsProber) as results:
        await until(lambda: len(results) >= 4)
    assert outcomes(results) == {Outcome.BAD_ANSWER}
    assert results[0].host_age == 0.0
    (record,) = caplog.records
    assert record.fields == {"peer": "n2", "address": f"127.0.0.1:{port}", "reason": reason}


async def test_the_reason_is_logged_again_after_a_good_answer(caplog):
    caplog.set_level(logging.WARNING)
    alerts = [INTERNAL_ERROR, INTERNAL_ERROR, UNRECOGNIZED_NAME, INTERNAL_ERROR, INTERNAL_ERROR]
    await probe(Script(*alerts, UNRECOGNIZED_NAME), 6, prober=TlsProber)
    assert len(caplog.records) == 2


@pytest.mark.parametrize(
    "data",
    [
        pytest.param(b"", id="nothing"),
        pytest.param(b"HTTP/1.1 400 Bad Request\r\n\r\n", id="another protocol"),
        pytest.param(b"\x15\x03\x01\x00\x02\x01\x70", id="a warning, after which a handshake goes on"),
        pytest.param(b"\x16\x03\x03\x00\x7a\x02", id="a server that takes anybody"),
    ],
)
async def test_any_data_except_an_alert_is_a_bad_answer(data):
    with pytest.raises(WireError):
        await greet(once(data))
    assert outcomes(await probe(once(data), 3, prober=TlsProber)) == {Outcome.BAD_ANSWER}


async def test_a_server_that_accepts_the_handshake_is_a_bad_answer():
    with pytest.raises(WireError, match="expected a TLS alert, got a byte 22"):
        await greet(Front(always(b""), context=server_context()))


async def test_the_command_probes_a_cluster_port():
    async with serving(always(UNRECOGNIZED_NAME)) as port:
        code, output = await command(port, "--port", "vault")
        assert (code, output.splitlines()[0]) == (0, "the process runs and serves Raft")
        code, output = await command(port, "--port", "vault", "--json")
        facts = json.loads(output)
        assert facts.pop("round_trip_seconds") > 0
        assert (code, facts) == (0, {"alert": 112})
        assert (await command(port, "--port", "vault", "--tls"))[0] == 2
    async with serving(always(INTERNAL_ERROR)) as port:
        code, output = await command(port, "--port", "vault")
    assert (code, output.strip()) == (1, f"raft-exporter: 127.0.0.1:{port}: sealed or not started")


@pytest.fixture
def openbao(tmp_path):
    """Return one of two OpenBao servers."""
    find("bao")
    cluster = OpenBaoCluster(tmp_path, size=2)
    try:
        cluster.start()
        yield cluster.nodes["n1"]
    finally:
        cluster.stop()


async def test_a_real_openbao_is_detected_as_running_frozen_and_sealed(openbao):
    def sealed():
        with suppress(DemoError):
            seal(openbao)
            return True
        return False

    async def until_told(outcome):
        begun = len(results)
        await until(lambda: outcome in outcomes(results[begun:]))

    lines = openbao.log.read_text().count("\n")
    host, port = parse_address(openbao.address)
    timing = Timing(interval=0.05, timeout=0.5, retry=0.05)
    async with probing(port, timing, prober=TlsProber, host=host) as results:
        await until(lambda: [each.outcome for each in results].count(Outcome.OK) >= 20)
        assert outcomes(results) <= {Outcome.OK, Outcome.TIMEOUT}, "a busy machine can cause timeouts"
        assert openbao.log.read_text().count("\n") == lines, "the node logs nothing"
        openbao.freeze()
        await until_told(Outcome.TIMEOUT)
        assert results[-1].host_age is not None
        openbao.thaw()
        await until_told(Outcome.OK)
        # It may have lost its leadership, and refuses until there is a leader.
        await asyncio.to_thread(until_answer, "n1 is sealed", sealed)
        await until_told(Outcome.REFUSED)
        closed = len(results)
        await until(lambda: len(results) >= closed + 3)
        assert outcomes(results[closed:]) == {Outcome.REFUSED}
