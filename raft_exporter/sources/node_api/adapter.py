"""The base class of the adapters, and the functions that they share.

An adapter knows one system's API. In each poll, ``source.py`` calls :meth:`Adapter.ask`, which sends the
requests and returns the evidence. The class attributes describe the system to the probes, to ``setup``, and
to the generators of the docs.
"""

import asyncio
import base64
from abc import ABC, abstractmethod
from collections.abc import Collection, Iterable, Mapping, Sequence
from enum import StrEnum
from http import HTTPStatus
from typing import ClassVar, Final, NamedTuple

import msgspec
from msgspec.json import Decoder

from raft_exporter.cluster.addresses import at_loopback
from raft_exporter.cluster.evidence import Configuration, Evidence, NodeIdentity, Server, ServerOpinion
from raft_exporter.config.addresses import parse_address, same_host_key
from raft_exporter.config.schema import ApiKind, NodeConfig
from raft_exporter.health.checks import needs
from raft_exporter.health.checks.check import Need
from raft_exporter.health.checks.leader import LEADER_DEPOSED
from raft_exporter.health.checks.node import SEAL_FAILING
from raft_exporter.runtime.errors import ConfigError, NodeError
from raft_exporter.runtime.secret import Secret
from raft_exporter.runtime.this_host import is_this_host
from raft_exporter.sources.http import HttpAnswer
from raft_exporter.sources.node_api.client import Api
from raft_exporter.sources.node_api.environment import Variables
from raft_exporter.sources.node_api.metrics_summary import MetricsSummary
from raft_exporter.sources.node_api.own_names import OwnNames
from raft_exporter.sources.node_api.pace import Situation
from raft_exporter.sources.raft_stats import MAX_SERVERS, is_configuration, parse_go_duration

FULL_POLL_EVERY: Final = 10
"""Every tenth poll is a full poll, in which an adapter also reports the evidence that has not changed."""
OPTIONAL_SHARE: Final = 0.5
"""The share of a poll's timeout that an optional request may take, so that it can't make the poll fail."""
MAX_JSON: Final = 512 * 1024
"""The maximum size of a JSON response in bytes. Python objects can take 50 times as much memory."""

_MIN_HEARTBEAT_TIMEOUT, _MAX_HEARTBEAT_TIMEOUT = 0.005, 600.0
"""The valid HeartbeatTimeouts in seconds. hashicorp/raft does not accept less than five milliseconds."""
NO_SETTING: Final = "no setting adds it: the server does not report it"
"""The advice that is shown if a health check needs data that this system never reports."""
FORWARDING: Final = "forwarding test"
"""The name under which ``doctor`` says why the sidecar can't tell whether its node forwards requests."""
PROMOTIONS: Final = "promotions"
"""The key in ``hints`` for the notice that the server does not report which non-voters will get a vote."""
_JSON: Final = ("application/json",)
_REASONS: Final = {401: "permission", 403: "permission", 404: "not_found"}
NO_CONFIG: Final = NodeConfig()
_OF_STATISTICS: Final = (
    *("raft_node_version_info", "raft_node_term", "raft_node_last_log_index", "raft_node_commit_index"),
    *("raft_node_applied_index", "raft_node_snapshot_index", "raft_node_fsm_pending"),
    *("raft_node_disk_free_bytes", "raft_node_data_bytes", "raft_node_leader_silence_seconds"),
    *("raft_cluster_leader_term", "raft_peer_term", "raft_peer_last_log_index"),
)
OF_TIMERS: Final = (
    *("raft_node_operations_total", "raft_node_operation_seconds_total"),
    "raft_node_thread_saturation",
)
OF_TELEMETRY: Final = (
    *("raft_node_operation_p99_seconds", "raft_peer_heartbeats_total"),
    "raft_peer_heartbeat_duration_seconds",
)

OF_WRITE_PROBE: Final = (
    *("raft_write_probes_total", "raft_write_probe_duration_seconds"),
    "raft_cluster_writes_blocked_seconds_total",
)

