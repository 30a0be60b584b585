"""Adds the sidecar to the values of the official charts for Vault and OpenBao."""

import re
import shlex
from typing import Final

from raft_exporter.cli.pod_setup import vault_tls
from raft_exporter.cli.pod_setup.container import CPU_REQUEST, NAME, SidecarContainer, cluster_name
from raft_exporter.cli.pod_setup.release import POD_LABEL, POLICY_FILE, ChartPlan, Release
from raft_exporter.cli.pod_setup.server_config import ServerConfig
from raft_exporter.cli.pod_setup.values import Values
from raft_exporter.config.schema import DEFAULT_PORT
from raft_exporter.config.secret_dir import POD_SECRET_DIR

READINESS_PATH: Final = "/v1/sys/health?standbyok=true&perfstandbyok=true&drsecondarycode=200"
"""Since Vault 1.19, this fails on a standby that is cut off. So the disruption budget stops a drain."""

_PROGRAMS: Final = {"vault": "vault", "openbao": "bao"}
_CONFIG: Final = "server.ha.raft.config"
_USUAL_CONFIG: Final = """\
ui = true

listener "tcp" {{
  address         = "[::]:8200"
  cluster_address = "[::]:8201"
  tls_disable     = true
}}

storage "raft" {{
  path = "/{chart}/data"
}}

service_registration "kubernetes" {{}}
"""
"""The settings that the charts use if the values have no configuration."""
_ON_ALL_ADDRESSES: Final = re.compile(r"(\[::\]|0\.0\.0\.0|):8200")
_ON_LOOPBACK: Final = re.compile(r"(127\.0\.0\.1|localhost):8200")
_STATSD: Final = f"127.0.0.1:{DEFAULT_PORT}"
"""The pod's own statsd agent may have the usual port."""


def add_sidecar(values: Values, release: Release) -> ChartPlan:
    """Change the values. ConfigError if the sidecar would not work with them."""
    _check_mode(values)
    config = ServerConfig(values.text(_CONFIG, _USUAL_CONFIG.format(chart=release.chart)))
    name = _full_name(values, release)
    plan = ChartPlan(
        cluster=cluster_name(values, name),
        namespace=values.text("global.namespace", release.namespace),
        pod=f"{name}-0",
        replaces_pods=values.text("server.updateStrategyType") == "RollingUpdate",
    )
    sidecar = SidecarContainer(values, release, plan, on_openshift=values.is_on("global.openshift"))
    volume = {"name": "raft-exporter-secret", "secret": {"secretName": plan.secret, "optional": True}}
    values.put("server.volumes", volume)
    sidecar.mount("raft-exporter-secret", str(POD_SECRET_DIR))
    sidecar.keep_database("data", values.text("server.dataStorage.mountPath", f"/{release.chart}/data"))
    if sidecar.is_new:
        sidecar.mount_folder("home", f"/run/{NAME}")
        _add_telemetry(values, config, sidecar, plan)
    if sidecar.is_new or sidecar.has_flag("node-role"):
        plan.access += _role(values, release, plan, name)
    _connect(values, config, release, sidecar, plan)
    if release.chart == "vault":
        _set_readiness(values, config, plan)
    if not values.text("server.resources.requests.cpu") and not values.text("server.resources.limits.cpu"):
        values.set("server.resources.requests.cpu", CPU_REQUEST)
        plan.notes.append(
            f"The server gets a CPU request of {CPU_REQUEST}, so the sidecar can't outweigh it."
        )
    if values.is_on("server.networkPolicy.enabled"):
        _allow_port(values, plan)
    return plan


def _check_mode(values: Values) -> None:
    for key in ("server.ha.enabled", "server.ha.raft.enabled"):
        if not values.is_on(key):
            raise values.error(key, "expected true, because the sidecar monitors Raft storage")
    if values.is_on("server.dev.enabled"):
        raise values.error("server.dev.enabled", "expected false, because that server has no Raft storage")
    if not values.is_on("server.dataStorage.enabled", default=True):
        raise values.error("server.dataStorage.enabled", "expected true: the database needs that volume")
    if values.is_on("server.shareProcessNamespace") and values.is_on("global.openshift"):
        raise values.error(
            "server.shareProcessNamespace",
            "expected false on OpenShift, where the sidecar is the server's user, and could read its files",
        )


def _full_name(values: Values, release: Release) -> str:
    """Return the name that the chart gives to its StatefulSet and its service account."""
    name = values.text("nameOverride", release.chart)
    usual = release.name if name in release.name else f"{release.name}-{name}"
    return values.text("fullnameOverride", usual)[:63].removesuffix("-")


def _connect(
    values: Values, config: ServerConfig, release: Release, sidecar: SidecarContainer, plan: ChartPlan
) -> None:
    """Give a new sidecar its server's API. One that exists changes only for the options about TLS."""
    has_tls, prefix = not values.is_on("global.tlsDisable", default=True), _PROGRAMS[release.chart].upper()
    if sidecar.is_new:
        _check_listener(values, config, has_tls=has_tls)
        sidecar.add_flag("node", f"{'https' if has_tls else 'http'}://127.0.0.1:8200")
        sidecar.add_flag("node-role", NAME)
    if not has_tls:
        return
    if sidecar.is_new or release.server_ca:
        vault_tls.add_ca(values, config, release, sidecar, prefix)
    if name := release.server_name or (sidecar.is_new and vault_tls.server_name(values, config, prefix)):
        sidecar.set_variable(f"{prefix}_TLS_SERVER_NAME", name)
    elif sidecar.is_new:
        plan.notes.append("The server's certificate must be valid for 127.0.0.1. If not, add --server-name.")
    if sidecar.is_new and _requires_client_certificate(config):
        vault_tls.add_client_certificate(values, sidecar, plan, prefix)


