"""What the autopilot of a Consul or Nomad leader knows: which servers are healthy, and their log positions.

The autopilot asks each server for its statistics every 2 s. If a server does not answer, the autopilot
repeats the old statistics, and does not say so. But the statistics include the time since the last heartbeat,
to the nanosecond, so new statistics always differ from old ones. The sidecar therefore compares each answer
with the previous one.
"""

from contextlib import suppress
from http import HTTPStatus
from typing import Annotated, Final

from msgspec import Meta, Struct, field
from msgspec.json import Decoder

from raft_exporter.cluster.evidence import MemberLog
from raft_exporter.cluster.states import NEVER
from raft_exporter.runtime.errors import NodeError
from raft_exporter.sources.http import HttpAnswer
from raft_exporter.sources.node_api.adapter import OptionalHint, decode
from raft_exporter.sources.node_api.client import Api
from raft_exporter.sources.node_api.patient_request import PatientRequest
from raft_exporter.sources.raft_stats import MAX_SERVERS, Id

AUTOPILOT: Final = "/v1/operator/autopilot/health"

_INTERVAL: Final = 5.0
"""Seconds between two requests for the autopilot state."""
_LOGS_INTERVAL: Final = 2.0
"""Seconds between two requests to the autopilot while a member's own sidecar does not report its log."""
_VALID: Final = 10.0
"""Seconds for which an answer of the autopilot is used, counted from its request."""
_REFUSED_PAUSE: Final = 300.0
"""Seconds without a request to the autopilot after it has refused the token.

The server can log each refusal.
"""
_UNCHANGED: Final = 10.0
"""Seconds for which a server's statistics must stay the same to show that the leader gets no new ones."""
_NEEDS: Final = OptionalHint(
    "a token with operator:read shows which servers the leader regards as healthy, and the log position of "
    "a server whose sidecar can't read it"
)


class _Server(Struct, frozen=True, rename="pascal"):
    id: Id = field(name="ID")
    healthy: bool
    contact: Annotated[str, Meta(max_length=64)] | None = field(name="LastContact", default=None)
    """The time since the server last heard from the leader, to the nanosecond.

    The value comes from the last statistics that the autopilot has fetched from that server.
    """
    last_index: Annotated[int, Meta(ge=0, le=2**63 - 1)] | None = None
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
        self._contacts: dict[str, tuple[str, float]] = {}
        """Each follower's latest ``LastContact`` and the time at which that value first appeared, by id.

        The time is when the sidecar sent the first request that returned the value.
        """
        self._read_at = NEVER
        """When the request for the last valid answer was sent."""
        self._logs: list[tuple[str, int, float]] = []
        """The log positions that :meth:`new_logs` has not returned yet.

        Each has a follower's id, its last log index, and the earliest time at which the leader can have
        learned that index.
        """
        self.hint = ""
        """The permission that the token lacks, or an empty text."""

    def poll(
        self, api: Api, now: float, *, leads: bool, needs_logs: bool = False
    ) -> tuple[tuple[str, bool], ...]:
        """Send a request if one is due, and return each server's id and health from a recent answer.

        The request is sent only if the node ``leads``. It is sent more often if the sidecar ``needs_logs``:
        the autopilot is then the only source of some member's log position.
        """
        if received := self._request.late(now):
            answer, age = received
            self._read(answer, sent_at=now - age)
        if not leads:
            self._health, self._contacts, self._logs = (), {}, []
        elif now >= self._due:
            self._due = now + (_LOGS_INTERVAL if needs_logs else _INTERVAL)
            self._request.send(api, now)
        return self._health if now < self._valid_until else ()

    def unreached(self, now: float) -> tuple[str, ...]:
        """Return the followers whose statistics in the autopilot have not changed for 10 s.

        The autopilot can't fetch new statistics from such a follower. As long as gossip reaches the follower,
        the autopilot judges it by the old statistics, and may still call it healthy.

        Followers are returned only if the statistics of at least one other follower do change.
        """
        if not self._health or now >= self._valid_until:
            return ()
        same = sorted(peer for peer, (_, at) in self._contacts.items() if self._read_at - at >= _UNCHANGED)
        return tuple(same) if len(same) < len(self._contacts) else ()

    def new_logs(self, now: float) -> list[MemberLog]:
        """Return the followers' log positions that are new in the autopilot's answers since the last call.

        A position is new if the follower's statistics differ from those in the previous answer.
        """
        logs, self._logs = self._logs, []
        return [MemberLog(peer, index, now - at) for peer, index, at in logs]

    def _read(self, answer: HttpAnswer, sent_at: float) -> None:
        self._health, self._valid_until, self.hint = (), sent_at + _VALID, ""
        if answer.status == HTTPStatus.FORBIDDEN:
            self._due, self.hint = sent_at + _REFUSED_PAUSE, _NEEDS
        elif answer.status == HTTPStatus.OK or reports_unhealthy(answer):
            with suppress(NodeError):
                servers = decode(AUTOPILOT, answer, AGENT_HEALTH).servers
                self._health = tuple(sorted((server.id, server.healthy) for server in servers))
                self._compare(servers, sent_at)

    def _compare(self, servers: list[_Server], sent_at: float) -> None:
        """Find the followers whose statistics have changed since the previous answer.

        A server whose contact is 0 is skipped: it is the leader, or has reported no statistics.
        """
        before, self._contacts = self._contacts, {}
        for server in servers:
            if not server.contact or server.contact == "0s":
                continue
            contact, since = before.get(server.id, ("", NEVER))
            is_new = server.contact != contact
            self._contacts[server.id] = server.contact, sent_at if is_new else since
            if is_new and server.id in before and server.last_index is not None:
                self._logs.append((server.id, server.last_index, self._read_at))
        self._read_at = sent_at
