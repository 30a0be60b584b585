"""Evidence: everything that a source can report about the node, its cluster and its members.

The modules in ``sources`` create these records, and ``ClusterState.take`` consumes them. "The node" is the
Raft process beside this sidecar. Two fields occur in many records:

- ``age`` is how old the evidence was, in seconds, when the source reported it. With ages instead of times,
  clocks need not agree.
- ``forgeable`` means that the evidence arrived over UDP or loopback TCP, so any local process can have sent
  it.
"""

from enum import StrEnum
from typing import Annotated

from msgspec import Meta, Struct

from raft_exporter.cluster.limits import MAX_VOTERS, Address, Age, Count, Id, Identity, Name, Rows
from raft_exporter.cluster.observation import LogExcerpt

# The limits for the values in another sidecar's report. Decoders check them, and constructors do not. They
# also apply to evidence files, so a lower limit would refuse files that users have stored.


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
    """An observation that shows why a member fails, such as a failed DNS lookup.

    Sidecars exchange signs in their reports. A sign has no free text, so it can't carry a secret.
    ``health/inputs/signs.py`` has the texts for the signs that prove a cause.
    """

    UNRESOLVED = "unresolved"
    """The host name in the member's address does not resolve."""
    NAME_SERVER_FAILS = "name_server_fails"
    """The member's host gets no answer from the name server for most of the members' names."""
    EXPIRED = "expired"
    """The member's certificate has expired."""
    CERTIFICATE_LACKS_NAME = "certificate_lacks_name"
    OTHER_CA = "other_ca"
    NO_NEW_CONNECTIONS = "no_new_connections"
    REMOVED = "removed"
    """The member's server regards itself as removed from the cluster."""
    NOT_JOINED = "not_joined"
    """The member's server runs without data, and has not joined the cluster since it lost the data."""
    UNLISTED = "unlisted"
    """The member's server has no leader, and its own Raft configuration does not list it."""
    REPLACED = "replaced"
    """A new voter has joined since the member failed, and may be its replacement."""
    NEEDS_SNAPSHOT = "needs_snapshot"
    """The member is returning or joining, and can catch up only through a snapshot from the leader."""
    REQUESTS_FAIL = "requests_fail"
    """The member follows a leader, but its clients' requests do not reach that leader."""
    DISK_WAS_FULL = "disk_was_full"
    """The member's disk has space again, but its server has neither stored an entry nor restarted since."""
    SNAPSHOTS_DELETED = "snapshots_deleted"
    """The member deletes its new snapshots, because an old one has a higher term."""
    NO_ROOM_FOR_SNAPSHOT = "no_room_for_snapshot"
    """The member's disk has less free space than a snapshot needs."""
    VOLUME_MISSING = "volume_missing"
    """The member's data directory was on a volume of its own, and its server does not use that volume."""
    TOKEN_REFUSED = "token_refused"  # noqa: S105
    """The member's server rejects its sidecar's token or login."""
    GOSSIP_PORT_BLOCKED = "gossip_port_blocked"
    """The member is online, but new TCP connections to its gossip port have stopped working."""
    GOSSIP_PORT_UNTESTED = "gossip_port_untested"
    """The member is online, but the sidecar does not know its gossip port, or has never reached it."""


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
    """The result of a write probe, which tests the cluster with a write that changes no data.

    The result is ``cant_tell`` if the server refuses the probe for a reason that does not indicate an outage,
    such as a rejected token.
    """

    WORKED = "worked"
    FAILED = "failed"
    # The probe proves nothing about writes, for example because the server rejects the token.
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
    """The Raft status that the node reports about itself. A field is None if the source does not contain it.

    - ``leader_id`` is empty if the node has no leader, and None if the source does not name leaders.
    - ``last_contact`` is the number of seconds since the last contact with the leader, None on the leader.
    - ``heartbeats``: the source of this status also reports heartbeats. While that source is up, missing
      heartbeats count against a member. If the field is false, missing heartbeats count only while
      :class:`TelemetryHeard` arrives.
    - ``still_active``: the server offers itself to clients as the leader, although its Raft does not lead.
    - ``applying_for`` is the number of seconds for which the state machine has been in one call.
    - ``standby``: the server can serve no writes by itself, even if its Raft leads. Some servers first have
      to become active, and that can fail.
    - ``forwarded_age``: the seconds since a test last showed that this follower's requests reach the leader.
    - ``commit_age``: the seconds since the last sign that the leader commits. Only a source that can't read
      ``commit_index`` sets it.
    - ``late_by``: 0 unless the status comes from answers that missed their poll. It is then the number of
      seconds from the oldest request, which ``age`` counts from, to the newest answer.
    - ``tests_requests``: the source can show whether the server serves requests that need the leader.
    - ``log_in_memory``: the program does not store its log, so it loses that by design when all nodes stop.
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
    commit_age: float | None = None
    forwarded_age: float | None = None
    late_by: float = 0.0
    log_in_memory: bool = False
    tests_requests: bool = False

    @property
    def log_index(self) -> int | None:
        """The last entry that the node is known to have, in its log or in a snapshot."""
        if self.last_log_index is None:
            return self.commit_index
        return max(self.last_log_index, self.snapshot_index or 0)

    @property
    def committed(self) -> int | None:
        """The last entry that is known to be committed. Without a commit index, that is the applied one."""
        return self.applied_index if self.commit_index is None else self.commit_index


class StatusLost(Struct, frozen=True, tag=True):
    """The data source of the node's status has disconnected, or has stopped answering.

    - ``sealed``: the node runs, but waits to be unsealed.
    - ``refused``: the port of the node's API is closed.
    - ``main_loop``: the lost source also reported when the main loop worked.
    - ``observer``: the source is the Go observer, whose connection ends with the node's process.
    """

    sealed: bool = False
    refused: bool = False
    main_loop: bool = False
    observer: bool = False


class ServerOpinion(Struct, frozen=True, tag=True):
    """What the node's server reports besides its Raft status, such as its gossip and its autopilot's view.

    The server's opinion about a member can raise a health check, but never changes that member's detected
    state.
    """

    cluster_id: str = ""
    address: str = ""
    """The Raft address that the server advertises. The Raft configuration can have a different one."""
    expected_voters: int | None = None
    """The server's setting ``bootstrap_expect``. None if it is unknown or not set."""
    has_no_members: bool = False
    """The server's Raft configuration is empty: it has never been in a cluster, or has lost its data."""
    future_voters: tuple[str, ...] = ()
    """The ids of the servers that are meant to vote, even if they have not been promoted yet."""
    failed_in_gossip: tuple[str, ...] = ()
    """The ids of the servers that this server's gossip marks as failed."""
    bootstrapped: tuple[str, ...] = ()
    """The names of the servers in this server's gossip that have started a cluster of their own."""
    version: str = ""
    autopilot: tuple[tuple[str, bool], ...] = ()
    """Pairs of a server id, and whether this server's autopilot regards that server as healthy."""
    unreached: tuple[str, ...] = ()
    """The ids of the servers from which the autopilot gets no statistics.

    The autopilot can still report these servers as healthy.
    """
    name: str = ""
    moved: tuple[tuple[str, str], ...] = ()
    """The id and the new address of each server that runs at a different address from the one in Raft."""
    snapshot_threshold: int | None = None
    trailing_logs: int | None = None
    seal_fails: bool = False
    """The server's last test of its auto-unseal seal has failed. Only the active server runs that test."""
    cannot_forward: bool = False
    """The server follows a leader in Raft, but can't forward its clients' requests to that leader."""
    requests_fail: bool = False
    """The server can't forward its clients' requests, and has no working redirect to the leader either."""
    absent_from_gossip: tuple[str, ...] = ()
    """The ids of the Raft members that are missing from this server's gossip.

    A member is also missing here if the sidecar's token lacks the permission to see it. So this field does
    not prove a fault. It can only explain a fault that other evidence shows.
    """
    free_pages: int | None = None
    """The bytes of the free pages in the file of the server's database. None if that is unknown."""
    regions: tuple[str, str] | None = None
    """The server's region and that of its cluster, if they differ. Each region has its own Raft cluster."""


