"""Parser for the Raft metrics in the packets of go-metrics' statsd and dogstatsd sinks.

The format of a line is ``<prefix>.[<host>.]raft.<name>[.<label>...]:<value>|<type>``. dogstatsd appends
``|#<tags>``.
"""

import re
from collections.abc import Sequence
from typing import Final

from msgspec import Struct

from raft_exporter.cluster.evidence import Role

REASONS: Final = ("malformed", "bad_value")
"""The reasons to reject a line."""
MAX_HEARTBEAT: Final = 86_400.0
"""The longest valid round trip in seconds."""

_RAFT: Final = re.compile(
    rb"raft\.(?:replication|rpc|net|thread|leader|state|transition|candidate|fsm|apply|commit)"
)
"""The metrics of hashicorp/raft. A service or a host can also have the name "raft"."""
_NEEDED: Final = re.compile(
    rb"raft\.(?:replication\.heartbeat|rpc\.processHeartbeat|state\.(?:follower|candidate|leader)"
    rb"|transition\.(?:heartbeat_timeout|leader_lease_timeout)|thread\.main\.saturation|leader\.lastContact)"
    rb"(?=[.:])"
)
_VALUE: Final = re.compile(rb"([0-9]{1,15}(?:\.[0-9]{1,12})?)\|([a-z]{1,2})((?:\|[^|]*)*)")
_PEER_TAG: Final = re.compile(rb"\|#(?:[^|]*,)?peer_id:([^|,]+)")
_NEWLINE: Final = 0x0A
_DOT: Final = 0x2E
_ROLES: Final = {
    b"raft.state.follower": Role.FOLLOWER,
    b"raft.state.candidate": Role.CANDIDATE,
    b"raft.state.leader": Role.LEADER,
    b"raft.transition.heartbeat_timeout": Role.CANDIDATE,
    b"raft.transition.leader_lease_timeout": Role.FOLLOWER,
}
_MAX_NAME: Final = 512
"""The maximum length of a metric name's prefix, and of its suffix, in a statsd line.

The suffix can contain a peer's id and a host name, each with up to 256 characters.
"""
_FLUSH: Final = 0.25
"""The longest time in seconds between two packets of the statsd sink. The sink flushes every 100 ms."""
_MAX_DIFFERENCE: Final = 0.010
"""The most seconds by which the round trips in the two lines of one heartbeat may differ.

In captured packets, they differ by up to 0.00042 s.
"""
_MAX_SCORE: Final = 16
"""The score of :class:`Deduplicator` stays between plus and minus this value.

A high score means that the node sends each heartbeat as two lines.
"""
_SINGLE: Final = 4
"""The points that the score of :class:`Deduplicator` loses if a heartbeat line has no duplicate."""
_MAX_UNTAGGED: Final = 16
"""How many heartbeat lines without a tag are dropped in a row, after a line with a dogstatsd tag.

dogstatsd sends each heartbeat with a tag and again without one, so these lines count as duplicates. If more
of them follow, the parser concludes that the sink has stopped using tags.
"""
_MAX_PEERS: Final = 1024


class Heartbeat(Struct, frozen=True):
    """A heartbeat that ``peer`` answered after ``seconds``.

    If ``tagged``, the peer comes from a dogstatsd tag. Otherwise, it comes from the metric's name, and can
    still have the host appended.
    """

    peer: str
    seconds: float
    tagged: bool = False


class StateEntered(Struct, frozen=True):
    """A metric line which says that the node has entered the Raft state ``role``.

    ``host`` is the host name at the end of the metric's name. It is empty if the metric's name has none.
    """

    role: Role
    host: str


class LeaderHeartbeat(Struct, frozen=True):
    """The node received a heartbeat from the leader."""

    host: str


class Activity(Struct, frozen=True):
    """A line of a metric that only Raft's main loop emits.

    ``host`` is the host name at the end of the metric's name.
    """

    host: str


Line = Heartbeat | StateEntered | LeaderHeartbeat | Activity


class Packet(Struct, frozen=True):
    """A parsed packet. ``raft``: it has metrics of hashicorp/raft. ``faults``: one reason per bad line."""

    raft: bool = False
    lines: tuple[Line, ...] = ()
    faults: tuple[str, ...] = ()


