"""A Prometheus and an Alertmanager with the shipped rules for many clusters."""

from __future__ import annotations

import time
from collections.abc import Mapping, Sequence
from contextlib import ExitStack
from pathlib import Path
from types import TracebackType
from typing import Final, Self

import click

from bench.shared.pages import Page
from raft_exporter.demo.monitoring import Watch, alertmanager_example, shipped_rules
from raft_exporter.demo.receiver import Receiver
from tests.harness.cluster import Cluster
from tests.harness.monitoring import WHOLE, Monitoring

_STEP: Final = 0.1


def notified_at(receiver: Receiver, cluster: str, page: Page) -> float | None:
    """Return the Unix time of the notification about a cluster, None if there is none yet."""
    for notification in list(receiver.notifications):
        for alert in notification.alerts:
            if alert.name == page.alert and alert.labels["cluster"] == cluster and alert.status == "firing":
                return notification.at
    return None


class DirectNotifications:
    """An Alertmanager that only the sidecars notify."""

    def __init__(self, home: Path) -> None:
        home.mkdir()
        self.receiver = Receiver()
        self._parts = Monitoring(home, Watch({}, alertmanager=alertmanager_example(self.receiver.url)))
        self.url = self._parts.alertmanager_url

    def __enter__(self) -> Self:
        self.receiver.__enter__()
        if self._parts.alertmanager is not None:
            self._parts.alertmanager.start()
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        if self._parts.alertmanager is not None:
            self._parts.alertmanager.stop()
        self.receiver.__exit__(kind, error, trace)


class Observer:
    """Watches clusters while the context is open."""

    def __init__(self, home: Path, interval: str, clusters: Mapping[str, Cluster]) -> None:
        home.mkdir()
        targets = {name: cluster.targets for name, cluster in clusters.items()}
        self.interval = interval
        self.receiver = Receiver()
        watch = Watch(targets, shipped_rules(home), interval, alertmanager_example(self.receiver.url))
        self.monitoring = Monitoring(home, watch)

    def __enter__(self) -> Self:
        with ExitStack() as stack:
            stack.enter_context(self.receiver)
            stack.enter_context(self.monitoring)
            self._stack = stack.pop_all()
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self._stack.close()

    def all_online(self, clusters: Sequence[str]) -> bool:
        """Return whether the rules report all voters of these clusters as online."""
        if not self.monitoring.ready():
            return False
        online = self.monitoring.query(WHOLE)
        return {sample.labels["cluster"] for sample in online} >= set(clusters)

    def evidence_at(self, cluster: str, page: Page, began: float) -> float:
        """Return when Prometheus had the data for the alert: two of three sidecars report the check."""
        expression = f'sum by (cluster) (raft_health_check{{check="{page.check}"}}) >= 2'
        return self._first(expression, cluster, began)

    def alert_at(self, cluster: str, page: Page, began: float, state: str = "") -> float:
        """Return when the alert first appeared, in any state or in the given one."""
        matchers = f'alertname="{page.alert}"' + (f', alertstate="{state}"' if state else "")
        return self._first(f"max by (cluster) (ALERTS{{{matchers}}})", cluster, began)

    def _first(self, expression: str, cluster: str, began: float) -> float:
        for labels, times in self.monitoring.query_range(expression, began, time.time(), _STEP):
            if labels.get("cluster") == cluster:
                return times[0]
        raise click.ClickException(f"{cluster}: no data of {expression}")
