"""Adapter for Vault and OpenBao with integrated storage. The comments describe OpenBao 2.7.2.

``sys/leader`` still names a leader after it died, and ``sys/health`` can report a node as active for more
than ten seconds after it lost the quorum. So the adapter takes role and leader only from Raft: from the
configuration that the node knows, and from the counters of the states that it entered.

A standby forwards the requests that it can't answer to the active node. Without an active node, it redirects
them instead, with any token and without one. So this proves that there is no leader.

Only the active node knows the logs of all members (``autopilot``). A standby forwards this request.

A former leader can stay active. OpenBao then names the new leader in its configuration. Vault always names
the active node there, but the terms in ``autopilot`` show that Raft has gone on.
"""

from __future__ import annotations

import asyncio
import re
from collections import Counter
from collections.abc import Awaitable, Callable, Mapping, Sequence
from contextlib import suppress
from functools import partial
from typing import Annotated, Final, TypeVar

from msgspec import Meta, Struct
from msgspec.json import Decoder
from msgspec.structs import replace

from raft_exporter.cluster.addresses import host_of
from raft_exporter.cluster.evidence import (
    Configuration,
    Evidence,
    MemberLog,
    NodeIdentity,
    NodeStatus,
    Role,
    Server,
    ServerOpinion,
    Suffrage,
)
from raft_exporter.cluster.states import NEVER
from raft_exporter.config.schema import NodeConfig
from raft_exporter.health.checks import needs
from raft_exporter.health.checks.members import PEER_STALLED
from raft_exporter.health.checks.quorum import LEADER_DEPOSED
from raft_exporter.runtime.errors import NodeError, SealedError
from raft_exporter.runtime.secret import Secret
from raft_exporter.runtime.this_host import is_this_host
from raft_exporter.sources.node_api.adapter import (
    NO_CONFIG,
    OPTIONAL_SHARE,
    Adapter,
    Condition,
    OptionalHint,
    configuration,
    decode,
    read,
)
from raft_exporter.sources.node_api.client import Answer, Api
from raft_exporter.sources.node_api.environment import Variables
from raft_exporter.sources.node_api.intervals import Intervals
from raft_exporter.sources.node_api.patient_request import PatientRequest
from raft_exporter.sources.node_api.vault_token import NO_FORWARDING
from raft_exporter.sources.raft_stats import Address, GoDuration, Id, duration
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
METRICS: Final = "/v1/sys/metrics"

_METRICS: Final = re.compile(rb"raft_(?:storage_stats_(?:term|fsm_pending)|state_)")
"""The metrics also have the indices, but only as 32-bit floats. ``sys/leader`` has the exact numbers."""

_LOGS_INTERVAL: Final = 2.0
"""Seconds between two requests for the logs of the members."""
_REPORT_INTERVAL: Final = 5.0
"""Seconds between two reports of a follower to the leader about its log."""
_MISSING: Final = 2 * _REPORT_INTERVAL
"""Seconds without a report after which the log of a follower stands still, as the leader sees it.

A former leader whose disk is full answers heartbeats, but sends no reports.
"""

_NO_ACTIVE: Final = "no_active_node"
_LEADER_VALID: Final = 3.0
"""Seconds after a request for which the leader in its late answer is used."""
_MEMBERS_VALID: Final = 30.0
"""The same for the members."""

_Index = Annotated[int, Meta(ge=0, le=2**63 - 1)]
_T = TypeVar("_T")


class _Health(Struct, frozen=True):
    initialized: bool
    sealed: bool
    standby: bool
    performance_standby: bool = False
    """Whether this is a standby of Vault Enterprise that answers requests by itself."""
    replication_dr_mode: str = ""
    removed_from_cluster: bool = False
    cluster_id: Annotated[str, Meta(pattern=r"\A[ -~]{0,256}\Z")] = ""
    ha_connection_healthy: bool | None = None
    """Whether the active node answered in the last ten seconds. Only a Vault standby reports it."""


class _Leader(Struct, frozen=True):
    """``sys/leader``: the active node, and the indices of the requested node."""

    is_self: bool
    leader_cluster_address: Annotated[str, Meta(max_length=512)] = ""
    raft_committed_index: _Index = 0
    raft_applied_index: _Index = 0

    @property
    def address(self) -> str:
        """The Raft address of the active node. Empty if there is none."""
        return self.leader_cluster_address.removeprefix("https://")


