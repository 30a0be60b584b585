"""The answers of a Consul or Nomad server."""

from msgspec import Struct

from raft_exporter.config.schema import NodeConfig
from raft_exporter.sources.node_api.consul import ConsulAdapter
from raft_exporter.sources.node_api.hashicorp_agent import Agent
from raft_exporter.sources.node_api.nomad import NomadAdapter
from tests.sources.node_api import bodies
from tests.sources.node_api.fake import Node, ask_once, denied, returns

SELF = "/v1/agent/self"
LEADER = "/v1/status/leader"
CONFIGURATION = "/v1/operator/raft/configuration"
CONFIGURED = 7.0
"""Seconds: the configured HeartbeatTimeout, which differs from the ones that the agents report."""
NO_TOKEN = {SELF: denied(), CONFIGURATION: denied()}


def forwards(answer):
    """Answer only requests with ``?stale``; others fail, as they do in a real cluster without a leader."""
    no_leader = returns(b"No cluster leader", 500, "text/plain")
    return lambda request: (answer if "stale" in request.query else no_leader)(request)


class AgentNode(Node):
    """It does not record the reads that test forwarding. They arrive between the polls."""

    async def answer(self, request):
        if request.path in {LEADER, CONFIGURATION} and "stale" not in request.query:
            return await self.answers[request.path](request)
        return await super().answer(request)


class System(Struct, frozen=True):
    """One of the two systems: its recorded cluster, and how its API differs."""

    adapter: type[Agent]
    captures: str
    names: tuple[str, str, str]
    addresses: tuple[str, str, str]
    stats: str
    product: str
    header: str
    needs: str
    heartbeat_timeout: float

    def node(self, changed=None, state="healthy-follower"):
        """Return a server with the recorded answers of a state, except for the ``changed`` ones."""
        recorded = {path: returns(body) for path, body in bodies.captured(self.captures, state).items()}
        answers = {
            path: answer if path.startswith("/v1/agent") else forwards(answer)
            for path, answer in recorded.items()
        }
        return AgentNode(answers | (changed or {}))

    def own(self):
        return bodies.captured(self.captures)[SELF]

    def own_with(self, product=None, **raft):
        """Answer with other stats; None removes a value."""
        body = self.own()
        for changes, part in ((raft, "raft"), (product or {}, self.product)):
            reported = body[self.stats][part] | changes
            body[self.stats][part] = {key: value for key, value in reported.items() if value is not None}
        return {SELF: returns(body)}

    def all_names(self):
        return dict(zip(self.addresses, self.names, strict=True))

    async def poll(self, changed=None, *, state="healthy-follower", node_id=None):
        """Ask such a server once with a new adapter."""
        adapter = self.adapter(NodeConfig(id=node_id, heartbeat_timeout=CONFIGURED))
        return await ask_once(self.node(changed, state), adapter)


CONSUL = System(
    adapter=ConsulAdapter,
    captures=bodies.CONSUL,
    names=("c1", "c2", "c3"),
    addresses=("127.0.2.1:8300", "127.0.2.2:8300", "127.0.2.3:8300"),
    stats="Stats",
    product="consul",
    header="X-Consul-Token",
    needs="operator:read",
    heartbeat_timeout=5.0,
)
NOMAD = System(
    adapter=NomadAdapter,
    captures=bodies.NOMAD,
    names=("m1.global", "m2.global", "m3.global"),
    addresses=("127.0.3.1:4647", "127.0.3.2:4647", "127.0.3.3:4647"),
    stats="stats",
    product="nomad",
    header="X-Nomad-Token",
    needs="a management token",
    heartbeat_timeout=1.0,
)


def label(value):
    """Return the name of a parameter in the name of its test."""
    return value.product if isinstance(value, System) else str(value)
