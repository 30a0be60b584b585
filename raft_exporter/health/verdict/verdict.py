"""What the sidecars together know about their cluster at present: the leader, the quorum and the problems."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import cached_property
from typing import Final

from msgspec.structs import replace

from raft_exporter.cluster.evidence import Report
from raft_exporter.cluster.observation import UNNAMED
from raft_exporter.cluster.states import State
from raft_exporter.health.alerts.gravity import Gravity
from raft_exporter.health.alerts.open_alerts import next_alerts
from raft_exporter.health.checks import importance
from raft_exporter.health.history.slow_writes import present_latency
from raft_exporter.health.maintenance import all_overrides, muted_members
from raft_exporter.health.moment.writes import WORKING, Obstacle, Work
from raft_exporter.health.problems.consequences import is_form, whole_of
from raft_exporter.health.problems.present import WRITES, PresentProblem
from raft_exporter.health.problems.problem import OpenedAlert, Phase, Problem
from raft_exporter.health.texts.wording import Writer
from raft_exporter.health.verdict.failure_tolerance import Quorum, quorum_of
from raft_exporter.health.verdict.recent_reports import RecentReports
from raft_exporter.health.verdict.standing import UNPROVEN, Standing, Voter, voters_of

QUORUM_IS_LOST: Final = "The quorum is lost."


class Verdict:
    """The present second of the log, as the views and the restart advice need it.

    ``own_report`` returns this sidecar's report. Each part is computed when it is first read.
    """

    def __init__(self, writer: Writer, own_report: Callable[[], Report]) -> None:
        self.writer, self._own_report = writer, own_report
        self.inputs, self.moment, self.past = writer.inputs, writer.second.moment, writer.second.past
        self.alone = self.moment.is_alone
        """Whether this sidecar finds no working majority, but too few others report to confirm that."""

    @property
    def has_leader(self) -> bool | None:
        """Whether the cluster has a leader. None if the sidecars can't tell."""
        if self.alone or self.moment.leader is None:
            return False if self.moment.writes.obstacle is Obstacle.QUORUM_LOST and not self.alone else None
        return bool(self.moment.leader) and self.moment.writes.obstacle is not Obstacle.QUORUM_LOST

    @property
    def leader(self) -> str | None:
        """The id of the leader, if it is known."""
        return self.moment.leader if self.has_leader and self.moment.leader != UNNAMED else None

    @property
    def writes(self) -> bool | None:
        """Whether clients can write through most servers. None if that is unknown."""
        writes = self.moment.writes
        if self.alone or writes.work is Work.UNKNOWN or (writes.is_assumed and self.moment.leader is None):
            return None
        return writes.work in WORKING

    @property
    def suspects_outage(self) -> bool:
        """Whether this sidecar sees an outage, but lacks the reports that would confirm it."""
        return self.alone or self.moment.writes.obstacle is Obstacle.ONE_PROBE_FAILS

    @property
    def has_only_late_answers(self) -> bool:
        """Whether this server's API answers late, and no other sidecar has a recent sign of a leader."""
        is_late = self.inputs.state.node.is_late
        return is_late and not any(each.report.has_leader for each in self.reports.recent.values())

    @property
    def writes_may_stop(self) -> bool:
        """Whether writes work, although there is a problem that usually blocks them."""
        return bool(self.writes and self.moment.writes.obstacle)

    @property
    def latency(self) -> float | None:
        """The seconds that a write takes. None unless writes work, and a probe measures them."""
        inputs = self.inputs
        return present_latency(inputs.state, inputs.sidecar, inputs.now) if self.writes else None

    @cached_property
    def reports(self) -> RecentReports:
        """The recent reports, including this sidecar's."""
        return RecentReports(self.inputs.state, self._own_report(), self.inputs.now)

    @cached_property
    def voters(self) -> dict[str, Voter]:
        """Whether the cluster can rely on each voter. A lone sidecar can't prove that another one is lost."""
        return {
            peer: UNPROVEN
            if self.alone and voter.standing is Standing.LOST and peer not in self.moment.witnesses.seen
            else voter
            for peer, voter in self._suspected_voters.items()
        }

    @cached_property
    def quorum(self) -> Quorum | None:
        """The numbers of voters, and the failure tolerance. None if the members are unknown."""
        return quorum_of(self.inputs.voter_input, self.voters)

    @property
    def suspected_quorum(self) -> Quorum | None:
        """The same as ``quorum``, but without the doubts of a lone sidecar. The metrics export this."""
        return quorum_of(self.inputs.voter_input, self._suspected_voters) if self.alone else self.quorum

    @property
    def missing(self) -> set[str]:
        """The voters that do not count for the failure tolerance."""
        return {peer for peer, voter in self.voters.items() if voter.standing is not Standing.COUNTS}

    @cached_property
    def problems(self) -> tuple[Problem, ...]:
        """The problems that are firing or not proven to have ended, the most important first."""
        found = [each for each, is_proven in self._all if is_proven and each.phase is not Phase.PENDING]
        wholes = [each.key for each in found if not each.muted]
        return tuple(replace(each, part_of=whole_of(each.key, wholes)) for each in found)

    @cached_property
    def pending(self) -> tuple[Problem, ...]:
        """The problems that are being confirmed."""
        return tuple(each for each, is_proven in self._all if is_proven and each.phase is Phase.PENDING)

    @cached_property
    def suspected(self) -> Problem | None:
        """The problem about writes that only Prometheus can confirm, because it scrapes all sidecars."""
        return next((each for each, is_proven in self._all if not is_proven), None)

    @property
    def active(self) -> tuple[Problem, ...]:
        """The ``problems``, and a suspected one that has lasted long enough."""
        suspected = self.suspected
        if suspected is None or suspected.phase is Phase.PENDING:
            return self.problems
        return *self.problems, suspected

    def if_it_fails(self, peer: str) -> str:
        """Return a sentence that says what happens to writes if the member ``peer`` fails next.

        The text is empty if the member is not online, if writes already fail, or if the effect is unknown.
        """
        state, quorum = self.inputs.state, self.quorum
        member = state.members[peer]
        if quorum is None or quorum.lost or self.writes is False or self.alone or self.writes_may_stop:
            return ""
        if member.removed or {member.detected.state, state.shown_state(peer)} != {State.ONLINE}:
            return ""
        return self._without_voter(peer, quorum.quorum) if member.is_voter else "Writes continue."

    def _without_voter(self, peer: str, needed: int) -> str:
        state = self.inputs.state
        others = {other: voter for other, voter in self.voters.items() if other != peer}
        if sum(voter.standing is not Standing.LOST for voter in others.values()) < needed:
            return QUORUM_IS_LOST
        counting = (other for other, voter in others.items() if voter.standing is Standing.COUNTS)
        sure = sum(
            each not in state.overrides or state.shown_state(each) is State.ONLINE for each in counting
        )
        if sure < needed:
            return ""
        return "Writes stop until a new leader is elected." if peer == self.leader else "Writes continue."

    @cached_property
    def _suspected_voters(self) -> dict[str, Voter]:
        doubted = {
            each.peer for each in self.problems if each.check.meaning.lowers_tolerance and each.blames_member
        }
        return voters_of(self.moment, self.inputs, doubted)

    @cached_property
    def _all(self) -> list[tuple[Problem, bool]]:
        """Each problem that the views show, and whether it is proven."""
        return sorted(self._worded(), key=lambda each: importance(each[0].key))

    def _worded(self) -> Iterator[tuple[Problem, bool]]:
        second, writer = self.writer.second, self.writer
        present = [each for each in second.problems if writer.knows(each)]
        for each in present:
            # A problem stays active while its alert stands for it.
            is_told = any(
                each.is_told_by(alert.opened) and second.now - alert.own_at <= 1 for alert in second.alerts
            )
            is_shown = is_told or each.confirmed_in <= 0 or each.check.show_pending
            if is_shown and (each.check.affects_writes or not each.is_disabled):
                problem = writer.worded(each._replace(active_in=0, restart_in=0) if is_told else each)
                yield self._with_alerts(self._with_mute(problem)), self._is_proven(each)
        for each in self._unverified(present):
            yield self._with_alerts(self._with_mute(writer.unverified(each))), True

    def _unverified(self, present: Sequence[PresentProblem]) -> Iterable[PresentProblem]:
        """Return the problems that are not ``present``, but whose alerts stay: nothing shows their end."""
        second = self.writer.second
        keys, subjects = {each.key for each in present}, {each.subject for each in present}
        # The alerts are those of the last whole second, and the evidence may have changed since.
        alerts = next_alerts(second.alerts, second.problems, second.moment, second.past)
        held = (alert.latest for alert in alerts if alert.is_proven and alert.needed_at == second.now)
        absent = (each for each in held if each.subject not in subjects and each.key not in keys)
        apart = (each for each in absent if not any(is_form(each.key, whole) for whole in keys))
        judged = (each for each in apart if each.local or not self.alone)
        return {each.key: each for each in judged if self.writer.knows(each)}.values()

    def _is_proven(self, problem: PresentProblem) -> bool:
        return (
            problem.subject != WRITES
            or (self.moment.is_proven and problem.gravity is not Gravity.UNKNOWN)
            or self.moment.hears_most
        )

    def _with_mute(self, problem: Problem) -> Problem:
        """Return a problem that an override mutes at once, before that override is in the log."""
        muted = muted_members(problem.check, all_overrides(self.inputs.state, self.inputs.now))
        members = problem.members if problem.check.meaning.about_voters else (problem.peer,)
        is_muted = (
            bool(members) and muted.issuperset(members) and not problem.check.meaning.claims_no_majority
        )
        return replace(problem, muted=True) if is_muted else problem

    def _with_alerts(self, problem: Problem) -> Problem:
        alerts = {
            self.writer.observed(alert.since): OpenedAlert(
                problem.title, alert.opened.missing, alert.worsened
            )
            for alert in self.writer.second.alerts
            if alert.opened.key == problem.key
        }
        return replace(problem, alerts=alerts)
