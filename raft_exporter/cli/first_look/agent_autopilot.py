"""Asks Consul or Nomad for its members.

The members come from the autopilot. If the cluster has no leader, they come from one server's Raft
configuration.
"""

import asyncio
from contextlib import suppress
from http import HTTPStatus
from typing import Final
from urllib.parse import urlencode

from msgspec import Struct, field
from msgspec.json import Decoder

from raft_exporter.cli.first_look.autopilot_state import NO_LEADER, AutopilotState, ListedServer
from raft_exporter.runtime.errors import NodeError
from raft_exporter.sources.node_api.adapter import decode, read, successful
from raft_exporter.sources.node_api.agent_autopilot import AUTOPILOT, reports_unhealthy
from raft_exporter.sources.node_api.client import Api
from raft_exporter.sources.node_api.hashicorp_agent import CONFIGURATION, LEADER, PEERS
from raft_exporter.sources.raft_stats import Id, parse_go_duration

_ROLES: Final = {True: "voter", False: "non-voter", None: "unknown"}
_NO_NAME: Final = "(unknown)"
"""The name that both systems report for a server that has left their gossip."""


class _Server(Struct, frozen=True, rename="pascal"):
    """A server in the autopilot's answer, or in the Raft configuration, which calls its name ``node``."""

    id: Id = field(name="ID")
    name: str = ""
    node: str = ""
    address: str = ""
    leader: bool | None = None
    voter: bool | None = None
    healthy: bool | None = None
    last_contact: str | None = None
    last_index: int | None = None
    version: str | None = None


class _Servers(Struct, frozen=True, rename="pascal"):
    servers: list[_Server] | None
    failure_tolerance: int | None = None


_SERVERS: Final = Decoder(_Servers)
_PEERS: Final[Decoder[list[Id] | None]] = Decoder(list[Id] | None)


async def read_autopilot(api: Api, region: str) -> AutopilotState:
    """Return the autopilot state. ``region`` is the Nomad region, or empty. NodeError if a request fails."""
    # Ask for the leader first: without one, the request to the autopilot takes up to eight seconds.
    if (await api.get(_in_region(LEADER, region))).body.strip() == b'""':
        return AutopilotState(fault=NO_LEADER)
    answer = await api.get(_in_region(AUTOPILOT, region))
    if answer.status == HTTPStatus.INTERNAL_SERVER_ERROR:
        if b"No cluster leader" in answer.body:
            return AutopilotState(fault=NO_LEADER)
        if b"No path to region" in answer.body:
            return AutopilotState(
                fault="the server knows no running server in the region that NOMAD_REGION names"
            )
        return AutopilotState(
            fault="the server answers with status 500, as it does when it can't reach the leader"
        )
    state = decode(
        AUTOPILOT, answer if reports_unhealthy(answer) else successful(AUTOPILOT, answer), _SERVERS
    )
    members = [
        ListedServer(
            each.name or each.id,
            "leader" if each.leader else _ROLES[each.voter],
            each.address,
            each.healthy,
            parse_go_duration(each.last_contact or ""),
            each.last_index,
            each.version,
        )
        for each in state.servers or ()
    ]
    return AutopilotState(
        members, state.failure_tolerance, "" if members else "the autopilot lists no members"
    )


async def configured_members(api: Api, region: str) -> list[ListedServer]:
    """Return the members in one server's own Raft configuration. Empty if the server does not report them.

    The request for the configuration needs a token, and a server without a leader may be unable to check that
    token. So the function also requests the plain list of addresses, which needs no permission, as a
    fallback.

    No member is marked as the leader, because the server keeps naming a leader after that leader has died.
    """
    named, addresses = await asyncio.gather(_with_names(api, region), _only_addresses(api, region))
    return named or addresses


async def _with_names(api: Api, region: str) -> list[ListedServer]:
    with suppress(NodeError):
        servers = (await read(api, _in_region(CONFIGURATION, region), _SERVERS)).servers or ()
        return [
            ListedServer(
                each.address if each.node in {"", _NO_NAME} else each.node, _ROLES[each.voter], each.address
            )
            for each in servers
        ]
    return []


async def _only_addresses(api: Api, region: str) -> list[ListedServer]:
    with suppress(NodeError):
        addresses = await read(api, _in_region(PEERS, region), _PEERS) or ()
        return [ListedServer(each, _ROLES[None], each) for each in addresses]
    return []


def _in_region(path: str, region: str) -> str:
    return f"{path}{'&' if '?' in path else '?'}{urlencode({'region': region})}" if region else path
