"""Parser for the Raft metrics of a go-metrics Prometheus endpoint (text format 0.0.4).

The name of a metric is ``[<prefix>_]raft_<name>``. The prefix is the name of the service. In a gauge, it can
also contain the host name. The parser reads only the lines with the names that it needs, so that a large
response costs little.
"""

import math
import re
from collections import Counter
from collections.abc import Iterator
from typing import Final, TypeAlias

from msgspec import Struct

from raft_exporter.cluster.evidence import Role
from raft_exporter.runtime.text import is_text

MAX_LINES: Final = 4096
"""The maximum number of lines to read.

That is enough for 256 peers, each with a labelled and a legacy series, quantiles and comments.
"""
REASONS: Final = ("malformed", "too_many")
"""The reasons to reject a line."""

CONTENT_TYPES: Final = ("text/plain", "application/openmetrics-text")

_MAX_LINE: Final = 1024
_MAX_BYTES: Final = 256 * 1024
"""The maximum size of all lines to read: twice what 256 peers need. Reading them takes less than 20 ms."""
_MAX_PEER: Final = 256
_MAX_COUNT: Final = 2.0**53
"""Above this number, floats can't represent all integers."""

_RAFT: Final = re.compile(
    rb"raft_(?:appl|barrier|boltdb|candidate|commit|fsm|last_index|leader_(?:dispatch|last|oldest)|net_|peers"
    rb"|replication|rpc_|snapshot|state_|storage|thread|transition|verify|wal)"
)
"""Matches the names of the metrics of hashicorp/raft and its stores.

The prefix ``raft_`` alone is not enough, because a program can use it for its own metrics too.
"""
_NEEDED: Final = re.compile(rb"raft_(?:replication_heartbeat|rpc_processHeartbeat|state_)")
_LABEL: Final = rb"[ \t]*+[A-Za-z_][A-Za-z0-9_]*+[ \t]*+=[ \t]*+\"(?>(?:[^\"\\]|\\.)*)\"[ \t]*+"
# Name, labels, value, timestamp, OpenMetrics exemplar. The possessive quantifiers prevent backtracking.
_SAMPLE: Final = re.compile(
    rb"(?P<name>[^ \t{}\"#=,]++)[ \t]*+"
    rb"(?:\{(?P<labels>(?>" + _LABEL + rb"(?:," + _LABEL + rb")*(?:,[ \t]*+)?)?)\})?"
    rb"(?<=[ \t}])[ \t]*+(?P<value>[0-9A-Za-z.+-]++)(?:[ \t]++[0-9.eE+-]++)?[ \t]*+(?:#.*)?"
)
_PAIR: Final = re.compile(rb"([A-Za-z_][A-Za-z0-9_]*+)[ \t]*+=[ \t]*+\"((?>(?:[^\"\\]|\\.)*))\"")
_ESCAPE: Final = re.compile(r"\\(.)")
# The characters that go-metrics replaces in a name. It does not replace a ':' (nomad#10533).
_REPLACED: Final = str.maketrans(" .=-/", "_____")

_HEARTBEAT: Final = b"raft_replication_heartbeat"
_LEADER_HEARTBEAT: Final = b"raft_rpc_processHeartbeat"
_QUANTILE: Final = b'quantile="'
_STATES: Final = {b"follower": Role.FOLLOWER, b"candidate": Role.CANDIDATE, b"leader": Role.LEADER}

Labels: TypeAlias = tuple[tuple[bytes, bytes], ...]
"""Label names and values, in the order of the names."""
Series: TypeAlias = tuple[bytes, Labels]
"""A name, without ``_count`` or ``_sum``, and the labels."""


class HeartbeatTotals(Struct, frozen=True):
    """The number of heartbeats that a peer has answered, and the sum of their round trips in seconds.

    ``total`` is None if the response lacks the sum. hashicorp/raft can export each heartbeat twice: with the
    peer as a label, and in a legacy series with the peer in the metric's name. For a labelled series,
    ``legacy`` identifies its duplicate. For a legacy series, it is None, and ``peer`` has underscores in
    place of special characters.
    """

    peer: str
    count: int
    total: float | None
    legacy: Series | None


class Scrape(Struct, frozen=True):
    """The Raft counters in one response of a metrics endpoint, by series.

    - ``raft``: whether the response has any metric of hashicorp/raft.
    - ``leader_heartbeats``: how many heartbeats the node has received from a leader.
    - ``states``: how often the node has become follower, candidate or leader.
    """

    raft: bool
    heartbeats: dict[Series, HeartbeatTotals]
    leader_heartbeats: dict[Series, int]
    states: dict[Series, tuple[Role, int]]
    rejected: Counter[str]


def parse(body: bytes) -> Scrape:
    """Parse a response. Invalid lines are counted and skipped, and never raise an exception."""
    counts: dict[Series, int] = {}
    sums: dict[Series, float] = {}
    leader_heartbeats: dict[Series, int] = {}
    states: dict[Series, tuple[Role, int]] = {}
    rejected: Counter[str] = Counter()
    for name, labels, value in samples(body, _NEEDED, rejected):
        try:
            if name.endswith(b"_sum"):
                sums[name.removesuffix(b"_sum"), labels] = value
            elif name.endswith(b"_count"):
                base = name.removesuffix(b"_count")
                target = leader_heartbeats if suffix(base, _LEADER_HEARTBEAT) == b"" else counts
                target[base, labels] = integer(value)
            elif role := state(name):
                states[name, labels] = (role, integer(value))
        except ValueError:
            rejected["malformed"] += 1
    heartbeats: dict[Series, HeartbeatTotals] = {}
    for series, count in counts.items():
        try:
            if found := _peer(series):
                heartbeats[series] = HeartbeatTotals(
                    found[0], count, _seconds(series[0], sums.get(series)), found[1]
                )
        except ValueError:
            rejected["malformed"] += 1
    raft = bool(heartbeats or leader_heartbeats or states) or _has_raft(body)
    return Scrape(raft, heartbeats, leader_heartbeats, states, rejected)


