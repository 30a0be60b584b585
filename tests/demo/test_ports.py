"""Processes that run side by side get different ports."""

import socket
import subprocess
import sys
from contextlib import ExitStack

import pytest

from raft_exporter.demo.ports import free_ports
from raft_exporter.runtime.errors import DemoError

TAKE_PORTS = "from raft_exporter.demo.ports import *; print(*free_ports(400), flush=True); input()"


def test_no_process_gets_a_port_that_another_one_has_not_bound_yet():
    taken = free_ports(200)
    with ExitStack() as stack:
        for _ in range(2):
            pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
            process = stack.enter_context(subprocess.Popen([sys.executable, "-c", TAKE_PORTS], **pipes))
            stack.callback(process.communicate, b"\n")
            taken += map(int, process.stdout.readline().split())
    assert len(set(taken)) == 1000


def test_a_port_in_use_is_skipped_when_its_turn_comes_again():
    (port,) = free_ports(1)
    with socket.create_server(("127.0.0.1", port)):
        assert port not in [each for _ in range(1000) for each in free_ports(1)]


def test_more_ports_than_a_process_has_are_an_error():
    with pytest.raises(DemoError, match="expected 500 free ports"):
        free_ports(500)
