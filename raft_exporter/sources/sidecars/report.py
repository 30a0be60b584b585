"""The wire format of the report that sidecars send each other, as JSON (docs/development/protocols.md).

:func:`encode` and :func:`decode` convert between that format and ``Report`` in ``cluster/evidence.py``, which
explains the fields. The structs here add the limits for untrusted input, and appear in the OpenAPI document.
Those of the assessment and of the log of observations have their own limits.

A report has evidence and observations, and no conclusions. It has ages instead of timestamps, so that the
clocks do not need to agree. Only overrides have timestamps.
"""

from collections.abc import Sequence
from functools import cache
from types import UnionType
from typing import TYPE_CHECKING, Annotated, Any, Final, Union, get_args, get_origin

import msgspec
from msgspec import Meta, Struct
from msgspec.structs import asdict, astuple, fields, replace

from raft_exporter.cluster.evidence import (
    Acceptance,
    Assessment,
    Configuration,
    MemberLog,
    Report,
    ReportedHistory,
    ReportedLog,
    ReportedMember,
    ReportedOverride,
    ReportedProofs,
    ReportedRoster,
    Seat,
    Server,
    StepTimes,
    Suffrage,
    WriteProbeState,
)
from raft_exporter.cluster.limits import (
    MAX_ADDRESS,
    MAX_ENTRIES,
    MAX_ID,
    MAX_VOTERS,
    Address,
    Age,
    Count,
    Id,
    Name,
)
from raft_exporter.cluster.names import HOST_NAME
from raft_exporter.cluster.observation import MAX_STREAMS, LogChange, LogExcerpt
from raft_exporter.cluster.observation_log import newest_of, only_of
from raft_exporter.cluster.override import FORCED, MAX_SECONDS, MAX_TEXT, Override
from raft_exporter.runtime.errors import ReportError
from raft_exporter.runtime.secret import Secret
from raft_exporter.runtime.text import is_text, version_or_empty
from raft_exporter.sources.sidecars.observations import is_valid, within_limits
from raft_exporter.sources.sidecars.proof import overrides_are_proved, prove_overrides

VERSION: Final = 2
"""A sidecar refuses any other version. 0.11.0 would take a report without conclusions for agreement."""
WHOLE_LOG: Final = "whole_log"
"""The query parameter that asks for the whole log of observations, and not only for its recent changes."""
MAX_BODY: Final = 1024 * 1024
"""The maximum size of a report in bytes."""
_BYTES_OF_AFTER: Final = 40
"""The most bytes of the field ``after``, which a stream gets if changes are left out."""
_MAX_AHEAD: Final = 86400.0
"""The largest accepted clock difference, in seconds. An override set further in the future is invalid."""


class _Version(Struct):
    version: int


class _Log(Struct, rename={"age": "age_seconds"}):
    # The fields must have the same names as in ReportedLog, because the two are converted by name.
    index: Count
    age: Age
    term: Count | None = None


class _MemberLog(Struct, rename={"peer": "id", "last_log_index": "index", "age": "age_seconds"}):
    peer: Id
    last_log_index: Count
    age: Age


class _Node(
    Struct,
    rename={
        "reporter": "id",
        "heartbeat_timeout": "heartbeat_timeout_seconds",
        "leaderless_for": "leaderless_seconds",
    },
):
    # The fields must have the same names as in Report, because the two are converted by name.
    reporter: Id
    address: str = ""
    isolated: bool = False
    installing_snapshot: bool = False
    heartbeat_timeout: Annotated[float, Meta(gt=0, le=600)] | None = None
    leads: bool = False
    follows: bool = False
    has_leader: bool = False
    sealed: bool = False
    api_down: bool = False
    log: _Log | None = None
    cluster_id: Name = ""
    leader: Address = ""
    commit_seconds: Age | None = None
    server_version: str = ""
    leaderless_for: Age | None = None
    """The seconds since the node last had a leader."""
    starting: bool = False
    """The server has not finished starting."""


class _Server(Struct, omit_defaults=True):
    id: Id
    address: Address
    suffrage: Suffrage
    name: Name = ""


