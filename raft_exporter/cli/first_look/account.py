"""What the autopilot of a cluster reports about its members."""

from __future__ import annotations

from collections.abc import Sequence
from http import HTTPStatus
from typing import NamedTuple

from raft_exporter.runtime.errors import NodeError
from raft_exporter.sources.node_api import vault_answers
from raft_exporter.sources.node_api.adapter import decode
from raft_exporter.sources.node_api.agent_autopilot import AGENT_HEALTH, AUTOPILOT, reports_unhealthy
from raft_exporter.sources.node_api.client import Api
from raft_exporter.sources.node_api.hashicorp_agent import LEADER


class ListedServer(NamedTuple):
    """One member, in the words of the output."""

    name: str
    role: str
    autopilot: str
    address: str


class Account(NamedTuple):
    """Without members, ``why_unknown`` has the reason."""

    members: Sequence[ListedServer] = ()
    failure_tolerance: int | None = None
    why_unknown: str = "it lists no members"


_NO_LEADER = Account(why_unknown="the server reports that it has no leader")


async def of_vault(api: Api) -> Account:
    """Ask Vault or OpenBao. NodeError if that fails."""
    answer = await api.get(vault_answers.AUTOPILOT)
    if vault_answers.finds_no_active(answer):
        return _NO_LEADER
    state = vault_answers.autopilot_in(answer)
    if state is None:
        return Account(why_unknown="the autopilot is turned off, or is still starting")
    members = [
        ListedServer(each.id, each.status or "unknown", _health(healthy=each.healthy), each.address or "")
        for each in state.servers.values()
    ]
    return Account(sorted(members), state.failure_tolerance)


async def of_agent(api: Api) -> Account:
    """Ask Consul or Nomad. NodeError if that fails."""
    # Without a leader, the request for the autopilot takes up to eight seconds.
    if (await api.get(LEADER)).body.strip() == b'""':
        return _NO_LEADER
    answer = await api.get(AUTOPILOT)
    if answer.status != HTTPStatus.OK and not reports_unhealthy(answer):
        if b"No cluster leader" in answer.body:
            return _NO_LEADER
        reason = "permission" if answer.status == HTTPStatus.FORBIDDEN else "status"
        raise NodeError(reason, f"{AUTOPILOT}: status {answer.status}")
    state = decode(AUTOPILOT, answer, AGENT_HEALTH)
    roles = {True: "voter", False: "non-voter", None: "unknown"}
    members = [
        ListedServer(
            each.name or each.id,
            "leader" if each.leader else roles[each.voter],
            _health(healthy=each.healthy),
            each.address or "",
        )
        for each in state.servers
    ]
    return Account(sorted(members), state.failure_tolerance)


def _health(*, healthy: bool | None) -> str:
    return {True: "passing", False: "failing", None: "unknown"}[healthy]
