"""Finds the node beside a sidecar that has no configured source."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence
from functools import partial
from typing import Final, NamedTuple
from urllib.parse import urlsplit

import aiohttp
from msgspec.structs import replace

from raft_exporter.cluster.evidence import Evidence, NodeIdentity
from raft_exporter.config.programs import PROGRAMS, with_defaults
from raft_exporter.config.schema import ApiKind, NodeConfig, TlsConfig
from raft_exporter.runtime.errors import NodeError
from raft_exporter.runtime.this_host import is_this_host
from raft_exporter.sources.node_api.client import Api, socket_of
from raft_exporter.sources.node_api.described import JsonAdapter
from raft_exporter.sources.node_api.hashicorp_agent import Agent
from raft_exporter.sources.node_api.registry import SYSTEMS, class_of, detect_system, headers_of, tls_of
from raft_exporter.sources.tls import tls_context

_TIMEOUT: Final = 1.0
_NAME_MEMBERS: Final = [name for name, program in PROGRAMS.items() if program.names_members]
_NOT_READY: Final = {"sealed", "not_initialized"}
"""The reasons for a failed request to a server that will run Raft later."""


class _Server(NamedTuple):
    """A Raft server on this host."""

    kind: ApiKind
    url: str
    tls: TlsConfig
    id: str | None


class Finder:
    """Looks for a Raft server on this host.

    The environment variables of the system's own tools name its URL. Without them, it is on the usual port.
    """

    def __init__(self, session: Callable[[str], aiohttp.ClientSession]) -> None:
        self._session = session
        self.hint = ""
        """Why the last search found nothing that can be used, if there is anything."""

    async def find(self, node: NodeConfig, stored_id: str | None) -> NodeConfig | None:
        """Return the configuration with the API of the only server, or None.

        ``stored_id`` is the id of the node whose state is stored. Another server is not this node.
        """
        systems = [each for each in SYSTEMS.values() if node.api.kind in {None, each.kind}]
        named = [each.url for system in systems for each in system.variables if each.url]
        usual = [f"http://127.0.0.1:{system.api_port}" for system in systems]
        secure = [url.replace("http:", "https:") for url in usual]
        # Last, because a server can listen on both of its ports.
        second = [f"https://127.0.0.1:{system.https_port}" for system in systems if system.https_port]
        tls = {url: tls_of(replace(node.api, url=url)) for url in named + usual + secure + second}
        self.hint = ""
        for urls in (named, usual + [url for url in secure if tls[url] != TlsConfig()], second):
            asked = await asyncio.gather(*(self._ask(url, tls[url]) for url in dict.fromkeys(urls)))
            found = [each for each in asked if each is not None and each.id in {stored_id or each.id, None}]
            if len(found) == 1:
                (server,), self.hint = found, ""
                api = replace(node.api, url=server.url, kind=server.kind, tls=server.tls)
                return replace(node, api=api)
            if found:
                listed = ", ".join(f"{each.kind} at {each.url}" for each in found)
                self.hint = f"several servers are on this host: choose one with --node ({listed})"
                return None
        return None if node.api.kind else await self._find_program(node, stored_id)

    async def _find_program(self, node: NodeConfig, stored_id: str | None) -> NodeConfig | None:
        """Return the configuration for the only described program that names its members and this node."""
        candidates = [with_defaults(replace(node, system=name)) for name in _NAME_MEMBERS]
        ids = await asyncio.gather(*map(self._id_of, candidates))
        found = [each for each, own in zip(candidates, ids, strict=True) if own and stored_id in {own, None}]
        if len(found) > 1:
            listed = ", ".join(f"{each.system}" for each in found)
            self.hint = f"several servers are on this host: choose one with --system ({listed})"
        return found[0] if len(found) == 1 else None

    async def _id_of(self, node: NodeConfig) -> str | None:
        """Return the id of the node, if the answer has all fields of the description."""
        adapter = JsonAdapter(node)
        api = Api(self._session(""), node.api.url or "", _TIMEOUT, headers={}, tls=TlsConfig(), context=None)
        try:
            evidence = await adapter.ask(api)
        except NodeError:
            return None
        return None if adapter.hints else _own_id(evidence)

    async def _ask(self, url: str, tls: TlsConfig) -> _Server | None:
        """Return the server at a URL. None if there is none, or if it is no member of a Raft cluster."""
        path = socket_of(url)
        if not path and not is_this_host(urlsplit(url).hostname or ""):
            self.hint = f"{url} is on another host: run the sidecar beside the server"
            return None
        try:
            context = await asyncio.to_thread(tls_context, tls) if url.startswith("https:") else None
            connect = partial(Api, self._session(path), url, _TIMEOUT, tls=tls, context=context)
            kind = await detect_system(connect(headers={}))
        except NodeError as error:
            if error.reason == "tls":
                self.hint = f"{url}: {error}"
            return None
        adapter = class_of(kind)()
        try:
            evidence = await adapter.ask(connect(headers=headers_of(kind, None)))
        except NodeError as error:
            return _Server(kind, url, tls, None) if error.reason in _NOT_READY else None
        own = _own_id(evidence)
        if own is None and isinstance(adapter, Agent):
            return None  # a client agent names the members, but is none
        return _Server(kind, url, tls, own)


def _own_id(evidence: Sequence[Evidence]) -> str | None:
    return next((each.id for each in evidence if isinstance(each, NodeIdentity)), None)
