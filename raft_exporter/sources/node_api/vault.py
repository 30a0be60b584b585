"""Adapter for Vault and OpenBao with integrated storage. The comments describe OpenBao 2.7.2.

The "active" node serves the clients, and all others are standbys. Normally, the Raft leader is the active
node, but the two can differ during a fault.

``sys/leader`` still names a leader after it died, and ``sys/health`` can report a node as active for more
than ten seconds after it lost the quorum. So the adapter takes role and leader only from Raft: from the
configuration that the node knows, and from the counters of the Raft states that it has entered.

A standby forwards the requests that it can't answer to the active node. Without an active node, it redirects
them instead, with any token and without one. A standby also redirects if there is an active node, but the
forwarding fails. ``vault_forwarding.py`` tells the two cases apart.

Only the active node knows the log positions of all members (``autopilot``). Every standby forwards the
request for those positions. So the adapter also uses that request to test a standby's forwarding, unless
``sys/health`` confirms that forwarding works.

The server writes all requests to its audit log, except those for its health, its leader and its seal. So only
``sys/health`` and ``sys/leader`` are requested in every poll. The audited requests are rare unless something
changes (``pace.py``), and their last answers apply in between.

A former leader can stay active. OpenBao then names the new leader in its Raft configuration. Vault always
marks the active node as the leader in that configuration, but the terms in ``autopilot`` show that Raft has
had another election.
"""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from contextlib import suppress
from functools import partial
from math import inf
from typing import Final, NamedTuple

from msgspec.structs import replace

from raft_exporter.cluster.addresses import host_of
from raft_exporter.cluster.evidence import (
    Evidence,
    NodeIdentity,
    NodeStatus,
    RequestServed,
    Role,
    ServerOpinion,
    Suffrage,
)
from raft_exporter.cluster.node import LATE_VALID
from raft_exporter.cluster.states import NEVER
from raft_exporter.config.schema import NodeConfig
from raft_exporter.health.checks import needs
from raft_exporter.health.checks.leader import LEADER_DEPOSED
from raft_exporter.health.checks.members import PEER_STALLED
from raft_exporter.health.checks.node import SEAL_FAILING
from raft_exporter.runtime.errors import NodeError
from raft_exporter.runtime.secret import Secret
from raft_exporter.runtime.text import version_or_empty
from raft_exporter.runtime.this_host import is_this_host
from raft_exporter.sources.http import HttpAnswer
from raft_exporter.sources.node_api.adapter import (
    FORWARDING,
    FULL_POLL_EVERY,
    NO_CONFIG,
    OF_WRITE_PROBE,
    OPTIONAL_SHARE,
    PROMOTIONS,
    UNKNOWN_PROMOTIONS,
    Adapter,
    Condition,
    OptionalHint,
    Product,
    WriteRequest,
    id_at,
)
from raft_exporter.sources.node_api.client import Api
from raft_exporter.sources.node_api.environment import Variables
from raft_exporter.sources.node_api.intervals import Intervals
from raft_exporter.sources.node_api.pace import Pace
from raft_exporter.sources.node_api.patient_request import PatientRequest
from raft_exporter.sources.node_api.vault_answers import (
    AUTOPILOT,
    CONFIGURATION,
    HA_CONNECTION_VALID,
    HA_STATUS,
    LEADER,
    METRICS,
    NO_ACTIVE,
    SEAL_STATUS,
    Autopilot,
    Health,
    Leader,
    Metrics,
    RaftServer,
    Servers,
    StateEntries,
    Terms,
    ask_any_health,
    ask_autopilot,
    ask_health,
    ask_leader,
    ask_metrics,
    ask_moved,
    ask_seal_status,
    member_logs,
    servers_in,
    with_raft,
)
from raft_exporter.sources.node_api.vault_forwarding import FailedForwarding, ForwardedRead
from raft_exporter.sources.node_api.vault_seal import GAUGE_PAUSE, Seal
from raft_exporter.sources.node_api.vault_token import NO_FORWARDING

