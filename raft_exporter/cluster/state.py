"""The cluster state: everything that one sidecar knows about its node and the members.

The sources pass their evidence to :meth:`ClusterState.take`. The sidecar calls :meth:`ClusterState.detect`
several times per second, which runs the failure detector for each member. The health checks, the metrics, the
API and the event log read the result.

``knowledge.py`` has the fields and the queries. ``node_evidence.py``, ``report_evidence.py`` and
``member_list.py`` take the evidence. These modules do no I/O and read no clock: ``now``, the observed time in
seconds, is an argument.
"""

from collections.abc import Callable, Mapping, Sequence
from typing import Any, Final

from raft_exporter.cluster.detection import detect, resume
from raft_exporter.cluster.evidence import (
    ClusterIdentity,
    Configuration,
    Evidence,
    HeartbeatFailed,
    HeartbeatsAnswered,
    LeaderChanged,
    LeaderHeard,
    MainLoopWorked,
    MemberLog,
    MembersNamed,
    NodeIdentity,
    NodeStatus,
    OtherReport,
    ProbeResult,
    Report,
    RequestServed,
    RoleChanged,
    Server,
    ServerOpinion,
    SidecarPaused,
    StatusLost,
    TelemetryHeard,
    Timed,
)
from raft_exporter.cluster.knowledge import Knowledge
from raft_exporter.cluster.member import Transition
from raft_exporter.cluster.member_list import take_configuration, take_identity, update_members
from raft_exporter.cluster.node_evidence import (
    lose_status,
    take_failed_heartbeat,
    take_heartbeats,
    take_leader,
    take_leader_heartbeat,
    take_log,
    take_main_loop,
    take_probe,
    take_role,
    take_status,
    take_telemetry,
)
from raft_exporter.cluster.own_report import own_report
from raft_exporter.cluster.remembering import remember, restore, take_introduction
from raft_exporter.cluster.report_evidence import take_other_report, take_report
from raft_exporter.cluster.saved_state import Memory
from raft_exporter.cluster.thresholds import Thresholds

_TAKERS: Final[Mapping[type[Evidence], Callable[[Knowledge, Any, float], None]]] = {
    ProbeResult: take_probe,
    HeartbeatsAnswered: take_heartbeats,
    HeartbeatFailed: take_failed_heartbeat,
    LeaderHeard: take_leader_heartbeat,
    TelemetryHeard: take_telemetry,
    Timed: lambda state, evidence, now: state.node.add_timer(evidence, now),
    MainLoopWorked: take_main_loop,
    MemberLog: take_log,
    RequestServed: lambda state, evidence, now: state.node.add_request(evidence, now),
    NodeStatus: take_status,
    StatusLost: lose_status,
    RoleChanged: take_role,
    LeaderChanged: take_leader,
    NodeIdentity: take_identity,
    Configuration: take_configuration,
    Report: take_report,
    OtherReport: take_other_report,
    ServerOpinion: lambda state, evidence, now: state.node.add_opinion(evidence, now),
    ClusterIdentity: lambda state, evidence, now: state.history.identity.take(evidence, now),
    SidecarPaused: resume,
    MembersNamed: take_introduction,
}


class ClusterState(Knowledge):
    """What one sidecar knows about its cluster.

    ``static`` are the configured members. They are used until the node reports its Raft configuration.
    """

    def __init__(self, thresholds: Thresholds, static: Sequence[Server], now: float) -> None:
        super().__init__(thresholds, static, now)
        update_members(self, now)

    def take(self, evidence: Evidence, now: float) -> None:
        """Add evidence at the time ``now``.

        Evidence about a server that is not a member is ignored.
        """
        self.inputs.heard |= not isinstance(evidence, NodeIdentity)
        _TAKERS[type(evidence)](self, evidence, now)

    def adopt(self, thresholds: Thresholds, static: Sequence[Server], now: float) -> None:
        """Use the thresholds and static members of a reloaded configuration.

        If the node has reported its HeartbeatTimeout, that takes precedence over the one in ``thresholds``.
        """
        timeout = self.reported_heartbeat_timeout
        self.thresholds = thresholds if timeout is None else Thresholds.of(timeout, thresholds.policy)
        self.static = tuple(static)
        update_members(self, now, grace=self.thresholds.join_grace)

    def detect(self, now: float) -> list[Transition]:
        """Update all detected states, and return the changes since the last call."""
        return detect(self, now)

    def report(self, now: float) -> Report | None:
        """Return the report for the other sidecars, or None if the node's id is unknown."""
        return own_report(self, now)

    def remember(self, now: float) -> Memory:
        """Return what is stored for the next start of the sidecar."""
        return remember(self, now)

    def restore(self, memory: Memory, age: float, now: float) -> bool:
        """Restore the state that was stored ``age`` seconds ago, and return whether it was used."""
        return restore(self, memory, age, now)