class _SealStatus(Struct, frozen=True):
    storage_type: str


class _Server(Struct, frozen=True):
    node_id: Id
    address: Address
    leader: bool
    voter: bool
    protocol_version: Annotated[str, Meta(pattern=r"\A[0-9]{0,3}\Z")] = ""


class _Servers(Struct, frozen=True):
    servers: tuple[_Server, ...]

    @property
    def leader(self) -> _Server | None:
        return next((server for server in self.servers if server.leader), None)

    @property
    def configuration(self) -> Configuration:
        servers = (
            Server(each.node_id, each.address, Suffrage.VOTER if each.voter else Suffrage.NONVOTER)
            for each in self.servers
        )
        return replace(configuration(CONFIGURATION, servers), needs_leader=True)


class _Config(Struct, frozen=True):
    config: _Servers


class _Data(Struct, frozen=True):
    data: _Config


class _Log(Struct, frozen=True):
    """What the leader knows about a member. ``last_contact`` is when the member reported its index."""

    id: Id
    last_index: _Index
    last_contact: GoDuration
    last_term: _Index = 0
    node_type: str = ""


class _Autopilot(Struct, frozen=True):
    leader: Id
    servers: dict[str, _Log]

    @property
    def terms(self) -> tuple[int, int]:
        """The term of the active node, and the latest one in which another member reported to it, or 0."""
        own = max((log.last_term for log in self.servers.values() if log.id == self.leader), default=0)
        return own, max((log.last_term for log in self.servers.values() if log.id != self.leader), default=0)


class _AutopilotData(Struct, frozen=True):
    data: _Autopilot | None


_HEALTH: Final = Decoder(_Health)
_LEADER: Final = Decoder(_Leader)
_SEAL_STATUS: Final = Decoder(_SealStatus)
_CONFIGURATION: Final = Decoder(_Data)
_AUTOPILOT: Final = Decoder(_AutopilotData)


class Metrics(Struct, frozen=True):
    """The values of one scrape. ``entered``: how often the node entered each state."""

    node_id: str | None = None
    term: int | None = None
    fsm_pending: int | None = None
    entered: Mapping[Role, int] = {}


