"""Invalid and malicious packets."""

import random
import time
from collections import Counter

import pytest

from raft_exporter.cluster.evidence import (
    HeartbeatsAnswered,
    LeaderHeard,
    MainLoopWorked,
    NodeStatus,
    Role,
    RoleChanged,
    TelemetryHeard,
    Timed,
)
from raft_exporter.sources.telemetry import statsd
from raft_exporter.sources.telemetry.heartbeats import PEER_REASONS, SOURCE
from tests.sources.telemetry.captured import RAFT, packets
from tests.sources.telemetry.listener import Listener

MUTATIONS = 1_000_000
MEMBERS = ("n1", "n2", "n3")
ALLOWED = (HeartbeatsAnswered, LeaderHeard, MainLoopWorked, NodeStatus, RoleChanged, TelemetryHeard, Timed)
SPLICES = (
    b"raft.replication.heartbeat.",
    b"raft.state.leader:",
    b"|ms",
    b"|c",
    b":",
    b"\n",
    b".",
    b"|#peer_id:",
    b"NaN",
    b"-1",
    b"1e308",
    b"\x00",
    b"\xff\xfe",
    b"n9",
    b"9" * 20,
)


def seeds():
    """Return short packets with the relevant lines of the sinks."""
    wanted = (b"heartbeat", b"state.", b"saturation", b"processHeartbeat", b"lastContact")
    names = (f"{RAFT}leader-idle", f"{RAFT}follower-idle", "openbao-2.7.2-dogstatsd")
    lines = [
        line
        for name in names
        for _, packet in packets(name)
        for line in packet.splitlines(keepends=True)
        if any(each in line for each in wanted)
    ]
    lines += [b"vault.raft.state.%s:1.000000|c\n" % role for role in (b"leader", b"follower", b"candidate")]
    return [*lines, *(b"".join(lines[i : i + 4]) for i in range(0, len(lines), 16))]


def mutated(bits, packet):
    """Change a packet in one of four ways, depending on random bits."""
    at = (bits >> 16) % (len(packet) + 1)
    match bits & 3:
        case 0:
            return packet[:at]
        case 1:
            return packet[:at] + bytes([(bits >> 2) & 255]) + packet[at + 1 :]
        case 2:
            return packet[:at] + SPLICES[(bits >> 2) % len(SPLICES)] + packet[at:]
        case _:
            return packet[at:] + packet[:at]


def is_possible(evidence):
    if not isinstance(evidence, ALLOWED):
        return False
    if isinstance(evidence, HeartbeatsAnswered):
        return (
            evidence.peer in MEMBERS and evidence.count == sum(evidence.buckets) and 0 <= evidence.total < 1e9
        )
    if isinstance(evidence, Timed):
        return 0 <= evidence.total < evidence.count * 1e9
    return True


@pytest.mark.part("other")
def test_a_million_mutated_packets_give_only_valid_evidence():
    draw = random.Random(20_261_128)
    base = seeds()
    listener = Listener(*MEMBERS)
    kinds = Counter()
    began = time.process_time()
    for batch in range(100):
        sent = 0
        for i in range(MUTATIONS // 100):
            packet = mutated(draw.getrandbits(32), base[i % len(base)])
            sent += packet.count(b"heartbeat")
            listener.source.take(packet, batch + i * 1e-5)
        taken = listener.update(float(batch + 1))
        listener.taken.clear()
        assert all(map(is_possible, taken))
        counted = sum(each.count for each in taken if isinstance(each, HeartbeatsAnswered))
        assert 0 < counted <= sent
        kinds.update(type(each).__name__ for each in taken)
    assert set(kinds) == {kind.__name__ for kind in ALLOWED}
    reasons = {reason for source, reason in listener.inputs.rejected if source == SOURCE}
    assert reasons == {*statsd.REASONS, *PEER_REASONS}
    assert {"malformed", "unknown_peer"} <= set(listener.rejected)
    assert time.process_time() - began < 120.0


def test_random_data_is_ignored():
    draw = random.Random(5)
    listener = Listener(*MEMBERS)
    for size in (1, 10, 1400, 65_507):
        for _ in range(20):
            listener.source.take(draw.randbytes(size) + b"\xff", 1.0)
    assert listener.rejected == {}
    assert listener.update(1.0) == []


def test_the_longest_packets_are_parsed_in_limited_time():
    listener = Listener(*MEMBERS)
    worst = (
        b"a.raft.rpc",
        b"raft.state.leader",
        b".raft.state.leader:",
        b"s.raft.replication.heartbeat.n2:1|ms\n",
        b"s.raft.replication.heartbeat.n2:1\n",
        b"\n",
        b":",
        b"|#peer_id:n2,",
        b"9",
    )
    for piece in worst:
        packet = b"s.raft.replication.heartbeat:1|ms" + piece * (65_000 // len(piece))
        began = time.process_time()
        listener.source.take(packet, 1.0)
        assert time.process_time() - began < 0.5
    listener.update(1.0)
    assert set(listener.heartbeats) <= {"n2"}


def test_heartbeats_of_unknown_peers_are_counted_and_ignored():
    listener = Listener(*MEMBERS)
    for i in range(50_000):
        listener.source.take(b"s.raft.replication.heartbeat.x%d:0.4|ms\n" % i, i * 1e-3)
    assert listener.rejected == {"unknown_peer": 50_000}
    assert len(listener.inputs.rejected) < 20
    assert listener.role(50.0) is Role.UNKNOWN
    listener.hear("s.raft.replication.heartbeat.n2:0.4|ms", at=50.0)
    listener.update(50.0)
    assert listener.heartbeats == {"n2": 1}
