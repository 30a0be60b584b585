"""Asks a server with the token and the TLS settings of the shell. It sends only GET requests."""

import asyncio
import os
import re
import ssl
from pathlib import Path
from typing import Final, NamedTuple
from urllib.parse import urlsplit

import aiohttp
from msgspec.structs import replace

from raft_exporter.cli.first_look import agent_autopilot, vault_autopilot
from raft_exporter.cli.first_look.autopilot_state import AutopilotState
from raft_exporter.cli.first_look.ignored_settings import ignored_settings
from raft_exporter.cli.first_look.shell_token import needs_token, token_for
from raft_exporter.cli.host_setup.files import CA, read_pem
from raft_exporter.cli.host_setup.shell import tls_files
from raft_exporter.cli.host_setup.systems import SERVER_SYSTEMS, ServerSystem
from raft_exporter.config.schema import TlsConfig
from raft_exporter.runtime.errors import ClientError, NodeError
from raft_exporter.sources.node_api.client import Api
from raft_exporter.sources.node_api.registry import detect_system
from raft_exporter.sources.node_api.vault_answers import SEAL_STATUS, ask_health, ask_seal_status
from raft_exporter.sources.tls import tls_context

_TIMEOUT: Final = 6.0
"""Seconds for all requests together, up to and including the request to the autopilot."""
_MEMBERS_TIMEOUT: Final = 2.0
"""Further seconds to list the members if the autopilot does not answer.

The command then still ends within ten seconds.
"""
_AGENTS: Final = {"consul", "nomad"}
_FROM_BALANCER: Final = {502, 503, 504}
"""The HTTP statuses with which a load balancer answers if it has no healthy server, or gets no answer."""
_SETTINGS: Final = {
    "ca_file": "CACERT",
    "server_name": "TLS_SERVER_NAME",
    "cert_file": "CLIENT_CERT",
    "key_file": "CLIENT_KEY",
}


class Look(NamedTuple):
    """What ``status --node`` has learned from the server at a URL: its system, and the autopilot state.

    ``region`` is the Nomad region that was requested, or empty.
    """

    system: ServerSystem
    region: str
    autopilot: AutopilotState


async def look_at(url: str, flags: TlsConfig) -> Look:
    """Ask the server at a URL. ClientError with the remedy if it can't be asked.

    ``flags`` has the TLS files from the command line. They take precedence over those of the shell.
    """
    likely, deadline = _likely_system(url), asyncio.get_running_loop().time() + _TIMEOUT
    tls = _with_flags(likely.variables[0].tls, flags)
    context = _context(likely, tls) if url.startswith("https:") else None
    async with aiohttp.ClientSession() as session:

        def api(headers: dict[str, str]) -> Api:
            return Api(session, url, _TIMEOUT, headers=headers, tls=tls, context=context)

        try:
            async with asyncio.timeout_at(deadline):
                system, storage = await _identify(api({}))
        except (NodeError, TimeoutError) as error:
            raise _failure(url, likely, _with_remedy(error, likely, flags)) from error
        token = token_for(system, url)
        with_token = api({system.token_header: token.reveal()} if token else {})
        region = os.environ.get("NOMAD_REGION", "") if system.name == "nomad" else ""
        try:
            async with asyncio.timeout_at(deadline):
                autopilot = await _read_autopilot(with_token, system, region)
        except (NodeError, TimeoutError) as error:
            if isinstance(error, NodeError) and error.reason == "permission" and storage == "raft":
                raise _failure(url, system, needs_token(system, was_sent=bool(token))) from error
            autopilot = AutopilotState(fault=_with_remedy(error, system, flags))
        if autopilot.fault and system.name in _AGENTS:
            members = await agent_autopilot.configured_members(with_token.patient(_MEMBERS_TIMEOUT), region)
            autopilot = autopilot._replace(members=members)
    # A server with a different storage can still use Raft as its ``ha_storage``, and then has members. So
    # report the wrong storage only if no members were found.
    if storage != "raft" and not autopilot.members:
        raise ClientError(
            f"{url}: this {system.title} uses the storage {storage!r}, not Raft. Try raft-exporter demo"
        )
    return Look(system, region, autopilot)


