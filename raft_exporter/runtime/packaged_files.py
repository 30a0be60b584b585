"""Reads the rules, dashboards and examples, from the installed package or from the repository."""

from collections.abc import Iterator
from importlib.resources import files
from importlib.resources.abc import Traversable
from pathlib import Path
from typing import Final

from raft_exporter.runtime.errors import RaftExporterError, system_reason

ALERT_FILE: Final = "raft.alerts.yml"
DASHBOARD_FILES: Final = ("raft-fleet.json", "raft-cluster.json", "raft-node.json", "raft-exporter.json")
PROVISIONING_FILES: Final = ("datasources/raft.yml", "dashboards/raft.yml")
"""Files for Grafana's folder ``provisioning``."""

RUNBOOK_PAGE: Final = "alerts.md"


def rules_text() -> str:
    """Return the text of the alert rules, which is the file :data:`ALERT_FILE`."""
    return _text("rules", ALERT_FILE)


def dashboard_texts() -> dict[str, str]:
    """Return the text of each dashboard by its name."""
    return {name: _text("grafana/dashboards", name) for name in DASHBOARD_FILES}


def provisioning_texts() -> dict[str, str]:
    """Return the text of each provisioning file by its name."""
    return {name: _text("grafana/provisioning", name) for name in PROVISIONING_FILES}


def manual_pages() -> list[str]:
    """Return the file names of all pages of the manual. The pages for developers do not belong to it."""
    folder = next((place for place in _places("docs") if place.is_dir()), None)
    return sorted(item.name for item in folder.iterdir() if item.name.endswith(".md")) if folder else []


def manual_text(name: str) -> str:
    """Return the Markdown of one of the :func:`manual_pages`."""
    return _text("docs", name)


def alertmanager_text() -> str:
    """Return the example configuration for Alertmanager."""
    return _text("deploy/alertmanager", "alertmanager.yml")


def policy_text(system: str) -> str:
    """Return the minimal policy for the sidecar's token in Vault, OpenBao, Consul or Nomad."""
    return _text(f"deploy/examples/{system}", "policy.hcl")


def write_probe_policy_text(system: str) -> str:
    """Return the rule that the write probe needs in addition to :func:`policy_text`."""
    return _text(f"deploy/examples/{system}", "policy-write-probe.hcl")


def openbao_policy() -> str:
    """Return the policy for the demo."""
    return policy_text("openbao")


def write_out(directory: Path, texts: dict[str, str]) -> Iterator[Path]:
    """Write each text to a file with its name, and yield the path. RaftExporterError if that fails."""
    for name, text in texts.items():
        path = directory / name
        try:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text, encoding="utf-8")
        except OSError as error:
            raise RaftExporterError(f"{path}: {system_reason(error)}") from error
        yield path


def _places(folder: str) -> tuple[Traversable, ...]:
    """Return where a folder is in the installed package, and where it is in the repository."""
    return files("raft_exporter") / folder, Path(__file__).parents[2] / folder


def _text(folder: str, name: str) -> str:
    for place in _places(folder):
        if (place / name).is_file():
            return (place / name).read_text(encoding="utf-8")
    raise RaftExporterError(f"this installation lacks {name}: expected it in the package, or in {folder}/")
