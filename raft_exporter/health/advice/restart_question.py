"""The question whether one member may be restarted now, with all the evidence that its answer may use."""

from collections.abc import Iterable
from dataclasses import dataclass
from functools import cached_property
from typing import Final

from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import Reason
from raft_exporter.health.alerts.notifications import worded
from raft_exporter.health.checks.check import Restart
from raft_exporter.health.checks.node import ADDRESS_CHANGED
from raft_exporter.health.checks.volume import CAUSES, without_volume
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.pipeline import HealthChecks
from raft_exporter.health.problems.problem import Problem
from raft_exporter.health.verdict.verdict import Verdict
from raft_exporter.health.voters.standing import Standing

_NO_ANSWER: Final = {Reason.REFUSED, Reason.SILENT_FOR_ALL, Reason.HEARD_BY_OTHERS, Reason.BAD_ANSWER}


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
        is_lost = voter is not None and voter.standing is Standing.LOST
        return self.is_first or (is_lost and not self.only_looks_dead)

    @property
    def lacks_volume(self) -> bool:
        """Whether the restart is meant to give ``peer`` its data volume back.

        That is a repair too. But the server may work, and then needs the same proofs as any working voter.
        """
        return self.peer in self.without_volume

    @property
    def is_any_repair(self) -> bool:
        """Whether the restart is meant to repair ``peer``, or to give it its data volume back."""
        return self.is_repair or self.lacks_volume

    @cached_property
    def without_volume(self) -> set[str]:
        """The members that do not use their data volume, unless their sidecars have that check turned off.

        The sign counts at once, before its ticket is due. If a sidecar has stopped, its last report and its
        ticket still count.
        """
        recent = self.verdict.vote.recent
        reports = without_volume({**self.state.reports.latest(), **recent}.values())
        tickets = (each for each in self.verdict.problems if each.cause in CAUSES and not each.disabled)
        return {
            *(peer for peer, each in reports.items() if ADDRESS_CHANGED.name not in each.assessment.disabled),
            *(each.peer for each in tickets if each.peer not in recent),
        }

    @property
    def only_looks_dead(self) -> bool:
        """Whether the others get no answer from ``peer``, but its own sidecar sees it working.

        The server may still help to commit, as behind a firewall that spares the open connections.
        """
        vote, member = self.verdict.vote, self.state.members[self.peer]
        received = vote.fresh.get(self.peer)
        contact = received.members.get(self.peer) if received else None
        works = contact is not None and not contact.unanswered and bool(vote.process_runs(self.peer))
        # The server answers its own sidecar, which therefore needs the failed links of the others.
        is_unreachable = self.peer in self.health.findings.links.diagnosis.incoming
        looks_dead = is_unreachable or member.detected.reason in _NO_ANSWER
        return works and looks_dead and not vote.is_down(self.peer)

    def worded(self, problem: Problem, sidecar: SidecarStatus | None = None) -> Problem:
        """Return a problem with its texts. ``sidecar`` replaces this sidecar's status and wording."""
        others = [each.present for each in (*self.verdict.problems, *self.verdict.pending)]
        return worded(problem, self.state, sidecar or self.health.sidecar, others, writes=self.verdict.writes)


def first_with(restart: Restart, problems: Iterable[Problem]) -> Problem | None:
    """Return the first of the ``problems`` that has this bearing on restarts."""
    return next((problem for problem in problems if problem.restart is restart), None)
