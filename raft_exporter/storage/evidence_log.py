"""The evidence of the last 15 minutes, kept in memory for the command ``rehearse``.

Each record is one call of the cluster state. A new cluster state that gets the same calls in the same order
detects the same states. The detections also have all other input of the health checks, so that the logs of
all sidecars together can replay an incident (docs/development/recordings.md).
"""

import gzip
import io
import zlib
from collections import deque
from collections.abc import Callable, Iterable, Iterator, Sequence
from pathlib import Path
from typing import IO, Annotated, Any, Final, TypeAlias

import msgspec
from msgspec import Meta, Struct

from raft_exporter.cluster.evidence import Evidence, NodeIdentity, Server
from raft_exporter.cluster.override import Override
from raft_exporter.cluster.saved_state import Memory
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.thresholds import Policy
from raft_exporter.runtime.errors import StoreError, system_reason

_SEGMENTS: Final = 15
"""How many complete segments, each with about a minute of records, are kept besides the current one."""

_SEGMENT_SECONDS: Final = 60.0
_SEGMENT_RECORDS: Final = 20_000
_SEGMENT_BYTES: Final = 1 << 20
"""The limits of one segment of the recorded evidence: its seconds, records and compressed bytes."""

_DERIVED: Final = frozenset({"profile", "unix_time"})
"""The fields of the status that a replay derives from ``Circumstances.wording`` and ``Detection.wall``."""

MAX_LINE: Final = 3 << 20
"""Maximum size of one record in characters."""

Time = Annotated[float, Meta(ge=0, le=1e10)]
"""Unix time in seconds."""

Observed = Annotated[float, Meta(ge=0, le=1e10)]
"""Seconds since the start of the sidecar, without the times in which it was paused."""

Seconds = Annotated[float, Meta(gt=0, le=1e6)]


class Began(Struct, frozen=True, tag="began", array_like=True):
    """Records that the cluster state was created at the time ``at`` (as a Unix time: ``wall``).

    The call is ``ClusterState(Thresholds.of(heartbeat_timeout, policy), static, at)``.
    """

    at: Observed
    wall: Time
    heartbeat_timeout: Seconds
    policy: Policy
    static: tuple[Server, ...]


class Restored(Struct, frozen=True, tag="restored", array_like=True):
    """Records the call ``ClusterState.restore(memory, age, at)``."""

    at: Observed
    memory: Memory
    age: float


class Took(Struct, frozen=True, tag="took", array_like=True):
    """Records the call ``ClusterState.take(evidence, at)``."""

    at: Observed
    evidence: Evidence


class Circumstances(Struct, frozen=True):
    """What the core reads besides the evidence and the sidecar's status. Stored files have these names."""

    sources: dict[str, bool | None] = {}
    """Whether each source is connected."""
    api_refuses: bool = False
    dropped: int = 0
    """How many observations the Go observer has dropped."""
    host_name: str = ""
    system: str | None = None
    wording: tuple[str | None, str] = (None, "")
    """The name and the version that select the entry in ``config/profiles.yml``."""
    cluster: str = ""
    expected_voters: int | None = None
    has_token: bool = False
    """Whether the sidecar has an operators' token with which it shares its overrides."""
    has_secret: bool = False
    """Whether it has ``reports.token_file``."""


class Overridden(Struct, frozen=True, tag="overridden"):
    """A person has set or cleared an override at this sidecar."""

    override: Override


class Accepted(Struct, frozen=True, tag="accepted"):
    """A person has accepted or announced a loss of data at this sidecar."""

    author: str
    reason: str
    announces: bool


Decision: TypeAlias = Overridden | Accepted


class Detection(Struct, frozen=True, tag="judged", array_like=True):
    """Records the call ``ClusterState.detect(at)``, which happened at the Unix time ``wall``.

    ``changes`` has the fields of :class:`Circumstances` and of ``SidecarStatus`` that have changed since the
    last detection, and ``decisions`` what people have done since then.
    """

    at: Observed
    wall: Time
    changes: dict[str, Any] = {}
    decisions: tuple[Decision, ...] = ()


class Adopted(Struct, frozen=True, tag="adopted", array_like=True):
    """Records the call ``ClusterState.adopt(Thresholds.of(heartbeat_timeout, policy), static, at)``."""

    at: Observed
    heartbeat_timeout: Seconds
    policy: Policy
    static: tuple[Server, ...]


Record: TypeAlias = Began | Restored | Took | Detection | Adopted

_HEADER: Final = b'{"format":"raft-exporter evidence","version":1}\n'
"""The first line of a file. Each further line is one record."""

_encode: Final = msgspec.json.Encoder().encode
_decode: Final = msgspec.json.Decoder(Record).decode


class _Segment:
    """About one minute of records, compressed. A replay can begin with any segment."""

    def __init__(self, at: float, start: Iterable[Record]) -> None:
        self.at = at
        self.start = gzip.compress(b"".join(_encode(record) + b"\n" for record in start))
        """The records that create the cluster state as it was before this segment."""
        self.records = 0
        self.size = 0
        self._chunks: list[bytes] = []
        self._compressor = zlib.compressobj(level=1, wbits=31)  # gzip

    def add(self, record: Record) -> None:
        self.records += 1
        if chunk := self._compressor.compress(_encode(record) + b"\n"):
            self._chunks.append(chunk)
            self.size += len(chunk)

    def is_full(self, at: float) -> bool:
        return (
            at - self.at >= _SEGMENT_SECONDS
            or self.records >= _SEGMENT_RECORDS
            or self.size >= _SEGMENT_BYTES
        )

    def compressed(self) -> list[bytes]:
        """Return the parts of a complete gzip stream of all records so far."""
        return [*self._chunks, self._compressor.copy().flush()]