_SERVED_PAUSE: Final = 5
"""The number of polls between two requests for the Raft configuration, while the node is active.

These requests also show whether the node serves clients.
"""
_PROBED_PAUSE: Final = 15
"""The number of polls between two requests for the active node's configuration, while the write probe works.

The probe already shows whether the node serves clients, so the requests are needed only to find new members.
"""
_LOGS_PAUSE: Final = 5
"""The number of polls between two requests for the members' log positions.

These requests are needed while some member's own sidecar does not report that member's position.
"""
_OPINION_PAUSE: Final = 10
"""The number of polls between two requests for the active node's autopilot, while a member has a problem."""
_PAUSE: Final = 30
"""The usual number of polls between two audited requests to the same endpoint."""
_TOLD_PAUSE: Final = 300
"""The number of polls between two requests for a standby's Raft configuration, in a healthy cluster.

This long pause applies only while the leader's sidecar reports, because its reports show each change.
"""
_BUSY_POLLS: Final = 2
"""How many polls in a row can time out on a server that is only busy.

After more timeouts, the server may have restarted or been paused, so its earlier metrics are discarded.
"""
_LEADER_VALID: Final = 3.0
"""Seconds for which the last known leader is still used after a request for the members has timed out.

The same limit applies to an answer that arrives after its poll. If its request is older than this, the
members in the answer are used, but the leader is not. If all answers are late, ``LATE_VALID`` applies.
"""
_MEMBERS_VALID: Final = 30.0
"""Seconds after a request for which the members in its late answer are still used."""
_NO_FORWARDED_READ: Final = OptionalHint(
    "the server does not report whether a standby can forward requests, and the test needs a token whose "
    f"policy has read on {AUTOPILOT.removeprefix('/v1/')}"
)
_NO_READ_ON_SECONDARY: Final = OptionalHint(
    "the server does not report whether a standby can forward requests, and a DR secondary refuses the test"
)
_NO_REDIRECT_TEST: Final = OptionalHint(
    "with a Unix socket in node.api.url, the sidecar can't follow a redirect, so standbys that can't forward "
    "requests raise only a ticket"
)


class _Leadership(NamedTuple):
    """The node's role and its leader. ``leader_id`` is empty without a leader, and None if unknown."""

    role: Role
    leader_id: str | None
    leader_address: str = ""
    cannot_forward: bool = False
    requests_fail: bool = False


