"""Polls the node's own HTTP API through the adapter of its system, and passes the evidence on.

A poll waits for less than a second. If the API is down because it is slower than that, each poll evaluates
the answers to the requests of earlier polls instead. Such a late poll still counts as failed, and its status
is marked as late.
"""

import asyncio
import logging
import re
import ssl
from collections.abc import Callable, Sequence
from typing import Final
from urllib.parse import urlsplit

import aiohttp
from msgspec import Struct
from msgspec.structs import replace

from raft_exporter.cluster.evidence import (
    Evidence,
    MemberLog,
    NodeStatus,
    RequestServed,
    Role,
    Sign,
    StatusLost,
)
from raft_exporter.cluster.input_counters import InputCounters
from raft_exporter.cluster.states import NEVER
from raft_exporter.config.schema import ApiConfig, ApiKind, NodeConfig
from raft_exporter.config.urls import DEFAULT_PORTS
from raft_exporter.health.checks import needs
from raft_exporter.runtime.errors import NodeError, SealedError
from raft_exporter.runtime.logs import event
from raft_exporter.runtime.secret import Secret
from raft_exporter.runtime.this_host import is_local_url
from raft_exporter.sources.node_api.adapter import OPTIONAL_SHARE, Adapter, Condition, Product
from raft_exporter.sources.node_api.client import REASONS, TIMEOUT_SHARE, Api, Poller, TokenFile
from raft_exporter.sources.node_api.cluster_identity import IdentityReader
from raft_exporter.sources.node_api.new_connection import NewConnections
from raft_exporter.sources.node_api.pace import Situation
from raft_exporter.sources.node_api.patient_request import PatientRequest
from raft_exporter.sources.node_api.registry import SYSTEMS, class_of, detect_system, headers_of
from raft_exporter.sources.node_api.throttle import Exchange
from raft_exporter.sources.node_api.vault_token import NO_FORWARDING, TokenKeeper
from raft_exporter.sources.node_api.write_probe import ProbeTarget, WriteProbe
from raft_exporter.sources.tls import tls_context

_log = logging.getLogger(__name__)

SOURCE: Final = "node"
_NO_CONNECTION: Final = {"refused", "unreachable", "broken", "tls"}
_WEB_INTERFACE: Final = re.compile(r"\A(https?://[^/]+(?:/[^/?]+)*?)/ui(?:[/?].*)?\Z")
"""Matches a URL of the server's web interface, as copied from a browser. Group 1 is the URL of the API."""


class ApiTiming(Struct, frozen=True):
    """The interval of the polls, and the timeout for all requests of one poll, in seconds."""

    interval: float
    timeout: float

    @classmethod
    def of(cls, unit: float, config: ApiConfig) -> ApiTiming:
        """Return the timing of the polls for the failure detector's time ``unit`` (0.3 to 1 s).

        By default, the interval is one unit, and the timeout 0.8 units.
        """
        interval = min(config.interval or unit, unit)
        return cls(interval, min(config.timeout or TIMEOUT_SHARE * interval, TIMEOUT_SHARE * interval))


