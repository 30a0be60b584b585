"""Asks a server with the token and the TLS settings of the shell. It sends only GET requests."""

from __future__ import annotations

import asyncio
import ipaddress
import os
import re
from contextlib import suppress
from typing import Final
from urllib.parse import urlsplit

import aiohttp

from raft_exporter.cli.first_look.account import Account, of_agent, of_vault
from raft_exporter.cli.host_setup.shell import address_variables, shell_context, stored_token
from raft_exporter.cli.host_setup.systems import SERVER_SYSTEMS, ServerSystem
from raft_exporter.runtime.errors import ClientError, NodeError
from raft_exporter.runtime.secret import Secret
from raft_exporter.sources.node_api.client import Api
from raft_exporter.sources.node_api.environment import Variables
from raft_exporter.sources.node_api.registry import detect_system
from raft_exporter.sources.node_api.vault_answers import ask_health, ask_seal_status

_TIMEOUT: Final = 7.0
"""Seconds for all requests. With the start on a busy host, the command then ends within ten."""
_SETTINGS: Final = {
    "ca_file": "CACERT",
    "server_name": "TLS_SERVER_NAME",
    "cert_file": "CLIENT_CERT",
    "key_file": "CLIENT_KEY",
}
_PERMISSIONS: Final = {"consul": "operator:read", "nomad": "operator:read"}
_OF_VAULT: Final = "read on sys/storage/raft/autopilot/state"


async def look_at(url: str) -> tuple[ServerSystem, Account]:
    """Return the system and its account. ClientError with the remedy if it can't be asked."""
    likely, deadline = _likely_system(url), asyncio.get_running_loop().time() + _TIMEOUT
    context = shell_context(likely) if url.startswith("https:") else None
    async with aiohttp.ClientSession() as session:

        def api(headers: dict[str, str]) -> Api:
            return Api(session, url, _TIMEOUT, headers=headers, tls=likely.variables[0].tls, context=context)

        try:
            async with asyncio.timeout_at(deadline):
                system, storage = await _identify(api({}))
        except (NodeError, TimeoutError) as error:
            raise ClientError(f"{url}: {_with_remedy(error, likely)}") from error
        token = token_for(system, url)
        ask = of_agent if system.name in _PERMISSIONS else of_vault
        try:
            async with asyncio.timeout_at(deadline):
                account = await ask(api({system.token_header: token.reveal()} if token else {}))
        except (NodeError, TimeoutError) as error:
            if isinstance(error, NodeError) and error.reason == "permission" and storage == "raft":
                raise ClientError(f"{url}: {_needs_token(system, was_sent=bool(token))}") from error
            account = Account(why_unknown=_with_remedy(error, system))
    if storage != "raft" and not account.members:  # with members, its ha_storage is Raft
        raise ClientError(
            f"{url}: this {system.title} uses the storage {storage!r}, not Raft. Try raft-exporter demo"
        )
    return system, account


def _likely_system(url: str) -> ServerSystem:
    """Return the system whose TLS settings apply: that of the address, of the port, or with a CA."""

    def fit(system: ServerSystem) -> tuple[bool, ...]:
        names = system.variables[0]
        return (
            names.url == url,
            urlsplit(url).port in system.api_ports,
            bool(names.tls.ca_file or names.ca_path),
        )

    return max((SERVER_SYSTEMS["vault"], *SERVER_SYSTEMS.values()), key=fit)


async def _identify(api: Api) -> tuple[ServerSystem, str]:
    """Return the system and the type of its storage."""
    kind = await detect_system(api)
    if kind == "vault":
        return SERVER_SYSTEMS[(await ask_health(api)).product], (await ask_seal_status(api)).storage_type
    if kind not in SERVER_SYSTEMS:
        raise NodeError("malformed", kind)
    return SERVER_SYSTEMS[kind], "raft"


def token_for(system: ServerSystem, url: str) -> Secret | None:
    """A token goes only to the address in its own variable, or to loopback if that is not set."""
    if with_token := [names for names in system.variables if names.secret]:
        return next((names.secret for names in with_token if _is_address_of(names, url)), None)
    stored = stored_token(system) if _is_address_of(address_variables(system), url) else None
    return stored.token if stored else None


def _is_address_of(names: Variables, url: str) -> bool:
    return names.url == url if os.environ.get(names.address) else _is_loopback(url)


def _is_loopback(url: str) -> bool:
    host = urlsplit(url).hostname or ""
    with suppress(ValueError):
        return ipaddress.ip_address(host).is_loopback
    return host == "localhost"


def _needs_token(system: ServerSystem, *, was_sent: bool) -> str:
    names, permission = system.variables[0], _PERMISSIONS.get(system.name, _OF_VAULT)
    if was_sent:
        return f"the server rejects the token. Set {names.token} to one with {permission}"
    return f"it needs a token with {permission}. Set {names.token}, and set {names.address} to this URL"


def _with_remedy(error: NodeError | TimeoutError, system: ServerSystem) -> str:
    """The client names the keys of a sidecar's configuration. Here, variables take their place."""
    if isinstance(error, TimeoutError):
        return f"no answer within {_TIMEOUT:g} s"
    texts = {
        "sealed": "the server is sealed. Unseal it, or ask another one",
        "redirect": "the server redirects to another one. Ask the active server",
        "malformed": "expected an answer of Vault, OpenBao, Consul or Nomad",
    }
    keys, prefix = rf"(?:node\.api\.tls\.)?({'|'.join(_SETTINGS)})", system.variables[0].prefix
    without_path = re.sub(r"^/\S+: ", "", str(error))
    return texts.get(error.reason) or re.sub(keys, lambda key: prefix + _SETTINGS[key[1]], without_path)
