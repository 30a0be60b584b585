"""A cluster of raftnodes on loopback, of any size and with any settings."""

from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any, Final

import trustme
from msgspec import Struct

from lab.raftnodes.answers import member_states
from raft_exporter.demo.cluster import DemoNode, RaftCluster, SidecarProcess
from raft_exporter.demo.ports import free_ports

_HOST: Final = "127.0.0.1"
_PORTS_PER_NODE: Final = 5


class Settings(Struct, frozen=True):
    """Settings of the raftnodes. Times are Go durations.

    With ``snapshot_threshold`` 0, hashicorp/raft uses its default. With ``telemetry``, the sidecars receive
    statsd packets from the nodes instead of the observer's events. ``alertmanager`` is the URL of an
    Alertmanager that the sidecars notify, and ``name`` the name of the cluster. ``transport`` is the
    protocol of the Raft ports: plain, tls (mutual) or shared (with HTTP). With ``named``, the Raft
    addresses have no port.
    """

    heartbeat_timeout: str = "1s"
    election_timeout: str = "1s"
    leader_lease_timeout: str = "500ms"
    transport_timeout: str = "10s"
    store: str = "memory"
    snapshot_threshold: int = 0
    node_log_level: str = "INFO"
    telemetry: bool = False
    alertmanager: str = ""
    name: str = ""
    restart_time: str = ""
    transport: str = "plain"
    named: bool = False

    def node_flags(self, data: Path) -> list[str]:
        """Return the flags of a raftnode. A store on disk is in ``data``."""
        return [
            *("-heartbeat-timeout", self.heartbeat_timeout, "-election-timeout", self.election_timeout),
            *("-leader-lease-timeout", self.leader_lease_timeout),
            *("-transport-timeout", self.transport_timeout, "-log-level", self.node_log_level),
            *("-store", self.store, "-snapshot-threshold", str(self.snapshot_threshold)),
            *(("-data", str(data)) if self.store == "bolt" else ()),
            *(("-named",) if self.named else ()),
        ]


class Cluster(RaftCluster[DemoNode]):
    """``size`` raftnodes that bootstrap together, and a sidecar for each."""

    def __init__(self, home: Path, size: int = 3, settings: Settings | None = None) -> None:
        super().__init__(home)
        self.settings = settings or Settings()
        # One more than ``size``, because the sidecars need the URL of the sidecar of a node that joins later.
        ports = {f"n{number}": free_ports(_PORTS_PER_NODE) for number in range(1, size + 2)}
        self._sidecar_urls = {each: f"http://{_HOST}:{place[3]}" for each, place in ports.items()}
        self._joining = ports.popitem()
        self._peers = [f"{each}={_HOST}:{place[0]}" for each, place in ports.items()]
        for each, place in ports.items():
            self._add(
                each, place, ["-bootstrap", *(part for peer in self._peers for part in ("-peer", peer))]
            )

    def start(self) -> None:
        """Start all processes, and wait for a leader."""
        super().start()
        self.leader()

    def join(self, *, voter: bool = True) -> DemoNode:
        """Start one more node and its sidecar, and add it to the cluster."""
        flags = ["-join", self.leader().url, *([] if voter else ["-nonvoter"])]
        node_id, ports = self._joining
        node = self._add(node_id, ports, flags)
        self.sidecars[node_id].start()
        node.start()
        return node

    def all_online(self) -> bool:
        """Return whether every sidecar reports every member as online."""
        online = dict.fromkeys(self.nodes, "online")
        return all(member_states(sidecar) == online for sidecar in self.sidecars.values())

    def others(self, node: DemoNode) -> Iterator[tuple[str, SidecarProcess]]:
        """Return the sidecars of all other nodes, with the ids of these nodes."""
        return ((each, sidecar) for each, sidecar in self.sidecars.items() if each != node.id)

    def _add(self, node_id: str, ports: Sequence[int], flags: Sequence[str]) -> DemoNode:
        s = self.settings
        statsd = f"{_HOST}:{ports[4]}"
        stream = f"unix:{self.home / node_id}.sock"
        flags = [
            *(("-statsd", statsd) if s.telemetry else ("-observer", stream)),
            *s.node_flags(self.home / node_id),
            *self._transport_flags(),
            *("-cut", str(self.cut_file(node_id))),
            *flags,
        ]
        node = self.nodes[node_id] = DemoNode(node_id, ports[:3], flags, self.home)
        source = self._telemetry_flags(node, statsd) if s.telemetry else ["--observer", stream]
        self._add_sidecar(node_id, self._sidecar_urls, source, self._sidecar_config())
        return node

    def _transport_flags(self) -> list[str]:
        if self.settings.transport != "tls":
            return ["-transport", self.settings.transport]
        pem = self.home / "nodes.pem"
        if not pem.exists():
            trustme.CA().issue_cert("localhost").private_key_and_cert_chain_pem.write_to_path(pem)
        return ["-transport", "tls", "-pem", str(pem)]

    def _sidecar_config(self) -> dict[str, Any]:
        """Return the settings for which there is no flag."""
        s = self.settings
        cluster = {
            key: value for key, value in {"name": s.name, "restart_time": s.restart_time}.items() if value
        }
        return {
            **({"observer": {"listen": []}} if s.telemetry else {}),
            **({"alertmanager": {"urls": [s.alertmanager]}} if s.alertmanager else {}),
            **({"cluster": cluster} if cluster else {}),
        }

    def _telemetry_flags(self, node: DemoNode, statsd: str) -> list[str]:
        peers = [
            part for peer in self._peers if peer != f"{node.id}={node.address}" for part in ("--peer", peer)
        ]
        own = ["--id", node.id, "--raft", node.address]
        return [*own, *peers, "--telemetry", f"udp:{statsd}"]
