"""Runs the incident: one of three nodes is killed and restarted, with the shipped rules."""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Final

from generators.pictures.incident import (
    STEP,
    AlertRow,
    Event,
    Incident,
    Notice,
    Row,
    alert_rows,
    notices_of,
    row,
)
from lab.monitoring import Alerting, Monitoring
from lab.raftnodes.cluster import Cluster, Settings
from raft_exporter.demo.cluster import SidecarProcess, until
from raft_exporter.demo.writer import Writer
from raft_exporter.runtime.packaged_files import rule_texts

_CLUSTER: Final = "orders"
_SIZE: Final = 3
_SCRAPES: Final = "5s"
"""The scrape interval in the README."""
_TOLERANCE: Final = "min by (cluster) (raft_cluster_failure_tolerance)"
_MARGIN_SECONDS: Final = 45.0
"""Seconds that the picture shows before the fault and after the end."""
_DOWN_FOR: Final = 120.0
"""Seconds from the fault until the node is restarted."""
_TIMEOUT: Final = 600.0
_POLL_INTERVAL: Final = 1.0


def play(home: Path, look: Callable[[SidecarProcess], None]) -> Incident:
    """Kill a follower, restart it, and wait until all alerts have resolved.

    ``look`` is called with the leader's sidecar after the first notification. DemoError if a step takes too
    long, or if Prometheus or Alertmanager are not installed.
    """
    cluster = Cluster(home, _SIZE, Settings(store="bolt", name=_CLUSTER))
    monitoring = Alerting(home, {_CLUSTER: cluster.targets}, interval=_SCRAPES)
    with monitoring, cluster, Writer(list(cluster.nodes.values())):
        _wait("a healthy cluster", lambda: monitoring.sees_whole(_CLUSTER))
        time.sleep(_MARGIN_SECONDS)
        leader, node = cluster.leader(), cluster.followers()[-1]
        since = time.time()
        node.kill()
        _wait("a notification", lambda: bool(monitoring.notifications))
        look(cluster.sidecars[leader.id])
        time.sleep(max(since + _DOWN_FOR - time.time(), 0))
        back = time.time() - since
        node.start()
        _wait("all alerts to resolve", lambda: _all_resolved(notices_of(monitoring.notifications, since)))
        time.sleep(_MARGIN_SECONDS)
        alerts, tolerance, reports = _query_results(monitoring, cluster, node.id, since)
        return Incident(
            title=f"One of three nodes is killed, and restarted {_DOWN_FOR / 60:g} minutes later",
            node=node.id,
            scraped=_SCRAPES,
            start=-_MARGIN_SECONDS,
            end=time.time() - since,
            events=(Event(0.0, f"kill -9 of {node.id}"), Event(back, f"{node.id} is restarted")),
            tolerance=tolerance,
            reports=reports,
            alerts=alerts,
            notices=notices_of(monitoring.notifications, since),
        )


def _query_results(
    monitoring: Monitoring, cluster: Cluster, node: str, since: float
) -> tuple[tuple[AlertRow, ...], Row, tuple[Row, ...]]:
    """Query the alerts, the failure tolerance, and the states that each sidecar reported."""

    def ask(expression: str) -> list[tuple[dict[str, str], list[float]]]:
        return monitoring.query_range(expression, since - _MARGIN_SECONDS, time.time(), STEP)

    tolerance = [
        (f"{count}" if count else "none", times)
        for count in range(_SIZE)
        for _, times in ask(f"{_TOLERANCE} == {count}")
    ]
    states_by_sidecar = ask(f'raft_peer_state{{peer="{node}"}} == 1')
    reports = []
    for each, sidecar in cluster.sidecars.items():
        place = sidecar.url.removeprefix("http://")
        states = [
            (labels["state"], times) for labels, times in states_by_sidecar if labels["instance"] == place
        ]
        reports.append(row(f"{each}'s sidecar", "on this node" if each == node else "", states, since))
    alerts = alert_rows(ask('ALERTS{severity!="info"}'), since, rule_texts().values())
    return alerts, row("failure tolerance", "lowest of all sidecars", tolerance, since), tuple(reports)


def _all_resolved(notices: Sequence[Notice]) -> bool:
    last = {(each.receiver, each.alert, each.member): each.status for each in notices}
    return set(last.values()) == {"resolved"}


def _wait(step: str, condition: Callable[[], bool]) -> None:
    def look() -> bool:
        time.sleep(_POLL_INTERVAL)
        return condition()

    until(step, look, _TIMEOUT)