_Lasting = NodeIdentity | Configuration | ServerOpinion
Leadership = tuple[object, ...]
"""Values that change when a node gets another leader, such as its address. Empty without a leader."""


class Condition(StrEnum):
    """What must be set up for the sidecar to get certain data on a system, such as a token or telemetry.

    The values are the cells of the table in docs/systems.md.
    """

    ALWAYS = "yes"
    TOKEN = "token"  # noqa: S105 - no password
    """The sidecar needs a token, if the server requires one."""
    TELEMETRY = "telemetry"
    BOTH = "token and telemetry"
    DATA_DIR = "`--data-dir`"
    EXPECTED_VOTERS = "`cluster.expected_voters`"
    PROBE_TLS = "`probe.tls`"
    WRITE_PROBE = "write probe"
    IDENTITY = "Nomad from 1.7, Consul with Connect"
    NEVER = "no"


_NO_MEMBER_HERE: Final = (
    "no member has an address of this host. If the server was removed, see RaftNotInConfiguration in the "
    "runbook. If it is a member at another address, as behind NAT, set node.id to its own id"
)


class OptionalHint(str):
    """Advice about a missing permission or setting that only adds details. Nothing fails without it."""

    __slots__ = ()


UNKNOWN_PROMOTIONS: Final = OptionalHint(
    "the server does not report whether its non-voters are meant to vote, so a missing promotion raises an "
    "alert only with cluster.expected_voters"
)


class Product(NamedTuple):
    """The name, the version and the seal type of a server, which select the texts of its alerts.

    Those texts are in ``config/profiles.yml``. The sidecar keeps these values while the server is down,
    because the alerts about that outage need them.
    """

    name: str = ""
    """The name of the server's entry in ``config/profiles.yml``, such as ``openbao``.

    If it is empty, the node's system selects the entry.
    """
    version: str = ""
    auto_unseal: bool | None = None


class WriteRequest(NamedTuple):
    """The request of a system's write probe: it becomes one entry of the Raft log, and changes no data."""

    method: str
    path: str
    status: int
    """The status of the response if the entry was committed."""
    permission: str
    """The only permission that the request needs, in words for the user."""
    requirement: str
    """A sentence about the request's requirements besides the permission, such as the type of the token.

    ``doctor`` shows it if the server does not accept the request.
    """
    if_limited: str
    """The remedy if a rate limit refuses the request. It names the server's settings."""
    body: Mapping[str, object] | int | None = None
    """The body of the request, which is sent as JSON."""
    answer: bytes = b""
    """How the body of a successful response begins, if the status alone does not show success."""
    has_own_keys: bool = False
    """Whether each sidecar should use its own key below ``path``.

    Vault and OpenBao run the writes to one key one after the other. If five sidecars shared a token and a
    key, and a write took 1.6 s, a probe could take 8 s, although each client gets its answer after 1.6 s.
    """

    def path_of(self, key: str) -> str:
        """Return the path for a sidecar's own ``key``. On a system without such keys, that is ``path``."""
        return f"{self.path}/{key}" if self.has_own_keys else self.path


