"""Which servers the autopilot of a Consul or Nomad leader regards as healthy."""

from __future__ import annotations

from collections import deque
from contextlib import suppress
from http import HTTPStatus
from typing import Annotated, Final

from msgspec import Meta, Struct, field
from msgspec.json import Decoder

from raft_exporter.cluster.states import NEVER
from raft_exporter.runtime.errors import NodeError
from raft_exporter.sources.http import HttpAnswer
from raft_exporter.sources.node_api.adapter import OptionalHint, decode
from raft_exporter.sources.node_api.client import Api
from raft_exporter.sources.node_api.patient_request import PatientRequest
from raft_exporter.sources.raft_stats import MAX_SERVERS, Id

AUTOPILOT: Final = "/v1/operator/autopilot/health"

_INTERVAL: Final = 5.0
"""Seconds between two requests."""
_VALID: Final = 10.0
"""Seconds after a request for which its answer is used."""
_REFUSED_PAUSE: Final = 300.0
"""Seconds without a request after a refusal, because the server can log each one."""
_UNCHANGED: Final = 3
"""Answers with the same statistics of a server that show that the leader gets no new ones."""
_NEEDS: Final = OptionalHint("a token with operator:read shows which servers the leader regards as healthy")


class _Server(Struct, frozen=True, rename="pascal"):
    id: Id = field(name="ID")
    healthy: bool
    contact: Annotated[str, Meta(max_length=64)] | None = field(name="LastContact", default=None)
    """The time since its last heartbeat, to the nanosecond, as the server last reported it."""
    name: str | None = None
    address: str | None = None
    leader: bool | None = None
    voter: bool | None = None


class _Health(Struct, frozen=True, rename="pascal"):
    servers: Annotated[list[_Server], Meta(max_length=MAX_SERVERS)]
    failure_tolerance: int | None = None


AGENT_HEALTH: Final = Decoder(_Health)


def reports_unhealthy(answer: HttpAnswer) -> bool:
    """Return whether the status 429 of an answer means an unhealthy cluster, and not a rate limit."""
    return answer.status == HTTPStatus.TOO_MANY_REQUESTS and b'"FailureTolerance"' in answer.body


class AgentAutopilot:
    """Polls the autopilot in the background, so that a slow answer does not delay the node's status."""

    def __init__(self) -> None:
        self._request = PatientRequest(AUTOPILOT)
        self._health: tuple[tuple[str, bool], ...] = ()
        self._due = self._valid_until = NEVER
        self._contacts: deque[dict[str, str]] = deque(maxlen=_UNCHANGED)
        self.hint = ""
        """The permission that the token lacks, or an empty text."""

    def poll(self, api: Api, now: float, *, leads: bool) -> tuple[tuple[str, bool], ...]:
        """Send a request if one is due. Return the health of each server by id, from a recent answer."""
        if received := self._request.late(now):
            answer, age = received
            self._read(answer, sent_at=now - age)
        if not leads:
            self._health = ()
            self._contacts.clear()
        elif now >= self._due:
            self._due = now + _INTERVAL
            self._request.send(api, now)
        return self._health if now < self._valid_until else ()

    def unreached(self, now: float) -> tuple[str, ...]:
        """Return the followers whose statistics have stopped changing, unless that is true for all.

        While gossip reaches such a server, the autopilot judges it by its last statistics.
        """
        if len(self._contacts) < _UNCHANGED or not self._health or now >= self._valid_until:
            return ()
        last = self._contacts[-1]
        same = sorted(peer for peer in last if all(each.get(peer) == last[peer] for each in self._contacts))
        return tuple(same) if len(same) < len(last) else ()

    def _read(self, answer: HttpAnswer, sent_at: float) -> None:
        self._health, self._valid_until, self.hint = (), sent_at + _VALID, ""
        if answer.status == HTTPStatus.FORBIDDEN:
            self._due, self.hint = sent_at + _REFUSED_PAUSE, _NEEDS
        elif answer.status == HTTPStatus.OK or reports_unhealthy(answer):
            with suppress(NodeError):
                servers = decode(AUTOPILOT, answer, AGENT_HEALTH).servers
                self._health = tuple(sorted((server.id, server.healthy) for server in servers))
                contacts = ((server.id, server.contact or "0s") for server in servers)
                self._contacts.append({peer: contact for peer, contact in contacts if contact != "0s"})
