"""A simulated cluster of five nodes whose sidecars export real metrics."""

import re
import time
from collections.abc import Iterator
from typing import Final

import yaml

from raft_exporter.cluster.evidence import (
    ClusterIdentity,
    Configuration,
    Evidence,
    HeartbeatFailed,
    HeartbeatsAnswered,
    NodeIdentity,
    NodeStatus,
    Outcome,
    ProbeKind,
    ProbeResult,
    Role,
    Server,
    StatusLost,
)
from raft_exporter.cluster.histogram import BOUNDS
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.thresholds import Thresholds
from raft_exporter.health.pipeline import HealthChecks
from raft_exporter.views.exposition import Exposition
from raft_exporter.views.metrics import METRICS

NODES: Final = ("n1", "n2", "n3", "n4", "n5")
_LEADER: Final = NODES[0]
VICTIM: Final = NODES[-1]
"""The node that is down in a faulty cluster."""
_SERVERS: Final = tuple(
    Server(id=node, address=f"10.0.0.{node[1:]}:7000", name=f"{node}.example") for node in NODES
)
"""They have names, as in Consul and Nomad. Queries for names then read more series."""
_WELL: Final = 60
"""Seconds that pass before the cluster is used, healthy and, in a faulty cluster, with the fault."""
_NAME: Final = re.compile(r"(?:# (?:HELP|TYPE) )?(\w+?)(?:_bucket|_sum|_count)?\b")


class SyntheticCluster:
    """Five sidecars of one leader and four followers. If ``faulty``, one follower is down."""

    def __init__(self, *, faulty: bool, small: bool = False) -> None:
        self._small = small
        self._turns = 0
        self._down = False
        self._tables = {node: ClusterState(Thresholds.of(1.0), static=(), now=0.0) for node in NODES}
        self._health = {node: HealthChecks() for node in NODES}
        self._expositions = {
            node: self._exposition(table, self._health[node]) for node, table in self._tables.items()
        }
        for node, table in self._tables.items():
            address = _SERVERS[NODES.index(node)].address
            table.inputs.up["observer"] = True
            table.take(NodeIdentity(id=node, address=address, heartbeat_timeout=1.0), 0.0)
            table.take(Configuration(servers=_SERVERS, index=1), 0.0)
        for down in (False, faulty):
            self._down = down
            for _ in range(_WELL):
                self.turn()

    def turn(self) -> None:
        """Simulate one second: process all evidence and update the states."""
        self._turns += 1
        now = float(self._turns)
        reports = [
            report
            for node, table in self._tables.items()
            if (report := self._health[node].report(table, now))
        ]
        for node, table in self._tables.items():
            for evidence in self._of_node(node):
                table.take(evidence, now)
            for report in reports:
                if report.reporter != node:
                    table.take(report, now)
                    table.take(_answered(report.reporter, ProbeKind.SIDECAR), now)
            for peer in NODES:
                table.take(self._probe(peer), now)
            table.detect(now)
            self._health[node].update(table, now)

    def text(self, node: str) -> str:
        """Return the metrics of a node's sidecar."""
        return self._expositions[node].text(small=self._small)

    def _exposition(self, table: ClusterState, health: HealthChecks) -> Exposition:
        return Exposition(
            table,
            now=lambda: float(self._turns),
            perf=time.perf_counter,
            wall=time.time,
            lag=lambda: 0.0,
            store_errors=lambda: 0,
            health=health,
        )

    def _of_node(self, node: str) -> Iterator[Evidence]:
        """Yield the evidence from the node itself: its status, and the heartbeats of the leader."""
        if self._down and node == VICTIM:
            yield StatusLost()
            return
        leads = node == _LEADER
        index = 10 * self._turns
        yield NodeStatus(
            role=Role.LEADER if leads else Role.FOLLOWER,
            term=2,
            last_log_index=index,
            commit_index=index,
            applied_index=index,
            snapshot_index=0,
            fsm_pending=0,
            protocol_version=3,
            leader_id=_LEADER,
            leader_address=_SERVERS[0].address,
            last_contact=None if leads else 0.05,
        )
        yield ClusterIdentity(("the-data",))
        for peer in NODES[1:] if leads else ():
            if self._down and peer == VICTIM:
                yield HeartbeatFailed(peer=peer)
            else:
                buckets = (7, *[0] * len(BOUNDS))
                yield HeartbeatsAnswered(peer=peer, count=7, total=0.002, buckets=buckets)

    def _probe(self, peer: str) -> ProbeResult:
        if self._down and peer == VICTIM:
            return ProbeResult(peer=peer, kind=ProbeKind.RAFT, outcome=Outcome.REFUSED, host_age=0.0)
        return _answered(peer, ProbeKind.RAFT, term=2, last_log_index=10 * self._turns)


def _answered(
    peer: str, kind: ProbeKind, term: int | None = None, last_log_index: int | None = None
) -> ProbeResult:
    return ProbeResult(
        peer=peer,
        kind=kind,
        outcome=Outcome.OK,
        round_trip=0.0002,
        host_age=0.0,
        term=term,
        last_log_index=last_log_index,
    )


def read_by(rules: str) -> frozenset[str]:
    """Return the metrics that a rule file reads, including the queries in its annotations."""
    words = {
        word
        for group in yaml.safe_load(rules)["groups"]
        for rule in group["rules"]
        for text in (rule["expr"], *rule.get("annotations", {}).values())
        for word in re.findall(r"(\w+?)(?:_bucket|_sum|_count)?\b", text)
    }
    return frozenset(metric.name for metric in METRICS if metric.name in words)


def only(text: str, names: frozenset[str]) -> str:
    """Return the exposition text with only these metrics."""
    lines = text.splitlines(keepends=True)
    return "".join(line for line in lines if (found := _NAME.match(line)) and found[1] in names)


def series(text: str) -> int:
    """Return the number of series in an exposition text."""
    return sum(not line.startswith("#") for line in text.splitlines())