class NodeSource(Poller):
    """Polls the API of one node.

    Before each poll, ``timing`` returns its interval and timeout, and ``situation`` returns what the sidecar
    knows from its other sources.
    """

    def __init__(
        self,
        config: NodeConfig,
        session: aiohttp.ClientSession,
        *,
        timing: Callable[[], ApiTiming],
        take: Callable[[Evidence], None],
        inputs: InputCounters,
        situation: Callable[[], Situation] = Situation,
    ) -> None:
        url = config.api.url or ""
        super().__init__(
            session,
            _WEB_INTERFACE.sub(r"\1", url) if config.api.kind in {None, *SYSTEMS} else url,
            config.api.tls,
            inputs=inputs,
            source=SOURCE,
            reasons=REASONS,
            is_limited=lambda answer: class_of(self.kind).is_limited(answer),
        )
        self._node = config
        self._timing = timing
        self._situation = situation
        self._take = take
        self._token_file = TokenFile(config.api.token_file)
        self._given: Secret | None = None
        """The token that the present adapter was created with, if it came from the login or a file."""
        self.adapter: Adapter | None = None
        """The adapter of the node's system. None until the system is known."""
        self.advice: dict[str, str] = {}
        """The result of the adapter's ``advice()``. It is cached, because each run of the checks reads it."""
        self._logged_hints: dict[str, str] = {}
        self._detected = asyncio.Event()
        self._answered = asyncio.Event()
        """Set when the server has reported its state, or that it is sealed."""
        self._slow: PatientRequest | None = None
        """A request that tests whether a leader is only slow or does not answer at all.

        It is created when a poll of the leader times out, and is None again after the next successful poll.
        """
        self._leads = False
        """Whether the node led in the last answered poll, and its API can show that it serves requests."""
        self._late_polls = 0
        """How many polls in a row have passed on a late status."""
        self._sealed = False
        self._identity = IdentityReader(take)
        self.new_connections = NewConnections(self._url, config.api.tls.server_name)
        self.token: Secret | None = None
        """The token in use: from the login, the token file or the environment."""
        self.keeper = TokenKeeper(config.api.login, self._connect, lambda: self.token)

    async def run(self) -> None:
        """Poll until cancelled."""
        try:
            await super().run()
        finally:
            self._identity.close()

    async def keep_token(self) -> None:
        """Keep the token valid, until cancelled, if the system needs that."""
        await self._detected.wait()
        if class_of(self.kind).renews_token:
            await self.keeper.run()

    async def probe_writes(self, probe: WriteProbe, leader: Callable[[], str]) -> None:
        """Run the write probe until cancelled, if the system has one. ``leader`` returns the node's leader.

        The probe waits until the server has answered once. Otherwise, a wrong URL would look like an outage.
        """
        await self._answered.wait()
        if request := class_of(self.kind).write_request:
            await probe.run(lambda: ProbeTarget(request, self.token, leader()), self._connect_as_client)

    async def _connect_as_client(self, patience: float) -> Api:
        self._inputs.requests += 1
        return (await self._connect(patience, self.token)).without(NO_FORWARDING)

    async def test_new_connections(self) -> None:
        """Test a new connection to the API at intervals and after each outage of the API, until cancelled."""
        loop, due = asyncio.get_running_loop(), NEVER
        while self._url.startswith("http"):
            await asyncio.sleep(self._interval())
            if self.failure in _NO_CONNECTION or (self._context is None and self._url.startswith("https:")):
                self.new_connections.reset(self.failure_sign)
                due = NEVER
            # After a timeout, skip the test, so that a hung server gets no further connections.
            elif loop.time() >= due and self.failure != "timeout":
                due = loop.time() + await self.new_connections.test(await self._present_context())

    async def _present_context(self) -> ssl.SSLContext | None:
        """Build a TLS context from the TLS files as they are on disk, as a new client would do.

        The context that the polls use can be outdated, because the polls read the files again only after a
        TLS failure.
        """
        if self._context is None or not self._tls.ca_file:
            return self._context
        try:
            return await asyncio.to_thread(tls_context, self._tls)
        except NodeError:
            return self._context

    @property
    def sign(self) -> Sign | None:
        """The fault that the API shows in the polls or on new connections, such as an expired certificate."""
        return self.failure_sign or (self.new_connections.sign if self._inputs.up[SOURCE] else None)

    @property
    def is_on_this_host(self) -> bool:
        """Whether the URL is a socket or an address of this host."""
        return is_local_url(self._url)

    @property
    def port(self) -> int | None:
        """The TCP port of the URL. None for a socket."""
        url = urlsplit(self._url)
        return url.port or DEFAULT_PORTS.get(url.scheme)

    @property
    def kind(self) -> ApiKind | None:
        """The system that the node runs. None if it is not known yet."""
        return self._node.api.kind if self.adapter is None else self.adapter.kind

    @property
    def system(self) -> str | None:
        """The name of the described program, or else :attr:`kind`."""
        return self._node.system or self.kind

    @property
    def product(self) -> Product:
        """The facts about the server that select its wording in ``config/profiles.yml``."""
        return Product() if self.adapter is None else self.adapter.product

    def _interval(self) -> float:
        return self._timing().interval

    async def _request(self) -> None:
        patience, self._sealed = self._timing().timeout, False
        late_polls, self._late_polls = self._late_polls, 0
        is_slow = not self._inputs.up[SOURCE] and self.throttle.last_duration() > OPTIONAL_SHARE * patience
        late_answers: list[Exchange] | None = [] if is_slow else None
        try:
            async with asyncio.timeout(patience):
                adapter = await self._adapter(patience, late_answers)
                adapter.situation = self._situation()
                api = await self._connect(patience, self.token)
                api.late_answers = late_answers
                try:
                    evidence = await adapter.ask(api)
                finally:
                    self._identity.update(adapter, api)
        except SealedError:
            self._sealed = True
            self._answered.set()
            self._lost()
            raise
        except (TimeoutError, NodeError) as error:
            if late_polls:
                self._lost()  # the API is down already, so nothing else would end the late status
            if isinstance(error, NodeError) and error.reason != "timeout":
                raise
            await self._ask_slow_leader(patience)
            raise _timeout(patience) from None
        self._answered.set()
        self._inputs.api_refuses = False
        if adapter.refused_token:
            self.keeper.refused()
        role = next((each.role for each in evidence if isinstance(each, NodeStatus)), Role.UNKNOWN)
        if role is not Role.UNKNOWN or not late_answers:
            self._leads = role is Role.LEADER and adapter.delivers[needs.REQUESTS] is not Condition.NEVER
        if late_answers:
            self._late_polls = late_polls + 1
            self.throttle.count_late(self._late_polls)
            await self._take_late(evidence, late_answers, patience)
            raise _timeout(patience)
        if self._slow or (self._leads and not adapter.needs_special_request):
            self._slow = None
            self._take(RequestServed(served=True))
        for each in evidence:
            self._take(each)
        for endpoint, hint in adapter.hints.items():
            if self._logged_hints.get(endpoint) != hint:
                self._logged_hints[endpoint] = hint
                event(_log, logging.INFO, "node endpoint not available", endpoint=endpoint, hint=hint)

    async def _take_late(
        self, evidence: Sequence[Evidence], answers: list[Exchange], patience: float
    ) -> None:
        """Pass on the evidence of a late poll, with the age of the oldest request that it rests on."""
        sent_at, ended_at = min(each.sent_at for each in answers), max(each.ended_at for each in answers)
        age = asyncio.get_running_loop().time() - sent_at
        for each in evidence:
            if isinstance(each, NodeStatus):
                self._take(replace(each, age=age, late_by=ended_at - sent_at))
            elif isinstance(each, MemberLog):
                self._take(replace(each, age=each.age + age))
            elif not isinstance(each, RequestServed):
                self._take(each)
        await self._ask_slow_leader(patience, [each for each in evidence if isinstance(each, RequestServed)])

    async def _adapter(self, patience: float, late_answers: list[Exchange] | None) -> Adapter:
        given = self.keeper.login or self._token_file.read()
        if self.adapter is None or given is not self._given:
            # A new token gets a new adapter, which retries the endpoints that refused the previous token.
            if (kind := self.kind) is None:
                api = await self._api(patience, {})
                api.late_answers = late_answers
                kind = await detect_system(api)
            self.throttle.forget_answers()
            product, self.adapter = self.product, class_of(kind)(self._node)
            self.adapter.product = product
            self.advice = self.adapter.advice()
            self._given, self.token = given, given or self.adapter.environment_token()
            self._detected.set()
        return self.adapter

    async def _connect(self, patience: float, token: Secret | None) -> Api:
        return await self._api(patience, headers_of(self.kind, token, basic=bool(self._node.api.basic_auth)))

    async def _ask_slow_leader(self, patience: float, others: Sequence[RequestServed] = ()) -> None:
        """After a poll has timed out, find out whether the leader is only slow, or does not answer at all.

        ``others`` are the results of the adapter's own requests. The request that has waited longest counts.
        """
        results = list(others)
        if self._leads and self.adapter:
            now = asyncio.get_running_loop().time()
            self._slow = self._slow or PatientRequest(self.adapter.detection_path)
            if served := self._slow.result(now):
                results.append(served)
            self._slow.send(await self._connect(patience, self.token), now)
        if results:
            self._take(max(results, key=lambda result: (not result.served, result.waiting)))

    def _failed(self, error: NodeError) -> None:
        was_closed = self.failure == "refused"
        super()._failed(error)
        self._inputs.api_refuses = self.failure == "refused"
        if was_closed and not error.refused and not self._sealed:
            # The previous poll found the port closed, and this one has failed for a different reason. Report
            # the lost status again, without ``refused``, so that the process stops counting as ended.
            self._lost()

    def _lost(self) -> None:
        self._take(StatusLost(sealed=self._sealed, refused=self.failure == "refused"))


def _timeout(patience: float) -> NodeError:
    return NodeError("timeout", f"no complete answer within {patience:g} s")
