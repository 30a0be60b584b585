"""Finds the API of the node on this host, if the sidecar's configuration has no URL for it."""

import asyncio
from collections.abc import Callable, Iterable, Sequence
from functools import partial
from typing import Final, NamedTuple

import aiohttp
from msgspec.structs import replace

from raft_exporter.cluster.evidence import Evidence, NodeIdentity
from raft_exporter.config.addresses import split_address
from raft_exporter.config.programs import PROGRAMS, with_defaults
from raft_exporter.config.schema import NodeConfig, TlsConfig
from raft_exporter.health.inputs.sidecar_status import SEALED_FAILURES
from raft_exporter.runtime.errors import NodeError
from raft_exporter.runtime.this_host import is_local_url
from raft_exporter.sources.node_api.adapter import Adapter
from raft_exporter.sources.node_api.client import Api, socket_of
from raft_exporter.sources.node_api.described import JsonAdapter
from raft_exporter.sources.node_api.hashicorp_agent import Agent
from raft_exporter.sources.node_api.registry import (
    NAMES,
    SYSTEMS,
    class_of,
    detect_system,
    headers_of,
    tls_of,
)
from raft_exporter.sources.tls import tls_context

_TIMEOUT: Final = 1.0
_NAME_MEMBERS: Final = [name for name, program in PROGRAMS.items() if program.names_members]
_ABSENT: Final = {"refused", "unreachable"}
"""The reasons for a failed request to a port on which nothing listens."""
NO_SERVER: Final = f"start {NAMES} on its usual port, or add --node URL"
"""What to do if nothing listens on any of the ports."""


class _Wanted(NamedTuple):
    """What is already known about the node. A server that contradicts this is another program on the host."""

    id: str | None
    raft_ports: frozenset[int]
    has_token: bool

    def allows(self, port: int) -> bool:
        """Return whether the node can have this Raft port."""
        return not self.raft_ports or port in self.raft_ports

    def mismatch(self, own: NodeIdentity | None, usual_port: int) -> str:
        """Return why a server with this identity is not the node, or an empty text."""
        address = split_address(own.address) if own else None
        port = address[1] if address else usual_port
        if not self.allows(port):
            return f"its Raft port {port} is not in node.raft or peers"
        # ``Finder`` does not send the token from ``node.api.token_file``. Without a token, Consul and Nomad
        # report the server's address in place of its id. The expected id is a real id if a token is
        # configured, so a difference from that address proves nothing.
        if own is None or self.id in {None, own.id} or (self.has_token and own.id == own.address):
            return ""
        return f"its id is {own.id}, but the configuration or the database has {self.id}"


