"""The metrics of a Prometheus endpoint: the parser, and the increase of the counters."""

import time

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from raft_exporter.cluster.evidence import (
    Configuration,
    HeartbeatsAnswered,
    LeaderHeard,
    NodeIdentity,
    NodeStatus,
    Role,
    Server,
    TelemetryHeard,
)
from raft_exporter.cluster.histogram import BOUNDS
from raft_exporter.cluster.input_counters import InputCounters
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import State
from raft_exporter.cluster.thresholds import Thresholds
from raft_exporter.sources.node_api import client
from raft_exporter.sources.telemetry import prometheus_counters, prometheus_parser
from raft_exporter.sources.telemetry.heartbeats import Telemetry
from raft_exporter.sources.telemetry.prometheus_counters import Counters
from raft_exporter.sources.telemetry.prometheus_parser import parse
from tests.sources.telemetry.captured import text
from tests.sources.telemetry.expositions import ALIVE, LEADER, beats, body
from tests.sources.telemetry.listener import Listener

FOLLOWER = text("openbao-2.7.2-prometheus-follower")


def legacy(peer, count, total=0.0, *, prefix="vault_"):
    """Return the same metrics with the peer in the name."""
    name = f"{prefix}raft_replication_heartbeat_{peer}"
    return (
        f"# TYPE {name} summary",
        f'{name}{{quantile="0.99"}} NaN',
        f"{name}_sum {total}",
        f"{name}_count {count}",
    )


def states(**entered):
    return tuple(f"vault_raft_state_{state} {count}" for state, count in entered.items())


class Scrapes(Listener):
    """Evaluates scrapes, one per second. A turn follows each of them."""

    def __init__(self, *members):
        super().__init__(*members)
        self.counts = Counters(self.telemetry)

    def take(self, *lines, after=1.0):
        """Return the evidence of a scrape. ``taken`` has only this evidence."""
        self.now += after
        self.taken.clear()
        scrape = parse(body(*lines))
        assert scrape.raft
        assert not scrape.rejected
        self.counts.take(scrape, self.now)
        return self.update(self.now)

    def answered(self, *lines, after=1.0):
        self.take(*lines, after=after)
        return self.heartbeats

    def role_after(self, *lines):
        self.take(*lines)
        (role,) = self.roles
        return role


# parser


def test_a_recorded_leader_has_each_peer_in_both_forms():
    scrape = parse(LEADER)
    assert scrape.raft
    assert not scrape.rejected
    assert not scrape.leader_heartbeats
    counted = {name: each for (name, _), each in scrape.heartbeats.items() if each.peer == "n3"}
    labelled = counted[b"vault_raft_replication_heartbeat"]
    assert (labelled.count, labelled.total) == (39, 0.027140866070985794)
    assert labelled.legacy == (b"vault_raft_replication_heartbeat_n3", ())
    other = counted[b"vault_raft_replication_heartbeat_n3"]
    assert (other.count, other.legacy) == (39, None)
    assert len(scrape.heartbeats) == 4
    assert dict(scrape.states.values()) == {Role.CANDIDATE: 2, Role.FOLLOWER: 2, Role.LEADER: 2}


def test_a_recorded_follower_has_the_heartbeats_of_its_leader():
    scrape = parse(FOLLOWER)
    assert list(scrape.leader_heartbeats.values()) == [53]
    assert not scrape.heartbeats
    assert list(scrape.states.values()) == [(Role.FOLLOWER, 1)]


