"""The script of a simulation: the faults of the nodes, their hosts and their links."""

import itertools
import math
import os
from dataclasses import dataclass, field
from enum import IntEnum, StrEnum
from typing import Final, NamedTuple

from bench.shared.simulator.spans import Span
from lab.judges.blame import Blockade

NODES: Final = ("n1", "n2", "n3", "n4", "n5")
PAIRS: Final = tuple(itertools.permutations(NODES, 2))
"""Each node with each other one, in both orders."""
MAJORITY: Final = 3
H: Final = float(os.environ.get("HEARTBEAT_TIMEOUT", "1"))
"""HeartbeatTimeout in seconds. An environment variable can change it."""
T: Final = min(H, 1.0)
"""The unit of the thresholds in seconds (raft_exporter/cluster/thresholds.py)."""
NEVER: Final = math.inf
BOOT: Final = 1.0
"""Seconds from power-on until the node and the sidecar run."""
CLIENT_TIMEOUT: Final = 5.0
"""Seconds after which a write has failed for its client, even if it is committed later."""


class Kind(IntEnum):
    """The kind of a packet or event. Each kind has its own random numbers."""

    PROBE = 1
    REPORT = 2
    HEARTBEAT = 3
    CONNECT = 6
    KEEPALIVE = 7
    WORK = 8
    TICK = 9


class Service(StrEnum):
    """A service that runs on a node."""

    RAFT = "raft"
    MAIN_LOOP = "main_loop"
    """The main loop of the Raft process. It answers probes and votes, but no heartbeats."""
    SIDECAR = "sidecar"


class Firewall(NamedTuple):
    """A rule for the connections that ``source`` opens to one port of ``target``. It drops, or it rejects."""

    source: str
    target: str
    port: Service
    rejects: bool
    span: Span
    spares_open: bool = False
    """Whether the connections that are already open keep working, as with ``ufw enable``."""


def _by_node() -> dict[str, list[Span]]:
    return {node: [] for node in NODES}


