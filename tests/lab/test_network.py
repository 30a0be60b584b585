"""Tests of the faults of the bridge."""

import socket
from contextlib import ExitStack, suppress

import pytest

from lab.network import Network, inside
from lab.programs import find

pytestmark = pytest.mark.lab
PORT = 7000


@pytest.fixture
def bridge():
    find("iptables")
    with Network() as bridge:
        assert [bridge.add_host(), bridge.add_host()] == [1, 2]
        yield bridge


@pytest.fixture
def server(bridge):
    """Listen on host 2."""
    with inside(bridge.namespace(2)), socket.create_server((bridge.address(2), PORT)) as server:
        yield server


def connect(bridge, namespace, timeout):
    with inside(namespace):
        return socket.create_connection((bridge.address(2), PORT), timeout)


def reaches(bridge, namespace, timeout=10.0):
    with suppress(OSError), connect(bridge, namespace, timeout):
        return True
    return False


def test_a_cut_link_does_not_affect_the_outside(bridge, server):
    with bridge.cut([(1, 2)]):
        assert not reaches(bridge, bridge.namespace(1), timeout=0.4)
        assert reaches(bridge, bridge.outside)
    assert reaches(bridge, bridge.namespace(1))


def test_a_disconnected_host_does_not_answer(bridge, server):
    bridge.set_connected(2, connected=False)
    assert not reaches(bridge, bridge.outside, timeout=0.4)
    bridge.set_connected(2, connected=True)
    assert reaches(bridge, bridge.outside)


@pytest.mark.parametrize(("port", "arrives"), [(PORT, False), (PORT + 1, True)])
def test_a_slow_link_delays_only_its_port(bridge, server, port, arrives):
    size = 30_000
    with ExitStack() as stack, bridge.slow(2, port, kilobits_per_second=1):
        near = stack.enter_context(connect(bridge, bridge.namespace(1), 10.0))
        far = stack.enter_context(server.accept()[0])
        far.settimeout(2.0)
        near.sendall(bytes(size))
        with suppress(TimeoutError):
            while size:
                size -= len(far.recv(size))
    assert (size == 0) is arrives