def samples(
    body: bytes, names: re.Pattern[bytes], rejected: Counter[str]
) -> Iterator[tuple[bytes, Labels, float]]:
    """Yield name, labels and value of each line that contains one of ``names``. Count the invalid lines."""
    left = _MAX_BYTES
    for number, line in enumerate(_lines(body, names)):
        if number == MAX_LINES or left < 0:
            rejected["too_many"] += 1
            return
        if line.startswith(b"#") or _QUANTILE in line:
            continue
        left -= len(line)
        try:
            sample = _sample(line)
        except ValueError:
            rejected["malformed"] += 1
        else:
            yield sample


def suffix(name: bytes, metric: bytes) -> bytes | None:
    """Return the text after ``metric`` in a name, which can have a prefix. None if it is another metric."""
    at = name.find(metric)
    if at < 0 or (at > 0 and name[at - 1] not in b"_:"):
        return None
    return name[at + len(metric) :]


def state(name: bytes) -> Role | None:
    """Return the role in the name of a counter such as ``raft_state_leader``. None for any other metric."""
    return _STATES.get((suffix(name, b"raft_state_") or b"").removesuffix(b"_total"))


def peer_id(labels: Labels) -> str | None:
    """Return the label ``peer_id``. ValueError if it is not an id."""
    label = dict(labels).get(b"peer_id")
    if label is None:
        return None
    return _id(_ESCAPE.sub(lambda match: "\n" if match[1] == "n" else match[1], label.decode()))


def integer(value: float) -> int:
    """Return a sample's value as an integer. ValueError if it is not a count."""
    if not (0 <= value < _MAX_COUNT and value.is_integer()):
        raise ValueError("expected a count")
    return int(value)


def refusal(status: int, body: bytes) -> str | None:
    """Return why a metrics endpoint refused a request, and None if it did not."""
    if status == 200:
        return None
    # Consul and Nomad answer 415 without a Prometheus sink, OpenBao 400. An OpenBao standby also answers 400
    # if the token is not valid, so the body decides what a 400 means.
    if status == 415 or (status == 400 and b"prometheus is not enabled" in body[:1024]):
        return "disabled"
    if status in {401, 403} or (status == 400 and b"cannot forward local-only request" in body[:1024]):
        return "permission"
    return "not_found" if status == 404 else "status"


def _lines(body: bytes, names: re.Pattern[bytes]) -> Iterator[bytes]:
    end = 0
    while match := names.search(body, end):
        begin = body.rfind(b"\n", 0, match.start()) + 1
        end = body.find(b"\n", match.end())
        if end < 0:
            # A last line without a newline is truncated, so its value may be cut off too. Yield a text that
            # is never valid in its place.
            yield b"{"
            return
        yield body[begin:end].strip()


def _sample(line: bytes) -> tuple[bytes, Labels, float]:
    sample = _SAMPLE.fullmatch(line) if len(line) <= _MAX_LINE else None
    if sample is None:
        raise ValueError("expected name, labels and value")
    return sample["name"], tuple(sorted(_PAIR.findall(sample["labels"] or b""))), float(sample["value"])


def _has_raft(body: bytes) -> bool:
    for number, line in enumerate(_lines(body, _RAFT)):
        if number == MAX_LINES:
            break
        if not line.startswith(b"#") and suffix(re.split(rb"[ \t{]", line, maxsplit=1)[0], b"raft_"):
            return True
    return False


def _peer(series: Series) -> tuple[str, Series | None] | None:
    """Return the peer that a series of heartbeats is about, and the series that duplicates it.

    If the peer is in the label ``peer_id``, the duplicate is the legacy series with the peer in the metric's
    name. For a legacy series, the duplicate is None. The whole result is None if ``series`` does not count a
    peer's heartbeats.
    """
    name, labels = series
    label = suffix(name, _HEARTBEAT)
    if label is None or (label and not label.startswith(b"_")):
        return None
    peer = peer_id(labels)
    if peer is not None:
        others = tuple(each for each in labels if each[0] != b"peer_id")
        return peer, (b"%s_%s" % (name, peer.translate(_REPLACED).encode()), others)
    return (_id(label[1:].decode()), None) if label else None


def _id(text: str) -> str:
    if not is_text(text, _MAX_PEER):
        raise ValueError("expected the id of a peer")
    return text


def _seconds(name: bytes, total: float | None) -> float | None:
    """Convert a timer's sum from milliseconds to seconds. Return None if the sum is missing or invalid.

    Weaviate's timers, whose names contain ``timer_raft_``, are already in seconds.
    """
    unit = 1 if b"timer_raft_" in name else 1000
    return total / unit if total is not None and 0 <= total < math.inf else None
