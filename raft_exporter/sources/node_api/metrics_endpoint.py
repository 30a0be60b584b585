"""Scrapes the node's go-metrics from its Prometheus endpoint."""

from collections.abc import Callable, Mapping
from typing import Final
from urllib.parse import urlsplit

import aiohttp

from raft_exporter.cluster.input_counters import InputCounters
from raft_exporter.config.schema import TlsConfig
from raft_exporter.runtime.errors import NodeError
from raft_exporter.sources.http import HttpAnswer
from raft_exporter.sources.node_api.adapter import Adapter
from raft_exporter.sources.node_api.client import TIMEOUT_SHARE, Poller, without_query
from raft_exporter.sources.node_api.registry import SYSTEMS
from raft_exporter.sources.telemetry import main_loop, prometheus_parser, timers
from raft_exporter.sources.telemetry.heartbeats import SOURCE, Telemetry
from raft_exporter.sources.telemetry.prometheus_counters import Counters

REASONS: Final = (
    *("refused", "unreachable", "timeout", "broken", "tls", "redirect", "too_large", "content_type"),
    *("status", "permission", "not_found", "token_file", "disabled", "no_raft"),
    *prometheus_parser.REASONS,
)
"""The reasons to reject a scrape, or a line of it."""

_MAX_INTERVAL: Final = 1.0
"""The upper limit for the scrape interval, in seconds.

The limit is low, because the sidecar learns of new heartbeats only with the next scrape.
"""


class PrometheusTelemetry(Poller):
    """Scrapes the endpoint at ``url``.

    ``headers`` returns the HTTP headers, and ``interval`` the time in seconds until the next scrape.
    ``clock`` is the clock of ``telemetry``.
    """

    def __init__(
        self,
        url: str,
        session: aiohttp.ClientSession,
        telemetry: Telemetry,
        inputs: InputCounters,
        *,
        tls: TlsConfig,
        headers: Callable[[], Mapping[str, str]],
        interval: Callable[[], float],
        clock: Callable[[], float],
    ) -> None:
        parts = urlsplit(url)
        base = f"{parts.scheme}://{parts.netloc}"
        super().__init__(
            session, base, tls, inputs=inputs, source=SOURCE, reasons=REASONS, is_limited=Adapter.is_limited
        )
        self._path = url.removeprefix(base)
        self._name = without_query(self._path)
        path = parts.path.rstrip("/")
        self._system = next((each for each in SYSTEMS.values() if each.metrics_path == path), Adapter)
        """The adapter whose advice is shown if the scrape fails.

        The value is the adapter of the system with this metrics path, or else the base class ``Adapter``.
        """
        self._headers = headers
        self._seconds = interval
        self._clock = clock
        self._counters = Counters(telemetry)
        self._telemetry = telemetry
        self._timers: timers.Totals | None = None
        """The timers of the last response."""
        self._signs = main_loop.Signs()
        self._hint = ""

    @property
    def hints(self) -> Mapping[str, str]:
        """The missing setting or permission, by endpoint."""
        return {self._name: self._hint} if self._hint else {}

    def _interval(self) -> float:
        return min(self._seconds(), _MAX_INTERVAL)

    async def _request(self) -> None:
        at = self._clock()
        api = await self._api(TIMEOUT_SHARE * self._interval(), self._headers())
        self._hint = ""
        try:
            answer = await api.get(self._path)
        except NodeError as error:
            if error.reason == "redirect":
                self._hint = self._system.metrics_redirect
            raise
        self._check(answer)
        scrape = prometheus_parser.parse(answer.body)
        for reason, count in scrape.rejected.items():
            self._inputs.rejected[SOURCE, reason] += count
        if not scrape.raft:
            hint = "the node must be a server that exports the go-metrics of hashicorp/raft, without a filter"
            raise self._error("no_raft", "expected Raft metrics, found none", hint)
        self._counters.take(scrape, at)
        self._telemetry.percentiles.add_response(answer.body, at)
        before, self._timers = self._timers, timers.in_response(answer.body)
        signs_before, self._signs = self._signs, main_loop.in_response(answer.body)
        if before is not None:
            self._telemetry.timed(timers.increase(before, self._timers))
            self._telemetry.main_loop(self._signs.since(signs_before), at)

    def _check(self, answer: HttpAnswer) -> None:
        """Raise NodeError if the response has no metrics."""
        reason = prometheus_parser.refusal(answer.status, answer.body)
        if reason is not None:
            hints = {
                "disabled": self._system.metrics_setting or "enable the Prometheus sink of the service",
                "permission": self._system.metrics_permission or "the endpoint does not accept the token",
                "not_found": "the endpoint does not exist: check telemetry.prometheus.url",
            }
            raise self._error(reason, f"expected status 200, got {answer.status}", hints.get(reason, ""))
        if answer.content_type not in prometheus_parser.CONTENT_TYPES:
            hint = "add ?format=prometheus to telemetry.prometheus.url"
            raise self._error("content_type", "expected text/plain, got another type", hint)

    def _error(self, reason: str, message: str, hint: str) -> NodeError:
        self._hint = hint
        return NodeError(reason, f"{self._name}: {message}" + (f"; {hint}" if hint else ""))
