"""The API responses of Vault and OpenBao, and the functions that request and decode them for ``vault.py``."""

import re
from collections import Counter
from collections.abc import Collection, Mapping
from typing import Annotated, Final

from msgspec import Meta, Struct, field
from msgspec.json import Decoder
from msgspec.structs import replace

from raft_exporter.cluster.addresses import differ
from raft_exporter.cluster.evidence import Configuration, MemberLog, Role, Server, Suffrage
from raft_exporter.runtime.errors import NodeError, SealedError
from raft_exporter.sources.http import HttpAnswer
from raft_exporter.sources.node_api.adapter import configuration, decode, read, successful
from raft_exporter.sources.node_api.client import Api
from raft_exporter.sources.raft_stats import GoDuration, Id, RaftAddress, parse_go_duration
from raft_exporter.sources.telemetry.prometheus_parser import (
    integer,
    peer_id,
    refusal,
    samples,
    state,
    suffix,
)

HEALTH: Final = "/v1/sys/health"
LEADER: Final = "/v1/sys/leader"
SEAL_STATUS: Final = "/v1/sys/seal-status"
CONFIGURATION: Final = "/v1/sys/storage/raft/configuration"
AUTOPILOT: Final = "/v1/sys/storage/raft/autopilot/state"
HA_STATUS: Final = "/v1/sys/ha-status"
METRICS: Final = "/v1/sys/metrics"

_METRICS: Final = re.compile(
    rb"raft_(?:storage_(?:stats_(?:term|fsm_pending)|bolt_freelist_allocated_bytes)|state_)"
    rb"|seal_unreachable_time"
)
"""Matches the metrics that the adapter reads.

The log indexes are not among them, because the metrics have them only as 32-bit floats. ``sys/leader`` has
the exact numbers.
"""

_REPORT_INTERVAL: Final = 5.0
"""Seconds between two reports of a follower to the leader about its log."""
_MISSING: Final = 2 * _REPORT_INTERVAL
"""Seconds without a report from a follower after which the follower counts as having stopped reporting.

Its last reported log index then counts as its present one. For example, a former leader whose disk is full
still answers heartbeats, but sends no reports.
"""

_NO_UPGRADE: Final = {"", "idle", "disabled"}

NOT_JOINED: Final = (
    "the node is not initialized: if it had data before, check that its data volume is mounted; only a new "
    "node needs 'operator raft join'; do not initialize it if the cluster exists"
)
HA_CONNECTION_VALID: Final = 10.0
"""Seconds for which a standby reports ``ha_connection_healthy`` after the active node's last answer."""
NO_ACTIVE: Final = "no_active_node"

_Index = Annotated[int, Meta(ge=0, le=2**63 - 1)]


class Health(Struct, frozen=True):
    """The response of ``sys/health``."""

    initialized: bool
    sealed: bool
    standby: bool
    performance_standby: bool = False
    """Whether this is a standby of Vault Enterprise that answers requests by itself."""
    replication_dr_mode: str = ""
    version: str = ""
    enterprise: bool | None = None
    removed_from_cluster: bool = False
    cluster_id: Annotated[str, Meta(pattern=r"\A[ -~]{0,256}\Z")] = ""
    ha_connection_healthy: bool | None = None
    """Whether the active node answered in the last ten seconds. Only standbys of Vault 1.19+ report it."""

    @property
    def ha_state(self) -> tuple[object, ...]:
        """The fields that are constant on a healthy server.

        If one changes, the adapter at once sends the requests that it otherwise keeps rare because of the
        audit log.
        """
        return (
            self.standby,
            self.performance_standby,
            self.replication_dr_mode,
            self.version,
            self.cluster_id,
            self.ha_connection_healthy,
        )

    @property
    def is_dr_secondary(self) -> bool:
        """Whether the cluster only replicates another one, and so refuses all requests with a token."""
        return self.replication_dr_mode == "secondary"

    @property
    def product(self) -> str:
        """The name of the program: ``vault`` or ``openbao``.

        Only Vault has a version 1.x, and only Vault reports the field ``enterprise``.
        """
        return "vault" if self.enterprise is not None or self.version.startswith("1.") else "openbao"


class Leader(Struct, frozen=True):
    """The response of ``sys/leader``: the active node, and the log indexes of the node that was asked."""

    is_self: bool = False
    """Whether the node that was asked is the active one. A standby of OpenBao 2.6 omits the field."""
    leader_address: Annotated[str, Meta(max_length=512)] = ""
    """The URL to which a standby redirects."""
    leader_cluster_address: Annotated[str, Meta(max_length=512)] = ""
    last_log_index: _Index = field(default=0, name="raft_committed_index")
    """The end of the stored log. In spite of the field's name, it includes entries that are not committed."""
    raft_applied_index: _Index = 0

    @property
    def address(self) -> str:
        """The Raft address of the active node. Empty if there is none."""
        return self.leader_cluster_address.removeprefix("https://")


