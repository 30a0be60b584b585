"""The command ``test-alert``: follow a harmless alert from the sidecar to the receiver."""

from __future__ import annotations

import json
import re
import time
from collections import Counter
from collections.abc import Callable
from typing import Any, Final

import click
import requests

from raft_exporter.cli.duration import Duration
from raft_exporter.cli.output import show
from raft_exporter.cli.sidecar_options import with_client
from raft_exporter.health.checks.node import TEST_ALERT
from raft_exporter.runtime.errors import ClientError, RaftExporterError
from raft_exporter.web.client import SidecarClient, cause_of

_TIMEOUT: Final = 5.0
_INTERVAL: Final = 0.5
_RULES: Final = "https://github.com/raft-exporter/raft-exporter/blob/main/docs/alerts.md#load-the-rules"
_REQUESTS: Final = re.compile(
    r'^alertmanager_notification_requests_(failed_)?total\{.*?integration="([^"]+)".*?\} (\S+)$', re.MULTILINE
)


class _Server:
    """Prometheus or Alertmanager at the base URL ``url``."""

    def __init__(self, url: str) -> None:
        self._with_password = url.rstrip("/")
        self.url = re.sub(r"[^/]*@", "", self._with_password)

    def text(self, path: str, **query: str) -> str:
        """Return the body of the answer to a GET request; ClientError if there is none."""
        try:
            answer = requests.get(f"{self._with_password}{path}", params=query, timeout=_TIMEOUT)
        except requests.RequestException as error:
            raise ClientError(f"{self.url}: {cause_of(error)}") from error
        if answer.status_code != 200:
            raise ClientError(f"{self.url}{path}: expected status 200, got {answer.status_code}")
        return answer.text

    def json(self, path: str, **query: str) -> Any:
        """Return the JSON document at a path; ClientError if it is none."""
        text = self.text(path, **query)
        try:
            return json.loads(text)
        except ValueError as error:
            raise ClientError(f"{self.url}{path}: expected JSON, got something else") from error


class _Prometheus(_Server):
    def finds(self, query: str) -> bool:
        return bool(self.json("/api/v1/query", query=query)["data"]["result"])

    def why_not_firing(self) -> str:
        groups = self.json("/api/v1/rules")["data"]["groups"]
        loaded = {rule["name"] for group in groups for rule in group["rules"]}
        if {TEST_ALERT.alert, "cluster:raft_problem:active"} <= loaded:
            return f"the rule does not fire. See {self.url}/rules"
        return f"a rule file is missing in Prometheus. See {_RULES}"

    def alertmanagers(self) -> list[str]:
        active = self.json("/api/v1/alertmanagers")["data"]["activeAlertmanagers"]
        return [each["url"].partition("/api/")[0] for each in active]


class _Alertmanager(_Server):
    def __init__(self, url: str) -> None:
        super().__init__(url)
        self._sent, self._failed = self._counters()

    def alerts(self) -> list[dict[str, Any]]:
        found: list[dict[str, Any]] = self.json("/api/v2/alerts", filter=f"alertname={TEST_ALERT.alert}")
        return found

    def is_suppressed(self) -> bool:
        return any(alert["status"]["state"] == "suppressed" for alert in self.alerts())

    def is_accepted(self) -> bool:
        # The counters are those of all alerts. A request for another one must not hide a failure.
        sent, failed = self._counters()
        return bool(sent - self._sent) and not failed - self._failed and not self.is_suppressed()

    def why_not_accepted(self) -> str:
        if self.is_suppressed():
            return f"a silence or another alert suppresses it. See {self.url}/#/alerts"
        if failing := self._counters()[1] - self._failed:
            return f"the receiver fails ({', '.join(failing)}). See the log of Alertmanager"
        return "Alertmanager sends no notification. Check the routes and receivers in its configuration"

    def _counters(self) -> tuple[Counter[str], Counter[str]]:
        """Return how many requests were sent, and how many failed, by the kind of receiver."""
        sent, failed = Counter[str](), Counter[str]()
        for is_failed, integration, number in _REQUESTS.findall(self.text("/metrics")):
            (failed if is_failed else sent)[integration] += int(float(number))
        return sent, failed


class _Journey:
    """Prints when the alert arrives at each stage."""

    def __init__(self, patience: float) -> None:
        self._patience = patience
        self._began = time.monotonic()

    def arrives(self, stage: str, has_it: Callable[[], object], why_not: Callable[[], str]) -> None:
        """Wait until a stage has the alert."""
        end = time.monotonic() + self._patience
        while not has_it():
            if time.monotonic() >= end:
                raise RaftExporterError(f"stuck: {why_not()}")
            time.sleep(_INTERVAL)
        show(f"{time.monotonic() - self._began:5.1f} s  {stage}")


@click.command(epilog="Example: raft-exporter test-alert --prometheus http://10.0.0.9:9090")
@click.option("--prometheus", default="http://127.0.0.1:9090", show_default=True, help="URL of Prometheus.")
@click.option("--alertmanager", help="URL of Alertmanager. Default: the one that Prometheus uses.")
@click.option(
    "--patience", type=Duration(), default="1m", show_default=True, help="How long to wait for each stage."
)
@with_client
def test_alert(client: SidecarClient, *, prometheus: str, alertmanager: str | None, patience: float) -> None:
    """Send a harmless test alert the whole way: sidecar, Prometheus, Alertmanager, receiver.

    Prints when each stage has it, or where it is stuck. It has the severity "critical", so it goes to your
    pager. It requires access to the sidecar's Unix socket, or RAFT_EXPORTER_TOKEN in the environment.
    """
    monitoring, journey = _Prometheus(prometheus), _Journey(patience)
    if monitoring.finds(f'ALERTS{{alertname="{TEST_ALERT.alert}"}}'):
        raise RaftExporterError("the previous test alert has not ended yet: try again in two minutes")
    found = [alertmanager] if alertmanager else monitoring.alertmanagers()
    manager = _Alertmanager(found[0]) if found else None
    client.start_test_alert()
    try:
        _follow(client, journey, monitoring, manager)
    finally:
        client.end_test_alert()
    show(f"The test alert ends by itself. Check that its receiver has {TEST_ALERT.alert}.")


def _follow(
    client: SidecarClient, journey: _Journey, monitoring: _Prometheus, manager: _Alertmanager | None
) -> None:
    def is_raised() -> bool:
        return any(each.check == TEST_ALERT.name for each in client.health().checks)

    journey.arrives("the sidecar raised it", is_raised, lambda: "the sidecar does not raise it")
    journey.arrives(
        "Prometheus scraped it",
        lambda: monitoring.finds(f'raft_health_check{{check="{TEST_ALERT.name}"}} == 1'),
        lambda: f"Prometheus does not scrape this sidecar. See {monitoring.url}/targets",
    )
    journey.arrives(
        "the alert rule fires",
        lambda: monitoring.finds(f'ALERTS{{alertname="{TEST_ALERT.alert}", alertstate="firing"}}'),
        monitoring.why_not_firing,
    )
    if manager is None:
        raise RaftExporterError("stuck: Prometheus has no Alertmanager. Add one to its section alerting")
    journey.arrives(
        f"Alertmanager has it ({manager.url})",
        manager.alerts,
        lambda: f"Alertmanager does not receive it. See {monitoring.url}/status and its log",
    )
    journey.arrives("the receiver accepted a notification", manager.is_accepted, manager.why_not_accepted)