class VaultAdapter(Adapter):
    """Reads the API of a Vault or OpenBao node. It does not report the HeartbeatTimeout."""

    kind = "vault"
    names = ("Vault", "OpenBao")
    detection_path = SEAL_STATUS
    api_port = 8200
    variables = (
        Variables("VAULT_", "VAULT_ADDR", "VAULT_TOKEN"),
        Variables("BAO_", "BAO_ADDR", "BAO_TOKEN", fallback="VAULT_"),
    )
    default_heartbeat_timeout = 5.0
    raft_port = 8201
    raft_port_hint = "the node is sealed or not started"
    peers_file = "raft/peers.json in the path of its Raft storage"
    non_voter_setting = "retry_join_as_non_voter from its configuration"
    unseal = "Unseal them."
    auth_header = "X-Vault-Token"
    whoami_path = "/v1/sys/internal/ui/mounts"
    needs_special_request = True
    delivers = Adapter.delivers | {
        needs.MAIN_LOOPS: Condition.TOKEN,
        needs.LOGS: Condition.TOKEN,
        needs.LEADER: Condition.TOKEN,
        needs.COMMITS: Condition.NEVER,
        needs.REQUESTS: Condition.TOKEN,
        needs.DISK: Condition.DATA_DIR,
        needs.TERMS: Condition.NEVER,
        needs.SNAPSHOTS: Condition.NEVER,
        needs.CERTIFICATES: Condition.NEVER,
    }
    exceptions = Adapter.exceptions | {
        PEER_STALLED.name: Condition.TELEMETRY,  # a standby of Vault refuses its metrics, whatever the token
        LEADER_DEPOSED.name: Condition.TOKEN,
    }
    metrics_path = METRICS
    metrics_setting = "set telemetry.prometheus_retention_time above 0 in the server's configuration"
    metrics_permission = (
        "the token needs read on sys/metrics, or the listener unauthenticated_metrics_access = true"
    )
    metrics_redirect = OptionalHint(
        "a Vault standby needs unauthenticated_metrics_access = true in the telemetry block of its listener"
    )

    def __init__(self, node: NodeConfig = NO_CONFIG) -> None:
        super().__init__(node)
        self._entries = StateEntries()
        self._has_raft = False
        self._failed: dict[str, str] = {}
        """The reason why an endpoint failed in this turn."""
        self._address = ""
        self._local_address = ""
        """Its last address in the configuration that belongs to this host."""
        self._future_voters: tuple[str, ...] = ()
        self._members = PatientRequest(CONFIGURATION)
        self._forwarded = PatientRequest(CONFIGURATION)
        self._names_active = False
        """Whether ``sys/leader`` has named another node. With ``redact_addresses``, it never does."""
        self._intervals = Intervals()
        self._logs_due = NEVER
        self._has_prometheus = True
        self._was_active = False
        self._leads: bool | None = None
        """Whether the node was the leader in the last response with a leader. None before that."""
        self._is_deposed = False
        """Whether the node is active, but in a later term than that in which it led."""
        self._active_term = 0

    @staticmethod
    def recognizes(answer: object) -> bool:
        """Return whether the answer is a seal status."""
        return isinstance(answer, dict) and "sealed" in answer and "storage_type" in answer

    @classmethod
    def headers(cls, token: Secret | None) -> dict[str, str]:
        """Return the header with the token, and one that prevents forwarding to another node."""
        header = {} if token is None else {cls.auth_header: token.reveal()}
        return {NO_FORWARDING: "true"} | header

    async def ask(self, api: Api) -> Sequence[Evidence]:
        """Request the state of the node. NodeError if it is sealed, or does not store its data in Raft."""
        loop = asyncio.get_running_loop()
        began = loop.time()
        is_full = self._turns.begin()
        due = is_full or CONFIGURATION not in self.hints
        self._failed.clear()
        try:
            health = await _ask_health(api)
        except NodeError as error:
            self._entries = StateEntries()  # the node can have restarted before its next answer
            self._intervals.reset()
            self._active_term = self._active_term if error.reason == "timeout" else 0
            raise
        leader, servers, metrics, main_loop, logs = await asyncio.gather(
            self._optional(LEADER, _ask_leader, api),
            self._optional(CONFIGURATION, partial(self._ask_servers, due=due), api),
            self._scrape(api, is_full=is_full),
            self._intervals.ask(api, METRICS, began),
            self._ask_logs(api),
        )
        late, late_age = (None, 0.0) if servers is not None else self._late_servers(loop.time())
        servers = servers or late
        await self._check_storage(api, health, leader, servers)
        entered = None if metrics is None else self._entries.last(metrics.entered)
        metrics = metrics or Metrics()
        own_address = leader.address if leader is not None and leader.is_self else ""
        own = None if servers is None else self._own(servers, metrics.node_id, own_address, api.host)
        own_id = metrics.node_id if own is None else own.node_id
        self._address = (own_address if own is None else own.address) or self._address
        names_leader = servers is not None and late_age < _LEADER_VALID
        named = servers.leader if servers is not None and names_leader else None
        claims_active = leader is not None and leader.is_self and not health.standby
        self._update_deposed(health, logs)
        if named is not None and named.node_id == own_id and (health.performance_standby or self._is_deposed):
            # Both can name themselves. An ordinary standby does so only if it has just been elected.
            named, names_leader = None, False
        if named is None and entered is Role.LEADER and (names_leader or self._is_deposed):
            entered = None  # the two responses are of different times, and contradict each other
        role = _role(own_id, named, entered, leader.address if leader is not None and health.standby else "")
        if named is not None and role is not Role.UNKNOWN:
            self._entries.learn(role)
            self._leads = role is Role.LEADER
        names_no_active = self._names_no_active(leader, health)
        has_no_leader = named is None and (
            names_leader
            or role is Role.CANDIDATE
            or (self._failed.get(CONFIGURATION) == "redirect" and health.replication_dr_mode != "secondary")
            or self._failed.get(CONFIGURATION) == _NO_ACTIVE
            or names_no_active
            or health.ha_connection_healthy is False
        )
        status = NodeStatus(
            role=role,
            term=metrics.term,
            commit_index=None if leader is None else leader.raft_committed_index or None,
            applied_index=None if leader is None else leader.raft_applied_index or None,
            fsm_pending=metrics.fsm_pending,
            protocol_version=None if own is None else int(own.protocol_version or 0) or None,
            leader_id=named.node_id if named is not None else "" if has_no_leader else None,
            leader_address="" if named is None else named.address,
            heartbeats=False,
            age=loop.time() - began,
            still_active=self._is_deposed or (claims_active and named is not None and role is Role.FOLLOWER),
        )
        if has_no_leader:
            self._intervals.reset()
        identity = None if own_id is None else NodeIdentity(own_id, self._address, self._heartbeat_timeout)
        opinion = self._opinion(health, own_address, logs)
        news = self._turns.news(opinion, identity, None if servers is None else servers.configuration)
        is_active = claims_active and self._leads is not False and not self._is_deposed
        if is_active and not self._was_active:
            self._intervals.hurry(loop.time())  # a Vault standby redirects the request
        self._was_active = is_active
        served = self._members.result(loop.time()) if is_active and api.sends(self.auth_header) else None
        # A leader that lost its office, for example because its disk is full, can still report its old view.
        is_current = logs is not None and named is not None and logs.leader == named.node_id
        known = _member_logs(logs, loop.time() - began) if logs is not None and is_current else []
        return [*news, *main_loop, *known, *([] if served is None else [served]), status]

    def _update_deposed(self, health: _Health, logs: _Autopilot | None) -> None:
        """It led in the term of the last report to it, or else in the first one in which it was active."""
        if health.standby:
            self._is_deposed, self._active_term = False, 0
        elif logs is not None:
            own, reported = logs.terms
            self._active_term = reported or self._active_term or own
            self._is_deposed = own > self._active_term

    def _opinion(self, health: _Health, own_address: str, logs: _Autopilot | None) -> ServerOpinion:
        """Return what the server knows besides Raft. Only the active node reports its ``own_address``."""
        if self._address != self._local_address:
            local = (each for each in (self._address, self._local_address) if is_this_host(host_of(each)))
            self._local_address = next(local, "")
        if logs is not None:
            self._future_voters = tuple(
                each.id for each in logs.servers.values() if each.node_type == "voter"
            )
        return ServerOpinion(
            cluster_id=health.cluster_id,
            address=own_address or self._local_address,
            future_voters=self._future_voters,
        )

    async def _check_storage(
        self, api: Api, health: _Health, leader: _Leader | None, servers: _Servers | None
    ) -> None:
        """NodeError if the node does not use Raft. Add a hint if it never reports its members."""
        # With another storage, there is no committed index. With Raft only as ha_storage, there are members.
        has_index = leader is not None and leader.raft_committed_index > 0
        self._has_raft = self._has_raft or has_index or servers is not None
        if not self._has_raft and (await read(api, SEAL_STATUS, _SEAL_STATUS)).storage_type != "raft":
            needs = "or, if only ha_storage is Raft, a token that can read the members"
            raise NodeError("not_found", f"{SEAL_STATUS}: expected the storage_type 'raft', {needs}")
        self._has_raft = True
        if servers is None and health.replication_dr_mode == "secondary":
            self.hints[CONFIGURATION] = (
                "a DR secondary does not report its members, whatever the token: name them with --peer"
            )

    def _names_no_active(self, leader: _Leader | None, health: _Health) -> bool:
        """Return whether ``sys/leader`` proves that there is no active node."""
        if leader is None or leader.is_self:
            return False
        self._names_active |= bool(leader.address)
        return self._names_active and not leader.address and not health.ha_connection_healthy

    def _late_servers(self, now: float) -> tuple[_Servers | None, float]:
        """Return the members in an answer that came too late for its turn, and its age."""
        for found in (self._members.late(now), self._forwarded.late(now)):
            if found is not None and found[1] < _MEMBERS_VALID:
                with suppress(NodeError):
                    return _servers(found[0]), found[1]
        return None, 0.0

    async def _scrape(self, api: Api, *, is_full: bool) -> Metrics | None:
        """Request the metrics. Each request is in the audit log, so a disabled endpoint gets only a few."""
        if not self._has_prometheus and not is_full:
            return None
        metrics = await self._optional(METRICS, _ask_metrics, api)
        self._has_prometheus = self._failed.get(METRICS) != "disabled"
        return metrics

    async def _ask_logs(self, api: Api) -> _Autopilot | None:
        """Request the logs of the members, every few seconds."""
        now = asyncio.get_running_loop().time()
        if now < self._logs_due:
            return None
        self._logs_due = now + _LOGS_INTERVAL
        found = await self._optional(AUTOPILOT, _ask_autopilot, api.without(NO_FORWARDING))
        return None if found is None else found.data

    def _own(self, servers: _Servers, own_id: str | None, own_address: str, api_host: str) -> _Server | None:
        """Return the node itself. Without metrics, only the active node reports its address."""
        self.hints.pop("id", None)  # of an earlier request
        own_id = own_id or next((one.node_id for one in servers.servers if one.address == own_address), None)
        if own_id is None and (
            found := self._find_own(servers.configuration.servers, self._node.id, api_host)
        ):
            own_id = found.id
        return next((each for each in servers.servers if each.node_id == own_id), None)

    async def _optional(self, path: str, ask: Callable[[Api], Awaitable[_T]], api: Api) -> _T | None:
        """Return the response of an endpoint. If it fails, return None, and add a hint if there is one."""
        try:
            # While a node becomes active, sys/leader and the metrics can take more than a second.
            async with asyncio.timeout(OPTIONAL_SHARE * api.timeout):
                response = await ask(api)
        except TimeoutError:
            return None
        except NodeError as error:
            self._failed[path] = error.reason
            if hint := _hint(path, error):
                self.hints[path] = hint
            return None
        self.hints.pop(path, None)
        return response

    async def _ask_servers(self, api: Api, *, due: bool) -> _Servers:
        """Request the members. If that is refused, and a check of the token is ``due``, check it."""
        forwarding = api.without(NO_FORWARDING)
        try:
            servers = await self._read_servers(api, forwarding)
        except NodeError as error:
            if error.reason == "permission" and due:
                refusal = await self._refusal_of_token(forwarding)
                self.refused_token = self.refused_token if refusal is None else refusal
            raise
        self.refused_token = ""
        return servers

    async def _read_servers(self, api: Api, forwarding: Api) -> _Servers:
        """Request the members. A Vault standby does not know them, and has to ask the active node."""
        try:
            return _servers(await self._members.get(api, asyncio.get_running_loop().time()))
        except NodeError as error:
            if error.reason != "redirect":
                raise
        return _servers(await self._forwarded.get(forwarding, asyncio.get_running_loop().time()))


