"""Probes do not affect the nodes (docs/development/hashicorp-raft.md)."""

import asyncio
import contextlib
import re
import select
import socket
import time

import msgpack
import pytest
from msgspec.structs import replace

from lab.home import QUICK
from lab.raftnodes.answers import observations_of
from lab.raftnodes.cluster import Settings
from raft_exporter.cluster.evidence import Outcome
from raft_exporter.demo.cluster import until
from raft_exporter.sources.probe.raft_probe import RaftConnection, RaftProber
from raft_exporter.sources.probe.timing import Timing
from raft_exporter.sources.probe.wire import PROBE
from tests import waiting
from tests.integration.scrape import PATIENCE, scrape, until_healthy
from tests.integration.standalone_sidecar import StandaloneSidecar

pytestmark = pytest.mark.lab

PROBES = 2_000
DEBUG = replace(QUICK, node_log_level="DEBUG")
PATIENT = replace(DEBUG, transport_timeout="60s")
"""The timeout is longer than a test, so that the nodes keep their connections to a stalled node."""


def warnings_and_errors(node):
    """Return the WARN and ERROR lines in the log of a node."""
    return re.findall(r".*\[(?:WARN|ERROR)\].*", node.log.read_text())


def accepted_connections(node):
    """Return the number of accepted connections in the log of a node."""
    return node.log.read_text().count("transport: accepted connection")


def usage(node):
    """Return the number of goroutines and file descriptors of a node. They include those of this request."""
    answer = node.call("GET", "/debug")
    return {"goroutines": answer["goroutines"], "fds": answer["fds"]}


def until_usage(node, expected):
    """Wait until a node uses this number of goroutines and file descriptors."""
    until(f"{node.id} uses {expected}", lambda: usage(node) == expected, PATIENCE)


def settled_usage(node):
    """Return the usage of a node when it has been constant for twenty requests."""
    samples = []

    def constant_usage():
        samples.append(usage(node))
        return samples[-1] if samples[-20:] == [samples[-1]] * 20 else None

    return until(f"{node.id} uses a constant number of resources", constant_usage, PATIENCE)


def with_connections(usage, connections):
    """Return the expected usage with more connections. Each one uses a descriptor and a goroutine."""
    return {key: value + connections for key, value in usage.items()}


def state(node):
    """Return the Stats() of a node without the last contact with the leader."""
    stats = node.call("GET", "/stats")
    return {key: value for key, value in stats.items() if key != "last_contact"}


def last_contact(node):
    """Return the seconds since the last contact of a follower with the leader, from its Stats()."""
    stats = node.call("GET", "/stats")
    number, unit = re.fullmatch(r"([\d.]+)(µs|ms|s)", stats["last_contact"]).groups()
    return float(number) * {"µs": 1e-6, "ms": 1e-3, "s": 1}[unit]


def start_nodes(home, settings):
    """Start nodes without sidecars, and wait until all have applied the same entries."""
    cluster = home.nodes(settings)

    def all_applied():
        stats = [node.ask("/stats") or {} for node in cluster.nodes.values()]
        indices = {
            one.get(key) for one in stats for key in ("applied_index", "commit_index", "last_log_index")
        }
        # The leader writes its address as entry 3. There are no further writes.
        return indices == {"3"}

    until("all nodes have applied all entries", all_applied, PATIENCE)
    return cluster


def address(node):
    host, _, port = node.address.partition(":")
    return host, int(port)


def stall(cluster, victim):
    """Stall the disk of a follower, so that its main loop hangs."""
    victim.fault("log", "stall")
    assert cluster.leader().put("key", "value")


async def send_probes(nodes, times, stack):
    """Probe each node ``times`` times on one connection. ``stack`` closes the connections."""

    async def ask(node):
        connection = await RaftConnection.open(*address(node), Timing.of(1.0, None, None))
        stack.push_async_callback(connection.close, PATIENCE)
        for _ in range(times):
            reply = await connection.ask()
            assert (reply.answer.id, reply.answer.error) == (node.id, "")

    await asyncio.gather(*(ask(node) for node in nodes))


async def test_two_thousand_probes_do_not_affect_the_nodes(home, raftnodes):
    nodes = list(start_nodes(home, replace(Settings(), node_log_level="DEBUG")).nodes.values())
    used = [settled_usage(node) for node in nodes]
    warnings = [warnings_and_errors(node) for node in nodes]
    observations = [observations_of(node) for node in nodes]
    connected = [accepted_connections(node) for node in nodes]
    states = [state(node) for node in nodes]

    async with contextlib.AsyncExitStack() as stack:
        await send_probes(nodes, PROBES, stack)
        assert [state(node) for node in nodes] == states
        assert all(last_contact(node) < 1 for node in nodes if state(node)["state"] == "Follower")
        for node, before in zip(nodes, used, strict=True):
            until_usage(node, with_connections(before, 1))

    for node, before in zip(nodes, used, strict=True):
        until_usage(node, before)
    assert [state(node) for node in nodes] == states
    assert [observations_of(node) for node in nodes] == observations
    assert [warnings_and_errors(node) for node in nodes] == warnings
    assert [accepted_connections(node) for node in nodes] == [count + 1 for count in connected]


