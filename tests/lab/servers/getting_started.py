"""The sidecar configuration that the commands of docs/getting-started.md write."""

import re
import secrets
from pathlib import Path

from raft_exporter.runtime.errors import DemoError

TOKEN_FILE = "node.token"
_PAGE = Path(__file__).parents[3] / "docs" / "getting-started.md"


def configuration(system):
    """Return the text of raft-exporter.yml. It names the token and the TLS files relative to itself."""
    heading = "### Vault" if system == "openbao" else f"### {system.title()}"
    return _written_after("## 2. ") + _written_after(heading)


def configuration_for(server):
    """Return the same text with the directories, the API port and the certificate name of a server."""
    text = re.sub(r"127\.0\.0\.1:\d+", f"{server.local}:{server.api_port}", configuration(server.system))
    text = text.replace("/opt/vault/data", str(server.data))
    text = text.replace("SERVER_NAME", "127.0.0.1")
    return text.replace("/var/lib/raft-exporter", str(server.store))


def write_secrets(directory):
    """Create the files that the page fills with random text."""
    for name in re.findall(r"openssl rand -hex 32 > (\S+)", _PAGE.read_text()):
        (directory / name).touch(mode=0o600)
        (directory / name).write_text(secrets.token_hex(32))


def _written_after(heading):
    section = _PAGE.read_text().partition(f"\n{heading}")[2].partition("\n##")[0]
    command = re.search(r"cat >>? raft-exporter\.yml <<EOF\n(.*?\n)EOF\n", section, re.DOTALL)
    if command is None:
        raise DemoError(f'{_PAGE.name}: expected a command that writes raft-exporter.yml after "{heading}"')
    return command[1]