class _Configuration(Struct):
    servers: Annotated[list[_Server], Meta(max_length=MAX_ENTRIES)]
    index: Count | None = None


def _in_seconds(*names: str) -> dict[str, str]:
    return {name: f"{name}_seconds" for name in names}


_SECONDS: Final = _in_seconds("silence", "heartbeat", "raft", "refused_for", "host", "unconnected")


class _Member(Struct, rename={"peer": "id", **_SECONDS}):
    # The fields must have the same names as in ReportedMember, because the two are converted by name.
    peer: Id
    silence: Age
    heartbeat: Age | None = None
    raft: Age | None = None
    refusals: Count = 0
    refused_for: Age = 0.0
    host: Age | None = None
    unanswered: bool = False
    unconnected: Age | None = None
    never_connected: bool = False
    port_answered: bool = False
    gone: bool = False


class _Muted(Struct):
    id: Id
    seconds: Annotated[float, Meta(ge=0, le=MAX_SECONDS)]


_WIRE_NAMES: Final[dict[type[Struct], tuple[str, dict[str, str]]]] = {
    ReportedOverride: ("_Override", {"peer": "id"}),
    WriteProbeState: ("_WriteProbe", _in_seconds("lasted", "worked", "took", "late")),
    StepTimes: ("_StepTimes", _in_seconds("store", "append", "to_leader")),
    Acceptance: ("_Acceptance", _in_seconds("age")),
    ReportedHistory: ("_History", {}),
    ReportedProofs: ("_Proofs", _in_seconds("entry_age", "served_age")),
    Assessment: (
        "_Assessment",
        {
            "database_size": "database_size_bytes",
            **_in_seconds("uptime", "restart_time"),
        },
    ),
}
"""For the assessment and its parts: the name in the OpenAPI document, and the keys that only reports use.

Evidence files have the same structs under the keys that ``cluster/evidence.py`` gives them.
"""


@cache
def _wire_type(kind: Any) -> Any:
    """Return a type with the same fields, defaults and limits as ``kind``, but with the keys of a report."""
    if kind in _WIRE_NAMES:
        name, keys = _WIRE_NAMES[kind]
        own = fields(kind)
        return msgspec.defstruct(
            name,
            [(field.name, _wire_type(field.type), field.default) for field in own],
            rename={field.name: field.encode_name for field in own} | keys,
        )
    if parts := tuple(map(_wire_type, get_args(kind))):
        origin: Any = Union if get_origin(kind) is UnionType else get_origin(kind)
        return origin[parts]
    return kind


if TYPE_CHECKING:
    _Assessment = Assessment
else:
    _Assessment = _wire_type(Assessment)


class _Seat(Struct):
    id: Id
    name: Name = ""
    abandoned: bool = False
    failed: bool = False


class _Roster(Struct):
    size: Annotated[int, Meta(ge=1, le=MAX_VOTERS)]
    vacancies: Annotated[list[_Seat], Meta(max_length=MAX_VOTERS)] = []


_NO_OVERRIDES: Final = msgspec.Raw(b"[]")
_Overrides = Annotated[list[msgspec.Raw], Meta(max_length=MAX_ENTRIES)]


class ReportDocument(Struct):
    """The report that a sidecar shares with the others: its contacts, its node's state, its observations."""

    version: int
    node: _Node
    members: Annotated[list[_Member], Meta(max_length=MAX_ENTRIES)]
    configuration: _Configuration | None = None
    assessment: _Assessment | None = None
    """What the sidecar knows about its node, its settings and its overrides."""
    observations: LogExcerpt | None = None
    """The recent changes in its log. Those of other sidecars count only in an authenticated response."""
    muted: Annotated[list[_Muted], Meta(max_length=MAX_ENTRIES)] = []
    """The members with an override that only this sidecar has."""
    muted_if_refused: Annotated[list[_Muted], Meta(max_length=MAX_ENTRIES)] = []
    """The members that have an override in ``overrides``.

    A sidecar without the right token can't authenticate ``overrides``, and ignores them. It uses this list
    instead, so that it still mutes these members.
    """
    overrides: msgspec.Raw = msgspec.field(default_factory=lambda: _NO_OVERRIDES)
    """The shared overrides. They are decoded only if the response or ``overrides_proof`` is authentic."""
    overrides_proof: str = ""
    host_names: Annotated[dict[str, str], Meta(max_length=MAX_ENTRIES)] = {}
    """The name of each member's host or pod, by member id."""
    opaque_ports: Annotated[dict[str, Age], Meta(max_length=MAX_ENTRIES)] = {}
    """The seconds since each Raft port closed a probe."""
    roster: _Roster | None = None
    member_logs: Annotated[list[_MemberLog], Meta(max_length=MAX_ENTRIES)] = []
    """The log positions that the leader's autopilot reports."""


