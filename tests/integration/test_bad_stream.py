"""Invalid input on the observer socket is counted and skipped. It never stops the sidecar."""

import random
import socket
import threading
import time
from contextlib import contextmanager, suppress

import pytest

from raft_exporter.demo.cluster import until
from raft_exporter.demo.ports import free_ports
from raft_exporter.sources.observer.stream import MAX_LINE
from raft_exporter.sources.raft_stats import MAX_SERVERS
from tests.integration.kernel import descriptors, memory
from tests.integration.observer_lines import hello, line, observation
from tests.integration.scrape import PATIENCE, scrape
from tests.integration.standalone_sidecar import StandaloneSidecar

FLOOD = 500_000
"""Number of lines. A sidecar reads about 100,000 lines per second."""

UNKNOWN_PEER = "unknown-peer"


class Target(StandaloneSidecar):
    """A sidecar that accepts observers on a Unix socket and a TCP port. Its two members do not run."""

    def __init__(self, home):
        self._tcp, own, other = free_ports(3)
        members = "--id", "n1", "--raft", f"127.0.0.1:{own}", "--peer", f"n2=127.0.0.1:{other}"
        super().__init__(home, *members, "--observer", f"tcp:127.0.0.1:{self._tcp}")

    def start(self):
        super().start()
        self.until_ready()

    def connect(self, transport):
        """Open a connection to the observer socket."""
        if transport == "tcp":
            return socket.create_connection(("127.0.0.1", self._tcp), PATIENCE)
        sock = socket.socket(socket.AF_UNIX)
        sock.settimeout(PATIENCE)
        sock.connect(str(self.observer))
        return sock


@pytest.fixture(scope="module")
def target(module_home):
    return module_home.run(Target(module_home.path))


@pytest.fixture(params=["unix", "tcp"])
def stream(request, target):
    """A connection to the observer socket, over each transport."""
    with target.connect(request.param) as sock:
        yield sock


def configuration(count):
    servers = [
        {"id": f"{UNKNOWN_PEER}{i}", "address": "127.0.0.1:1", "suffrage": "Voter"} for i in range(count)
    ]
    return line(type="configuration", age_ms=0, index=9, servers=servers)


def heartbeats(count=1, age=0, buckets=15, peer="n2"):
    entry = {"peer": peer, "count": count, "last_age_ms": age, "sum_ms": 1, "buckets": [0] * buckets}
    return line(type="heartbeats", age_ms=0, peers=[entry])


def counts(metrics):
    """Return the rejected lines by reason, and the accepted ``peer`` observations as "accepted"."""
    rejected = metrics.by("reason", "raft_exporter_rejected_total", source="observer")
    return rejected | {"accepted": metrics.value("raft_exporter_observations_total", kind="peer")}


@contextmanager
def expect_counts(target, **increases):
    """Check that the code inside increases exactly these counts."""
    before = counts(scrape(target))
    yield
    expected = {name: value + increases.get(name, 0) for name, value in before.items()}
    until(f"the counts increase by {increases}", lambda: counts(scrape(target)) == expected, PATIENCE)
    assert UNKNOWN_PEER not in scrape(target).text


def closed(sock):
    """Return whether the sidecar closes the connection before the timeout of the socket."""
    try:
        return sock.recv(1) == b""
    except ConnectionResetError:
        return True


def stats(**stats):
    return line(type="stats", age_ms=0, stats=stats)


BAD_LINES = {
    "not JSON": (b"GET /metrics HTTP/1.1\n", "malformed"),
    "not an object": (b"[1, 2]\n", "invalid"),
    "no type": (b'{"age_ms": 0}\n', "invalid"),
    "unknown type": (line(type="gossip", age_ms=0), "unknown_type"),
    "deeply nested": (b'{"type":"stats","age_ms":0,"stats":' + b"[" * 200_000 + b"\n", "invalid"),
    "deeply nested and closed": (
        b'{"type":"stats","x":' + b"[" * 90_000 + b"]" * 90_000 + b"}\n",
        "invalid",
    ),
    "invalid UTF-8 in the type": (b'{"type":"\xff"}\n', "malformed"),
    "invalid UTF-8 in a value": (b'{"type":"stats","age_ms":0,"stats":{"state":"\xc3("}}\n', "malformed"),
    "invalid UTF-8 in a key": (b'{"type":"stats","age_ms":0,"stats":{"\xff":"1"}}\n', "invalid"),
    "half a surrogate pair": (hello(node_id="x").replace(b'"x"', b'"\\ud800"'), "malformed"),
    "NaN": (b'{"type":"dropped","age_ms":0,"count":NaN}\n', "malformed"),
    "a negative count": (line(type="dropped", age_ms=0, count=-1), "invalid"),
    "a count beyond 64 bits": (line(type="dropped", age_ms=0, count=2**64), "invalid"),
    "a count of a thousand digits": (line(type="dropped", age_ms=0, count=10**1000), "invalid"),
    "a negative age": (heartbeats(age=-1), "invalid"),
    "a number beyond a double": (
        heartbeats(age=0).replace(b'"last_age_ms": 0', b'"last_age_ms": 1e999'),
        "invalid",
    ),
    "too few buckets": (heartbeats(buckets=3), "invalid"),
    "a term that is not a number": (stats(term="NaN"), "invalid"),
    "a term of a thousand digits": (stats(term="9" * 1000), "invalid"),
    "a last contact that is not a duration": (stats(last_contact="-1s"), "invalid"),
    "too many servers": (configuration(MAX_SERVERS + 1), "too_many_servers"),
    "a configuration over the limit of a line": (configuration(10_000), "oversized"),
    "a line over the limit": (b"x" * MAX_LINE + b"\n", "oversized"),
    "a hello without an id": (hello(node_id=""), "invalid"),
    "a hello with a timeout of 0": (hello(heartbeat_timeout_ms=0), "invalid"),
}