class EvidenceLog:
    """Records the calls of one cluster state, so that ``rehearse`` can replay them.

    With each call of ``adopt``, ``restore``, ``take`` or ``detect``, call the matching method here.
    ``static`` are the members from the configuration. ``wall`` returns the Unix time. ``copy`` gets each
    record too, for a reader that needs more than 15 minutes, or must outlast this process.
    """

    def __init__(
        self,
        state: ClusterState,
        static: Sequence[Server],
        wall: Callable[[], float],
        copy: Callable[[Record], None] = lambda _: None,
    ) -> None:
        self._copy = copy
        self._fields: dict[str, Any] = {}
        """The values of ``Detection.changes`` that the present segment has."""
        self._decisions: list[Decision] = []
        self._state = state
        self._static = tuple(static)
        self._wall = wall
        self._complete: deque[tuple[bytes, list[bytes]]] = deque(maxlen=_SEGMENTS)
        """The start and the compressed records of each complete segment.

        The records stay in small chunks, because large objects would fragment the heap.
        """
        began = self._began(state.started_at)
        self._segment = _Segment(state.started_at, [began])
        copy(began)

    def add_settings(self, static: Sequence[Server], at: float) -> None:
        """Record that the cluster state has new thresholds and these static members."""
        self._static = tuple(static)
        thresholds = self._state.thresholds
        self._add(Adopted(at, thresholds.heartbeat_timeout, thresholds.policy, self._static))

    def add_memory(self, memory: Memory, age: float, at: float) -> None:
        """Record that the cluster state was restored from ``memory``."""
        self._add(Restored(at, memory, age))

    def add_evidence(self, evidence: Evidence, at: float) -> None:
        """Record a piece of evidence."""
        self._add(Took(at, evidence))

    def add_decision(self, decision: Decision) -> None:
        """Record what a person has decided, with the next detection."""
        self._decisions.append(decision)

    def add_detection(self, at: float, *inputs: Struct) -> None:
        """Record that the states of all members were detected, with these circumstances and this status."""
        known = self._fields
        changes = {
            name: value
            for each in inputs
            for name, value in msgspec.structs.asdict(each).items()
            if name not in _DERIVED and (name not in known or known[name] != value)
        }
        known |= changes
        self._add(Detection(at, self._wall(), changes, tuple(self._decisions)))
        self._decisions.clear()
        if self._segment.is_full(at):
            known.clear()
            self._complete.append((self._segment.start, self._segment.compressed()))
            self._segment = _Segment(at, self._snapshot(at))

    def export(self) -> bytes:
        """Return all records as a gzip file of JSON lines."""
        segments = [*self._complete, (self._segment.start, self._segment.compressed())]
        start, _ = segments[0]
        return b"".join(
            [gzip.compress(_HEADER), start, *(part for _, records in segments for part in records)]
        )

    def _add(self, record: Record) -> None:
        self._segment.add(record)
        self._copy(record)

    def _began(self, at: float) -> Began:
        thresholds = self._state.thresholds
        return Began(at, self._wall(), thresholds.heartbeat_timeout, thresholds.policy, self._static)

    def _snapshot(self, at: float) -> Iterator[Record]:
        """Return the records with which a replay can begin at the time ``at``.

        These records create a cluster state like the present one, but not an exact copy. The members' states
        are restored in the same way as after a restart of the sidecar.
        """
        node = self._state.node
        yield self._began(at)
        if node.id is not None:
            yield Took(at, NodeIdentity(node.id, node.address))
        if self._state.configuration is not None:
            yield Took(at, self._state.configuration)
        yield Restored(at, self._state.remember(at), 0.0)
        if (status := self._state.recent_status(at)) is not None:
            yield Took(at, msgspec.structs.replace(status, age=at - node.status_at))


def write_file(path: Path, records: Iterable[Record]) -> int:
    """Write records to a new file and return their number. Compress the file if its name ends in ``.gz``."""
    number = 0
    try:
        with gzip.open(path, "xb") if path.suffix == ".gz" else path.open("xb") as file:
            file.write(_HEADER)
            for number, record in enumerate(records, 1):  # noqa: B007 - it is returned
                file.write(_encode(record) + b"\n")
    except OSError as error:
        raise StoreError(f"{path}: {system_reason(error)}") from error
    return number


def read_records(content: bytes, source: str) -> Iterator[Record]:
    """Decode the content of an evidence file, compressed or not. StoreError names ``source`` and the line."""
    file: IO[bytes] = io.BytesIO(content)
    if content.startswith(b"\x1f\x8b"):
        file = gzip.GzipFile(fileobj=file)  # type: ignore[assignment]
    # A byte that is not UTF-8 becomes a surrogate, which the decoder refuses with the right line number.
    text = io.TextIOWrapper(file, "utf-8-sig", "surrogateescape")
    number = 1
    try:
        if text.readline(len(_HEADER)) != _HEADER.decode():
            raise StoreError(
                f"{source}: expected an evidence file written by raft-exporter, got something else"
            )
        while line := text.readline(MAX_LINE):
            number += 1
            if line.isspace():
                continue
            if not line.endswith(("\n", "]")):  # an editor can remove the last line break
                raise StoreError(
                    f"{source}: line {number}: expected a complete line, got a truncated or oversized one"
                )
            yield _decode(line)
    except (EOFError, zlib.error, gzip.BadGzipFile) as error:
        raise StoreError(f"{source}: line {number}: expected a complete gzip file: {error}") from error
    except (msgspec.MsgspecError, UnicodeError, RecursionError) as error:
        raise StoreError(f"{source}: line {number}: expected an evidence record: {error}") from error