class ClusterIdentity(Struct, frozen=True, tag=True):
    """One reading of the identity of the data that the node's leader serves.

    ``ids`` is never empty. Two readings are of the same cluster if they have an id in common, because some
    systems are known only by keys that they rotate.
    """

    ids: tuple[str, ...]
    age: float = 0.0


class Configuration(Struct, frozen=True, tag=True):
    """The latest Raft configuration of the node. ``index`` is its log index, None if unknown.

    ``needs_leader`` means that the source can report the configuration only while there is a leader.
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
    """The node leads, and ``peer`` has answered ``count`` heartbeats since the last record of this kind.

    ``age`` is the age of the last answer. ``total`` is the sum of the round-trip times in seconds, and
    ``buckets`` their histogram with :data:`~raft_exporter.cluster.histogram.BOUNDS`.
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
    """Proof that the node's Raft main loop has run: a counter that only this loop increases has grown.

    These records also reveal a hung main loop: they stop, while other telemetry (:class:`TelemetryHeard`)
    still arrives. That conclusion is valid only while the node leads, or has contact with its leader.

    - ``within``: the exact time is unknown. The counter grew between ``age`` and ``age + within`` seconds
      ago.
    - ``installs_snapshot``: the main loop is installing a snapshot, and does nothing else meanwhile.
    - ``any_group``: the counter can belong to another Raft group in the same process.
    """

    age: float = 0.0
    forgeable: bool = False
    within: float = 0.0
    installs_snapshot: bool = False
    any_group: bool = False


