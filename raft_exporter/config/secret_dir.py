"""The folder of ``run --secret-dir``: the files that protect the port of a sidecar in a pod.

``setup-pods`` writes them into one Secret, which all pods of a cluster mount.
"""

from pathlib import Path
from typing import Final

from msgspec.structs import replace

from raft_exporter.config.schema import Config

POD_SECRET_DIR: Final = Path("/etc/raft-exporter-secret")
"""Where a pod has that folder. The commands in the pod find it there, and so need no option."""
SERVER_NAME: Final = "raft-exporter.invalid"
"""The name in the certificate of all pods, because their addresses change. No real host has it (RFC 2606)."""

CA_FILE: Final = "ca.crt"
CERT_FILE: Final = "tls.crt"
KEY_FILE: Final = "tls.key"
WEB_FILE: Final = "web-tls.yml"
WEB_TOKEN: Final = "web.token"  # noqa: S105 - the name of the file
SECRET: Final = "sidecars.secret"  # noqa: S105 - the name of the file
CONFIG_FILE: Final = "raft-exporter.yml"


def with_secret_dir(config: Config, folder: Path) -> Config:
    """Return the configuration with TLS, the password and signed reports, from the files in ``folder``.

    The sidecar does not start while one of the files is missing, so a missing Secret never opens its port.
    """
    folder, reports = folder.absolute(), config.reports
    return replace(
        config,
        web=replace(config.web, config_file=str(folder / WEB_FILE), token_file=str(folder / WEB_TOKEN)),
        reports=replace(
            reports,
            url=_with_tls(reports.url),
            sidecars=tuple(replace(each, url=_with_tls(each.url)) for each in reports.sidecars),
            token_file=str(folder / SECRET),
            tls=replace(reports.tls, ca_file=str(folder / CA_FILE), server_name=SERVER_NAME, verify=True),
        ),
    )


def _with_tls(url: str) -> str:
    return f"https://{url.partition('://')[2]}"
