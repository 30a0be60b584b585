"""Runs scenarios on several clusters, monitored by one Prometheus with the shipped rules."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from concurrent.futures import Future, ThreadPoolExecutor, wait
from contextlib import ExitStack
from pathlib import Path
from typing import Final

from msgspec import Struct

from lab.alert_log import AlertLog, ReceivedAlert
from lab.monitoring import Alerting
from lab.raftnodes.answers import member_states
from lab.raftnodes.cluster import Cluster, Settings
from raft_exporter.demo.cluster import DemoNode, until
from raft_exporter.runtime.errors import DemoError
from tests.e2e import accelerated_sidecar
from tests.e2e.accelerated_sidecar import SPEED

_SOURCES: Final = 'raft_exporter_source_up{source="observer"} == 1'

TIMEOUT: Final = 300.0
"""Seconds to wait for an expected condition. The machine may be slow and busy."""

AT_RISK: Final = ReceivedAlert("pager", "RaftQuorumAtRisk")


class ScenarioRun:
    """One run of a scenario: its cluster, and the alerts that Alertmanager sent."""

    def __init__(self, name: str, cluster: Cluster, monitoring: Alerting) -> None:
        self.name = name
        self.cluster = cluster
        self.monitoring = monitoring
        self.ignored = ""
        """An alert that the machine can cause instead of the scenario."""

    @property
    def alert_log(self) -> AlertLog:
        """The notifications received so far."""
        expected = (each for each in self.monitoring.notifications if each.alerts[0].name != self.ignored)
        return AlertLog(expected, self.name)

    def until_received(self, *expected: ReceivedAlert) -> None:
        """Wait until all these alerts were received."""
        names = ", ".join(f"{each.alert} {each.subject}".strip() for each in expected)
        self._until(f"received {names}", lambda: self.alert_log.all_received(expected))

    def until_resolved(self) -> None:
        """Wait until all received alerts are resolved."""
        self._until("all alerts resolved", lambda: self.alert_log.all_resolved())  # noqa: PLW0108 - a new log each time

    def until_state(self, state: str, *nodes: DemoNode, by: Iterable[str] | None = None) -> None:
        """Wait until the sidecars ``by`` (default: all) report these members in this state."""
        expected = {node.id: state for node in nodes}
        sidecars = [self.cluster.sidecars[each] for each in (by or self.cluster.nodes)]
        self._until(
            f"{state}: {', '.join(expected)}",
            lambda: all(expected.items() <= member_states(sidecar).items() for sidecar in sidecars),
        )

    def until_firing(self, *alerts: str) -> None:
        """Wait until these alerts fire in Prometheus."""
        labels = f'alertstate="firing", cluster="{self.name}"'

        def firing() -> bool:
            found = self.monitoring.query(f"ALERTS{{{labels}}}")
            return {sample.labels["alertname"] for sample in found} >= set(alerts)

        self._until(f"firing: {', '.join(alerts)}", firing)

    def until_online(self) -> None:
        """Wait until all sidecars report all members as online."""
        self.until_state("online", *self.cluster.nodes.values())

    def _until(self, what: str, condition: Callable[[], bool]) -> None:
        try:
            until(f"{self.name}: {what}", condition, TIMEOUT)
        except DemoError as error:
            raise AssertionError(f"{error}; received: {self.alert_log.status_changes()}") from error


class Scenario(Struct, frozen=True):
    """A function that breaks and repairs a cluster, and returns the alerts that must be received once.

    ``cluster`` is the value of the label ``cluster``. If it is empty, the cluster has no such label.
    """

    cluster: str
    run: Callable[[ScenarioRun], set[ReceivedAlert]]
    size: int = 3
    settings: Settings = Settings(store="bolt")


class _AcceleratedCluster(Cluster):
    sidecar_module = accelerated_sidecar.__name__


def run_scenarios(
    home: Path, scenarios: Sequence[Scenario], speed: float = SPEED
) -> dict[str, tuple[Future[set[ReceivedAlert]], AlertLog]]:
    """Run all scenarios at the same time, as soon as the rules see their clusters as healthy.

    Return the result of each scenario and the received alerts, by cluster.
    """
    clusters = {}
    for scenario in scenarios:
        folder = home / (scenario.cluster or "unlabelled")
        folder.mkdir()
        clusters[scenario.cluster] = _AcceleratedCluster(folder, scenario.size, scenario.settings)
    with ExitStack() as stack:
        targets = {name: cluster.targets for name, cluster in clusters.items()}
        monitoring = stack.enter_context(Alerting(home, targets, interval="2s", speed=speed))
        for cluster in clusters.values():
            stack.callback(cluster.stop)
        threads = stack.enter_context(ThreadPoolExecutor(len(clusters)))
        list(threads.map(Cluster.start, clusters.values()))
        until("the rules see all clusters as healthy", lambda: _settled(monitoring, clusters), TIMEOUT)
        runs = {name: ScenarioRun(name, cluster, monitoring) for name, cluster in clusters.items()}
        results = {each.cluster: threads.submit(each.run, runs[each.cluster]) for each in scenarios}
        wait(results.values())
        assert monitoring.failing_rules() == []
        return {name: (results[name], run.alert_log) for name, run in runs.items()}


def _settled(monitoring: Alerting, clusters: Mapping[str, Cluster]) -> bool:
    """Return whether the rules see healthy clusters, and each sidecar is connected to its observer."""
    sidecars = sum(len(cluster.sidecars) for cluster in clusters.values())
    return monitoring.sees_whole(*clusters) and len(monitoring.query(_SOURCES)) == sidecars