class TelemetryHeard(Struct, frozen=True, tag=True):
    """Proof that the node's telemetry still arrives.

    Heartbeats are reported through the same telemetry. So if this record arrives, but no heartbeat does, the
    heartbeats have really stopped.

    The Go observer uses the field ``main_loop`` to report that the main loop has run.
    """

    age: float = 0.0
    main_loop: MainLoopWorked | None = None


class MemberLog(Struct, frozen=True, tag=True):
    """The last log index of ``peer``, as the leader's autopilot knows it.

    ``age`` is how old the index is, in seconds.

    If the member stops reporting to the leader, the autopilot keeps showing the last index that it received,
    or 0 if it received none. ``repeated_for`` is then the number of seconds since the leader received that
    stale index. Otherwise, it is 0.
    """

    peer: str
    last_log_index: int
    age: float = 0.0
    repeated_for: float = 0.0


class RequestServed(Struct, frozen=True, tag=True):
    """Whether the node, while it leads, answers an API request that needs the whole server, not only Raft.

    For example, a server with a hung audit log serves no client, although its Raft works. ``served`` is false
    if the request failed or has no answer. ``waiting`` is then the number of seconds since the first request
    that was not served.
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
    APPEND = "append"
    """As leader: the longest request of 10 s, to the follower for which that was shortest.

    It includes the follower's write to its log store. Only the in-memory metrics have it.
    """
    MAIN_THREAD = "main"
    """The share of time that the main loop works."""
    FSM_THREAD = "fsm"
    """The share of time that the state machine works."""

    @property
    def unit(self) -> float:
        """The divisor that converts a sample of hashicorp/raft to the unit of :class:`Timed`.

        It is 1000 for durations (milliseconds to seconds), and 1 for shares of time.
        """
        return 1000.0 if self in {Timer.COMMIT, Timer.STORE_LOGS, Timer.APPEND} else 1.0


class Timed(Struct, frozen=True, tag=True):
    """``count`` new samples of one of hashicorp/raft's timers, and their sum ``total``.

    For most timers, a sample is a duration in seconds. For ``MAIN_THREAD`` and ``FSM_THREAD``, it is the
    share of time for which that thread was busy.
    """

    timer: Timer
    count: int
    total: float


class ProbeResult(Struct, frozen=True, tag=True):
    """The result of one probe of ``peer``'s Raft port, or of one request to its sidecar.

    Times are in seconds.

    - ``round_trip`` is the time until the answer.
    - ``host_age`` is the time since the last sign of the member's host: an answer, a refusal or a TCP
      acknowledgement. It is None without such a sign.
    - ``waiting`` is how long a request that was sent has had no answer.
    - ``certificate_left`` is the time until the member's certificate expires, and ``certificate_lifetime``
      its total validity.
    - ``other_id`` is the id in the answer, if a different node answered.
    - ``answered_id`` is the id in the answer of a member that is known only by its address.
    - ``sealed``: the member's sidecar has no report, because its server has been sealed since that sidecar
      started.
    - ``not_joined``: the member's sidecar has no report, because its server has no data.
    - ``knows_removal``: the member's sidecar has no report, because its server regards itself as removed.
    - ``has_ticket``: the member's sidecar has no report, but has an open alert.
    - ``lacks_volume``: the member's sidecar has no report, but knows that the data volume is missing.
    - ``other_version``: the member's sidecar has a report, but in another version of the format.
    - ``new_ip``: this is the first result since the member's host name has resolved to a different IP
      address.
    - ``sign`` is why the probe failed, if the error shows that.
    - ``guessed``: neither the system nor a setting names the port's protocol, so the probe may not fit it.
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
    knows_removal: bool = False
    has_ticket: bool = False
    lacks_volume: bool = False
    other_version: bool = False


