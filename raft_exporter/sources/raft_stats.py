"""Parser for ``raft.Raft.Stats()``, the statistics of hashicorp/raft in text form.

The observer and the APIs of Consul, Nomad and rqlite all deliver these statistics.
"""

import re
from typing import Annotated, Final, TypeAlias

from msgspec import Meta, Struct

from raft_exporter.cluster.evidence import Configuration, NodeStatus, Role, Server, Suffrage

MAX_SERVERS: Final = 256
"""The maximum number of servers in a configuration. Each server adds Prometheus series."""

ROLES: Final = {
    "Follower": Role.FOLLOWER,
    "Candidate": Role.CANDIDATE,
    "Leader": Role.LEADER,
    "Shutdown": Role.SHUTDOWN,
}
"""The names of ``raft.RaftState``."""
SUFFRAGES: Final = {"Voter": Suffrage.VOTER, "Nonvoter": Suffrage.NONVOTER, "Staging": Suffrage.STAGING}
"""The names of ``raft.ServerSuffrage``."""

_PART: Final = r"([0-9]+(?:\.[0-9]+)?)(ns|us|µs|ms|s|m|h)"
_GO_DURATION: Final = re.compile(_PART)
_GO_UNITS: Final = {"ns": 1e-9, "us": 1e-6, "µs": 1e-6, "ms": 1e-3, "s": 1.0, "m": 60.0, "h": 3600.0}
_NO_CONTACT: Final = {"never", "0"}
"""The values of ``last_contact`` that are not a time: there was no contact yet, or the node leads."""
_SERVER: Final = re.compile(r"\{Suffrage:([A-Za-z]+) ID:(\S{1,256}) Address:(\S{0,256})\}(?: |$)")

_TEXT: Final = r"\A[^\x00-\x1f\x7f-\x9f\u2028\u2029\ud800-\udfff]*\Z"
"""The pattern of a text without control characters. Ids and addresses appear in logs and terminals."""

Id: TypeAlias = Annotated[str, Meta(min_length=1, max_length=256, pattern=_TEXT)]
RaftAddress: TypeAlias = Annotated[str, Meta(max_length=256, pattern=_TEXT)]
"""A Raft address. It stands in for an unknown id, so it has the same maximum length as an id."""
GoDuration: TypeAlias = Annotated[str, Meta(max_length=40, pattern=rf"\A(?:{_PART})+\Z")]
Count: TypeAlias = Annotated[int, Meta(ge=0, le=2**63 - 1)] | Annotated[str, Meta(pattern=r"\A[0-9]{1,19}\Z")]
"""A number or its digits. ``Stats()`` returns strings, but some services convert them to numbers."""
LastContact: TypeAlias = (
    Annotated[int, Meta(ge=0, le=0)]
    | Annotated[str, Meta(max_length=40, pattern=rf"\A(?:never|0|(?:{_PART})+)\Z")]
)


def parse_go_duration(text: str) -> float | None:
    """Parse a Go duration such as ``1m2.3s``. Return seconds, or None if it is not valid."""
    total, end = 0.0, 0
    for part in _GO_DURATION.finditer(text[:40]):
        if part.start() != end:
            break
        total += float(part[1]) * _GO_UNITS[part[2]]
        end = part.end()
    return total if end and end == len(text) else None


def has_contact(text: str) -> bool:
    """Return whether the ``last_contact`` of the Raft statistics is a duration.

    It is not if the node leads ("0"), or has not had contact with a leader yet ("never").
    """
    return text not in _NO_CONTACT


class RaftStats(Struct, frozen=True):
    """The result of ``raft.Raft.Stats()``. A missing value is None."""

    state: str
    term: Count | None = None
    last_log_index: Count | None = None
    commit_index: Count | None = None
    applied_index: Count | None = None
    last_snapshot_index: Count | None = None
    fsm_pending: Count | None = None
    protocol_version: Count | None = None
    last_contact: LastContact | None = None
    latest_configuration: str = ""
    latest_configuration_index: Count | None = None

    def status(self, leader_id: str | None, leader_address: str) -> NodeStatus:
        """Return the state of the node as evidence."""
        contact = str(self.last_contact or 0)
        return NodeStatus(
            role=ROLES.get(self.state, Role.UNKNOWN),
            term=number(self.term),
            last_log_index=number(self.last_log_index),
            commit_index=number(self.commit_index),
            applied_index=number(self.applied_index),
            snapshot_index=number(self.last_snapshot_index),
            fsm_pending=number(self.fsm_pending),
            protocol_version=number(self.protocol_version),
            leader_id=leader_id,
            leader_address=leader_address,
            last_contact=parse_go_duration(contact) if has_contact(contact) else None,
            heartbeats=False,
        )

    def configuration(self) -> Configuration | None:
        """Return the configuration, or None if ``latest_configuration`` is not valid."""
        servers = parse_servers(self.latest_configuration)
        # An index of 0 means unknown, because hashicorp/raft up to 1.7.3 always returns 0.
        index = number(self.latest_configuration_index) or None
        return None if servers is None else Configuration(servers, index=index)


def parse_servers(text: str) -> tuple[Server, ...] | None:
    """Parse ``latest_configuration``, which Go printed with ``%+v``.

    Return None if it is not valid. An id with spaces is not valid, since it is ambiguous.
    """
    if not (text.startswith("[") and text.endswith("]")):
        return None
    servers, end, inner = list[Server](), 0, text[1:-1]
    for part in _SERVER.finditer(inner):
        suffrage = SUFFRAGES.get(part[1])
        if part.start() != end or suffrage is None:
            return None
        servers.append(Server(part[2], part[3], suffrage))
        end = part.end()
    whole = end == len(inner) and not inner.endswith(" ")
    return tuple(servers) if whole and is_configuration(servers) else None


def number(count: Count | None) -> int | None:
    """Return a count as an integer."""
    return None if count is None else int(count)


def is_configuration(servers: list[Server]) -> bool:
    """Return whether these servers are a valid Raft configuration.

    There must not be too many, each id must occur once, and no id or address may have control characters.
    """
    return (
        len(servers) <= MAX_SERVERS
        and len({server.id for server in servers}) == len(servers)
        and all(re.match(_TEXT, server.id + server.address) for server in servers)
    )
