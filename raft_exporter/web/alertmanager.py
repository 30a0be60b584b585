"""Sends the sidecar's alerts directly to Alertmanager, so that they arrive even while Prometheus is down.

The alerts are made from the same series that Prometheus scrapes. They have the same labels as the alerts of
the Prometheus rules, so that Alertmanager merges them.

The sidecar never sends a resolved alert, because that would also end the alert of another sender that still
has the problem. Instead, each alert has an expiry, and Alertmanager keeps the latest one.
"""

import asyncio
import base64
import logging
import ssl
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from datetime import UTC, datetime
from email.utils import parsedate_to_datetime
from functools import partial
from math import inf
from typing import Any, Final, NamedTuple
from urllib.parse import urlencode

import aiohttp

from raft_exporter.config.alert_labels import dashboard_link
from raft_exporter.config.schema import AlertmanagerConfig, TlsConfig
from raft_exporter.health.alerts.series import AlertSeries, sent_directly
from raft_exporter.health.pipeline import HealthChecks
from raft_exporter.runtime.errors import RaftExporterError, StartError, system_reason
from raft_exporter.runtime.internal_errors import INTERNAL_ERRORS
from raft_exporter.runtime.logs import event
from raft_exporter.runtime.tasks import Tasks
from raft_exporter.runtime.watched_files import WatchedFiles
from raft_exporter.sources.http import open_session
from raft_exporter.sources.node_api.client import TokenFile, without_query
from raft_exporter.sources.tls import tls_context
from raft_exporter.views.discovery import RUNBOOK_PATH
from raft_exporter.views.problem_labels import missing_label, short, worsened_label

_log = logging.getLogger(__name__)

_CHECK_SECONDS: Final = 0.25
"""Seconds between two checks for new alerts."""
_REPEAT_SECONDS: Final = 3.0
"""Seconds between two transmissions of the same alerts. An alert that is not repeated expires."""
_RETRY_SECONDS: Final = 1.0
MARGIN_SECONDS: Final = 10.0
"""Seconds that are added to the expiry of each alert that the sidecar sends to Alertmanager.

Prometheus sends the same alert, but needs about this long to scrape the sidecar and evaluate its rules. With
this margin, the alerts from both senders end together.
"""
_TIMEOUT: Final = 5.0
_ERROR_SECONDS: Final = 300.0
"""Seconds for which the sidecar keeps sending the alert about an internal error.

Each alert that is sent also expires after this many seconds. So the alert ends 10 minutes after the last
error, like that of the Prometheus rule RaftExporterInternalError.
"""


class Origin(NamedTuple):
    """What all alerts of a sidecar have in common."""

    config: AlertmanagerConfig = AlertmanagerConfig()
    cluster: str | None = None
    namespace: str = ""
    url: str = ""
    """The base URL of the sidecar that the links in notifications lead to."""

    @property
    def labels(self) -> dict[str, str]:
        """The labels that identify the cluster, plus those from ``alertmanager.labels``."""
        added = dict(pair.split("=", 1) for pair in self.config.labels)
        labels = {"namespace": self.namespace, self.config.cluster_label: self.cluster} | added
        return {label: value for label, value in labels.items() if value}

    @property
    def place(self) -> str:
        """The cluster's name in the title of an alert, such as ``secrets/vault`` (namespace and cluster).

        The Prometheus rules build the same name.
        """
        around = (self.labels.get(label) for label in ("external_cluster", "namespace"))
        return "/".join(filter(None, (*around, self.cluster or "Raft")))

    def links(self, alert_name: str) -> dict[str, str]:
        """Return the annotations with links, without those whose address is unknown."""
        runbook = self.config.runbook_url or (self.url and self.url + RUNBOOK_PATH)
        dashboard = self.url and f"{self.url}/"
        if self.config.grafana_url:
            variables = {"cluster": self.cluster, "namespace": self.labels.get("namespace")}
            query = (urlencode({f"var-{name}": value}) for name, value in variables.items() if value)
            dashboard = "&".join((dashboard_link(self.config.grafana_url), *query))
        links = {"runbook_url": runbook and f"{runbook}#{alert_name.lower()}", "dashboard_url": dashboard}
        return {name: url for name, url in links.items() if url}


def alerts_of(health: HealthChecks, origin: Origin, now: float, wall: float) -> list[dict[str, Any]]:
    """Return this sidecar's alerts at the time ``now``, in the format of Alertmanager's API."""
    own = sent_directly(health.series.values(), health.second)
    return [alert(series, origin, now, wall) for series in own]


def alert(series: AlertSeries, origin: Origin, now: float, wall: float) -> dict[str, Any]:
    """Return the alert for a series, in the format of Alertmanager's API.

    Prometheus sends the same alert, and both copies should end together. So the sidecar's copy expires when
    Prometheus' copy would end if the problem were repaired at this moment. While the problem lasts, the
    sidecar keeps sending the alert, each time with a later expiry.
    """
    problem, check = series.problem, series.problem.check
    labels = {
        "alertname": check.alert,
        "check": check.name,
        "missing": missing_label(series),
        "name": short(problem.name),
        "peer": problem.peer,
        "severity": check.severity,
        "worsened": worsened_label(series),
    }
    # An alert usually keeps firing for a while after its problem has ended (``held``). The alert of a mere
    # suspicion does not. The suspicion may be false, and its alert would then inhibit real alerts from
    # sidecars that do not know of it.
    held = 0.0 if series.is_suspicion else max(series.held_until - now, 0.0) + check.delivery.keep_firing
    left = held + MARGIN_SECONDS
    text, span = f"{problem.text} {problem.step}".strip(), (wall - (now - series.since), wall + left)
    return _alert(labels, problem.title, text, origin, span=span, resolution=series.resolution)


