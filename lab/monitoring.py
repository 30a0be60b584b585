"""Prometheus and Alertmanager on loopback, with queries, and the receiver of their notifications."""

import contextlib
import socket
from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Final

import requests
import yaml
from msgspec import Struct

from lab.acceleration import accelerated
from lab.alert_log import AlertLog
from lab.alertmanager_example import CONFIG
from lab.programs import find
from raft_exporter.demo.cluster import until
from raft_exporter.demo.monitoring import DemoMonitoring, Watch, Wrap, shipped_rules
from raft_exporter.demo.receiver import Notification, Receiver

_TIMEOUT: Final = 5.0
EXAMPLE_RECEIVER: Final = "http://127.0.0.1:9099"


WHOLE: Final = (
    "min by (cluster) (raft_cluster_voters_online)"
    ' == max by (cluster) (raft_cluster_members{suffrage="voter"})'
    " and on (cluster) min by (cluster) (raft_cluster_witness) >= 3"
)
"""Selects the clusters with all voters online for which the shipped rules can fire alerts."""

ADDED_LABEL: Final = {"ruler": "a"}


def with_added_label(text: str) -> str:
    """Return a rule file that adds a label to each alert, as vmalert or Thanos can."""
    document = yaml.safe_load(text)
    for rule in (rule for group in document["groups"] for rule in group["rules"]):
        rule["labels"] = rule.get("labels", {}) | ADDED_LABEL
    return yaml.safe_dump(document)


class Sample(Struct, frozen=True):
    """One element of an instant vector."""

    labels: dict[str, str]
    value: float


class Monitoring(DemoMonitoring):
    """The programs of the demo. Their Prometheus can also be queried and restarted."""

    def mesh_size(self) -> int:
        """Return how many Alertmanagers this one knows, itself included. 0 until its mesh has settled."""
        with contextlib.suppress(requests.RequestException):
            mesh = requests.get(f"{self.alertmanager_url}/api/v2/status", timeout=_TIMEOUT).json()["cluster"]
            return {"disabled": 1, "ready": len(mesh.get("peers") or ())}.get(mesh["status"], 0)
        return 0

    def restart_prometheus(self) -> None:
        """Restart Prometheus and wait until it answers."""
        if self.prometheus is not None:
            self.prometheus.stop()
            self.prometheus.start()
            until("Prometheus answers", self.ready)

    def ready(self) -> bool:
        """Return whether Prometheus answers queries."""
        with contextlib.suppress(requests.RequestException):
            return requests.get(f"{self.url}/-/ready", timeout=_TIMEOUT).ok
        return False

    def query(self, expression: str) -> list[Sample]:
        """Evaluate an instant query; RequestException if it fails."""
        rows = self._ask("query", query=expression)["result"]
        return [Sample(labels=row["metric"], value=float(row["value"][1])) for row in rows]

    def query_range(
        self, expression: str, start: float, end: float, step: float
    ) -> list[tuple[dict[str, str], list[float]]]:
        """Evaluate a range query; return the labels of each series, and the Unix times of its samples."""
        span = {"start": f"{start:.3f}", "end": f"{end:.3f}", "step": f"{step:.3f}"}
        rows = self._ask("query_range", query=expression, **span)["result"]
        return [(row["metric"], [float(at) for at, _ in row["values"]]) for row in rows]

    def samples(self, selector: str) -> list[tuple[dict[str, str], list[tuple[float, float]]]]:
        """Return the labels of each series of a range selector, with the times and values of its samples."""
        rows = self._ask("query", query=selector)["result"]
        return [(row["metric"], [(float(at), float(value)) for at, value in row["values"]]) for row in rows]

    def intervals(self) -> set[float]:
        """Return the evaluation intervals of the rule groups, in seconds."""
        return {group["interval"] for group in self._ask("rules")["groups"]}

    def failing_rules(self) -> list[str]:
        """Return the rules whose last evaluation failed, with the error."""
        groups = self._ask("rules")["groups"]
        return [
            f"{rule['name']}: {rule['lastError']}"
            for group in groups
            for rule in group["rules"]
            if rule.get("lastError")
        ]


class Alerting(Monitoring):
    """The shipped rules and routes, up to the receiver. Their durations are divided by ``speed``.

    ``targets`` are HOST:PORT by cluster. ``listen`` creates the socket of the receiver.
    ``routes`` replaces the example for Alertmanager, and has the same webhooks. ``Watch`` describes ``mesh``.
    """

    def __init__(
        self,
        home: Path,
        targets: Mapping[str, Sequence[str]],
        *,
        interval: str = "1s",
        speed: float = 1.0,
        wrap: Wrap = list,
        listen: Callable[[], socket.socket] | None = None,
        alertmanager_port: int = 0,
        routes: Path = CONFIG,
        mesh: Sequence[str] = (),
    ) -> None:
        for program in ("prometheus", "alertmanager"):
            find(program)
        self._receiver, self._stack = Receiver(listen), contextlib.ExitStack()
        rules = shipped_rules(home, lambda text: accelerated(text, speed))
        config = accelerated(routes.read_text().replace(EXAMPLE_RECEIVER, self._receiver.url), speed)
        super().__init__(home, Watch(targets, rules, interval, config, mesh=mesh), wrap, alertmanager_port)

    @property
    def replicas(self) -> list[Monitoring]:
        """Each Prometheus with its Alertmanager."""
        return [self]

    def start(self) -> None:
        self._stack.enter_context(self._receiver)
        super().start()

    def stop(self) -> None:
        with self._stack:
            super().stop()

    @property
    def notifications(self) -> list[Notification]:
        """All notifications received so far."""
        return list(self._receiver.notifications)

    def alert_log(self, cluster: str = "") -> AlertLog:
        """Return the notifications about one cluster so far."""
        return AlertLog(self.notifications, cluster)

    def sees_whole(self, *clusters: str) -> bool:
        """Return whether the rules find all voters of these clusters online, and can fire alerts."""
        whole = self.query(WHOLE) if self.ready() else ()
        return {sample.labels.get("cluster", "") for sample in whole} >= set(clusters)


@contextlib.contextmanager
def alertmanager_alone(directory: Path, config: str, patience: float) -> Iterator[Callable[[object], None]]:
    """Run an Alertmanager without Prometheus. Yield a function that sends it a list of alerts."""
    find("alertmanager")
    monitoring = Monitoring(directory, Watch({}, alertmanager=config))
    monitoring.prometheus = None
    url = f"{monitoring.alertmanager_url}/api/v2/alerts"
    with monitoring:
        until("Alertmanager answers", lambda: monitoring.alerts() is not None, patience)
        yield lambda alerts: requests.post(url, json=alerts, timeout=patience).raise_for_status()
