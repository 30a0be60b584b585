"""Evidence: everything that a source can report about the node, its cluster and its members.

``age`` is how old the evidence was, in seconds, when the source reported it. With ages instead of times,
clocks need not agree. ``forgeable`` evidence arrived over UDP or loopback TCP, so any local process can
have sent it.
"""

from __future__ import annotations

from enum import StrEnum
from typing import Final

from msgspec import Struct

_DAY: Final = 86_400.0


def expires_soon(left: float, lifetime: float | None) -> bool:
    """Return whether a certificate should have been renewed. Programs renew short-lived ones, and late."""
    return left < (14 * _DAY if lifetime is None or lifetime >= 60 * _DAY else lifetime / 20)


class Role(StrEnum):
    """The role of a Raft node (``raft.RaftState``), or unknown."""

    FOLLOWER = "follower"
    CANDIDATE = "candidate"
    LEADER = "leader"
    SHUTDOWN = "shutdown"
    UNKNOWN = "unknown"


class Suffrage(StrEnum):
    """The suffrage of a member (``raft.ServerSuffrage``). Only voters count for the majority."""

    VOTER = "voter"
    NONVOTER = "nonvoter"
    STAGING = "staging"


class ProbeKind(StrEnum):
    """A kind of probe, by what an answer proves.

    ``raft`` proves that the member's main loop runs, ``tls`` and ``tcp`` that its process runs, and
    ``sidecar`` that its host is up.
    """

    RAFT = "raft"
    TLS = "tls"
    SIDECAR = "sidecar"
    TCP = "tcp"


class Outcome(StrEnum):
    """The outcome of a probe. A local error, on this host, proves nothing about the member."""

    OK = "ok"
    REFUSED = "refused"
    TIMEOUT = "timeout"
    BAD_ANSWER = "bad_answer"
    LOCAL_ERROR = "local_error"


class Sign(StrEnum):
    """An observation that shows why a member fails. It has no text, so it can't carry a secret."""

    UNRESOLVED = "unresolved"
    """The host name in its address does not resolve."""
    EXPIRED = "expired"
    """Its certificate has expired."""
    CERTIFICATE_LACKS_NAME = "certificate_lacks_name"
    OTHER_CA = "other_ca"
    NO_NEW_CONNECTIONS = "no_new_connections"
    REMOVED = "removed"
    """It regards itself as removed from the cluster."""
    NOT_JOINED = "not_joined"
    """It runs, but has no data: it was never initialized, and has not joined a cluster."""
    REPLACED = "replaced"
    """A voter has joined since it failed."""
    NEEDS_SNAPSHOT = "needs_snapshot"
    REQUESTS_FAIL = "requests_fail"
    """It follows a leader, but the requests of its clients do not get there."""
    DISK_WAS_FULL = "disk_was_full"
    """Its disk has space again, but it has neither stored an entry nor restarted since then."""


class ObservationKind(StrEnum):
    """The kinds of observations that hashicorp/raft sends (``raft.NewObserver``)."""

    FAILED_HEARTBEAT = "failed_heartbeat"
    RESUMED_HEARTBEAT = "resumed_heartbeat"
    LEADER = "leader"
    STATE = "state"
    PEER = "peer"
    REQUEST_VOTE = "request_vote"
    REQUEST_PRE_VOTE = "request_pre_vote"


class WriteResult(StrEnum):
    """The result of a write probe. It can't tell if the server refuses it for a reason that is no outage."""

    WORKED = "worked"
    FAILED = "failed"
    CANT_TELL = "cant_tell"


class Server(Struct, frozen=True):
    """One server of a Raft configuration. Consul and Nomad also have a ``name`` for it."""

    id: str
    address: str
    suffrage: Suffrage = Suffrage.VOTER
    name: str = ""


class NodeIdentity(Struct, frozen=True, tag=True):
    """The identity of the node beside this sidecar. ``heartbeat_timeout`` is in seconds, None if unknown.

    ``id`` is empty if only the address is known yet.
    """

    id: str
    address: str
    heartbeat_timeout: float | None = None


