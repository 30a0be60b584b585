"""The Helm release that gets the sidecar, and what the module of its chart returns."""

from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

POD_LABEL: Final = "raft-cluster"
"""The label that selects the pods for scraping. Its value is the name of the cluster."""
VALUES_FILE: Final = "merged-values.yaml"
SECRET_FILE: Final = "secret.yaml"  # noqa: S105 - the name of the file
MONITOR_FILE: Final = "podmonitor.yaml"
POLICY_FILE: Final = "policy.hcl"


@dataclass(frozen=True, kw_only=True)
class Release:
    """A release, and the user's options for its sidecar. ``folder`` gets the files."""

    chart: str
    name: str
    namespace: str
    folder: Path
    image: str | None = None
    write_probe: bool | None = None
    server_ca: tuple[str, str] | None = None
    """The Secret and its key with the CA of the server's API."""
    server_name: str | None = None


@dataclass(kw_only=True)
class ChartPlan:
    """What the user must still know and do, after the values of a chart have got the sidecar."""

    cluster: str
    namespace: str
    pod: str
    """The name of the first pod."""
    had_sidecar: bool = False
    had_secret: bool = False
    """Whether the values already used the Secret, so that it exists in the cluster."""
    has_write_probe: bool = False
    notes: list[str] = field(default_factory=list)
    access: list[str] = field(default_factory=list)
    """The commands that give the sidecar access to its server."""
    replaces_pods: bool = True
    """Whether ``helm upgrade`` replaces the pods by itself."""

    @property
    def secret(self) -> str:
        """The name of the Secret, and of the PodMonitor."""
        return f"{self.cluster}-raft-exporter"