class ReportedMember(Struct, frozen=True):
    """What the reporting sidecar has itself observed about one member. Times are seconds; None means never.

    - ``silence`` is the time since the last contact, or since the reporter began to watch the member.
    - ``heartbeat`` is the time since the last heartbeat, status or answered TLS probe.
    - ``raft`` is the time since the last answered Raft probe.
    - ``refusals`` is the number of refused probes since the last contact, and ``refused_for`` the time
      between the first and the last of them.
    - ``host`` is the time since the last answer of the member's host.
    - ``unanswered``: the member's main loop does not answer, although its host does.
    - ``unconnected`` is the time for which the probes have failed to connect to the Raft port. It is None if
      they connect. ``never_connected``: no probe has ever connected.
    - ``port_answered``: the Raft port has answered or closed a probe of any sidecar at least once.
    - ``gone``: the member is the reporter's own node, has no port to probe, and its process has ended.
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
    """This sidecar was paused, and has observed nothing in that time.

    Only a pause longer than T counts. T is the node's HeartbeatTimeout, limited to between 0.3 and 1 s.
    """

    seconds: float = 0.0
    """The time that the observed clock has left out."""


class MembersNamed(Struct, frozen=True, tag=True):
    """Another sidecar has named the voters, and the member ``node`` that belongs on this host."""

    node: str
    servers: tuple[Server, ...]


class ReportedLog(Struct, frozen=True):
    """The last log index and the term of a node, as its own sidecar knew them ``age`` seconds ago."""

    index: int
    age: float
    term: int | None = None


class ReportedOverride(Struct, frozen=True):
    """An override of another sidecar. ``set_at`` is a Unix time by the clock of the host where it was set."""

    peer: Id
    set_at: Age
    until_online: bool = False
    author: str = ""
    reason: str = ""


class Seat(Struct, frozen=True):
    """One of the voters that the cluster should have, with its id, short name and address.

    The list of these voters is the roster. If a voter leaves, its seat stays vacant until a new voter joins.
    """

    id: str
    name: str
    address: str = ""
    abandoned: bool = False
    """The cluster was recovered without this voter, as with ``peers.json``."""
    failed: bool = False
    """The voter was down when the cluster removed it, or when another voter joined."""


class ReportedRoster(Struct, frozen=True):
    """How many voters the cluster should have, and which have left without a replacement.

    A sidecar sends this in its report to the other sidecars.
    """

    size: int
    vacancies: tuple[Seat, ...] = ()


class WriteProbeState(Struct, frozen=True):
    """What the write probe of one sidecar shows about the writes through its own server."""

    result: WriteResult
    lasted: Age = 0.0
    """The seconds since the first of the consecutive probes that have had this ``result``."""
    worked: Age | None = None
    """The seconds since a probe last worked. None if none has."""
    is_only_slow: bool = False
    """Whether ``result`` is ``FAILED`` only because the pending probe is slow.

    That probe has waited for a few seconds, and may still succeed.
    """
    is_received: bool = True
    """False if the probes fail because no running, unsealed server receives them, as with a closed API port.

    Such a failure says nothing about the cluster.
    """
    took: Age | None = None
    """The seconds that the last probe which worked has needed. None if that is unknown."""
    late: Age | None = None
    """The seconds of the last probe, if it has succeeded so late that it counts as failed. Otherwise None."""

    @property
    def has_failed(self) -> bool:
        """Whether a probe has really failed, and is not just slow."""
        return self.result is WriteResult.FAILED and not self.is_only_slow


class StepTimes(Struct, frozen=True):
    """How long the steps of a write took at one node, in the last minute. None: that was not measured."""

    store: Age | None = None
    """The mean seconds of a write to the log store."""
    append: Age | None = None
    """As leader: the mean seconds of ``Timer.APPEND``, in which a follower stores entries and answers."""
    busy: Age | None = None
    """The share of time for which the busier one of Raft's two threads worked."""
    to_leader: Age | None = None
    """The mean seconds of a round trip to the leader's sidecar. The server's own load does not affect it."""


