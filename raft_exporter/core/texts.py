"""Writes what a person reads: the title, the text and the first step of an alert, and its last message."""

from collections.abc import Iterator, Mapping
from typing import Final, NamedTuple

from msgspec.structs import replace

from raft_exporter.core.alerts import Alert
from raft_exporter.core.explanations import cause_of, explanation_of, with_lost_packets
from raft_exporter.core.faults import Kind
from raft_exporter.core.moment import ClusterMoment
from raft_exporter.core.observation import LocalFault
from raft_exporter.core.observer import NOTICED_AFTER, STUCK_AFTER
from raft_exporter.core.past import Topic
from raft_exporter.core.problems.of_writes import BETWEEN_OUTAGES
from raft_exporter.core.problems.problem import RISK, WRITES, PresentProblem
from raft_exporter.core.story import Second
from raft_exporter.core.writes import WORKING, Obstacle, Work
from raft_exporter.health.alerts import resolution
from raft_exporter.health.alerts.gravity import Gravity
from raft_exporter.health.alerts.held_stops import held_stops_of, with_held_stops
from raft_exporter.health.alerts.notifications import UNCONFIRMED, what_is_wrong
from raft_exporter.health.alerts.pod_command import with_pod_command
from raft_exporter.health.alerts.volume_first import volume_first
from raft_exporter.health.checks import past_summary, slow_writes
from raft_exporter.health.checks.check import CheckInput, Finding
from raft_exporter.health.checks.data_lost import DATA_LOST
from raft_exporter.health.checks.leader import RECURRING
from raft_exporter.health.checks.node import TEST_ALERT
from raft_exporter.health.inputs.durations import rounded_up
from raft_exporter.health.inputs.templates import for_system
from raft_exporter.health.inputs.write_probe import FAILED_AFTER
from raft_exporter.health.problems import problem as worded
from raft_exporter.health.write_sentences import (
    NO_ALL_CLEAR,
    WriteEffect,
    joined,
    still_work_with,
    work_again_after,
)

_UNNOTICED: Final = {
    **dict.fromkeys((Obstacle.PROBES_FAIL, Obstacle.PROBES_LATE), FAILED_AFTER),
    **dict.fromkeys((Obstacle.NOT_COMMITTING, Obstacle.NOT_APPLYING), STUCK_AFTER),
    Obstacle.NOT_FORWARDED: 15,  # the rarest test of forwarding runs every 20 s
}
"""Seconds that an outage has lasted before its obstacle shows, if that is not the failure detector's 2 s."""
_UNKNOWN_AT_MOST: Final = 5
"""Seconds for which writes may be unknown around an outage whose length is stated."""

type Details = Mapping[LocalFault, Finding]
"""What this sidecar knows about its own faults."""


class Texts(NamedTuple):
    """The words of a notification."""

    title: str
    text: str
    step: str


def texts_of(problem: PresentProblem, second: Second, inputs: CheckInput, details: Details) -> Texts:
    """Return the words for a problem of the present second."""
    state, sidecar, moment = inputs.state, inputs.sidecar, second.moment
    finding = with_lost_packets(_finding(problem, moment, inputs, details), problem, second, inputs)
    about = inputs.about(*finding.members)
    facts = worded.Problem(
        check=problem.check,
        cause=finding.cause,
        members=finding.members,
        specific_summary=finding.specific_summary,
        abandoned=finding.abandoned,
        own=True,
    )
    step = finding.specific_step or problem.check.step_for(finding.cause, about, abandoned=finding.abandoned)
    volume, step = volume_first(facts, state, sidecar) or ("", step)
    step = _step_about_data(problem, second, inputs, details) or step
    step = with_pod_command(step, facts, state, sidecar) if sidecar.namespace else step
    text = joined(finding.detail, _about_writes(problem, moment))
    facts = with_held_stops(
        replace(facts, text=text, step=step), held_stops_of(state, inputs.now, sidecar.unix_time)
    )
    title = joined(_effect(problem, moment), what_is_wrong(facts, about).text, volume)
    return Texts(title, facts.text, for_system(facts.step, sidecar.instance))


def _finding(problem: PresentProblem, moment: ClusterMoment, inputs: CheckInput, details: Details) -> Finding:
    if problem.check is slow_writes.COMMIT_SLOW and problem.cause is None:
        return slow_writes.explained(
            inputs, inputs.trends.slow_writes.latency, slow_writes.probed_latency(inputs)
        )
    own = next((each for fault, each in details.items() if (fault.check, fault.peer) == problem.key), None)
    if problem.local is None or own is None:
        return explanation_of(problem, moment, inputs)
    return own._replace(members=own.members or (problem.peer,))


def _step_about_data(problem: PresentProblem, second: Second, inputs: CheckInput, details: Details) -> str:
    """The usual advice for an outage can destroy what is left of the data, so that must be saved first."""
    about_data = (each for each in second.problems if each.check.meaning.about_data and each.is_due)
    other = next(about_data, None)
    if other is None or not problem.check.is_about_writes:
        return ""
    finding = _finding(other, second.moment, inputs, details)
    return finding.specific_step or other.check.step_for(finding.cause, inputs.about(*finding.members))


