"""Parser for the stream of the Go observer. See docs/development/protocols.md."""

from collections.abc import Sequence
from typing import Annotated, Final

import msgspec
from msgspec import Meta, Struct
from msgspec.structs import replace

from raft_exporter.cluster.evidence import (
    Configuration,
    Evidence,
    HeartbeatFailed,
    HeartbeatsAnswered,
    LeaderChanged,
    MainLoopWorked,
    NodeIdentity,
    NodeStatus,
    ObservationKind,
    RoleChanged,
    Server,
    Timed,
    Timer,
)
from raft_exporter.cluster.histogram import BOUNDS
from raft_exporter.runtime.errors import StreamError
from raft_exporter.sources.raft_stats import MAX_SERVERS, ROLES, SUFFRAGES, RaftStats

STREAM_VERSION: Final = 1
MAX_LINE: Final = 262_144
"""The maximum length of a line in bytes, with its newline."""

_Age = Annotated[float, Meta(ge=0, le=1e12)]
_Count = Annotated[int, Meta(ge=0, le=2**63 - 1)]
_NO_CONTROLS: Final = r"\A[^\x00-\x1f\x7f-\x9f\u2028\u2029]*\Z"
_Id = Annotated[str, Meta(min_length=1, max_length=256, pattern=_NO_CONTROLS)]
_Text = Annotated[str, Meta(max_length=1024, pattern=_NO_CONTROLS)]
_Timeout = Annotated[float, Meta(ge=5, le=600_000)]

REASONS: Final = (
    "oversized",
    "truncated",
    "malformed",
    "invalid",
    "unknown_type",
    "no_hello",
    "unsupported_version",
    "too_many_servers",
    "another_node",
)
"""The reasons to reject a line."""


class Introduction(Struct, tag="hello"):
    """The message ``hello``: the first one on a connection, in which the observer identifies its node."""

    stream_version: int
    node_id: _Id = ""
    address: _Text = ""
    heartbeat_timeout_ms: _Timeout = 1000.0
    groups: _Count = 1
    views: bool = False


class StreamTimer(Struct):
    """The new samples of one go-metrics timer in the message ``stats``: their number and their sum."""

    name: str
    count: _Count
    sum: _Age


class Stats(Struct, tag="stats"):
    """The message ``stats``: the node's Raft statistics, its leader and its timers."""

    age_ms: _Age
    stats: RaftStats
    leader_id: _Text = ""
    leader_address: _Text = ""
    installing_snapshot: bool = False
    timers: Annotated[list[StreamTimer], Meta(max_length=len(Timer) * 4)] = []
    groups: _Count = 1
    main_loop_age_ms: _Age | None = None
    applying_ms: _Age = 0.0
    log_in_memory: bool = False


class StreamServer(Struct):
    """One server of the Raft configuration, in the message ``configuration``."""

    id: _Id
    address: _Text
    suffrage: str


class StreamConfiguration(Struct, tag="configuration"):
    """The message ``configuration``: the node's Raft configuration, with its log index."""

    servers: list[StreamServer]
    index: _Count = 0


class PeerHeartbeats(Struct):
    """The heartbeats that one follower has answered, in the message ``heartbeats``."""

    peer: _Id
    count: _Count
    last_age_ms: _Age
    sum_ms: _Age
    buckets: Annotated[list[_Count], Meta(min_length=len(BOUNDS) + 1, max_length=len(BOUNDS) + 1)]


class Heartbeats(Struct, tag="heartbeats"):
    """The message ``heartbeats``: which followers have answered this leader's heartbeats, and how fast."""

    age_ms: _Age
    peers: Annotated[list[PeerHeartbeats], Meta(max_length=MAX_SERVERS)]


class Observation(Struct, tag="observation"):
    """The message ``observation``: one event from hashicorp/raft, such as a new leader.

    Which fields are set depends on ``kind``.
    """

    age_ms: _Age
    kind: str
    peer: _Text = ""
    leader_id: _Text = ""
    leader_address: _Text = ""
    state: str = ""


class Dropped(Struct, tag="dropped"):
    """The message ``dropped``: how many observations the observer had to discard."""

    count: _Count


Message = Introduction | Stats | StreamConfiguration | Heartbeats | Observation | Dropped

_DECODER: Final[msgspec.json.Decoder[Message]] = msgspec.json.Decoder(Message)
_TIMERS: Final = {timer.value: timer for timer in Timer}
_KINDS: Final = {kind.value: kind for kind in ObservationKind}


def decode(line: bytes) -> Message:
    """Decode a line. StreamError if it is not valid."""
    try:
        return _DECODER.decode(line)
    except msgspec.ValidationError as error:
        text = str(error)
        if text.startswith("Invalid value") and text.endswith("`$.type`"):
            raise StreamError("unknown_type", "unknown message type") from None
        raise StreamError("invalid", f"expected a message of the observer: {text}") from None
    except (msgspec.DecodeError, UnicodeDecodeError, RecursionError) as error:
        raise StreamError("malformed", f"expected JSON: {error}") from None