@pytest.mark.parametrize(
    ("line", "peer", "count"),
    [
        ('raft_replication_heartbeat_count{peer_id="n2"} 5', "n2", 5),
        ('consul_raft_replication_heartbeat_count{peer_id="8f1c-2"} 5', "8f1c-2", 5),
        ('a_raft_b_raft_c:raft_replication_heartbeat_count{peer_id="n2"} 5', "n2", 5),
        ('nomad_raft_replication_heartbeat_count{host="vm",peer_id="10.0.0.1:4647"} 5', "10.0.0.1:4647", 5),
        ('x_raft_replication_heartbeat_count { peer_id = "n2" , host="vm", } 5', "n2", 5),
        ('x_raft_replication_heartbeat_count{peer_id="n2"} 1.2345e+06', "n2", 1_234_500),
        ('x_raft_replication_heartbeat_count{peer_id="n2"} 5 1795828614440', "n2", 5),
        ('x_raft_replication_heartbeat_count{peer_id="n2"} 5 # {trace="1"} 0.3 1.5', "n2", 5),
        ('\tx_raft_replication_heartbeat_count{peer_id="n2"}\t5\r', "n2", 5),
        (r'x_raft_replication_heartbeat_count{peer_id="a\"b\\c}{"} 5', 'a"b\\c}{', 5),
        ('x_raft_replication_heartbeat_count{peer_id="knoten-ü"} 5', "knoten-ü", 5),
        ("x_raft_replication_heartbeat_n2_count 5", "n2", 5),
        ("nomad_raft_replication_heartbeat_192_168_1_1:4647_count 5", "192_168_1_1:4647", 5),
        ("x_raft_replication_heartbeat_a_count_count 5", "a_count", 5),
        ("x_raft_replication_heartbeat_raft_state_leader_count 5", "raft_state_leader", 5),
    ],
)
def test_names_and_labels_are_read_in_every_valid_form(line, peer, count):
    scrape = parse(body(line))
    ((each),) = scrape.heartbeats.values()
    assert (each.peer, each.count, each.total) == (peer, count, None)
    assert not scrape.rejected


@pytest.mark.parametrize(
    "line",
    [
        "x_raft_replication_heartbeat_count 5",
        'x_raft_replication_heartbeat{peer_id="n2",quantile="0.5"} NaN',
        'x_raft_replication_heartbeat_n2_count{quantile="0.5"} 5',
        "x_raft_replication_heartbeat_n2_created 1.7e9",
        "x_raft_replication_heartbeats_count 5",
        "# HELP x_raft_replication_heartbeat_n2_count 5",
        "# x_raft_state_leader 5",
        "x_raft_state_leader_created 1.7e9",
        "x_raft_state_learner 1",
        "mincraft_state_leader 5",
        "mincraft_rpc_processHeartbeat_count 5",
    ],
)
def test_similar_metrics_are_ignored(line):
    scrape = parse(body(line))
    assert (scrape.heartbeats, scrape.leader_heartbeats, scrape.states, scrape.rejected) == ({}, {}, {}, {})


@pytest.mark.parametrize(
    "line",
    [
        "x_raft_state_leader",
        "x_raft_state_leader ",
        "x_raft_state_leader five",
        "x_raft_state_leader 1_000",
        "x_raft_state_leader 0x10",
        "x_raft_state_leader NaN",
        "x_raft_state_leader +Inf",
        "x_raft_state_leader -1",
        "x_raft_state_leader 1.5",
        "x_raft_state_leader 1e300",
        "x_raft_state_leader 5 later",
        "x_raft_state_leader 5 6 7",
        "x_raft_state_leader{ 5",
        'x_raft_state_leader{a="b} 5',
        'x_raft_state_leader{a="b" c="d"} 5',
        "x_raft_state_leader{a=b} 5",
        'x_raft_replication_heartbeat_count{peer_id=""} 5',
        r'x_raft_replication_heartbeat_count{peer_id="a\nb"} 5',
        f'x_raft_replication_heartbeat_count{{peer_id="{"a" * 257}"}} 5',
        f'x_raft_replication_heartbeat_count{{peer_id="{"a" * 5000}"}} 5',
    ],
)
def test_a_malformed_line_is_counted_and_the_others_are_read(line):
    scrape = parse(body(line, *beats("n2", 5)))
    assert scrape.rejected == {"malformed": 1}
    assert [each.count for each in scrape.heartbeats.values()] == [5]
    assert not scrape.states


def test_a_peer_that_is_not_utf_8_is_malformed():
    scrape = parse(b'x_raft_replication_heartbeat_count{peer_id="\xff"} 5\n')
    assert scrape.rejected == {"malformed": 1}
    assert not scrape.heartbeats


def test_a_truncated_line_is_malformed():
    """A truncated number is lower, and would look like a restart."""
    scrape = parse(body(*beats("n2", 12345)).removesuffix(b"45\n"))
    assert not scrape.heartbeats
    assert scrape.rejected == {"malformed": 1}


@pytest.mark.parametrize("total", ["NaN", "-1", "+Inf"])
def test_an_invalid_sum_does_not_affect_the_count(total):
    name = 'x_raft_replication_heartbeat_{}{{peer_id="n2"}}'
    scrape = parse(body(f"{name.format('sum')} {total}", f"{name.format('count')} 5"))
    assert [(each.count, each.total) for each in scrape.heartbeats.values()] == [(5, None)]
    assert not scrape.rejected