class RecentErrors:
    """Tracks whether the sidecar had an internal error lately.

    This class reads the counter of internal errors directly. It does not rely on the health checks, because
    the error may have stopped them.
    """

    def __init__(self) -> None:
        self._total, self._until = INTERNAL_ERRORS.total, -inf

    def is_active(self, now: float) -> bool:
        """Return whether the alert fires at the monotonic time ``now``."""
        if INTERNAL_ERRORS.total > self._total:
            self._total, self._until = INTERNAL_ERRORS.total, now + _ERROR_SECONDS
        return now < self._until


def internal_error_alert(origin: Origin, host: str, wall: float) -> dict[str, Any]:
    """Return the same alert as the rule RaftExporterInternalError."""
    return _alert(
        {"alertname": "RaftExporterInternalError", "severity": "warning"},
        "A sidecar has an internal error. Alerts may be missing or outdated.",
        f"Read the log of the sidecar at {host}, and check the cluster by hand.",
        origin,
        span=(wall, wall + _ERROR_SECONDS),
    )


def _alert(
    labels: dict[str, str],
    title: str,
    text: str,
    origin: Origin,
    *,
    span: tuple[float, float],
    resolution: str = "",
) -> dict[str, Any]:
    return {
        "labels": origin.labels | {label: value for label, value in labels.items() if value},
        "annotations": {
            "summary": f"{origin.place}: {title}",
            "description": text,
            **({"resolution": f"{origin.place}: {resolution}"} if resolution else {}),
            **origin.links(labels["alertname"]),
        },
        "startsAt": _rfc3339(span[0]),
        "endsAt": _rfc3339(span[1]),
    }


class Alertmanager:
    """Sends the alerts to every Alertmanager: a new alert immediately, and all alerts every 3 seconds.

    ``alerts`` returns the present alerts. Its argument is the Unix time by the receiving Alertmanager's
    clock, because that clock decides when an alert expires.
    """

    def __init__(
        self, config: AlertmanagerConfig, alerts: Callable[[float], Sequence[dict[str, Any]]]
    ) -> None:
        self._config = config
        self._alerts = alerts
        self._token = TokenFile(config.token_file)
        self._context: WatchedFiles[ssl.SSLContext] | None = None
        self._tasks = Tasks()
        self._ahead = dict.fromkeys(config.urls, 0.0)
        """The seconds by which the clock of each Alertmanager is ahead."""

    def start(self) -> None:
        """Start to send alerts, if a URL is configured. StartError if a file is not valid."""
        if not self._config.urls:
            return
        tls = self._config.tls
        try:
            self._token.read()
            if tls != TlsConfig():
                self._context = WatchedFiles("alertmanager.tls", tls.files, lambda: tls_context(tls))
        except RaftExporterError as error:
            raise StartError(f"alertmanager: {error}") from error
        for number, url in enumerate(self._config.urls, 1):
            self._tasks.start(f"Alertmanager {number}", partial(self._run, url))

    async def close(self) -> None:
        """Stop sending alerts."""
        await self._tasks.close()

    async def _run(self, url: str) -> None:
        """Keep sending the alerts to one Alertmanager.

        Each Alertmanager has its own task, so a slow one delays no other.
        """
        loop = asyncio.get_running_loop()
        sent: set[str] = set()
        due, failing = 0.0, False
        async with open_session() as session:
            while True:
                alerts = self._alerts(time.time() + self._ahead[url])
                active = {repr(each["labels"]) for each in alerts}
                if alerts and (loop.time() >= due or not active <= sent):
                    error = await self._send(session, url, alerts)
                    if error is not None and not failing:
                        event(_log, logging.ERROR, "alerts not sent, retrying", url=url, error=error)
                    failing = error is not None
                    due = loop.time() + (_RETRY_SECONDS if failing else _REPEAT_SECONDS)
                sent = active
                await asyncio.sleep(_CHECK_SECONDS)

    async def _send(
        self, session: aiohttp.ClientSession, url: str, alerts: Sequence[dict[str, Any]]
    ) -> str | None:
        """Send the alerts to the Alertmanager at ``url``. Return why it did not accept them, or None."""
        try:
            token = self._token.read()
            tls = None if self._context is None else self._context.get()
            async with session.post(
                f"{url.rstrip('/')}/api/v2/alerts",
                json=alerts,
                headers={} if token is None else {"Authorization": _authorization(token.reveal())},
                ssl=True if tls is None else tls,
                server_hostname=self._config.tls.server_name,
                timeout=aiohttp.ClientTimeout(_TIMEOUT),
                allow_redirects=False,
            ) as answer:
                with suppress(KeyError, ValueError, OverflowError):
                    self._ahead[url] = parsedate_to_datetime(answer.headers["Date"]).timestamp() - time.time()
                return _refusal(answer)
        except TimeoutError:
            return f"no answer within {_TIMEOUT:g} s"
        except (RaftExporterError, aiohttp.ClientError, OSError) as failure:
            return system_reason(failure) if isinstance(failure, OSError) else str(failure)


def _refusal(answer: aiohttp.ClientResponse) -> str | None:
    """Return why the alerts are not accepted, or None. Alertmanager confirms them only with status 200."""
    if answer.status == 200:
        return None
    location = answer.headers.get("Location")
    target = "" if location is None else f", a redirect to {without_query(location)}"
    return f"expected status 200, got {answer.status}{target}"


def _authorization(token: str) -> str:
    """Return the header for a bearer token, or for ``user:password``."""
    return f"Basic {base64.b64encode(token.encode()).decode()}" if ":" in token else f"Bearer {token}"


def _rfc3339(wall: float) -> str:
    return datetime.fromtimestamp(wall, UTC).isoformat(timespec="milliseconds")
