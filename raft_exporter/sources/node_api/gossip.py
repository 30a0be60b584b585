"""The gossip of Consul and Nomad: which servers an agent knows, and what they say about themselves."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from typing import Annotated, Final

from msgspec import Meta, Struct
from msgspec.json import Decoder

from raft_exporter.cluster.addresses import differ
from raft_exporter.cluster.evidence import Server, ServerOpinion, Suffrage
from raft_exporter.runtime.errors import NodeError
from raft_exporter.runtime.text import is_text
from raft_exporter.sources.node_api.adapter import EVERY, OPTIONAL_SHARE, OptionalHint, read
from raft_exporter.sources.node_api.client import Api
from raft_exporter.sources.raft_stats import MAX_SERVERS, Id, RaftAddress

MEMBERS: Final = "/v1/agent/members"

_HURRY: Final = 2
_PAUSE: Final = 300
"""Turns until the next request while a server has failed, and after a refused or useless answer."""
_MANY_CLIENTS: Final = 50
"""Consul before 1.14.9, 1.15.5 and 1.16.1 ignores the filter. An answer with more clients is costly."""
_ALIVE: Final = {1, "alive"}
_FAILED: Final = {4, "failed"}
"""Consul has numbers for the states, and Nomad words."""
_MAX_NAME: Final = 256
_Number = Annotated[str, Meta(pattern=r"\A[0-9]{0,5}\Z")]


class Tags(Struct, frozen=True):
    """What a member says about itself. A client of Consul has no ``port``."""

    id: Id | None = None
    port: _Number = ""
    region: str = ""
    build: str = ""
    expect: _Number = ""
    bootstrap: str = ""
    nonvoter: str = ""
    read_replica: str = ""
    ap_zone: str = ""
    """Its redundancy zone on Nomad. Only one server of a zone votes."""

    @property
    def promotes_all(self) -> bool:
        """Whether each server is meant to vote. Gossip may not show the zones and upgrades of Enterprise."""
        return bool(self.build) and "+ent" not in self.build and not self.ap_zone


class GossipMember(Struct, frozen=True, rename="pascal"):
    """A member of the gossip."""

    name: RaftAddress = ""
    addr: RaftAddress | None = None
    status: int | str = ""
    tags: Tags | None = None

    @property
    def raft_address(self) -> str:
        """The Raft address that it advertises, or an empty text."""
        tags = self.tags or Tags()
        host = self.addr  # the tag rpc_addr of Nomad is the address for its clients
        return f"{f'[{host}]' if ':' in host else host}:{tags.port}" if host and tags.port else ""


class _Wrapped(Struct, frozen=True, rename="pascal"):
    members: list[GossipMember]


_MEMBERS: Final[Decoder[list[GossipMember] | _Wrapped]] = Decoder(list[GossipMember] | _Wrapped)


class Gossip:
    """Asks an agent for the servers in its gossip, in each tenth turn. ``query`` omits the clients."""

    def __init__(self, query: str, permission: str) -> None:
        self._path, self._permission = MEMBERS + query, permission
        self._members: Sequence[GossipMember] = ()
        self._wait = 0
        self.hint = ""
        """Why the agent does not report them, or an empty text."""

    async def update(self, api: Api) -> None:
        """Request the members if that is due. A failure only makes them unknown."""
        self._wait -= 1
        if self._wait > 0:
            return
        self._members, self._wait = (), EVERY
        try:
            async with asyncio.timeout(OPTIONAL_SHARE * api.timeout):
                found = await read(api, self._path, _MEMBERS)
        except TimeoutError:
            return
        except NodeError as error:
            if error.reason in {"permission", "too_large", "malformed", "not_found"}:
                self._wait = _PAUSE
                self.hint = self._needs if error.reason == "permission" else OptionalHint(error)
            return
        members = found.members if isinstance(found, _Wrapped) else found
        self._members = [each for each in members if each.raft_address][:MAX_SERVERS]
        self.hint = "" if members else self._needs  # Consul omits what the token may not read
        self._wait = _HURRY if any(each.status in _FAILED for each in self._members) else EVERY
        if len(members) - len(self._members) > _MANY_CLIENTS:
            self._wait = _PAUSE

    @property
    def _needs(self) -> str:
        return OptionalHint(f"a token with {self._permission} shows failures of gossip, and a second cluster")

    def opinion(self, own: GossipMember, servers: Sequence[Server]) -> ServerOpinion:
        """Return what the gossip says about the cluster of ``own``, whose Raft has these ``servers``."""
        own_tags, known = (
            own.tags or Tags(),
            {each.id for each in servers} | {each.address for each in servers},
        )
        # The gossip of Nomad has the servers of all regions.
        near = [
            (each, each.tags) for each in self._members if each.tags and each.tags.region == own_tags.region
        ]
        has_standbys = not own_tags.promotes_all and any(
            each.suffrage is Suffrage.NONVOTER for each in servers
        )
        addresses = {each.id: each.address for each in servers}
        return ServerOpinion(
            name=own.name if is_text(own.name, _MAX_NAME) else "",
            address=own.raft_address,
            expected_voters=None if has_standbys else int(own_tags.expect or 0) or None,
            future_voters=tuple(
                tags.id
                for _, tags in near
                if tags.id and own_tags.promotes_all and not (tags.nonvoter or tags.read_replica)
            ),
            moved=tuple(
                (tags.id, each.raft_address)
                for each, tags in ((own, own_tags), *near)
                if tags.id and (each is own or each.status in _ALIVE)
                if differ(each.raft_address, addresses.get(tags.id, ""))
            ),
            failed_in_gossip=tuple(tags.id for each, tags in near if tags.id and each.status in _FAILED),
            bootstrapped=tuple(
                each.name
                for each, tags in near
                if tags.bootstrap and each.status in _ALIVE and is_text(each.name, _MAX_NAME)
                if own_tags.bootstrap and known.isdisjoint((tags.id, each.raft_address))
            ),
        )
