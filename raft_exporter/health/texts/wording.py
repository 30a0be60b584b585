"""Writes the title, the text and the first step of a problem."""

from collections.abc import Mapping
from dataclasses import dataclass
from math import inf
from typing import Final

from msgspec.structs import replace

from raft_exporter.cluster.observation import LocalFault
from raft_exporter.health.alerts.gravity import Gravity
from raft_exporter.health.checks import slow_writes
from raft_exporter.health.checks.causes import ACCEPT_SIZE, MAY_LEAD
from raft_exporter.health.checks.check import CheckInput, Finding, HealthCheck, Subject
from raft_exporter.health.checks.data_lost import DATA_LOST
from raft_exporter.health.checks.leader import RECURRING
from raft_exporter.health.checks.members import PEER_OFFLINE, VOTERS_MISSING
from raft_exporter.health.checks.node import NODE_ISOLATED, SOURCE_DOWN, TEST_ALERT
from raft_exporter.health.checks.quorum import QUORUM_AT_RISK, QUORUM_LOST
from raft_exporter.health.inputs.templates import TemplateContext, for_system
from raft_exporter.health.moment.faults import Kind
from raft_exporter.health.moment.moment import ClusterMoment
from raft_exporter.health.moment.writes import WORKING, Work
from raft_exporter.health.playback import Second
from raft_exporter.health.problems.present import RISK, WRITES, PresentProblem
from raft_exporter.health.problems.problem import Phase, Problem
from raft_exporter.health.texts.explanations import explanation_of, with_lost_packets
from raft_exporter.health.texts.isolation import UNCONFIRMED, is_half_lost
from raft_exporter.health.texts.names import about_known, known, names_of
from raft_exporter.health.texts.pod_command import with_pod_command
from raft_exporter.health.texts.remote import MOVE_SIDECAR, ONLY_API, reaches_only_api
from raft_exporter.health.texts.volume_first import volume_first
from raft_exporter.health.write_sentences import WriteEffect, joined, still_work_with

_LONG_STEP: Final = 300
"""The length in characters above which a step gets no further sentence. It must fit into two labels."""