class Adapter(ABC):
    """Reads the API of one system, and knows that system's defaults.

    An adapter takes the node's state only from the node itself. What the API does not report stays unknown.
    The system's wording for alerts is in ``config/profiles.yml``.
    """

    kind: ClassVar[ApiKind]
    names: ClassVar[tuple[str, ...]] = ()
    """The names of the system in messages."""
    detection_path: ClassVar[str] = ""
    """A path that identifies the system, and that needs no token. See :meth:`recognizes`."""
    protects_detection_path: ClassVar[bool] = False
    """Whether the server can be configured to require a token even for ``detection_path``.

    The detection requests the detection paths of all systems, without a token. Suppose that it recognizes
    none of the answers, and that this path is the only one that gets status 401 or 403. The server then
    counts as this system, because other systems do not have this path.
    """

    api_port: ClassVar[int] = 0
    """The default port of the API. 0 if there is none."""
    https_port: ClassVar[int | None] = None
    """The usual port of the API with TLS, if it differs from ``api_port``."""
    variables: ClassVar[tuple[Variables, ...]] = ()
    """The environment variables with which the system's own CLI finds a server.

    If there are several sets of variables, the later set takes precedence.
    """

    default_heartbeat_timeout: ClassVar[float] = 1.0
    """The system's default HeartbeatTimeout in seconds."""

    raft_port: ClassVar[int] = 0
    """The default Raft port. 0 if there is none."""
    raft_prefix: ClassVar[bytes] = b""
    """What a client sends before its first Raft request, to select the protocol."""
    raft_tls_prefix: ClassVar[bytes] = b""
    """What a client sends before the TLS handshake."""
    raft_port_hint: ClassVar[str] = (
        "check the address; if the port uses TLS or another protocol, set probe.tls or --probe-port"
    )
    """What to do if the Raft port answers with another protocol."""

    has_gossip: ClassVar[bool] = False
    """Whether a server that starts must join the gossip of the others."""

    answers_only_members: ClassVar[bool] = False
    """Whether the Raft port admits only cluster members. The sidecar then uses the TLS probe."""
    logs_empty_connections: ClassVar[bool] = False
    """Whether the server logs each connection to its Raft port that ends without a request."""

    auth_header: ClassVar[str] = "Authorization"
    """The HTTP header with the token."""
    whoami_path: ClassVar[str] = ""
    """A path that any valid token can read, whatever its permissions. Empty if there is none."""
    renews_token: ClassVar[bool] = False
    """Whether the sidecar logs in and renews its token, as ``vault_token.py`` does it."""
    rotates_identity: ClassVar[bool] = False
    """Whether an operator can replace all ids of the cluster's identity, without a change of its data."""

    write_request: ClassVar[WriteRequest | None] = None
    """The request of the write probe. None if the system has no write without an effect."""

    needs_special_request: ClassVar[bool] = False
    """Whether the adapter needs an extra request to test that the leader serves its clients.

    Vault needs one, because it answers status requests even while it serves no clients. On a system without
    this flag, each successful poll of the leader counts as proof that it serves.
    """

    delivers: ClassVar[dict[Need, Condition]] = {
        needs.MAIN_LOOPS: Condition.ALWAYS,
        needs.LOGS: Condition.ALWAYS,
        needs.LEADER: Condition.ALWAYS,
        needs.COMMITS: Condition.TOKEN,
        needs.COMMIT_TIMES: Condition.TOKEN,
        needs.REQUESTS: Condition.ALWAYS,
        needs.DISK: Condition.TOKEN,
        needs.EXPECTED_VOTERS: Condition.EXPECTED_VOTERS,
        needs.TERMS: Condition.TOKEN,
        needs.SNAPSHOTS: Condition.TOKEN,
        needs.CERTIFICATES: Condition.ALWAYS,
    }
    """For each kind of data that health checks need, what must be set up to get it on this system.

    The table in docs/systems.md is generated from this and from ``check_conditions``.
    """
    exports: ClassVar[dict[str, Condition]] = {
        **dict.fromkeys((*_OF_STATISTICS, *OF_TIMERS), Condition.TOKEN),
        **dict.fromkeys(OF_TELEMETRY, Condition.TELEMETRY),
        # The heartbeat metrics need a token as well as the telemetry, because the telemetry names the members
        # by their ids.
        "raft_peer_heartbeats_total": Condition.BOTH,
        "raft_peer_heartbeat_duration_seconds": Condition.BOTH,
        "raft_node_certificate_expiry_timestamp_seconds": Condition.ALWAYS,
        "raft_node_main_loop_silence_seconds": Condition.TOKEN,
        **dict.fromkeys(OF_WRITE_PROBE, Condition.NEVER),
        "raft_node_sealed": Condition.NEVER,
        "raft_node_cluster_info": Condition.NEVER,
        "raft_peer_autopilot_healthy": Condition.NEVER,
        "raft_peer_heartbeat_failures_total": Condition.NEVER,
        "raft_configuration_index": Condition.NEVER,
        "raft_exporter_observations_total": Condition.NEVER,
        "raft_exporter_observations_dropped_total": Condition.NEVER,
    }
    """What the user must set up to get each metric on this system, such as a token or telemetry.

    Only the metrics that depend on the system are listed. ``tests/exam`` checks the entries on real servers.
    If only some systems have a metric, it is enough to list it in the adapters of those systems.
    """
    check_conditions: ClassVar[dict[str, Condition]] = {
        LEADER_DEPOSED.name: Condition.NEVER,
        SEAL_FAILING.name: Condition.NEVER,
    }
    """What must be set up for a health check on this system, by the check's name.

    Only checks for which this does not follow from ``delivers`` need an entry.
    """

    metrics_path: ClassVar[str] = ""
    """The path of the Prometheus endpoint."""
    metrics_setting: ClassVar[str] = ""
    """How to enable the Prometheus endpoint."""
    metrics_permission: ClassVar[str] = ""
    """The advice for the operator if the server's Prometheus endpoint rejects the token."""
    metrics_redirect: ClassVar[str] = ""
    """The advice for the operator if the server's Prometheus endpoint redirects to another node."""

    def __init__(self, node: NodeConfig = NO_CONFIG) -> None:
        self.hints: dict[str, str] = {}
        """The missing permissions and settings, by endpoint, in one line each."""
        self.readings: dict[str, str] = {}
        """The value that each configured field had in the last answer, for ``doctor``."""
        self.refused_token = ""
        """A sentence that says that the server rejects the token as invalid or expired. Otherwise empty."""
        self.data_dir = ""
        """The data directory that the node reports. It can be on another host, or in another container."""
        self.server_dir = ""
        """The directory with the folder ``raft``, as the node reports it."""
        self.raft_requires_tls = False
        """Whether the node reports that its Raft port refuses connections without TLS."""
        self.gossip_ports: Mapping[str, int] = {}
        """The gossip port of each server, by id, as far as the node reports them."""
        self.product = Product()
        self.summary = MetricsSummary()
        """What the server's in-memory metrics show, for ``doctor``."""
        self.situation = Situation()
        """What the sidecar knows from its other sources. ``source.py`` sets it before each poll."""
        self.leadership: Leadership | None = ()
        """The node's leadership in the last poll. None if only :meth:`ask_leadership` can tell."""
        self._node = node
        self._heartbeat_timeout = node.heartbeat_timeout or self.default_heartbeat_timeout
        self._changes = ChangeFilter()
        self._own_names = OwnNames()

    def _find_own(self, servers: Sequence[Server], own_id: str | None, api_host: str) -> Server | None:
        """Return which of the ``servers`` is this node. If that is unclear, return None and tell ``doctor``.

        This node is the server with ``own_id``, else the one on the API's host, else the only one on this
        host.
        """
        hosts = {server: _host(server.address) for server in servers}
        # A loopback address would match the sidecar on any host. So a server with such an address is chosen
        # only if no other server matches.
        everywhere = at_loopback(servers)
        real = {server: host for server, host in hosts.items() if server.id not in everywhere}
        found = (
            [server for server in hosts if server.id == own_id]
            or [server for server, host in real.items() if host == same_host_key(api_host)]
            or [server for server, host in real.items() if is_this_host(host)]
            or self._with_own_name(real)
            or [server for server in hosts if server.id in everywhere]
        )
        if len(found) == 1:
            self.hints.pop("id", None)
            return found[0]
        if found:
            ids = ", ".join(server.id for server in found)
            self.hints["id"] = f"several members run on this host ({ids}): set node.id to this server's id"
        elif hosts:
            self.hints["id"] = _NO_MEMBER_HERE
        return None

    def _with_own_name(self, hosts: Mapping[Server, str]) -> list[Server]:
        names = self._own_names.among(set(hosts.values()))
        return [server for server, host in hosts.items() if host in names]

    async def refusal_of_token(self, api: Api) -> str | None:
        """Request ``whoami_path`` to find out whether the token is valid.

        Call this after the server has refused another request. That refusal can mean an invalid token or a
        missing permission, whereas any valid token can read ``whoami_path``.

        The result is the new value for :attr:`refused_token`: a sentence if the token is invalid or expired,
        and an empty string if it is valid or none is sent. The result is None if the request fails for
        another reason.
        """
        if not api.sends(self.auth_header):
            return ""
        try:
            async with asyncio.timeout(OPTIONAL_SHARE * api.timeout):
                answer = await api.get(self.whoami_path)
        except TimeoutError, NodeError:
            return None
        # Nomad answers an expired token with status 500, and with an error that contains the word "token".
        if answer.status == 403 or (answer.status == 500 and b"token" in answer.body[:1024]):
            return f"{' or '.join(self.names)} reports that the token is invalid or has expired."
        return "" if answer.status == 200 else None

    def _set_hint(self, key: str, hint: str) -> None:
        """Set the advice that ``doctor`` shows under ``key``. An empty text removes it."""
        if hint:
            self.hints[key] = hint
        else:
            self.hints.pop(key, None)

    async def ask_leadership(self, api: Api) -> Leadership:
        """Request the value for ``leadership`` after a failed poll. NodeError if that fails too."""
        return ()

    async def ask_identity(self, api: Api) -> Sequence[str] | None:
        """Request the ids that identify the data of the node's leader. NodeError if that fails.

        The result is empty if the leader has no identity yet, and None if it will never have one.
        """
        return None

    async def ask_token_identity(self, api: Api) -> str:
        """With ``rotates_identity``, request an id that outlasts the rotations. Empty if there is none."""
        return ""

    @property
    def may_wait(self) -> bool:
        """Whether the node's API may wait for other members before it answers a poll.

        If so, a failing member can be the cause of a slow answer, so the leader is not blamed for it.
        """
        return False

    def advice(self) -> dict[str, str]:
        """Return the advice for operators whose health checks lack data, where it is specific to this system.

        Each key names one kind of data, such as the members' log positions. It is the name of a ``Need`` in
        ``health/checks/needs.py``. For all other kinds, the default advice of the ``Need`` is shown.
        """
        return {
            need.name: NO_SETTING for need, condition in self.delivers.items() if condition is Condition.NEVER
        }

    @classmethod
    def environment_token(cls) -> Secret | None:
        """Return the token in the environment variables, or None."""
        return next((variables.secret for variables in reversed(cls.variables) if variables.secret), None)

    @staticmethod
    def is_limited(answer: HttpAnswer) -> bool:
        """Return whether an answer is the refusal of a rate limit."""
        return answer.status == HTTPStatus.TOO_MANY_REQUESTS

    @staticmethod
    def recognizes(answer: object) -> bool:
        """Return whether the JSON at ``detection_path`` is that of this system."""
        return False

    @classmethod
    @abstractmethod
    def headers(cls, token: Secret | None) -> dict[str, str]:
        """Return the HTTP headers of each request. NodeError if the token has the wrong format."""

    @abstractmethod
    async def ask(self, api: Api) -> Sequence[Evidence]:
        """Request the state of the node once. NodeError if the node does not answer, or is sealed.

        The result always has a NodeStatus. It has a NodeIdentity and a Configuration if they are known and
        have changed. An endpoint that refuses the token is not an error, but adds advice to ``hints``.
        """