@pytest.mark.parametrize("name", BAD_LINES)
def test_an_invalid_line_is_counted_and_the_next_one_is_accepted(target, stream, name):
    bad, reason = BAD_LINES[name]
    with expect_counts(target, **{reason: 2, "accepted": 3}):
        stream.sendall(hello() + observation("peer") + bad + observation("peer") + bad + observation("peer"))


def test_every_line_of_random_bytes_is_counted(target, stream):
    noise = random.Random(20_000).randbytes(1 << 20)
    *lines, rest = noise.split(b"\n")
    invalid = sum(bool(line) for line in lines)
    assert invalid > 3000
    assert rest
    before = counts(scrape(target))

    def all_counted():
        metrics = counts(scrape(target))
        change = {name: metrics[name] - before[name] for name in metrics}
        return change["malformed"] + change["invalid"] == invalid and change["truncated"] == 1

    stream.sendall(noise)
    stream.close()
    until("all lines are counted", all_counted, PATIENCE)


def test_an_incomplete_last_line_is_counted(target, stream):
    with expect_counts(target, truncated=1, accepted=1):
        stream.sendall(hello() + observation("peer") + hello()[:40])
        stream.close()


def test_messages_before_the_hello_are_rejected(target, stream):
    with expect_counts(target, no_hello=2, accepted=1):
        stream.sendall(heartbeats() + observation("peer") + hello() + observation("peer"))


@pytest.mark.parametrize("transport", ["unix", "tcp"])
def test_an_unsupported_version_closes_the_connection_and_is_logged_once(target, transport):
    with target.connect("unix") as good, expect_counts(target, accepted=1):
        good.sendall(hello() + observation("peer"))
    message = "expected stream version 1, got 2"
    before = target.log.read_text().count(message)
    with expect_counts(target, unsupported_version=2), target.connect(transport) as stream:
        stream.sendall(hello(stream_version=2) + observation("peer"))
        assert closed(stream)
        with target.connect("unix") as again:
            again.sendall(hello(stream_version=2))
            assert closed(again)
    assert target.log.read_text().count(message) == before + 1


def test_unknown_peers_create_no_time_series(target, stream):
    with expect_counts(target, accepted=1):
        stream.sendall(
            hello()
            + heartbeats(peer=UNKNOWN_PEER)
            + observation("failed_heartbeat", peer=UNKNOWN_PEER)
            + observation(UNKNOWN_PEER)
            + observation("peer", peer=UNKNOWN_PEER)
        )


def test_the_largest_valid_numbers_are_accepted(target, stream):
    with expect_counts(target, accepted=1):
        stream.sendall(
            hello()
            + heartbeats(count=2**63 - 1, age=1e12)
            + stats(
                state="Follower",
                term="9" * 19,
                last_log_index="9" * 19,
                commit_index="0",
                last_contact="9" * 30 + "h",
            )
            + observation("peer")
        )
    assert scrape(target).value("raft_node_commit_index") == 0


@pytest.mark.parametrize("timeout_ms", [5, 600_000])
def test_members_are_still_probed_after_an_extreme_heartbeat_timeout(target, stream, timeout_ms):
    def configuration_with(peer):
        servers = [{"id": each, "address": "127.0.0.1:1", "suffrage": "Voter"} for each in ("n1", "n2", peer)]
        # Without a leader, the members do not change.
        leads = line(type="stats", age_ms=0, leader_id="n1", stats={"state": "Leader", "term": "1"})
        return leads + line(type="configuration", age_ms=0, index=1, servers=servers)

    def until_probed(peer):
        # The sidecar starts to probe a new member in the next evaluation.
        until(f"{peer} is a member", lambda: peer in scrape(target).states, PATIENCE)
        until(f"{peer} is probed", lambda: scrape(target).probes([peer])[peer] > 0, PATIENCE)

    for peer in ("n3", "n4", "n5"):
        stream.sendall(hello(heartbeat_timeout_ms=timeout_ms) + configuration_with(peer))
        until_probed(peer)
    stream.sendall(hello() + configuration_with("n6"))
    until_probed("n6")
    assert set(scrape(target).states) == {"n1", "n2", "n6"}
    thresholds = scrape(target).by("threshold", "raft_exporter_threshold_seconds")
    assert thresholds["heartbeat_timeout"] == 1


