"""Finds the shell's settings that a system's own command uses, but that ``status --node`` ignores.

They explain why ``status --node`` can fail in a shell where ``vault status`` works. Only their names are
shown, because their values can be secrets.
"""

import os
import re
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Final
from urllib.parse import urlsplit
from urllib.request import proxy_bypass

from raft_exporter.cli.first_look.shell_token import is_loopback
from raft_exporter.cli.host_setup.systems import ServerSystem
from raft_exporter.cluster.names import listed

_OF_VAULT: Final = ("VAULT_PROXY_ADDR", "VAULT_HTTP_PROXY", "VAULT_CACERT_BYTES")
_VARIABLES: Final = {
    "consul": ("CONSUL_HTTP_AUTH",),
    "nomad": ("NOMAD_HTTP_AUTH",),
    "vault": _OF_VAULT,
    "openbao": ("BAO_PROXY_ADDR", "BAO_HTTP_PROXY", "BAO_CACERT_BYTES", *_OF_VAULT),
}
_TOKEN_HELPER: Final = re.compile(rb'^[\s{]*"?token_helper"?\s*[=:]\s*"[^"]', re.MULTILINE)
_MAX_BYTES: Final = 64 * 1024


def ignored_settings(system: ServerSystem, url: str) -> str:
    """Return a sentence that names the ignored settings for this system and URL. Empty without any."""
    names = [*_proxies(url), *filter(os.environ.get, _VARIABLES[system.name]), *_token_sources(system)]
    return f"status --node ignores {listed(names)}" if names else ""


def _proxies(url: str) -> list[str]:
    """Return the names of the proxy variables that a system's own command would use for this URL.

    Those commands use no proxy for loopback, or for a host in NO_PROXY.
    """
    parts = urlsplit(url)
    if is_loopback(url) or proxy_bypass(parts.netloc):
        return []
    name = f"{parts.scheme}_proxy"
    return [*filter(os.environ.get, (name.upper(), name))]


def _token_sources(system: ServerSystem) -> Iterator[str]:
    """Yield the sources of a token that the system's own command would use, and ``status --node`` does not.

    Consul prefers its token file to its variable. Vault and OpenBao prefer the variable to all other sources.
    """
    has_variable = any(names.secret for names in system.variables)
    if system.name == "consul" and has_variable and os.environ.get("CONSUL_HTTP_TOKEN_FILE"):
        yield "CONSUL_HTTP_TOKEN_FILE (unset CONSUL_HTTP_TOKEN to use it)"
    if system.name not in {"vault", "openbao"} or has_variable:
        return
    if system.name == "openbao" and os.environ.get("BAO_TOKEN_PATH"):
        yield "BAO_TOKEN_PATH"
    configured = (os.environ.get(f"{names.prefix}CONFIG_PATH") for names in system.variables)
    path = next(filter(None, configured), f"~/.{system.program}")
    if _has_token_helper(Path(os.path.expanduser(path))):
        yield f"the token_helper in {path}"


def _has_token_helper(path: Path) -> bool:
    with suppress(OSError):
        if path.is_file():
            with path.open("rb") as file:
                return bool(_TOKEN_HELPER.search(file.read(_MAX_BYTES)))
    return False
