"""Runs Prometheus and Alertmanager for the demo, on loopback addresses."""

import contextlib
import shutil
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any, Final

import requests
import yaml
from msgspec import Struct

from raft_exporter.demo.cluster import Process, ProcessGroup
from raft_exporter.demo.ports import free_ports
from raft_exporter.runtime.packaged_files import ALERT_FILE, alertmanager_text, rules_text

_HOST: Final = "127.0.0.1"
_TIMEOUT: Final = 5.0

_NO_NOTIFICATIONS: Final = "route:\n  receiver: none\nreceivers:\n  - name: none\n"

_EXAMPLE_RECEIVER: Final = "http://127.0.0.1:9099"
"""The webhook URL in the shipped example configuration of Alertmanager."""

Wrap = Callable[[list[str]], list[str]]


class Watch(Struct, frozen=True):
    """The settings of the demo's Prometheus and Alertmanager.

    ``targets`` has the HOST:PORT of each sidecar, by the name of its cluster. Targets under the name "" get
    no ``cluster`` label. ``interval`` is the scrape and evaluation interval, and ``alertmanager`` is the text
    of Alertmanager's configuration. ``mesh`` has the HOST:PORT at which this Alertmanager gossips, and then
    those of its peers. Without them, it runs alone.
    """

    targets: Mapping[str, Sequence[str]]
    rules: Sequence[Path] = ()
    interval: str = "1s"
    alertmanager: str = _NO_NOTIFICATIONS
    series: str = "all"
    mesh: Sequence[str] = ()


class ActiveAlert(Struct, frozen=True):
    """An alert in Alertmanager. ``text`` has its name, its summary and its receiver."""

    severity: str
    text: str


class DemoMonitoring(ProcessGroup):
    """Prometheus and Alertmanager; each is None if it is not installed.

    ``wrap`` can change the command of each program, for example to run it in a network namespace. Pass
    ``alertmanager_port`` if sidecars must be configured with that port beforehand. By default, Alertmanager
    gets a free port.
    """

    def __init__(self, home: Path, watch: Watch, wrap: Wrap = list, alertmanager_port: int = 0) -> None:
        self.home, self._watch = home, watch
        port, free_port = free_ports(2)
        place, alert_place = f"{_HOST}:{port}", f"{_HOST}:{alertmanager_port or free_port}"
        self.url = f"http://{place}"
        self.alertmanager_url = f"http://{alert_place}"
        self.alertmanager = _alertmanager(home, alert_place, watch, wrap)
        alerts_to = alert_place if self.alertmanager else None
        self.prometheus = _prometheus(home, place, prometheus_config(watch, alerts_to), wrap)

    @property
    def processes(self) -> list[Process]:
        """The processes of Prometheus and Alertmanager, as far as they are installed."""
        return [process for process in (self.alertmanager, self.prometheus) if process is not None]

    def targets(self) -> list[dict[str, Any]]:
        """Return the active targets, none if Prometheus does not answer."""
        with contextlib.suppress(requests.RequestException):
            return list(self._ask("targets", state="active")["activeTargets"])
        return []

    def targets_up(self) -> int:
        """Return the number of targets that are up, 0 if Prometheus does not answer."""
        wanted = {target for each in self._watch.targets.values() for target in each}
        return sum(each["health"] == "up" and each["labels"]["instance"] in wanted for each in self.targets())

    def alerts(self) -> tuple[ActiveAlert, ...] | None:
        """Return the active alerts that have a receiver. None if Alertmanager does not answer."""
        if self.alertmanager is None:
            return None
        wanted = {"inhibited": "false", "silenced": "false", "receiver": "pager|ticket"}
        try:
            answer = requests.get(f"{self.alertmanager_url}/api/v2/alerts", params=wanted, timeout=_TIMEOUT)
            answer.raise_for_status()
        except requests.RequestException:
            return None
        return tuple(
            ActiveAlert(
                alert["labels"].get("severity", ""),
                f"{alert['labels']['alertname']}: {alert['annotations'].get('summary', '')} "
                f"Receiver: {alert['receivers'][0]['name']}.",
            )
            for alert in answer.json()
        )

    def _ask(self, path: str, **query: str) -> Any:
        answer = requests.get(f"{self.url}/api/v1/{path}", params=query, timeout=_TIMEOUT)
        answer.raise_for_status()
        return answer.json()["data"]


def shipped_rules(directory: Path, change: Callable[[str], str] = str) -> list[Path]:
    """Write the shipped rules, changed by ``change``, to a directory. Return the value for ``rule_files``."""
    file = directory / ALERT_FILE
    file.write_text(change(rules_text()))
    return [file]


def alertmanager_example(receiver: str) -> str:
    """Return the shipped Alertmanager configuration with another webhook URL."""
    return alertmanager_text().replace(_EXAMPLE_RECEIVER, receiver)


def prometheus_config(watch: Watch, alertmanager: str | None) -> str:
    """Return the configuration of Prometheus; ``alertmanager`` is HOST:PORT."""
    config: dict[str, Any] = {
        "global": {
            "scrape_interval": watch.interval,
            "scrape_timeout": watch.interval,
            "evaluation_interval": watch.interval,
        },
        "rule_files": [str(path) for path in watch.rules],
        "scrape_configs": [
            {
                "job_name": "raft",
                "params": {"series": [watch.series]},
                "static_configs": [
                    {"targets": list(targets), "labels": {"cluster": cluster} if cluster else {}}
                    for cluster, targets in watch.targets.items()
                ],
            }
        ],
    }
    if alertmanager is not None:
        config["alerting"] = {"alertmanagers": [{"static_configs": [{"targets": [alertmanager]}]}]}
    return yaml.safe_dump(config, sort_keys=False)


def _prometheus(home: Path, place: str, configuration: str, wrap: Wrap) -> Process | None:
    program = shutil.which("prometheus")
    if program is None:
        return None
    config = home / "prometheus.yml"
    config.write_text(configuration)
    command = [
        *(program, f"--config.file={config}", f"--storage.tsdb.path={home / 'prometheus'}"),
        *(f"--web.listen-address={place}", "--log.level=warn"),
    ]
    return Process("prometheus", wrap(command), home / "prometheus.log")


def _alertmanager(home: Path, place: str, watch: Watch, wrap: Wrap) -> Process | None:
    # Debian names the program prometheus-alertmanager.
    program = shutil.which("prometheus-alertmanager") or shutil.which("alertmanager")
    if program is None:
        return None
    config = home / "alertmanager.yml"
    config.write_text(watch.alertmanager)
    own, *peers = watch.mesh or [""]  # an empty address turns clustering off
    command = [
        *(program, f"--config.file={config}", f"--storage.path={home / 'alertmanager'}"),
        *(f"--web.listen-address={place}", f"--cluster.listen-address={own}", "--log.level=warn"),
        *(f"--cluster.peer={peer}" for peer in peers),
    ]
    return Process("alertmanager", wrap(command), home / "alertmanager.log")
