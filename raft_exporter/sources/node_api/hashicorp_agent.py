"""The part that the adapters of Consul and Nomad share: the agents of both have the same endpoints.

The agent answers the requests for its state by itself: ``?stale`` prevents forwarding to the leader. The
agent logs an error each time that it refuses a token. So after a refusal, the adapter asks that endpoint only
every few minutes.
"""

import asyncio
from abc import abstractmethod
from collections.abc import Sequence
from typing import ClassVar, Final

from msgspec import Struct
from msgspec.json import Decoder
from msgspec.structs import replace

from raft_exporter.cluster.evidence import (
    Configuration,
    Evidence,
    NodeIdentity,
    NodeStatus,
    Role,
    Server,
    ServerOpinion,
    Suffrage,
)
from raft_exporter.cluster.states import NEVER
from raft_exporter.config.schema import NodeConfig
from raft_exporter.runtime.errors import NodeError
from raft_exporter.runtime.secret import Secret
from raft_exporter.runtime.text import version_or_empty
from raft_exporter.sources.http import HttpAnswer
from raft_exporter.sources.node_api.adapter import (
    FORWARDING,
    NO_CONFIG,
    OF_WRITE_PROBE,
    OPTIONAL_SHARE,
    PROMOTIONS,
    UNKNOWN_PROMOTIONS,
    Adapter,
    Condition,
    Leadership,
    OptionalHint,
    address_of,
    configuration,
    id_at,
    read,
)
from raft_exporter.sources.node_api.agent_autopilot import AUTOPILOT, AgentAutopilot, reports_unhealthy
from raft_exporter.sources.node_api.agent_forwarding import AgentForwarding
from raft_exporter.sources.node_api.client import Api
from raft_exporter.sources.node_api.commit_signs import CommitSign
from raft_exporter.sources.node_api.gossip import MEMBERS, Gossip, GossipMember
from raft_exporter.sources.node_api.intervals import Intervals
from raft_exporter.sources.raft_stats import Id, RaftAddress, RaftStats, number

SELF: Final = "/v1/agent/self"
LEADER: Final = "/v1/status/leader?stale=true"
PEERS: Final = "/v1/status/peers?stale=true"
CONFIGURATION: Final = "/v1/operator/raft/configuration?stale=true"

REFUSED_FOR: Final = 300
"""The number of polls until the adapter retries an endpoint that has refused the token.

That is about five minutes.
"""
SETTLED: Final = 30
"""The number of polls with a leader after which a restarted server is expected to know all tokens.

Tokens are stored in the Raft log. After a restart, the leader's first log entries can arrive ten seconds
after its first heartbeat. So during these polls, the server may reject a valid token. A server that needs a
snapshot can take longer (``_RESTORING``).
"""
_RESTORING: Final = 600
"""The number of polls with a leader during which a restarted server may still be waiting for a snapshot.

If the token is stored in that snapshot, the server rejects the token until the snapshot has arrived.
"""
_RESTORING_PAUSE: Final = 10
"""The number of polls between two attempts with a rejected token, while a snapshot may be missing.

This pause replaces :data:`REFUSED_FOR` during the first ``_RESTORING`` polls with a leader.
"""
_NO_NAME: Final = "(unknown)"
"""The name that both systems report for a server that has left their gossip."""
_NEEDS_PERMISSION: Final = "node.api.token_file with a token that has agent:read adds ids, terms and indices"
_NEEDS_LEADER: Final = "the server has no leader, and may be unable to check any token: read its log"


class ClientAgentError(NodeError):
    """The agent is not a server."""

    def __init__(self) -> None:
        super().__init__("status", f"{SELF}: expected a server, got a client agent, which has no Raft")


class OwnServer(Struct, frozen=True):
    """The state of a server, as its agent reports it. A missing value is None."""

    id: str | None
    leader_address: str | None
    stats: RaftStats
    heartbeat_timeout: float | None = None
    data_dir: str = ""
    server_dir: str = ""
    name: str = ""
    """The server's own name. Only set on Nomad, where the list of all names needs a management token."""
    member: GossipMember = GossipMember()
    raft_requires_tls: bool = False
    version: str = ""
    snapshot_threshold: int | None = None
    trailing_logs: int | None = None


