"""Decides whether the shell's token may be sent to a URL, and explains what to set if a token is needed."""

import ipaddress
import os
from contextlib import suppress
from typing import Final
from urllib.parse import urlsplit

from raft_exporter.cli.host_setup.shell import address_variables, stored_token
from raft_exporter.cli.host_setup.systems import ServerSystem
from raft_exporter.runtime.secret import Secret
from raft_exporter.sources.node_api.environment import Variables

_PERMISSIONS: Final = {"consul": "operator:read", "nomad": "operator:read"}
_OF_VAULT: Final = "read on sys/storage/raft/autopilot/state"


def token_for(system: ServerSystem, url: str) -> Secret | None:
    """Return the shell's token if it may be sent to ``url``, or None.

    A token goes only to the address in the matching variable, such as VAULT_ADDR. If that variable is not
    set, it goes only to a loopback address.
    """
    if with_token := [names for names in system.variables if names.secret]:
        return next((names.secret for names in with_token if _is_address_of(names, url)), None)
    stored = stored_token(system) if _is_address_of(address_variables(system), url) else None
    return stored.token if stored else None


def needs_token(system: ServerSystem, *, was_sent: bool) -> str:
    """Return why the server has refused a request, and what to set."""
    names, permission = system.variables[0], _PERMISSIONS.get(system.name, _OF_VAULT)
    if was_sent:
        return f"the server rejects the token. Set {names.token} to one with {permission}"
    if withheld := next((each for each in system.variables if each.secret), None):
        return (
            f"it needs a token. {withheld.token} was not sent, because it goes only to {withheld.address}. "
            "Set that variable to this URL"
        )
    return f"it needs a token with {permission}. Set {names.token}, and set {names.address} to this URL"


def is_loopback(url: str) -> bool:
    """Return whether the host of a URL is localhost or a loopback address."""
    host = urlsplit(url).hostname or ""
    with suppress(ValueError):
        return ipaddress.ip_address(host).is_loopback
    return host == "localhost"


def _is_address_of(names: Variables, url: str) -> bool:
    return names.url == url if os.environ.get(names.address) else is_loopback(url)