class Message(Struct, frozen=True):
    """A decoded report, with the overrides that came with it.

    ``report.age`` is 0, since only the caller knows how long the request took. ``refused`` is the number of
    invalid overrides, or 1 if the whole list is not authenticated. ``fresh`` means that the response was
    signed for this request. Otherwise, the overrides may be a replayed copy of old ones.
    """

    report: Report
    overrides: tuple[Override, ...] = ()
    refused: int = 0
    fresh: bool = False


def encode(
    report: Report,
    overrides: Sequence[Override] = (),
    token: Secret | None = None,
    muted_if_refused: Sequence[tuple[str, float]] = (),
) -> bytes:
    """Encode a report.

    The report has the overrides only if there is an operators' ``token`` to authenticate them. A member with
    an invalid id is omitted. If the Raft configuration has such a member, the whole configuration is omitted,
    because it would be wrong without that member. A report that is too large loses its oldest observations.
    """
    encoded = _NO_OVERRIDES if token is None else msgspec.Raw(msgspec.json.encode(overrides[:MAX_ENTRIES]))
    members = [_Member(**asdict(member)) for member in report.members if is_text(member.peer, MAX_ID)]
    document = ReportDocument(
        version=VERSION,
        node=_encode_node(report),
        configuration=_encode_configuration(report.configuration),
        members=members[:MAX_ENTRIES],
        observations=report.observations and within_limits(report.observations),
        assessment=None if report.assessment is None else _on_wire(report.assessment),
        muted=[_Muted(*mute) for mute in report.muted[:MAX_ENTRIES]],
        muted_if_refused=[_Muted(*mute) for mute in muted_if_refused[:MAX_ENTRIES]],
        host_names={peer: name for peer, name in report.host_names[:MAX_ENTRIES] if is_text(peer, MAX_ID)},
        opaque_ports={peer: age for peer, age in report.opaque_ports[:MAX_ENTRIES] if is_text(peer, MAX_ID)},
        roster=_encode_roster(report.roster),
        member_logs=[
            _MemberLog(log.peer, log.last_log_index, log.age)
            for log in report.member_logs[:MAX_ENTRIES]
            if is_text(log.peer, MAX_ID)
        ],
        overrides=encoded,
        overrides_proof="" if token is None else prove_overrides(bytes(encoded), token),
    )
    body = msgspec.json.encode(document)
    if len(body) <= MAX_BODY or (log := document.observations) is None:
        return body
    used = sum(_bytes_of(change) for stream in log.streams for change in stream.changes)
    room = MAX_BODY - (len(body) - used) - MAX_STREAMS * _BYTES_OF_AFTER
    document.observations = newest_of(log, report.reporter, room, _bytes_of)
    return msgspec.json.encode(document)


def _bytes_of(change: LogChange) -> int:
    return len(msgspec.json.encode(change)) + len(",")