class _Member(
    Struct, frozen=True, rename={"id": "ID", "address": "Address", "voter": "Voter", "name": "Node"}
):
    id: Id
    address: RaftAddress
    voter: bool
    name: RaftAddress = ""

    def server(self) -> Server:
        suffrage = Suffrage.VOTER if self.voter else Suffrage.NONVOTER
        return Server(self.id, self.address, suffrage, "" if self.name == _NO_NAME else self.name)


class _Members(Struct, frozen=True, rename="pascal"):
    servers: list[_Member] | None
    """The servers in the Raft configuration. None until the cluster has formed."""


_LEADER: Final = Decoder(RaftAddress)
_PEERS: Final[Decoder[list[str] | None]] = Decoder(list[Id] | None)
_CONFIGURATION: Final = Decoder(_Members)


class Agent(Adapter):
    """Reads the API of a Consul or Nomad agent.

    The configured HeartbeatTimeout and node id apply until the agent reports its own.
    """

    has_gossip = True
    whoami_path = "/v1/acl/token/self?stale=true"
    raft_port_hint = "if the port uses TLS, let the sidecars reach each other: each reports its own server"
    exports = Adapter.exports | {
        "raft_cluster_identity": Condition.IDENTITY,
        "raft_peer_autopilot_healthy": Condition.TOKEN,
        **dict.fromkeys(OF_WRITE_PROBE, Condition.WRITE_PROBE),
    }
    configuration_permission: ClassVar[str]
    """The permission to read the Raft configuration."""
    forwarded_path: ClassVar[str]
    """A read that a follower forwards to the leader."""
    commit_sign: ClassVar[type[CommitSign]]
    """What shows without a token that the leader commits."""
    gossip_permission: ClassVar[str]
    gossip_query: ClassVar[str] = ""
    metrics_pause: ClassVar[float] = 0.0
    """Seconds without a request for the metrics, after the server has started or lost the leadership."""

    def __init__(self, node: NodeConfig = NO_CONFIG) -> None:
        super().__init__(node)
        self._node_id = node.id
        self._refused: dict[str, int] = {}
        """The endpoints that have refused the token, each with the number of polls until the next attempt."""
        self._polls_with_leader = 1
        """The number of consecutive polls that have succeeded and found the same leader."""
        self._leader: str | None = None
        self._term: int | None = None
        """The last term that the agent has reported."""
        self._names: dict[str, str] = {}
        """The name of each known server id. It can be empty."""
        self._servers: tuple[Server, ...] = ()
        self._intervals = Intervals(self.summary)
        self._role: Role | None = Role.UNKNOWN
        """The node's role in the last poll. None if that poll failed, for example during a restart."""
        self._metrics_from = NEVER
        self._gossip = Gossip(self.gossip_query, self.gossip_permission)
        self._autopilot = AgentAutopilot()
        self._forwarding = AgentForwarding(self.forwarded_path)
        self._commit_sign = self.commit_sign()

    @staticmethod
    def is_limited(answer: HttpAnswer) -> bool:
        """Return whether an answer is the refusal of a rate limit, which has status 429.

        The autopilot's endpoint also answers with status 429 if the cluster is unhealthy. That does not
        count.
        """
        return Adapter.is_limited(answer) and not reports_unhealthy(answer)

    @classmethod
    def headers(cls, token: Secret | None) -> dict[str, str]:
        """Return the HTTP header with the token."""
        return {} if token is None else {cls.auth_header: token.reveal()}

    @abstractmethod
    async def _own(self, api: Api) -> OwnServer:
        """Read the agent's own state. NodeError if it is not a server."""

    async def _regions(self, api: Api, *, has_leader: bool) -> tuple[str, str] | None:
        """Return the server's region and that of its cluster, if the system has regions and they differ."""
        return None

    async def ask(self, api: Api) -> Sequence[Evidence]:
        """Request the state of the agent. NodeError if it does not answer, or is not a server."""
        due, self.leadership = self._changes.begin(), None
        self._refused = {path: left - 1 for path, left in self._refused.items() if left > 1}
        polls_with_leader, self._polls_with_leader = self._polls_with_leader, 0
        last_role, self._role = self._role, None
        if not polls_with_leader:
            self._intervals.reset()
        own = await self._ask_own(api, polls_with_leader)
        leader_address = await self._leader_address(api) if own is None else own.leader_address
        received_at = asyncio.get_running_loop().time()
        if own is None:
            self._adopt_known_ids(api)
        # A server without a leader can delay its answers until it is able to check the token. If the request
        # for the agent's state has failed in this way, the request for the members would be delayed too, so
        # skip it.
        is_waiting = own is None and SELF not in self._refused and not leader_address
        members = None if is_waiting else await self._members(api, own, due=due)
        if members is not None:
            self._servers = members.servers
        if self._leader and self._leader != leader_address:
            polls_with_leader = 0  # the server may have restarted, or joined another cluster
        self._leader = leader_address
        self._polls_with_leader = polls_with_leader + 1 if leader_address else 0
        if self._polls_with_leader in {1, SETTLED}:
            # Retry the refused endpoints. A restarted server refuses every token until a leader sends it the
            # commit index.
            self._refused.clear()
        identity = self._identity(api, own)
        status = self._status(own, leader_address, identity)
        self._term = status.term or self._term
        self.leadership = self._leadership(leader_address)
        if self.refused_token:
            age = self._commit_sign.age(api.without(self.auth_header), received_at)
            status = replace(status, commit_age=age)
        opinion = await self._opinion(api, own, members, status.role)
        if members is None and not leader_address and SELF in self._refused:
            opinion = replace(opinion, has_no_members=await _has_no_peers(api))
        opinion = replace(opinion, regions=await self._regions(api, has_leader=bool(leader_address)))
        if self._cannot_forward(api, status, received_at):
            opinion = replace(opinion, cannot_forward=True, requests_fail=True)
        status = replace(status, tests_requests=not self._forwarding.is_refused)
        if self._forwarding.worked_at > NEVER:
            status = replace(status, forwarded_age=received_at - self._forwarding.worked_at)
        self._role = status.role
        if _has_started_or_stepped_down(last_role, status):
            self._metrics_from = received_at + self.metrics_pause
        # Request the metrics only while the server has a leader. A server without one may have restarted
        # between two polls, and its first 10 s interval of metrics would be incomplete.
        is_ready = bool(leader_address) and received_at >= self._metrics_from
        is_needed = is_ready and not self.situation.sees_main_loop
        # A token that can't read the agent's state can't read its metrics either.
        main_loop = (
            []
            if own is None
            else await self._intervals.ask(api, self.metrics_path, received_at, is_needed=is_needed)
        )
        now = asyncio.get_running_loop().time()
        news, logs = self._changes.news(opinion, identity, members), self._autopilot.new_logs(now)
        return [*news, *main_loop, *logs, replace(status, age=now - received_at)]

    async def ask_leadership(self, api: Api) -> Leadership:
        """Request the leader's address, which needs no token. NodeError if that fails."""
        return self._leadership(await self._leader_address(api))

    def _leadership(self, leader_address: str | None) -> Leadership:
        # A restore of another cluster's snapshot keeps the leader and the term, but replaces the tokens.
        return (leader_address, self._term, bool(self.refused_token)) if leader_address else ()

    async def _opinion(
        self, api: Api, own: OwnServer | None, members: Configuration | None, role: Role
    ) -> ServerOpinion:
        opinion = ServerOpinion()
        if own is not None:
            if self._polls_with_leader:
                await self._gossip.update(api)
                self.gossip_ports = self._gossip.ports(own.member, self._servers)
            opinion = replace(
                self._gossip.opinion(own.member, self._servers),
                version=version_or_empty(own.version),
                snapshot_threshold=own.snapshot_threshold,
                trailing_logs=own.trailing_logs,
            )
            has_nonvoters = any(server.suffrage is Suffrage.NONVOTER for server in self._servers)
            is_unknown = has_nonvoters and not own.member.known_tags.promotes_all
            self._set_hint(PROMOTIONS, UNKNOWN_PROMOTIONS if is_unknown else "")
        # The autopilot is not asked if the token can't read the agent's state. The request would only cause
        # another refusal in the server log.
        leads = own is not None and role is Role.LEADER
        now = asyncio.get_running_loop().time()
        autopilot = self._autopilot.poll(api, now, leads=leads, needs_logs=not self.situation.sees_logs)
        self._set_hint(MEMBERS, self._gossip.hint)
        self._set_hint(AUTOPILOT, self._autopilot.hint)
        return replace(
            opinion,
            autopilot=autopilot,
            unreached=self._autopilot.unreached(now),
            has_no_members=members is not None and not members.servers,
        )

    def _cannot_forward(self, api: Api, status: NodeStatus, now: float) -> bool:
        """Return whether this follower fails to forward requests to its leader.

        The test is skipped if the token lacks the permission for it, because the server would log each
        refusal.
        """
        is_refused = f"{self.forwarded_path}?stale=true" in self._refused
        hint = f"a token with {self.configuration_permission} shows whether a follower can forward requests"
        self._set_hint(FORWARDING, OptionalHint(hint) if is_refused else "")
        follows = status.role is Role.FOLLOWER and not is_refused
        if self.refused_token:  # Nomad answers 500 to an expired token
            api = api.without(self.auth_header)
        return self._forwarding.fails(api, status.leader_address if follows else "", now)

    async def _ask_own(self, api: Api, polls_with_leader: int) -> OwnServer | None:
        if SELF in self._refused:
            return None
        try:
            # While the leader's disk hangs, any Consul server can leave this request unanswered, although it
            # answers the other requests. The shorter timeout leaves time for those.
            async with asyncio.timeout(OPTIONAL_SHARE * api.timeout):
                own = await self._own(api)
        except TimeoutError:
            return None
        except NodeError as error:
            is_settled = polls_with_leader >= SETTLED
            reason = await self._why_refused(api, error, is_settled=is_settled)
            if reason is None:
                raise
            # During the first SETTLED polls with a leader, a rejected token looks like a missing permission.
            rejects_token = bool(self.refused_token) if is_settled else api.sends(self.auth_header)
            may_restore = rejects_token and 0 < polls_with_leader < _RESTORING
            self._refused[SELF] = _RESTORING_PAUSE if may_restore else REFUSED_FOR
            self.hints[SELF] = f"{error}; {reason}"
            return None
        self.hints.pop(SELF, None)
        self.refused_token = ""
        self.data_dir, self.server_dir = own.data_dir, own.server_dir
        self.raft_requires_tls = own.raft_requires_tls
        return own

    async def _why_refused(self, api: Api, error: NodeError, *, is_settled: bool) -> str | None:
        """Return why the server does not accept the token. None if the error has another cause."""
        if isinstance(error, ClientAgentError) or error.reason not in {"permission", "status"}:
            return None
        if api.sends(self.auth_header) and not await self._leader_address(api):
            return _NEEDS_LEADER
        # Nomad answers 500 to an expired token, so check the token after an unexpected status too.
        refusal = await self.refusal_of_token(api) if is_settled or error.reason == "status" else None
        if error.reason == "status" and not refusal:
            return None
        if refusal is not None and is_settled:
            self.refused_token = refusal
        return refusal or _NEEDS_PERMISSION

    def _adopt_known_ids(self, api: Api) -> None:
        """Keep the server ids from before the sidecar's reload or restart, while the token does not work.

        Without a working token, the agent names the servers only by their addresses. But the other sidecars
        know this server by its id, and would reject a report under its address.
        """
        own_id, servers = self.situation.own_id, self.situation.servers
        knows_ids = any(server.id == own_id != server.address for server in servers)
        if knows_ids and not self._names and api.sends(self.auth_header):
            self._node_id, self._servers = own_id, servers
            self._names = {server.id: server.name for server in servers}

    async def _leader_address(self, api: Api) -> str:
        return await read(api, LEADER, _LEADER)

    async def _members(self, api: Api, own: OwnServer | None, *, due: bool) -> Configuration | None:
        """Return the members with their names, or None if the agent does not report them."""
        in_stats = None if own is None else own.stats.configuration()
        if own is not None and in_stats is not None:
            await self._update_names(api, own, in_stats, due=due)
            return self._with_names(in_stats, own)
        if (members := await self._ask_configuration(api)) is not None:
            return self._with_names(members, own)
        return await self._members_by_address(api, due=due) if own is None else None

    async def _update_names(self, api: Api, own: OwnServer, members: Configuration, *, due: bool) -> None:
        """Request the names, which the Raft statistics lack, if that is ``due`` or a member is new."""
        new_ids = [server.id for server in members.servers if server.id not in self._names]
        self._names |= dict.fromkeys(new_ids, "")
        if due or new_ids:
            await self._ask_configuration(api)
        if own.name and CONFIGURATION in self._refused:
            self.hints.pop(CONFIGURATION, None)  # each sidecar reports the name of its own server

    def _with_names(self, members: Configuration, own: OwnServer | None) -> Configuration:
        others = self._gossip.names | ({own.id: own.name} if own and own.id and own.name else {})
        self._names = {peer: name or others.get(peer, "") for peer, name in self._names.items()}
        servers = (replace(server, name=self._names[server.id]) for server in members.servers)
        return Configuration(tuple(servers), members.index)

    async def _members_by_address(self, api: Api, *, due: bool) -> Configuration | None:
        """Return the members as far as the agent reports them without a token."""
        if self._names and not (due and SELF in self._refused):
            return None
        addresses = await read(api, PEERS, _PEERS) or ()
        if not self._names:
            return configuration(PEERS, (Server(address, address) for address in addresses))
        # Once the ids are known, ignore this list, because its addresses would replace the ids. There is one
        # exception: if the list has only this server, the server has started a new cluster, which does not
        # know the token. That one-member configuration is reported.
        for server in self._servers:
            if server.id == self._node_id and addresses == [server.address]:
                return Configuration((server,))
        return None

    async def _ask_configuration(self, api: Api) -> Configuration | None:
        """Request the members, and remember their names."""
        if CONFIGURATION in self._refused:
            return None
        try:
            # Limit the wait to a share of the timeout, because a restarted Consul server holds this request
            # until it hears from a leader, for up to 7 s.
            async with asyncio.timeout(OPTIONAL_SHARE * api.timeout):
                found = await read(api, CONFIGURATION, _CONFIGURATION)
            members = configuration(CONFIGURATION, (member.server() for member in found.servers or ()))
        except TimeoutError:
            return None
        except NodeError as error:
            self.hints[CONFIGURATION] = str(error)
            if error.reason == "permission":
                self._refused[CONFIGURATION] = REFUSED_FOR
                self.hints[CONFIGURATION] += (
                    f"; node.api.token_file with {self.configuration_permission} adds the server names"
                )
            return None
        self.hints.pop(CONFIGURATION, None)
        self._names |= {
            server.id: server.name or self._names.get(server.id, "") for server in members.servers
        }
        return members

    def _identity(self, api: Api, own: OwnServer | None) -> NodeIdentity | None:
        if own is not None and own.heartbeat_timeout is not None:
            self._heartbeat_timeout = own.heartbeat_timeout
        # The agent's node id is its Raft id only from Raft protocol 3 on. With an older protocol, the Raft id
        # is the server's address. A server that was upgraded to protocol 3 can still be listed under that
        # address, so look for such an entry if the node id is not among the members.
        if own is not None and own.id is not None and (number(own.stats.protocol_version) or 3) >= 3:
            address = address_of(own.id, self._servers)
            upgraded = [] if address else [server for server in self._servers if server.id == server.address]
            server = self._find_own(upgraded, None, api.host)
            if server is None:
                self._node_id = own.id
                self.hints.pop("id", None)
                return NodeIdentity(own.id, address, self._heartbeat_timeout)
        else:
            server = self._find_own(self._servers, self._node_id, api.host)
        return None if server is None else NodeIdentity(server.id, server.address, self._heartbeat_timeout)

    def _status(
        self, own: OwnServer | None, leader_address: str | None, identity: NodeIdentity | None
    ) -> NodeStatus:
        leader_id = None if leader_address is None else id_at(leader_address, self._servers)
        if own is not None:
            status = own.stats.status(leader_id, leader_address or "")
            if status.role is Role.LEADER and identity is not None:
                # If this node leads, use its own id as the leader's id. The lookup by address above can fail,
                # because the node may have a new address that the Raft configuration does not have yet.
                status = replace(status, leader_id=identity.id)
            return status
        # Without the agent's state, derive the role from the leader that the agent names. That leader comes
        # from the agent's own Raft node: it is either this node, or the one that this node follows.
        role = Role.UNKNOWN
        if leader_id and identity is not None:
            role = Role.LEADER if identity.id == leader_id else Role.FOLLOWER
        return NodeStatus(
            role=role, leader_id=leader_id, leader_address=leader_address or "", heartbeats=False
        )


async def _has_no_peers(api: Api) -> bool:
    """Return whether the agent's Raft configuration is empty.

    A server that has lost its data has lost the sidecar's token too, and this request needs none.
    """
    try:
        async with asyncio.timeout(OPTIONAL_SHARE * api.timeout):
            return not await read(api, PEERS, _PEERS)
    except TimeoutError, NodeError:
        return False


def _has_started_or_stepped_down(last_role: Role | None, status: NodeStatus) -> bool:
    """Return whether the server may have just started, or has lost the leadership."""
    if last_role is Role.LEADER:
        return status.role is not Role.LEADER
    return last_role is None or (last_role is Role.UNKNOWN and not status.leader_address)