class ReportedProofs(Struct, frozen=True):
    """What a sidecar has observed of its own server since that last started. None: it has not happened."""

    sees_entries: bool = False
    """Whether the sidecar can observe ``entry_age`` at all."""
    entry_age: Age | None = None
    """The seconds since the server last stored and applied a new entry."""
    tests_requests: bool = False
    """Whether the sidecar can observe ``served_age`` without the write probe."""
    served_age: Age | None = None
    """The seconds since the server last served a request that needs the leader."""
    snapshots_unread: bool = False
    """Whether the sidecar can't list the server's snapshots."""


class Acceptance(Struct, frozen=True):
    """A person has accepted that committed writes are lost, ``age`` seconds ago.

    ``set_at`` is a Unix time by the clock of that host. It only tells two acceptances apart.
    """

    set_at: Age
    author: str
    reason: str
    announces: bool = False
    """Whether it also covers a loss that is yet to come."""
    identity: Identity = ()
    """The identity of the data that may be lost."""
    age: Age = 0.0


class ReportedHistory(Struct, frozen=True):
    """What a sidecar knows to have been committed. ``history.py`` explains it."""

    identity: Identity = ()
    mark: Count | None = None
    """The highest index that any server has applied."""
    applied: Count | None = None
    """The index that the reporter's node has just applied, under a leader."""
    agrees: bool | None = None
    """Whether the present leader of the reporter's node has that data. None if that is unknown."""
    is_current: bool = False
    """Whether the reporter has lately seen a leader with that data, so that a new sidecar may copy it."""
    acceptance: Acceptance | None = None