def _check_listener(values: Values, config: ServerConfig, *, has_tls: bool) -> None:
    addresses = config.values("listener", "address")
    if not any(_ON_ALL_ADDRESSES.fullmatch(each) or _ON_LOOPBACK.fullmatch(each) for each in addresses):
        raise values.error(_CONFIG, "expected a listener that the sidecar reaches at 127.0.0.1:8200")
    if (
        not has_tls
        and config.values("listener", "tls_cert_file")
        and not config.is_on("listener", "tls_disable")
    ):
        raise values.error("global.tlsDisable", "expected false, because the listener has a certificate")


def _requires_client_certificate(config: ServerConfig) -> bool:
    return config.is_on("listener", "tls_require_and_verify_client_cert")


def _add_telemetry(values: Values, config: ServerConfig, sidecar: SidecarContainer, plan: ChartPlan) -> None:
    # The server ignores one of two telemetry blocks, and another file can have the first one.
    if config.values("telemetry", "statsd_address") or "-config" in values.text("server.extraArgs"):
        plan.notes.append(
            "The server's telemetry stays as it is, because it has a statsd_address or a further "
            "configuration file. The sidecar gets none of it, and detects a stalled leader later."
        )
    else:
        values.set(_CONFIG, config.with_statsd(_STATSD))
        sidecar.add_flag("telemetry", f"udp:{_STATSD}")


def _set_readiness(values: Values, config: ServerConfig, plan: ChartPlan) -> None:
    """Change the probe only if a cold start can't wait for it for ever, and if the kubelet can request it."""
    key = "server.readinessProbe.path"
    on_pod_address = any(map(_ON_ALL_ADDRESSES.fullmatch, config.values("listener", "address")))
    obstacles = {
        "you have your own": values.text(key, READINESS_PATH) != READINESS_PATH,
        "it is turned off": not values.is_on("server.readinessProbe.enabled", default=True),
        "the pods start in order (OrderedReady)": values.text("server.podManagementPolicy") == "OrderedReady",
        "publishNotReadyAddresses is false": not values.is_on(
            "server.service.publishNotReadyAddresses", default=True
        ),
        "the server requires a client certificate": _requires_client_certificate(config),
        "the listener may reject the kubelet": not on_pod_address
        or bool(config.values("listener", "proxy_protocol_behavior")),
    }
    reason = next((reason for reason, applies in obstacles.items() if applies), None)
    if reason is None:
        values.set(key, READINESS_PATH)
        return
    if values.text(key) == READINESS_PATH:
        values.set(key, "")
    plan.notes.append(
        f"The readiness probe stays, because {reason}. So a drain can evict a pod while another one is cut "
        "off. Run safe-to-restart before each drain."
    )


def _allow_port(values: Values, plan: ChartPlan) -> None:
    """Open the port in the chart's NetworkPolicy. It has a password, and Prometheus can be anywhere."""
    ingress, egress = "server.networkPolicy.ingress", "server.networkPolicy.egress"
    anywhere: dict[str, object] = {"namespaceSelector": {}}
    if not values.has(ingress):  # a list replaces the chart's default
        values.append(ingress, {"from": [anywhere], "ports": [{"port": 8200}, {"port": 8201}]})
    pods = {"podSelector": {"matchLabels": {POD_LABEL: plan.cluster}}}
    rules = {ingress: {"from": [anywhere]}} | ({egress: {"to": [pods]}} if values.mappings(egress) else {})
    for key, rule in rules.items():
        ports = (port.text("port") for each in values.mappings(key) for port in each.mappings("ports"))
        if str(DEFAULT_PORT) not in ports:
            values.append(key, rule | {"ports": [{"port": DEFAULT_PORT}]})


def _role(values: Values, release: Release, plan: ChartPlan, full_name: str) -> list[str]:
    """Return the commands that create the sidecar's role. They keep an auth method that exists."""
    program = _PROGRAMS[release.chart]
    is_created = values.is_on("server.serviceAccount.create", default=True)
    account = values.text("server.serviceAccount.name", full_name if is_created else "default")
    return [
        f"{program} read auth/kubernetes/config >/dev/null || {{ {program} auth enable kubernetes && "
        f"{program} write auth/kubernetes/config kubernetes_host=https://kubernetes.default.svc; }}",
        f"{program} policy write {NAME} {shlex.quote(str(release.folder / POLICY_FILE))}",
        f"{program} write auth/kubernetes/role/{NAME} token_policies={NAME} token_no_default_policy=true "
        f"token_ttl=1h bound_service_account_names={shlex.quote(account)} "
        f"bound_service_account_namespaces={shlex.quote(plan.namespace)}",
    ]
