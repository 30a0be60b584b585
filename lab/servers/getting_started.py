"""The files of a sidecar after docs/getting-started.md: those that ``raft-exporter setup`` writes."""

import secrets

from lab.network import SIDECAR_PORT
from raft_exporter.cli.host_setup.files import CA, NODE_TOKEN, OWN_SECRETS, TLS_FILES
from raft_exporter.cli.host_setup.sidecar_config import configuration_text

TOKEN_FILE = NODE_TOKEN


def configuration_for(server):
    """Return the text of raft-exporter.yml. It names the token and the TLS files relative to itself."""
    return configuration_text(
        cluster="prod",
        url=f"https://{server.local}:{server.api_port}",
        server_name=None,
        data_dir="" if server.reports_data_dir else str(server.data),
        port=SIDECAR_PORT,
        database=server.store / "raft-exporter.db",
        files=[NODE_TOKEN, *(TLS_FILES if server.requires_client_certificate else [CA])],
    )


def write_secrets(directory):
    """Create the files that have random text."""
    for name in OWN_SECRETS:
        (directory / name).touch(mode=0o600)
        (directory / name).write_text(secrets.token_hex(32))
