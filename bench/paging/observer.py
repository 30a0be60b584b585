"""A Prometheus and an Alertmanager with the shipped rules for many clusters."""

from __future__ import annotations

import time
from collections.abc import Mapping
from pathlib import Path
from typing import Final

import click

from bench.paging.pages import Page
from lab.monitoring import Alerting
from lab.raftnodes.cluster import Cluster

_STEP: Final = 0.1


def notified_at(alerting: Alerting, cluster: str, page: Page) -> float | None:
    """Return the Unix time of the notification about a cluster, None if there is none yet."""
    for notification in alerting.notifications:
        for alert in notification.alerts:
            if alert.name == page.alert and alert.labels["cluster"] == cluster and alert.status == "firing":
                return notification.at
    return None


class Observer(Alerting):
    """Watches clusters while the context is open."""

    def __init__(self, home: Path, interval: str, clusters: Mapping[str, Cluster]) -> None:
        home.mkdir()
        super().__init__(home, {name: each.targets for name, each in clusters.items()}, interval=interval)
        self.interval = interval

    def evidence_at(self, cluster: str, page: Page, began: float) -> float:
        """Return when Prometheus had the data for the alert: two of three sidecars report the check."""
        expression = f'sum by (cluster) (raft_health_check{{check="{page.check}"}}) >= 2'
        return self._first(expression, cluster, began)

    def alert_at(self, cluster: str, page: Page, began: float, state: str = "") -> float:
        """Return when the alert first appeared, in any state or in the given one."""
        matchers = f'alertname="{page.alert}"' + (f', alertstate="{state}"' if state else "")
        return self._first(f"max by (cluster) (ALERTS{{{matchers}}})", cluster, began)

    def _first(self, expression: str, cluster: str, began: float) -> float:
        for labels, times in self.query_range(expression, began, time.time(), _STEP):
            if labels.get("cluster") == cluster:
                return times[0]
        raise click.ClickException(f"{cluster}: no data of {expression}")