class NodeStatus(Struct, frozen=True, tag=True):
    """The status that the node reports. A field is None if the source does not contain it.

    ``leader_id`` is empty if the node has no leader. ``last_contact`` is the number of seconds since the last
    contact with the leader, None on the leader. ``heartbeats`` means that the same source reports heartbeats:
    while it is up, missing heartbeats count. Otherwise, :class:`TelemetryHeard` decides.
    ``still_active``: the server offers itself to clients as the leader, although its Raft does not lead.
    ``standby``: the server can serve no writes by itself, even if its Raft leads. Some servers first have to
    become active, and that can fail.
    ``applying_for`` is the number of seconds for which the state machine has been in one call.
    """

    role: Role
    term: int | None = None
    last_log_index: int | None = None
    commit_index: int | None = None
    applied_index: int | None = None
    snapshot_index: int | None = None
    fsm_pending: int | None = None
    protocol_version: int | None = None
    leader_id: str | None = None
    leader_address: str = ""
    last_contact: float | None = None
    installing_snapshot: bool = False
    age: float = 0.0
    heartbeats: bool = True
    forgeable: bool = False
    still_active: bool = False
    applying_for: float = 0.0
    standby: bool = False

    @property
    def log_index(self) -> int | None:
        """The last entry that the node is known to have, in its log or in a snapshot."""
        if self.last_log_index is None:
            return self.commit_index
        return max(self.last_log_index, self.snapshot_index or 0)


class StatusLost(Struct, frozen=True, tag=True):
    """The source of the node's status disconnected.

    ``sealed``: the node runs, but waits to be unsealed. ``refused``: the port of its API is closed.
    ``main_loop``: this source has also reported the main loop. ``observer``: the source is the observer,
    whose connection ends with the process.
    """

    sealed: bool = False
    refused: bool = False
    main_loop: bool = False
    observer: bool = False


class ServerOpinion(Struct, frozen=True, tag=True):
    """What the server knows besides Raft. It never overrules what the sidecar sees itself."""

    cluster_id: str = ""
    address: str = ""
    """The Raft address that it advertises, which the Raft configuration may not have."""
    expected_voters: int | None = None
    """Its ``bootstrap_expect``."""
    has_no_members: bool = False
    """Its Raft configuration is empty: it has never been in a cluster."""
    future_voters: tuple[str, ...] = ()
    """The ids of the servers that are meant to vote."""
    failed_in_gossip: tuple[str, ...] = ()
    """The ids of the servers that its gossip does not reach."""
    bootstrapped: tuple[str, ...] = ()
    """The names of the servers in its gossip that have started a cluster of their own."""
    version: str = ""
    autopilot: tuple[tuple[str, bool], ...] = ()
    """Whether its autopilot regards each server as healthy, by id."""
    unreached: tuple[str, ...] = ()
    """The servers from which its autopilot gets no statistics. It can still regard them as healthy."""
    name: str = ""
    moved: tuple[tuple[str, str], ...] = ()
    """The id and the new address of each server that runs elsewhere than its Raft configuration says."""
    snapshot_threshold: int | None = None
    trailing_logs: int | None = None
    seal_fails: bool = False
    """Its last test of the seal for auto-unseal has failed. Only the active server tests it."""
    cannot_forward: bool = False
    """It follows a leader in Raft, but can't forward the requests of its clients to it."""
    requests_fail: bool = False
    """It can't forward them, and has no redirect that leads to the leader either."""
    absent_from_gossip: tuple[str, ...] = ()
    """The ids of the servers that its gossip lacks. A token can hide them, so this only explains a fault."""
    rejects_token: bool = False
    """It does not know the sidecar's token. Only sidecars of version 0.7.0 conclude anything from that."""


class Configuration(Struct, frozen=True, tag=True):
    """The latest Raft configuration of the node. ``index`` is its log index, None if unknown.

    ``needs_leader``: the node can report it only while there is a leader.
    """

    servers: tuple[Server, ...]
    index: int | None = None
    needs_leader: bool = False


class RoleChanged(Struct, frozen=True, tag=True):
    """The node changed its role."""

    role: Role
    age: float = 0.0


class LeaderChanged(Struct, frozen=True, tag=True):
    """The node has a new leader. ``leader_id`` is empty if it lost its leader."""

    leader_id: str
    leader_address: str
    age: float = 0.0


class HeartbeatsAnswered(Struct, frozen=True, tag=True):
    """The number of heartbeats that ``peer`` answered since the last such evidence. The node is the leader.

    ``age`` belongs to the last one. ``total`` is the sum of the round-trip times in seconds, and ``buckets``
    their histogram with :data:`~raft_exporter.cluster.histogram.BOUNDS`.
    """

    peer: str
    count: int
    total: float
    buckets: tuple[int, ...]
    age: float = 0.0
    forgeable: bool = False


