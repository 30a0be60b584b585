"""The parser for the stream of the Go observer (docs/development/protocols.md)."""

import json
import re
from pathlib import Path
from typing import get_args

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from raft_exporter.cluster.evidence import (
    HeartbeatFailed,
    HeartbeatsAnswered,
    LeaderChanged,
    NodeIdentity,
    NodeStatus,
    ObservationKind,
    Role,
    RoleChanged,
    Server,
    Suffrage,
    Timed,
    Timer,
)
from raft_exporter.cluster.histogram import BOUNDS
from raft_exporter.runtime.errors import StreamError
from raft_exporter.sources.observer import stream
from raft_exporter.sources.observer.stream import MAX_LINE, Lines
from raft_exporter.sources.raft_stats import MAX_SERVERS
from tests.sources.any_json import JSON

PROTOCOL = Path(__file__).parents[3] / "docs" / "development" / "protocols.md"


def message_of(kind, /, **fields):
    return stream.decode(json.dumps({"type": kind, "age_ms": 0} | fields).encode())


READERS = {
    "hello": stream.identity,
    "stats": stream.status,
    "configuration": stream.configuration,
    "heartbeats": stream.heartbeats,
    "observation": stream.observation,
    "dropped": lambda message: message.count,
}


def read(kind, /, **fields):
    """Return the content of a message."""
    return READERS[kind](message_of(kind, **fields))


def server(name, suffrage="Voter"):
    return {"id": name, "address": f"{name}:1", "suffrage": suffrage}


def test_every_line_of_the_documented_example_is_valid():
    example, _ = re.findall(r"```json\n(.*?)```", PROTOCOL.read_text(), re.DOTALL)
    kinds = [type(stream.decode(each.encode())) for each in example.splitlines()]
    assert set(kinds) == set(get_args(stream.Message))


def test_documented_limits_match_the_code():
    text = PROTOCOL.read_text()
    (bounds,) = re.findall(r"not cumulative: ([0-9., ]+) ms", text)
    assert tuple(float(bound) / 1000 for bound in bounds.split(",")) == BOUNDS
    assert f"{MAX_LINE:,} bytes" in text
    assert f"version {stream.STREAM_VERSION}" in text


def test_hello_has_the_identity():
    identity = read("hello", stream_version=1, node_id="n1", address="a:1", heartbeat_timeout_ms=500)
    assert identity == NodeIdentity(id="n1", address="a:1", heartbeat_timeout=0.5)


def test_known_timers_are_read_in_seconds():
    timers = [
        {"name": "commit", "count": 4, "sum": 10},
        {"name": "main", "count": 1, "sum": 0.25},
        {"name": "later", "count": 1, "sum": 1},
    ]
    message = message_of("stats", stats={"state": "Leader"}, timers=timers)
    assert stream.timers(message) == [Timed(Timer.COMMIT, 4, 0.01), Timed(Timer.MAIN_THREAD, 1, 0.25)]
    assert stream.timers(message_of("stats", stats={"state": "Leader"})) == []


def test_stats_are_the_status():
    stats = {"state": "Follower", "term": "3", "last_contact": "1.5s"}
    leader = {"leader_id": "n2", "leader_address": "b:1"}
    assert read("stats", stats=stats, **leader) == NodeStatus(
        role=Role.FOLLOWER, term=3, last_contact=1.5, heartbeats=True, **leader
    )


def test_a_configuration_is_read_with_its_suffrage():
    configuration = read(
        "configuration", index=0, servers=[server("a"), server("b", "Nonvoter"), server("c", "Staging")]
    )
    assert configuration.index is None, "0 means unknown"
    assert configuration.servers == (
        Server("a", "a:1"),
        Server("b", "b:1", Suffrage.NONVOTER),
        Server("c", "c:1", Suffrage.STAGING),
    )


@pytest.mark.parametrize(
    ("kind", "fields", "reason"),
    [
        ("hello", {"stream_version": 2, "node_id": "n1"}, "unsupported_version"),
        ("hello", {"stream_version": 1}, "invalid"),
        ("stats", {"stats": {"state": "Leader", "term": "-1"}}, "invalid"),
        ("configuration", {"servers": [server(f"n{n}") for n in range(MAX_SERVERS + 1)]}, "too_many_servers"),
        ("configuration", {"servers": [server("a"), server("b"), server("a")]}, "invalid"),
        ("configuration", {"servers": [server("a", "King")]}, "invalid"),
    ],
)
def test_invalid_content_is_an_error(kind, fields, reason):
    with pytest.raises(StreamError) as error:
        read(kind, **fields)
    assert error.value.reason == reason


@pytest.mark.parametrize("text", ["n\x1b[2J", "n1\n", "n\x85", "n\u2028", "\x00"])
def test_ids_and_addresses_with_control_characters_are_rejected(text):
    for kind, fields in [
        ("hello", {"stream_version": 1, "node_id": text}),
        ("hello", {"stream_version": 1, "node_id": "n1", "address": text}),
        ("configuration", {"servers": [server(text) | {"address": "a:1"}]}),
        ("observation", {"kind": "leader", "leader_id": text}),
    ]:
        with pytest.raises(StreamError, match=r"^expected a message of the observer: [ -~]*$"):
            read(kind, **fields)
    assert read("hello", stream_version=1, node_id="ü 1").id == "ü 1"


