"""Adapter for Nomad servers. The Raft statistics need a token with ``agent:read``."""

import hashlib
from collections.abc import Sequence
from typing import Annotated, Final

from msgspec import Meta, Struct, field
from msgspec.json import Decoder

from raft_exporter.config.schema import NodeConfig
from raft_exporter.runtime.errors import NodeError
from raft_exporter.sources.node_api.adapter import NO_CONFIG, WriteRequest, decode, read, successful
from raft_exporter.sources.node_api.client import Api
from raft_exporter.sources.node_api.commit_signs import AppliedIndex
from raft_exporter.sources.node_api.environment import Variables
from raft_exporter.sources.node_api.gossip import GossipMember
from raft_exporter.sources.node_api.hashicorp_agent import SELF, Agent, ClientAgentError, OwnServer
from raft_exporter.sources.node_api.nomad_regions import REGIONS, RegionTest
from raft_exporter.sources.raft_stats import RaftAddress, RaftStats

PUBLIC_KEYS: Final = "/.well-known/jwks.json"
OWN_TOKEN: Final = "/v1/acl/token/self"  # noqa: S105  # nosec B105 - a path


class _Nomad(Struct, frozen=True):
    server: str
    leader_addr: RaftAddress | None = None


class _Stats(Struct, frozen=True):
    nomad: _Nomad | None = None
    raft: RaftStats | None = None


class _Server(Struct, frozen=True, rename="pascal"):
    raft_multiplier: Annotated[int, Meta(ge=0, le=10)] | None = None
    raft_snapshot_threshold: int | None = None
    raft_trailing_logs: int | None = None
    data_dir: str = ""


class _Tls(Struct, frozen=True, rename={"rpc": "EnableRPC", "upgrade": "RPCUpgradeMode"}):
    rpc: bool = False
    upgrade: bool = False
    """Whether the Raft port also accepts connections without TLS (Nomad's ``rpc_upgrade_mode``)."""


class _Config(Struct, frozen=True, rename="pascal"):
    server: _Server = _Server()
    data_dir: str = ""
    tls: _Tls | None = field(default=None, name="TLSConfig")


class _Self(Struct, frozen=True):
    stats: _Stats
    member: GossipMember = GossipMember()
    config: _Config = _Config()


class _Key(Struct, frozen=True):
    kid: str = ""


class _Keys(Struct, frozen=True):
    keys: list[_Key] | None = None


class _Token(Struct, frozen=True, rename="pascal"):
    accessor_id: str = field(default="", name="AccessorID")
    create_index: int = 0
    """0 for the placeholders that Nomad returns without ACLs."""


_SELF: Final = Decoder(_Self)
_TOKEN: Final = Decoder(_Token)
_KEYS: Final = Decoder(_Keys)


class NomadAdapter(Agent):
    """Reads the API of a Nomad server."""

    rotates_identity = True
    kind = "nomad"
    names = ("Nomad",)
    detection_path = REGIONS
    api_port = 4646
    variables = (Variables("NOMAD_", "NOMAD_ADDR", "NOMAD_TOKEN"),)
    raft_port = 4647
    raft_prefix = b"\x02"
    raft_tls_prefix = b"\x04"
    metrics_path = "/v1/metrics"
    metrics_setting = "set telemetry.prometheus_metrics = true in Nomad's configuration"
    metrics_permission = "Nomad needs no token here: check the proxy in front of it"
    # With cas=1, the write applies only to a variable whose modify index is 1, and no variable has that
    # index. So the entry passes through the Raft log, but changes nothing.
    write_request = WriteRequest(
        "PUT",
        "/v1/var/raft-exporter/probe?cas=1",
        body={"Items": {"probe": "1"}},
        status=409,
        permission="write on the variable raft-exporter/probe in the namespace default",
        requirement="the probe needs Nomad 1.4 or later on all servers",
        if_limited="raise limits.http_max_conns_per_client in the server's configuration, and restart it",
    )
    auth_header = "X-Nomad-Token"
    configuration_permission = "a management token"
    forwarded_path = "/v1/status/leader"
    commit_sign = AppliedIndex
    gossip_permission = "node:read"

    def __init__(self, node: NodeConfig = NO_CONFIG) -> None:
        super().__init__(node)
        self._region_test = RegionTest()

    @staticmethod
    def recognizes(answer: object) -> bool:
        """Return whether the answer is a list of regions."""
        return isinstance(answer, list) and bool(answer) and all(isinstance(each, str) for each in answer)

    async def ask_identity(self, api: Api) -> Sequence[str] | None:
        """Request the ids of the keyring's keys. None if this version of Nomad does not publish them."""
        answer = await api.get(PUBLIC_KEYS)
        if answer.status == 404:
            return None
        return [key.kid for key in decode(PUBLIC_KEYS, successful(PUBLIC_KEYS, answer), _KEYS).keys or ()]

    async def ask_token_identity(self, api: Api) -> str:
        """Request the leader's record of the sidecar's token, and return a hash of it as an id of the data.

        The request is not stale, because a server keeps its old tokens under a foreign leader. The hash
        includes the token's index, because federated regions replicate global tokens into logs of their own.
        """
        if not api.sends(self.auth_header) or self.refused_token:
            return ""
        try:
            token = await read(api, OWN_TOKEN, _TOKEN)
        except NodeError:
            return ""
        digest = hashlib.sha256(f"{token.accessor_id} {token.create_index}".encode()).hexdigest()
        return f"token-{digest[:32]}" if token.create_index else ""

    async def _regions(self, api: Api, *, has_leader: bool) -> tuple[str, str] | None:
        if has_leader:
            self._region_test = RegionTest()
            return None
        members = {server.address for server in (*self._servers, *self.situation.servers)}
        return await self._region_test.update(api.without(self.auth_header), members)

    async def _own(self, api: Api) -> OwnServer:
        found = await read(api, SELF, _SELF)
        nomad, raft = found.stats.nomad, found.stats.raft
        if nomad is None or nomad.server != "true":
            raise ClientAgentError
        if raft is None:
            raise NodeError("malformed", f"{SELF}: expected stats.raft of a server")
        own_id = None if found.member.tags is None else found.member.tags.id
        # Without a configured raft_multiplier, or with 0, Nomad uses 1.
        heartbeat_timeout = 1.0 * (found.config.server.raft_multiplier or 1)
        data_dir, own_dir = found.config.data_dir, found.config.server.data_dir
        tls = found.config.tls or _Tls()
        return OwnServer(
            own_id,
            nomad.leader_addr,
            raft,
            heartbeat_timeout,
            data_dir=own_dir or data_dir,
            server_dir=own_dir or (data_dir and f"{data_dir}/server"),
            name=found.member.name,
            member=found.member,
            snapshot_threshold=found.config.server.raft_snapshot_threshold,
            trailing_logs=found.config.server.raft_trailing_logs,
            version="" if found.member.tags is None else found.member.tags.build,
            raft_requires_tls=tls.rpc and not tls.upgrade,
        )
