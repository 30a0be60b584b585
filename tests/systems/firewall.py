"""Faults of the network between the servers. They need a network namespace of their own."""

import os
import shutil
import socket
import subprocess
from contextlib import ExitStack, contextmanager

SERVERS_GROUP = "64000"
FROM_SERVERS = f"-m owner --gid-owner {SERVERS_GROUP}"
WITH_ENTRIES = "-m length --length 1000:"
"""Heartbeats and probes are smaller."""
RESET = "REJECT --reject-with tcp-reset"
"""If large packets are only dropped, TCP still delivers some entries."""


def why_no_firewall():
    """Return why the tests may not change the network, empty if they may."""
    if os.geteuid() or not shutil.which("iptables") or [name for _, name in socket.if_nameindex()] != ["lo"]:
        return "needs root, iptables and a network of its own: unshare --net sh -c 'ip link set lo up; ...'"
    return ""


@contextmanager
def filtered(servers, port, packets="", action="DROP"):
    """Drop these packets to a port of the servers."""
    with ExitStack() as stack:
        for server in servers:
            rule = f"OUTPUT -p tcp -d {server.host} --dport {port} {packets} -j {action}"
            _run(f"iptables -A {rule}")
            stack.callback(_run, f"iptables -D {rule}")
        yield


@contextmanager
def slow_entries(servers, kilobytes_per_second):
    """Limit the rate at which log entries reach these servers."""
    _run("tc qdisc add dev lo root handle 1: htb")
    try:
        _run(f"tc class add dev lo parent 1: classid 1:1 htb rate {kilobytes_per_second}kbps")
        with filtered(servers, servers[0].raft_port, WITH_ENTRIES, "CLASSIFY --set-class 1:1"):
            yield
    finally:
        _run("tc qdisc del dev lo root")


def _run(command):
    subprocess.run(command.split(), check=True)
