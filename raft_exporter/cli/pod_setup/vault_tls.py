"""Lets the sidecar verify the API of Vault or OpenBao, without access to the server's key."""

from collections.abc import Iterator
from pathlib import PurePosixPath
from typing import Any, Final

from raft_exporter.cli.pod_setup.container import SidecarContainer
from raft_exporter.cli.pod_setup.release import ChartPlan, Release
from raft_exporter.cli.pod_setup.server_config import ServerConfig
from raft_exporter.cli.pod_setup.values import Values
from raft_exporter.config.secret_dir import CA_FILE, CERT_FILE, KEY_FILE

_CA_VOLUME: Final = "raft-exporter-ca"
_CA_DIR: Final = "/etc/raft-exporter/ca"
_CLIENT_VOLUME: Final = "raft-exporter-client"
_CLIENT_DIR: Final = "/etc/raft-exporter/client"
_NAME_KEYS: Final = {"secret": "secretName", "configMap": "name"}
"""The kinds of volumes of which a single key can be mounted, and the field that names their source."""


def add_ca(
    values: Values, config: ServerConfig, release: Release, sidecar: SidecarContainer, prefix: str
) -> None:
    """Mount only the CA's certificate. ``prefix`` begins the names of the variables, such as ``VAULT``."""
    if release.server_ca:
        source = _one_key("secret", *release.server_ca)
    else:
        paths = (
            _variable(values, prefix, "CACERT"),
            *config.values("storage", "leader_ca_cert_file"),
            *config.values("listener", "tls_client_ca_file"),
        )
        without_key = (path for path in paths if path not in config.values("listener", "tls_key_file"))
        found = (each for path in without_key for each in _sources(values, release, PurePosixPath(path)))
        source = next(found, {})
    if not source:
        raise values.error(
            f"server.extraEnvironmentVars.{prefix}_CACERT",
            "expected the path of the CA's certificate in a mounted Secret or ConfigMap. Set it, or add "
            "--server-ca SECRET/KEY",
        )
    values.put("server.volumes", {"name": _CA_VOLUME} | source)
    sidecar.mount(_CA_VOLUME, _CA_DIR)
    sidecar.set_variable(f"{prefix}_CACERT", f"{_CA_DIR}/{CA_FILE}")


def server_name(values: Values, config: ServerConfig, prefix: str) -> str:
    """Return a name in the server's certificate, if the values have one that is the same in each pod."""
    names = _variable(values, prefix, "TLS_SERVER_NAME"), *config.values("storage", "leader_tls_servername")
    return next(
        (name for name in names if name and not any(part in name for part in ("$", "{{", "HOSTNAME"))), ""
    )


def add_client_certificate(values: Values, sidecar: SidecarContainer, plan: ChartPlan, prefix: str) -> None:
    """Mount a Secret that the user creates. The server's own certificate would give the sidecar its key."""
    secret = f"{plan.secret}-client"
    values.put("server.volumes", {"name": _CLIENT_VOLUME, "secret": {"secretName": secret, "optional": True}})
    sidecar.mount(_CLIENT_VOLUME, _CLIENT_DIR)
    sidecar.set_variable(f"{prefix}_CLIENT_CERT", f"{_CLIENT_DIR}/{CERT_FILE}")
    sidecar.set_variable(f"{prefix}_CLIENT_KEY", f"{_CLIENT_DIR}/{KEY_FILE}")
    plan.notes.append("The server requires a client certificate. Issue one for the sidecars: see step 1.")
    plan.access.append(
        f"kubectl create secret tls {secret} --namespace {plan.namespace} --cert client.crt --key client.key"
    )


def _variable(values: Values, prefix: str, name: str) -> str:
    """OpenBao also reads Vault's variables."""
    variables = "server.extraEnvironmentVars"
    return values.text(f"{variables}.{prefix}_{name}") or values.text(f"{variables}.VAULT_{name}")


def _sources(values: Values, release: Release, path: PurePosixPath) -> Iterator[dict[str, Any]]:
    """Yield a volume with only the file that the server's container has at ``path``."""
    for volume in values.mappings("server.extraVolumes"):
        folder = PurePosixPath(volume.text("path", f"/{release.chart}/userconfig"), volume.text("name"))
        if path.parent == folder and volume.text("type") in _NAME_KEYS:
            yield _one_key(volume.text("type"), volume.text("name"), path.name)
    for mount in values.mappings("server.volumeMounts"):
        mounted = values.named("server.volumes", mount.text("name"))
        if mounted is None or not path.is_relative_to(mount.text("mountPath")):
            continue
        file = str(PurePosixPath(mount.text("subPath"), path.relative_to(mount.text("mountPath"))))
        for kind, name in _NAME_KEYS.items():
            keys = {each.text("path"): each.text("key") for each in mounted.mappings(f"{kind}.items")}
            if mounted.text(f"{kind}.{name}") and (file in keys or not keys):
                yield _one_key(kind, mounted.text(f"{kind}.{name}"), keys.get(file, file))


def _one_key(kind: str, name: str, key: str) -> dict[str, Any]:
    """With ``optional``, a wrong name does not keep the server from starting."""
    return {kind: {_NAME_KEYS[kind]: name, "items": [{"key": key, "path": CA_FILE}], "optional": True}}
