"""The sidecar's container in the values of a chart, and the label of its pods."""

from typing import Final

from raft_exporter.cli.pod_setup.release import POD_LABEL, ChartPlan, Release
from raft_exporter.cli.pod_setup.values import Values
from raft_exporter.cluster.addresses import is_dns_label
from raft_exporter.config.schema import DEFAULT_PORT
from raft_exporter.config.secret_dir import CONFIG_FILE, POD_SECRET_DIR

NAME: Final = "raft-exporter"
PORT_NAME: Final = "raft-https"
"""A plain port has another name. So during a conversion, each pod is scraped by the right PodMonitor."""
RESTART_LOOP: Final = (
    """trap 'kill $!; wait; exit 0' TERM; while :; do raft-exporter "$@" & wait $!; echo "exit code $?"; """
    "sleep 180 & wait $!; done"
)
"""Restarts the sidecar inside its container, because a container that exits makes the pod unready."""
CPU_REQUEST: Final = "250m"
"""The request for a server that has none. On a busy node, the sidecar would otherwise outweigh it."""

_CONTAINERS: Final = "server.extraContainers"
_CONFIG: Final = str(POD_SECRET_DIR / CONFIG_FILE)
_WRITE_PROBE: Final = "RAFT_EXPORTER_RUN_WRITE_PROBE"
_USER: Final = 65532


def cluster_name(values: Values, default: str) -> str:
    """Label the pods, unless they have the label, and return its value."""
    key = f"server.extraLabels.{POD_LABEL}"
    name = values.text(key, default)
    if not is_dns_label(name):
        raise values.error(
            key, "expected at most 63 lower-case letters, digits and hyphens, to name a Secret"
        )
    values.set(key, name)
    return name


class SidecarContainer:
    """The container in ``server.extraContainers``. One that the user already has keeps its settings."""

    def __init__(self, values: Values, release: Release, plan: ChartPlan, *, on_openshift: bool) -> None:
        self.is_new = values.named(_CONTAINERS, NAME) is None
        if self.is_new:
            values.append(_CONTAINERS, _new_container())
        self.spec = next(each for each in values.mappings(_CONTAINERS) if each.text("name") == NAME)
        plan.had_sidecar, plan.had_secret = not self.is_new, self.has_flag("secret-dir")
        for flag in ("web-config", "sidecars") if not plan.had_secret else ():
            if self.has_flag(flag):
                raise self.spec.error("args", f"the Secret replaces --{flag}: remove it")
        if release.image:
            self.spec.set("image", release.image)
        elif not plan.had_secret:
            raise values.error(_CONTAINERS, "the sidecar needs an image of this version: add --image")
        # OpenShift rejects a fixed user id. Elsewhere, the sidecar must not be the server's user.
        if not on_openshift and not self.spec.has("securityContext.runAsUser"):
            self.spec.set("securityContext.runAsUser", _USER)
        self._protect_port()
        self._choose_write_probe(release, plan)

    def has_flag(self, name: str) -> bool:
        """Return whether ``run`` gets a flag, as an argument or as a variable."""
        variable = f"RAFT_EXPORTER_RUN_{name.upper().replace('-', '_')}"
        is_argument = any(each.partition("=")[0] == f"--{name}" for each in self.spec.texts("args"))
        return is_argument or self.spec.named("env", variable) is not None

    def add_flag(self, name: str, value: str) -> None:
        """Add a flag of ``run``, unless the container has it."""
        if not self.has_flag(name):
            self.spec.set("args", [*(self.spec.texts("args") or ["run"]), f"--{name}", value])

    def set_variable(self, name: str, value: str) -> None:
        """Set an environment variable."""
        self.spec.put("env", {"name": name, "value": value})

    def set_secret_variable(self, name: str, secret: str, key: str) -> None:
        """Set an environment variable from a Secret. The pod also starts without that Secret."""
        source = {"secretKeyRef": {"name": secret, "key": key, "optional": True}}
        self.spec.put("env", {"name": name, "valueFrom": source})

    def mount(self, volume: str, path: str) -> None:
        """Mount a whole volume, read-only."""
        self.spec.put("volumeMounts", {"name": volume, "mountPath": path, "readOnly": True}, by="mountPath")

    def mount_folder(self, volume: str, path: str, folder: str = NAME) -> None:
        """Mount only the sidecar's own folder, so that it can't read the server's files in the volume."""
        self.spec.put("volumeMounts", {"name": volume, "subPath": folder, "mountPath": path}, by="mountPath")

    def keep_database(self, volume: str, data_dir: str) -> None:
        """Put the database on the server's volume. That folder also shows whether the disk is full."""
        self.mount_folder(volume, data_dir)
        if _CONFIG in self.spec.texts("args"):  # a flag would override the keys of the user's own file
            self.add_flag("data-dir", data_dir)
            self.add_flag("store", f"{data_dir}/{NAME}.db")

    def _protect_port(self) -> None:
        self.add_flag("secret-dir", str(POD_SECRET_DIR))
        self.add_flag("config", _CONFIG)
        if port := self.spec.named("ports", NAME):
            port.set("name", PORT_NAME)
        elif self.spec.named("ports", PORT_NAME) is None:
            self.spec.append("ports", {"name": PORT_NAME, "containerPort": DEFAULT_PORT})

    def _choose_write_probe(self, release: Release, plan: ChartPlan) -> None:
        """A sidecar that exists gets the probe only on request, because its token may lack the permission."""
        wanted = release.write_probe
        if wanted is None and self.is_new:
            wanted = True
        if wanted is not None:
            self.spec.set("args", [each for each in self.spec.texts("args") if each != "--write-probe"])
            self.set_variable(_WRITE_PROBE, str(wanted).lower())
        variable = self.spec.named("env", _WRITE_PROBE)
        plan.has_write_probe = variable.is_on("value") if variable else self.has_flag("write-probe")
        if not plan.has_write_probe and wanted is None:
            plan.notes.append("The sidecar stays without the write probe. To turn it on, add --write-probe.")


def _new_container() -> dict[str, object]:
    return {
        "name": NAME,
        "image": "",
        "command": ["sh", "-c", RESTART_LOOP, NAME],
        "args": ["run"],
        "env": [{"name": "RAFT_EXPORTER_RUN_RESTART_TIME", "value": "5m"}],
        # No CPU limit: a throttled sidecar reports healthy members as unreachable.
        "resources": {"requests": {"cpu": "50m", "memory": "96Mi"}, "limits": {"memory": "256Mi"}},
        "securityContext": {
            "runAsNonRoot": True,
            "allowPrivilegeEscalation": False,
            "readOnlyRootFilesystem": True,
            "capabilities": {"drop": ["ALL"]},
            "seccompProfile": {"type": "RuntimeDefault"},
        },
    }
