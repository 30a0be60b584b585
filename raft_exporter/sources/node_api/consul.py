"""Adapter for Consul servers. The Raft statistics need a token with ``agent:read``."""

from collections.abc import Sequence
from typing import Final

from msgspec import Struct, field
from msgspec.json import Decoder

from raft_exporter.cluster.known_identity import stored_at
from raft_exporter.runtime.errors import NodeError
from raft_exporter.sources.node_api.adapter import (
    WriteRequest,
    decode,
    parse_heartbeat_timeout,
    read,
    successful,
)
from raft_exporter.sources.node_api.client import Api
from raft_exporter.sources.node_api.commit_signs import ConsistentRead
from raft_exporter.sources.node_api.environment import Variables
from raft_exporter.sources.node_api.gossip import GossipMember
from raft_exporter.sources.node_api.hashicorp_agent import LEADER, SELF, Agent, ClientAgentError, OwnServer
from raft_exporter.sources.raft_stats import GoDuration, Id, RaftAddress, RaftStats

CA_ROOTS: Final = "/v1/connect/ca/roots"
_NO_CONNECT: Final = b"Connect must be enabled"


class _Config(Struct, frozen=True, rename="pascal"):
    server: bool
    node_id: Id = field(name="NodeID")
    version: str = ""


class _Consul(Struct, frozen=True):
    leader_addr: RaftAddress | None = None


class _Stats(Struct, frozen=True):
    consul: _Consul = _Consul()
    raft: RaftStats | None = None


class _Listener(Struct, frozen=True, rename="pascal"):
    verify_incoming: bool = False


class _Tls(Struct, frozen=True):
    internal_rpc: _Listener = field(default=_Listener(), name="InternalRPC")


class _DebugConfig(Struct, frozen=True, rename="pascal"):
    consul_raft_heartbeat_timeout: GoDuration | None = None
    raft_snapshot_threshold: int | None = None
    raft_trailing_logs: int | None = None
    data_dir: str = ""
    tls: _Tls = field(default=_Tls(), name="TLS")


class _Self(Struct, frozen=True, rename="pascal"):
    config: _Config
    stats: _Stats
    debug_config: _DebugConfig = _DebugConfig()
    member: GossipMember = GossipMember()


class _Root(Struct, frozen=True, rename="pascal"):
    id: str = field(default="", name="ID")
    create_index: int = 0
    external_trust_domain: str = ""
    """The trust domain in which the root was created, without the ending ".consul"."""


class _Roots(Struct, frozen=True, rename="pascal"):
    trust_domain: str = ""
    roots: list[_Root] | None = None

    def identity(self) -> list[str]:
        """Return the trust domains, and the index at which this datacenter has stored each root.

        A datacenter that joins a federation takes the primary's trust domain, but keeps its own root for some
        days. Federated datacenters have the same roots, so only the indexes tell their data apart.
        """
        if not self.trust_domain:
            return []
        roots = self.roots or ()
        domains = (
            f"{each.external_trust_domain}.consul".lower() for each in roots if each.external_trust_domain
        )
        indexes = (stored_at(each.id, each.create_index) for each in roots if each.id and each.create_index)
        return [self.trust_domain, *domains, *indexes]


_SELF: Final = Decoder(_Self)
_ROOTS: Final = Decoder(_Roots)


class ConsulAdapter(Agent):
    """Reads the API of a Consul server."""

    kind = "consul"
    names = ("Consul",)
    detection_path = LEADER.partition("?")[0]
    api_port = 8500
    https_port = 8501
    variables = (Variables("CONSUL_", "CONSUL_HTTP_ADDR", "CONSUL_HTTP_TOKEN"),)
    default_heartbeat_timeout = 5.0
    raft_port = 8300
    raft_prefix = b"\x01"
    raft_tls_prefix = b"\x03"
    metrics_path = "/v1/agent/metrics"
    metrics_setting = "set telemetry.prometheus_retention_time above 0 in Consul's configuration"
    metrics_permission = "the token needs agent:read for this node"
    metrics_pause = 21.0
    """Seconds without a request for the metrics, after the server has started or lost the leadership.

    Consul then sets a gauge to NaN, which JSON can't represent. So for up to two intervals of 10 s, each
    request would fail, and Consul would log an error.
    """
    auth_header = "X-Consul-Token"
    configuration_permission = "operator:read"
    forwarded_path = "/v1/operator/raft/configuration"
    """A read that a follower forwards. A follower would answer ``/v1/status/leader`` by itself."""
    commit_sign = ConsistentRead
    gossip_permission = "node:read"
    gossip_query = "?filter=Tags.role%3D%3Dconsul"
    # With cas=1, the write applies only to a key whose modify index is 1, and no key has that index. So the
    # entry passes through the Raft log, but changes nothing.
    write_request = WriteRequest(
        "PUT",
        "/v1/kv/raft-exporter/probe?cas=1",
        body=1,  # one byte, so that no version of Consul can skip the write because it is empty
        status=200,
        answer=b"false",
        permission="write on the key raft-exporter/probe",
        requirement="the probe needs the KV store of the server's API",
        if_limited="raise the rate limit in the server's block limits: request_limits.write_rate, rpc_rate, "
        "or, if the error is about connections, http_max_conns_per_client",
    )

    @staticmethod
    def recognizes(answer: object) -> bool:
        """Return whether the answer is a JSON string, as Consul sends for the leader's address.

        The string is empty while the cluster has no leader.
        """
        return isinstance(answer, str)

    async def ask_identity(self, api: Api) -> Sequence[str] | None:
        """Request the trust domain and the roots of Connect's CA. None without Connect."""
        answer = await api.get(CA_ROOTS)
        if answer.status == 404 or (answer.status != 200 and _NO_CONNECT in answer.body[:1024]):
            return None
        return decode(CA_ROOTS, successful(CA_ROOTS, answer), _ROOTS).identity()

    async def _own(self, api: Api) -> OwnServer:
        found = await read(api, SELF, _SELF)
        if not found.config.server:
            raise ClientAgentError
        if found.stats.raft is None:
            raise NodeError("malformed", f"{SELF}: expected Stats.raft of a server")
        return OwnServer(
            found.config.node_id,
            found.stats.consul.leader_addr,
            found.stats.raft,
            parse_heartbeat_timeout(SELF, found.debug_config.consul_raft_heartbeat_timeout),
            data_dir=found.debug_config.data_dir,
            server_dir=found.debug_config.data_dir,
            member=found.member,
            snapshot_threshold=found.debug_config.raft_snapshot_threshold,
            trailing_logs=found.debug_config.raft_trailing_logs,
            version=found.config.version,
            raft_requires_tls=found.debug_config.tls.internal_rpc.verify_incoming,
        )
