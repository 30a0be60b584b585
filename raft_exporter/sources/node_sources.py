"""Owns the sources that read the node beside this sidecar: its HTTP API and its telemetry.

``sidecar.py`` starts :class:`NodeSources`, which passes the evidence of these sources to the cluster state.
The properties of that class tell the health checks and ``doctor`` what the sources know about themselves,
such as a missing permission.
"""

import asyncio
import logging
from collections.abc import Awaitable, Callable, Mapping
from functools import partial
from typing import Final

import aiohttp
from msgspec.structs import replace

from raft_exporter.cluster.addresses import is_portless
from raft_exporter.cluster.evidence import (
    Evidence,
    NodeStatus,
    Role,
    Sign,
    StatusLost,
    TelemetryHeard,
    Timed,
    WriteResult,
)
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER
from raft_exporter.config import Config
from raft_exporter.config.profiles import profile_of
from raft_exporter.config.programs import PROGRAMS
from raft_exporter.config.schema import ApiKind, NodeConfig, TlsConfig
from raft_exporter.health.checks import needs
from raft_exporter.health.inputs.certificates import Certificate
from raft_exporter.health.inputs.limits import Limits
from raft_exporter.health.inputs.profile import Profile
from raft_exporter.health.inputs.sidecar_status import LoginFailure
from raft_exporter.runtime.errors import NodeError, StartError
from raft_exporter.runtime.logs import event
from raft_exporter.runtime.secret import Secret
from raft_exporter.runtime.tasks import Tasks
from raft_exporter.runtime.watched_files import state_of
from raft_exporter.sources.http import open_session
from raft_exporter.sources.node_api.adapter import NO_SETTING, Adapter, OptionalHint, Product
from raft_exporter.sources.node_api.client import TokenFile, socket_of
from raft_exporter.sources.node_api.finder import NO_SERVER, Finder
from raft_exporter.sources.node_api.gossip_ports import GossipPorts, Targets, gossip_targets
from raft_exporter.sources.node_api.metrics_endpoint import PrometheusTelemetry
from raft_exporter.sources.node_api.metrics_summary import Requests
from raft_exporter.sources.node_api.pace import Situation
from raft_exporter.sources.node_api.registry import SYSTEMS, class_of, headers_of, tls_of
from raft_exporter.sources.node_api.source import SOURCE as API
from raft_exporter.sources.node_api.source import ApiTiming, NodeSource
from raft_exporter.sources.node_api.write_probe import WriteProbe
from raft_exporter.sources.observer.source import SOURCE as OBSERVER
from raft_exporter.sources.telemetry.heartbeats import SOURCE as TELEMETRY
from raft_exporter.sources.telemetry.heartbeats import Telemetry
from raft_exporter.sources.telemetry.statsd import StatsdSource
from raft_exporter.sources.tls import tls_context

_log = logging.getLogger(__name__)

_OBSERVER_SECONDS: Final = 2.0
"""Seconds to wait for the observer of a Go service before searching for a server.

The observer tries to connect twice per second.
"""
_FIND_SECONDS: Final = 5.0
"""Seconds between two searches for a server on this host."""
_RARE_FIND_SECONDS: Final = 30.0
"""Seconds between two searches for a server on this host, if Raft addresses are configured but no system.

The searches are rare, because such a node may have no API at all.
"""
_FLUSH_SECONDS: Final = 0.1
"""Seconds between two conversions of the received telemetry to evidence."""


