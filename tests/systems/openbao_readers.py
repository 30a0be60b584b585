"""Readers of OpenBao servers: the adapter alone, and a sidecar for each telemetry protocol."""

import asyncio
import json

import aiohttp

from raft_exporter.cluster.evidence import Configuration, NodeIdentity, NodeStatus, Role
from raft_exporter.cluster.states import State
from raft_exporter.config.schema import TlsConfig
from raft_exporter.demo.cluster import SidecarProcess, until
from raft_exporter.demo.ports import free_ports
from raft_exporter.runtime.errors import NodeError
from raft_exporter.runtime.secret import Secret
from raft_exporter.sources.node_api.client import Api
from raft_exporter.sources.node_api.vault import VaultAdapter
from tests.integration.scrape import PATIENCE, scrape, until_each

PROTOCOLS = ("statsd", "dogstatsd", "prometheus")
H = 2
"""The servers' HeartbeatTimeout in seconds. With 1 s, a busy machine elects one leader after the other."""

_REQUEST_TIMEOUT = 3.0
"""The adapter skips an endpoint that does not answer within a part of this time."""


class Reader:
    """The adapter for one server, and its latest evidence."""

    def __init__(self, node, token):
        self.node, self.adapter = node, VaultAdapter()
        self.identity = self.configuration = self.error = None
        self._headers = self.adapter.headers(token and Secret(token))

    def run(self, ask):
        """Call an asynchronous function with the API of the server."""

        async def with_api():
            async with aiohttp.ClientSession() as session:
                settings = {"headers": self._headers, "tls": TlsConfig(), "context": None}
                return await ask(Api(session, self.node.url, _REQUEST_TIMEOUT, **settings))

        return asyncio.run(with_api())

    def status(self):
        """Request the status once. If this fails, store the reason and return None."""
        try:
            evidence = {type(each): each for each in self.run(self.adapter.ask)}
        except NodeError as error:
            self.error = error.reason
            return None
        self.error = None
        self.identity = evidence.get(NodeIdentity, self.identity)
        self.configuration = evidence.get(Configuration, self.configuration)
        return evidence[NodeStatus]

    def until(self, what, condition):
        """Wait for a status that fulfils the condition, and return it."""

        def ask():
            status = self.status()
            return status if status and condition(status) else None

        return until(f"the adapter of {self.node.id} reads {what}", ask, PATIENCE)

    def until_role(self, role, leader):
        self.until(f"{role} of {leader!r}", lambda status: (status.role, status.leader_id) == (role, leader))

    def until_members(self, members):
        self.until(members, lambda _: {each.id for each in self.configuration.servers} == members)

    def until_error(self, reason):
        until(f"{self.node.id}: {reason}", lambda: not self.status() and self.error == reason, PATIENCE)


def add_sidecars(nodes, token_file):
    """Enable all protocols on the nodes. Return two sets of sidecars, by protocol and node id.

    Those of the first set have all sources, and exchange reports with those of the same protocol. Those of
    the second set have no probes and reports. They get the packets that the first ones relay.
    """
    complete, heartbeats_only = {}, {}
    for node in nodes:
        node.settings["telemetry"] = {"prometheus_retention_time": "30s", "disable_hostname": True}
    for protocol, setting in zip(PROTOCOLS, ("statsd_address", "dogstatsd_addr", None), strict=True):
        ports = {node.id: free_ports(1)[0] for node in nodes}
        for node in nodes:
            direct = relayed = {"prometheus": {"url": f"{node.url}/v1/sys/metrics?format=prometheus"}}
            if setting:
                address, relay = (f"127.0.0.1:{port}" for port in free_ports(2))
                node.settings["telemetry"][setting] = address
                direct = {"listen": [f"udp:{address}"], "relay": f"udp:{relay}"}
                relayed = {"listen": [f"udp:{relay}"]}
            urls = [{"id": each, "url": f"http://127.0.0.1:{port}"} for each, port in ports.items()]
            config = {"telemetry": direct, "reports": {"sidecars": urls}}
            complete[protocol, node.id] = _sidecar(protocol, node, ports[node.id], token_file, config)
            config = {"telemetry": relayed, "reports": {"enabled": False}, "probe": {"enabled": False}}
            name = f"{protocol}-alone"
            heartbeats_only[name, node.id] = _sidecar(name, node, free_ports(1)[0], token_file, config)
    return complete, heartbeats_only


def _sidecar(name, node, port, token_file, config):
    api = {"url": node.url, "kind": "vault", "token_file": str(token_file)}
    common = {"node": {"heartbeat_timeout": f"{H}s", "api": api}, "observer": {"listen": []}}
    file = node.home / f"{name}-{node.id}.yml"
    file.write_text(json.dumps(common | config))
    return SidecarProcess(file.stem, port, ["--config", str(file)], node.home)


def sidecars_of(sidecars, *nodes):
    """Return the sidecars of these nodes."""
    return {key: sidecar for key, sidecar in sidecars.items() if key[1] in {each.id for each in nodes}}


def online(view):
    """Return the ids of the members that are online."""
    return {each.id for each in view.members if each.state is State.ONLINE}


def is_healthy(view, leader):
    """Return whether all members are online, the node has the correct role, and heartbeats are recent."""
    if view.node.id == leader:
        silences = [each.silence_seconds.heartbeat for each in view.members if not each.own]
        role, within = Role.LEADER, H
    else:
        silences, role, within = [view.node.leader_silence_seconds], Role.FOLLOWER, 2 * H
    return (
        len(online(view)) == len(view.members) == 3
        and (view.node.leader, view.node.role) == (leader, role)
        and view.quorum.failure_tolerance == 1
        and all(silence is not None and silence < within for silence in silences)
    )


def until_healthy(cluster, sidecars):
    """Wait until all sidecars report a healthy cluster at the same time. The leader can change until then."""

    def healthy_views():
        leader = cluster.leader(PATIENCE).id
        views = {key: sidecar.view() for key, sidecar in sidecars.items()}
        return views if all(view and is_healthy(view, leader) for view in views.values()) else None

    return until("all sidecars report a healthy cluster", healthy_views, PATIENCE)


def fault_counts(sidecars, *nodes):
    """Return how often each sidecar reported a fault of these nodes, by state."""
    ids = [each.id for each in nodes]
    return {key: scrape(sidecar).failure_transitions(ids) for key, sidecar in sidecars.items()}


def until_own_node_unknown(sidecars):
    """Wait until the sidecars have no current status of their own node."""
    until_each(
        "no status of its node",
        sidecars,
        lambda view: not view.node.up and view.node.role is Role.UNKNOWN and view.node.leader is None,
    )


def until_sealed(sidecars):
    """Wait until the API of each node reports that the node is sealed."""

    def sealed(sidecar):
        return scrape(sidecar).value("raft_exporter_rejected_total", source="node", reason="sealed")

    before = {key: sealed(sidecar) for key, sidecar in sidecars.items()}
    until("a sealed node", lambda: all(sealed(each) > before[key] for key, each in sidecars.items()))
