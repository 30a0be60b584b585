"""The gossip of Consul and Nomad: which servers an agent knows, and what they say about themselves.

Gossip is separate from Raft. So it can show a server that has moved, or that has started a cluster of its
own. The agent's adapter turns it into a ``ServerOpinion``.
"""

import asyncio
from collections.abc import Iterable, Sequence
from typing import Annotated, Final

from msgspec import Meta, Struct
from msgspec.json import Decoder

from raft_exporter.cluster.addresses import differ
from raft_exporter.cluster.evidence import Server, ServerOpinion, Suffrage
from raft_exporter.runtime.errors import NodeError
from raft_exporter.runtime.text import is_text
from raft_exporter.sources.node_api.adapter import FULL_POLL_EVERY, OPTIONAL_SHARE, OptionalHint, read
from raft_exporter.sources.node_api.client import Api
from raft_exporter.sources.raft_stats import MAX_SERVERS, Id, RaftAddress

MEMBERS: Final = "/v1/agent/members"

_HURRY: Final = 2
"""The number of polls between two requests for the gossip members, while a server is listed as failed."""
_PAUSE: Final = 300
"""The number of polls to wait if the request for the gossip members is refused or its answer is unusable.

An answer is unusable if it is invalid or too large.
"""
_MANY_CLIENTS: Final = 50
"""An answer with more client agents than this is costly, and is requested only rarely.

The request asks for servers only, but Consul before 1.14.9, 1.15.5 and 1.16.1 ignores that filter.
"""
_ALIVE: Final = {1, "alive"}
_FAILED: Final = {4, "failed"}
"""The values for an alive and a failed member. Consul reports them as numbers, and Nomad as words."""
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
    """The server's redundancy zone on Nomad. Only one server of each zone votes."""

    @property
    def promotes_all(self) -> bool:
        """Whether the autopilot makes every server a voter.

        The Enterprise editions keep some servers as non-voters, for redundancy zones and upgrades. The gossip
        does not always show which servers these are.
        """
        return bool(self.build) and "+ent" not in self.build and not self.ap_zone


class GossipMember(Struct, frozen=True, rename="pascal"):
    """A member of the gossip."""

    name: RaftAddress = ""
    addr: RaftAddress | None = None
    port: Annotated[int, Meta(ge=0, le=65535)] = 0
    status: int | str = ""
    tags: Tags | None = None

    @property
    def known_tags(self) -> Tags:
        """The member's tags. All are empty if the agent reports none."""
        return self.tags or Tags()

    @property
    def raft_address(self) -> str:
        """The Raft address that the member advertises, or an empty text."""
        tags = self.known_tags
        host = self.addr  # not Nomad's tag rpc_addr, which is the address for its clients
        return f"{f'[{host}]' if ':' in host else host}:{tags.port}" if host and tags.port else ""


class _Wrapped(Struct, frozen=True, rename="pascal"):
    members: list[GossipMember]


_MEMBERS: Final[Decoder[list[GossipMember] | _Wrapped]] = Decoder(list[GossipMember] | _Wrapped)


