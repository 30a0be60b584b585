"""The wire format of the report that sidecars send each other, as JSON (docs/development/protocols.md).

:func:`encode` and :func:`decode` convert between that format and ``Report`` in ``cluster/evidence.py``, which
explains the fields. The structs here add the limits for untrusted input, and appear in the OpenAPI document.

A report has its sidecar's direct evidence and its own conclusions. In general, it does not repeat the
problems that the sidecars have agreed on. There are two exceptions:

- Problems that were resolved lately, because another sidecar may have missed the evidence for that.
- Problems that no sidecar can confirm any more, but whose end is not proven. A sidecar that restarts learns
  of them in this way.

A report has ages instead of timestamps, so that the clocks do not need to agree. Only overrides have
timestamps.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Annotated, Final

import msgspec
from msgspec import Meta, Struct
from msgspec.structs import asdict, replace

from raft_exporter.cluster.evidence import (
    ASSESSMENT_KEYS,
    Assessment,
    Configuration,
    MemberLog,
    Report,
    ReportedLog,
    ReportedMember,
    ReportedRoster,
    Role,
    Seat,
    Server,
    Sign,
    Suffrage,
    UnverifiedProblem,
    WriteResult,
)
from raft_exporter.cluster.names import HOST_NAME
from raft_exporter.cluster.node import Node
from raft_exporter.cluster.override import FORCED, MAX_SECONDS, MAX_TEXT, Override
from raft_exporter.cluster.roster import MAX_VOTERS
from raft_exporter.runtime.errors import ReportError
from raft_exporter.runtime.secret import Secret
from raft_exporter.runtime.text import is_text, version_or_empty
from raft_exporter.sources.sidecars.earlier_reports import converted, with_earlier_signs
from raft_exporter.sources.sidecars.proof import overrides_are_proved, prove_overrides

VERSION: Final = 1
MAX_BODY: Final = 1024 * 1024
"""The maximum size of a report in bytes."""
MAX_ENTRIES: Final = 1000
"""The maximum number of members, of servers and of overrides."""

_MAX_ID: Final = 256
_MAX_ADDRESS: Final = 1024
_MAX_AHEAD: Final = 86400.0
"""The largest accepted clock difference, in seconds. An override set further in the future is invalid."""

_Age = Annotated[float, Meta(ge=0, le=1e12)]
_Count = Annotated[int, Meta(ge=0, le=2**63 - 1)]
_Id = Annotated[str, Meta(min_length=1, max_length=_MAX_ID)]
_Name = Annotated[str, Meta(max_length=_MAX_ID)]
_Address = Annotated[str, Meta(max_length=_MAX_ADDRESS)]


class _Version(Struct):
    version: int


class _Log(Struct, rename={"age": "age_seconds"}):
    # The fields must have the same names as in ReportedLog, because the two are converted by name.
    index: _Count
    age: _Age
    term: _Count | None = None


class _MemberLog(Struct, rename={"peer": "id", "last_log_index": "index", "age": "age_seconds"}):
    peer: _Id
    last_log_index: _Count
    age: _Age


class _Node(Struct):
    id: _Id
    address: str = ""
    role: str = Role.UNKNOWN
    term: int | None = None
    """The role and term are for other programs. Sidecars do not use them."""
    isolated: bool = False
    installing_snapshot: bool = False
    heartbeat_timeout_seconds: Annotated[float, Meta(gt=0, le=600)] | None = None
    leads: bool = False
    follows: bool = False
    has_leader: bool = False
    sealed: bool = False
    api_down: bool = False
    log: _Log | None = None
    cluster_id: _Name = ""
    leader: _Address = ""
    commit_seconds: _Age | None = None
    server_version: str = ""
    leaderless_seconds: _Age | None = None
    """The seconds since the node last had a leader. Sidecars before version 0.8.0 do not send it."""
    starting: bool = False
    """The server has not finished starting. Sidecars before version 0.10.0 do not send it."""


class _Server(Struct, omit_defaults=True):
    id: _Id
    address: _Address
    suffrage: Suffrage
    name: _Name = ""


class _Configuration(Struct):
    servers: Annotated[list[_Server], Meta(max_length=MAX_ENTRIES)]
    index: _Count | None = None


_SECONDS: Final = {
    name: f"{name}_seconds" for name in ("silence", "heartbeat", "raft", "refused_for", "host", "unconnected")
}


class _Member(Struct, rename={"peer": "id", **_SECONDS}):
    # The fields must have the same names as in ReportedMember, because the two are converted by name.
    peer: _Id
    silence: _Age
    heartbeat: _Age | None = None
    raft: _Age | None = None
    refusals: _Count = 0
    refused_for: _Age = 0.0
    host: _Age | None = None
    unanswered: bool = False
    unconnected: _Age | None = None
    never_connected: bool = False
    port_answered: bool = False
    gone: bool = False


class _Check(Struct, omit_defaults=True):
    check: _Id
    peer: _Name = ""
    cause: _Name = ""


class _Muted(Struct):
    id: _Id
    seconds: Annotated[float, Meta(ge=0, le=MAX_SECONDS)]


class _Voter(Struct, rename={"peer": "id", "takes_part": "confirms"}):
    peer: _Id
    standing: _Id
    absence: _Name = ""
    takes_part: bool = False


class _Override(Struct, rename={"peer": "id"}):
    peer: _Id
    set_at: _Age
    until_online: bool = False
    author: str = ""
    reason: str = ""

    def __post_init__(self) -> None:
        self.author, self.reason = (
            text if is_text(text, MAX_TEXT) else "" for text in (self.author, self.reason)
        )


_Ids = Annotated[list[_Id], Meta(max_length=MAX_ENTRIES)]
_Keys = Annotated[list[tuple[_Id, _Name]], Meta(max_length=MAX_ENTRIES)]


class _Problem(Struct):
    check: _Id
    peer: _Name = ""
    cause: _Name = ""
    members: _Ids = []
    sidecars: _Ids = []
    leader: _Address = ""
    missing: _Ids = []


class _Absence(Struct, rename={"peer": "id", "age": "age_seconds", "back_for": "back_for_seconds"}):
    peer: _Id
    age: _Age
    back_for: _Age = 0.0


class _Gap(Struct, rename={"peer": "id", "age": "age_seconds"}):
    # The fields must have the same names as in ReportedGap, because the two are converted by name.
    peer: _Id
    age: _Age
    is_restart: bool = False


class _WriteProbe(
    Struct,
    rename={
        "lasted": "lasted_seconds",
        "worked": "worked_seconds",
        "took": "took_seconds",
        "late": "late_seconds",
    },
):
    # The fields must have the same names as in WriteProbeState, because the two are converted by name.
    result: WriteResult
    lasted: _Age = 0.0
    worked: _Age | None = None
    is_only_slow: bool = False
    is_received: bool = True
    took: _Age | None = None
    late: _Age | None = None


class _StepTimes(
    Struct, rename={"store": "store_seconds", "append": "append_seconds", "to_leader": "to_leader_seconds"}
):
    # The fields must have the same names as in StepTimes, because the two are converted by name.
    store: _Age | None = None
    append: _Age | None = None
    busy: _Age | None = None
    to_leader: _Age | None = None


class _Assessment(
    Struct,
    rename=ASSESSMENT_KEYS
    | {
        "uptime": "uptime_seconds",
        "outage_age": "outage_age_seconds",
        "restart_time": "restart_time_seconds",
        "database_size": "database_size_bytes",
    },
):
    # The fields must have the same names as in Assessment, because the two are converted by name.
    leader: _Address = ""
    voters: Annotated[list[_Voter], Meta(max_length=MAX_ENTRIES)] = []
    confirming: _Keys = []
    abstains: _Ids = []
    disabled: _Ids = []
    overrides: Annotated[list[_Override], Meta(max_length=MAX_ENTRIES)] = []
    reserved: _Name | None = ""
    api_expired: bool = False
    """Whether the certificate of the node's API has expired.

    Sidecars of version 0.3.0 use this field. Later versions read the same fact from ``signs``.
    """
    leaderless: bool | None = None
    """The node runs, and has no leader.

    Sidecars before version 0.4.0 send neither this nor the following fields.
    """
    applies_nothing: bool = False
    signs: _Keys = []
    cant_tell: _Ids = []
    cant_tell_members: _Ids = []
    unverified: Annotated[list[_Problem], Meta(max_length=MAX_ENTRIES)] = []
    resolved: _Keys = []
    restarted: Annotated[list[tuple[_Id, _Age]], Meta(max_length=MAX_ENTRIES)] = []
    uptime: _Age | None = None
    absences: Annotated[list[_Absence], Meta(max_length=MAX_ENTRIES)] = []
    """How long each stopped member has been away.

    Sidecars before version 0.5.0 send neither this nor the following fields.
    """
    waiting: Annotated[list[tuple[_Id, _Name, _Age]], Meta(max_length=MAX_ENTRIES)] = []
    at_risk: _Ids = []
    inhibiting: _Keys = []
    """The check and the member of each alert that the sidecar raises, and that can inhibit other alerts.

    Sidecars before version 0.6.0 send neither this nor the following field.
    """
    outage_age: _Age | None = None
    restart_time: _Age | None = None
    """The sidecar's setting ``cluster.restart_time``, in seconds.

    Sidecars before version 0.7.0 send neither this nor the following fields.
    """
    expected_voters: Annotated[int, Meta(ge=0, le=MAX_VOTERS)] | None = None
    departed: _Ids = []
    write_probe: _WriteProbe | None = None
    """The state of the sidecar's write probe. Sidecars before version 0.8.0 do not send it."""
    step_times: _StepTimes | None = None
    """Where the time of a write goes at the sidecar's node. Sidecars before version 0.9.0 do not send it."""
    gaps: Annotated[list[_Gap], Meta(max_length=MAX_ENTRIES)] = []
    """The recent restarts and dropouts of the voters. Sidecars before version 0.10.0 do not send them."""
    database_size: _Count | None = None
    """The size of the server's database without free pages. Sidecars before version 0.10.0 do not send it."""