class SealStatus(Struct, frozen=True):
    """The response of ``sys/seal-status``."""

    storage_type: str
    recovery_seal: bool | None = None
    type: str = ""

    @property
    def auto_unseal(self) -> bool | None:
        """Whether the server unseals itself. None if that is unknown.

        ``recovery_seal`` takes precedence, because older versions report the type of the recovery keys in
        ``type``.
        """
        return self.recovery_seal or (self.type != "shamir" if self.type else self.recovery_seal)


class RaftServer(Struct, frozen=True):
    """A member in the Raft configuration."""

    node_id: Id
    address: RaftAddress
    leader: bool
    voter: bool
    protocol_version: Annotated[str, Meta(pattern=r"\A[0-9]{0,3}\Z")] = ""


class Servers(Struct, frozen=True):
    """The Raft configuration."""

    servers: tuple[RaftServer, ...]

    @property
    def leader(self) -> RaftServer | None:
        """The member that is marked as the leader."""
        return next((server for server in self.servers if server.leader), None)

    @property
    def configuration(self) -> Configuration:
        """The members as evidence. NodeError if they are not valid."""
        servers = (
            Server(server.node_id, server.address, Suffrage.VOTER if server.voter else Suffrage.NONVOTER)
            for server in self.servers
        )
        return replace(configuration(CONFIGURATION, servers), needs_leader=True)


class _Config(Struct, frozen=True):
    config: Servers


class _Data(Struct, frozen=True):
    data: _Config


class _Log(Struct, frozen=True):
    """What the leader knows about a member. ``last_contact`` is when the member reported its index."""

    id: Id
    last_index: _Index
    last_contact: GoDuration
    last_term: _Index = 0
    node_type: str = ""
    healthy: bool | None = None
    address: str | None = None
    status: str | None = None


class _Upgrade(Struct, frozen=True):
    """An automated upgrade of Vault Enterprise. New servers wait as non-voters, and old ones are demoted."""

    status: str = ""


class Autopilot(Struct, frozen=True):
    """The autopilot state: what the active node knows about the members."""

    leader: Id
    servers: dict[str, _Log]
    upgrade_info: _Upgrade | None = None
    failure_tolerance: int | None = None

    @property
    def future_voters(self) -> tuple[str, ...]:
        """The members that are meant to vote. Empty during an automated upgrade."""
        is_upgrading = self.upgrade_info is not None and self.upgrade_info.status not in _NO_UPGRADE
        return (
            ()
            if is_upgrading
            else tuple(server.id for server in self.servers.values() if server.node_type == "voter")
        )

    @property
    def has_node_types(self) -> bool:
        """Whether the autopilot reports which members are meant to vote."""
        return any(server.node_type for server in self.servers.values())

    @property
    def in_contact(self) -> set[str]:
        """The members that have reported to the active node lately, from whichever address."""
        ages = ((server.id, parse_go_duration(server.last_contact)) for server in self.servers.values())
        return {peer for peer, age in ages if age is not None and age < _MISSING}

    @property
    def health(self) -> tuple[tuple[str, bool], ...]:
        """Pairs of a member's id, and whether the autopilot regards that member as healthy."""
        return tuple(
            (server.id, server.healthy) for server in self.servers.values() if server.healthy is not None
        )

    @property
    def terms(self) -> tuple[int, int]:
        """The active node's own term, and the highest term that another member has reported to it, or 0."""
        own = max((log.last_term for log in self.servers.values() if log.id == self.leader), default=0)
        return own, max((log.last_term for log in self.servers.values() if log.id != self.leader), default=0)


class _AutopilotData(Struct, frozen=True):
    data: Autopilot | None


class _HaNode(Struct, frozen=True):
    hostname: str = ""
    cluster_address: RaftAddress = ""


class _HaStatus(Struct, frozen=True):
    nodes: list[_HaNode]


_HA_STATUS: Final = Decoder(_HaStatus)
_HEALTH: Final = Decoder(Health)
_LEADER: Final = Decoder(Leader)
_SEAL_STATUS: Final = Decoder(SealStatus)
_CONFIGURATION: Final = Decoder(_Data)
_AUTOPILOT: Final = Decoder(_AutopilotData)


class Metrics(Struct, frozen=True):
    """The values of one scrape. ``entered``: how often the node entered each state."""

    node_id: str | None = None
    term: int | None = None
    fsm_pending: int | None = None
    entered: Mapping[Role, int] = {}
    seal_fails: bool | None = None
    """Whether the last test of the seal failed. None if the gauge for that is missing.

    The gauge expires between two tests if the metrics' retention time is short.
    """
    free_pages: int | None = None
    """The bytes of the free pages in ``vault.db``."""