def decode(body: bytes, wall: float, token: Secret | None = None, *, proved: bool = False) -> Message:
    """Decode a report that arrived at the Unix time ``wall``. ReportError if it is not valid.

    ``token`` is the operators' token. If it is None, the report's overrides are ignored. Otherwise, they are
    accepted if the whole response is authenticated (``proved``), or if their ``overrides_proof`` was made
    with that token. An invalid override does not affect the other overrides.
    """
    if len(body) > MAX_BODY:
        raise ReportError("too_large", f"expected at most {MAX_BODY} bytes, got {len(body)} or more")
    try:
        version = msgspec.json.decode(body, type=_Version).version
        if version != VERSION:
            raise ReportError("version", f"expected version {VERSION} of the report, got {version}")
        document = msgspec.json.decode(body, type=ReportDocument)
    except (msgspec.DecodeError, UnicodeDecodeError, RecursionError) as error:
        raise ReportError("malformed", f"expected a sidecar's report, got something else: {error}") from error
    node, configuration = document.node, _decode_configuration(document.configuration)
    members = tuple(ReportedMember(**asdict(member)) for member in document.members)
    _check_ids(node.reporter)
    _check_ids(*(member.peer for member in members))
    overrides = [] if token is None else _overrides(document, wall, token, proved=proved)
    muted = document.muted or ([] if any(overrides) else document.muted_if_refused)
    report = Report(
        **_decode_node(node),
        members=members,
        configuration=configuration,
        observations=_decode_observations(document, proved=proved),
        muted=tuple((row.id, row.seconds) for row in muted),
        host_names=tuple(
            (peer, name)
            for peer, name in document.host_names.items()
            if HOST_NAME.fullmatch(name) and is_text(peer, MAX_ID)
        ),
        opaque_ports=tuple(each for each in document.opaque_ports.items() if is_text(each[0], MAX_ID)),
        roster=_decode_roster(document.roster),
        member_logs=tuple(MemberLog(**asdict(log)) for log in document.member_logs),
        assessment=_decode_assessment(document.assessment),
    )
    return Message(
        report=report,
        overrides=tuple(override for override in overrides if override is not None),
        refused=overrides.count(None),
        fresh=proved,
    )


def _encode_node(report: Report) -> _Node:
    values = {name: getattr(report, name) for name in _Node.__struct_fields__}
    values["log"] = report.log and _Log(**asdict(report.log))
    return _Node(**values)


def _decode_node(node: _Node) -> dict[str, Any]:
    """Return the fields of a ``Report`` that are about the reporter's node."""
    return asdict(node) | {
        "log": node.log and ReportedLog(**asdict(node.log)),
        "address": node.address[:MAX_ADDRESS],
        "server_version": version_or_empty(node.server_version),
    }


def _on_wire(value: Any) -> Any:
    """Return an assessment, or a part of it, as its wire type.

    Each list is cut to its limit, and loses the rows with an invalid id. The reader would otherwise refuse
    the whole report.
    """
    if isinstance(value, Struct):
        return _wire_type(type(value))(*map(_on_wire, astuple(value)))
    if isinstance(value, tuple):
        rows = [row for row in value if all(is_text(peer, MAX_ID) for peer in _ids_in(row))]
        return [_on_wire(row) if isinstance(row, Struct) else row for row in rows[:MAX_ENTRIES]]
    return value


def _ids_in(row: Any) -> tuple[str, ...]:
    """Return the ids in one row of a list of an assessment. A tuple begins with a member."""
    if isinstance(row, str):
        return (row,)
    if isinstance(row, tuple):
        return row[:1]
    return (row.peer,)


def _decode_assessment(received: _Assessment | None) -> Assessment | None:
    if received is None:
        return None
    assessment = msgspec.convert(received, Assessment, from_attributes=True)
    _check_ids(*{peer for peer, _ in assessment.signs})
    history = assessment.history
    acceptance = history.acceptance if history else None
    return replace(
        assessment,
        overrides=tuple(map(_with_valid_texts, assessment.overrides)),
        history=history and replace(history, acceptance=acceptance and _with_valid_texts(acceptance)),
    )


def _decode_observations(document: ReportDocument, *, proved: bool) -> LogExcerpt | None:
    """Return the log of a report. Any program at a member's address could invent what it passes on."""
    if document.observations is None:
        return None
    excerpt = document.observations if proved else only_of(document.observations, {document.node.reporter})
    if not is_valid(excerpt):
        raise ReportError("malformed", "expected observations with valid ids, in the order of their times")
    return excerpt