class ChangeFilter:
    """Counts the polls, and filters out the evidence that has not changed since the previous poll.

    In every tenth poll, all evidence passes.
    """

    def __init__(self) -> None:
        self._count = 0
        self._reported: dict[type, _Lasting] = {}

    def begin(self) -> bool:
        """Begin a poll, and return whether it is a full poll, in which unchanged evidence passes too.

        The first poll is a full one, and so is every tenth after it.
        """
        is_full = self._count % FULL_POLL_EVERY == 0
        self._count += 1
        if is_full:
            self._reported.clear()
        return is_full

    def news(self, *evidence: _Lasting | None) -> list[_Lasting]:
        """Return those of the given records that have changed since they were last returned."""
        changed = [item for item in evidence if item is not None and self._reported.get(type(item)) != item]
        self._reported |= {type(item): item for item in changed}
        return changed


async def read[T](api: Api, path: str, decoder: Decoder[T], *, types: Collection[str] = _JSON) -> T:
    """Request a path and decode the JSON response.

    NodeError if that fails. Its message has no text from the response, since that can contain the token.
    """
    name = path or "the answer"
    return decode(name, successful(name, await api.get(path), types), decoder)


def successful(name: str, answer: HttpAnswer, types: Collection[str] = _JSON) -> HttpAnswer:
    """Return a response. NodeError unless it has the status 200 and one of the content ``types``."""
    if answer.status != 200:
        reason = _REASONS.get(answer.status, "status")
        raise NodeError(reason, f"{name}: expected status 200, got {_status(answer.status)}")
    if answer.content_type not in types:
        raise NodeError("content_type", f"{name}: expected the content type {' or '.join(types)}")
    return answer


