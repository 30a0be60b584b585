"""The command ``probe``."""

import json
import socket

import msgpack
import pytest

from tests.cli.commands import failure, in_terminal, printed, run
from tests.cli.raft_ports import node, raft_port
from tests.serving import closed_port


def test_the_node_is_shown():
    with node("n2", "b:1") as where:
        assert printed("probe", where).splitlines()[:4] == [
            "id:             n2",
            "address:        b:1",
            "term:           3",
            "last log index: 7",
        ]
    with node("n2", "b:1") as where:
        facts = json.loads(printed("probe", where, "--json"))
    assert facts.pop("round_trip_seconds") > 0
    assert facts == {"error": "", "id": "n2", "address": "b:1", "term": 3, "last_log_index": 7}


def test_the_error_of_the_node_is_shown():
    with raft_port(msgpack.packb("no such version", use_bin_type=False) + b"\xc0") as where:
        result = run("probe", where)
    assert (result.exit_code, result.output) == (1, "error: no such version\n")


@pytest.mark.parametrize(("reply", "word"), [(b"HTTP/1.1 400\r\n", "got int"), (b"", "was closed")])
def test_another_service_is_a_one_line_error(reply, word):
    with raft_port(reply) as where:
        error = failure("probe", where)
    assert error.startswith(f"raft-exporter: {where}: not the answer of a hashicorp/raft node: ")
    assert error.endswith(word)


def test_a_closed_port_is_a_one_line_error():
    where = closed_port()
    assert failure("probe", where) == f"raft-exporter: {where}: Connection refused"


def test_a_long_error_fits_into_the_terminal():
    with raft_port(b"HTTP/1.1 400\r\n") as where:
        lines = in_terminal("probe", where, columns=80)
    assert lines[-1].endswith("got int")
    assert max(map(len, lines)) <= 80


def test_a_timeout_is_a_one_line_error():
    with socket.create_server(("127.0.0.1", 0)) as silent:
        where = f"127.0.0.1:{silent.getsockname()[1]}"
        error = failure(
            "probe", where, "--timeout", "2s"
        )  # the connection must succeed, also on a busy machine
    text = "accepts connections, but Raft does not answer within 2s: it may be stalled"
    assert error == f"raft-exporter: {where}: {text}. Some systems need --port"


@pytest.mark.parametrize("port", ["plain", "vault"])
def test_an_unreachable_host_suggests_no_other_protocol(port):
    with socket.create_server(("127.0.0.1", 0), backlog=0) as full, socket.socket() as waiting:
        waiting.connect(full.getsockname())  # the kernel drops all further connections, like a firewall
        where = f"127.0.0.1:{full.getsockname()[1]}"
        error = failure("probe", where, "--timeout", "20ms", "--port", port)
    assert error == f"raft-exporter: {where}: no connection within 20ms"