def test_a_second_connection_of_the_same_node_replaces_the_first(target, stream):
    with expect_counts(target, accepted=2):
        stream.sendall(hello() + observation("peer"))
        until(
            "the observer is connected",
            lambda: scrape(target).value("raft_exporter_source_up", source="observer") == 1,
            PATIENCE,
        )
        with target.connect("tcp") as second:
            second.sendall(hello() + observation("peer"))
            assert closed(stream)


@pytest.mark.parametrize("transport", ["unix", "tcp"])
@pytest.mark.part("other")
def test_a_flood_of_lines_is_counted_with_bounded_memory_and_does_not_block_scrapes(home, transport):
    target = home.run(Target(home.path))
    chunk, expected = _flood_chunk()
    rounds = FLOOD // chunk.count(b"\n")
    for _ in range(5):
        scrape(target)
    at_rest = memory(target.pid)
    durations = []

    with target.connect(transport) as stream, _writing(stream, hello(), chunk, rounds) as running:
        while running():
            began = time.monotonic()
            metrics = scrape(target)
            durations.append(time.monotonic() - began)
            assert UNKNOWN_PEER not in metrics.text
            assert memory(target.pid) < 150
    assert len(durations) >= 5
    assert max(durations) < 5

    totals = {name: count * rounds for name, count in expected.items()}
    until("all lines are counted", lambda: _totals(scrape(target)) == totals, PATIENCE)
    peak = memory(target.pid, "VmHWM")
    assert peak < 150
    assert peak - at_rest < 50
    metrics = scrape(target)
    assert UNKNOWN_PEER not in metrics.text
    assert set(metrics.states) == {"n1", "n2"}
    assert len(target.log.read_text().splitlines()) < 50
    assert target.stop() == 0


def _flood_chunk():
    """Return a thousand lines of all kinds, and the counts that they increase."""
    kinds = [
        (b"\xff\xfe\x00 noise", "malformed"),
        (line(type="gossip", age_ms=0).strip(), "unknown_type"),
        (line(type="dropped", age_ms=0, count=-1).strip(), "invalid"),
        (observation("failed_heartbeat", peer=f"{UNKNOWN_PEER}1").strip(), "failed_heartbeat"),
        (observation("leader", leader_id="n2", leader_address="127.0.0.1:1").strip(), "leader"),
        (observation("leader", leader_id="", leader_address="").strip(), "leader"),
        (observation("state", state="Candidate").strip(), "state"),
        (heartbeats(peer=f"{UNKNOWN_PEER}2").strip(), ""),
        (line(type="dropped", age_ms=0, count=1).strip(), "dropped"),
        (hello().strip(), ""),
    ]
    lines = kinds * 100
    random.Random(7).shuffle(lines)
    expected = {}
    for _, name in lines:
        expected[name] = expected.get(name, 0) + 1
    expected.pop("")
    return b"".join(text + b"\n" for text, _ in lines), expected


def _totals(metrics):
    """Return all counts that the flood can increase and that are not 0."""
    totals = {
        **metrics.by("reason", "raft_exporter_rejected_total", source="observer"),
        **metrics.by("kind", "raft_exporter_observations_total"),
        "dropped": metrics.value("raft_exporter_observations_dropped_total"),
    }
    return {name: value for name, value in totals.items() if value}


@contextmanager
def _writing(stream, first, chunk, rounds):
    """Write in a thread. Yield a function that returns whether it still runs. An error fails the test."""
    errors = []

    def write():
        try:
            stream.sendall(first)
            for _ in range(rounds):
                stream.sendall(chunk)
        except OSError as error:
            errors.append(error)

    thread = threading.Thread(target=write)
    thread.start()
    try:
        yield thread.is_alive
    finally:
        if thread.is_alive():
            stream.shutdown(socket.SHUT_RDWR)
        thread.join()
    assert not errors, errors


@pytest.mark.slow
def test_many_short_connections_leak_no_descriptors(target):
    before = descriptors(target.pid)
    for number in range(200):
        # The sidecar closes the older of two connections. It can accept them in a different order.
        with target.connect("tcp" if number % 2 else "unix") as sock, suppress(ConnectionError):
            sock.sendall(hello()[: number % 60])
    until("the connections are closed", lambda: descriptors(target.pid) <= before + 2, PATIENCE)
    accepted = counts(scrape(target))["accepted"]

    def served():
        with suppress(ConnectionError), target.connect("unix") as sock:
            sock.sendall(hello() + observation("peer"))
        return counts(scrape(target))["accepted"] > accepted

    until("a new observer is served", served, PATIENCE)