def basic_authentication(token: Secret | None) -> dict[str, str]:
    """Return the header for basic authentication. NodeError if the token is not 'user:password'."""
    if token is None:
        return {}
    if ":" not in token.reveal():
        raise NodeError("token_file", "node.api.token_file: expected 'user:password'")
    return {"Authorization": "Basic " + base64.b64encode(token.reveal().encode()).decode()}


def decode[T](name: str, answer: HttpAnswer, decoder: Decoder[T]) -> T:
    """Decode a JSON response. NodeError if it is too large or not valid."""
    if len(answer.body) > MAX_JSON:
        raise NodeError("too_large", f"{name}: expected at most {MAX_JSON} bytes of JSON, got more")
    try:
        return decoder.decode(answer.body)
    except msgspec.ValidationError as error:
        raise NodeError("malformed", f"{name}: {error}") from None
    except (msgspec.DecodeError, UnicodeDecodeError, RecursionError) as error:
        raise NodeError("malformed", f"{name}: expected JSON: {error}") from None


def _status(status: int) -> str:
    try:
        return f"{status} ({HTTPStatus(status).phrase})"
    except ValueError:
        return str(status)


def configuration(name: str, servers: Iterable[Server]) -> Configuration:
    """Return the configuration with these servers. NodeError if it is not valid."""
    found = list(servers)
    if not is_configuration(found):
        raise NodeError(
            "malformed",
            f"{name}: expected at most {MAX_SERVERS} servers, each once, without control characters",
        )
    return Configuration(tuple(found))


def id_at(address: str, servers: Sequence[Server]) -> str:
    """Return the id of the server at an address, or the address itself if no server has it."""
    found = (server.id for server in servers if server.address == address != "")
    return next(found, address)


def address_of(server_id: str, servers: Sequence[Server]) -> str:
    """Return the address of a server, or an empty text if it is unknown."""
    return next((server.address for server in servers if server.id == server_id), "")


def parse_heartbeat_timeout(name: str, text: str | None) -> float | None:
    """Parse a HeartbeatTimeout, a Go duration. Return seconds. NodeError if it is out of range."""
    seconds = None if text is None else parse_go_duration(text)
    if seconds is not None and not _MIN_HEARTBEAT_TIMEOUT <= seconds <= _MAX_HEARTBEAT_TIMEOUT:
        expected = f"a HeartbeatTimeout of {_MIN_HEARTBEAT_TIMEOUT:g} to {_MAX_HEARTBEAT_TIMEOUT:g} s"
        raise NodeError("malformed", f"{name}: expected {expected}, got {seconds:g} s")
    return seconds


def _host(address: str) -> str:
    try:
        return same_host_key(parse_address(address)[0])
    except ConfigError:
        return ""