async def ask_health(api: Api) -> Health:
    """Request the health. NodeError if the node is not initialized, removed from the cluster or sealed."""
    return with_raft(await ask_any_health(api))


async def ask_any_health(api: Api) -> Health:
    """Request the health, whatever state the server is in.

    The endpoint has a different status code for each state, so the status is ignored, and only the body is
    read.
    """
    answer = await api.get(HEALTH)
    if answer.content_type != "application/json":
        reason = "content_type" if answer.status == 200 else "status"
        raise NodeError(reason, f"{HEALTH}: expected JSON, got another type with status {answer.status}")
    return decode(HEALTH, answer, _HEALTH)


def with_raft(health: Health) -> Health:
    """Return ``health`` unchanged if it shows that the server's Raft runs.

    Raise NodeError if the server is not initialized, was removed from the cluster, or is sealed.
    """
    if not health.initialized:
        raise NodeError("not_initialized", NOT_JOINED)
    if health.removed_from_cluster:
        raise NodeError("removed", "the node was removed from the cluster")
    if health.sealed:
        raise SealedError
    return health


async def ask_leader(api: Api) -> Leader:
    """Request which node is active, and the log indexes of the node that is asked."""
    return await read(api, LEADER, _LEADER)


async def ask_autopilot(api: Api) -> Autopilot | None:
    """Request the state of the autopilot."""
    return autopilot_in(await api.get(AUTOPILOT))


def autopilot_in(answer: HttpAnswer) -> Autopilot | None:
    """Return the state in a response. NodeError if it is not valid."""
    return decode(AUTOPILOT, successful(AUTOPILOT, answer), _AUTOPILOT).data


def member_logs(found: Autopilot, age: float) -> list[MemberLog]:
    """Return the members' log positions from an autopilot state that is ``age`` seconds old.

    After an election, a member's index is 0 until its first report, which should come within five seconds.
    Such a member is left out until that report is overdue.
    """
    contacts = ((log, parse_go_duration(log.last_contact) or 0.0) for log in found.servers.values())
    return [
        MemberLog(log.id, log.last_index, age, repeated_for=contact)
        if contact >= _MISSING
        else MemberLog(log.id, log.last_index, age + contact)
        for log, contact in contacts
        if log.last_index or contact >= _MISSING
    ]


def finds_no_active(answer: HttpAnswer) -> bool:
    """Return whether a standby answers that it knows no node to which it could forward the request."""
    return answer.status == 500 and b"active cluster node not found" in answer.body[:1024]


def servers_in(answer: HttpAnswer) -> Servers:
    """Return the members in a response. NodeError if there are none."""
    if finds_no_active(answer):
        raise NodeError(NO_ACTIVE, f"{CONFIGURATION}: the cluster has no active node")
    if answer.status != 200:
        reason = {403: "permission", 404: "not_found"}.get(answer.status, "status")
        raise NodeError(reason, f"{CONFIGURATION}: expected status 200, got {answer.status}")
    found = decode(CONFIGURATION, answer, _CONFIGURATION).data.config
    if sum(server.leader for server in found.servers) > 1:
        raise NodeError("malformed", f"{CONFIGURATION}: expected one leader at most")
    _ = found.configuration  # raises NodeError if it is not valid
    return found


async def ask_metrics(api: Api) -> Metrics:
    """Request the metrics in the format of Prometheus."""
    answer = await api.get(f"{METRICS}?format=prometheus")
    reason = refusal(answer.status, answer.body)
    if reason == "disabled":
        raise NodeError(reason, "needs a telemetry stanza in the server's configuration (deploy/examples)")
    if reason is not None:
        raise NodeError(reason, f"{METRICS}: got status {answer.status}")
    return read_metrics(answer.body)


async def ask_seal_status(api: Api) -> SealStatus:
    """Request the kinds of the seal and of the storage."""
    return await read(api, SEAL_STATUS, _SEAL_STATUS)


async def ask_moved(api: Api, servers: Servers, running: Collection[str]) -> tuple[tuple[str, str], ...]:
    """Return the id and the new address of each member that has moved away from its Raft address.

    ``sys/ha-status`` lists the address that each server advertises, with its host name but without its id. So
    the new addresses have to be matched to the members:

    - An advertised address is new if the Raft configuration does not have it.
    - A member has moved if it is ``running``, but no server advertises its Raft address.

    If exactly one member has moved and exactly one address is new, they belong together. Otherwise, a new
    address is matched only if its host name equals the id of a member that has moved.
    """
    nodes = (await read(api, HA_STATUS, _HA_STATUS)).nodes
    advertised = {node.cluster_address.removeprefix("https://"): node.hostname for node in nodes}
    new = [
        address
        for address in advertised
        if all(differ(address, server.address) for server in servers.servers)
    ]
    for address in new:  # the active node still lists a host's old address for 15 s
        earlier = [
            other for other, host in advertised.items() if host == advertised[address] and other not in new
        ]
        if len(earlier) == 1:
            del advertised[earlier[0]]
    left = [
        server.node_id
        for server in servers.servers
        if server.address not in advertised and server.node_id in running
    ]
    if len(new) == len(left) == 1:
        return ((left[0], new[0]),)
    return tuple((advertised[address], address) for address in new if advertised[address] in left)