def _effect(problem: PresentProblem, moment: ClusterMoment) -> WriteEffect | None:
    """Return the first sentence of a title. The state of writes takes precedence over the usual effect."""
    usual = problem.check.effect_for(problem.cause)
    if problem.subject == RISK and all(
        moment.faults[each].kind is Kind.CANNOT_CONNECT for each in problem.missing
    ):
        return WriteEffect.ONE_MORE_MAY_STOP if problem.missing else usual
    if problem.subject != WRITES or problem.cause is RECURRING:
        return usual
    if problem.gravity is Gravity.MAY_STOP:
        return WriteEffect.MAY_STOP
    if not moment.is_proven:
        return WriteEffect.MAY_BE_BLOCKED
    is_unsure = usual in {WriteEffect.MAY_BE_BLOCKED, WriteEffect.FORWARDED_MAY_FAIL}
    return WriteEffect.BLOCKED if is_unsure and moment.writes.work is Work.BLOCKED else usual


def _about_writes(problem: PresentProblem, moment: ClusterMoment) -> str:
    """Return whether writes work, unless the title says that."""
    if problem.subject == WRITES:
        return "" if moment.is_proven or problem.gravity is Gravity.UNKNOWN else UNCONFIRMED
    if problem.check.delivery.omits_writes_sentence:
        return ""
    if moment.writes.work not in WORKING:
        return (
            WriteEffect.BLOCKED
            if moment.writes.work is Work.BLOCKED and moment.is_proven
            else WriteEffect.UNKNOWN
        )
    seats = moment.seats
    faults = (fault for peer, fault in moment.faults.items() if peer in seats)
    out = sum(fault.is_lost or fault.kind in {Kind.CUT_OFF, Kind.LEFT} for fault in faults)
    return still_work_with(len(seats) - out, len(seats)) if out else WriteEffect.STILL_WORK


def resolution_of(alert: Alert, second: Second, inputs: CheckInput) -> str:
    """Return what is true now, for an alert's last message. Empty if any text would seem good news."""
    problem, moment = alert.opened, second.moment
    if problem.check is TEST_ALERT:
        return resolution.TEST_ENDED
    if problem.check is DATA_LOST:
        return resolution.DATA_IS_BACK if inputs.state.history.has_returned else resolution.STILL_LOST
    if moment.writes.work not in WORKING:
        last_word = NO_ALL_CLEAR if moment.writes.work is Work.BLOCKED else WriteEffect.UNKNOWN
        return last_word if problem.subject == WRITES else ""
    if problem.subject == WRITES:
        beginning = _writes_are_back(alert, second)
    elif problem.subject == RISK or _goes_on(alert, second):
        beginning = WriteEffect.WORK
    else:
        ended = past_summary(problem.check.name, inputs.state.name_of(problem.peer))
        beginning = joined(ended, "That is over.", WriteEffect.WORK)
    return joined(beginning, *_still_wrong(second, inputs))


def _goes_on(alert: Alert, second: Second) -> bool:
    """Return whether a ticket has ended without a repair: for another alert, a mute, or a silence."""
    problem, moment = alert.opened, second.moment
    if problem.local and problem.local[0] not in moment.witnesses.seen:
        return True
    is_present = any(each.subject == problem.subject for each in second.problems)
    return (
        is_present
        or problem.peer in moment.faults
        or any(problem.peer in link for link in moment.links.failed)
    )


def _writes_are_back(alert: Alert, second: Second) -> str:
    past = second.past
    outage = past.of(Work.BLOCKED).episode(BETWEEN_OUTAGES)
    if outage.end < alert.since:
        return WriteEffect.WORK
    # If writes were unknown just before or after the outage, any figure could be far too short.
    doubt = past.of(Topic.IN_DOUBT).episode(BETWEEN_OUTAGES)
    is_whole = past.of(Work.UNKNOWN).since(doubt.start).total < _UNKNOWN_AT_MOST
    has_start = past.of(Topic.WORKING).start < outage.start or outage.start < past.began
    if alert.opened.cause is RECURRING or not (is_whole and has_start):
        return WriteEffect.WORK_AGAIN
    first = (each for each in _UNNOTICED if past.of(each).since(outage.start).start == outage.start)
    unnoticed = next((_UNNOTICED[each] for each in first), NOTICED_AFTER)
    return work_again_after(rounded_up(outage.end - outage.start + unnoticed))


def _still_wrong(second: Second, inputs: CheckInput) -> Iterator[str]:
    moment = second.moment
    faulty = [peer for peer in moment.seats if peer in moment.faults]
    for peer in sorted(faulty, key=inputs.name):
        cause = cause_of(peer, moment)
        yield replace(inputs.about(peer), says_still=not cause.is_recovery).text(cause.summary)
    if any(each.check is DATA_LOST for each in second.problems):
        yield resolution.LOSS_IS_OPEN
    elif not faulty and not moment.links.failed:
        yield resolution.ALL_WELL
