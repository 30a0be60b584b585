"""The monitoring of a company: two Prometheus servers, and two Alertmanagers that all teams share."""

from collections.abc import Mapping
from pathlib import Path
from typing import Any, Final

from lab.monitoring import EXAMPLE_RECEIVER, Alerting, Monitoring
from raft_exporter.demo.cluster import Process
from raft_exporter.demo.monitoring import Watch, Wrap
from raft_exporter.demo.ports import free_ports

RECEIVERS: Final = ("company-default", "company-pager")
"""The receivers of other teams. No alert of raft-exporter may reach them."""


def pasted(example: Mapping[str, Any]) -> dict[str, Any]:
    """Return a company's configuration of Alertmanager, with the routes, receivers and rules of ours."""
    default, pager = RECEIVERS
    general = {"matchers": ["severity = critical"], "receiver": pager}
    theirs = [
        {"name": name, "webhook_configs": [{"url": f"{EXAMPLE_RECEIVER}/{name}"}]} for name in RECEIVERS
    ]
    return {
        "route": {
            "receiver": default,
            "group_by": ["alertname"],
            "group_wait": "10s",
            "group_interval": "5m",
            "repeat_interval": "12h",
            "routes": [*example["route"]["routes"], general],
        },
        "inhibit_rules": example["inhibit_rules"],
        "receivers": [*example["receivers"], *theirs],
    }


class AlertingPair(Alerting):
    """Two of each program, without targets. The Alertmanagers form a mesh, and have the same receiver."""

    def __init__(self, home: Path, *, routes: Path, wrap: Wrap = list) -> None:
        one, other = (f"127.0.0.1:{port}" for port in free_ports(2))
        super().__init__(home, {}, routes=routes, wrap=wrap, mesh=(one, other))
        (home / "second").mkdir()
        watch = Watch({}, alertmanager=self._watch.alertmanager, mesh=(other, one))
        self._second = Monitoring(home / "second", watch, wrap)

    @property
    def replicas(self) -> list[Monitoring]:
        return [self, self._second]

    @property
    def processes(self) -> list[Process]:
        return [*super().processes, *self._second.processes]
