"""The signs of the main loop in telemetry, and the evidence that it works."""

import pytest

from raft_exporter.cluster.evidence import MainLoopWorked, Role, TelemetryHeard
from raft_exporter.cluster.states import NEVER
from raft_exporter.sources.telemetry.main_loop import MainLoop, Signs, in_packet, in_response
from tests.sources.telemetry.captured import RAFT, packets
from tests.sources.telemetry.listener import Listener

SATURATION, CONTACT, SNAPSHOT = Signs(saturation=1), Signs(last_contact=1), Signs(snapshots=1)
HEARTBEAT = Signs()


@pytest.mark.parametrize(
    ("packet", "expected"),
    [
        (b"vault.raft.thread.main.saturation:0.010000|ms\n", SATURATION),
        (b"nomad.raft.thread.main.saturation.host-1:0.01|ms\nx.raft.leader.lastContact:9|ms", Signs(1, 1)),
        (b"raft.net.rpcEnqueue.InstallSnapshot:0.001943|ms", SNAPSHOT),
        (b"raft.net.rpcEnqueue:0.001943|ms|#rpcType:InstallSnapshot", SNAPSHOT),
        (b"raft.net.rpcEnqueue.Heartbeat:1|ms\nraft.net.rpcDecode.InstallSnapshot:1|ms", HEARTBEAT),
        (b"raft.thread.fsm.saturation:1|ms\naircraft.leader.lastContact:1|ms", HEARTBEAT),
    ],
)
def test_signs_in_a_packet(packet, expected):
    assert in_packet(packet) == expected


def test_signs_in_a_response():
    body = b"""\
# TYPE vault_raft_thread_main_saturation summary
vault_raft_thread_main_saturation{quantile="0.5"} 0
vault_raft_thread_main_saturation_sum 3
vault_raft_thread_main_saturation_count 803
vault_raft_leader_lastContact_count{host="a"} 12
vault_raft_net_rpcEnqueue_count{rpcType="AppendEntries"} 900
vault_raft_net_rpcEnqueue_count{rpcType="InstallSnapshot"} 2
raft_thread_main_saturation_count NaN
"""
    assert in_response(body) == Signs(803, 12, 2)
    assert in_response(b"") == Signs()


def test_a_lower_count_is_a_restart():
    assert Signs(5, 9, 1).since(Signs(4, 9, 3)) == Signs(1, 0, 1)


@pytest.mark.parametrize(
    ("added", "at"),
    [
        ([(1, SATURATION), (2, HEARTBEAT)], 1),
        ([(1, SATURATION), (2, CONTACT)], 2),
        ([(1, CONTACT), (2, CONTACT)], NEVER),  # an old version: this metric ends when the leader steps down
        ([(1, SATURATION), (5, SNAPSHOT), (9, HEARTBEAT)], 9),
        ([(1, SATURATION), (5, SNAPSHOT), (5.01, SATURATION), (9, HEARTBEAT)], 9),
        ([(1, SATURATION), (5, SNAPSHOT), (8, SATURATION), (9, HEARTBEAT)], 8),
        ([(5, SNAPSHOT), (9, HEARTBEAT)], NEVER),
    ],
)
def test_only_signs_of_the_main_loop_prove_that_it_works(added, at):
    main_loop = MainLoop()
    for when, signs in added:
        main_loop.add(signs, when)
    assert main_loop.at == at


def test_telemetry_without_a_sign_shows_how_long_the_main_loop_hangs():
    listener = Listener("n1", "n2")
    listener.hear("raft.thread.main.saturation:0|ms", at=1.0)
    assert listener.update(1.5)[-2:] == [MainLoopWorked(age=0.5), TelemetryHeard(age=0.5)]
    listener.hear("raft.replication.appendEntries.rpc.n2:1|ms", at=2.0)
    assert [type(each) for each in listener.update(2.0)][-1:] == [TelemetryHeard]
    assert len(listener.of(MainLoopWorked)) == 1


def test_a_new_state_proves_that_a_restarted_node_works():
    listener = Listener("n1", "n2")
    listener.telemetry.state(Role.FOLLOWER, at=0.0)
    assert not listener.update(0.0) or listener.of(MainLoopWorked) == []
    listener.hear("raft.thread.main.saturation:0|ms", at=1.0)
    listener.update(1.0)
    listener.telemetry.state(Role.FOLLOWER, at=60.0)
    listener.update(60.0)
    assert listener.of(MainLoopWorked) == [MainLoopWorked(age=0.0)] * 2


@pytest.mark.parametrize("name", [f"{RAFT}leader-idle", f"{RAFT}leader-load", f"{RAFT}follower-idle"])
def test_a_healthy_node_shows_its_main_loop_every_two_seconds(name):
    main_loop, longest = MainLoop(), 0.0
    for at, packet in packets(name):
        main_loop.add(in_packet(packet), at)
        longest = max(longest, at - main_loop.at if main_loop.at > NEVER else 0.0)
    assert 0 < longest < 2


@pytest.mark.parametrize(
    ("added", "installs"),
    [
        ([(5, SNAPSHOT), (6, HEARTBEAT)], False),
        ([(5, SNAPSHOT), (7, HEARTBEAT)], True),
        ([(5, SNAPSHOT), (7, HEARTBEAT), (8, SATURATION)], False),
    ],
)
def test_a_snapshot_that_takes_some_time_is_known(added, installs):
    main_loop = MainLoop()
    for at, signs in [(1, SATURATION), *added]:
        main_loop.add(signs, at)
    assert main_loop.installs_snapshot is installs
