"""The parser for statsd packets."""

import random

import pytest

from raft_exporter.cluster.evidence import Role
from raft_exporter.sources.telemetry.statsd_parser import (
    REASONS,
    Activity,
    Deduplicator,
    Heartbeat,
    LeaderHeartbeat,
    Packet,
    StateEntered,
    parse,
)


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ("consul.raft.replication.heartbeat.b4-7f:0.500000|ms", Heartbeat("b4-7f", 0.0005)),
        ("raft.replication.heartbeat.n2:16|ms", Heartbeat("n2", 0.016)),
        ("a.b.c.raft.replication.heartbeat.10.0.0.1_4647:1.5|ms", Heartbeat("10.0.0.1_4647", 0.0015)),
        ("nomad.raft.replication.heartbeat.n2.host.example:1|ms", Heartbeat("n2.host.example", 0.001)),
        ("raft.raft.replication.heartbeat.raft:1|ms", Heartbeat("raft", 0.001)),
        (
            "vault.raft.replication.heartbeat:16.038956|ms|#peer_id:n2",
            Heartbeat("n2", 0.016038956, tagged=True),
        ),
        (
            "nomad.raft.replication.heartbeat:1|ms|@0.5|#host:h,peer_id:n2",
            Heartbeat("n2", 0.001, tagged=True),
        ),
        ("nomad.raft.replication.heartbeat.n2:1|ms|#host:h", Heartbeat("n2", 0.001)),
        ("s.raft.rpc.processHeartbeat:0.008798|ms", LeaderHeartbeat("")),
        ("s.raft.rpc.processHeartbeat.h.x:0.008798|ms", LeaderHeartbeat("h.x")),
        ("vault.raft.state.follower:1.000000|c", StateEntered(Role.FOLLOWER, "")),
        ("vault.raft.state.candidate:1|c|#host:h", StateEntered(Role.CANDIDATE, "")),
        ("nomad.raft.state.leader.host:1.000000|c", StateEntered(Role.LEADER, "host")),
        ("s.raft.transition.heartbeat_timeout:1.000000|c", StateEntered(Role.CANDIDATE, "")),
        ("s.raft.transition.leader_lease_timeout:1.000000|c", StateEntered(Role.FOLLOWER, "")),
        ("s.raft.thread.main.saturation.h:0.000000|ms", Activity("h")),
        ("s.raft.leader.lastContact:12.000000|ms", Activity("")),
    ],
)
def test_relevant_lines_are_parsed(line, expected):
    for packet in (f"{line}\n", line, f"x.y:1|c\n{line}\nx.y:1|c\n"):
        assert parse(packet.encode()) == Packet(raft=True, lines=(expected,))


@pytest.mark.parametrize(
    "line",
    [
        "s.raft.replication.appendEntries.rpc.n2:0.3|ms",
        "s.raft.state.followers:1|c",
        "s.raft.rpc.processHeartbeats:1|ms",
        "s.vm.raft.leader.oldestLogAge:1.0|g",
        "s.raft.state.leader:0|c",
        "s.raft.replication.appendEntries.rpc.raft_state:1|ms",
    ],
)
def test_other_raft_metrics_have_no_content(line):
    assert parse(line.encode()) == Packet(raft=True)


@pytest.mark.parametrize(
    "packet",
    [
        b"",
        b"\n\n\n",
        b"vault.vm.raft_storage.stats.term.n1:3.0|g\n",
        b"consul.raft.example.runtime.alloc_bytes:3.0|g\n",
        b"spike.raft.runtime.num_goroutines:11.0|g\n",
        b"mycraft.state.leader:1|c\n",
        b"x.y:1|c|#note:see.raft.state.leader\n",
        b"x.y:raft.state.leader:1|c\n",
        b"datadog.dogstatsd.client.metrics:12|c|#client:go,transport:udp\n",
        b"x" * 600 + b".raft.state.leader:1|c\n",
    ],
)
def test_other_metrics_are_ignored(packet):
    assert parse(packet) == Packet()