async def _ask_health(api: Api) -> _Health:
    """Request the health. NodeError if the node is not initialized, removed from the cluster or sealed.

    Only the body shows that. There are many status codes, some of them only in Vault.
    """
    answer = await api.get(HEALTH)
    if answer.content_type != "application/json":
        reason = "content_type" if answer.status == 200 else "status"
        raise NodeError(reason, f"{HEALTH}: expected JSON, got another type with status {answer.status}")
    health = decode(HEALTH, answer, _HEALTH)
    if not health.initialized:
        raise NodeError("not_initialized", "the node is not initialized, or has not joined its cluster yet")
    if health.removed_from_cluster:
        raise NodeError("sealed", "the node was removed from the cluster: it can't be unsealed")
    if health.sealed:
        raise SealedError
    return health


async def _ask_leader(api: Api) -> _Leader:
    return await read(api, LEADER, _LEADER)


async def _ask_autopilot(api: Api) -> _AutopilotData:
    return await read(api, AUTOPILOT, _AUTOPILOT)


def _member_logs(found: _Autopilot, age: float) -> list[MemberLog]:
    """Return the logs in a response that is ``age`` seconds old.

    After an election, the index of a member is 0 until its first report, which should come in five seconds.
    """
    contacts = ((log, duration(log.last_contact) or 0.0) for log in found.servers.values())
    return [
        MemberLog(log.id, log.last_index, age + (0.0 if contact >= _MISSING else contact))
        for log, contact in contacts
        if log.last_index or contact >= _MISSING
    ]