class Gossip:
    """Asks an agent for the servers in its gossip, in every tenth poll.

    ``query`` filters out the client agents. ``permission`` is what the token needs, for the advice in
    ``doctor``.
    """

    def __init__(self, query: str, permission: str) -> None:
        self._path, self._permission = MEMBERS + query, permission
        self._members: Sequence[GossipMember] = ()
        self._ports: dict[str, int] = {}
        self._wait = 0
        self.hint = ""
        """Why the agent does not report its gossip members, or an empty text."""

    async def update(self, api: Api) -> None:
        """Request the members if that is due. If that fails, forget them, and raise no error."""
        self._wait -= 1
        if self._wait > 0:
            return
        self._members, self._wait = (), FULL_POLL_EVERY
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
        self._members = [member for member in members if member.raft_address][:MAX_SERVERS]
        self.hint = "" if members else self._needs  # Consul omits what the token may not read
        self._wait = _HURRY if any(member.status in _FAILED for member in self._members) else FULL_POLL_EVERY
        if len(members) - len(self._members) > _MANY_CLIENTS:
            self._wait = _PAUSE

    @property
    def _needs(self) -> str:
        return OptionalHint(f"a token with {self._permission} shows failures of gossip, and a second cluster")

    @property
    def names(self) -> dict[str, str]:
        """The name of each server, by id.

        A renamed server stays in the gossip as failed under its old name, so the name of an alive member
        wins.
        """
        alive_last = sorted(self._members, key=lambda member: member.status in _ALIVE)
        named = (member for member in alive_last if is_text(member.name, _MAX_NAME))
        return {member.known_tags.id: member.name for member in named if member.known_tags.id}

    def ports(self, own: GossipMember, servers: Sequence[Server]) -> dict[str, int]:
        """Return the gossip port of each of the ``servers``, by id.

        A server that the agent has never listed, as for a token without that permission, gets ``own``'s port.
        """
        listed = {each.known_tags.id: each.port for each in self._members if each.status in _ALIVE}
        self._ports = {
            server.id: listed.get(server.id) or self._ports.get(server.id, own.port) for server in servers
        }
        return self._ports

    def opinion(self, own: GossipMember, servers: Sequence[Server]) -> ServerOpinion:
        """Return what the gossip says about the servers of this cluster, such as which have failed or moved.

        ``own`` is this server's entry in the gossip, and ``servers`` are the members in its Raft
        configuration.
        """
        own_tags = own.known_tags
        # Keep only the servers of this server's region, because the gossip of Nomad has those of all regions.
        region = [member for member in self._members if member.known_tags.region == own_tags.region]
        alive = [member for member in region if member.status in _ALIVE]
        # A renamed server is in the gossip twice with the same id: as failed under its old name, and as alive
        # under its new one. So an id counts as failed only if no alive entry has it.
        failed = [
            peer
            for peer in _ids(each for each in region if each.status in _FAILED)
            if peer not in _ids(alive)
        ]
        return ServerOpinion(
            name=own.name if is_text(own.name, _MAX_NAME) else "",
            address=own.raft_address,
            expected_voters=_expected_voters(own_tags, servers),
            future_voters=_ids(filter(_may_vote, region)) if own_tags.promotes_all else (),
            moved=_moved([own, *alive], servers),
            failed_in_gossip=tuple(failed),
            absent_from_gossip=_absent([own, *region], servers) if region else (),
            bootstrapped=_bootstrapped(alive, servers) if own_tags.bootstrap else (),
        )


def _ids(members: Iterable[GossipMember]) -> tuple[str, ...]:
    return tuple(member.known_tags.id for member in members if member.known_tags.id)


def _absent(members: Iterable[GossipMember], servers: Sequence[Server]) -> tuple[str, ...]:
    """Return the ids of the Raft ``servers`` that match no gossip member, by id or by address."""
    in_gossip = {key for member in members for key in (member.known_tags.id, member.raft_address)}
    return tuple(server.id for server in servers if in_gossip.isdisjoint((server.id, server.address)))


def _may_vote(member: GossipMember) -> bool:
    return not (member.known_tags.nonvoter or member.known_tags.read_replica)


def _expected_voters(own_tags: Tags, servers: Sequence[Server]) -> int | None:
    """Return the expected number of voters, from the server's setting ``bootstrap_expect``.

    Return None if the setting is missing. Also return None if the cluster has non-voters that may be meant to
    stay non-voters, as with redundancy zones, because the setting may count them too.
    """
    has_nonvoters = any(server.suffrage is Suffrage.NONVOTER for server in servers)
    return None if has_nonvoters and not own_tags.promotes_all else int(own_tags.expect or 0) or None


def _moved(members: Iterable[GossipMember], servers: Sequence[Server]) -> tuple[tuple[str, str], ...]:
    """Return the id and the advertised address of the members that have a different address in Raft."""
    in_raft = {server.id: server.address for server in servers}
    advertised = ((member.known_tags.id, member.raft_address) for member in members)
    return tuple(
        (peer, address) for peer, address in advertised if peer and differ(address, in_raft.get(peer, ""))
    )


def _bootstrapped(members: Iterable[GossipMember], servers: Sequence[Server]) -> tuple[str, ...]:
    """Return the names of the members in bootstrap mode that are not in this Raft cluster."""
    in_raft = {server.id for server in servers} | {server.address for server in servers}
    return tuple(
        member.name
        for member in members
        if member.known_tags.bootstrap and is_text(member.name, _MAX_NAME)
        if in_raft.isdisjoint((member.known_tags.id, member.raft_address))
    )