@pytest.mark.parametrize(
    ("line", "reason"),
    [
        (b"s.raft.replication.heartbeat.n2", "malformed"),
        (b"s.raft.replication.heartbeat.n2:", "malformed"),
        (b"s.raft.replication.heartbeat.n2:|ms", "malformed"),
        (b"s.raft.replication.heartbeat.n2:0.4", "malformed"),
        (b"s.raft.replication.heartbeat.n2:0.4|c", "malformed"),
        (b"s.raft.replication.heartbeat.n2:-0.4|ms", "malformed"),
        (b"s.raft.replication.heartbeat.n2:NaN|ms", "malformed"),
        (b"s.raft.replication.heartbeat.n2:inf|ms", "malformed"),
        (b"s.raft.replication.heartbeat.n2:1e9|ms", "malformed"),
        (b"s.raft.replication.heartbeat.n2:1:2|ms", "malformed"),
        (b"s.raft.replication.heartbeat.n2:" + b"9" * 5000 + b"|ms", "malformed"),
        (b"s.raft.replication.heartbeat.n2:86400001|ms", "bad_value"),
        (b"s.raft.replication.heartbeat." + b"x" * 600 + b":1|ms", "malformed"),
        (b"s.raft.replication.heartbeat:1|ms", "malformed"),
        (b"s.raft.replication.heartbeat:1|ms|#host:h", "malformed"),
        (b"s.raft.state.leader:1|g", "malformed"),
        (b"s.raft.state.leader.x.raft.state.follower:1|ms", "malformed"),
        (b"s.raft.rpc.processHeartbeat:1|c", "malformed"),
    ],
)
def test_an_invalid_line_does_not_affect_others(line, reason):
    assert reason in REASONS
    packet = parse(line + b"\ns.raft.state.leader:1|c\n")
    assert packet == Packet(raft=True, lines=(StateEntered(Role.LEADER, ""),), faults=(reason,))


@pytest.mark.parametrize("junk", [b"\xff\xfe", b"\x00", b"\r", b"\x7f", b"\x1b[0m", b"\xc3"])
def test_binary_data_is_ignored_and_valid_lines_are_parsed(junk):
    assert parse(junk) == Packet()
    packet = parse(b"x." + junk + b":1|c\ns.raft.state.leader:1|c\n")
    assert packet == Packet(raft=True, lines=(StateEntered(Role.LEADER, ""),))


def test_a_peer_that_is_not_utf8_is_malformed():
    for line in (b"raft.replication.heartbeat.\xff:1|ms", b"raft.replication.heartbeat:1|ms|#peer_id:\xff"):
        assert parse(line) == Packet(raft=True, faults=("malformed",))


def test_a_line_has_only_one_name():
    line = b"s.raft.replication.heartbeat.x.raft.state.leader:1|ms\n"
    assert parse(line).lines == (Heartbeat("x.raft.state.leader", 0.001),)


def counted(*packets, deduplicator=None):
    """Return the peers of the counted heartbeats. A packet has a time and lines: a peer and milliseconds."""
    deduplicator = deduplicator or Deduplicator()
    return [
        heartbeat.peer
        for at, lines in packets
        for heartbeat in deduplicator.heartbeats([Heartbeat(peer, ms / 1000) for peer, ms in lines], at)
    ]


def test_two_lines_of_one_heartbeat_are_one():
    assert counted((0.0, [("n2", 0.40), ("n3", 0.20), ("n3", 0.25), ("n2", 0.43)])) == ["n2", "n3"]


PAIR = (0.0, [0.40, 0.43], 1)
PACKETS = {
    "a second line with a lower value": [(0.0, [0.40, 0.39], 2)],
    "a pair in two packets": [
        PAIR,
        (0.2, [0.40], 1),
        (0.3, [0.43], 0),
        (0.4, [0.1], 1),
        (0.5, [0.11, 0.2, 0.21], 1),
    ],
    "a lost second line": [
        PAIR,
        (0.1, [0.40], 1),
        (0.2, [0.41, 0.43], 1),
        (0.3, [0.40], 1),
        (9.0, [0.41], 1),
    ],
}
"""Each packet: its time, the milliseconds of its lines, and the number of its heartbeats."""