def identity(hello: Introduction) -> NodeIdentity:
    """Return the identity of the node. StreamError if the version is not supported or the id is missing."""
    if hello.stream_version != STREAM_VERSION:
        raise StreamError(
            "unsupported_version", f"expected stream version {STREAM_VERSION}, got {hello.stream_version}"
        )
    if not hello.node_id:
        raise StreamError("invalid", "hello: expected a node_id")
    return NodeIdentity(
        id=hello.node_id, address=hello.address, heartbeat_timeout=hello.heartbeat_timeout_ms / 1000
    )


def status(message: Stats) -> NodeStatus:
    """Return the state of the node."""
    found = message.stats.status(message.leader_id, message.leader_address)
    return replace(
        found,
        installing_snapshot=message.installing_snapshot,
        age=message.age_ms / 1000,
        # ``heartbeats`` says that the observer reports every answered heartbeat. That is true only if the
        # process has one Raft group. With several, the observer drops each heartbeat that could belong to
        # another group.
        heartbeats=message.groups <= 1,
        # Raft counts an entry as applied as soon as the call to the state machine (FSM) begins, so its
        # statistics do not show a call that hangs. Count a running call as one more pending batch.
        fsm_pending=(found.fsm_pending or 0) + 1 if message.applying_ms else found.fsm_pending,
        applying_for=message.applying_ms / 1000,
        log_in_memory=message.log_in_memory,
    )


def main_loop(message: Stats) -> MainLoopWorked | None:
    """Return when Raft's main loop last worked, or None if the ``stats`` message does not say."""
    if message.main_loop_age_ms is None:
        return None
    return MainLoopWorked(age=message.age_ms / 1000 + message.main_loop_age_ms / 1000)


def timers(message: Stats) -> Sequence[Timed]:
    """Return the new samples of each known timer."""
    found = ((_TIMERS.get(each.name), each) for each in message.timers)
    return [Timed(timer, each.count, each.sum / timer.unit) for timer, each in found if timer is not None]


def configuration(message: StreamConfiguration) -> Configuration:
    """Return the configuration. StreamError if there are too many servers, or one occurs twice."""
    if len(message.servers) > MAX_SERVERS:
        raise StreamError(
            "too_many_servers", f"expected at most {MAX_SERVERS} servers, got {len(message.servers)}"
        )
    servers = []
    for server in message.servers:
        suffrage = SUFFRAGES.get(server.suffrage)
        if suffrage is None:
            raise StreamError("invalid", f"configuration: unknown suffrage {server.suffrage[:40]!r}")
        servers.append(Server(id=server.id, address=server.address, suffrage=suffrage))
    if len({server.id for server in servers}) < len(servers):
        raise StreamError("invalid", "configuration: expected each server once")
    return Configuration(servers=tuple(servers), index=message.index or None)


def heartbeats(message: Heartbeats) -> Sequence[HeartbeatsAnswered]:
    """Return the answered heartbeats of each peer."""
    age = message.age_ms / 1000
    return [
        HeartbeatsAnswered(
            peer=peer.peer,
            count=peer.count,
            total=peer.sum_ms / 1000,
            buckets=tuple(peer.buckets),
            age=age + peer.last_age_ms / 1000,
        )
        for peer in message.peers
        if peer.count
    ]


def observation(message: Observation) -> tuple[ObservationKind | None, Evidence | None]:
    """Return an observation's kind (None if unknown) and its evidence (None if it is no evidence)."""
    kind = _KINDS.get(message.kind)
    age = message.age_ms / 1000
    match kind:
        case ObservationKind.FAILED_HEARTBEAT:
            return kind, HeartbeatFailed(peer=message.peer, age=age)
        case ObservationKind.LEADER:
            return kind, LeaderChanged(
                leader_id=message.leader_id, leader_address=message.leader_address, age=age
            )
        case ObservationKind.STATE if message.state in ROLES:
            return kind, RoleChanged(role=ROLES[message.state], age=age)
        case _:
            return kind, None


class Lines:
    """Splits a byte stream into lines. It keeps at most one line in memory."""

    def __init__(self) -> None:
        self._rest = bytearray()
        self._skipping = False

    def feed(self, data: bytes) -> tuple[list[bytes], int]:
        """Add bytes. Return the completed lines, and the number of lines that were too long."""
        *complete, tail = data.split(b"\n")
        lines: list[bytes] = []
        oversized = 0
        for piece in complete:
            line = bytes(self._rest) + piece if self._rest else piece
            self._rest.clear()
            if self._skipping:
                self._skipping = False
            elif len(line) >= MAX_LINE:
                oversized += 1
            elif line:
                lines.append(line)
        if not self._skipping:
            self._rest += tail
            if len(self._rest) >= MAX_LINE:
                oversized += 1
                self._skipping = True
                self._rest.clear()
        return lines, oversized

    @property
    def half(self) -> bool:
        """Whether the last line is incomplete."""
        return bool(self._rest) or self._skipping