def _likely_system(url: str) -> ServerSystem:
    """Guess which system runs at ``url``, before any request is sent.

    The guess decides which environment variables supply the TLS settings, such as VAULT_CACERT or
    CONSUL_CACERT. These clues count, the strongest first:

    - The system's address variable, such as VAULT_ADDR, is set to ``url``.
    - The port of ``url`` is one of the system's usual API ports.
    - The system's variables name a CA.

    Without any clue, the guess is Vault.
    """

    def fit(system: ServerSystem) -> tuple[bool, ...]:
        names = system.variables[0]
        return (
            names.url == url,
            urlsplit(url).port in system.api_ports,
            bool(names.tls.ca_file or names.ca_path),
        )

    return max((SERVER_SYSTEMS["vault"], *SERVER_SYSTEMS.values()), key=fit)


def _with_flags(tls: TlsConfig, flags: TlsConfig) -> TlsConfig:
    """Return the shell's TLS settings ``tls``, overridden by the command line's ``flags``.

    A certificate and its key belong together, so --cert-file also replaces the shell's key.
    """
    client = flags if flags.cert_file else tls
    return replace(
        tls, ca_file=flags.ca_file or tls.ca_file, cert_file=client.cert_file, key_file=client.key_file
    )


def _context(system: ServerSystem, tls: TlsConfig) -> ssl.SSLContext:
    """Read the CAs as ``setup`` does: from a file, or else from the directory that the shell names."""
    authorities = None
    if tls.ca_file:
        authorities = read_pem(CA, Path(tls.ca_file)).text
    elif system.variables[0].ca_path:
        authorities = tls_files(system)[CA].text
    return tls_context(replace(tls, ca_file=None), authorities)


async def _identify(api: Api) -> tuple[ServerSystem, str]:
    """Return the system and the type of its storage."""
    try:
        kind = await detect_system(api)
    except NodeError as error:
        if error.reason == "malformed" and (status := (await api.get(SEAL_STATUS)).status) in _FROM_BALANCER:
            raise NodeError(
                "status",
                f"status {status}, probably from a load balancer. The cluster may have no active server, "
                "and writes may be blocked. Ask a server directly",
            ) from error
        raise
    if kind == "vault":
        return SERVER_SYSTEMS[(await ask_health(api)).product], (await ask_seal_status(api)).storage_type
    if kind not in SERVER_SYSTEMS:
        raise NodeError("malformed", kind)
    return SERVER_SYSTEMS[kind], "raft"


async def _read_autopilot(api: Api, system: ServerSystem, region: str) -> AutopilotState:
    if system.name in _AGENTS:
        return await agent_autopilot.read_autopilot(api, region)
    return await vault_autopilot.read_autopilot(api)


def _failure(url: str, system: ServerSystem, reason: str) -> ClientError:
    return ClientError(". ".join(filter(None, (f"{url}: {reason}", ignored_settings(system, url)))))


def _with_remedy(error: NodeError | TimeoutError, system: ServerSystem, flags: TlsConfig) -> str:
    """Return the text for a failed request, in the terms of ``status --node``.

    The API client's errors name keys of a sidecar's configuration. This text names the flag or the variable
    instead.
    """
    if isinstance(error, TimeoutError):
        return f"no answer within {_TIMEOUT:g} s"
    texts = {
        "sealed": "the server is sealed. Unseal it, or ask another one",
        "redirect": "the server redirects to another one. Ask the active server",
        "malformed": "expected an answer of Vault, OpenBao, Consul or Nomad",
    }

    def setting(key: re.Match[str]) -> str:
        is_flag = getattr(flags, key[1]) is not None
        return f"--{key[1].replace('_', '-')}" if is_flag else system.variables[0].prefix + _SETTINGS[key[1]]

    keys = rf"(?:node\.api\.tls\.)?({'|'.join(_SETTINGS)})"
    return texts.get(error.reason) or re.sub(keys, setting, re.sub(r"^/\S+: ", "", str(error)))