class HeartbeatFailed(Struct, frozen=True, tag=True):
    """The node is the leader, and one of its heartbeats to ``peer`` failed."""

    peer: str
    age: float = 0.0


class LeaderHeard(Struct, frozen=True, tag=True):
    """The node is a follower and received a heartbeat from its leader."""

    age: float = 0.0
    forgeable: bool = False


class MainLoopWorked(Struct, frozen=True, tag=True):
    """A counter of the node's telemetry grew that only the main loop of Raft moves.

    Telemetry that arrives without such evidence (:class:`TelemetryHeard`) proves that the main loop hangs, if
    there was such evidence before, and the node leads or hears from its leader.

    ``within``: the counter grew at an unknown moment in so many seconds before that.
    ``installs_snapshot``: the main loop does nothing else.
    ``any_group``: it can be the main loop of another Raft group in the same process.
    """

    age: float = 0.0
    forgeable: bool = False
    within: float = 0.0
    installs_snapshot: bool = False
    any_group: bool = False


class TelemetryHeard(Struct, frozen=True, tag=True):
    """The node sent telemetry. It would have contained all heartbeats until then.

    An observer's ``main_loop`` comes as a field: ``rehearse`` of 0.1.0 refuses records of a new type.
    """

    age: float = 0.0
    main_loop: MainLoopWorked | None = None


class MemberLog(Struct, frozen=True, tag=True):
    """What the leader knows about the log of ``peer``, as the API of the node reports it.

    ``age`` is how old the index is. If the member has stopped reporting to the leader, the leader keeps
    repeating its last index, or 0 if it never had one. ``repeated_for`` is then the number of seconds since
    the leader learned it.
    """

    peer: str
    last_log_index: int
    age: float = 0.0
    repeated_for: float = 0.0


class RequestServed(Struct, frozen=True, tag=True):
    """The result of a request to the leader that needs the whole server, not only Raft.

    The leader is the node beside this sidecar. ``served`` is false if it failed or did not answer. Then,
    ``waiting`` is the number of seconds since the first request that it did not serve.
    """

    served: bool
    waiting: float = 0.0
    age: float = 0.0


class Timer(StrEnum):
    """What hashicorp/raft measures with its timers (go-metrics)."""

    COMMIT = "commit"
    """As leader: the time from the start of a write until a majority has stored it."""
    STORE_LOGS = "store_logs"
    """A write of entries to the log store."""
    MAIN_THREAD = "main"
    """The share of time that the main loop works."""
    FSM_THREAD = "fsm"
    """The share of time that the state machine works."""

    @property
    def unit(self) -> float:
        """How many units of hashicorp/raft (milliseconds, or shares of time) are one of :class:`Timed`."""
        return 1000.0 if self in {Timer.COMMIT, Timer.STORE_LOGS} else 1.0


class Timed(Struct, frozen=True, tag=True):
    """The new samples of a timer. ``total`` is their sum: seconds, or for a thread shares of time."""

    timer: Timer
    count: int
    total: float


class ProbeResult(Struct, frozen=True, tag=True):
    """The result of one probe of ``peer``.

    ``round_trip`` is the time to the answer. ``host_age`` is the time since the last sign of the member's
    host (an answer, a refusal or a TCP acknowledgement), None without one. ``waiting`` is how long a
    request that was sent has had no answer. ``certificate_left`` is the time until the member's certificate
    expires. All are in seconds. ``other_id`` is the id in the answer if another node answered.
    ``answered_id`` is the id in the answer of a member that is only known by its address. ``sign`` is why the
    probe failed, if the error shows that. ``sealed``: its sidecar has no report,
    because the member has been sealed since that sidecar started. ``not_joined``: its sidecar has no report,
    because the server has no data. ``new_ip``: this is the first result since its host name has led to a
    different IP address. ``guessed``: no system or setting names the protocol of the port.
    """

    peer: str
    kind: ProbeKind
    outcome: Outcome
    round_trip: float | None = None
    host_age: float | None = None
    waiting: float | None = None
    term: int | None = None
    last_log_index: int | None = None
    age: float = 0.0
    certificate_left: float | None = None
    other_id: str = ""
    answered_id: str = ""
    sealed: bool = False
    certificate_lifetime: float | None = None
    new_ip: bool = False
    sign: Sign | None = None
    guessed: bool = False
    not_joined: bool = False


