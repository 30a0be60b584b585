"""Asks Vault or OpenBao for its members. Only the active server can report them."""

from typing import Final

from msgspec import Struct
from msgspec.json import Decoder

from raft_exporter.cli.first_look.autopilot_state import NO_LEADER, AutopilotState, ListedServer
from raft_exporter.cluster.evidence import Server
from raft_exporter.cluster.names import short_names
from raft_exporter.sources.node_api.adapter import decode, successful
from raft_exporter.sources.node_api.client import Api
from raft_exporter.sources.node_api.vault_answers import AUTOPILOT, finds_no_active
from raft_exporter.sources.raft_stats import Id, parse_go_duration


class _Server(Struct, frozen=True):
    id: Id
    address: str = ""
    status: str = ""
    healthy: bool | None = None
    last_contact: str = ""
    last_index: int | None = None
    version: str | None = None


class _State(Struct, frozen=True):
    servers: dict[str, _Server]
    failure_tolerance: int | None = None


class _Answer(Struct, frozen=True):
    data: _State | None


_ANSWER: Final = Decoder(_Answer)


async def read_autopilot(api: Api) -> AutopilotState:
    """Return the autopilot state. NodeError if the request fails."""
    answer = await api.get(AUTOPILOT)
    if finds_no_active(answer):
        return AutopilotState(fault=NO_LEADER)
    state = decode(AUTOPILOT, successful(AUTOPILOT, answer), _ANSWER).data
    if state is None or not state.servers:
        return AutopilotState(fault="the autopilot is turned off, or is still starting")
    servers = state.servers.values()
    names = short_names([Server(each.id, each.address) for each in servers], (), {})
    members = [
        ListedServer(
            names[each.id],
            each.status or "unknown",
            each.address,
            each.healthy,
            parse_go_duration(each.last_contact),
            each.last_index,
            each.version,
        )
        for each in servers
    ]
    return AutopilotState(members, state.failure_tolerance)