def _servers(answer: Answer) -> _Servers:
    """Return the members in a response. NodeError if there are none."""
    if answer.status == 500 and b"active cluster node not found" in answer.body[:1024]:
        raise NodeError(_NO_ACTIVE, f"{CONFIGURATION}: the cluster has no active node")
    if answer.status != 200:
        reason = {403: "permission", 404: "not_found"}.get(answer.status, "status")
        raise NodeError(reason, f"{CONFIGURATION}: expected status 200, got {answer.status}")
    found = decode(CONFIGURATION, answer, _CONFIGURATION).data.config
    if sum(server.leader for server in found.servers) > 1:
        raise NodeError("malformed", f"{CONFIGURATION}: expected one leader at most")
    _ = found.configuration  # raises NodeError if it is not valid
    return found


async def _ask_metrics(api: Api) -> Metrics:
    answer = await api.get(f"{METRICS}?format=prometheus")
    reason = refusal(answer.status, answer.body)
    if reason == "disabled":
        raise NodeError(reason, "needs a telemetry stanza in the server's configuration (deploy/examples)")
    if reason is not None:
        raise NodeError(reason, f"{METRICS}: got status {answer.status}")
    return read_metrics(answer.body)


def _hint(path: str, error: NodeError) -> str:
    """Return how to fix a failed request, or an empty text if the failure can be temporary."""
    needs = f"needs a token (node.api.token_file) whose policy has read on {path.removeprefix('/v1/')}"
    match error.reason:
        case "permission":
            return needs
        case _ if path == AUTOPILOT:
            return ""
        case "redirect" if path == METRICS:
            return VaultAdapter.metrics_redirect
        case "not_found" | "disabled" | "content_type" | "malformed" | "too_large":
            return str(error)
        case _:
            return ""