class ReportedMember(Struct, frozen=True):
    """The direct evidence of another sidecar about one member. Times are in seconds; None means never.

    ``silence`` is the time since the last contact, or since that sidecar started. ``heartbeat`` is the time
    since the last heartbeat, status or answered TLS probe, and ``raft`` since the last answered Raft probe.
    ``refusals`` is the number of refused probes since the last contact, and ``refused_for`` the time
    between the first and the last of them. ``host`` is the time since the last answer of its host, and
    ``unanswered`` means that its main loop does not answer, although its host does. ``unconnected`` is the
    time for which the probes can't connect to its Raft port, None if they can. ``never_connected``: they
    never could. ``port_answered``: its Raft port has ever answered or closed a probe of any sidecar.
    ``gone``: it is the node of that sidecar, has no port to probe, and its process has ended.
    """

    peer: str
    silence: float
    heartbeat: float | None = None
    raft: float | None = None
    refusals: int = 0
    refused_for: float = 0.0
    host: float | None = None
    unanswered: bool = False
    unconnected: float | None = None
    never_connected: bool = False
    port_answered: bool = False
    gone: bool = False


class SidecarPaused(Struct, frozen=True, tag=True):
    """This sidecar was paused for longer than T. It has observed nothing in this time."""


class ReportedLog(Struct, frozen=True):
    """The last log index and the term of a node, as its own sidecar knew them ``age`` seconds ago."""

    index: int
    age: float
    term: int | None = None


class ReportedVoter(Struct, frozen=True, rename={"takes_part": "confirms"}):
    """The standing of a voter for another sidecar, with the values of :mod:`raft_exporter.health.voters`."""

    peer: str
    standing: str
    absence: str = ""
    takes_part: bool = False


class ReportedOverride(Struct, frozen=True):
    """An override of another sidecar. ``set_at`` is a Unix time by the clock of the host where it was set."""

    peer: str
    set_at: float
    until_online: bool = False
    author: str = ""
    reason: str = ""


class UnverifiedProblem(Struct, frozen=True):
    """A problem of the ``members``, which the ``sidecars`` had found while ``leader`` led."""

    check: str
    peer: str = ""
    cause: str = ""
    members: tuple[str, ...] = ()
    sidecars: tuple[str, ...] = ()
    leader: str = ""
    missing: tuple[str, ...] = ()
    """The voters in the label of its alert."""


class ReportedAbsence(Struct, frozen=True):
    """A member stopped ``age`` seconds ago. It has been back for ``back_for`` seconds, or 0."""

    peer: str
    age: float
    back_for: float = 0.0


class Seat(Struct, frozen=True):
    """A voter in the roster, with its short name."""

    id: str
    name: str
    address: str = ""
    abandoned: bool = False
    """The cluster was recovered without it."""
    failed: bool = False
    """It was down when the cluster removed it, or when another voter joined."""


class ReportedRoster(Struct, frozen=True):
    """How many voters the cluster should have for another sidecar, and which of them have left."""

    size: int
    vacancies: tuple[Seat, ...] = ()


class WriteProbeState(Struct, frozen=True):
    """What the write probe of one sidecar shows about the writes through its own server."""

    result: WriteResult
    lasted: float = 0.0
    """The seconds since the first probe of those that have worked, or have failed, in a row."""
    worked: float | None = None
    """The seconds since a probe last worked. None if none has."""
    is_only_slow: bool = False
    """The only failure is an open probe that has taken seconds, and may still work."""

    @property
    def has_failed(self) -> bool:
        """Whether a probe has really failed, and is not just slow."""
        return self.result is WriteResult.FAILED and not self.is_only_slow


ASSESSMENT_KEYS: Final = {"abstains": "blind", "cant_tell": "unsure", "cant_tell_members": "unseen"}
"""The released names of fields, in reports and in evidence files."""