@dataclass(frozen=True)
class Writer:
    """Puts the problems of one ``second`` into words, at the sidecar of the node ``own``."""

    second: Second
    inputs: CheckInput
    own: str
    details: Mapping[LocalFault, Finding]
    """What this sidecar knows about the faults that it sees itself."""

    def observed(self, time: float) -> float:
        """Convert a time of the log to one of the observed clock."""
        return time - self.inputs.state.paused_for

    def knows(self, problem: PresentProblem) -> bool:
        """Return whether a problem is about a known member. Another sidecar could name any id."""
        return bool(known(self.inputs, [problem.peer]))

    def details_of(self, problem: PresentProblem) -> Finding | None:
        """Return what this sidecar has found, if it sees the local fault of a problem itself."""
        return next(
            (each for fault, each in self.details.items() if (fault.check, fault.peer) == problem.key), None
        )

    def name_of(self, problem: PresentProblem) -> str:
        """Return the name of a problem's member. A sealed or new server may not have told its id."""
        state, sidecar = self.inputs.state, self.inputs.sidecar
        if problem.check.subject is not Subject.NODE or problem.peer != self.own or state.node.id:
            return state.name_of(problem.peer) if problem.peer else ""
        # Without the host name, the alerts about several servers without data would have the same labels.
        is_new = problem.check is SOURCE_DOWN and sidecar.has_not_joined
        return sidecar.introduction.name or (sidecar.host if is_new else "")

    def worded(self, problem: PresentProblem) -> Problem:
        """Return a problem with its texts."""
        inputs, moment, check = self.inputs, self.second.moment, problem.check
        finding = with_lost_packets(self._finding(problem), problem, self.second, inputs)
        facts = Problem(
            check=check,
            peer=problem.peer,
            phase=Phase.FIRING if problem.confirmed_in <= 0 else Phase.PENDING,
            since=self.observed(problem.since),
            active_in=0.0 if problem.confirmed_in == inf else max(problem.confirmed_in, 0.0),
            cause=finding.cause,
            members=known(inputs, finding.members),
            abandoned=finding.abandoned,
            blocks_writes=_blocks_writes(problem, moment),
            name=self.name_of(problem),
            muted=problem.is_muted,
            waits_for=0.0 if problem.restart_in == inf else max(problem.restart_in, 0.0),
        )
        if self._rests_on_failed_probes(problem):
            return replace(facts, title=ONLY_API, summary=ONLY_API, step=MOVE_SIDECAR)
        about = inputs.about(*facts.members)
        step = finding.specific_step or check.step_for(finding.cause, about, abandoned=finding.abandoned)
        volume, step = volume_first(facts, inputs.state, inputs.sidecar) or ("", self._with_size(step, facts))
        effect = _effect(problem, finding, moment)
        is_guess = check is QUORUM_LOST and not moment.is_proven
        what = joined(finding.specific_summary if is_guess else _what_is_wrong(check, finding, about), volume)
        of_writes = effect if check.affects_writes else None
        still_work = _is_known_to_work(moment) and not check.delivery.omits_writes_sentence
        return replace(
            facts,
            title=joined(effect, what),
            summary=joined(what, None if of_writes else effect, finding.detail),
            text=joined(finding.detail, _about_writes(problem, effect, moment)),
            effect=joined(of_writes or (WriteEffect.STILL_WORK if still_work else "")),
            step=self._with_commands(self._step_about_data(problem) or step, facts),
        )

    def unverified(self, problem: PresentProblem) -> Problem:
        """Return a problem that no sidecar sees at present, although nothing shows its end."""
        check, about = problem.check, about_known(self.inputs, problem.missing or (problem.peer,))
        what = _what_is_wrong(check, Finding(cause=problem.cause), about)
        what = what or about.text("{member} {is} unavailable." if problem.missing else "")
        why, verb = self._why_unverified(problem)
        facts = Problem(
            check=check,
            peer=problem.peer,
            phase=Phase.UNVERIFIED,
            since=self.observed(problem.since),
            cause=problem.cause,
            members=known(self.inputs, filter(None, problem.missing or (problem.peer,))),
            blocks_writes=None if check.affects_writes else False,
            name=self.name_of(problem),
            title=joined(WriteEffect.MAY_BE_BLOCKED if check.affects_writes else check.stated_effect, what),
            summary=joined(what, "This is unverified.", why),
            text=joined("This is unverified.", why),
        )
        step = f"{verb} whether the problem persists. If it does: {check.step_for(problem.cause, about)}"
        return replace(facts, step=self._with_commands(step, facts))

    def _why_unverified(self, problem: PresentProblem) -> tuple[str, str]:
        """Return why no sidecar can tell whether a problem has ended, and the first words of the step."""
        if not problem.local:
            return "The sidecars can't tell yet whether it has ended.", "Check"
        node, name = problem.local[0], names_of(self.inputs, problem.local[:1])
        if node in self.second.moment.witnesses.seen:
            doctor = f"Run raft-exporter doctor on {name}, and check"
            return f"The sidecar on {name} can't tell whether it has ended.", doctor
        return f"The sidecar on {name} does not report whether it has ended.", "Check that sidecar, and"

    def _with_commands(self, step: str, problem: Problem) -> str:
        """Return a step whose commands fit this sidecar's pod and instance."""
        state, sidecar, leader = self.inputs.state, self.inputs.sidecar, self.second.moment.leader or ""
        if not sidecar.namespace:  # on a host, the sidecar's socket and the server log need root
            step = step.replace("raft-exporter doctor", "sudo raft-exporter doctor")
        step = with_pod_command(step, problem, state, sidecar, leader if leader in state.members else "")
        return for_system(step, sidecar.instance)

    def _finding(self, problem: PresentProblem) -> Finding:
        inputs, latency = self.inputs, self.inputs.trends.slow_writes.latency
        if problem.check is slow_writes.COMMIT_SLOW and problem.cause is None:
            if self.second.moment.probes or not inputs.trends.slow_commits:
                return slow_writes.explained(inputs, latency, slow_writes.probed_latency(inputs))
            return slow_writes.explained(inputs, inputs.trends.commit_time, inputs.trends.slow_commits)
        own = self.details_of(problem) if problem.local else None
        if own is None:
            return explanation_of(problem, self.second, inputs)
        if problem.check is VOTERS_MISSING:
            count = len(inputs.voters)
            own = own._replace(
                detail=joined("There is 1 voter." if count == 1 else f"There are {count} voters.", own.detail)
            )
        # A node that has not told its id has the name of its host.
        peer = (inputs.state.node.id or "") if problem.check.subject is Subject.NODE else problem.peer
        return own._replace(members=own.members or (peer,))

    def _with_size(self, step: str, problem: Problem) -> str:
        """Return a step that also says how to accept that the cluster has removed a member."""
        members = self.inputs.state.members
        has_removed = any(peer in members and members[peer].removed for peer in problem.members)
        fits = ACCEPT_SIZE not in step and len(step) <= _LONG_STEP
        return (
            joined(step, ACCEPT_SIZE)
            if problem.check in {PEER_OFFLINE, QUORUM_AT_RISK} and has_removed and fits
            else step
        )

    def _step_about_data(self, problem: PresentProblem) -> str:
        """The usual advice can destroy what is left of the data, so that must be saved first."""
        for other in self.second.problems:
            follows_loss = other.check is DATA_LOST and problem.check is not TEST_ALERT
            comes_first = problem.check.is_about_writes or follows_loss
            if other.check.meaning.about_data and other.is_due and comes_first:
                finding = self._finding(other)
                about = about_known(self.inputs, finding.members)
                return finding.specific_step or other.check.step_for(finding.cause, about)
        return ""

    def _rests_on_failed_probes(self, problem: PresentProblem) -> bool:
        """Return whether the usual texts would blame a working cluster whose ports are out of reach."""
        inputs = self.inputs
        is_of_probes = problem.subject in {WRITES, RISK} or problem.check in {NODE_ISOLATED, PEER_OFFLINE}
        return is_of_probes and reaches_only_api(inputs.state, inputs.now, is_remote=inputs.sidecar.is_remote)