def _with_valid_texts[Signed: (ReportedOverride, Acceptance)](signed: Signed) -> Signed:
    return replace(signed, author=_text_or_empty(signed.author), reason=_text_or_empty(signed.reason))


def _text_or_empty(text: str) -> str:
    return text if is_text(text, MAX_TEXT) else ""


def _decode_configuration(received: _Configuration | None) -> Configuration | None:
    if received is None:
        return None
    _check_ids(*(server.id for server in received.servers))
    if not all(_is_address(server.address) and _is_address(server.name) for server in received.servers):
        raise ReportError("malformed", "expected addresses and names without control characters")
    return Configuration(tuple(Server(**asdict(server)) for server in received.servers), received.index)


def _encode_configuration(configuration: Configuration | None) -> _Configuration | None:
    if configuration is None or len(configuration.servers) > MAX_ENTRIES:
        return None
    if not all(
        is_text(server.id, MAX_ID) and _is_address(server.address) for server in configuration.servers
    ):
        return None
    return _Configuration(
        [_Server(**asdict(server)) for server in configuration.servers], configuration.index
    )


def _decode_roster(received: _Roster | None) -> ReportedRoster | None:
    if received is None:
        return None
    _check_ids(*(seat.id for seat in received.vacancies))
    seats = (
        Seat(seat.id, _seat_name(seat.name), "", seat.abandoned, seat.failed) for seat in received.vacancies
    )
    return ReportedRoster(received.size, tuple(seats))


def _seat_name(name: str) -> str:
    """Return the name of a departed voter from a report if it looks like a host name, else "A voter".

    Notifications show this name.
    """
    return name if all(map(HOST_NAME.fullmatch, name.split("."))) else "A voter"


def _encode_roster(roster: ReportedRoster | None) -> _Roster | None:
    if roster is None or roster.size > MAX_VOTERS:
        return None
    seats = (seat for seat in roster.vacancies[:MAX_VOTERS] if is_text(seat.id, MAX_ID))
    return _Roster(
        roster.size, [_Seat(seat.id, seat.name[:MAX_ID], seat.abandoned, seat.failed) for seat in seats]
    )


def _is_address(text: str) -> bool:
    return not text or is_text(text, MAX_ADDRESS)


def _check_ids(*ids: str) -> None:
    if not all(is_text(peer, MAX_ID) for peer in ids) or len(set(ids)) < len(ids):
        raise ReportError("malformed", "expected server ids without control characters, each once")


def _overrides(
    document: ReportDocument, wall: float, token: Secret, *, proved: bool
) -> list[Override | None]:
    """Return the overrides of a report, and None for each invalid one."""
    if document.overrides == _NO_OVERRIDES:
        return []
    if not proved and not overrides_are_proved(document.overrides_proof, bytes(document.overrides), token):
        return [None]
    try:
        overrides = msgspec.json.decode(document.overrides, type=_Overrides)
    except msgspec.DecodeError:
        return [None]
    return [_override(raw, wall) for raw in overrides]


def _override(raw: msgspec.Raw, wall: float) -> Override | None:
    try:
        override = msgspec.json.decode(raw, type=Override)
    except msgspec.DecodeError, UnicodeDecodeError, RecursionError:
        return None
    return override if is_sound(override, wall) else None


def is_sound(override: Override, wall: float) -> bool:
    """Return whether an override that arrived at the Unix time ``wall`` is valid.

    Its state must be one that an operator can set, and its texts must have valid characters and lengths. It
    must expire within 30 days. It may have been set at most a day in the future, which allows for wrong
    clocks.
    """
    return (
        override.state in {*FORCED, ""}
        and is_text(override.peer, MAX_ID)
        and (not override.node or is_text(override.node, MAX_ID))
        and all(not text or is_text(text, MAX_TEXT) for text in (override.author, override.reason))
        and 0 <= override.set_at <= wall + _MAX_AHEAD
        and 0 <= override.expires_at <= override.set_at + MAX_SECONDS
    )