def read_metrics(body: bytes) -> Metrics:
    """Parse the Prometheus metrics of a server, and skip invalid numbers.

    The node id, the term and ``fsm_pending`` are returned only if their gauges name exactly one node id.

    A gauge can occur twice, with an old and a new value, because its label ``cluster`` changes when the node
    becomes active or standby. Of two terms, the higher one is used, because a term only increases. Of two
    different values of ``fsm_pending``, neither is used. Of two sizes of the free pages, the larger one is
    used, which can't cause a false ticket.
    """
    terms: list[int] = []
    pending: list[int] = []
    entered: dict[Role, int] = {}
    ids: set[str] = set()
    free_pages: list[int] = []
    seal_fails = None
    for name, labels, value in samples(body, _METRICS, Counter()):
        try:
            if name.endswith(b"seal_unreachable_time"):
                seal_fails = seal_fails or float(value) > 0
                continue
            number = integer(value)
            if role := state(name):
                entered[role] = number
            elif name.endswith(b"freelist_allocated_bytes"):
                free_pages += [number] if (b"database", b"fsm") in labels else []
            elif (gauge := suffix(name, b"raft_storage_stats_")) is not None:
                (terms if gauge == b"term" else pending).append(number)
                if found := peer_id(labels):
                    ids.add(found)
        except ValueError:
            continue
    if len(ids) != 1:
        return Metrics(entered=entered, seal_fails=seal_fails)
    return Metrics(
        node_id=ids.pop(),
        term=max(terms, default=None),
        fsm_pending=pending[0] if len(set(pending)) == 1 else None,
        entered=entered,
        seal_fails=seal_fails,
        free_pages=max(free_pages, default=None),
    )


class StateEntries:
    """Infers a node's present Raft role from its counters of how often it has entered each role."""

    def __init__(self) -> None:
        self._before: Mapping[Role, int] = {}
        self._last: Role | None = None

    def last(self, entered: Mapping[Role, int]) -> Role | None:
        """Return the role that the node entered last, or None if that is unknown.

        ``entered`` counts how often the node has entered each role. It is compared with the previous call:

        - If exactly one counter has increased, the node has that role.
        - If several have increased, the role is unknown. The exception is a follower that has returned from
          each of its candidacies: it is still a follower.
        - If a counter has decreased or disappeared, the process has restarted or old metrics have expired.
          The role is then known only if exactly one counter exists.
        - If no counter has changed, or all have expired, the previous result stays.
        """
        before, self._before = self._before, entered
        is_reset = any(entered.get(role, -1) < count for role, count in before.items())
        changed = [role for role, count in entered.items() if is_reset or count != before.get(role)]
        if changed and not (
            self._last is Role.FOLLOWER and not is_reset and _is_again_follower(before, entered)
        ):
            self._last = changed[0] if len(changed) == 1 else None
        return self._last

    def learn(self, role: Role) -> None:
        """Set the role from another source, if the counters do not show it."""
        self._last = self._last or role


class Terms:
    """Filters out an outdated term. After an election, a server's gauge shows the old term for a while."""

    def __init__(self) -> None:
        self._leader = ""
        self._first = self._past = 0
        """The first term that the node reported under its present leader, and under its previous leader.

        ``_first`` belongs to the present leader, and ``_past`` to the previous one. A term that is not higher
        than ``_past`` is outdated.
        """

    def current(self, term: int, leader: str | None) -> int | None:
        """Return ``term`` if it is up to date, and None if it is outdated or 0.

        ``term`` and ``leader`` are what the node reports in this poll. Suppose that it reported term 5 under
        the leader n1, and now names n2 as the leader. An election raises the term, so 5 is outdated, and 6 is
        not.
        """
        if leader and leader != self._leader:
            self._leader, self._first, self._past = leader, 0, self._first or self._past
        if term <= self._past:
            return None
        if leader:
            self._first = self._first or term
        return term


def _is_again_follower(before: Mapping[Role, int], entered: Mapping[Role, int]) -> bool:
    """Return whether the node has run for election, and has become a follower again after each attempt.

    ``before`` and ``entered`` are the earlier and the present counts of how often it has entered each role.
    """
    candidate, follower = (
        entered.get(role, 0) - before.get(role, 0) for role in (Role.CANDIDATE, Role.FOLLOWER)
    )
    return candidate == follower > 0
