"""The question whether one member may be restarted now, with all the evidence that its answer may use."""

from collections.abc import Iterable
from dataclasses import dataclass
from functools import cached_property
from typing import Final

from raft_exporter.cluster.evidence import Sign
from raft_exporter.cluster.observation import Entries, Sight
from raft_exporter.cluster.quorum import majority
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import Reason
from raft_exporter.health.checks.check import HealthCheck, Restart
from raft_exporter.health.checks.node import ADDRESS_CHANGED
from raft_exporter.health.moment.writes import OF_WRITE_PROBES, Obstacle
from raft_exporter.health.pipeline import HealthChecks
from raft_exporter.health.problems.problem import Problem
from raft_exporter.health.verdict.standing import Absence, Standing
from raft_exporter.health.verdict.verdict import Verdict

_FAILED: Final = {Sight.DOWN, Sight.GONE, Sight.FROZEN, Sight.STALLED}
_BEHIND: Final = {Entries.CATCHING_UP, Entries.NOT_GROWING}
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

    @cached_property
    def disabled(self) -> list[Problem]:
        """The problems that the verdict leaves out, because their checks are turned off.

        Turning a check off accepts its problem. But that can't make up for a missing voter, or for lost data.
        """
        writer = self.verdict.writer
        hidden = (each for each in writer.second.problems if each.is_disabled and each.confirmed_in <= 0)
        return [writer.worded(each) for each in hidden if writer.knows(each)]

    @property
    def all_problems(self) -> list[Problem]:
        """The problems of the verdict, and those whose checks are turned off."""
        return [*self.verdict.problems, *self.disabled]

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
        """Whether the restart is meant to repair ``peer``: it is lost, or is a leader that blocks writes.

        A server that is only cut off from the leader works again as soon as its link does.
        """
        voter = self.verdict.voters.get(self.peer)
        is_lost = voter is not None and voter.standing is Standing.LOST
        is_cut_off = voter is not None and voter.absence is Absence.NOT_FOLLOWING
        return self.is_first or (is_lost and not is_cut_off and not self.only_looks_dead)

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
        """The members that do not use their data volume."""
        return {peer for peer in self.state.members if self.shows(peer, Sign.VOLUME_MISSING, ADDRESS_CHANGED)}

    def shows(self, peer: str, sign: Sign, check: HealthCheck | None = None) -> bool:
        """Return whether a member's own sidecar sees a sign at it, and has not turned the sign's check off.

        The sign counts at once, before its ticket is due. If that sidecar has stopped, its last observation
        still counts.
        """
        name, witnesses = check.name if check else None, self.verdict.moment.witnesses
        if received := self.verdict.reports.recent.get(peer):
            return (peer, sign) in received.assessment.signs and name not in received.assessment.disabled
        return witnesses.last_showed(peer, sign) and name not in witnesses.row[peer].seen.settings.disabled

    @property
    def only_looks_dead(self) -> bool:
        """Whether the others get no answer from ``peer``, but its own sidecar sees it working.

        The server may still help to commit, as behind a firewall that spares the open connections.
        """
        reports, member = self.verdict.reports, self.state.members[self.peer]
        # The server answers its own sidecar, which therefore needs the failed links of the others.
        is_unreachable = self.peer in self.verdict.moment.links.incoming
        looks_dead = is_unreachable or member.detected.reason in _NO_ANSWER
        return reports.answers_own_sidecar(self.peer) and looks_dead and not reports.is_down(self.peer)

    @property
    def raft_works(self) -> bool | None:
        """Whether writes work by Raft's own state. A failing write probe alone must not allow a restart."""
        obstacle = self.verdict.moment.writes.obstacle
        if obstacle in OF_WRITE_PROBES:
            return True
        is_unclear = self.verdict.writes_may_stop or obstacle is Obstacle.MOST_EXPIRED
        return None if is_unclear else self.verdict.writes

    @property
    def is_proven_lost(self) -> bool:
        """Whether ``peer`` is part of no working majority, because each one has a sidecar that sees it fail.

        Its own sidecar must not contradict. A voter that a follower can't reach may still work with the
        leader. So a follower's sidecar counts only if it has no leader, or if the leader's agrees.
        """
        witnesses = self.verdict.moment.witnesses
        views = witnesses.views_of(self.peer)
        claims = {node for node, view in views.items() if view.sight in _FAILED or view.entries in _BEHIND}
        if self.peer in views and self.peer not in claims:
            return False
        proofs = {node for node in claims if witnesses.seen[node].leader in {None, "", *claims}}
        return len(set(witnesses.voters) - proofs) < majority(len(witnesses.voters))


def first_with(restart: Restart, problems: Iterable[Problem]) -> Problem | None:
    """Return the first of the ``problems`` that has this bearing on restarts."""
    return next((problem for problem in problems if problem.restart is restart), None)
