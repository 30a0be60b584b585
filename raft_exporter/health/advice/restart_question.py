"""The question whether one member may be restarted now, with all the evidence that its answer may use."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

from raft_exporter.cluster.state import ClusterState
from raft_exporter.health.alerts.notifications import worded
from raft_exporter.health.checks.check import Restart
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.pipeline import HealthChecks
from raft_exporter.health.problems.problem import Problem
from raft_exporter.health.verdict.verdict import Verdict
from raft_exporter.health.voters.standing import Standing


@dataclass(frozen=True)
class RestartQuestion:
    """Asks about a restart of the member ``peer`` at the time ``now``."""

    state: ClusterState
    health: HealthChecks
    verdict: Verdict
    peer: str
    now: float

    @property
    def name(self) -> str:
        """The name of ``peer``."""
        return self.state.name_of(self.peer)

    @property
    def others(self) -> list[str]:
        """The ids of the voters other than ``peer``."""
        return [member.server.id for member in self.state.members.voters if member.server.id != self.peer]

    @property
    def first(self) -> Problem | None:
        """The problem of a leader that must restart before all other members."""
        return first_with(Restart.FIRST, self.verdict.problems)

    @property
    def is_first(self) -> bool:
        """Whether ``peer`` is the leader that must restart before all other members."""
        return self.first is not None and self.first.peer == self.peer

    @property
    def is_repair(self) -> bool:
        """Whether the restart is meant to repair ``peer``: it is lost, or is a leader that blocks writes."""
        voter = self.verdict.voters.get(self.peer)
        return self.is_first or (voter is not None and voter.standing is Standing.LOST)

    def worded(self, problem: Problem, sidecar: SidecarStatus | None = None) -> Problem:
        """Return a problem with its texts. ``sidecar`` replaces this sidecar's status and wording."""
        others = [each.present for each in (*self.verdict.problems, *self.verdict.pending)]
        return worded(problem, self.state, sidecar or self.health.sidecar, others, writes=self.verdict.writes)


def first_with(restart: Restart, problems: Iterable[Problem]) -> Problem | None:
    """Return the first of the ``problems`` that has this bearing on restarts."""
    return next((problem for problem in problems if problem.restart is restart), None)