class Assessment(Struct, frozen=True, rename=ASSESSMENT_KEYS):
    """What another sidecar concludes from its own evidence, besides the checks that fire there."""

    leader: str = ""
    """Empty if it knows none."""
    voters: tuple[ReportedVoter, ...] = ()
    confirming: tuple[tuple[str, str], ...] = ()
    """Its pending problems."""
    abstains: tuple[str, ...] = ()
    """The checks on which it outvotes no other sidecar: they lack a source, or are in ``cant_tell``."""
    disabled: tuple[str, ...] = ()
    overrides: tuple[ReportedOverride, ...] = ()
    reserved: str | None = ""
    """The member for which it has reserved the next restart. None: it accepts any member."""
    signs: tuple[tuple[str, str], ...] = ()
    """Each member for which it observes a :class:`Sign`, with that sign."""
    leaderless: bool = False
    """Its node runs, and has no leader."""
    applies_nothing: bool = False
    """The state machine of its node hangs."""
    cant_tell: tuple[str, ...] = ()
    """The checks of which it can't tell whether their problems have ended."""
    cant_tell_members: tuple[str, ...] = ()
    """The members about which it can't tell."""
    unverified: tuple[UnverifiedProblem, ...] = ()
    resolved: tuple[tuple[str, str], ...] = ()
    """The problems whose end it has seen lately."""
    restarted: tuple[tuple[str, float], ...] = ()
    """The member and the ``set_at`` of each maintenance whose restart it has noticed."""
    uptime: float | None = None
    """The seconds since that sidecar started."""
    absences: tuple[ReportedAbsence, ...] = ()
    waiting: tuple[tuple[str, str, float], ...] = ()
    """The check, the member and the seconds left of each problem that waits for a restart."""
    at_risk: tuple[str, ...] = ()
    """The members for which ``quorum_at_risk`` fires."""
    covering: tuple[tuple[str, str], ...] = ()
    """The check and the member of each alert that it raises, and that can hide others."""
    outage_age: float | None = None
    """The seconds since the start of the outage that it exports, if it knows that start."""
    restart_time: float | None = None
    expected_voters: int | None = None
    """Its settings in the section ``cluster``. 0: not set. None: its version does not report them."""
    departed: tuple[str, ...] = ()
    """The ids in the label of its page about voters that have left, even if some seats are filled again."""
    write_probe: WriteProbeState | None = None
    """None if its write probe is off, or if its version has none."""


class Report(Struct, frozen=True, tag=True):
    """The report of another sidecar, whose node is ``reporter``.

    ``configuration`` is the Raft configuration of that node. ``heartbeat_timeout`` is its HeartbeatTimeout,
    at most one second. None means that it is the same as here. ``checks`` are its active health checks, each
    with the member that it is about. ``leads``: that node is the leader, and no standby. ``muted`` are the
    members with an override that only that sidecar has, each with the seconds until it ends.
    ``has_leader``: that node leads
    or follows a leader, so its configuration is current. ``sealed``: it waits to be unsealed.
    ``api_down``: its API does not answer its sidecar. ``causes`` has the name of the cause for some of the
    ``checks``. ``address`` and ``cluster_id`` are those of that node, ``leader`` is the id of its leader, and
    ``commit_seconds`` how long a commit usually took while it led. ``follows``: that node reports that it
    is not the leader. ``assessment`` is None in a report with evidence only.
    """

    reporter: str
    members: tuple[ReportedMember, ...]
    isolated: bool = False
    installing_snapshot: bool = False
    configuration: Configuration | None = None
    heartbeat_timeout: float | None = None
    age: float = 0.0
    checks: tuple[tuple[str, str], ...] = ()
    leads: bool = False
    muted: tuple[tuple[str, float], ...] = ()
    log: ReportedLog | None = None
    has_leader: bool = False
    sealed: bool = False
    api_down: bool = False
    causes: tuple[tuple[str, str, str], ...] = ()
    address: str = ""
    cluster_id: str = ""
    leader: str = ""
    commit_seconds: float | None = None
    follows: bool = False
    assessment: Assessment | None = None
    server_version: str = ""
    host_names: tuple[tuple[str, str], ...] = ()
    """The id and the host name of each member for which that sidecar knows one."""
    roster: ReportedRoster | None = None
    member_logs: tuple[MemberLog, ...] = ()
    """What the leader's autopilot knows about the members whose own sidecars do not report their logs."""
    leaderless_for: float | None = None
    """The seconds since that node last had a leader, even before its sidecar restarted. None: unknown."""


class OtherReport(Struct, frozen=True, tag=True):
    """The sidecar that should be that of ``peer`` has sent the report of another node.

    If that sidecar does not know its node's id, the report has only the node's address and cluster id.
    """

    peer: str
    report: Report


Evidence = (
    NodeIdentity
    | NodeStatus
    | StatusLost
    | Configuration
    | RoleChanged
    | LeaderChanged
    | HeartbeatsAnswered
    | HeartbeatFailed
    | LeaderHeard
    | TelemetryHeard
    | MainLoopWorked
    | MemberLog
    | RequestServed
    | Timed
    | ProbeResult
    | Report
    | OtherReport
    | ServerOpinion
    | SidecarPaused
)