class Deduplicator:
    """Returns each heartbeat once, although hashicorp/raft emits it twice: with a peer label, and without.

    With dogstatsd, only the first of the two lines has a tag, so the untagged lines are dropped.

    The plain statsd sink writes both lines in the same way. The second one follows the first with a slightly
    higher value, possibly in the next packet. But with NoLegacyTelemetry, there is no second line, and two
    similar lines are two heartbeats. A score tells the two cases apart: it rises by 1 with each pair, and
    falls by 4 with each single line.

    Nomad's sink also appends the host to every name. The metrics without a peer show what that suffix is.
    """

    def __init__(self) -> None:
        self._pending: dict[str, tuple[float, float]] = {}
        """The round trip and the arrival time of each peer's last heartbeat line, if it has no duplicate yet.

        The line is kept because the sink can split a pair of lines across two packets.
        """
        self._score = 0
        self._found_single = False
        self._host = ""
        self._untagged: int | None = None
        """The number of lines without a tag since the last tag. None: the sink does not use tags."""

    def heartbeats(self, lines: Sequence[Line], at: float) -> list[Heartbeat]:
        """Return the heartbeats in a packet that arrived at the time ``at``, without their duplicates.

        If the sink has appended a host name to a peer's id, that host name is removed.
        """
        heartbeats = []
        for line in lines:
            if isinstance(line, Heartbeat):
                heartbeats.append(line)
            else:
                self._host = f".{line.host}" if line.host else ""
        untagged: dict[str, list[float]] = {}
        unique: list[Heartbeat] = []
        for heartbeat in heartbeats:
            if heartbeat.tagged:
                self._untagged = 0
                unique.append(heartbeat)
            elif not self._uses_tags():
                untagged.setdefault(heartbeat.peer.removesuffix(self._host), []).append(heartbeat.seconds)
        for peer, values in untagged.items():
            unique += [Heartbeat(peer, seconds) for seconds in self._without_pairs(peer, values, at)]
        # A line from an earlier packet has got no duplicate. Lower the score only once, even if that is so
        # for several peers: one lost packet can contain the duplicates of all peers.
        if self._found_single:
            self._rate(-_SINGLE)
            self._found_single = False
        return unique

    def _uses_tags(self) -> bool:
        if self._untagged is not None:
            self._untagged += 1
            if self._untagged > _MAX_UNTAGGED:
                self._untagged = None
        return self._untagged is not None

    def _without_pairs(self, peer: str, values: list[float], at: float) -> list[float]:
        unique = []
        pending = self._pending.pop(peer, None)
        i = 0
        if pending is not None:
            # The first line can be the duplicate of the previous packet's last line. The other lines then
            # come in pairs, so the number of this peer's lines is odd.
            is_split = len(values) % 2 == 1 and at - pending[1] <= _FLUSH and _is_pair(pending[0], values[0])
            i = int(is_split and self._score > 0)
            self._rate(i)
            self._found_single |= not i
        while i < len(values):
            pair = values[i : i + 2]
            if len(pair) == 1:
                if len(self._pending) >= _MAX_PEERS:
                    self._pending.clear()
                self._pending[peer] = pair[0], at
            elif _is_pair(*pair):
                self._rate(1)
                i += 1
                pair = pair[: 1 if self._score > -_MAX_SCORE // 2 else 2]
            else:
                self._rate(-_SINGLE)
                pair = pair[:1]
            unique += pair
            i += 1
        return unique

    def _rate(self, by: int) -> None:
        self._score = max(-_MAX_SCORE, min(self._score + by, _MAX_SCORE))


def _is_pair(first: float, second: float) -> bool:
    return 0 <= second - first <= _MAX_DIFFERENCE


def parse(packet: bytes) -> Packet:
    """Parse a packet. Invalid lines are ignored."""
    faults: list[str] = []
    lines: list[Line] = []
    found = False
    end = -1
    for match in _NEEDED.finditer(packet):
        start, name_end = match.span()
        if start < end or not _begins_name(packet, start):
            continue
        found = True
        end = packet.find(b"\n", name_end)
        if end < 0:
            end = len(packet)
        line = _parse_line(match[0], packet[name_end:end])
        if isinstance(line, str):
            faults.append(line)
        elif line is not None:
            lines.append(line)
    return Packet(raft=found or _has_raft(packet), lines=tuple(lines), faults=tuple(faults))


def _has_raft(packet: bytes) -> bool:
    return any(_begins_name(packet, match.start()) for match in _RAFT.finditer(packet))


def _begins_name(packet: bytes, at: int) -> bool:
    """Return whether the "raft." at the position ``at`` begins the name of a Raft metric.

    It does at the start of a line, or after a prefix, as in ``consul.raft.apply``. It does not inside a
    longer word, or in a tag.
    """
    before = packet[at - 1] if at else _NEWLINE
    if before != _DOT:
        return before == _NEWLINE
    earliest = at - _MAX_NAME if at > _MAX_NAME else 0
    start = packet.rfind(b"\n", earliest, at) + 1
    return (start > 0 or earliest == 0) and packet.find(b":", start, at) < 0


def _parse_line(name: bytes, rest: bytes) -> Line | str | None:
    """Parse the text after ``name``. Return the reason if it is invalid, None if it is irrelevant."""
    label, colon, values = rest.partition(b":")
    value = _VALUE.fullmatch(values)
    if not colon or value is None or len(label) > _MAX_NAME:
        return "malformed"
    try:
        return _line(name, label.decode().removeprefix("."), float(value[1]), value[2], value[3])
    except UnicodeDecodeError:
        return "malformed"


def _line(name: bytes, label: str, number: float, kind: bytes, sections: bytes) -> Line | str | None:
    if kind != (b"c" if name in _ROLES else b"ms"):
        return "malformed"
    if name in _ROLES:
        return StateEntered(_ROLES[name], label) if number > 0 else None
    if name == b"raft.rpc.processHeartbeat":
        return LeaderHeartbeat(label)
    if name != b"raft.replication.heartbeat":
        return Activity(label)
    seconds = number / 1000
    if seconds > MAX_HEARTBEAT:
        return "bad_value"
    if tag := _PEER_TAG.search(sections):
        return Heartbeat(tag[1].decode(), seconds, tagged=True)
    return Heartbeat(label, seconds) if label else "malformed"
