"""Tests of the simulated network: faults affect existing connections too."""

import socket
import subprocess
import time
from contextlib import ExitStack, closing, suppress

import pytest

from lab.network import NamespaceThread
from lab.raftnodes.switched_network import SwitchedNetwork

pytestmark = pytest.mark.lab


@pytest.fixture
def network(namespaces, tmp_path):
    with SwitchedNetwork(2, tmp_path, seed=1) as network:
        yield network


@pytest.fixture
def connection(network):
    """Return the ends of a TCP connection between hosts 1 and 2, with a receive timeout of 0.4 s."""
    with ExitStack() as stack:
        threads = {host: NamespaceThread(network.namespace(host)) for host in (1, 2)}
        for thread in threads.values():
            stack.callback(thread.close)
        server = stack.enter_context(threads[2].run(socket.create_server, (network.address(2), 7000)))
        near = stack.enter_context(threads[1].run(socket.create_connection, (network.address(2), 7000), 5.0))
        far = stack.enter_context(server.accept()[0])
        for end in (near, far):
            end.settimeout(0.4)
        yield near, far


def receives(source, target):
    source.sendall(b"x")
    try:
        return target.recv(100) != b""
    except TimeoutError:
        return False


def test_hosts_reach_each_other(connection):
    near, far = connection
    assert receives(near, far)
    assert receives(far, near)


def test_a_link_can_be_cut_in_one_direction(network, connection):
    near, far = connection
    network.drop([(1, 2)])
    assert receives(far, near)
    assert not receives(near, far)
    network.heal()
    far.settimeout(10)
    assert receives(near, far), "TCP did not resend the dropped data"


def test_frames_can_be_delayed(network, connection):
    near, far = connection
    network.set_faults({}, {(1, 2): 0.3}, {})
    far.settimeout(10)
    began = time.monotonic()
    assert receives(near, far)
    assert time.monotonic() - began >= 0.3


def test_a_rejected_port_resets_old_connections_and_refuses_new_ones(network, connection):
    near, _ = connection
    network.set_faults({}, {}, {2: 7000})
    near.settimeout(10)
    near.sendall(b"x")
    with pytest.raises(ConnectionResetError):
        near.recv(1)
    with closing(NamespaceThread(network.namespace(1))) as thread, pytest.raises(ConnectionRefusedError):
        thread.run(socket.create_connection, (network.address(2), 7000), 10.0)


def test_names_resolve_until_the_name_service_fails(network):
    def resolves():
        command = network.command(1, ["getent", "hosts", network.host_name(2)])
        return subprocess.run(command, capture_output=True, check=False).returncode == 0

    network.set_names(1, resolvable=True)
    assert resolves()
    network.set_names(1, resolvable=False)
    assert not resolves()


def test_the_configured_share_of_frames_is_dropped(network):
    with ExitStack() as stack:
        sockets = []
        for host in (1, 2):
            thread = NamespaceThread(network.namespace(host))
            stack.callback(thread.close)
            end = stack.enter_context(thread.run(socket.socket, socket.AF_INET, socket.SOCK_DGRAM))
            end.bind((network.address(host), 7000))
            end.settimeout(5)
            sockets.append(end)
        near, far = sockets
        near.sendto(b"x", far.getsockname())
        assert far.recv(1) == b"x"
        network.drop(network.links(), 0.3)
        far.settimeout(0.05)
        received = 0
        for _ in range(20):
            for _ in range(50):
                near.sendto(b"x", far.getsockname())
            with suppress(TimeoutError):
                while far.recv(1):
                    received += 1
        assert received / 1000 == pytest.approx(0.7, abs=0.07)