class _Seat(Struct):
    id: _Id
    name: _Name = ""
    abandoned: bool = False
    failed: bool = False


class _Roster(Struct):
    size: Annotated[int, Meta(ge=1, le=MAX_VOTERS)]
    vacancies: Annotated[list[_Seat], Meta(max_length=MAX_VOTERS)] = []


_NO_OVERRIDES: Final = msgspec.Raw(b"[]")
_Overrides = Annotated[list[msgspec.Raw], Meta(max_length=MAX_ENTRIES)]


class ReportDocument(Struct):
    """The report that a sidecar shares with the others: its contacts, its node's state, its problems."""

    version: int
    node: _Node
    members: Annotated[list[_Member], Meta(max_length=MAX_ENTRIES)]
    configuration: _Configuration | None = None
    checks: Annotated[list[_Check], Meta(max_length=MAX_ENTRIES)] = []
    """The active health checks of that sidecar."""
    assessment: _Assessment | None = None
    """The reporting sidecar's conclusions besides ``checks``, such as which member is the leader.

    Sidecars before version 0.3.0 do not send it.
    """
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
    opaque_ports: Annotated[dict[str, _Age], Meta(max_length=MAX_ENTRIES)] = {}
    """The seconds since each Raft port closed a probe. Sidecars before version 0.9.0 do not send it."""
    roster: _Roster | None = None
    member_logs: Annotated[list[_MemberLog], Meta(max_length=MAX_ENTRIES)] = []
    """The log positions that the leader's autopilot reports. Sidecars before version 0.8.0 do not send it."""
    sidecars: dict[str, msgspec.Raw] = {}
    """Always empty, because sidecars exchange no addresses. It exists because other programs expect it."""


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
    node: Node | None = None,
    muted_if_refused: Sequence[tuple[str, float]] = (),
) -> bytes:
    """Encode a report of the sidecar of ``node``.

    The report has the overrides only if there is an operators' ``token`` to authenticate them. A member with
    an invalid id is omitted. If the Raft configuration has such a member, the whole configuration is omitted,
    because it would be wrong without that member.
    """
    encoded = _NO_OVERRIDES if token is None else msgspec.Raw(msgspec.json.encode(overrides[:MAX_ENTRIES]))
    members = [_Member(**asdict(member)) for member in report.members if is_text(member.peer, _MAX_ID)]
    causes = {(check, peer): cause for check, peer, cause in report.causes}
    document = ReportDocument(
        version=VERSION,
        node=_Node(
            id=report.reporter,
            address=report.address,
            role=node.role if node else Role.UNKNOWN,
            term=node.status.term if node and node.status else None,
            isolated=report.isolated,
            installing_snapshot=report.installing_snapshot,
            heartbeat_timeout_seconds=report.heartbeat_timeout,
            leads=report.leads,
            has_leader=report.has_leader,
            sealed=report.sealed,
            api_down=report.api_down,
            starting=report.starting,
            follows=report.follows,
            log=None if report.log is None else _Log(**asdict(report.log)),
            cluster_id=report.cluster_id,
            leader=report.leader,
            commit_seconds=report.commit_seconds,
            server_version=report.server_version,
            leaderless_seconds=report.leaderless_for,
        ),
        configuration=_encode_configuration(report.configuration),
        members=members[:MAX_ENTRIES],
        checks=[_Check(*key, causes.get(key, "")) for key in report.checks[:MAX_ENTRIES]],
        assessment=None
        if report.assessment is None
        else _encode_assessment(with_earlier_signs(report.assessment, report, node), report.reporter),
        muted=[_Muted(*mute) for mute in report.muted[:MAX_ENTRIES]],
        muted_if_refused=[_Muted(*mute) for mute in muted_if_refused[:MAX_ENTRIES]],
        host_names={peer: name for peer, name in report.host_names[:MAX_ENTRIES] if is_text(peer, _MAX_ID)},
        opaque_ports={peer: age for peer, age in report.opaque_ports[:MAX_ENTRIES] if is_text(peer, _MAX_ID)},
        roster=_encode_roster(report.roster),
        member_logs=[
            _MemberLog(log.peer, log.last_log_index, log.age)
            for log in report.member_logs[:MAX_ENTRIES]
            if is_text(log.peer, _MAX_ID)
        ],
        overrides=encoded,
        overrides_proof="" if token is None else prove_overrides(bytes(encoded), token),
    )
    return msgspec.json.encode(document)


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
    _check_ids(node.id)
    _check_ids(*(member.peer for member in members))
    overrides = [] if token is None else _overrides(document, wall, token, proved=proved)
    muted = document.muted or ([] if any(overrides) else document.muted_if_refused)
    report = Report(
        reporter=node.id,
        members=members,
        isolated=node.isolated,
        installing_snapshot=node.installing_snapshot,
        heartbeat_timeout=node.heartbeat_timeout_seconds,
        configuration=configuration,
        checks=tuple((row.check, row.peer) for row in document.checks),
        leads=node.leads,
        has_leader=node.has_leader,
        sealed=node.sealed,
        api_down=node.api_down,
        starting=node.starting,
        follows=node.follows,
        log=None if node.log is None else ReportedLog(**asdict(node.log)),
        muted=tuple((row.id, row.seconds) for row in muted),
        causes=tuple((row.check, row.peer, row.cause) for row in document.checks if row.cause),
        address=node.address[:_MAX_ADDRESS],
        cluster_id=node.cluster_id,
        leader=node.leader,
        commit_seconds=node.commit_seconds,
        server_version=version_or_empty(node.server_version),
        leaderless_for=node.leaderless_seconds,
        host_names=tuple(
            (peer, name)
            for peer, name in document.host_names.items()
            if HOST_NAME.fullmatch(name) and is_text(peer, _MAX_ID)
        ),
        opaque_ports=tuple(each for each in document.opaque_ports.items() if is_text(each[0], _MAX_ID)),
        roster=_decode_roster(document.roster),
        member_logs=tuple(MemberLog(**asdict(log)) for log in document.member_logs),
    )
    return Message(
        report=_with_assessment(report, document.assessment),
        overrides=tuple(override for override in overrides if override is not None),
        refused=overrides.count(None),
        fresh=proved,
    )