@pytest.mark.parametrize(
    ("line", "found"),
    [
        ("vault_raft_apply 1", True),
        ("consul_vm_raft_peers 3", True),
        ('raft_thread_main_saturation{quantile="0.5"} NaN', True),
        ("# HELP vault_raft_apply vault_raft_apply", False),
        ("minecraft_players 5", False),
        ('go_info{version="raft_1"} 1', False),
        ("go_goroutines 5", False),
    ],
)
def test_any_raft_metric_shows_that_the_node_is_a_server(line, found):
    assert parse(body(line)).raft is found


def test_too_many_lines_are_counted_and_ignored():
    lines = [f"x_raft_replication_heartbeat_n{number}_count 5" for number in range(10_000)]
    scrape = parse(body(*lines))
    assert scrape.rejected == {"too_many": 1}
    assert 1024 < len(scrape.heartbeats) <= prometheus_parser.MAX_LINES


def adversaries():
    size = client.MAX_BODY
    many = b'a="b",' * 150
    for line in (
        b"raft_state_\n",
        b"#raft_\n",
        b"raft_state_ ",
        b"raft_state_leader{" + many + b"} 1\n",
        b"raft_state_leader{" + many + b"! 1\n",
        b"raft_replication_heartbeat_" * 35 + b"_count 1\n",
        b"raft_state_leader" + b" " * 900 + b"x\n",
        b"go_goroutines 5\n",
    ):
        yield line * (size // len(line))


def test_every_response_is_parsed_in_limited_time():
    """Each response takes 1 to 20 ms. Without linear time, it would take seconds."""
    for each in adversaries():
        began = time.process_time()
        parse(each)
        assert time.process_time() - began < 0.5


def mutated(real):
    """Return a real response with parts that are removed, repeated or replaced."""
    piece = st.one_of(st.binary(max_size=20), st.sampled_from([b"{", b"}", b'"', b"\\", b"\n", b" ", b"NaN"]))
    change = st.tuples(st.integers(0, len(real)), st.integers(0, 40), piece)

    def apply(changes):
        found = real
        for at, length, new in changes:
            found = found[:at] + new + found[at + length :]
        return found

    return st.lists(change, min_size=1, max_size=6).map(apply)


@settings(max_examples=200)
@given(st.lists(st.one_of(mutated(LEADER), mutated(FOLLOWER), st.binary()), min_size=1, max_size=4))
def test_any_response_is_parsed_without_an_exception(bodies):
    scrapes = Scrapes()
    for number, each in enumerate(bodies):
        scrape = parse(each)
        assert set(scrape.rejected) <= set(prometheus_parser.REASONS)
        scrapes.counts.take(scrape, 100.0 + number)
        scrapes.telemetry.update(100.0 + number)
    assert all(each.count > 0 and each.total >= 0 for each in scrapes.of(HeartbeatsAnswered))


# counters


def test_the_first_scrape_gives_no_heartbeats():
    scrapes = Scrapes()
    taken = scrapes.take(*beats("n2", 500), *states(leader=1))
    assert [type(each) for each in taken] == [NodeStatus, TelemetryHeard]
    assert taken[0].role is Role.UNKNOWN


@pytest.mark.parametrize(
    ("after", "count", "total", "bucket"),
    [
        pytest.param((507, 321.0), 7, 0.021, 0.005, id="increase"),
        pytest.param((507, 12.0), 7, 0.0, None, id="the sum is not valid"),
        pytest.param((4, 8.0), 4, 0.008, 0.0025, id="restart"),
    ],
)
def test_an_increase_counts_as_heartbeats_with_the_mean_round_trip(after, count, total, bucket):
    scrapes = Scrapes()
    scrapes.take(*beats("n2", 500, 300.0))
    scrapes.take(*beats("n2", *after))
    (answered,) = scrapes.of(HeartbeatsAnswered)
    assert (answered.peer, answered.count, answered.age) == ("n2", count, 0.0)
    assert answered.total == pytest.approx(total)
    assert answered.buckets == (*(count if each == bucket else 0 for each in BOUNDS), 0)


SERIES = {
    "both forms count once": [
        (beats("n2", 5) + legacy("n2", 5) + beats("n3", 5) + legacy("n3", 5), {}),
        (beats("n2", 12) + legacy("n2", 11) + beats("n3", 9) + legacy("n3", 9), {"n2": 7, "n3": 4}),
    ],
    "a new series counts from 0": [(ALIVE, {}), (beats("n2", 6), {"n2": 6})],
    "a labelled series continues its legacy series": [
        (ALIVE, {}),
        (legacy("n2", 2), {"n2": 2}),
        (beats("n2", 9) + legacy("n2", 9), {"n2": 7}),
    ],
    "the legacy form counts without the labelled one": [
        (legacy("10_0_0_1:4647", 5) + legacy("m_2", 5), {}),
        (legacy("10_0_0_1:4647", 12) + legacy("m_2", 6), {"10.0.0.1:4647": 7, "m-2": 1}),
    ],
    "a remaining legacy series does not count again": [
        (beats("n2", 5000) + legacy("n2", 5000), {}),
        (legacy("n2", 5000), {}),
        (beats("n3", 1) + legacy("n3", 1) + legacy("n2", 5000), {"n3": 1}),
    ],
    "a label has the exact id": [
        (beats("n_2", 5) + beats("n-2", 50) + legacy("n_2", 55), {}),
        (beats("n_2", 5) + beats("n-2", 57) + legacy("n_2", 62), {"n-2": 7}),
    ],
}
"""Each scrape: its lines, and the heartbeats that it adds."""


@pytest.mark.parametrize("after", [1, 30], ids=["each second", "after failed scrapes"])
@pytest.mark.parametrize("steps", SERIES.values(), ids=SERIES)
def test_each_heartbeat_counts_once(steps, after):
    scrapes = Scrapes("n2", "n3", "10.0.0.1:4647", "m-2", "n_2", "n-2")
    for lines, heartbeats in steps:
        assert scrapes.answered(*lines, after=after) == heartbeats


def test_a_series_that_stops_or_expires_is_not_a_reset():
    scrapes = Scrapes()
    scrapes.take(*beats("n2", 258), *beats("n3", 205))
    assert scrapes.answered(*beats("n2", 258), *beats("n3", 212)) == {"n3": 7}
    for second in range(60):
        assert scrapes.answered(*beats("n3", 219 + second)) == ({"n3": 7} if second == 0 else {"n3": 1})
    assert scrapes.answered(*beats("n2", 258), *beats("n3", 278)) == {}
    assert scrapes.answered(*beats("n2", 3), *beats("n3", 279)) == {"n2": 3, "n3": 1}


@given(
    st.lists(st.tuples(st.sampled_from(["goes on", "expires", "restarts"]), st.integers(0, 9)), max_size=40)
)
def test_the_number_of_heartbeats_is_never_too_high(steps):
    scrapes = Scrapes()
    count = known = 5
    scrapes.take(*beats("n2", count), *legacy("n2", count))
    for step, answered in steps:
        count = answered + (count if step == "goes on" else 0)
        both = (*beats("n2", count), *legacy("n2", count)) if count else ()
        counted = scrapes.answered(*ALIVE, *both).get("n2", 0)
        assert counted <= answered
        assert bool(counted) == (answered > 0 and count != known)
        if step == "goes on" and count - answered == known:
            assert counted == answered
        known = count or known


def test_an_increase_of_received_heartbeats_makes_a_follower():
    name = "consul_raft_rpc_processHeartbeat_count"
    scrapes = Scrapes()
    assert not any(isinstance(each, LeaderHeard) for each in scrapes.take(f"{name} 53"))
    assert LeaderHeard(age=0.0) in scrapes.take(f"{name} 60")
    assert not any(isinstance(each, LeaderHeard) for each in scrapes.take(f"{name} 60"))
    assert LeaderHeard(age=0.0) in scrapes.take(f"{name} 2")


@pytest.mark.parametrize(
    ("before", "after", "role"),
    [
        ({"follower": 1}, {"follower": 1, "candidate": 1, "leader": 1}, Role.LEADER),
        ({"candidate": 1}, {"candidate": 1, "leader": 1}, Role.LEADER),
        ({"follower": 1}, {"follower": 1, "candidate": 1}, Role.CANDIDATE),
        ({"follower": 1, "candidate": 1}, {"follower": 2, "candidate": 2}, Role.CANDIDATE),
        ({"follower": 1, "leader": 1}, {"follower": 2, "leader": 1}, Role.FOLLOWER),
        ({"leader": 1}, {"follower": 1}, Role.FOLLOWER),
        ({"follower": 9, "leader": 9}, {"follower": 10, "candidate": 1, "leader": 10}, Role.FOLLOWER),
        ({"follower": 1}, {"follower": 1}, Role.UNKNOWN),
    ],
)
def test_the_latest_state_is_the_role(before, after, role):
    scrapes = Scrapes()
    scrapes.take(*ALIVE, *states(**before))
    assert scrapes.role_after(*ALIVE, *states(**after)) is role


@pytest.mark.parametrize(("follower", "role"), [(1, Role.CANDIDATE), (2, Role.FOLLOWER)])
def test_heartbeats_in_the_scrape_of_a_candidacy_can_be_from_before_it(follower, role):
    name = "consul_raft_rpc_processHeartbeat_count"
    scrapes = Scrapes()
    scrapes.take(f"{name} 53", *states(follower=1))
    assert scrapes.role_after(f"{name} 55", *states(follower=follower, candidate=1)) is role


def test_an_expired_state_counter_begins_again_at_1():
    scrapes = Scrapes()
    scrapes.take(*ALIVE, *states(follower=1))
    assert scrapes.role_after(*ALIVE, *states(leader=1)) is Role.LEADER
    assert scrapes.role_after(*ALIVE) is Role.LEADER
    assert scrapes.role_after(*ALIVE, *states(follower=1)) is Role.FOLLOWER


def test_a_leader_that_restarts_is_a_follower():
    scrapes = Scrapes()
    scrapes.take(*beats("n2", 500), *states(follower=1, candidate=1, leader=1))
    assert scrapes.role_after(*beats("n2", 507), *states(follower=1, candidate=1, leader=1)) is Role.LEADER
    assert scrapes.role_after(*ALIVE, *states(follower=1)) is Role.FOLLOWER


def test_heartbeats_of_unknown_peers_are_ignored():
    scrapes = Scrapes()
    scrapes.take(*beats("n9", 5))
    assert scrapes.answered(*beats("n9", 12)) == {}
    assert scrapes.rejected == {"unknown_peer": 1}


def test_the_number_of_remembered_series_is_limited(monkeypatch):
    monkeypatch.setattr(prometheus_counters, "_MAX_SERIES", 50)
    scrapes = Scrapes()
    for number in range(200):
        renamed = f'raft_replication_heartbeat_count{{peer_id="n3",host="{number}"}} 1'
        counted = scrapes.answered(*beats("n2", 7 * number), renamed)
        assert counted == ({} if number == 0 else {"n2": 7, "n3": 1})
    assert len(scrapes.counts._heartbeats) + len(scrapes.counts._legacy) <= 54


def test_a_frozen_follower_becomes_suspect_and_stays_suspect():
    servers = tuple(Server(f"n{each}", f"10.0.0.{each}:7000") for each in (1, 2, 3))
    table = ClusterState(Thresholds.of(1.0), (), 100.0)
    for each in (NodeIdentity("n1", servers[0].address), Configuration(servers)):
        table.take(each, 100.0)
    inputs = InputCounters()
    clock = 100.0
    telemetry = Telemetry(lambda e: table.take(e, clock), lambda: table.members, lambda: True, inputs)
    counts = Counters(telemetry)
    seen = {}
    for second in range(90):
        clock = 100.0 + second
        rises = 7 * second
        frozen = beats("n2", min(rises, 7 * 10))
        expired = () if second > 40 else frozen
        counts.take(parse(body(*ALIVE, *expired, *beats("n3", rises))), clock)
        for _ in range(4):
            telemetry.update(clock)
            table.detect(clock)
            clock += 0.25
        seen[second] = table.members["n2"].detected.state
        if second > 0:
            assert table.members["n3"].detected.state is State.ONLINE
    assert {seen[second] for second in range(1, 11)} == {State.ONLINE}
    assert seen[13] is State.SUSPECT
    assert {seen[second] for second in range(13, 90)} == {State.SUSPECT}


def test_a_gauge_of_the_program_itself_is_no_metric_of_raft():
    assert not parse(b"dapr_placement_raft_leader_status 1\n").raft