def _what_is_wrong(check: HealthCheck, finding: Finding, about: TemplateContext) -> str:
    """Return the sentences that name the members and the cause.

    The check's summary follows if the check is about the cluster, and the cause only names members.
    """
    cause, summary = finding.cause.summary if finding.cause else "", about.text(check.summary)
    is_of_cluster = check.subject is Subject.CLUSTER
    if finding.specific_summary:
        return joined(finding.specific_summary, summary if is_of_cluster else "")
    return joined(about.text(cause), summary if not cause or (is_of_cluster and "{member}" in cause) else "")


def _blocks_writes(problem: PresentProblem, moment: ClusterMoment) -> bool | None:
    if problem.subject != WRITES or moment.writes.work in WORKING or problem.gravity is Gravity.UNKNOWN:
        return False
    return (moment.writes.work is Work.BLOCKED and moment.is_proven) or None


def _effect(problem: PresentProblem, finding: Finding, moment: ClusterMoment) -> WriteEffect | None:
    """Return the first sentence of a title. The state of writes takes precedence over the usual effect."""
    usual = problem.check.effect_for(problem.cause)
    if problem.subject == RISK and finding.cause is MAY_LEAD:
        return WriteEffect.MAY_BE_BLOCKED
    if {moment.faults[each].kind for each in problem.missing} == {Kind.CANNOT_CONNECT}:
        return WriteEffect.ONE_MORE_MAY_STOP
    if problem.subject != WRITES or problem.cause is RECURRING:
        return usual
    if problem.gravity is Gravity.MAY_STOP:
        return WriteEffect.MAY_STOP
    if not moment.is_proven:
        return WriteEffect.MAY_BE_BLOCKED
    is_unsure = usual in {WriteEffect.MAY_BE_BLOCKED, WriteEffect.FORWARDED_MAY_FAIL}
    return WriteEffect.BLOCKED if is_unsure and moment.writes.work is Work.BLOCKED else usual


def _about_writes(problem: PresentProblem, effect: WriteEffect | None, moment: ClusterMoment) -> str:
    """Return whether writes work, unless the title says that."""
    if problem.subject == WRITES:
        is_sure = moment.is_proven or problem.gravity is Gravity.UNKNOWN or is_half_lost(moment)
        return "" if is_sure else UNCONFIRMED
    is_in_title = problem.check.affects_writes or effect is WriteEffect.MAY_BE_BLOCKED
    return "" if is_in_title or problem.check.delivery.omits_writes_sentence else state_of_writes(moment)


def state_of_writes(moment: ClusterMoment) -> str:
    """Return whether writes work at present, and with how many voters if one is missing."""
    if not _is_known_to_work(moment):
        is_blocked = moment.writes.work is Work.BLOCKED and moment.is_proven
        return WriteEffect.BLOCKED if is_blocked else WriteEffect.UNKNOWN
    if moment.writes.obstacle:
        return WriteEffect.MAY_STOP
    seats = moment.seats
    faults = (fault for peer, fault in moment.faults.items() if peer in seats)
    out = sum(fault.is_lost or fault.kind in {Kind.CUT_OFF, Kind.LEFT} for fault in faults)
    return still_work_with(len(seats) - out, len(seats)) if out else WriteEffect.STILL_WORK


def _is_known_to_work(moment: ClusterMoment) -> bool:
    """Members that answer probes prove nothing about writes while no source names a leader."""
    return moment.writes.work in WORKING and not (moment.writes.is_assumed and moment.leader is None)