def _with_assessment(report: Report, sent: _Assessment | None) -> Report:
    if sent is None:
        return converted(report)
    in_problems = (peer for problem in sent.unverified for peer in _ids_in(problem))
    _check_ids(
        *{*(voter.peer for voter in sent.voters), *dict(sent.signs), *sent.cant_tell_members, *in_problems}
    )
    assessment = msgspec.convert(
        replace(sent, leaderless=bool(sent.leaderless)), Assessment, from_attributes=True
    )
    report = replace(report, assessment=assessment)
    return converted(report, api_expired=sent.api_expired) if sent.leaderless is None else report


def _ids_in(problem: _Problem | UnverifiedProblem) -> tuple[str, ...]:
    return *problem.members, *problem.sidecars, *problem.missing


def _encode_assessment(assessment: Assessment, reporter: str) -> _Assessment:
    return _Assessment(
        leader=assessment.leader,
        voters=[_Voter(**asdict(voter)) for voter in assessment.voters if is_text(voter.peer, _MAX_ID)][
            :MAX_ENTRIES
        ],
        confirming=list(assessment.confirming[:MAX_ENTRIES]),
        abstains=list(assessment.abstains),
        disabled=list(assessment.disabled),
        overrides=[_Override(**asdict(override)) for override in assessment.overrides[:MAX_ENTRIES]],
        reserved=assessment.reserved,
        api_expired=(reporter, Sign.EXPIRED) in assessment.signs,
        signs=[(peer, sign) for peer, sign in assessment.signs if is_text(peer, _MAX_ID)][:MAX_ENTRIES],
        leaderless=assessment.leaderless,
        applies_nothing=assessment.applies_nothing,
        cant_tell=list(assessment.cant_tell),
        cant_tell_members=[peer for peer in assessment.cant_tell_members if is_text(peer, _MAX_ID)][
            :MAX_ENTRIES
        ],
        unverified=[
            _Problem(**asdict(problem))
            for problem in assessment.unverified[:MAX_ENTRIES]
            if all(is_text(peer, _MAX_ID) for peer in _ids_in(problem))
        ],
        resolved=list(assessment.resolved[:MAX_ENTRIES]),
        restarted=list(assessment.restarted[:MAX_ENTRIES]),
        uptime=assessment.uptime,
        absences=[
            _Absence(**asdict(row)) for row in assessment.absences[:MAX_ENTRIES] if is_text(row.peer, _MAX_ID)
        ],
        inhibiting=list(assessment.inhibiting[:MAX_ENTRIES]),
        outage_age=assessment.outage_age,
        restart_time=assessment.restart_time,
        expected_voters=assessment.expected_voters,
        waiting=list(assessment.waiting[:MAX_ENTRIES]),
        departed=[peer for peer in assessment.departed[:MAX_ENTRIES] if is_text(peer, _MAX_ID)],
        write_probe=_WriteProbe(**asdict(assessment.write_probe)) if assessment.write_probe else None,
        step_times=_StepTimes(**asdict(assessment.step_times)) if assessment.step_times else None,
        gaps=[_Gap(**asdict(row)) for row in assessment.gaps[:MAX_ENTRIES] if is_text(row.peer, _MAX_ID)],
        database_size=assessment.database_size,
        at_risk=[peer for peer in assessment.at_risk[:MAX_ENTRIES] if is_text(peer, _MAX_ID)],
    )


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
        is_text(server.id, _MAX_ID) and _is_address(server.address) for server in configuration.servers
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
    seats = (seat for seat in roster.vacancies[:MAX_VOTERS] if is_text(seat.id, _MAX_ID))
    return _Roster(
        roster.size, [_Seat(seat.id, seat.name[:_MAX_ID], seat.abandoned, seat.failed) for seat in seats]
    )


def _is_address(text: str) -> bool:
    return not text or is_text(text, _MAX_ADDRESS)


def _check_ids(*ids: str) -> None:
    if not all(is_text(peer, _MAX_ID) for peer in ids) or len(set(ids)) < len(ids):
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
    except (msgspec.DecodeError, UnicodeDecodeError, RecursionError):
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
        and is_text(override.peer, _MAX_ID)
        and (not override.node or is_text(override.node, _MAX_ID))
        and all(not text or is_text(text, MAX_TEXT) for text in (override.author, override.reason))
        and 0 <= override.set_at <= wall + _MAX_AHEAD
        and 0 <= override.expires_at <= override.set_at + MAX_SECONDS
    )