class VaultAdapter(Adapter):
    """Reads the API of a Vault or OpenBao node. That API does not report the HeartbeatTimeout."""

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
    answers_only_members = True
    raft_port_hint = "the node is sealed or not started"
    auth_header = "X-Vault-Token"
    whoami_path = "/v1/sys/internal/ui/mounts"
    renews_token = True
    needs_special_request = True
    # The write probe deletes a key that does not exist, so it changes no data.
    write_request = WriteRequest(
        "DELETE",
        "/v1/cubbyhole/raft-exporter",
        status=204,
        permission="delete on the path cubbyhole/raft-exporter/+",
        requirement="the probe needs a service token, not a batch token, and a DR secondary takes no writes",
        has_own_keys=True,
        if_limited="raise the rate limit in sys/quotas/rate-limit, or add cubbyhole/raft-exporter to "
        "rate_limit_exempt_paths in sys/quotas/config",
    )
    delivers = Adapter.delivers | {
        needs.MAIN_LOOPS: Condition.TOKEN,
        needs.LOGS: Condition.TOKEN,
        needs.LEADER: Condition.TOKEN,
        needs.COMMITS: Condition.NEVER,
        needs.REQUESTS: Condition.TOKEN,
        needs.DISK: Condition.DATA_DIR,
        needs.TERMS: Condition.NEVER,
        needs.SNAPSHOTS: Condition.NEVER,
    }
    exports = Adapter.exports | {
        **dict.fromkeys(OF_WRITE_PROBE, Condition.WRITE_PROBE),
        "raft_node_sealed": Condition.ALWAYS,
        "raft_node_version_info": Condition.ALWAYS,
        "raft_node_cluster_info": Condition.ALWAYS,
        "raft_cluster_identity": Condition.ALWAYS,
        "raft_node_last_log_index": Condition.ALWAYS,
        "raft_node_commit_index": Condition.ALWAYS,
        "raft_node_applied_index": Condition.ALWAYS,
        "raft_node_snapshot_index": Condition.NEVER,
        "raft_node_fsm_pending": Condition.TELEMETRY,
        "raft_node_disk_free_bytes": Condition.DATA_DIR,
        "raft_node_data_bytes": Condition.DATA_DIR,
        "raft_node_main_loop_silence_seconds": Condition.TELEMETRY,
        "raft_node_leader_silence_seconds": Condition.TELEMETRY,
        "raft_peer_autopilot_healthy": Condition.TOKEN,
    }
    check_conditions = Adapter.check_conditions | {
        PEER_STALLED.name: Condition.TELEMETRY,  # a Vault standby refuses its metrics to every token
        LEADER_DEPOSED.name: Condition.TOKEN,
        SEAL_FAILING.name: Condition.BOTH,  # Vault 1.15+ needs neither token nor telemetry
    }
    metrics_path = METRICS
    metrics_setting = "set telemetry.prometheus_retention_time above 0 in the server's configuration"
    metrics_permission = (
        "the token needs read on sys/metrics, or the listener unauthenticated_metrics_access = true"
    )
    metrics_redirect = OptionalHint(
        "a standby needs unauthenticated_metrics_access = true in the telemetry block of its listener"
    )

    def __init__(self, node: NodeConfig = NO_CONFIG) -> None:
        super().__init__(node)
        self._entries, self._terms = StateEntries(), Terms()
        self._has_raft = False
        self._failed: dict[str, str] = {}
        """The reason why the last request for an endpoint failed."""
        self._pace = Pace()
        self._active: tuple[bool, str] | None = None
        """The last answer of ``sys/leader``, without the indices."""
        self._is_settled = False
        """Whether Raft and ``sys/leader`` agreed on a leader in the last poll, and no forwarding failed."""
        self._servers: Servers | None = None
        self._leader_until = NEVER
        """Until when the leader in ``_servers`` applies."""
        self._late = 0
        """How many answers in a row with the Raft configuration came too late for their poll."""
        self._metrics: Metrics | None = None
        self._address = ""
        self._local_address = ""
        """The node's last Raft address that belongs to this host."""
        self._future_voters: tuple[str, ...] = ()
        self._moved: tuple[tuple[str, str], ...] = ()
        self._seal = Seal()
        self._members = PatientRequest(CONFIGURATION)
        self._forwarded = PatientRequest(CONFIGURATION)
        self._forwarded_read = ForwardedRead()
        self._forwarded_at = NEVER
        self._failed_forwarding: FailedForwarding | None = None
        self._names_active = False
        """Whether ``sys/leader`` has ever named another node. With ``redact_addresses``, it never does."""
        self._intervals = Intervals(self.summary)
        self._failed_polls = 0
        self._was_active = False
        self._leads: bool | None = None
        """Whether the node was the leader in the last response with a leader. None before that."""
        self._is_deposed = False
        """Whether the node is still active, although Raft has a later term than the one in which it led."""
        self._active_term = 0
        self._autopilot: Autopilot | None = None
        """The last answer of the autopilot, while the node is active and its requests succeed."""

    @staticmethod
    def recognizes(answer: object) -> bool:
        """Return whether the answer is a seal status."""
        return isinstance(answer, dict) and "sealed" in answer and "storage_type" in answer

    @staticmethod
    def is_limited(answer: HttpAnswer) -> bool:
        """Return whether an answer is the refusal of a rate limit.

        A healthy standby answers ``sys/health`` with status 429 too, which does not count.
        """
        return Adapter.is_limited(answer) and b'"standby"' not in answer.body

    @classmethod
    def headers(cls, token: Secret | None) -> dict[str, str]:
        """Return the header with the token, and one that prevents forwarding to another node."""
        header = {} if token is None else {cls.auth_header: token.reveal()}
        return {NO_FORWARDING: "true"} | header

    async def ask(self, api: Api) -> Sequence[Evidence]:
        """Request the state of the node. NodeError if it is sealed, or does not store its data in Raft."""
        loop = asyncio.get_running_loop()
        began = loop.time()
        self._changes.begin()
        self.leadership = ()
        health = await self._begin(api)
        leader, _, _, _, main_loop, logs = await asyncio.gather(
            self._optional(LEADER, ask_leader, api),
            self._update_servers(api, health),
            self._update_metrics(api),
            self._update_seal(api, is_active=not health.standby),
            self._intervals.ask(api, METRICS, began, is_needed=not self.situation.sees_main_loop),
            self._ask_logs(api, health),
        )
        servers = self._servers
        await self._check_storage(api, health, leader, servers)
        candidates = servers or self._listed_servers(health, leader)
        own_address = leader.address if leader is not None and leader.is_self else ""
        own_id, protocol_version = self._identify(candidates, own_address, api.host)
        self._update_deposed(health, logs)
        leadership = self._raft_leadership(health, leader, candidates, own_id, loop.time())
        self._test_forwarding(api, health, leader)
        leadership = self._with_forwarding(leadership, api, health, leader, loop.time())
        status = replace(
            self._status(health, leader, leadership),
            protocol_version=protocol_version,
            forwarded_age=self._forwarded_age(health, began),
            tests_requests=not self._why_untested(health),
            age=loop.time() - began,
        )
        if status.leader_id == "":
            self._intervals.reset()
        if leader is not None:
            self._active = leader.is_self, leader.address
        # Without a token, only sys/leader and sys/health show that there is a leader.
        active = "" if leader is None else leader.address
        if status.leader_id or (status.leader_id is None and (active or not health.standby)):
            self.leadership = status.leader_address or active, health.standby, health.cluster_id
        names_same_leader = leader is None or leader.address in {"", status.leader_address}
        self._is_settled = bool(status.leader_id) and names_same_leader and self._failed_forwarding is None
        identity = None if own_id is None else NodeIdentity(own_id, self._address, self._heartbeat_timeout)
        opinion = replace(
            self._opinion(health, own_address, logs),
            cannot_forward=leadership.cannot_forward,
            requests_fail=leadership.requests_fail,
        )
        news = self._changes.news(opinion, identity, None if servers is None else servers.configuration)
        # Use the log positions only if they come from the present leader. A former leader can still report
        # outdated ones, for example if its disk is full.
        is_current = logs is not None and logs.leader == status.leader_id
        of_members = member_logs(logs, status.age) if logs is not None and is_current else []
        return [*news, *main_loop, *of_members, *self._served(api, health, leader, loop.time()), status]

    async def ask_identity(self, api: Api) -> Sequence[str] | None:
        """Request the cluster's id. NodeError if the node is sealed.

        A standby reads it from its own storage. That is also its leader's id, because the Raft port admits
        only servers with the keys from that storage.
        """
        return [(await ask_health(api)).cluster_id]

    async def _begin(self, api: Api) -> Health:
        """Request ``sys/health``, and decide which of the audited requests are due in this poll."""
        try:
            health = await ask_any_health(api)
            # Set the product before with_raft() raises for a sealed server. The alert about a sealed server
            # needs the product to name the right command: vault or bao.
            self.product = Product(health.product, version_or_empty(health.version), self.product.auto_unseal)
            with_raft(health)
        except NodeError as error:
            # Forget the counters of Raft states, because the node may restart before its next answer.
            self._entries = StateEntries()
            self._servers, self._metrics, self._autopilot, self._is_settled = None, None, None, False
            self._failed_polls += 1
            if error.reason != "timeout" or self._failed_polls > _BUSY_POLLS:
                self._intervals.reset()
            if error.reason != "timeout":
                self._forwarded_read, self._failed_forwarding = ForwardedRead(), None
                self._active_term, self._terms = 0, Terms()
            if error.reason in {"sealed", "refused"}:
                self._seal.reset()
            if error.reason in {"sealed", "not_initialized"}:
                await self._update_seal(api, is_active=False)
            raise
        self._failed_polls = 0
        failures = self._failed.get(CONFIGURATION), self._forwarded_read.failure
        own = health.ha_state, self._active, failures, self._is_settled
        is_well = self.situation.is_well and self._is_settled
        self._pace.begin((own, self.situation.summary), is_well=is_well, backs_off=api.backs_off)
        return health

    async def _update_seal(self, api: Api, *, is_active: bool) -> None:
        await self._seal.update(api, is_active=is_active)
        self._set_hint("seal test", self._seal.hint)
        if self._seal.auto_unseal is not None:
            self.product = self.product._replace(auto_unseal=self._seal.auto_unseal)

    def _listed_servers(self, health: Health, leader: Leader | None) -> Servers | None:
        """Return a substitute for the Raft configuration of a DR secondary, which does not report its own.

        The substitute has the members that the sidecar knows from other sources, such as ``--peer``, and
        marks the active node as the leader. Return None on any other cluster, or if the members or the answer
        of ``sys/leader`` are missing.
        """
        if not health.is_dr_secondary or leader is None or not self.situation.servers:
            return None
        active = "" if health.ha_connection_healthy is False else leader.address
        return Servers(
            tuple(
                RaftServer(
                    server.id, server.address, server.address == active, server.suffrage is Suffrage.VOTER
                )
                for server in self.situation.servers
            )
        )

    def _identify(
        self, servers: Servers | None, own_address: str, api_host: str
    ) -> tuple[str | None, int | None]:
        """Update the node's address. Return its id and its Raft protocol version, if they are known."""
        own_id = None if self._metrics is None else self._metrics.node_id
        own = None if servers is None else self._own(servers, own_id, own_address, api_host)
        self._address = (own_address if own is None else own.address) or self._address
        return (own_id, None) if own is None else (own.node_id, int(own.protocol_version or 0) or None)

    def _named_leader(
        self, health: Health, servers: Servers | None, own_id: str | None, now: float
    ) -> tuple[RaftServer | None, bool]:
        """Return the leader according to the Raft configuration, and whether there is certainly none.

        - ``(server, False)``: the configuration marks this server as the leader.
        - ``(None, True)``: an up-to-date configuration from the API marks no server as the leader.
        - ``(None, False)``: the leader is unknown, for example because the configuration is missing or
          outdated.
        """
        is_from_api = self._servers is not None
        if servers is None or (is_from_api and now >= self._leader_until):
            return None, False
        named = servers.leader
        if named is None:
            return None, is_from_api
        # A performance standby and a deposed node can mark themselves as the leader, although they follow.
        # The leader then counts as unknown.
        is_wrong = named.node_id == own_id and (health.performance_standby or self._is_deposed)
        return None if is_wrong else named, False

    def _raft_leadership(
        self, health: Health, leader: Leader | None, servers: Servers | None, own_id: str | None, now: float
    ) -> _Leadership:
        """Return the node's role and leader, from the Raft configuration and the counters of Raft states."""
        entered = None if self._metrics is None else self._entries.last(self._metrics.entered)
        named, has_no_leader = self._named_leader(health, servers, own_id, now)
        if named is None:
            if entered is Role.LEADER and (has_no_leader or self._is_deposed):
                entered = None  # the metrics are outdated: the node no longer leads
            return _Leadership(
                entered or Role.UNKNOWN, "" if has_no_leader or entered is Role.CANDIDATE else None
            )
        role = _role(own_id, named, leader.address if leader is not None and health.standby else "")
        if role is not Role.UNKNOWN:
            self._entries.learn(role)
            self._leads = role is Role.LEADER
        return _Leadership(role, named.node_id, named.address)

    def _test_forwarding(self, api: Api, health: Health, leader: Leader | None) -> None:
        """Test a standby's forwarding with a read, unless ``sys/health`` confirms that forwarding works.

        If the test is not possible, tell ``doctor`` why.
        """
        is_unproven = health.standby and not health.ha_connection_healthy
        active = self._forwarded_read.active_address if leader is None else leader.address
        if not is_unproven or active != self._forwarded_read.active_address:
            self._forwarded_read = ForwardedRead(active)
        if is_unproven and not health.is_dr_secondary:
            self._forwarded_read.send_if_due(api.without(NO_FORWARDING), self._pace)
        self._set_hint(FORWARDING, self._why_untested(health) or (_NO_REDIRECT_TEST if api.is_socket else ""))

    def _why_untested(self, health: Health) -> str:
        """Return why nothing can show that this standby forwards requests. Empty if something can."""
        if not health.standby or health.ha_connection_healthy is not None:
            return ""
        if health.is_dr_secondary:
            return _NO_READ_ON_SECONDARY
        return _NO_FORWARDED_READ if self._forwarded_read.is_refused else ""

    def _forwarded_age(self, health: Health, began: float) -> float | None:
        """Return how long before the poll ``began`` the forwarding last worked. None if it never has."""
        confirmed_at = began - HA_CONNECTION_VALID if health.ha_connection_healthy else NEVER
        self._forwarded_at = max(self._forwarded_at, confirmed_at, self._forwarded_read.worked_at)
        return None if self._forwarded_at == NEVER else max(began - self._forwarded_at, 0.0)

    def _with_forwarding(
        self, raft: _Leadership, api: Api, health: Health, leader: Leader | None, now: float
    ) -> _Leadership:
        """Return the role and leader from ``raft``, corrected for a standby that can't forward requests.

        Forwarding fails both if the cluster has no leader, and if the standby can't reach the leader with its
        requests. So a failure has one of these results:

        - If other evidence proves a leader, the node is reported as its follower, with ``cannot_forward``.
        - If nothing proves a leader and ``raft`` does not know one either, the node is reported as
          leaderless.
        - Otherwise, ``raft`` is returned unchanged.
        """
        failures = self._failed.get(CONFIGURATION), self._forwarded_read.failure
        has_no_active = self._names_no_active(leader, health) or NO_ACTIVE in failures
        redirects = "redirect" in failures and not health.is_dr_secondary
        fails = has_no_active or redirects or health.ha_connection_healthy is False
        if not fails or raft.leader_id == "" or not health.standby:
            self._failed_forwarding = None
        elif leader is not None:
            period = self._period_with(leader, now)
            reporting = self.situation.reporting_leader
            address = period.followed_address(leader, reporting, now, has_no_active=has_no_active)
            # This is a further proof of a leader. Some standbys return their own Raft configuration instead
            # of forwarding that request. It marks the leader that the standby's Raft follows. A dead leader
            # would lose that mark within three HeartbeatTimeouts. So if the active node is still marked after
            # that time, it really leads.
            if raft.leader_address == leader.address and period.outlasts_election(
                self._heartbeat_timeout, now
            ):
                address = address or raft.leader_address
            if address:
                url = leader.leader_address or self._forwarded_read.redirect_url
                are_lost = has_no_active or period.redirect_fails(api, url, now)
                leader_id = id_at(address, self.situation.servers)
                return _Leadership(
                    Role.FOLLOWER, leader_id, address, cannot_forward=True, requests_fail=are_lost
                )
        return raft._replace(leader_id="") if raft.leader_id is None and fails else raft

    def _period_with(self, active: Leader, now: float) -> FailedForwarding:
        """Return the record of the present failure to forward to the ``active`` node, or start a new one."""
        if self._failed_forwarding is None or self._failed_forwarding.active_address != active.address:
            addresses = [server.address for server in self.situation.servers]
            self._failed_forwarding = FailedForwarding(active, addresses, now)
        return self._failed_forwarding

    def _status(self, health: Health, leader: Leader | None, leadership: _Leadership) -> NodeStatus:
        metrics = self._metrics or Metrics()
        follows = bool(leadership.leader_id) and leadership.role is Role.FOLLOWER
        term = max(metrics.term or 0, self._autopilot.terms[0] if self._autopilot else 0)
        return NodeStatus(
            role=leadership.role,
            term=self._terms.current(term, leadership.leader_id),
            last_log_index=None if leader is None else leader.last_log_index or None,
            applied_index=None if leader is None else leader.raft_applied_index or None,
            fsm_pending=metrics.fsm_pending,
            leader_id=leadership.leader_id,
            leader_address=leadership.leader_address,
            heartbeats=False,
            standby=health.standby,
            still_active=self._is_deposed or (follows and _claims_active(health, leader)),
        )

    def _served(self, api: Api, health: Health, leader: Leader | None, now: float) -> list[RequestServed]:
        """Return evidence of whether the node serves requests.

        The list is empty unless the node is active.
        """
        is_active = _claims_active(health, leader) and self._leads is not False and not self._is_deposed
        if is_active and not self._was_active:
            # The node has just become active, so request its metrics at once. The earlier requests got no
            # metrics, because a Vault standby redirects them.
            self._intervals.hurry(now)
        self._was_active = is_active
        served = self._members.result(now) if is_active and api.sends(self.auth_header) else None
        return [] if served is None else [served]

    def _update_deposed(self, health: Health, logs: Autopilot | None) -> None:
        """Detect whether the node is deposed: it is still active, although Raft has held a later election.

        The node is deposed if its own term is higher than the term in which it led. That earlier term comes
        from the standbys' last reports in the autopilot state, because standbys report only to the leader
        that they follow. For example, n1 led in term 5, and n2 wins term 6. n1's own term becomes 6, but the
        standbys' last reports to n1 still have term 5.

        If no standby has reported a term, the first term that the node had while it was active is used.
        """
        if health.standby:
            self._is_deposed, self._active_term = False, 0
        elif logs is not None:
            own, reported = logs.terms
            self._active_term = reported or self._active_term or own
            self._is_deposed = own > self._active_term

    def _opinion(self, health: Health, own_address: str, logs: Autopilot | None) -> ServerOpinion:
        """Return what the server knows besides Raft. Only the active node reports its ``own_address``."""
        if self._address != self._local_address:
            local = (
                address for address in (self._address, self._local_address) if is_this_host(host_of(address))
            )
            self._local_address = next(local, "")
        if logs is not None:
            self._future_voters = logs.future_voters
        return ServerOpinion(
            cluster_id=health.cluster_id,
            address=own_address or self._moved_here()[1] or self._local_address,
            moved=self._moved,
            seal_fails=self._seal.fails,
            free_pages=self._intervals.free_pages if self._metrics is None else self._metrics.free_pages,
            future_voters=self._future_voters,
            version=version_or_empty(health.version),
            autopilot=() if self._autopilot is None or self._is_deposed else self._autopilot.health,
        )

    async def _check_storage(
        self, api: Api, health: Health, leader: Leader | None, servers: Servers | None
    ) -> None:
        """Raise NodeError if the node does not use Raft. If it never reports its members, tell ``doctor``."""
        # A log index proves that the node uses Raft, because other storage backends report none. A
        # server that uses Raft only as its ha_storage is recognized by its list of members instead.
        has_index = leader is not None and leader.last_log_index > 0
        self._has_raft = self._has_raft or has_index or servers is not None
        if not self._has_raft and (await ask_seal_status(api)).storage_type != "raft":
            needs = "or, if only ha_storage is Raft, a token that can read the members"
            hint = "A development server has no Raft: try raft-exporter demo"
            raise NodeError("not_found", f"{SEAL_STATUS}: expected the storage_type 'raft', {needs}. {hint}")
        self._has_raft = True
        if servers is None and health.is_dr_secondary:
            hint = "a DR secondary does not report its members, whatever the token: list them with --peer"
            self.hints[CONFIGURATION] = OptionalHint(hint) if len(self.situation.servers) > 1 else hint

    def _names_no_active(self, leader: Leader | None, health: Health) -> bool:
        """Return whether ``sys/leader`` proves that there is no active node."""
        if leader is None or leader.is_self:
            return False
        self._names_active |= bool(leader.address)
        return self._names_active and not leader.address and not health.ha_connection_healthy

    async def _update_servers(self, api: Api, health: Health) -> None:
        """Request the members if that is due, and use an answer that came too late for an earlier poll."""
        now = asyncio.get_running_loop().time()
        is_told = self._is_settled and self.situation.is_well and self.situation.reporting_leader is not None
        of_standby = _TOLD_PAUSE if is_told else _PAUSE
        of_active = _PROBED_PAUSE if self.situation.probe_works else _SERVED_PAUSE
        is_late = api.late_answers is not None
        valid = LATE_VALID if is_late else _LEADER_VALID
        if self._pace.is_due(CONFIGURATION, of_standby if health.standby else of_active):
            # A slow standby's redirect would come too late to follow it, so allow forwarding at once.
            asked = api.without(NO_FORWARDING) if is_late and health.standby else api
            servers = await self._optional(CONFIGURATION, self._ask_servers, asked)
            if servers is not None or CONFIGURATION in self._failed:
                self._servers, self._leader_until, self._late = servers, inf, 0
                return
            self._leader_until = min(self._leader_until, now + valid)
        for answer, age in filter(None, (self._members.late(now), self._forwarded.late(now))):
            with suppress(NodeError):
                if age < _MEMBERS_VALID:
                    self._servers, self._late = servers_in(answer), self._late + 1
                    self._leader_until = inf if age < valid else NEVER
        if api.throttle is not None:
            api.throttle.count_late(self._late)

    async def _update_metrics(self, api: Api) -> None:
        """Request the metrics if that is due. A disabled endpoint stays disabled until a restart."""
        if self._pace.is_due(
            METRICS,
            GAUGE_PAUSE if self._seal.needs_gauge else _PAUSE,
            hurries=self._failed.get(METRICS) != "disabled",
        ):
            self._metrics = await self._optional(METRICS, ask_metrics, api)
            if self._metrics is not None:
                self._seal.take_gauge(fails=self._metrics.seal_fails)

    async def _ask_logs(self, api: Api, health: Health) -> Autopilot | None:
        """Request the autopilot state if that is due, and return it. Otherwise, return None.

        On the active node, the state is requested regularly. On a standby, it is requested only in these
        cases:

        - The log position of some online member is not reported by that member's own sidecar.
        - The cluster has a non-voter.
        - A member can't be reached, so it may have moved to a new address.
        """
        needs_logs = not self.situation.sees_logs and not api.backs_off
        has_nonvoters = self._servers is not None and not all(
            server.voter for server in self._servers.servers
        )
        if not has_nonvoters:
            self._set_hint(PROMOTIONS, "")
        if health.standby:
            self._autopilot = None
        if health.standby and not (needs_logs or has_nonvoters or self._missing()):
            self._moved = ()
            return None
        if not self._pace.is_due(AUTOPILOT, self._autopilot_pause(health, needs_logs=needs_logs)):
            return None
        found = await self._optional(AUTOPILOT, ask_autopilot, api.without(NO_FORWARDING))
        self._autopilot = None if health.standby else found
        if found is not None and has_nonvoters:
            self._set_hint(PROMOTIONS, "" if found.has_node_types else UNKNOWN_PROMOTIONS)
        await self._update_moved(api, found)
        return found

    def _autopilot_pause(self, health: Health, *, needs_logs: bool) -> int:
        """Return the polls between two requests for the autopilot state. A healthy cluster gets few."""
        if self._failed.get(AUTOPILOT) == "permission":
            return _PAUSE
        if needs_logs:
            return _LOGS_PAUSE
        all_healthy = self._autopilot is None or all(healthy for _, healthy in self._autopilot.health)
        return _PAUSE if health.standby or (self.situation.is_well and all_healthy) else _OPINION_PAUSE

    async def _update_moved(self, api: Api, logs: Autopilot | None) -> None:
        """Find the members that run at a new address.

        A member may have moved if the sidecar can't reach it, although it still reports to the active node.
        The adapter requests the servers' advertised addresses only in that case.
        """
        servers, running = self._servers, set() if logs is None else logs.in_contact
        if servers is None or running.isdisjoint(self._missing()):
            self._moved = self._moved if logs is None else ()
        elif self._pace.is_due(
            HA_STATUS, _PAUSE if HA_STATUS in self._failed else _LOGS_PAUSE, hurries=False
        ):
            ask = partial(ask_moved, servers=servers, running=running)
            self._moved = await self._optional(HA_STATUS, ask, api.without(NO_FORWARDING)) or ()

    def _missing(self) -> frozenset[str]:
        """Return the members that can't be reached: the offline ones, and this node if it has moved."""
        return self.situation.offline | {self._moved_here()[0]} - {""}

    def _moved_here(self) -> tuple[str, str]:
        """Return the id and the new address of this node, if it has moved. Otherwise, both are empty."""
        return next(
            ((peer, address) for peer, address in self._moved if is_this_host(host_of(address))), ("", "")
        )

    def _own(
        self, servers: Servers, own_id: str | None, own_address: str, api_host: str
    ) -> RaftServer | None:
        """Return this node's entry in the Raft configuration, or None.

        The entry is found by ``own_id``, which comes from the node's metrics. Without metrics, the active
        node is found by ``own_address``. A standby does not report its address, so it is found by the
        configured id or by its host.
        """
        self.hints.pop("id", None)  # _find_own adds it again if it still applies
        at_address = (server.node_id for server in servers.servers if server.address == own_address)
        own_id = own_id or next(at_address, None) or self._moved_here()[0] or None
        if own_id is None and (
            found := self._find_own(servers.configuration.servers, self._node.id, api_host)
        ):
            own_id = found.id
        return next((server for server in servers.servers if server.node_id == own_id), None)

    async def _optional[T](self, path: str, ask: Callable[[Api], Awaitable[T]], api: Api) -> T | None:
        """Return the response of an endpoint that a poll can do without.

        If the request fails, return None. If a setting or permission would help, add that advice to
        ``hints``.
        """
        self._failed.pop(path, None)
        try:
            # Limit the wait, so that the poll does not time out: while a node becomes active, sys/leader and
            # the metrics can take more than a second.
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

    async def _ask_servers(self, api: Api) -> Servers:
        """Request the members. If that is refused, check the token."""
        forwarding = api.without(NO_FORWARDING)
        try:
            servers = await self._read_servers(api, forwarding)
        except NodeError as error:
            if error.reason == "permission" and self._pace.is_due(
                self.whoami_path, FULL_POLL_EVERY, hurries=False
            ):
                refusal = await self.refusal_of_token(forwarding)
                self.refused_token = self.refused_token if refusal is None else refusal
            raise
        self.refused_token = ""
        return servers

    async def _read_servers(self, api: Api, forwarding: Api) -> Servers:
        """Request the members. A Vault standby does not know them, and has to ask the active node."""
        try:
            return servers_in(await self._members.get(api, asyncio.get_running_loop().time()))
        except NodeError as error:
            if error.reason != "redirect":
                raise
        return servers_in(await self._forwarded.get(forwarding, asyncio.get_running_loop().time()))


def _claims_active(health: Health, leader: Leader | None) -> bool:
    return leader is not None and leader.is_self and not health.standby


def _hint(path: str, error: NodeError) -> str:
    """Return how to fix a failed request, or an empty text if the failure can be temporary."""
    needs = (
        f"needs a token (node.api.token_file) whose policy has read on {path.removeprefix('/v1/')}, "
        "as from raft-exporter setup --replace token"
    )
    match error.reason:
        case "permission":
            return OptionalHint(f"{needs}, to name a server at a new address") if path == HA_STATUS else needs
        case _ if path in {AUTOPILOT, HA_STATUS}:
            return ""
        case "redirect" if path == METRICS:
            return VaultAdapter.metrics_redirect
        case "not_found" | "disabled" | "content_type" | "malformed" | "too_large":
            return str(error)
        case _:
            return ""


def _role(own_id: str | None, named: RaftServer, other_active: str) -> Role:
    """Return the role of a node whose Raft configuration has the leader ``named``.

    ``other_active`` is the address of the active node if that is another node.
    """
    if own_id is not None:
        return Role.LEADER if named.node_id == own_id else Role.FOLLOWER
    return Role.FOLLOWER if other_active and named.address == other_active else Role.UNKNOWN