def test_heartbeats_have_the_age_of_the_last_one():
    peer = {"peer": "n2", "count": 2, "last_age_ms": 100, "sum_ms": 3, "buckets": [2] + [0] * len(BOUNDS)}
    (heartbeats,) = read("heartbeats", age_ms=50, peers=[peer, peer | {"count": 0}])
    assert heartbeats.age == pytest.approx(0.15)
    assert replace(heartbeats, age=0) == HeartbeatsAnswered(
        peer="n2", count=2, total=0.003, buckets=(2, *[0] * len(BOUNDS)), age=0
    )


@pytest.mark.parametrize(
    ("fields", "kind", "evidence"),
    [
        ({"kind": "failed_heartbeat", "peer": "n2"}, "failed_heartbeat", HeartbeatFailed("n2", 0.5)),
        ({"kind": "leader", "leader_id": "", "leader_address": ""}, "leader", LeaderChanged("", "", 0.5)),
        ({"kind": "state", "state": "Leader"}, "state", RoleChanged(Role.LEADER, 0.5)),
        ({"kind": "state", "state": "Dreaming"}, "state", None),
        ({"kind": "resumed_heartbeat", "peer": "n2"}, "resumed_heartbeat", None),
        ({"kind": "request_vote", "term": 4, "candidate": "n2"}, "request_vote", None),
        ({"kind": "news"}, None, None),
    ],
)
def test_observations_are_read(fields, kind, evidence):
    assert read("observation", age_ms=500, **fields) == (kind and ObservationKind(kind), evidence)


@pytest.mark.parametrize(
    ("data", "reason"),
    [
        (b"garbage", "malformed"),
        (b"\xff\xfe", "malformed"),
        (b"{", "malformed"),
        (b"[" * 100_000, "invalid"),
        (b'{"type":"stats","x":' + b"[" * 100_000, "malformed"),
        (b"[1]", "invalid"),
        (b"3", "invalid"),
        (b"{}", "invalid"),
        (b'{"type":7}', "invalid"),
        (b'{"type":"gossip"}', "unknown_type"),
        (b'{"type":"stats","age_ms":-1,"stats":{}}', "invalid"),
        (b'{"type":"stats","age_ms":NaN,"stats":{}}', "malformed"),
        (b'{"type":"stats","age_ms":1e999,"stats":{}}', "invalid"),
        (b'{"type":"stats","age_ms":0,"stats":{"term":3}}', "invalid"),
        (b'{"type":"dropped","count":-1}', "invalid"),
        (b'{"type":"dropped","count":1' + b"0" * 400 + b"}", "invalid"),
        (b'{"type":"heartbeats","age_ms":0,"peers":[{"peer":"n2"}]}', "invalid"),
        (b'{"type":"configuration","servers":[{"id":"","address":"a:1","suffrage":"Voter"}]}', "invalid"),
    ],
)
def test_bad_lines_are_rejected_with_their_reason(data, reason):
    with pytest.raises(StreamError) as error:
        stream.decode(data)
    assert error.value.reason == reason
    assert "\n" not in str(error.value)


@given(st.binary() | st.text().map(str.encode))
def test_any_line_is_a_message_or_a_stream_error(data):
    with pytest.raises(StreamError) as error:
        stream.decode(data)
    assert error.value.reason in stream.REASONS


FIELDS = (
    "age_ms",
    "stats",
    "servers",
    "peers",
    "kind",
    "count",
    "stream_version",
    "node_id",
    "peer",
    "index",
)


@given(st.sampled_from(sorted(READERS)), st.dictionaries(st.sampled_from(FIELDS), JSON))
def test_any_value_in_a_field_is_a_message_or_a_stream_error(kind, fields):
    try:
        read(kind, **fields)
    except StreamError as error:
        assert error.reason in stream.REASONS


@given(st.lists(st.binary(max_size=30).map(lambda data: data.replace(b"\n", b"")), max_size=10), st.randoms())
def test_lines_are_complete_in_pieces_of_any_size(lines, rng):
    data = b"".join(each + b"\n" for each in lines)
    splitter, found = Lines(), []
    while data:
        size = rng.randint(1, len(data))
        complete, oversized = splitter.feed(data[:size])
        assert not oversized
        found += complete
        data = data[size:]
    assert found == [each for each in lines if each]
    assert not splitter.half


@pytest.mark.parametrize("step", [1000, MAX_LINE, 10 * MAX_LINE])
def test_an_oversized_line_is_counted_once_and_skipped_up_to_its_newline(step):
    data = b"a\n" + b"x" * (3 * MAX_LINE) + b"\nb\n"
    splitter, found, oversized = Lines(), [], 0
    for start in range(0, len(data), step):
        complete, over = splitter.feed(data[start : start + step])
        found += complete
        oversized += over
    assert (found, oversized) == ([b"a", b"b"], 1)


def test_a_line_of_the_maximum_length_is_read_and_a_longer_one_is_not():
    splitter = Lines()
    assert splitter.feed(b"x" * (MAX_LINE - 1) + b"\n") == ([b"x" * (MAX_LINE - 1)], 0)
    assert splitter.feed(b"x" * MAX_LINE + b"\nb") == ([], 1)
    assert splitter.half
