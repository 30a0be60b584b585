"""Adds the sidecar to the values of the official chart for Consul."""

import re
import shlex
from typing import Final

from raft_exporter.cli.pod_setup.container import (
    CPU_REQUEST,
    NAME,
    PORT_NAME,
    RESTART_LOOP,
    SidecarContainer,
    cluster_name,
)
from raft_exporter.cli.pod_setup.release import POLICY_FILE, ChartPlan, Release
from raft_exporter.cli.pod_setup.resources import SIDECAR_FILES
from raft_exporter.cli.pod_setup.values import Values
from raft_exporter.config.schema import DEFAULT_PORT
from raft_exporter.config.secret_dir import POD_SECRET_DIR

_CA_DIR: Final = "/consul/tls/ca"
_TOKEN: Final = "CONSUL_HTTP_TOKEN"  # noqa: S105 - the name of the variable


def add_sidecar(values: Values, release: Release) -> ChartPlan:
    """Change the values. ConfigError if the sidecar would not work with them."""
    if values.text("server.enabled", values.text("global.enabled")).lower() == "false":
        raise values.error("server.enabled", "expected true, because the sidecar runs beside the servers")
    usual_name = f"{release.name}-{values.text('nameOverride', 'consul')}"
    name = values.text("fullnameOverride", values.text("global.name", usual_name))[:63].removesuffix("-")
    plan = ChartPlan(
        cluster=cluster_name(values, release.name), namespace=release.namespace, pod=f"{name}-server-0"
    )
    sidecar = SidecarContainer(values, release, plan, on_openshift=values.is_on("global.openshift.enabled"))
    _pass_secret(sidecar, plan)
    sidecar.keep_database(f"data-{release.namespace[:58].removesuffix('-')}", "/consul/data")
    if sidecar.is_new:
        sidecar.mount_folder("tmp", f"/run/{NAME}")
        _connect(values, release, sidecar, plan)
    elif release.write_probe:
        plan.access.append(f"consul acl policy update -name {NAME} -rules {_policy(release)}")
    if values.is_on("server.exposeGossipAndRPCPorts"):  # the members' addresses are then those of their hosts
        sidecar.spec.put(
            "ports", {"name": PORT_NAME, "containerPort": DEFAULT_PORT, "hostPort": DEFAULT_PORT}
        )
    if values.has("server.resources") and values.tree["server"]["resources"] is None:
        # Without the two nulls, the chart's default limits would return.
        values.set("server.resources", {"requests": {"cpu": CPU_REQUEST, "memory": None}, "limits": None})
    return plan


def _pass_secret(sidecar: SidecarContainer, plan: ChartPlan) -> None:
    """Pass the Secret's files in variables, which the container writes to its own folder.

    The chart has no optional volumes, so the server would not start while the Secret is missing.
    """
    variables = {file: f"SECRET_{re.sub(r'[-.]', '_', file).upper()}" for file in SIDECAR_FILES}
    copies = "".join(f"printenv {name} > {POD_SECRET_DIR / file}; " for file, name in variables.items())
    command = ["sh", "-c", f"umask 077; {copies}{RESTART_LOOP}", NAME]
    if sidecar.spec.texts("command") not in ([], command, ["sh", "-c", RESTART_LOOP, NAME]):
        raise sidecar.spec.error("command", "the Secret needs another command: remove this key")
    sidecar.spec.set("command", command)
    sidecar.mount_folder("tmp", str(POD_SECRET_DIR), POD_SECRET_DIR.name)
    for file, name in variables.items():
        sidecar.set_secret_variable(name, plan.secret, file)


def _connect(values: Values, release: Release, sidecar: SidecarContainer, plan: ChartPlan) -> None:
    has_tls = values.is_on("global.tls.enabled")
    if has_tls and values.is_on("global.secretsBackend.vault.enabled"):
        raise values.error(
            "global.secretsBackend.vault.enabled",
            "expected false with TLS, because the sidecar needs the CA's certificate in a Secret",
        )
    sidecar.add_flag("node", "https://localhost:8501" if has_tls else "http://127.0.0.1:8500")
    if has_tls:
        sidecar.mount("consul-ca-cert", _CA_DIR)
        sidecar.set_variable("CONSUL_CACERT", f"{_CA_DIR}/tls.crt")
    if release.server_name:
        sidecar.set_variable("CONSUL_TLS_SERVER_NAME", release.server_name)
    secret = f"{plan.secret}-token"
    sidecar.set_secret_variable(_TOKEN, secret, "token")
    if not values.is_on("global.acls.manageSystemACLs"):
        plan.notes.append("If the cluster has no ACLs, skip step 1.")
    plan.access += (
        f"consul acl policy create -name {NAME} -rules {_policy(release)}",
        f"consul acl token create -policy-name {NAME} -description {NAME} | sed -n 's/^SecretID: *//p' | "
        f"kubectl create secret generic {secret} --namespace {plan.namespace} --from-file=token=/dev/stdin",
    )


def _policy(release: Release) -> str:
    return shlex.quote(f"@{release.folder / POLICY_FILE}")