async def test_the_prober_uses_one_connection_to_a_stalled_node_and_waits_for_its_answer(home, raftnodes):
    cluster = start_nodes(home, PATIENT)
    victim = cluster.followers()[0]
    stall(cluster, victim)
    used = settled_usage(victim)
    connected = accepted_connections(victim)
    results = []
    prober = RaftProber(victim.id, address(victim), Timing.of(0.5, None, None), results.append)
    task = asyncio.create_task(prober.run())

    async def until_results(outcome, count):
        await waiting.until(lambda: [one.outcome for one in results].count(outcome) >= count, PATIENCE)

    began = time.monotonic()
    await until_results(Outcome.TIMEOUT, 1)
    until_usage(victim, with_connections(used, 1))
    await until_results(Outcome.TIMEOUT, 21)
    waited = time.monotonic() - began
    assert waited >= 5
    until_usage(victim, with_connections(used, 1))

    victim.fault("log", "release")
    await until_results(Outcome.OK, 2)
    first = next(result for result in results if result.outcome is Outcome.OK)
    assert first.round_trip is not None
    assert first.round_trip >= 5  # the node answers the first probe
    assert accepted_connections(victim) == connected + 1
    task.cancel()
    await asyncio.wait([task])
    until_usage(victim, used)
    assert not [line for line in warnings_and_errors(victim) if "[ERROR]" in line]


def test_sidecars_open_no_new_connections_to_a_stalled_node(home, raftnodes):
    cluster = home.cluster(PATIENT)
    until_healthy(cluster)
    victim = cluster.followers()[0]
    used = settled_usage(victim)
    connected = accepted_connections(victim)

    def timeouts():
        return [
            scrape(sidecar).value(
                "raft_peer_probe_failures_total", peer=victim.id, probe="raft", reason="timeout"
            )
            for sidecar in cluster.sidecars.values()
        ]

    stall(cluster, victim)
    peak = dict(used)

    def all_timed_out():
        now = usage(victim)
        for key, value in now.items():
            peak[key] = max(peak[key], value)
        return min(timeouts()) >= 20  # five seconds: a timeout is half of a HeartbeatTimeout

    until("each sidecar has counted twenty timeouts", all_timed_out, PATIENCE)
    assert peak["fds"] <= used["fds"] + 1  # requests of this test can overlap
    until("no additional descriptors are open", lambda: usage(victim)["fds"] <= used["fds"], PATIENCE)
    victim.fault("log", "release")
    until_healthy(cluster)
    assert accepted_connections(victim) == connected
    assert not [line for line in warnings_and_errors(victim) if "[ERROR]" in line]


def test_a_sidecar_stops_and_causes_no_error_in_the_nodes(home, raftnodes):
    cluster = home.cluster(DEBUG)
    until_healthy(cluster)
    nodes = list(cluster.nodes.values())
    warnings = [warnings_and_errors(node) for node in nodes]
    sidecar = cluster.sidecars[cluster.leader().id]

    used = [settled_usage(node)["fds"] for node in nodes]
    assert sidecar.stop(PATIENCE) == 0
    until(
        "all nodes have closed the connection",
        lambda: all(usage(node)["fds"] < fds for node, fds in zip(nodes, used, strict=True)),
        PATIENCE,
    )
    sidecar.start()
    until_healthy(cluster)
    assert [warnings_and_errors(node) for node in nodes] == warnings


@contextlib.contextmanager
def probed_port(home):
    """Yield a sidecar, a port that it probes, and its connection, whose first probe has been read."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.settimeout(PATIENCE)
        peer = f"n2=127.0.0.1:{listener.getsockname()[1]}"
        sidecar = home.run(
            StandaloneSidecar(home.path, "--id", "n1", "--peer", peer, "--heartbeat-timeout", "300ms")
        )
        connection, _ = listener.accept()
        with connection:
            connection.settimeout(PATIENCE)
            assert connection.recv(len(PROBE), socket.MSG_WAITALL) == PROBE
            yield sidecar, listener, connection


def wait_for_ten_timeouts(sidecar):
    def timeouts():
        labels = {"peer": "n2", "probe": "raft", "reason": "timeout"}
        rows = sidecar.until_ready().rows("raft_peer_probe_failures_total", **labels)
        return sum(each.value for each in rows)

    until("the sidecar has counted ten timeouts", lambda: timeouts() >= 10, PATIENCE)


def test_a_sidecar_sends_only_probes_and_one_at_a_time(home):
    answer = b"\xa0" + msgpack.packb({"ID": b"n2", "Term": 3, "LastLog": 7}, use_bin_type=False)
    with probed_port(home) as (sidecar, listener, connection):
        for _ in range(5):
            connection.sendall(answer)
            assert connection.recv(4096) == PROBE
        wait_for_ten_timeouts(sidecar)
        assert not select.select([connection, listener], [], [], 0)[0]  # no second probe or connection
        connection.sendall(answer)
        assert connection.recv(4096) == PROBE
        connection.sendall(answer)
        assert sidecar.stop() == 0
        rest = b"".join(iter(lambda: connection.recv(4096), b""))
        assert rest in {b"", PROBE}
        assert not select.select([listener], [], [], 0)[0]


def test_a_port_that_has_never_answered_gets_one_probe_and_the_end_of_the_input(home):
    with probed_port(home) as (sidecar, listener, connection):
        wait_for_ten_timeouts(sidecar)
        assert connection.recv(4096) == b""
        assert not select.select([listener], [], [], 0)[0]