class NodeSources:
    """Starts and stops the API client and the telemetry receivers, and passes their evidence to ``take``.

    Sources can briefly contradict each other, so only one reports the state of the node: the observer, else
    the API, else the telemetry.
    """

    def __init__(
        self,
        state: ClusterState,
        take: Callable[[Evidence], None],
        now: Callable[[], float],
        stored_id: Callable[[], str | None],
        *,
        is_in_pod: bool = False,
    ) -> None:
        self._state = state
        self._is_in_pod = is_in_pod
        self._stored_id = stored_id
        self._finder = Finder(self._session)
        self._found: NodeConfig | None = None
        """The node's settings with the API that the search has found. None unless a search has succeeded."""
        self.api_tls: TlsConfig | None = None
        """The TLS settings of the node's API, if it uses TLS."""
        self.is_api_secured = False
        """Whether the sidecar uses TLS or a token for the node's API."""
        self._take = take
        self._now = now
        self._sessions: dict[str, aiohttp.ClientSession] = {}
        """The open HTTP sessions, by the path of their Unix socket. The session for TCP has an empty path."""
        self._api: NodeSource | None = None
        self.write_probe: WriteProbe | None = None
        """The write probe, or None if it is off."""
        self.gossip_ports = GossipPorts(self._gossip_targets)
        self._prometheus: PrometheusTelemetry | None = None
        self._clients = Tasks()
        self._clients_use: object = None
        self._telemetry = Telemetry(
            self._take_from_telemetry,
            lambda: self._state.members,
            lambda: not self._up(OBSERVER) and not self._up(API),
            state.inputs,
        )
        self.percentiles = self._telemetry.percentiles
        self._statsd: StatsdSource | None = None
        self._tasks = Tasks()
        """The tasks that a reload does not restart."""

    async def start(self, config: Config) -> None:
        """Listen for telemetry. StartError if an address is not available."""
        telemetry = config.telemetry
        if config.node.api.write_probe:
            self.write_probe = WriteProbe(self._now)
        if telemetry.listen:
            self._statsd = StatsdSource(self._telemetry, self._state.inputs, self._now, self._known_system)
            await self._statsd.start(telemetry.listen, telemetry.relay)
            self._state.inputs.up.setdefault(TELEMETRY, False)
        if telemetry.listen or telemetry.prometheus.url is not None:
            self._tasks.start("telemetry", self._flush)
        if _needs_search(config):
            self._tasks.start("search for a server", partial(self._find, config))

    async def apply(self, config: Config) -> None:
        """Start the HTTP clients, or restart them if the HeartbeatTimeout or a TLS file has changed."""
        use = config.node.heartbeat_timeout, state_of(tls_of(config.node.api).files)
        if use != self._clients_use:
            self._clients_use = use
            await self._clients.close()
            if self._up(API):
                self._take_from_api(StatusLost())
            self._start_clients(config)

    async def close(self) -> None:
        """Stop all clients."""
        await self._tasks.close()  # stop the search first, because it can start new clients
        await self._clients.close()
        if self._statsd is not None:
            self._statsd.close()
        for session in self._sessions.values():
            await session.close()

    @property
    def kind(self) -> ApiKind | None:
        """The system that the node runs. None if it is not known yet, or if the node's API is not used."""
        return None if self._api is None else self._api.kind

    @property
    def system(self) -> str | None:
        """The name of the program from ``config/programs.yml`` that the node runs, or else :attr:`kind`."""
        return None if self._api is None else self._api.system

    @property
    def product(self) -> str | None:
        """The same as :attr:`system`, but ``openbao`` once the server has shown that it is OpenBao."""
        return None if self._api is None else self._api.product.name or self.system

    @property
    def foreign_telemetry(self) -> list[str]:
        """The other systems that send their telemetry to this sidecar."""
        return [] if self._statsd is None else self._statsd.other_systems(self._now())

    @property
    def auto_unseal(self) -> bool | None:
        """Whether the server unseals itself when it starts. None if that is unknown."""
        return None if self._api is None else self._api.product.auto_unseal

    @property
    def wording(self) -> tuple[str | None, str]:
        """The name and the version that select the node's entry in ``config/profiles.yml``."""
        name, version, _ = Product() if self._api is None else self._api.product
        return name or self.system, version

    @property
    def profile(self) -> Profile:
        """The wording for the node's system, for the texts of alerts."""
        return profile_of(*self.wording, auto_unseal=self.auto_unseal, in_pod=self._is_in_pod)

    @property
    def is_on_this_host(self) -> bool:
        """Whether the server runs on this host, as far as the address of its API shows."""
        return self._api is None or self._api.is_on_this_host

    @property
    def port(self) -> int | None:
        """The TCP port of the node's API, or else its Raft port, which a sealed server closes."""
        address = self._state.node.address
        raft_port = int(address.rpartition(":")[2]) if address and not is_portless(address) else None
        return (self._api and self._api.port) or raft_port

    @property
    def may_wait(self) -> bool:
        """Whether the node's API may wait for other members before it answers a poll.

        If so, a failing member can be the cause of a slow answer, so the leader is not blamed for it.
        """
        return self._adapter is not None and self._adapter.may_wait

    @property
    def readings(self) -> Mapping[str, str]:
        """The last value of each configured field, if the API is a JSON or gauge endpoint.

        The result is empty while the API is down.
        """
        return self._adapter.readings if self._adapter is not None and self._up(API) else {}

    @property
    def hints(self) -> Mapping[str, str]:
        """The missing permissions and settings, by endpoint."""
        hints = {"API": self._finder.hint} if self._finder.hint else {}
        if self._api is not None and self._api.keeper.hint:
            hints["login"] = self._api.keeper.hint
            if self._api.keeper.login is None:
                # While the login fails, show only its advice. The advice for the endpoints would wrongly ask
                # for a token file.
                return hints
        for client in (self._adapter, self._prometheus):
            hints |= {} if client is None else client.hints
        metrics = class_of(self.kind).metrics_path
        if self._prometheus is None and "telemetry" in hints.get(metrics, ""):
            hints[metrics] = OptionalHint(hints[metrics])  # the server's telemetry is optional
        return hints

    @property
    def refused_token(self) -> str:
        """A sentence that says that the server rejects the login or the token. Empty if it does not.

        Only an invalid or expired token counts. If a valid token lacks a permission, :attr:`hints` names it.
        """
        if self._api is not None and self._api.keeper.refusal:
            return f"The login of the sidecar fails: {self._api.keeper.refusal.rstrip('.')}."
        return "" if self._adapter is None else self._adapter.refused_token

    @property
    def login_failure(self) -> LoginFailure | None:
        """Why the server refuses the login. None if it does not."""
        return None if self._api is None else self._api.keeper.login_failure

    def token_ends_in(self, limits: Limits) -> float | None:
        """Seconds until the token expires, if that is soon and it can't be renewed. Otherwise None."""
        return None if self._api is None else self._api.keeper.ends_in(limits)

    def token_renewal(self) -> Callable[[], Awaitable[None]] | None:
        """Return the function that renews the sidecar's token now. None if the system has no renewal."""
        return self._api.keeper.renew_now if self._api and class_of(self.kind).renews_token else None

    @property
    def certificate(self) -> Certificate | None:
        """The certificate of the node's API, if it is known."""
        return None if self._api is None else self._api.new_connections.certificate

    @property
    def chain(self) -> bytes:
        """The last verified chain of the node's API as PEM. Empty without one."""
        return b"" if self._api is None else self._api.new_connections.chain

    @property
    def sign(self) -> Sign | None:
        """The fault that requests to the node's API show, such as an expired certificate.

        None without one.
        """
        return None if self._api is None else self._api.sign

    @property
    def backing_off(self) -> str:
        """Why the sidecar sends fewer requests to the node than usual, or an empty text."""
        reasons = (poller.throttle.reason for poller in (self._api, self._prometheus) if poller is not None)
        return next(filter(None, reasons), "")

    @property
    def raft_requires_tls(self) -> bool:
        """Whether the node's API reports that its Raft port refuses connections without TLS."""
        return self._adapter is not None and self._adapter.raft_requires_tls

    @property
    def data_dir(self) -> str:
        """The data directory that the node's API reports, or an empty text."""
        return "" if self._adapter is None else self._adapter.data_dir

    @property
    def server_dir(self) -> str:
        """The directory with the folder ``raft`` that the node's API reports, or an empty text."""
        return "" if self._adapter is None else self._adapter.server_dir

    @property
    def advice(self) -> Mapping[str, str]:
        """The advice for operators whose health checks lack data, where it replaces the default advice.

        Each key names one kind of data, such as the members' log positions. It is the name of a ``Need`` in
        ``health/checks/needs.py``. The advice depends on the node's system, and on whether its API answers
        and accepts the token.
        """
        if self._api is None:
            return {}
        if not self._up(API) and not self._up(OBSERVER):
            never = {name: advice for name, advice in self._api.advice.items() if advice == NO_SETTING}
            return needs.WHILE_API_IS_DOWN | never
        advice = self._api.advice
        if self._adapter is not None and self._adapter.summary.lacks_raft:
            advice = needs.WITHOUT_RAFT_METRICS | advice
        if self._up(API) and all(isinstance(hint, OptionalHint) for hint in self.hints.values()):
            has_telemetry = self._up(TELEMETRY) or not class_of(self.kind).metrics_path
            return needs.with_access(self.profile, has_telemetry=has_telemetry) | advice
        return advice

    @property
    def busiest_request(self) -> Requests:
        """The server's most frequent kind of request, if its in-memory metrics have lately shown it."""
        if self._adapter is None:
            return Requests()
        return self._adapter.summary.busiest(asyncio.get_running_loop().time())

    @property
    def error(self) -> str:
        """The error of the latest request to the node's API, or an empty text."""
        return "" if self._api is None else self._api.error

    @property
    def failure(self) -> str:
        """The kind of :attr:`error`, such as ``sealed``, or an empty text."""
        return "" if self._api is None else self._api.failure

    @property
    def _adapter(self) -> Adapter | None:
        return None if self._api is None else self._api.adapter

    @property
    def _token(self) -> Secret | None:
        return None if self._api is None else self._api.token

    async def _find(self, config: Config) -> None:
        """Search this host for the node's API, and start polling the API once it is found.

        The search repeats until it succeeds, or until another source, such as the observer, makes it
        unnecessary.
        """
        if OBSERVER in self._state.inputs.up:
            await asyncio.sleep(_OBSERVER_SECONDS)
        node, peers = replace(config.node, heartbeat_timeout=None), [peer.address for peer in config.peers]
        is_optional, logged = bool(peers or node.raft) and node.api.kind is None, ""
        while not self._is_observed(config):
            found = await self._finder.find(node, self._stored_id(), peers)
            if self._is_observed(config):
                break
            if found is not None:
                self._found = found
                event(_log, logging.INFO, "found a server on this host", url=found.api.url)
                self._start_clients(config)
                break
            reason = self._finder.hint or ("" if is_optional else NO_SERVER)
            if reason not in {"", logged}:
                logged = reason
                event(
                    _log,
                    logging.WARNING,
                    "found no usable server on this host, still searching",
                    reason=reason,
                )
            await asyncio.sleep(_RARE_FIND_SECONDS if is_optional else _FIND_SECONDS)
        self._finder.hint = ""

    def _is_observed(self, config: Config) -> bool:
        """Return whether the search for the node's API can stop, because another source monitors the node.

        That is so once a source, such as the observer, has reported the node's id. A configured id is no such
        report. If the configuration names a system, the search goes on until it finds that system's API.
        """
        is_reported = self._state.node.introduced and (config.node.id is None or self._up(OBSERVER))
        return is_reported and config.node.api.kind is None

    def _start_clients(self, config: Config) -> None:
        node = self._found or config.node
        api, prometheus = replace(node.api, tls=tls_of(node.api)), config.telemetry.prometheus
        self.api_tls = api.tls if (api.url or "").startswith("https:") else None
        self.is_api_secured = self.api_tls is not None or bool(api.token_file or api.login.role)
        if api.url is not None:
            self._api = NodeSource(
                replace(
                    node, api=api, heartbeat_timeout=config.node.heartbeat_timeout or node.heartbeat_timeout
                ),
                self._session(socket_of(api.url)),
                timing=lambda: ApiTiming.of(self._state.thresholds.unit, api),
                take=self._take_from_api,
                inputs=self._state.inputs,
                situation=self._situation,
            )
            self._clients.start("node API", self._api.run)
            self._clients.start("token", self._api.keep_token)
            self._clients.start("new connections", self._api.test_new_connections)
            self._clients.start("gossip ports", self.gossip_ports.run)
            if probe := self.write_probe:
                run = partial(self._api.probe_writes, probe, lambda: self._state.node.leader_id)
                self._clients.start("write probe", run)
        if prometheus.url is not None:
            token = TokenFile(api.token_file)
            self._prometheus = PrometheusTelemetry(
                prometheus.url,
                self._session(""),
                self._telemetry,
                self._state.inputs,
                tls=api.tls,
                headers=lambda: headers_of(
                    self.kind or api.kind, self._token or token.read(), basic=bool(api.basic_auth)
                ),
                interval=lambda: prometheus.interval or self._state.thresholds.unit / 2,
                clock=self._now,
            )
            self._clients.start("node metrics", self._prometheus.run)

    def _gossip_targets(self) -> Targets:
        adapter = self._adapter
        return gossip_targets(self._state, adapter.gossip_ports) if adapter and adapter.has_gossip else {}

    def _situation(self) -> Situation:
        now, probe = self._now(), self.write_probe
        works = probe is not None and probe.log.state(now).result is WriteResult.WORKED
        return Situation.of(self._state, now, probe_works=works)

    def _session(self, socket: str) -> aiohttp.ClientSession:
        """Return the session that connects to a Unix socket, or to any TCP address if the path is empty."""
        if socket not in self._sessions:
            self._sessions[socket] = open_session(socket)
        return self._sessions[socket]

    async def _flush(self) -> None:
        while True:
            now = self._now()
            self._telemetry.update(now)
            if self._statsd is not None:
                # A node without a leader sends telemetry only with each election. So while the API answers,
                # the telemetry may pause for three HeartbeatTimeouts before it counts as down.
                thresholds = self._state.thresholds
                pause = 3 * thresholds.heartbeat_timeout if self._up(API) else 0.0
                self._statsd.update(now, max(thresholds.suspect_after, pause))
            await asyncio.sleep(_FLUSH_SECONDS)

    def _take_from_api(self, evidence: Evidence) -> None:
        if self._up(OBSERVER):
            return
        if isinstance(evidence, TelemetryHeard | Timed) and self._telemetry.heard_at > NEVER:
            # ``TelemetryHeard`` means that all heartbeats up to this moment have been reported. But this
            # record comes from the API's metrics, which give no evidence of heartbeats. If the real telemetry
            # had stopped, the record would make the members look silent. So drop it.
            # The timers are the same as those in the telemetry, and must not be counted twice.
            return
        if isinstance(evidence, NodeStatus) and evidence.role is Role.UNKNOWN:
            # Some APIs do not report the role. Telemetry may show it.
            evidence = replace(evidence, role=self._telemetry.role(self._now()))
        self._take(evidence)

    def _take_from_telemetry(self, evidence: Evidence) -> None:
        # The observer reports the same heartbeats. They must not be counted twice.
        if not self._up(OBSERVER):
            self._take(evidence)

    def _known_system(self) -> str | None:
        """Return the node's system if it is a built-in one, for filtering out other systems' telemetry.

        Return None for an API that the user has described, because that can belong to any system.
        """
        return self.system if self.system in SYSTEMS or self.system in PROGRAMS else None

    def _up(self, source: str) -> bool:
        return bool(self._state.inputs.up.get(source))


def _needs_search(config: Config) -> bool:
    """Return whether the sidecar must search this host for the node's API, because no URL is configured.

    There is no search if an observer socket is configured and no system is named. The node is then a Go
    service, which has no usual API port.
    """
    api = config.node.api
    return api.url is None and (api.kind in SYSTEMS or (api.kind is None and not config.observer.listen))


def check_tls(config: Config) -> None:
    """Check the TLS files for the node's API. StartError if they are needed and can't be used."""
    urls = (config.node.api.url, config.telemetry.prometheus.url)
    if any(url is not None and url.startswith("https:") for url in urls):
        try:
            tls_context(config.node.api.tls)
        except NodeError as error:
            raise StartError(f"node.api.tls: {error}") from error
