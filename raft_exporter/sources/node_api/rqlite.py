"""Adapter for rqlite. Its path ``/status`` reports everything, and needs the permission ``status``."""

from collections.abc import Sequence
from typing import Annotated, Final

from msgspec import Meta, Struct
from msgspec.json import Decoder

from raft_exporter.cluster.evidence import Evidence, NodeIdentity, Server, ServerOpinion
from raft_exporter.health.checks import needs
from raft_exporter.health.checks.leader import APPLY_STALLED
from raft_exporter.health.checks.members import FOLLOWER_LAGGING
from raft_exporter.runtime.errors import NodeError
from raft_exporter.runtime.secret import Secret
from raft_exporter.runtime.text import version_or_empty
from raft_exporter.sources.node_api.adapter import (
    FORWARDING,
    OF_TELEMETRY,
    OF_TIMERS,
    Adapter,
    Condition,
    OptionalHint,
    address_of,
    basic_authentication,
    configuration,
    id_at,
    parse_heartbeat_timeout,
    read,
)
from raft_exporter.sources.node_api.client import Api
from raft_exporter.sources.raft_stats import SUFFRAGES, GoDuration, Id, RaftAddress, RaftStats

STATUS: Final = "/status"
_NO_FORWARDING_TEST: Final = OptionalHint("the sidecar does not test whether a follower forwards requests")


class _Leader(Struct, frozen=True):
    node_id: RaftAddress = ""
    addr: RaftAddress = ""


class _Node(Struct, frozen=True):
    id: Id
    addr: RaftAddress
    suffrage: Annotated[str, Meta(pattern=r"\A(?i:Voter|Nonvoter|Staging)\Z")]


class _Store(Struct, frozen=True):
    """The part ``store`` of the status, with the fields that rqlite 7 to 10 share.

    The field ``open`` is left out, because some versions write an empty object there.
    """

    node_id: Id | None = None
    addr: RaftAddress = ""
    dir: str = ""
    leader: _Leader | None = None
    raft: RaftStats | None = None
    nodes: list[_Node] | None = None
    heartbeat_timeout: GoDuration | None = None


class _Mux(Struct, frozen=True):
    tls: str = ""


class _Build(Struct, frozen=True):
    version: str = ""


class _Status(Struct, frozen=True):
    store: _Store
    build: _Build = _Build()
    mux: _Mux = _Mux()


_STATUS: Final = Decoder(_Status)


class RqliteAdapter(Adapter):
    """Reads the API of a rqlite node."""

    kind = "rqlite"
    names = ("rqlite",)
    detection_path = STATUS
    protects_detection_path = True
    api_port = 4001
    raft_port = 4002
    raft_prefix = b"\x01"
    logs_empty_connections = True
    delivers = Adapter.delivers | {
        needs.LEADER: Condition.TOKEN,
        needs.COMMIT_TIMES: Condition.NEVER,
        needs.REQUESTS: Condition.TOKEN,
    }
    exports = Adapter.exports | dict.fromkeys((*OF_TIMERS, *OF_TELEMETRY), Condition.NEVER)
    # rqlite's API hangs whenever its state machine does, so it can't report a hung state machine.
    check_conditions = Adapter.check_conditions | {
        FOLLOWER_LAGGING.name: Condition.TOKEN,
        APPLY_STALLED.name: Condition.NEVER,
    }

    @staticmethod
    def recognizes(answer: object) -> bool:
        """Return whether the answer has the state of a store."""
        return isinstance(answer, dict) and isinstance(answer.get("store"), dict)

    @classmethod
    def headers(cls, token: Secret | None) -> dict[str, str]:
        """Return the header for basic authentication. NodeError if the token is not 'user:password'."""
        return basic_authentication(token)

    async def ask(self, api: Api) -> Sequence[Evidence]:
        """Request the state of the node. NodeError if its store is not open."""
        self._changes.begin()
        try:
            found = await read(api, STATUS, _STATUS)
        except NodeError as error:
            if error.reason != "permission":
                raise
            raise NodeError("permission", f"{error}; it needs a user with the permission 'status'") from None
        store, self.raft_requires_tls = found.store, found.mux.tls == "enabled"
        if store.raft is None:
            raise NodeError("status", f"{STATUS}: expected an open store, got one that is not open yet")
        self.hints[FORWARDING] = _NO_FORWARDING_TEST
        self.data_dir = self.server_dir = store.dir
        members, servers = None, list[Server]()
        if store.nodes is not None:
            servers = [
                Server(each.id, each.addr, SUFFRAGES[each.suffrage.capitalize()]) for each in store.nodes
            ]
            members = configuration(STATUS, servers)
        identity = None
        if store.node_id is not None:
            timeout = parse_heartbeat_timeout(STATUS, store.heartbeat_timeout)
            identity = NodeIdentity(store.node_id, store.addr, timeout)
        status = store.raft.status(*_leader(store.leader, servers))
        opinion = ServerOpinion(version=version_or_empty(found.build.version))
        return [*self._changes.news(opinion, identity, members), status]


def _leader(leader: _Leader | None, servers: Sequence[Server]) -> tuple[str | None, str]:
    if leader is None:
        return None, ""
    address = leader.addr or address_of(leader.node_id, servers)
    return leader.node_id or id_at(leader.addr, servers), address
