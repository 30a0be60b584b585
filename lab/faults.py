"""The faults of the lab. Each is a context: the fault lasts while it is open.

``disk`` has the faults of disks, and ``network`` the filters that the faults of connections use.
"""

import os
import signal
import subprocess
import sys
import threading
from contextlib import ExitStack, contextmanager, suppress
from itertools import permutations

from lab.programs import ENDS_WITH_PARENT, find
from lab.raftnodes import switch
from raft_exporter.demo.cluster import Process, until

SERVERS_GROUP = "64000"
"""A server on a host of its own runs in this group, so that a firewall can tell it from its sidecar."""
FROM_SERVERS = f"-m owner --gid-owner {SERVERS_GROUP}"
WITH_ENTRIES = "-m length --length 1000:"
"""Heartbeats and probes are smaller."""
RESET = "REJECT --reject-with tcp-reset"
"""If large packets are only dropped, TCP still delivers some entries."""


@contextmanager
def killed(*processes):
    """Send SIGKILL. The caller starts the processes again."""
    for process in processes:
        process.kill()
    yield


@contextmanager
def frozen(process):
    """Send SIGSTOP. The kernel still accepts connections for the process."""
    process.freeze()
    try:
        yield
    finally:
        if process.running:
            process.thaw()


@contextmanager
def throttled(*processes, runs=0.1, pauses=0.2):
    """Let processes run for only so many seconds between pauses."""
    ended, pids = threading.Event(), [process.pid for process in processes]

    def send(number):
        for pid in pids:
            with suppress(ProcessLookupError):
                os.kill(pid, number)

    def throttle():
        while not ended.wait(runs):
            send(signal.SIGSTOP)
            ended.wait(pauses)
            send(signal.SIGCONT)

    thread = threading.Thread(target=throttle)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()


@contextmanager
def powered_off(cluster, server):
    """End the host of a server. The caller repairs the cluster."""
    cluster.power_off(server)
    yield


def seal(server):
    """Seal a server. It stops Raft, but its process continues."""
    server.call("PUT", "/v1/sys/seal")


@contextmanager
def sealed(server):
    """Seal a server. The caller unseals it."""
    seal(server)
    yield


@contextmanager
def token_expiring(cluster):
    """Give the sidecars a token for a minute. Consul and Nomad allow no shorter time."""
    cluster.write_token(61)
    try:
        yield
    finally:
        cluster.write_token()


@contextmanager
def token_revoked(cluster):
    """Revoke the token of the sidecars."""
    cluster.leader().revoke_token(cluster.token())
    try:
        yield
    finally:
        cluster.write_token()


@contextmanager
def stalled_log(node):
    """Let the log store of a raftnode hang. It notices that at its next write."""
    node.fault("log", "stall")
    try:
        yield
    finally:
        node.fault("log", "release")


@contextmanager
def stalled_leader(node):
    """Let the log store of a leading raftnode hang, and one write with it."""
    write = threading.Thread(target=node.put, args=("stalled", "value"))
    with stalled_log(node):
        write.start()
        yield
    write.join()


@contextmanager
def failing_snapshots(server):
    """Make the folder of the snapshots immutable."""
    (folder,) = server.data.rglob("*snapshots")
    subprocess.run(["chattr", "+i", folder], check=True)
    try:
        yield
    finally:
        subprocess.run(["chattr", "-i", folder], check=True)


@contextmanager
def slow_disk(server, seconds):
    """Delay each fsync of a server by some seconds. A write needs several of them."""
    calls = "fsync,fdatasync"
    delay = ["-e", f"trace={calls}", "-e", f"inject={calls}:delay_exit={round(seconds * 1e6)}"]
    command = [*ENDS_WITH_PARENT, find("strace"), "-f", "-qq", "-o", os.devnull, *delay, f"-p{server.pid}"]
    tracer = Process("strace", command, server.home / "strace.log")
    tracer.start()
    try:
        yield
    finally:
        tracer.stop()


@contextmanager
def probes_rate_limited(cluster):
    """Let a quota of Vault or OpenBao refuse the write probes, and no other request."""
    path = "/v1/sys/quotas/rate-limit/probes"
    cluster.leader().call("POST", path, {"path": "cubbyhole/raft-exporter*", "rate": 1, "interval": "1h"})
    try:
        yield
    finally:
        cluster.leader().call("DELETE", path)


@contextmanager
def together(*faults):
    """Cause several faults."""
    with ExitStack() as stack:
        for fault in faults:
            stack.enter_context(fault)
        yield


def firewall(cluster, server, *rules):
    """Add rules of iptables on the host of a server."""
    return together(*(cluster.network.filtered(server.number, rule) for rule in rules))


def cut_between(cluster, servers, others, packets=""):
    """Drop the packets between these servers and the others, in both directions."""
    pairs = [(one.number, other.number) for one in servers for other in others if one is not other]
    return cluster.network.cut([*pairs, *((other, one) for one, other in pairs)], packets)


def isolated(cluster, server, packets=""):
    """Drop the packets between a server and all other ones."""
    return cut_between(cluster, [server], [*cluster.servers, *cluster.bystanders], packets)


def closed_ports(cluster, server, *ports, action=RESET):
    """Reject or drop the connections between a server and the other servers, on these ports."""
    others = ",".join(each.host for each in cluster.servers if each is not server)
    ways = (f"INPUT -s {others}", f"OUTPUT -d {others}")
    rules = [f"{way} -p tcp --dport {port} -j {action}" for way in ways for port in ports]
    return firewall(cluster, server, *rules)


def hung_api(cluster, server):
    """Drop the requests to the API of a server."""
    return firewall(cluster, server, f"INPUT -p tcp --dport {server.api_port} -j DROP")


def raft_ports_cut(cluster, only=None):
    """The servers do not reach each other's Raft port, but the sidecars do. It can affect ``only`` one."""

    def rule(source):
        """One rule for each host, so that all links of a large cluster break at almost the same time."""
        hosts = ",".join(to.host for to in cluster.servers if to is not source and only in {None, source, to})
        return f"OUTPUT -p tcp -d {hosts} --dport {source.raft_port} {FROM_SERVERS} -j DROP"

    return together(*(firewall(cluster, source, rule(source)) for source in cluster.servers))


@contextmanager
def entries_lost(cluster, *servers, action=RESET):
    """Reset the connections that carry log entries to these servers, or drop their long packets."""
    leader = cluster.leader()
    rule = f"INPUT -p tcp --dport {leader.raft_port} {WITH_ENTRIES} -j {action}"
    with together(*(firewall(cluster, server, rule) for server in servers)):
        leader.put("long", "x" * 5000)
        yield


def slow_entries(cluster, *servers, kilobits_per_second):
    """Limit the rate at which log entries and snapshots reach these servers."""
    slow = cluster.network.slow
    return together(*(slow(server.number, server.raft_port, kilobits_per_second) for server in servers))


@contextmanager
def slow_links(cluster):
    """Yield a function that delays all frames between the servers by some seconds. It needs no netem."""
    network, control = cluster.network, cluster.home / "switch.sock"
    links = list(permutations([server.number for server in cluster.servers], 2))
    control.unlink(missing_ok=True)
    script = [sys.executable, switch.__file__, str(control), "0", *network.ports()]
    command = [find("ip"), "netns", "exec", network.outside, *ENDS_WITH_PARENT, *script]
    process = Process("switch", command, cluster.home / "switch.log")
    process.start()
    try:
        until("the switch listens", control.is_socket)
        with network.unbridged():
            yield lambda seconds: switch.send_command(control, {}, dict.fromkeys(links, seconds))
    finally:
        process.stop()