class Finder:
    """Looks for a Raft server on this host.

    It tries the URLs in the environment variables of each system's CLI, then the systems' usual ports, then
    the programs in ``config/programs.yml``.
    """

    def __init__(self, session: Callable[[str], aiohttp.ClientSession]) -> None:
        self._session = session
        self.hint = ""
        """Why the last search could not use the servers that it found. Empty if it found none."""

    async def find(
        self, node: NodeConfig, stored_id: str | None, peers: Iterable[str] = ()
    ) -> NodeConfig | None:
        """Return the configuration with the API of the only server that can be this node, or None.

        ``stored_id`` is the id of the node whose state is stored, ``peers`` the configured Raft addresses.
        """
        addresses = filter(None, map(split_address, [node.raft] if node.raft else peers))
        ports = frozenset(port for _, port in addresses)
        wanted = _Wanted(node.id or stored_id, ports, node.api.token_file is not None)
        reasons: list[str] = []
        for urls in _candidate_urls(node):
            asked = await asyncio.gather(
                *(self._ask(node, url, system, wanted) for url, system in urls.items())
            )
            if found := [result for result in asked if isinstance(result, NodeConfig)]:
                return self._only(
                    found, "--node", (f"{config.api.kind} at {config.api.url}" for config in found)
                )
            reasons += (result for result in asked if isinstance(result, str) and result)
        if node.api.kind is None and (found := await self._find_programs(node, wanted)):
            return self._only(found, "--system", (f"{config.system}" for config in found))
        self.hint = next(iter(reasons), "")
        return None

    def _only(self, found: Sequence[NodeConfig], flag: str, names: Iterable[str]) -> NodeConfig | None:
        if len(found) > 1:
            self.hint = f"several servers are on this host: choose one with {flag} ({', '.join(names)})"
            return None
        self.hint = ""
        return found[0]

    async def _find_programs(self, node: NodeConfig, wanted: _Wanted) -> list[NodeConfig]:
        """Return the node's configuration for each program in ``config/programs.yml`` that runs this node.

        Only programs whose API lists the members are tried. A program matches if its API answers on this
        host, and the identity in the answer fits ``wanted``.
        """
        candidates = [with_defaults(replace(node, system=name)) for name in _NAME_MEMBERS]
        found = zip(candidates, await asyncio.gather(*map(self._identity_of, candidates)), strict=True)
        return [config for config, own in found if own and not wanted.mismatch(own, 0)]

    async def _identity_of(self, node: NodeConfig) -> NodeIdentity | None:
        """Return the node's identity from a program's API, if the answer has all fields that are expected.

        ``config/programs.yml`` describes those fields.
        """
        adapter = JsonAdapter(node)
        api = Api(self._session(""), node.api.url or "", _TIMEOUT, headers={}, tls=TlsConfig(), context=None)
        try:
            evidence = await adapter.ask(api)
        except NodeError:
            return None
        return None if adapter.hints else _identity(evidence)

    async def _ask(
        self, node: NodeConfig, url: str, system: type[Adapter], wanted: _Wanted
    ) -> NodeConfig | str:
        """Return the configuration for the server at a URL, or else why it can't be used.

        The reason is empty if nothing listens there, or if the node is known not to run this system.
        """
        if not is_local_url(url):
            return f"{url} is on another host: run the sidecar beside the server"
        tls = tls_of(replace(node.api, url=url))
        try:
            return await self._server_at(replace(node, api=replace(node.api, url=url, tls=tls)), wanted)
        except NodeError as error:
            if error.reason in _ABSENT:
                return ""
            if url.startswith("http:") and (error.reason == "tls" or tls != TlsConfig()):
                over_tls = await self._ask(node, url.replace("http:", "https:", 1), system, wanted)
                if error.reason == "tls" or isinstance(over_tls, NodeConfig):
                    return over_tls
            return f"{url}: {error}" if wanted.allows(system.raft_port) else ""

    async def _server_at(self, node: NodeConfig, wanted: _Wanted) -> NodeConfig:
        """Detect which system answers at ``node.api.url``, and return ``node`` with that ``api.kind``.

        NodeError if the server there is not a Raft server, or does not fit the ``wanted`` node.
        """
        url, tls = node.api.url or "", node.api.tls
        context = await asyncio.to_thread(tls_context, tls) if url.startswith("https:") else None
        connect = partial(Api, self._session(socket_of(url)), url, _TIMEOUT, tls=tls, context=context)
        kind = await detect_system(connect(headers={}))
        adapter, own = class_of(kind)(), None
        try:
            own = _identity(await adapter.ask(connect(headers=headers_of(kind, None))))
        except NodeError as error:
            if error.reason not in SEALED_FAILURES:
                raise
        if own is None and isinstance(adapter, Agent):
            raise NodeError("not_found", "it is a client agent, or a server that has not joined a cluster")
        if mismatch := wanted.mismatch(own, adapter.raft_port):
            raise NodeError("not_found", f"{mismatch}. To use it anyway, add --node {url}")
        return replace(node, api=replace(node.api, kind=kind))


def _candidate_urls(node: NodeConfig) -> list[dict[str, type[Adapter]]]:
    """Return groups of URLs with their systems, in the order in which they are tried."""
    systems = [system for system in SYSTEMS.values() if node.api.kind in {None, system.kind}]
    return [
        {variables.url: system for system in systems for variables in system.variables if variables.url},
        {f"http://127.0.0.1:{system.api_port}": system for system in systems},
        # The HTTPS ports are a separate group, so that a server that listens on both ports is not found
        # twice.
        {f"https://127.0.0.1:{system.https_port}": system for system in systems if system.https_port},
    ]


def _identity(evidence: Sequence[Evidence]) -> NodeIdentity | None:
    return next((item for item in evidence if isinstance(item, NodeIdentity)), None)