class Assessment(Struct, frozen=True):
    """What another sidecar knows about its node, its settings and its overrides.

    ``sources/sidecars/report.py`` derives the wire format from these fields. So a new field needs a limit in
    its type, and a default that means "can't tell": stored evidence files lack it.
    """

    leader: Address = ""
    """The id of the leader according to the reporter. Empty if it knows none."""
    disabled: Rows[Id] = ()
    overrides: Rows[ReportedOverride] = ()
    reserved: Name | None = ""
    """The id of the member for which the reporting sidecar has reserved the next restart. Empty if none.

    None occurs only in stored evidence files, and also means none.
    """
    signs: Rows[tuple[Id, Name]] = ()
    """Pairs of a member's id and a :class:`Sign` that the reporter observes about that member."""
    leaderless: bool = False
    """The reporter's node runs, and has no leader."""
    restarted: Rows[tuple[Id, Age]] = ()
    """The maintenances in which the reporting sidecar has seen the member restart.

    Each is a pair of the member's id and the time at which the maintenance was set (``set_at``).
    """
    uptime: Age | None = None
    """The seconds since the reporter started."""
    restart_time: Age | None = None
    """The reporter's ``cluster.restart_time``. 0: not set. None: not reported."""
    expected_voters: Annotated[int, Meta(ge=0, le=MAX_VOTERS)] | None = None
    """The reporter's ``cluster.expected_voters``. 0: not set. None: not reported."""
    write_probe: WriteProbeState | None = None
    """The state of the reporting sidecar's write probe. None if the probe is off."""
    step_times: StepTimes | None = None
    """How long the steps of a write take at the reporter's node."""
    database_size: Count | None = None
    """The bytes of the database of the reporter's server, without its free pages. None if that is unknown."""
    history: ReportedHistory | None = None
    proofs: ReportedProofs | None = None


class Report(Struct, frozen=True, tag=True):
    """What a sidecar shares with the others: its contacts, its node's state, and its observations.

    ``reporter`` is the id of that sidecar's node. docs/development/protocols.md describes the wire format.

    These fields are about the reporter's node:

    - ``configuration``, ``address`` and ``cluster_id`` are its Raft configuration, Raft address and cluster
      id.
    - ``heartbeat_timeout`` is its HeartbeatTimeout, at most one second. None means the same as on this node.
    - ``leads``: it is the leader, and is not a standby. ``follows``: it reports that it is not the leader.
    - ``has_leader``: it leads or follows a leader, so its configuration is current. ``leader`` has that id.
    - ``sealed``: it waits to be unsealed. ``api_down``: its API does not answer its sidecar.
    - ``starting``: it has not finished starting. False can also mean that the reporter can't tell.
    - ``commit_seconds`` is how long a commit usually took while it led.

    These fields are about the reporting sidecar:

    - ``muted`` has the members with an override that only this reporter has, each with the seconds left.
    - ``observations`` has the recent changes in its log of observations, or that whole log.
    """

    reporter: str
    members: tuple[ReportedMember, ...]
    isolated: bool = False
    installing_snapshot: bool = False
    configuration: Configuration | None = None
    heartbeat_timeout: float | None = None
    age: float = 0.0
    leads: bool = False
    muted: tuple[tuple[str, float], ...] = ()
    log: ReportedLog | None = None
    has_leader: bool = False
    sealed: bool = False
    api_down: bool = False
    address: str = ""
    cluster_id: str = ""
    leader: str = ""
    commit_seconds: float | None = None
    follows: bool = False
    assessment: Assessment | None = None
    server_version: str = ""
    host_names: tuple[tuple[str, str], ...] = ()
    """The id and the host name of each member whose host name the reporter knows."""
    roster: ReportedRoster | None = None
    member_logs: tuple[MemberLog, ...] = ()
    """What the leader's autopilot knows about the members whose own sidecars do not report their logs."""
    opaque_ports: tuple[tuple[str, float], ...] = ()
    """The members whose Raft ports accept the reporter's probes, and close them without an answer.

    Each entry has the member's id, and the seconds since the last such probe. It shows that the link works,
    but not that the member does, so ``members`` can lack a row for that member.
    """
    leaderless_for: float | None = None
    """The seconds since the reporting sidecar's node last had a leader. None if that is unknown.

    The time keeps counting across restarts of that sidecar.
    """
    starting: bool = False
    observations: LogExcerpt | None = None


class OtherReport(Struct, frozen=True, tag=True):
    """The answer of a sidecar that runs at the address of ``peer``, but may belong to a different node.

    ``identity.py`` uses it to find out which node really runs at that address. If the answering sidecar does
    not know its node's id, ``report`` has only the node's address and cluster id.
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
    | ClusterIdentity
    | SidecarPaused
    | MembersNamed
)