@dataclass(slots=True)
class Script:
    """All faults of a simulation. Times and delays are in seconds."""

    until: float
    seed: int = 0
    """It determines the delay and the loss of each packet."""
    restarts: list[tuple[str, float]] = field(default_factory=list)
    """The restarts of sidecars, in scenarios with restarts."""
    process_down: dict[str, list[Span]] = field(default_factory=_by_node)
    process_frozen: dict[str, list[Span]] = field(default_factory=_by_node)
    main_loop_hung: dict[str, list[Span]] = field(default_factory=_by_node)
    """By node: when its main loop waits for the log store."""
    requests_fail: dict[str, list[Span]] = field(default_factory=_by_node)
    """By node: when it serves no client although its Raft works, as with a full audit log."""
    disk_hung: dict[str, list[Span]] = field(default_factory=_by_node)
    """By node: when it can't store an entry or a vote. Nothing shows that until an entry arrives."""
    not_applying: dict[str, list[Span]] = field(default_factory=_by_node)
    """By node: when it stores entries, but applies none. Only its applied index shows that."""
    not_back: dict[str, list[Span]] = field(default_factory=_by_node)
    """By node: when it runs again after a restart, but has not served any request since."""
    low_disk: dict[str, list[Span]] = field(default_factory=_by_node)
    slow_disks: list[tuple[Span, float]] = field(default_factory=list)
    """When all disks are slow, and the seconds that a write then takes. Heartbeats need no disk."""
    api_closed: dict[str, list[Span]] = field(default_factory=_by_node)
    """By node: when the port of its API refuses its sidecar. Raft and the other servers' clients work."""
    token_refused: dict[str, list[Span]] = field(default_factory=_by_node)
    """By node: when it rejects its sidecar's token. As on Vault, the sidecar still gets the node's status."""
    host_down: dict[str, list[Span]] = field(default_factory=_by_node)
    host_paused: dict[str, list[Span]] = field(default_factory=_by_node)
    sidecar_down: dict[str, list[Span]] = field(default_factory=_by_node)
    sidecar_frozen: dict[str, list[Span]] = field(default_factory=_by_node)
    clock_steps: dict[str, list[tuple[float, float]]] = field(default_factory=_by_node)
    """By node: when its clock changes, and by how many seconds."""
    cut: dict[tuple[str, str], list[Span]] = field(default_factory=lambda: {way: [] for way in PAIRS})
    """By direction: when the link loses all packets."""
    bursts: dict[tuple[str, str], list[Span]] = field(default_factory=lambda: {way: [] for way in PAIRS})
    """By direction: when the link loses packets at the rate ``burst_loss``."""
    loss: float = 0.0
    burst_loss: float = 0.0
    jitter: float = 0.0
    """The mean of an additional, exponentially distributed delay of each packet."""
    slow: float = 0.0
    """The mean of an additional, exponentially distributed time to process each request."""
    slow_links: list[Span] = field(default_factory=list)
    """When each packet takes 100 to 800 ms."""
    nodes: tuple[str, ...] = NODES
    """The voters."""
    non_voters: tuple[str, ...] = ()
    """The members that get the log, but neither vote nor count for a majority."""
    firewalls: list[Firewall] = field(default_factory=list)
    blockades: list[Blockade] = field(default_factory=list)
    """The hosts that are at fault for the lasting ones of these firewalls."""
    without_reports: set[str] = field(default_factory=set)
    """The nodes whose sidecars fetch no reports."""
    writes: bool = False
    """Whether a client writes twice per second."""
    single_writes: list[float] = field(default_factory=list)
    """When somebody writes one entry."""
    gives_proofs: bool = False
    """Whether the sidecars test requests, and demand a write of an idle cluster, as on Vault."""
    pending_writes: int = 0
    """How many further entries a leader stores when it loses its majority. Another leader drops them."""
    resets_applied: bool = False
    """Whether a restart resets a node's applied index, as on Consul and Nomad. Vault keeps it."""
    write_probe: bool = False
    """Whether the sidecars have the write probe."""
    maintenances: dict[str, Span] = field(default_factory=dict)
    """By node: when an operator on its host has started a maintenance for it."""
    shares_overrides: bool = False
    """Whether the sidecars have the same ``web.token_file``."""
    has_store: bool = True
    """Whether a sidecar that restarts finds its saved state."""
    restart_time: float = 0.0
    """``cluster.restart_time`` of the sidecars."""
    plain_sidecars: set[str] = field(default_factory=set)
    """The nodes whose sidecars have neither the restart time nor the write probe, as after an upgrade."""
    only_sidecar: str = ""
    """If only one node has a sidecar, that node."""
    is_secured: bool = False
    """Whether the servers show little to strangers, as Vault does.

    Each probe then opens a new connection, and shows only that the process runs. A sidecar whose token is
    rejected gets only its node's indexes.
    """
    names_leader: bool = False
    """Whether such a sidecar instead gets the leader and the age of the last commit, as on Nomad."""

    @property
    def members(self) -> tuple[str, ...]:
        """The voters and the non-voters."""
        return self.nodes + self.non_voters

    @property
    def sidecars(self) -> tuple[str, ...]:
        """The members that have a sidecar."""
        return (self.only_sidecar,) if self.only_sidecar else self.members

    @property
    def has_probes(self) -> bool:
        """Whether any sidecar has the write probe."""
        return self.write_probe and not self.plain_sidecars.issuperset(self.sidecars)

    @property
    def shortest_restart_time(self) -> float:
        """The time for which no restart may page. If the sidecars differ, the shortest time wins."""
        return 0.0 if self.plain_sidecars else self.restart_time

    @property
    def majority(self) -> int:
        """The number of voters that is a quorum."""
        return len(self.nodes) // 2 + 1

    @property
    def uses_reports(self) -> bool:
        """False if all sidecars have turned reports off. If only one fetches none, it is misconfigured."""
        return not self.without_reports.issuperset(self.members)

    def power_off(self, node: str, span: Span) -> None:
        """Switch a host off. Its node and its sidecar start shortly after the host."""
        self.host_down[node].append(span)
        self.process_down[node].append((span[0], span[1] + BOOT))
        self.sidecar_down[node].append((span[0], span[1] + BOOT))

    def cut_link(self, node: str, other: str, span: Span) -> None:
        """Cut the link between two nodes in both directions."""
        self.cut[node, other].append(span)
        self.cut[other, node].append(span)

    def split(self, group: tuple[str, ...], span: Span) -> None:
        """Cut a group of nodes from all others in both directions."""
        for a, b in self.cut:
            if (a in group) is not (b in group):
                self.cut[a, b].append(span)