@pytest.mark.parametrize("packets", PACKETS.values(), ids=PACKETS)
def test_only_the_second_line_of_a_pair_is_no_heartbeat(packets):
    deduplicator = Deduplicator()
    for at, values, count in packets:
        assert counted((at, [("n2", ms) for ms in values]), deduplicator=deduplicator) == ["n2"] * count


@pytest.mark.parametrize("interval", [0.1, 1.0])
def test_similar_single_lines_are_all_counted(interval):
    packets = [(i * interval, [("n2", 0.40 + i * 1e-3), ("n3", 0.3)]) for i in range(100)]
    assert len(counted(*packets)) == 200


def test_single_lines_of_a_fast_node_are_soon_detected():
    draw = random.Random(7)
    packets = [(i * 0.1, [("n2", draw.uniform(0.2, 0.6)) for _ in range(10)]) for i in range(100)]
    assert 980 <= len(counted(*packets)) <= 1000


def test_pairs_of_a_fast_node_are_all_counted_once():
    draw = random.Random(7)
    packets = []
    for i in range(100):
        first = [draw.uniform(0.2, 0.6) for _ in range(10)]
        packets.append((i * 0.1, [("n2", ms + more) for ms in first for more in (0.0, 0.02)]))
    assert len(counted(*packets)) == 1000


def test_pairs_are_detected_again_after_single_lines():
    deduplicator = Deduplicator()
    counted(*[(i * 0.1, [("n2", 0.4)]) for i in range(50)], deduplicator=deduplicator)
    pairs = [(10 + i * 0.1, [("n2", 0.4), ("n2", 0.43)]) for i in range(50)]
    assert 50 <= len(counted(*pairs, deduplicator=deduplicator)) <= 60


def test_a_lost_packet_with_many_peers_does_not_change_the_result():
    deduplicator = Deduplicator()
    peers = [f"n{i}" for i in range(9)]
    pairs = [(peer, ms) for peer in peers for ms in (0.4, 0.41)]
    assert len(counted((0.0, pairs), deduplicator=deduplicator)) == 9
    assert len(counted((0.1, [(peer, 0.4) for peer in peers]), deduplicator=deduplicator)) == 9
    assert len(counted((0.5, pairs), (0.6, pairs), deduplicator=deduplicator)) == 18


def test_the_number_of_remembered_peers_is_limited():
    deduplicator = Deduplicator()
    for i in range(5000):
        deduplicator.heartbeats([Heartbeat(f"stranger-{i}", 0.001)], float(i))
    assert len(deduplicator._pending) <= 1024


def test_a_host_at_the_end_of_each_name_is_removed():
    deduplicator = Deduplicator()
    for lines, peer in (
        ([Heartbeat("n2.box.lan", 0.001), Heartbeat("n2.box.lan", 0.00101), Activity("box.lan")], "n2"),
        ([Heartbeat("10.0.0.1_4647.box.lan", 0.001)], "10.0.0.1_4647"),
        ([Heartbeat("n2.box2.lan", 0.001)], "n2.box2.lan"),  # the host is removed only as a whole
        ([LeaderHeartbeat(""), Heartbeat("n2.box.lan", 0.001)], "n2.box.lan"),
    ):
        assert deduplicator.heartbeats(lines, 1.0) == [Heartbeat(peer, 0.001)]


def tagged(peer, ms):
    return Heartbeat(peer, ms / 1000, tagged=True)


def test_with_dogstatsd_only_tagged_lines_count():
    deduplicator = Deduplicator()
    assert deduplicator.heartbeats([tagged("n2", 0.4), Heartbeat("n2", 0.00041)], 0.0) == [tagged("n2", 0.4)]
    assert deduplicator.heartbeats([Heartbeat("n2", 0.00031), tagged("n2", 0.3)], 0.1) == [tagged("n2", 0.3)]


def test_untagged_lines_count_again_after_the_last_tag():
    deduplicator = Deduplicator()
    deduplicator.heartbeats([tagged("n2", 0.4)], 0.0)
    taken = [deduplicator.heartbeats([Heartbeat("n2", 0.0004)], 1.0 + i) for i in range(40)]
    assert [len(each) for each in taken] == [0] * 16 + [1] * 24