def _role(own_id: str | None, named: _Server | None, entered: Role | None, other_active: str) -> Role:
    """Return the role if it is proven. A standby can be a candidate, and an active node a former leader.

    ``named`` is the leader in Raft's configuration: only the leader and its followers know one. ``entered``
    is the latest state. ``other_active`` is the address of the active node if that is another node.
    """
    if named is None:
        return entered or Role.UNKNOWN
    if own_id is not None:
        return Role.LEADER if named.node_id == own_id else Role.FOLLOWER
    return Role.FOLLOWER if other_active and named.address == other_active else Role.UNKNOWN


def read_metrics(body: bytes) -> Metrics:
    """Parse a scrape. Invalid numbers are ignored, and so are terms if there is more than one node id.

    The label ``cluster`` changes when a node becomes active or standby, so a gauge can occur twice. A term
    only increases, so the highest is the latest. Of the other gauges, the latest is unknown.
    """
    terms: list[int] = []
    pending: list[int] = []
    entered: dict[Role, int] = {}
    ids: set[str] = set()
    for name, labels, value in samples(body, _METRICS, Counter()):
        try:
            number = integer(value)
            if role := state(name):
                entered[role] = number
            elif (gauge := suffix(name, b"raft_storage_stats_")) is not None:
                (terms if gauge == b"term" else pending).append(number)
                if found := peer_id(labels):
                    ids.add(found)
        except ValueError:
            continue
    if len(ids) != 1:
        return Metrics(entered=entered)
    return Metrics(
        node_id=ids.pop(),
        term=max(terms, default=None),
        fsm_pending=pending[0] if len(pending) == 1 else None,
        entered=entered,
    )


class StateEntries:
    """Finds the latest state of a node from the counters of entered states."""

    def __init__(self) -> None:
        self._before: Mapping[Role, int] = {}
        self._last: Role | None = None

    def last(self, entered: Mapping[Role, int]) -> Role | None:
        """Return the latest state, given the current counters. None if it is unknown.

        It is the state of the only counter, or of the only one that increased. If a counter decreased or is
        missing, the process restarted, or the oldest metrics expired. If all expired, the state is unchanged.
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
        """Set the current state from another source, if the counters do not show it."""
        self._last = self._last or role


def _is_again_follower(before: Mapping[Role, int], entered: Mapping[Role, int]) -> bool:
    """Return whether a follower became candidate, and follower again each time."""
    candidate, follower = (
        entered.get(role, 0) - before.get(role, 0) for role in (Role.CANDIDATE, Role.FOLLOWER)
    )
    return candidate == follower > 0
